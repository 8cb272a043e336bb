/** What a client of a system under test does, and the errors with which it tells the outcome of an operation. */

import { shareError } from '../harness/core/copies.ts';
import type { Json } from '../harness/core/json.ts';
import type { Invocation, Output, Vocabulary } from '../histories/op.ts';

/**
 * A client throws this if the operation certainly did not happen; the history records it as `fail`. After any other
 * error the outcome is unknown (`info`).
 */
export class DidNotHappen extends Error {
  static {
    shareError(DidNotHappen, 'DidNotHappen');
  }

  override readonly name = 'DidNotHappen';
}

/**
 * A client throws this if it has a bug itself. Its answers then say nothing about the system, so the run cannot be
 * valid.
 */
export class ClientDefect extends Error {
  static {
    shareError(ClientDefect, 'ClientDefect');
  }

  override readonly name = 'ClientDefect';
}

/**
 * Returns whether the error is a bug in the client, such as a TypeError. `fetch` also throws a TypeError if the network
 * fails, but that error has a cause.
 */
export function isDefect(error: unknown): boolean {
  const kinds = [TypeError, RangeError, ReferenceError, SyntaxError, ClientDefect];
  return error instanceof Error && kinds.some((kind) => error instanceof kind) && error.cause === undefined;
}

/** The `beliefMs` of an answer or an error. What is no finite number becomes a text, which the checker `belief` refuses. */
export function beliefIn(source: unknown): { readonly beliefMs: number | string } | undefined {
  const { beliefMs }: { beliefMs?: unknown } = Object(source);
  if (beliefMs === undefined) return undefined;
  return { beliefMs: Number.isFinite(beliefMs) ? Number(beliefMs) : String(beliefMs) };
}

/** An error in a client that belongs to none of its operations. */
export interface ClientError {
  /**
   * `uncaught`: an error that no code handled, so later answers of this client are in doubt. `close`: the client's
   * `close` failed.
   */
  readonly kind: 'uncaught' | 'close';
  /** File and line, such as `my-target.ts:12`. */
  readonly where: string;
  readonly text: string;
}

/** A client without type parameters. Callers must invoke only operations that the target supports. */
export interface AnyClient {
  /**
   * Resolves with the output. Rejects with `DidNotHappen` if the operation certainly did not happen, and with any other
   * error if the outcome is unknown.
   */
  invoke(invocation: Invocation): Promise<Json>;
  /**
   * Closes the session. The harness waits for a returned promise only for a short time. The promise must not reject.
   */
  close(): void | Promise<void>;
  /** The node that gave the last answer, if the client knows it. Reports of real systems show it. */
  readonly answeredBy?: string | undefined;
}

/** Sends the operations of `V` to the target. */
export interface Client<V extends Vocabulary> extends AnyClient {
  invoke(invocation: Invocation<V>): Promise<Output<V>>;
}
