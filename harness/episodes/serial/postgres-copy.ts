/**
 * The copy of one database of PostgreSQL: its tables, materialized views and large objects, and the list of the objects in
 * its schemas. It never reads a foreign table, because that would contact another server.
 */
import type { Inspector } from '../../../targets/api-definition.ts';
import { type Json, objectOf, stringifyJson } from '../../core/json.ts';
import { ask, type Change, type Copy } from './copy.ts';
import { parseExactly } from './values.ts';

/** What the copies have found. */
export interface Names {
  /** All tables, with their partitions. */
  readonly tables: Set<string>;
  /** The tables and partitions that are too large to be read. */
  readonly tooLarge: Set<string>;
  /** The columns that a sequence fills, such as `orders.id`. */
  readonly sequenced: Set<string>;
  /** The databases of each service, as its server calls them. */
  readonly databases: Map<string | undefined, Set<string>>;
  /** Such a table is listed, but not read. */
  readonly isIgnored: (table: Change) => boolean;
}

/** Each look reads all rows inside the server. */
const MAX_ROWS = 20_000;
/** Looking at this many takes about as long as an episode. */
const PER_EPISODE = { tables: 200, rows: 50_000 };

/** Objects that came with the server have lower numbers. */
const OWN = '>= 16384';
const HAS_LARGE_OBJECTS = 'exists (select from pg_largeobject_metadata)';

/** `version` changes with the schema, and when TRUNCATE or REFRESH replaces the file of a table. */
const STATE = `select current_database()::text as database,
  (txid_snapshot_xmin(txid_current_snapshot()) % 4294967296)::text as horizon,
  concat_ws(' ', count(*), sum(xmin::text::bigint), ${HAS_LARGE_OBJECTS},
    (select sum(oid::bigint) from pg_roles), (select sum(oid::bigint) from pg_database)) as version
  from (select xmin from pg_class where oid ${OWN} union all select xmin from pg_attribute where attrelid ${OWN} and attnum > 0
    union all select xmin from pg_depend where objid ${OWN}
    union all select xmin from pg_namespace union all select xmin from pg_enum) rows`;

const LIST_TABLES = `with named as (
    select c.oid, relkind, relispopulated, nspname, format('%I.%I', nspname, relname) as source,
      case when nspname in ('public', 'pg_catalog') then relname::text else nspname || '.' || relname end as name
    from pg_class c join pg_namespace n on n.oid = c.relnamespace)
  select c.source, coalesce(root.name, c.name) as name, case when root.oid is not null then c.name end as partition,
    (select string_agg(format('t.%I', attname), ', ' order by attnum) from pg_index join pg_attribute on attrelid = indrelid
      where indrelid = c.oid and indisprimary and attnum = any (indkey)) as key,
    array(select attname::text from pg_attribute where attrelid = c.oid and (attidentity <> ''
      or c.nspname = 'pg_catalog' and attname in ('oid', 'loid') or attnum in (
        select adnum from pg_attrdef d join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
        join pg_sequence on seqrelid = refobjid where adrelid = c.oid))) as sequenced
  from named c left join named root on root.oid = pg_partition_root(c.oid)
  where c.relkind in ('r', 'm') and c.relispopulated and c.nspname !~ '^(pg_|information_schema$)'
    or c.oid in ('pg_largeobject'::regclass, 'pg_largeobject_metadata'::regclass) and ${HAS_LARGE_OBJECTS}
  order by 1`;

const LARGE_OBJECTS = 'pg_catalog.pg_largeobject';

/**
 * The rows of `pg_largeobject` for a role that may read the objects, but not that table, as their owner usually is. These
 * rows have no `xmin`, so each look fetches all of them.
 */
const PAGES = `(with recursive pages as (
    select oid as loid, 0 as pageno, lo_get(oid, 0, 2048) as data from pg_largeobject_metadata
    union all select loid, pageno + 1, lo_get(loid, (pageno + 1) * 2048::bigint, 2048) from pages where length(data) = 2048
  ) select * from pages where length(data) > 0)`;

/** The table in which each object of the schema is a row. */
const CATALOG = 'pg_catalog';

/** It leaves out temporary objects, and those that are a part of another one, such as the triggers of a foreign key. */
const LIST_OBJECTS = `select json_build_object('type', type, 'name', name)::text as object from (
    select type, identity as name from (
      select classid, objid from pg_depend where objid ${OWN} and objsubid = 0 group by 1, 2 having bool_and(deptype <> 'i')
    ) own, pg_identify_object(classid, objid, 0)
    union select 'column', format('%s.%I %s', (pg_identify_object('pg_class'::regclass, c.oid, 0)).identity, attname,
      format_type(atttypid, atttypmod)) from pg_attribute join pg_class c on c.oid = attrelid
      where c.oid ${OWN} and relkind in ('r', 'p', 'm', 'v', 'f', 'c') and attnum > 0 and not attisdropped
    union select 'label', format('%s %L', (pg_identify_object('pg_type'::regclass, enumtypid, 0)).identity, enumlabel) from pg_enum
    union select 'schema', nspname::text from pg_namespace where oid ${OWN}
    union select 'role', rolname::text from pg_roles where oid ${OWN}
    union select 'database', datname::text from pg_database where oid ${OWN}
  ) objects where name !~ '\\mpg_(temp|toast)' order by 1`;

