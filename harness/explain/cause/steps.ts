/**
 * Tells why a run failed, in a few steps. The story goes back from the violation along the causes that the simulation
 * has recorded. The reproduction runs again without each of its events, to see which ones the failure needs.
 */

import type { DiskLoss } from '../../../histories/disk-record.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Target } from '../../../targets/target.ts';
import { hideSecretsIn } from '../../core/secrets.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { faultEventCount, type Reproduction } from '../../plan/reproduction/reproduction.ts';
import { targetIn } from '../../plan/test.ts';
import type { Trying } from '../../runner/run-options.ts';
import { isSameBug } from '../../search/same-bug.ts';
import { repeated } from '../../search/search.ts';
import { requestsOfWait, shortRecoveries, withRecovery } from '../../search/short-recovery.ts';
import { capitalize } from '../telling.ts';
import { type Candidate, candidateOfEvent, candidateOfTurn } from './candidates.ts';
import { type Event, eventsOf, withClient } from './events.ts';
import { type Moment, withSentence } from './moment.ts';
import { operationsOf, type Telling, tellingOf } from './operations.ts';
import { type Picture, pictureOf } from './picture.ts';
import { choose } from './rules.ts';
import { type Interleaving, interleavingOf } from './services/interleaving.ts';
import type { HeldThread } from './stalled-threads.ts';
import { stuckIn } from './stuck.ts';
import { standstill, standstillOfMajority, titleOf, type WrongState } from './title.ts';
import { type Trace, trace } from './trace.ts';
import { isBlank, type Turn } from './turns.ts';
import { type Violation, violationOf, witnessedIn } from './violation.ts';
import { completed, type Step, stepsOf } from './wording.ts';
import { lossesOfElement, type Sources, sourcesOf, sourcesOfElement, unheededAnswers } from './wrong-value.ts';

export interface Cause {
  /** One sentence. */
  readonly cause: string;
  /** The rule that a planted bug breaks. */
  readonly rule?: string | undefined;
  /** The kind of its finding, such as `stale-read`. */
  readonly kind?: string | undefined;
  /** What the clients saw in the smallest run, in one sentence. */
  readonly symptom: string;
  /** About 16 lines of text, or more if the failure needs many faults or operations. In the order in which they begin. */
  readonly steps: readonly Step[];
  /** The number of operations, faults and message events that the failure needs, and that no step tells. */
  readonly untold?: number | undefined;
  /** Where to begin with a debugger. It is an estimate: the mistake may be in another step. */
  readonly focus?: Focus | undefined;
  readonly picture: Picture;
  /** The power failure that fits the violation best, in the run of the steps. */
  readonly diskLoss?: DiskLoss;
  /** @internal For unchanged programs: the stall that fits the violation best. */
  readonly thread?: HeldThread;
  /** For a Node.js service: what its code did for each request. */
  readonly interleaving?: Interleaving | undefined;
  /** The steps were recorded from real processes, so nothing proves that the failure needs each one. */
  readonly isRecorded?: true;
  /** @internal The recorded run had unchanged programs in the simulation. */
  readonly isSeeded?: true;
  /** The steps are from one replay, so nothing proves that the failure needs each one. */
  readonly isReplayed?: true;
  /** The replay was one of a smaller run, whose times and values may differ from those of the whole run. */
  readonly isShrunk?: true;
}

export interface Focus {
  /** From 1. */
  readonly step: number;
  readonly node: NodeId;
  readonly atNs: number;
}

/** The part of a cause that is printed as JSON. */
export type CauseFields = Pick<Cause, 'cause' | 'rule' | 'steps' | 'interleaving' | 'isReplayed'>;

export const causeFields = ({ cause, rule, steps, interleaving, isReplayed }: Cause): CauseFields => ({
  cause,
  ...(rule === undefined ? {} : { rule }),
  steps,
  ...(interleaving === undefined ? {} : { interleaving }),
  ...(isReplayed && { isReplayed }),
});

export type { Step };

/** Each event costs one more run, and a long list of steps would explain nothing. */
export const MOST_EVENTS = 60;

