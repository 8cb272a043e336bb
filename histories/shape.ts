/**
 * Runtime checks for JSON values. shapes.ts combines them into checks for the inputs and outputs of each vocabulary.
 */

import { isObject, type Json } from '../harness/core/json.ts';
import type { Vocabulary } from './op.ts';

/** Returns whether a value has this shape. */
export type Shape = ((value: Json | undefined) => boolean) & {
  /** For objects: names the first field that is wrong. */
  readonly complaintAbout?: (value: Json | undefined) => string | undefined;
  /** For objects: the shape of each field. */
  readonly fields?: { readonly [field: string]: Shape };
};

/** The shapes of input and output for each function of a vocabulary. */
export type ShapesOf<V extends Vocabulary> = { readonly [F in keyof V & string]: ShapePair };
export type ShapePair = { readonly input: Shape; readonly output: Shape };

export const text: Shape = (value) => typeof value === 'string';
export const boolean: Shape = (value) => typeof value === 'boolean';
export const number: Shape = (value) => typeof value === 'number' || typeof value === 'bigint';
/** Whole numbers beyond 2^53 are bigints. */
export const whole: Shape = (value) => Number.isSafeInteger(value) || typeof value === 'bigint';
export const positive: Shape = (value) => whole(value) && Number(value) > 0;
export const name: Shape = (value) => number(value) || typeof value === 'string';
/** Any value except null, which means "no value". See values.ts for how models compare collections. */
export const datum: Shape = (value) => value !== undefined && value !== null;
export const optional =
  (shape: Shape): Shape =>
  (value) =>
    value === undefined || shape(value);
export const orNull =
  (shape: Shape): Shape =>
  (value) =>
    value === null || shape(value);
export const listOf =
  (shape: Shape): Shape =>
  (value) =>
    Array.isArray(value) && value.every(shape);

/** An object with exactly these fields. */
export function object(fields: { readonly [field: string]: Shape }): Shape {
  const shapes = Object.entries(fields);
  const known = new Set(Object.keys(fields));
  const rules = shapes.map(([name, fits]) => ({ name, fits, isRequired: !fits(undefined) }));
  const required = rules.filter(({ isRequired }) => isRequired).length;
  const isValid: Shape = (value) => {
    if (!isObject(value)) return false;
    // One loop over the fields that are there, because V8 reads those of a for-in loop without a lookup.
    let missing = required;
    for (const field in value) {
      let at = 0;
      while (at < rules.length && rules[at]?.name !== field) at++;
      const rule = rules[at];
      if (rule === undefined || !rule.fits(value[field])) return false;
      if (rule.isRequired) missing--;
    }
    return missing === 0;
  };
  const complaintAbout = (value: Json | undefined): string | undefined => {
    const all = `the fields are ${[...known].join(', ')}`;
    if (!isObject(value)) return `it is no object (${all})`;
    const extra = Object.keys(value).find((field) => !known.has(field));
    if (extra !== undefined) return `the field ${JSON.stringify(extra)} does not belong to it (${all})`;
    const [wrong] = shapes.find(([field, fits]) => !fits(value[field])) ?? [];
    return wrong && `the field ${wrong} ${value[wrong] === undefined ? 'is missing' : 'has the wrong type'}`;
  };
  return Object.assign(isValid, { complaintAbout, fields });
}
