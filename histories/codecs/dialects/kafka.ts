/**
 * Reads the Kafka workload of Maelstrom and Jepsen, without transactions. `[[:send key value]]` completes with
 * `[[:send key [offset value]]]`, and `[[:poll]]` with `[[:poll {key [[offset value] ...]}]]`.
 *
 * A poll becomes one concurrent poll for each key. The file does not say at which offset it began, so this module
 * follows the position of each consumer: it is after the last record that the consumer got, as long as `:assign` keeps
 * the key. In a file without `:assign` and `:subscribe`, a consumer keeps each key from its first record on. Where the
 * position is not known, the poll begins at its first record, and so cannot have skipped one.
 */
import type { Json } from '../../../harness/core/json.ts';
import type { LogRecord } from '../../vocabularies.ts';
import type { Edn, RawEvent } from '../edn.ts';
import { atLineOf, DialectMismatch, element, excerptOfEdn, key, Translated, wholeNumber } from './dialect.ts';
import { firstFreeProcess } from './processes.ts';

/** The error of a poll that succeeded, but whose records the file does not have: the final polls of Maelstrom 0.2.3. */
export const unrecordedPollError = 'records of the poll not known';

/** Functions that change no log. */
const OF_CONSUMERS: ReadonlySet<string> = new Set(['assign', 'subscribe', 'crash', 'debug-topic-partitions']);

const POLL = '[[:poll {key [[offset value] ...]}]]';

export const isKafka = (events: readonly RawEvent[]): boolean =>
  events.some(({ f, value }) => (f === 'send' || f === 'poll') && Array.isArray(value) && isStep(value[0], f));

const isStep = (step: Edn, f: string): step is readonly Edn[] => Array.isArray(step) && step[0] === f;

/** The next offset of a consumer for each of its keys; undefined if it is not known. */
type Positions = Map<string, number | undefined>;

interface Poll {
  readonly key: string;
  readonly from: number;
  readonly records: readonly LogRecord[];
}

const UNRECORDED: readonly Poll[] = [];

/** Returns events with translated values, in the vocabulary `LogOps`. */
export function translateKafka(events: readonly RawEvent[], file: string): readonly RawEvent[] {
  const pollsOf = followConsumers(events, file);
  let next = firstFreeProcess(events);
  const processesOf = new Map<readonly Poll[], readonly number[]>();
  return events.flatMap((event): readonly RawEvent[] => {
    if (event.process === 'nemesis') return [event];
    if (OF_CONSUMERS.has(event.f)) return [];
    if (event.f === 'send') return [{ ...event, f: 'append', value: atLineOf(event, file, () => sendOf(event)) }];
    const polls = pollsOf.get(event);
    if (polls === UNRECORDED) {
      const outcome = event.type === 'ok' ? ({ type: 'fail', error: unrecordedPollError } as const) : {};
      return [{ ...event, ...outcome, value: new Translated({ from: 0 }) }];
    }
    // A poll without an answer shows nothing.
    if (polls === undefined) return [];
    const { process } = event;
    const processes = processesOf.getOrInsertComputed(polls, () => polls.map((_, at) => (at === 0 ? process : next++)));
    return polls.map(({ key, from, records }, at) => ({
      ...event,
      process: processes[at] ?? process,
      value: new Translated(event.type === 'ok' ? { key, from, records } : { key, from }),
    }));
  });
}

function stepOf({ f, value }: RawEvent, form: string): readonly Edn[] {
  const step: Edn = Array.isArray(value) && value.length === 1 ? value[0] : undefined;
  if (isStep(step, f)) return step;
  throw new DialectMismatch(`${form}, got ${excerptOfEdn(value)}`);
}

/** JSON has only strings as the keys of a map, so 7 and "7" are the same key. */
const keyOf = (value: Edn): string => String(key(value)).replace(/^:/, '');

function sendOf(event: RawEvent): Translated {
  if (event.type === 'fail' || event.type === 'info') return new Translated(null);
  const [, name, sent] = stepOf(event, '[[:send key value]]');
  if (event.type === 'invoke') return new Translated({ key: keyOf(name), value: element(sent) });
  const [offset, value] = recordOf(sent);
  return new Translated({ key: keyOf(name), value, offset } satisfies Json);
}

