/**
 * Follows the names of a statement through the catalog of PostgreSQL: to the tables behind views, to partitions, along
 * foreign keys, and into the bodies of triggers and functions. It knows no transactions.
 */
import type { BoundValue } from '../environments/wire/postgres-frames.ts';
import { subjectOf } from '../environments/wire/sql-rows.ts';
import { type SqlText, statementsIn } from '../environments/wire/sql-text.ts';
import type { Name } from '../environments/wire/sql-tokens.ts';
import { ALL_ROWS, type Rows } from './footprint.ts';
import { LAYOUT, type Layout, rowsIn } from './footprint-rows.ts';

/** What a statement may do. Tables are named as in SQL, and all else is in brackets. */
export class Effects {
  readonly reads = new Set<string>();
  /** Those of `reads` that it does not only read to check a foreign key. */
  readonly contents = new Set<string>();
  /** Also has all that it changes. */
  readonly locks = new Set<string>();
  readonly changes = new Set<string>();
  /** For each table, the rows that it uses in any way. */
  readonly rows = new Map<string, readonly Rows[]>();
  /** Each insert, update and delete in it, and in its functions and triggers. */
  readonly writes: { readonly table: string; readonly searches: boolean; readonly isTriggered: boolean }[] = [];
  /** It queries a table, apart from finding the rows that it updates or deletes. */
  queries = false;
  /** It has a procedure or a block that ends transactions. */
  commits = false;
  /** It fires a trigger of the user that may run inside the commit. */
  defersTrigger = false;
  /** Something that it names is opaque, so `writes` may lack some. */
  hidesWrites = false;
  isOpaque = false;
  /** It may notice a lock without waiting for it, as SKIP LOCKED does. */
  probes = false;
  /** A constraint or a trigger may run at the commit. */
  defers = false;
}

export const ADVISORY_LOCKS = '(advisory locks)';
export const NOTIFICATIONS = '(notifications)';

/** Read, lock, check of a foreign key in its parent or in its child, insert, update, delete. */
type Access = 'r' | 'l' | 'p' | 'c' | 'i' | 'u' | 'd';
const ACCESSES = { insert: 'i', update: 'u', delete: 'd' } as const;

interface Relation {
  readonly oid: string;
  readonly schema: string;
  readonly name: string;
  readonly quoted: string;
  /** `relkind`. */
  readonly kind: string;
  readonly defers: boolean;
  readonly defersTrigger: boolean;
  readonly layout: Layout;
  readonly links: readonly Link[];
}

/** One of the accesses `on` leads to the access `does` of `target`. An update does so only if it sets one of `columns`. */
interface Link {
  readonly on: string;
  readonly does: Access | 'same' | 'call' | 'opaque';
  readonly target: string;
  readonly columns: readonly string[] | null;
}

interface Routine {
  readonly oid: string;
  readonly schema: string;
  readonly name: string;
  readonly volatility: 'i' | 's' | 'v';
  /** Null unless it is a text in SQL or PL/pgSQL. */
  readonly body: string | null;
  /** An operator, a cast, an aggregate or a domain calls it, so a statement need not name it. */
  readonly isImplicit: boolean;
}

export interface CatalogRow {
  readonly database: string;
  /** The default isolation levels of the server, its databases and its roles. */
  readonly defaults: string;
  readonly relations: readonly Relation[];
  readonly routines: readonly Routine[];
}

/** Objects that came with the server have lower numbers. */
const OWN = '>= 16384';

/** Its result changes with each change of the schema. */
export const VERSION_QUERY = `select count(*) || ' ' || sum(xmin::text::bigint) as version
  from (select xmin from pg_depend where objid ${OWN} union all select xmin from pg_class where oid ${OWN}
    union all select xmin from pg_db_role_setting) rows`;

