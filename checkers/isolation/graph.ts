/**
 * The graph of dependencies between transactions (Adya 1999), and the search for cycles in it. Each test takes linear
 * time, so that a million transactions can be judged.
 */

import { doubled } from '../../harness/core/lists.ts';
import { intAt } from '../out-of-range.ts';
import type { Budget } from './budget.ts';

/** Relations between transactions, as bits. */
export const WW = 1;
export const WR = 2;
export const RW = 4;
/** A read by a condition, which did not find a row that the other transaction added. */
export const PREDICATE_RW = 8;
export const PROCESS = 16;
export const REALTIME = 32;
/** From a hub to a transaction. The relation is that of the edge that leads to the hub. */
export const THROUGH = 64;
/** The first transaction wrote a key before the second one, because somebody saw both. Holds at read atomic only. */
export const SEEN_BEFORE = 128;
/** A ww edge about a value that a failed transaction wrote too. It holds only if there are no reads of aborted writes. */
export const WW_IF_COMMITTED = 256;

export const ANY_WW = WW | WW_IF_COMMITTED;
export const ANY_RW = RW | PREDICATE_RW;
export const DEPENDENCIES = ANY_WW | WR | ANY_RW | THROUGH;

/** An edge. `write` is the write that it is about, or -1. */
export interface Step {
  readonly from: number;
  readonly to: number;
  readonly relation: number;
  readonly write: number;
  /** A third transaction whose read shows the dependency, or -1. */
  readonly shownBy: number;
  /** It was added to a copy of the graph, to try an order of the writes. */
  readonly isSupposed: boolean;
}

/** Which cycles are forbidden. */
export interface Question {
  readonly relations: number;
  /** Snapshot isolation forbids only cycles without two rw edges in a row (Cerone, Gotsman 2018, theorem 10). */
  readonly isSnapshot: boolean;
}

/** The search for a short cycle visits at most this number of edges. */
const MOST_VISITED = 3_000_000;
/** Number of transactions for which the shortest cycle through them is searched. */
const MOST_STARTS = 500;

export class DependencyGraph {
  /** The number of transactions. The nodes after them are hubs. */
  readonly transactions: number;
  #nodes: number;
  #size = 0;
  #from = new Int32Array(16);
  #to = new Int32Array(16);
  #relations = new Int32Array(16);
  #writes = new Int32Array(16);
  #shownBy = new Int32Array(16);
  /** The number of edges that a copy has from its original. */
  #copied = Number.POSITIVE_INFINITY;
  /** For each node the position of its first edge in `#edges`. Undefined after a change. */
  #starts: Int32Array | undefined;
  #edges = new Int32Array(0);

  constructor(transactions: number) {
    this.transactions = transactions;
    this.#nodes = transactions;
  }

  get nodes(): number {
    return this.#nodes;
  }

  get size(): number {
    return this.#size;
  }

