/** The footprints on one server of PostgreSQL: keeps its catalog, and puts the effects of a statement into its transaction. */
import type { Command } from '../environments/gate/cutter.ts';
import type { Connection, Statement } from '../environments/gate/gate.ts';
import { type SqlText, statementsIn } from '../environments/wire/sql-text.ts';
import type { Access, Footprint } from './footprint.ts';
import {
  ADVISORY_LOCKS,
  CATALOG_QUERY,
  Catalog,
  type CatalogRow,
  Effects,
  NOTIFICATIONS,
  VERSION_QUERY,
} from './footprint-catalog.ts';
import type { Stage } from './stage.ts';

/** By the outline of a statement. The first that fits counts. All others, such as DDL, LOCK and EXECUTE, are opaque. */
const KINDS = [
  ['opaque', /^\w+ prepared\b|^(?:\( )*(?:select|with)\b.*(?<!\b(?:insert|merge)) into\b/],
  ['query', /^(?:\( )*(?:select|with|insert|update|delete|merge|values|table)\b/],
  ['begin', /^(?:begin|start)\b/],
  ['commit', /^(?:commit|end)\b/],
  ['undo', /^rollback(?: work| transaction)? to\b/],
  ['rollback', /^(?:rollback|abort)\b/],
  ['check', /^set constraints\b/],
  ['private', /^(?:set|reset|show|savepoint|release|deallocate)\b/],
  ['notify', /^(?:notify|listen|unlisten)\b/],
] as const;

interface Part {
  readonly kind: (typeof KINDS)[number][0];
  readonly effects: Effects;
  /** The whole command, if this part may choose an isolation level or a timeout. */
  readonly setting: string;
  /** With AND CHAIN, the next transaction begins at once. */
  readonly chains: boolean;
}

const OPAQUE: Part = { kind: 'opaque', effects: new Effects(), setting: '', chains: false };

export class PostgresFootprints {
  readonly #stage: Stage;
  readonly #database: string | undefined;
  /** They may hold a lock of the session, which ends with the connection. */
  readonly #advised = new WeakSet<Connection>();
  #known: { version: unknown; catalog: Catalog; parts: WeakMap<Command, readonly Part[]> } | undefined;
  /** The latest request when the version was last asked for. */
  #checkedAt: number | undefined;
  #mayChange = false;

  constructor(stage: Stage, database: string | undefined) {
    this.#stage = stage;
    this.#database = database;
  }

  async of({ commands, connection, isFirstHalf }: Statement, transaction: readonly Command[]): Promise<Footprint> {
    await this.#refresh();
    const { catalog, parts } = this.#known ?? {};
    const settings = connection.session.settings.join('\n');
    if (catalog === undefined || parts === undefined || !isReadable(settings, catalog)) return 'all';
    const partsOf = (command: Command): readonly Part[] => {
      const found = parts.get(command) ?? partsIn(command, catalog);
      parts.set(command, found);
      return found;
    };
    const ownAt = transaction.findIndex((command) => commands.includes(command));
    const [before, own] = [
      (ownAt < 0 ? transaction : transaction.slice(0, ownAt)).flatMap(partsOf),
      commands.flatMap(partsOf),
    ];
    if ([...before, ...own].some(({ kind, effects }) => kind === 'opaque' || effects.isOpaque)) {
      this.#mayChange = true;
      return 'all';
    }
    const modes = [catalog.defaults, settings, ...[...before, ...own].map(({ setting }) => setting)].join('\n');
    const footprint = footprintOf({ before, own, isFirstHalf }, modes, catalog);
    if (footprint.locks.has(ADVISORY_LOCKS)) this.#advised.add(connection);
    if (this.#advised.has(connection)) footprint.reads.add(holderOf(ADVISORY_LOCKS));
    return footprint;
  }

  async accessOf({ commands, connection }: Statement): Promise<Access> {
    await this.#refresh();
    const { catalog, parts } = this.#known ?? {};
    if (catalog === undefined || !isReadable(connection.session.settings.join('\n'), catalog)) return 'all';
    const own = commands.flatMap((command) => parts?.get(command) ?? partsIn(command, catalog));
    if (own.some(({ kind, effects }) => kind === 'opaque' || effects.isOpaque)) return 'all';
    const named = (field: 'contents' | 'changes') =>
      catalog.plainNames(own.flatMap(({ effects }) => [...effects[field]]));
    return { reads: named('contents'), writes: named('changes') };
  }

  /** Any request may have changed the schema. Between two requests, only an opaque statement can. */
  async #refresh(): Promise<void> {
    const latest = this.#stage.history.findLastIndex(({ type }) => type === 'invoke');
    if (latest === this.#checkedAt && !(this.#mayChange && this.#known)) return;
    if (latest !== this.#checkedAt) this.#mayChange = false;
    this.#checkedAt = latest;
    const state = await this.#ask<{ readonly version: unknown }>(VERSION_QUERY);
    if (state !== undefined && state.version === this.#known?.version) return;
    const row = state && (await this.#ask<CatalogRow>(CATALOG_QUERY));
    this.#known = row && { version: state?.version, catalog: new Catalog(row), parts: new WeakMap() };
  }

  async #ask<Row>(query: string): Promise<Row | undefined> {
    const reply = await this.#stage.inspector.ask({ kind: 'sql', database: this.#database, query, values: [] });
    return 'value' in reply && Array.isArray(reply.value) ? (reply.value[0] as Row) : undefined;
  }
}

/** Whether the connection uses the database of the catalog, and writes strings in the usual way. */
function isReadable(settings: string, { database }: Catalog): boolean {
  const login = ` ${settings.split('\n', 1)[0]} `;
  const isSame = login.includes(` ${login.includes(' database ') ? 'database' : 'user'} ${database} `);
  return isSame && !/standard_conforming_strings\W+(?:to\W+)?(?:off|false|no|0)/i.test(settings);
}

function partsIn([sql = '']: Command, catalog: Catalog): readonly Part[] {
  const partOf = (text: SqlText): Part => {
    const [kind = 'opaque'] = KINDS.find(([, pattern]) => pattern.test(text.outline)) ?? [];
    const effects = kind === 'query' ? catalog.effectsOf(text) : new Effects();
    if (kind === 'notify') effects.changes.add(NOTIFICATIONS);
    const isSetting = kind === 'begin' || kind === 'private' || text.outline.includes('set_config');
    return { kind, effects, setting: isSetting ? sql : '', chains: text.outline.endsWith('and chain') };
  };
  return statementsIn(sql)?.map(partOf) ?? [OPAQUE];
}

/**
 * Any statement can fail, which frees the locks of its transaction at once. Only a statement that does not wait for these
 * locks can tell when that was. So the former reads this name, and the latter writes it.
 */
const holderOf = (name: string): string => `(holder of ${name})`;

interface Parts {
  /** Of the transaction so far. */
  readonly before: readonly Part[];
  readonly own: readonly Part[];
  readonly isFirstHalf: true | undefined;
}

/** `modes` has all texts that may choose the isolation level or a timeout. The strictest one counts. */
function footprintOf(parts: Parts, modes: string, catalog: Catalog) {
  const [reads, locks, writes] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const add = (set: Set<string>, names: Iterable<string>): void => {
    for (const name of names) set.add(name);
  };
  let [held, isOpen, hasSnapshot]: [Effects[], boolean, boolean] = [[], false, false];
  const settle = (kind: Part['kind']): void => {
    const isChecked = (kind === 'commit' || kind === 'check') && held.some(({ defers }) => defers);
    for (const effects of held) {
      add(locks, effects.locks);
      if (isChecked) add(reads, effects.reads);
      if (kind === 'commit') add(writes, effects.changes);
    }
  };
  for (const [at, { kind, effects, chains }] of [...parts.before, ...parts.own].entries()) {
    if (at >= parts.before.length) {
      for (const one of held) add(reads, [...one.locks].map(holderOf));
      add(reads, effects.reads);
      add(locks, effects.locks);
      if (effects.probes || /lock_timeout/i.test(modes)) add(writes, [...effects.locks].map(holderOf));
      // The first query decides what all later ones see.
      if (kind === 'query' && isOpen && !hasSnapshot && /repeatable|serializable/i.test(modes))
        add(reads, catalog.tables);
      if (['commit', 'rollback', 'undo', 'check'].includes(kind)) settle(kind);
    }
    held.push(effects);
    isOpen ||= kind === 'begin';
    hasSnapshot ||= isOpen && kind === 'query';
    if (kind === 'commit' || kind === 'rollback') [held, isOpen, hasSnapshot] = [[], chains, false];
  }
  if (!isOpen && !parts.isFirstHalf) settle('commit');
  // Which of these transactions fails, and when, depends on the order of all their statements.
  if (/serializable/i.test(modes)) locks.add('(serializable transactions)');
  return { reads, locks, writes };
}
