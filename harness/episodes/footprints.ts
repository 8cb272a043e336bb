/**
 * Finds the footprints of statements. In doubt a footprint is too large, because one that is too small would leave out
 * orders. Its names are `SERVER/schema.table`, quoted as in SQL, `SERVER/key`, and `SERVER/(all else in brackets)`.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { Command } from '../environments/gate/cutter.ts';
import type { Route, Statement } from '../environments/gate/gate.ts';
import type { Access, Destination, Footprint } from './footprint.ts';
import { type Commit, PostgresFootprints } from './footprint-postgres.ts';
import { RedisFootprints } from './footprint-redis.ts';
import { type Stage, serviceOf } from './stage.ts';

export interface Footprints {
  /** `transaction` has the commands of its open transaction, and may include its own. `holdsCommit` leaves out its implicit commit. */
  of(statement: Statement, transaction: readonly Command[], holdsCommit?: boolean): Promise<Footprint>;
  accessOf(statement: Statement): Promise<Access>;
}

const ofStages = new WeakMap<Stage, StageFootprints>();

/** All callers with one stage share what was read from its servers. */
export function footprintsOn(stage: Stage): StageFootprints {
  return ofStages.getOrInsertComputed(stage, () => new StageFootprints(stage));
}

class StageFootprints implements Footprints {
  readonly #stage: Stage;
  readonly #servers = new Map<NodeId, PostgresFootprints | RedisFootprints>();

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  async of(statement: Statement, transaction: readonly Command[], holdsCommit = false): Promise<Footprint> {
    const { route } = statement.connection;
    const named = (names: Iterable<string>) => new Set([...names].map((name) => `${route.server}/${name}`));
    if (route.protocol === 'outside') return { reads: new Set(), locks: new Set(), writes: named(['(calls)']) };
    const footprint = await this.#on(route).of(statement, transaction, holdsCommit);
    if (footprint === 'all') return footprint;
    const rows = new Map([...(footprint.rows ?? [])].map(([name, some]) => [`${route.server}/${name}`, some]));
    return { rows, reads: named(footprint.reads), locks: named(footprint.locks), writes: named(footprint.writes) };
  }

  async accessOf(statement: Statement): Promise<Access> {
    const { route } = statement.connection;
    if (route.protocol === 'outside') return { reads: new Set(), writes: new Set([route.server]) };
    return this.#on(route).accessOf(statement);
  }

  async commitOf(statement: Statement): Promise<Commit> {
    return this.#postgresOf(statement)?.commitOf(statement) ?? 'none';
  }

  async destinationOf(statement: Statement): Promise<Destination | undefined> {
    return this.#postgresOf(statement)?.destinationOf(statement);
  }

  #postgresOf({ connection: { route } }: Statement): PostgresFootprints | undefined {
    const server = route.protocol === 'outside' ? undefined : this.#on(route);
    return server instanceof PostgresFootprints ? server : undefined;
  }

  #on({ server, protocol }: Route): PostgresFootprints | RedisFootprints {
    const Kind = protocol === 'postgres' ? PostgresFootprints : RedisFootprints;
    return this.#servers.getOrInsertComputed(server, () => new Kind(this.#stage, serviceOf(this.#stage, server)?.name));
  }
}
