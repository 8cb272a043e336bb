/**
 * The short way through the history of a set. Each element is a part, so a million operations are some hundred thousand
 * parts of a few operations each, and preparing a part as `part.ts` does takes ten times as long as deciding it. Here one
 * sweep orders all elements, and one replay proves the order. Elements that are illegal or may have ties are left to
 * `part.ts`.
 */
import type { Operation } from '../../histories/op.ts';
import type { Element, SetOps } from '../../histories/vocabularies.ts';
import { set } from '../models/sets.ts';
import { partitionByElement } from '../models/texts.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import { Numbering } from './algorithms/orders.ts';
import { roleOf, SetSweep } from './algorithms/set-turns.ts';
import type { Part } from './explanation.ts';
import { PartsReplay } from './replay.ts';
import { isTied } from './timeline.ts';

type SetOperation = Operation<SetOps>;

/** This many operations are ordered and replayed at a time, so that the replay finds them in the processor's cache. */
const SLICE = 512;

export interface ProvedElements {
  /** The number of all elements. */
  readonly count: number;
  /** The elements that are not proved legal, in the order in which they appear. */
  readonly left: readonly Part<SetOps>[];
  /** Splits the order by element. This takes longer than the proof, and most callers do not need it. */
  linearizations(): { readonly key: string; readonly order: readonly number[] }[];
}

/** Undefined if an operation is not one of a set, or if the operations are not in the order of their calls. */
export function proveElements(operations: readonly SetOperation[]): ProvedElements | undefined {
  const feed = new Feed(operations);
  const { sweep, of } = feed;
  const replay = new PartsReplay(operations, set, of);
  if (!feed.run(replay)) return undefined;
  const { count } = feed;
  const isLeft = feed.hasTies ? mayHaveTies(operations, of, count) : new Uint8Array(count);
  feed.end(isLeft);
  replay.follow(sweep.order);
  replay.end(isLeft);
  const { order } = sweep;
  // A copy, because the caller may change its array before it asks for the linearizations.
  const all = operations.slice();
  return {
    count,
    left: isLeft.includes(1) ? partsOf(all, of, (element) => isLeft[element] === 1) : [],
    linearizations() {
      const found = new Array<{ key: string; order: number[] } | undefined>(count);
      for (let i = 0; i < all.length; i++) {
        const element = intAt(of, i);
        if (isLeft[element] === 0) found[element] ??= { key: keyOf(all[i] ?? outOfRange()), order: [] };
      }
      for (const position of order) found[intAt(of, position)]?.order.push((all[position] ?? outOfRange()).id);
      return found.filter((one) => one !== undefined);
    },
  };
}

/**
 * Gives the operations to the sweep. It also does what `check.ts` does in passes of their own, because each pass through a
 * long history waits for memory again.
 */
class Feed {
  readonly sweep: SetSweep;
  /** The element of each position. Elements are numbered in the order in which they appear. */
  readonly of: Int32Array;
  hasTies = false;
  readonly #operations: readonly SetOperation[];
  readonly #numbers: Numbering<Element>;
  /** The last return of each process. */
  readonly #ended: number[] = [];
  readonly #names = new Array<Element>(SLICE).fill(0);
  /** The number of elements after each slice. */
  readonly #counts: number[] = [];

  constructor(operations: readonly SetOperation[]) {
    const { length } = operations;
    this.#operations = operations;
    this.#numbers = new Numbering(length + 1);
    this.of = new Int32Array(length);
    this.sweep = new SetSweep(length, length);
  }

  get count(): number {
    return this.#numbers.values.length;
  }

