/**
 * Checkers for replicated stores that are not linearizable by design: acknowledged writes are kept, replicas converge,
 * the last write wins, and siblings are complete. They compare the writes of the clients with the versions that each
 * replica returns at the end of the run (operation `replicas`). `initial` has the values with which each key began.
 */

import { type Json, stringifyJson } from '../harness/core/json.ts';
import { nsToSeconds } from '../harness/core/time.ts';
import type { Op, Operation } from '../histories/op.ts';
import { operationsOf, precedes } from '../histories/operations.ts';
import type {
  Context,
  Key,
  QuorumOps,
  RegisterValue,
  ReplicaState,
  Stamp,
  Stamped,
} from '../histories/vocabularies.ts';
import type { Checker } from './checker.ts';
import { inEachOrder } from './event-orders.ts';
import type { Kind } from './kinds.ts';
import { elementsOfKey } from './models/beginnings.ts';
import { valueText } from './models/texts.ts';
import { healedAt } from './nemesis.ts';
import { nothingToJudge } from './unknown.ts';
import { affecting, invalid, shownAs, type Timed, together, type Violation } from './violation.ts';

/** The newest acknowledged version of each key, or a newer one, is on at least one replica at the end. */
export const acknowledgedWrites: Checker<VersionedOps> = acknowledgedWritesFrom();

export function acknowledgedWritesFrom(initial?: Json): Checker<VersionedOps> {
  return {
    name: 'acknowledged-writes',
    summary: 'No acknowledged write is lost, and removed keys stay removed.',
    check: inEachOrder(async (history) => {
      const keys = keyHistories(history, initial).filter(({ final }) => final !== undefined);
      const acknowledged = keys.flatMap(({ writes }) => writes.filter((write) => write.acknowledged)).length;
      if (keys.length === 0) return nothingToJudge(REPLICAS_NOT_READ);
      const evidence = { keys: keys.length, acknowledged };
      const wrong = together(keys.flatMap((key) => judge(key) ?? []));
      if (wrong !== undefined) return { ...wrong, evidence };
      if (acknowledged === 0) return nothingToJudge('No write was acknowledged, so none can be lost.');
      return { valid: true, evidence };
    }),
  };
}

function judge(history: KeyHistory): Violation | undefined {
  const { key, first, writes, final } = history;
  if (final === undefined) return undefined;
  const newest = newestOf(final);
  const wrong = (kind: Kind, because: string, write?: Write): Violation => ({
    ...violation(kind, because, history, write),
    witness: { key, ...(write && { write: asJson(write) }), states: final.states },
  });
  const held = final.states.flatMap(({ found }) => found.map(({ value }) => value));
  const unwritten = held.find(
    (one) => one !== null && !first.includes(one) && !writes.some(({ value }) => value === one),
  );
  if (unwritten !== undefined)
    return wrong('unwritten-value', `The replicas of key ${key} hold ${valueText(unwritten)}, which nobody wrote.`);
  const last = lastOf(writes);
  const lastStamp = last?.stamp;
  if (last === undefined || lastStamp === undefined) return undefined;
  if (newest === undefined) {
    // Tombstones are deleted some time after a removal, even if the removal was not acknowledged.
    const mayBeGone = writes.some(
      ({ value, stamp }) => value === null && (stamp === undefined || compareStamps(stamp, lastStamp) >= 0),
    );
    return mayBeGone
      ? undefined
      : wrong('lost-write', `An acknowledged write is lost: no replica has ${describeWrite(last)}.`, last);
  }
  if (compareStamps(newest.stamp, lastStamp) >= 0) return undefined;
  const older = `the older ${newest.value === null ? 'removal' : valueText(newest.value)} (version ${describeStamp(newest.stamp)})`;
  return last.value === null
    ? wrong(
        'deleted-key-came-back',
        `A removed key came back: ${describeWrite(last)} was acknowledged, but the replicas hold ${older}.`,
        last,
      )
    : wrong(
        'lost-write',
        `An acknowledged write is lost: ${describeWrite(last)} was acknowledged, but the replicas hold ${older}.`,
        last,
      );
}

