/**
 * The contract of generators, which follows the design of Jepsen's generators. A generator decides which operation
 * comes next, on which thread and when. It is an immutable value and knows nothing about the cluster: every call
 * returns the generator to continue with, and events about operations arrive through `update`.
 */
import type { Invocation, Vocabulary } from '../../histories/op.ts';
import type { Json } from '../core/json.ts';
import type { Random } from '../core/random.ts';

/**
 * A worker that performs one operation at a time: a client thread, numbered from 0, or the nemesis. A client thread
 * runs several processes one after another, because a process ends when the outcome of its operation is unknown.
 */
export type Thread = number | 'nemesis';

/** What a generator knows when it is asked: the time, the free threads and a random stream. */
export interface GeneratorContext {
  /** Nanoseconds since the run began. */
  readonly time: number;
  /** Threads that this generator may use: clients in ascending order, then the nemesis. */
  readonly threads: readonly Thread[];
  /** The threads that have no operation in progress, in the same order. */
  readonly free: readonly Thread[];
  /** The process that a thread runs now. */
  process(thread: Thread): number | 'nemesis';
  readonly random: Random;
  /** The operation is sent in addition to the load, so it does not count for the rate. */
  readonly isExtra?: boolean | undefined;
  /** An operation that is late by at most this time does not delay the following ones. Default: 0. */
  readonly slackNs?: number | undefined;
}

/** An operation to invoke on a thread, not before a time. */
export interface Scheduled<O> {
  readonly thread: Thread;
  /** Nanoseconds since the run began. A time in the past means now. */
  readonly time: number;
  readonly op: O;
  /** `stagger` and `delay` do not hold it back. They put its gap before the next operation, so the rate stays. */
  readonly isImmediate?: boolean;
}

/**
 * There is no operation to invoke yet. The caller continues with `rest` and calls `op` again after the next event, or
 * at `until` if no event comes first. The caller always keeps `rest` of a pending result, so a generator can store
 * times in it: `sleep` stores when it began.
 */
export interface Pending<O> {
  readonly scheduled: 'pending';
  /**
   * Nanoseconds since the run began, later than now. Infinity if only an event can help, such as a thread that becomes
   * free.
   */
  readonly until: number;
  readonly rest: Generator<O>;
}

/**
 * The next operation. The caller invokes it at its time and continues with `rest`. If an event comes first, the caller
 * drops both, passes the event to the original generator and calls `op` again, because the event may change what comes
 * next.
 */
export interface Ready<O> {
  readonly scheduled: Scheduled<O>;
  readonly rest: Generator<O>;
}

/** Null means that the generator is finished, and stays finished. */
export type Next<O> = null | Pending<O> | Ready<O>;

/** The same result with another generator to continue with. Several times as fast as `{ ...next, rest }`. */
export function withRest<O>(next: Pending<O> | Ready<O>, rest: Generator<O>): Pending<O> | Ready<O> {
  if (next.scheduled === 'pending') return { scheduled: 'pending', until: next.until, rest };
  return { scheduled: next.scheduled, rest };
}

/** An operation was invoked or has completed. */
export interface GeneratorEvent<O> {
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  readonly thread: Thread;
  readonly time: number;
  readonly op: O;
  /** The output of the operation, if `type` is `ok`. */
  readonly output?: Json;
}

/**
 * An event with the types of a vocabulary, for `react` and `until`. A check of `type` and `f` narrows the types of
 * `input` and `output`.
 */
export type ClientEvent<V extends Vocabulary> = {
  [F in keyof V & string]: {
    readonly f: F;
    readonly input: V[F]['input'];
    readonly thread: Thread;
    /** Nanoseconds since the run began. */
    readonly time: number;
  } & ({ readonly type: 'invoke' | 'fail' | 'info' } | { readonly type: 'ok'; readonly output: V[F]['output'] });
}[keyof V & string];

/** A value that decides which operation comes next, for which thread, and when. */
export interface Generator<O> {
  /** The next operation. Calling this without using the result changes nothing except the random stream. */
  op(context: GeneratorContext): Next<O>;
  /** The generator to continue with after an event. */
  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O>;
}

/** Converts the event that a generator gets into an event of a client. */
export function clientEventOf<V extends Vocabulary>(event: GeneratorEvent<Invocation<V>>): ClientEvent<V> {
  const { type, thread, time, op, output } = event;
  const { f, value: input } = op;
  const seen = type === 'ok' ? { type, thread, time, f, input, output } : { type, thread, time, f, input };
  // The vocabulary ties f, input and output together; the compiler cannot see that across two objects.
  return seen as unknown as ClientEvent<V>;
}
