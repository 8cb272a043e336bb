/**
 * Tells which rows of PostgreSQL and which keys of Redis have changed since it last looked. It keeps a copy of both, and
 * fetches only what is new. It only reads, and decides nothing.
 */
import type { Inspector, Question } from '../../../targets/api-definition.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { number } from '../../core/wording.ts';
import type { SerialCheck } from '../../workloads/workload.ts';

/** A row, a key, or a call to a stand-in. `before` is missing if it was added, and `after` if it was removed. */
export interface Change {
  readonly kind: 'table' | 'key' | 'call';
  readonly name: string;
  readonly before?: Json | undefined;
  readonly after?: Json | undefined;
  /** The key has a lifetime. */
  readonly expires?: boolean;
  /** The key is gone before the end of its lifetime. */
  readonly isDeleted?: boolean;
  /** Its lifetime has ended, or ends within about a second. */
  readonly endsSoon?: boolean;
}

/** Its message is a clause. */
export class Unreadable extends Error {}

/** Each look reads all rows and keys inside the server. */
const MAX = { rows: 20_000, keys: 20_000 };
/** Looking at this many takes about as long as an episode. */
const PER_EPISODE = { tables: 200, rows: 50_000, keys: 2_000 };

interface Copy {
  /** Of one look, in episodes. */
  readonly cost: number;
  changes(): Promise<readonly Change[]>;
  changedLargeTables?(): Promise<readonly string[]>;
}

export class Changes {
  /** The tables that are too large to be read. */
  readonly tooLarge = new Set<string>();
  /** All tables that it has seen. */
  readonly tables = new Set<string>();
  /** The columns that a sequence fills, such as `orders.id`. */
  readonly sequenced = new Set<string>();
  readonly #emptyCopies: () => readonly Copy[];
  #copies: readonly Copy[];

  constructor(inspector: Inspector, databases: SerialCheck['databases']) {
    this.#emptyCopies = () =>
      databases.map(({ name, kind }) =>
        kind === 'sql' ? new PostgresCopy(inspector, name, this) : new RedisCopy(inspector, name),
      );
    this.#copies = this.#emptyCopies();
  }

  /** For new servers, whose transactions have the old numbers again. The next look finds all that they have. */
  forget(): void {
    this.#copies = this.#emptyCopies();
  }

  get cost(): number {
    return this.#copies.reduce((sum, { cost }) => sum + cost, 0);
  }

