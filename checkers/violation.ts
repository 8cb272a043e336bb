/**
 * Makes invalid verdicts with their findings, for the built-in checkers and from what a user's checker returns. Also has
 * the words for the times of operations in headlines.
 */
import { type Json, stringifyJson } from '../harness/core/json.ts';
import { clockOf, NS_PER_MS, nsToSeconds } from '../harness/core/time.ts';
import { printable } from '../harness/core/wording.ts';
import {
  type Affected,
  type Finding,
  type FindingOperation,
  isFinding,
  kindStated,
  UNNAMED_KIND,
} from '../histories/finding.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import { shortened } from './models/texts.ts';
import type { Verdict } from './verdict.ts';

type Invalid = Extract<Verdict, { valid: false }>;
export type Violation = Invalid & { readonly finding: Finding };

/** `because` is the headline. */
export function invalid(kind: string, headline: string, parts: Partial<Finding> = {}): Violation {
  const { details = [], nodes = [], facts = {}, operations: given = [], ...rest } = parts;
  const operations = given.toSorted((a, b) => a.id - b.id);
  const because = printable(headline);
  return { valid: false, because, finding: { kind, headline: because, details, operations, nodes, facts, ...rest } };
}

/** Lists all operations that a violation affects, each once. */
export function affecting<T extends Violation>(
  verdict: T,
  how: Affected['how'],
  ids: Iterable<number>,
  more: Omit<Affected, 'how' | 'ids'> = {},
): T {
  const affected = { how, ids: [...new Set(ids)].sort((a, b) => a - b), ...more };
  return affected.ids.length === 0 ? verdict : { ...verdict, finding: { ...verdict.finding, affected } };
}

export const idsOf = (operations: readonly { readonly id: number }[]): number[] => operations.map(({ id }) => id);

/** The first violation, with the affected operations of all that have its kind, such as those of other keys. */
export function together(violations: readonly Violation[]): Violation | undefined {
  const [first] = violations;
  if (first?.finding.affected === undefined) return first;
  const all = violations.flatMap(({ finding }) => (finding.kind === first.finding.kind && finding.affected) || []);
  const joined = (name: 'lackedBy' | 'foundBy') =>
    all.every((one) => one[name] !== undefined) && { [name]: all.flatMap((one) => one[name] ?? []) };
  const atLeast = all.reduce((sum, one) => sum + (one.atLeast ?? one.ids.length), 0);
  return affecting(
    first,
    first.finding.affected.how,
    all.flatMap(({ ids }) => ids),
    { ...(all.some((one) => one.atLeast !== undefined) && { atLeast }), ...joined('lackedBy'), ...joined('foundBy') },
  );
}

/** Adds sentences to `because`, after the headline. */
export const withMore = <T extends { readonly because: string }>(verdict: T, more: string): T =>
  more === '' ? verdict : { ...verdict, because: `${verdict.because} ${printable(more)}` };

/** Adds a last sentence about the flags of `harness test`, which `harness check` leaves out. */
export const withAdvice = <T extends { readonly because: string }>(verdict: T, advice: string): T => ({
  ...withMore(verdict, advice),
  advice,
});

/** An operation with any outcome. */
export interface Timed {
  readonly id: number;
  readonly process: number;
  readonly outcome: string;
  readonly callTime: number;
  readonly returnTime?: number;
  readonly completion?: number;
}

export function shownAs(operation: Timed, role: string, described: string): FindingOperation {
  // Models write `?` for a missing answer. A finding says that by its missing end.
  const text = described.replace(/ -> \?$/, '');
  const { id, process, outcome, callTime: fromNs, returnTime: toNs, completion } = operation;
  const isOver = toNs !== undefined && (outcome === 'ok' || outcome === 'fail');
  return { id, role, process, fromNs, ...(isOver && { toNs, ...(completion !== undefined && { completion }) }), text };
}

/** Each operation once. The last one is the culprit. */
export function shownWithCulprit<T extends Timed>(
  operations: readonly (T | undefined)[],
  describe: (operation: T) => string,
): FindingOperation[] {
  const given = operations.filter((one) => one !== undefined);
  return [...new Set(given)].map((one) => shownAs(one, one === given.at(-1) ? 'culprit' : 'evidence', describe(one)));
}

