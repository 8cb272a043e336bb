/**
 * Texts for keys, classes and operations, for all models. Texts that must distinguish values are built by joining
 * strings, because this happens once for every operation of a history. The number 1 and the text "1" always give
 * different texts.
 */

import type { Json } from '../../harness/core/json.ts';
import { hideSecrets } from '../../harness/core/secrets.ts';
import { printable } from '../../harness/core/wording.ts';
import { canonical } from '../../histories/values.ts';
import type { Keyed } from '../../histories/vocabularies.ts';

type Scalar = number | string | null;

/** Gives different texts for different values, also if several are joined with spaces. */
export function tag(value: Scalar): string {
  if (typeof value === 'string') return `${value.length}"${value}`;
  if (value === null) return '-';
  // Foreign histories contain vectors and maps, too. Their text looks like no number or string.
  return typeof value === 'object' ? canonical(value) : String(value);
}

/** The part of the history that an operation belongs to, if operations are separated by key. */
export function partitionByKey({ input }: { readonly input: Keyed }): string {
  return input.key === undefined ? '' : exactText(input.key);
}

/** The part of the history that an operation belongs to, if each element of an object is judged separately. */
export function partitionByElement(key: Keyed['key'], element: number | string): string {
  return key === undefined ? exactText(element) : `${exactText(key)}: ${exactText(element)}`;
}

/** The value as JSON. Numbers need no escaping. */
const exactText = (value: Scalar): string => (typeof value === 'number' ? String(value) : canonical(value));

const MOST_CHARACTERS = 80;
const SHOWN = 30;

/** The one way to print a value: as JSON, so that its type shows, and with control characters escaped. */
export function valueText(value: Json | undefined): string {
  return typeof value === 'number' ? String(value) : shortened(printable(canonical(value)));
}

export const scalarText: (value: Scalar) => string = valueText;

/** Shortens a long text in the middle. Its secrets are hidden first, because a part of one cannot be recognized. */
export function shortened(whole: string): string {
  const text = whole.length <= MOST_CHARACTERS ? whole : hideSecrets(whole);
  if (text.length <= MOST_CHARACTERS) return text;
  return `${text.slice(0, SHOWN)}... ${text.length - 2 * SHOWN} more characters ...${text.slice(-SHOWN)}`;
}

/** `f key words -> result`, or `-> ?` if the outcome is unknown. An empty result is left out. */
export function describeOperation(
  { f, input, outcome }: { readonly f: string; readonly input: Keyed; readonly outcome: 'ok' | 'info' },
  words: string,
  result: string,
): string {
  const key = typeof input.key === 'string' && input.key.length > MOST_CHARACTERS ? scalarText(input.key) : input.key;
  const what = [f, key, words].filter((word) => word !== undefined && word !== '').join(' ');
  if (outcome === 'info') return `${what} -> ?`;
  return result === '' ? what : `${what} -> ${result}`;
}

/** The elements of a container. Long lists are shortened in the middle, because they differ at their ends. */
export function describeElements(elements: readonly Scalar[]): string {
  const texts =
    elements.length <= 12
      ? elements.map(scalarText)
      : [
          ...elements.slice(0, 6).map(scalarText),
          `... ${elements.length - 12} more ...`,
          ...elements.slice(-6).map(scalarText),
        ];
  return `[${texts.join(' ')}]`;
}
