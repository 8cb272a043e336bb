/** The search with which witness.ts tests whether some operations are illegal by themselves. It gives no verdicts. */
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Limits } from './limits.ts';
import type { Ties } from './timeline.ts';

/**
 * A set of pending operations. An operation has a slot, which is its bit, from its call to its return. With more than
 * `NUMBER_SLOTS` slots all sets are really bigints, which are slower. So use only `&`, `|`, `~` and truth on them.
 */
type Bits = number;
const NUMBER_SLOTS = 30;

interface Configuration {
  readonly state: number;
  /** The operations that have taken effect but not returned: those that must happen, and those that are optional. */
  readonly required: Bits;
  readonly optional: Bits;
}

interface FrontierHistory {
  readonly events: Int32Array;
  /** The class of each operation, for `step`. */
  readonly classes: Int32Array;
  readonly initial: number;
  readonly ties?: Ties | undefined;
  /** Returns the next state, or a negative number if the operation is illegal. */
  step(state: number, operationClass: number): number;
}

interface FinalConfiguration {
  readonly state: number;
  /** Operations that have taken effect but not returned yet. */
  readonly placed: readonly number[];
}

const MAX_CONFIGURATIONS = 20_000;
/** Limits the number of steps and not the time, so that every machine finds the same explanation. */
const MAX_STEPS = 150_000;
const CHEAP_PENDING = 64;
const STEPS_BETWEEN_TIME_CHECKS = 256;

class LimitReached extends Error {}

/**
 * A breadth-first search that keeps all possible configurations after each event (Lowe's just-in-time linearization). Only
 * for explanations of small histories: verdicts come from the core. Any completed operation can be made optional, so
 * that it may take effect within its interval or not at all. This never makes a legal history illegal.
 */
export class Frontier {
  readonly #history: FrontierHistory;
  readonly #limits: Limits;
  /** The bit of each operation. */
  readonly #bits: readonly Bits[];
  readonly #slotCount: number;
  /** The configurations before each event if all operations are optional. Computed when needed. */
  readonly #allOptional: Antichain[];
  #steps = 0;

  constructor(history: FrontierHistory, limits: Limits) {
    this.#history = history;
    this.#limits = limits;
    const { slots, used } = slotsOf(history);
    const isWide = used > NUMBER_SLOTS;
    const ofSlots = Array.from({ length: used }, (_, slot) => (isWide ? 1n << BigInt(slot) : 1 << slot) as Bits);
    this.#bits = Array.from(slots, (slot) => ofSlots[slot] ?? 0);
    this.#slotCount = used;
    const none = (isWide ? 0n : 0) as Bits;
    const first = new Antichain(used);
    first.add(history.initial, none, none);
    this.#allOptional = [first];
  }

  /** Whether the history is illegal even if only these operations must happen. Undefined if the limit is reached. */
  refutes(required: ReadonlySet<number>): boolean | undefined {
    try {
      return this.#refutes(required);
    } catch (error) {
      if (error instanceof LimitReached) return undefined;
      throw error;
    }
  }

  /**
   * Returns the configurations after the last event if these operations must happen. Undefined if the limit is reached.
   */
  configurations(required: ReadonlySet<number>): readonly FinalConfiguration[] | undefined {
    try {
      const pending = [...this.#pendingBefore(this.#history.events.length)].filter((operation) =>
        required.has(operation),
      );
      return this.#after(required)
        .all()
        .map(({ state, required: done }) => ({
          state,
          placed: pending.filter((operation) => done & this.#bit(operation)),
        }));
    } catch (error) {
      if (error instanceof LimitReached) return undefined;
      throw error;
    }
  }

  #refutes(required: ReadonlySet<number>): boolean {
    return required.size > 0 && this.#after(required).size === 0;
  }