export const { length: lengthOf } = clockOf([]);

/** A time since the start of the run: `2.823 s`, or `25 µs` if seconds would show only zeros. */
export const at = (ns: number): string =>
  ns > 0 && ns < NS_PER_MS / 2 ? lengthOf(ns) : `${nsToSeconds(ns).toFixed(3)} s`;

/** In a history without times, the time of an event is its position, or always 0. */
export function isTimed({ id, callTime, returnTime, completion }: Omit<Timed, 'process' | 'outcome'>): boolean {
  if (completion === undefined) return callTime !== id || id === 0;
  return returnTime !== 0 && (callTime !== id || returnTime !== completion);
}

/** When an operation was called, after "at" or "by": `2.823 s`, or `event 17` in a history without times. */
export const called = (one: Timed): string => (isTimed(one) ? at(one.callTime) : `event ${one.id}`);
export const returned = (one: Timed): string =>
  isTimed(one) ? at(one.returnTime ?? one.callTime) : `event ${one.completion ?? one.id}`;

/** Gives a finding to the verdict of a user's checker, from its `kind` and `ops`, or from `witness.op`. */
export function withFinding<V extends Vocabulary>(given: Invalid, history: readonly Op<V>[]): Violation {
  const { kind, ops, finding: own, ...verdict } = given;
  // A checker in JavaScript may give no reason.
  const because = printable(String(verdict.because ?? 'The checker gave no reason.'));
  if (isFinding(own) && kind === undefined) return { ...verdict, because, finding: own };
  const indexes = ops === undefined ? indexesIn(verdict.witness) : [ops].flat().map(indexOf);
  const found = indexes.map((index) => operationAt(history, index));
  const unknown = ops === undefined ? [] : indexes.filter((_, place) => found[place] === undefined);
  const distinct = new Map(found.filter((one) => one !== undefined).map((one) => [one.id, one]));
  const { finding } = invalid(kind === undefined ? UNNAMED_KIND : kindStated(String(kind)), because, {
    operations: shownWithCulprit(
      found.map((one) => one && distinct.get(one.id)),
      ({ text }) => text,
    ),
    details: unknown.map((one) => `The checker named ${textOf(one)}, which is not the index of an event of a client.`),
  });
  return { ...verdict, because, finding };
}

type Named = number | { readonly index?: number; readonly id?: number };

const indexOf = (one: Named): number => (typeof one === 'object' ? (one?.index ?? one?.id ?? -1) : one);

function indexesIn(witness: Json | undefined): readonly number[] {
  const { op = [], ops = [], operations = [] } = (witness ?? {}) as { readonly [name: string]: Named | Named[] };
  return [operations, ops, op].flat().map(indexOf);
}

const textOf = (value: Json | undefined): string => shortened(stringifyJson(value ?? null));

/** The operation whose invocation or completion has this index, as `book {"show":1} -> {"seat":4}`. */
export function operationAt<V extends Vocabulary>(history: readonly Op<V>[], index: number) {
  const place = history[index]?.index === index ? index : history.findIndex((op) => op.index === index);
  const event = history[place];
  if (event === undefined || event.process === 'nemesis') return undefined;
  const { process, f } = event;
  const isCall = event.type === 'invoke';
  const call = isCall ? event : history.findLast((op, before) => before < place && op.process === process);
  const end = isCall ? history.find((op, after) => after > place && op.process === process) : event;
  if (call === undefined) return undefined;
  const error = end !== undefined && 'error' in end ? `: ${end.error}` : '';
  const answer = end?.type === 'ok' ? textOf(end.value) : end?.type === 'fail' ? `failed${error}` : '?';
  return {
    id: call.index,
    process,
    outcome: end?.type ?? 'info',
    callTime: call.time,
    returnTime: end?.time ?? Number.POSITIVE_INFINITY,
    ...(end && { completion: end.index }),
    text: `${f} ${textOf(call.value)} -> ${answer}`,
  };
}
