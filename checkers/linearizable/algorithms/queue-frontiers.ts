/**
 * Decides FIFO queues in which values repeat (Lee and Mathur, "Fixed parameter tractable linearizability monitoring",
 * 2026). The search need not store the content of the queue: the i-th dequeue returns the value of the i-th enqueue, so
 * both are placed together as a pair, and a configuration is the progress of the enqueues and of the dequeues. `#next`
 * finds the pairs that may follow. After a pair, the queue can be empty if all placed operations were called before any
 * other operation returned.
 */

import type { Operation } from '../../../histories/op.ts';
import type { QueueOps } from '../../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../../out-of-range.ts';
import { CheckerScratch } from '../scratch.ts';
import { NEVER, type Timeline } from '../timeline.ts';
import type { Algorithm, Decision } from './algorithm.ts';
import { legal, undecided } from './algorithm.ts';
import { queueContainer } from './items.ts';
import { fifoQueuePatterns } from './queues.ts';
import {
  explainBlocked,
  type Frontier,
  Frontiers,
  mayContinue,
  NOTHING_PLACED,
  Pairs,
  type Roles,
  rolesOf,
  tooManyConfigurations,
} from './repeated-values.ts';

export const fifoQueueFrontiers: Algorithm<QueueOps> = {
  name: 'fifo-queue-frontiers',
  source:
    'Lee, Mathur: Fixed Parameter Tractable Linearizability Monitoring (PLDI 2026, arXiv 2509.05586), with our own treatment of open operations and of dequeues that found the queue empty',
  complexity: 'O(n 4^k) for k operations at once',
  condition: 'Few operations run at once.',
  decide(operations, scratch = new CheckerScratch(operations)) {
    const { timeline } = scratch;
    const roles = rolesOf(operations, timeline, queueContainer);
    const enqueues = roles && Frontiers.of(roles.puts, timeline);
    const dequeues = roles && Frontiers.of(roles.takes, timeline);
    const empties = roles && Frontiers.of(roles.empties, timeline);
    if (!enqueues || !dequeues || !empties) return undecided('Too many operations run at once.');
    const search = new Search(roles, { enqueues, dequeues, empties }, timeline);
    const found = search.run(scratch);
    if (found === 'too-many') return tooManyConfigurations();
    if (found === 'none') return explainBlocked(search.furthest, roles, queueContainer);
    return legal(orderOf(operations, roles, found, timeline));
  },
};

/** An enqueue, and the dequeue that returned its value. */
interface Pair {
  readonly put: number;
  readonly take: number;
}

interface Configuration {
  readonly enqueued: Frontier;
  readonly dequeued: Frontier;
  readonly empties: Frontier;
  /** A set of the open enqueues that happened, one bit for each. */
  readonly openPuts: number;
  /** The number of open dequeues that happened. */
  readonly openTakes: number;
  /** The latest call of the open operations that happened. */
  readonly latestOpen: number;
  /** The last pair that was placed, and the configuration before it. */
  readonly pair: Pair | undefined;
  readonly before: Configuration | undefined;
}

class Search {
  furthest = -1;
  readonly #roles: Roles;
  readonly #enqueues: Frontiers;
  readonly #dequeues: Frontiers;
  readonly #empties: Frontiers;
  readonly #timeline: Timeline;
  readonly #frontiers = new Pairs();
  readonly #open = new Pairs();
  readonly #rest = new Pairs();
  readonly #visited = new Pairs();
  readonly #todo: Configuration[] = [];
  #furthestRank = -1;

  constructor(
    roles: Roles,
    { enqueues, dequeues, empties }: { readonly [of in 'enqueues' | 'dequeues' | 'empties']: Frontiers },
    timeline: Timeline,
  ) {
    this.#roles = roles;
    this.#enqueues = enqueues;
    this.#dequeues = dequeues;
    this.#empties = empties;
    this.#timeline = timeline;
  }

