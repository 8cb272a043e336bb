/** Every run that a campaign draws can be written, read and repeated, whole and shrunk. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { isCallEvent } from '../../histories/outside-calls.ts';
import { openReproduction, openRun } from '../../histories/runs/opened-run.ts';
import type { Target } from '../../targets/target.ts';
import { drawRun, entriesOf } from '../campaign/draws/index.ts';
import type { EntryRequest } from '../campaign/plan-file.ts';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import { targetNamed } from '../definitions/names.ts';
import type { PlanOptions, TestPlan } from '../plan/plan.ts';
import { labelOf } from '../plan/reproduction/recording.ts';
import type { Reproduction } from '../plan/reproduction/reproduction.ts';
import { planIn } from '../plan/stored-plan.ts';
import { storeReproduction } from '../plan/target-file.ts';
import type { Targeted } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { runTest } from '../runner/run.ts';
import { Sandbox } from '../testing/cli.ts';
import { scriptedPlan } from '../testing/reproduction.ts';
import { planWith } from '../testing/runner.ts';
import { follow } from '../testing/search/event-faults.ts';
import { SEED } from '../testing/seed.ts';
import { isRuleEvent } from '../workloads/api/rule-event.ts';
import { assertApplicable } from './applicable.ts';
import { shrink, toReproductionPlan } from './shrink.ts';

const sandbox = new Sandbox();
const NO_FAILURE = { checker: 'exceptions', shape: '', because: '' };
const CHARGES = 'examples/charges/target.yaml';
const load = (file: string) => loadTargetFile(`./${file}`, join(import.meta.dirname, '../..'));

async function read(file: string, target: Target): Promise<TestPlan> {
  const plan = planIn(openReproduction(file) ?? {}, file, target);
  await assertApplicable({ plan, target }, file);
  return plan;
}

function throughFile(run: Targeted): Promise<TestPlan> {
  const file = sandbox.path('reproduction.json');
  storeReproduction(file, run);
  return read(file, run.target);
}

/** Without the notes of those who draw, such as the waits of a scenario. `leadMs` only tells when to await a cue. */
const eventsOf = (history: readonly Op[]): readonly string[] =>
  history
    .filter((op) => labelOf(op) !== undefined || isCallEvent(op))
    .map((op) => JSON.stringify({ ...op, index: 0 }, (name, value) => (name === 'leadMs' ? undefined : value)));

async function expectRepeated({ plan, target }: Targeted) {
  const { history, result } = await follow(plan, target);
  const failure = failureOf(result.checkers);
  const whole = toReproductionPlan({ plan, target }, history, failure ?? NO_FAILURE);
  const again = await follow(await throughFile({ plan: whole, target }), target);
  // The reproduction of episodes has only those that have failed.
  if (plan.episodes === undefined) expect(eventsOf(again.history), result.replay).toEqual(eventsOf(history));
  if (failure !== undefined) expect(again.result.reproduction?.failed, result.replay).toBe(true);
  return { history, failure };
}

function* drawn(request: EntryRequest, own?: Target): Generator<Targeted, never> {
  const entries = entriesOf({ env: ['sim'], ...request }, () => '', own);
  for (let number = 0; ; number++) {
    const { plan } = drawRun({ seed: SEED, entries }, { lane: 'simulated', number }, own);
    yield { plan, target: own ?? targetNamed(plan.target) };
  }
}

test.each<[string, string | undefined, number, EntryRequest]>([
  ['built-in protocols', undefined, 400, {}],
  ["a user's protocol", 'examples/counter/target.ts', 100, {}],
  ['a service', 'examples/http-kv/target.yaml', 20, {}],
  ['scenarios', 'harness/testing/scenarios/pair.yaml', 10, { nemesis: ['alone', 'in-turn'] }],
  ['stand-ins and episodes', CHARGES, 12, {}],
  ['lockstep', 'examples/lockstep/python/target.yaml', 30, {}],
])('a reproduction has the history of its drawn run: %s', async (_, file, count, request) => {
  const runs = drawn(request, file === undefined ? undefined : await load(file));
  for (let run = 0; run < count; run++) await expectRepeated(runs.next().value);
});

test('the shrunk file of a drawn run is accepted, and fails', async () => {
  const runs = drawn({ target: ['raft', 'locks', 'quorum'], bug: ['random'] });
  for (let found = 0; found < 20;) {
    const { plan, target } = runs.next().value;
    const { history, failure } = await expectRepeated({ plan, target });
    if (failure === undefined) continue;
    found++;
    const shrunk = await shrink({ plan, target, history, failure }, { budget: 300_000 });
    const again = shrunk && (await follow(await throughFile({ plan: shrunk.plan, target }), target));
    expect(again?.result.reproduction?.failed, `seed ${plan.seed}`).toBe(true);
  }
});

const VISITED = { nodes: 3, nemesis: 'pause@0.3,partition@0.3,packet:loss@0.2', failoverSeconds: 0.05 };
const SHORT = { rate: 20, timeLimitSeconds: 2, opTimeoutSeconds: 0.5 };

test.each<[string, Partial<PlanOptions>]>([
  ['visitors, and faults that are overdue', VISITED],
  ['a healing at the timers of nodes', { nemesis: 'slow', rate: 2 }],
  ['a load that its steps have ended', { nemesis: 'crash@0.2,late', stepLimit: 300 }],
  ['faults that overlap', { ...VISITED, nemesis: 'adversary:steps=300,operator@0.3' }],
])('a reproduction repeats %s', async (_, options) => {
  await expectRepeated({ plan: planWith({ ...SHORT, ...options }), target: targetNamed('raft') });
});

