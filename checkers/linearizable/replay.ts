/**
 * Proves a valid verdict. Checks that an order of operations is legal for the model, contains every completed operation
 * once, and respects real time. Shares no code with the search, so that a defect of the search cannot make an illegal
 * history valid.
 */
import { shareError } from '../../harness/core/copies.ts';
import type { Operation, Vocabulary } from '../../histories/op.ts';
import type { Model } from '../models/model.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import { type Arrays, freshArrays } from './arrays.ts';
import type { Ties } from './timeline.ts';
import { isCompleted } from './timeline.ts';

/**
 * The search returned an order that is not legal. This is a defect of the checker, and says nothing about the history.
 */
export class ReplayError extends Error {
  static {
    shareError(ReplayError, 'ReplayError');
  }

  override readonly name = 'ReplayError';
}

/** The order respects real time, but the model refuses one of its operations. */
export class IllegalStep extends ReplayError {}

type Steps<V extends Vocabulary, S> = Pick<Model<V, S>, 'init' | 'step' | 'key' | 'replayer'>;

/** `order` contains positions of operations. Returns their ids in the same order. Throws ReplayError. */
export function replay<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  order: Int32Array,
  model: Steps<V, S>,
  { arrays = freshArrays, ties }: { readonly arrays?: Arrays; readonly ties?: Ties | undefined } = {},
): readonly number[] {
  const ids = new Array<number>(order.length);
  const placed = arrays.bytes(operations.length);
  const isLegal = model.replayer ? replayerOf(model, operations[0]) : statesTracker(model, operations[0]);
  let latestCall = -Infinity;
  for (let at = 0; at < order.length; at++) {
    const i = intAt(order, at);
    const operation = operations[i];
    if (operation === undefined || placed[i] === 1)
      throw new ReplayError(`the order contains operation ${i} twice, or there is no such operation`);
    const before = ties === undefined ? 0 : (ties[i] ?? outOfRange());
    if (before !== 0 && placed[before - 1] !== 1)
      throw new ReplayError(`operation ${operation.id} was placed before an earlier operation of its process`);
    placed[i] = 1;
    // An operation that comes earlier in the order was called after this one had returned.
    if (operation.return < latestCall) throw new ReplayError(`operation ${operation.id} was placed after its return`);
    latestCall = Math.max(latestCall, operation.call);
    if (!isLegal(operation))
      throw new IllegalStep(`operation ${operation.id} (${operation.f}) is illegal where it was placed`);
    ids[at] = operation.id;
  }
  // No operation occurs twice, so all of them are in the order.
  if (order.length === operations.length) return ids;
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i];
    if (placed[i] === 0 && operation && isCompleted(operation))
      throw new ReplayError(`operation ${operation.id} was never placed`);
  }
  return ids;
}

/** Replays one growing order of the operations of many parts, for a deterministic model. Throws ReplayError. */
export class PartsReplay<V extends Vocabulary, S> {
  readonly #operations: readonly Operation<V>[];
  readonly #model: Model<V, S>;
  readonly #partOf: Int32Array;
  readonly #placed: Uint8Array;
  readonly #states: S[] = [];
  readonly #latestCalls: Float64Array;
  #replayed = 0;

  /** `partOf` has the number of the part for each position. All parts begin in the same state. */
  constructor(operations: readonly Operation<V>[], model: Model<V, S>, partOf: Int32Array) {
    this.#operations = operations;
    this.#model = model;
    this.#partOf = partOf;
    this.#latestCalls = new Float64Array(operations.length);
    this.#placed = new Uint8Array(operations.length);
  }

  /** Replays the positions that were added to the order since the last call. */
  follow(order: Int32Array): void {
    const placed = this.#placed;
    const states = this.#states;
    const latestCalls = this.#latestCalls;
    for (let at = this.#replayed; at < order.length; at++) {
      const i = intAt(order, at);
      const operation = this.#operations[i];
      if (operation === undefined || placed[i] === 1)
        throw new ReplayError(`the order contains operation ${i} twice, or there is no such operation`);
      placed[i] = 1;
      const part = intAt(this.#partOf, i);
      while (states.length <= part) {
        latestCalls[states.length] = -Infinity;
        states.push(this.#model.init());
      }
      const latestCall = latestCalls[part] ?? outOfRange();
      if (operation.return < latestCall) throw new ReplayError(`operation ${operation.id} was placed after its return`);
      latestCalls[part] = Math.max(latestCall, operation.call);
      const after = this.#model.step(states[part] as S, operation);
      if (after.length !== 1)
        throw new ReplayError(`operation ${operation.id} (${operation.f}) is illegal where it was placed`);
      states[part] = after[0] as S;
    }
    this.#replayed = order.length;
  }

  /** Checks that no completed operation is missing, except in the marked parts, which are not proved. */
  end(isLeft: Uint8Array): void {
    for (let i = this.#placed.indexOf(0); i !== -1; i = this.#placed.indexOf(0, i + 1)) {
      const operation = this.#operations[i] ?? outOfRange();
      if (isCompleted(operation) && isLeft[intAt(this.#partOf, i)] !== 1)
        throw new ReplayError(`operation ${operation.id} was never placed`);
    }
  }
}

function replayerOf<V extends Vocabulary, S>(
  model: Steps<V, S>,
  first: Operation<V> | undefined,
): (operation: Operation<V>) => boolean {
  const replayer = model.replayer?.(first);
  return (operation) => replayer?.apply(operation) ?? false;
}

/**
 * Tracks all states that the operations so far can lead to. Normally this is one state; only nondeterministic models
 * lead to several, which are told apart by their keys.
 */
function statesTracker<V extends Vocabulary, S>(
  model: Steps<V, S>,
  first: Operation<V> | undefined,
): (operation: Operation<V>) => boolean {
  let state = model.init(first);
  let states: readonly S[] | undefined;
  return (operation) => {
    if (states === undefined) {
      const after = model.step(state, operation);
      if (after.length === 1) state = after[0] as S;
      else states = after;
      return after.length > 0;
    }
    const next = new Map<string, S>();
    for (const before of states) for (const after of model.step(before, operation)) next.set(model.key(after), after);
    states = [...next.values()];
    return states.length > 0;
  };
}
