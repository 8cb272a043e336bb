/** Classic mistakes in the built-in targets, which the simplest commands have to find. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { drawRun, entriesOf, shortPlans } from '../../harness/campaign/draws/index.ts';
import { targetNamed } from '../../harness/definitions/names.ts';
import { DEFAULTS, defaultsFor, type TestPlan } from '../../harness/plan/plan.ts';
import { planOf } from '../../harness/plan/plan-of.ts';
import { build } from '../../harness/testing/built.ts';
import { MISTAKES, mutantOf, writtenMistakes } from './data.ts';
import { runWith, Side } from './side.ts';

beforeAll(build);
const side = new Side();
afterAll(() => side.remove());
let slots = 0;

/** Whether one of the plans fails with the mistake, and passes without it. */
async function isFound(
  plans: readonly TestPlan[],
  edit: { target: string; file: string; search: string; replace: string },
) {
  const planted = side.plant(mutantOf({ id: 'a', name: 'a', unsafe: 'a', model: 'a', shownBy: 'a', ...edit }));
  const built = planted.build(slots++);
  for (const plan of plans)
    if ((await runWith(built, edit.target, plan)).valid === false) return (await planted.runWithout(plan)).valid;
  return false;
}

test('the short runs of a test with pauses show that Raft checks its lease with the time of its last event', async () => {
  const given = { nemesis: 'pause', settings: { reads: 'lease' } };
  const short = shortPlans({ plan: planOf({ ...DEFAULTS, ...given, seed: 1 }), target: targetNamed('raft') }, given);
  const plans = Array.from({ length: 8 }, () => short.next().value);
  const search = '«this.now = now;»\n    const { reads }';
  expect(await isFound(plans, { target: 'raft', file: 'targets/raft/core.ts', search, replace: '' })).toBe(true);
});

test('the first runs of a night show that locks expire by the wall clock', async () => {
  const entries = entriesOf({ target: ['raft', 'locks', 'quorum'] }, () => '');
  const runs = Array.from({ length: 24 }, (_, number) => drawRun({ seed: 1, entries }, { lane: 'simulated', number }));
  const { plan } = runs.findLast((run) => run.plan.target === 'locks') ?? expect.unreachable();
  const edit = { search: 'return «this.#clock.monotonic() / 1e6»;', replace: 'this.#clock.wall()' };
  expect(await isFound([plan], { target: 'locks', file: 'targets/locks/machine.ts', ...edit })).toBe(true);
});

test('the runs with a slow network show that a lease is counted from the answer', async () => {
  const entries = entriesOf({ target: ['locks'] }, () => '');
  const runs = Array.from({ length: 800 }, (_, number) => drawRun({ seed: 1, entries }, { lane: 'simulated', number }));
  const plans = runs.filter(({ profile }) => profile.name === 'lagging').map(({ plan }) => plan);
  const edit = { search: 'lease.markRenewed(«sentAtMs»)', replace: 'nowMs(this.#runtime)' };
  expect(await isFound(plans, { target: 'locks', file: 'targets/locks/locks.ts', ...edit })).toBe(true);
});

const AIMED = { nodes: 3, concurrency: '3', rate: 15, keyCount: 1, opTimeoutSeconds: 1, failFast: true };

test.for([
  ['append-before-snapshot-refused', ',operator:snapshot@1', { 'check-quorum': 'off' }],
  ['snapshot-offset-never-goes-back', ',operator:snapshot@1', { 'check-quorum': 'off', 'chunk-bytes': 32 }],
  ['repeated-store-answered-at-once', '', {}],
] as const)('the adversary finds %s', async ([name, requests, settings]) => {
  const mistakes = writtenMistakes(`${MISTAKES}/standstills-and-snapshots.json`);
  const mistake = mistakes.find(({ id }) => id === name) ?? expect.unreachable();
  const [{ target }, nemesis] = [mistake, `adversary:steps=1200@30${requests}`];
  const options = { ...defaultsFor(targetNamed(target)), ...AIMED, target, nemesis, settings };
  const plans = Array.from({ length: 150 }, (_, seed) => planOf({ ...options, seed }));
  expect(await isFound(plans, mistake)).toBe(true);
});