export function eventCount({ reproduction }: ReproductionPlan): number {
  const { operations, messages, choices = [] } = reproduction;
  return operations.length + faultEventCount(reproduction) + messages.length + choices.length;
}

/** Undefined if the reproduction does not fail any more, or if the user interrupts. */
export async function causeOf(
  plan: ReproductionPlan,
  trying: Trying = { target: targetIn(plan) },
): Promise<Cause | undefined> {
  const traced = await failingTrace(plan, trying);
  return traced && provenCause(traced, trying);
}

/** Undefined if the plan does not fail in its way, or if the signal aborts. */
export async function failingTrace(
  plan: ReproductionPlan,
  trying: Trying,
  stacksFromNs = 0,
): Promise<Trace | undefined> {
  const traced = await trace(plan, trying, stacksFromNs).catch((error: unknown) => {
    if (trying.signal?.aborted !== true) throw error;
  });
  return traced?.result.reproduction?.failed === true ? traced : undefined;
}

/** Repeats the run without each of its events. Undefined if the signal aborts. */
export async function provenCause(traced: Trace, trying: Trying): Promise<Cause | undefined> {
  const { plan } = traced;
  const { target, signal } = trying;
  const outcomeOf = async (changed: ReproductionPlan | undefined) => {
    const result = changed && signal?.aborted !== true ? await repeated(changed, trying) : undefined;
    if (result?.reproduction === undefined) return 'unknown';
    if (result.reproduction.failed && isSameBug(result.checkers, traced.result.checkers)) return 'same';
    const verdict = result.checkers[plan.reproduction.failure.checker];
    if (verdict?.valid === 'unknown' && verdict.nothingToJudge !== true) return 'unknown';
    return verdict?.valid === true ? 'valid' : 'other';
  };
  let seconds: number | undefined;
  for (const short of shortRecoveries(plan))
    seconds ??= (await outcomeOf(withRecovery(plan, short))) === 'same' ? short : undefined;
  const passes: Passes = async (change) => {
    const changed = { ...plan, reproduction: { ...plan.reproduction, ...change } };
    // A cluster that recovers in a short time needs no longer one.
    const short = seconds === undefined ? undefined : await outcomeOf(withRecovery(changed, seconds));
    if (short === 'valid') return true;
    // Each node is asked several times, only to show that the standstill goes on.
    if (short === 'same' && requestsOfWait(changed) < requestsOfWait(plan)) return false;
    const outcome = await outcomeOf(changed);
    return outcome === 'unknown' ? outcome : outcome !== 'same';
  };
  const cause = await explain(traced, target, passes);
  return signal?.aborted === true ? undefined : withoutSecrets(cause, plan);
}

/** Makes no further runs, so the run may have any number of events. */
export const unprovenCause = async (traced: Trace, { target }: Trying): Promise<Cause> =>
  withoutSecrets({ ...(await explain(traced, target, undefined)), isReplayed: true }, traced.plan);

export const withoutSecrets = (cause: Cause, plan: ReproductionPlan): Cause =>
  hideSecretsIn(cause, namesIn(cause, plan));

/** Readers of a cause compare these, so they stay if a secret happens to be one of them. */
function namesIn({ kind = '', steps, interleaving }: Cause, { reproduction }: ReproductionPlan): ReadonlySet<string> {
  const kinds = interleaving?.actions.flatMap(({ kind, statement }) => [kind, statement?.state ?? '']) ?? [];
  return new Set([kind, ...steps.map((step) => step.kind ?? ''), ...kinds, ...reproduction.nodes]);
}

/** Whether the failure is gone after a change of the reproduction. */
type Passes = (change: Partial<Reproduction>) => Promise<boolean | 'unknown'>;

