/**
 * Converts the calls and returns of operations to ranks: 0 for the first event, 1 for the second, and so on. If a call
 * and a return have the same time, the call gets the lower rank, because intervals are closed and the two operations
 * are concurrent. Searches and algorithms can therefore compare ranks with `<`, and can sort by using a rank as an
 * index.
 */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import { type Arrays, freshArrays } from './arrays.ts';

/** The return of an operation of unknown outcome. Greater than any rank. */
export const NEVER = 2 ** 30;

/**
 * If the range of positions is larger than this factor times the number of events, sorting is cheaper than an array
 * with one element per position.
 */
const MAX_SPREAD = 32;

/**
 * Event `g` is followed by gap `g`. An operation can take effect in every gap from its call to the last one before its
 * return.
 */
export interface Timeline {
  /** The ranks of the call and the return of each operation. */
  readonly call: Int32Array;
  readonly return: Int32Array;
  /** The event at each rank: 2 * operation, plus 1 if the event is its return. */
  readonly events: Int32Array;
}

export function timelineOf<V extends Vocabulary>(
  operations: readonly Operation<V>[],
  arrays: Arrays = freshArrays,
): Timeline {
  return rankByPosition(operations, arrays) ?? rankBySorting(operations, arrays);
}

/**
 * A completed operation must be in every legal order. Any other operation may take effect at any time after its call,
 * or never.
 */
export function isCompleted<V extends Vocabulary>(operation: Operation<V>): boolean {
  return operation.outcome === 'ok';
}

/**
 * Positions in a recorded history are different integers in a small range, so no sorting is needed. Returns undefined
 * for other positions.
 */
function rankByPosition<V extends Vocabulary>(
  operations: readonly Operation<V>[],
  arrays: Arrays,
): Timeline | undefined {
  let first = Infinity;
  let last = -Infinity;
  let completed = 0;
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] as Operation<V>;
    const { call } = operation;
    if (call < first) first = call;
    if (call > last) last = call;
    if (operation.outcome !== 'ok') continue;
    completed++;
    if (operation.return > last) last = operation.return;
  }
  const spread = last - first + 1;
  if (!(spread > 0 && spread <= MAX_SPREAD * (operations.length + completed))) return undefined;
  const timeline = emptyTimeline(operations.length, completed, arrays);
  const eventAt = arrays.ints(spread);
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] as Operation<V>;
    if (!placeEvent(eventAt, operation.call - first, 2 * i)) return undefined;
    if (operation.outcome === 'ok' && !placeEvent(eventAt, operation.return - first, 2 * i + 1)) return undefined;
  }
  const { call, return: end, events } = timeline;
  let rank = 0;
  for (let position = 0; position < spread; position++) {
    const event = intAt(eventAt, position) - 1;
    if (event < 0) continue;
    if (event & 1) end[event >> 1] = rank;
    else call[event >> 1] = rank;
    events[rank++] = event;
  }
  return timeline;
}

/** Stores the event plus 1, because 0 means "free". Returns false if the position is taken or is not an integer. */
function placeEvent(eventAt: Int32Array, at: number, event: number): boolean {
  if (eventAt[at] !== 0) return false;
  eventAt[at] = event + 1;
  return true;
}

function emptyTimeline(count: number, completed: number, arrays: Arrays): Timeline {
  return {
    call: arrays.ints(count),
    return: arrays.ints(count).fill(NEVER),
    events: arrays.ints(count + completed),
  };
}

/** For positions that are far apart (one key of a long history), equal, or not integers. */
function rankBySorting<V extends Vocabulary>(operations: readonly Operation<V>[], arrays: Arrays): Timeline {
  const calls = Array.from(operations.keys());
  // Operations are normally sorted by their calls already.
  if (!isSorted(operations)) calls.sort((a, b) => callOf(operations, a) - callOf(operations, b));
  const returns: number[] = [];
  for (let i = 0; i < operations.length; i++) if (operations[i]?.outcome === 'ok') returns.push(i);
  returns.sort((a, b) => returnOf(operations, a) - returnOf(operations, b));
  const timeline = emptyTimeline(calls.length, returns.length, arrays);
  let rank = 0;
  let next = 0;
  for (const i of returns) {
    const end = returnOf(operations, i);
    while (next < calls.length && callOf(operations, calls[next] ?? outOfRange()) <= end) {
      timeline.events[rank] = 2 * (calls[next] ?? outOfRange());
      timeline.call[calls[next++] ?? outOfRange()] = rank++;
    }
    timeline.events[rank] = 2 * i + 1;
    timeline.return[i] = rank++;
  }
  for (; next < calls.length; next++) {
    timeline.events[rank] = 2 * (calls[next] ?? outOfRange());
    timeline.call[calls[next] ?? outOfRange()] = rank++;
  }
  return timeline;
}

function isSorted<V extends Vocabulary>(operations: readonly Operation<V>[]): boolean {
  for (let i = 1; i < operations.length; i++) if (callOf(operations, i) < callOf(operations, i - 1)) return false;
  return true;
}

const callOf = <V extends Vocabulary>(operations: readonly Operation<V>[], i: number): number =>
  operations[i]?.call ?? 0;
const returnOf = <V extends Vocabulary>(operations: readonly Operation<V>[], i: number): number =>
  operations[i]?.return ?? 0;

/**
 * Two operations of one process are tied if the second was called at the same time at which the first returned. Their
 * intervals overlap, because intervals are closed, but the process executed them one after the other.
 *
 * The ranks cannot express this if several processes do it at the same instant, because each tie orders only two
 * operations. So ties are stored separately, and code that places an operation must check them. Histories with precise
 * clocks have almost none.
 *
 * For each operation: the position of the operation that must come before it, plus 1, or 0 if it is not tied.
 */
export type Ties = Int32Array;

/** Returns the ties of a part, or undefined if it has none. */
export function tiesOf<V extends Vocabulary>(
  operations: readonly Operation<V>[],
  arrays: Arrays = freshArrays,
): Ties | undefined {
  let ties: Ties | undefined;
  const lastOf = new Map<number, number>();
  for (const [i, { process, call }] of operations.entries()) {
    const before = lastOf.get(process);
    lastOf.set(process, i);
    if (before === undefined || !isTied(operations[before]?.return ?? Infinity, call)) continue;
    ties ??= arrays.ints(operations.length);
    ties[i] = before + 1;
  }
  return ties;
}

/** An operation of unknown outcome may never take effect, so it cannot be required to come before another one. */
export const isTied = (end: number, call: number): boolean => end >= call && end !== Infinity;

/** Whether an order of positions contains every tied operation after its predecessor. */
export function respectsTies(order: Int32Array, ties: Ties): boolean {
  const placed = new Uint8Array(ties.length);
  for (const i of order) {
    const before = ties[i] ?? outOfRange();
    if (before !== 0 && placed[before - 1] !== 1) return false;
    placed[i] = 1;
  }
  return true;
}

/**
 * Returns the same operations with positions in the recorded history instead of times, so that no two events are equal.
 * This is one of the orders that the times allow: if it is legal, the history is legal, but if it is illegal, another
 * order may be legal. Returns undefined if the operations do not come from a recorded history.
 */
export function inRecordedOrder<V extends Vocabulary>(
  operations: readonly Operation<V>[],
): readonly Operation<V>[] | undefined {
  const ordered: Operation<V>[] = [];
  for (const operation of operations) {
    const end = operation.outcome === 'ok' ? operation.completion : Infinity;
    if (end === undefined) return undefined;
    ordered.push({ ...operation, call: operation.id, return: end } as Operation<V>);
  }
  return ordered;
}
