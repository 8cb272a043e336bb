/**
 * Finds the three statements of a typical race: a read, the write of a rival that it has missed, and the write that follows
 * from the read. It knows tables and some ids, but not rows, so the result is an estimate, and no verdict rests on it.
 */
import { columnName } from '../../../workloads/api/witness.ts';
import type { Access } from './databases/access.ts';
import type { Told } from './databases/timeline.ts';

export type Mark = 'stale read' | 'write that the read misses' | 'write after the stale read';

export type Used = Told & { readonly access: Access };

interface Candidate {
  readonly read: Used;
  readonly missed: Used;
  readonly own: Used | undefined;
}

/** `lists` has the statements of each racing request. `suspects` are texts that name the damaged tables and columns. */
export function staleReadIn(lists: readonly (readonly Used[])[], suspects: readonly string[]): ReadonlyMap<Used, Mark> {
  // A deadlock comes from the order of locks, and its statement shows the error.
  if (lists.flat().some(({ statement }) => statement.result?.text.startsWith('error 40P01'))) return new Map();
  const words = new Set(suspects.flatMap((text) => text.split(/[\s.,]+/)).map(columnName));
  const isSuspect = ({ access, statement }: Used): boolean =>
    statement.result?.kind === 'error' || access.written.some((table) => words.has(columnName(table)));
  const worth = ({ read, missed, own }: Candidate): number => {
    const signs: readonly (readonly [weight: number, holds: boolean])[] = [
      [4, own !== undefined],
      [3, own !== undefined && isSuspect(own)],
      [3, isSuspect(missed)],
      [2, own !== undefined && touches(own, read)],
      [2, missed.access.updated.some((column) => words.has(column) || read.access.tested.includes(column))],
      [2, mayChangeAnswer(missed, read)],
      [1, own !== undefined && missed.began.order < own.began.order],
    ];
    return signs.reduce((sum, [weight, holds]) => sum + weight * Number(holds), 0);
  };
  // An ORM loads the same object many times. The last time decides.
  const [best] = lists
    .flatMap((list) => lists.flatMap((rival) => (rival === list ? [] : candidatesOf(list, rival, isSuspect))))
    .map((one) => ({ ...one, worth: worth(one) }))
    .sort((a, b) => b.worth - a.worth || b.read.began.order - a.read.began.order);
  const marks = new Map<Used, Mark>();
  if (best !== undefined) marks.set(best.read, 'stale read').set(best.missed, 'write that the read misses');
  return best?.own === undefined ? marks : marks.set(best.own, 'write after the stale read');
}

const isWrite = ({ access }: Used): boolean => access.written.length > 0;
const endOf = ({ exchange }: Used): number => exchange.answer?.sent.order ?? Number.POSITIVE_INFINITY;

/** An update cannot change an empty answer, unless it sets a column that the query tests. */
function mayChangeAnswer({ access: { updated } }: Used, { access, statement }: Used): boolean {
  const isTested = (column: string): boolean => access.tested.includes(column);
  return statement.result?.kind === 'something' || updated.length === 0 || updated.some(isTested);
}

function candidatesOf(list: readonly Used[], rival: readonly Used[], isSuspect: (one: Used) => boolean): Candidate[] {
  const lastOrder = list[0]?.request?.answer?.sent.order ?? Number.POSITIVE_INFINITY;
  const commits = rival
    .filter((one) => isWrite(one) && one.statement.result?.kind === 'something' && one.began.order < lastOrder)
    .map((missed) => ({ missed, commit: commitOf(missed, rival) }));
  return list.flatMap((read, at) => {
    if (isWrite(read)) return [];
    const later = list.slice(at + 1).filter(isWrite);
    const own = later.find(isSuspect) ?? later.find((one) => touches(one, read)) ?? later[0];
    return commits
      .filter(({ missed, commit }) => commit !== undefined && endOf(read) < commit && touches(missed, read))
      .map(({ missed }) => ({ read, missed, own }));
  });
}

/** From when others see this write. Undefined if they never do. */
function commitOf(write: Used, list: readonly Used[]): number | undefined {
  const { transaction } = write.statement;
  if (transaction === undefined) return endOf(write);
  const end = list.find(({ statement }) => statement.transaction === transaction && statement.endsTransaction);
  // A read that has waited for the lock may be answered before the commit is.
  return end?.statement.verb === 'ROLLBACK' ? undefined : end?.began.order;
}

/** They share a table, and do not name different rows of it. */
function touches(write: Used, read: Used): boolean {
  const idsOf = ({ access }: Used) => access.cells.flatMap(([name, value]) => (name === 'id' ? [value] : []));
  const [written, asked] = [idsOf(write), read.access.tables.length === 1 ? idsOf(read) : []];
  return (
    write.access.written.some((table) => read.access.tables.includes(table)) &&
    (written.length === 0 || asked.length === 0 || written.some((id) => asked.includes(id)))
  );
}
