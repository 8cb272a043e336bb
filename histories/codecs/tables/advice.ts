/**
 * Proposes the `--columns` for a table that lacks a role or a header. The proposal is a guess, so it is only shown, and
 * never applied.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { printable, shellWord } from '../../../harness/core/wording.ts';
import { malformed } from '../decoded.ts';
import { wordsOf } from '../doubts.ts';
import { isHarmlessColumn, isNameOf, kindOfColumn, type Role } from './columns.ts';
import type { Column, Roles, Table } from './table.ts';
import { isObservation, sideNamed, verbOf } from './words.ts';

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

/** For a text in no known format. A line such as `1 call write 5` shows its columns, unless it has more cells. */
export function columnsAdvice(text: string): string {
  const rows = text.split('\n', 100).map((line) => line.trim().split(/[\s,;|]+/));
  const roles = (rows[0] ?? []).map((cell) => (sideNamed(cell) === 'call' ? 'event' : verbOf(cell) ? 'op' : 'client'));
  if (!roles.includes('op'))
    return 'if it has a row for each operation, name its columns, as in --columns op=NAME,value=NAME,start=NAME,end=NAME';
  const keys = rows.flatMap((row) => (sideNamed(row[roles.indexOf('event')]) === 'call' && row[3]) || []);
  const hasKeys =
    rows.some((row) => row.length === 5) &&
    rows.every((row) => !row.some(isObservation) || keys.includes(row[3] ?? ''));
  const ofLog = [...roles.slice(0, 3), ...(hasKeys ? ['key'] : []), 'value'];
  if (new Set(roles.slice(0, 3)).size === 3 && rows.every((row) => row.length <= ofLog.length))
    return `if these are its columns, use --columns ${ofLog}`;
  const usual = roles.includes('event') ? 'time, event' : 'start, end';
  return `if it has no header, list its columns in their order with --columns NAME,NAME,... (client, op, key, value, result, ${usual})`;
}

/** `needed` are the roles that the flag must have. Empty if there is nothing to propose. */
export function columnsFlag(table: Table, known: Roles, needed: { [R in Role]?: Column | undefined }): string {
  const found = { ...needed };
  const of = (role: Role): Column | undefined => found[role] ?? known[role];
  const offer = (role: Role, fits: (column: Column) => boolean): void => {
    const taken = [...Object.values(known), ...Object.values(found)];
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
  const isSent = (column: Column): boolean =>
    writes.some((row) => column.at(row)) && writes.every((row) => column.at(row) !== undefined);
  if (reads.length > 0 || 'value' in needed) offer('value', (one) => isSent(one) && !reads.some((row) => one.at(row)));
  // The elements of a set are often called keys.
  if ('value' in needed && rows.some((row) => verbOf(of('op')?.at(row)) === 'contains')) found.value ??= known.key;
  // The doubt about a single column offers the key itself.
  if (!('key' in needed) && Object.keys(found).every((role) => role === 'key')) return '';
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
