/**
 * Decides which brief stalls go on until a timer has fired. Example: a feed has checked that its channel is open, and a
 * timer closes it once a second. No client waits for that feed, so such a stall leaves the load as it is.
 */
import type { Random } from '../../harness/core/random.ts';
import { kindOfPlace } from './threads.ts';

/** The shares of the time for long stalls: for those that no client notices, and for any other by chance. */
const SHARES = { unnoticed: 0.45, any: 0.1 };
type LongKind = keyof typeof SHARES;
const CHANCE = 0.05;
/** A share must have grown to this before its first stall, so a short run has time for its brief ones. */
const FIRST_MS = 500;
/** A place that comes less often belongs to a timer itself, and clients overtake it in a brief stall. */
const FREQUENT_MS = 400;
/** Each long stall at a place makes the next one there so many times less likely. */
const STEEPNESS = 16;

export class LongStalls {
  readonly #random: Random;
  /** The shape names the places. Shrinking must be able to confirm one that needs a long stall. */
  readonly #isAimed: boolean;
  readonly #usedMs = { unnoticed: 0, any: 0 };
  readonly #lastMs = new Map<number, number>();
  readonly #frequent = new Set<number>();
  readonly #turns = new Map<number, number>();
  readonly #waiting = new Set<number>();

  constructor(random: Random, { isAimed }: { readonly isAimed: boolean }) {
    this.#random = random;
    this.#isAimed = isAimed;
  }

  passed(place: number, nowMs: number): void {
    if (nowMs - (this.#lastMs.get(place) ?? -Infinity) < FREQUENT_MS) this.#frequent.add(place);
    this.#lastMs.set(place, nowMs);
  }

  /** Whether only the lack of time has kept this place from its first long stall. */
  isWaiting(place: number): boolean {
    return this.#waiting.has(place);
  }

  /** `spentMs` is the time of all brief rounds so far. */
  hasTime(kind: LongKind, spentMs: number): boolean {
    return this.#usedMs[kind] + FIRST_MS <= SHARES[this.#isAimed ? 'unnoticed' : kind] * spentMs;
  }

  /** Call it at the end of a brief stall. Undefined if the thread is to resume. */
  kindOf(place: number, { isUnnoticed, spentMs }: { isUnnoticed: boolean; spentMs: number }): LongKind | undefined {
    const turns = this.#turns.get(place) ?? 0;
    this.#waiting.delete(place);
    // A place of another kind is mostly one of a runtime, and `late` gives those long stalls.
    const fits = isUnnoticed && kindOfPlace(place) === 'lock' && this.#frequent.has(place);
    if (fits && (this.#isAimed || this.#random.chance(STEEPNESS ** -turns))) {
      if (this.hasTime('unnoticed', spentMs)) {
        this.#turns.set(place, turns + 1);
        return 'unnoticed';
      }
      if (turns === 0) this.#waiting.add(place);
    }
    return this.hasTime('any', spentMs) && this.#random.chance(CHANCE) ? 'any' : undefined;
  }

  spend(kind: LongKind, ms: number): void {
    this.#usedMs[kind] += ms;
  }
}