  /** Returns the configurations after the last event. Stops early if none is left. */
  #after(required: ReadonlySet<number>): Antichain {
    const { events } = this.#history;
    const found = events.findIndex((event) => required.has(event >> 1));
    const firstRequired = found < 0 ? events.length : found;
    let frontier = this.#allOptionalBefore(firstRequired);
    const pending = this.#pendingBefore(firstRequired);
    for (let i = firstRequired; i < events.length && frontier.size > 0; i++) {
      frontier = this.#advance(frontier, pending, intAt(events, i), required);
    }
    return frontier;
  }

  #allOptionalBefore(event: number): Antichain {
    const { events } = this.#history;
    const nothing: ReadonlySet<number> = new Set();
    const pending = this.#pendingBefore(this.#allOptional.length - 1);
    let returns = 0;
    for (let i = this.#allOptional.length - 1; i < event; i++) returns += intAt(events, i) & 1;
    for (let i = this.#allOptional.length - 1; i < event; i++) {
      if (intAt(events, i) & 1) this.#foresee(this.#allOptional[i] as Antichain, returns--);
      this.#allOptional.push(this.#advance(this.#allOptional[i] as Antichain, pending, intAt(events, i), nothing));
    }
    return this.#allOptional[event] as Antichain;
  }

  /** Gives up early. A configuration without pending operations stays, and takes a step at each later return. */
  #foresee(frontier: Antichain, returns: number): void {
    const left = (this.#limits.explanationSteps ?? MAX_STEPS) - this.#steps;
    if (frontier.size * returns <= left) return;
    if (frontier.all().filter(({ optional }) => !optional).length * returns > left) throw new LimitReached();
  }

  #pendingBefore(event: number): Set<number> {
    const pending = new Set<number>();
    for (let i = 0; i < event; i++) {
      const past = intAt(this.#history.events, i);
      if (past & 1) pending.delete(past >> 1);
      else pending.add(past >> 1);
    }
    return pending;
  }

  #advance(frontier: Antichain, pending: Set<number>, event: number, required: ReadonlySet<number>): Antichain {
    const operation = event >> 1;
    if ((event & 1) === 0) {
      pending.add(operation);
      return frontier;
    }
    pending.delete(operation);
    return this.#place(frontier, pending, operation, required);
  }

  /**
   * Handles a return: places the operation if it is not placed yet, after every possible order of other pending
   * operations.
   */
  #place(frontier: Antichain, pending: Set<number>, returning: number, required: ReadonlySet<number>): Antichain {
    const { classes, step } = this.#history;
    const bit = this.#bit(returning);
    const isRequired = required.has(returning);
    const after = new Antichain(this.#slotCount);
    const seen = new Antichain(this.#slotCount);
    const queue: Configuration[] = [];
    const visit = (state: number, done: Bits, optional: Bits): void => {
      const added = seen.add(state, done, optional);
      if (added !== undefined) queue.push(added);
    };
    for (const { state, required: done, optional } of frontier.all()) {
      if (done & bit) after.add(state, done & ~bit, optional);
      else if (optional & bit) after.add(state, done, optional & ~bit);
      else {
        if (!isRequired) after.add(state, done, optional);
        visit(state, done, optional);
      }
    }
    const others = queue.length === 0 ? [] : [...pending];
    for (let configuration = queue.pop(); configuration; configuration = queue.pop()) {
      this.#checkBounds(seen.size + after.size);
      // Each step looks at all pending operations, which can be thousands if they have the same time.
      this.#steps += Math.max(0, others.length - CHEAP_PENDING);
      const { state, required: done, optional } = configuration;
      const afterReturning = step(state, intAt(classes, returning));
      if (afterReturning >= 0) after.add(afterReturning, done, optional);
      for (let i = 0; i < others.length; i++) {
        const other = others[i] ?? outOfRange();
        const otherBit = this.#bit(other);
        if ((done | optional) & otherBit || this.#mustWait(other, returning, done, pending, required)) continue;
        const next = step(state, intAt(classes, other));
        if (next < 0) continue;
        if (required.has(other)) visit(next, done | otherBit, optional);
        else if (next !== state) visit(next, done, optional | otherBit);
      }
    }
    return after;
  }

  /** Whether a tied operation must wait for its predecessor. Optional predecessors are skipped. */
  #mustWait(
    operation: number,
    returning: number,
    done: Bits,
    pending: ReadonlySet<number>,
    required: ReadonlySet<number>,
  ): boolean {
    const { ties } = this.#history;
    if (ties === undefined) return false;
    for (let before = ties[operation] ?? outOfRange(); before !== 0; before = ties[before - 1] ?? outOfRange()) {
      if (!required.has(before - 1)) continue;
      return before - 1 === returning || (pending.has(before - 1) && !(done & this.#bit(before - 1)));
    }
    return false;
  }

  #bit(operation: number): Bits {
    return this.#bits[operation] ?? outOfRange();
  }

  #checkBounds(size: number): void {
    const maxSteps = this.#limits.explanationSteps ?? MAX_STEPS;
    if (size > MAX_CONFIGURATIONS || this.#steps >= maxSteps) throw new LimitReached();
    if (++this.#steps % STEPS_BETWEEN_TIME_CHECKS === 0 && this.#limits.stopReason() !== undefined)
      throw new LimitReached();
  }
}

/**
 * A set of configurations. If two differ only in their optional operations and one has placed a subset of the other's,
 * only the one with the subset is kept, because it can do everything that the other can do.
 */
class Antichain {
  readonly #groups = new Map<number | string, Configuration[]>();
  readonly #slotCount: number;
  size = 0;

  constructor(slotCount: number) {
    this.#slotCount = slotCount;
  }

  /** Returns undefined if a configuration in the set makes this one unnecessary. */
  add(state: number, required: Bits, optional: Bits): Configuration | undefined {
    const isShort = this.#slotCount <= NUMBER_SLOTS && state < MAX_SHORT_STATE;
    const key = isShort ? state * (1 << this.#slotCount) + required : `${state}:${required}`;
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = [];
      this.#groups.set(key, group);
    }
    let kept = 0;
    for (let i = 0; i < group.length; i++) {
      const other = group[i] ?? outOfRange();
      // No member has a subset of another one, so none was dropped before this one.
      if (!(other.optional & ~optional)) return undefined;
      if (optional & ~other.optional) group[kept++] = other;
    }
    const added = { state, required, optional };
    this.size += kept + 1 - group.length;
    group[kept] = added;
    if (group.length > kept + 1) group.length = kept + 1;
    return added;
  }

  all(): Configuration[] {
    const all: Configuration[] = [];
    for (const group of this.#groups.values()) for (const one of group) all.push(one);
    return all;
  }
}

/** Together with the bits of a number, such a state fits into a safe integer. */
const MAX_SHORT_STATE = 2 ** (53 - NUMBER_SLOTS);

function slotsOf({ events, classes }: FrontierHistory): { readonly slots: Int32Array; readonly used: number } {
  const slots = new Int32Array(classes.length);
  const free: number[] = [];
  let used = 0;
  for (const event of events) {
    const operation = event >> 1;
    if (event & 1) free.push(intAt(slots, operation));
    else slots[operation] = free.pop() ?? used++;
  }
  return { slots, used };
}
