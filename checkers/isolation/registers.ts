/**
 * Infers dependencies from transactions that read and write registers. A read shows which transaction wrote the value,
 * but not the order of the writes. That order is searched later (`order-search.ts`). All registers begin unset.
 */
import type { TxnValue } from '../../histories/vocabularies.ts';
import { DependencyGraph, replaced, SEEN_BEFORE, WR } from './graph.ts';
import {
  abortedRead,
  committedAtFirst,
  hasFailed,
  type Inferred,
  lastWrites,
  Observations,
  previousUse,
  Writes,
} from './inferred.ts';
import { COMMITTED, type MicroOp, type Transactions } from './transactions.ts';
import { nameOf, readText, valueText } from './words.ts';

/** The first read of a register in a transaction that has not written it before. */
interface Read {
  readonly txn: number;
  readonly key: number;
  /** Undefined if the register was unset. */
  readonly write: number | undefined;
  readonly isReplaced: boolean;
}

export function inferFromRegisters(txns: Transactions): Inferred {
  const writes = new Writes(txns);
  const observations = new Observations();
  const isCommitted = committedAtFirst(txns);
  const graph = new DependencyGraph(txns.count);
  const reads: Read[] = [];
  const name = (txn: number): string => nameOf(txns, txn);

  const collectReads = (txn: number): void => {
    const ops = txns.ops[txn] ?? [];
    ops.forEach(([f, keyName, found], at) => {
      if (f !== 'r') return;
      const value = (found ?? null) as TxnValue | null;
      const before = previousUse(ops, at);
      const key = writes.numberOf(keyName);
      const write = value === null ? undefined : writes.of(key, value);
      const isFuture = write !== undefined && writes.txnOf(write) === txn && ops.findIndex(isOwn(keyName, value)) > at;
      if (isFuture) {
        observations.add('future-read', [txn], () => {
          return `${name(txn)} read its own write of ${writes.text(write)} before it had made it.`;
        });
        return;
      }
      if (before !== -1) {
        const expected = (ops[before]?.[2] ?? null) as TxnValue | null;
        if (expected === value) return;
        observations.add('internal', [txn], () => {
          return `${name(txn)} read key ${valueText(keyName)} as ${readText(value)}, but after its own earlier operations it must find ${readText(expected)}.`;
        });
      }
      if (value !== txns.firstOf(keyName) && write === undefined) {
        observations.add('garbage-read', [txn], () => {
          return `${name(txn)} read ${valueText(value)} in key ${valueText(keyName)}, but nobody wrote it.`;
        });
        return;
      }
      if (write !== undefined) {
        const writer = writes.txnOf(write);
        if (hasFailed(txns, writer)) {
          abortedRead({ observations, writes }, txns, txn, write);
          return;
        }
        isCommitted[writer] = 1;
        if (writes.isIntermediate[write] === 1 && writer !== txn) {
          observations.add('G1b', [writer, txn], () => {
            return `${name(txn)} read ${name(writer)}'s write of ${writes.text(write)}, but not its later write to the same key.`;
          });
        }
      }
      reads.push({
        txn,
        key,
        write,
        isReplaced: ops.some(([g, other], i) => i > at && g === 'w' && other === keyName),
      });
    });
  };
  for (let txn = 0; txn < txns.count; txn++) if (txns.outcomes[txn] === COMMITTED) collectReads(txn);

  const unset: number[][] = writes.keys.map(() => []);
  const readersOf = new Map<number, number[]>();
  /** By version, the first transaction that read it and then replaced it. Unset registers have negative numbers. */
  const replacing = new Map<number, number>();
  for (const { txn, key, write, isReplaced } of reads) {
    if (write === undefined) unset[key]?.push(txn);
    else {
      graph.add(writes.txnOf(write), txn, WR, write);
      const readers = readersOf.get(write);
      if (readers === undefined) readersOf.set(write, [txn]);
      else readers.push(txn);
    }
    if (!isReplaced) continue;
    const version = write ?? -1 - key;
    const other = replacing.get(version);
    if (other === undefined) replacing.set(version, txn);
    else {
      observations.add('lost-update', [other, txn], () => {
        const found = readText(write === undefined ? null : writes.values[write]);
        return `${name(other)} and ${name(txn)} both read key ${valueText(writes.keys[key] ?? null)} as ${found}, and then both wrote it.`;
      });
    }
  }

  const last = lastWrites(writes, isCommitted, () => false);
  for (const [key, byWriter] of last.entries()) replaced(graph, unset[key] ?? [], byWriter);
  addSeen(reads, last, { graph, observations, writes, txns });
  const open = last.map((byWriter) => {
    return Array.from(byWriter, ([writer, write]) => ({ write, writer, readers: readersOf.get(write) ?? [] }));
  });
  const several = open.filter((versions) => versions.length > 1);
  return { writes, graph, observations, isCommitted, open: several };
}

const isOwn =
  (key: unknown, value: unknown) =>
  ([f, name, written]: MicroOp): boolean =>
    f === 'w' && name === key && written === value;

/**
 * Read atomic: a transaction that sees one write of another one sees all of them. If it read a key from somebody else,
 * that write came later (Biswas, Enea: On the complexity of checking transactional consistency, OOPSLA 2019).
 */
function addSeen(
  reads: readonly Read[],
  last: readonly ReadonlyMap<number, number>[],
  { graph, observations, writes, txns }: Pick<Inferred, 'graph' | 'observations' | 'writes'> & { txns: Transactions },
): void {
  for (let first = 0; first < reads.length; ) {
    const { txn } = reads[first] as Read;
    let end = first + 1;
    while (reads[end]?.txn === txn) end++;
    for (let at = first; at < end; at++) {
      const seen = (reads[at] as Read).write;
      if (seen === undefined) continue;
      const writer = writes.txnOf(seen);
      for (let other = first; other < end; other++) {
        const { key, write } = reads[other] as Read;
        const missed = last[key]?.get(writer);
        if (other === at || missed === undefined || missed === write) continue;
        if (write !== undefined) graph.add(writer, writes.txnOf(write), SEEN_BEFORE, write);
        else {
          observations.add('fractured-read', [writer, txn], () => {
            const name = nameOf(txns, writer);
            return `${nameOf(txns, txn)} read ${name}'s write of ${writes.text(seen)}, but not its write of ${writes.text(missed)}.`;
          });
        }
      }
    }
    first = end;
  }
}
