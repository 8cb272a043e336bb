/**
 * Finds when each value of a queue, stack or priority queue was put in and taken out, as ranks of the timeline. Values
 * must be unique. From `putEnd` to before `takeStart` the value is inside in every order. This module also finds
 * violations of a single value, such as a value taken twice; the algorithms find violations between values.
 */

import type { Operation, Vocabulary } from '../../../histories/op.ts';
import type { Element, PriorityQueueOps, QueueOps, StackOps } from '../../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../../out-of-range.ts';
import { NEVER, type Timeline } from '../timeline.ts';
import { type Decision, illegal, text, undecided } from './algorithm.ts';
import { Numbering } from './orders.ts';

/** How the operations of a vocabulary put in and take out values, and the words for them. */
export interface Container<V extends Vocabulary> {
  readonly name: string;
  /** Past participles, such as enqueued and dequeued. */
  readonly put: string;
  readonly taken: string;
  /** The value that was put in; undefined if the operation takes. */
  putOf(operation: Operation<V>): Element | undefined;
  /** The value that was taken; null if the container was empty, and undefined if the outcome is unknown. */
  takenOf(operation: Operation<V>): Element | null | undefined;
}

/**
 * Arrays indexed by item, except the last three. An open put whose value was never taken is omitted, because it need
 * not have happened.
 */
export interface Items {
  readonly values: readonly Element[];
  /** Positions of operations; -1 if the value was never taken. */
  readonly put: Int32Array;
  readonly take: Int32Array;
  readonly putCall: Int32Array;
  /** The put took effect before this rank. */
  readonly putEnd: Int32Array;
  /** The take took effect after this rank; NEVER if the value was never taken. */
  readonly takeStart: Int32Array;
  readonly takeEnd: Int32Array;
  /** Items that no completed operation took, in the order of `putEnd`. */
  readonly left: Int32Array;
  /** The positions of the operations that found the container empty, in the order of their calls. */
  readonly empties: Int32Array;
  /** The positions of the takes of unknown outcome, in the order of their calls. */
  readonly openTakes: Int32Array;
}

/** The end of the take of a value that was never taken. It comes after the end of all open operations. */
const STAYS = NEVER + 1;

export function itemsOf<V extends Vocabulary>(
  operations: readonly Operation<V>[],
  timeline: Timeline,
  container: Container<V>,
): Items | Decision {
  const found = pair(operations, timeline, container);
  if ('decision' in found) return found;
  const { put, take } = found;
  const returnOf = (item: number): number => intAt(timeline.return, intAt(put, item));
  const { values } = found;
  const left: number[] = [];
  let count = 0;
  for (let id = 0; id < put.length; id++) {
    if (intAt(take, id) === -1) {
      if (returnOf(id) === NEVER) continue;
      left.push(count);
    }
    if (count < id) {
      put[count] = intAt(put, id);
      take[count] = intAt(take, id);
      values[count] = values[id] ?? outOfRange();
    }
    count++;
  }
  values.length = count;
  return inRanks(
    {
      values,
      put: put.subarray(0, count),
      take: take.subarray(0, count),
      left: Int32Array.from(left.sort((a, b) => returnOf(a) - returnOf(b))),
      empties: Int32Array.from(found.empties),
      openTakes: Int32Array.from(found.openTakes),
    },
    timeline,
  );
}

/**
 * Assigns the remaining values to the takes of unknown outcome, each to the earliest one that is unused. An open take
 * has no end, so an earlier one can do everything that a later one can.
 */
export function withOpenTakes(items: Items, timeline: Timeline): Items {
  const take = items.take.slice();
  const matched = Math.min(items.left.length, items.openTakes.length);
  for (let i = 0; i < matched; i++) take[intAt(items.left, i)] = intAt(items.openTakes, i);
  return inRanks({ ...items, take }, timeline);
}

/** Keeps only values that a completed operation took. */
function withoutLeft(items: Items, timeline: Timeline): Items {
  const ids = items.take.map((_, item) => item).filter((item) => items.take[item] !== -1);
  return inRanks(
    {
      ...items,
      values: Array.from(ids, (item) => items.values[item] ?? outOfRange()),
      put: ids.map((item) => intAt(items.put, item)),
      take: ids.map((item) => intAt(items.take, item)),
      left: new Int32Array(0),
    },
    timeline,
  );
}

interface Pairs {
  readonly values: Element[];
  readonly put: Int32Array;
  readonly take: Int32Array;
  readonly empties: readonly number[];
  readonly openTakes: readonly number[];
}

