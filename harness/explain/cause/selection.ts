/**
 * Chooses the steps of a story. Always told are the violation, its operations, the message events that the failure
 * needs (the most suspicious ones, if they are too many), and where the wrong answer came from.
 * The other steps are those that add the most for their length: further
 * events that the failure needs, and the turns that most likely contain the mistake.
 */
import { joinNames, number } from '../../core/wording.ts';
import { capitalize, instant } from '../telling.ts';
import type { Brief } from './brief.ts';
import type { Event } from './events.ts';
import { type Moment, withSentence } from './moment.ts';
import type { Telling } from './operations.ts';
import type { Suspicion } from './ranking.ts';
import type { TracedMessage } from './trace.ts';
import { hostName, LATE_NS } from './turn-text.ts';
import { becomesPrimary, haveSameBytes, isBlank, type Turn } from './turns.ts';
import type { Sources } from './wrong-value.ts';

/** A story is longer only if what is always told leaves no room for its faults. */
const MAX_STEPS = 10;
const ROOM_FOR_FAULTS = 2;

/** One step, or an operation, which may take two. */
export interface Candidate {
  readonly moment: Moment;
  readonly halves?: readonly [begin: Moment, end: Moment] | undefined;
  /** The turns and events that it tells, each with the share that is told. */
  readonly tells: ReadonlyMap<Turn | Event, number>;
}

/** A step that names a message also tells what its sender did, but not why. */
const SENDER_SHARE = 0.7;
/** It also tells a part of the other turns in which its host does the like. */
const AGAIN_SHARE = 0.4;
/** What it is worth to tell an event that the failure needs. All turns together are worth 1. */
const WORTH = { fault: 0.3, operation: 0.06, 'end of fault': 0.03, message: 0.03 } as const;
/** A turn that leads to the wrong value, or whose messages for an operation of the violation are lost. */
const RELATED_WORTH = WORTH.fault;
/** Many faults share their worth, so that they leave room for what the nodes did. */
const MAX_FAULTS_WORTH = 0.45;
/** If the leader has changed, a reader must know who leads. */
const LEADER_WORTH = 0.04;
/** A step that adds less only makes the story longer. */
const MIN_WORTH = 0.025;
/** Only so many turns are put into words. */
const MAX_TURNS = 40;

interface Choice {
  /** In the order of their importance. */
  readonly required: readonly Candidate[];
  readonly needed: readonly Event[];
  readonly suspicion: Suspicion;
  readonly sources: Sources;
}

export function choose(choice: Choice, telling: Telling): readonly Candidate[] {
  const { needed, sources } = choice;
  const { shares: suspicion, loops, behaviours } = choice.suspicion;
  const lost = choice.required
    .flatMap(({ moment, halves }) => (halves ? moment.messages : []))
    .filter(({ isLost }) => isLost);
  const worth = worthOf(needed, suspicion, [...(sources.related ?? []), ...sendersOf(lost, telling).keys()]);
  // What a client does at the invocation and at the end is told by the operation, and by the node that gets the request.
  const isOfOperation = ({ host, timeNs }: Turn): boolean =>
    telling.traced.history.some(({ process, time }) => time === timeNs && `c${process}` === host);
  const likely = [...suspicion.keys()].sort((a, b) => (worth.get(b) ?? 0) - (worth.get(a) ?? 0)).slice(0, MAX_TURNS);
  const receivers = [...suspicion.keys()].filter(({ received, cause }) => received && cause && likely.includes(cause));
  const turns = [...new Set([...likely, ...receivers.slice(0, MAX_TURNS)])].filter(
    (turn) => !isOfOperation(turn) && !isBlank(turn),
  );
  const optional = [
    ...needed.map((event) => candidateOfEvent(event, telling)),
    ...turns.map((turn) => {
      const loop = loops.get(turn);
      const one = candidateOfTurn(loop === undefined ? groupOf(turn, suspicion, telling) : [turn], needed, telling);
      const again = behaviours.alike(turn).filter(({ host }) => host === turn.host);
      const tells = new Map([...again.slice(0, MAX_TURNS).map((other) => [other, AGAIN_SHARE] as const), ...one.tells]);
      return { ...(loop === undefined ? one : repeated(one, loop)), tells };
    }),
  ].filter((one) => totalOf([one], worth) > MIN_WORTH);
  const { required, always } = alwaysTold(choice, telling);
  let chosen = always;
  const faults = needed.filter(({ kind }) => kind === 'fault').length;
  const limit = Math.max(MAX_STEPS, momentsOf(chosen).length + Math.min(faults, ROOM_FOR_FAULTS));
  for (;;) {
    const [total, length] = [totalOf(chosen, worth), momentsOf(chosen).length];
    let best: { readonly chosen: readonly Candidate[]; readonly gain: number } | undefined;
    for (const one of optional) {
      if (chosen.some((other) => isPartOf(one, other))) continue;
      // A turn replaces the step of a message that it sends, and that of its restart.
      const more = [...chosen.filter((other) => required.includes(other) || !isPartOf(other, one)), one];
      const added = totalOf(more, worth) - total;
      if (added <= (best?.gain ?? MIN_WORTH)) continue;
      const steps = momentsOf(more).length;
      const gain = added / Math.max(1, steps - length);
      if (steps <= limit && gain > (best?.gain ?? MIN_WORTH)) best = { chosen: more, gain };
    }
    if (best === undefined) return chosen;
    chosen = best.chosen;
  }
}

