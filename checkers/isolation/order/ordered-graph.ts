/**
 * A graph with a topological order that stays valid while edges are added and removed (after Marchetti-Spaccamela, Nanni,
 * Rohnert: Maintaining a topological order under edge insertions, 1996). It knows nothing of transactions.
 */

import { doubled } from '../../../harness/core/lists.ts';
import { intAt, outOfRange } from '../../out-of-range.ts';
import type { Budget } from '../budget.ts';

export const NO_EDGE = -1;
/** Number of edges of a cycle through which a shorter one is searched. */
const MOST_SHORTCUTS = 8;

/** The edges of each node in one direction, as linked lists with the newest edge first. */
class Links {
  readonly first: Int32Array;
  next = new Int32Array(16);
  /** The node at the other end of each edge. */
  other = new Int32Array(16);

  constructor(nodes: number) {
    this.first = new Int32Array(nodes).fill(NO_EDGE);
  }

  add(edge: number, node: number, other: number): void {
    if (edge === this.next.length) {
      this.next = doubled(this.next);
      this.other = doubled(this.other);
    }
    this.next[edge] = intAt(this.first, node);
    this.other[edge] = other;
    this.first[node] = edge;
  }
}

export class OrderedGraph {
  readonly nodes: number;
  /** The place of each node, and the node at each place. Valid after `sort` has succeeded. */
  readonly places: Int32Array;
  readonly order: Int32Array;
  readonly out: Links;
  readonly #in: Links;
  readonly #budget: Budget;
  #size = 0;
  /** The number of edges that the order is known to follow. */
  #ordered = 0;
  /** A node was reached by the current search if its mark is `#search`. */
  readonly #marks: Int32Array;
  readonly #cameBy: Int32Array;
  #search = 0;

  constructor(nodes: number, budget: Budget) {
    this.nodes = nodes;
    this.places = new Int32Array(nodes);
    this.order = new Int32Array(nodes);
    this.out = new Links(nodes);
    this.#in = new Links(nodes);
    this.#budget = budget;
    this.#marks = new Int32Array(nodes);
    this.#cameBy = new Int32Array(nodes);
  }

  /** Edges are numbered in the order in which they were added. */
  get size(): number {
    return this.#size;
  }