function pair<V extends Vocabulary>(
  operations: readonly Operation<V>[],
  timeline: Timeline,
  container: Container<V>,
): Pairs | Decision {
  const ids = new Numbering<Element>(2 * operations.length);
  const { values } = ids;
  const put = new Int32Array(operations.length);
  const empties: number[] = [];
  const openTakes: number[] = [];
  // Each operation is read once, because long histories spend most of their time waiting for memory. `source` is the
  // id of the value that an operation took plus 1, or -1 if the put of this value comes later or never.
  const source = new Int32Array(operations.length);
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] ?? outOfRange();
    const value = container.putOf(operation);
    if (value !== undefined) {
      const id = values.length;
      if (ids.add(value) < id) return undecided(`Value ${text(value)} is ${container.put} more than once.`);
      put[id] = i;
      continue;
    }
    const taken = container.takenOf(operation);
    if (taken === null) empties.push(i);
    else if (taken === undefined) openTakes.push(i);
    else source[i] = ids.find(taken) + 1 || -1;
  }
  const take = new Int32Array(values.length).fill(-1);
  const takenBy = (i: number): Element => container.takenOf(operations[i] ?? outOfRange()) ?? outOfRange();
  const wrong = (i: number, how: string, named: readonly number[]): Decision =>
    illegal(`Value ${text(takenBy(i))} was ${container.taken}${how}.`, named);
  for (let i = 0; i < source.length; i++) {
    const known = intAt(source, i);
    if (known === 0) continue;
    const id = known > 0 ? known - 1 : ids.find(takenBy(i));
    if (id === -1) return wrong(i, `, but never ${container.put}`, [i]);
    const from = intAt(put, id);
    const other = intAt(take, id);
    if (other !== -1) return wrong(i, ' twice', [from, other, i]);
    if (intAt(timeline.return, i) < intAt(timeline.call, from))
      return wrong(i, ` before it was ${container.put}`, [i, from]);
    take[id] = i;
  }
  return { values, put: put.subarray(0, values.length), take, empties, openTakes };
}

function inRanks(
  pairs: Pick<Items, 'values' | 'put' | 'take' | 'left' | 'empties' | 'openTakes'>,
  timeline: Timeline,
): Items {
  const { put, take } = pairs;
  const count = put.length;
  const putCall = new Int32Array(count);
  const putEnd = new Int32Array(count);
  const takeStart = new Int32Array(count).fill(NEVER);
  const takeEnd = new Int32Array(count).fill(STAYS);
  for (let item = 0; item < count; item++) {
    const source = intAt(put, item);
    const target = intAt(take, item);
    const called = intAt(timeline.call, source);
    const ended = intAt(timeline.return, source);
    putCall[item] = called;
    putEnd[item] = ended;
    if (target === -1) continue;
    const end = intAt(timeline.return, target);
    takeEnd[item] = end;
    takeStart[item] = Math.max(intAt(timeline.call, target), called);
    if (end < ended) putEnd[item] = end;
  }
  return { ...pairs, putCall, putEnd, takeStart, takeEnd };
}

export const queueContainer: Container<QueueOps> = {
  name: 'queue',
  put: 'enqueued',
  taken: 'dequeued',
  putOf: (operation) => (operation.f === 'enqueue' ? operation.input.value : undefined),
  takenOf: (operation) =>
    operation.f === 'dequeue' && operation.outcome === 'ok' ? operation.output.value : undefined,
};

export const stackContainer: Container<StackOps> = {
  name: 'stack',
  put: 'pushed',
  taken: 'popped',
  putOf: (operation) => (operation.f === 'push' ? operation.input.value : undefined),
  takenOf: (operation) => (operation.f === 'pop' && operation.outcome === 'ok' ? operation.output.value : undefined),
};

export const priorityQueueContainer: Container<PriorityQueueOps> = {
  name: 'priority queue',
  put: 'inserted',
  taken: 'polled',
  putOf: (operation) => (operation.f === 'insert' ? operation.input.value : undefined),
  takenOf: (operation) => (operation.f === 'poll' && operation.outcome === 'ok' ? operation.output.value : undefined),
};

/**
 * All operations on these items, for a witness. If only takes of unknown outcome can have taken an item, the proof is
 * by counting: it includes all earlier remaining values and the open takes, which are one too few.
 */
export function operationsOn(items: Items, chain: readonly number[]): number[] {
  const named = new Set<number>();
  const takenFor = new Map<number, number>();
  items.left.forEach((item, rank) => {
    takenFor.set(item, rank);
  });
  let competing = 0;
  for (const item of chain) {
    const rank = takenFor.get(item);
    named.add(intAt(items.put, item));
    if (rank === undefined) named.add(intAt(items.take, item));
    else competing = Math.max(competing, Math.min(rank, items.openTakes.length));
  }
  for (let rank = 0; rank < competing; rank++) {
    named.add(intAt(items.put, intAt(items.left, rank)));
    named.add(intAt(items.openTakes, rank));
  }
  return [...named];
}

