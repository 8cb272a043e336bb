/** The figures that say how hard a run tested its system, compared with its history, and their text. */
import { expect, test } from 'vitest';
import { historyFrom } from '../../../checkers/testing/operations.ts';
import { openRun } from '../../../histories/store.ts';
import { runAndReport } from '../../actions/test.ts';
import type { Json } from '../../core/json.ts';
import { harnessVersions } from '../../core/versions.ts';
import { resolve } from '../../plan/test.ts';
import { reportedTested } from '../../report/html/tested.ts';
import { summary } from '../../report/summary.ts';
import { durationRows, testedRows, weakTestWarning } from '../../report/tested.ts';
import { outcomeOf } from '../../search/run-pool.ts';
import { canvas } from '../../testing/report.ts';
import { planWith, withStore } from '../../testing/runner.ts';
import { runTest } from '../run.ts';
import { RunWriter } from '../storing/run-writer.ts';
import { addTested, testedBy, UNSEEN_NODES } from './tested.ts';

type Outcome = readonly [f: string, bites: number, detail?: Json];

function testedWith(nemesis: string, outcomes: readonly Outcome[]) {
  const events = outcomes.map(
    ([f, bites, detail], ms) => [ms, 'nemesis', 'info', f, { nemesis, bites, detail }] as const,
  );
  return testedBy(resolve(planWith({ nemesis })), historyFrom(events), {}, {});
}

test('a rule on an empty table is listed as not tried, in a series only if the table was always empty', () => {
  const withUnseen = (...unseen: string[]) =>
    testedBy(resolve(planWith({})), [], { 'rule:it': { valid: true, evidence: { unseen } } }, {});
  expect(testedRows(withUnseen('rule a', 'rule b')).at(-1)).toEqual([
    'Not tried',
    expect.stringMatching(/^rule a; rule b; /),
  ]);
  expect(addTested(withUnseen('rule a', 'rule b'), withUnseen('rule b')).unseen).toEqual(['rule b']);
  expect(addTested(withUnseen('rule a'), withUnseen())).not.toHaveProperty('unseen');
});

test('a series lists unseen nodes only if each run has them', () => {
  const withUnseen = (nodes: string) =>
    testedBy(resolve(planWith({})), [], {}, { notReached: [`${UNSEEN_NODES}${nodes}`] });
  expect(addTested(withUnseen('n2'), withUnseen('n2')).notReached).toEqual([`${UNSEEN_NODES}n2`]);
  expect(addTested(withUnseen('n2'), withUnseen('n1')).notReached).toEqual([]);
});

test('a single node gets no advice that needs others', () => {
  const tested = testedBy(resolve(planWith({ nemesis: 'kill', nodes: 1 })), [], {}, {});
  const served = { loadMs: 8000, outages: 2, outageMs: 5000, longestGapMs: 3000, invoked: 9, succeeded: 4 };
  const { faults } = testedWith('kill', [['start-kill', 1]]);
  const warning = weakTestWarning({ ...tested, faults, served, warning: 'mostly-outage' });
  expect(warning).toContain('add nodes or replicas');
  expect(warning).not.toMatch(/n2|--failover/);
});

test.each([
  [['kill:one'], 'Leave more time between faults'],
  [['kill:one', 'partition'], 'such as partition:n1 or partition:n1-n2.'],
  [['partition'], 'such as partition:n1, partition:n1-n2 or kill:one.'],
])('the advice for %j names no fault that is in use', (nemeses, advice) => {
  const tested = testedWith('kill', [['start-kill', 1]]);
  const served = { loadMs: 8000, outages: 2, outageMs: 5000, longestGapMs: 3000, invoked: 9, succeeded: 4 };
  const faults = Object.fromEntries(nemeses.flatMap((name) => Object.values(tested.faults).map((one) => [name, one])));
  expect(weakTestWarning({ ...tested, faults, served, warning: 'mostly-outage' })).toContain(advice);
});

