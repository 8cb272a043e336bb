/** Turns the changes of one table, one pattern of keys or one kind of call into facts that two episodes can have in common. */
import type { IgnoreEntry } from '../../../histories/episodes.ts';
import type { Change } from './changes.ts';
import { add, EXACT, type Leaves, NUMBER, type Reader, secondsOf, textOf } from './values.ts';

/** A place, such as a column, with the sorted values that it has in all rows. */
export interface Fact {
  readonly text: string;
  readonly values: readonly string[];
  /** The table, the pattern of the key, or the name of the call. */
  readonly of: string;
  /** With the column or the field, if it is about one. */
  readonly path: string;
  /** `added` and `removed` count rows. `new` and `duplicate` are about the values of added rows, the others about changed rows. */
  readonly about: 'added' | 'removed' | 'new' | 'duplicate' | 'changed' | 'delta';
  /** It is in a key with a lifetime. */
  readonly expires: boolean;
  readonly endsSoon: boolean;
  /** It leaves out all of its table, its keys or its calls. */
  readonly whole: IgnoreEntry;
  /** If that fact differs, this one does as well, and tells nothing new. */
  readonly followsFrom?: string | undefined;
}

export const isOfNewRows = ({ about }: Fact): boolean => about === 'added' || about === 'new' || about === 'duplicate';

const THINGS = { table: 'rows', key: 'keys', call: 'calls' };

/** A number in a changed row gives two facts: its new value, and its change. For a shared counter, only the change repeats. */
export function factsOf(name: string, changes: readonly Change[], reader: Reader): readonly [string, Fact][] {
  const { kind = 'table', name: ownName = name } = changes[0] ?? {};
  const things = THINGS[kind];
  const newOnes = `new ${things} of ${name}`;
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
      const delta = deltaOf(path, was, is);
      if (delta !== undefined) add(deltas, path, [delta]);
    }
  }
  const common = {
    of: name,
    expires: changes.some((change) => change.expires),
    endsSoon: changes.every((change) => change.endsSoon),
    whole: { list: `${kind}s` as const, name: kind === 'key' ? name : ownName },
  };
  const facts: [string, Fact][] = [];
  const note = (place: string, values: readonly string[], own: Pick<Fact, 'about' | 'path' | 'followsFrom'>): void => {
    facts.push([place, { text: textOf(values) || 'removed', values, ...common, ...own }]);
  };
  if (counts.added > 0) note(newOnes, [`${counts.added}`], { about: 'added', path: name });
  if (counts.removed > 0) note(`removed ${things} of ${name}`, [`${counts.removed}`], { about: 'removed', path: name });
  for (const [path, values] of deltas) note(`change of ${path}`, values, { about: 'delta', path });
  for (const [path, values] of changed) {
    note(`${path} of changed ${things}`, values, { about: 'changed', path, followsFrom: `change of ${path}` });
  }
  for (const [path, values] of added) {
    note(`${path} of new ${things}`, values, { about: 'new', path, followsFrom: newOnes });
    // Such as numbers of invoices, which differ in each episode, but must also differ from each other.
    const isColumn = !path.includes('[]') && !path.endsWith(EXACT) && values.length === counts.added;
    if (!isColumn || new Set(values).size === values.length) continue;
    note(`duplicate ${path} among new ${things}`, ['yes'], { about: 'duplicate', path, followsFrom: newOnes });
  }
  return facts;
}

/** A time moves by whole minutes, so that an extended deadline counts, and the duration of an episode does not. */
function deltaOf(path: string, was: readonly string[], is: readonly string[]): string | undefined {
  const signed = (delta: number): string => `${delta > 0 ? '+' : ''}${delta}`;
  if (path.endsWith(EXACT)) {
    const minutes = Math.round((sum(is.map(secondsOf)) - sum(was.map(secondsOf))) / 60);
    return was.length === is.length && Math.abs(minutes) > 0 ? `${signed(minutes)} min` : undefined;
  }
  if (![...was, ...is].every((one) => NUMBER.test(one))) return undefined;
  return signed(Number((sum(is.map(Number)) - sum(was.map(Number))).toFixed(6)));
}

const sum = (values: readonly number[]): number => values.reduce((total, one) => total + one, 0);

export function without(values: readonly string[], others: readonly string[]): readonly string[] {
  const left = new Map<string, number>();
  for (const one of others) left.set(one, (left.get(one) ?? 0) + 1);
  return values.filter((one) => {
    left.set(one, (left.get(one) ?? 0) - 1);
    return (left.get(one) ?? 0) < 0;
  });
}