/** It reads stored trees, because functions such as pg_get_viewdef would wait for a transaction that has locked a table. */
export const CATALOG_QUERY = String.raw`with
  sequences as (
    select d.oid, adrelid, refobjid from pg_attrdef d
    join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid and refclassid = 'pg_class'::regclass
    join pg_class s on s.oid = refobjid and relkind = 'S'),
  trees (source, "on", does, tree, columns) as (
    select ev_class, 'rliud', 'same', ev_action::text, null::text[] from pg_rewrite join pg_class c on c.oid = ev_class
      where relkind = 'v' and ev_class ${OWN}
    union all select polrelid, 'rliud', 'r', concat(polqual, polwithcheck), null from pg_policy
    union all select adrelid, 'iu', 'r', adbin::text, '{default}' from pg_attrdef where oid not in (select oid from sequences)
    union all select adrelid, 'iu', 'r', replace(adbin::text, ':funcid ' || 'nextval'::regproc::oid || ' ', ''), '{default}'
      from pg_attrdef where oid in (select oid from sequences)
    union all select conrelid, 'iu', 'r', conbin::text, null from pg_constraint where conbin is not null
    union all select tgrelid, 'iud', 'r', tgqual::text, null from pg_trigger where tgqual is not null),
  mentions as (
    select trees.*, m[1] as field, m[2] as target
    from trees, regexp_matches(tree, ':(relid|funcid|opfuncid|aggfnoid|winfnoid|hasForUpdate) ([1-9]\d*|true)', 'g') m),
  links (source, "on", does, target, columns) as (
    select source, "on", case field when 'relid' then does when 'hasForUpdate' then 'opaque' else 'call' end, target, columns
      from mentions
    union select inhparent, 'rliud', 'same', inhrelid::text, null from pg_inherits
    union select partrelid, 'u', moves, partrelid::text, null from pg_partitioned_table, unnest('{i,d}'::text[]) moves
    union select ev_class, 'iud', 'opaque', '', null from pg_rewrite where ev_type <> '1'
    union select ftrelid, 'rliud', 'opaque', '', null from pg_foreign_table
    union select adrelid, 'iu', 'l', refobjid::text, '{default}' from sequences
    union select refobjid, 'iu', 'l', objid::text, '{default}' from pg_depend join pg_sequence on seqrelid = objid
      where classid = 'pg_class'::regclass and deptype = 'i'
    union select tgrelid, event, 'call', tgfoid::text, null
      from pg_trigger join (values (4, 'i'), (8, 'd'), (16, 'u')) events (flag, event) on tgtype & flag > 0
      where tgfoid ${OWN} or not tgisinternal
    union select conrelid, 'iu', 'p', confrelid::text, null from pg_constraint where contype = 'f'
    union select confrelid, 'd', case when confdeltype = 'c' then 'd' when confdeltype in ('n', 'd') then 'u' else 'c' end,
      conrelid::text, null from pg_constraint where contype = 'f'
    union select confrelid, 'u', case when confupdtype in ('c', 'n', 'd') then 'u' else 'c' end, conrelid::text,
      (select array_agg(attname::text) from pg_attribute where attrelid = confrelid and attnum = any (confkey)
        having bool_and(attgenerated = '') and not exists (select from pg_trigger where tgrelid = confrelid and tgtype & 19 = 19))
      from pg_constraint where contype = 'f'),
  implicit (oid) as (
    select refobjid from pg_depend where refclassid = 'pg_proc'::regclass and (
      classid in ('pg_operator'::regclass, 'pg_cast'::regclass, 'pg_type'::regclass)
      or classid = 'pg_proc'::regclass and objid in (select aggfnoid from pg_aggregate)
      or classid = 'pg_constraint'::regclass and objid in (select oid from pg_constraint where contypid <> 0)))
select current_database() as database,
  concat(current_setting('default_transaction_isolation'), (
    select string_agg(one, ' ') from pg_db_role_setting, unnest(setconfig) one
    where one ~ '^(default_transaction_isolation|lock_timeout)=')) as defaults,
  (select coalesce(json_agg(r order by quoted), '[]') from (
    select c.oid::text, nspname as schema, relname as name, format('%I.%I', nspname, relname) as quoted, relkind as kind,
      c.oid in (select tgrelid from pg_trigger where tgdeferrable) as defers,
      c.oid in (select tgrelid from pg_trigger where tgdeferrable and not tgisinternal) as "defersTrigger",
      ${LAYOUT} as layout, coalesce(list, '[]') as links
    from pg_class c join pg_namespace n on n.oid = relnamespace
    left join (select source, json_agg(links) as list from links group by source) l on source = c.oid
    where c.oid ${OWN} and relkind in ('r', 'p', 'v', 'm', 'f', 'S') and relpersistence <> 't') r) as relations,
  (select json_agg(f) from (
    select p.oid::text, nspname as schema, proname as name, provolatile as volatility,
      case when lanname in ('sql', 'plpgsql') and p.oid ${OWN} then nullif(prosrc, '') end as body,
      lanname not in ('c', 'internal') and p.oid in (select oid from implicit) as "isImplicit"
    from pg_proc p join pg_namespace n on n.oid = pronamespace join pg_language l on l.oid = prolang
    where p.oid ${OWN} or provolatile = 'v' or proname ~ '^(txid_|pg_current_)|_to_xml') f) as routines`;

/** Volatile functions of the server and of common extensions that use nothing of another connection. */
const HARMLESS =
  /^(?:random(?:_normal)?|gen_random_\w+|gen_salt|pgp_\w+|uuid_generate_v\w+|uuidv\d|clock_timestamp|timeofday|pg_sleep\w*|set_config|currval|lastval|moddatetime|tsvector_update_trigger\w*|suppress_redundant_updates_trigger)$/;