/** The rows as JSON, by their keys. They stay text until they change. */
type Rows = ReadonlyMap<string, string>;

interface Table {
  readonly source: string;
  /** A partition has the name of its whole table, because ids and times decide which partition gets a row. */
  readonly name: string;
  readonly partition: string | null;
  /** The columns of its primary key. */
  readonly key: string | null;
  readonly sequenced: readonly string[];
  /** The query that stands in for it. */
  readonly query?: string;
}

type Database = { readonly name: string; readonly service: string | undefined };

type Found = { readonly at: number; readonly n: number; readonly rows: readonly [key: string, row: string][] | null };

export class PostgresCopy implements Copy {
  readonly #inspector: Inspector;
  readonly #database: Database;
  readonly #names: Names;
  /** By source, as are the large ones. */
  #tables = new Map<string, { readonly table: Table; readonly rows: Rows }>();
  /** The tables that are too large, each with its first fingerprint. */
  readonly #large = new Map<string, { readonly table: Table; readonly fingerprint: string }>();
  #objects: Rows = new Map();
  #version: string | undefined;
  /** All transactions before this one had ended at the last look. */
  #horizon: string | null = null;

  constructor(inspector: Inspector, database: Database, names: Names) {
    this.#inspector = inspector;
    this.#database = database;
    this.#names = names;
  }

  get cost(): number {
    return this.#tables
      .values()
      .reduce((sum, { rows }) => sum + 1 / PER_EPISODE.tables + rows.size / PER_EPISODE.rows, 0);
  }

