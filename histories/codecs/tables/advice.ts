/**
 * Proposes the `--columns` for a table that lacks a role. The proposal is complete, so that one flag is enough. It rests
 * on parts of names and on contents, so it is only shown, and never applied.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { printable, shellWord } from '../../../harness/core/wording.ts';
import { malformed } from '../decoded.ts';
import { wordsOf } from '../doubts.ts';
import { isHarmlessColumn, isNameOf, kindOfColumn, type Role } from './columns.ts';
import type { Cell, Column, Roles, Table } from './table.ts';
import { isObservation, verbOf } from './words.ts';

const SAMPLE_ROWS = 1_000;

/** Throws if a column that every table needs, or one that the user named, is missing. A log shows its operations only in `paired`. */
export function requireColumns(table: Table, paired = table): Roles {
  const [of, { file, line, named, columns }] = [table.end(), table];
  const got = `got ${excerptOf(columns.map(({ name }) => name).join(', '))}`;
  for (const [role, name] of Object.entries(named))
    if (!(role in of)) throw malformed(file, line, `expected the column ${excerptOf(name)} of --columns, ${got}`);
  const times = of.event ? [] : of.duration ? ['start'] : ['start', 'end'];
  const missing = ['op', ...times].filter((role) => !(role in of));
  if (missing.length === 0 || (of.event && paired === table)) return of;
  const flag = columnsFlag(paired, paired.end(), Object.fromEntries(missing.map((role) => [role, undefined])));
  const ofLog = of.event || of.start || of.end ? '' : ', or with event=NAME if answers have their own lines';
  throw malformed(file, line, `expected a column for ${missing.join(', ')}, ${got}; name it with ${flag}${ofLog}`);
}

/** `needed` are the roles that the flag must have. Empty if there is nothing to propose. */
export function columnsFlag(table: Table, known: Roles, needed: { [R in Role]?: Column | undefined }): string {
  const found = { ...needed };
  const of = (role: Role): Column | undefined => found[role] ?? known[role];
  const offer = (role: Role, fits: (column: Column) => boolean): void => {
    const taken = [...Object.values(known), ...Object.values(table.paired ? { ...found, result: undefined } : found)];
    const free = table.columns.filter(
      (one) => !taken.includes(one) && !isHarmlessColumn(one.name) && !kindOfColumn(one.name),
    );
    const [only, second] = free.filter(fits);
    if (of(role) === undefined && only !== undefined && second === undefined) found[role] = only;
  };
  const rows = Array.from({ length: Math.min(table.length, SAMPLE_ROWS) }, (_, row) => row);
  offer('op', (column) => rows.some((row) => verbOf(column.at(row)) !== undefined));
  for (const role of [
    ...(Object.keys(needed) as Role[]).filter((one) => one === 'start' || one === 'end'),
    'client',
    'applied',
    'found',
    'from',
    'key',
  ] as const)
    offer(role, ({ name }) => wordsOf(name).some((word) => isNameOf(role, word)));
  const writes = rows.filter((row) => /write|put/.test(verbOf(of('op')?.at(row)) ?? ''));
  const reads = rows.filter((row) => isObservation(of('op')?.at(row)));
  const { sideOf } = table.paired ?? {};
  const answerIn = (column: Column | undefined, row: number): Cell => {
    if (!column || !sideOf || !table.columns.includes(column)) return column?.at(row);
    const answer = sideOf(column, row, 'answer');
    return answer === sideOf(column, row, 'call') ? undefined : answer;
  };
  const readsBack = (value: Column | undefined, result: Column | undefined): readonly number[] => {
    const written = new Set(writes.map((row) => value?.at(row)).filter(Boolean));
    return reads.filter((row) => written.has(answerIn(result, row)));
  };
  const isSent = (column: Column): boolean =>
    writes.some((row) => column.at(row)) && writes.every((row) => column.at(row) !== undefined);
  if (reads.length > 0 || 'value' in needed)
    offer(
      'value',
      (column) => isSent(column) && reads.every((row) => !(sideOf ? sideOf(column, row, 'call') : column.at(row))),
    );
  if (of('result') ?? of('key')) offer('value', (column) => readsBack(column, of('result') ?? column).length > 0);
  offer(
    'result',
    (column) => readsBack(of('value'), column).length > 0 && writes.every((row) => !answerIn(column, row)),
  );
  // The elements of a set are often called keys.
  if ('value' in needed && rows.some((row) => verbOf(of('op')?.at(row)) === 'contains')) found.value ??= known.key;
  // A value is read under the key under which it was written.
  offer('key', (column) => {
    const [value, result = value] = [of('value'), of('result')];
    const written = new Set(writes.map((row) => `${column.at(row)} ${value?.at(row)}`));
    const seen = readsBack(value, result);
    const isKept = seen.length > 0 && seen.every((row) => written.has(`${column.at(row)} ${answerIn(result, row)}`));
    return of('client') !== undefined && isSent(column) && isKept;
  });
  // The doubt about a single column offers the key itself.
  if (Object.keys(found).every((role) => role === 'key')) return '';
  const names = {
    ...table.named,
    ...Object.fromEntries(Object.entries(found).map(([role, one]) => [role, one?.name ?? 'NAME'])),
  };
  return printable(
    `--columns ${shellWord(
      Object.entries(names)
        .map((pair) => pair.join('='))
        .join(),
    )}`,
  );
}
