/** Each exercise in the simulation, with its flags and rate, but cut to a few hundred operations. */
import { describe, expect, test } from 'vitest';
import { Sandbox } from '../cli.ts';
import { exercises, pathOf } from './exercises.ts';

const OPERATIONS = 300;
/** A short run needs a latency for its races, and a partition that ends. A flood is expensive. */
const CHANGES: { readonly [exercise: string]: { readonly operations?: number; readonly more?: string } } = {
  '3d': { operations: 100 },
  '5b': { more: '--latency 1' },
  '6c': { more: '--nemesis-interval 0.1' },
};
const sandbox = new Sandbox();

describe.each(exercises)('exercise $name', ({ name, bin, flags, seconds, rate, faults }) => {
  const { operations = OPERATIONS, more = '' } = CHANGES[name] ?? {};
  const load = `--rate ${rate} --time-limit ${Math.min(seconds, operations / rate)} ${more}`;
  const run = (fault: string) =>
    sandbox.json(
      `maelstrom test --bin ${bin} ${flags} ${load} --seed 1 --no-shrink --store ${sandbox.path('store')} ${fault}`,
    );

  test('the correct node is valid', async () => {
    const { code, result } = await run('');
    expect(Object.entries(result.checkers).filter(([, { valid }]) => valid !== true)).toEqual([]);
    expect({ code, env: result.plan.env }).toEqual({ code: 0, env: 'sim' });
  });

  test.each(Object.entries(faults))('the fault %s is found as %s', async (fault, kind) => {
    const { code, result } = await run(fault);
    const kinds = Object.values(result.checkers).map((verdict) => verdict.valid === false && verdict.finding?.kind);
    expect(kinds).toContain(kind);
    expect(code).toBe(1);
  });
});

test('a lost broadcast shrinks to two operations, which the correct node passes', async () => {
  const store = sandbox.path('store');
  const flags = '-w broadcast --node-count 3 --time-limit 1 --rate 10 --nemesis partition --seed 1 --no-shrink';
  // The fault is in a file of its own, so that the test can repair it.
  const nodeWith = (fault: string) =>
    sandbox.write('node.mjs', `process.argv.push(${fault}); await import('${pathOf('broadcast.mjs')}');`);
  expect((await sandbox.run(`maelstrom test --bin ${nodeWith("'no-retry'")} ${flags} --store ${store}`)).code).toBe(1);
  await sandbox.run(`shrink latest --store ${store}`);
  const replay = `replay ${store}/latest/reproduction.json --exact --store ${sandbox.path('replays')}`;
  const { code, result } = await sandbox.json(replay);
  expect({ code, operations: result.operations }).toEqual({ code: 1, operations: 2 });
  nodeWith('');
  expect((await sandbox.run(replay)).code).toBe(0);
});

test.each([
  ['', 0],
  ['no-retry', 1],
])('the adversary restarts no node, and judges the broadcast %j with exit code %d', async (fault, expected) => {
  const flags = '-w broadcast --node-count 3 --time-limit 4 --rate 10 --nemesis adversary@1 --seed 1 --no-shrink';
  const { code, result } = await sandbox.json(
    `maelstrom test --bin ${pathOf('broadcast.mjs')} ${flags} --store ${sandbox.path('store')} ${fault}`,
  );
  expect([code, result.counts.kills]).toEqual([expected, 0]);
  expect(result.counts.messagesDuplicated).toBeGreaterThan(0);
});
