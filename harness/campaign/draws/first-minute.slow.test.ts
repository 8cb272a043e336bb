/** Tests the first runs of default campaigns by their estimated costs. Nothing runs here. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { familyOf } from '../../../nemesis/decisions/decision.ts';
import { wordsOfTrials } from '../../../nemesis/scenarios/trials.ts';
import type { Target } from '../../../targets/target.ts';
import { loadTargetFile } from '../../definitions/loading/loaded.ts';
import { targetNamed, workloadOf } from '../../definitions/names.ts';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import type { EntryRequest } from '../plan-file.ts';
import { fitsCluster } from './allowed.ts';
import { secondsOf } from './cost.ts';
import { entriesOf, withAllMinutes } from './entries.ts';
import { kindsIn } from './first-minute.ts';
import { type DrawnPlan, type DrawnRun, drawRun, FixedDraws } from './index.ts';

const SEEDS = [1, 2, 3, 4, 5];
const STALLS = ['stall:kill', 'stall:freeze', 'stall:brief'];
const POWER_OF_ONE = 'disk:lose-unsynced+one';
const withBinaries = test.skipIf(binariesObstacle());

const targetOf = async (name: string): Promise<Target> =>
  name.includes('/')
    ? loadTargetFile(fileURLToPath(new URL(`../../../examples/${name}`, import.meta.url)), process.cwd())
    : targetNamed(name);

function campaignOf(target: Target, request: EntryRequest) {
  const entries = withAllMinutes(
    entriesOf(request, () => '', target),
    request,
  );
  const lane = request.env?.includes('local') ? 'real' : 'simulated';
  const runs = (length: number, seed = 1): readonly DrawnRun[] =>
    Array.from({ length }, (_, number) => drawRun({ seed, entries }, { lane, number }, target));
  const nodes = target.defaultNodes ?? target.maximumNodes;
  const allowed = entries.flatMap((entry) => entry.nemeses.filter((name) => fitsCluster(entry, name, nodes)));
  return { runs, families: allowed.map(familyOf) };
}

function expectKindsInFirstMinute(target: Target, request: EntryRequest, searches: readonly string[]): void {
  const { runs, families } = campaignOf(target, request);
  for (const seed of SEEDS) {
    const missing = new Set([...families, ...searches]).difference(new Set(['compound']));
    let seconds = 0;
    for (const { plan, profile } of runs(20, seed)) {
      if (missing.size === 0) break;
      expect(secondsOf(plan, target), profile.name).toBeLessThan(profile.trials ? 35 : 20);
      seconds += secondsOf(plan, target);
      for (const kind of kindsIn(plan, target)) missing.delete(kind);
    }
    expect(missing).toEqual(new Set());
    // The campaign fits the runs of one seed into the minute, and other seeds draw other rates.
    expect(seconds).toBeLessThan(66);
  }
}

test.each([
  ['a protocol', 'raft', 'sim', ['operator', 'clock', 'disk', 'crash:points']],
  ['a protocol with its own nemesis', 'pbft', 'sim', ['traitor']],
  ['a library in lockstep', 'lockstep/python/target.yaml', 'sim', ['packet', 'disk', 'crash:points']],
  ['a Node.js service', 'storage-engine/target.yaml', 'sim', ['connection', 'disk', 'clock', 'crash:points']],
  ['services with a database', 'jobs/target.ts', 'sim', ['connection', 'disk', 'clock']],
  ['a real cluster', 'etcd', 'local', ['connection', 'disk', 'clock', 'operator', 'crash:points']],
  ['real services', 'booking/target.yaml', 'local', ['connection', 'disk', 'clock', 'crash:points']],
])('%s gets each kind of fault in the first minute, and no long run before', async (_, name, env, kinds) => {
  expectKindsInFirstMinute(await targetOf(name), { env: [env] }, kinds);
});

withBinaries('an unchanged server gets each kind of fault in the first minute, and no long run before', () => {
  const kinds = ['connection', 'disk', 'clock', 'operator', 'crash:points', POWER_OF_ONE, ...STALLS];
  expectKindsInFirstMinute(targetNamed('etcd'), { env: ['sim'] }, kinds);
});

withBinaries('a run that was shortened comes again with its whole length', () => {
  const runs = campaignOf(targetNamed('etcd'), { env: ['sim'] }).runs(20);
  const lengths = runs.flatMap(({ plan }) => (plan.nemesis.startsWith('stall:freeze') ? plan.timeLimitSeconds : []));
  expect(lengths[0]).toBeLessThan(30);
  expect(lengths[1]).toBe(150);
});

test.each<[EntryRequest, number]>([
  [{}, 4],
  [{ runs: 1 }, 0],
  [{ nemesis: ['trials'] }, 0],
])('with %j, a real cluster plays all trials in its run %i', (request, number) => {
  const etcd = targetNamed('etcd');
  const run = campaignOf(etcd, { env: ['local'], ...request }).runs(number + 1)[number];
  expect(wordsOfTrials(run?.plan.nemesis ?? '').names).toEqual(etcd.trials?.().trials.map(({ name }) => name));
});

test.each([1, 20, undefined])('a search of a real cluster with %s runs has the plans of such a campaign', (runs) => {
  const etcd = targetNamed('etcd');
  const nemesesOf = (some: readonly DrawnPlan[]) => some.map(({ plan }) => plan.nemesis);
  const searched = new FixedDraws(etcd, { env: 'local' }, { runs }).runs(1).take(20).toArray();
  const campaign = campaignOf(etcd, { env: ['local'], ...(runs && { runs: 20 }) });
  expect(nemesesOf(searched)).toEqual(nemesesOf(campaign.runs(20)));
});

test('a real cluster gets power failures of single nodes before its long runs', () => {
  const runs = campaignOf(targetNamed('etcd'), { env: ['local'] }).runs(4);
  expect(runs[3]?.plan.nemesis).toContain(POWER_OF_ONE);
});

test('the short run of trials knows those that it leaves to the long one', () => {
  const [short, , , , long] = campaignOf(targetNamed('etcd'), { env: ['local'] }).runs(5);
  expect(wordsOfTrials(short?.plan.nemesis ?? '').names).toHaveLength(8);
  expect(short?.allTrials).toEqual(wordsOfTrials(long?.plan.nemesis ?? '').names);
});

withBinaries('the first trials of an unchanged server know those that come minutes later', () => {
  const runs = campaignOf(targetNamed('etcd'), { env: ['sim'] }).runs(30);
  const inOrder = runs.filter(({ profile }) => profile.trials === 'in order');
  const played = inOrder.flatMap(({ plan }) => wordsOfTrials(plan.nemesis).names);
  expect(inOrder.length).toBeGreaterThan(2);
  expect(runs[0]?.allTrials?.toSorted()).toEqual(played.toSorted());
});

withBinaries('runs that aim at storage or threads have cheap workloads, and other runs have all', () => {
  const etcd = targetNamed('etcd');
  const runs = campaignOf(etcd, { env: ['sim'] }).runs(400);
  const aimed = runs.filter(({ plan }) => /^(crash:points|stall)/.test(plan.nemesis));
  const dear = aimed.filter(({ plan }) => workloadOf(etcd, plan.workload).operationCost !== undefined);
  expect(dear.length).toBeGreaterThan(0);
  expect(dear.length).toBeLessThan(aimed.length / 8);
  expect(dear.filter(({ profile }) => profile.name.startsWith('classic'))).toEqual([]);
  expect(new Set(runs.map(({ plan }) => plan.workload)).size).toBe(etcd.workloads.length);
});

withBinaries('brief stalls come second, and each of their runs has the next turn', () => {
  const firstTurns = SEEDS.slice(0, 2).map((seed) => {
    const runs = campaignOf(targetNamed('etcd'), { env: ['sim'] }).runs(120, seed);
    expect(runs[1]?.plan.nemesis).toMatch(/^stall:brief/);
    const turns = runs.flatMap(({ plan }) => /turn=(\d+)/.exec(plan.nemesis)?.[1] ?? []).map(Number);
    expect(turns.length).toBeGreaterThan(8);
    expect(turns).toEqual(turns.map((_, at) => Number(turns[0]) + at));
    return turns[0];
  });
  expect(new Set(firstTurns).size).toBe(2);
});

withBinaries('the first runs of stalls have compare-and-set', () => {
  const target = { ...targetNamed('etcd'), workloads: ['rw-register', 'list-append', 'register'] };
  const { runs } = campaignOf(target, { env: ['sim'] });
  const stalls = SEEDS.flatMap((seed) => runs(10, seed)).filter(({ plan }) => plan.nemesis.startsWith('stall'));
  expect(new Set(stalls.map(({ plan }) => plan.workload))).toEqual(new Set(['register']));
});

withBinaries.each([
  [{}, 40, 50],
  [{ nodes: '1' }, 20, 100],
])('with %j, the runs of an unchanged server with crash points have %i s at a rate of %i', (request, seconds, rate) => {
  const runs = campaignOf(targetNamed('etcd'), { env: ['sim'], ...request }).runs(60);
  const plans = runs.flatMap(({ plan, profile }) => (/(crashing|crash points)$/.test(profile.name) ? plan : []));
  expect(plans.length).toBeGreaterThan(1);
  for (const plan of plans) expect(plan).toMatchObject({ timeLimitSeconds: seconds, rate });
});

withBinaries('runs with frozen leaders keep their members, and other runs with stalls change them', () => {
  const runs = campaignOf(targetNamed('etcd'), { env: ['sim'] }).runs(300);
  const requestsBeside = (stall: string) =>
    new Set(runs.flatMap(({ plan }) => plan.nemesis.match(`^${stall},(.*)@`)?.[1] ?? []));
  expect(requestsBeside('stall:freeze')).toEqual(new Set(['operator:snapshot', 'operator:transfer']));
  expect(requestsBeside('stall:late')).toEqual(new Set(['operator']));
});
