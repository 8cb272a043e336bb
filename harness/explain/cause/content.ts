/** Puts the content of a message into one line, such as `term 1, voteGranted false`. */

/** A value in a message that is no object, and no list of objects. */
export interface Field {
  /** The names and indices that lead to it. */
  readonly path: readonly string[];
  readonly value: unknown;
}

const MAX_LENGTH = 200;
const MAX_TEXT_LENGTH = 32;
const MAX_ITEMS = 6;
/** A message may contain itself, or a whole database. */
const MAX_FIELDS = 200;
const MAX_DEPTH = 8;

/** In the order of the message. Its `type` is left out, because that is its name. */
export function fieldsOf(message: unknown): readonly Field[] {
  const fields: Field[] = [];
  const visit = (value: unknown, path: readonly string[]): void => {
    if (value === undefined || fields.length >= MAX_FIELDS || (path.length === 1 && path[0] === 'type')) return;
    const entries = path.length < MAX_DEPTH ? entriesOf(value) : [];
    if (entries.length === 0) fields.push({ path, value });
    for (const [name, inner] of entries) visit(inner, [...path, name]);
  };
  for (const [name, value] of entriesOf(message)) visit(value, [name]);
  return fields;
}

const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !(value instanceof Uint8Array);

/** None for a list without objects, such as a ballot, which is one value. */
function entriesOf(value: unknown): readonly (readonly [string, unknown])[] {
  if (!isObject(value)) return [];
  if (value instanceof Map) return [...value].map(([name, inner]) => [String(name), inner]);
  if (!Array.isArray(value)) return Object.entries(value);
  const hasObjects = value.some((item) => isObject(item) && !Array.isArray(item));
  return hasObjects ? value.map((item, at) => [`${ITEM}${at}`, item]) : [];
}

/** Marks the indices of lists in a path. */
const ITEM = '#';

/** The path of a field without the indices of lists. */
export const namesOf = ({ path }: Field): readonly string[] => path.filter((name) => !name.startsWith(ITEM));

export const nameOf = (field: Field): string => namesOf(field).at(-1) ?? '';

/** The usual names of the numbers that pair a request with its answer. */
const SERIAL = /^(?:(?:msg|message|req|request|rpc|call)_?id|id|in_?reply_?to|seq|sequence|session|request|nonce)$/i;

export const isSerial = (field: Field): boolean => SERIAL.test(nameOf(field));

/** Signatures, digests and random ids tell a reader little. */
export const isOpaque = (value: unknown): boolean =>
  value instanceof Uint8Array || /^(?![a-z-]+$)[\w-]{15,}$/.test(textOfValue(value));

interface Shortening {
  readonly maxLength?: number;
  /** If the text is too long, the fields with the lowest numbers are left out, and of those the last. */
  importanceOf?(field: Field): number;
}

/** The names are those of the target's code, because its developers search for them there. */
export function contentText(message: unknown, options: Shortening = {}): string | undefined {
  const { maxLength = MAX_LENGTH, importanceOf = () => 0 } = options;
  const fields = fieldsOf(message);
  if (fields.length === 0) return undefined;
  const whole = textOfFields(fields, 0);
  if (whole.length <= maxLength) return whole;
  const kept = new Set<Field>();
  const text = (): string =>
    textOfFields(
      fields.filter((field) => kept.has(field)),
      0,
    );
  const ranked = fields.map((field) => ({ field, importance: importanceOf(field) }));
  for (const { field } of ranked.sort((a, b) => b.importance - a.importance)) {
    kept.add(field);
    if (kept.size === 1 || text().length <= maxLength) continue;
    kept.delete(field);
    break;
  }
  return `${text()}, ...`;
}

function textOfFields(fields: readonly Field[], depth: number): string {
  const groups = new Map<string, Field[]>();
  for (const field of fields) {
    const name = field.path[depth] ?? '';
    groups.set(name, [...(groups.get(name) ?? []), field]);
  }
  const texts = [...groups].map(([name, own]) => {
    const next = own[0]?.path[depth + 1];
    if (next === undefined) return `${name.startsWith(ITEM) ? '' : `${name} `}${textOfValue(own[0]?.value)}`;
    const inner = textOfFields(own, depth + 1);
    const text = next.startsWith(ITEM) ? `[${inner}]` : `{${inner}}`;
    if (name.startsWith(ITEM)) return text;
    // `a {b {c 1}}` is shorter as `a.b.c 1`.
    const isOnly = !next.startsWith(ITEM) && own.every(({ path }) => path[depth + 1] === next);
    return isOnly ? `${name}.${inner}` : `${name} ${text}`;
  });
  return texts.join(', ');
}

export function textOfValue(value: unknown, depth = 0): string {
  if (value instanceof Uint8Array) return `(${value.length} bytes)`;
  if (Array.isArray(value)) {
    const items = depth < MAX_DEPTH ? value.slice(0, MAX_ITEMS).map((item) => textOfValue(item, depth + 1)) : [];
    return `[${items.join(' ')}${items.length < value.length ? ' ...' : ''}]`;
  }
  if (isObject(value)) return entriesOf(value).length === 0 ? '{}' : '{...}';
  if (typeof value !== 'string') return String(value);
  const text = value.length > MAX_TEXT_LENGTH ? `${value.slice(0, MAX_TEXT_LENGTH)}…` : value;
  return /^[\w.:/+=…-]+$/.test(text) ? text : JSON.stringify(text);
}
