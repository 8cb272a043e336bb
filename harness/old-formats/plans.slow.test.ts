/** Replays reproductions whose faults followed the rules of an older release. 0.6.0 still had those rules, and wrote them. */
import { cpSync, readFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';
import { fixtureOf } from '../testing/releases/releases.ts';

const sandbox = new Sandbox();
beforeEach(() => cpSync(fixtureOf('99504600', 'older-engines'), sandbox.path(), { recursive: true }));

async function replay(
  name: string,
  change: (stored: { settings: object; reproduction: object }) => object,
  flags = '',
) {
  const file = sandbox.path(`${name}.json`);
  sandbox.write(`${name}.json`, JSON.stringify(change(JSON.parse(readFileSync(file, 'utf8')))));
  return (await sandbox.run(`replay ${file} --no-shrink ${flags}`)).code;
}

describe.each([
  ['kill-loses-write', '--exact'],
  // Only the search near its script tears a write.
  ['kill-tears-write', ''],
  ['torn-at-any-byte', '--exact'],
  ['torn-in-order', '--exact'],
])('%s', (name, flags) => {
  test('fails while its bug is there', async () => {
    expect(await replay(name, (stored) => stored, flags)).toBe(1);
  });

  test('has faults that a correct store survives', async () => {
    expect(await replay(name, (stored) => ({ ...stored, settings: { mistake: 'none' } }), '--exact')).toBe(0);
  });
});
