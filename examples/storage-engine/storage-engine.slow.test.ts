/** Tests what docs/3-systems/storage-engine.md says beside its transcripts: the lost file, and both nights. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Sandbox } from '../../harness/testing/cli.ts';

const TARGET = `--target ${fileURLToPath(new URL('target.yaml', import.meta.url))} --seed 1`;
const sandbox = new Sandbox();

test('the report names the snapshot that was renamed before its sync', async () => {
  const load = '--key-count 1 --ops-per-key 10 --rate 100 --time-limit 30';
  const { code, out } = await sandbox.run(`test ${TARGET} --nemesis crash:points ${load} --fail-fast`);
  expect(code).toBe(1);
  expect(out.replaceAll(/\s+/g, ' ')).toContain('rename of snapshot.tmp to snapshot');
});

test.each([
  ['no', 1],
  ['yes', 0],
])('a short night with repaired=%s exits with %i', async (repaired, expected) => {
  const { code, out } = await sandbox.run(
    `campaign ${TARGET} --setting repaired=${repaired} --runs 12 --jobs 1 --most-kept 0`,
  );
  expect(code, out).toBe(expected);
});
