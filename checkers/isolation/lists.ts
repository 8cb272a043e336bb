/**
 * Infers dependencies from transactions that append to lists (Kingsbury, Alvaro: Elle, PVLDB 14(3), 2020). A read shows
 * the order of the appends before it. So the longest read gives the order of a list, and every other read must be a prefix
 * of it. Appends that no read contains came later.
 */
import type { TxnValue } from '../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Budget } from './budget.ts';
import { DependencyGraph, RW, replaced, WR, WW, WW_IF_COMMITTED } from './graph.ts';
import {
  abortedRead,
  committedAtFirst,
  hasFailed,
  type Inferred,
  Observations,
  type OpenKey,
  repeatedElement,
  Writes,
} from './inferred.ts';
import { COMMITTED, type Transactions } from './transactions.ts';
import { nameOf, readText, valueText } from './words.ts';

type List = readonly TxnValue[];

const EMPTY: List = [];
const NO_PLACE = -1;

interface Read {
  readonly txn: number;
  readonly key: number;
  readonly value: List;
  /** Without the transaction's own appends at the end. */
  readonly length: number;
  /** The next append of the transaction to this list, or -1. */
  nextAppend: number;
  /** The transaction read the list before its first append. */
  readonly isFirst: boolean;
}

/** What a transaction has done with one list so far. */
interface Use {
  readonly txn: number;
  lastRead: Read | undefined;
  /** The appends since the last read, and the reads since the last append. */
  appended: TxnValue[];
  reads: Read[];
  hasAppended: boolean;
}

/** The order of one list. */
interface Order {
  longest: List;
  reader: number;
  /** The writes in this order. */
  places: number[];
  /** The first place with an append of a failed transaction. */
  firstFailed: number;
  /** Two reads disagree about the order, so each one shows only the order of its own elements. */
  isDisputed: boolean;
  /** Reads that see the whole list. */
  readonly upToDate: number[];
  /** By length of the read, the first transaction that read the list and then appended to it. */
  readonly replacing: Map<number, number>;
}

export function inferFromLists(txns: Transactions, budget: Budget): Inferred {
  return new ListInference(txns, budget).run();
}

class ListInference {
  readonly #txns: Transactions;
  readonly #budget: Budget;
  readonly #writes: Writes;
  readonly #observations = new Observations();
  readonly #graph: DependencyGraph;
  readonly #isCommitted: Uint8Array;
  readonly #orders: readonly Order[];
  /** The place of each write in the order of its list. */
  readonly #placeOf: Int32Array;
  readonly #reads: Read[] = [];
  /** The appends in each read that contradicts the longest one. */
  readonly #disputing: Pick<Order, 'places' | 'reader'>[] = [];
  /** By list, its use by the last transaction that had one. */
  readonly #uses = new Map<number, Use>();
  readonly #seenBy = new Map<number, number>();