/** The smallest number of these items that together cover all gaps from `first` to before `end`. */
export function covering(
  items: Pick<Items, 'putEnd' | 'takeStart'>,
  members: Iterable<number>,
  first: number,
  end: number,
  timeline: Timeline,
): number[] {
  const startingAt = new Int32Array(timeline.events.length + 1).fill(-1);
  for (const item of members) {
    if (intAt(items.putEnd, item) < intAt(items.takeStart, item)) startingAt[intAt(items.putEnd, item)] = item;
  }
  const chain: number[] = [];
  let covered = first;
  let rank = 0;
  while (covered < end) {
    let best = -1;
    let reach = covered;
    for (; rank <= covered && rank < startingAt.length; rank++) {
      const item = intAt(startingAt, rank);
      if (item === -1) continue;
      const until = intAt(items.takeStart, item);
      if (until > reach) {
        reach = until;
        best = item;
      }
    }
    if (best === -1) throw new Error('the items leave a gap');
    chain.push(best);
    covered = reach;
  }
  return chain;
}

/** The functions of an algorithm for stacks or priority queues that `decideWithOpenTakes` needs. */
interface ContainerAlgorithm {
  /** Decides items without regard to open takes. */
  decide(items: Items, timeline: Timeline): Decision;
  /** Sorts all items, so that a remaining value blocks only takes that come after it in this order. */
  byPrecedence(items: Items, timeline: Timeline): Int32Array;
}

/**
 * Handles takes of unknown outcome for stacks and priority queues. It is unknown which values they took, if any. The
 * values that completed operations took must be legal without the others. For the remaining values there is one guess:
 * each must be removed before the end of the first operation that it blocks, and the open takes, in the order of their
 * calls, take the value with the earliest deadline. If the result is legal, so is the history. If there are too few
 * open takes, it is illegal. Otherwise the question stays open.
 */
export function decideWithOpenTakes(items: Items, timeline: Timeline, taking: ContainerAlgorithm): Decision {
  if (items.openTakes.length === 0 || items.left.length === 0) return taking.decide(items, timeline);
  const certain = taking.decide(withoutLeft(items, timeline), timeline);
  if (certain.decision !== 'legal') return certain;
  const outBy = deadlines(items, taking.byPrecedence(items, timeline), timeline);
  // Values without a deadline are not taken, because a take that need not have happened is best omitted.
  const mustGo = items.left.filter((item) => intAt(outBy, item) < NEVER);
  const left = mustGo.sort((a, b) => intAt(outBy, a) - intAt(outBy, b));
  const tooLate = left.findIndex((item, at) => !(callOf(items.openTakes[at], timeline) < intAt(outBy, item)));
  if (tooLate !== -1) return tooFew(items, left.subarray(0, tooLate + 1), outBy, timeline);
  const guessed = taking.decide(withOpenTakes({ ...items, left }, timeline), timeline);
  if (guessed.decision === 'legal') return guessed;
  return undecided('Operations of unknown outcome may have taken values, and it is not known which.');
}

const callOf = (take: number | undefined, timeline: Timeline): number =>
  take === undefined ? NEVER : intAt(timeline.call, take);

/** All these values must be removed before the deadline of the last one, and fewer open takes were called by then. */
function tooFew(items: Items, left: Int32Array, outBy: Int32Array, timeline: Timeline): Decision {
  const putOfTake = new Map<number, number>();
  items.take.forEach((take, item) => {
    putOfTake.set(take, intAt(items.put, item));
  });
  const named: number[] = [...items.openTakes.subarray(0, left.length - 1)];
  for (const item of left) {
    // The deadline is the end of a take, or of an operation that found the container empty.
    const position = intAt(timeline.events, intAt(outBy, item)) >> 1;
    named.push(intAt(items.put, item), position, putOfTake.get(position) ?? position);
  }
  const because =
    left.length === 1
      ? `Value ${text(items.values[intAt(left, 0)] ?? outOfRange())} blocked another operation, and no operation can have removed it in time.`
      : `${left.length} values blocked other operations, and too few operations can have removed them in time.`;
  return illegal(because, named);
}

/**
 * For each remaining item, the earliest end of an operation that begins when the item is certainly inside, and that is
 * blocked by it.
 */
function deadlines(items: Items, byPrecedence: Int32Array, timeline: Timeline): Int32Array {
  const ends = new EarliestEnd(timeline.events.length);
  for (const empty of items.empties) ends.add(intAt(timeline.call, empty), intAt(timeline.return, empty));
  const outBy = new Int32Array(items.put.length).fill(NEVER);
  for (const item of byPrecedence) {
    if (items.take[item] === -1) outBy[item] = ends.from(intAt(items.putEnd, item));
    else ends.add(intAt(items.takeStart, item), intAt(items.takeEnd, item));
  }
  return outBy;
}

/** The earliest end of all added intervals that start at a rank or later (a Fenwick tree of minima). */
class EarliestEnd {
  readonly #least: Int32Array;

  constructor(ranks: number) {
    this.#least = new Int32Array(ranks + 1).fill(NEVER);
  }

  add(start: number, end: number): void {
    const least = this.#least;
    for (let at = least.length - 1 - start; at < least.length; at += at & -at) {
      if (intAt(least, at) > end) least[at] = end;
    }
  }

  from(start: number): number {
    let end = NEVER;
    for (let at = this.#least.length - 1 - start; at > 0; at -= at & -at) end = Math.min(end, intAt(this.#least, at));
    return end;
  }
}
