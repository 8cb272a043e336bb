/**
 * Decides which places are due for a brief stall. Each place has a rank: the cost of its stalls, plus its position on a
 * ring. All places up to a limit are due, whatever their kind, and the limit rises when none of them comes any more.
 * So a place that a timer passes once a second stays due until it has had its turn.
 */
import { kindOfPlace, type PlaceKind } from './threads.ts';

/** Most places of the other kinds belong to runtimes, so they get their second stall later. */
const COSTS: { readonly [kind in PlaceKind]: number } = {
  lock: 1,
  call: 3,
  'wall clock': 3,
  'monotonic clock': 8,
  'wake-up': 8,
};
/** The limit takes in so many places at a time. Each rise makes the nodes report all their places again. */
const BATCH = 48;
/** Positions stay below the cost of one stall. */
const LAST_POSITION = 0.999;
/** Its multiples spread evenly over the ring, however many runs there are. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

export const startOfTurn = (turn: number): number => (turn * GOLDEN_RATIO) % 1;

export class BriefOrder {
  /** Where on the ring this run begins, from 0 to 1. */
  readonly #start: number;
  readonly #costs = new Map<number, number>();
  /** Since the last rise. */
  readonly #passed = new Set<number>();
  #limit = -1;

  constructor(start: number) {
    this.#start = start;
  }

  /** Call it when a thread passes the place. */
  isDue(place: number): boolean {
    this.#passed.add(place);
    return this.#rankOf(place) <= this.#limit;
  }

  stalled(place: number): void {
    this.#costs.set(place, (this.#costs.get(place) ?? 0) + COSTS[kindOfPlace(place)]);
  }

  /** Takes in the next places, but none whose stalls have cost more than those of another one. */
  raiseLimit(): void {
    const ranks = [...this.#passed]
      .map((place) => this.#rankOf(place))
      .filter((rank) => rank > this.#limit)
      .sort((one, other) => one - other);
    const [lowest] = ranks;
    this.#passed.clear();
    if (lowest === undefined) return;
    this.#limit = Math.min(ranks[BATCH - 1] ?? Infinity, Math.floor(lowest) + LAST_POSITION);
  }

  #rankOf(place: number): number {
    return (this.#costs.get(place) ?? 0) + ((positionOf(place) - this.#start + 1) % 1) * LAST_POSITION;
  }
}

/** The places of one site have neighbouring numbers, and must not be neighbours on the ring. */
function positionOf(place: number): number {
  const mixed = Math.imul(place ^ Math.floor(place / 2 ** 32), 0x9e3779b1);
  return (Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b) >>> 0) / 2 ** 32;
}