/** The steps of `always` that are not `required` may be replaced by a turn that tells more. */
function alwaysTold({ required: ending, needed, sources, suspicion }: Choice, telling: Telling) {
  let required: readonly Candidate[] = [];
  for (const one of ending) if (momentsOf([...required, one]).length < MAX_STEPS) required = [...required, one];
  // An operation does not tell what else its node sends with the answer.
  const untold = sources.last.filter(
    (turn) => turn === sources.givenUp || !required.some(({ tells }) => tells.get(turn) === 1),
  );
  for (const turn of untold) {
    const one = candidateOfTurn([turn], needed, telling);
    const isGivenUp = turn === sources.givenUp;
    required = [
      ...required,
      isGivenUp ? { ...one, moment: withSentence(one.moment, 'The lost message is never sent again.') } : one,
    ];
  }
  let always = required;
  const messages = needed
    .filter(({ kind }) => kind === 'message')
    .map((event) => ({ event, one: candidateOfMessage(event, needed, telling) }));
  const isCrowded = momentsOf(required).length + messages.length > MAX_STEPS;
  if (isCrowded) messages.sort((a, b) => totalOf([b.one], suspicion.shares) - totalOf([a.one], suspicion.shares));
  for (const { event, one } of messages) {
    if (always.some(({ tells }) => tells.get(event) === 1)) continue;
    if (momentsOf([...always, one]).length <= MAX_STEPS) always = [...always, one];
  }
  return { required, always };
}

/** A loss is told by the turn that sends the message, and a delay by the turn that gets it, if their words show it. */
function candidateOfMessage(event: Event, needed: readonly Event[], telling: Telling): Candidate {
  const [message] = event.moment.messages;
  const { turns, traced } = telling;
  const turn =
    message && (message.isLost ? turns.senderOf(message) : turns.of(message.to).find((one) => getsLate(one, event)));
  const isOfNode = turn !== undefined && traced.plan.reproduction.nodes.includes(turn.host) && !traced.hasConnections;
  const whole = isOfNode ? candidateOfTurn([turn], needed, telling) : undefined;
  return whole?.tells.get(event) === 1 ? whole : candidateOfEvent(event, telling);
}

/** Whether `whole` tells all that `part` is about. */
const isPartOf = (part: Candidate, whole: Candidate): boolean =>
  [...part.tells].every(([told, share]) => share < 1 || whole.tells.get(told) === 1);

function worthOf(
  needed: readonly Event[],
  suspicion: Suspicion['shares'],
  related: readonly (Turn | Event)[],
): ReadonlyMap<Turn | Event, number> {
  const worth = new Map<Turn | Event, number>(suspicion);
  const faults = needed.filter(({ kind }) => kind === 'fault').length;
  for (const event of needed)
    worth.set(event, Math.min(WORTH[event.kind], event.kind === 'fault' ? MAX_FAULTS_WORTH / faults : 1));
  const leaders = [...suspicion].filter(([turn]) => becomesPrimary(turn));
  if (leaders.length > 1) for (const [turn, own] of leaders.slice(-3)) worth.set(turn, own + LEADER_WORTH);
  for (const turn of related) worth.set(turn, RELATED_WORTH);
  return worth;
}

function totalOf(chosen: readonly Candidate[], worth: ReadonlyMap<Turn | Event, number>): number {
  const shares = new Map<Turn | Event, number>();
  for (const { tells } of chosen)
    for (const [told, share] of tells) shares.set(told, Math.max(share, shares.get(told) ?? 0));
  return [...shares].reduce((sum, [told, share]) => sum + share * (worth.get(told) ?? 0), 0);
}