  constructor(txns: Transactions, budget: Budget) {
    this.#budget = budget;
    this.#txns = txns;
    this.#writes = new Writes(txns, budget);
    this.#graph = new DependencyGraph(txns.count);
    this.#isCommitted = committedAtFirst(txns);
    this.#placeOf = new Int32Array(this.#writes.txns.length).fill(NO_PLACE);
    this.#orders = this.#writes.keys.map(() => ({
      longest: EMPTY,
      reader: -1,
      places: [],
      firstFailed: Number.POSITIVE_INFINITY,
      isDisputed: false,
      upToDate: [],
      replacing: new Map(),
    }));
  }

  run(): Inferred {
    for (let txn = 0; txn < this.#txns.count; txn++) {
      if (this.#txns.outcomes[txn] === COMMITTED) this.#collectReads(txn);
    }
    for (const [key, order] of this.#orders.entries()) this.#placeElements(order, key);
    for (const read of this.#reads) this.#examine(read);
    const later = this.#appendsWithoutPlace();
    for (const { places, reader } of [...this.#orders, ...this.#disputing]) this.#orderAppends(places, reader);
    for (const read of this.#reads) this.#addRead(read);
    const open = this.#orders.flatMap((order, key) => this.#addLater(order, key, later[key] ?? outOfRange()));
    return {
      writes: this.#writes,
      graph: this.#graph,
      observations: this.#observations,
      isCommitted: this.#isCommitted,
      seenBy: this.#seenBy,
      open,
      ambiguous: [],
      findFracturedReads: (budget) => this.#findFracturedReads(budget),
    };
  }

  #collectReads(txn: number): void {
    let write = intAt(this.#writes.starts, txn);
    for (const [f, name, value] of this.#txns.ops[txn] ?? outOfRange()) {
      const key = this.#writes.numberOf(name);
      let use = this.#uses.get(key);
      if (use?.txn !== txn) {
        use = { txn, lastRead: undefined, appended: [], reads: [], hasAppended: false };
        this.#uses.set(key, use);
      }
      if (f === 'r') {
        this.#collectRead(use, key, (value ?? null) as List | null);
        continue;
      }
      for (const read of use.reads) read.nextAppend = write;
      write++;
      use.reads = [];
      use.appended.push(value as TxnValue);
      use.hasAppended = true;
    }
  }

  /** Compares a read with the earlier reads and appends of its transaction. */
  #collectRead(use: Use, key: number, found: List | null): void {
    const { txn, lastRead, appended } = use;
    const value = found ?? EMPTY;
    this.#budget.spend(20 + value.length);
    const known = lastRead === undefined ? appended : [...lastRead.value, ...appended];
    const isConsistent = lastRead === undefined ? endsWith(value, known) : isEqual(value, known);
    if (!isConsistent) {
      this.#observations.add('internal', [txn], [this.#writes.keys[key] ?? outOfRange()], () => {
        const expected = `${lastRead === undefined ? 'a list that ends in ' : ''}${readText(known)}`;
        const name = valueText(this.#writes.keys[key] ?? null);
        return `${this.#name(txn)} read key ${name} as ${readText(found)}, but after its own earlier operations it must find ${expected}.`;
      });
    }
    const length = isConsistent ? (lastRead?.length ?? value.length - appended.length) : value.length;
    const read = { txn, key, value, length, nextAppend: -1, isFirst: !use.hasAppended };
    this.#reads.push(read);
    use.reads.push(read);
    use.lastRead = read;
    use.appended = [];
    const order = this.#orders[key] as Order;
    if (value.length <= order.longest.length) return;
    order.longest = value;
    order.reader = txn;
  }

  /** The longest read gives each append its place. */
  #placeElements(order: Order, key: number): void {
    for (const [place, element] of order.longest.entries()) {
      const write = this.#seen(order.reader, key, element);
      if (write === undefined) order.places.push(-1);
      else if (this.#placeOf[write] !== NO_PLACE) {
        this.#addDuplicate(order.reader, write);
        order.places.push(-1);
      } else {
        this.#placeOf[write] = place;
        order.places.push(write);
        if (hasFailed(this.#txns, this.#writes.txnOf(write))) order.firstFailed = Math.min(order.firstFailed, place);
      }
    }
  }

  #addDuplicate(reader: number, write: number): void {
    repeatedElement({ observations: this.#observations, writes: this.#writes }, this.#txns, reader, write);
  }

  /** Notes that a read contains this element. Returns its append, if there is one. */
  #seen(reader: number, key: number, element: TxnValue): number | undefined {
    const write = this.#writes.of(key, element);
    if (write === undefined) {
      this.#observations.add('garbage-read', [reader], [this.#writes.keys[key] ?? outOfRange()], () => {
        const name = valueText(this.#writes.keys[key] ?? null);
        return `${this.#name(reader)} read ${valueText(element)} in key ${name}, but no transaction that can have taken effect appended it.`;
      });
      return undefined;
    }
    const writer = this.#writes.txnOf(write);
    if (!hasFailed(this.#txns, writer) && this.#isCommitted[writer] !== 1) {
      this.#isCommitted[writer] = 1;
      this.#seenBy.set(writer, reader);
    }
    return write;
  }

  #examine(read: Read): void {
    const { txn, key, value, length, nextAppend, isFirst } = read;
    this.#budget.spend(20 + value.length);
    const order = this.#orders[key] as Order;
    if (!isPrefix(value, order.longest)) {
      this.#examineAlone(read, order);
      return;
    }
    if (length > order.firstFailed) {
      abortedRead(
        { observations: this.#observations, writes: this.#writes },
        this.#txns,
        txn,
        order.places[order.firstFailed] ?? -1,
      );
    }
    this.#examineLast(read, order.places[length - 1] ?? -1);
    for (let write = nextAppend; write !== -1; write = this.#writes.next[write] ?? outOfRange()) {
      const place = intAt(this.#placeOf, write);
      if (place !== NO_PLACE && place < length) this.#addFutureRead(txn, write);
    }
    if (isFirst && nextAppend !== -1) this.#examineUpdate(read, order);
  }

  /** A transaction has read a list, and then appended to it. No other append may come between. */
  #examineUpdate({ txn, key, value }: Read, order: Order): void {
    const found = (): string => `key ${valueText(this.#writes.keys[key] ?? null)} as ${readText(value)}`;
    const other = order.replacing.get(value.length);
    if (other === undefined) order.replacing.set(value.length, txn);
    else if (other !== txn) {
      this.#observations.add('lost-update', [other, txn], [this.#writes.keys[key] ?? outOfRange()], () => {
        return `${this.#name(other)} and ${this.#name(txn)} both read ${found()}, and then both appended to it.`;
      });
    }
  }

  /** Reports a lost update if the append that came between was blind, so that `#examineUpdate` has not found it. */
  #examineNext({ txn, value, nextAppend, isFirst }: Read, order: Order, between: number): void {
    const writer = this.#writes.txnOf(between);
    if (!isFirst || nextAppend === -1 || writer === txn || this.#observations.first.has('lost-update')) return;
    const place = intAt(this.#placeOf, nextAppend);
    if (place !== NO_PLACE && place < value.length) return;
    this.#observations.add('lost-update', [writer, txn, order.reader], [this.#writes.keyIn(between)], () => {
      const [own, other] = [nextAppend, between].map((write) => valueText(this.#writes.values[write] ?? null));
      const read = `${this.#name(txn)} read ${this.#writes.keyText(between)} as ${readText(value)} and then appended ${own} to it`;
      return `${read}, but ${this.#name(writer)}'s append of ${other} came between, as ${this.#name(order.reader)} shows.`;
    });
  }

  /** The last append of each transaction that no read contains, by list. */
  #appendsWithoutPlace(): readonly Map<number, number>[] {
    const byList = this.#orders.map(() => new Map<number, number>());
    for (const [write, txn] of this.#writes.txns.entries()) {
      if (this.#placeOf[write] !== NO_PLACE || this.#isCommitted[txn] !== 1) continue;
      byList[this.#writes.keyOf[write] ?? -1]?.set(txn, write);
      const next = this.#writes.next[write] ?? outOfRange();
      if (next !== -1 && this.#placeOf[next] !== NO_PLACE) this.#addSkipped(write, next);
    }
    return byList;
  }

  #addSkipped(first: number, second: number): void {
    const writer = this.#writes.txnOf(first);
    const { reader } = this.#orders[this.#writes.keyNumberOf(first)] ?? outOfRange();
    this.#observations.add('incompatible-order', [writer, reader], [this.#writes.keyIn(first)], () => {
      const [one, other] = [first, second].map((write) => valueText(this.#writes.values[write] ?? null));
      return `${this.#name(writer)} appended ${one} to ${this.#writes.keyText(first)} before ${other}, but ${this.#name(reader)} read ${other} without ${one}.`;
    });
  }

  /** A read that contradicts the longest one. */
  #examineAlone(read: Read, order: Order): void {
    const { txn, key, value, length, nextAppend } = read;
    this.#budget.spend(20 * value.length);
    const found = new Set<number>();
    let isKnown = true;
    for (const element of value) {
      const write = this.#seen(txn, key, element);
      if (write === undefined) {
        isKnown = false;
        continue;
      }
      const writer = this.#writes.txnOf(write);
      if (found.has(write)) {
        this.#addDuplicate(txn, write);
        isKnown = false;
      }
      found.add(write);
      if (writer === txn && nextAppend !== -1 && write >= nextAppend) this.#addFutureRead(txn, write);
      if (hasFailed(this.#txns, writer))
        abortedRead({ observations: this.#observations, writes: this.#writes }, this.#txns, txn, write);
    }
    this.#examineLast(read, this.#writes.of(key, value[length - 1] as TxnValue) ?? -1);
    order.isDisputed = true;
    this.#disputing.push({ places: [...found], reader: txn });
    if (!isKnown) return;
    this.#observations.add('incompatible-order', [txn, order.reader], [this.#writes.keys[key] ?? outOfRange()], () => {
      const name = valueText(this.#writes.keys[key] ?? null);
      return `${this.#name(txn)} read key ${name} as ${readText(value)}, and ${this.#name(order.reader)} read it as ${readText(order.longest)}: they disagree about the order of its elements.${differenceText(value, order.longest)}`;
    });
  }

  /** The last element of a read must be the last append of its transaction. */
  #examineLast({ txn }: Read, write: number): void {
    if (write === -1 || !this.#writes.isIntermediate(write)) return;
    const writer = this.#writes.txnOf(write);
    if (writer === txn) return;
    this.#observations.add('G1b', [writer, txn], [this.#writes.keyIn(write)], () => {
      return `${this.#name(txn)} read ${this.#name(writer)}'s append of ${this.#writes.text(write)}, but not its later append to the same key.`;
    });
  }

  #addFutureRead(txn: number, write: number): void {
    this.#observations.add('future-read', [txn], [this.#writes.keyIn(write)], () => {
      return `${this.#name(txn)} read its own append of ${this.#writes.text(write)} before it had made it.`;
    });
  }

  /** Each append in a read follows the one before. */
  #orderAppends(places: readonly number[], reader: number): void {
    let before = -1;
    let certain = -1;
    let failed = -1;
    for (const write of places) {
      if (write === -1) continue;
      const writer = this.#writes.txnOf(write);
      if (this.#isCommitted[writer] !== 1) {
        failed = write;
        continue;
      }
      if (failed !== -1) {
        const aborted = failed;
        this.#observations.add(
          'dirty-update',
          [this.#writes.txnOf(aborted), writer, reader],
          [this.#writes.keyIn(write)],
          () => {
            return `${this.#name(writer)} appended ${this.#writes.text(write)} after ${this.#name(this.#writes.txnOf(aborted))}'s append of ${valueText(this.#writes.values[aborted] ?? null)}, which had failed.`;
          },
        );
      }
      if (write < before && this.#writes.txnOf(before) === writer) this.#addReversed(reader, write, before);
      const isCertain = this.#isCertain(write);
      if (isCertain && certain !== -1) this.#graph.add(this.#writes.txnOf(certain), writer, WW, write, reader);
      if (before !== -1 && (!isCertain || before !== certain)) {
        this.#graph.add(this.#writes.txnOf(before), writer, WW_IF_COMMITTED, write, reader);
      }
      before = write;
      if (isCertain) certain = write;
    }
  }

  /** Whether no failed transaction has appended the same element. */
  #isCertain(write: number): boolean {
    return this.#writes.repetitionsOf(write) === undefined;
  }

  #addReversed(reader: number, first: number, second: number): void {
    const writer = this.#writes.txnOf(first);
    this.#observations.add('incompatible-order', [writer, reader], [this.#writes.keyIn(first)], () => {
      const [one, other] = [first, second].map((write) => valueText(this.#writes.values[write] ?? null));
      return `${this.#name(writer)} appended ${one} to ${this.#writes.keyText(first)} before ${other}, but ${this.#name(reader)} read them in the opposite order.`;
    });
  }

  #addRead(read: Read): void {
    const { txn, key, value, length } = read;
    const order = this.#orders[key] as Order;
    const last = length === 0 ? undefined : this.#writes.of(key, value[length - 1] as TxnValue);
    const writer = last === undefined ? -1 : this.#writes.txnOf(last);
    if (last !== undefined && this.#isCommitted[writer] === 1) this.#graph.add(writer, txn, WR, last);
    if (order.isDisputed) return;
    for (let place = length; place < order.places.length; place++) {
      const write = order.places[place] as number;
      const next = write === -1 ? -1 : this.#writes.txnOf(write);
      if (next === -1 || this.#isCommitted[next] !== 1) continue;
      this.#graph.add(txn, next, RW, write);
      this.#examineNext(read, order, write);
      return;
    }
    order.upToDate.push(txn);
  }

  /** A transaction that sees one append of another one must see all of them. */
  #findFracturedReads(budget: Budget): void {
    for (let first = 0; first < this.#reads.length;) {
      const { txn } = this.#reads[first] as Read;
      let end = first + 1;
      while (this.#reads[end]?.txn === txn) end++;
      const reads = this.#reads.slice(first, end).filter(({ key }) => this.#orders[key]?.isDisputed === false);
      if (reads.length > 1) this.#findFractured(txn, reads, budget);
      first = end;
    }
  }

  #findFractured(txn: number, reads: readonly Read[], budget: Budget): void {
    const writes = this.#writes;
    const byKey = new Map(reads.map((read) => [read.key, read]));
    if (byKey.size === 1) return;
    for (const { key, length } of byKey.values()) {
      const { places } = this.#orders[key] as Order;
      for (let at = 0; at < length; at++) {
        const seen = places[at] ?? outOfRange();
        if (seen === -1 || writes.isIntermediate(seen)) continue;
        const writer = writes.txnOf(seen);
        if (writer === txn || this.#isCommitted[writer] !== 1) continue;
        for (let write = intAt(writes.starts, writer); write < intAt(writes.starts, writer + 1); write++) {
          budget.spend(2);
          const other = byKey.get(writes.keyNumberOf(write));
          const place = intAt(this.#placeOf, write);
          if (other === undefined || other.key === key || (place !== NO_PLACE && place < other.length)) continue;
          this.#observations.add('fractured-read', [writer, txn], [writes.keyIn(seen), writes.keyIn(write)], () => {
            const appended = `${this.#name(writer)}'s append of ${writes.text(seen)}`;
            return `${this.#name(txn)} read ${appended}, but not its append of ${writes.text(write)}.`;
          });
          return;
        }
      }
    }
  }

  /** Appends that no read contains come after the others, and after all reads. Returns them if their order matters. */
  #addLater(order: Order, key: number, later: ReadonlyMap<number, number>): readonly OpenKey[] {
    if (later.size === 0 || order.isDisputed) return [];
    const placed = order.places.filter((write) => write !== -1 && this.#isCommitted[this.#writes.txnOf(write)] === 1);
    for (const last of new Set([placed.at(-1), placed.findLast((write) => this.#isCertain(write))])) {
      if (last === undefined) continue;
      const relation = this.#isCertain(last) ? WW : WW_IF_COMMITTED;
      for (const [writer, write] of later)
        this.#graph.add(this.#writes.txnOf(last), writer, relation, write, order.reader);
    }
    replaced(this.#graph, order.upToDate, later);
    if (later.size === 1) return [];
    // A transaction that has read the whole list must be the next to append to it.
    const updater = order.replacing.get(order.longest.length);
    const versions = Array.from(later, ([writer, write]) => ({ write, writer, readers: [] }));
    versions.sort((a, b) => Number(b.writer === updater) - Number(a.writer === updater));
    return [{ key, chains: versions.map((version) => [version]), isFirstKnown: versions[0]?.writer === updater }];
  }

  #name(txn: number): string {
    return nameOf(this.#txns, txn);
  }
}

/** Long lists are shown without their middle, where they may differ. */
function differenceText(list: List, longest: List): string {
  if (!readText(longest).includes(' more ...')) return '';
  const at = list.findIndex((element, place) => element !== longest[place]);
  return ` Element ${at + 1} is ${readText(list[at])} in the first, and ${readText(longest[at])} in the second.`;
}

function endsWith(list: List, end: List): boolean {
  const start = list.length - end.length;
  return start >= 0 && end.every((element, at) => list[start + at] === element);
}

const isEqual = (a: List, b: List): boolean => a.length === b.length && isPrefix(a, b);

function isPrefix(value: List, longest: List): boolean {
  if (value === longest) return true;
  for (let at = 0; at < value.length; at++) if (value[at] !== longest[at]) return false;
  return true;
}