  /** Returns false if one of the operations does not fit. */
  run(replay: PartsReplay<SetOps, boolean>): boolean {
    const { length } = this.#operations;
    for (let from = 0; from < length; from += SLICE) {
      const to = Math.min(from + SLICE, length);
      if (!this.#readTimes(from, to)) return false;
      this.#readNames(from, to);
      this.#readRoles(from, to);
      this.#call(from, to);
      replay.follow(this.sweep.order);
    }
    return true;
  }

  /** Places the remaining operations, and marks the illegal elements. */
  end(marked: Uint8Array): void {
    for (let element = 0; element < marked.length; element++) {
      this.sweep.advance(element, Infinity);
      if (this.sweep.isIllegal(element)) marked[element] = 1;
    }
  }

  // These are short loops of their own, because the processor then loads the fields of many operations at once.

  #readTimes(from: number, to: number): boolean {
    const { returns } = this.sweep;
    let previous = this.#operations[Math.max(0, from - 1)]?.call ?? outOfRange();
    for (let i = from; i < to; i++) {
      const { f, process, call, return: end, outcome } = this.#operations[i] ?? outOfRange();
      if (call < previous || (f !== 'add' && f !== 'remove' && f !== 'contains')) return false;
      previous = call;
      const before = this.#ended[process];
      if (before !== undefined && isTied(before, call)) this.hasTies = true;
      this.#ended[process] = end;
      returns[i] = outcome === 'ok' ? Math.min(end, Number.MAX_VALUE) : Infinity;
    }
    return true;
  }

  #readNames(from: number, to: number): void {
    const names = this.#names;
    for (let i = from; i < to; i++) names[i - from] = nameOf(this.#operations[i] ?? outOfRange());
    for (let i = from; i < to; i++) this.of[i] = this.#numbers.add(names[i - from] ?? outOfRange());
  }

  #readRoles(from: number, to: number): void {
    const { roles } = this.sweep;
    for (let i = from; i < to; i++) roles[i] = roleOf(this.#operations[i] ?? outOfRange());
  }

  #call(from: number, to: number): void {
    const { sweep, of } = this;
    const now = this.#operations[from]?.call ?? outOfRange();
    // Most elements that appeared two slices ago are not called again. Place their last operations now, while these are
    // in the cache.
    this.#counts.push(this.count);
    const end = this.#counts.at(-3) ?? 0;
    for (let element = this.#counts.at(-4) ?? 0; element < end; element++) sweep.advance(element, now);
    for (let i = from; i < to; i++) {
      sweep.advance(intAt(of, i), (this.#operations[i] ?? outOfRange()).call);
      sweep.call(intAt(of, i), i);
    }
  }
}

const keyOf = ({ input }: SetOperation): string => partitionByElement(input.key, input.element);

/** The key of the part, but as a number if it is the text of one. This saves making a text for most operations. */
function nameOf(operation: SetOperation): Element {
  const { key, element } = operation.input;
  if (key === undefined && typeof element === 'number') return element;
  const text = keyOf(operation);
  return typeof element === 'bigint' && String(Number(text)) === text ? Number(text) : text;
}

/**
 * Marks each element of which a process called an operation at the time of an earlier return. Only the last operation of
 * the process is told apart by its element, so some elements are marked in vain.
 */
function mayHaveTies(operations: readonly SetOperation[], of: Int32Array, count: number): Uint8Array {
  const marked = new Uint8Array(count);
  const processes = new Map<number, { element: number; lastReturn: number; earlierReturn: number }>();
  operations.forEach(({ process, call, return: end }, i) => {
    const element = intAt(of, i);
    const known = processes.get(process) ?? { element, lastReturn: -Infinity, earlierReturn: -Infinity };
    processes.set(process, known);
    if (known.earlierReturn >= call || (known.element === element && known.lastReturn >= call)) marked[element] = 1;
    known.earlierReturn = Math.max(known.earlierReturn, known.lastReturn);
    known.lastReturn = end;
    known.element = element;
  });
  return marked;
}

function partsOf(operations: readonly SetOperation[], of: Int32Array, isWanted: (element: number) => boolean) {
  const parts = new Map<number, { key: string; operations: SetOperation[] }>();
  operations.forEach((operation, i) => {
    const element = intAt(of, i);
    if (!isWanted(element)) return;
    const part = parts.get(element) ?? { key: keyOf(operation), operations: [] };
    parts.set(element, part);
    part.operations.push(operation);
  });
  return [...parts.values()];
}
