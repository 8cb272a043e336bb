/**
 * Names the class of an operation if the model does not. Equal f, input, outcome and output make one class. The name is a
 * hash where possible, because the JSON of each operation takes longer than the search of an easy history.
 */
import { stringifyJson } from '../../harness/core/json.ts';
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { isAlike } from './guards/twins.ts';

const MAX_DEPTH = 4;

/** A small integer. Operations with one hash must still be compared. */
export const hashOfOperation = <V extends Vocabulary>(operation: Operation<V>): number =>
  mixed(mixed(mixed(0, operation.f, 0), operation.input, MAX_DEPTH), outputOf(operation), MAX_DEPTH) >> 2;

export const haveOneClass = <V extends Vocabulary>(one: Operation<V>, other: Operation<V>): boolean =>
  one.f === other.f &&
  one.outcome === other.outcome &&
  isAlike(one.input, other.input) &&
  isAlike(outputOf(one), outputOf(other));

export const textOfClass = <V extends Vocabulary>(operation: Operation<V>): string =>
  stringifyJson([operation.f, operation.outcome, operation.input, outputOf(operation)]);

export function outputOf<V extends Vocabulary>(operation: Operation<V>): V[keyof V & string]['output'] | undefined {
  return operation.outcome === 'ok' ? operation.output : undefined;
}

const mix = (hash: number, word: number): number => Math.imul((hash >>> 15) ^ hash ^ word, 0x2c1b3c6d) + 1;

function mixed(before: number, value: unknown, depth: number): number {
  if (typeof value === 'number') return mix(before, value);
  let hash = mix(before, value ? -1 : value === undefined ? -2 : -3);
  if (typeof value === 'string') for (let i = 0; i < value.length; i++) hash = mix(hash, value.charCodeAt(i));
  if (typeof value !== 'object' || depth === 0) return hash;
  const fields = value as { readonly [name: string]: unknown } | null;
  if (Array.isArray(value)) for (const element of value) hash = mixed(hash, element, depth - 1);
  else for (const name in fields) hash = mixed(hash, fields[name], depth - 1);
  return hash;
}
