/**
 * Derives the order of writes before any search: if B before A would close a cycle, A comes before B. Each derived order
 * adds edges, from which more follow (Tan et al.: Cobra, OSDI 2020; Huang et al.: PolySI, PVLDB 16(6), 2023).
 */
import { intAt, outOfRange } from '../../out-of-range.ts';
import type { Budget } from '../budget.ts';
import { NO_EDGE, type OrderedGraph } from './ordered-graph.ts';

/**
 * Versions of one key that follow each other directly, as nodes. No two blocks of a key overlap: if A comes before B, then
 * `A.end` comes before `B.commit`, and `A.lastCommit` before `B.begin`.
 */
export interface Block {
  /** The snapshot and the commit of the first writer. They are one node unless the level has snapshots. */
  readonly begin: number;
  readonly commit: number;
  readonly lastCommit: number;
  /** Follows the last writer and its readers. */
  readonly end: number;
  readonly writers: readonly number[];
}

/** Why an edge was derived: `earlier` cannot follow `later`, because the edges before `below` have a path. */
export interface Derivation {
  readonly earlier: Block;
  readonly later: Block;
  readonly from: number;
  readonly to: number;
  readonly below: number;
}

/** Limit for the table of paths, in words of 32 bits. In larger graphs it has only paths between nearby nodes. */
const MOST_WORDS = 8_000_000;

/** How far the saturation looks. What it does not derive follows by transitivity, or is left to the search. */
export interface Reach {
  /** The longest path, in places of the order. */
  readonly places: number;
  /** Each block is compared with so many of the following ones. */
  readonly blocks: number;
}

interface Options {
  readonly times: Float64Array;
  readonly reach: Reach;
  /** Receives the reason of each new edge. */
  readonly derivations: Map<number, Derivation>;
  readonly budget: Budget;
}

/** A round that derives fewer edges than this share of the blocks is not worth another one. */
const LEAST_GAIN = 0.002;

/** Adds edges to a sorted graph. Returns the edges of a cycle if they close one. */
export function saturate(
  graph: OrderedGraph,
  keys: readonly (readonly Block[])[],
  { times, reach, derivations, budget }: Options,
): readonly number[] | undefined {
  const paths = new Paths(graph, reach.places, budget);
  const blocks = keys.reduce((sum, { length }) => sum + length, 0);
  for (;;) {
    const below = graph.size;
    paths.update();
    const add = (from: number, to: number, derivation: Omit<Derivation, 'below'>): void => {
      if (paths.has(from, to)) return;
      derivations.set(graph.size, { ...derivation, below });
      graph.add(from, to);
    };
    for (const ofKey of keys) {
      budget.spend(3 * ofKey.length * Math.min(ofKey.length, reach.blocks));
      for (const derivation of forcedOrders(graph, ofKey, paths, reach.blocks)) {
        const { earlier, later } = derivation;
        add(earlier.end, later.commit, derivation);
        if (later.begin !== later.commit) add(earlier.lastCommit, later.begin, derivation);
      }
    }
    if (graph.size === below) return undefined;
    const cycle = graph.sort(times);
    if (cycle !== undefined || graph.size - below < LEAST_GAIN * blocks) return cycle;
  }
}

/** For each block, the next ones that cannot come before it. Leaves out those that follow from the others. */
function forcedOrders(
  graph: OrderedGraph,
  blocks: readonly Block[],
  paths: Paths,
  neighbours: number,
): readonly Omit<Derivation, 'below'>[] {
  const { places } = graph;
  const byEnd = blocks.toSorted((a, b) => intAt(places, a.end) - intAt(places, b.end));
  const hasPathToEnd = (one: Block, other: Block): boolean => paths.has(one.commit, other.end);
  const forced: Omit<Derivation, 'below'>[] = [];
  let start = 0;
  for (const earlier of blocks.toSorted((a, b) => intAt(places, a.begin) - intAt(places, b.begin))) {
    while (graph.isBefore((byEnd[start] ?? outOfRange()).end, earlier.begin)) start++;
    const stop = Math.min(byEnd.length, start + neighbours);
    const next: Block[] = [];
    for (let at = start; at < stop; at++) {
      const later = byEnd[at] ?? outOfRange();
      if (later === earlier) continue;
      const isRead = hasPathToEnd(earlier, later);
      if (!isRead && !paths.has(earlier.begin, later.lastCommit)) continue;
      if (next.some((between) => hasPathToEnd(between, later))) continue;
      next.push(later);
      if (isRead) forced.push({ earlier, later, from: earlier.commit, to: later.end });
      else forced.push({ earlier, later, from: earlier.begin, to: later.lastCommit });
    }
  }
  return forced;
}

/** For each node, one bit for each of the following places: whether a path leads there. */
class Paths {
  readonly #graph: OrderedGraph;
  readonly #budget: Budget;
  readonly #width: number;
  /** The row of a place begins with the word that contains this place. */
  readonly #rows: Int32Array;

  constructor(graph: OrderedGraph, longest: number, budget: Budget) {
    this.#graph = graph;
    this.#budget = budget;
    this.#width = Math.max(
      2,
      Math.min((Math.min(graph.nodes, longest) >> 5) + 1, Math.floor(MOST_WORDS / graph.nodes)),
    );
    this.#rows = new Int32Array(graph.nodes * this.#width);
  }

  update(): void {
    const { nodes, order, places, out } = this.#graph;
    const [rows, width] = [this.#rows, this.#width];
    rows.fill(0);
    for (let place = nodes - 1; place >= 0; place--) {
      const row = place * width;
      for (let edge = intAt(out.first, intAt(order, place)); edge !== NO_EDGE; edge = intAt(out.next, edge)) {
        const to = intAt(places, intAt(out.other, edge));
        const shift = (to >> 5) - (place >> 5);
        if (shift >= width || (intAt(rows, row + shift) & (1 << (to & 31))) !== 0) continue;
        const words = Math.min(width - shift, (nodes >> 5) - (to >> 5) + 1);
        for (let word = 0, own = row + shift, other = to * width; word < words; word++, own++, other++) {
          rows[own] = intAt(rows, own) | intAt(rows, other);
        }
        rows[row + shift] = intAt(rows, row + shift) | (1 << (to & 31));
        this.#budget.spend(words / 4);
      }
    }
  }

  /** False also if the nodes are too far apart. */
  has(from: number, to: number): boolean {
    const start = intAt(this.#graph.places, from);
    const end = intAt(this.#graph.places, to);
    const shift = (end >> 5) - (start >> 5);
    if (end <= start || shift >= this.#width) return false;
    return (intAt(this.#rows, start * this.#width + shift) & (1 << (end & 31))) !== 0;
  }
}
