/**
 * Checks the guarantees of a partitioned log such as Kafka (as in Jepsen's Kafka tests): an offset never holds two
 * values, acknowledged records are kept, polls skip no record, and offsets follow the order of appends in real time.
 * Offsets without a record are allowed, because transaction markers use offsets, too.
 *
 * An append of unknown outcome may appear at any later time or never. Once its record has been polled, it must stay.
 */

import type { Json } from '../../harness/core/json.ts';
import { addTo, countWhile } from '../../harness/core/lists.ts';
import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import { type Element, type Key, type LogOps, UNPLACED_SEND } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { greatestBefore } from '../greatest-before.ts';
import { stateOfKey } from '../models/beginnings.ts';
import { exactSum } from '../models/counter.ts';
import { describeElements, describeOperation, scalarText } from '../models/texts.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { affecting, idsOf, returned, withAdvice } from '../violation.ts';
import {
  afterAll,
  failedValues,
  finalPhaseOf,
  type InFinalPhase,
  type Judgement,
  judgeKeys,
  LATER,
  MORE_TIME,
  ofKey,
  otherType,
  type Undecided,
  type Violation,
  violation,
} from './history.ts';

interface LogOffsetsOptions {
  /** Whether producers may retry, so that one append can be stored at several offsets. Default: false. */
  readonly duplicates?: boolean | undefined;
  /** Whether the test may end before the last records are polled. They are then not checked. Default: false. */
  readonly unread?: boolean | undefined;
  /** The offset below which the log had records before the history began, or an object with that of each key. Default: none. */
  readonly initial?: Json | undefined;
}

/** What `judgePartition` takes in addition. */
interface PartitionRules extends LogOffsetsOptions {
  /** Whether offsets must follow only the order of each client, and not real time. */
  readonly perClient?: boolean;
  /** The polls that must find the end of the log. Default: all after the last acknowledged append. */
  isFinal?(poll: Poll): boolean;
  readonly inFinalPhase?: InFinalPhase;
}

type Append = Extract<Operation<LogOps>, { f: 'append' }>;
type Appended = Extract<Append, { outcome: 'ok' }>;
export type Poll = Extract<Operation<LogOps>, { f: 'poll'; outcome: 'ok' }>;
type Wrong = Violation | Undecided | undefined;

/** Creates the checker `log`, for records and their offsets in a log such as Kafka's. */
export const logOffsets = ({
  duplicates = false,
  unread = false,
  initial,
}: LogOffsetsOptions = {}): Checker<LogOps> => ({
  name: 'log',
  summary: `Every ${unread ? 'polled' : 'acknowledged'} record stays at its offset, polls skip nothing, and offsets follow real time.`,
  check: inEachOrder(async (history) => {
    const hasFailed = failedValues(history, (op) => (op.f === 'append' ? op.value : undefined));
    const inFinalPhase = finalPhaseOf(history);
    const verdict = judgeKeys<LogOps>(history, (operations, key) =>
      judgePartition(
        partitionOf(operations, key, (value) => hasFailed(key, value), stateOfKey(initial, key) as number | undefined),
        { duplicates, unread, inFinalPhase },
      ),
    );
    if (verdict.valid !== true || verdict.evidence?.polled !== 0) return verdict;
    return { ...verdict, ...nothingToJudge('No poll returned a record, so nothing shows that the log keeps them.') };
  }),
});

