/**
 * Reads the Kafka workload of Maelstrom and Jepsen, without transactions. `[[:send key value]]` completes with
 * `[[:send key [offset value]]]`, and `[[:poll]]` with `[[:poll {key [[offset value] ...]}]]`.
 *
 * A poll becomes one concurrent poll for each key. The file does not say at which offset it began, so this module
 * follows the position of each consumer: it is after the last record that the consumer got, as long as `:assign` keeps
 * the key. In a file without `:assign` and `:subscribe`, a consumer keeps each key from its first record on. Where the
 * position is not known, the poll begins at its first record. It has then skipped only the acknowledged records right
 * before that one which no consumer ever got. Jepsen calls those lost writes.
 *
 * An offset may be nil. It then comes from the other answers with the same value.
 */
import { countWhile } from '../../../harness/core/lists.ts';
import { canonical } from '../../values.ts';
import { type Element, type LogRecord, UNPLACED_SEND } from '../../vocabularies.ts';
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
  const offsets = new Offsets(events, file);
  const pollsOf = followConsumers(events, offsets, file);
  let next = firstFreeProcess(events);
  const processesOf = new Map<readonly Poll[], readonly number[]>();
  return events.flatMap((event): readonly RawEvent[] => {
    if (event.process === 'nemesis') return [event];
    if (OF_CONSUMERS.has(event.f)) return [];
    if (event.f === 'send') return [atLineOf(event, file, () => appendOf(event, offsets))];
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

/** A record as the file has it. */
type Sighting = readonly [offset: number | undefined, value: Element];

function sightingOf(record: Edn): Sighting {
  if (!Array.isArray(record) || record.length !== 2)
    throw new DialectMismatch(`[offset value], got ${excerptOfEdn(record)}`);
  return [record[0] === null ? undefined : wholeNumber(record[0], 'the offset'), element(record[1])];
}

/** A send that has no offset may also complete with its value alone. */
function sentBy(event: RawEvent): readonly [key: string, ...Sighting] {
  const [, name, sent] = stepOf(event, '[[:send key value]]');
  const isPair = event.type === 'ok' && Array.isArray(sent);
  return [keyOf(name), ...(isPair ? sightingOf(sent) : ([undefined, element(sent)] as const))];
}

function polledBy(event: RawEvent): readonly (readonly [key: string, records: readonly Sighting[]])[] {
  const found = stepOf(event, POLL)[1] ?? new Map();
  if (!(found instanceof Map)) throw new DialectMismatch(`a map from keys to records, got ${excerptOfEdn(found)}`);
  return Array.from(found, ([name, records]) => {
    if (records !== null && !Array.isArray(records))
      throw new DialectMismatch(`a vector of [offset value], got ${excerptOfEdn(records)}`);
    return [keyOf(name), (records ?? []).map(sightingOf)];
  });
}

/** What all answers of a file say about the offsets of its records. */
class Offsets {
  /** By key and value. `offset` is the first one that an answer names. */
  readonly #values = new Map<string, { sends: number; isPolled: boolean; offset: number | undefined }>();
  /** For each key, the offsets that some answer names, in ascending order. */
  readonly #records = new Map<string, { readonly offset: number; readonly value: Element }[]>();
  /** A poll without an answer may have moved a consumer. */
  #hasSilentPolls = false;

  constructor(events: readonly RawEvent[], file: string) {
    let open = 0;
    for (const event of events) {
      const { process, type, f } = event;
      if (process === 'nemesis') continue;
      if (f === 'poll') open += type === 'invoke' ? 1 : -1;
      atLineOf(event, file, () => this.#add(event));
    }
    this.#hasSilentPolls ||= open > 0;
    for (const records of this.#records.values()) records.sort((a, b) => Number(a.offset) - Number(b.offset));
  }

  of(key: string, value: Element) {
    return this.#values.getOrInsert(canonical([key, value]), { sends: 0, isPolled: false, offset: undefined });
  }

  /** Where a poll with this first offset began: at the lowest of the records right before it that nobody has polled. */
  startOf(key: string, first: number): number {
    const records = this.#hasSilentPolls ? [] : (this.#records.get(key) ?? []);
    let start = first;
    for (let at = countWhile(records, ({ offset }) => offset < first) - 1; at >= 0; at--) {
      const record = records[at];
      if (record === undefined || this.of(key, record.value).isPolled) break;
      start = record.offset;
    }
    return start;
  }

  #add(event: RawEvent): void {
    const { type, f } = event;
    if (f === 'send' && (type === 'invoke' || type === 'ok')) {
      const [key, ...sighting] = sentBy(event);
      this.#see(key, sighting).sends += Number(type === 'invoke');
    }
    if (f !== 'poll' || type === 'invoke') return;
    if (type !== 'ok' || stepOf(event, POLL).length === 1) this.#hasSilentPolls = true;
    else for (const [key, records] of polledBy(event)) for (const one of records) this.#see(key, one).isPolled = true;
  }

  #see(key: string, [offset, value]: Sighting) {
    const known = this.of(key, value);
    if (offset === undefined || offset === known.offset) return known;
    known.offset ??= offset;
    this.#records.getOrInsert(key, []).push({ offset, value });
    return known;
  }
}

function appendOf(event: RawEvent, offsets: Offsets): RawEvent {
  const append = { ...event, f: 'append', value: new Translated(null) };
  if (event.type === 'fail' || event.type === 'info') return append;
  const [key, given, value] = sentBy(event);
  if (event.type === 'invoke') return { ...append, value: new Translated({ key, value }) };
  const known = offsets.of(key, value);
  // Of several sends with one value, each may have made the record.
  const offset = given ?? (known.sends === 1 ? known.offset : undefined);
  if (offset !== undefined) return { ...append, value: new Translated({ key, value, offset }) };
  return { ...append, type: 'info', ...(!known.isPolled && { error: UNPLACED_SEND }) };
}

/** Returns what each successful poll found, by its invocation and by its completion. */
function followConsumers(
  events: readonly RawEvent[],
  offsets: Offsets,
  file: string,
): ReadonlyMap<RawEvent, readonly Poll[]> {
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
      const polls = pollsIn(event, positions, offsets).filter(
        ({ key, records }) => records.length > 0 || written.has(key),
      );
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
function pollsIn(event: RawEvent, positions: Positions | undefined, offsets: Offsets): readonly Poll[] {
  const byKey = new Map<string, readonly Sighting[]>(Array.from(positions?.keys() ?? [], (key) => [key, []]));
  for (const [key, sightings] of polledBy(event)) byKey.set(key, sightings);
  return [...byKey].flatMap(([key, sightings]) => {
    const records = sightings.flatMap(([given, value]): LogRecord[] => {
      const { offset, sends } = offsets.of(key, value);
      if (given === undefined && sends !== 1)
        throw new DialectMismatch(`an offset for ${excerptOfEdn(value)}, which was sent ${sends} times, got nil`);
      const found = given ?? offset;
      return found === undefined ? [] : [[found, value]];
    });
    const first = records[0]?.[0];
    const from = positions?.get(key) ?? (first === undefined ? undefined : offsets.startOf(key, first));
    // A poll whose records have no offsets has not found the end of the log.
    if (from === undefined || (first === undefined && sightings.length > 0)) return [];
    if (positions?.has(key)) positions.set(...positionAfter({ key, from, records }));
    return [{ key, from, records }];
  });
}

const positionAfter = ({ key, from, records }: Poll): [key: string, offset: number] => [
  key,
  records.reduce((next, [offset]) => Math.max(next, Number(offset) + 1), Number(from)),
];
