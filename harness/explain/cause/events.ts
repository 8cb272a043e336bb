/**
 * Lists the events of a reproduction: operations, faults, choices, and messages that are lost or late. Each comes with the change
 * to the reproduction that prevents it, and is told at the time at which it happened in the run.
 */

import { isSentOnce } from '../../../histories/api-requests.ts';
import type { EpisodeKill } from '../../../histories/episodes.ts';
import { faultKey, fieldsIn, outcomesIn } from '../../../histories/faults.ts';
import { isKind } from '../../../nemesis/decisions/parameters.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Json } from '../../core/json.ts';
import { duration } from '../../core/wording.ts';
import { callLabelled } from '../../episodes/labels.ts';
import { type MessageEvent, nsOf, type Reproduction, threadCount } from '../../plan/reproduction/reproduction.ts';
import { nemesisNameOf } from '../../runner/replay/script.ts';
import { lossClause } from '../../runner/verdict/disk-text.ts';
import { type ToldFault, toldFaults } from '../faults.ts';
import { capitalize } from '../telling.ts';
import { choiceText } from './choice-text.ts';
import { type Moment, placeOf } from './moment.ts';
import type { Operation, Telling } from './operations.ts';
import { shortened } from './services/protocols.ts';
import type { Trace, TracedMessage } from './trace.ts';
import { nameForFaults } from './trace.ts';
import { hostName, isLate, LENGTH } from './turn-text.ts';
import type { Turn, Turns } from './turns.ts';

export interface Event {
  readonly kind: 'operation' | 'fault' | 'end of fault' | 'message' | 'choice';
  readonly moment: Moment;
  /** Changes to the reproduction after which this event does not happen. Missing if it is part of an episode. */
  readonly without?: Partial<Reproduction> | undefined;
  /** The fault that it begins. */
  readonly fault?: ToldFault | undefined;
  /** The index of the event in the history whose fault it ends or replaces. */
  readonly ends?: number | undefined;
  readonly operation?: Operation;
  /** The ids of the recorded events in which it takes nodes down. */
  readonly crashes?: readonly number[];
  /** What it does to its message. */
  readonly effect?: 'loss' | 'copy' | 'late' | 'order';
  readonly delayMs?: number | undefined;
  /** For faults and lost messages: the event as a part of a sentence. */
  readonly clause?: string | undefined;
}

/** In the order of the run. */
export function eventsOf(telling: Telling, operations: readonly Operation[]): readonly Event[] {
  const events = [
    ...scripted(operations, telling.traced),
    ...faults(telling),
    ...messages(telling),
    ...choices(telling.traced, operations),
  ];
  return events.sort((a, b) => a.moment.place - b.moment.place);
}

function scripted(operations: readonly Operation[], { plan: { reproduction } }: Trace): readonly Event[] {
  const threads = threadCount(reproduction);
  const left = reproduction.operations.toSorted((a, b) => a.atMs - b.atMs);
  return operations.flatMap((operation): readonly Event[] => {
    // An episode sends its own retries, and each run the requests with `once`.
    const { input } = operation.attempt;
    if (isSentOnce(input) || (reproduction.episodes !== undefined && input.retry !== undefined))
      return [{ kind: 'operation', moment: operation.whole, operation }];
    // A client that replaces another one has the next number of the same thread.
    const at = left.findIndex(({ client }) => client === operation.attempt.process % threads);
    if (at < 0) return [];
    const [own] = left.splice(at, 1);
    const without = { operations: reproduction.operations.filter((one) => one !== own) };
    return [{ kind: 'operation', moment: operation.whole, without, operation }];
  });
}

