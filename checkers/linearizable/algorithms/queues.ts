/**
 * Decides FIFO queues with unique values. Value a must come before b if a was enqueued before b, or dequeued before b.
 * A history is legal if these rules do not contradict each other, and if every dequeue that found the queue empty has a
 * gap in which the queue can be empty. Whenever the rules contradict each other, two values are enough to show it.
 *
 * `peel` removes the values one by one from the front. If no value can be removed, `outOfOrder` finds the two values.
 * Open dequeues take the remaining values that were enqueued first, which is best for all other operations. So
 * histories with unknown outcomes are decided, too. Also decides queues without order (`unorderedQueueGaps`).
 */

import type { QueueOps } from '../../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../../out-of-range.ts';
import { CheckerScratch } from '../scratch.ts';
import { NEVER, type Timeline } from '../timeline.ts';
import { type Algorithm, type Decision, illegal, legal, text } from './algorithm.ts';
import { freeGapsOf, gapsOfEmpties, orderByGaps, type Placement } from './gaps.ts';
import { type Items, itemsOf, operationsOn, queueContainer, withOpenTakes } from './items.ts';

export const fifoQueuePatterns: Algorithm<QueueOps> = {
  name: 'fifo-queue-patterns',
  source:
    'The patterns VFresh, VRepet, VOrd and VWit of Henzinger, Sezgin, Vafeiadis: Aspect-Oriented Linearizability Proofs (2013, doi 10.1007/978-3-642-40184-8_18), as in Bouajjani, Emmi, Enea, Hamza: On Reducing Linearizability to State Reachability (2015, arXiv 1502.06882); our own order and treatment of open operations',
  complexity: 'O(n)',
  condition: 'No value is enqueued twice.',
  decide(operations, { timeline } = new CheckerScratch(operations)) {
    const found = itemsOf(operations, timeline, queueContainer);
    if ('decision' in found) return found;
    const items = found.openTakes.length === 0 ? found : withOpenTakes(found, timeline);
    const front = peel(items, timeline);
    if (front === undefined) return outOfOrder(items, timeline);
    const emptyGap = gapsOfEmpties(items, freeGapsOf(items, timeline), timeline, queueContainer);
    if ('decision' in emptyGap) return emptyGap;
    return legal(orderByGaps(items, placementOf(front, emptyGap, items), timeline));
  },
};

/** All values in a possible order; undefined if there is none. */
function peel(items: Items, timeline: Timeline): Int32Array | undefined {
  const count = items.put.length;
  const ranks = timeline.events.length;
  const { events } = timeline;
  const { putCall, putEnd, takeStart, takeEnd } = items;
  // All four ranks of an item are events of its put or its take.
  const itemOf = new Int32Array(timeline.call.length).fill(-1);
  for (let item = 0; item < count; item++) {
    itemOf[intAt(items.put, item)] = item;
    const take = intAt(items.take, item);
    if (take !== -1) itemOf[take] = item;
  }
  const sequence = new Int32Array(count);
  let peeled = 0;
  // A value can be removed if no put and no take of a remaining value must precede its own: one count for each.
  const cleared = new Uint8Array(count);
  const PEELED = 3;
  const clear = (item: number): void => {
    const times = (cleared[item] ?? outOfRange()) + 1;
    cleared[item] = times;
    if (times < 2) return;
    cleared[item] = PEELED;
    sequence[peeled++] = item;
  };
  // Puts are processed as far as possible before each take. So a value that is taken after some gap is removed after
  // all values that are certainly inside before this gap, and no empty queue is seen between them.
  let puts = 0;
  for (let takes = 0; takes <= ranks; takes++) {
    for (; puts < ranks; puts++) {
      const item = intAt(itemOf, intAt(events, puts) >> 1);
      if (item === -1) continue;
      if (putEnd[item] === puts && cleared[item] !== PEELED) break;
      if (putCall[item] === puts) clear(item);
    }
    if (takes === ranks) break;
    const item = intAt(itemOf, intAt(events, takes) >> 1);
    if (item === -1) continue;
    if (takeEnd[item] === takes && cleared[item] !== PEELED) break;
    if (takeStart[item] === takes) clear(item);
  }
  // Values that stay in the queue come last.
  for (let rank = 0; peeled < count; rank++) {
    const item = intAt(itemOf, intAt(events, rank) >> 1);
    if (item === -1 || putCall[item] !== rank || cleared[item] === PEELED) continue;
    if (intAt(takeStart, item) < NEVER) return undefined;
    sequence[peeled++] = item;
  }
  return sequence;
}

