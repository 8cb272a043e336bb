/** The races of this folder break their own rule, and their repairs hold in all orders. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { run } from '../../../library/library.ts';
import { reasonWithout } from '../../sim/server/servers.ts';

const reason = reasonWithout('postgres', 'redis-server');

test.skipIf(reason).each([
  ['login.yaml', 'login and reset'],
  ['ship.yaml', 'ship and cancel'],
  ['publish.yaml', 'publish and edit'],
  ['price.mjs', 'quote and reprice'],
])(reason ?? '%s has a race of %s', async (name, pair) => {
  const store = mkdtempSync(join(tmpdir(), 'harness-races-'));
  onTestFinished(() => rmSync(store, { recursive: true, force: true }));
  const runWith = (repaired: string) =>
    run(fileURLToPath(new URL(name, import.meta.url)), { episodes: 200, seed: 1, settings: { repaired }, store });
  const broken = Object.entries((await runWith('no')).checkers).filter(([, { valid }]) => valid === false);
  expect(broken.map(([checker]) => checker)).toEqual([expect.stringMatching(/^rule:/)]);
  const { valid, tested } = await runWith('yes');
  expect(valid).toBe(true);
  expect(tested?.episodes?.groups).toContainEqual(expect.objectContaining({ name: pair, left: 0, strayed: 0 }));
});
