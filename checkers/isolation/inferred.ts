/** What the reads of a history show: anomalies, dependencies, and keys whose writes have no known order. */
import type { Key, TxnValue } from '../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Budget } from './budget.ts';
import type { DependencyGraph } from './graph.ts';
import type { AnomalyName } from './levels.ts';
import { COMMITTED, FAILED, type Transactions, Unjudgeable } from './transactions.ts';
import { nameOf, valueText } from './words.ts';

/** An anomaly that is visible without a cycle. */
export interface Observation {
  readonly name: AnomalyName;
  readonly because: string;
  readonly transactions: readonly number[];
  readonly keys: readonly Key[];
}

/** A version of a key, and the transactions that read it. */
export interface Version {
  readonly write: number;
  readonly writer: number;
  readonly readers: readonly number[];
}

/** Takes the place of a write if a read saw the value that a register had at first. */
export const FIRST_VALUE = -1;

/** The versions of a key whose order the reads do not show. Other versions of the key come before them. */
export interface OpenKey {
  readonly key: number;
  /** In a chain, the writer of each version had read the one before. So no other version may come between them. */
  readonly chains: readonly (readonly Version[])[];
  /** The first chain begins with a writer that had read the version before all these. */
  readonly isFirstKnown: boolean;
}

/** A read of a register that several writes can explain, such as nil after a delete. It has no edges in the graph. */
export interface AmbiguousRead {
  readonly reader: number;
  readonly key: number;
  /** The writes of the value, and perhaps FIRST_VALUE. One can be the reader's own, which does not count. */
  readonly sources: ReadonlySet<number>;
}

export interface Inferred {
  readonly writes: Writes;
  readonly graph: DependencyGraph;
  readonly observations: Observations;
  /** 1 for transactions that count: completed, or of unknown outcome with a write that a read may have seen. */
  readonly isCommitted: Uint8Array;
  /** A reader of each transaction of unknown outcome that certainly took effect. */
  readonly seenBy: ReadonlyMap<number, number>;
  readonly open: readonly OpenKey[];
  readonly ambiguous: readonly AmbiguousRead[];
  /** Adds what only read atomic needs, which is slow for long transactions. Throws GivenUp. */
  findFracturedReads(budget: Budget): void;
}

/** The first example of each anomaly, and how many there are. */
export class Observations {
  readonly first = new Map<AnomalyName, Observation>();
  readonly counts = new Map<AnomalyName, number>();

  add(name: AnomalyName, transactions: readonly number[], keys: readonly Key[], because: () => string): void {
    const count = this.counts.get(name) ?? 0;
    this.counts.set(name, count + 1);
    if (count === 0) this.first.set(name, { name, transactions: [...new Set(transactions)], keys, because: because() });
  }
}

/** All writes of a history. Each one is a number. */
export class Writes {
  readonly keys: Key[] = [];
  readonly txns: number[] = [];
  /** The position of the key in `keys`. */
  readonly keyOf: number[] = [];
  readonly values: TxnValue[] = [];
  /** The next write of the same transaction to the same key, or -1. */
  readonly next: number[] = [];
  /** The first write of each transaction. Its others follow, up to the first of the next one. */
  readonly starts: Int32Array;
  readonly #numbers = new Map<Key, number>();
  /** For each key the write of each value: one that did not fail, if there is one. */
  readonly #byValue: Map<TxnValue, number>[] = [];
  /** For each write whose value was written to its key more than once, all those writes. */
  readonly #repeated = new Map<number, number[]>();

  /**
   * Throws Unjudgeable if a value was written twice to a key. Failed writes do not count, because clients retry. Nor do
   * writes of nil and of the first value to a register, because that is how keys are deleted.
   */
  constructor(txns: Transactions, budget: Budget) {
    const { ops, count } = txns;
    const last: number[] = [];
    this.starts = new Int32Array(count + 1);
    for (let txn = 0; txn < count; txn++) {
      const own = ops[txn] ?? outOfRange();
      budget.spend(10 * own.length);
      for (const [f, key, value] of own) {
        const number = this.#register(key);
        if (f === 'r') continue;
        const write = this.txns.push(txn) - 1;
        this.keyOf.push(number);
        this.values.push((value ?? null) as TxnValue);
        this.next.push(-1);
        this.#index(write, txns);
        const before = last[number] ?? -1;
        if (before >= intAt(this.starts, txn)) this.next[before] = write;
        last[number] = write;
      }
      this.starts[txn + 1] = this.txns.length;
    }
  }

