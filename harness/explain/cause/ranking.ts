/**
 * Estimates which turns of a failing run contain the mistake, from the trace alone. Nothing here knows a protocol or a
 * planted bug. The estimate only chooses the steps that are told: a story never says that a turn is the mistake.
 */
import { msToNs } from '../../core/time.ts';
import { Behaviours } from './behaviours.ts';
import { fieldsOf } from './content.ts';
import type { Event } from './events.ts';
import type { Operation, Telling } from './operations.ts';
import type { Trace } from './trace.ts';
import { becomesPrimary, type Turn } from './turns.ts';
import type { Violation } from './violation.ts';

/**
 * How much each sign of a turn adds to the logarithm of its suspicion. The weights were fitted to the reproductions of
 * the planted bugs, and rounded. `npm run bench causes` shows the effect of a change.
 */
const WEIGHTS = {
  /** It decided the result of an operation that proves the violation. */
  decides: 2,
  /** It sent the message after which an operation was decided, or an invariant was broken. */
  leadsToEnd: 1,
  /** It is on a node that the finding names. */
  isOnNode: 1.25,
  /** It is the first reaction of a node to a request that carries an operation. */
  takesRequest: 0.5,
  /** It belongs to an operation, but comes before that request, as the opening of a session does. */
  isPrelude: -1.25,
  /** It comes before the first leader and the first fault. */
  isStartup: -1,
  /** The logarithm of the number of turns with the same behaviour. */
  isRoutine: -0.75,
  /** See `Behaviours.unusualness`. */
  isUnusual: 0.5,
  /** Nobody has behaved in this way since the last fault. */
  isNewSinceFault: 0.75,
  /** It begins a loop, in a run that breaks no invariant. */
  beginsLoop: 0.75,
  /** It is a timer of a node that sends nothing and sets no other timer, in a run that is stuck. */
  endsTimers: 1,
  /** Nobody has sent these contents before. */
  sendsNews: 1,
  /** It sends messages with different names. */
  sendsSeveral: 0.5,
  /** A number in its message is lower than in the last such message. */
  goesBack: 0.75,
  sends: 0.75,
  writes: 0.5,
  /** It sends before its write is synced. */
  sendsEarly: 0.5,
  /** A crash has lost its write. */
  losesWrite: 2,
  /** Its message was delayed or duplicated. */
  isLate: 1,
  /** A later message of the same sender has overtaken its message. */
  isOvertaken: 1.5,
  stepsDown: 1,
  isTimer: 0.5,
  /** From 0 for the first turn to 1 for the last. */
  isRecent: 0.75,
};

type Sign = keyof typeof WEIGHTS;
type Signs = { readonly [sign in Sign]: number | boolean };

export interface Suspicion {
  /** For each turn before the violation. The sum is 1. */
  readonly shares: ReadonlyMap<Turn, number>;
  /** The turns that begin a loop, each with all its turns. */
  readonly loops: ReadonlyMap<Turn, readonly Turn[]>;
  readonly behaviours: Behaviours;
}

/** `needed` are the events of the reproduction that the failure needs. Only the last `most` turns are judged. */
export function suspicionOf(
  violation: Violation,
  needed: readonly Event[],
  telling: Telling,
  most = Number.POSITIVE_INFINITY,
): Suspicion {
  const operations = needed.flatMap(({ operation }) => operation ?? []);
  const involved = operations.filter(({ attempt }) => violation.operations.has(attempt.id));
  const decisions = involved.flatMap(({ decision }) => decision ?? []);
  const turns = turnsBefore(violation, involved, telling).slice(-most);
  const behaviours = new Behaviours(turns, telling.traced);
  const loops = new Map<Turn, readonly Turn[]>();
  for (const turn of violation.event === undefined ? turns : []) {
    const loop = behaviours.loopFrom(turn);
    if (loop !== undefined) loops.set(turn, loop);
  }
  const broken = violation.event && telling.turns.withEvent(violation.event.id);
  const senders = new Set(
    [broken, ...operations.map(({ decision }) => decision)].map((one) => one?.received && one.cause),
  );
  const faultsNs = needed
    .filter(({ kind }) => kind === 'fault' || kind === 'end of fault')
    .map(({ moment }) => moment.timeNs);
  const changed = new Set(needed.filter(({ kind }) => kind === 'message').flatMap(({ moment }) => moment.messages));
  const { takesRequest, prelude } = requestsIn(operations, telling.traced);
  const { news, back, overtaken } = changesIn(turns, telling.traced);
  const [lostWrites, lastTimers] = [lostWritesIn(telling), lastTimersIn(telling)];
  const firstLeader = turns.find(becomesPrimary)?.id ?? 0;
  const signsOf = (turn: Turn, at: number): Signs => {
    const { id, host, timeNs, received, sent, files, before, became, trigger } = turn;
    const faultNs = faultsNs.findLast((atNs) => atNs <= timeNs);
    const alike = behaviours.alike(turn);
    return {
      decides: decisions.includes(turn),
      leadsToEnd: senders.has(turn),
      isOnNode: violation.nodes.includes(host),
      takesRequest: takesRequest.has(turn),
      isPrelude: prelude.has(turn),
      isStartup: id < firstLeader && faultNs === undefined,
      isRoutine: loops.has(turn) ? 0 : Math.log(alike.length),
      isUnusual: behaviours.unusualness(turn),
      isNewSinceFault: faultNs !== undefined && alike.find((other) => other.timeNs >= faultNs) === turn,
      beginsLoop: loops.has(turn),
      endsTimers: loops.size > 0 && lastTimers.has(turn),
      sendsNews: news.has(turn),
      sendsSeveral: sent.some(({ name }) => name !== sent[0]?.name),
      goesBack: back.has(turn),
      sends: sent.length > 0,
      writes: files.length > 0,
      sendsEarly: files.length > 0 && sent.length > 0 && turn.sentBeforeSync !== 0,
      losesWrite: lostWrites.has(turn),
      isLate: received !== undefined && (changed.has(received) || timeNs - received.sentNs > LATE_NS),
      isOvertaken: overtaken.has(turn),
      stepsDown: before?.primary === true && became?.primary === false && trigger.kind !== 'start',
      isTimer: trigger.kind === 'timer',
      isRecent: at / turns.length,
    };
  };
  const scores = turns.map((turn, at) => [turn, scoreOf(signsOf(turn, at))] as const);
  const total = scores.reduce((sum, [, score]) => sum + score, 0);
  return { shares: new Map(scores.map(([turn, score]) => [turn, score / total])), loops, behaviours };
}

