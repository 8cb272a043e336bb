/**
 * Pairs the events of a history into operations, the input of the checkers. Failed operations and nemesis events are
 * left out. An operation with an unknown outcome, or without a completion, stays open for ever. Throws if events cannot
 * be paired.
 */
import type { Op, Operation, Vocabulary } from './op.ts';

/** Returns the operations of a well-formed history, ordered by invocation. */
export function operationsOf<V extends Vocabulary>(history: readonly Op<V>[]): Operation<V>[] {
  return new Pairing(history).all();
}

/** Knows which events belong together, and makes operations of them on request. */
export class Pairing<V extends Vocabulary> {
  readonly #history: readonly Op<V>[];
  /** V8 stores an integer in the operation itself. A number from a Float64Array would need 16 bytes more. */
  readonly #ranks: Int32Array;
  readonly #completionAt: Int32Array;

  constructor(history: readonly Op<V>[]) {
    this.#history = history;
    this.#ranks = fillRanks(history, new Int32Array(history.length));
    this.#completionAt = completionsOf(history);
  }

  all(): Operation<V>[] {
    const operations: Operation<V>[] = [];
    for (let at = 0; at < this.#history.length; at++) {
      const operation = this.invokedAt(at);
      if (operation !== undefined) operations.push(operation);
    }
    return operations;
  }

  /** The operation of the event at this position. Undefined if that is no invocation, or if the operation failed. */
  invokedAt(at: number): Operation<V> | undefined {
    const ranks = this.#ranks;
    const invoke = this.#history[at];
    if (invoke === undefined || invoke.type !== 'invoke' || invoke.process === 'nemesis') return undefined;
    const returnAt = this.#completionAt[at] ?? NONE;
    const completion = returnAt === NONE ? undefined : this.#history[returnAt];
    if (completion?.type === 'fail') return undefined;
    const { index: id, process, f, value: input, time: callTime } = invoke;
    const call = ranks[at] ?? at;
    // No spread syntax here: V8 stores objects built by spreading in a slower form, which makes checkers three times
    // slower.
    const operation =
      completion?.type === 'ok'
        ? {
            id,
            process,
            f,
            input,
            call,
            callTime,
            return: ranks[returnAt] ?? returnAt,
            returnTime: completion.time,
            outcome: 'ok' as const,
            output: completion.value,
            completion: completion.index,
          }
        : {
            id,
            process,
            f,
            input,
            call,
            callTime,
            return: Number.POSITIVE_INFINITY,
            returnTime: Number.POSITIVE_INFINITY,
            outcome: 'info' as const,
          };
    if (operation.outcome === 'info' && completion?.type === 'info' && completion.error !== undefined)
      Object.assign(operation, { error: completion.error });
    // The types relate f, input and output for one event. The compiler cannot relate them across two events.
    return operation as unknown as Operation<V>;
  }
}

const NONE = -1;

/** The position of the completion for the position of each client invocation, or NONE. */
function completionsOf<V extends Vocabulary>(history: readonly Op<V>[]): Int32Array {
  const completionAt = new Int32Array(history.length).fill(NONE);
  const open = new Map<number, number | undefined>();
  history.forEach((op, at) => {
    if (op.process === 'nemesis') return;
    const invokedAt = open.get(op.process);
    if (op.type === 'invoke') {
      if (invokedAt !== undefined)
        throw new Error(`op ${op.index}: process ${op.process} already has an open operation`);
      open.set(op.process, at);
      return;
    }
    if (invokedAt === undefined)
      throw new Error(`op ${op.index}: process ${op.process} completes an operation that it never invoked`);
    completionAt[invokedAt] = at;
    open.set(op.process, undefined);
  });
  return completionAt;
}

/**
 * Whether the first operation certainly ended before the second one started, either in real time or because both belong
 * to the same process. Intervals are closed: a write that returns at time 5 and a read of another process that is
 * called at time 5 are concurrent. Verdicts must use only this order. Ranks alone are not enough, because two processes
 * can return and call again at the same time.
 */
export function precedes(first: Span, second: Span): boolean {
  return first.return < second.call || (first.process === second.process && first.id < second.id);
}

type Span = Pick<Operation, 'id' | 'process' | 'call' | 'return'>;

/**
 * Returns the rank of each event in real-time order. On equal times, calls rank before returns, because intervals are
 * closed. So if a process returns and calls again at the same time, the ranks of its two operations overlap; use
 * `precedes` to order them. If all times are equal, the history has no clock and the order of events in the file is
 * used.
 */
export function ranksOf<V extends Vocabulary>(history: readonly Op<V>[]): Float64Array {
  return fillRanks(history, new Float64Array(history.length));
}

function fillRanks<V extends Vocabulary, R extends Int32Array | Float64Array>(history: readonly Op<V>[], ranks: R): R {
  const withoutClock = history.every((op) => op.time === history[0]?.time);
  let next = 0;
  for (let from = 0; from < history.length;) {
    let to = from + 1;
    while (!withoutClock && to < history.length && history[to]?.time === history[from]?.time) to++;
    if (to === from + 1) ranks[from] = next++;
    else {
      for (let at = from; at < to; at++) if (history[at]?.type === 'invoke') ranks[at] = next++;
      for (let at = from; at < to; at++) if (history[at]?.type !== 'invoke') ranks[at] = next++;
    }
    from = to;
  }
  return ranks;
}

/** Returns the operations of a history, or an error message if its events cannot be paired. */
export function pairOperations<V extends Vocabulary>(history: readonly Op<V>[]): readonly Operation<V>[] | string {
  try {
    return operationsOf(history);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