interface Partition {
  /** ` of partition 0`, for sentences. */
  readonly of: string;
  /** The records below this offset were appended before the history began. */
  readonly start: number;
  /** The appends of each value. */
  readonly appends: ReadonlyMap<Element, readonly Append[]>;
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

export function partitionOf(
  operations: readonly Operation<LogOps>[],
  key: Key | undefined,
  hasFailed: (value: Element) => boolean,
  start = Number.NEGATIVE_INFINITY,
): Partition {
  const appends = new Map<Element, Append[]>();
  const acknowledged: Appended[] = [];
  const polls: Poll[] = [];
  for (const operation of operations) {
    if (operation.f === 'append') {
      const { value } = operation.input;
      addTo(appends, value, operation);
      if (operation.outcome === 'ok') acknowledged.push(operation);
    } else if (operation.outcome === 'ok') polls.push(operation);
  }
  return { of: ofKey('partition', key), start, appends, acknowledged, polls, hasFailed };
}

export function judgePartition(partition: Partition, rules: PartitionRules): Judgement {
  const { duplicates = false, unread = false, perClient = false, inFinalPhase = () => true } = rules;
  const { acknowledged, polls, of } = partition;
  const counts = {
    acknowledged: acknowledged.length,
    polls: polls.length,
    polled: polls.reduce((sum, { output }) => sum + output.records.length, 0),
  };
  const known = new Map<number, KnownRecord>();
  const last = lastRecords(partition);
  const knownBefore = greatestBefore(last, ({ by }) => by, offsetOf);
  // An operation that never returns precedes only those of its own client.
  const ahead = perClient
    ? greatestBefore(last, ({ by }) => ({ ...by, return: Number.MAX_SAFE_INTEGER }), offsetOf)
    : knownBefore;
  const final = polls.filter(rules.isFinal ?? afterAll<LogOps>(acknowledged)).filter(inFinalPhase);
  const verdict =
    untypedOffset(partition) ??
    appendedBelowStart(partition) ??
    misplacedRecord(partition, known, duplicates) ??
    unorderedOffsets(partition, ahead) ??
    recordWithoutAppend(partition, known, ahead, duplicates) ??
    lostRecord(partition, known, knownBefore, unread ? undefined : final) ??
    (unread ? undefined : unplacedRecord(partition)) ??
    (acknowledged.length === 0
      ? nothingToJudge(`No append${of} was acknowledged, so no record can be lost.`)
      : undefined);
  return { verdict: verdict?.valid === false ? withAffected(verdict, partition) : verdict, counts };
}

/** The checks stop at the first wrong record. This lists the appends of all that were replaced or repeated. */
function withAffected(verdict: Violation, { acknowledged, appends, polls }: Partition): Violation {
  const { kind } = verdict.finding;
  if (kind !== 'offset-reused' && kind !== 'duplicate-element') return verdict;
  const last = new Map<number, KnownRecord>();
  const offsets = new Map<Element, Set<number>>();
  for (const by of [...acknowledged, ...polls].sort((a, b) => a.call - b.call)) {
    for (const [offset, value] of by.f === 'poll' ? by.output.records : [[by.output.offset, by.input.value] as const]) {
      last.set(offset, { offset, value, by });
      offsets.set(value, (offsets.get(value) ?? new Set<number>()).add(offset));
    }
  }
  const placesOf = ({ input }: Appended): number => offsets.get(input.value)?.size ?? 0;
  if (kind === 'duplicate-element') {
    const repeated = acknowledged.filter((one) => placesOf(one) > 1 && appends.get(one.input.value)?.length === 1);
    return affecting(verdict, 'repeated', idsOf(repeated));
  }
  const replaced = acknowledged.filter((one) => {
    const now = last.get(one.output.offset);
    // Of two appends with one offset, only a poll shows which one the log has kept.
    return now?.by.f === 'poll' && now.value !== one.input.value && precedes(one, now.by) && placesOf(one) === 1;
  });
  return affecting(verdict, 'lost', idsOf(replaced));
}

/** The record with the greatest offset that a client had received when an operation began. */
type KnownBefore = (operation: Append | Poll) => KnownRecord | undefined;

const offsetOf = ({ offset }: KnownRecord): number => offset;

/** A log can have both numbers and bigints as offsets, and those cannot be subtracted. */
export const compareOffsets = (a: number, b: number): number => Number(a > b) - Number(a < b);

/** The last record of each answer. */
const lastRecords = ({ acknowledged, polls }: Partition): readonly KnownRecord[] => [
  ...acknowledged.map((by) => ({ offset: by.output.offset, value: by.input.value, by })),
  ...polls.flatMap((by) => by.output.records.slice(-1).map(([offset, value]) => ({ offset, value, by }))),
];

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

function appendedBelowStart({ acknowledged, start, of }: Partition): Violation | undefined {
  const append = acknowledged.find(({ output }) => output.offset < start);
  if (append === undefined) return undefined;
  const because = `${scalarText(append.input.value)}${of} got offset ${append.output.offset}, although the log had begun with the offsets below ${start}.`;
  return violation('offset-reused', because, describeLogOperation, append);
}

/** Without its offset, no poll can be blamed for missing a record. */
function unplacedRecord({ appends, of }: Partition): Undecided | undefined {
  const isUnplaced = (one: Append): boolean => one.outcome === 'info' && one.error === UNPLACED_SEND;
  const [value] = appends.entries().find(([, all]) => all.some(isUnplaced)) ?? [];
  if (value === undefined) return undefined;
  return unknown(
    `Value ${scalarText(value)}${of} may be lost: it was acknowledged without an offset, and nobody polled it.`,
  );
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
    if (offset < partition.start) return undefined;
    const copy = offsets.get(value);
    if (copy === undefined) offsets.set(value, record);
    if (copy === undefined || copy.offset === offset) return undefined;
    if (duplicates || partition.appends.get(value)?.length !== 1) return undefined;
    const because = `Value ${scalarText(value)}${partition.of} is in the log twice, at offsets ${copy.offset} and ${offset}, but was appended once.`;
    return violation('duplicate-element', because, describeLogOperation, copy.by, by);
  };
  for (const by of [...partition.acknowledged, ...partition.polls].sort((a, b) => a.return - b.return)) {
    if (by.f === 'append') {
      const wrong = add({ offset: by.output.offset, value: by.input.value, by });
      if (wrong !== undefined) return wrong;
      continue;
    }
    let previous = exactSum(by.input.from, -1);
    for (const [offset, value] of by.output.records) {
      const wrong =
        disorderIn(partition, by, previous, offset) ??
        (offset < partition.start ? undefined : inventedBy(partition, by, value)) ??
        add({ offset, value, by });
      if (wrong !== undefined) return wrong;
      previous = offset;
    }
  }
  return undefined;
}

