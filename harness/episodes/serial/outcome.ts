/**
 * Turns the answers and the changes of an episode into facts that do not depend on its objects, so that two episodes can
 * be compared. A fact is a place, such as a column, with the sorted values that it has in all rows. It also decides what
 * is never compared.
 */
import type { EpisodeStep } from '../../../histories/episodes.ts';
import type { Ignored, SentRequest } from '../../../targets/api-definition.ts';
import { isObject, type Json, type JsonObject } from '../../core/json.ts';
import type { RequestShape } from '../../workloads/api/shapes.ts';
import type { Change } from './changes.ts';

export interface Answer {
  /** The name of its request. */
  readonly name: string;
  /** `unknown` is an error of the server. */
  readonly outcome: SentRequest['outcome'];
  readonly status: number | undefined;
  /** Its method is no GET. */
  readonly mayWrite: boolean;
  /** The target file leaves out its status, and thus all of it. */
  readonly isIgnored: boolean;
  /** By their paths, such as `body.total`. */
  readonly fields: ReadonlyMap<string, string>;
}

export interface Fact {
  readonly text: string;
  /** The table, or the pattern of the key. */
  readonly of: string;
  /** With the column or the field, if it is about one. */
  readonly path: string;
  /** It is in a cache or counts attempts, so it may be missing, and a refused request may have written it. */
  readonly isLoose: boolean;
  /** If that fact differs, this one does as well, and tells nothing new. */
  readonly followsFrom?: string | undefined;
}

export interface Outcome {
  /** By the place of the request in its group. */
  readonly answers: ReadonlyMap<number, Answer>;
  readonly facts: ReadonlyMap<string, Fact>;
  /** Of a race: the places of the requests that wrote, and then read after a write of another request. */
  readonly lateReaders?: ReadonlySet<number>;
}

const WRITE = /^(?:insert|update|delete|merge|del|hset|hdel|hincrby|incr(?:by)?|[lr]push|lrem|[sz]add|[sz]rem)\s/i;
const READ = /^(?:select|m?get|hm?get|hgetall|lrange|llen|smembers|[sz]card|zrange)\s/i;

/** A statement that is not recognized makes no late reader, so its answer is compared. */
export function lateReadersIn(order: readonly EpisodeStep[]): ReadonlySet<number> {
  const [writers, overtaken, readers] = [new Set<number>(), new Set<number>(), new Set<number>()];
  for (const { request, statement } of order) {
    if (READ.test(statement) && overtaken.has(request)) readers.add(request);
    if (!WRITE.test(statement)) continue;
    for (const writer of writers) if (writer !== request) overtaken.add(writer);
    writers.add(request);
  }
  return readers;
}

type Drawn = { readonly name: string; readonly inputs: JsonObject };

/** These match the words of a name, as in `lock version` for `lockVersion`. */
const NAMES = {
  /** They record how requests went, which a harmless race changes. */
  records:
    /\baudits?\b|\b(?:\w*logs?(?<!catalogs?|blogs?|dialogs?|backlogs?)|history|histories|sessions?|metrics?|locks?|traces?)$|^(?:logs?|sess|sessions?|metrics?|\w*locks?(?<!blocks?|clocks?))\b(?= :)/,
  loose:
    /\b(?:cached?|caches|memo|rate|ratelimit|limits?|throttle|attempts?|requests?|usage|hits|counters?|count|seq|sequences?|next)\b/,
  cache: /\b(?:cached?|caches|memo)\b/,
  /** Their values count writes, tries or hits. */
  fields:
    /\b(?:version|revision|rev|etag|seq|sequence|attempts?|retries|tries|cached?|miss|misses)$|^cached?\b|\b(?:updated|modified|touched|retry)\b|^last (?:seen|used|access|active|login|request)/,
  times:
    /\b(?:at|on|time|timestamp|ts|date|ms|millis|seconds|duration|elapsed|took|latency|ttl|expires|expiry|age)$|^expires\b/,
};

