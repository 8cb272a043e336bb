/**
 * Makes equal vectors and maps of a history identical objects. Models compare values with `===`, so this must happen
 * before a history is checked.
 */
import { isObject, type Json, type JsonObject } from '../harness/core/json.ts';
import type { Op } from './op.ts';

/** Returns a text that is the same for equal values only. The order of map entries does not matter. */
export function canonical(value: Json | bigint | undefined): string {
  if (typeof value === 'bigint' || typeof value === 'number') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  if (fields.length === 0) return hiddenContents(value) ?? '{}';
  return `{${fields.map(([name, of]) => `${JSON.stringify(name)}:${canonical(of)}`).join(',')}}`;
}

/** The contents of a program's object that has no fields, such as a Date. Undefined if it shows none. */
function hiddenContents(value: object): string | undefined {
  if (value instanceof Map || value instanceof Set)
    return `${value instanceof Map ? 'Map' : 'Set'}(${Array.from<Json, string>(value, canonical).sort().join(',')})`;
  if (value instanceof ArrayBuffer) return `ArrayBuffer(${new Uint8Array(value).join(',')})`;
  if (value instanceof DataView)
    return `DataView(${new Uint8Array(value.buffer, value.byteOffset, value.byteLength).join(',')})`;
  if ('toJSON' in value && typeof value.toJSON === 'function') return `(${canonical(value.toJSON())})`;
  const text = 'toString' in value ? String(value) : '';
  return text === '' || text.startsWith('[object ') ? undefined : `(${JSON.stringify(text)})`;
}

export const OPAQUE = 'an object without visible contents: pass plain values';

/** Whether a value has an instance of a class that shows no contents, so that all of them would count as equal. */
export function isOpaque(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  if (Array.isArray(value)) return value.some(isOpaque);
  if (value instanceof Map || value instanceof Set) return [...value].some(isOpaque);
  const fields = Object.values(value);
  if (fields.length > 0) return fields.some(isOpaque);
  return (value.constructor?.name ?? 'Object') !== 'Object' && hiddenContents(value) === undefined;
}

/** Returns a function that gives the same object for all equal values. */
export function valueSharer(): <T extends Json | undefined>(value: T) => T {
  const known = new Map<string, Json>();
  return <T extends Json | undefined>(value: T): T => {
    if (typeof value !== 'object' || value === null) return value;
    const name = canonical(value);
    const first = known.get(name) ?? value;
    known.set(name, first);
    return first as T;
  };
}

/** JsonObject that contain lists of values instead of one value, with the depth of the values: a record is a pair. */
const LISTS: ReadonlyMap<string, number> = new Map([
  ['elements', 1],
  ['records', 2],
]);

/** Returns the history with one shared object for equal collections. Does not change transactions. */
export function withSharedValues(history: readonly Op[]): readonly Op[] {
  const share = valueSharer();
  const shareBelow = (depth: number, value: Json | undefined): unknown =>
    depth > 0 && Array.isArray(value) ? value.map((one) => shareBelow(depth - 1, one)) : share(value);
  if (!history.some(hasCollection)) return history;
  return history.map((op) => {
    if (!hasCollection(op)) return op;
    const fields = Object.entries(op.value as JsonObject);
    const shared = fields.map(([name, of]) => [name, shareBelow(LISTS.get(name) ?? 0, of)]);
    return { ...op, value: Object.fromEntries(shared) } as Op;
  });
}

function hasCollection({ process, value }: Op): boolean {
  if (process === 'nemesis' || !isObject(value)) return false;
  for (const name in value) if (typeof value[name] === 'object' && value[name] !== null) return true;
  return false;
}