async function explain(traced: Trace, { bugs }: Target, passes: Passes | undefined): Promise<Cause> {
  const { plan } = traced;
  const violation = violationOf(traced);
  const losses = lossesOfElement(violation, traced);
  const telling = tellingOf(traced, violation.values, losses);
  // What happens after an invariant is broken is no cause.
  const endPlace = violation.event?.id ?? Number.POSITIVE_INFINITY;
  const operations = operationsOf(telling, endPlace, passes ? undefined : violation.operations);
  const events = eventsOf(telling, operations).filter(({ moment }) => moment.place < endPlace);
  const needed = passes === undefined ? nearViolation(events, violation) : [];
  // An event whose need stays unknown is told, but gets no mark.
  const proven: Event[] = [];
  for (const event of passes ? events : []) {
    const isGone = event.without === undefined ? 'unknown' : await passes?.(event.without);
    if (isGone !== false) needed.push(event);
    if (isGone === true) proven.push(event);
  }
  const { required, state } = endingOf(violation, { events, needed }, telling);
  const culprit = events.find(({ operation }) => operation && operation.attempt.id === violation.culprit)?.operation;
  const found: Sources =
    losses.length > 0
      ? sourcesOfElement(losses, violation, telling)
      : sourcesOf(state === undefined ? culprit : undefined, violation, telling);
  const involved = operations.filter(({ attempt }) => violation.operations.has(attempt.id));
  const stuck = stuckIn(telling);
  const last = [
    ...found.last,
    ...unheededAnswers(involved, telling),
    ...(stuck?.lastProgress ? [stuck.lastProgress] : []),
  ];
  const sources = { ...found, last: [...new Set(last)] };
  const fits = (some: readonly Candidate[]): boolean =>
    fitsScreen(stepsOf(completed(some, { events, violation }, telling), violation, telling));
  const mostCrashes = passes ? undefined : RECENT_EVENTS;
  const chosen = choose({ ending: required, sources, events, needed, mostCrashes, fits }, telling).map((one) =>
    proven.some((event) => one.tells.has(event)) ? marked(one, { isNeeded: true }) : one,
  );
  const moments = completed(chosen, { events, violation }, telling);
  const isTold = (event: Event): boolean =>
    chosen.some(({ tells }) => tells.has(event)) || moments.some(({ place }) => place === event.moment.place);
  return {
    // Only a fault that the failure is known to need can be named as its cause.
    cause:
      titleOf(
        passes ? needed : [],
        {
          state: stuck ? { timeNs: state?.timeNs ?? Infinity, clause: stuck.clause } : state,
          culprit: violation.missedNs === undefined ? culprit : undefined,
        },
        traced,
      ) ?? withClient(violation.headline),
    rule: bugs.find(({ name }) => name === plan.bug)?.rule,
    kind: violation.kind,
    symptom: withClient(violation.headline),
    steps: stepsOf(moments, violation, telling),
    untold: passes && needed.filter((event) => !isTold(event)).length,
    focus: focusOf(moments, traced, sources.again),
    interleaving: interleavingOf(
      traced.records,
      traced.states,
      witnessedIn(traced, passes !== undefined),
      traced.decodeCall,
    ),
    ...(violation.diskLoss && { diskLoss: violation.diskLoss }),
    picture: pictureOf(moments, traced),
  };
}

/** What a screen of 80 by 30 leaves for the texts of the steps. */
const ROOM = { lines: 16, columns: 58 } as const;

export const fitsScreen = (steps: readonly Step[]): boolean =>
  steps.reduce((sum, { text, isExtra }) => sum + (isExtra ? 0 : Math.ceil(text.length / ROOM.columns)), 0) <=
  ROOM.lines;

/** In a run that was not shrunk, only so many events, and so many crashes and restarts, before the violation become steps. */
const RECENT_EVENTS = 4;

/** Stands in for the events that the failure needs: the operations of the violation, and the last faults before its end. */
function nearViolation(events: readonly Event[], { culprit }: Violation): Event[] {
  const wrong = events.find(({ operation }) => operation && operation.attempt.id === culprit)?.operation;
  const endPlace = wrong?.halves?.[1].place ?? Number.POSITIVE_INFINITY;
  const others = events.filter(({ operation, moment }) => operation === undefined && moment.place < endPlace);
  const recent = [
    ...others.slice(-RECENT_EVENTS),
    ...events.filter(({ operation }) => operation).slice(-MAX_OPERATIONS),
  ];
  return events.filter((event) => recent.includes(event) || event.operation === (wrong ?? null));
}