function faults({ traced }: Telling): readonly Event[] {
  const { history, plan } = traced;
  const { reproduction } = plan;
  const known = toldFaults(history);
  const left = reproduction.faults.toSorted((a, b) => a.atMs - b.atMs);
  const kills = reproduction.episodes?.flatMap(({ kill }) => kill ?? []) ?? [];
  return outcomesIn(history).flatMap((entry): readonly Event[] => {
    const key = faultKey(entry);
    const at = left.findIndex(
      (one) =>
        one.f === entry.f &&
        entry.time >= nsOf(one.atMs) &&
        faultKey({ nemesis: nemesisNameOf(one) ?? '', decision: one.value }) === key,
    );
    const [scripted] = at < 0 ? [] : left.splice(at, 1);
    // An episode kills without a script.
    if (scripted === undefined && reproduction.episodes === undefined) return [];
    const without = scripted && { faults: reproduction.faults.filter((one) => one !== scripted) };
    const strikes = known.filter(({ event, isStrike }) => isStrike && event.index === entry.index);
    if (strikes.length > 0) return strikes.map((strike) => ({ ...strikeEvent(strike, traced), without }));
    const begun = known.find(({ event }) => event.index === entry.index);
    const ended = known.findLast((one) => one !== begun && one.lasts && one.key === key && one.toNs === entry.time);
    const text = begun?.text ?? ended?.over;
    if (text === undefined) return [];
    // A fault that is carried out at once comes before the events that it causes.
    const decided = history.findLast(
      ({ index, f, time }) => index < entry.index && f === entry.f && time === entry.time,
    );
    const place = placeOf((decided ?? entry).index, traced);
    const endPlace = placeOf(entry.index, traced);
    const effects = traced.events.filter(
      ({ id, timeNs }) => timeNs === entry.time && id < endPlace && (begun !== undefined || id > place),
    );
    const told = scripted === undefined && begun !== undefined ? killText(text, kills.shift()) : text;
    const moment = {
      timeNs: entry.time,
      place,
      node: nodeIn(entry.decision, reproduction),
      text: [sentence(told, reproduction), ...effects.flatMap((event) => lossText(event, text) ?? [])].join(' '),
      messages: [],
    };
    // A crash at an event of its node is recorded after it has happened.
    const victims = [fieldsIn(entry.decision)?.nodes, fieldsIn(entry.decision)?.node].flat();
    const crashes = effects.flatMap(({ id, host, trigger }) =>
      trigger.kind === 'crash' && (id > place || victims.includes(host)) ? id : [],
    );
    const common = { moment, without, crashes, ends: ended?.event.index };
    if (begun === undefined) return [{ kind: 'end of fault', ...common }];
    return [{ kind: 'fault', ...common, fault: begun, clause: clauseOf(begun) }];
  });
}

function strikeEvent(fault: ToldFault, { events, plan }: Trace): Event {
  const { fromNs: timeNs, text } = fault;
  const place = events.findLastIndex((one) => one.timeNs <= timeNs) + 0.3;
  const moment = { timeNs, place, text: sentence(text, plan.reproduction), messages: [] };
  return { kind: 'fault', moment, fault, clause: clauseOf(fault) };
}

const clauseOf = ({ text, short, isStrike }: ToldFault): string | undefined =>
  withClient(text).length <= MAX_CLAUSE_LENGTH && !isStrike ? withClient(text) : short;

/** `worker-1 is killed when the database has run its BLPOP orders, before it gets the answer` */
export function killText(text: string, kill: EpisodeKill | undefined): string {
  if (kill === undefined) return text;
  const { host, call = kill.statement } = callLabelled(kill.statement);
  const done = host === undefined ? 'the database has run' : `${host} has taken`;
  return `${text} when ${done} its ${shortened(call, MAX_CLAUSE_LENGTH)}, before it gets the answer`;
}

/** `n1 loses the rename of log.tmp to log and 2 writes to log.tmp.` */
function lossText({ trigger, host }: Trace['events'][number], fault: string): string | undefined {
  if (trigger.kind !== 'crash' || trigger.lostWrites === 0) return undefined;
  const { lostWrites, lost = [] } = trigger;
  return `${lossClause(host, lost, lostWrites)}${fault.includes('sync') ? '' : ' without a sync'}.`;
}

/** A longer sentence has too many details for a title. */
export const MAX_CLAUSE_LENGTH = 80;

/** The node that a fault affects, if it is only one. */
function nodeIn(value: Json | undefined, { nodes }: Reproduction): NodeId | undefined {
  const affected = fieldsIn(value)?.nodes;
  const [first, ...others] = Array.isArray(affected) ? (affected as readonly unknown[]) : [];
  return others.length === 0 ? nodes.find((node) => node === first) : undefined;
}

