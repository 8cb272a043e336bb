/** What a run tells about the inside of its nodes: durations, and the state of a cluster that made no progress. */
import { expect, test } from 'vitest';
import { openRun } from '../../../histories/store.ts';
import { DurationRecorder } from '../../core/durations.ts';
import { storyOf } from '../../explain/story.ts';
import { reportedTested } from '../../report/html/tested.ts';
import { summary } from '../../report/summary.ts';
import { page } from '../../report/terminal/page.ts';
import { canvas } from '../../testing/report.ts';
import { planWith, withStore } from '../../testing/runner.ts';
import { runTest } from '../run.ts';

test('quantiles are close to the exact ones, and wrong calls are left out with one warning', () => {
  const warnings: string[] = [];
  const recorder = new DurationRecorder((_node, text) => warnings.push(text));
  expect(recorder.durations).toBeUndefined();
  for (let ms = 1_000; ms > 0; ms--) recorder.record('n1', 'flush', ms);
  for (const ms of [0, 0, 7]) recorder.record('n1', 'wait', ms);
  for (const ms of [-1, Number.NaN, Number.POSITIVE_INFINITY]) recorder.record('n1', 'wrong', ms);
  recorder.record('n1', 'key 17', 1);
  const { flush, ...others } = recorder.durations ?? {};
  expect(flush).toMatchObject({ count: 1_000, max: 1_000 });
  expect(Math.abs(Number(flush?.p50) / 500 - 1)).toBeLessThan(0.004);
  expect(Math.abs(Number(flush?.p99) / 990 - 1)).toBeLessThan(0.004);
  expect(others).toEqual({ wait: { count: 3, p50: 0, p99: expect.closeTo(7, 1), max: 7 } });
  expect(warnings).toEqual([expect.stringContaining('wrong with the duration -1')]);
});

test('with messages of 10 ms, an election takes two round trips, and replication one', () =>
  withStore(async (store) => {
    const plan = planWith({
      nemesis: 'none',
      nodes: 3,
      timeLimitSeconds: 1,
      latencyMs: 10,
      settings: { pipeline: 100 },
    });
    const result = await runTest({ ...plan, limits: { electionMaxMs: 39 } }, { store });
    const { election, replicationLag, sync } = result.durations ?? {};
    expect([election?.count, sync?.count]).toEqual([result.counts.electionsWon, result.counts.syncs]);
    expect(election?.max).toBeCloseTo(40, 2);
    expect(replicationLag?.p50).toBeCloseTo(20, 0);
    expect(result.checkers.limits).toMatchObject({
      valid: false,
      because: expect.stringMatching(/^electionMaxMs is 40/),
    });
    expect(result.nodes).toBeUndefined();
    expect(summary(result, canvas(80))).toContain('Median times  election 40.0 ms (max 40.0 ms); replication lag 20.');
    const { tested } = reportedTested(openRun(String(result.run)));
    expect(tested.at(-1)).toEqual(['Median times', expect.stringContaining('; sync 0.00 ms')]);
  }));

test('the story of a cluster without progress has its nodes, and the links that were cut', () =>
  withStore(async (store) => {
    const options = { nodes: 2, timeLimitSeconds: 2, recoverySeconds: 6, nemesisIntervalSeconds: 0.5 };
    const result = await runTest(planWith({ ...options, bug: ['leader-not-counted'], nemesis: 'partition:n1' }), {
      store,
    });
    expect(result.checkers.liveness?.valid).toBe(false);
    const story = storyOf(openRun(String(result.run)));
    const text = page({ story, run: 'run', plan: 'plan', pictureWidth: 80 }, canvas(80));
    const statuses = Object.entries(result.nodes ?? {});
    expect(statuses.map(([, { role }]) => role).sort()).toEqual(['follower', 'leader']);
    for (const [node, { role, term, logLength }] of statuses)
      expect(text).toMatch(new RegExp(`${node}: ${role}.* term=${term} logLength=${logLength} members=\\[n1 n2\\]`));
    expect(text).toMatch(/What repeats[\s\S]+n\d -> n\d: appendEntries/);
    expect(text).toMatch(/Links that were cut\n {2}[\d.]+ s to [\d.]+ s: .*n1.*n2/);
  }));