/** The newest version on any replica. */
function newestOf({ states }: FinalState): Stamped | undefined {
  return states
    .flatMap(({ found }) => found)
    .toSorted((a, b) => compareStamps(a.stamp, b.stamp))
    .at(-1);
}

/** The acknowledged write with the greatest version. */
function lastOf(writes: readonly Write[]): Write | undefined {
  let last: Write | undefined;
  for (const write of writes) {
    if (!write.acknowledged || write.stamp === undefined) continue;
    if (last?.stamp === undefined || compareStamps(write.stamp, last.stamp) > 0) last = write;
  }
  return last;
}

const asJson = ({ op, process, value, stamp }: Write): Json => ({ op, process, value, stamp });

/**
 * Convergence: after all faults are healed and all writes have ended, the replicas of a key become equal (Vogels 2009,
 * "Eventually Consistent"). Compares what the replicas answered after the quiet time of the workload.
 */
export const convergence: Checker<VersionedOps> = convergenceFrom();

export function convergenceFrom(initial?: Json): Checker<VersionedOps> {
  return {
    name: 'convergence',
    summary: 'After healing and a quiet time, all replicas of a key are equal.',
    check: inEachOrder(async (history) => {
      const invented = inventedIn(history, initial);
      if (invented !== undefined) return invented;
      const keys = keyHistories(history, initial).flatMap(({ final, ...rest }) =>
        final?.isQuiet ? [{ ...rest, final }] : [],
      );
      if (keys.length === 0) return nothingToJudge(REPLICAS_NOT_READ);
      const quietSeconds = Math.min(...keys.map(({ final }) => nsToSeconds(final.quietNs)));
      const evidence = { keys: keys.length, replicas: keys[0]?.final.states.length, quietSeconds };
      const diverged = keys.find(({ final: { states } }) => new Set(states.map(livingVersions)).size > 1);
      if (diverged === undefined) return { valid: true, evidence };
      const { key, final } = diverged;
      const because =
        `The replicas of key ${key} still differ ${nsToSeconds(final.quietNs).toFixed(1)} s after the last write to it: ` +
        `${final.states.map(describeReplica).join(', ')}.`;
      return { ...violation('replicas-differ', because, diverged), witness: witnessOf(diverged), evidence };
    }),
  };
}

/** A `get` may be stale, but it can only find what a client has put. */
function inventedIn(history: readonly Op<VersionedOps>[], initial: Json | undefined): Violation | undefined {
  const operations = operationsOf(history);
  const put = new Set(
    operations.flatMap((one) => (one.f === 'put' ? stringifyJson([one.input.key, one.input.value]) : [])),
  );
  for (const get of operations) {
    if (get.f !== 'get' || get.outcome !== 'ok') continue;
    const { key } = get.input;
    const first = elementsOfKey(initial, key);
    const wrong = get.output.found.find(
      ({ value }) => value !== null && !first.includes(value) && !put.has(stringifyJson([key, value])),
    );
    if (wrong === undefined) continue;
    const because = `Client ${get.process} got ${valueText(wrong.value)} from key ${key}, which nobody wrote, or whose write had failed.`;
    const operation = shownAs(get, 'culprit', `get ${key} -> ${valueText(wrong.value)}`);
    const verdict = invalid('unwritten-value', because, { operations: [operation], facts: { key } });
    return { ...verdict, witness: { key, op: get.id } };
  }
  return undefined;
}

function witnessOf({ key, final }: Pick<KeyHistory, 'key'> & { readonly final: FinalState }): Json {
  return { key, op: final.read.id, states: final.states };
}

/**
 * A text that is equal for replicas with equal versions. It ignores tombstones, because one replica may have deleted a
 * tombstone earlier than another.
 */
function livingVersions({ found }: ReplicaState): string {
  const living = found.filter(({ value }) => value !== null);
  return [...new Set(living.map(({ value, stamp }) => stringifyJson([...stamp, value])))].sort().join();
}

const describeReplica = (state: ReplicaState): string => `${state.node} ${heldBy(state)}`;

