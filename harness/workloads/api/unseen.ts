/**
 * Finds what a rule has read although it never existed: a table that never had a row, or a field that no answer has.
 * Such a rule holds whatever the system does. It changes no verdict, because a table of errors is rightly empty.
 */
import type { Inspector, Question, SentRequest } from '../../../targets/api-definition.ts';
import { at } from '../../../targets/exchange.ts';
import type { Json } from '../../core/json.ts';
import { evaluate, type NamedRule, type Scene } from './evaluation.ts';
import { ruleQuery, tablesIn } from './rule-query.ts';

type Query = Extract<Question, { kind: 'sql' }>;

interface Field {
  /** The names of the requests in whose answers the rule has looked. */
  readonly names: readonly string[];
  readonly path: readonly string[];
}

interface Reads {
  readonly queries: readonly Query[];
  readonly fields: readonly Field[];
}

/** A function may build a query for each request. */
const MAX_QUERIES = 10;
const MAX_FIELDS = 5;

/** Returns clauses such as `the table audits, which never had a row`. */
export async function unseenBy(rule: NamedRule, scene: Scene): Promise<readonly string[]> {
  const { queries, fields } =
    typeof rule.never === 'string' ? readsOfQuery(rule, rule.never, scene) : await readsOfFunction(rule, scene);
  const tables: string[] = [];
  for (const query of queries.slice(0, MAX_QUERIES)) tables.push(...(await emptyTables(query, scene.inspector)));
  const isAnswered = ({ names, path }: Field): boolean =>
    scene.requests.some(({ name, body }) => names.includes(name) && at(body, ...path) !== undefined);
  const lacking = fields.filter((field) => !isAnswered(field)).slice(0, MAX_FIELDS);
  return [
    ...new Set([
      ...tables.map((table) => `the table ${table}, which never had a row`),
      ...lacking.map(({ names, path }) => `the field ${path.join('.')}, which no answer to ${names.join(' or ')} has`),
    ]),
  ];
}

/** `body->>'id'`, `s.body->'order'->>'state'` */
const BODY_FIELD = /(?:\b(\w+)\.)?\bbody((?:\s*->>?\s*'[^']*')+)/gi;

function readsOfQuery({ database }: NamedRule, sql: string, { shapes }: Scene): Reads {
  const fields = [...sql.matchAll(BODY_FIELD)].flatMap(([, alias, steps = '']) => {
    // Another alias is a table of the user, which may have a column `body` too.
    const aliased = [...sql.matchAll(/(\{\{[^{}]*\}\})\s+(?:as\s+)?(\w+)/gi)].filter((found) => found[2] === alias);
    const tables = tablesIn(alias === undefined ? sql : aliased.map(([, table]) => table).join());
    const names = [...new Set(tables.flatMap((table) => table.split('.', 1)))];
    const path = [...steps.matchAll(/'([^']*)'/g)].map(([, step = '']) => step);
    return names.length === 0 ? [] : [{ names, path }];
  });
  return { queries: [{ kind: 'sql', database, ...ruleQuery(sql, shapes, []) }], fields };
}

/** Calls the function once more, and notes its queries and the fields that it reads of answers. */
async function readsOfFunction(rule: NamedRule, { shapes, requests, inspector }: Scene): Promise<Reads> {
  const queries = new Map<string, Query>();
  const fields = new Map<string, Field>();
  const watched = (request: SentRequest): SentRequest => {
    const { name, body } = request;
    if (typeof body !== 'object' || body === null || Array.isArray(body)) return request;
    const get = (target: typeof body, field: string | symbol): unknown => {
      // `await` and JSON.stringify ask for these.
      if (typeof field === 'string' && !(field in target) && field !== 'then' && field !== 'toJSON')
        fields.set(`${name}.${field}`, { names: [name], path: [field] });
      return Reflect.get(target, field);
    };
    return { ...request, body: new Proxy(body, { get }) };
  };
  const ask = (question: Question) => {
    if (question.kind === 'sql') queries.set(question.query, question);
    return inspector.ask(question);
  };
  await evaluate(rule, { shapes, requests: requests.map(watched), inspector: { ask, close: () => undefined } });
  return { queries: [...queries.values()], fields: [...fields.values()] };
}

/**
 * Deleted rows, such as those of an outbox, leave pages until a vacuum, and their inserts stay counted after it. A
 * partition counts as its whole table.
 */
const EMPTY_TABLES = `
  with tables as (
    select distinct coalesce(pg_partition_root(c.oid), c.oid::regclass) as root
    from jsonb_to_recordset($1::jsonb) as t(schema text, name text)
    join pg_namespace n on n.nspname = t.schema
    join pg_class c on c.relnamespace = n.oid and c.relname = t.name and c.relkind = 'r'
    where t.schema <> 'pg_catalog')
  select root::text as name from tables
  where not exists (
    select from (select root as relid union select relid from pg_partition_tree(root)) as parts
    where pg_relation_size(relid) > 0 or pg_stat_get_tuples_inserted(relid) > 0)
  order by 1`;

/** The plan of the query names its tables, also those behind views. */
async function emptyTables(question: Query, inspector: Inspector): Promise<readonly string[]> {
  const plan = await inspector.ask({
    ...question,
    query: `explain (verbose, costs off, format json) ${question.query}`,
  });
  const tables = 'value' in plan ? relationsIn(plan.value) : [];
  if (tables.length === 0) return [];
  const empty = await inspector.ask({ ...question, query: EMPTY_TABLES, values: [JSON.stringify(tables)] });
  return 'value' in empty ? (empty.value as readonly { readonly name: string }[]).map(({ name }) => name) : [];
}

function relationsIn(plan: Json | undefined): readonly Json[] {
  if (typeof plan !== 'object' || plan === null) return [];
  const [schema, name] = [at(plan, 'Schema'), at(plan, 'Relation Name')];
  return [...(name === undefined ? [] : [{ schema, name }]), ...Object.values(plan).flatMap(relationsIn)];
}
