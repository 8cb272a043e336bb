/**
 * Finds the few operations that prove that a history is illegal. It does not delete operations: without a write, the
 * reads of its value would look wrong, although the full history is fine there. Instead, it makes operations optional.
 * The operations that must still happen are illegal by themselves, so they also prove that the whole history is
 * illegal. Operations that could have made one of them legal, such as the write whose value a stale read returned, are
 * shown too.
 */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { CoreProgress } from './core.ts';
import { Frontier } from './frontier.ts';
import { isOutOfTime, type Limits, type Work } from './limits.ts';
import type { StateSpace } from './states.ts';
import { isCompleted, type Ties, tiesOf, timelineOf } from './timeline.ts';

interface WitnessOperations {
  /** Positions in `operations`, in the order of their calls. */
  readonly operations: readonly number[];
  /** False if a limit was reached. The operations are then only the latest ones before the failure. */
  readonly minimal: boolean;
}

const LATEST_OPERATIONS = 12;

/** `changes` are shown if no proof is found. Default: the latest operations of any kind. */
export async function witnessOf<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  { blocked, changes }: { readonly blocked: number; readonly changes: readonly number[] | undefined },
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
  const withEnabling = (shown: ReadonlySet<number>): ReadonlySet<number> =>
    new Set([...shown, ...enablingOperations(operations, [...shown], classes, space, limits)]);

  function* prove(): Work<ReadonlySet<number> | undefined> {
    const required = yield* findRequired(frontier, history.events, blocked, limits);
    if (required === undefined) return undefined;
    const first = withEnabling(required);
    // An enabling write that is shown now can make one of the required reads unnecessary.
    const isChange = (i: number): boolean => changesState(intAt(classes, i), space);
    const other = withEnabling(makeOptional(frontier, first, operations, blocked, isChange));
    return other.size < first.size ? other : first;
  }
  const proof = await limits.run(prove()).catch((error: unknown) => {
    if (isOutOfTime(error)) return undefined;
    throw error;
  });
  const chosen = proof ?? (changes ? new Set([blocked, ...changes]) : latestOperations(history.events, blocked));
  const byCall = (a: number, b: number): number => (operations[a]?.call ?? 0) - (operations[b]?.call ?? 0);
  return { operations: [...chosen].sort(byCall), minimal: proof !== undefined };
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
function* findRequired(
  frontier: Frontier,
  events: Int32Array,
  blocked: number,
  limits: Limits,
): Work<ReadonlySet<number> | undefined> {
  const required = new Set([blocked]);
  let candidates = Array.from(events)
    .filter((event) => event & 1 && event >> 1 !== blocked)
    .map((event) => event >> 1)
    .reverse();
  function* refutesWith(count: number): Work<boolean | undefined> {
    if (limits.isPauseDue) yield;
    return frontier.refutes(new Set([...required, ...candidates.slice(0, count)]));
  }

  for (;;) {
    const enough = yield* refutesWith(0);
    if (enough === undefined) return undefined;
    if (enough) return required;
    let legal = 0;
    let illegal = 1;
    for (;;) {
      const refuted = yield* refutesWith(Math.min(illegal, candidates.length));
      if (refuted === undefined) return undefined;
      if (refuted) break;
      if (illegal >= candidates.length) return undefined;
      legal = illegal;
      illegal *= 2;
    }
    illegal = Math.min(illegal, candidates.length);
    while (illegal - legal > 1) {
      const middle = (legal + illegal) >> 1;
      const refuted = yield* refutesWith(middle);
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
  limits: Limits,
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
      limits.tick();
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

/** The last operations of the longest order that changed the state, and the last one that made the blocked one illegal. */
export function latestChanges<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  { prefix, blocked }: CoreProgress,
  space: StateSpace<V, S>,
): readonly number[] {
  const step = (state: number, i: number): number => space.step(state, space.classOf(operations[i] ?? outOfRange()));
  const changes: { readonly by: number; readonly from: number }[] = [];
  let state = space.initial;
  for (const by of prefix) {
    const next = step(state, by);
    if (next < 0) break;
    if (next !== state) changes.push({ by, from: state });
    state = next;
  }
  const decisive = changes.findLast(({ from }) => step(from, blocked) >= 0);
  return [...(decisive ? [decisive] : []), ...changes.slice(2 - LATEST_OPERATIONS)].map(({ by }) => by);
}