/** System views that change without a change of the schema. */
const LIVE_VIEW = /^pg_(?:locks|stat_\w+|sequences|prepared_xacts|largeobject\w*)$/;
/** In the body of a function: a statement whose text is computed, or that is no query. */
const OPAQUE_IN_BODY =
  /\b(?:execute|constraints)\b|(?:^|\b(?:begin|then|else|loop) )(?:create|alter|drop|truncate|lock|do|refresh|copy|commit|rollback|grant|revoke|reindex|cluster|listen|unlisten|discard|import)\b/;

export class Catalog {
  readonly database: string;
  readonly defaults: string;
  readonly tables: readonly string[];
  readonly foreignTables: readonly string[];
  readonly #relations: Index<Relation>;
  readonly #routines: Index<Routine>;
  readonly #implicit: readonly Routine[];

  constructor({ database, defaults, relations, routines }: CatalogRow) {
    this.database = database;
    this.defaults = defaults;
    this.tables = relations.filter(({ kind }) => kind !== 'v' && kind !== 'S').map(({ quoted }) => quoted);
    this.foreignTables = relations.filter(({ kind }) => kind === 'f').map(({ quoted }) => quoted);
    this.#relations = new Index(relations);
    this.#routines = new Index(routines);
    this.#implicit = routines.filter(({ isImplicit }) => isImplicit);
  }

