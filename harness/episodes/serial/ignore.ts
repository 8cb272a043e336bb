/**
 * Says which entries of `ignore` would allow a difference, and whether the target has one of them. It never decides that a
 * difference is harmless: a count of retries and a doubled bonus send the same statements.
 */
import type { IgnoreEntry } from '../../../histories/episodes.ts';
import type { Ignored } from '../../../targets/api-definition.ts';
import { type Fact, isOfNewRows, without } from './facts.ts';
import { EXACT, NUMBER, patternOf } from './values.ts';

/** A fact that differs, with its values in the race and in a serial order. */
export interface DifferingFact {
  readonly id: string;
  readonly fact: Fact;
  readonly raced: readonly string[];
  readonly serial: readonly string[];
}

export const isSameEntry = (a: IgnoreEntry, b: IgnoreEntry): boolean => a.list === b.list && a.name === b.name;

/** outcome.ts has applied the patterns under `fields` already. Only its own name leaves out the length of a list. */
export const hasEntry = (ignored: Ignored, { list, name }: IgnoreEntry): boolean =>
  (ignored[list] ?? []).some((own) => own === name || (list !== 'fields' && patternOf(own).test(name)));

export const withEntries = (ignored: Ignored, entries: readonly IgnoreEntry[]): Ignored =>
  entries.reduce((all, { list, name }) => Object.assign(all, { [list]: [...new Set([...(all[list] ?? []), name])] }), {
    ...ignored,
  });

/** One entry for each of these differences that the entries for the other ones do not allow. */
export function entriesFor<T extends { readonly allowedBy: readonly IgnoreEntry[] }>(
  differences: readonly T[],
): readonly (readonly [IgnoreEntry, T])[] {
  const chosen: (readonly [IgnoreEntry, T])[] = [];
  // One that needs its whole table has no other entry, so it comes before those in the columns of that table.
  for (const difference of differences.toSorted((a, b) => a.allowedBy.length - b.allowedBy.length)) {
    const [narrowest] = difference.allowedBy;
    if (narrowest === undefined) throw new RangeError('no entry of ignore allows a difference');
    const isAllowed = chosen.some(([entry]) => difference.allowedBy.some((one) => isSameEntry(one, entry)));
    if (!isAllowed) chosen.push([narrowest, difference]);
  }
  return chosen;
}

export const fieldName = (path: string): string => path.replace(EXACT, '').replaceAll('[]', '');

/** The narrowest comes first. `all` are the facts in which the race differs from the same order. */
export function entriesAllowing(one: DifferingFact, all: readonly DifferingFact[]): readonly IgnoreEntry[] {
  const { of, part, path, whole } = one.fact;
  const isNew = isOfNewRows(one.fact);
  const related = all.filter(({ fact }) => fact.of === of && fact.part === part && isOfNewRows(fact) === isNew);
  const count = related.find(({ fact }) => fact.about === (isNew ? 'added' : 'removed'));
  const extra = (Number(count?.raced[0] ?? 0) - Number(count?.serial[0] ?? 0)) * (isNew ? 1 : -1);
  const isMissing = extra < 0 && (one === count || without(one.raced, one.serial).length === 0);
  // The check of a target would take `posts.body.title` for a misspelt answer to `post`.
  const field = fieldName(path).replace(/^([\w-]+\.body)\..*/s, '$1');
  const isField = field !== of && (extra === 0 || !isNew);
  return [
    ...(isMissing && whole.list !== 'calls' ? [{ list: 'missing', name: of } as const] : []),
    ...(isNew && extra > 0 && whole.list === 'tables' ? marksOfExtraRows(related, extra) : []),
    ...(isField ? [{ list: 'fields', name: field } as const] : []),
    whole,
  ];
}

/** The values that all extra rows have, if the other rows are those of the serial order. */
function marksOfExtraRows(differing: readonly DifferingFact[], extra: number): readonly IgnoreEntry[] {
  const columns = differing.filter(({ fact }) => fact.about === 'new');
  if (columns.some(({ raced, serial }) => without(serial, raced).length > 0)) return [];
  const marks = columns.flatMap(({ fact: { path }, raced, serial }) => {
    const values = without(raced, serial);
    const [value = ''] = values;
    const isShared = values.length === extra && values.every((other) => other === value);
    if (!isShared || fieldName(path) !== path || value.includes('{{')) return [];
    const isText = value.startsWith('"');
    // A value that the usual rows lack allows the least. A text is easier to judge than a number or null.
    const rank = 3 * Number(serial.includes(value)) + (isText ? 0 : NUMBER.test(value) ? 1 : 2);
    return [{ name: `${path}=${isText ? JSON.parse(value) : value}`, rank }];
  });
  return marks.sort((a, b) => a.rank - b.rank).map(({ name }) => ({ list: 'extraRows', name }));
}

/** Such as `tables: ["notes"]`, which is both YAML and JavaScript. */
export const listsOf = (ignored: Ignored, quote = ''): readonly string[] =>
  Object.entries(ignored).flatMap(([list, names]: [string, Ignored['tables']]) =>
    names === undefined ? [] : `${quote}${list}${quote}: [${names.map((name) => JSON.stringify(name)).join(', ')}]`,
  );

/** The whole field, in the language of this target file. */
export function ignoreLines(ignored: Ignored, file: string): readonly string[] {
  if (/\.ya?ml$/i.test(file)) return ['ignore:', ...listsOf(ignored).map((list) => `  ${list}`)];
  const quote = /\.json$/i.test(file) ? '"' : '';
  const lists = listsOf(ignored, quote).map((list, at, { length }) => `  ${list}${at < length - 1 ? ',' : ''}`);
  return [`${quote}ignore${quote}: {`, ...lists, '},'];
}
