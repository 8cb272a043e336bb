/**
 * A graph of events in which an edge means "before". Sorts the events, or finds a short cycle. A cycle or path has as
 * few edges between sessions as possible, because a verdict explains each of them; steps within a session are combined.
 */

import { doubled } from '../../harness/core/lists.ts';
import { intAt, outOfRange } from '../out-of-range.ts';

/** Reason of an edge: both events are in one session. Callers number their own reasons from 0. */
export const SESSION = -1;
/** Reason of an edge: the second event read the write of the first. */
export const SOURCE = -2;

/** An edge of a path or cycle. */
export interface Step {
  readonly from: number;
  readonly to: number;
  readonly why: number;
  /** The number of the edge. Earlier edges have lower numbers. */
  readonly edge: number;
}

const NONE = -1;
/** Number of events from which a shorter cycle is searched. */
const STARTS = 32;

export class Graph {
  readonly size: number;
  readonly #head: Int32Array;
  #count = 0;
  #next: Int32Array;
  #from: Int32Array;
  #why: Int32Array;

  constructor(size: number, like?: Graph) {
    this.size = size;
    this.#head = like ? like.#head.slice() : new Int32Array(size).fill(NONE);
    this.#count = like ? like.#count : 0;
    this.#next = like ? like.#next.slice() : new Int32Array(2 * size + 16);
    this.#from = like ? like.#from.slice() : new Int32Array(2 * size + 16);
    this.#why = like ? like.#why.slice() : new Int32Array(2 * size + 16);
  }

  copy(): Graph {
    return new Graph(this.size, this);
  }

  add(from: number, to: number, why: number): void {
    if (this.#count === this.#next.length) this.#grow();
    const edge = this.#count++;
    this.#from[edge] = from;
    this.#why[edge] = why;
    this.#next[edge] = intAt(this.#head, to);
    this.#head[to] = edge;
  }

  /** Calls `visit` for each event directly before this one. */
  eachBefore(event: number, visit: (from: number) => void): void {
    for (let edge = intAt(this.#head, event); edge !== NONE; edge = intAt(this.#next, edge))
      visit(intAt(this.#from, edge));
  }

  /** Sorts everything that leads to these events (default: all events), or returns a cycle. */
  sorted(roots?: Iterable<number>): { readonly order: Int32Array } | { readonly cycle: readonly Step[] } {
    const { size } = this;
    const cursor = this.#head.slice();
    const state = new Uint8Array(size);
    const order = new Int32Array(size);
    const stack = new Int32Array(size);
    let count = 0;
    for (const root of roots ?? Array.from({ length: size }, (_, event) => event)) {
      if (state[root] !== 0) continue;
      let depth = 0;
      stack[depth++] = root;
      state[root] = 1;
      while (depth > 0) {
        const event = intAt(stack, depth - 1);
        const edge = intAt(cursor, event);
        if (edge === NONE) {
          state[event] = 2;
          order[count++] = event;
          depth--;
          continue;
        }
        cursor[event] = intAt(this.#next, edge);
        const from = intAt(this.#from, edge);
        if (state[from] === 1) return { cycle: this.#shortest(stack.subarray(stack.indexOf(from), depth)) };
        if (state[from] === 0) {
          state[from] = 1;
          stack[depth++] = from;
        }
      }
    }
    return { order: order.slice(0, count) };
  }

  /** The path from one event to another, using only edges older than `before`. Throws if there is none. */
  path(from: number, to: number, before = Infinity): readonly Step[] {
    if (from === to) return [];
    const steps = this.#way(from, to, Infinity, before);
    if (steps === undefined) throw new Error(`no path leads from event ${from} to event ${to}`);
    return combined(steps);
  }

  #shortest(members: Int32Array): readonly Step[] {
    let best: readonly Step[] | undefined;
    let cost = Infinity;
    const stride = Math.max(1, Math.floor(members.length / STARTS));
    for (let at = 0; at < members.length; at += stride) {
      const start = intAt(members, at);
      const found = this.#way(start, start, cost, Infinity);
      if (found === undefined) continue;
      best = found;
      cost = costOf(found);
    }
    if (best === undefined) throw new Error('no cycle leads through the events of a cycle');
    return combined(rotated(best));
  }

  /**
   * Finds the cheapest path, searching backwards from `to`. Steps within a session cost nothing, all others cost 1.
   * Returns undefined if every path costs at least the bound.
   */
  #way(from: number, to: number, bound: number, before: number): Step[] | undefined {
    const cost = new Int32Array(this.size).fill(-1);
    const edgeTo = new Int32Array(this.size).fill(NONE);
    const behind = new Int32Array(this.size).fill(NONE);
    let lastEdge = NONE;
    let last = NONE;
    let best = bound;
    let now: number[] = [to];
    cost[to] = 0;
    for (let level = 0; level < best && now.length > 0; level++) {
      const later: number[] = [];
      for (let at = 0; at < now.length; at++) {
        const event = now[at] ?? outOfRange();
        if (cost[event] !== level) continue;
        for (let edge = intAt(this.#head, event); edge !== NONE; edge = intAt(this.#next, edge)) {
          if (edge >= before) continue;
          const earlier = intAt(this.#from, edge);
          const total = level + (this.#why[edge] === SESSION ? 0 : 1);
          if (earlier === from && total < best) {
            best = total;
            lastEdge = edge;
            last = event;
          }
          const known = intAt(cost, earlier);
          if (earlier === from || (known !== -1 && known <= total)) continue;
          cost[earlier] = total;
          edgeTo[earlier] = edge;
          behind[earlier] = event;
          (total === level ? now : later).push(earlier);
        }
      }
      now = later;
    }
    if (last === NONE) return undefined;
    const steps = [{ from, to: last, why: intAt(this.#why, lastEdge), edge: lastEdge }];
    for (let event = last; event !== to; event = behind[event] ?? to) {
      const edge = intAt(edgeTo, event);
      steps.push({ from: event, to: behind[event] ?? to, why: intAt(this.#why, edge), edge });
    }
    return steps;
  }

  #grow(): void {
    this.#next = doubled(this.#next);
    this.#from = doubled(this.#from);
    this.#why = doubled(this.#why);
  }
}

const costOf = (steps: readonly Step[]): number => steps.filter(({ why }) => why !== SESSION).length;

/** Rotates a cycle so that it begins with a step between sessions. */
function rotated(steps: readonly Step[]): readonly Step[] {
  const first = steps.findIndex(({ why }) => why !== SESSION);
  return [...steps.slice(first), ...steps.slice(0, first)];
}

/** Combines consecutive steps within a session into one. */
function combined(steps: readonly Step[]): readonly Step[] {
  const result: Step[] = [];
  for (const step of steps) {
    const last = result.at(-1);
    if (last && last.why === SESSION && step.why === SESSION) result[result.length - 1] = { ...last, to: step.to };
    else result.push(step);
  }
  return result;
}
