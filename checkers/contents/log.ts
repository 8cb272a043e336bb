/**
 * Checks the guarantees of a partitioned log such as Kafka (as in Jepsen's Kafka tests): an offset never holds two
 * values, acknowledged records are kept, polls skip no record, and offsets follow the order of appends in real time.
 * Offsets without a record are allowed, because transaction markers use offsets, too.
 *
 * An append of unknown outcome may appear at any later time or never. Once its record has been polled, it must stay.
 */
import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import type { Element, Key, LogOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { describeElements, describeOperation, scalarText } from '../models/texts.ts';
import {
  afterAll,
  at,
  failedValues,
  type Judgement,
  judgeKeys,
  LATER,
  ofKey,
  otherType,
  type Undecided,
  unknown,
  type Violation,
  violation,
} from './history.ts';

interface LogOffsetsOptions {
  /** Whether producers may retry, so that one append can be stored at several offsets. Default: false. */
  readonly duplicates?: boolean | undefined;
  /** Whether the test may end before the last records are polled. They are then not checked. Default: false. */
  readonly unread?: boolean | undefined;
}

type Append = Extract<Operation<LogOps>, { f: 'append' }>;
type Appended = Extract<Append, { outcome: 'ok' }>;
type Poll = Extract<Operation<LogOps>, { f: 'poll'; outcome: 'ok' }>;
type Wrong = Violation | Undecided | undefined;

export const logOffsets = ({ duplicates = false, unread = false }: LogOffsetsOptions = {}): Checker<LogOps> => ({
  name: 'log',
  summary: `Every ${unread ? 'polled' : 'acknowledged'} record stays at its offset, polls skip nothing, and offsets follow real time.`,
  async check(history) {
    const hasFailed = failedValues(history, (op) => (op.f === 'append' ? op.value : undefined));
    const verdict = judgeKeys<LogOps>(history, (operations, key) =>
      judge(
        partitionOf(operations, key, (value) => hasFailed(key, value)),
        { duplicates, unread },
      ),
    );
    if (verdict.valid !== true || verdict.evidence?.polled !== 0) return verdict;
    return { ...verdict, ...unknown('No poll returned a record, so nothing shows that the log keeps them.') };
  },
});

interface Partition {
  /** ` of partition 0`, for sentences. */
  readonly of: string;
  /** The first append of each value. */
  readonly appends: ReadonlyMap<Element, Append>;
  /** Values that several operations appended. */
  readonly repeated: ReadonlySet<Element>;
  /** In the order of their calls. */
  readonly acknowledged: readonly Appended[];
  readonly polls: readonly Poll[];
  hasFailed(value: Element): boolean;
}

/** A record that a client received, and the first operation that returned it. */
interface KnownRecord {
  readonly offset: number;
  readonly value: Element;
  readonly by: Appended | Poll;
}

function partitionOf(
  operations: readonly Operation<LogOps>[],
  key: Key | undefined,
  hasFailed: (value: Element) => boolean,
): Partition {
  const appends = new Map<Element, Append>();
  const repeated = new Set<Element>();
  const acknowledged: Appended[] = [];
  const polls: Poll[] = [];
  for (const operation of operations) {
    if (operation.f === 'append') {
      const { value } = operation.input;
      if (appends.has(value)) repeated.add(value);
      else appends.set(value, operation);
      if (operation.outcome === 'ok') acknowledged.push(operation);
    } else if (operation.outcome === 'ok') polls.push(operation);
  }
  return { of: ofKey('partition', key), appends, repeated, acknowledged, polls, hasFailed };
}

function judge(partition: Partition, { duplicates = false, unread = false }: LogOffsetsOptions): Judgement {
  const { acknowledged, polls, of } = partition;
  const counts = {
    acknowledged: acknowledged.length,
    polls: polls.length,
    polled: polls.reduce((sum, { output }) => sum + output.records.length, 0),
  };
  const known = new Map<number, KnownRecord>();
  const verdict =
    untypedOffset(partition) ??
    misplacedRecord(partition, known, duplicates) ??
    unorderedOffsets(partition) ??
    lostRecord(partition, known, unread) ??
    (acknowledged.length === 0 ? unknown(`No append${of} was acknowledged, so no record can be lost.`) : undefined);
  return { verdict, counts };
}

/** Offsets must be numbers, because texts compare in another order: "10" before "9". */
function untypedOffset({ acknowledged, polls }: Partition): Undecided | undefined {
  const isNumber = (offset: number): boolean => typeof offset === 'number' || typeof offset === 'bigint';
  const wrong =
    acknowledged.some(({ output }) => !isNumber(output.offset)) ||
    polls.some(({ output }) => output.records.some(([offset]) => !isNumber(offset)));
  return wrong
    ? unknown('The client returned an offset that is not a number, but offsets must be numbers.')
    : undefined;
}

/**
 * Reads all answers in the order of their returns, and collects the records in `known`. Finds two values at one offset,
 * one value at two offsets, records that were never appended, and polls that are out of order.
 */
function misplacedRecord(partition: Partition, known: Map<number, KnownRecord>, duplicates: boolean): Wrong {
  const offsets = new Map<Element, KnownRecord>();
  const add = (record: KnownRecord): Wrong => {
    const { offset, value, by } = record;
    const other = known.get(offset);
    if (other !== undefined && other.value !== value) {
      return otherType(value, (one) => one === other.value) ?? conflicting(partition, other, record);
    }
    if (other === undefined) known.set(offset, record);
    const copy = offsets.get(value);
    if (copy === undefined) offsets.set(value, record);
    if (copy === undefined || copy.offset === offset) return undefined;
    if (duplicates || partition.repeated.has(value)) return undefined;
    const because = `Value ${scalarText(value)}${partition.of} is in the log twice, at offsets ${copy.offset} and ${offset}, but was appended once.`;
    return violation(because, describeLogOperation, copy.by, by);
  };
  for (const by of [...partition.acknowledged, ...partition.polls].sort((a, b) => a.return - b.return)) {
    if (by.f === 'append') {
      const wrong = add({ offset: by.output.offset, value: by.input.value, by });
      if (wrong !== undefined) return wrong;
      continue;
    }
    let previous = by.input.from - 1;
    for (const [offset, value] of by.output.records) {
      const wrong =
        disorderIn(partition, by, previous, offset) ?? inventedBy(partition, by, value) ?? add({ offset, value, by });
      if (wrong !== undefined) return wrong;
      previous = offset;
    }
  }
  return undefined;
}

function conflicting({ of }: Partition, one: KnownRecord, other: KnownRecord): Violation {
  const describe = ({ value, by }: KnownRecord): string =>
    `${scalarText(value)} (${by.f === 'append' ? 'acknowledged to' : 'polled by'} client ${by.process} at ${at(by.returnTime)})`;
  const because = `Offset ${one.offset}${of} held two values: ${describe(one)} and ${describe(other)}.`;
  return violation(because, describeLogOperation, one.by, other.by);
}

function disorderIn({ of }: Partition, poll: Poll, previous: number, offset: number): Violation | undefined {
  if (offset > previous) return undefined;
  const { from } = poll.input;
  const where = previous < from ? `a poll from offset ${from}` : `one poll after offset ${previous}`;
  const because = `Client ${poll.process} got offset ${offset}${of} in ${where}, at ${at(poll.returnTime)}.`;
  return violation(because, describeLogOperation, poll);
}

function inventedBy(partition: Partition, poll: Poll, value: Element): Wrong {
  const append = partition.appends.get(value);
  if (append !== undefined && !precedes(poll, append)) return undefined;
  const got = `Client ${poll.process} polled ${scalarText(value)}${partition.of} at ${at(poll.returnTime)}`;
  if (append !== undefined) return violation(`${got}, before anybody appended it.`, describeLogOperation, poll, append);
  if (partition.hasFailed(value)) {
    return violation(`${got}, although its append had failed.`, describeLogOperation, poll);
  }
  return (
    otherType(value, (other) => partition.appends.has(other)) ??
    violation(`${got}, which nobody ever appended.`, describeLogOperation, poll)
  );
}

/** Compares each append with the greatest offset that was acknowledged before it began. */
function unorderedOffsets({ acknowledged, of }: Partition): Violation | undefined {
  const byReturn = [...acknowledged].sort((a, b) => a.return - b.return);
  const lastOfProcess = new Map<number, Appended>();
  let next = 0;
  let greatest: Appended | undefined;
  for (const append of acknowledged) {
    for (let before = byReturn[next]; before && before.return < append.call; before = byReturn[++next]) {
      if (greatest === undefined || before.output.offset > greatest.output.offset) greatest = before;
    }
    const own = lastOfProcess.get(append.process);
    lastOfProcess.set(append.process, append);
    const ahead = [greatest, own].find((other) => other !== undefined && other.output.offset > append.output.offset);
    if (ahead === undefined) continue;
    const because =
      `${scalarText(append.input.value)}${of} got offset ${append.output.offset}, although it was appended after ` +
      `${scalarText(ahead.input.value)} had been acknowledged at offset ${ahead.output.offset}, at ${at(ahead.returnTime)}.`;
    return violation(because, describeLogOperation, ahead, append);
  }
  return undefined;
}

/** Finds a record that a poll skipped, or that is missing at the end of the log. */
function lostRecord(partition: Partition, known: ReadonlyMap<number, KnownRecord>, mayBeUnread: boolean): Wrong {
  const { polls, of } = partition;
  const records = [...known.values()].sort((a, b) => a.offset - b.offset);
  for (const poll of polls) {
    const skipped = skippedBy(poll, records);
    if (skipped === undefined) continue;
    const because = `Client ${poll.process}'s poll from offset ${poll.input.from}${of} skipped offset ${skipped.offset} at ${at(poll.returnTime)}: ${holds(skipped)}.`;
    return violation(because, describeLogOperation, skipped.by, poll);
  }
  return mayBeUnread ? undefined : truncatedRecord(partition, records);
}

/** Finds a record at or after the end of the log, as polls found it after the last acknowledged append. */
function truncatedRecord({ polls, acknowledged, of }: Partition, records: readonly KnownRecord[]): Wrong {
  const offsetsIn = (some: readonly Poll[]): Set<number> =>
    new Set(some.flatMap(({ output }) => output.records.map(([offset]) => offset)));
  const final = polls.filter(afterAll<LogOps>(acknowledged));
  const [polled, seen] = [offsetsIn(polls), offsetsIn(final)];
  let last = Number.NEGATIVE_INFINITY;
  for (const offset of seen) if (offset > last) last = offset;
  // An empty answer before the last record is not the end: some systems return nothing when they are slow.
  const end = final
    .filter(({ input, output }) => output.records.length === 0 && input.from > last)
    .sort((a, b) => a.input.from - b.input.from || b.call - a.call)[0];
  let unread: KnownRecord | undefined;
  for (const record of records) {
    if (end === undefined || record.offset < end.input.from) {
      if (!polled.has(record.offset)) unread ??= record;
      continue;
    }
    if (!precedes(record.by, end)) continue;
    const because = `Offset ${record.offset}${of} is lost: ${holds(record)}, but client ${end.process}'s poll from offset ${end.input.from} found the end of the log there at ${at(end.returnTime)}. ${LATER}`;
    return violation(because, describeLogOperation, record.by, end);
  }
  if (unread === undefined) return undefined;
  return unknown(
    `The log${of} was not read to its end: nobody polled offset ${unread.offset}, which was acknowledged. ` +
      'Give the clients more time (--recovery).',
  );
}

const holds = ({ value, by }: KnownRecord): string =>
  `it holds ${scalarText(value)}, which was ${by.f === 'append' ? 'acknowledged to' : 'polled by'} client ${by.process} at ${at(by.returnTime)}`;

/** The first record in the range of a poll that it did not return. `records` are in the order of their offsets. */
function skippedBy({ input, output }: Poll, records: readonly KnownRecord[]): KnownRecord | undefined {
  let index = firstFrom(input.from, records);
  for (const [offset] of output.records) {
    const record = records[index];
    if (record !== undefined && record.offset < offset) return record;
    index++;
  }
  return undefined;
}

/** Index of the first record with at least this offset. */
function firstFrom(offset: number, records: readonly KnownRecord[]): number {
  let [low, high] = [0, records.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const record = records[middle];
    if (record !== undefined && record.offset < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

function describeLogOperation(operation: Operation<LogOps>): string {
  if (operation.f === 'append') {
    const offset = operation.outcome === 'ok' ? `offset ${operation.output.offset}` : '';
    return describeOperation(operation, scalarText(operation.input.value), offset);
  }
  const records = operation.outcome === 'ok' ? operation.output.records : [];
  const found = records.map(([offset, value]) => `${offset}:${scalarText(value)}`);
  return describeOperation(operation, `from ${operation.input.from}`, describeElements(found));
}
