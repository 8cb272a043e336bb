/**
 * Replays a simulated run for a snapshot of its nodes, and finds out whether the replay is the run that was named. Nothing is
 * stored.
 */
import type { Op, OpenedRun } from '../../histories/index.ts';
import type { StateChange } from '../../histories/states.ts';
import { isService } from '../../targets/target.ts';
import type { StoredFinding } from '../campaign/bugs/stored-finding.ts';
import { StartFailure, UserError, unlessRefused } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import type { ClusterObserver } from '../environments/environment.ts';
import type { Snapshot, SnapshotRequest } from '../environments/snapshot.ts';
import { Divergence } from '../explain/divergence.ts';
import { storedVerdict, toldVerdicts } from '../explain/stored-verdicts.ts';
import { explainViolation, justBefore } from '../explain/story.ts';
import { instant } from '../explain/telling.ts';
import type { Targeted } from '../plan/test.ts';
import { failsAs } from '../runner/bug/failure.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import { areSameCalls, type Calls, callsIn } from '../runner/replay/calls.ts';
import type { TestResult } from '../runner/result.ts';
import { tryRun } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';
import { checkingOnly } from '../search/search.ts';

export interface Replaying extends Targeted, Pick<RunOptions, 'onProgress' | 'onStarting'> {
  readonly interrupted: AbortSignal;
}

export type Wanted = Omit<SnapshotRequest, 'onRun' | 'onTaken'>;
/** What the file of a reproduction or of a bug says about its run. */
export type Recorded = Pick<StoredFinding, 'failure' | 'calls'>;

export interface Replayed {
  readonly snapshot: Snapshot;
  readonly isSameRun: boolean;
  /** What shows that, or the opposite, as a clause. */
  readonly evidence: string;
}

const NO_OBSERVER: ClusterObserver = { sent() {}, delivered() {}, dropped() {}, state() {} };

/** Undefined after an interruption. */
export async function snapshotOfRun(
  run: OpenedRun,
  replaying: Replaying,
  wanted: Wanted,
): Promise<Replayed | undefined> {
  const [{ history }, log, calls] = [run.history(), unlessRefused(() => run.messages()), callsIn(run.results)];
  // The bytes of TLS differ between two runs of one seed.
  const messages = log && isService(replaying.target) ? { sentNs: log.sentNs } : log;
  // Only a whole run has a hash of its calls, and only its verdict tells how a start has ended.
  const needsEnd = calls !== undefined || history.length === 0;
  const [stop, taken] = [new AbortController(), [] as Snapshot[]];
  let divergence = new Divergence(history, messages);
  const result = await replay(
    { ...replaying, interrupted: AbortSignal.any([replaying.interrupted, stop.signal]) },
    {
      observer: {
        ...NO_OBSERVER,
        sent: (timeNs, message, _from, _to, bytes) => divergence.sent(timeNs, message, bytes),
      },
      onOp: (op) => divergence.op(op),
      snapshot: {
        ...wanted,
        onRun() {
          divergence = new Divergence(history, messages);
        },
        onTaken(snapshot) {
          taken[0] = snapshot;
          if (!needsEnd && snapshot.timeNs >= wanted.atNs) stop.abort();
        },
      },
    },
  ).catch((error: unknown) => {
    // The files may show why the cluster of the stored run did not start.
    if (!(error instanceof StartFailure) || history.length > 0 || taken.length === 0) throw error;
    return undefined;
  });
  if (replaying.interrupted.aborted) return undefined;
  const snapshot = onlyOne(taken);
  const differsNs = Math.min(divergence.fromNs, divergence.nextNs);
  if (differsNs <= wanted.atNs && differsNs < Infinity)
    return { snapshot, isSameRun: false, evidence: `it differs from the stored run from ${instant(differsNs)} on` };
  if (calls !== undefined) return { snapshot, ...byCalls(calls, result) };
  if (history.length > 0)
    return { snapshot, isSameRun: true, evidence: 'until then, it has the history of the stored run' };
  const isSameRun = (result?.valid ?? 'none') === storedVerdict(run.results) && !result?.operations;
  return { snapshot, isSameRun, evidence: `its start ends ${isSameRun ? 'as' : 'otherwise than'} in the stored run` };
}

/** A file has no history, so the replay goes on to its verdict. Undefined after an interruption. */
export async function snapshotOfFile(
  { failure, calls }: Recorded,
  replaying: Replaying,
  wanted: Wanted,
): Promise<Replayed | undefined> {
  const taken: Snapshot[] = [];
  const result = await replay(replaying, {
    judging: checkingOnly(failure),
    snapshot: { ...wanted, onRun() {}, onTaken: (snapshot) => taken.splice(0, 1, snapshot) },
  });
  if (result === undefined) return undefined;
  const snapshot = onlyOne(taken);
  if (!failsAs(result.checkers, failure, TOLERANCES.replay))
    return { snapshot, isSameRun: false, evidence: 'it no longer fails in the same way' };
  return { snapshot, ...(calls ? byCalls(calls, result) : { isSameRun: true, evidence: 'it fails in the same way' }) };
}

/** Makes one replay to find the instant just before the violation of a file. Undefined after an interruption. */
export async function beforeViolation({ failure }: Recorded, replaying: Replaying): Promise<number | undefined> {
  const states: StateChange[] = [];
  let history: readonly Op[] = [];
  const result = await replay(replaying, {
    judging: checkingOnly(failure),
    observer: { ...NO_OBSERVER, state: (time, node, state) => states.push({ time, node, ...state }) },
    onHistory(recorded) {
      history = recorded;
    },
  });
  if (result === undefined) return undefined;
  const verdict = toldVerdicts(result as unknown as Json).find(({ checker }) => checker === failure.checker);
  if (verdict?.valid !== false)
    throw new UserError(
      'the replay no longer fails, so it has no violation to look at: add --at with a second of the run',
    );
  const told = { ...explainViolation({}, verdict, { history, states }), verdict: false, checker: verdict.checker };
  return history.length === 0 ? Infinity : justBefore(told, history.at(-1)?.time ?? 0);
}

/** With an observer, the runner shows only the run that counts, and makes it in new threads. */
const replay = ({ plan, target, interrupted, ...progress }: Replaying, options: Parameters<typeof tryRun>[2]) =>
  tryRun(plan, { target, signal: interrupted }, { observer: NO_OBSERVER, ...progress, ...options });

function byCalls(stored: Calls, result: TestResult | undefined): Omit<Replayed, 'snapshot'> {
  const isSameRun = result?.calls !== undefined && areSameCalls(stored, result.calls);
  return { isSameRun, evidence: `its system calls ${isSameRun ? 'have' : 'do not have'} the stored hash` };
}

function onlyOne([snapshot]: readonly Snapshot[]): Snapshot {
  if (snapshot === undefined)
    throw new UserError('the replay ended before its nodes started: run harness replay to see why');
  return snapshot;
}
