/** Two classic mistakes about time in the built-in targets, which the simplest commands have to find. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { drawRun } from '../../harness/campaign/campaign.ts';
import { entriesOf } from '../../harness/campaign/entries.ts';
import { DEFAULTS, type TestPlan } from '../../harness/plan/plan.ts';
import { planOf } from '../../harness/plan/plan-of.ts';
import { build } from '../../harness/testing/built.ts';
import { mutantOf } from './data.ts';
import { runWith, Side } from './side.ts';

beforeAll(build);
const side = new Side();
afterAll(() => side.remove());
let slots = 0;

/** With the mistake, and without it. */
async function verdictsOf(plan: TestPlan, edit: { file: string; search: string; replace: string }) {
  const { target } = plan;
  const planted = await side.plant(
    mutantOf({ id: 'a', name: 'a', unsafe: 'a', model: 'a', shownBy: 'a', target, ...edit }),
  );
  return [(await runWith(planted.build(slots++), target, plan)).valid, (await planted.runWithout(plan)).valid];
}

test('a pause shows that Raft checks its lease with the time of its last event', async () => {
  const plan = planOf({ ...DEFAULTS, nemesis: 'pause', settings: { reads: 'lease' }, seed: 1 });
  const search = '«this.now = now;»\n    const { reads }';
  expect(await verdictsOf(plan, { file: 'targets/raft/core.ts', search, replace: '' })).toEqual([false, true]);
});

test('the first runs of a night show that locks expire by the wall clock', async () => {
  const entries = entriesOf({ target: ['raft', 'locks', 'quorum'] }, () => '');
  const runs = Array.from({ length: 24 }, (_, number) => drawRun({ seed: 1, entries }, { lane: 'simulated', number }));
  const { plan } = runs.findLast((run) => run.plan.target === 'locks') ?? expect.unreachable();
  const edit = { search: 'return «this.#clock.monotonic() / 1e6»;', replace: 'this.#clock.wall()' };
  expect(await verdictsOf(plan, { file: 'targets/locks/machine.ts', ...edit })).toEqual([false, true]);
});
