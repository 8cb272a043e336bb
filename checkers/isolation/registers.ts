/**
 * Infers dependencies from transactions that read and write registers. A read shows which transaction wrote the value.
 * A write comes after the values that its transaction has read in that key. The rest of the order of the writes is
 * searched later (`order/search.ts`).
 */
import type { Key, TxnValue } from '../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Budget } from './budget.ts';
import { DependencyGraph, RW, replaced, SEEN_BEFORE, WR, WW } from './graph.ts';
import {
  type AmbiguousRead,
  abortedRead,
  committedAtFirst,
  FIRST_VALUE,
  hasFailed,
  type Inferred,
  Observations,
  type OpenKey,
  type Version,
  Writes,
} from './inferred.ts';
import { COMMITTED, type Transactions } from './transactions.ts';
import { nameOf, readText, valueText } from './words.ts';

/** For each ambiguous read, in their order, the write that it is taken to have seen. */
export type Reading = readonly number[];

interface Read {
  readonly txn: number;
  readonly key: number;
  /** A write of another transaction, or FIRST_VALUE. */
  readonly write: number;
  /** No other write has this value, not even one that failed or was replaced in its own transaction. */
  readonly isCertain: boolean;
  /** It is the first use of the key in its transaction. */
  readonly isFirst: boolean;
  /** The number of writes that the transaction had made to the key. */
  readonly written: number;
  readonly use: Use;
}

/** What a transaction has done with one register so far. */
interface Use {
  readonly txn: number;
  /** The value that it has read or written last. Undefined before the first use. */
  value: TxnValue | null | undefined;
  readonly writes: number[];
  /** The first read before a write that shows a version. */
  firstRead: Read | undefined;
}

export function inferFromRegisters(txns: Transactions, budget: Budget, reading?: Reading): Inferred {
  return new RegisterInference(txns, budget, reading).run();
}

class RegisterInference {
  readonly #txns: Transactions;
  readonly #budget: Budget;
  readonly #reading: Reading | undefined;
  readonly #writes: Writes;
  readonly #observations = new Observations();
  readonly #graph: DependencyGraph;
  readonly #isCommitted: Uint8Array;
  readonly #seenBy = new Map<number, number>();
  readonly #reads: Read[] = [];
  readonly #ambiguous: AmbiguousRead[] = [];
  /** By key, its use by the last transaction that had one. */
  readonly #uses: (Use | undefined)[];
  /** For values that were written more than once or are the first value: the writes that a read may see. */
  readonly #sources = new Map<number, ReadonlySet<number>>();
  /** By version (`#versionOf`): its readers, and the last write of the first reader that replaced it. */
  readonly #readers: (number[] | undefined)[];
  readonly #successors: Int32Array;

  constructor(txns: Transactions, budget: Budget, reading: Reading | undefined) {
    this.#txns = txns;
    this.#budget = budget;
    this.#reading = reading;
    this.#writes = new Writes(txns, budget);
    this.#graph = new DependencyGraph(txns.count);
    this.#isCommitted = committedAtFirst(txns);
    this.#uses = this.#writes.keys.map(() => undefined);
    this.#successors = new Int32Array(this.#writes.txns.length + this.#writes.keys.length).fill(-1);
    this.#readers = Array.from(this.#successors, () => undefined);
  }

