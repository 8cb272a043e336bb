/**
 * Estimates from the analysis of a statement which tables it uses, and which value belongs to which column. It knows no
 * views, triggers or functions. It only chooses what an explanation shows, and no verdict rests on it.
 */
import { redisCommand } from '../../../../environments/wire/redis-commands.ts';
import { comparedIn, insertedIn } from '../../../../environments/wire/sql-rows.ts';
import { statementsIn } from '../../../../environments/wire/sql-text.ts';
import { splitAt, type Token } from '../../../../environments/wire/sql-tokens.ts';
import { type Cell, columnName } from '../../../../workloads/api/witness.ts';
import type { Statement } from '../exchange.ts';

export interface Access {
  /** For Redis: the keys. */
  readonly tables: readonly string[];
  readonly written: readonly string[];
  /** Its parameters and literals, and what a write has returned. The name is empty if the column is not known. */
  readonly cells: readonly Cell[];
  /** The columns that an update sets. */
  readonly updated: readonly string[];
  /** The names after the first WHERE or GROUP BY. */
  readonly tested: readonly string[];
}

export const accessOf = (statement: Statement): Access =>
  statement.system === 'redis' ? redisAccess(statement) : sqlAccess(statement);

function sqlAccess({ sql = '', parameters, result }: Statement): Access {
  const texts = statementsIn(sql) ?? [];
  const tokens = texts.flatMap((text) => text.tokens);
  const valuesOf = ({ text, value, parameter }: Token): readonly string[] => {
    if (parameter !== undefined) return [parameters[parameter] ?? ''];
    return value !== undefined ? [value] : text === 'true' || text === 'false' ? [text] : [];
  };
  const columnsOf = (some: readonly Token[]) => some.flatMap(({ name }) => (name ? columnName(name.name) : []));
  const after = (...words: readonly string[]): readonly Token[] => {
    const at = tokens.findIndex(({ text }) => words.includes(text));
    return at < 0 ? [] : tokens.slice(at + 1);
  };
  const written = [...new Set(texts.flatMap(({ writes }) => writes.map(({ name }) => name)))];
  const [assignments = []] = splitAt(after('set'), 'where', 'returning');
  return {
    tables: [...new Set([...written, ...texts.flatMap(({ sources }) => sources)])],
    written,
    cells: [
      ...[...comparedIn(tokens), ...texts.flatMap((text) => insertedIn(text.tokens).flat())].flatMap(
        ([name, expression]) => expression.flatMap(valuesOf).map((value): Cell => [columnName(name), value]),
      ),
      ...(result?.returned ?? []).map(([name, value]): Cell => [columnName(name), value]),
      ...[...new Set([...parameters, ...tokens.flatMap(valuesOf)])].flatMap(wordCells),
    ],
    updated: splitAt(assignments, ',').flatMap((one) => columnsOf(one.slice(0, 1))),
    tested: columnsOf(after('where', 'group')),
  };
}

/** A value may be a document or a list, so its words count, too. */
const wordCells = (value: string): readonly Cell[] =>
  [...new Set([value, ...(value.match(/[\w@.-]+/g) ?? [])])].map((word) => ['', word]);

function redisAccess({ verb, parameters, role }: Statement): Access {
  const { isScript, keys: tables, onlyReads, isWithoutData } = redisCommand([verb, ...parameters]);
  const values = isScript ? parameters.slice(2) : parameters;
  const ids = tables.map((key): Cell => ['id', key.split(':').at(-1) ?? '']);
  const written = role !== 'work' || onlyReads || isWithoutData ? [] : tables;
  return { tables, written, cells: [...ids, ...values.flatMap(wordCells)], updated: [], tested: [] };
}