/** Names clients as in the operations: `c0` is client 0. */
const sentence = (text: string, { nodes }: Reproduction): string => `${capitalize(withClient(text), nodes)}.`;
export const withClient = (text: string): string => text.replaceAll(/\bc(\d+)\b/g, 'client $1');

/** A run that was not shrunk draws many choices. Only those count at whose instant a node decides one of the `operations`. */
function choices({ choices: made, plan: { reproduction } }: Trace, operations: readonly Operation[]): readonly Event[] {
  return made.flatMap((one): readonly Event[] => {
    const [{ choice, timeNs, eventsBefore }, text] = [one, choiceText(one)];
    const without = reproduction.choices && { choices: reproduction.choices.filter((other) => other !== choice) };
    const decides = operations.some(({ decision }) => decision?.host === choice.host && decision.timeNs === timeNs);
    if (text === undefined || (without === undefined && !decides)) return [];
    const node = reproduction.nodes.find((name) => name === choice.host);
    const moment = {
      timeNs,
      place: eventsBefore - 0.1,
      node,
      text: capitalize(text, reproduction.nodes),
      messages: [],
    };
    return [{ kind: 'choice', moment, without }];
  });
}

function messages({ traced, words, turns }: Telling): readonly Event[] {
  const { reproduction } = traced.plan;
  const taken = new Set<TracedMessage>();
  return reproduction.messages
    .toSorted((a, b) => a.afterMs - b.afterMs)
    .flatMap((event): readonly Event[] => {
      const message = traced.messages.filter((one) => (event.cue || !taken.has(one)) && isMeant(event, one))[
        event.skip ?? 0
      ];
      if (message === undefined) return [];
      if (event.cue === undefined) taken.add(message);
      const { from, to, sentNs, sentBy } = message;
      const rest = `from ${hostName(from)} to ${hostName(to)} ${fateText(event)}`;
      const textOf = (told: string): string =>
        `${hostName(from)} sends ${told} to ${hostName(to)}, which ${fateText(event)}.`;
      const node = reproduction.nodes.includes(from) ? from : undefined;
      return [
        {
          kind: 'message',
          moment: {
            timeNs: sentNs,
            place: sentBy + 0.25,
            node,
            text: capitalize(textOf(words.message(message)), reproduction.nodes),
            brief: (briefing) => textOf(briefing.message(message)),
            messages: [message],
          },
          without: { messages: reproduction.messages.filter((one) => one !== event) },
          effect: effectOf(event, message, turns),
          delayMs: event.delayMs,
          clause: event.fate === 'drop' ? `${words.message(message, LENGTH.none)} ${rest}` : undefined,
        },
      ];
    });
}

/**
 * A delayed message is late if a later one has overtaken it, or if its sender or receiver has restarted or changed its role or
 * term meanwhile. Any other delay only orders events. A copy of a lost message is late, too.
 */
function effectOf({ fate }: MessageEvent, message: TracedMessage, turns: Turns): NonNullable<Event['effect']> {
  if (fate === 'drop') return 'loss';
  const [first, second] = turns.of(message.to).filter(({ received }) => received === message);
  if (fate === 'duplicate') return first !== undefined && second === undefined ? 'late' : 'copy';
  if (first === undefined || first.isOvertaken) return 'late';
  const isChange = ({ id, became, trigger }: Turn): boolean =>
    id > message.sentBy && id < first.id && (became !== undefined || trigger.kind === 'start');
  return isLate(first) && [message.from, message.to].some((host) => turns.of(host).some(isChange)) ? 'late' : 'order';
}

function isMeant(event: MessageEvent, message: TracedMessage): boolean {
  const [{ from, to, sentNs }, name] = [message, nameForFaults(message)];
  return from === event.from && to === event.to && isKind(event.name ?? name, name) && sentNs >= nsOf(event.afterMs);
}

function fateText({ fate, delayMs = 0 }: MessageEvent): string {
  if (fate === 'drop') return 'is lost';
  return fate === 'delay' ? `is delayed by ${duration(delayMs)}` : 'is followed by a second copy';
}