function heldBy({ found }: ReplicaState): string {
  const values = found.map(
    ({ value, stamp }) => `${value === null ? 'removed' : valueText(value)} (${describeStamp(stamp)})`,
  );
  return `has ${values.join(' and ') || 'nothing'}`;
}

/** The finding shows the write that is lost, the writes whose values the replicas hold, and the answer of each replica. */
function violation(
  kind: Kind,
  because: string,
  { key, writes, final }: Omit<KeyHistory, 'first'>,
  lost?: Write,
): Violation {
  const states = final?.states ?? [];
  const held = new Set(states.flatMap(({ found }) => found.map(({ value }) => value)));
  const shown = writes.filter((write) => write === lost || (write.value !== null && held.has(write.value)));
  const textOf = ({ value, stamp }: Write): string =>
    `${value === null ? 'remove' : `put ${valueText(value)}`} -> ${stamp ? `version ${describeStamp(stamp)}` : '?'}`;
  const operations = [
    ...shown.map((write) => shownAs(write.operation, write === lost ? 'culprit' : 'kept-write', textOf(write))),
    ...states.flatMap((state) =>
      final ? { ...shownAs(final.read, 'replica', heldBy(state)), process: state.node } : [],
    ),
  ];
  const verdict = invalid(kind, because, { operations, nodes: states.map(({ node }) => node), facts: { key } });
  return affecting(verdict, 'lost', lost === undefined ? [] : [lost.op]);
}

/**
 * Last write wins, by real time: no key ends with a value whose write had returned before another acknowledged write
 * began. With version counters this always holds. With wall clocks it needs synchronised clocks (Kingsbury 2013,
 * "Jepsen: Cassandra", on timestamps).
 */
export const lastWrite: Checker<VersionedOps> = lastWriteFrom();

export function lastWriteFrom(initial?: Json): Checker<VersionedOps> {
  return {
    name: 'last-write',
    summary: 'No key ends with a value that a later acknowledged write had replaced.',
    check: inEachOrder(async (history) => {
      const keys = keyHistories(history, initial).filter(({ final }) => final !== undefined);
      if (keys.length === 0) return nothingToJudge(REPLICAS_NOT_READ);
      const evidence = { keys: keys.length };
      const violations: Violation[] = [];
      for (const { key, first, writes, final } of keys) {
        const finalValues = final?.states.flatMap(({ found }) => found.map(({ value }) => value)) ?? [];
        const old = first.find(
          (value) => finalValues.includes(value) && !writes.some((write) => write.value === value),
        );
        const replacing = writes.findLast(({ acknowledged }) => acknowledged);
        if (old !== undefined && replacing !== undefined) {
          const because = `An older write won: the replicas hold ${valueText(old)}, with which the key began, although ${describeWrite(replacing)} was acknowledged.`;
          violations.push(violation('older-write-won', because, { key, writes, final }, replacing));
        }
        // A tombstone does not say which removal it came from, and a value may have several writes.
        const kept = writes.filter(({ value }) => value !== null && finalValues.includes(value));
        const afterKept = writes.filter(({ acknowledged, op }) => acknowledged && kept.every((write) => write.op < op));
        for (const write of kept) {
          const sources = kept.filter(({ value }) => value === write.value);
          const later = afterKept.find((other) => sources.every((source) => precedes(spanOf(source), spanOf(other))));
          if (later === undefined) continue;
          const because =
            `An older write won: the replicas hold ${valueText(write.value)}, although ${describeWrite(write)} had returned before ` +
            `${describeWrite(later)} began, which was acknowledged.`;
          const witness = {
            key,
            kept: { op: write.op, stamp: write.stamp },
            lost: { op: later.op, stamp: later.stamp },
            states: final?.states,
          };
          violations.push({ ...violation('older-write-won', because, { key, writes, final }, later), witness });
        }
      }
      return { ...(together(violations) ?? { valid: true }), evidence };
    }),
  };
}

/** The write in the form that `precedes` expects. */
const spanOf = ({ op, process, call, return: end }: Write) => ({ id: op, process, call, return: end });

