/**
 * Finds the values that a violation is about in the operations, and recognizes them in the bodies of messages. It knows
 * no protocol: a value must stand in a body as it is, and beside its key if it has one.
 */
import { valueText } from '../../../checkers/models/texts.ts';
import { type Json, type JsonObject, objectOf } from '../../core/json.ts';
import type { Attempt } from '../attempts.ts';
import { listOf } from '../stored-verdicts.ts';
import type { Field } from './content.ts';

/** An element of a set, a value of a key, or a key with any value. */
export interface Mark {
  readonly key?: Json | undefined;
  readonly value?: Json | undefined;
}

export interface Write extends Mark {
  readonly attempt: Attempt;
}

interface Access {
  readonly key: Json | undefined;
  readonly written?: Json | undefined;
  readonly found?: readonly Json[] | undefined;
}

function accessesOf({ f, input, output, steps }: Attempt): readonly Access[] {
  const { key } = input;
  if (steps !== undefined)
    return steps.map(([does, key, value]) => (does === 'r' ? { key, found: listed(value) } : { key, written: value }));
  if (f === 'cas') return [output?.applied === false ? { key } : { key, written: input.to, found: listed(input.from) }];
  if (f === 'read') return [{ key, found: listed(output?.elements ?? (key === undefined ? null : output?.value)) }];
  // Polls and commits name several logs.
  const logs = [...Object.keys(objectOf(input.offsets)), ...listOf(input.keys)];
  if (logs.length > 0) return logs.map((key) => ({ key }));
  return [{ key, written: input.element ?? input.msg ?? input.value }];
}

const listed = (value: Json | undefined): readonly Json[] =>
  Array.isArray(value) ? value : value == null ? [] : [value];

export const writesOf = (attempt: Attempt): readonly Write[] =>
  accessesOf(attempt).flatMap(({ key, written }) => (written === undefined ? [] : [{ attempt, key, value: written }]));

export interface Subject {
  /** Empty if the workload has no keys. */
  readonly keys: readonly Json[];
  /** Those of the witness, and those whose values its reads have found. */
  readonly writes: readonly Write[];
}

const MAX_KEYS = 2;
const MAX_WRITES = 3;

/** `witness` begins with the wrong answer. `named` is the text of the key, if the finding has one. */
export function subjectOf(witness: readonly Attempt[], all: readonly Attempt[], named: string | undefined): Subject {
  const keys = keysOf(witness, named);
  const writes = (keys.length === 0 ? [undefined] : keys).flatMap((key) => {
    const on = (attempt: Attempt): readonly Access[] => accessesOf(attempt).filter((one) => one.key === key);
    const writesOn = (attempt: Attempt): readonly Write[] => writesOf(attempt).filter((one) => one.key === key);
    const reads = witness.flatMap((attempt) => on(attempt).flatMap(({ found }) => (found ? [{ attempt, found }] : [])));
    const own = witness.flatMap(writesOn);
    const sources = reads.flatMap(({ attempt, found }) => {
      // Of a list, the first value that another read does not have in this place.
      const differing = found.find((value, at) => reads.some((other) => other.found[at] !== value));
      const value = key === undefined ? undefined : (differing ?? found.at(-1));
      if (value === undefined || own.some((one) => one.value === value && one.attempt !== attempt)) return [];
      const earlier = all.filter((one) => one.fromNs < attempt.toNs && one.id !== attempt.id).flatMap(writesOn);
      const same = earlier.filter((one) => one.value === value);
      return same.findLast((one) => one.attempt.outcome !== 'fail') ?? same.at(-1) ?? [];
    });
    return [...own, ...sources];
  });
  const isFirst = (one: Write, at: number): boolean =>
    writes.findIndex(({ key, value }) => key === one.key && value === one.value) === at;
  return { keys, writes: writes.filter(isFirst).slice(0, MAX_WRITES) };
}

/** The keys on which the operations conflict or disagree. */
function keysOf(witness: readonly Attempt[], named: string | undefined): readonly Json[] {
  const accesses = witness.flatMap((attempt) => accessesOf(attempt).map((access) => ({ ...access, attempt })));
  const all = [...new Set(accesses.flatMap(({ key }) => key ?? []))];
  const own = all.filter((key) => valueText(key) === named || key === named);
  if (own.length > 0) return own;
  const disputed = all.filter((key) => {
    const on = accesses.filter((one) => one.key === key);
    const isShared = on.some(({ attempt }) => attempt !== on[0]?.attempt);
    return isShared && on.some(({ written, found }) => written !== undefined || `${found}` !== `${on[0]?.found}`);
  });
  const hasWrites = accesses.some(({ written }) => written !== undefined);
  return (disputed.length > 0 ? disputed : all).slice(0, hasWrites ? MAX_KEYS : 1);
}

/** `element 5`, `value 2 of key 9` */
export const markText = ({ key, value }: Mark): string =>
  key === undefined ? `element ${valueText(value)}` : `value ${valueText(value)} of key ${valueText(key)}`;

/** The usual names of numbers that are no values of clients, although they are as small. */
const COUNTER =
  /term|index|idx|.id$|reply|^seq|clock|time|^ts$|version|ballot|round|epoch|commit$|^code$|^(?:ttl|hops?|count|from)$/i;
const KEY = /key|^k$|topic|partition/i;
/** A longer list is no pair of a key and its value, and no step of a transaction. */
const MAX_TUPLE = 4;

type Entry = readonly [name: string, value: Json | undefined];

/** The items of a list have its name. */
function entriesOf([name, value]: Entry): readonly Entry[] {
  if (typeof value !== 'object' || value === null) return [];
  return Array.isArray(value) ? value.map((item: Json) => [name, item]) : Object.entries(value);
}

