/** Which runs near a reproduction count as passes. */
import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { loadTargetFile } from '../../definitions/loading/loaded.ts';
import { runTest } from '../../runner/run.ts';
import { Sandbox } from '../../testing/cli.ts';
import { operation, scriptedPlan } from '../../testing/reproduction.ts';
import { planWith } from '../../testing/runner.ts';
import { searchNearby } from './nearby.ts';

const sandbox = new Sandbox();

/** Its checker passes the exact replay, which comes first, and a share of all other runs. */
const targetWith = (share: number, otherwise: string): string => `
  import { defineTarget, generators as g } from 'consistency-harness';
  const reads = g.repeat({ f: 'read', value: null });
  let first;
  async function check(history) {
    const value = history.find(({ type }) => type === 'ok')?.value;
    first ??= value;
    if (value === first || value < ${share}) return { valid: true };
    ${otherwise};
  }
  export default defineTarget({
    name: 'dice',
    nodes: [1, 1],
    workloads: [{
      name: 'reads',
      summary: 'Reads.',
      generator: () => reads,
      finalGenerator: () => g.clients(g.eachThread(g.untilOk(reads))),
      checkers: () => [{ name: 'dice', summary: 'Dice.', check }],
    }],
    start() {},
    open: ({ runtime }) => ({
      invoke: () => new Promise((resolve) => runtime.timers.after(1, () => resolve(runtime.random.float()))),
    }),
  });`;

const IDLE = `return { valid: 'unknown', because: 'No read.', nothingToJudge: true }`;

test.each([
  ['runs with nothing to judge are no passes', IDLE, undefined],
  ['a run in which the checker throws may have the failure', `throw new Error('no balance')`, 'no balance'],
])('%s', async (_, otherwise, reason) => {
  sandbox.write('dice.mjs', targetWith(0.03, otherwise));
  const target = await loadTargetFile(sandbox.path('dice.mjs'), sandbox.path());
  const failure = { checker: 'dice', shape: '', because: '' };
  const { reproduction } = scriptedPlan({ failure, nodes: ['n1'], operations: [operation(1, 'read', null)] });
  const plan = { ...planWith({ target, workload: 'reads', nodes: 1 }), reproduction };
  let history: readonly Op[] = [];
  const result = await runTest(plan, { store: null, onHistory: (recorded) => (history = recorded) });
  expect(result.valid).toBe(true);
  const { found, doubt, passed, nearby } = await searchNearby(plan, { result, history }, { target });
  expect([found, doubt]).toEqual([undefined, reason && expect.stringContaining(reason)]);
  expect(passed).toBeLessThan(nearby.schedules);
});
