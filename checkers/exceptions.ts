/**
 * Groups the errors that clients received, to show what failed and how often. Errors are normal under faults. A client
 * that crashed makes the run `unknown`, because then the test itself is broken. This includes errors outside of
 * operations that nothing caught. An answer that the client did not understand makes it `unknown`, too.
 */

import { headOfAnswer, withoutAdvice, withoutForm } from '../harness/core/answer-errors.ts';
import { UNEXPLAINED } from '../harness/core/errors.ts';
import { type Json, stringifyJson } from '../harness/core/json.ts';
import { addTo } from '../harness/core/lists.ts';
import { nemesisValue } from '../histories/faults.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import type { Checker, Evidence, Verdict } from './checker.ts';

/** The checker `exceptions`, for errors in the code of clients. */
export const exceptions: Checker = {
  name: 'exceptions',
  summary: 'Groups the errors that clients received; no client crashed.',
  async check(history) {
    const groups = groupsOf(history);
    const outside = errorsOutside(history);
    const evidence: Evidence = {
      errors: groups,
      ...(outside.length === 0 ? {} : { outside: outside.map((one) => ({ ...one })) }),
    };
    const [uncaught] = outside.filter(({ kind }) => kind === 'uncaught');
    if (uncaught !== undefined) {
      const because =
        `The client did not catch an error: ${uncaught.where}: ${uncaught.text}. ` +
        'Its later results are not reliable. Handle the error there: await the promise, or listen for the error event.';
      return { valid: 'unknown', because, evidence };
    }
    const crashes = groups.filter(({ example }) => isCrash(example));
    const [crash] = crashes;
    if (crash === undefined) return { ...verdictOnAnswers(groups), evidence };
    const count = crashes.reduce((sum, group) => sum + group.count, 0);
    const times = count === 1 ? 'once' : `${count} times`;
    return {
      valid: 'unknown',
      because: `A client crashed ${times}: ${crash.example.slice(CRASH.length).trim()}.`,
      evidence,
    };
  },
};

/** The answers that were not understood may be those that prove a violation, such as the reads of lost data. */
function verdictOnAnswers(groups: readonly Group[]): Verdict {
  const unexplained = groups.filter(({ example }) => example.startsWith(UNEXPLAINED));
  const [first] = unexplained;
  if (first === undefined) return { valid: true };
  const count = unexplained.reduce((sum, group) => sum + group.count, 0);
  const answers = count === 1 ? '1 answer was' : `${count} answers were`;
  const because = `${answers} not understood, and not checked. A ${first.f} was${withoutForm(first.example).slice(UNEXPLAINED.length)}.`;
  return { valid: 'unknown', because };
}

const MOST_QUOTED = 300;

/** A sentence that quotes the most frequent error of these events, with a space before it. Empty if there is no error. */
export function mostFrequentError<V extends Vocabulary>(events: readonly Op<V>[]): string {
  const texts = new Map<string, string[]>();
  for (const op of events) {
    if (op.process === 'nemesis' || (op.type !== 'fail' && op.type !== 'info') || op.error === undefined) continue;
    addTo(texts, classOf(op.error), op.error);
  }
  const [most = []] = [...texts.values()].sort((a, b) => b.length - a.length);
  const [example] = most;
  if (example === undefined) return '';
  const times = most.length === 1 ? 'once' : `${most.length} times`;
  const details = most.every((text) => text === example) ? '' : ', with different numbers or names';
  const quoted = withoutForm(withoutAdvice(example)).slice(0, MOST_QUOTED);
  // Escapes would make a body in JSON hard to read.
  const text = headOfAnswer(quoted) === undefined ? JSON.stringify(quoted) : `"${quoted}"`;
  return ` The most frequent error (${times}${details}): ${text}.`;
}

type Group = {
  readonly f: string;
  readonly type: 'fail' | 'info';
  readonly error: string;
  count: number;
  readonly example: string;
};

function groupsOf<V extends Vocabulary>(history: readonly Op<V>[]): Group[] {
  const groups = new Map<string, Group>();
  for (const op of history) {
    if (op.process === 'nemesis' || (op.type !== 'fail' && op.type !== 'info') || op.error === undefined) continue;
    const error = classOf(op.error);
    const key = stringifyJson([op.f, op.type, error]);
    const group = groups.get(key) ?? { f: op.f, type: op.type, error, count: 0, example: op.error };
    group.count++;
    groups.set(key, group);
  }
  return [...groups.values()].sort((a, b) => b.count - a.count);
}

/** Removes numbers, addresses and quoted names, which differ between errors of the same kind. */
function classOf(error: string): string {
  return error
    .replace(/"[^"]*"|'[^']*'/g, '"..."')
    .replace(/\b0x[0-9a-f]+\b|\b[0-9a-f]{8,}\b/gi, '#')
    .replace(/\d+/g, '#');
}

/** Prefix of the error of an operation whose client crashed. Such an error is not an answer of the target. */
export const CRASH = 'crash:';

const OUTSIDE = 'client-error';

/**
 * `uncaught`: nothing handled the error, so later results of this client are not reliable. Errors of the other kind are
 * harmless.
 */
type ErrorKind = 'uncaught' | 'close';

interface ErrorOutside {
  readonly kind: ErrorKind;
  /** File and line. */
  readonly where: string;
  readonly text: string;
}

/** The nemesis event that records such an error in the history. */
export const eventOf = ({ kind, where, text }: ErrorOutside) => ({ f: OUTSIDE, value: { kind, where, text } });

/** The client errors outside of operations that the runner recorded. */
export function errorsOutside<V extends Vocabulary>(history: readonly Op<V>[]): readonly ErrorOutside[] {
  return history.flatMap((op) => {
    const { kind, where, text } = (op.f === OUTSIDE && nemesisValue(op)) || {};
    if (!isKind(kind) || typeof where !== 'string' || typeof text !== 'string') return [];
    return [{ kind, where, text }];
  });
}

const isKind = (kind: Json | undefined): kind is ErrorKind => kind === 'uncaught' || kind === 'close';

export const isUnexplained = (op: Op): boolean => 'error' in op && op.error?.startsWith(UNEXPLAINED) === true;

export const isCrash = (error: string | undefined): boolean => error?.startsWith(CRASH) === true;