  run(): Inferred {
    for (let txn = 0; txn < this.#txns.count; txn++)
      if (this.#txns.outcomes[txn] === COMMITTED) this.#collectReads(txn);
    for (const read of this.#reads) this.#addRead(read);
    const last = this.#lastWrites();
    return {
      writes: this.#writes,
      graph: this.#graph,
      observations: this.#observations,
      isCommitted: this.#isCommitted,
      seenBy: this.#seenBy,
      open: this.#orderWrites(last),
      ambiguous: this.#reading === undefined ? this.#ambiguous : [],
      findFracturedReads: (budget) => this.#findFracturedReads(last, budget),
    };
  }

  #collectReads(txn: number): void {
    let write = intAt(this.#writes.starts, txn);
    const ops = this.#txns.ops[txn] ?? outOfRange();
    this.#budget.spend(30 * ops.length);
    for (const [f, name, found] of ops) {
      const key = this.#writes.numberOf(name);
      const value = (found ?? null) as TxnValue | null;
      let use = this.#uses[key];
      if (use?.txn !== txn) {
        use = { txn, value: undefined, writes: [], firstRead: undefined };
        this.#uses[key] = use;
      }
      if (f !== 'r') use.writes.push(write++);
      else if (use.value !== value) this.#collectRead(use, name, value);
      use.value = value;
    }
  }

  #collectRead(use: Use, name: Key, value: TxnValue | null): void {
    const { txn, value: expected } = use;
    const writes = this.#writes;
    if (expected !== undefined) {
      this.#observations.add('internal', [txn], [name], () => {
        return `${this.#name(txn)} read key ${valueText(name)} as ${readText(value)}, but after its own earlier operations it must find ${readText(expected)}.`;
      });
      if (use.writes.some((own) => writes.values[own] === value)) return;
    }
    const key = writes.numberOf(name);
    const named = writes.of(key, value as TxnValue);
    const isFirstValue = value === this.#txns.firstOf(name);
    if (named === undefined && !isFirstValue) {
      this.#observations.add('garbage-read', [txn], [name], () => {
        return `${this.#name(txn)} read ${valueText(value)} in key ${valueText(name)}, but nobody wrote it.`;
      });
      return;
    }
    const isCertain = named === undefined || (!isFirstValue && writes.repetitionsOf(named) === undefined);
    const write = isCertain ? (named ?? FIRST_VALUE) : this.#sourceOf(txn, named, isFirstValue);
    if (write === undefined || (write !== FIRST_VALUE && !this.#see(txn, write))) return;
    this.#reads.push({ txn, key, write, isCertain, isFirst: expected === undefined, written: use.writes.length, use });
  }

  /** The write that a read saw, of those with the same value as this one. Undefined if several can explain the read. */
  #sourceOf(reader: number, named: number, isFirstValue: boolean): number | undefined {
    const writes = this.#writes;
    const all = writes.repetitionsOf(named) ?? [named];
    const isValid = (write: number): boolean => !hasFailed(this.#txns, writes.txnOf(write));
    let sources = this.#sources.get(named);
    if (sources === undefined) {
      const last = all.filter((write) => isValid(write) && !writes.isIntermediate(write));
      sources = new Set(isFirstValue ? [FIRST_VALUE, ...last] : last);
      this.#sources.set(named, sources);
    }
    const isOwn = (write: number): boolean => write !== FIRST_VALUE && writes.txnOf(write) === reader;
    const others = sources.size > 2 ? undefined : [...sources].filter((write) => !isOwn(write));
    if (others !== undefined && others.length < 2) {
      return (
        others[0] ?? all.find((write) => !isOwn(write) && isValid(write)) ?? all.find((write) => !isOwn(write)) ?? named
      );
    }
    const at = this.#ambiguous.push({ reader, key: writes.keyNumberOf(named), sources }) - 1;
    return this.#reading?.[at];
  }

  /** Notes that a read saw this write. Returns false if it is no version that another transaction has made. */
  #see(txn: number, write: number): boolean {
    const [writes, observations] = [this.#writes, this.#observations];
    const writer = writes.txnOf(write);
    if (writer === txn) {
      observations.add('future-read', [txn], [writes.keyIn(write)], () => {
        return `${this.#name(txn)} read its own write of ${writes.text(write)} before it had made it.`;
      });
      return false;
    }
    if (hasFailed(this.#txns, writer)) {
      abortedRead({ observations, writes }, this.#txns, txn, write);
      return false;
    }
    if (this.#isCommitted[writer] !== 1) {
      this.#isCommitted[writer] = 1;
      this.#seenBy.set(writer, txn);
    }
    if (writes.isIntermediate(write)) {
      observations.add('G1b', [writer, txn], [writes.keyIn(write)], () => {
        return `${this.#name(txn)} read ${this.#name(writer)}'s write of ${writes.text(write)}, but not its later write to the same key.`;
      });
    }
    return true;
  }

  /** Writes keep their numbers, and the first values of the keys come after them. */
  #versionOf(key: number, write: number): number {
    return write === FIRST_VALUE ? this.#writes.txns.length + key : write;
  }

  #addRead(read: Read): void {
    const { txn, key, write, use } = read;
    const nextWrite = use.writes[read.written];
    if (write !== FIRST_VALUE) {
      const writer = this.#writes.txnOf(write);
      this.#graph.add(writer, txn, WR, write);
      if (nextWrite !== undefined && read.isCertain) this.#graph.add(writer, txn, WW, nextWrite);
    }
    const version = this.#versionOf(key, write);
    if (read.isFirst) {
      const readers = this.#readers[version];
      if (readers === undefined) this.#readers[version] = [txn];
      else readers.push(txn);
    }
    if (read.written === 0 && nextWrite !== undefined) this.#addUpdate(read, version);
  }

  /** A transaction has read a version, and then written the key. No other write may come between. */
  #addUpdate(read: Read, version: number): void {
    const { txn, key, use } = read;
    const writes = this.#writes;
    const name = writes.keys[key] as Key;
    const found = ({ write }: Read): string =>
      readText(write === FIRST_VALUE ? this.#txns.firstOf(name) : writes.values[write]);
    const earlier = use.firstRead;
    use.firstRead ??= read;
    const successor = intAt(this.#successors, version);
    if (earlier !== undefined) {
      if (earlier.write === read.write) return;
      this.#observations.add('lost-update', [txn], [name], () => {
        return `${this.#name(txn)} read key ${valueText(name)} as ${found(earlier)} and as ${found(read)}, and then wrote it. So another write came between one of these reads and its own.`;
      });
    } else if (successor === -1) this.#successors[version] = use.writes.at(-1) ?? outOfRange();
    else {
      const other = writes.txnOf(successor);
      this.#observations.add('lost-update', [other, txn], [name], () => {
        return `${this.#name(other)} and ${this.#name(txn)} both read key ${valueText(name)} as ${found(read)}, and then both wrote it.`;
      });
    }
  }

  /** For each key, the last write of each transaction that counts. */
  #lastWrites(): readonly ReadonlyMap<number, number>[] {
    const writes = this.#writes;
    // A transaction of unknown outcome can come after all others, so it does no harm if no read needs it.
    for (const sources of this.#reading === undefined ? new Set(this.#ambiguous.map((read) => read.sources)) : []) {
      for (const write of sources) if (write !== FIRST_VALUE) this.#isCommitted[writes.txnOf(write)] = 1;
    }
    const byKey = writes.keys.map(() => new Map<number, number>());
    writes.txns.forEach((txn, write) => {
      if (this.#isCommitted[txn] === 1 && !writes.isIntermediate(write))
        byKey[writes.keyNumberOf(write)]?.set(txn, write);
    });
    return byKey;
  }

  /** Adds the rw edges that need no search, and joins versions with those that replaced them after a read. */
  #orderWrites(last: readonly ReadonlyMap<number, number>[]): readonly OpenKey[] {
    const writes = this.#writes;
    const isSuccessor = new Uint8Array(writes.txns.length);
    this.#successors.forEach((successor, version) => {
      if (successor === -1) return;
      isSuccessor[successor] = 1;
      if (version >= writes.txns.length) return;
      for (const reader of this.#readers[version] ?? [])
        this.#graph.add(reader, writes.txnOf(successor), RW, successor);
    });
    const chainFrom = (first: number): readonly Version[] => {
      const chain: Version[] = [];
      for (let write = first; write !== -1; write = intAt(this.#successors, write)) {
        chain.push({ write, writer: writes.txnOf(write), readers: this.#readers[write] ?? [] });
      }
      return chain;
    };
    const ambiguous = new Set(this.#ambiguous.map(({ key }) => key));
    return last.flatMap((byWriter, key) => {
      this.#budget.spend(30 * byWriter.size);
      const unwritten = this.#versionOf(key, FIRST_VALUE);
      replaced(this.#graph, this.#readers[unwritten] ?? [], byWriter);
      const first = intAt(this.#successors, unwritten);
      const blind = [...byWriter.values()].filter((write) => isSuccessor[write] === 0);
      const chains = (first === -1 ? blind : [first, ...blind]).map(chainFrom);
      return chains.length > 1 || ambiguous.has(key) ? [{ key, chains, isFirstKnown: first !== -1 }] : [];
    });
  }

  /**
   * Read atomic: a transaction that sees one write of another one sees all of them. If it read a key from somebody else,
   * that write came later (Biswas, Enea: On the complexity of checking transactional consistency, OOPSLA 2019).
   */
  #findFracturedReads(last: readonly ReadonlyMap<number, number>[], budget: Budget): void {
    const writes = this.#writes;
    for (let at = 0; at < this.#reads.length;) {
      const { txn } = this.#reads[at] ?? outOfRange();
      const byKey = new Map<number, Read>();
      const seen = new Map<number, number>();
      for (let read = this.#reads[at]; read?.txn === txn; read = this.#reads[++at]) {
        if (!read.isFirst) continue;
        byKey.set(read.key, read);
        if (read.write !== FIRST_VALUE) seen.set(writes.txnOf(read.write), read.write);
      }
      if (byKey.size < 2) continue;
      for (const [writer, write] of seen) {
        // The shorter of the two lists, so that a few long transactions do not make this quadratic.
        const [start, end] = [intAt(writes.starts, writer), intAt(writes.starts, writer + 1)];
        budget.spend(10 * Math.min(end - start, byKey.size));
        for (const key of end - start < byKey.size ? writes.keyOf.slice(start, end) : byKey.keys()) {
          const read = byKey.get(key);
          const missed = read === undefined ? undefined : last[key]?.get(writer);
          if (read !== undefined && missed !== undefined) this.#addMissed(read, { seen: write, missed });
        }
      }
    }
  }

  /** `seen` and `missed` are writes of one transaction, and `read` is of the key of the second. */
  #addMissed({ txn, write }: Read, { seen, missed }: { seen: number; missed: number }): void {
    const writes = this.#writes;
    const writer = writes.txnOf(seen);
    if (write !== FIRST_VALUE) this.#graph.add(writer, writes.txnOf(write), SEEN_BEFORE, write, txn);
    else {
      this.#observations.add('fractured-read', [writer, txn], [writes.keyIn(seen), writes.keyIn(missed)], () => {
        return `${this.#name(txn)} read ${this.#name(writer)}'s write of ${writes.text(seen)}, but not its write of ${writes.text(missed)}.`;
      });
    }
  }

  #name(txn: number): string {
    return nameOf(this.#txns, txn);
  }
}