  /** Ignores an edge from a transaction to itself. */
  add(from: number, to: number, relation: number, write = -1, shownBy = -1): void {
    if (from === to) return;
    if (this.#size === this.#from.length) this.#grow();
    this.#from[this.#size] = from;
    this.#to[this.#size] = to;
    this.#relations[this.#size] = relation;
    this.#shownBy[this.#size] = shownBy;
    this.#writes[this.#size++] = write;
    this.#starts = undefined;
  }

  /**
   * Adds a node that is not a transaction. Edges from many nodes to it and from it to many others replace one edge for
   * each pair.
   */
  hub(): number {
    this.#starts = undefined;
    return this.#nodes++;
  }

  edge(at: number): Step {
    return {
      from: intAt(this.#from, at),
      to: intAt(this.#to, at),
      relation: this.#relations[at] as number,
      write: intAt(this.#writes, at),
      shownBy: intAt(this.#shownBy, at),
      isSupposed: at >= this.#copied,
    };
  }

  /** A copy, to which edges can be added without a change of this graph. */
  copy(): DependencyGraph {
    const copy = new DependencyGraph(this.transactions);
    copy.#nodes = this.#nodes;
    copy.#size = this.#size;
    copy.#from = this.#from.slice();
    copy.#to = this.#to.slice();
    copy.#relations = this.#relations.slice();
    copy.#writes = this.#writes.slice();
    copy.#shownBy = this.#shownBy.slice();
    copy.#copied = this.#size;
    return copy;
  }

  /** A short cycle that the question forbids, as edges between transactions. Undefined if there is none. */
  cycle(question: Question): readonly Step[] | undefined {
    const left = this.#afterRemovingSources(question);
    if (left === undefined) return undefined;
    return this.#withoutHubs(this.#shortCycle(question, left));
  }

  /** The place of each transaction in an order of commits that the question allows. Undefined if there is none. */
  places(question: Question): Int32Array | undefined {
    const { states, left } = this.#withoutSources(question);
    if (left !== undefined) return undefined;
    const places = new Int32Array(this.transactions);
    // With snapshots, the later of the two states of a transaction is its commit.
    states.forEach((state, place) => {
      if (state >> 1 < this.transactions) places[state >> 1] = place;
    });
    return places;
  }

  /**
   * A cycle of one rw edge and edges of these other relations, which parallel snapshot isolation forbids (Adya's
   * G-single). The others must have no cycle by themselves. Throws GivenUp.
   */
  cycleWithOneRw(others: number, budget: Budget): readonly Step[] | undefined {
    const left = this.#afterRemovingSources({ relations: others | ANY_RW | THROUGH, isSnapshot: true });
    if (left === undefined) return undefined;
    const places = new Int32Array(this.#nodes);
    for (const [place, state] of this.#withoutSources({ relations: others, isSnapshot: false }).states.entries()) {
      places[state >> 1] = place;
    }
    const starts = this.#index();
    for (let reader = 0; reader < this.transactions; reader++) {
      if (left[2 * reader] !== 1) continue;
      // States: 2 * node before the rw edge has reached a transaction, 2 * node + 1 afterwards.
      const cameBy = new Map<number, readonly [state: number, edge: number]>();
      const queue = [2 * reader];
      for (const state of queue) {
        const needed = (state & 1) === 1 ? others : state === 2 * reader ? ANY_RW : THROUGH;
        for (let at = intAt(starts, state >> 1); at < intAt(starts, (state >> 1) + 1); at++) {
          budget.spend(5);
          const edge = intAt(this.#edges, at);
          if ((intAt(this.#relations, edge) & needed) === 0) continue;
          const node = intAt(this.#to, edge);
          const next = 2 * node + (node < this.transactions ? 1 : state & 1);
          // The other relations lead only to later places.
          if (cameBy.has(next) || ((next & 1) === 1 && intAt(places, node) > intAt(places, reader))) continue;
          cameBy.set(next, [state, edge]);
          if (node === reader) return this.#withoutHubs(pathTo(next, 2 * reader, cameBy).map((by) => this.edge(by)));
          queue.push(next);
        }
      }
    }
    return undefined;
  }

  #grow(): void {
    this.#from = doubled(this.#from);
    this.#to = doubled(this.#to);
    this.#relations = doubled(this.#relations);
    this.#writes = doubled(this.#writes);
    this.#shownBy = doubled(this.#shownBy);
  }

  /** Sorts the edges by their first node. */
  #index(): Int32Array {
    if (this.#starts !== undefined) return this.#starts;
    const starts = new Int32Array(this.#nodes + 1);
    for (let edge = 0; edge < this.#size; edge++) increment(starts, intAt(this.#from, edge) + 1);
    for (let node = 0; node < this.#nodes; node++) starts[node + 1] = intAt(starts, node + 1) + intAt(starts, node);
    const next = starts.slice();
    this.#edges = new Int32Array(this.#size);
    for (let edge = 0; edge < this.#size; edge++) this.#edges[increment(next, intAt(this.#from, edge))] = edge;
    this.#starts = starts;
    return starts;
  }

  /**
   * The search runs over states: a node, and whether the last edge was rw. Returns the state after this edge, or -1 if
   * it cannot follow.
   */
  #follow(state: number, edge: number, { relations, isSnapshot }: Question): number {
    const relation = this.#relations[edge] as number;
    if ((relation & relations) === 0) return -1;
    const next = 2 * intAt(this.#to, edge);
    if (!isSnapshot) return next;
    if ((relation & ANY_RW) !== 0) return (state & 1) === 1 ? -1 : next + 1;
    return relation === THROUGH ? next + (state & 1) : next;
  }

  /** The states that remain if those to which no edge leads are removed again and again. Undefined if none does. */
  #afterRemovingSources(question: Question): Uint8Array | undefined {
    return this.#withoutSources(question).left;
  }

  /** Returns the removed states in their order, and the others. */
  #withoutSources(question: Question): { readonly states: Int32Array; readonly left: Uint8Array | undefined } {
    const starts = this.#index();
    const states = 2 * this.#nodes;
    const step = question.isSnapshot ? 1 : 2;
    const waiting = new Int32Array(states);
    for (let state = 0; state < states; state += step) {
      for (let at = intAt(starts, state >> 1); at < intAt(starts, (state >> 1) + 1); at++) {
        const next = this.#follow(state, intAt(this.#edges, at), question);
        if (next >= 0) increment(waiting, next);
      }
    }
    const queue = new Int32Array(states / step);
    let size = 0;
    for (let state = 0; state < states; state += step) if (waiting[state] === 0) queue[size++] = state;
    for (let first = 0; first < size; first++) {
      const state = intAt(queue, first);
      for (let at = intAt(starts, state >> 1); at < intAt(starts, (state >> 1) + 1); at++) {
        const next = this.#follow(state, intAt(this.#edges, at), question);
        if (next >= 0 && increment(waiting, next, -1) === 1) queue[size++] = next;
      }
    }
    if (size === queue.length) return { states: queue, left: undefined };
    const left = new Uint8Array(states);
    for (let state = 0; state < states; state += step) if (intAt(waiting, state) > 0) left[state] = 1;
    return { states: queue.subarray(0, size), left };
  }

  /** Searches through the smallest components first, because they have the shortest cycles. */
  #shortCycle(question: Question, left: Uint8Array): readonly Step[] {
    const components = this.#components(question, left).sort((a, b) => a.length - b.length);
    const component = new Int32Array(left.length).fill(-1);
    components.forEach((states, number) => {
      for (const state of states) component[state] = number;
    });
    const search = { question, component, budget: MOST_VISITED };
    let best: readonly number[] | undefined;
    let starts = 0;
    for (const states of components) {
      for (const state of states) {
        if (best !== undefined && (best.length === 2 || search.budget <= 0 || ++starts > MOST_STARTS)) {
          return best.map((edge) => this.edge(edge));
        }
        best = this.#cycleThrough(state, search, best?.length ?? Number.POSITIVE_INFINITY) ?? best;
      }
    }
    if (best === undefined) throw new Error('a graph without an order has no cycle');
    return best.map((edge) => this.edge(edge));
  }

  /** Strongly connected components of more than one state (Tarjan 1972, without recursion). */
  #components(question: Question, left: Uint8Array): number[][] {
    const starts = this.#index();
    const order = new Int32Array(left.length);
    const lowest = new Int32Array(left.length);
    const position = new Int32Array(left.length);
    const isOpen = new Uint8Array(left.length);
    const found: number[][] = [];
    const stack: number[] = [];
    let time = 0;
    for (let root = 0; root < left.length; root++) {
      if (left[root] !== 1 || order[root] !== 0) continue;
      const path = [root];
      while (path.length > 0) {
        const state = path.at(-1) as number;
        if (order[state] === 0) {
          order[state] = lowest[state] = ++time;
          position[state] = intAt(starts, state >> 1);
          isOpen[state] = 1;
          stack.push(state);
        }
        let deeper = -1;
        while (deeper < 0 && intAt(position, state) < intAt(starts, (state >> 1) + 1)) {
          const next = this.#follow(state, intAt(this.#edges, increment(position, state)), question);
          if (next < 0 || left[next] !== 1) continue;
          if (order[next] === 0) deeper = next;
          else if (isOpen[next] === 1) lowest[state] = Math.min(intAt(lowest, state), intAt(order, next));
        }
        if (deeper >= 0) {
          path.push(deeper);
          continue;
        }
        path.pop();
        const parent = path.at(-1);
        if (parent !== undefined) lowest[parent] = Math.min(intAt(lowest, parent), intAt(lowest, state));
        if (lowest[state] !== order[state]) continue;
        const component = stack.splice(stack.lastIndexOf(state));
        for (const member of component) isOpen[member] = 0;
        if (component.length > 1) found.push(component);
      }
    }
    return found;
  }

  /** The shortest cycle through this state that has fewer edges than `below`. */
  #cycleThrough(
    start: number,
    search: { readonly question: Question; readonly component: Int32Array; budget: number },
    below: number,
  ): readonly number[] | undefined {
    const starts = this.#index();
    const cameBy = new Map<number, readonly [state: number, edge: number]>();
    let level = [start];
    for (let length = 1; length < below && level.length > 0; length++) {
      const next: number[] = [];
      for (const state of level) {
        for (let at = intAt(starts, state >> 1); at < intAt(starts, (state >> 1) + 1); at++) {
          search.budget--;
          const edge = intAt(this.#edges, at);
          const to = this.#follow(state, edge, search.question);
          if (to < 0 || search.component[to] !== search.component[start] || cameBy.has(to)) continue;
          cameBy.set(to, [state, edge]);
          if (to === start) return pathTo(start, start, cameBy);
          next.push(to);
        }
      }
      // The first search must find a cycle, however long it takes.
      if (search.budget <= 0 && below !== Number.POSITIVE_INFINITY) return undefined;
      level = next;
    }
    return undefined;
  }

  /** Joins the edges to and from hubs. */
  #withoutHubs(cycle: readonly Step[]): readonly Step[] {
    const first = cycle.findIndex(({ from }) => from < this.transactions);
    const joined: Step[] = [];
    for (const step of [...cycle.slice(first), ...cycle.slice(0, first)]) {
      const before = joined.at(-1);
      if (step.from < this.transactions || before === undefined) joined.push(step);
      else joined[joined.length - 1] = { ...before, to: step.to, write: step.write };
    }
    return joined;
  }
}

/** Returns the value before. */
function increment(array: Int32Array, at: number, by = 1): number {
  const before = intAt(array, at);
  array[at] = before + by;
  return before;
}

function pathTo(
  end: number,
  start: number,
  cameBy: ReadonlyMap<number, readonly [state: number, edge: number]>,
): readonly number[] {
  const path: number[] = [];
  let state = end;
  do {
    const [from, edge] = cameBy.get(state) as readonly [number, number];
    path.push(edge);
    state = from;
  } while (state !== start);
  return path.reverse();
}

/**
 * The name of a cycle in the terms of Adya and Elle, by its edges: G0 has only ww, G1c no rw, G-single one rw,
 * G-nonadjacent several but never two in a row, and G2 two in a row.
 */
export function nameOfCycle(cycle: readonly Step[]): string {
  const has = (relations: number): boolean => cycle.some(({ relation }) => (relation & relations) !== 0);
  const isRw = (at: number): boolean => ((cycle.at(at % cycle.length)?.relation ?? 0) & ANY_RW) !== 0;
  const rws = cycle.filter((_, at) => isRw(at)).length;
  const isAdjacent = rws > 1 && cycle.some((_, at) => isRw(at) && isRw(at + 1));
  const suffix = has(REALTIME) ? '-realtime' : has(PROCESS) ? '-process' : '';
  if (has(SEEN_BEFORE)) return 'fractured-read';
  if (rws === 0) return `${has(WR | WW_IF_COMMITTED) ? 'G1c' : 'G0'}${suffix}`;
  const kind = rws === 1 ? 'G-single' : isAdjacent ? 'G2' : 'G-nonadjacent';
  return `${kind}${has(PREDICATE_RW) ? '' : '-item'}${suffix}`;
}

/** Adds a rw edge from each reader to each writer, apart from those to itself. */
export function replaced(
  graph: DependencyGraph,
  readers: Iterable<number>,
  writers: ReadonlyMap<number, number>,
): void {
  const plain: number[] = [];
  const both: number[] = [];
  for (const reader of new Set(readers)) (writers.has(reader) ? both : plain).push(reader);
  if (plain.length * writers.size <= plain.length + writers.size) {
    for (const reader of plain) for (const [writer, write] of writers) graph.add(reader, writer, RW, write);
  } else {
    const hub = graph.hub();
    for (const reader of plain) graph.add(reader, hub, RW);
    for (const [writer, write] of writers) graph.add(hub, writer, THROUGH, write);
  }
  // Two transactions that read and replaced the same version contradict each other, so no more are needed.
  for (const reader of both.slice(0, 2)) {
    for (const [writer, write] of writers) graph.add(reader, writer, RW, write);
  }
}