test.each([
  ['counter/target.ts', 'counter', 1888697844],
  ['http-kv/target.yaml', 'register', 495168335],
])('a reproduction repeats the restarts and kills after a crash point: %s', async (file, workload, seed) => {
  const target = await load(`examples/${file}`);
  const options = { nodes: 3, concurrency: '3', rate: 60, timeLimitSeconds: 2, keyCount: 1, opTimeoutSeconds: 1 };
  const plan = planWith({ ...options, target, workload, seed, nemesis: 'crash:points', failoverSeconds: 0.05 });
  const { history } = await expectRepeated({ plan, target });
  expect(history.map(({ f }) => f)).toContain('stop-kill');
});

test('a reproduction repeats a crash during the start of a node, while others start and are killed', async () => {
  const options = { nodes: 3, concurrency: '3', rate: 60, timeLimitSeconds: 3, keyCount: 1, opTimeoutSeconds: 1 };
  const target = targetNamed('quorum');
  await expectRepeated({ plan: planWith({ ...options, target, seed: 1, nemesis: 'crash:points' }), target });
});

test('a reproduction repeats a timeout that follows an invocation in the same instant', async () => {
  const load = { concurrency: '3', rate: 60, timeLimitSeconds: 30, keyCount: 1, opsPerKey: 10, opTimeoutSeconds: 1 };
  const run = { target: 'pbft', workload: 'rw-register', nodes: 4, seed: 2061146340, nemesis: 'crash:points' };
  const plan = planWith({ ...load, ...run, stepLimit: 33_000, readBack: true, failFast: true });
  await expectRepeated({ plan, target: targetNamed('pbft') });
});

test('a reproduction repeats the slow messages that nodes send at their start', async () => {
  const nemesis = 'pause@1.4,clock:strobe@0.98,slow:network,late:twice';
  for (const seed of [1, 2, 3])
    await expectRepeated({
      plan: planWith({ ...SHORT, target: 'elections', workload: 'register', nemesis, seed }),
      target: targetNamed('elections'),
    });
});

async function charges(options: Partial<PlanOptions>): Promise<Targeted> {
  const target = await load(CHARGES);
  const common = { target, nodes: 2, settings: { shop: 'first' }, failFast: true };
  return { plan: planWith({ ...common, ...options }), target };
}

test('a reproduction repeats an operation that ends after a broken rule has stopped the load', async () => {
  const { plan, target } = await charges({
    seed: 1886395682,
    nemesis: 'outside:stall@52.67',
    concurrency: '6',
    rate: 0.5,
    timeLimitSeconds: 158,
    keyCount: 3,
    opsPerKey: 50,
    opTimeoutSeconds: 5,
  });
  const { history } = await expectRepeated({ plan, target });
  const brokenNs = history.find(isRuleEvent)?.time ?? Number.POSITIVE_INFINITY;
  expect(plan.failFast).toBe(true);
  expect(history.findLast(({ type }) => type === 'ok')?.time).toBeGreaterThan(brokenNs + 1e9);
});

test('a reproduction repeats the turns of a service while a timer of the harness is near', async () => {
  const run = await charges({
    seed: 1169997374,
    nemesis: 'kill@2.75,crash:send@2.75',
    concurrency: '8',
    rate: 45,
    timeLimitSeconds: 11,
    keyCount: 1,
    opsPerKey: 10,
    opTimeoutSeconds: 2,
    failoverSeconds: 0.05,
  });
  await expectRepeated(run);
});

test('a stored history tells which clients were closed', async () => {
  const [plan, store] = [planWith({ ...SHORT, ...VISITED }), sandbox.path('store')];
  const { history } = openRun((await runTest(plan, { store })).run ?? '', store).history();
  const { recording } = toReproductionPlan({ plan, target: targetNamed('raft') }, history, NO_FAILURE).reproduction;
  expect(new Set(recording?.closed.map(({ before }) => before === undefined))).toEqual(new Set([true, false]));
});

test('a copy of a message may wait for an answer to the operator', async () => {
  const { reproduction } = await read(join(import.meta.dirname, 'fixtures/operator-cue.json'), targetNamed('raft'));
  expect(reproduction?.messages.map(({ cue }) => cue?.to)).toContain('nemesis');
});

test('a shrunk file may have fewer nodes than its nemeses need', async () => {
  const plan = { ...scriptedPlan({ nodes: ['n3'] }), nemesis: 'kill:n3,partition:bridge' };
  expect(await throughFile({ plan, target: targetNamed('raft') })).toMatchObject({ nodes: 1 });
});

test('a file may have faults and messages of stand-ins', async () => {
  const target = await load(CHARGES);
  const host = 'api.pay.example';
  const reproduction: Reproduction = {
    ...scriptedPlan({ nodes: ['db', 'api'] }).reproduction,
    faults: [{ atMs: 1, f: 'stop-outside', value: { nemesis: 'outside' } }],
    messages: [host, 'harness'].map((to) => ({ afterMs: 1, from: 'api', to, fate: 'drop' })),
  };
  const plan = planWith({ target, nodes: 2, reproduction });
  expect(await throughFile({ plan, target })).toMatchObject({ reproduction });
});
