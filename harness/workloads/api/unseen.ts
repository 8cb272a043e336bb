/**
 * Finds what a rule has read although it never existed: a table that never had a row, a field that no answer has, a path
 * or a Redis key. Such a rule holds whatever the system does. It changes no verdict, because a table of errors is rightly
 * empty.
 */
import type { Inspector, RuleContext } from '../../../targets/api-definition.ts';
import { at } from '../../../targets/exchange.ts';
import type { Json } from '../../core/json.ts';
import { type Asked, evaluate, type NamedRule, type Scene } from './evaluation.ts';
import { answerClause, FieldWatch } from './rule-fields.ts';
import { type Lookups, patternsOf } from './rule-lookups.ts';
import { ruleQuery, tablesIn } from './rule-query.ts';
import { hasSubquery, type Misplaced, misplacedClause, misplacedIn, type Query } from './rule-subqueries.ts';

/** A function may build a query for each request. */
const MAX_QUERIES = 10;
/** Of each kind. */
const MAX_CLAUSES = 5;

/** What the checks of a rule have shown. */
interface Checks {
  /** In the last one. */
  readonly asked: readonly Asked[];
  readonly lookups: Lookups;
  readonly misplaced: readonly Misplaced[];
}

/** Returns clauses such as `the table audits, which never had a row`. */
export async function unseenBy(rule: NamedRule, checks: Checks, scene: Scene): Promise<readonly string[]> {
  const tables: string[] = [];
  for (const query of queriesOf(rule, checks.asked, scene)) tables.push(...(await emptyTables(query, scene.inspector)));
  const kinds = [
    tables.map((table) => `the table ${table}, which never had a row`),
    checks.misplaced.map(misplacedClause),
    ...(typeof rule.never === 'string'
      ? [fieldsOfQuery(rule.never, scene)]
      : await unseenByFunction(rule, checks, scene)),
  ];
  return kinds.flatMap((clauses) => [...new Set(clauses)].slice(0, MAX_CLAUSES));
}

/** Asks nothing about a rule without subqueries. */
export async function misplacedBy(rule: NamedRule, asked: readonly Asked[], scene: Scene): Promise<Misplaced[]> {
  const found: Misplaced[] = [];
  for (const query of queriesOf(rule, asked, scene)) {
    const written = typeof rule.never === 'string' ? rule.never : query.query;
    if (hasSubquery(written)) found.push(...(await misplacedIn(query, scene.inspector)));
  }
  return found;
}

function queriesOf(
  { never, database }: NamedRule,
  asked: readonly Asked[],
  { shapes, calls = {} }: Scene,
): readonly Query[] {
  const noCalls = Object.fromEntries(Object.keys(calls).map((name) => [name, []]));
  if (typeof never === 'string') return [{ kind: 'sql', database, ...ruleQuery(never, shapes, [], noCalls) }];
  const queries = asked.flatMap(({ question }) => (question.kind === 'sql' ? [question] : []));
  return [...new Map(queries.map((one) => [one.query, one])).values()].slice(0, MAX_QUERIES);
}

/** `body->>'id'`, `s.body->'order'->>'state'` */
const BODY_FIELD = /(?:\b(\w+)\.)?\bbody((?:\s*->>?\s*'[^']*')+)/gi;

function fieldsOfQuery(sql: string, { requests, calls = {} }: Scene): readonly string[] {
  const all = [...requests, ...Object.values(calls).flat()];
  return [...sql.matchAll(BODY_FIELD)].flatMap(([, alias, steps = '']) => {
    // Another alias is a table of the user, which may have a column `body` too.
    const aliased = [...sql.matchAll(/(\{\{[^{}]*\}\})\s+(?:as\s+)?(\w+)/gi)].filter((found) => found[2] === alias);
    const tables = tablesIn(alias === undefined ? sql : aliased.map(([, table]) => table).join());
    const names = [...new Set(tables.flatMap((table) => table.split('.', 1)))];
    const path = [...steps.matchAll(/'([^']*)'/g)].map(([, step = '']) => step);
    const isAnswered = all.some(({ name, body }) => names.includes(name ?? '') && at(body, ...path) !== undefined);
    if (names.length === 0 || isAnswered) return [];
    const ofCalls = `the field ${path.join('.')}, which is in the body of no call of ${names.join(' or ')}`;
    return [names.every((name) => Object.hasOwn(calls, name)) ? ofCalls : answerClause(names, path)];
  });
}

/** Calls the function once more, with data that notes which fields it reads. */
async function unseenByFunction(rule: NamedRule, { asked, lookups }: Checks, scene: Scene) {
  const patterns = patternsOf(scene.requests);
  const fields = new FieldWatch(scene.requests, patterns);
  const never = (context: RuleContext) => (rule.never as (context: RuleContext) => unknown)(fields.around(context));
  await evaluate({ ...rule, never }, scene);
  const caught = asked.flatMap(({ reply }) => ('error' in reply ? [`an error that it catches (${reply.error})`] : []));
  return [fields.clauses(), lookups.paths(patterns), await lookups.keys(patterns, scene.inspector), caught];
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
