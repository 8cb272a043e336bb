/** Makes a step of an event or a turn, and puts steps into the order of the run. rules.ts chooses among them. */
import { count } from '../../core/wording.ts';
import { capitalize, instant } from '../telling.ts';
import type { Brief } from './brief.ts';
import type { Event } from './events.ts';
import { type Moment, withSentence } from './moment.ts';
import type { Telling } from './operations.ts';
import type { TracedMessage } from './trace.ts';
import { hostName, isLate } from './turn-text.ts';
import type { Turn } from './turns.ts';

/** One step, or an operation, which may take two. */
export interface Candidate {
  readonly moment: Moment;
  readonly halves?: readonly [begin: Moment, end: Moment] | undefined;
  readonly tells: ReadonlySet<Turn | Event>;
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
    const isBackground = (before.isBackground ?? before.isExtra) && moment.isBackground;
    return [
      { ...moment, timeNs, place, isNeeded, isBackground, attempt, text: `${before.text} ${moment.text}`, brief },
    ];
  });
}

export const candidateOf = (moment: Omit<Moment, 'messages'>): Candidate => ({
  moment: { ...moment, messages: [] },
  tells: new Set(),
});

export function candidateOfEvent(event: Event): Candidate {
  const { kind, operation } = event;
  const moment: Moment =
    kind === 'operation' || kind === 'end of fault' ? event.moment : { ...event.moment, isFault: true };
  return { moment, halves: operation?.halves, tells: new Set([event, operation?.decision ?? event]) };
}

/** It also tells those of the `events` that its words show. */
export function candidateOfTurn(turn: Turn, events: readonly Event[], { traced, words }: Telling): Candidate {
  const { nodes } = traced.plan.reproduction;
  const { id, host, timeNs, untilNs, received, cause } = turn;
  const { text, messages } = words.deeds(turn);
  const request = received && cause?.received;
  const told = events.filter((event) => isToldBy(event, turn, messages));
  const moment: Moment = {
    timeNs,
    untilNs,
    place: id,
    turn,
    node: nodes.includes(host) ? host : undefined,
    text: `${capitalize(`${hostName(host)} ${text}`, nodes)}.`,
    brief: (briefing) => briefing.turn(turn),
    messages,
    context: request?.from === host ? [request] : [],
    isFault: told.length > 0 || undefined,
  };
  return { moment, tells: new Set([turn, ...told]) };
}

function isToldBy({ effect, moment }: Event, turn: Turn, named: readonly TracedMessage[]): boolean {
  const [message] = moment.messages;
  if (effect === undefined || message === undefined) return false;
  if (effect === 'loss') return turn.sent.includes(message) && named.includes(message);
  return turn.received === message && (effect === 'copy' ? turn.isCopy : !turn.isCopy && isLate(turn));
}

/** `same` are the turn of the step and its repetitions. */
export function repeated(first: Candidate, same: readonly Turn[]): Candidate {
  if (same.length < 2) return first;
  const sentence = `This repeats ${count(same.length - 1, 'times')} until ${instant(same.at(-1)?.timeNs ?? 0)}.`;
  return { ...first, moment: withSentence(first.moment, sentence) };
}
