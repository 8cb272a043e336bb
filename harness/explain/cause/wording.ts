/**
 * Turns the chosen moments of a story into its steps. It adds what a reader would otherwise assume wrongly: that a fault
 * has ended, and what the workers did while their work was left undone. Then it words each step briefly.
 */
import { isHealing } from '../../../histories/faults.ts';
import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { NS_PER_S, nsToMs } from '../../core/time.ts';
import { attemptsOf } from '../attempts.ts';
import { capitalize } from '../telling.ts';
import { type Candidate, candidateOf, candidateOfEvent, momentsOf } from './candidates.ts';
import type { Event } from './events.ts';
import { type Moment, placeOf } from './moment.ts';
import type { Telling } from './operations.ts';
import { type LastWork, lastWorkIn } from './services/idle-workers.ts';
import type { Trace } from './trace.ts';
import type { Violation } from './violation.ts';
import { carrierOf } from './wrong-value.ts';

export interface Step {
  readonly timeMs: number;
  /** When it ends, if it takes time. */
  readonly untilMs?: number | undefined;
  /** The node on which it happened, or which answered. */
  readonly node?: NodeId | undefined;
  /** In place of `node`, if several nodes do the same. */
  readonly nodes?: readonly NodeId[] | undefined;
  /** What happened. Of a message it has only the fields that matter after the steps before. */
  readonly text: string;
  /** The same with the other fields, writes and syncs. Missing if `text` leaves nothing out. */
  readonly detail?: string | undefined;
  /**
   * `fault`: a fault begins, a node goes down, or a message is lost or late. `operation`: an operation of the proof.
   * `log`: a line of a log that is no warning and no error. Other steps have no kind.
   */
  readonly kind?: 'fault' | 'operation' | 'log' | undefined;
  /** It broke an invariant, or its answer was wrong. Without such a step, the last one is the violation. */
  readonly isViolation?: true | undefined;
  /** The run was repeated without its operation, fault or message event, and did not fail in this way. */
  readonly isNeeded?: true | undefined;
  /** It is told only because there was room. */
  readonly isBackground?: true | undefined;
  /** An operation that does not fit one screen. The page shows it, and a terminal leaves it out early. */
  readonly isExtra?: true | undefined;
}

/** The chosen steps, and those that complete them. `events` are all events of the run. */
export function completed(
  given: readonly Candidate[],
  { events, violation }: { readonly events: readonly Event[]; readonly violation: Violation },
  telling: Telling,
): readonly Moment[] {
  const idle = violation.missedNs === undefined ? [] : lastWorkIn(telling.traced, violation.missedNs);
  const stopping = new Set(idle.flatMap(({ idleNs }) => faultNear(idleNs, events) ?? []));
  const untold = [...stopping].filter((event) => !given.some(({ tells }) => tells.has(event)));
  const chosen = [...given, ...untold.map(candidateOfEvent)];
  const work = [...chosen, ...idle.map((one) => candidateOfWork(one, telling.traced))];
  const lastPlace = Math.max(...momentsOf(work).map(({ place }) => place));
  const isTold = (event: Event): boolean => chosen.some(({ tells }) => tells.has(event));
  const faults = events.filter(isTold).flatMap(({ fault }) => (fault?.lasts ? fault : []));
  const ends = events.filter((event) => !isTold(event) && faults.some((fault) => event.ends === fault.event.index));
  const hasProbe = telling.traced.plan.reproduction.faults.some(({ value }) => isProbeStep(value));
  const healing = telling.traced.history.find((op) => isHealing(op, hasProbe ? 'start' : 'done'));
  const isHealed = faults.some(({ event }) => !events.some(({ ends }) => ends === event.index));
  const heal = healing && { timeNs: healing.time, place: placeOf(healing.index, telling.traced), text: HEALED };
  const added = [...ends.map(candidateOfEvent), ...(heal && isHealed ? [candidateOf(heal)] : [])];
  // Without this word, a partition that replaces another one reads as a second one.
  const replacing = faults.flatMap(({ event }) => events.find(({ ends }) => ends === event.index) ?? []);
  return momentsOf([...work, ...added.filter(({ moment }) => moment.place < lastPlace)]).map((moment) => {
    const clause = replacing.find((event) => event.moment.place === moment.place)?.clause;
    return clause === undefined || moment.turn
      ? moment
      : { ...moment, brief: () => `Instead, ${uncapitalized(moment)}` };
  });
}

const HEALED = 'All faults are healed.';

const uncapitalized = ({ text }: Moment): string => `${text.charAt(0).toLowerCase()}${text.slice(1)}`;

function candidateOfWork({ node, timeNs, text }: LastWork, { events }: Trace): Candidate {
  return candidateOf({ node, timeNs, text, place: events.findLastIndex((one) => one.timeNs <= timeNs) + 0.25 });
}

/** A worker that waits for jobs asks again within this time. */
const POLL_NS = 10 * NS_PER_S;

/** The fault that began nearest to the time at which a worker stopped. That may be long before the job that it missed. */
function faultNear(idleNs: number | undefined, events: readonly Event[]): Event | undefined {
  const distance = ({ moment }: Event): number => Math.abs(moment.timeNs - (idleNs ?? Number.POSITIVE_INFINITY));
  return events
    .filter((one) => one.fault !== undefined && distance(one) <= POLL_NS)
    .sort((a, b) => distance(a) - distance(b))[0];
}

/** A broken invariant has no operations, so the values of the last ones stand in. */
const LAST_OPERATIONS = 4;

export function stepsOf(moments: readonly Moment[], violation: Violation, telling: Telling): readonly Step[] {
  const { history, plan } = telling.traced;
  const attempts = attemptsOf(history);
  const involved = attempts.filter(({ id }) => violation.operations.has(id));
  const told = moments.flatMap(({ attempt }) => attempt ?? []);
  const { briefing } = telling;
  briefing.begin(told, carrierOf(involved.length > 0 ? involved : [...told, ...attempts.slice(-LAST_OPERATIONS)]));
  return moments.map((moment) => {
    const { timeNs, untilNs = timeNs, node, nodes, text: detail, brief, isViolation, isNeeded, isBackground } = moment;
    const text = brief === undefined ? detail : capitalize(briefing.step(brief, moment), plan.reproduction.nodes);
    const kind = kindOf(moment);
    return {
      timeMs: nsToMs(timeNs),
      ...(untilNs > timeNs && { untilMs: nsToMs(untilNs) }),
      node,
      ...(nodes && { nodes }),
      text,
      ...(text !== detail && { detail }),
      ...(kind && { kind }),
      ...(isViolation && { isViolation }),
      ...(isNeeded ? { isNeeded } : isBackground && { isBackground }),
      ...(moment.isExtra && { isExtra: true }),
    };
  });
}

/** An operation that only fills the room is no part of the proof. */
function kindOf({ isFault, attempt, isBackground, isExtra }: Moment): Step['kind'] {
  if (isFault) return 'fault';
  return attempt === undefined || isBackground || isExtra ? undefined : 'operation';
}
