/**
 * Decides the order of imported events. A file has two: that of its lines, and that of its times. Jepsen sets times
 * before it orders the events, so its lines are right. The logs of two machines, one after the other, are right only
 * by their times. Where the two orders let other operations overlap, that is a doubt.
 */
import type { Op, Process, Vocabulary } from '../op.ts';
import { pairOperations } from '../operations.ts';
import { type Doubt, Guesses, kindOfField } from './doubts.ts';
import type { RawEvent } from './edn.ts';
import { Clock, type Instant, parseTime, unitOfField } from './times.ts';

/** The field that has the times. `isCertain`: its name leaves no doubt, as `time_ns` does, but not `t` or `seq`. */
export const otherClock = (name: string, isChosen: boolean) => ({
  name,
  unitNs: unitOfField(name),
  isCertain: isChosen || /time|date|[nuµm]s$/i.test(name),
});
export type OtherClock = ReturnType<typeof otherClock>;

/** Whether a field of all events may be a time or a counter. An id or a key has at most one value for each call. */
export const isClock = (name: string, values: readonly unknown[], calls: number): boolean =>
  (kindOfField(name) === undefined || /^(?:index|idx|seq|elapsed)/i.test(name)) &&
  values.every((value) => parseTime(value) !== undefined) &&
  new Set(values).size > (kindOfField(name) === undefined ? calls : values.length - 1);

interface Client {
  time: Instant;
  isOpen: boolean;
}

/** What must be known about all events before the first one gets its time and its process. */
export class Extent {
  hasTimes = false;
  /** The first line whose time is before that of the event above it. */
  backwardsLine: number | undefined;
  firstFreeProcess = 0;
  readonly clock = new Clock();
  readonly #field: OtherClock | undefined;
  #untimedLine: number | undefined;
  #time: Instant = Number.NEGATIVE_INFINITY;
  #latestCall: Instant = Number.NEGATIVE_INFINITY;
  #latestReturn: Instant = Number.NEGATIVE_INFINITY;
  /** A call and a return are in one order by their lines, and may be in the other by their times. */
  #isCrossed = false;
  /** Some operation has a duration, so its checker needs the times themselves, and not only their order. */
  #hasDurations = false;
  /** No operations overlap in the file, and no process has times that go backwards. */
  #isByOperation = true;
  /** In the order of the lines, each completion follows its invocation. */
  #isPaired = true;
  #lastClient: Client | undefined;
  readonly #clients = new Map<Process | string, Client>();

  constructor(field?: OtherClock) {
    this.#field = field;
    this.clock.unitNs = field?.unitNs;
  }

  add({ time, process, processName, type, line, value }: RawEvent): void {
    const isClient = process !== 'nemesis';
    if (isClient && process >= this.firstFreeProcess) this.firstFreeProcess = process + 1;
    if (time === undefined) {
      if (isClient) this.#untimedLine ??= line;
      if (isClient) this.hasTimes = false;
      return;
    }
    this.hasTimes = this.#untimedLine === undefined;
    this.clock.add(time);
    if (time < this.#time) this.backwardsLine ??= line;
    this.#time = time;
    if (!isClient) return;
    const isCall = type === 'invoke';
    this.#hasDurations ||= value instanceof Map && (value.has('ttlMs') || value.has('timeoutMs'));
    this.#isCrossed ||= isCall ? time <= this.#latestReturn : time < this.#latestCall;
    if (isCall && time > this.#latestCall) this.#latestCall = time;
    if (!isCall && time > this.#latestReturn) this.#latestReturn = time;
    let client = this.#clients.get(processName ?? process);
    if (client === undefined) {
      client = { time, isOpen: false };
      this.#clients.set(processName ?? process, client);
    }
    this.#isPaired &&= client.isOpen !== isCall;
    this.#isByOperation &&= (isCall || client === this.#lastClient) && time >= client.time;
    client.time = time;
    client.isOpen = isCall;
    this.#lastClient = client;
  }

  /** The reason for sorting the events by time. Undefined if the order of the lines counts. */
  whyToSort(guesses: Guesses): string | undefined {
    this.clock.doubtUnits(guesses);
    const line = this.backwardsLine;
    if (line === undefined) return undefined;
    const name = 'order';
    const times = this.#field === undefined ? 'times' : `values of ${JSON.stringify(this.#field.name)}`;
    const subject = `the order of the events, because the ${times} go backwards on line ${line}`;
    const [byLines, byTimes] = ['the order of the lines counts', `the ${times} count`];
    if (this.#untimedLine !== undefined) {
      const partly = `${subject}, and line ${this.#untimedLine} has no time`;
      guesses.choose({ name, subject: partly, meanings: { lines: byLines }, isUnread: true });
      return undefined;
    }
    if (!this.#isPaired) return 'completions do not follow their invocations in the file';
    // Such a file is grouped by client, or got both lines of an operation at its end.
    const isGrouped = this.#isByOperation && this.#field?.isCertain !== false;
    if (!isGrouped && !this.#isCrossed && !this.#hasDurations) return undefined;
    const why = isGrouped ? 'the file lists one whole operation after the other' : 'that was assumed';
    const doubt: Doubt = isGrouped
      ? { name, subject, meanings: { times: byTimes, lines: byLines }, evidence: `The times counted, because ${why}.` }
      : { name, subject, meanings: { lines: byLines, times: byTimes } };
    return guesses.choose(doubt) === 'times' ? why : undefined;
  }
}

export function extentOf(events: readonly RawEvent[], field?: OtherClock): Extent {
  const extent = new Extent(field);
  for (const event of events) extent.add(event);
  return extent;
}

/** Events with equal times keep their order. An event of the nemesis without a time stays behind the one above it. */
export function sortedByTime(events: readonly RawEvent[]): readonly RawEvent[] {
  let last: Instant = Number.NEGATIVE_INFINITY;
  const timed = events.map((event) => {
    last = event.time ?? last;
    return { event, time: last };
  });
  return timed.sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time)).map(({ event }) => event);
}

/** Why a program gets no verdict if the orders of `ordersOf` disagree. */
export const ORDERS_DISAGREE =
  'The verdict depends on the order of the events, because their times go backwards. If the times count, sort the events by time. If their order counts, use their positions as times.';

/**
 * The orders in which the events of a program must be judged, by the rules for files. With a second one, a verdict
 * holds only if both have it. Only the first one keeps the indices of the events.
 */
export function ordersOf<V extends Vocabulary>(
  history: readonly Op<V>[],
): readonly [first: readonly Op<V>[], second?: readonly Op<V>[]] {
  if (!history.some(({ time }, at) => time < (history[at - 1]?.time ?? time))) return [history];
  const events = history.map(({ time: given, process, type, f }, line): RawEvent => {
    const time = parseTime(given);
    return { line, process, type, f, value: null, ...(time !== undefined && { time }) };
  });
  const guesses = new Guesses();
  extentOf(events).whyToSort(guesses);
  const { doubts } = guesses;
  if (!doubts.some(({ name }) => name === 'order')) return [history];
  const sorted = sortedByTime(events).map(({ line }) => history[line] as Op<V>);
  if (doubts.every(({ evidence }) => evidence !== undefined)) return [sorted];
  // An order in which the events cannot be paired is not the one of their author.
  return typeof pairOperations(sorted) === 'string'
    ? [history]
    : [history, sorted.map((op, index) => ({ ...op, index }) as Op<V>)];
}