const isSame = (a: Json | undefined, b: Json | undefined): boolean => typeof a !== 'object' && `${a}` === `${b}`;

/** Also as a part of a text: the key 9 is in `log-9`. */
const isKey = (text: Json | undefined, key: Json): boolean =>
  isSame(text, key) || (typeof text === 'string' && text.match(/\d+/g)?.includes(`${key}`) === true);

function hasValue(entry: Entry, mark: Mark): boolean {
  const [name, value] = entry;
  // A set is often a map from its elements.
  if (mark.key === undefined && name === `${mark.value}`) return true;
  if (isSame(value, mark.value)) return !COUNTER.test(name) && !KEY.test(name);
  return entriesOf(entry).some((inner) => hasValue(inner, mark));
}

function hasMark(entry: Entry, mark: Mark): boolean {
  const { key } = mark;
  if (key === undefined) return hasValue(entry, mark);
  const [name, value] = entry;
  const isAmong = (some: readonly Entry[]): boolean =>
    mark.value === undefined || some.some((one) => hasValue(one, mark));
  if (isSame(name, key) && isAmong([entry])) return true;
  const inner = entriesOf(entry);
  if (Array.isArray(value)) {
    // `[key, value]` or `["w", key, value]`. A read in a transaction is no news of the key.
    const at = typeof value[0] === 'string' && /^\D+$/.test(value[0]) ? 1 : 0;
    // A number with the name of a node is a ballot or a timestamp.
    const isPair =
      value.length > at + 1 && value.length <= MAX_TUPLE && value[0] !== 'r' && !/^n\d+$/.test(`${value[1]}`);
    if (isPair && isSame(value[at], key) && isAmong(inner.slice(at + 1, at + 2))) return true;
    if (KEY.test(name) && mark.value === undefined && value.some((one: Json) => isSame(one, key))) return true;
  } else if (inner.some(([field, one]) => KEY.test(field) && isKey(one, key)) && isAmong(inner)) return true;
  return inner.some((one) => (typeof one[1] === 'object' || !Array.isArray(value) ? hasMark(one, mark) : false));
}

export const shows = (body: JsonObject, mark: Mark): boolean => hasMark(['', body], mark);

/** Whether the value and its key are anywhere in the body, under any name or within a text. */
export function mentions(body: JsonObject, { key, value }: Mark): boolean {
  const texts = valuesIn(['', body]);
  return [key, value].every((one) => one === undefined || texts.some((text) => isKey(text, one)));
}

const valuesIn = (entry: Entry): readonly string[] =>
  typeof entry[1] === 'object' ? entriesOf(entry).flatMap((one) => [one[0], ...valuesIn(one)]) : [`${entry[1]}`];

/** For a field of an excerpt. */
export function isMarked({ path, value }: Field, marks: readonly Mark[]): boolean {
  const entry: Entry = [path.at(-1) ?? '', value as Json];
  return marks.some(
    (mark) =>
      (mark.value !== undefined && hasValue(entry, mark)) ||
      (mark.key !== undefined && (path.includes(`${mark.key}`) || (KEY.test(entry[0]) && isKey(entry[1], mark.key)))),
  );
}

/** For a choice among fields, in which the gap of a list of objects would count as one. */
export function withoutGaps(value: Json | undefined): Json | undefined {
  if (typeof value !== 'object' || value === null) return value;
  if (!Array.isArray(value))
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withoutGaps(one)]));
  const hasObjects = value.some((one) => typeof one === 'object' && one !== null && !Array.isArray(one));
  return hasObjects ? value.filter((one) => one !== GAP).map((one) => withoutGaps(one) ?? null) : value;
}

const KEPT_ITEMS = 2;
const GAP = '…';

/** The body, in which long lists and maps have only the items with the marks, or else their last ones. */
export const excerptOf = (body: JsonObject, marks: readonly Mark[]): JsonObject => objectOf(cut(['', body], marks));

function cut(entry: Entry, marks: readonly Mark[]): Json {
  const [, value = null] = entry;
  if (typeof value !== 'object' || value === null) return value;
  const inner = entriesOf(entry);
  const isCollection = Array.isArray(value) || inner.every(([name]) => /^\d+$/.test(name));
  const isFlat = inner.every(([, one]) => typeof one !== 'object' || one === null);
  const kept = new Set(isCollection && inner.length > (isFlat ? MAX_TUPLE : 1) ? bestOf(inner, marks) : inner);
  if (Array.isArray(value))
    return inner.flatMap((one, at) => {
      if (kept.has(one)) return [cut(one, marks)];
      return at === 0 || kept.has(inner[at - 1] ?? one) ? [GAP] : [];
    });
  const fields = [...kept].map((one) => [one[0], cut(one, marks)]);
  return Object.fromEntries(kept.size < inner.length ? [...fields, ['and', GAP]] : fields);
}

/** A value with its key counts most, then a key, then a value alone. */
function bestOf(entries: readonly Entry[], marks: readonly Mark[]): readonly Entry[] {
  const tests = [
    (entry: Entry, mark: Mark) => mark.value !== undefined && hasMark(entry, mark),
    hasMark,
    (entry: Entry, mark: Mark) => mark.value !== undefined && hasValue(entry, mark),
  ];
  for (const test of tests) {
    const found = entries.filter((entry) => marks.some((mark) => test(entry, mark)));
    if (found.length > 0) return found.slice(test === hasMark ? -1 : -KEPT_ITEMS);
  }
  return entries.slice(-KEPT_ITEMS);
}
