/**
 * Puts the rows of PostgreSQL back to what they were before the first request, for races that only the first requests ever can
 * have. It writes only to servers that the run has started. Sequences, Redis and the memory of services stay as they are.
 */
import type { Json } from '../../core/json.ts';
import { type Stage, Waiter } from '../stage.ts';
import { ask, MAX, OWN_TABLES, Unreadable } from './changes.ts';
import type { Outcome } from './outcome.ts';
import { EXACT } from './values.ts';

const LIST_TABLES = `select format('%I.%I', nspname, relname) as source,
  (select string_agg(quote_ident(attname), ', ' order by attnum) from pg_attribute
    where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '') as columns
  ${OWN_TABLES} order by 1`;

interface SavedTable {
  readonly source: string;
  readonly columns: string;
  /** An array in the server's own notation, which keeps each value exactly. Null if the table is too large. */
  readonly rows: string | null;
}

/** By the name of the database. */
type Snapshot = ReadonlyMap<string, readonly SavedTable[]>;

/** Whether the first run of a request has done something else than the second and the third, which agree on it. */
export function isFirstSpecial([first, second, third]: readonly (Outcome | undefined)[]): boolean {
  if (!(first && second && third)) return false;
  const textsOf = ({ facts, answers }: Outcome): ReadonlyMap<string, string> =>
    new Map([...[...facts].map(([id, { text }]) => [id, text] as const), ['status', `${answers.get(0)?.status}`]]);
  const [a, b, c] = [textsOf(first), textsOf(second), textsOf(third)];
  return [...a.keys(), ...b.keys()].some(
    (id) => !id.includes(EXACT) && a.get(id) !== b.get(id) && b.get(id) === c.get(id),
  );
}

export class StartData {
  readonly #stage: Stage;
  readonly #aftermathMs: () => number;
  #start: Snapshot | undefined;
  /** The data before the first `restore`, while that of the start stands in for it. */
  #latest: Snapshot | undefined;

  constructor(stage: Stage, aftermathMs: () => number) {
    this.#stage = stage;
    this.#aftermathMs = aftermathMs;
  }

  get isSaved(): boolean {
    return this.#start !== undefined;
  }

  /** Does nothing if no database may be restored, or one cannot be read. */
  async save(): Promise<void> {
    try {
      if (this.#stage.serial?.restorable.length) this.#start = await this.#read();
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error;
    }
  }

  /** Throws `Unreadable`. */
  async restore(): Promise<void> {
    if (this.#start === undefined)
      throw new Unreadable('the data of the start can only be restored in a built-in PostgreSQL, and without rules');
    const replaced = await this.#replaceWith(this.#start);
    this.#latest ??= replaced;
  }

  /** Brings back the data that `restore` has replaced, which the services may still refer to. */
  async resume(): Promise<void> {
    if (this.#latest !== undefined) await this.#replaceWith(this.#latest);
    this.#latest = undefined;
  }

  /** A database that cannot be reached any more is the matter of the recovery. */
  async finish(): Promise<void> {
    await this.resume().catch((error: unknown) => {
      if (!(error instanceof Unreadable)) throw error;
    });
  }

  async #replaceWith(snapshot: Snapshot): Promise<Snapshot> {
    // A worker must not lose the rows of the job that it is doing.
    await new Waiter(this.#stage.clock).sleep(this.#aftermathMs());
    const now = await this.#read();
    for (const [database, tables] of snapshot) {
      const changed = tables.filter(({ source, rows }) => {
        const present = now.get(database)?.find((one) => one.source === source)?.rows;
        return rows !== null && typeof present === 'string' && present !== rows;
      });
      if (changed.length > 0) await this.#write(database, changed);
    }
    return now;
  }

  async #read(): Promise<Snapshot> {
    const snapshot = new Map<string, readonly SavedTable[]>();
    for (const database of this.#stage.serial?.restorable ?? []) {
      const tables = (await this.#ask<Omit<SavedTable, 'rows'>>(database, LIST_TABLES)).filter(
        ({ columns }) => columns,
      );
      const queries = tables.map(
        ({ source }, at) => `select ${at} as at,
          case when count(*) <= ${MAX.rows} then coalesce(array_agg(line order by line), '{}')::text end as rows
          from (select (t.*)::text as line from only ${source} t limit ${MAX.rows + 1}) lines`,
      );
      const found =
        tables.length === 0 ? [] : await this.#ask<SavedTable>(database, `${queries.join(' union all ')} order by 1`);
      snapshot.set(
        database,
        tables.map((table, at) => ({ ...table, rows: found[at]?.rows ?? null })),
      );
    }
    return snapshot;
  }

  /** As a replica, the session runs no triggers and checks no foreign keys. After an error, the commit rolls back. */
  async #write(database: string, tables: readonly SavedTable[]): Promise<void> {
    await this.#ask(database, 'begin read write');
    try {
      await this.#ask(database, 'set local session_replication_role = replica');
      for (const { source, columns, rows } of tables) {
        await this.#ask(database, `delete from only ${source}`);
        const saved = `select ${columns} from unnest($1::${source}[])`;
        await this.#ask(database, `insert into ${source} (${columns}) overriding system value ${saved}`, rows);
      }
    } finally {
      await this.#ask(database, 'commit');
    }
  }

  #ask<Row>(database: string, query: string, ...values: Json[]): Promise<readonly Row[]> {
    return ask(this.#stage.inspector, { kind: 'sql', database, query, values });
  }
}
