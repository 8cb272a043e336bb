/**
 * Tells why a backend has failed from one replay: the requests of the violation with their statements side by side, and
 * the faults at that time. It makes no further runs, so it does not know which steps the failure needs.
 */

import { failedIn } from '../../../histories/episodes.ts';
import { msToNs } from '../../core/time.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { nsOf } from '../../plan/reproduction/reproduction.ts';
import type { Trying } from '../../runner/run-options.ts';
import { attemptsOf } from '../attempts.ts';
import { toldFaults } from '../faults.ts';
import { candidateOfEvent } from './candidates.ts';
import { type Event, eventsOf } from './events.ts';
import { operationsOf, tellingOf } from './operations.ts';
import { pictureOf } from './picture.ts';
import { exchangesOf } from './services/exchanges.ts';
import { focusedInterleaving } from './services/interleaving.ts';
import { type Cause, failingTrace, withoutSecrets } from './steps.ts';
import type { Trace } from './trace.ts';
import { violationOf, witnessedIn } from './violation.ts';
import { completed, stepsOf } from './wording.ts';

export interface Replayed {
  readonly cause: Cause;
  readonly traced: Trace;
  /** Whether the statements that wrote the row of a rule were found. */
  readonly hasWriters: boolean;
}

/** Runs the plan once. Undefined if it does not fail in its way, or if the signal aborts. */
export async function replayedCause(plan: ReproductionPlan, trying: Trying): Promise<Replayed | undefined> {
  const firstMs = plan.reproduction.operations.reduce((ms, { atMs }) => Math.min(ms, atMs), Number.POSITIVE_INFINITY);
  const traced = await failingTrace(plan, trying, Number.isFinite(firstMs) ? nsOf(firstMs) : 0);
  return traced && toldFrom(traced);
}

const MAX_FAULT_STEPS = 4;

export function toldFrom(traced: Trace): Replayed {
  const violation = violationOf(traced);
  const exchanges = exchangesOf(traced.records, traced.decodeCall);
  const { interleaving, focus } = focusedInterleaving(
    traced.records,
    traced.states,
    witnessedIn(traced, false),
    exchanges,
  );
  const attempts = attemptsOf(traced.history);
  const ids = (focus?.requests ?? []).flatMap(
    ({ from, received }) =>
      attempts.findLast(({ process, fromNs }) => `c${process}` === from && fromNs <= (received?.timeNs ?? 0))?.id ?? [],
  );
  const telling = tellingOf(traced, violation.values);
  const setUp = interleaving?.episodeMs === undefined ? [] : (failedIn(traced.history)?.[0]?.before ?? []);
  const shown = ids.length > 0 ? new Set([...setUp, ...ids]) : violation.operations;
  // An episode with a kill has one request, which may be sent again.
  const hasKill = traced.plan.reproduction.episodes?.some(({ kill }) => kill !== undefined) === true;
  const operations = operationsOf(telling, Number.POSITIVE_INFINITY, hasKill ? undefined : shown);
  const events = eventsOf(telling, operations);
  const times = [
    ...operations.flatMap(({ whole }) => [whole.timeNs, whole.untilNs ?? whole.timeNs]),
    ...(interleaving?.actions ?? []).map(({ timeMs }) => msToNs(timeMs)),
  ];
  const ofOperations = events.filter(({ operation }) => operation !== undefined);
  const told = hasKill ? events : [...ofOperations, ...faultsAt(times, events, traced)];
  const moments = completed(told.map(candidateOfEvent), { events, violation }, telling);
  const messages = new Set(operations.flatMap((one) => [...one.turns].flatMap(({ sent }) => sent)));
  const cause: Cause = {
    cause: violation.headline,
    kind: violation.kind,
    symptom: violation.headline,
    steps: stepsOf(moments, violation, telling),
    interleaving,
    ...(violation.diskLoss && { diskLoss: violation.diskLoss }),
    picture: pictureOf(moments, traced, messages),
    isReplayed: true,
  };
  return { cause: withoutSecrets(cause, traced.plan), traced, hasWriters: focus?.hasWriters === true };
}

/** The faults that begin, last or end among these times. Without a time: the last ones of the run. */
function faultsAt(times: readonly number[], events: readonly Event[], { history }: Trace): readonly Event[] {
  const faults = events.filter(({ operation }) => operation === undefined);
  if (times.length === 0) return faults.slice(-MAX_FAULT_STEPS);
  const [fromNs, toNs] = [Math.min(...times), Math.max(...times)];
  const lasting = toldFaults(history).filter((fault) => fault.lasts && fault.toNs > fromNs);
  return faults
    .filter(
      ({ moment: { timeNs } }) =>
        timeNs <= toNs && (timeNs >= fromNs || lasting.some(({ event }) => event.time === timeNs)),
    )
    .slice(0, MAX_FAULT_STEPS);
}
