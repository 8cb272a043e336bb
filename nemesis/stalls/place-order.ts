/**
 * Decides at which place the next stall comes. It draws places and not calls, because a server spends nearly all its calls
 * at a few places. In each round, every place gets a time from which on it stalls, and the first one to be passed wins.
 */
import type { Random } from '../../harness/core/random.ts';
import { sum } from '../aiming/victims.ts';
import { kindOfPlace, PLACE_KINDS, type PlaceKind } from './threads.ts';

/** Servers time their own steps for metrics with the wall clock. The other kinds have many places of runtimes. */
const KIND_WEIGHTS: { readonly [kind in PlaceKind]: number } = {
  'wall clock': 10,
  'monotonic clock': 1,
  'wake-up': 1,
  call: 3,
  lock: 4,
};
/** The mean time until some place is due. Most places are passed in it, so the frequent ones have no advantage. */
const MEAN_WAIT_MS = 150;
/** After a round without a stall, the next one waits this much less, because the untried places may never come again. */
const IMPATIENCE = 0.1;
/** One stall at a place makes it 2 ** 4 times less likely. */
const STEEPNESS = 4;
/** Rare places come in bursts, such as that of a snapshot, and the first ones of a burst must not win each time. */
const RARE_CHANCES = [0.02, 0.06, 0.2];
/** A place that so many rounds have seen is no longer rare. */
const COMMON_ROUNDS = 8;

interface Place {
  /** The nodes pass it all the time. */
  isCommon: boolean;
  rounds: number;
  readonly stalls: Map<string, number>;
}

export interface Round {
  readonly kinds: readonly PlaceKind[];
  /** The time from the start of the round until this place is due. */
  dueMs(place: number): number;
}

export class PlaceOrder {
  readonly #random: Random;
  readonly #places = new Map<number, Place>();
  /** Since the last stall, and without the present one. */
  #roundsInVain = -2;

  constructor(random: Random) {
    this.#random = random;
  }

  /** It stalls nothing, and learns which places are common. */
  firstRound(kinds: readonly PlaceKind[]): Round {
    return this.#round(kinds, (place) => {
      place.isCommon = true;
      return Infinity;
    });
  }

  /** Among the places of one kind, those that this form has tried least come first. */
  usualRound(form: string): Round {
    const weightsOf = (kind: PlaceKind): readonly number[] =>
      [...this.#places].flatMap(([id, one]) => (one.isCommon && kindOfPlace(id) === kind ? weightOf(one, form) : []));
    const kinds = PLACE_KINDS.flatMap((kind) => {
      const weights = weightsOf(kind);
      // A kind loses its lead slowly, because one stall at the right place does not always meet the right request.
      const count = Math.ceil(KIND_WEIGHTS[kind] * Math.max(0, ...weights) ** (1 / STEEPNESS));
      return Array<PlaceKind>(count).fill(kind);
    });
    const kind = this.#random.pick(kinds.length > 0 ? kinds : PLACE_KINDS);
    const total = sum(weightsOf(kind));
    return this.#round([kind], (place) => {
      const meanMs = (MEAN_WAIT_MS * total * IMPATIENCE ** this.#roundsInVain) / weightOf(place, form);
      return -meanMs * Math.log(1 - this.#random.float());
    });
  }

  /** It waits for what a node does seldom, such as a compaction, a snapshot or an election. */
  rareRound(form: string): Round {
    const chance = this.#random.pick(RARE_CHANCES);
    return this.#round(['wall clock', 'call', this.#random.pick(PLACE_KINDS)], (place) =>
      !place.isCommon && this.#random.chance(chance * weightOf(place, form)) ? 0 : Infinity,
    );
  }

  roundAt(wanted: number): Round {
    return this.#round([kindOfPlace(wanted)], (_, id) => (id === wanted ? 0 : Infinity));
  }

  stalled(place: number, form: string): void {
    this.#roundsInVain = -1;
    const { stalls } = this.#placeOf(place);
    stalls.set(form, (stalls.get(form) ?? 0) + 1);
  }

  #round(kinds: readonly PlaceKind[], draw: (place: Place, id: number) => number): Round {
    this.#roundsInVain++;
    const drawn = new Map<number, number>();
    return {
      kinds,
      dueMs: (id) => {
        const place = this.#placeOf(id);
        if (!drawn.has(id)) place.isCommon ||= ++place.rounds >= COMMON_ROUNDS;
        const dueMs = drawn.get(id) ?? draw(place, id);
        drawn.set(id, dueMs);
        return dueMs;
      },
    };
  }

  #placeOf(id: number): Place {
    const place = this.#places.get(id) ?? { isCommon: false, rounds: 0, stalls: new Map() };
    this.#places.set(id, place);
    return place;
  }
}

const weightOf = ({ stalls }: Place, form: string): number => (1 + (stalls.get(form) ?? 0)) ** -STEEPNESS;
