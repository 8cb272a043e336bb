/**
 * Parses text that users wrote: numbers, and JSON with exact integers. Suggests the nearest known name for an unknown
 * one.
 */
import { closest, distance } from 'fastest-levenshtein';
import { UserError } from './errors.ts';
import type { Json } from './json.ts';

/**
 * Parses a decimal number such as `5`, `0.5` or `1e3`. `Number()` would also accept `0x10`, `Infinity` and empty text.
 */
export function parseDecimal(text: string): number | undefined {
  return /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : undefined;
}

/**
 * Like JSON.parse, but whole numbers beyond 2^53 become bigints instead of being rounded. Throws SyntaxError for
 * invalid JSON and for numbers that are too large.
 */
export function parseJson(text: string): Json {
  // A reviver is slow. Only numbers that have at least 16 digits or an exponent need it.
  if (!/(?:^|[-\s:,[])(?:\d{16}|\d[\d.]*[eE])/.test(text)) return JSON.parse(text) as Json;
  return JSON.parse(text, (_name, value, { source }) =>
    typeof value === 'number' && source !== undefined ? exactNumber(source) : value,
  ) as Json;
}

/** Parses a number; returns a bigint for a whole number beyond 2^53. */
export function exactNumber(text: string): number | bigint {
  const rounded = Number(text);
  if (Number.isSafeInteger(rounded)) return rounded;
  if (/^[-+]?\d+$/.test(text)) return BigInt(text);
  if (!Number.isFinite(rounded)) throw new SyntaxError(`${text} is too large for a number`);
  return Number.isInteger(rounded) ? BigInt(rounded) : rounded;
}

/** Returns ` (did you mean raft?)`, or an empty text if no known name is similar enough. */
export function didYouMean(name: string, known: readonly string[]): string {
  if (known.length === 0) return '';
  // Two swapped letters count as two changes, but `prots` is more likely `ports` than `proto`.
  const lettersOf = (word: string): string => [...word].sort().join('');
  const swapped = known.find((one) => distance(name, one) === 2 && lettersOf(one) === lettersOf(name));
  const best = swapped ?? closest(name, known);
  const changes = distance(name, best);
  // At least one letter has to stay. Otherwise every name of two letters would match every other one.
  return changes <= Math.max(2, name.length / 3) && changes < name.length ? ` (did you mean ${best}?)` : '';
}

export function lookUp<T>(kind: string, known: Readonly<Record<string, T>>, name: string): T {
  if (Object.hasOwn(known, name)) return known[name] as T;
  throw unknownName(kind, name, Object.keys(known));
}

export function unknownName(kind: string, name: string, known: readonly string[]): UserError {
  return new UserError(`unknown ${kind} ${name}${didYouMean(name, known)}; available: ${known.join(', ') || 'none'}`);
}
