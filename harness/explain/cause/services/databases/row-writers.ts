/** Finds the statements that have written the row of a broken rule, by the values in them and in what they returned. */
import { msToNs } from '../../../../core/time.ts';
import { type Cell, isDistinct, mayBeId } from '../../../../workloads/api/witness.ts';
import type { Access } from './access.ts';
import type { Told } from './timeline.ts';

export interface BrokenRule {
  /** The values of its first row. */
  readonly row: readonly Cell[];
  /** When it was found. */
  readonly atNs: number;
}

/** The answer to the query of a rule reaches the harness within this time, unless the network has a fault. */
const ANSWER_NS = msToNs(2_000);

/** The query with which the harness has found the row. A rule that is a function may have made the row itself. */
export const ruleQueryIn = (all: readonly Told[], { row, atNs }: BrokenRule): Told | undefined =>
  all.findLast(
    ({ exchange, statement: { result }, began }) =>
      exchange.from === 'harness' &&
      began.timeNs <= atNs &&
      began.timeNs > atNs - ANSWER_NS &&
      row.some(([, value]) => result?.values.includes(value)),
  );

interface Match {
  readonly column: string;
  readonly value: string;
  /** The column of the statement that has this value. */
  readonly name: string;
  readonly table: string;
  readonly isOnlyColumn: boolean;
}

/** The ways in which a value of a row can be one of a statement, the most reliable first. A count of 2 is not the id 2. */
const MATCHES: readonly ((match: Match) => boolean)[] = [
  ({ value }) => isDistinct(value),
  ({ column, name, table }) =>
    name === `${column}id` ||
    (name === column && column.endsWith('id')) ||
    (name === 'id' && column !== '' && table.replaceAll('_', '').startsWith(column.replace(/id$/, ''))),
  ({ column, name }) => name === column && name !== '',
  ({ column, name, isOnlyColumn }) =>
    name.endsWith('id') && ((isOnlyColumn && mayBeId(column)) || column.endsWith('id')),
  ({ isOnlyColumn, value }) => isOnlyColumn && !/^\d+$/.test(value),
];

/** How drivers and ORMs send these. */
const TRUTHS = new Map([
  ['true', ['true', 't', '1']],
  ['false', ['false', 'f', '0']],
]);

type Write = Told & { readonly access: Access };

/**
 * In the order of `writes`: those with the values of the row, and the updates of the same rows in columns that the rule
 * tests. For `where not active group by coupon`, one statement sets the coupon, and a later one clears `active`.
 */
export function writersOf(writes: readonly Write[], row: readonly Cell[], rule: Access | undefined): readonly Write[] {
  const inTables = writes.filter(({ access }) => access.written.some((table) => rule?.tables.includes(table)));
  const own = withValues(inTables, row);
  if (rule === undefined || own.length === 0) return withValues(writes, row);
  const ids = new Set(own.flatMap((one) => rowIdOf(one) ?? []));
  const updates = inTables.filter(
    (one) => ids.has(rowIdOf(one) ?? '') && one.access.updated.some((column) => rule.tested.includes(column)),
  );
  // Many orders may have the coupon, and only those count that have got the state which the rule asks for.
  const asked = new Set(
    rule.cells.flatMap(([name, value]) => (TRUTHS.get(value) ?? [value]).map((one) => `${name},${one}`)),
  );
  const entered = updates.filter(({ access }) =>
    access.cells.some((cell) => access.updated.includes(cell[0]) && asked.has(String(cell))),
  );
  const counted = new Set(entered.map(rowIdOf));
  const chosen = new Set([...own, ...updates].filter((one) => counted.size === 0 || counted.has(rowIdOf(one))));
  return writes.filter((one) => chosen.has(one));
}

/** Undefined if the table has no column `id`, or if the statement does not name it. */
export function rowIdOf({ access: { written, cells } }: Write): string | undefined {
  const id = cells.find(([name]) => name === 'id');
  return id && `${written[0]} ${id[1]}`;
}

/** Those that have the most values of the row. */
function withValues(writes: readonly Write[], row: readonly Cell[]): readonly Write[] {
  const isOnlyColumn = row.length === 1;
  for (const fits of MATCHES) {
    const counts = writes.map(({ access: { cells, written } }) => {
      const has = ([column, value]: Cell): boolean =>
        cells.some(
          ([name, own]) => own === value && fits({ column, value, name, table: written[0] ?? '', isOnlyColumn }),
        );
      return row.filter(has).length;
    });
    const most = counts.reduce((a, b) => Math.max(a, b), 0);
    if (most > 0) return writes.filter((_, at) => counts[at] === most);
  }
  return [];
}
