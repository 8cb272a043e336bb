/**
 * Finds the few operations that prove that a history is illegal. It does not delete operations: without a write, the
 * reads of its value would look wrong, although the full history is fine there. Instead, it makes operations optional.
 * The operations that must still happen are illegal by themselves, so they also prove that the whole history is
 * illegal. Operations that could have made one of them legal, such as the write whose value a stale read returned, are
 * shown too.
 */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Limits } from './limits.ts';
import type { StateSpace } from './states.ts';
import { isCompleted, type Ties, tiesOf, timelineOf } from './timeline.ts';

interface WitnessOperations {
  /** Positions in `operations`, in the order of their calls. */
  readonly operations: readonly number[];
  /** False if a limit was reached. The operations are then only the latest ones before the failure. */
  readonly minimal: boolean;
}

const LATEST_OPERATIONS = 12;

export async function witnessOf<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  blocked: number,
  space: StateSpace<V, S>,
  limits: Limits,
): Promise<WitnessOperations> {
  const classes = Int32Array.from(operations, (operation) => space.classOf(operation));
  const step = (state: number, operationClass: number): number => space.step(state, operationClass);
  const events = timelineOf(operations).events;
  const ties = tiesOf(operations);
  const history = {
    events: events.subarray(0, endOf(events, operations, blocked, ties)),
    classes,
    initial: space.initial,
    step,
    ties,
  };
  const frontier = new Frontier(history, limits);
  const required = await findRequired(frontier, history.events, blocked, limits);
  const withEnabling = (shown: ReadonlySet<number>): ReadonlySet<number> =>
    new Set([...shown, ...enablingOperations(operations, [...shown], classes, space)]);

  let chosen: ReadonlySet<number> = latestOperations(history.events, blocked);
  if (required) {
    chosen = withEnabling(required);
    // An enabling write that is shown now can make one of the required reads unnecessary.
    const changes = (i: number): boolean => changesState(intAt(classes, i), space);
    const other = withEnabling(makeOptional(frontier, chosen, operations, blocked, changes));
    if (other.size < chosen.size) chosen = other;
  }
  const byCall = (a: number, b: number): number => (operations[a]?.call ?? 0) - (operations[b]?.call ?? 0);
  return { operations: [...chosen].sort(byCall), minimal: required !== undefined };
}

/**
 * Returns the number of events that are needed for the proof. They end with the return of the blocked operation. If
 * that operation shares its time with ties, they include the other returns of the same time, because tied operations
 * come after them.
 */
function endOf<V extends Vocabulary>(
  events: Int32Array,
  operations: readonly Operation<V>[],
  blocked: number,
  ties: Ties | undefined,
): number {
  let end = events.indexOf(2 * blocked + 1) + 1;
  if (ties === undefined) return end;
  const instant = operations[blocked]?.return;
  for (let i = end; i < events.length; i++) {
    const event = intAt(events, i);
    if (event & 1 && operations[event >> 1]?.return === instant) end = i + 1;
  }
  return end;
}

/**
 * Finds a minimal set of operations that cannot all happen, including the blocked one. Requiring more operations never
 * makes a history more legal, so each member is found by bisection, starting with the latest operations. Returns
 * undefined at the limit.
 */
async function findRequired(
  frontier: Frontier,
  events: Int32Array,
  blocked: number,
  limits: Limits,
): Promise<ReadonlySet<number> | undefined> {
  const required = new Set([blocked]);
  let candidates = Array.from(events)
    .filter((event) => event & 1 && event >> 1 !== blocked)
    .map((event) => event >> 1)
    .reverse();
  const refutesWith = async (count: number): Promise<boolean | undefined> => {
    if (limits.isPauseDue) await limits.pause();
    return frontier.refutes(new Set([...required, ...candidates.slice(0, count)]));
  };

  for (;;) {
    const enough = await refutesWith(0);
    if (enough === undefined) return undefined;
    if (enough) return required;
    let legal = 0;
    let illegal = 1;
    for (;;) {
      const refuted = await refutesWith(Math.min(illegal, candidates.length));
      if (refuted === undefined) return undefined;
      if (refuted) break;
      if (illegal >= candidates.length) return undefined;
      legal = illegal;
      illegal *= 2;
    }
    illegal = Math.min(illegal, candidates.length);
    while (illegal - legal > 1) {
      const middle = (legal + illegal) >> 1;
      const refuted = await refutesWith(middle);
      if (refuted === undefined) return undefined;
      if (refuted) illegal = middle;
      else legal = middle;
    }
    const necessary = candidates[illegal - 1];
    if (necessary === undefined) return undefined;
    required.add(necessary);
    candidates = candidates.slice(0, illegal - 1);
  }
}

