/** A run must not depend on what its threads have run before. packages.slow.test.ts shows that for real packages. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { findTarget } from '../../../definitions/loading/loaded.ts';
import { DEFAULTS } from '../../../plan/plan.ts';
import { planOf } from '../../../plan/plan-of.ts';
import { runTest } from '../../../runner/run.ts';
import { fingerprint } from '../../../testing/sim/process/fingerprint.ts';
import { fileOf } from '../../../testing/sim/process/services.ts';
import { fakeLongTimers } from '../../../testing/timers.ts';

const file = fileOf('services/untidy-target.mjs');
const optionsFor = (change: string) => ({
  nodes: 1,
  nemesis: 'none',
  rate: 10,
  timeLimitSeconds: 4,
  settings: { change },
});

// Idle threads must not expire while a busy machine prepares the next run.
beforeEach(fakeLongTimers);
afterEach(() => void vi.unstubAllGlobals().runAllTimers().useRealTimers());

test.each([
  ['none', 0],
  ['freeze', 1],
  ['subscribe', 1],
  ['dispatcher', 1],
])('after the lasting change %s, the same run needs %d new threads', async (change, newThreads) => {
  const record = () => fingerprint(file, { ...optionsFor(change), threads: 'used' });
  const first = await record();
  expect(first).toMatchObject({ valid: true, newThreads: 2 });
  expect(await record()).toMatchObject({ hashes: first.hashes, newThreads });
});

test('a thread that has loaded fetch lasts for many runs', async () => {
  const record = () => fingerprint(file, { ...optionsFor('none'), timeLimitSeconds: 0.3, threads: 'used' });
  await record();
  let started = 0;
  for (let run = 0; run < 30; run++) started += (await record()).newThreads;
  expect(started).toBe(0);
});

test('idle threads end', async () => {
  await fingerprint(file, { ...optionsFor('none'), threads: 'used' });
  vi.runAllTimers();
  expect(await fingerprint(file, { ...optionsFor('none'), threads: 'used' })).toMatchObject({ newThreads: 2 });
});

test.each(['hidden-at-start', 'hidden-later'])('a change that the cleaning misses fails no run: %s', async (change) => {
  const target = await findTarget(file, process.cwd());
  const plan = planOf({ ...DEFAULTS, ...optionsFor(change), target, recoverySeconds: 1, seed: 1 });
  for (let i = 0; i < 2; i++) expect(await runTest(plan, { store: null, target })).toMatchObject({ valid: true });
});
