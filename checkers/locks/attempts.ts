/**
 * Reads the history of a lock service as attempts: each invocation with its outcome. Failed operations are included,
 * because a refusal shows that the lock was taken. Also builds the witnesses and texts that the checkers of
 * this folder share.
 */

import { type Json, objectOf } from '../../harness/core/json.ts';
import type { Finding } from '../../histories/finding.ts';
import type { Op, Vocabulary } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import type { Kind } from '../kinds.ts';
import { type LinearizableOptions, linearizableInWorkload } from '../linearizable/index.ts';
import { stateOfKey } from '../models/beginnings.ts';
import type { Model } from '../models/model.ts';
import { invalid, shownWithCulprit, type Violation } from '../violation.ts';

type Outcomes<F extends keyof LockServiceOps> =
  | { readonly outcome: 'ok'; readonly output: LockServiceOps[F]['output'] }
  | { readonly outcome: 'fail' | 'info' | 'open'; readonly error?: string };

export type AttemptOf<F extends keyof LockServiceOps> = {
  readonly [G in F]: {
    /** Index of the invoke event. */
    readonly id: number;
    readonly process: number;
    readonly f: G;
    readonly input: LockServiceOps[G]['input'];
    readonly callTime: number;
    /** Infinity if the operation never completed. */
    readonly returnTime: number;
    /** Index of the completing event. */
    readonly completion?: number;
    /** As the completing event has it, whatever the outcome. */
    readonly beliefMs?: Json | undefined;
  } & Outcomes<G>;
}[F];
export type Attempt = AttemptOf<keyof LockServiceOps>;

/** The attempts in the order of their calls. The history contains operations of lock services. */
export function attemptsOf<V extends Vocabulary>(history: readonly Op<V>[]): readonly Attempt[] {
  const attempts: Attempt[] = [];
  const open = new Map<Op['process'], { readonly at: number; readonly invoke: Op<V> }>();
  for (const op of history) {
    if (op.process === 'nemesis') continue;
    if (op.type === 'invoke') {
      open.set(op.process, { at: attempts.length, invoke: op });
      attempts.push(attempt(op, undefined));
      continue;
    }
    const begun = open.get(op.process);
    if (begun === undefined) continue;
    open.delete(op.process);
    attempts[begun.at] = attempt(begun.invoke, op);
  }
  return attempts;
}

/** `count` is the value of its counter. A client outside of the history may hold its lock for the first `heldMs`. */
export const resourceAtStart = (
  initial: Json | undefined,
  resource: string,
): { readonly count?: number; readonly heldMs?: number } => objectOf(stateOfKey(initial, resource));

/** Narrows an attempt to a successful one, which has an output. */
export function isOk<A extends Attempt>(attempt: A): attempt is Extract<A, { outcome: 'ok' }> {
  return attempt.outcome === 'ok';
}

/** The attempt in the form that `precedes` and `greatestBefore` expect. */
export const spanOf = ({ id, process, callTime, returnTime }: Attempt) => ({
  id,
  process,
  call: callTime,
  return: returnTime,
});

/** Whether the first attempt had returned before the second one began. */
export const isBefore = (first: Attempt, second: Attempt): boolean => precedes(spanOf(first), spanOf(second));

const HELD = /(?<!\bnot )\b(?:held|holds|locked|taken)\b/i;

/** Whether the answer was that somebody holds the lock. A request also fails if it times out, or finds no leader. */
export const isRefusal = (attempt: Attempt): boolean => attempt.outcome === 'fail' && HELD.test(attempt.error ?? '');

function attempt<V extends Vocabulary>(invoke: Op<V>, completion: Op<V> | undefined): Attempt {
  const { index: id, process, f, value: input, time: callTime } = invoke;
  const fields: { [field: string]: unknown } = {
    id,
    process,
    f,
    input,
    callTime,
    returnTime: completion?.time ?? Number.POSITIVE_INFINITY,
    beliefMs: objectOf(completion?.value).beliefMs,
    outcome: completion?.type ?? 'open',
  };
  if (completion !== undefined) fields.completion = completion.index;
  if (completion?.type === 'ok') fields.output = completion.value;
  else if (completion !== undefined && 'error' in completion) fields.error = completion.error;
  // The types connect f, input and output for each event, but the compiler cannot see this for a pair of events.
  return fields as unknown as Attempt;
}