  /** The tables among these names of `Effects`, without quotes and without the schema `public`. */
  plainNames(names: readonly string[]): ReadonlySet<string> {
    const tables = [...this.#relations.byOid.values()].filter(({ quoted }) => names.includes(quoted));
    return new Set(tables.map(({ schema, name }) => (schema === 'public' ? name : `${schema}.${name}`)));
  }

  /** Of a statement of the kind `query`. */
  effectsOf(text: SqlText, parameters: readonly BoundValue[]): Effects {
    const reach: Reach = { effects: new Effects(), seen: new Set(), isTriggered: false };
    const verb = text.tokens[0]?.text;
    // A block may have another language, and the text of EXECUTE is not known.
    reach.effects.isOpaque = verb === 'do' || verb === 'execute';
    if (verb === 'do') for (const { value = '' } of text.tokens) this.#runBody(value, reach);
    this.#run(text, reach, parameters);
    reach.effects.hidesWrites = reach.effects.isOpaque;
    for (const routine of this.#implicit) this.#call(routine, reach);
    return reach.effects;
  }

  /** A function has no `parameters`. Its rows are not told apart, because a name in it may be a variable. */
  #run(text: SqlText, reach: Reach, parameters?: readonly BoundValue[]): void {
    const { outline, names, calls, writes, assigned } = text;
    const { effects, isTriggered } = reach;
    // The column xmax shows who has locked a row.
    const hasXmax = names.some(({ name }) => name === 'xmax');
    const access = hasXmax || /\bfor (?:update|no key update|share|key share)\b/.test(outline) ? 'l' : 'r';
    effects.probes ||= /\b(?:nowait|skip locked|lock_timeout)\b/.test(outline);
    effects.isOpaque ||= names.some(({ name }) => LIVE_VIEW.test(name));
    const subject = parameters && !hasXmax ? subjectOf(text) : undefined;
    const rowsOf = ({ kind, layout }: Relation) =>
      parameters && subject && kind === 'r' ? rowsIn(text, subject, layout, parameters) : undefined;
    const read = subject === undefined ? names : writes.length > 0 ? [] : [subject.table];
    for (const relation of read.flatMap((name) => this.#relations.named(name)))
      this.#use(relation, access, reach, { rows: rowsOf(relation) });
    for (const routine of calls.flatMap((name) => this.#callable(name))) this.#call(routine, reach);
    for (const write of writes) {
      const relations = this.#relations.named(write);
      effects.isOpaque ||= relations.length === 0;
      effects.writes.push({ table: write.name, searches: write.searches, isTriggered });
      if (outline.includes(' on conflict ')) for (const { quoted } of relations) effects.contents.add(quoted);
      // A view may have a subquery.
      effects.queries ||= relations.some(({ kind }) => kind === 'v');
      for (const relation of relations)
        this.#use(relation, ACCESSES[write.verb], reach, { assigned, rows: rowsOf(relation) });
    }
  }

  /** The qualifier may be a row in place of a schema. Then only a function of the user can be meant. */
  #callable(name: Name): readonly Routine[] {
    const own = this.#routines.named({ ...name, qualifier: undefined }).filter(({ schema }) => schema !== 'pg_catalog');
    return [...this.#routines.named(name), ...own];
  }

  #use(relation: Relation, access: Access, reach: Reach, { assigned, rows }: Use = {}): void {
    const { effects, seen } = reach;
    const used = rows ?? (access === 'p' ? CHECKED_ROWS : ALL_ROWS);
    effects.rows.set(relation.quoted, [...new Set([...(effects.rows.get(relation.quoted) ?? []), ...used])]);
    const key = `${access} ${relation.oid} ${access === 'u' && assigned ? [...assigned] : '*'}`;
    if (seen.has(key)) return;
    seen.add(key);
    const isCheck = access === 'p' || access === 'c';
    const isChange = 'iud'.includes(access);
    effects.defers ||= isChange && relation.defers;
    effects.defersTrigger ||= isChange && relation.defersTrigger;
    // A sequence does not wait for a commit, so each use conflicts with each other one.
    if (relation.kind === 'S') effects.locks.add(`(sequence ${relation.quoted})`);
    else if (relation.kind !== 'v') {
      if (access !== 'i') effects.reads.add(relation.quoted);
      effects.queries ||= access === 'r' || access === 'l';
      if (access !== 'i' && !isCheck) effects.contents.add(relation.quoted);
      if (access !== 'r') effects.locks.add(relation.quoted);
      if (isChange) effects.changes.add(relation.quoted);
    }
    for (const { on, does, target, columns } of relation.links) {
      const isUntouched = access === 'u' && assigned !== undefined && columns?.every((one) => !assigned.has(one));
      if (!on.includes(isCheck ? 'l' : access) || isUntouched) continue;
      const [routine, other] = [this.#routines.byOid.get(target), this.#relations.byOid.get(target)];
      if (does === 'call') routine && this.#call(routine, { ...reach, isTriggered: true });
      else if (does === 'opaque' || other === undefined) effects.isOpaque = true;
      else this.#use(other, does === 'same' ? access : does, reach);
    }
  }

  #runBody(body: string, reach: Reach): void {
    const [{ effects }, texts] = [reach, statementsIn(body)];
    effects.isOpaque ||= texts === undefined || texts.some(({ outline }) => OPAQUE_IN_BODY.test(outline));
    for (const text of texts ?? []) {
      effects.commits ||= /(?:^|\b(?:begin|then|else|loop) )(?:commit|rollback)\b/.test(text.outline);
      if (/\bnotify\b/.test(text.outline)) effects.changes.add(NOTIFICATIONS);
      this.#run(text, reach);
    }
  }

  #call({ oid, schema, name, volatility, body }: Routine, reach: Reach): void {
    const { effects, seen } = reach;
    if (seen.has(oid)) return;
    seen.add(oid);
    if (body !== null) this.#runBody(body, reach);
    else if (/^pg_(?:try_)?advisory_/.test(name)) {
      effects.locks.add(ADVISORY_LOCKS);
      effects.probes ||= name.startsWith('pg_try');
    } else if (name === 'pg_notify') effects.changes.add(NOTIFICATIONS);
    else if (name === 'nextval' || name === 'setval') {
      for (const one of this.#relations.byOid.values()) if (one.kind === 'S') this.#use(one, 'l', reach);
    } else if (volatility === 's' && schema !== 'pg_catalog') {
      effects.queries = true;
      for (const one of this.tables) {
        for (const set of [effects.reads, effects.contents]) set.add(one);
        effects.rows.set(one, ALL_ROWS);
      }
    } else effects.isOpaque ||= volatility !== 'i' && !HARMLESS.test(name);
  }
}

const CHECKED_ROWS: readonly Rows[] = [{ values: new Map(), keys: 'checked' }];

/** Without them, an update may set any column, and any row may be used. */
interface Use {
  readonly assigned?: ReadonlySet<string>;
  readonly rows?: readonly Rows[] | undefined;
}

interface Reach {
  readonly isTriggered: boolean;
  readonly effects: Effects;
  /** The accesses and calls that were followed. */
  readonly seen: Set<string>;
}

class Index<T extends Relation | Routine> {
  readonly byOid = new Map<string, T>();
  readonly #byName = new Map<string, T[]>();

  constructor(all: readonly T[]) {
    for (const one of all) {
      this.byOid.set(one.oid, one);
      this.#byName.set(one.name, [...(this.#byName.get(one.name) ?? []), one]);
    }
  }

  /** A name without a schema stands for those of all schemas, so the search path does not matter. */
  named({ qualifier, name }: Name): readonly T[] {
    return (this.#byName.get(name) ?? []).filter(({ schema }) => schema === (qualifier ?? schema));
  }
}
