/**
 * In a file without keys, a field such as `region` or `session` may say where an operation ran, or which object it used.
 * That is a doubt, unless a value that was written under one of its values is read under another.
 */
import { unlessRefused } from '../../harness/core/errors.ts';
import { type Json, objectOf } from '../../harness/core/json.ts';
import type { Op } from '../op.ts';
import { canonical } from '../values.ts';
import type { Decoded } from './decoded.ts';
import { type Guesses, kindOfField, unreadField, wordsOf } from './doubts.ts';
import { isNameOf } from './tables/columns.ts';

export interface PossibleKey {
  readonly name: string;
  readonly line: number;
  /** The events have a key, and this may be its table. */
  readonly isSecond?: boolean;
  /** One for each operation. */
  values(): readonly unknown[];
}

/** Reads the file with these fields as its key. */
type Read = (guesses: Guesses, keys: readonly string[]) => Decoded;

export function withPossibleKeys(
  plain: Decoded,
  fields: readonly PossibleKey[],
  guesses: Guesses,
  read: Read,
): Decoded {
  const open = fields.length > 0 && plain.history.some(hasKey) ? fields.filter((one) => one.isSecond) : fields;
  const keys = open.filter(canBeKey).flatMap(({ name, line, isSecond = false }) => {
    const quoted = JSON.stringify(name);
    const keyed = unlessRefused(() => read(guesses.copy(), [name]));
    const doubt = unreadField<'key'>(name, line, { key: `${quoted} is ${isSecond ? 'a part of ' : ''}the key` });
    // Under the name of a key, such a read is rather an answer from the wrong object.
    const isNamedAsKey =
      kindOfField(name) === undefined && wordsOf(name).some((word) => word === 'id' || isNameOf('key', word));
    const isShared = (isSecond || !isNamedAsKey) && keyed !== undefined && sharesValues(keyed.history);
    const meaning = guesses.choose({
      ...doubt,
      subject: `the field ${quoted} on line ${line}`,
      isUnread: keyed === undefined && !isSecond,
      evidence: isShared ? `The field ${quoted} is no key, because its values share one object.` : undefined,
    });
    return meaning === 'key' ? [name] : [];
  });
  return keys.length === 0 ? plain : read(guesses, keys);
}

/** A key beside another key names the table or the bucket of that key. */
export function jointKey<Part>(given: readonly Part[]): Part | string | undefined {
  const parts = given.filter((part) => part !== undefined);
  return parts.length < 2 ? parts[0] : JSON.stringify(parts.map(String));
}

/** Transactions and banks name their keys in other ways. A map of strings without keys has the empty one. */
const hasKey = ({ process, f, value }: Op): boolean =>
  process !== 'nemesis' && (f === 'txn' || f === 'transfer' || (objectOf(value).key ?? '') !== '');

/** An index that never repeats numbers the operations. */
function canBeKey({ name, values }: PossibleKey): boolean {
  const all = values();
  const { size } = new Set(all);
  if (all.some((value) => value == null || typeof value === 'object')) return false;
  return size > 1 && (size < all.length || !/index|idx|uuid|^u?id$/i.test(name));
}

/** Whether an answer has a value that only other keys had got until then, or a count that needs their adds. */
function sharesValues(history: readonly Op[]): boolean {
  const writers = new Map<string, Set<Json | undefined>>();
  const sums = new Map<Json | undefined, number>();
  let total = 0;
  for (const { process, type, value: fields } of history) {
    if (process === 'nemesis') continue;
    const { key, value, to, element, elements, delta } = objectOf(fields);
    if (type === 'invoke' && typeof delta === 'number' && delta > 0) {
      sums.set(key, (sums.get(key) ?? 0) + delta);
      total += delta;
    } else if (type === 'invoke') {
      // An object may begin with 0 or with the empty text.
      const written = value ?? to ?? element;
      if (written) writers.set(canonical(written), (writers.get(canonical(written)) ?? new Set()).add(key));
    } else if (type === 'ok') {
      if (typeof value === 'number' && value > (sums.get(key) ?? 0) && value <= total) return true;
      const seen: readonly (Json | undefined)[] = Array.isArray(elements) ? elements : [value];
      if (seen.some((one) => writers.get(canonical(one))?.has(key) === false)) return true;
    }
  }
  return false;
}
