/**
 * Helpers for the end of a workload, after all faults are healed: retries until an operation succeeds, new values, and
 * reads until nothing is left.
 */
import { functionOf } from '../../checkers/each-kind.ts';
import type { Invocation, Op, Vocabulary } from '../../histories/op.ts';
import { msToNs, secondsToNs } from '../core/time.ts';
import { react } from '../generators/basic.ts';
import type { ClientEvent, Generator, GeneratorContext, Thread } from '../generators/generator.ts';
import { eachThread } from '../generators/threads.ts';
import { delay, nothing, untilOk } from '../generators/timing.ts';

/** The pause between two attempts of a thread. A cluster that elects a leader needs time, not more load. */
export const RETRY_DELAY_MS = 200;

/**
 * Retries every 200 ms until an operation succeeds. Use it inside `eachThread`, so that every client thread has to
 * succeed.
 */
export function retryUntilOk<O>(attempts: Generator<O>): Generator<O> {
  return untilOk(delay(msToNs(RETRY_DELAY_MS), attempts));
}

/** Whether an operation of this kind has succeeded. One that never did says nothing about the recovery. */
export const hasWorked = (history: readonly Op[], kind: string, kindOf = functionOf): boolean =>
  history.some((op) => op.type === 'ok' && kindOf(op) === kind);

/** Like `retryUntilOk`, for a kind of operation that a system need not have. */
export const retryIf = <O>(isNeeded: boolean, attempts: Generator<O>): Generator<O> =>
  isNeeded ? retryUntilOk(attempts) : nothing;

/** The operations of one attempt, each of which needs those before it. `attempt` counts from 1. */
type Steps<V extends Vocabulary> = (
  attempt: number,
  context: GeneratorContext,
  thread: Thread,
) => readonly Invocation<V>[];

/** Performs the steps in order, and begins a new attempt if one does not succeed. Use it inside `eachThread`. */
export function retryAllSteps<V extends Vocabulary>(stepsOf: Steps<V>): Generator<Invocation<V>> {
  return react<V, { readonly attempt: number; readonly step: number; readonly notBefore: number }>(
    { attempt: 1, step: 0, notBefore: 0 },
    {
      next(state, context, thread) {
        const op = stepsOf(state.attempt, context, thread)[state.step];
        return op === undefined ? null : { op, state, at: state.notBefore };
      },
      update(state, { type, time }) {
        if (type === 'invoke') return state;
        if (type === 'ok') return { ...state, step: state.step + 1 };
        return { attempt: state.attempt + 1, step: 0, notBefore: time + msToNs(RETRY_DELAY_MS) };
      },
    },
  );
}

/** A read of much data is repeated less often after an incomplete answer than after an error. */
export const REREAD_DELAY_MS = 1_000;

/** Higher than all values that a workload writes before its end. */
const FIRST_FINAL_VALUE = 1_000_000_000;
/** Higher than the number of threads of any run. */
const VALUES_PER_ATTEMPT = 1_000;

/**
 * A value that no other operation of the run writes. It fits into 32 bits, for columns of that size. `attempt` counts
 * from 0 on each thread.
 */
export const finalValue = (thread: Thread, attempt: number): number =>
  FIRST_FINAL_VALUE + attempt * VALUES_PER_ATTEMPT + Number(thread);

/** The same for the writes that follow `finalGenerator`. Each has another `serial`. */
export const rewrittenValue = (serial: number): number => 2 * FIRST_FINAL_VALUE + serial;

export const isRewritten = (value: unknown): boolean => typeof value === 'number' && value >= rewrittenValue(0);

/**
 * Returns a function that passes the new events of a growing history to `onEvent`. The history must have the operations
 * of this vocabulary.
 */
export function follow<V extends Vocabulary>(history: readonly Op[], onEvent: (op: Op<V>) => void): () => void {
  let seen = 0;
  return () => {
    for (; seen < history.length; seen++) onEvent(history[seen] as Op<V>);
  };
}

interface DrainOptions<V extends Vocabulary, P> {
  /** The first position of each thread, such as offset 0. */
  readonly start: P;
  /** The time in seconds for which answers must be empty. */
  readonly quietSeconds: number;
  /** Whether something that was acknowledged has not arrived at this position. Then the reads go on. */
  isMissing?(position: P): boolean;
  /** The operation that reads from a position. */
  operation(position: P, thread: Thread): Invocation<V>;
  /** The next position after an answer, or `empty` if the answer was empty. */
  positionAfter(position: P, event: Extract<ClientEvent<V>, { type: 'ok' }>): P | 'empty';
}

/** Times are in nanoseconds since the run began. */
interface DrainState<P> {
  readonly position: P;
  /** When the first and the last empty answer came, since the last answer that was not empty. */
  readonly emptyFrom: number;
  readonly emptyTo: number;
  /** The earliest time of the next operation. */
  readonly notBefore: number;
}

/**
 * Reads on every thread until answers have been empty for `quietSeconds`, and nothing is missing. One empty answer does
 * not prove that nothing is left: a broker may be slow, or may soon redeliver a message of a crashed client.
 */
export function drain<V extends Vocabulary, P>(options: DrainOptions<V, P>): Generator<Invocation<V>> {
  const { start, quietSeconds, operation, positionAfter, isMissing } = options;
  const stateAt = (position: P): DrainState<P> => ({
    position,
    emptyFrom: Number.POSITIVE_INFINITY,
    emptyTo: Number.NEGATIVE_INFINITY,
    notBefore: 0,
  });
  return eachThread(
    react<V, DrainState<P>>(stateAt(start), {
      next(state, _context, thread) {
        const isOver = state.emptyTo - state.emptyFrom >= secondsToNs(quietSeconds) && !isMissing?.(state.position);
        return isOver ? null : { op: operation(state.position, thread), state, at: state.notBefore };
      },
      update(state, event) {
        if (event.type === 'invoke') return state;
        const notBefore = event.time + msToNs(RETRY_DELAY_MS);
        if (!isOk(event)) return { ...state, notBefore };
        const position = positionAfter(state.position, event);
        if (position !== 'empty') return stateAt(position as P);
        return { ...state, emptyFrom: Math.min(state.emptyFrom, event.time), emptyTo: event.time, notBefore };
      },
    }),
  );
}

const isOk = <V extends Vocabulary>(event: ClientEvent<V>): event is Extract<ClientEvent<V>, { type: 'ok' }> =>
  event.type === 'ok';