const LATE_NS = msToNs(5);
const SIGNS = Object.keys(WEIGHTS) as readonly Sign[];

const scoreOf = (signs: Signs): number =>
  Math.exp(SIGNS.reduce((sum, sign) => sum + WEIGHTS[sign] * Number(signs[sign]), 0));

/** What happens after the violation is no cause. The packets of services have no contents that could be judged. */
function turnsBefore(
  { event }: Violation,
  involved: readonly Operation[],
  { turns, traced }: Telling,
): readonly Turn[] {
  if (traced.hasConnections) return [];
  const ends = involved.flatMap(({ decision, halves }) => decision?.id ?? halves?.[1].place ?? []);
  const last =
    (event && turns.withEvent(event.id)?.id) ?? (ends.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...ends));
  return turns.all.filter(({ id, trigger }) => id <= last && trigger.kind !== 'crash');
}

/** A request carries an operation if it contains its function, or one of its fields. */
function requestsIn(operations: readonly Operation[], { contentOf }: Trace) {
  const [takesRequest, prelude] = [new Set<Turn>(), new Set<Turn>()];
  for (const { attempt, turns } of operations) {
    const client = `c${attempt.process}`;
    const words = fieldsOf({ f: attempt.f, input: attempt.input }).map(({ path, value }) =>
      typeof value === 'string' ? value : `${path.at(-1)} ${value}`,
    );
    const ordered = [...turns].sort((a, b) => a.id - b.id);
    const first = ordered.findIndex(
      ({ host, sent }) => host === client && sent.some((one) => words.some((word) => contentOf(one)?.includes(word))),
    );
    for (const [at, turn] of ordered.entries()) {
      if (at < first) prelude.add(turn);
      else if (turn.received?.from === client) takesRequest.add(turn);
    }
  }
  return { takesRequest, prelude };
}

/** Compares the messages of each turn with earlier ones. */
function changesIn(turns: readonly Turn[], { decoded }: Trace) {
  const [news, back, overtaken] = [new Set<Turn>(), new Set<Turn>(), new Set<Turn>()];
  const known = new Set<string>();
  const numbers = new Map<string, number>();
  const newest = new Map<string, number>();
  for (const turn of turns) {
    const { host, received, sent } = turn;
    const link = `${received?.from} ${host}`;
    if (received !== undefined && received.sentNs < (newest.get(link) ?? 0)) overtaken.add(turn);
    else if (received !== undefined) newest.set(link, received.sentNs);
    for (const message of sent) {
      if (!known.has(message.key)) news.add(turn);
      known.add(message.key);
      for (const { path, value } of fieldsOf(decoded(message))) {
        if (typeof value !== 'number' || value === 0) continue;
        const field = `${host} ${message.to} ${message.name} ${path}`;
        if (value < (numbers.get(field) ?? 0)) back.add(turn);
        numbers.set(field, value);
      }
    }
  }
  return { news, back, overtaken };
}

/** A crash loses the last writes. */
function lostWritesIn({ turns }: Telling): ReadonlySet<Turn> {
  return new Set(
    turns.all.flatMap(({ id, host, trigger }) => {
      if (trigger.kind !== 'crash' || trigger.lostWrites === 0) return [];
      const writers = turns.of(host).filter((turn) => turn.id < id && turn.files.length > 0);
      return writers.slice(-trigger.lostWrites);
    }),
  );
}

function lastTimersIn({ turns, traced }: Telling): ReadonlySet<Turn> {
  const timers = turns.all.filter(
    ({ host, trigger }) => trigger.kind === 'timer' && traced.plan.reproduction.nodes.includes(host),
  );
  const continued = new Set(timers.map(({ cause }) => cause));
  // The next timer of a later one may be due after the end of the run.
  const middleNs = (traced.events.at(-1)?.timeNs ?? 0) / 2;
  return new Set(timers.filter((turn) => turn.sent.length === 0 && !continued.has(turn) && turn.timeNs < middleNs));
}