function conflicting({ of }: Partition, one: KnownRecord, other: KnownRecord): Violation {
  const describe = ({ value, by }: KnownRecord): string =>
    `${scalarText(value)} (${by.f === 'append' ? 'acknowledged to' : 'polled by'} client ${by.process} at ${returned(by)})`;
  const because = `Offset ${one.offset}${of} held two values: ${describe(one)} and ${describe(other)}.`;
  return violation('offset-reused', because, describeLogOperation, one.by, other.by);
}

function disorderIn({ of }: Partition, poll: Poll, previous: number, offset: number): Violation | undefined {
  if (offset > previous) return undefined;
  const { from } = poll.input;
  const where = previous < from ? `a poll from offset ${from}` : `one poll after offset ${previous}`;
  const because = `Client ${poll.process} got offset ${offset}${of} in ${where}, at ${returned(poll)}.`;
  return violation('out-of-order', because, describeLogOperation, poll);
}

function inventedBy(partition: Partition, poll: Poll, value: Element): Wrong {
  const appends = partition.appends.get(value) ?? [];
  if (appends.some((one) => !precedes(poll, one))) return undefined;
  const [append] = appends;
  const got = `Client ${poll.process} polled ${scalarText(value)}${partition.of} at ${returned(poll)}`;
  if (append !== undefined)
    return violation('future-read', `${got}, before anybody appended it.`, describeLogOperation, append, poll);
  if (partition.hasFailed(value)) {
    return violation('unwritten-value', `${got}, although its append had failed.`, describeLogOperation, poll);
  }
  return (
    otherType(value, (other) => partition.appends.has(other)) ??
    violation('unwritten-value', `${got}, which nobody ever appended.`, describeLogOperation, poll)
  );
}

/** Compares each acknowledged append with the other ones, and with the greatest offset that was known before it began. */
function unorderedOffsets({ acknowledged, of }: Partition, knownBefore: KnownBefore): Violation | undefined {
  const appendAt = new Map<number, Appended>();
  for (const append of acknowledged) {
    const { offset } = append.output;
    const value = scalarText(append.input.value);
    const other = appendAt.get(offset);
    appendAt.set(offset, append);
    if (other !== undefined) {
      const because = `Two appends of ${value}${of} got the same offset ${offset}, at ${returned(other)} and at ${returned(append)}, so one record is lost.`;
      return violation('offset-reused', because, describeLogOperation, other, append);
    }
    const ahead = knownBefore(append);
    if (ahead === undefined || ahead.offset < offset) continue;
    return violation(
      'out-of-order',
      appendedLate(`${value}${of}`, offset, ahead),
      describeLogOperation,
      ahead.by,
      append,
    );
  }
  return undefined;
}

const appendedLate = (what: string, offset: number, ahead: KnownRecord): string =>
  `${what} got offset ${offset}, although it was appended after ${scalarText(ahead.value)} had been ` +
  `${ahead.by.f === 'append' ? 'acknowledged' : 'polled'} at offset ${ahead.offset}, at ${returned(ahead.by)}.`;

/**
 * A record at an offset that no append returned needs an append of unknown outcome for itself, or any append if producers
 * retry. That append must have begun before anybody knew of a later offset. The lowest record of a value gets the
 * earliest append, which is best for the others.
 */
function recordWithoutAppend(
  { acknowledged, appends, of, start }: Partition,
  known: ReadonlyMap<number, KnownRecord>,
  knownBefore: KnownBefore,
  duplicates: boolean,
): Violation | undefined {
  const returned = new Set(acknowledged.map(({ output }) => output.offset));
  const byValue = new Map<Element, KnownRecord[]>();
  for (const record of byOffset(known).filter(({ offset }) => offset >= start && !returned.has(offset)))
    addTo(byValue, record.value, record);
  for (const [value, records] of byValue) {
    const all = appends.get(value) ?? [];
    const free = all
      .filter(({ outcome }) => duplicates || outcome === 'info')
      .map((append) => ({ append, ahead: knownBefore(append) }))
      .sort((a, b) => Number(a.ahead?.offset ?? -Number.MAX_VALUE) - Number(b.ahead?.offset ?? -Number.MAX_VALUE));
    for (const [i, { offset }] of records.entries()) {
      const used = duplicates ? 0 : i;
      const next = free[used];
      if (next !== undefined && (next.ahead === undefined || next.ahead.offset < offset)) continue;
      const what = `${scalarText(value)}${of}`;
      const because =
        next?.ahead === undefined
          ? `Value ${what} is in the log more often than the ${all.length} times that it was appended: offset ${offset} is one too many.`
          : appendedLate(what, offset, next.ahead);
      const polls = records.slice(i - used, i + 1).map(({ by }) => by);
      return violation(
        next?.ahead === undefined ? 'duplicate-element' : 'out-of-order',
        because,
        describeLogOperation,
        ...all,
        ...free.slice(used).map(({ ahead }) => ahead?.by),
        ...polls,
      );
    }
  }
  return undefined;
}