/**
 * Version vectors: each acknowledged write is a sibling of its key at the end, or a client that had seen it has
 * overwritten it (Dynamo 2007, section 4.4; Preguica et al. 2012). A client has seen the versions in the context of its
 * last `get`, which it sends with its writes. Writes of unknown outcome may have overwritten others, too.
 */
export const siblings: Checker<VersionedOps> = siblingsFrom();

export function siblingsFrom(initial?: Json): Checker<VersionedOps> {
  return {
    name: 'siblings',
    summary: 'Every acknowledged write is a sibling at the end, or was overwritten by a client that had seen it.',
    check: inEachOrder(async (history) => {
      const keys = keyHistories(history, initial).filter(({ final }) => final !== undefined);
      if (keys.length === 0) return nothingToJudge(REPLICAS_NOT_READ);
      let [acknowledged, kept, most] = [0, 0, 0];
      const losses: Violation[] = [];
      for (const { key, first, writes, final } of keys) {
        const found = final?.states.flatMap((state) => state.found) ?? [];
        const versions = new Set(found.map(({ stamp }) => describeStamp(stamp)));
        most = Math.max(most, versions.size);
        const unwritten = found.find(
          ({ value }) => !first.includes(value) && !writes.some((write) => write.value === value),
        );
        if (unwritten !== undefined && losses.length === 0) {
          const because = `The replicas of key ${key} hold ${valueText(unwritten.value)}, which nobody wrote.`;
          return {
            ...violation('unwritten-value', because, { key, writes, final }),
            witness: { key, states: final?.states },
          };
        }
        for (const write of writes) {
          if (!write.acknowledged || write.stamp === undefined) continue;
          acknowledged++;
          if (versions.has(describeStamp(write.stamp))) kept++;
          else if (!isOverwritten(write, write.stamp, writes)) {
            const because =
              `An acknowledged write is lost: ${describeWrite(write)} is not among the siblings, ` +
              'and no client that had seen it wrote to the key.';
            const witness = {
              key,
              write: { op: write.op, process: write.process, stamp: write.stamp },
              states: final?.states,
            };
            losses.push({ ...violation('lost-write', because, { key, writes, final }, write), witness });
          }
        }
      }
      const lost = together(losses);
      if (lost !== undefined) return lost;
      const evidence = { keys: keys.length, acknowledged, kept, overwritten: acknowledged - kept, mostSiblings: most };
      if (acknowledged === 0) {
        return { ...nothingToJudge('No write was acknowledged, so none can be lost.'), evidence };
      }
      return { valid: true, evidence };
    }),
  };
}

/** Whether a client with this context has seen the version. */
const covers = (context: Context, [counter, actor]: Stamp): boolean => (context[actor] ?? 0) >= counter;

function isOverwritten(write: Write, stamp: Stamp, writes: readonly Write[]): boolean {
  return writes.some((other) => other !== write && covers(other.context, stamp));
}

/** The operations of a versioned store that these checkers read. */
export type VersionedOps = Pick<QuorumOps, 'get' | 'put' | 'remove' | 'replicas'>;

interface Write {
  readonly operation: Timed;
  /** Index of the invocation. */
  readonly op: number;
  readonly process: number;
  readonly key: Key;
  /** Null for a removal. */
  readonly value: RegisterValue;
  /** Whether it was acknowledged before the replicas were read for the last time. */
  readonly acknowledged: boolean;
  /** Undefined if the outcome is unknown, or if a removal made no version. */
  readonly stamp: Stamp | undefined;
  /** The versions that the client had seen: the context of its last `get`. */
  readonly context: Context;
  readonly call: number;
  readonly return: number;
}

interface KeyHistory {
  readonly key: Key;
  /** The values with which the key began. */
  readonly first: readonly RegisterValue[];
  readonly writes: readonly Write[];
  /** Result of the last `replicas` operation; undefined if there was none. */
  readonly final: FinalState | undefined;
}

interface FinalState {
  readonly read: Timed;
  readonly states: readonly ReplicaState[];
  /** Time from the return of the last write to the `replicas` operation. */
  readonly quietNs: number;
  /** Whether all writes that were acknowledged had returned before. */
  readonly isQuiet: boolean;
}