/** In the order of the run. An operation has two steps if another one lies between its invocation and its end. */
export function momentsOf(chosen: readonly Candidate[]): readonly Moment[] {
  const places = chosen.flatMap(({ moment, halves = [moment] }) => halves.map(({ place }) => place));
  const moments = chosen
    .flatMap(({ moment, halves }): readonly Moment[] => {
      const isSplit =
        halves !== undefined && places.some((place) => place > halves[0].place && place < halves[1].place);
      return isSplit ? halves : [moment];
    })
    .sort((a, b) => a.place - b.place);
  // An invocation and the turn that gets its request are one step.
  const isJoined = (at: number): boolean => {
    const [{ begins } = {}, { turn, place } = {}] = [moments[at], moments[at + 1]];
    return begins !== undefined && turn?.id === place && turn?.received?.from === begins;
  };
  return moments.flatMap((moment, at) => {
    const before = moments[at - 1];
    if (isJoined(at)) return [];
    if (before === undefined || !isJoined(at - 1)) return [moment];
    const { timeNs, place, isNeeded, attempt } = before;
    const both = [before, moment];
    const brief: Brief = (briefing) => both.map((one) => one.brief?.(briefing) ?? one.text).join(' ');
    return [{ ...moment, timeNs, place, isNeeded, attempt, text: `${before.text} ${moment.text}`, brief }];
  });
}

export function candidateOfEvent(event: Event, telling: Telling): Candidate {
  const { moment, operation } = event;
  const tells = sendersOf(moment.messages, telling).set(event, 1);
  if (operation?.decision !== undefined) tells.set(operation.decision, 1);
  return { moment, halves: operation?.halves, tells };
}

export function candidateOfTurn(
  group: readonly [Turn, ...Turn[]],
  needed: readonly Event[],
  telling: Telling,
): Candidate {
  const [turn] = group;
  const { nodes } = telling.traced.plan.reproduction;
  const { text, messages } = telling.words.deeds(group);
  const tells = sendersOf(messages, telling);
  for (const one of group) tells.set(one, 1);
  for (const event of needed) if (isToldBy(event, turn, messages)) tells.set(event, 1);
  const request = turn.received === undefined ? undefined : turn.cause?.received;
  const moment: Moment = {
    timeNs: turn.timeNs,
    untilNs: Math.max(...group.map(({ untilNs }) => untilNs)),
    place: turn.id,
    turn,
    node: group.length === 1 && nodes.includes(turn.host) ? turn.host : undefined,
    nodes: group.length === 1 ? undefined : group.map(({ host }) => host),
    text: `${capitalize(`${joinNames(group.map(({ host }) => hostName(host)))} ${text}`, nodes)}.`,
    brief: (briefing) => briefing.turn(group),
    messages,
    context: request?.from === turn.host ? [request] : [],
  };
  return { moment, tells };
}

function repeated(first: Candidate, loop: readonly Turn[]): Candidate {
  const sentence = `This repeats ${number(loop.length - 1)} times until ${instant(loop.at(-1)?.timeNs ?? 0)}.`;
  return { ...first, moment: withSentence(first.moment, sentence) };
}

/** The words of such a turn say how long ago its message was sent. */
const getsLate = ({ received, timeNs }: Turn, { isDelay, moment }: Event): boolean =>
  isDelay === true &&
  received !== undefined &&
  moment.messages.includes(received) &&
  timeNs - received.sentNs >= LATE_NS;

function isToldBy(event: Event, turn: Turn, told: readonly TracedMessage[]): boolean {
  const { kind, moment } = event;
  if (kind === 'message')
    return getsLate(turn, event) || moment.messages.some((message) => message.isLost && told.includes(message));
  const isRestart = turn.trigger.kind === 'start' && turn.timeNs === moment.timeNs;
  return kind === 'end of fault' && isRestart && moment.node === turn.host;
}

const sendersOf = (messages: readonly TracedMessage[], { turns }: Telling): Map<Turn | Event, number> =>
  new Map(messages.flatMap((message) => turns.senderOf(message) ?? []).map((turn) => [turn, SENDER_SHARE]));

/** The turns in which nodes react in the same way, and at the same time, to the copies of one message. */
function groupOf(turn: Turn, among: Suspicion['shares'], { words }: Telling): readonly [Turn, ...Turn[]] {
  const { received, cause } = turn;
  if (received === undefined) return [turn];
  const isAlike = (one: Turn): boolean =>
    one.cause === cause &&
    one.host !== turn.host &&
    one.timeNs === turn.timeNs &&
    one.received !== undefined &&
    haveSameBytes(one.received, received) &&
    words.deeds([one]).text === words.deeds([turn]).text;
  const [first = turn, ...others] = [...among.keys()].filter((one) => one === turn || isAlike(one));
  return [first, ...others];
}
