/** Cuts a few transactions out of a history, to find out whether they break a rule without the others. */
import type { TxnValue } from '../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Analysis } from './analysis.ts';
import { hasFailed } from './inferred.ts';
import { COMMITTED, type MicroOp, type Transactions, UNKNOWN } from './transactions.ts';

export interface Excerpt {
  readonly txns: Transactions;
  /** The position of each transaction in the whole history. */
  readonly origins: readonly number[];
}

const WRITES = { list: 'append', register: 'w', set: 'add', row: 'change' } as const;

/**
 * The chosen transactions, and for each value that they read from others a write that may have happened at any time. So
 * an excerpt allows all that the whole history allows. The history must have no reads of aborted or intermediate writes.
 */
export function excerptOf(analysis: Analysis, chosen: readonly number[]): Excerpt {
  const { txns } = analysis;
  const { writes } = analysis.inferred;
  const kept = chosen.toSorted((a, b) => a - b);
  const outside = writesFromOutside(analysis, kept);
  const origins = [...outside.map((write) => writes.txnOf(write)), ...kept];
  const isKept = (at: number): boolean => at >= outside.length;
  const column = (of: Int32Array): Int32Array => Int32Array.from(origins, (txn) => intAt(of, txn));
  // Events are numbered anew. The first one is the call of all writes from outside.
  const events = kept.flatMap((txn) => [intAt(txns.calls, txn), intAt(txns.returns, txn)]).filter((at) => at !== -1);
  const numbers = new Map(events.sort((a, b) => a - b).map((event, at) => [event, at + 1]));
  const outsideOps = outside.map((write): readonly MicroOp[] => [
    [WRITES[txns.kind], writes.keys[writes.keyNumberOf(write)] ?? outOfRange(), writes.values[write]],
  ]);
  return {
    origins,
    txns: {
      ...txns,
      count: origins.length,
      ops: [...outsideOps, ...kept.map((txn) => txns.ops[txn] ?? outOfRange())],
      outcomes: Uint8Array.from(origins, (txn, at) => (isKept(at) ? (txns.outcomes[txn] ?? outOfRange()) : UNKNOWN)),
      ids: column(txns.ids),
      calls: column(txns.calls).map((event, at) => (isKept(at) ? (numbers.get(event) ?? outOfRange()) : 0)),
      returns: column(txns.returns).map((event, at) => (isKept(at) ? (numbers.get(event) ?? -1) : -1)),
      processes: column(txns.processes).map((process, at) => (isKept(at) ? process : -1 - at)),
      ranks: Float64Array.from([-1, ...events.map((event) => txns.ranks[event] ?? outOfRange())]),
    },
  };
}

function writesFromOutside({ txns, inferred: { writes } }: Analysis, kept: readonly number[]): readonly number[] {
  const named = new Set<number>();
  for (const txn of kept) {
    if (txns.outcomes[txn] !== COMMITTED) continue;
    for (const [f, key, found] of txns.ops[txn] ?? outOfRange()) {
      if (f !== 'r') continue;
      for (const value of txns.kind === 'register' ? [found ?? null] : ((found ?? []) as readonly unknown[])) {
        const write = writes.of(writes.numberOf(key), value as TxnValue);
        if (write !== undefined) named.add(write);
      }
    }
  }
  const isKept = new Set(kept);
  return [...named]
    .flatMap((write) => writes.repetitionsOf(write) ?? write)
    .filter((write) => !isKept.has(writes.txnOf(write)) && !hasFailed(txns, writes.txnOf(write)))
    .filter((write) => txns.kind !== 'register' || !writes.isIntermediate(write));
}