  /** The pairs in the order of the queue. */
  run(scratch: CheckerScratch): readonly Pair[] | 'none' | 'too-many' {
    const nothing = { enqueued: NOTHING_PLACED, dequeued: NOTHING_PLACED, empties: NOTHING_PLACED };
    this.#reach({ ...nothing, openPuts: 0, openTakes: 0, latestOpen: -1, pair: undefined, before: undefined });
    for (let one = this.#todo.pop(); one; one = this.#todo.pop()) {
      if (this.#dequeues.isDone(one.dequeued) && this.#empties.isDone(one.empties)) return pairsTo(one);
      if (!mayContinue(this.#visited.size, scratch)) return 'too-many';
      // The last one is tried first.
      for (const pair of this.#next(one).reverse()) this.#reach(this.#with(one, pair));
    }
    return 'none';
  }

  #reach(reached: Configuration): void {
    const empties = this.#emptiesAfter(reached);
    const { enqueued, dequeued, openPuts, openTakes } = reached;
    const blocked = [this.#dequeues.blocked(dequeued), this.#empties.blocked(empties)];
    const [first, rank] = this.#earliest(blocked);
    if (rank > this.#furthestRank) {
      this.#furthestRank = rank;
      this.furthest = first;
    }
    // A dequeue found the queue empty, and had returned before the values now in the queue were enqueued.
    if (this.#empties.deadline(empties) < this.#latestCall(reached)) return;
    const rest = this.#rest.of(this.#open.of(openPuts, openTakes), empties);
    if (this.#visited.add(this.#frontiers.of(enqueued, dequeued), rest) < 0) this.#todo.push({ ...reached, empties });
  }

  #earliest(positions: readonly (number | undefined)[]): readonly [position: number, rank: number] {
    let found: readonly [number, number] = [-1, NEVER];
    for (const position of positions) {
      const rank = position === undefined ? NEVER : intAt(this.#timeline.return, position);
      if (position !== undefined && rank < found[1]) found = [position, rank];
    }
    return found;
  }

  #latestCall({ enqueued, dequeued, latestOpen }: Configuration): number {
    return Math.max(this.#enqueues.latestCall(enqueued), this.#dequeues.latestCall(dequeued), latestOpen);
  }

  /**
   * Places dequeues that found the queue empty as soon as possible: the queue is empty now, if no other operation must
   * come between.
   */
  #emptiesAfter(configuration: Configuration): Frontier {
    let { empties } = configuration;
    if (this.#empties.isDone(empties)) return empties;
    const { call, return: end } = this.#timeline;
    const from = this.#latestCall(configuration);
    const to = Math.min(
      this.#enqueues.deadline(configuration.enqueued),
      this.#dequeues.deadline(configuration.dequeued),
    );
    if (from >= to) return empties;
    for (let fits = true; fits;) {
      fits = false;
      for (const empty of this.#empties.next(empties)) {
        if (intAt(call, empty) >= to || intAt(end, empty) <= from) continue;
        empties = this.#empties.with(empties, empty);
        fits = true;
        break;
      }
    }
    return empties;
  }

  /**
   * The pairs that may come next. No remaining operation of the same kind may have returned before they began, and no
   * remaining dequeue (which comes later, with its enqueue before it) may have returned before this enqueue began.
   */
  #next({ enqueued, dequeued, openPuts, openTakes }: Configuration): Pair[] {
    const { values, openPuts: allOpen, openTakes: openDequeues } = this.#roles;
    const { call } = this.#timeline;
    const deadline = this.#dequeues.deadline(dequeued);
    const inTime = Math.min(this.#enqueues.deadline(enqueued), deadline);
    const unused = allOpen.filter((_, i) => (openPuts & (1 << i)) === 0);
    const puts = [...this.#enqueues.next(enqueued), ...unused].filter((put) => intAt(call, put) < inTime);
    const takes = this.#dequeues.next(dequeued);
    const open = openDequeues[openTakes];
    if (open !== undefined && intAt(call, open) < deadline) takes.push(open);
    const pairs: Pair[] = [];
    for (const put of this.#withoutEquivalent(puts)) {
      const fitting = takes.filter((take) => values[take] === undefined || values[take] === values[put]);
      for (const take of this.#withoutEquivalent(fitting, true)) pairs.push({ put, take });
    }
    return pairs.sort((a, b) => this.#endOf(a.take) - this.#endOf(b.take) || this.#endOf(a.put) - this.#endOf(b.put));
  }

  /** Of equivalent operations, the one that ends first is enough, unless it begins later than another. */
  #withoutEquivalent(operations: readonly number[], areAlike = false): readonly number[] {
    const { values, empties } = this.#roles;
    const { call } = this.#timeline;
    return operations.filter((one) => {
      return !operations.some((other) => {
        if (other === one || !(areAlike || values[other] === values[one])) return false;
        if (this.#endOf(other) > this.#endOf(one)) return false;
        const isEarlier = intAt(call, other) < intAt(call, one);
        return this.#endOf(other) === this.#endOf(one) ? isEarlier : isEarlier || empties.size === 0;
      });
    });
  }

  #endOf(operation: number): number {
    return intAt(this.#timeline.return, operation);
  }

  #with(before: Configuration, pair: Pair): Configuration {
    const { puts, takes, openPuts: allOpen } = this.#roles;
    const { put, take } = pair;
    let { enqueued, dequeued, openPuts, openTakes, latestOpen } = before;
    if (puts.has(put)) enqueued = this.#enqueues.with(enqueued, put);
    else {
      openPuts |= 1 << allOpen.indexOf(put);
      latestOpen = Math.max(latestOpen, intAt(this.#timeline.call, put));
    }
    if (takes.has(take)) dequeued = this.#dequeues.with(dequeued, take);
    else {
      openTakes++;
      latestOpen = Math.max(latestOpen, intAt(this.#timeline.call, take));
    }
    return { enqueued, dequeued, empties: before.empties, openPuts, openTakes, latestOpen, pair, before };
  }
}

function pairsTo(last: Configuration): readonly Pair[] {
  const pairs: Pair[] = [];
  for (let one: Configuration | undefined = last; one; one = one.before) if (one.pair) pairs.push(one.pair);
  return pairs.reverse();
}

/**
 * Turns the pairs into an order of all operations. Each pair gets a unique value, and then the algorithm for unique
 * values finds the order.
 */
function orderOf(
  operations: readonly Operation<QueueOps>[],
  roles: Roles,
  pairs: readonly Pair[],
  timeline: Timeline,
): Int32Array {
  const names = new Map<number, number>();
  for (const [i, { put, take }] of pairs.entries()) names.set(put, i).set(take, i);
  for (const put of roles.puts) if (!names.has(put)) names.set(put, names.size + pairs.length);
  const positions = [...operations.keys()].filter((i) => names.has(i) || roles.empties.has(i));
  const renamed = positions.map((position) => {
    const { f, id } = operations[position] as Operation<QueueOps>;
    const value = names.get(position) ?? null;
    // An open operation that happened did so before the end of the history.
    const end = intAt(timeline.return, position);
    const times = {
      call: intAt(timeline.call, position),
      return: end === NEVER ? timeline.events.length + position : end,
    };
    return {
      id,
      process: id,
      f,
      input: { value },
      output: { value },
      outcome: 'ok',
      ...times,
      callTime: 0,
      returnTime: 0,
    };
  }) as unknown as readonly Operation<QueueOps>[];
  const decision: Decision = fifoQueuePatterns.decide(renamed);
  if (decision.decision !== 'legal') throw new Error('the pairs that were found are in no order');
  return decision.order.map((i) => positions[i] ?? outOfRange());
}