interface Ending {
  /** The steps that show the violation, the most important first. */
  readonly required: readonly Candidate[];
  readonly state: WrongState | undefined;
}

/** A violation with more operations is told by its last ones. */
const MAX_OPERATIONS = 4;

function endingOf(
  violation: Violation,
  { events, needed }: { readonly events: readonly Event[]; readonly needed: readonly Event[] },
  telling: Telling,
): Ending {
  const { traced, turns } = telling;
  const { event, clause } = violation;
  const broken = event && turns.withEvent(event.id);
  if (event !== undefined && broken !== undefined && clause !== undefined) {
    const one = candidateOfTurn(broken, needed, telling);
    const untilNs = Math.max(broken.untilNs, event.timeNs);
    const told = isBlank(broken)
      ? { text: `${clause}.`, brief: undefined }
      : withSentence(one.moment, `Now ${clause}.`);
    const last = marked(one, { isViolation: true, untilNs, text: told.text, brief: told.brief });
    return { required: [last], state: { clause, timeNs: event.timeNs } };
  }
  const { checker } = traced.plan.reproduction.failure;
  // If some clients are served, the states of the nodes do not show what is stuck.
  const isStuck = checker === 'liveness' && traced.result.checkers[checker]?.evidence?.succeeded === 0;
  const state = isStuck ? standstill(traced) : standstillOfMajority(traced);
  if (state !== undefined) {
    // The last step, because it lasts until the end.
    const timeNs = Math.max(state.timeNs, traced.events.at(-1)?.timeNs ?? 0, traced.history.at(-1)?.time ?? 0);
    const text = capitalize(`${state.clause}.`);
    const moment: Moment = { timeNs, place: Number.POSITIVE_INFINITY, text, messages: [], isViolation: true };
    return { required: [{ moment, tells: new Set() }], state };
  }
  const involved = events.filter(({ operation }) => operation && violation.operations.has(operation.attempt.id));
  const culprit = involved.find(({ operation }) => operation?.attempt.id === violation.culprit);
  const others = involved.filter((one) => one !== culprit).slice(1 - MAX_OPERATIONS);
  const wrong = culprit === undefined ? [] : [wrongAnswer(culprit)];
  return { required: [...wrong, ...others.reverse().map(candidateOfEvent)], state: undefined };
}

/** A node that is behind the others is the most likely reason for a wrong answer. */
function wrongAnswer(culprit: Event): Candidate {
  const { moment, halves, tells } = marked(candidateOfEvent(culprit), { isViolation: true });
  const withState = (told: Moment): Moment => ({
    ...told,
    brief(briefing) {
      const behind = told.turn && told.node !== undefined ? briefing.states.behindOthers(told.turn) : undefined;
      return `${told.brief?.(briefing) ?? told.text}${behind === undefined ? '' : ` ${behind}.`}`;
    },
  });
  return { moment: withState(moment), halves: halves && [halves[0], withState(halves[1])], tells };
}

/** Of an operation, only the end is a violation. */
function marked(candidate: Candidate, marks: Partial<Moment>): Candidate {
  const { moment, halves } = candidate;
  return {
    ...candidate,
    moment: { ...moment, ...marks },
    halves: halves && [
      { ...halves[0], isNeeded: marks.isNeeded },
      { ...halves[1], ...marks },
    ],
  };
}

/**
 * The turn that is known to be `wrong`, or else that of the violation, or else the last one that a step tells. A debugger
 * cannot stop in a client, or in the start of a node.
 */
function focusOf(moments: readonly Moment[], { plan }: Trace, wrong: Turn | undefined): Focus | undefined {
  const stops = moments.filter(
    ({ turn }) => turn !== undefined && plan.reproduction.nodes.includes(turn.host) && turn.trigger.kind !== 'start',
  );
  const stop = stops.find(({ turn }) => turn === wrong) ?? stops.find(({ isViolation }) => isViolation) ?? stops.at(-1);
  return stop?.turn && { step: moments.indexOf(stop) + 1, node: stop.turn.host, atNs: stop.turn.timeNs };
}
