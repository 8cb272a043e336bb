/**
 * Infers dependencies from transactions that add rows and read them by a condition. A read shows which rows existed, but
 * not their order. A row that is missing was added later.
 */
import { LOST_ROW, type TxnValue, UNMATCHED_ROW } from '../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Budget } from './budget.ts';
import { DependencyGraph, PREDICATE_RW, WR } from './graph.ts';
import {
  abortedRead,
  committedAtFirst,
  hasFailed,
  type Inferred,
  Observations,
  repeatedElement,
  Writes,
} from './inferred.ts';
import { COMMITTED, type Transactions } from './transactions.ts';
import { nameOf, readText, valueText } from './words.ts';

interface Read {
  readonly key: number;
  /** The writes of the rows. */
  readonly found: ReadonlySet<number>;
}

export function inferFromSets(txns: Transactions, budget: Budget): Inferred {
  return new SetInference(txns, budget).run();
}

class SetInference {
  readonly #txns: Transactions;
  readonly #budget: Budget;
  readonly #writes: Writes;
  readonly #observations = new Observations();
  readonly #graph: DependencyGraph;
  readonly #isCommitted: Uint8Array;
  readonly #seenBy = new Map<number, number>();

  constructor(txns: Transactions, budget: Budget) {
    this.#txns = txns;
    this.#budget = budget;
    this.#writes = new Writes(txns, budget);
    this.#graph = new DependencyGraph(txns.count);
    this.#isCommitted = committedAtFirst(txns);
  }

  run(): Inferred {
    const writes = this.#writes;
    const reads = this.#txns.ops.map((_, txn) => (this.#txns.outcomes[txn] === COMMITTED ? this.#readsOf(txn) : []));
    const added: number[][] = writes.keys.map(() => []);
    for (const [write, txn] of writes.txns.entries()) {
      if (this.#isCommitted[txn] === 1) added[writes.keyNumberOf(write)]?.push(write);
    }
    for (const [txn, own] of reads.entries()) if (own.length > 0) this.#addReads(txn, own, added);
    return {
      writes,
      graph: this.#graph,
      observations: this.#observations,
      isCommitted: this.#isCommitted,
      seenBy: this.#seenBy,
      open: [],
      ambiguous: [],
      // They are found with the missing rows.
      findFracturedReads: () => undefined,
    };
  }

  #readsOf(txn: number): readonly Read[] {
    const reads: Read[] = [];
    const own = new Map<unknown, Set<TxnValue>>();
    let nextWrite = intAt(this.#writes.starts, txn);
    for (const [f, name, value] of this.#txns.ops[txn] ?? outOfRange()) {
      const known = own.get(name) ?? new Set<TxnValue>();
      own.set(name, known);
      if (f !== 'r') {
        known.add(value as TxnValue);
        nextWrite++;
        continue;
      }
      const elements = (value ?? []) as readonly TxnValue[];
      this.#budget.spend(20 + 10 * elements.length);
      const missing = known.size === 0 ? undefined : firstMissing(known, new Set(elements));
      if (missing !== undefined) {
        this.#observations.add('internal', [txn], [name], () => {
          return `${this.#name(txn)} read key ${valueText(name)} as ${readText(value)}, without ${valueText(missing)}, which it had added or found before.`;
        });
      }
      for (const element of elements) known.add(element);
      const key = this.#writes.numberOf(name);
      reads.push({ key, found: this.#rowsIn(elements, { txn, key, nextWrite }) });
    }
    return reads;
  }

  /** `nextWrite` is the first write that the transaction makes after this read. */
  #rowsIn(
    elements: readonly TxnValue[],
    { txn, key, nextWrite }: { txn: number; key: number; nextWrite: number },
  ): ReadonlySet<number> {
    const [txns, writes, observations] = [this.#txns, this.#writes, this.#observations];
    const found = new Set<number>();
    for (const element of elements) {
      const write = writes.of(key, element);
      if (txns.kind === 'row' && (element === LOST_ROW || element === UNMATCHED_ROW)) {
        observations.add('predicate-read-miss', [txn], [writes.keys[key] ?? outOfRange()], () => {
          const row = `row ${valueText(writes.keys[key] ?? null)}`;
          return element === LOST_ROW
            ? `${this.#name(txn)} did not find ${row}, which :init wrote and nobody removed. The database lost it, or :init had not reached this node.`
            : `${this.#name(txn)} read by a condition and got ${row}, whose value does not match it.`;
        });
        continue;
      }
      if (write === undefined) {
        observations.add('garbage-read', [txn], [writes.keys[key] ?? outOfRange()], () => {
          return `${this.#name(txn)} read ${valueText(element)} in key ${valueText(writes.keys[key] ?? null)}, but nobody added it.`;
        });
        continue;
      }
      if (found.has(write)) repeatedElement({ observations, writes }, txns, txn, write);
      found.add(write);
      const writer = writes.txnOf(write);
      if (hasFailed(txns, writer)) abortedRead({ observations, writes }, txns, txn, write);
      else if (writer === txn && write >= nextWrite) {
        observations.add('future-read', [txn], [writes.keyIn(write)], () => {
          return `${this.#name(txn)} read its own write of ${writes.text(write)} before it had made it.`;
        });
      } else if (this.#isCommitted[writer] !== 1) {
        this.#isCommitted[writer] = 1;
        this.#seenBy.set(writer, txn);
      }
    }
    return found;
  }

  #addReads(txn: number, reads: readonly Read[], added: readonly (readonly number[])[]): void {
    const writes = this.#writes;
    /** By writer, a row that was found, and one that was not. */
    const seen = new Map<number, number>();
    const missed = new Map<number, number>();
    for (const { key, found } of reads) {
      const rows = added[key] ?? outOfRange();
      this.#budget.spend(10 * rows.length);
      for (const write of rows) (found.has(write) ? seen : missed).set(writes.txnOf(write), write);
    }
    for (const [writer, write] of seen) this.#graph.add(writer, txn, WR, write);
    for (const [writer, write] of missed) {
      this.#graph.add(txn, writer, PREDICATE_RW, write);
      const other = seen.get(writer);
      // A transaction does not miss what it adds after the read.
      if (other === undefined || writer === txn) continue;
      this.#observations.add('fractured-read', [writer, txn], [writes.keyIn(other), writes.keyIn(write)], () => {
        const read = `${this.#name(txn)} read ${this.#name(writer)}'s ${writes.text(other)}`;
        const isSometimes = reads.some(({ found }) => found.has(write));
        return isSometimes
          ? `${this.#name(txn)} found ${this.#name(writer)}'s ${writes.text(write)} in one read of the key, but not in another.`
          : `${read}, but not its ${writes.text(write)}.`;
      });
    }
  }

  #name(txn: number): string {
    return nameOf(this.#txns, txn);
  }
}

const firstMissing = (known: ReadonlySet<TxnValue>, found: ReadonlySet<TxnValue>): TxnValue | undefined =>
  [...known].find((element) => !found.has(element));
