/**
 * Completes the events of histories that say less than Jepsen's: processes that have a name or are missing, and
 * operations without invocations, as in Elle's examples. Nothing is invented: what the file lacks is reported as a
 * fact, so that no level is said to hold that depends on it.
 */
import { type Facts, malformed } from '../decoded.ts';
import { type Edn, type RawEvent, UNNUMBERED } from '../edn.ts';
import { isTagged, untagged } from './independent-keys.ts';

export interface Prepared {
  readonly events: readonly RawEvent[];
  readonly facts?: Facts;
}

/** The lowest process number above all that the events use. */
export const firstFreeProcess = (events: readonly RawEvent[]): number =>
  events.reduce((free, { process }) => (process === 'nemesis' ? free : Math.max(free, process + 1)), 0);

/** Gives each name a number of its own. If no event has a process, each operation gets a new one. */
export function numberProcesses(events: readonly RawEvent[], file: string): Prepared {
  if (!events.some(({ process }) => process === UNNUMBERED)) return { events };
  const without = events.find(hasNoProcess);
  if (without === undefined) return { events: numberNames(events) };
  const other = events.find((event) => event.process !== 'nemesis' && !hasNoProcess(event));
  if (other !== undefined)
    throw malformed(file, without.line, `expected a process, as on line ${other.line}, got nothing`);
  return { events: pairByFunction(events, file), facts: { lacksSessions: true } };
}

const hasNoProcess = ({ process, processName }: RawEvent): boolean =>
  process === UNNUMBERED && processName === undefined;

function numberNames(events: readonly RawEvent[]): readonly RawEvent[] {
  let next = firstFreeProcess(events);
  const numbers = new Map<string, number>();
  return events.map((event) => {
    if (event.processName === undefined) return event;
    const process = numbers.getOrInsertComputed(event.processName, () => next++);
    return { ...event, process };
  });
}

/** A completion belongs to the open invocation of the same function. Two of them could not be told apart. */
function pairByFunction(events: readonly RawEvent[], file: string): readonly RawEvent[] {
  const open = new Map<string, { readonly process: number; readonly line: number }>();
  let next = 0;
  return events.map((event) => {
    const { f, type, line } = event;
    if (event.process === 'nemesis') return event;
    const call = open.get(f);
    if (type === 'invoke' && call !== undefined)
      throw malformed(
        file,
        line,
        `expected a process, because the ${f} of line ${call.line} is still open, got nothing`,
      );
    const process = call?.process ?? next++;
    if (type === 'invoke') open.set(f, { process, line });
    else open.delete(f);
    return { ...event, process };
  });
}

/**
 * Adds the invocations to a history that has none. All operations overlap: they get the same time, and intervals are
 * closed. Only the order within each process is left, and final reads and drains come after all others.
 */
export function addInvocations(events: readonly RawEvent[], file: string): Prepared {
  const ends = events.filter(({ process }) => process !== 'nemesis');
  if (ends.length === 0 || ends.some(({ type }) => type === 'invoke')) return { events };
  const hasKeys =
    ends.every(({ key, value, f, type }) => key == null && (isPair(value) || (type !== 'ok' && ANSWERS.has(f)))) &&
    ends.some(({ f }) => !ANSWERS.has(f) && f !== 'txn');
  const { work, finals } = splitFinals(ends, file);
  const paired = [...work, ...finals].flatMap((event, at): RawEvent[] => {
    const { error: _, ...call } = event;
    const time = work.length > 0 && at >= work.length ? 1 : 0;
    return [
      { ...call, type: 'invoke', value: inputOf(event, hasKeys), time },
      { ...event, time },
    ];
  });
  // If all times were equal, the order of the file would count as real time.
  const timed = paired.map((event, at) => (at === paired.length - 1 ? { ...event, time: 1 } : event));
  return { events: timed, facts: { lacksRealTime: true, ...(hasKeys && { notes: [PAIRS_ARE_KEYS] }) } };
}

/** Each process decides for itself, because the order of the lines of different processes means nothing. */
function splitFinals(ends: readonly RawEvent[], file: string) {
  const [work, finals]: [RawEvent[], RawEvent[]] = [[], []];
  const nextWork = new Map<RawEvent['process'], RawEvent>();
  for (const event of ends.toReversed()) {
    const next = nextWork.get(event.process);
    if (event.isFinal && next !== undefined)
      throw malformed(
        file,
        next.line,
        `expected only final operations after the final ${event.f} of line ${event.line} in its process, got ${next.f}; remove that mark, or record the invocations too`,
      );
    if (next === undefined && (event.isFinal || event.f === 'drain')) finals.push(event);
    else {
      work.push(event);
      nextWork.set(event.process, event);
    }
  }
  return { work: work.reverse(), finals: finals.reverse() };
}

const PAIRS_ARE_KEYS = 'Each pair was taken as a key and its value, as in Jepsen.';

/** Functions whose completion has an answer in place of an argument. */
const ANSWERS: ReadonlySet<string> = new Set(['read', 'get', 'dequeue', 'drain', 'pop', 'poll', 'generate']);

const isPair = (value: Edn): value is readonly [Edn, Edn] =>
  Array.isArray(value) && value.length === 2 && !Array.isArray(value[0]);

function inputOf({ f, value }: RawEvent, hasKeys: boolean): Edn {
  const [step] = Array.isArray(value) ? value : [];
  if (f === 'txn') return withoutResults(value);
  // The steps of Kafka.
  if (Array.isArray(step) && step[0] === f)
    return [f === 'send' && Array.isArray(step[2]) ? [f, step[1], step[2][1]] : f === 'send' ? step : [f]];
  if (!ANSWERS.has(f)) return value;
  const pair = untagged(value);
  return (hasKeys || isTagged(value)) && isPair(pair) ? [pair[0], null] : null;
}

const READS: ReadonlySet<Edn> = new Set(['r', 'read', 'rp']);

export function withoutResults(value: Edn): Edn {
  if (!Array.isArray(value)) return value;
  return value.map((op: Edn) => (Array.isArray(op) && READS.has(op[0]) ? [op[0], op[1], null] : op));
}

/**
 * The number of client threads. After an unknown outcome a thread continues as a new process, whose number is greater by
 * the number of threads. So it is the least number at which no two processes of one thread overlap.
 */
export function threadsOf(events: readonly Pick<RawEvent, 'process' | 'type'>[]): number {
  const retired = new Set<number>();
  let threads = 1;
  for (const { process, type } of events) {
    if (process === 'nemesis') continue;
    if (type === 'info') retired.add(process);
    while (threads <= MOST_THREADS && process >= threads && !retired.has(process - threads)) threads++;
    if (threads > MOST_THREADS) break;
  }
  return threads;
}

const MOST_THREADS = 100_000;