const powerFailure = (writesLost: number): Outcome => ['start-disk', 3, { writesLost }];
const slowDisk: readonly Outcome[] = [
  ['start-disk', 0],
  ['stop-disk', 5],
];

test.each<readonly [string, readonly Outcome[], string, string]>([
  [
    'disk',
    [powerFailure(0), ['stop-disk', 0], powerFailure(0)],
    'disk 2 times (2 power failures, no write lost)',
    'partition, pause, kill, clock, packet',
  ],
  [
    'disk',
    [powerFailure(0), powerFailure(4), ...slowDisk],
    'disk 3 times (2 power failures, 4 writes lost in 1 of them, 5 syncs slowed or failed)',
    'partition, pause, kill, clock, packet',
  ],
  [
    'disk',
    [
      ['start-disk', 0],
      ['stop-disk', 2, { writesLost: 1 }],
    ],
    'disk once (1 power failure, 1 write lost, 2 syncs slowed or failed)',
    'partition, pause, kill, clock, packet',
  ],
  [
    'disk',
    slowDisk,
    'disk once (5 syncs slowed or failed)',
    'partition, pause, kill, clock, packet, disk:lose-unsynced',
  ],
  [
    'partition',
    [
      ['start-partition', 0],
      ['heal-partition', 0],
    ],
    'partition once (no effect)',
    'partition, pause, kill, clock, packet, disk',
  ],
  [
    'compound',
    [
      ['start-compound', 0],
      ['change-compound', 2],
      ['stop-compound', 1],
    ],
    'compound once (3 events held back, and messages dropped)',
    'kill, clock, packet, disk',
  ],
  [
    'crash:kill+send',
    [['start-crash', 1]],
    'crash:kill+send once (1 node hit)',
    'partition, pause, clock, packet, disk',
  ],
  [
    'clock:clients',
    [['start-clock', 2]],
    'clock:clients once (2 clocks disturbed)',
    'partition, pause, kill, clock, packet, disk',
  ],
])('%s with %j', (nemesis, outcomes, faults, notTried) => {
  expect(testedRows(testedWith(nemesis, outcomes))).toEqual([
    ['Faults', faults],
    ['Not tried', `nemesis ${notTried}, operator`],
  ]);
});

test('a series has not tried only what none of its runs has tried', () => {
  const [never, slow, failed] = [
    testedWith('disk', []),
    testedWith('disk', slowDisk),
    testedWith('disk', [powerFailure(2)]),
  ];
  expect(addTested(never, slow).notTried.filter((name) => name.startsWith('disk'))).toEqual(['disk:lose-unsynced']);
  const all = [never, slow, failed, failed].reduce(addTested);
  expect(all.notTried).toEqual(['partition', 'pause', 'kill', 'clock', 'packet', 'operator']);
  expect(all.faults.disk).toMatchObject({ times: 3, powerFailures: 2, writesLost: 4 });
});

test('a run that was mostly an outage has a warning, and figures that agree with its history', () =>
  withStore(async (store) => {
    const plan = planWith({
      nodes: 3,
      nemesis: 'partition:n1-n2+n1-n3+n2-n3@8',
      timeLimitSeconds: 12,
      rate: 40,
      seed: 1,
    });
    const result = await runAndReport(plan, { store });
    const run = openRun(result.run ?? '');
    const ofClients = run.history().history.filter(({ process }) => process !== 'nemesis');
    const startNs = ofClients[0]?.time ?? 0;
    const successes = ofClients
      .filter(({ type, time }) => type === 'ok' && time <= startNs + 12e9)
      .map(({ time }) => time);
    const ends = [...successes, startNs + 12e9];
    /** An outage begins when a client waits: at a success if another operation is open, or else at the next request. */
    const askedAt = (time: number): number => {
      const before = ofClients.filter((op) => op.time <= time);
      const isOpen = 2 * before.filter(({ type }) => type === 'invoke').length > before.length;
      return isOpen ? time : (ofClients[before.length]?.time ?? time);
    };
    const outages = ends.map((time, i) => (time - askedAt(ends[i - 1] ?? startNs)) / 1e6).filter((ms) => ms > 250);
    const outageMs = outages.reduce((sum, ms) => sum + ms, 0);
    expect(result).toMatchObject({ valid: true, tested: { warning: 'mostly-outage' } });
    expect(result.tested?.served).toMatchObject({ outages: outages.length, outageMs: expect.closeTo(outageMs, 2) });
    const warning = /Warning: nothing succeeded for [\d.]+ s of 12 s, so this verdict says little/;
    expect(summary(result, canvas(200))).toMatch(warning);
    expect(reportedTested(run)).toEqual({
      tested: result.tested && [...testedRows(result.tested), ...durationRows(result.durations)],
      warning: expect.stringMatching(warning),
    });
  }));

