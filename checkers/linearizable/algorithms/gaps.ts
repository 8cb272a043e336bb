/**
 * Builds an order of a container's operations from the gaps in which each takes effect. A gap is the time between two
 * events of the timeline. An operation that found the container empty is legal if and only if the container can be
 * empty in one of its gaps. All other operations can be ordered around such a gap: values that were certainly added
 * before it can be removed by then, and the others can be added later.
 */
import { intAt } from '../../out-of-range.ts';
import type { Timeline } from '../timeline.ts';
import { type Decision, illegal } from './algorithm.ts';
import { type Container, covering, type Items, operationsOn } from './items.ts';

/** The gaps in which no item is certainly inside. */
export function freeGapsOf(items: Items, timeline: Timeline): FreeGaps {
  const free = new FreeGaps(timeline.events.length);
  for (let item = 0; item < items.put.length; item++) {
    free.cover(intAt(items.putEnd, item), intAt(items.takeStart, item));
  }
  return free;
}

/** For each operation that found the container empty, the first possible gap; or the reason why there is none. */
export function gapsOfEmpties(
  items: Items,
  free: FreeGaps,
  timeline: Timeline,
  container: Pick<Container<never>, 'name'>,
): Int32Array | Decision {
  const gaps = new Int32Array(items.empties.length);
  for (let i = 0; i < gaps.length; i++) {
    const empty = intAt(items.empties, i);
    const call = intAt(timeline.call, empty);
    const end = intAt(timeline.return, empty);
    const gap = free.from(call);
    if (gap >= end) {
      const chain = covering(
        items,
        items.put.map((_, item) => item),
        call,
        end,
        timeline,
      );
      const because = `The ${container.name} was found empty, although it contained a value the whole time.`;
      return illegal(because, [...operationsOn(items, chain), empty]);
    }
    gaps[i] = gap;
  }
  return gaps;
}

export interface Placement {
  /** The items in the order in which those of one gap are taken, and in which they are put in. */
  readonly sequence: Int32Array;
  /** Indexed by item. The put is in the same gap as the take, or in an earlier one. */
  readonly putGap: Int32Array;
  readonly takeGap: Int32Array;
  readonly emptyGap: Int32Array;
}

/**
 * Orders each gap: first the takes (a value that is put in during the same gap is put in directly before its take),
 * then the operations that find the container empty, and then the puts of values that stay longer.
 */
export function orderByGaps(items: Items, placement: Placement, timeline: Timeline): Int32Array {
  const { sequence, putGap, takeGap, emptyGap } = placement;
  const { put, take, empties } = items;
  // A counting sort: first the number of operations before each gap, then the next free place of each gap.
  const next = new Int32Array(timeline.events.length + 1);
  const count = (gap: number): void => {
    next[gap + 1] = intAt(next, gap + 1) + 1;
  };
  for (let item = 0; item < put.length; item++) {
    count(intAt(putGap, item));
    if (take[item] !== -1) count(intAt(takeGap, item));
  }
  emptyGap.forEach(count);
  for (let gap = 1; gap < next.length; gap++) next[gap] = intAt(next, gap) + intAt(next, gap - 1);
  const order = new Int32Array(intAt(next, next.length - 1));
  const place = (position: number, gap: number): void => {
    const at = intAt(next, gap);
    order[at] = position;
    next[gap] = at + 1;
  };
  for (let i = 0; i < sequence.length; i++) {
    const item = intAt(sequence, i);
    if (take[item] === -1) continue;
    const gap = intAt(takeGap, item);
    if (putGap[item] === gap) place(intAt(put, item), gap);
    place(intAt(take, item), gap);
  }
  for (let i = 0; i < emptyGap.length; i++) place(intAt(empties, i), intAt(emptyGap, i));
  for (let i = 0; i < sequence.length; i++) {
    const item = intAt(sequence, i);
    if (take[item] === -1 || putGap[item] !== takeGap[item]) place(intAt(put, item), intAt(putGap, item));
  }
  return order;
}

/**
 * The gaps of a timeline in which no value is certainly inside. Ranges are covered one by one and never uncovered. The
 * next free gap is found in nearly constant time (union-find with path halving).
 */
export class FreeGaps {
  readonly #next: Int32Array;

  constructor(gaps: number) {
    this.#next = new Int32Array(gaps + 1);
    for (let gap = 0; gap <= gaps; gap++) this.#next[gap] = gap;
  }

  /** The first free gap from this one on, or the number of gaps if there is none. */
  from(gap: number): number {
    const next = this.#next;
    let at = Math.min(gap, next.length - 1);
    for (;;) {
      const after = next[at] ?? at;
      if (after === at) return at;
      const further = next[after] ?? after;
      next[at] = further;
      at = further;
    }
  }

  /** Covers the gaps from `first` to before `end`. */
  cover(first: number, end: number): void {
    const stop = Math.min(end, this.#next.length - 1);
    for (let gap = this.from(first); gap < stop; gap = this.from(gap + 1)) this.#next[gap] = gap + 1;
  }
}
