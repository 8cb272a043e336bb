/**
 * What the classifiers of this folder get and return. A classifier names what is wrong with the answer of one operation.
 * It may claim only what the history proves, whichever operations of unknown outcome took effect.
 */
import type { Json, JsonObject } from '../../../harness/core/json.ts';
import type { Operation } from '../../../histories/op.ts';
import { precedes } from '../../../histories/operations.ts';
import { canonical } from '../../../histories/values.ts';
import type { Kind } from '../../kinds.ts';
import { valueText } from '../../models/texts.ts';
import { called, isTimed, lengthOf, returned } from '../../violation.ts';

export interface Suspect {
  /** It has an answer. */
  readonly culprit: Operation;
  /** All operations on the object, also those that made its initial state. */
  readonly all: readonly Operation[];
  /** The operations of the witness, which are preferred as evidence. */
  readonly shown: readonly Operation[];
}

export interface Classified {
  readonly kind: Kind;
  readonly headline: string;
  readonly details?: readonly string[];
  /** The other operations that the sentences rely on, by their roles. */
  readonly roles?: { readonly [role: string]: Operation | undefined };
  /** The value that the headline is about. */
  readonly value?: Json;
  /** Its more general kind, or the one that it has without the later reads. Stored reproductions may have that one. */
  readonly earlyKind?: Kind;
}

export type Classifier = (suspect: Suspect) => Classified | undefined;

export const fieldsOf = (value: unknown): JsonObject =>
  typeof value === 'object' && value !== null ? (value as JsonObject) : {};
export const inputOf = ({ input }: Operation): JsonObject => fieldsOf(input);
export const outputOf = (one: Operation): JsonObject => (one.outcome === 'ok' ? fieldsOf(one.output) : {});

export const isSame = (one: Json | undefined, other: Json | undefined): boolean =>
  one === other || (typeof one === 'object' && typeof other === 'object' && canonical(one) === canonical(other));

/** The operations that may have taken effect before the culprit did. */
export const earlierThan = ({ culprit, all }: Suspect): readonly Operation[] =>
  all.filter((one) => one !== culprit && !precedes(culprit, one));

export const lastOf = ({ shown, all }: Suspect, fits: (one: Operation) => boolean): Operation | undefined =>
  shown.findLast(fits) ?? all.findLast(fits);

/** ` from key 1`, or an empty text in a history without keys. */
export function onKey(one: Operation, before = 'from key'): string {
  const { key } = inputOf(one);
  return key === undefined ? '' : ` ${before} ${valueText(key)}`;
}

/** How long before the call of `later` the other operation had returned: `18 ms earlier`. */
export function gapText(earlier: Operation, later: Operation): string {
  if (!isTimed(later)) return 'before';
  return later.callTime === earlier.returnTime
    ? 'just before'
    : `${lengthOf(later.callTime - earlier.returnTime)} earlier`;
}

/**
 * The culprit has seen a value for which it is too early, or which has no source at all. `sent` is the value that an
 * operation may have stored, and `verb` says how: `written it`.
 */
export function withoutSource(
  { culprit, all }: Suspect,
  value: Json,
  { saw, verb, sent }: { readonly saw: string; readonly verb: string; sent(one: Operation): Json | undefined },
): Classified | undefined {
  const sources = all.filter((one) => isSame(sent(one), value));
  const [source] = sources;
  if (sources.some((one) => !precedes(culprit, one))) return undefined;
  if (source !== undefined) {
    const details = [`It returned at ${returned(culprit)}, but the ${source.f} began only at ${called(source)}.`];
    return {
      kind: 'future-read',
      headline: `${saw}, before anybody had ${verb} it.`,
      details,
      roles: { source },
      value,
    };
  }
  const alike = all.find((one) => differsInType(sent(one), value));
  const other = alike && sent(alike);
  const headline =
    other === undefined
      ? `${saw}, which nobody had ${verb}.`
      : `${saw}, but ${valueText(other)} had been ${verb}: they differ in type alone, ${typeText(value)} and ${typeText(other)}.`;
  return { kind: 'unwritten-value', headline, roles: { source: alike }, value };
}

/** Values that look equal without quotes, such as "83" and 83. */
function differsInType(a: Json | undefined, b: Json): boolean {
  if (a === undefined || typeof a === 'object' || typeof b === 'object') return false;
  return typeof a !== typeof b && String(a) === String(b);
}

const typeText = (value: Json): string =>
  typeof value === 'string' ? 'a text' : typeof value === 'boolean' ? 'a boolean' : 'a number';

/** A read has missed something that a later read shows, so nothing was lost. */
export const onlyLate = (earlyKind: Kind, text: string): Classified => ({
  kind: 'stale-read',
  earlyKind,
  headline: `Stale read: ${text}`,
});
