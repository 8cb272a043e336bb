/** Turns what nodes send, write and report into JSON, without secrets and passwords. It shortens no text. */
import { isUtf8 } from 'node:buffer';
import { stripVTControlCharacters } from 'node:util';
import { parseJson } from './input.ts';
import { isObject, type Json } from './json.ts';
import { HIDDEN, namesPassword, withoutPasswords } from './passwords.ts';
import { hideSecrets, longestSecret } from './secrets.ts';
import { count } from './wording.ts';

/** What a message or a write has in it. */
export interface Contents {
  readonly name?: string | undefined;
  readonly fields?: Json | undefined;
  readonly text?: string | undefined;
}

export const plainText = (text: string): string => withoutPasswords(hideSecrets(text));

/** What a node has written for a terminal. The colour codes go first, because one may stand between a password and its name. */
export const plainOutput = (text: string): string => plainText(stripVTControlCharacters(text));

const MAX_DEPTH = 64;

/** A decoder may return maps, sets, bytes, and objects that contain themselves. */
export function plainData(value: unknown, outer: readonly object[] = []): Json {
  if (typeof value === 'boolean' || typeof value === 'bigint') return value;
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  if (value === null || value === undefined) return null;
  if (typeof value !== 'object') return plainText(String(value));
  if (value instanceof Uint8Array) return bytesText(value);
  if (value instanceof Date) return value.toJSON();
  if (outer.includes(value) || outer.length > MAX_DEPTH) return '(nested too deeply)';
  const path = [...outer, value];
  if (Array.isArray(value) || value instanceof Set) return [...value].map((item) => plainData(item, path));
  const fields = (value instanceof Map ? [...value] : Object.entries(value)).filter(([, inner]) => inner !== undefined);
  return Object.fromEntries(
    fields.map(([name, inner]) => [hideSecrets(String(name)), namesPassword(name) ? HIDDEN : plainData(inner, path)]),
  );
}

/** Undefined for binary data. */
export function textIn(bytes: Uint8Array): string | undefined {
  const isText = isUtf8(bytes) && !bytes.some((byte) => byte < 9);
  return isText ? Buffer.from(bytes).toString() : undefined;
}

const bytesText = (bytes: Uint8Array): string => plainText(textIn(bytes) ?? `(${count(bytes.length, 'bytes')})`);

/** Enough for a password with the name of its field. */
const PASSWORD_BYTES = 200;
const NEWLINE = 10;

/**
 * For the pieces of one stream or body that are shown one by one. A secret is recognized only as a whole, so a piece that
 * has only a part of one is replaced by its size. Each line of a secret is hidden by itself.
 */
export function withoutCutSecrets(pieces: readonly Uint8Array[]): readonly Uint8Array[] {
  if (pieces.length < 2) return pieces;
  // In a URL, a character can take three bytes.
  const [all, reach] = [Buffer.concat(pieces), PASSWORD_BYTES + 3 * longestSecret()];
  const isShown = pieces.map((piece) => textIn(piece) !== undefined);
  let end = 0;
  const endsWithin = pieces.map(({ length }, at) => {
    end += length;
    if (end === all.length || all[end - 1] === NEWLINE || !(isShown[at] || isShown[at + 1])) return false;
    const [before, after] = [
      all.toString('utf8', Math.max(0, end - reach), end),
      all.toString('utf8', end, end + reach),
    ];
    return plainText(before) + plainText(after) !== plainText(before + after);
  });
  return pieces.map((piece, at) =>
    isShown[at] && (endsWithin[at] || endsWithin[at - 1])
      ? Buffer.from(`(${count(piece.length, 'bytes')} with a part of a secret)`)
      : piece,
  );
}

/** Where to cut a line that has become too long. What follows waits for more, because it may be the start of a secret. */
export function cutBesideSecrets(line: string): number {
  const reach = 3 * longestSecret();
  for (let at = line.length - reach; at > reach; at--) {
    const [before, after] = [line.slice(at - reach, at), line.slice(at, at + reach)];
    if (hideSecrets(before) + hideSecrets(after) === hideSecrets(before + after)) return at;
  }
  return line.length;
}

/** Fields for JSON, also with one value in each line. Otherwise the text, or the size of binary data. */
export function contentIn(bytes: Uint8Array, name?: string): Contents {
  const text = textIn(bytes)?.trim() ?? '';
  try {
    const values = /^[[{]/.test(text) ? text.split(/(?<=[\]}])\n(?=[[{])/).map((line) => parseJson(line)) : [];
    if (values.length > 0) return namedContent(values.length === 1 ? values[0] : values, name);
  } catch {
    // It is no JSON, or only a part of it.
  }
  return { name, text: bytesText(bytes).trimEnd() };
}

/** A `type` that only repeats the name is left out. */
export function namedContent(value: unknown, name: string | undefined): Contents {
  const fields = plainData(value);
  if (!isObject(fields)) return { name, fields };
  const { type, ...others } = fields;
  return typeof type === 'string' && type === (name ?? type) ? { name: type, fields: others } : { name, fields };
}
