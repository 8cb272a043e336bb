/** Turns the changes of one table, one pattern of keys or one kind of call into facts that two episodes can have in common. */
import type { IgnoreEntry } from '../../../histories/episodes.ts';
import { type Change, PARTS, type Part } from './copy.ts';
import { add, EXACT, type Leaves, NUMBER, type Reader, secondsOf, textOf } from './values.ts';

/** A place, such as a column, with the sorted values that it has in all rows. */
export interface Fact {
  readonly text: string;
  readonly values: readonly string[];
  /** The table, the pattern of the key, or the name of the call. */
  readonly of: string;
  readonly part?: Part | undefined;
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

const ORDER = ' (order)';
const THINGS = { table: 'rows', key: 'keys', call: 'calls' };

/**
 * A number in a changed row gives two facts: its new value, and its change. For a shared counter, only the change repeats.
 * The changes are all of one part and one database.
 */
export function factsOf(name: string, changes: readonly Change[], reader: Reader): readonly [string, Fact][] {
  const { kind = 'table', name: ownName = name, part, database = 0 } = changes[0] ?? {};
  const [things, root] = part === undefined ? [THINGS[kind], name] : [PARTS[part], `${name}.${part}`];
  if (part !== undefined && reader.ignores(root)) return [];
  const newOnes = `new ${things} of ${name}`;
  const [added, changed, deltas]: [Leaves, Leaves, Leaves] = [new Map(), new Map(), new Map()];
  const counts = { added: 0, removed: 0 };
  for (const { before, after } of changes) {
    if (before === undefined) reader.leavesOf(after, root, added);
    if (before === undefined || after === undefined) {
      counts[before === undefined ? 'added' : 'removed']++;
      continue;
    }
    const [old, now] = [reader.leavesOf(before, root), reader.leavesOf(after, root)];
    for (const path of new Set([...old.keys(), ...now.keys()])) {
      const [was, is] = [old.get(path) ?? [], now.get(path) ?? []];
      const order = path.includes('[]') && !path.endsWith(EXACT) ? newOrderOf(was, is) : undefined;
      if (order !== undefined && !reader.ignores(`${path}${ORDER}`)) add(changed, `${path}${ORDER}`, [order]);
      if (textOf(was) === textOf(is)) continue;
      add(changed, path, without(is, was));
      const delta = deltaOf(path, was, is);
      if (delta !== undefined) add(deltas, path, [delta]);
    }
  }
  const lifetime = `${root} (lifetime)`;
  if (!reader.ignores(lifetime))
    for (const change of changes) noteLifetime(change, lifetime, { added, changed, deltas });
  const common = {
    of: name,
    part,
    expires: changes.some((change) => change.expires),
    endsSoon: changes.every((change) => change.endsSoon),
    whole: { list: `${kind}s` as const, name: kind === 'call' ? ownName : name },
  };
  const facts: [string, Fact][] = [];
  const where = database === 0 ? '' : ` in database ${database}`;
  const note = (place: string, values: readonly string[], own: Pick<Fact, 'about' | 'path' | 'followsFrom'>): void => {
    const followsFrom = own.followsFrom && `${own.followsFrom}${where}`;
    facts.push([`${place}${where}`, { text: textOf(values) || 'removed', values, ...common, ...own, followsFrom }]);
  };
  if (counts.added > 0) note(newOnes, [`${counts.added}`], { about: 'added', path: root });
  if (counts.removed > 0) note(`removed ${things} of ${name}`, [`${counts.removed}`], { about: 'removed', path: root });
  for (const [path, values] of deltas) note(`change of ${path}`, values, { about: 'delta', path });
  for (const [path, values] of changed) {
    note(`${path} of changed ${things}`, values, { about: 'changed', path, followsFrom: `change of ${path}` });
  }
  for (const [path, values] of added) {
    note(`${path} of new ${things}`, values, { about: 'new', path, followsFrom: newOnes });
    // Such as numbers of invoices, which differ in each episode, but must also differ from each other.
    const isColumn =
      !path.includes('[]') && !path.endsWith(EXACT) && path !== lifetime && values.length === counts.added;
    if (!isColumn || new Set(values).size === values.length) continue;
    note(`duplicate ${path} among new ${things}`, ['yes'], { about: 'duplicate', path, followsFrom: newOnes });
  }
  return facts;
}

/**
 * The old positions of the elements that a list has kept, if these have moved. Where new elements stand does not count,
 * because two requests that append to two lists may do so in any order.
 */
function newOrderOf(was: readonly string[], is: readonly string[]): string | undefined {
  const positions = new Map(was.map((one, at) => [one, at + 1]));
  const kept = is.flatMap((one) => positions.get(one) ?? []);
  const areDistinct = positions.size === was.length && new Set(kept).size === kept.length;
  return areDistinct && `${kept}` !== `${kept.toSorted((a, b) => a - b)}` ? kept.join(' ') : undefined;
}

/** The end of a lifetime follows the clock. So it counts only whether there is one, and how far it moves. */
function noteLifetime(change: Change, path: string, to: Record<'added' | 'changed' | 'deltas', Leaves>): void {
  if (change.endsMs === undefined || change.after === undefined) return;
  const [was, is] = change.endsMs;
  const text = Number.isFinite(is) ? 'limited' : 'unlimited';
  if (change.before === undefined) add(to.added, path, [text]);
  else if (Number.isFinite(was) !== Number.isFinite(is)) add(to.changed, path, [text]);
  else {
    const moved = was === is ? undefined : minutesIn((is - was) / 1000);
    if (moved !== undefined) add(to.deltas, `${path}${EXACT}`, [moved]);
  }
}

const signed = (delta: number): string => `${delta > 0 ? '+' : ''}${delta}`;

/** A time moves by whole minutes, so that an extended deadline counts, and the duration of an episode does not. */
function minutesIn(seconds: number): string | undefined {
  const minutes = Math.round(seconds / 60);
  return Math.abs(minutes) > 0 ? `${signed(minutes)} min` : undefined;
}

function deltaOf(path: string, was: readonly string[], is: readonly string[]): string | undefined {
  if (path.endsWith(EXACT))
    return was.length === is.length ? minutesIn(sum(is.map(secondsOf)) - sum(was.map(secondsOf))) : undefined;
  if (![...was, ...is].every((one) => NUMBER.test(one))) return undefined;
  const delta = differenceOf(was, is);
  // The rounding hides the errors of the system's own floats, but keeps a small step, such as 0.00000001 of a coin.
  return signed(Number(Math.abs(delta) < 1e-3 ? delta.toPrecision(4) : delta.toFixed(6)));
}

/** It subtracts before it rounds, because a double cannot tell 2^60 + 1 from 2^60. */
function differenceOf(was: readonly string[], is: readonly string[]): number {
  const all = [...was, ...is];
  if (all.some((one) => one.includes('e'))) return sum(is.map(Number)) - sum(was.map(Number));
  const scale = all.reduce((most, one) => Math.max(most, one.split('.')[1]?.length ?? 0), 0);
  const unitsIn = (values: readonly string[]): bigint =>
    values.reduce((total, one) => {
      const [whole, fraction = ''] = one.split('.');
      return total + BigInt(`${whole}${fraction.padEnd(scale, '0')}`);
    }, 0n);
  return Number(`${unitsIn(is) - unitsIn(was)}e-${scale}`);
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