/** Makes as many of the shown operations optional as possible, first those that do not change the state. */
function makeOptional<V extends Vocabulary>(
  frontier: Frontier,
  shown: ReadonlySet<number>,
  operations: readonly Operation<V>[],
  blocked: number,
  changes: (i: number) => boolean,
): ReadonlySet<number> {
  const required = new Set([...shown].filter((i) => operations[i]?.outcome === 'ok'));
  const observers = [...required].filter((i) => !changes(i));
  const others = [...required].filter((i) => changes(i));
  for (const i of [...observers, ...others]) {
    if (i === blocked) continue;
    required.delete(i);
    if (frontier.refutes(required) !== true) required.add(i);
  }
  return required;
}

/** Without a proof, returns the latest operations before the failure. */
function latestOperations(events: Int32Array, blocked: number): Set<number> {
  const recent = new Set([blocked]);
  for (let i = events.length - 1; i >= 0 && recent.size < LATEST_OPERATIONS; i--) recent.add(intAt(events, i) >> 1);
  return recent;
}

// Limits for the search for enabling operations.
const MAX_ENABLING_OPERATIONS = 6;
const MAX_STATES_TRIED = 500;

/** Whether an operation of this class changes the state, according to the states that the search met. */
function changesState<V extends Vocabulary, S>(operationClass: number, space: StateSpace<V, S>): boolean {
  const states = Math.min(space.setCount, MAX_STATES_TRIED);
  for (let state = 0; state < states; state++) {
    const next = space.step(state, operationClass);
    if (next >= 0 && next !== state) return true;
  }
  return false;
}

/**
 * For each operation that is illegal in the initial state, returns the latest operation that could have made it legal.
 * The model does not say which one this is, so the states that the search met are tried. This only selects what an
 * explanation shows, and never affects a verdict.
 */
function enablingOperations<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  shown: readonly number[],
  classes: Int32Array,
  space: StateSpace<V, S>,
): Set<number> {
  const added = new Set<number>();
  const queue = [...shown];
  const states = Math.min(space.setCount, MAX_STATES_TRIED);
  const enabling = new Map<string, boolean>();
  const enables = (one: number, other: number): boolean => {
    const from = intAt(classes, one);
    const to = intAt(classes, other);
    const key = `${from}:${to}`;
    let answer = enabling.get(key);
    if (answer === undefined) {
      answer = false;
      for (let state = 0; state < states && !answer; state++) {
        if (space.step(state, to) >= 0) continue;
        const next = space.step(state, from);
        answer = next >= 0 && space.step(next, to) >= 0;
      }
      enabling.set(key, answer);
    }
    return answer;
  };

  for (
    let target = queue.shift();
    target !== undefined && added.size < MAX_ENABLING_OPERATIONS;
    target = queue.shift()
  ) {
    const illegalOne = target;
    const operation = operations[illegalOne];
    if (!operation || !isCompleted(operation) || space.step(space.initial, intAt(classes, illegalOne)) >= 0) continue;
    const inTime = (i: number): boolean => (operations[i]?.call ?? 0) < operation.return;
    const isEnabled = [...shown, ...added].some((i) => i !== illegalOne && inTime(i) && enables(i, illegalOne));
    if (isEnabled) continue;
    const all = [...operations.keys()].filter((i) => i !== illegalOne && !added.has(i) && !shown.includes(i));
    const found = all.findLast((i) => inTime(i) && enables(i, illegalOne)) ?? all.find((i) => enables(i, illegalOne));
    if (found === undefined) continue;
    added.add(found);
    queue.push(found);
  }
  return added;
}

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
