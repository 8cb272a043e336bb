/**
 * Finds the first event at which two runs of the simulation differ: the same test with and without a planted bug, or
 * before and after a change of the code. Everything before it is the same in both, so this event is the first effect of
 * what was changed.
 */

import { valueText } from '../../checkers/models/texts.ts';
import { FATES, type MessageLog } from '../../histories/codecs/messages.ts';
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
  const same = first.findIndex((event, i) => !isSame(event, second[i]));
  if (same < 0 && first.length === second.length) return undefined;
  const at = same < 0 ? first.length : same;
  const instantNs = Math.min(first[at]?.timeNs ?? Infinity, second[at]?.timeNs ?? Infinity);
  const last = first.slice(Math.max(0, at - MOST_OF_INSTANT), at);
  return {
    same: at,
    before: last.filter(({ timeNs }, i) => timeNs === instantNs || i >= last.length - SHOWN),
    a: first.slice(at, at + SHOWN),
    b: second.slice(at, at + SHOWN),
  };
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

/** In the order of time. Events of one instant keep the order in which the kinds are listed here. */
function eventsOf(run: OpenedRun): readonly ComparedEvent[] {
  const { history } = run.history();
  const messages = run.messages();
  const nodes = [...new Set(run.states()?.map(({ node }) => node))];
  return [
    ...toldFaults(history).map(({ fromNs, text }) => ({ timeNs: fromNs, text: `${capitalize(text, nodes)}.` })),
    ...(messages === undefined ? [] : deliveries(messages)),
    ...(run.states() ?? []).map(stateEvent),
    ...(messages === undefined ? [] : departures(messages)),
    ...history.filter(({ process }) => process !== 'nemesis').map(operationEvent),
  ].sort((one, other) => one.timeNs - other.timeNs);
}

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

function departures(log: MessageLog): readonly ComparedEvent[] {
  return Array.from({ length: log.count }, (_, i) => {
    const { from, to } = messageAt(log, i);
    return messageEvent(log, i, log.sentNs, (what) => `${from} sends ${what} to ${to}.`);
  });
}

function deliveries(log: MessageLog): readonly ComparedEvent[] {
  return Array.from({ length: log.count }, (_, i) => i).flatMap((i) => {
    const { from, to, fate } = messageAt(log, i);
    if (fate === 'in flight') return [];
    return messageEvent(log, i, log.endNs, (what) =>
      fate === 'delivered' ? `${to} gets ${what} from ${from}.` : `${what} from ${from} to ${to} is lost.`,
    );
  });
}

function messageEvent(
  log: MessageLog,
  number: number,
  timesNs: Float64Array,
  sentence: (what: string) => string,
): ComparedEvent {
  const { name } = messageAt(log, number);
  const textWith = (content: string): string => capitalize(sentence(`${name} (${content})`));
  const message = { number, checksum: log.checksums?.[number], textWith };
  return { timeNs: timesNs[number] ?? 0, text: capitalize(sentence(name)), message };
}

function messageAt(log: MessageLog, i: number) {
  const endpoint = (index: number | undefined): string =>
    (log.endpoints[index ?? 0] ?? '').replace(/^c(\d+)$/, 'client $1');
  return {
    from: endpoint(log.from[i]),
    to: endpoint(log.to[i]),
    name: log.names[log.name[i] ?? 0] || 'a message',
    fate: FATES[log.fate[i] ?? 0],
  };
}

/** Real processes never do the same twice. */
export const isComparable = (plan: OpenedRun['plan']): boolean => kindOfRun(plan).hasVirtualTime;
