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
  // Its script tears a write within a sector, and other seeds find one that crosses the end of a sector.
  ['half-of-a-sector', ''],
])('%s', (name, flags) => {
  test('fails while its bug is there', async () => {
    expect(await replay(name, (stored) => stored, flags)).toBe(1);
  });

  test('has faults that a correct store survives', async () => {
    expect(await replay(name, (stored) => ({ ...stored, settings: { mistake: 'none' } }), '--exact')).toBe(0);
  });
});

test('a torn write of 0.1.0 fails also without its original test and its rate of hits', async () => {
  const bare = (stored: { reproduction: object }) => ({
    ...stored,
    reproduction: { ...stored.reproduction, original: undefined, hitRate: undefined },
  });
  expect(await replay('kill-tears-write', bare)).toBe(1);
});
