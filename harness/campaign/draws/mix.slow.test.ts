/** Tests how a campaign divides its runs between the profiles, and what no profile may change. */
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { Target, Variant } from '../../../targets/target.ts';
import { checkedTarget } from '../../definitions/loading/load.ts';
import { loadTargetFile } from '../../definitions/loading/loaded.ts';
import { targetNamed } from '../../definitions/names.ts';
import { DEFAULTS, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { survives } from '../../plan/survived-faults.ts';
import { notebook } from '../../testing/search/event-faults.ts';
import { type Entry, hasSimulatedRuns } from '../entry.ts';
import type { EntryRequest } from '../plan-file.ts';
import { baselineName } from './baselines.ts';
import { costOf } from './cost.ts';
import { entriesOf } from './entries.ts';
import { FixedDraws } from './fixed.ts';
import { type DrawnRun, drawRun } from './index.ts';
import { PROFILES } from './profiles.ts';

const entriesFor = (request: EntryRequest, own?: Target) => entriesOf(request, () => '', own);

function runsOf(entries: readonly Entry[], length: number, from = 0, own?: Target) {
  const lane = !hasSimulatedRuns(entries) ? 'real' : 'simulated';
  return Array.from({ length }, (_, i) => drawRun({ seed: 7, entries }, { lane, number: from + i }, own));
}

const plansOf = (request: EntryRequest, length = 100) => runsOf(entriesFor(request), length).map(({ plan }) => plan);
const runsWith = (own: Target, request: EntryRequest, length = 60) => runsOf(entriesFor(request, own), length, 0, own);
const mixOf = (runs: readonly DrawnRun[]) => runs.filter(({ profile }) => baselineName(profile.name) === undefined);
const nemesesIn = ({ nemesis }: TestPlan) => nemesis.split(',').map((text) => text.replace(/@.*/, ''));
const sum = (numbers: readonly number[]) => numbers.reduce((total, one) => total + one, 0);
/** `slow` and `late` are the sharp forms of these families. */
const faultOfFocus = ({ focus }: DrawnRun['profile']) =>
  ({ packet: /packet|slow:network|late/, disk: /disk/ })[focus?.family ?? ''] ?? focus?.family ?? expect.unreachable();

test('no clock races unless it is named', () => {
  expect(
    plansOf({ target: ['raft', 'locks', 'quorum'] }, 400).filter(({ nemesis }) => nemesis.includes('clock:race')),
  ).toEqual([]);
});

describe('the baseline runs', () => {
  const namesIn = (runs: readonly DrawnRun[]) => runs.flatMap(({ profile }) => baselineName(profile.name) ?? []);
  const PLAIN = ['partitions', 'pauses', 'clock skew'];
  const ALL = [
    'no fault',
    'kill all',
    'power failure of all',
    'leader isolated',
    'one node away',
    ...PLAIN,
    'crash points',
  ];

  test.each<[EntryRequest, readonly string[]]>([
    [{}, [...ALL, 'packet', 'operator']],
    [
      { env: ['local'], runs: 12, 'nemesis-interval': '2' },
      [...ALL.filter((name) => name !== 'crash points'), 'packet', 'operator'],
    ],
    [{ nodes: '1' }, [...ALL.filter((name) => name !== 'leader isolated' && name !== 'partitions'), 'operator']],
    [{ nemesis: ['partition', 'pause'] }, ['no fault', 'leader isolated', 'one node away', 'partitions', 'pauses']],
    [{ nemesis: ['kill:one', 'disk:slow-sync'] }, ['no fault', 'one node away']],
    [{ nemesis: ['none'] }, ['no fault']],
  ])('with %j come first, the short ones before the long ones and the plain tests', (request, expected) => {
    const runs = runsOf(entriesFor({ target: ['raft'], ...request }), 12);
    const first = runs.slice(0, expected.length);
    expect([namesIn(first), namesIn(runs)]).toEqual([expected, expected]);
    const seconds = first
      .filter((_, i) => !['packet', 'operator'].includes(expected[i] ?? ''))
      .filter(({ profile, plan }) => !profile.prefersDefaults && !plan.nemesis.includes('points'))
      .map(({ plan }) => plan.timeLimitSeconds);
    expect(seconds).toEqual(seconds.toSorted((a, b) => a - b));
  });

  test('have only the faults that a variant survives, and that variant', () => {
    const variants = [
      { workloads: ['register'], settings: { reads: ['lease'] }, faults: ['clock'], weight: 50 },
      { workloads: ['register'], settings: {}, faults: ['kill:all'] },
    ];
    const runs = runsWith({ ...targetNamed('raft'), variants }, {}, 6);
    expect(namesIn(runs)).toEqual(['no fault', 'kill all', 'clock skew']);
    expect(runs[1]?.plan.settings.reads).not.toBe('lease');
  });

  test.each(['raft', 'locks', 'quorum'])('include the plain tests of %s, with its default settings', (target) => {
    const { workload, settings } = planOf({ ...DEFAULTS, target, seed: 1 });
    const plans = plansOf({ target: [target] }, ALL.length - 1).slice(-PLAIN.length);
    expect(plans.flatMap(nemesesIn)).toEqual(['partition', 'pause', 'clock']);
    for (const plan of plans) expect(plan).toMatchObject({ workload, settings });
  });

  test('include a plain test with the only shape that is allowed', () => {
    const variants = [{ workloads: ['register'], settings: {}, faults: ['clock:bump+max=5'] }];
    const runs = runsWith({ ...targetNamed('raft'), variants }, {}, 2);
    expect(namesIn(runs)).toEqual(['no fault', 'clock skew']);
    expect(runs[1]?.plan.nemesis).toContain('clock:bump+max=5@');
  });

  test('take each named service away for 10 to 120 s under little load', async () => {
    const file = fileURLToPath(new URL('../../../examples/jobs/target.ts', import.meta.url));
    const target = { ...(await loadTargetFile(file, process.cwd())), isNodeService: true };
    const outages = runsWith(target, { env: ['sim'] }, 14).filter(({ profile }) => profile.name.endsWith(' away'));
    const lasting = target.services?.filter(({ role }) => role !== 'once') ?? [];
    expect(outages.flatMap(({ plan }) => nemesesIn(plan)).sort()).toEqual(
      lasting.map(({ name }) => `kill:${name}`).sort(),
    );
    for (const { plan } of outages) {
      expect(Math.abs(Number(plan.nemesis.split('@')[1]) - 50)).toBeLessThanOrEqual(30);
      expect(plan.rate).toBeLessThan(1);
    }
  });

  test('crash each database and worker at its events, and the mix repeats that', async () => {
    const file = fileURLToPath(new URL('../../../examples/jobs/target.ts', import.meta.url));
    const target = { ...(await loadTargetFile(file, process.cwd())), isNodeService: true };
    const crashes = (runs: readonly DrawnRun[]) => [
      ...new Set(
        runs.flatMap(({ plan, profile }) => (/^crash:kill\+(queue|worker)@/.test(plan.nemesis) ? profile.name : [])),
      ),
    ];
    expect(crashes(runsWith(target, { env: ['sim'] })).sort()).toEqual([
      'classic: queue crashes',
      'classic: worker crashes',
      'interrupting',
      'reconnecting',
    ]);
    const onlyPauses = { ...target, variants: [{ workloads: ['requests'], settings: {}, faults: ['pause'] }] };
    for (const runs of [runsWith(target, { env: ['sim'], nemesis: ['kill'] }), runsWith(onlyPauses, { env: ['sim'] })])
      expect(crashes(runs)).toEqual([]);
  });

  test('of several entries take turns', () => {
    expect(runsOf(entriesFor({ target: ['raft', 'locks'] }), 4).map(({ entry }) => entry)).toEqual([0, 1, 0, 1]);
  });
});

describe('the profiles', () => {
  test.each<EntryRequest>([{}, { 'time-limit': '30', rate: '50' }])(
    'share the cost and not the runs with %j',
    (fixed) => {
      const runs = runsOf(entriesFor({ target: ['paxos'], 'nemesis-interval': '0.5', ...fixed }), 600, 10_000);
      const total = sum(runs.map(({ plan }) => costOf(plan)));
      const rows = PROFILES.filter(({ shares, when }) => typeof shares.plain === 'number' && !when);
      expect(rows).toHaveLength(5);
      for (const { name, shares } of rows) {
        const own = sum(runs.filter(({ profile }) => profile.name === name).map(({ plan }) => costOf(plan)));
        expect(Math.abs(Math.log2((100 * own) / total / Number(shares.plain))), name).toBeLessThan(1);
      }
    },
  );

  test.each([
    [
      'register',
      [
        'congested',
        'delaying',
        'drifting',
        'lagging',
        'overloaded',
        'pausing',
        'reconfiguring',
        'skewing',
        'stuttering',
        'transferring',
        'trickling',
      ],
    ],
    ['leadership', []],
  ])('with a focus have their fault, or are left out: %s', (workload, expected) => {
    const runs = runsOf(entriesFor({ target: ['raft'], workload: [workload] }), 200).filter(
      ({ profile }) => profile.focus,
    );
    expect([...new Set(runs.map(({ profile }) => profile.name))].sort()).toEqual(expected);
    for (const { plan, profile } of runs) expect(plan.nemesis).toMatch(faultOfFocus(profile));
  });

  test.each(['pause:one,kill', 'pause:one,partition', 'clock:drift,kill', 'pause,packet:loss'])(
    'have their fault also if a variant allows only %s',
    (faults) => {
      const raft = targetNamed('raft');
      const target = { ...raft, variants: [{ workloads: ['register'], settings: {}, faults: faults.split(',') }] };
      const runs = runsWith(target, {}).filter(({ profile }) => profile.focus);
      expect(runs.length).toBeGreaterThan(0);
      for (const { plan, profile } of runs) expect(plan.nemesis).toMatch(faultOfFocus(profile));
    },
  );

  test('with contention leave out the requests that a target does not offer', () => {
    const runs = runsWith({ ...targetNamed('raft'), nemeses: {}, variants: [] }, {}, 100);
    expect(runs.map(({ profile }) => profile.name)).toEqual(expect.arrayContaining(['delaying', 'overloaded']));
    expect(runs.filter(({ plan }) => plan.nemesis.includes('operator'))).toEqual([]);
  });

  test('begin with cheap runs', () => {
    const costs = plansOf({ target: ['raft'] }, 200).map(costOf);
    expect(Math.max(...costs)).toBeLessThan(sum(costs) / 12);
  });

  test('restart a simulated service only a few times in a small run', () => {
    const service = { ...targetNamed('etcd'), isNodeService: true, runsBinaries: false };
    const runs = mixOf(runsWith(service, { env: ['sim'] }));
    const decisions = runs.flatMap(({ plan, profile }) =>
      [...plan.nemesis.matchAll(/(?:kill|disk|crash)[^@,]*@([\d.]+)/g)].flatMap(([, seconds]) =>
        profile.isSmall ? [plan.timeLimitSeconds / Number(seconds)] : [],
      ),
    );
    expect(decisions.length).toBeGreaterThan(20);
    expect(Math.max(...decisions)).toBeLessThanOrEqual(4);
  });

  test('never combine two shapes of a family that must be named', () => {
    const counts = plansOf({ target: ['pbft'] }).map((plan) => plan.nemesis.match(/traitor/g)?.length ?? 0);
    expect(new Set(counts)).toEqual(new Set([0, 1]));
  });

  test('give real processes trials, crashes at writes, and combined faults with visitors', () => {
    const plans = plansOf({ target: ['etcd'], workload: ['register'], env: ['local'], runs: 25 }, 25);
    const combined = plans.filter(
      ({ nemesis, failoverSeconds }) => /^compound@[\d.]+$/.test(nemesis) && failoverSeconds,
    );
    expect(plans.slice(0, 5).map(({ nemesis }) => nemesis.split(/[:@]/)[0])).toEqual([
      'trials',
      'disk',
      'crash',
      'connection',
      'compound',
    ]);
    expect(combined.length).toBeGreaterThanOrEqual(4);
    const atEvents = plans.flatMap(nemesesIn).filter((name) => /^(crash|slow|late)/.test(name));
    expect(new Set(atEvents)).toEqual(new Set(['crash:points']));
  });
});

describe('named services', () => {
  const plansFor = async (request: EntryRequest, length: number) => {
    const file = fileURLToPath(new URL('../../../examples/jobs/target.ts', import.meta.url));
    const target = { ...(await loadTargetFile(file, process.cwd())), isNodeService: true };
    const runs = runsWith(target, { env: ['sim'], ...request }, 2 * length);
    return runs
      .flatMap(({ plan, profile }) => (profile.onlyFault || baselineName(profile.name) ? [] : plan))
      .slice(0, length);
  };

  test('begin with episodes unless there is one client', async () => {
    const file = fileURLToPath(new URL('../../../examples/jobs/target.ts', import.meta.url));
    const target = await loadTargetFile(file, process.cwd());
    const firstOf = (concurrency = '6') => new FixedDraws(target, { env: 'sim', concurrency }).runs(1).next().value;
    expect([firstOf().plan.episodes, firstOf('1').plan.concurrency]).toEqual([500, 1]);
    expect(runsWith(target, { env: ['sim'], concurrency: '1' }, 1)[0]?.plan.concurrency).toBe(1);
  });

  test.each(['kill', 'pause'])('get %s under load in any eight runs in a row', async (family) => {
    const hits = (await plansFor({}, 48)).map(
      (plan) => plan.rate >= 40 && nemesesIn(plan).some((name) => name.startsWith(family)),
    );
    expect(hits.map(Number).join('')).not.toContain('00000000');
  });

  test('get more pauses of one replica than of anything else', async () => {
    const pauses = (await plansFor({}, 48)).flatMap(nemesesIn).filter((name) => name.startsWith('pause'));
    expect(pauses.filter((name) => name === 'pause:worker').length).toBeGreaterThan(pauses.length / 2);
  });

  test('get pauses that outlast a lease of 10 s', async () => {
    expect((await plansFor({}, 48)).filter(({ nemesis }) => /pause[^@,]*@\d\d/.test(nemesis))).not.toEqual([]);
  });

  test.each([
    ['clock:bump', ['clock:bump', 'none']],
    ['none', ['none']],
  ])('get no other fault than %s, if the user names it', async (name, allowed) => {
    const drawn = (await plansFor({ nemesis: [name] }, 12)).flatMap(nemesesIn);
    expect(drawn.filter((one) => !allowed.includes(one))).toEqual([]);
    expect(drawn.filter((one) => one === name).length).toBeGreaterThan(8);
  });
});

describe('a service with its own files', () => {
  const runsFor = async (request: EntryRequest, change: Partial<Target> = {}) => {
    const file = fileURLToPath(new URL('../../../examples/http-kv/target.yaml', import.meta.url));
    const target = { ...(await loadTargetFile(file, process.cwd())), ...change };
    return mixOf(runsWith(target, request));
  };

  test('gets crash points, and reads back, in any eight runs in a row', async () => {
    const hits = (await runsFor({})).map(({ plan }) => plan.readBack === true && plan.nemesis === 'crash:points');
    expect(hits.map(Number).join('')).not.toContain('0'.repeat(8));
  });

  test('gets only the faults that the user names, or that its variant survives', async () => {
    const named = (await runsFor({ nemesis: ['pause:one'] })).flatMap(({ plan }) => nemesesIn(plan));
    expect(new Set(named)).toEqual(new Set(['none', 'pause:one']));
    const variants = [{ workloads: ['rw-register'], settings: {}, faults: ['kill'] }];
    const drawn = (await runsFor({}, { variants })).flatMap(({ plan }) => nemesesIn(plan));
    expect(drawn).toContain('crash:points+kill');
    expect(drawn.filter((name) => /power|torn|disk/.test(name))).toEqual([]);
  });
});

describe('what the user has set', () => {
  test('stays in every run', () => {
    const amounts = { nodes: '4', concurrency: '9', rate: '700', 'time-limit': '50', 'nemesis-interval': '20' };
    const keys = { 'key-count': '7', 'ops-per-key': '33', 'op-timeout': '3' };
    for (const plan of plansOf({ target: ['raft', 'locks'], nemesis: ['kill:one'], ...amounts, ...keys })) {
      expect(plan).toMatchObject({ nodes: 4, concurrency: 9, rate: 700, timeLimitSeconds: 50 });
      expect(plan).toMatchObject({ keyCount: 7, opsPerKey: 33, opTimeoutSeconds: 3 });
      expect(['kill:one@20', 'none']).toContain(plan.nemesis);
    }
  });

  test('can be no faults at all', () => {
    expect(new Set(plansOf({ nemesis: ['none'] }).map(({ nemesis }) => nemesis))).toEqual(new Set(['none']));
  });
});

describe('variants', () => {
  const workloads = ['register'];
  const plansWith = (change: Partial<Target>, length = 100) =>
    runsWith({ ...targetNamed('raft'), ...change }, {}, length).map(({ plan }) => plan);

  test.each<[readonly string[], string, boolean]>([
    [['kill'], 'crash:kill+send', true],
    [['kill'], 'crash', false],
    [['kill', 'pause', 'disk'], 'crash', true],
    [['disk:slow-sync'], 'slow:disk', true],
    [['disk:slow-sync'], 'crash:power', false],
    [['packet'], 'late', true],
    [['packet:loss'], 'late:once', false],
    [['pause:clients'], 'crash:pause', false],
  ])('with the faults %j survive %s: %s', (faults, name, expected) => {
    expect(survives({ workloads, settings: {}, faults }, name)).toBe(expected);
  });

  test('get only the faults that they survive, and their limits', () => {
    const variant: Variant = { workloads, settings: {}, faults: ['kill'], limits: { electionsWon: 99 } };
    const plans = plansWith({ variants: [variant] });
    expect(new Set(plans.flatMap(nemesesIn).map((name) => name.replace(/^kill:.*|\+send$/, '') || 'kill'))).toEqual(
      new Set([
        'none',
        'kill',
        'crash:kill',
        'crash:points+kill',
        'adversary:kill+steps=1200',
        'adversary:kill+steps=5000',
      ]),
    );
    for (const plan of plans) expect(plan.limits).toEqual(variant.limits);
  });

  test('that are all extreme are drawn beside the default settings', () => {
    const plans = plansWith({ variants: [{ workloads, settings: { 'snapshot-entries': [1] }, isExtreme: true }] });
    expect(new Set(plans.map(({ settings }) => settings['snapshot-entries']))).toEqual(new Set([1, 1_000]));
  });

  test('are not needed for a target that refuses small clusters', () => {
    const refuse: Target['refuse'] = (_, { nodes }) => (nodes < 7 ? 'too few nodes' : undefined);
    expect(new Set(plansWith({ variants: [], refuse }, 10).map(({ nodes }) => nodes))).toEqual(new Set([7]));
  });
});

test.each(['sim', 'local'])('a scenario is drawn alone in %s, with its nodes and the time for a round', async (env) => {
  const value = { ...notebook('correct'), nodes: 1, scenarios: { long: ['kill:n1+n7', 'wait 70'] } };
  const target = await checkedTarget({ file: 'a test', value, lineOf: () => undefined }, process.cwd());
  const plansWith = (request: EntryRequest) =>
    runsWith(target, { env: [env], ...(env === 'local' && { runs: 60 }), ...request }).flatMap(({ plan }) =>
      nemesesIn(plan).includes('long') ? [plan] : [],
    );
  const plans = plansWith({});
  expect(plans.length).toBeGreaterThan(2);
  const profiles = runsWith(target, { env: [env], ...(env === 'local' && { runs: 10 }) }, 10).map(({ profile }) =>
    baselineName(profile.name),
  );
  expect(profiles).toContain('scenario long');
  for (const plan of plans) {
    expect([nemesesIn(plan), plan.nodes]).toEqual([['long'], 7]);
    expect(plan.timeLimitSeconds).toBeGreaterThan(70);
  }
  expect(plansWith({ nodes: '3' })).toEqual([]);
  expect(plansWith({ 'time-limit': '20' })).toEqual([]);
});
