/**
 * Checks that the keys of transactions end with the writes that were acknowledged, and with none that were refused. An
 * isolation level cannot see that: without real time, it orders a lost transaction after the last read.
 *
 * A replica may be late. So a read counts only if it comes long after the healing, and no later read of its key is right.
 */
import type { Json } from '../../harness/core/json.ts';
import { secondsToNs } from '../../harness/core/time.ts';
import { count } from '../../harness/core/wording.ts';
import type { Op, Operation } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { Key, TransactionOps } from '../../histories/vocabularies.ts';
import type { Checker, Verdict } from '../checker.ts';
import type { Kind } from '../kinds.ts';
import { valueText } from '../models/texts.ts';
import { describeTransaction, txnName } from '../models/transactions.ts';
import { healedAt } from '../nemesis.ts';
import { at, withAdvice } from '../violation.ts';
import { finalPhaseOf, LATER, MORE_TIME, unknown, type Violation, violation } from './history.ts';
import { type Misread, TransactionWrites } from './transaction-writes.ts';

type Event = Op<TransactionOps>;

/** The read of one key by a committed transaction. */
interface Read {
  readonly call: Event;
  readonly end: Event;
  readonly key: Key;
  readonly found: Json;
}

type WrongRead = Read & Misread;

/** Clients read a wrong key again until the time for recovery is over. After this share of it, a replica is not just late. */
const WAITED_SHARE = 0.5;

interface DurabilityOptions {
  readonly recoverySeconds: number;
  /** Whether to look for values that nobody wrote, which Elle allows below read committed. */
  readonly findsInvented: boolean;
}

export const durability = ({ recoverySeconds, findsInvented }: DurabilityOptions): Checker<TransactionOps> => ({
  name: 'durability',
  summary: 'After the recovery, no acknowledged transaction is missing, and no refused one is there.',
  async check(history) {
    const writes = new TransactionWrites();
    const inFinalPhase = finalPhaseOf(history);
    const healed = history[healedAt(history) ?? -1];
    /** By key: the wrong reads of the final phase that no right read has followed. */
    const wrong = new Map<Key, WrongRead[]>();
    let invented: Read | undefined;
    for (const end of history) {
      const call = writes.record(end);
      if (call === undefined) continue;
      const isFinal = healed !== undefined && inFinalPhase({ id: call.index });
      for (const [key, found] of writes.readsOf(end)) {
        const read = { call, end, key, found };
        if (findsInvented && invented === undefined && writes.isInvented(key, found)) invented = read;
        if (!isFinal || call.value.some(([f]) => f !== 'r')) continue;
        const misread = writes.misread(key, found, call.index);
        const earlier = wrong.get(key) ?? [];
        wrong.set(
          key,
          misread ? [...earlier, { ...read, ...misread }] : earlier.filter((one) => one.end.index > call.index),
        );
      }
    }
    const evidence = { keys: writes.acknowledgedKeys.length };
    const waitNs = secondsToNs(recoverySeconds) * WAITED_SHARE;
    const isLate = ({ call, writes: [first] }: WrongRead): boolean =>
      call.time - Math.max(healed?.time ?? 0, first.end.time) >= waitNs;
    const latest = [...wrong.values()].flatMap((reads) => reads.at(-1) ?? []);
    const unread = writes.acknowledgedKeys.filter((key) => !wrong.has(key));
    const verdict =
      provenBy(latest.filter(isLate), history) ??
      (invented && inventedIn(invented, history)) ??
      doubtOf(latest) ??
      unreadOf(unread, evidence.keys);
    return { ...verdict, evidence };
  },
});

function provenBy(reads: readonly WrongRead[], history: readonly Event[]): Verdict | undefined {
  const ofKind = (is: Misread['is']) =>
    reads.filter((read) => read.is === is).sort((a, b) => a.writes[0].call.index - b.writes[0].call.index);
  const lost = ofKind('lost');
  const [first] = lost;
  if (first !== undefined) {
    const total = new Set(lost.flatMap(({ writes }) => writes.map(({ call }) => call))).size;
    const missing = total === 1 ? 'an acknowledged transaction is' : `${total} acknowledged transactions are`;
    const because = `Lost commit: ${missing} still missing after the recovery. ${storyOf(first)}`;
    return withAdvice(proven('lost-write', because, { history, read: first, write: first.writes[0].call }), LATER);
  }
  const [kept] = ofKind('refused');
  if (kept === undefined) return undefined;
  return proven('unwritten-value', `A refused transaction is still there after the recovery. ${storyOf(kept)}`, {
    history,
    read: kept,
  });
}

function storyOf(read: WrongRead): string {
  const [{ call, end, value }] = read.writes;
  const ended = `was ${end.type === 'ok' ? 'acknowledged' : 'refused'} at ${at(end.time)}`;
  const wrote = `${txnName({ id: call.index })} wrote ${valueText(value)} to key ${valueText(read.key)} and ${ended}`;
  const found = Array.isArray(read.found)
    ? `the key ${end.type === 'ok' ? 'without' : 'with'} it`
    : valueText(read.found);
  return `${wrote}, but client ${read.end.process} read ${found} at ${at(read.end.time)}.`;
}

/** A register may have had the value from the start. */
function inventedIn(invented: Read, history: readonly Event[]): Verdict {
  const { end, key, found } = invented;
  const read = `Client ${end.process} read ${valueText(found)} from key ${valueText(key)} at ${at(end.time)}`;
  if (Array.isArray(found))
    return proven('unwritten-value', `${read}, with an element that nobody had written.`, { history, read: invented });
  return unknown(`${read}, which nobody had written. A key without a write must be read as null.`);
}

function doubtOf(reads: readonly WrongRead[]): Verdict | undefined {
  const [first] = reads;
  if (first === undefined) return undefined;
  if (first.is !== 'overtaken') {
    return withAdvice(
      unknown(`${storyOf(first)} The run did not wait long enough to tell whether it stays so.`),
      MORE_TIME,
    );
  }
  return unknown(
    `${storyOf(first)} That value is older, so the write is lost, or the system has ordered it first. A register cannot show which; the workload list-append can.`,
  );
}

function unreadOf(unread: readonly Key[], keys: number): Verdict {
  if (keys === 0) return unknown('No transaction that writes was acknowledged, so none can be lost.');
  if (unread.length === 0) return { valid: true };
  return withAdvice(
    unknown(
      `The last writes were not checked: ${unread.length} of ${count(keys, 'keys')} could not be read at the end.`,
    ),
    MORE_TIME,
  );
}

/** Shows only the steps on the key of the read, because a final read has ten keys. */
function proven(kind: Kind, because: string, { history, read, write }: Proof): Violation {
  const operations = operationsOf<TransactionOps>(history);
  const onKey = (steps: Event['value']) => steps.filter(([, key]) => key === read.key);
  const describe = (txn: Operation<TransactionOps>): string =>
    describeTransaction({
      ...txn,
      input: onKey(txn.input),
      ...(txn.outcome === 'ok' && { output: onKey(txn.output) }),
    });
  const shown = [write, read.call].map((call) => operations.find(({ id }) => id === call?.index));
  return violation<TransactionOps>(kind, because, describe, ...shown);
}

interface Proof {
  readonly history: readonly Event[];
  readonly read: Read;
  readonly write?: Event;
}
