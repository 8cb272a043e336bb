/** Which runs near a reproduction count if its hit rate is only assumed. */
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
  ['runs with nothing to judge make up for missing passes', 0.03, IDLE, true],
  ['they do not if no new seed is valid', 0, IDLE, false],
  ['runs in which the checker throws do not', 0.03, `throw new Error('no balance')`, false],
])('%s', async (_, share, otherwise, isRepaired) => {
  sandbox.write('dice.mjs', targetWith(share, otherwise));
  const target = await loadTargetFile(sandbox.path('dice.mjs'), sandbox.path());
  const failure = { checker: 'dice', shape: '', because: '' };
  const { reproduction } = scriptedPlan({ failure, nodes: ['n1'], operations: [operation(1, 'read', null)] });
  const plan = { ...planWith({ target, workload: 'reads', nodes: 1 }), reproduction };
  let history: readonly Op[] = [];
  const result = await runTest(plan, { store: null, onHistory: (recorded) => (history = recorded) });
  expect(result.valid).toBe(true);
  const hitRate = { of: 'schedule', hits: 6, runs: 60, isAssumed: true } as const;
  const { found, doubt, weakness } = await searchNearby(plan, { result, history }, { target, hitRate });
  expect({ found, doubt }).toEqual({});
  expect(weakness).toEqual(isRepaired ? undefined : expect.stringMatching(/^Too many runs/));
});
