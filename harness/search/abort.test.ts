/** Searches end at once when their signal aborts. The tests count runs and events, and measure no time. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as afterEvents, setTimeout } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { defineTarget } from '../../targets/definition.ts';
import { withGrace, withTimeLimit } from '../core/time-limit.ts';
import { checkedTarget } from '../definitions/loading/load.ts';
import { DEFAULTS } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { targetIn } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { runTest, tryRun } from '../runner/run.ts';
import { planWith } from '../testing/runner.ts';
import { shrink } from './shrink.ts';

async function failedRun() {
  const plan = planWith({ bug: ['answered-before-replication'], nodes: 3, timeLimitSeconds: 1, seed: 1 });
  let history: readonly Op[] = [];
  const { checkers } = await runTest(plan, { store: null, onHistory: (recorded) => (history = recorded) });
  const failure = failureOf(checkers);
  if (failure === undefined) throw new Error('the run did not fail');
  return { plan, target: targetIn(plan), history, failure };
}

test('shrinking notices an abort from the event loop after its next run, and keeps its best result', async () => {
  const stop = new AbortController();
  const shrunk = await shrink(await failedRun(), {
    signal: stop.signal,
    onProgress: ({ runs }) => runs === 12 && setImmediate(() => stop.abort()),
  });
  expect(shrunk).toMatchObject({ runs: 13, cutShort: true, passesWithoutBug: undefined });
  if (shrunk === undefined) return;
  expect(shrunk.after.operations).toBeLessThan(shrunk.before.operations);
  expect((await runTest(shrunk.plan, { store: null })).reproduction?.failed).toBe(true);
});

test('a run of a search ends in the second of its abort, without healing', async () => {
  const stop = new AbortController();
  const seconds: number[] = [];
  const plan = planWith({ nemesis: 'kill', timeLimitSeconds: 600 });
  const trying = { target: targetIn(plan), signal: stop.signal };
  const result = await tryRun(plan, trying, {
    onProgress: ({ nowSeconds }) => seconds.push(nowSeconds) === 3 && stop.abort(),
  });
  expect({ result, seconds }).toEqual({ result: undefined, seconds: [0, 1, 2] });
});

test('a time limit ends a run whose service never ends its turn', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'harness-abort-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const service = join(folder, 'endless.mjs');
  writeFileSync(service, 'for (;;);');
  const value = defineTarget({
    name: 'endless',
    ports: 8080,
    local: { command: ['node', service] },
    operations: { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}', body: '{{value}}' } },
  });
  const target = checkedTarget({ file: 'endless', value, lineOf: () => undefined }, process.cwd());
  const plan = planOf({ ...DEFAULTS, target, nodes: 1, seed: 1 });
  // Without the abort, the simulation would give up on the service, and the run would reject.
  expect(await tryRun(plan, { target, signal: withTimeLimit(300) })).toBeUndefined();
});

test('a time limit survives a garbage collection', async () => {
  setFlagsFromString('--expose-gc');
  const signal = withTimeLimit(50, new AbortController().signal);
  // Timers of the same duration fire in the order of their creation.
  const later = setTimeout(50);
  await afterEvents();
  runInNewContext('gc')();
  await later;
  expect(signal.aborted).toBe(true);
});

test('the cutoff ends each grace, however late it begins', () => {
  const [signal, cut] = [AbortSignal.abort(), new AbortController()];
  const early = withGrace({ signal, cutoff: cut.signal });
  expect(early?.aborted).toBe(false);
  cut.abort();
  expect([early?.aborted, withGrace({ signal, cutoff: cut.signal })?.aborted]).toEqual([true, true]);
});
