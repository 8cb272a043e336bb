/**
 * Flattens rows, keys, calls and answers into texts that do not depend on the objects of an episode. It looks at the form of
 * a value, and never at the meaning of a name.
 */
import { isObject, type Json } from '../../core/json.ts';

const TIME = '{{time}}';
/** Ends the path under which the times in a value are kept exactly. Serial runs show whether they follow the clock. */
export const EXACT = ' (time)';
const TIME_IN_TEXT =
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d)?(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?|\b(?:1[5-9]|2[01])\d{8}(?:\d{3}){0,3}(?:\.\d+)?\b/g;
/** Two of them are equal if they were signed in the same second. */
const JWT = /\beyJ[\w-]+\.[\w-]+\.[\w-]*/g;
/** In the name of a key or a field. */
const ID = /\{\{[^{}]*\}\}|(?<![\w-])(?=[\w-]*[\dA-Z])[\w-]{20,}|(?<![a-zA-Z])[a-zA-Z]*\d[a-zA-Z\d]*/g;
export const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/;

export const patternsOf = (name: string): readonly RegExp[] => [name, `*.${name}`].map(patternOf);

export const patternOf = (glob: string): RegExp =>
  new RegExp(`^${glob.split('*').map(RegExp.escape).join('.*')}$`, 's');

/** The values of a row or an answer by their paths. The elements of a list have one path. */
export type Leaves = Map<string, string[]>;

export function add(leaves: Leaves, path: string, values: readonly string[]): void {
  const known = leaves.getOrInsert(path, []);
  for (const value of values) known.push(value);
}

export const textOf = (values: readonly string[]): string => values.toSorted().join(', ');

export class Reader {
  readonly #placeholders: ReadonlyMap<string, string>;
  readonly #inputs: RegExp;
  readonly #ignored: readonly RegExp[];

  constructor(placeholders: ReadonlyMap<string, string>, ignored: readonly RegExp[]) {
    this.#placeholders = placeholders;
    const inputs = [...placeholders.keys()].map((input) => patternOf(input).source.slice(1, -1));
    this.#inputs = new RegExp(`(?<!\\d)(?:${inputs.join('|') || '(?!)'})(?!\\d)`, 'g');
    this.#ignored = ignored;
  }

  /** `cart:*` for `cart:17`. */
  nameOf(name: string): string {
    return this.#general(name).replaceAll(ID, '*');
  }

  ignores(path: string): boolean {
    return this.#ignored.some((pattern) => pattern.test(path.replaceAll('[]', '')));
  }

  leavesOf(value: Json | undefined, path: string, leaves: Leaves = new Map()): Leaves {
    if (value === undefined || this.ignores(path)) return leaves;
    const content = typeof value === 'string' ? (structureIn(value) ?? value) : value;
    if (Array.isArray(content)) {
      add(leaves, `${path}.length`, [String(content.length)]);
      for (const element of content) this.leavesOf(element, `${path}[]`, leaves);
    } else if (isObject(content)) {
      for (const [name, field] of Object.entries(content)) {
        // `line1` is the name of a field, and `17` an id.
        this.leavesOf(field, `${path}.${/^[a-z_]+\d?$/i.test(name) ? name : this.nameOf(name)}`, leaves);
      }
    } else {
      const text = this.#general(String(content));
      const isPlain = NUMBER.test(text) || typeof content !== 'string' || /^\{\{[^{}]*\}\}$/.test(text);
      add(leaves, path, [isPlain ? text : JSON.stringify(text)]);
      if (text.includes(TIME)) add(leaves, `${path}${EXACT}`, String(content).match(TIME_IN_TEXT) ?? []);
    }
    return leaves;
  }

  #general(text: string): string {
    return text
      .replaceAll(this.#inputs, (input) => this.#placeholders.get(input) ?? input)
      .replaceAll(JWT, '{{token}}')
      .replaceAll(TIME_IN_TEXT, TIME);
  }
}

/** A double holds every number of this many digits. */
const SAFE_DIGITS = 15;

/** A longer number stays text, without the zeros at the end of its fraction. */
export function parseExactly(text: string): Json {
  // A reviver is slow.
  if (!/[\d.]{16}|\de[+-]?\d{3}/i.test(text)) return JSON.parse(text) as Json;
  return JSON.parse(text, (_name, value, { source = '' }) => {
    if (typeof value !== 'number') return value;
    const digits = source.replace(/(\.\d*[1-9])0+$|\.0+$/, '$1');
    return digits.length > SAFE_DIGITS || !Number.isFinite(value) ? digits : value;
  }) as Json;
}

/** Redis, and some columns, have JSON as text. */
function structureIn(text: string): Json | undefined {
  try {
    return /^[[{]/.test(text) ? parseExactly(text) : undefined;
  } catch {
    return undefined;
  }
}

/** Of a time in the form of ISO 8601, or since 1970 in any usual unit. */
export const secondsOf = (time: string): number =>
  NUMBER.test(time) ? Number(time.slice(0, 10)) : Date.parse(`${time.slice(0, 19).replace(' ', 'T')}Z`) / 1000;