/** The item at each rank, or -1. Two items never share a rank. */
function byRank(ranksOfItems: Int32Array, ranks: number): Int32Array {
  const at = new Int32Array(ranks).fill(-1);
  for (let item = 0; item < ranksOfItems.length; item++) {
    const rank = intAt(ranksOfItems, item);
    if (rank < ranks) at[rank] = item;
  }
  return at;
}

/**
 * Takes each value as early as possible, but not before the earlier values. Puts it in as late as possible, but no later
 * than its own take and the puts of the later values.
 */
function placementOf(sequence: Int32Array, emptyGap: Int32Array, items: Items): Placement {
  const putGap = new Int32Array(sequence.length);
  const takeGap = new Int32Array(sequence.length);
  let earliest = 0;
  for (let i = 0; i < sequence.length; i++) {
    const item = intAt(sequence, i);
    earliest = Math.max(earliest, intAt(items.takeStart, item));
    takeGap[item] = earliest;
  }
  let latest = NEVER;
  for (let i = sequence.length - 1; i >= 0; i--) {
    const item = intAt(sequence, i);
    latest = Math.min(latest, intAt(items.putEnd, item) - 1, intAt(takeGap, item));
    putGap[item] = latest;
  }
  return { sequence, putGap, takeGap, emptyGap };
}

/** Finds values a and b, where a was certainly enqueued first and b certainly dequeued first. */
function outOfOrder(items: Items, timeline: Timeline): Decision {
  const ranks = timeline.events.length;
  const putCallAt = byRank(items.putCall, ranks);
  const putEndAt = byRank(items.putEnd, ranks);
  const startOf = (item: number): number => intAt(items.takeStart, item);
  let latest = -1;
  for (let rank = 0; rank < ranks; rank++) {
    const ended = intAt(putEndAt, rank);
    // Of values that were never dequeued, the first one is enough.
    if (ended !== -1 && (latest === -1 || startOf(ended) > startOf(latest))) latest = ended;
    const b = intAt(putCallAt, rank);
    if (b === -1 || latest === -1 || intAt(items.takeStart, latest) <= intAt(items.takeEnd, b)) continue;
    // Of the remaining values, the first one for which no open dequeue was called in time.
    const isLeft = items.left.includes(latest);
    const a = isLeft
      ? (items.left.find((item) => intAt(items.takeStart, item) > intAt(items.takeEnd, b)) ?? latest)
      : latest;
    const [first, second] = [text(items.values[a] ?? outOfRange()), text(items.values[b] ?? outOfRange())];
    const because = isLeft
      ? `Value ${second} was dequeued, although ${first} was enqueued before ${second} was and nobody had dequeued it.`
      : `Value ${second} was dequeued before value ${first}, although ${first} was enqueued before ${second} was.`;
    return illegal(because, operationsOn(items, [a, b]));
  }
  throw new Error('the values have no order, and no two of them are the reason');
}

/**
 * Queues without order: values are independent, except that a dequeue can find the queue empty. Takes each value as
 * early and puts it in as late as possible, which leaves the most gaps empty.
 */
export const unorderedQueueGaps: Algorithm<QueueOps> = {
  name: 'unordered-queue-gaps',
  source:
    'The patterns VFresh, VRepet and VWit, which do without an order, of Henzinger, Sezgin, Vafeiadis: Aspect-Oriented Linearizability Proofs (2013, doi 10.1007/978-3-642-40184-8_18)',
  complexity: 'O(n)',
  condition: 'No value is enqueued twice.',
  decide(operations, { timeline } = new CheckerScratch(operations)) {
    const found = itemsOf(operations, timeline, queueContainer);
    if ('decision' in found) return found;
    const items = found.openTakes.length === 0 ? found : withOpenTakes(found, timeline);
    const emptyGap = gapsOfEmpties(items, freeGapsOf(items, timeline), timeline, queueContainer);
    if ('decision' in emptyGap) return emptyGap;
    const takeGap = items.takeStart;
    const placement = {
      sequence: items.put.map((_, item) => item),
      putGap: items.putEnd.map((end, item) => Math.min(end - 1, intAt(takeGap, item))),
      takeGap,
      emptyGap,
    };
    return { decision: 'legal', order: orderByGaps(items, placement, timeline) };
  },
};
