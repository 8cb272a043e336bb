/**
 * Limits the work of a check. Steps give the same result on every machine, so they limit each search. The clock is read
 * only if the user has set a time limit.
 */

/** Thrown when the steps or the time are used up. What was being decided stays unknown. */
export class GivenUp extends Error {
  override readonly name = 'GivenUp';
}

/** A step takes about 10 ns. */
const STEPS_BETWEEN_CLOCKS = 100_000;

export class Budget {
  readonly #deadlineMs: number;
  #left: number;
  #untilClock = 0;

  constructor(steps = Number.POSITIVE_INFINITY, deadlineMs = Number.POSITIVE_INFINITY) {
    this.#left = steps;
    this.#deadlineMs = deadlineMs;
  }

  get isLate(): boolean {
    return this.#deadlineMs !== Number.POSITIVE_INFINITY && performance.now() > this.#deadlineMs;
  }

  /** A budget of so many steps, with the same deadline. */
  withSteps(steps: number): Budget {
    return new Budget(steps, this.#deadlineMs);
  }

  spend(steps: number): void {
    this.#left -= steps;
    if (this.#left < 0) throw new GivenUp();
    this.#untilClock -= steps;
    if (this.#untilClock > 0) return;
    if (this.isLate) throw new GivenUp();
    this.#untilClock = STEPS_BETWEEN_CLOCKS;
  }
}

/** The result of the work, or undefined if it was given up. */
export function unlessGivenUp<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof GivenUp) return undefined;
    throw error;
  }
}

/** The steps for one search in a graph of so many edges: a few seconds, and more for long histories. */
export const stepsOfSearch = (edges: number): number => 400_000_000 + 2_000 * edges;
