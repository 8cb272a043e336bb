/** Puts the statements of PostgreSQL and their results into one short line each. */

import { HIDDEN, namesPassword } from '../../../../core/passwords.ts';
import { count } from '../../../../core/wording.ts';
import { errorFields, Fields, type Frame } from '../../../../environments/wire/postgres-frames.ts';
import { TOKEN } from '../../../../environments/wire/sql-tokens.ts';
import { shortened } from '../protocols.ts';
import type { ShownCell, WireResult } from './conversation.ts';
import { isNumber, VOID, valueText } from './postgres-values.ts';

export interface Parameter {
  readonly value: string | null;
  readonly type: number | undefined;
}

export interface Column {
  readonly name: string;
  readonly type: number;
  readonly isBinary: boolean;
}

const MAX = {
  statement: 200,
  compact: 320,
  cutStatement: 150,
  parameters: 120,
  value: 40,
  rows: 3,
  result: 180,
} as const;

const FEW_COLUMNS = 6;

/** Query builders list all columns. */
const COLUMNS = /\b(select|returning) ((?:[\w".]+, ){2})(?:[\w".]+, ){2,}[\w".]+(?= from\b|$)/gi;

/** Which value is the password is not known then, so all are hidden. Reading such a column does not count. */
const hasPassword = (sql: string): boolean => namesPassword(sql.replaceAll(/\b(?:select|returning)\s[\w"., ]+/gi, ''));

export function statementText(sql: string, parameters: readonly Parameter[]): string {
  const isSecret = hasPassword(sql);
  const values = parameters.map((parameter) => (isSecret ? HIDDEN : literalOf(parameter)));
  const written = (inserted: readonly string[]): string =>
    sql
      .replaceAll(TOKEN, (token, _tag, number: string | undefined) => {
        if (number !== undefined) return inserted[Number(number) - 1] ?? token;
        if (/^[-/]/.test(token)) return ' ';
        return isSecret && !token.startsWith('"') ? HIDDEN : token;
      })
      .replaceAll(/\s+/g, ' ')
      .replace(/[ ;]{1,9}$/, '')
      .trim();
  const whole = written(values);
  const short = whole.length <= MAX.statement / 2 ? whole : whole.replaceAll(COLUMNS, '$1 $2…');
  const compact = short.length <= MAX.statement ? short : compacted(short);
  if (compact.length <= MAX.compact || values.length === 0) return shortened(compact, MAX.compact);
  const paired = pairedInsert(written([]), values);
  if (paired !== undefined) return paired;
  const list = values.map((value, at) => `$${at + 1} = ${value}`).join(', ');
  return `${shortened(written([]), MAX.cutStatement)} with ${shortened(list, MAX.parameters)}`;
}

/** An insert of one row, with each value beside its column, and without those that are null. */
function pairedInsert(sql: string, values: readonly string[]): string | undefined {
  const [, start, list, tuple, rest = ''] =
    /^(insert into \S+) ?\(([^()]*)\) values ?\(([^()]*)\)(?!,)(.*)$/i.exec(sql) ?? [];
  const [names, items] = [list, tuple].map((text) => text?.split(',').map((item) => item.trim()));
  if (names === undefined || names.length !== items?.length) return undefined;
  const pairs = items
    .map((item, at) => `${names[at]} = ${/^\$\d+$/.test(item) ? values[Number(item.slice(1)) - 1] : item}`)
    .filter((pair) => !/ = (?:null|default)$/i.test(pair));
  const own = [...pairs, ...(pairs.length < items.length ? ['…'] : [])]
    .join(', ')
    .replaceAll(/(^|, )"(\w+)" =/g, '$1$2 =');
  return `${start} (${shortened(own, MAX.statement)})${shortened(rest, MAX.parameters / 2)}`;
}

/** What an ORM writes, without the quotes of names, lists of columns, and conditions of joins. The WHERE matters most. */
function compacted(sql: string): string {
  const plain = sql
    .replaceAll(/'[^']*'|"(\w+)"/g, (token, name: string | undefined) => name ?? token)
    .replaceAll(/\b(select(?: distinct)?) (?:[\w.]+(?: as \w+)?, )+[\w.]+(?: as \w+)?(?= from\b)/gi, '$1 …')
    .replaceAll(
      / (?:left |inner )?join ([\w.]+)(?: as)?(?: \w+)? on .*?(?= (?:left |inner )?join | where |$)/gi,
      ' join $1 …',
    );
  const where = plain.search(/ where /i);
  const isCut = plain.length > MAX.compact && /^select/i.test(plain) && where >= 0;
  if (!isCut) return plain;
  const head = shortened(plain.slice(0, where), MAX.compact / 3);
  return `${head}${shortened(plain.slice(where), MAX.compact - head.length - 1)}`;
}

function literalOf({ value, type }: Parameter): string {
  if (value === null) return 'null';
  const text = shortened(value, MAX.value);
  return isNumber(type) ? text : `'${text.replaceAll("'", "''")}'`;
}

export function columnsOf(description: Frame): readonly Column[] {
  const fields = new Fields(description);
  return fields.list(() => {
    const [name, , type] = [fields.text(), fields.bytes(6), fields.int32(), fields.bytes(6)];
    return { name, type, isBinary: fields.int16() === 1 };
  });
}

interface Asked {
  readonly sql: string;
  readonly verb: string;
  /** Those that the server has described earlier. */
  readonly columns: readonly Column[];
}

const CHANGES: { readonly [tag: string]: string } = {
  INSERT: 'inserted',
  UPDATE: 'updated',
  DELETE: 'deleted',
  MERGE: 'merged',
  COPY: 'copied',
  MOVE: 'skipped',
};

/** `frames` are all that the server has sent for a statement. A simple query may have several results. */
export function resultOf(frames: readonly Frame[], asked: Asked): Omit<WireResult, 'start' | 'end'> {
  let { columns } = asked;
  let rows: (readonly (string | null)[])[] = [];
  let kind: WireResult['kind'] = 'nothing';
  const [parts, values]: [string[], string[]] = [[], []];
  const returned: [string, string][] = [];
  let wide: WireResult['wide'];
  for (const frame of frames) {
    if (frame.type === 'T') columns = columnsOf(frame);
    if (frame.type === 'D') rows.push(rowOf(frame, columns, asked));
    if (frame.type === 'E' || frame.type === 'N') parts.push(complaintText(frame, asked));
    if (frame.type === 'E') kind = 'error';
    if (frame.type !== 'C' && frame.type !== 's') continue;
    // A portal that is suspended has more rows, and no tag yet.
    const words = frame.type === 's' ? ['SELECT', String(rows.length)] : new Fields(frame).text().split(' ');
    const [tag = '', size] = [words[0], Number(words.at(-1))];
    const isVoid = columns.length > 0 && columns.every(({ type }) => type === VOID);
    if (tag === 'COMMIT') parts.push('committed');
    else if (tag === 'ROLLBACK' && /\brollback\s+to\b/i.test(asked.sql)) parts.push('rolled back to the savepoint');
    else if (tag === 'ROLLBACK') parts.push(`rolled back${asked.verb === 'COMMIT' ? ', because it had failed' : ''}`);
    else if (!isVoid && (size >= 0 || rows.length > 0)) {
      const amount = size >= 0 ? size : rows.length;
      const head = `${amount === 0 ? 'no rows' : count(amount, 'rows')} ${CHANGES[tag] ?? ''}`.trim();
      const cells = rows.slice(0, MAX.rows + 1).map((row) => cellsIn(row, columns));
      parts.push(rows.length === 0 ? head : `${head}: ${rowsText(cells)}`);
      if (columns.length > FEW_COLUMNS) wide = { head, rows: cells };
      if (amount > 0) kind = 'something';
    }
    for (const row of rows) for (const value of row) if (value !== null) values.push(value);
    if (asked.verb !== 'SELECT')
      for (const row of rows)
        for (const [at, value] of row.entries()) returned.push([columns[at]?.name ?? '', value ?? '']);
    rows = [];
  }
  // An error is the last part, and must not be cut off.
  const last = kind === 'error' ? parts.splice(-1) : [];
  const isCut = last.length === 0 && parts.length === 1 && parts.join().length > MAX.result;
  const text = [shortened(parts.join('; '), MAX.result), ...last].filter((part) => part !== '').join('; ');
  return { text, kind, values, returned, ...(isCut && { wide }) };
}

function rowOf(frame: Frame, columns: readonly Column[], { sql }: Asked): readonly (string | null)[] {
  const fields = new Fields(frame);
  return fields
    .list(() => fields.value())
    .map((bytes, at) => {
      const { name = sql, isBinary = false, type } = columns[at] ?? {};
      return bytes && (namesPassword(name) ? HIDDEN : valueText(bytes, isBinary, type));
    });
}

const cellsIn = (row: readonly (string | null)[], columns: readonly Column[]): readonly ShownCell[] =>
  row.map((value, at) => [
    columns[at]?.name ?? String(at + 1),
    value === null ? 'null' : shortened(value, MAX.value) || "''",
  ]);

function rowsText(rows: readonly (readonly ShownCell[])[], end = ''): string {
  const shown = rows.slice(0, MAX.rows).map((row) => `(${row.map((cell) => cell.join('=')).join(', ')}${end})`);
  return [...shown, ...(rows.length > MAX.rows ? ['…'] : [])].join(' ');
}

/** Rows with only the columns of the highest rank. A column of rank 0 is shown only if few have a higher one. */
export function narrowText(
  { head, rows }: NonNullable<WireResult['wide']>,
  rankOf: (column: string) => number,
): string {
  const ranked = (rows[0] ?? []).map(([name], at) => ({ at, rank: rankOf(name) })).sort((a, b) => b.rank - a.rank);
  const places = new Set(
    ranked.filter(({ rank }, place) => place < (rank > 0 ? FEW_COLUMNS : FEW_COLUMNS / 2)).map(({ at }) => at),
  );
  const narrow = rows.map((row) => row.filter((_, at) => places.has(at)));
  return shortened(`${head}: ${rowsText(narrow, ', …')}`, MAX.compact);
}

/** A message may quote a value of the statement. */
function complaintText(frame: Frame, { sql }: Asked): string {
  const fields = errorFields(frame);
  const name = frame.type === 'E' ? `error ${fields.get('C')}` : (fields.get('V') ?? 'notice').toLowerCase();
  return shortened(hasPassword(sql) ? name : `${name}: ${fields.get('M')}`, MAX.result);
}
