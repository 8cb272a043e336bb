/**
 * The values that histories, plans and fault decisions consist of, and their conversion to JSON. Whole numbers beyond
 * 2^53, such as 64-bit keys, are bigints, because rounding could make two different keys equal. `JSON.stringify`
 * refuses bigints, so use `stringifyJson` to write and `parseJson` to read. Checkers run in browsers without a bundler,
 * so this module imports no package.
 */
export type Json =
  null | boolean | number | bigint | string | readonly Json[] | { readonly [key: string]: Json | undefined };

/** Like JSON.stringify, but writes bigints as numbers with all their digits. */
export function stringifyJson(value: unknown, space = 0): string {
  try {
    return JSON.stringify(value, undefined, space);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    // A replacer makes JSON.stringify several times slower, so only values with a bigint get one.
    return JSON.stringify(value, (_name, one) => (typeof one === 'bigint' ? JSON.rawJSON(String(one)) : one), space);
  }
}

/**
 * Returns the first number in a value that JSON cannot store exactly; undefined if there is none. JSON writes Infinity
 * and NaN as null. A whole number beyond 2^53 that is not a bigint may already have been rounded.
 */
export function inexactNumberIn(value: unknown): number | undefined {
  if (typeof value === 'number') return Number.isFinite(value) && isExact(value) ? undefined : value;
  if (typeof value !== 'object' || value === null) return undefined;
  for (const inner of Object.values(value)) {
    const found = inexactNumberIn(inner);
    if (found !== undefined) return found;
  }
  return undefined;
}

const isExact = (value: number): boolean => !Number.isInteger(value) || Number.isSafeInteger(value);

export type JsonObject = { readonly [name: string]: Json | undefined };

/** True for an object that is no list. */
export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Any other value gives an empty object, because stored files may be edited or come from another version. */
export const objectOf = (value: Json | undefined): JsonObject => (isObject(value) ? value : {});

/** The fields that are numbers. */
export const numbersIn = (value: Json | undefined): { readonly [name: string]: number } =>
  Object.fromEntries(
    Object.entries(objectOf(value)).filter((one): one is [string, number] => typeof one[1] === 'number'),
  );