export const tokens = (...numbers: readonly number[]): string =>
  numbers.length === 1 ? `token ${numbers[0]}` : `tokens ${numbers.join(' and ')}`;

/** The subject of a sentence: `Client 3` or `Clients 3 and 7`. */
export const clients = (...numbers: readonly number[]): string => {
  const different = [...new Set(numbers)];
  return different.length === 1 ? `Client ${different[0]}` : `Clients ${different.join(' and ')}`;
};

/** An invalid verdict with the operations that prove it. The last one has the wrong answer. */
export function proven(
  kind: Kind,
  because: string,
  attempts: readonly (Attempt | undefined)[],
  { operations: holdings = [], ...parts }: Partial<Finding> = {},
): Violation {
  const operations = [...shownWithCulprit(attempts, textOf), ...holdings];
  return { ...invalid(kind, because, { ...parts, operations, facts: { minimal: true } }), witness: witness(attempts) };
}

function witness(attempts: readonly (Attempt | undefined)[]): Json {
  const shown = [...new Set(attempts)].filter((attempt) => attempt !== undefined).sort((a, b) => a.id - b.id);
  return {
    minimal: true,
    operations: shown.map((attempt) => ({
      id: attempt.id,
      process: attempt.process,
      call: attempt.id,
      callTime: attempt.callTime,
      ...(attempt.completion === undefined ? {} : { return: attempt.completion, returnTime: attempt.returnTime }),
      outcome: attempt.outcome,
      text: textOf(attempt),
    })),
  };
}

function textOf(attempt: Attempt): string {
  const { f, input, outcome } = attempt;
  const what = `${f} ${'resource' in input ? input.resource : input.prefix}`;
  if (outcome === 'ok') return `${what} -> ${answer(attempt)}`;
  if (outcome === 'fail') {
    return `${what} -> ${isRefusal(attempt) ? 'refused' : 'failed'}${attempt.error === undefined ? '' : `: ${attempt.error}`}`;
  }
  return `${what} -> ?`;
}

function answer(attempt: Extract<Attempt, { outcome: 'ok' }>): string {
  switch (attempt.f) {
    case 'isLocked':
      return String(attempt.output.locked);
    case 'info':
      return attempt.output.holder === null ? 'free' : `held, token ${attempt.output.holder.token}`;
    case 'list':
      return `${attempt.output.locks.length} locks`;
    case 'increment':
      return `${attempt.output.value}, token ${attempt.output.token}`;
    case 'runJob':
      return `${attempt.output.outcome}, token ${attempt.output.token}`;
    case 'read': {
      const { value, effects } = attempt.output;
      return effects.length === 0 ? String(value) : `effects of ${tokens(...effects.map(({ token }) => token))}`;
    }
    default:
      return `token ${attempt.output.token}`;
  }
}

/** Checks the operations that the model knows for linearizability. The other operations are left to other checkers. */
export function linearizableAs<V extends Vocabulary, M extends Vocabulary, S>(
  model: Model<M, S>,
  bounds: LinearizableOptions,
): Checker<V> {
  // Our own models always return, and an interrupter would start a thread for each batch of their steps.
  const options = { ...bounds, interrupter: undefined };
  const { name, summary, check } = linearizableInWorkload(model, options);
  const functions = new Set<string>(model.fs);
  const isKnown = (op: Op<V>): boolean => op.process === 'nemesis' || functions.has(op.f);
  return {
    name,
    summary,
    // The compiler cannot see that the filtered history contains only operations of the model.
    check: (history, signal) => check(history.filter(isKnown) as unknown as Op<M>[], signal),
  };
}
