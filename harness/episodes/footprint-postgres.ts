/** The footprints on one server of PostgreSQL: keeps its catalog, and puts the effects of a statement into its transaction. */
import type { Command } from '../environments/gate/cutter.ts';
import type { Connection, Statement } from '../environments/gate/gate.ts';
import { type SqlKind, type SqlText, statementsIn } from '../environments/wire/sql-text.ts';
import { withoutComments } from '../environments/wire/sql-tokens.ts';
import { type Access, ALL_ROWS, type Destination, type Footprint, type Rows } from './footprint.ts';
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

/**
 * Two `insert ... where not exists` both insert if both run before either commits. So the commit of such a statement must
 * be a step of its own: it is `separable` or `inseparable`. With `none`, it has no commit, or that needs no step.
 */
export type Commit = 'none' | 'separable' | 'inseparable';

interface Part {
  readonly kind: SqlKind;
  readonly effects: Effects;
  /** The whole command, if this part may choose an isolation level or a timeout. */
  readonly setting: string;
  /** With AND CHAIN, the next transaction begins at once. */
  readonly chains: boolean;
}

const opaqueEffects = (hidesWrites: boolean): Effects => Object.assign(new Effects(), { isOpaque: true, hidesWrites });
const OPAQUE: Part = {
  kind: 'opaque',
  effects: opaqueEffects(true),
  setting: '',
  chains: false,
};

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

  async of(statement: Statement, transaction: readonly Command[], holdsCommit = false): Promise<Footprint> {
    const { connection } = statement;
    const { catalog, before, own } = await this.#analyse(statement, transaction);
    if (catalog === undefined) return 'all';
    if ([...before, ...own].some(isOpaque)) {
      this.#mayChange = true;
      return 'all';
    }
    const modes = [
      catalog.defaults,
      ...connection.session.settings,
      ...[...before, ...own].map(({ setting }) => setting),
    ].join('\n');
    const footprint = footprintOf({ before, own, holdsCommit }, modes, catalog);
    if (footprint.locks.has(ADVISORY_LOCKS)) this.#advised.add(connection);
    if (this.#advised.has(connection)) footprint.reads.add(holderOf(ADVISORY_LOCKS));
    return footprint;
  }

  async accessOf(statement: Statement): Promise<Access> {
    const { catalog, own } = await this.#analyse(statement, []);
    if (catalog === undefined || own.some(isOpaque)) return 'all';
    const named = (field: 'contents' | 'changes') =>
      catalog.plainNames(own.flatMap(({ effects }) => [...effects[field]]));
    return { reads: named('contents'), writes: named('changes') };
  }

  /** Undefined if it only reads. */
  async destinationOf(statement: Statement): Promise<Destination | undefined> {
    if (!statement.commands.some(([sql = '']) => statementsIn(sql)?.some(mayWrite) ?? true)) return undefined;
    const { catalog, own } = await this.#analyse(statement, []);
    const changed = catalog?.foreignTables.filter((name) => own.some(({ effects }) => effects.changes.has(name)));
    const foreignTables = [...(catalog?.plainNames(changed ?? []) ?? [])];
    return { service: this.#database, database: statement.connection.session.database, foreignTables };
  }

  /** Of a statement that is held. */
  async commitOf(statement: Statement): Promise<Commit> {
    const { connection } = statement;
    const { before, own } = await this.#analyse(statement, connection.transaction);
    const last = [...before, ...own].findLast(
      ({ kind }) => kind === 'begin' || kind === 'commit' || kind === 'rollback',
    );
    const staysOpen = last?.kind === 'begin' || last?.chains;
    const committed = staysOpen ? own.slice(0, own.findLastIndex(({ kind }) => kind === 'commit') + 1) : own;
    const ended = committed.some(({ kind }) => kind === 'commit') ? [...before, ...committed] : committed;
    if (ended.some(({ effects }) => effects.defersTrigger && effects.queries)) return 'inseparable';
    if (!readsToWrite(committed.map(({ effects }) => effects))) return 'none';
    return connection.canSeparate(statement) && !own.some(({ effects }) => effects.commits)
      ? 'separable'
      : 'inseparable';
  }

  /** `catalog` is undefined if it is not known, or is not that of the connection. */
  async #analyse({ commands, connection }: Statement, transaction: readonly Command[]) {
    await this.#refresh();
    const isKnown = this.#known && isReadable(connection.session.settings.join('\n'), this.#known.catalog);
    const { catalog, parts } = (isKnown ? this.#known : undefined) ?? {};
    const partsOf = (command: Command): readonly Part[] => {
      const found = parts?.get(command) ?? partsIn(command, catalog);
      parts?.set(command, found);
      return found;
    };
    const ownAt = transaction.findIndex((command) => commands.includes(command));
    const before = (ownAt < 0 ? transaction : transaction.slice(0, ownAt)).flatMap(partsOf);
    return { catalog, before, own: commands.flatMap(partsOf) };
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

/** By its text alone, which is all that is known in another database. Any function may write, and so may a block. */
const mayWrite = ({ kind, writes, calls, tokens }: SqlText): boolean =>
  kind === 'opaque' ||
  (kind === 'query' && (writes.length + calls.length > 0 || /^(?:do|execute)$/.test(tokens[0]?.text ?? '')));

const isOpaque = ({ kind, effects }: Part): boolean => kind === 'opaque' || effects.isOpaque;

/**
 * Whether what they write may depend on a read that misses an uncommitted write. A plain update waits for such a write,
 * and reads its row again. An update that finds no row, with an insert after it, does not.
 */
function readsToWrite(all: readonly Effects[]): boolean {
  const writes = all.flatMap((effects) => effects.writes);
  const decides = (one: Effects['writes'][number]): boolean =>
    one.searches &&
    writes.some((other) => other !== one && (other.table === one.table || other.isTriggered === one.isTriggered));
  return (
    all.some((one) => one.hidesWrites || (writes.length > 0 && (one.queries || one.probes))) || writes.some(decides)
  );
}

function partsIn(command: Command, catalog: Catalog | undefined): readonly Part[] {
  const [sql = ''] = command;
  const partOf = (text: SqlText): Part => {
    const { kind } = text;
    const effects =
      kind === 'query'
        ? (catalog?.effectsOf(text, command.parameters ?? []) ??
          opaqueEffects(text.writes.length > 0 || text.sources.length === 0))
        : new Effects();
    if (kind === 'notify') effects.changes.add(NOTIFICATIONS);
    const isSetting =
      kind === 'begin' || kind === 'setting' || kind === 'private' || text.outline.includes('set_config');
    return {
      kind,
      effects,
      setting: isSetting ? withoutComments(sql) : '',
      chains: text.outline.endsWith('and chain'),
    };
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
  readonly holdsCommit: boolean;
}

/** `modes` has all texts that may choose the isolation level or a timeout. The strictest one counts. */
function footprintOf(parts: Parts, modes: string, catalog: Catalog) {
  const [reads, locks, writes] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const rows = new Map<string, readonly Rows[]>();
  const add = (set: Set<string>, names: Iterable<string>, by?: Effects): void => {
    for (const name of names) {
      set.add(name);
      rows.set(name, [...new Set([...(rows.get(name) ?? []), ...(by?.rows.get(name) ?? ALL_ROWS)])]);
    }
  };
  let [held, isOpen, hasSnapshot]: [Effects[], boolean, boolean] = [[], false, false];
  const settle = (kind: Part['kind']): void => {
    const isChecked = (kind === 'commit' || kind === 'check') && held.some(({ defers }) => defers);
    for (const effects of held) {
      add(locks, effects.locks, effects);
      if (isChecked) add(reads, effects.reads, effects);
      if (kind === 'commit') add(writes, effects.changes, effects);
    }
  };
  for (const [at, { kind, effects, chains }] of [...parts.before, ...parts.own].entries()) {
    if (at >= parts.before.length) {
      for (const one of held) add(reads, [...one.locks].map(holderOf));
      add(reads, effects.reads, effects);
      add(locks, effects.locks, effects);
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
  if (!isOpen && !parts.holdsCommit) settle('commit');
  // Which of these transactions fails, and when, depends on the order of all their statements.
  if (/serializable/i.test(modes)) locks.add('(serializable transactions)');
  return { reads, locks, writes, rows };
}
