/**
 * Functions that the checkers of this folder share: grouping operations by key, values that were certainly not written,
 * and texts of verdicts. These checkers do not search for an order of operations, so they need near linear time.
 */

import type { Json } from '../../harness/core/json.ts';
import { addTo } from '../../harness/core/lists.ts';
import type { Op, Operation, Vocabulary } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { Element, Key, Keyed } from '../../histories/vocabularies.ts';
import type { Verdict } from '../checker.ts';
import type { Kind } from '../kinds.ts';
import { scalarText } from '../models/texts.ts';
import { healedAt, isCutShort } from '../nemesis.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { invalid, shownWithCulprit, together, type Violation } from '../violation.ts';

export type { Violation };
export type Undecided = Extract<Verdict, { valid: 'unknown' }>;

type KeyedOps = Vocabulary & { [f: string]: { input: Keyed; output: Keyed } };

/**
 * The operations on each key, in the order of their calls, without failed ones. Throws if the events cannot be paired.
 */
function byKey<V extends KeyedOps>(history: readonly Op<V>[]): Map<Key | undefined, Operation<V>[]> {
  const groups = new Map<Key | undefined, Operation<V>[]>();
  for (const operation of operationsOf(history)) {
    const { key } = operation.input;
    addTo(groups, key, operation);
  }
  return groups;
}

/**
 * Judges each key separately. One violation makes the result invalid; otherwise one undecided key makes it unknown. The
 * counts of all keys are added, and so are the affected operations.
 */
export function judgeKeys<V extends KeyedOps>(
  history: readonly Op<V>[],
  judge: (operations: readonly Operation<V>[], key: Key | undefined) => Judgement,
): Verdict {
  const keys = byKey(history);
  if (keys.size === 0) return nothingToJudge('No operation took effect: there is nothing to judge.');
  const evidence: { [name: string]: number } = {};
  let undecided: Undecided | undefined;
  const violations: Violation[] = [];
  for (const [key, operations] of keys) {
    const { verdict, counts } = judge(operations, key);
    for (const [name, count] of Object.entries(counts)) evidence[name] = (evidence[name] ?? 0) + count;
    if (verdict?.valid === false) violations.push(verdict);
    else if (undecided === undefined || (undecided.nothingToJudge && verdict?.nothingToJudge === false))
      undecided = verdict;
    if (violations[0] !== undefined && violations[0].finding.affected === undefined) break;
  }
  const wrong = together(violations);
  if (wrong !== undefined) return { ...wrong, evidence };
  return undecided === undefined ? { valid: true, evidence } : { ...undecided, evidence };
}

export interface Judgement {
  /** Undefined: valid. */
  readonly verdict: Violation | Undecided | undefined;
  readonly counts: { readonly [name: string]: number };
}

/**
 * Returns a function that tells whether an operation began after all of these had returned. Operations of unknown
 * outcome are ignored. In the simulation a process often calls again at the instant of its return, so the order within
 * a process counts as well as the times.
 */
export function afterAll<V extends Vocabulary>(
  operations: Iterable<Operation<V>>,
): (operation: Operation<V>) => boolean {
  let last: Operation<V> | undefined;
  /** The latest return of another process. */
  let others = Number.NEGATIVE_INFINITY;
  for (const operation of operations) {
    if (operation.outcome !== 'ok') continue;
    const [newer, older] = last === undefined || operation.return > last.return ? [operation, last] : [last, operation];
    if (older !== undefined && older.process !== newer.process) others = Math.max(others, older.return);
    last = newer;
  }
  return (operation) => {
    if (last === undefined) return true;
    if (operation.process === last.process) return last.id < operation.id && others < operation.call;
    return last.return < operation.call;
  };
}

/** Tells whether an operation belongs to the end of its run. */
export type InFinalPhase = (operation: { readonly id: number }) => boolean;

/**
 * During an outage no write is acknowledged, so each read is after the last one. Therefore only reads after the healing
 * can be final, and only if the run has waited for late answers. A history without phases is final at any time.
 */
export function finalPhaseOf<V extends Vocabulary>(history: readonly Op<V>[]): InFinalPhase {
  if (isCutShort(history)) return () => false;
  const healed = history[healedAt(history) ?? -1];
  return ({ id }) => healed === undefined || id > healed.index;
}

/** ` of queue jobs`, or an empty text if the history has only one. */
export const ofKey = (noun: string, key: Key | undefined): string =>
  key === undefined ? '' : ` of ${noun} ${scalarText(key)}`;

/** `17, 18, 19, 20, 21 and 4 more` */
export function listValues(values: readonly Element[]): string {
  const shown = values.slice(0, MOST_SHOWN).map(scalarText).join(', ');
  return values.length <= MOST_SHOWN ? shown : `${shown} and ${values.length - MOST_SHOWN} more`;
}

const MOST_SHOWN = 5;

/** An invalid verdict with the operations that prove it. The last one has the wrong answer. */
export function violation<V extends Vocabulary>(
  kind: Kind,
  because: string,
  describe: (operation: Operation<V>) => string,
  ...operations: readonly (Operation<V> | undefined)[]
): Violation {
  const shown = [...new Set(operations)].filter((operation) => operation !== undefined).sort((a, b) => a.id - b.id);
  return {
    ...invalid(kind, because, { operations: shownWithCulprit<Operation<V>>(operations, describe) }),
    witness: { operations: shown.map((one) => shownAs(one, describe(one))) },
  };
}

function shownAs<V extends Vocabulary>(operation: Operation<V>, text: string): Json {
  const { id, process, callTime, returnTime, outcome } = operation;
  const shown = { id, process, call: id, callTime, outcome, text };
  if (operation.outcome !== 'ok') return shown;
  return { ...shown, returnTime, return: operation.completion ?? id };
}

/** A history cannot tell a loss from a delivery after its end. */
export const LATER = 'If your system may deliver even later, raise --recovery.';

export const MORE_TIME = 'Give the clients more time (--recovery).';

/** Values of failed writes, by key and value. They were certainly not written, so finding one is a violation. */
export function failedValues<V extends Vocabulary>(
  history: readonly Op<V>[],
  writtenBy: (op: Op<V>) => { readonly key?: Key; readonly value: Element } | undefined,
): (key: Key | undefined, value: Element) => boolean {
  const failed = new Map<Key | undefined, Set<Element>>();
  for (const op of history) {
    if (op.type !== 'fail') continue;
    const written = writtenBy(op);
    if (written === undefined) continue;
    const values = failed.get(written.key) ?? new Set();
    failed.set(written.key, values.add(written.value));
  }
  return (key, value) => failed.get(key)?.has(value) === true;
}

/**
 * If the client returned the text "17" where the number 17 was written (or the reverse), the client has a mistake and
 * the history says nothing about the system. Undefined if the types agree.
 */
export function otherType(value: Element, isKnown: (value: Element) => boolean): Undecided | undefined {
  const other = typeof value === 'string' ? Number(value) : String(value);
  if (typeof value === 'object' || String(other) !== String(value) || !isKnown(other)) return undefined;
  const kind = (one: Element): string => (typeof one === 'string' ? 'text' : 'number');
  return unknown(
    `The client returned the ${kind(value)} ${scalarText(value)}, but the ${kind(other)} ${scalarText(other)} was written. ` +
      'It must return values with the type with which they were written.',
  );
}
