/**
 * Turns the SQL of a rule into the query that is sent. What clients were told becomes tables, whose rows travel as
 * parameters, so no value is ever a part of the text.
 */

import type { RecordedCall } from '../../../histories/outside-calls.ts';
import type { ApiInput, SentRequest } from '../../../targets/api-definition.ts';
import { at } from '../../../targets/exchange.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { fill, placeholdersIn } from '../../placeholders/placeholders.ts';
import { MAIL } from '../../placeholders/stand-ins.ts';
import { namedBy, type RequestShape } from './shapes.ts';

/** The columns that each table of requests has beside its inputs and the numbers of the requests that it uses. */
export const COLUMNS = {
  request: 'int',
  outcome: 'text',
  status: 'int',
  body: 'jsonb',
  sent_ms: 'float8',
  answered_ms: 'float8',
} as const;

/** The column with the number of all rows. */
export const TOTAL = 'rows in total';
export const MAX_ROWS = 20;

/** `pay` and `pay.sent`. `{{1}}` is an array of PostgreSQL. */
export const tablesIn = (sql: string): readonly string[] =>
  [...new Set(placeholdersIn(sql))].filter((name) => /^[a-z]/i.test(name));

/** All calls to stand-ins, by their name. A name without calls has an empty list. */
export type CallsByName = { readonly [name: string]: readonly RecordedCall[] };

const OF_CALLS = {
  call: 'int',
  host: 'text',
  node: 'text',
  outcome: 'text',
  fault: 'text',
  status: 'int',
  at_ms: 'float8',
};
const OF_LINKS = { query: 'jsonb', links: 'jsonb', link: 'text', token: 'text' };
const OF_HTTP = { method: 'text', path: 'text', params: 'jsonb', headers: 'jsonb', body: 'jsonb', answer: 'jsonb' };
const OF_MAIL = {
  sender: 'text',
  recipient: 'text',
  recipients: 'jsonb',
  subject: 'text',
  text: 'text',
  html: 'text',
  code: 'text',
};

/** The columns of a table of calls, with their types. */
export const columnsOfCalls = (name: string) => ({ ...OF_CALLS, ...(name === MAIL ? OF_MAIL : OF_HTTP), ...OF_LINKS });

export function ruleQuery(
  sql: string,
  shapes: readonly RequestShape[],
  requests: readonly SentRequest[],
  calls: CallsByName = {},
) {
  const names = tablesIn(sql);
  const tables = names.map((table, index) => {
    const [name = '', sent] = table.split('.');
    const shape = shapes.find((one) => one.name === name);
    const isRow = (one: SentRequest | RecordedCall) =>
      one.name === name && (sent !== undefined || one.outcome === 'ok');
    const rows = shape ? requests.filter(isRow).map(rowOf) : calls[name]?.filter(isRow).map(callRowFor(sql, name));
    if (rows === undefined) throw new Error(`the checks did not refuse the table ${table}`);
    const columns = (shape ? columnsOf(shape) : Object.entries(columnsOfCalls(name))).map(
      ([column, type]) => `"${column}" ${type}`,
    );
    return {
      definition: `${nameOf(table)} as (select * from jsonb_to_recordset($${index + 1}::jsonb) as t(${columns.join(', ')}))`,
      value: storable(stringifyJson(rows)),
    };
  });
  const own = fill(sql, (name) => (names.includes(name) ? nameOf(name) : `{{${name}}}`)).replace(FINAL_SEMICOLON, '');
  const head = tables.length === 0 ? '' : `with ${tables.map(({ definition }) => definition).join(', ')} `;
  return {
    // The line break ends a comment in the last line.
    query: `${head}select *, count(*) over () as "${TOTAL}" from (${own}\n) as rule limit ${MAX_ROWS}`,
    values: tables.map(({ value }) => value),
  };
}

/** `select *`, or a row as one value. */
const READS_ALL = /(?<!\(\s*)\*|json\w*\s*\(|::\s*(?:text|varchar)|\b(?:cast|format|concat|array_agg)\s*\(/i;

/** Headers and HTML are large, and each check sends all rows, so only the columns that the query can read get values. */
function callRowFor(sql: string, name: string): (call: RecordedCall) => Json {
  const words = new Set(sql.toLowerCase().match(/\w+/g));
  const columns = Object.keys(columnsOfCalls(name)).filter((column) => words.has(column) || READS_ALL.test(sql));
  return (call) =>
    Object.fromEntries(columns.map((column) => [column, at(call, column === 'at_ms' ? 'atMs' : column)]));
}

/** Also before comments. */
const FINAL_SEMICOLON = /;(?=(?:\s|--[^\n']*(?:\n|$))*$)/;

/** No table of the user has such a name. */
const nameOf = (table: string): string => `"{{${table}}}"`;

function columnsOf(shape: RequestShape): readonly (readonly string[])[] {
  return [
    ...Object.entries(COLUMNS),
    ...[...shape.inputs].map(([name, input]) => [name, typeOf(input)]),
    ...namedBy(shape).map((name) => [name, 'int']),
  ];
}

function typeOf(input: ApiInput): string {
  if (typeof input === 'string') return input === 'pool' || input === 'uuid' ? 'text' : 'bigint';
  const types = new Set(input.filter((value) => value !== null).map((value) => typeof value));
  const [type = 'string'] = types;
  return types.size > 1 ? 'jsonb' : (SQL_TYPES[type] ?? 'jsonb');
}

const SQL_TYPES: { readonly [type: string]: string } = { string: 'text', number: 'numeric', boolean: 'boolean' };

function rowOf({ request, outcome, status, body, sentMs, answeredMs, inputs, earlier }: SentRequest): Json {
  const used = Object.fromEntries(Object.entries(earlier).map(([name, one]) => [name, one.request]));
  return { ...inputs, ...used, request, outcome, status, body, sent_ms: sentMs, answered_ms: answeredMs };
}

/** PostgreSQL refuses the character 0 and halves of surrogate pairs, which JSON writes as these escapes. */
const storable = (json: string): string =>
  json.replaceAll(/\\(?:\\|u0000|ud[89a-f][\da-f]{2})/g, (found) => (found === '\\\\' ? found : '\\ufffd'));
