/**
 * Makes the finding of lost commits, for every checker that can see them. `TransactionWrites` decides whether a read lacks
 * a commit. The caller decides which reads came so late that the commit is lost, and not just late.
 */
import type { Json } from '../../harness/core/json.ts';
import type { Op } from '../../histories/op.ts';
import { Pairing } from '../../histories/operations.ts';
import type { Key, TransactionOps } from '../../histories/vocabularies.ts';
import type { Kind } from '../kinds.ts';
import { valueText } from '../models/texts.ts';
import { txnName } from '../models/transactions.ts';
import { affecting, operationAt, returned } from '../violation.ts';
import { type Violation, violation } from './history.ts';
import { describerOf } from './transaction-texts.ts';
import { type EndedWrite, type Misread, stepsOf, TransactionWrites, valuesOf } from './transaction-writes.ts';

type Event = Op<TransactionOps>;
type History = readonly Event[];

/** The read of one key by a committed transaction. */
export interface Read {
  readonly call: Event;
  readonly end: Event;
  readonly key: Key;
  readonly found: Json;
}

export type WrongRead = Read & Misread;

/** Records the whole history in `writes`, and yields each read with the writes up to its end. */
export function* readsIn(history: History, writes = new TransactionWrites()): Generator<Read> {
  for (const end of history) {
    const call = writes.record(end);
    if (call === undefined) continue;
    for (const [key, found] of writes.readsOf(end)) yield { call, end, key, found };
  }
}

export const byFirstWrite = (a: WrongRead, b: WrongRead): number => a.writes[0].call.index - b.writes[0].call.index;

/** `when` says how long the checker has waited: `after the recovery`. Undefined if no read lacks a commit. */
export function lostCommits(reads: readonly WrongRead[], history: History, when: string): Violation | undefined {
  const lost = reads.filter(({ is }) => is === 'lost').sort(byFirstWrite);
  const [first] = lost;
  if (first === undefined) return undefined;
  const ids = new Set(lost.flatMap(({ writes }) => writes.map(({ call }) => call.index)));
  const missing = ids.size === 1 ? 'an acknowledged transaction is' : `${ids.size} acknowledged transactions are`;
  const because = `Lost commit: ${missing} still missing ${when}. ${storyOf(first, history)}`;
  const verdict = provenOnKey('lost-write', because, {
    history,
    key: first.key,
    calls: [first.writes[0].call, first.call],
  });
  const writers = new Map<Key, Map<string, Event>>();
  for (const { key, writes } of lost)
    for (const { value, call } of writes) writers.set(key, (writers.get(key) ?? new Map()).set(String(value), call));
  const [foundBy, lackedBy]: [number[], number[]] = [[], lost.map(({ call }) => call.index)];
  for (const read of readsIn(history)) {
    const isOfOther = (value: string): boolean => (writers.get(read.key)?.get(value) ?? read.call) !== read.call;
    if (valuesOf(read.found).some(isOfOther)) foundBy.push(read.call.index);
  }
  return affecting(verdict, 'lost', ids, { lackedBy, foundBy });
}

function endOf(history: History, { index }: Event): string {
  const operation = operationAt(history, index);
  return operation === undefined ? `event ${index}` : returned(operation);
}

function wroteText({ call, end, value }: EndedWrite, key: Key, history: History): string {
  const ended = `was ${end.type === 'ok' ? 'acknowledged' : 'refused'} at ${endOf(history, end)}`;
  return `${txnName({ id: call.index })} wrote ${valueText(value)} to key ${valueText(key)} and ${ended}`;
}

export function storyOf({ writes: [write], key, found, end }: WrongRead, history: History): string {
  const text = Array.isArray(found) ? `the key ${write.end.type === 'ok' ? 'without' : 'with'} it` : valueText(found);
  return `${wroteText(write, key, history)}, but client ${end.process} read ${text} at ${endOf(history, end)}.`;
}

interface Proof {
  readonly history: History;
  readonly key: Key;
  /** The invocations of the transactions. The last one has the wrong answer. */
  readonly calls: readonly Event[];
  /** Elements that a long list must show. */
  readonly elements?: readonly Json[];
}

export function provenOnKey(kind: Kind, because: string, { history, key, calls, elements = [] }: Proof): Violation {
  const pairing = new Pairing<TransactionOps>(history);
  const shown = calls.flatMap((call) => pairing.invokedAt(history.indexOf(call)) ?? []);
  const describe = describerOf(shown, { keys: [key], isOdd: (_, element) => elements.includes(element) });
  return violation<TransactionOps>(kind, because, describe, ...shown);
}

/**
 * A commit that may explain an anomaly of these transactions: one of them wrote or read it, another one began after it and
 * lacks it, and so do all later reads of its key. That proves no loss, because the history may end too early.
 */
export function missingCommitOf(
  history: History,
  ids: ReadonlySet<number>,
  keys: readonly Key[] | undefined,
): { readonly id: number; readonly sentence: string } | undefined {
  // A row that is changed, or a register that is deleted, rightly loses its value.
  const removes = ([f, , value]: readonly Json[]): boolean => f === 'change' || (f === 'w' && (value ?? null) === null);
  if (history.some((op) => op.type === 'invoke' && stepsOf(op).some(removes))) return undefined;
  const writes = new TransactionWrites();
  const reads = [...readsIn(history, writes)].filter(({ key }) => keys?.includes(key) !== false);
  const shown = reads.filter(({ call }) => ids.has(call.index));
  for (const { key, found, call } of shown) {
    const misread = writes.misread(key, found, call.index);
    if (misread?.is !== 'lost') continue;
    const later = reads.filter((read) => read.key === key && read.call.index >= call.index);
    const last = later.at(-1);
    const write = misread.writes.find((one) => {
      const has = (read: Read): boolean => read.key === key && valuesOf(read.found).includes(String(one.value));
      // A later value of a register does not show whether it has replaced this write.
      const lacks = (read: Read): boolean =>
        Array.isArray(read.found) ? !has(read) : read.found === null || read.found === found;
      return (ids.has(one.call.index) || shown.some(has)) && later.every(lacks);
    });
    // One read alone is a stale read.
    if (write === undefined || last === undefined || last.call === call) continue;
    const since = `from ${txnName({ id: call.index })} on, the last one at ${endOf(history, last.end)}`;
    const sentence = `${wroteText(write, key, history)}. It is missing in all ${later.length} reads of the key ${since}.`;
    return { id: write.call.index, sentence };
  }
  return undefined;
}