  #index(write: number, txns: Transactions): void {
    const byValue = this.#byValue[this.keyNumberOf(write)] ?? outOfRange();
    const value = this.values[write] as TxnValue;
    const same = byValue.get(value);
    if (same === undefined || hasFailed(txns, this.txnOf(same))) byValue.set(value, write);
    if (same === undefined) return;
    const all = this.#repeated.get(same) ?? [same];
    all.push(write);
    this.#repeated.set(same, all).set(write, all);
    const [first, txn, key] = [this.txnOf(same), this.txnOf(write), this.keys[this.keyNumberOf(write)] as Key];
    if (hasFailed(txns, first) || hasFailed(txns, txn)) return;
    if (txns.kind === 'register' && (value === null || value === txns.firstOf(key))) return;
    const who = first === txn ? `${nameOf(txns, txn)} twice` : `${nameOf(txns, first)} and by ${nameOf(txns, txn)}`;
    throw new Unjudgeable(
      `${valueText(value)} was written to key ${valueText(key)} by ${who}, so reads do not show which write they saw. Let the test write each value once per key.`,
    );
  }

  #register(key: Key): number {
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    this.#numbers.set(key, this.keys.length);
    this.#byValue.push(new Map());
    return this.keys.push(key) - 1;
  }

  numberOf(key: Key): number {
    const number = this.#numbers.get(key);
    if (number === undefined) throw new RangeError(`unknown key ${String(key)}`);
    return number;
  }

  /** The write of a value. Undefined if nobody wrote it. */
  of(key: number, value: TxnValue): number | undefined {
    return this.#byValue[key]?.get(value);
  }

  /** All writes of the same value to the same key. Undefined if this is the only one. */
  repetitionsOf(write: number): readonly number[] | undefined {
    return this.#repeated.size === 0 ? undefined : this.#repeated.get(write);
  }

  /** Whether the same transaction wrote the key again. */
  isIntermediate(write: number): boolean {
    return this.next[write] !== -1;
  }

  keyNumberOf(write: number): number {
    return this.keyOf[write] ?? outOfRange();
  }

  keyIn(write: number): Key {
    return this.keys[this.keyNumberOf(write)] ?? outOfRange();
  }

  txnOf(write: number): number {
    const txn = this.txns[write];
    if (txn === undefined) throw new RangeError(`unknown write ${write}`);
    return txn;
  }

  /** `3 to key x` */
  text(write: number): string {
    return `${valueText(this.values[write] ?? null)} to ${this.keyText(write)}`;
  }

  keyText(write: number): string {
    return `key ${valueText(this.keys[this.keyOf[write] ?? -1] ?? null)}`;
  }
}

export const committedAtFirst = ({ outcomes }: Transactions): Uint8Array =>
  outcomes.map((outcome) => (outcome === COMMITTED ? 1 : 0));

/** A read of something that a failed transaction wrote. */
export function abortedRead(
  { observations, writes }: Pick<Inferred, 'observations' | 'writes'>,
  txns: Transactions,
  reader: number,
  write: number,
): void {
  const writer = writes.txnOf(write);
  observations.add('G1a', [writer, reader], [writes.keyIn(write)], () => {
    return `${nameOf(txns, reader)} read ${nameOf(txns, writer)}'s write of ${writes.text(write)}, but ${nameOf(txns, writer)} had failed.`;
  });
}

export const hasFailed = ({ outcomes }: Transactions, txn: number): boolean => outcomes[txn] === FAILED;

/** A read that contains an element twice. If a failed transaction wrote it too, one of the two is that write. */
export function repeatedElement(
  found: Pick<Inferred, 'observations' | 'writes'>,
  txns: Transactions,
  reader: number,
  write: number,
): void {
  const { observations, writes } = found;
  const failed = writes.repetitionsOf(write)?.find((other) => hasFailed(txns, writes.txnOf(other)));
  if (failed !== undefined) {
    abortedRead(found, txns, reader, failed);
    return;
  }
  const writer = writes.txnOf(write);
  observations.add('duplicate-elements', [writer, reader], [writes.keyIn(write)], () => {
    const [element, verb] = [valueText(writes.values[write] ?? null), txns.kind === 'list' ? 'appended' : 'added'];
    return `${nameOf(txns, reader)} read ${element} in ${writes.keyText(write)} twice, but ${nameOf(txns, writer)} ${verb} it once.`;
  });
}
