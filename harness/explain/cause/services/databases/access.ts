/**
 * Estimates from the text of a statement which tables it uses, and which value belongs to which column. It knows no
 * views, triggers or functions. It only chooses what an explanation shows, and no verdict rests on it.
 */
import { statementsIn, TOKEN } from '../../../../environments/wire/sql-text.ts';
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

const NAME = String.raw`\s+(?:only\s+)?(?:\w+\.)?(\w+)`;
const READS = new RegExp(String.raw`\b(?:from|join|using)${NAME}\b(?!\s*\()`, 'g');
const COMPARED = /\b(\w+)\s*(?:=\s*any\s*\(|=|\bis\b|\bin\s*\()\s*\$(\d+)/g;
const INSERTED = /\binsert into [\w. ]+\(([^)]*)\)\s*values\s*(\(.*)/;

function sqlAccess({ sql = '', parameters, result }: Statement): Access {
  // Literals become parameters, so that no value looks like SQL.
  const values = [...parameters];
  const parameter = (value: string): string => `$${values.push(value)}`;
  const text = sql
    .replaceAll(TOKEN, (token, _tag, number: string | undefined) => {
      if (number !== undefined) return token;
      if (token.startsWith('"')) return token.replaceAll(/\W/g, '');
      return /^[-/]/.test(token) ? ' ' : parameter(token.replace(/^[eE]?'|'$/g, '').replaceAll("''", "'"));
    })
    .toLowerCase()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(?<![\w$.])(?:\d+(?:\.\d+)?|true|false)\b/g, parameter);
  const namesIn = (pattern: RegExp, part = text) => [...part.matchAll(pattern)].map(([, name = '']) => name);
  const cell = (name: string, number: string): Cell => [columnName(name), values[Number(number) - 1] ?? ''];
  const written = [...new Set(statementsIn(text)?.flatMap(({ writes }) => writes.map(({ name }) => name)))];
  const [, assignments = ''] = /\bset (.*?)(?: where | returning |$)/.exec(text) ?? [];
  return {
    tables: [...new Set([...written, ...namesIn(READS)])],
    written,
    cells: [
      ...[...text.matchAll(COMPARED)].map(([, name = '', number = '']) => cell(name, number)),
      ...insertedIn(text).map(([name, number]) => cell(name, number)),
      ...namesIn(/\bnot (?:\w+\.)?(\w+)\b(?! *[($])/g).map((name): Cell => [columnName(name), 'false']),
      ...(result?.returned ?? []).map(([name, value]): Cell => [columnName(name), value]),
      ...values.flatMap(wordCells),
    ],
    updated: namesIn(/(?:^|,) ?(\w+) ?=/g, assignments).map(columnName),
    tested: namesIn(/\b([a-z_]\w*)\b(?!\.)/g, /\b(?:where|group by) .*/.exec(text)?.[0] ?? '').map(columnName),
  };
}

/** The columns of an insert, each with the number of its parameter. */
function insertedIn(text: string): readonly (readonly [name: string, number: string])[] {
  const [, list, tuples = ''] = INSERTED.exec(text) ?? [];
  const names = list?.split(',') ?? [];
  const found: [string, string][] = [];
  let [depth, at] = [0, 0];
  for (const [token, number] of tuples.matchAll(/\$(\d+)|[(),]|\w+/g)) {
    if (number !== undefined) found.push([names[at]?.trim() ?? '', number]);
    else if (token === '(') at = depth++ === 0 ? 0 : at;
    else if (token === ')') depth--;
    else if (token === ',') at += Number(depth === 1);
    else if (depth === 0) break;
  }
  return found;
}

/** A value may be a document or a list, so its words count, too. */
const wordCells = (value: string): readonly Cell[] =>
  [...new Set([value, ...(value.match(/[\w@.-]+/g) ?? [])])].map((word) => ['', word]);

const REDIS_READS =
  /^(?:[HM]?GET|HMGET|HGETALL|GETRANGE|EXISTS|HEXISTS|P?TTL|TYPE|KEYS|HKEYS|HVALS|\w?SCAN|\w+LEN|[SZ]CARD|SM?ISMEMBER|SMEMBERS|LINDEX|[LXZ](?:REV)?RANGE\w*|ZM?SCORE|ZCOUNT|Z(?:REV)?RANK|WATCH|\w+_RO)$/;

function redisAccess({ verb, parameters, role }: Statement): Access {
  const isScript = /^(?:EVAL|FCALL)/.test(verb);
  const values = isScript ? parameters.slice(2) : parameters;
  const tables = values.slice(0, isScript ? Number(parameters[1]) : 1);
  const ids = tables.map((key): Cell => ['id', key.split(':').at(-1) ?? '']);
  const written = role !== 'work' || REDIS_READS.test(verb) ? [] : tables;
  return { tables, written, cells: [...ids, ...values.flatMap(wordCells)], updated: [], tested: [] };
}
