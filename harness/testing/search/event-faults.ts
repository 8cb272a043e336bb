/**
 * Short runs for the tests of `crash`, `slow` and `late`, and a user's protocol without names for its messages: one node
 * that stores values. Each of its modes but the first has one mistake.
 */

import type { Op } from '../../../histories/op.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Runtime } from '../../../targets/runtime.ts';
import type { Target } from '../../../targets/target.ts';
import { checkedTarget } from '../../definitions/loading/load.ts';
import { findTarget } from '../../definitions/loading/loaded.ts';
import { defaultsFor, type PlanOptions, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { failureOf } from '../../runner/bug/failure.ts';
import { runTest } from '../../runner/run.ts';

const encode = (message: unknown): Uint8Array => Buffer.from(JSON.stringify(message));
const decode = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString());

type Mode = 'correct' | 'answers-before-sync' | 'trusts-fast-disk' | 'no-sessions';

/** The mistake `trusts-fast-disk` answers this long after its sync has begun. */
const USUAL_SYNC_MS = 5;

function start({ network, disk, timers }: Runtime, mode: Mode): void {
  const stored = disk.read('state');
  const state: { values: Record<string, unknown>; last: Record<string, number> } =
    stored === undefined ? { values: {}, last: {} } : decode(stored);
  network.receive((client, bytes) => {
    const { id, f, value } = decode(bytes);
    if (mode !== 'no-sessions' && id <= (state.last[client] ?? 0)) return;
    state.last[client] = id;
    if (f === 'write') state.values[value.key] = value.value;
    const output = { ...value, value: state.values[value.key] ?? null };
    const answer = (): void => network.send(client, encode({ id, output }));
    disk.write('state', encode(state));
    const waits = mode !== 'answers-before-sync' && mode !== 'trusts-fast-disk';
    disk.sync('state', waits ? answer : () => undefined);
    if (mode === 'answers-before-sync') answer();
    if (mode === 'trusts-fast-disk') timers.after(USUAL_SYNC_MS, answer);
  });
}

export const notebook = (mode: Mode, toleratesDuplicates = true): AnyDefinition => ({
  name: 'notebook',
  nodes: [1, 1],
  workloads: ['rw-register'],
  toleratesDuplicates,
  start: (runtime) => start(runtime, mode),
  open({ runtime: { network, timers }, node, timeoutMs }) {
    let last = 0;
    let pending: { readonly id: number; finish(output: never): void } | undefined;
    network.receive((_from, bytes) => {
      const { id, output } = decode(bytes);
      if (id === pending?.id) pending?.finish(output as never);
    });
    return {
      invoke: (operation: object) =>
        new Promise((resolve, reject) => {
          const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
          pending = {
            id: ++last,
            finish(output) {
              timer.cancel();
              resolve(output);
            },
          };
          network.send(node, encode({ id: last, ...operation }));
        }),
    };
  },
});

/** A short run that is not stored, with its history. */
export async function tinyRun(system: AnyDefinition | string, options: Partial<PlanOptions>) {
  const target =
    typeof system === 'string'
      ? await findTarget(system, process.cwd())
      : await checkedTarget({ file: 'a test', value: system, lineOf: () => undefined }, process.cwd());
  const tiny = { timeLimitSeconds: 2, rate: 30, concurrency: '3', keyCount: 1, opTimeoutSeconds: 0.5, seed: 1 };
  const plan = planOf({ ...defaultsFor(target), ...tiny, ...options, target });
  return { plan, target, ...(await follow(plan, target)) };
}

export async function follow(plan: TestPlan, target?: Target) {
  let history: readonly Op[] = [];
  const result = await runTest(plan, {
    target,
    store: null,
    isTrial: true,
    onHistory(recorded) {
      history = recorded;
    },
  });
  return { result, history };
}

/** The first invalid run of these seeds. */
export async function firstFailure(system: AnyDefinition | string, options: Partial<PlanOptions>, seeds: number) {
  for (let seed = 1; seed <= seeds; seed++) {
    const run = await tinyRun(system, { ...options, seed });
    const failure = failureOf(run.result.checkers);
    if (failure !== undefined) return { ...run, failure };
  }
  return undefined;
}