  async changes(): Promise<readonly Change[]> {
    const [now] = await this.#ask<{ database: string; version: string; horizon: string }>(STATE);
    if (now === undefined) throw new RangeError('PostgreSQL has not told its state');
    this.#names.databases.getOrInsert(this.#database.service, new Set()).add(now.database);
    const changes = now.version === this.#version ? await this.#update() : await this.#readAll();
    [this.#version, this.#horizon] = [now.version, now.horizon];
    return changes;
  }

  async changedLargeTables(): Promise<readonly Change[]> {
    const changed: Change[] = [];
    for (const { table, fingerprint } of this.#large.values())
      if ((await this.#fingerprintOf(table)) !== fingerprint) changed.push(tooLarge(table));
    return changed;
  }

  async #update(): Promise<readonly Change[]> {
    const changes: Change[][] = [];
    const tables = [...this.#tables.values()].map(({ table }) => table);
    for (const { table, n, rows } of await this.#read(tables, this.#horizon)) {
      const old = this.#rowsOf(table);
      if (table.key !== null && rows.size === 0 && n === old.size) continue;
      const merged = table.key === null ? rows : new Map([...old, ...rows]);
      // Only the count tells that a row was deleted.
      const after = merged.size === n ? merged : new Map((await this.#read([table], null))[0]?.rows);
      changes.push(changesOf(table, old, after));
      this.#tables.set(table.source, { table, rows: after });
    }
    return changes.flat();
  }

  /** A change of the schema can change rows without writing them, as a new column with a default does. */
  async #readAll(): Promise<readonly Change[]> {
    const all = await this.#list();
    const changes: Change[][] = [];
    for (const table of all.filter((one) => this.#isLarge(one) && !this.#large.has(one.source))) {
      this.#large.set(table.source, { table, fingerprint: await this.#fingerprintOf(table) });
      changes.push([tooLarge(table)]);
    }
    const objects = new Map((await this.#ask<{ object: string }>(LIST_OBJECTS)).map(({ object }) => [object, object]));
    changes.push(changesOf({ name: CATALOG, partition: null, key: 'all' }, this.#objects, objects));
    const found = await this.#read(
      all.filter((one) => !this.#isLarge(one)),
      null,
    );
    for (const { table, rows } of found) changes.push(changesOf(table, this.#rowsOf(table), rows));
    const tables = new Map(found.map(({ table, rows }) => [table.source, { table, rows }]));
    for (const [source, { table, rows }] of this.#tables)
      if (!tables.has(source)) changes.push(changesOf(table, rows, new Map()));
    [this.#tables, this.#objects] = [tables, objects];
    return changes.flat();
  }

  /** A table that it reads already stays in the copy, however it grows. */
  async #list(): Promise<readonly Table[]> {
    const listed = await this.#ask<Table>(LIST_TABLES);
    const all: Table[] = [];
    for (const table of listed) if (!this.#names.isIgnored(placeOf(table))) all.push(await this.#readable(table));
    const unknown = all.filter(({ source }) => !this.#tables.has(source));
    const counts = await this.#askEach(
      unknown.map(
        (table, at) => `select ${at} as at, count(*)::int as n from (select from ${rowsIn(table)} limit $1) t`,
      ),
      MAX_ROWS + 1,
    );
    for (const { name, partition, sequenced } of listed) {
      this.#names.tables.add(name).add(partition ?? name);
      for (const column of sequenced) this.#names.sequenced.add(`${name}.${column}`);
    }
    this.#names.tables.add(CATALOG);
    for (const [at, { name, partition }] of unknown.entries())
      if (counts.some((one) => one.at === at && one.n > MAX_ROWS)) this.#names.tooLarge.add(partition ?? name);
    return all;
  }

  async #readable(table: Table): Promise<Table> {
    if (table.source !== LARGE_OBJECTS) return table;
    const granted = await this.#ask(`select where has_table_privilege('${LARGE_OBJECTS}', 'select')`);
    return granted.length > 0 ? table : { ...table, key: 't.loid, t.pageno', query: PAGES };
  }

  #isLarge({ source, name, partition }: Table): boolean {
    return this.#names.tooLarge.has(partition ?? name) && !this.#tables.has(source);
  }

  #rowsOf({ source }: Table): Rows {
    return this.#tables.get(source)?.rows ?? new Map();
  }

  /** Each write gives its row the number of a later transaction. */
  async #fingerprintOf(table: Table): Promise<string> {
    const version = table.query === undefined ? 'xmin::text::bigint' : 'hashtextextended(t::text, 0)';
    return stringifyJson(
      await this.#ask<Json>(`select count(*)::text as n, sum(${version})::text from ${rowsIn(table)}`),
    );
  }

  /** The number of rows of each table, and those that were written since the horizon. A table without a key is read whole. */
  async #read(tables: readonly Table[], horizon: string | null) {
    const queries = tables.map((table, at) => {
      const isNew = table.key === null || table.query !== undefined ? 'true' : 'age(t.xmin) <= age($1::text::xid)';
      return `select ${at} as at, count(*)::int as n,
        json_agg(json_build_array(json_build_array(${table.key ?? ''})::text, to_json(t.*)::text))
          filter (where $1::text is null or ${isNew}) as rows
        from ${rowsIn(table)}`;
    });
    const found = await this.#askEach(queries, horizon);
    return found.flatMap(({ at, n, rows }) =>
      tables
        .slice(at, at + 1)
        .map((table) => ({ table, n, rows: table.key === null ? numbered(rows) : new Map(rows) })),
    );
  }

  async #askEach(queries: readonly string[], value: Json): Promise<readonly Found[]> {
    return queries.length === 0 ? [] : this.#ask<Found>(`${queries.join(' union all ')} order by 1`, value);
  }

  #ask<Row>(query: string, ...values: Json[]): Promise<readonly Row[]> {
    return ask(this.#inspector, { kind: 'sql', database: this.#database.name, query, values });
  }
}

const rowsIn = ({ source, query = `only ${source}` }: Table): string => `${query} t`;

type Named = Pick<Table, 'name' | 'partition' | 'key'>;

const placeOf = ({ name, partition }: Named): Change => ({ kind: 'table', name, partition: partition ?? undefined });

const tooLarge = (table: Table): Change => ({
  ...placeOf(table),
  unread: 'is too large to be compared: start with fewer rows',
});

/** Without a primary key, a row is known by its content. */
function numbered(rows: Found['rows']): Rows {
  const times = new Map<string, number>();
  return new Map(
    rows?.map(([, row]) => {
      times.set(row, (times.get(row) ?? 0) + 1);
      return [`${times.get(row)} ${row}`, row];
    }),
  );
}

function changesOf(table: Named, old: Rows, now: Rows): Change[] {
  const parsed = (row: string | undefined) => (row === undefined ? undefined : parseExactly(row));
  const changes = [...new Set([...old.keys(), ...now.keys()])]
    .filter((id) => old.get(id) !== now.get(id))
    .map((id): Change => ({ ...placeOf(table), before: parsed(old.get(id)), after: parsed(now.get(id)) }));
  return (table.key === null && updatesIn(changes)) || changes;
}

/**
 * Without a key, an update looks like a removed row and an added one. They are paired if there is one of each, or if a column
 * tells all of them apart and has the same values in both, as the grouping column of a materialized view does.
 */
function updatesIn(changes: readonly Change[]): Change[] | undefined {
  const [removed, added] = [changes.filter(({ after }) => !after), changes.filter(({ before }) => !before)];
  if (removed.length !== added.length) return undefined;
  if (removed.length === 1) return removed.map((one) => ({ ...one, after: added[0]?.after }));
  for (const column of Object.keys(objectOf(removed[0]?.before))) {
    const idOf = (row: Json | undefined): string => stringifyJson([objectOf(row)[column]]);
    const later = new Map(added.map(({ after }) => [idOf(after), after]));
    const paired = removed.map((one) => ({ ...one, after: later.get(idOf(one.before)) }));
    if (new Set(paired.flatMap(({ after }) => after ?? [])).size === removed.length) return paired;
  }
  return undefined;
}