  from(edge: number): number {
    return intAt(this.#in.other, edge);
  }

  to(edge: number): number {
    return intAt(this.out.other, edge);
  }

  isBefore(one: number, other: number): boolean {
    return intAt(this.places, one) < intAt(this.places, other);
  }

  /** Adds an edge without a change of the order. Call `sort` afterwards. */
  add(from: number, to: number): void {
    this.out.add(this.#size, from, to);
    this.#in.add(this.#size++, to, from);
  }

  /** Adds an edge, and moves as few nodes as possible. Returns false, and adds nothing, if it would close a cycle. */
  insert(from: number, to: number): boolean {
    if (!this.isBefore(from, to)) {
      const later = this.#between(to, from, this.out, Number.POSITIVE_INFINITY);
      if (later === undefined) return false;
      const earlier = later.length === 1 ? undefined : this.#between(from, to, this.#in, later.length);
      if (earlier === undefined) this.#move(later, to, from);
      else this.#move(earlier, from, to);
    }
    this.add(from, to);
    this.#ordered = this.#size;
    return true;
  }

  /** Removes the newest edges. The order stays as it is. */
  truncate(size: number): void {
    while (this.#size > size) {
      const edge = --this.#size;
      this.out.first[this.from(edge)] = intAt(this.out.next, edge);
      this.#in.first[this.to(edge)] = intAt(this.#in.next, edge);
    }
    this.#ordered = Math.min(this.#ordered, size);
  }

  /**
   * Orders the nodes as close to these times as the edges allow. Nodes beyond `times` come as early as possible. Returns
   * the edges of a cycle if there is one, and then keeps the old order.
   */
  sort(times: Float64Array): readonly number[] | undefined {
    this.#budget.spend(30 * this.nodes + 5 * this.#size);
    const { first, next, other } = this.out;
    const waiting = new Int32Array(this.nodes);
    for (let edge = 0; edge < this.#size; edge++) waiting[this.to(edge)] = intAt(waiting, this.to(edge)) + 1;
    const sorted: number[] = [];
    for (let node = 0; node < this.nodes; node++) if (waiting[node] === 0) sorted.push(node);
    for (const node of sorted) {
      for (let edge = intAt(first, node); edge !== NO_EDGE; edge = intAt(next, edge)) {
        const to = intAt(other, edge);
        waiting[to] = intAt(waiting, to) - 1;
        if (waiting[to] === 0) sorted.push(to);
      }
    }
    if (sorted.length < this.nodes) return this.#cycleAmong(waiting);
    const fitted = this.#fitted(times, sorted);
    // The sort is stable, so nodes with the same time stay in topological order.
    sorted.sort((a, b) => (fitted[a] ?? outOfRange()) - (fitted[b] ?? outOfRange()));
    this.order.set(sorted);
    for (let place = 0; place < this.nodes; place++) this.places[intAt(this.order, place)] = place;
    this.#ordered = this.#size;
    return undefined;
  }

  /** Times that never decrease along an edge: halfway between the latest time before a node and the earliest after it. */
  #fitted(times: Float64Array, sorted: readonly number[]): Float64Array {
    const { first, next, other } = this.out;
    const earliestAfter = new Float64Array(this.nodes);
    for (let at = sorted.length - 1; at >= 0; at--) {
      const node = sorted[at] ?? outOfRange();
      let time = node < times.length ? (times[node] ?? outOfRange()) : Number.POSITIVE_INFINITY;
      for (let edge = intAt(first, node); edge !== NO_EDGE; edge = intAt(next, edge)) {
        time = Math.min(time, earliestAfter[intAt(other, edge)] ?? outOfRange());
      }
      earliestAfter[node] = time;
    }
    const latestBefore = new Float64Array(this.nodes).fill(-Number.MAX_SAFE_INTEGER);
    latestBefore.set(times);
    const fitted = new Float64Array(this.nodes).fill(-Number.MAX_SAFE_INTEGER);
    for (const node of sorted) {
      const latest = latestBefore[node] ?? outOfRange();
      if (node < times.length) fitted[node] = (latest + (earliestAfter[node] ?? outOfRange())) / 2;
      for (let edge = intAt(first, node); edge !== NO_EDGE; edge = intAt(next, edge)) {
        const to = intAt(other, edge);
        latestBefore[to] = Math.max(latestBefore[to] ?? outOfRange(), latest);
        fitted[to] = Math.max(fitted[to] ?? outOfRange(), fitted[node] ?? outOfRange());
      }
    }
    return fitted;
  }

  /**
   * A path over the edges before `below`, with as few of the edges from `costly` on as possible. Throws if there is none.
   */
  path(
    from: number,
    to: number,
    { below = this.#size, costly = below }: { below?: number; costly?: number },
  ): number[] {
    const { first, next, other } = this.out;
    const last = below <= this.#ordered ? intAt(this.places, to) : this.nodes;
    const search = ++this.#search;
    this.#marks[from] = search;
    let reached = [from];
    const follow = (edge: number): void => {
      const node = intAt(other, edge);
      if (this.#marks[node] === search || intAt(this.places, node) > last) return;
      this.#marks[node] = search;
      this.#cameBy[node] = edge;
      reached.push(node);
    };
    while (this.#marks[to] !== search) {
      if (reached.length === 0) throw new Error(`no path from ${from} to ${to}`);
      const postponed: number[] = [];
      for (const node of reached) {
        if (this.#marks[to] === search) break;
        for (let edge = intAt(first, node); edge !== NO_EDGE; edge = intAt(next, edge)) {
          if (edge < costly) follow(edge);
          else if (edge < below) postponed.push(edge);
        }
      }
      reached = [];
      postponed.forEach(follow);
    }
    const path: number[] = [];
    for (let node = to; node !== from; node = this.from(intAt(this.#cameBy, node)))
      path.push(intAt(this.#cameBy, node));
    return path.reverse();
  }

  /** Each node that still waits has an edge from another one that does. */
  #cycleAmong(waiting: Int32Array): readonly number[] {
    const walked = new Map<number, number>();
    const edges: number[] = [];
    let node = waiting.findIndex((count) => count > 0);
    while (!walked.has(node)) {
      walked.set(node, edges.length);
      let edge = intAt(this.#in.first, node);
      while (waiting[this.from(edge)] === 0) edge = intAt(this.#in.next, edge);
      edges.push(edge);
      node = this.from(edge);
    }
    const newest = edges.slice(walked.get(node)).sort((a, b) => b - a);
    return newest
      .slice(0, MOST_SHORTCUTS)
      .map((edge) => [edge, ...this.path(this.to(edge), this.from(edge), {})])
      .reduce((best, cycle) => (cycle.length < best.length ? cycle : best));
  }

  /** The nodes that `start` reaches before the place of `end`. Undefined if it reaches `end`, or more than `most` nodes. */
  #between(start: number, end: number, { first, next, other }: Links, most: number): number[] | undefined {
    const low = Math.min(intAt(this.places, start), intAt(this.places, end));
    const high = Math.max(intAt(this.places, start), intAt(this.places, end));
    const search = ++this.#search;
    const reached = [start];
    for (const node of reached) {
      this.#budget.spend(8);
      if (reached.length > most) return undefined;
      for (let edge = intAt(first, node); edge !== NO_EDGE; edge = intAt(next, edge)) {
        const to = intAt(other, edge);
        if (to === end) return undefined;
        const place = intAt(this.places, to);
        if (place < low || place > high || this.#marks[to] === search) continue;
        this.#marks[to] = search;
        reached.push(to);
      }
    }
    return reached;
  }

  /** Moves these nodes, of which `start` is the furthest from `end`, to the other side of `end`. */
  #move(nodes: number[], start: number, end: number): void {
    const { places, order } = this;
    const [from, to] = [intAt(places, start), intAt(places, end)];
    const step = from < to ? 1 : -1;
    this.#budget.spend(Math.abs(to - from) / 2);
    const search = ++this.#search;
    for (const node of nodes) this.#marks[node] = search;
    nodes.sort((a, b) => step * (intAt(places, a) - intAt(places, b)));
    let free = from;
    for (let place = from; place !== to + step; place += step) {
      const node = intAt(order, place);
      if (this.#marks[node] === search) continue;
      order[free] = node;
      places[node] = free;
      free += step;
    }
    for (const node of nodes) {
      order[free] = node;
      places[node] = free;
      free += step;
    }
  }
}