function recordOf(record: Edn): LogRecord {
  if (Array.isArray(record) && record.length === 2) return [wholeNumber(record[0], 'the offset'), element(record[1])];
  throw new DialectMismatch(`[offset value], got ${excerptOfEdn(record)}`);
}

/** Returns what each successful poll found, by its invocation and by its completion. */
function followConsumers(events: readonly RawEvent[], file: string): ReadonlyMap<RawEvent, readonly Poll[]> {
  const pollsOf = new Map<RawEvent, readonly Poll[]>();
  const calls = new Map<RawEvent['process'], RawEvent>();
  const consumers = new Map<RawEvent['process'], Positions>();
  /** Keys whose log is known to exist. An empty poll of another key shows nothing. */
  const written = new Set<string>();
  const keepsKeys = !events.some(({ f }) => f === 'assign' || f === 'subscribe');
  const follow = (event: RawEvent): void => {
    const { process, type, f } = event;
    if (f !== 'send' && f !== 'poll' && !OF_CONSUMERS.has(f))
      throw new DialectMismatch(`:send, :poll, :assign, :subscribe or :crash (transactions of Kafka are not judged)`);
    const call = calls.get(process);
    if ((type === 'invoke') === (call !== undefined) || (call !== undefined && call.f !== f))
      throw new DialectMismatch(`process ${process} to complete each operation once, before it invokes the next one`);
    if (call === undefined) return void calls.set(process, event);
    calls.delete(process);
    const positions = consumers.get(process);
    if (f === 'send') {
      if (type === 'ok') written.add(keyOf(stepOf(event, '[[:send key [offset value]]]')[1]));
    } else if (type !== 'ok' || (f === 'poll' && stepOf(event, POLL).length === 1)) {
      if (type === 'ok') pollsOf.set(call, UNRECORDED).set(event, UNRECORDED);
      // A poll can fail after it has moved the positions.
      for (const key of positions?.keys() ?? []) positions?.set(key, undefined);
    } else if (f === 'poll') {
      const polls = pollsIn(event, positions).filter(({ key, records }) => records.length > 0 || written.has(key));
      pollsOf.set(call, polls).set(event, polls);
      if (keepsKeys) consumers.set(process, new Map([...(positions ?? []), ...polls.map(positionAfter)]));
    } else if (f === 'assign') consumers.set(process, assigned(call, positions));
    // After :subscribe, the broker moves keys between consumers at any time.
    else if (f === 'subscribe') consumers.delete(process);
  };
  for (const event of events) if (event.process !== 'nemesis') atLineOf(event, file, () => follow(event));
  return pollsOf;
}

function assigned({ value, seeksToBeginning }: RawEvent, before: Positions | undefined): Positions {
  if (!Array.isArray(value)) throw new DialectMismatch(`a vector of keys, got ${excerptOfEdn(value)}`);
  return new Map(value.map(keyOf).map((key) => [key, seeksToBeginning ? 0 : before?.get(key)]));
}

/** Splits a poll by key, and moves the positions. */
function pollsIn(event: RawEvent, positions: Positions | undefined): readonly Poll[] {
  const found = stepOf(event, POLL)[1] ?? new Map();
  if (!(found instanceof Map)) throw new DialectMismatch(`a map from keys to records, got ${excerptOfEdn(found)}`);
  const byKey = new Map<string, readonly LogRecord[]>(Array.from(positions?.keys() ?? [], (key) => [key, []]));
  for (const [name, records] of found) {
    if (records !== null && !Array.isArray(records))
      throw new DialectMismatch(`a vector of [offset value], got ${excerptOfEdn(records)}`);
    byKey.set(keyOf(name), (records ?? []).map(recordOf));
  }
  return [...byKey].flatMap(([key, records]) => {
    const from = positions?.get(key) ?? records[0]?.[0];
    if (from === undefined) return [];
    if (positions?.has(key)) positions.set(...positionAfter({ key, from, records }));
    return [{ key, from, records }];
  });
}

const positionAfter = ({ key, from, records }: Poll): [key: string, offset: number] => [
  key,
  records.reduce((next, [offset]) => Math.max(next, Number(offset) + 1), Number(from)),
];