const TIME = '{{time}}';
const TIME_IN_TEXT =
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d)?(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?|\b(?:1[5-9]|2[01])\d{8}(?:\d{3}){0,3}(?:\.\d+)?\b/g;
/** Two of them are equal if they were signed in the same second. */
const JWT = /\beyJ[\w-]+\.[\w-]+\.[\w-]*/g;
/** In the name of a key or a field. */
const ID = /\{\{[^{}]*\}\}|(?<![\w-])(?=[\w-]*[\dA-Z])[\w-]{20,}|(?<![a-zA-Z])[a-zA-Z]*\d[a-zA-Z\d]*/g;
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/;
/** An answer with such a value says where it came from. */
const CACHE_STATE = /^"(?:cached?|hit|miss)"$/i;

export const tellsOfCache = (text: string): boolean => CACHE_STATE.test(text);

const wordsOf = (name: string): string =>
  (name.replaceAll(/(\p{Ll})(\p{Lu})/gu, '$1 $2').match(/\p{L}+|:/gu) ?? [])
    .join(' ')
    .replace(/(?: :)+$/, '')
    .toLowerCase();

/** The names under `ignore.tables` that fit none of these tables. */
export const unknownTables = ({ tables = [] }: Ignored, known: readonly string[]): readonly string[] =>
  tables.filter((name) => !patternsOf(name).some((pattern) => known.some((table) => pattern.test(table))));

const patternsOf = (name: string): readonly RegExp[] => [name, `*.${name}`].map(patternOf);

const patternOf = (glob: string): RegExp =>
  new RegExp(`^${glob.replaceAll(/[\\^$.+?()[\]{}|]/g, '\\$&').replaceAll('*', '.*')}$`, 's');

/** The values of a row or an answer by their paths. The elements of a list have one path. */
type Leaves = Map<string, string[]>;

function add(leaves: Leaves, path: string, values: readonly string[]): void {
  const known = leaves.get(path) ?? [];
  leaves.set(path, known);
  for (const value of values) known.push(value);
}

const textOf = (values: readonly string[]): string => values.toSorted().join(', ');

export class Outcomes {
  /** The tables and keys that have changed, and were left out for their names. */
  readonly records = new Set<string>();
  readonly #shapes: readonly RequestShape[];
  readonly #fields: readonly string[];
  readonly #ignored: { readonly [kind in Change['kind'] | 'field']: readonly RegExp[] };

  constructor(shapes: readonly RequestShape[], { tables = [], keys = [], fields = [] }: Ignored) {
    this.#shapes = shapes;
    this.#fields = fields;
    this.#ignored = {
      table: tables.flatMap(patternsOf),
      key: keys.map(patternOf),
      field: fields.flatMap(patternsOf),
    };
  }

  /** `all` are the requests of the episode, also those that made its objects. */
  of(all: readonly Drawn[], sent: ReadonlyMap<number, SentRequest>, changes: readonly Change[]): Outcome {
    const reader = new Reader(this.#freshInputs(all), this.#ignored.field);
    const answers = [...sent].map(([place, { name, outcome, status, body }]): [number, Answer] => {
      const leaves = [...reader.leavesOf(body ?? null, `${name}.body`)];
      const fields = new Map(leaves.map(([path, values]) => [path.slice(name.length + 1), textOf(values)]));
      const mayWrite = !this.#shapes.find((one) => one.name === name)?.definition.request.startsWith('GET');
      return [place, { name, outcome, status, mayWrite, fields, isIgnored: this.#fields.includes(`${name}.status`) }];
    });
    const things = new Map<string, Change[]>();
    for (const change of changes) {
      if (this.#ignored[change.kind].some((pattern) => pattern.test(change.name))) continue;
      // It may have expired.
      if (change.expires && change.after === undefined) continue;
      const name = change.kind === 'key' ? reader.nameOf(change.name) : change.name;
      if (NAMES.records.test(wordsOf(name))) this.records.add(name);
      else things.set(name, [...(things.get(name) ?? []), change]);
    }
    const facts = [...things].flatMap(([name, own]) => factsOf(name, own, reader));
    return { answers: new Map(answers), facts: new Map(facts) };
  }

  /** A placeholder for each value that is new in each episode. */
  #freshInputs(all: readonly Drawn[]): ReadonlyMap<string, string> {
    const placeholders = new Map<string, string>();
    const times = new Map<string, number>();
    for (const { name: f, inputs } of all) {
      for (const [name, kind] of this.#shapes.find((one) => one.name === f)?.inputs ?? []) {
        const input = String(inputs[name]);
        if ((kind !== 'pool' && kind !== 'unique' && kind !== 'uuid') || placeholders.has(input)) continue;
        const time = (times.get(name) ?? 0) + 1;
        times.set(name, time);
        placeholders.set(input, `{{${name}${time === 1 ? '' : ` ${time}`}}}`);
      }
    }
    return placeholders;
  }
}

class Reader {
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

  leavesOf(value: Json | undefined, path: string, leaves: Leaves = new Map()): Leaves {
    const words = wordsOf(path.slice(path.lastIndexOf('.') + 1));
    const isField = path.includes('.');
    if (value === undefined || (isField && NAMES.fields.test(words))) return leaves;
    if (this.#ignored.some((pattern) => pattern.test(path.replaceAll('[]', '')))) return leaves;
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
      const isNumber = NUMBER.test(text);
      const isTime = isNumber && isField && NAMES.times.test(words);
      const isPlain = isNumber || typeof content !== 'string' || /^\{\{[^{}]*\}\}$/.test(text);
      add(leaves, path, [isTime ? TIME : isPlain ? text : JSON.stringify(text)]);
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

/** Redis, and some columns, have JSON as text. */
function structureIn(text: string): Json | undefined {
  try {
    return /^[[{]/.test(text) ? (JSON.parse(text) as Json) : undefined;
  } catch {
    return undefined;
  }
}

/** A number in a changed row gives two facts: its new value, and its change. For a shared counter, only the change repeats. */
function factsOf(name: string, changes: readonly Change[], reader: Reader): readonly [string, Fact][] {
  const things = changes[0]?.kind === 'key' ? 'keys' : 'rows';
  const newOnes = `new ${things} of ${name}`;
  const isCache = NAMES.cache.test(wordsOf(name));
  const [added, changed, deltas]: [Leaves, Leaves, Leaves] = [new Map(), new Map(), new Map()];
  const counts = { added: 0, removed: 0 };
  for (const { before, after } of changes) {
    if (before === undefined) reader.leavesOf(after, name, added);
    if (before === undefined || after === undefined) {
      counts[before === undefined ? 'added' : 'removed']++;
      continue;
    }
    const [old, now] = [reader.leavesOf(before, name), reader.leavesOf(after, name)];
    for (const path of new Set([...old.keys(), ...now.keys()])) {
      const [was, is] = [old.get(path) ?? [], now.get(path) ?? []];
      if (textOf(was) === textOf(is)) continue;
      add(changed, path, without(is, was));
      if (![...was, ...is].every((one) => NUMBER.test(one))) continue;
      const delta = Number((sum(is) - sum(was)).toFixed(6));
      add(deltas, path, [`${delta > 0 ? '+' : ''}${delta}`]);
    }
  }
  const expires = changes.some((change) => change.expires);
  const fact = (place: string, values: readonly string[], path = name, followsFrom?: string): [string, Fact] => {
    const text = textOf(isCache ? [...new Set(values)] : values) || 'removed';
    return [place, { text, of: name, path, followsFrom, isLoose: expires || NAMES.loose.test(wordsOf(path)) }];
  };
  // Such as numbers of invoices, which differ in each episode, but must also differ from each other.
  const repeated = [...added].filter(
    ([path, values]) => !path.includes('[]') && values.length === counts.added && new Set(values).size < values.length,
  );
  return [
    ...(isCache || counts.added === 0 ? [] : [fact(newOnes, [String(counts.added)])]),
    ...(isCache || counts.removed === 0 ? [] : [fact(`removed ${things} of ${name}`, [String(counts.removed)])]),
    ...[...deltas].map(([path, values]) => fact(`change of ${path}`, values, path)),
    ...[...changed].map(([path, values]) => fact(`${path} of changed ${things}`, values, path, `change of ${path}`)),
    ...[...added].map(([path, values]) => fact(`${path} of new ${things}`, values, path, newOnes)),
    ...(isCache ? [] : repeated.map(([path]) => fact(`duplicate ${path} among new ${things}`, ['yes'], path, newOnes))),
  ];
}

const sum = (values: readonly string[]): number => values.reduce((total, one) => total + Number(one), 0);

function without(values: readonly string[], others: readonly string[]): readonly string[] {
  const left = new Map<string, number>();
  for (const one of others) left.set(one, (left.get(one) ?? 0) + 1);
  return values.filter((one) => {
    left.set(one, (left.get(one) ?? 0) - 1);
    return (left.get(one) ?? 0) < 0;
  });
}
