/** A run that ends early never takes a read during an outage for a final one, and never passes with less load. */
import { describe, expect, test } from 'vitest';
import type { AnyChecker } from '../../../checkers/checker.ts';
import { isCutShort, isRecoveryOver } from '../../../checkers/nemesis.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { DidNotHappen } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import { targetOf } from '../../definitions/target.ts';
import { DEFAULTS, type PlanOptions } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { resolve } from '../../plan/test.ts';
import { shrink } from '../../search/shrink.ts';
import { log, queue, set } from '../../workloads/ready.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { failureOf } from '../bug/failure.ts';
import { runTest, tryRun } from '../run.ts';
import { judgeRun } from '../verdict/judge.ts';

type Flaw = 'none' | 'loses' | 'invents';

/** A set, queue or log that refuses writes from 0.5 s to 4.5 s, and seems empty in that time. */
function testFor(workload: AnyWorkload, flaw: Flaw, options: Partial<PlanOptions> = {}) {
  let values: number[] = [];
  let startMs: number | undefined;
  const answer = ({ f, value }: Invocation, isOut: boolean): Json => {
    const input = value as { element?: number; value?: number; from?: number };
    if (f === 'read') return { elements: isOut ? [] : [...values, ...(flaw === 'invents' ? [-1] : [])] };
    if (f === 'dequeue') return { value: (isOut ? undefined : values.shift()) ?? null };
    if (f === 'poll') return { ...input, records: isOut ? [] : [...values.entries()].slice(input.from) };
    if (isOut) throw new DidNotHappen('no leader');
    const written = Number(input.element ?? input.value);
    if (flaw !== 'loses' || written !== 3) values.push(written);
    return f === 'append' ? { ...input, offset: values.length - 1 } : input;
  };
  const target = targetOf({
    name: 'outage',
    workloads: [workload],
    start() {
      [values, startMs] = [[], undefined];
      return {};
    },
    open: ({ runtime: { clock, timers } }) => ({
      async invoke(invocation: Invocation) {
        await new Promise<void>((done) => timers.after(1, done));
        startMs ??= clock.wall();
        const ms = clock.wall() - startMs;
        return answer(invocation, ms > 500 && ms < 4_500);
      },
    }),
  });
  const small = { nodes: 1, rate: 50, timeLimitSeconds: 6, recoverySeconds: 4, failFast: true, seed: 1 };
  return { plan: planOf({ ...DEFAULTS, ...small, ...options, target }), target };
}

async function runOf({ plan, target }: ReturnType<typeof testFor>, abortAtSeconds = Number.POSITIVE_INFINITY) {
  const abort = new AbortController();
  let history: readonly Op[] = [];
  const result = await runTest(plan, {
    target,
    store: null,
    signal: abort.signal,
    onOp: ({ time }) => time > abortAtSeconds * 1e9 && abort.abort(),
    onHistory(whole) {
      history = whole;
    },
  });
  return { ...result, history };
}

const frequentReads = set({ reads: 0.3 });

describe.each([frequentReads, queue(), log({ partitions: 1 })])('a $name with an outage', (workload) => {
  test('has the same valid run with and without --fail-fast', async () => {
    const [fast, whole] = [
      await runOf(testFor(workload, 'none')),
      await runOf(testFor(workload, 'none', { failFast: false })),
    ];
    expect([fast.valid, whole.valid]).toEqual([true, true]);
    expect(fast.history).toEqual(whole.history);
    expect(whole.history.some(({ type }) => type === 'fail')).toBe(true);
  });

  test('is unknown if the run is interrupted or killed during the outage', async () => {
    const tested = testFor(workload, 'none', { failFast: false });
    const { valid, history } = await runOf(tested, 3);
    const ofKilled = history.filter(({ process }) => process !== 'nemesis');
    const judged = await judgeRun(
      resolve(tested.plan, tested.target),
      ofKilled,
      undefined,
      new AbortController().signal,
    );
    expect([valid, judged.valid]).toEqual(['unknown', 'unknown']);
  });

  test('is invalid if it loses a value', async () => {
    expect((await runOf(testFor(workload, 'loses'))).valid).toBe(false);
  });
});

test('a fault of another tool that is named like our healing does not make its history unfinished', () => {
  const healing = (value: Json): Op => ({ index: 0, time: 0, process: 'nemesis', type: 'info', f: 'heal-all', value });
  expect([isCutShort([healing(null)]), isCutShort([healing({ phase: 'start' })])]).toEqual([false, true]);
});

test('a violation ends the load, and the final reads follow', async () => {
  const { checkers, history } = await runOf(testFor(frequentReads, 'invents', { timeLimitSeconds: 60 }));
  expect(failureOf(checkers)?.shape).toBe('unwritten-value');
  expect(isRecoveryOver(history)).toBe(true);
  expect(history.at(-1)?.time).toBeLessThan(10e9);
});

test("a run is made in full if its end clears the suspicion of a user's checker", async () => {
  const lastRead: AnyChecker = {
    name: 'last-read',
    summary: 'The last read finds something.',
    async check(history) {
      const read = history.findLast(({ type, f }) => type === 'ok' && f === 'read');
      return JSON.stringify(read?.value) === '{"elements":[]}' ? { valid: false, because: 'Empty.' } : { valid: true };
    },
  };
  const workload = { ...frequentReads, checkers: () => [lastRead] };
  const [fast, whole] = [
    await runOf(testFor(workload, 'none')),
    await runOf(testFor(workload, 'none', { failFast: false })),
  ];
  expect(fast.valid).toBe(true);
  expect(fast.history).toEqual(whole.history);
});

test('the smallest run of a loss passes when the loss is repaired and the outage stays', async () => {
  const tested = testFor(frequentReads, 'loses', { timeLimitSeconds: 1, rate: 20, recoverySeconds: 8 });
  const { checkers, history } = await runOf(tested);
  const failure = failureOf(checkers);
  const shrunk = failure && (await shrink({ ...tested, history, failure }));
  if (shrunk === undefined) throw new Error('the loss was not found or not repeated');
  expect(shrunk.after.operations).toBeLessThan(4);
  const { reproduction, seed } = shrunk.plan;
  const correct = testFor(frequentReads, 'none');
  const repaired = await tryRun({ ...correct.plan, reproduction, seed }, correct);
  expect(repaired?.valid).toBe(true);

  // Earlier releases stored losses without the healing.
  const old = await tryRun({ ...shrunk.plan, reproduction: { ...reproduction, healAtMs: undefined } }, tested);
  expect(old?.reproduction?.failed).toBe(true);
});
