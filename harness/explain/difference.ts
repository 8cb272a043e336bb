/**
 * Finds the first event at which two runs of the simulation differ: the same test with and without a planted bug, or
 * before and after a change of the code. Everything before it is the same in both, so this event is the first effect of
 * what was changed.
 */

import { valueText } from '../../checkers/models/texts.ts';
import { FATES, type Fate, type MessageLog } from '../../histories/codecs/messages.ts';
import type { OpenedRun } from '../../histories/index.ts';
import type { Op } from '../../histories/op.ts';
import type { StateChange } from '../../histories/states.ts';
import { unlessRefused } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { toldFaults } from './faults.ts';
import { capitalize } from './telling.ts';

export interface RunEvent {
  readonly timeNs: number;
  readonly text: string;
}

export interface RunDifference {
  /** The number of events that both runs have in common before the first difference. */
  readonly same: number;
  /** The last of them. If the first difference shares its instant with more, these are included. */
  readonly before: readonly RunEvent[];
  /** The events of the two runs from the first difference on. Empty if that run has ended. */
  readonly a: readonly RunEvent[];
  readonly b: readonly RunEvent[];
}

/** How many events to return before and after the first difference. */
const SHOWN = 3;
/** A node that resumes handles all that has waited in one instant, and any of these events may be the cause. */
const MOST_OF_INSTANT = 20;

/** An event whose sentence is not finished, because the contents of its message may be added. */
interface ComparedEvent extends RunEvent {
  readonly message?: ComparedMessage;
}

export interface StoredMessage {
  readonly number: number;
  readonly checksum: number | undefined;
}

interface ComparedMessage extends StoredMessage {
  textWith(content: string): string;
}

/** The contents of messages by their numbers, as far as they can be found. */
export type ContentsOf = (run: OpenedRun, messages: readonly StoredMessage[]) => Promise<ReadonlyMap<number, string>>;

/** Undefined if both runs have the same events. Messages that differ only in their contents show their checksums. */
export function differenceOf(a: OpenedRun, b: OpenedRun): RunDifference | undefined {
  const found = compare(a, b);
  return found && told(found, [new Map(), new Map()]);
}

/** The same with the contents of the messages. */
export async function differenceWithContents(
  a: OpenedRun,
  b: OpenedRun,
  contentsOf: ContentsOf,
): Promise<RunDifference | undefined> {
  const found = compare(a, b);
  if (found === undefined) return undefined;
  const messagesIn = (events: readonly ComparedEvent[]) =>
    [...found.before, ...events].flatMap(({ message }) => message ?? []);
  return told(found, [await contentsOf(a, messagesIn(found.a)), await contentsOf(b, messagesIn(found.b))]);
}

type Compared = { readonly same: number } & { readonly [part in 'before' | 'a' | 'b']: readonly ComparedEvent[] };

function compare(a: OpenedRun, b: OpenedRun): Compared | undefined {
  const [first, second] = [eventsOf(a), eventsOf(b)];
  const last: ComparedEvent[] = [];
  for (let same = 0; ; same++) {
    const [one, other] = [first.next().value, second.next().value];
    if (one === undefined && other === undefined) return undefined;
    if (one !== undefined && isSame(one, other)) {
      if (last.push(one) > MOST_OF_INSTANT) last.shift();
      continue;
    }
    const instantNs = Math.min(one?.timeNs ?? Infinity, other?.timeNs ?? Infinity);
    return {
      same,
      before: last.filter(({ timeNs }, i) => timeNs === instantNs || i >= last.length - SHOWN),
      a: one === undefined ? [] : [one, ...first.take(SHOWN - 1)],
      b: other === undefined ? [] : [other, ...second.take(SHOWN - 1)],
    };
  }
}

type Contents = ReadonlyMap<number, string>;

function told({ same, before, a, b }: Compared, [ofA, ofB]: readonly [Contents, Contents]): RunDifference {
  const tell = (events: readonly ComparedEvent[], others: readonly ComparedEvent[], contents: Contents) =>
    events.map((event, at): RunEvent => {
      const { timeNs, text, message } = event;
      const other = others[at];
      const looksSame = other?.text === text && !hasSameContents(event, other);
      const checksum = looksSame ? `checksum ${message?.checksum?.toString(16).padStart(4, '0')}` : undefined;
      const content = contents.get(message?.number ?? -1) ?? checksum;
      return { timeNs, text: message === undefined || content === undefined ? text : message.textWith(content) };
    });
  return { same, before: tell(before, [], new Map([...ofB, ...ofA])), a: tell(a, b, ofA), b: tell(b, a, ofB) };
}

/** The same for runs that may be damaged or ran as real processes. They are not compared. */
export function differenceIfReadable(a: OpenedRun, b: OpenedRun): RunDifference | undefined {
  return unlessRefused(() => (isComparable(a.plan) && isComparable(b.plan) ? differenceOf(a, b) : undefined));
}