const byOffset = (known: ReadonlyMap<number, KnownRecord>): readonly KnownRecord[] =>
  [...known.values()].sort((a, b) => compareOffsets(a.offset, b.offset));

/** Finds a record that a poll skipped, or that the `final` polls miss at the end of the log. */
function lostRecord(
  partition: Partition,
  known: ReadonlyMap<number, KnownRecord>,
  knownBefore: KnownBefore,
  final: readonly Poll[] | undefined,
): Wrong {
  const { polls, of } = partition;
  const records = byOffset(known);
  for (const poll of polls) {
    const skipped = skippedBy(poll, records);
    if (skipped === undefined) continue;
    const because = `Client ${poll.process}'s poll from offset ${poll.input.from}${of} skipped offset ${skipped.offset} at ${returned(poll)}: ${holds(skipped)}.`;
    const wrong = polls.filter((one) => skippedBy(one, records) !== undefined);
    return affecting(
      violation('skipped-offset', because, describeLogOperation, skipped.by, poll),
      'wrong',
      idsOf(wrong),
    );
  }
  return final && truncatedRecord(partition, records, knownBefore, final);
}

/** Finds a record at or after the end of the log, as polls found it after the last acknowledged append. */
function truncatedRecord(
  { acknowledged, polls, of }: Partition,
  records: readonly KnownRecord[],
  knownBefore: KnownBefore,
  final: readonly Poll[],
): Wrong {
  const offsetsIn = (some: readonly Poll[]): Set<number> =>
    new Set(some.flatMap(({ output }) => output.records.map(([offset]) => offset)));
  const [polled, seen] = [offsetsIn(polls), offsetsIn(final)];
  let last = Number.NEGATIVE_INFINITY;
  for (const offset of seen) if (offset > last) last = offset;
  // An empty answer before the last record is not the end: some systems return nothing when they are slow.
  const ends = final
    .filter(({ input, output }) => output.records.length === 0 && input.from > last)
    .sort((a, b) => compareOffsets(a.input.from, b.input.from) || b.call - a.call);
  for (const end of ends) {
    const greatest = knownBefore(end);
    if (greatest === undefined || greatest.offset < end.input.from) continue;
    const record = records.find(({ offset, by }) => offset >= end.input.from && precedes(by, end)) ?? greatest;
    const because = `Offset ${record.offset}${of} is lost: ${holds(record)}, but client ${end.process}'s poll from offset ${end.input.from} found the end of the log there at ${returned(end)}.`;
    const lost = acknowledged.filter((one) => one.output.offset >= end.input.from && precedes(one, end));
    const verdict = violation('lost-element', because, describeLogOperation, record.by, end);
    const lackedBy = idsOf(ends.filter(({ input }) => input.from === end.input.from));
    const found = affecting(verdict, 'lost', idsOf(lost), { lackedBy });
    // A record that was polled and has vanished is not on its way.
    return [...polled].some((offset) => offset >= end.input.from) ? found : withAdvice(found, LATER);
  }
  const unread = records.find(({ offset }) => !polled.has(offset));
  if (unread === undefined) return undefined;
  const isGap = polled.values().some((offset) => offset > unread.offset);
  const what = isGap ? 'was read with a gap, and no poll is known to have begun in it' : 'was not read to its end';
  const because = `The log${of} ${what}: nobody polled offset ${unread.offset}, which was acknowledged.`;
  return withAdvice(unknown(because), MORE_TIME);
}

const holds = ({ value, by }: KnownRecord): string =>
  `it holds ${scalarText(value)}, which was ${by.f === 'append' ? 'acknowledged to' : 'polled by'} client ${by.process} at ${returned(by)}`;

/** The first record in the range of a poll that it did not return. `records` are in the order of their offsets. */
function skippedBy({ input, output }: Poll, records: readonly KnownRecord[]): KnownRecord | undefined {
  let index = countWhile(records, ({ offset }) => offset < input.from);
  for (const [offset] of output.records) {
    const record = records[index];
    if (record !== undefined && record.offset < offset) return record;
    index++;
  }
  return undefined;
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
