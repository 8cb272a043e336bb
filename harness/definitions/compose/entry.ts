/**
 * The values of a Compose file, each with its place. Anchors and `<<` are resolved, variables are not. Scalars become the
 * text that Compose makes of them.
 */
import { isAlias, isMap, isNode, isScalar, isSeq } from 'yaml';
import { UserError } from '../../core/errors.ts';
import { yamlDocument } from '../loading/data-file.ts';

export interface Entry {
  /** `compose.yaml:12` */
  readonly place: string;
  /** The folder at which a relative path in it begins. */
  readonly folder: string;
  /** `!reset` or `!override` change how it is merged. */
  readonly tag?: string | undefined;
  readonly value: string | null | readonly Entry[] | Entries;
}

export type Entries = ReadonlyMap<string, Entry>;

/** Something that was not taken over, or not as it was written. With `missing`, the target will not run without it. */
export type Note = (at: Pick<Entry, 'place'>, text: string, kind?: 'missing') => void;

export const refusal = ({ place }: Pick<Entry, 'place'>, text: string): UserError => new UserError(`${place}: ${text}`);

export const isEntries = (value: Entry['value'] | undefined): value is Entries => value instanceof Map;
export const isList = (value: Entry['value'] | undefined): value is readonly Entry[] => Array.isArray(value);

export function entryOf(file: string, text: string, folder: string): Entry {
  const { document, lineAt } = yamlDocument(file, text);
  const anchored = new Map<string, Entry>();
  const placeOf = (node: unknown): string => `${file}:${lineAt(isNode(node) ? (node.range?.[0] ?? 0) : 0)}`;
  function read(node: unknown, place: string): Entry {
    if (isAlias(node)) return { folder, value: null, ...anchored.get(node.source), place };
    const entry = { place, folder, tag: isNode(node) ? node.tag : undefined, value: valueIn(node) };
    if (isNode(node) && node.anchor !== undefined) anchored.set(node.anchor, entry);
    return entry;
  }
  function valueIn(node: unknown): Entry['value'] {
    if (isSeq(node)) return node.items.map((item) => read(item, placeOf(item)));
    if (isScalar(node)) {
      const text = node.source ?? String(node.value);
      return node.value === null ? null : node.type === 'PLAIN' && node.tag !== STRING_TAG ? plainValue(text) : text;
    }
    if (!isMap(node)) return null;
    const fields = new Map<string, Entry>();
    for (const { key, value } of node.items) {
      const entry = read(value, placeOf(key));
      if (!isScalar(key)) throw refusal(entry, 'expected the name of a field: write text before the colon');
      if (typeof key.value !== 'symbol') fields.set(key.source ?? String(key.value), entry);
      else
        for (const [name, merged] of itemsOf(entry).flatMap((one) => [...entriesOf(one, '<<')])) {
          if (!fields.has(name)) fields.set(name, merged);
        }
    }
    return fields;
  }
  return read(document.contents, placeOf(document.contents));
}

const STRING_TAG = 'tag:yaml.org,2002:str';

/** Compose reads text without quotes as YAML 1.1 does, and prints it as Go does: `True`, `010`, `1.10` give `true`, `8`, `1.1`. */
function plainValue(text: string): string {
  if (/^(?:True|TRUE|False|FALSE)$/.test(text)) return text.toLowerCase();
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return `${text} 00:00:00 +0000 UTC`;
  const digits = /^[-+.\d]/.test(text) ? text.replaceAll('_', '') : '';
  const [, sign, whole] = /^([-+]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+|[1-9]\d*)$/i.exec(digits) ?? [];
  const integer = whole === undefined ? undefined : BigInt(whole.replace(/^0(?=\d)/, '0o'));
  if (integer !== undefined && integer < 2n ** 64n) return `${sign === '-' ? '-' : ''}${integer}`;
  const number = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i.test(digits) ? Number(digits) : Number.NaN;
  if (!Number.isFinite(number) || text === '-0') return text;
  const isShort = number === 0 || (Math.abs(number) >= 1e-4 && Math.abs(number) < 1e6);
  return isShort ? String(number) : number.toExponential().replace(/(?<=e.)\d$/, '0$&');
}

/** A single value stands for a list of one. */
export const itemsOf = (entry: Entry | undefined): readonly Entry[] =>
  entry === undefined || entry.value === null ? [] : isList(entry.value) ? entry.value : [entry];

export function entriesOf(entry: Entry | undefined, what: string): Entries {
  if (entry === undefined || entry.value === null) return new Map();
  if (isEntries(entry.value)) return entry.value;
  throw refusal(
    entry,
    `${what}: expected fields, but got ${isList(entry.value) ? 'a list' : 'text'}: write name: value`,
  );
}

/** Remembers which fields were read, so that all others can be listed. */
export class Fields {
  readonly #entries: Entries;
  readonly #taken = new Set<string>();
  readonly #inner = new Map<string, Fields>();
  /** The path for messages, such as `api.deploy`. */
  readonly path: string;

  constructor(entry: Entry | undefined, path: string) {
    this.#entries = entriesOf(entry, path);
    this.path = path;
  }

  /** Undefined also for null. */
  take(name: string): Entry | undefined {
    this.#taken.add(name);
    const entry = this.#entries.get(name);
    return entry?.value === null ? undefined : entry;
  }

  inner(name: string): Fields {
    return this.#inner.getOrInsertComputed(name, () => new Fields(this.take(name), `${this.path}.${name}`));
  }

  /** Extensions (`x-`) mean nothing to Compose either. */
  noteRest(note: Note): void {
    for (const [name, entry] of this.#entries) {
      if (this.#taken.has(name) || name.startsWith('x-')) continue;
      note(entry, `${this.path}.${name}: ${REASONS.get(name) ?? 'a target has no such field'}`);
    }
    for (const fields of this.#inner.values()) fields.noteRest(note);
  }
}

const REASONS: ReadonlyMap<string, string> = new Map([
  ['networks', 'all services reach each other, unless a fault cuts them off'],
  ['secrets', 'no files are mounted; use {{secret.NAME}} in environment or files'],
  ['configs', 'no files are mounted; use files'],
  ['resources', 'processor time and memory are not limited'],
]);
