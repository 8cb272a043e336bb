/**
 * Turns the SQL of a rule into the query that is sent. What clients were told becomes tables, whose rows travel as
 * parameters, so no value is ever a part of the text.
 */
import type { ApiInput, SentRequest } from '../../../targets/api-definition.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { fill, placeholdersIn } from '../../placeholders/placeholders.ts';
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

export function ruleQuery(sql: string, shapes: readonly RequestShape[], requests: readonly SentRequest[]) {
  const names = tablesIn(sql);
  const tables = names.map((table, index) => {
    const [name, sent] = table.split('.');
    const shape = shapes.find((one) => one.name === name);
    if (shape === undefined) throw new Error(`the checks did not refuse the table ${table}`);
    const rows = requests.filter((one) => one.name === name && (sent !== undefined || one.outcome === 'ok'));
    return {
      definition: `${nameOf(table)} as (select * from jsonb_to_recordset($${index + 1}::jsonb) as t(${columnsOf(shape)}))`,
      value: storable(stringifyJson(rows.map(rowOf))),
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

/** Also before comments. */
const FINAL_SEMICOLON = /;(?=(?:\s|--[^\n']*(?:\n|$))*$)/;

/** No table of the user has such a name. */
const nameOf = (table: string): string => `"{{${table}}}"`;

function columnsOf(shape: RequestShape): string {
  return [
    ...Object.entries(COLUMNS),
    ...[...shape.inputs].map(([name, input]) => [name, typeOf(input)]),
    ...namedBy(shape).map((name) => [name, 'int']),
  ]
    .map(([name, type]) => `"${name}" ${type}`)
    .join(', ');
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
