/**
 * The types of a history: events, invocations, outputs and operations. A vocabulary maps each function name `f` to the
 * types of its input and output, so that the generator, the clients, the model and the checkers of a workload agree on
 * them. This file contains only types.
 */
import type { Json } from '../harness/core/json.ts';

/** Maps each `f` to the value of its invocation (`input`) and the value of its `ok` completion (`output`). */
export type Vocabulary = { [f: string]: { input: Json; output: Json } };

/**
 * Client processes are numbers. After an operation with an unknown outcome (`info`), its process number is never used
 * again.
 */
export type Process = number | 'nemesis';

/**
 * ok: the operation happened. fail: it certainly did not happen. info: the outcome is unknown (timeout, lost
 * connection), so it may take effect at any later time or never. The nemesis writes two `info` events per fault: one
 * before it injects the fault and one with the result.
 */
export type OpType = 'invoke' | 'ok' | 'fail' | 'info';

export interface OpBase {
  /** Position in the history, from 0. */
  readonly index: number;
  /** Nanoseconds since the start of the run, from one monotonic clock. */
  readonly time: number;
  readonly process: Process;
  /**
   * The process whose client the harness closed at this event: a visitor after its answer, or the former client of a
   * thread that moves to another node. Left out for `info`, which always closes its client.
   */
  readonly closes?: number;
}

/**
 * One event of a history. `value` is the output for `ok`, and the input for `invoke`, `fail` and `info`. The last two add
 * `beliefMs` if the holder of a lock has stated it.
 */
export type Op<V extends Vocabulary = Vocabulary> = {
  [F in keyof V & string]:
    | (OpBase & { readonly type: 'invoke'; readonly f: F; readonly value: V[F]['input'] })
    | (OpBase & {
        readonly type: 'ok';
        readonly f: F;
        readonly value: V[F]['output'];
        /** The node through which the answer came: `answeredBy` of the client, if it knows. For programs, messages show it. */
        readonly node?: string;
      })
    | (OpBase & {
        readonly type: 'fail' | 'info';
        readonly f: F;
        readonly value: V[F]['input'];
        readonly error?: string;
      });
}[keyof V & string];

/** An operation that a generator gives to a client. */
export type Invocation<V extends Vocabulary = Vocabulary> = {
  [F in keyof V & string]: { readonly f: F; readonly value: V[F]['input'] };
}[keyof V & string];

/** The result that a client returns if the operation took effect. */
export type Output<V extends Vocabulary = Vocabulary> = V[keyof V & string]['output'];

/**
 * An invocation and its completion. `call` and `return` are ranks of the events in real-time order (not times). The
 * operation took effect at some point of the closed interval between them. Use `precedes` to check if one operation
 * ended before another one started. An operation with an unknown outcome has `outcome: 'info'`, `return: Infinity` and
 * no output. Failed operations are left out, because they did not happen.
 */
export type Operation<V extends Vocabulary = Vocabulary> = {
  [F in keyof V & string]: {
    /** Index of the invoke event. */
    readonly id: number;
    readonly process: number;
    readonly f: F;
    readonly input: V[F]['input'];
    readonly call: number;
    readonly return: number;
    readonly callTime: number;
    readonly returnTime: number;
    readonly error?: string;
  } & (
    | {
        readonly outcome: 'ok';
        readonly output: V[F]['output'];
        /** Index of the `ok` event. Missing if the operation was not read from a history. */
        readonly completion?: number;
      }
    | { readonly outcome: 'info' }
  );
}[keyof V & string];