/** Groups the writes by key, in the order in which keys first occur. Throws if the events cannot be paired. */
function keyHistories(history: readonly Op<VersionedOps>[], initial: Json | undefined): KeyHistory[] {
  const keys = new Map<
    Key,
    { writes: Write[]; read?: Extract<Operation<VersionedOps>, { f: 'replicas'; outcome: 'ok' }>; lastReturnNs: number }
  >();
  const contexts = new Map<string, Context>();
  for (const operation of untilFinalReads(history)) {
    const { key } = operation.input;
    const of = keys.getOrInsertComputed(key, () => ({ writes: [], lastReturnNs: 0 }));
    const reader = stringifyJson([operation.process, key]);
    const { id: op, process, call, return: end } = operation;
    const isWrite = operation.f === 'put' || operation.f === 'remove';
    if (isWrite && operation.outcome === 'ok') of.lastReturnNs = Math.max(of.lastReturnNs, operation.returnTime);
    if (operation.f === 'get') {
      if (operation.outcome === 'ok') contexts.set(reader, operation.output.context);
    } else if (operation.f === 'replicas') {
      if (operation.outcome === 'ok') of.read = operation;
    } else {
      const context = contexts.get(reader) ?? {};
      const value = operation.f === 'put' ? operation.input.value : null;
      const stamp = operation.outcome === 'ok' ? (operation.output.stamp ?? undefined) : undefined;
      const acknowledged = operation.outcome === 'ok';
      of.writes.push({ operation, op, process, key, call, return: end, context, value, acknowledged, stamp });
    }
  }
  return [...keys].map(([key, { writes, read, lastReturnNs }]) => {
    const first = elementsOfKey(initial, key);
    if (read === undefined) return { key, first, writes, final: undefined };
    const isLate = (write: Write): boolean => write.acknowledged && !precedes(spanOf(write), read);
    const final = {
      read,
      states: read.output.states,
      quietNs: read.callTime - lastReturnNs,
      isQuiet: !writes.some(isLate),
    };
    return {
      key,
      first,
      writes: writes.map((write) => (isLate(write) ? { ...write, acknowledged: false } : write)),
      final,
    };
  });
}

/** Leaves out what follows the final read of a key's replicas: those writes only show that the key takes writes again. */
function untilFinalReads(history: readonly Op<VersionedOps>[]): readonly Operation<VersionedOps>[] {
  const operations = operationsOf(history);
  const healed = history[healedAt(history) ?? -1]?.index ?? Number.POSITIVE_INFINITY;
  const reads = operations.filter(({ f, outcome, id }) => f === 'replicas' && outcome === 'ok' && id > healed);
  // By the order of the history, because such a write can begin at the instant at which the read returns.
  const later = history.filter(({ index, f }) => index > healed && f === 'replicas');
  const ends = new Map(
    reads.map(({ input, id, process }) => [input.key, later.find((op) => op.process === process && op.index > id)]),
  );
  return operations.filter(({ input, id }) => id <= (ends.get(input.key)?.index ?? id));
}

/** The reason for `unknown` if no `replicas` operation succeeded. */
const REPLICAS_NOT_READ =
  'The replicas of no key were read after all faults were healed, so there is nothing to check.';

const compareStamps = ([counter, actor]: Stamp, [otherCounter, otherActor]: Stamp): number => {
  if (counter !== otherCounter) return counter - otherCounter;
  return actor < otherActor ? -1 : actor > otherActor ? 1 : 0;
};

/** `the write of 371 to key 5 (op 4, version 2@n1.1)` */
const describeWrite = ({ op, key, value, stamp }: Write): string => {
  const what = value === null ? `the removal of key ${key}` : `the write of ${valueText(value)} to key ${key}`;
  return `${what} (op ${op}${stamp === undefined ? '' : `, version ${describeStamp(stamp)}`})`;
};

const describeStamp = ([counter, actor]: Stamp): string => `${counter}@${actor}`;
