/** Tests of the verdict on a run, and on a history from a file. */
import { describe, expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import type { Limits } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import { resolve } from '../../plan/test.ts';
import { planWith } from '../../testing/runner.ts';
import { judgeHistory, judgeRun } from './judge.ts';
import { judgeLimits, parseLimits } from './limits.ts';

const { signal } = new AbortController();
const REPORT: ClusterReport = { counts: { events: 77 }, violations: [], crashes: [] };

type Line = readonly [process: Op['process'], type: Op['type'], f: string, value: Json];
const historyOf = (lines: readonly Line[]): Op[] =>
  lines.map(([process, type, f, value], index) => ({ index, time: index * 1000, process, type, f, value }) as Op);

const operation = (f: string, input: Json, output: Json): Line[] => [
  [0, 'invoke', f, input],
  [0, 'ok', f, output],
];
const write = operation('write', { key: 1, value: 5 }, { key: 1, value: 5 });
const read = (value: Json) => operation('read', { key: 1 }, { key: 1, value });
const cas = operation('cas', { key: 1, from: 5, to: 6 }, { key: 1, from: 5, to: 6, applied: true });
const healed: Line = ['nemesis', 'info', 'heal-all', { phase: 'done' }];
const over: typeof healed = ['nemesis', 'info', 'recovery-over', { phase: 'done' }];
const GOOD = [...write, ...read(5), ...cas, healed, ...read(6), over];

describe('a run', () => {
  test('is valid if every checker is valid', async () => {
    const judged = await judgeRun(resolve(planWith()), historyOf(GOOD), REPORT, signal);
    expect(judged).toMatchObject({
      valid: true,
      checkers: {
        invariants: { valid: true, evidence: { steps: 77 } },
        nodes: { valid: true },
        linearizable: { valid: true },
      },
      ops: { read: { invoke: 2, ok: 2, fail: 0, info: 0 }, write: { invoke: 1, ok: 1 }, cas: { invoke: 1, ok: 1 } },
      operations: 4,
      nemesis: {},
    });
  });

  test.each<[string, string, ClusterReport['counts'], boolean | 'unknown']>([
    ['a monitor', 'sim', {}, true],
    ['stated invariants', 'local', { statementsChecked: 3 }, true],
    ['nothing else', 'local', {}, 'unknown'],
  ])('whose workload has no checkers is judged by %s', async (_, env, counts, valid) => {
    const whole = resolve(planWith());
    const bare = { ...whole, plan: { ...whole.plan, env }, workload: { ...whole.workload, checkers: () => [] } };
    const judged = await judgeRun(bare, historyOf(GOOD), { ...REPORT, counts }, signal);
    expect([judged.valid, judged.checkers.promise?.valid ?? true]).toEqual([valid, valid]);
  });

  const violation = { invariant: 'log matching', message: 'n1 differs', timeNs: 1_500_000_000, step: 9, node: 'n1' };
  const crash = { node: 'n2', timeNs: 2_000_000_000, error: 'Error: boom' };
  test.each<[string, readonly Line[], Partial<ClusterReport>, valid: false | 'unknown', checkers: object]>([
    ['an anomaly', [...GOOD, ...read(5)], {}, false, { linearizable: { valid: false } }],
    [
      'a broken invariant',
      GOOD,
      { violations: [violation] },
      false,
      {
        invariants: {
          valid: false,
          because: 'Two logs differ at the same entry: n1 differs (invariant "log matching", at 1.500 s).',
        },
      },
    ],
    [
      'a node that threw',
      GOOD,
      { crashes: [crash] },
      false,
      { nodes: { because: 'Node n2 failed at 2.000 s: Error: boom' } },
    ],
    [
      'no progress after healing',
      [...GOOD.slice(0, -2), [0, 'info', 'read', { key: 1 }], over],
      {},
      false,
      { liveness: { valid: false } },
    ],
    [
      'no progress after clock faults that did not reach everything',
      [...GOOD.slice(0, -2), [0, 'info', 'read', { key: 1 }], over],
      { recoveryDoubts: ['It may be the clocks.'] },
      'unknown',
      { 'own-parts': { because: expect.stringMatching(/did not recover.*\. It may be the clocks\.$/) } },
    ],
    ['an anomaly after such faults', [...GOOD, ...read(5)], { recoveryDoubts: ['It may be the clocks.'] }, false, {}],
    [
      'no recovery phase',
      GOOD.filter(([process]) => process !== 'nemesis'),
      {},
      'unknown',
      { liveness: { valid: 'unknown' } },
    ],
    ['an empty history', [], {}, 'unknown', { stats: { valid: 'unknown' } }],
  ])('with %s is not valid', async (_what, lines, report, valid, checkers) => {
    const judged = await judgeRun(resolve(planWith()), historyOf(lines), { ...REPORT, ...report }, signal);
    expect(judged).toMatchObject({ valid, checkers });
  });

  test('that recovers is valid after clock faults that did not reach everything', async () => {
    const report = { ...REPORT, recoveryDoubts: ['It may be the clocks.'] };
    expect((await judgeRun(resolve(planWith()), historyOf(GOOD), report, signal)).valid).toBe(true);
  });

  test('that is read back from disk is judged without the verdicts of the cluster', async () => {
    const { checkers, valid } = await judgeRun(resolve(planWith()), historyOf(GOOD), undefined, signal);
    expect(valid).toBe(true);
    expect(Object.keys(checkers)).not.toContain('invariants');
    expect(Object.keys(checkers)).not.toContain('nodes');
  });

  const fault = (f: string, bites?: number): Line => [
    'nemesis',
    'info',
    f,
    { nemesis: 'kill', ...(bites === undefined ? {} : { bites }) },
  ];
  test.each<[string, readonly Line[], counts: { decisions: number; bites: number }, valid: boolean | 'unknown']>([
    [
      'faults with an effect',
      [fault('start-kill'), fault('start-kill', 2), fault('stop-kill'), fault('stop-kill', 0), fault('heal-kill', 1)],
      { decisions: 2, bites: 3 },
      true,
    ],
    [
      'faults without an effect',
      [fault('start-kill'), fault('start-kill', 0), fault('heal-kill', 0)],
      { decisions: 1, bites: 0 },
      'unknown',
    ],
    [
      'a run that ended before it healed',
      [fault('start-kill'), fault('start-kill', 2)],
      { decisions: 1, bites: 2 },
      true,
    ],
    ['a nemesis that never injected a fault', [fault('heal-kill', 0)], { decisions: 0, bites: 0 }, 'unknown'],
  ])('with a nemesis: %s', async (_what, faults, counts, valid) => {
    const { nemesis, checkers } = await judgeRun(
      resolve(planWith({ nemesis: 'kill' })),
      historyOf([...faults, ...GOOD]),
      REPORT,
      signal,
    );
    expect(nemesis).toEqual({ kill: { ...counts, noun: expect.any(String) } });
    expect(checkers.nemesis).toMatchObject({ valid });
  });
});

describe('a history from a file', () => {
  test.each<[string, readonly Line[], valid: boolean | 'unknown', more: object]>([
    ['is valid', [...write, ...read(5)], true, { operations: 2 }],
    [
      'is invalid, with reason and witness',
      [...write, ...read(7)],
      false,
      { because: expect.any(String), witness: expect.anything() },
    ],
    [
      'is unknown if no operation completed',
      [[0, 'invoke', 'read', { key: 1 }]],
      'unknown',
      { because: 'No operation completed: there is nothing to judge.' },
    ],
    ['is unknown if it has only events of nemeses', [healed], 'unknown', {}],
    ['is unknown if it is empty', [], 'unknown', {}],
  ])('%s', async (_what, lines, valid, more) => {
    expect(await judgeHistory(historyOf(lines), { model: 'cas-register' })).toMatchObject({
      valid,
      model: 'cas-register',
      ...more,
    });
  });

  test('refuses an unknown model', async () => {
    await expect(judgeHistory(historyOf(GOOD), { model: 'cas-regster' })).rejects.toThrow(UserError);
  });
});

describe('limits for numbers of a run', () => {
  const judged = async (limits: Limits) => {
    const report = { ...REPORT, counts: { elections: 13 } };
    const { valid, checkers } = await judgeRun(resolve(planWith({ limits })), historyOf(GOOD), report, signal);
    return { valid, ...checkers.limits };
  };

  test('a number within its limit is valid', async () => {
    expect(await judged({ elections: 13, longestGapMs: 100 })).toMatchObject({ valid: true });
  });

  test('a number above its limit makes the run invalid, even if another one was not measured', async () => {
    const because = 'elections is 13, and at most 12 is allowed.';
    expect(await judged({ votes: 1, elections: 12 })).toMatchObject({
      valid: false,
      because,
      finding: { kind: 'elections-too-high' },
    });
  });

  test('a long gap on a side of a partition names its nodes and its time', () => {
    const side = { fromMs: 1_000, toMs: 2_500, hasMajority: false, longestGapMs: 900 };
    const sides = [
      { ...side, nodes: ['n1', 'n2', 'n3'], hasMajority: true },
      { ...side, nodes: ['n4', 'n5'] },
    ];
    const availability = { valid: true, evidence: { sides, withMinority: { longestGapMs: 900 } } } as const;
    expect(
      judgeLimits({ longestGapWithMinorityMs: 500 }, { plan: {}, counts: {}, ops: {}, availability }),
    ).toMatchObject({
      because: expect.stringMatching(/ No client of n4, n5 was served .* from 1.000 s to 2.500 s.$/),
    });
  });

  test('a number that was not measured leaves the run unknown, and the message lists the others', async () => {
    const because = expect.stringMatching(/^votes was not measured\. This run has: .*elections/);
    expect(await judged({ votes: 1 })).toEqual({ valid: 'unknown', because, nothingToJudge: true });
  });

  test.each(['longestOutageMs', 'messagesPerOperation'])('%s is unknown if no operation succeeded', async (name) => {
    const failed = historyOf([
      [0, 'invoke', 'write', { key: 1, value: 5 }],
      [0, 'fail', 'write', { key: 1, value: 5 }],
      healed,
    ]);
    const report = { ...REPORT, counts: { messagesSent: 9 } };
    const { checkers } = await judgeRun(resolve(planWith({ limits: { [name]: 1 } })), failed, report, signal);
    expect(checkers.limits).toMatchObject({ valid: 'unknown' });
  });

  test.each(['elections', 'elections=many', '=5', 'a b=5'])('refuses %j', (word) => {
    expect(() => parseLimits([word])).toThrow(/^--at-most needs a name and a number/);
  });
});