test('leader changes are those of the stored states, also in a run that is not stored', () =>
  withStore(async (store) => {
    const plan = planWith({ nodes: 3, nemesis: 'kill:primaries', timeLimitSeconds: 8, rate: 20 });
    const result = await runAndReport(plan, { store });
    const leaders = (openRun(result.run ?? '').states() ?? []).filter(({ primary }) => primary).map(({ node }) => node);
    const changes = leaders.filter((node, i) => i > 0 && node !== leaders[i - 1]).length;
    expect(changes).toBeGreaterThan(1);
    expect(result.tested?.leaderChanges).toBe(changes);
    expect((await runAndReport(plan, { store: null })).tested).toEqual(result.tested);
  }));

test('a single node has no leader changes to count', async () => {
  const plan = planWith({ nodes: 1, nemesis: 'kill:primaries', timeLimitSeconds: 3, rate: 20 });
  const { tested = expect.unreachable() } = await runAndReport(plan, { store: null });
  expect(Object.keys(tested.faults)).toEqual(['kill:primaries']);
  expect(testedRows(tested).join()).not.toMatch(/leader change|leads/);
});

test('the versions that nodes report are stored once, and shown in the report', () =>
  withStore(async (store) => {
    const writer = RunWriter.create(planWith(), store, () => undefined, harnessVersions());
    writer.addServer('postgres', '15.18');
    for (const version of ['15.18', '16.1', '17.2', '16.1']) writer.addReportedVersion('db', version);
    writer.close();
    expect(reportedTested(openRun(writer.path ?? '')).tested).toEqual([
      ['Servers', 'postgres 15.18, db 16.1 and 17.2'],
    ]);
  }));

test.each(['partition:n4', 'partition:n1-n4', 'partition:n4-to-n1+clients'])('%s needs a fourth node', (nemesis) => {
  expect(() => planWith({ nodes: 3, nemesis })).toThrow('there is no node n4');
});

test.each<Json>([{}, { tested: null }, { tested: { faults: { kill: 1 }, notTried: [], notReached: [] } }])(
  'the report of the results %j has no figures',
  (results) => {
    expect(reportedTested({ plan: {}, results })).toEqual({ tested: [], warning: undefined });
  },
);

test('says what a run has served, also without a verdict of stats', () => {
  const history = (['invoke', 'ok', 'invoke', 'fail'] as const).map((type, index) => ({
    index,
    time: index,
    process: 0,
    type,
    f: 'read',
    value: null,
  }));
  const verdicts = { availability: { valid: true, evidence: { loadMs: 5 } } } as const;
  expect(testedBy(resolve(planWith({})), history, verdicts, {}).served).toMatchObject({
    loadMs: 5,
    invoked: 2,
    succeeded: 1,
  });
});

test('campaigns and short runs count faults as the line Faults does', async () => {
  const result = await runTest(
    planWith({ nemesis: 'partition,clock', nemesisIntervalSeconds: 1, timeLimitSeconds: 10, rate: 2 }),
    { store: null },
  );
  const times = Object.values(result.tested?.faults ?? {}).reduce((sum, one) => sum + one.times, 0);
  expect(times).toBeGreaterThan(0);
  expect(outcomeOf({ ...result, faults: 1_000 }).faults).toBe(times);
});