const isSame = (a: ComparedEvent, b: ComparedEvent | undefined): boolean =>
  a.timeNs === b?.timeNs && a.text === b.text && hasSameContents(a, b);

function hasSameContents(a: ComparedEvent, b: ComparedEvent): boolean {
  const [one, other] = [a.message?.checksum, b.message?.checksum];
  return one === undefined || other === undefined || one === other;
}

/** Without checksums, the messages of a run can be compared only by their names. */
export const hasChecksums = (run: OpenedRun): boolean => {
  const log = run.messages();
  return log === undefined || log.checksums !== undefined;
};

/**
 * In the order of time. Events of one instant keep the order in which the kinds are listed here. A long run has millions,
 * so each is put into words only when it is read.
 */
function* eventsOf(run: OpenedRun): Generator<ComparedEvent, undefined> {
  const { history } = run.history();
  const [messages, states = []] = [run.messages(), run.states()];
  const nodes = [...new Set(states.map(({ node }) => node))];
  const faults = toldFaults(history).map(({ fromNs, text }) => ({ time: fromNs, text }));
  const operations = history.filter(({ process }) => process !== 'nemesis');
  const kinds = [
    inOrder(faults, ({ time, text }) => ({ timeNs: time, text: `${capitalize(text, nodes)}.` })),
    ...(messages === undefined ? [] : [deliveries(messages)]),
    inOrder(states, stateEvent),
    ...(messages === undefined ? [] : [departures(messages)]),
    inOrder(operations, operationEvent),
  ].map((rest) => ({ rest, next: rest.next().value }));
  for (;;) {
    const kind = kinds.reduce((a, b) => ((b.next?.timeNs ?? Infinity) < (a.next?.timeNs ?? Infinity) ? b : a));
    if (kind.next === undefined) return;
    yield kind.next;
    kind.next = kind.rest.next().value;
  }
}

type Events = IteratorObject<ComparedEvent, undefined>;

const inOrder = <T extends { readonly time: number }>(all: readonly T[], tell: (one: T) => RunEvent): Events =>
  all
    .toSorted((a, b) => a.time - b.time)
    .values()
    .map(tell);

function operationEvent({ time, process, type, f, value, ...rest }: Op): RunEvent {
  const error = 'error' in rest && rest.error !== undefined ? ` (${rest.error})` : '';
  const text =
    type === 'invoke' ? `calls ${f} ${valueText(value)}` : `gets ${type} for ${f}: ${valueText(value)}${error}`;
  return { timeNs: time, text: `Client ${process} ${text}.` };
}

function stateEvent({ time, node, up, paused, role, term, clock }: StateChange): RunEvent {
  const place = term === undefined ? '' : ` of term ${term}`;
  const state = !up ? (role ?? 'down') : `${role ?? 'up'}${place}${paused ? ', and paused' : ''}`;
  const error = clock === undefined ? '' : `, with a clock that is ${Math.round(clock.offsetMs)} ms ahead`;
  return { timeNs: time, text: `${node} is ${state}${error}.` };
}

const departures = (log: MessageLog): Events =>
  messageEvents(log, log.sentNs, (what, { from, to }) => `${from} sends ${what} to ${to}.`);

const deliveries = (log: MessageLog): Events =>
  messageEvents(log, log.endNs, (what, { from, to, fate }) =>
    fate === 'delivered' ? `${to} gets ${what} from ${from}.` : `${what} from ${from} to ${to} is lost.`,
  ).filter(({ message }) => FATES[log.fate[message?.number ?? 0] ?? 0] !== 'in flight');

interface Route {
  readonly from: string;
  readonly to: string;
  readonly fate: Fate | undefined;
}

function messageEvents(
  log: MessageLog,
  timesNs: Float64Array,
  sentence: (what: string, route: Route) => string,
): Events {
  const endpoints = log.endpoints.map((name) => name.replace(/^c(\d+)$/, 'client $1'));
  const timeOf = (number: number): number => timesNs[number] ?? 0;
  const numbers = Array.from({ length: log.count }, (_, i) => i).sort((a, b) => timeOf(a) - timeOf(b));
  return numbers.values().map((number) => {
    const name = log.names[log.name[number] ?? 0] || 'a message';
    const route = {
      from: endpoints[log.from[number] ?? 0] ?? '',
      to: endpoints[log.to[number] ?? 0] ?? '',
      fate: FATES[log.fate[number] ?? 0],
    };
    const textWith = (content: string): string => capitalize(sentence(`${name} (${content})`, route));
    const message = { number, checksum: log.checksums?.[number], textWith };
    return { timeNs: timeOf(number), text: capitalize(sentence(name, route)), message };
  });
}

/** Real processes never do the same twice. */
export const isComparable = (plan: OpenedRun['plan']): boolean => kindOfRun(plan).hasVirtualTime;