  /** Throws `Unreadable`. */
  async look(): Promise<readonly Change[]> {
    const all: (readonly Change[])[] = [];
    for (const copy of this.#copies) all.push(await copy.changes());
    return all.flat();
  }

  /** Those of `tooLarge` that have changed since a look has found them. It scans each of them, and throws `Unreadable`. */
  async changedLargeTables(): Promise<readonly string[]> {
    const all: string[] = [];
    for (const copy of this.#copies) all.push(...((await copy.changedLargeTables?.()) ?? []));
    return all;
  }
}

/** Throws `Unreadable`. */
async function ask<T>(inspector: Inspector, question: Question): Promise<T> {
  const reply = await inspector.ask(question);
  if ('problem' in reply) throw new Unreadable(`a database could not be read (${reply.error})`);
  return reply.value as T;
}

const OWN_TABLES = `from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where relkind = 'r' and nspname !~ '^(pg_|information_schema$)'`;
const LIST_TABLES = `select format('%I.%I', nspname, relname) as source,
  case when nspname = 'public' then relname::text else nspname || '.' || relname end as name,
  (select string_agg(format('t.%I', attname), ', ' order by attnum) from pg_index join pg_attribute on attrelid = indrelid
    where indrelid = c.oid and indisprimary and attnum = any (indkey)) as key,
  array(select attname::text from pg_attribute where attrelid = c.oid and (attidentity <> '' or attnum in (
    select adnum from pg_attrdef d join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
    join pg_sequence on seqrelid = refobjid where adrelid = c.oid))) as sequenced
  ${OWN_TABLES} order by 1`;

interface Table {
  readonly source: string;
  readonly name: string;
  /** The columns of its primary key. */
  readonly key: string | null;
  readonly sequenced: readonly string[];
  rows: Map<string, Json>;
}

type Found = { readonly at: number; readonly n: number; readonly rows: readonly [key: string, row: Json][] | null };

class PostgresCopy implements Copy {
  readonly #inspector: Inspector;
  readonly #database: string;
  readonly #names: Pick<Changes, 'tables' | 'tooLarge' | 'sequenced'>;
  #tables: readonly Table[] = [];
  /** The tables that are too large, by name, each with its first fingerprint. */
  readonly #large = new Map<string, { readonly source: string; readonly fingerprint: string }>();
  #listed = 0;
  /** All transactions before this one had ended at the last look. */
  #horizon: string | null = null;

  constructor(inspector: Inspector, database: string, names: Pick<Changes, 'tables' | 'tooLarge' | 'sequenced'>) {
    this.#inspector = inspector;
    this.#database = database;
    this.#names = names;
  }

  get cost(): number {
    return this.#tables.reduce((sum, { rows }) => sum + 1 / PER_EPISODE.tables + rows.size / PER_EPISODE.rows, 0);
  }

  async changes(): Promise<readonly Change[]> {
    const [now] = await this.#ask<{ tables: number; horizon: string }>(
      `select count(*)::int as tables, (txid_snapshot_xmin(txid_current_snapshot()) % 4294967296)::text as horizon ${OWN_TABLES}`,
    );
    if (now?.tables !== this.#listed) await this.#list();
    // If a table was renamed, this look fails, and the next one lists them again.
    this.#listed = -1;
    const changes: Change[][] = [];
    for (const { table, n, rows } of await this.#read(this.#tables, this.#horizon)) {
      if (table.key !== null && rows.length === 0 && n === table.rows.size) continue;
      const merged = new Map(table.key === null ? numbered(rows) : [...table.rows, ...rows]);
      // Only the count tells that a row was deleted.
      const after = merged.size === n ? merged : new Map((await this.#read([table], null))[0]?.rows);
      changes.push(changesOf(table, after));
      table.rows = after;
    }
    [this.#listed, this.#horizon] = [now?.tables ?? -1, now?.horizon ?? null];
    return changes.flat();
  }

  async changedLargeTables(): Promise<readonly string[]> {
    const changed: string[] = [];
    for (const [name, { source, fingerprint }] of this.#large)
      if ((await this.#fingerprintOf(source)) !== fingerprint) changed.push(name);
    return changed;
  }

  /** Each write gives its row the number of a later transaction. */
  async #fingerprintOf(source: string): Promise<string> {
    return stringifyJson(
      await this.#ask<Json>(`select count(*)::text as n, sum(xmin::text::bigint)::text from only ${source}`),
    );
  }

  async #list(): Promise<void> {
    const all = await this.#ask<Omit<Table, 'rows'>>(LIST_TABLES);
    const counts = await this.#askEach(
      all.map(
        ({ source }, at) => `select ${at} as at, count(*)::int as n from (select from only ${source} limit $1) t`,
      ),
      MAX.rows + 1,
    );
    for (const { name, sequenced } of all) {
      this.#names.tables.add(name);
      for (const column of sequenced) this.#names.sequenced.add(`${name}.${column}`);
    }
    for (const { at, n } of counts) if (n > MAX.rows) this.#names.tooLarge.add(all[at]?.name ?? '');
    for (const { name, source } of all) {
      if (!this.#names.tooLarge.has(name) || this.#large.has(name)) continue;
      this.#large.set(name, { source, fingerprint: await this.#fingerprintOf(source) });
    }
    const rowsOf = (name: string) => this.#tables.find((one) => one.name === name)?.rows ?? new Map();
    this.#tables = all
      .filter(({ name }) => !this.#names.tooLarge.has(name))
      .map((one) => ({ ...one, rows: rowsOf(one.name) }));
    this.#horizon = null;
  }

  /** The number of rows of each table, and those that were written since the horizon. A table without a key is read whole. */
  async #read(tables: readonly Table[], horizon: string | null) {
    const queries = tables.map(
      ({ source, key }, at) => `select ${at} as at, count(*)::int as n,
        json_agg(json_build_array(json_build_array(${key ?? ''})::text, to_json(t.*)))
          filter (where ${key === null} or $1::text is null or age(t.xmin) <= age($1::text::xid)) as rows
        from only ${source} t`,
    );
    const found = await this.#askEach(queries, horizon);
    return found.flatMap(({ at, n, rows }) =>
      tables.slice(at, at + 1).map((table) => ({ table, n, rows: rows ?? [] })),
    );
  }

  async #askEach(queries: readonly string[], value: Json): Promise<readonly Found[]> {
    return queries.length === 0 ? [] : this.#ask<Found>(`${queries.join(' union all ')} order by 1`, value);
  }

  #ask<Row>(query: string, ...values: Json[]): Promise<readonly Row[]> {
    return ask(this.#inspector, { kind: 'sql', database: this.#database, query, values });
  }
}

/** Without a primary key, a row is known by its content. */
function numbered(rows: NonNullable<Found['rows']>): [string, Json][] {
  const times = new Map<string, number>();
  return rows.map(([, row]) => {
    const text = stringifyJson(row);
    times.set(text, (times.get(text) ?? 0) + 1);
    return [`${times.get(text)} ${text}`, row];
  });
}

function changesOf({ name, key, rows }: Table, now: ReadonlyMap<string, Json>): Change[] {
  const differ = (a: Json | undefined, b: Json | undefined) => a !== b && stringifyJson([a]) !== stringifyJson([b]);
  const changes = [...new Set([...rows.keys(), ...now.keys()])]
    .filter((id) => differ(rows.get(id), now.get(id)))
    .map((id): Change => ({ kind: 'table', name, before: rows.get(id), after: now.get(id) }));
  const [removed, added] = changes;
  const isUpdate = key === null && changes.length === 2 && removed?.before !== undefined && added?.after !== undefined;
  return isUpdate ? [{ ...removed, after: added.after }] : changes;
}

/**
 * Returns the time in seconds, and the keys of all databases of the server in buckets, as JSON. Of a bucket whose digest is
 * still that in ARGV, it returns nothing.
 */
const BUCKETS = 128;
const READ_KEYS = `
local buckets, total = {}, 0
for at = 1, #ARGV do buckets[at] = {} end
for db = 0, 15 do
  if redis.pcall('select', db).err then break end
  total = total + redis.call('dbsize')
  if total > ${MAX.keys} then return redis.error_reply('it has more than ${number(MAX.keys)} keys') end
  for _, key in ipairs(redis.call('keys', '*')) do
    local bucket = buckets[tonumber(string.sub(redis.sha1hex(key), 1, 4), 16) % #ARGV + 1]
    bucket[#bucket + 1] = db .. ' ' .. key .. redis.sha1hex(redis.call('dump', key) or '')
  end
end
local readers = { string = { 'get' }, hash = { 'hgetall' }, list = { 'lrange', 0, -1 }, set = { 'smembers' },
  zset = { 'zrange', 0, -1, 'withscores' }, stream = { 'xlen' } }
local changed = {}
for at, bucket in ipairs(buckets) do
  table.sort(bucket)
  local digest, keys = redis.sha1hex(table.concat(bucket)), {}
  if digest ~= ARGV[at] then
    for _, line in ipairs(bucket) do
      local db, key = string.match(string.sub(line, 1, -41), '^(%d+) (.*)$')
      redis.call('select', db)
      local kind = redis.call('type', key).ok
      local reader = readers[kind] or { 'exists' }
      keys[#keys + 1] = { line, key, kind, redis.call('expiretime', key), redis.call(reader[1], key, unpack(reader, 2)) }
    end
    changed[#changed + 1] = { at - 1, digest, keys }
  end
end
return { tonumber(redis.call('time')[1]), changed }`;

const DIGEST_LENGTH = 40;

/** `line` has the database, the key, and the digest of its value. `endSeconds` is negative for a key without a lifetime. */
type Key = readonly [line: string, name: string, type: string, endSeconds: number, value: Json];

class RedisCopy implements Copy {
  readonly #inspector: Inspector;
  readonly #database: string;
  readonly #buckets = Array.from({ length: BUCKETS }, () => ({ digest: '', keys: new Map<string, Key>() }));

  constructor(inspector: Inspector, database: string) {
    this.#inspector = inspector;
    this.#database = database;
  }

  get cost(): number {
    return this.#buckets.reduce((sum, { keys }) => sum + keys.size / PER_EPISODE.keys, 0);
  }

  async changes(): Promise<readonly Change[]> {
    const words = ['eval_ro', READ_KEYS, 0, ...this.#buckets.map(({ digest }) => digest)];
    const [nowSeconds, changed] = await ask<readonly [number, readonly [number, string, readonly Key[]][]]>(
      this.#inspector,
      {
        kind: 'redis',
        database: this.#database,
        words,
      },
    );
    return changed.flatMap(([at, digest, found]) => {
      const old = this.#buckets[at]?.keys ?? new Map<string, Key>();
      const keys = new Map(found.map((key) => [key[0].slice(0, -DIGEST_LENGTH), key]));
      this.#buckets[at] = { digest, keys };
      return [...new Map([...old, ...keys])].flatMap(([id, [, name, , endSeconds]]): Change[] => {
        const [before, after] = [old.get(id), keys.get(id)];
        if (before?.[0] === after?.[0]) return [];
        const values = { before: before && contentOf(before), after: after && contentOf(after) };
        // Redis rounds the end to the nearest second.
        const isDeleted = after === undefined && endSeconds > nowSeconds + 1;
        const endsSoon = endSeconds >= 0 && endSeconds <= nowSeconds + 1;
        return [{ kind: 'key', name, expires: endSeconds >= 0, isDeleted, endsSoon, ...values }];
      });
    });
  }
}

/** A sorted set is like a hash with the scores as values. */
function contentOf([, , type, , value]: Key): Json {
  if (!Array.isArray(value) || (type !== 'hash' && type !== 'zset')) return value;
  return Object.fromEntries(value.flatMap((field, at) => (at % 2 === 0 ? [[field, value[at + 1]]] : [])));
}
