/**
 * Finds the footprints of statements. In doubt a footprint is too large, because one that is too small would leave out
 * orders. Its names are `SERVER/schema.table`, quoted as in SQL, `SERVER/key`, and `SERVER/(all else in brackets)`.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { Command } from '../environments/gate/cutter.ts';
import type { Route, Statement } from '../environments/gate/gate.ts';
import type { Access, Footprint } from './footprint.ts';
import { PostgresFootprints } from './footprint-postgres.ts';
import { RedisFootprints } from './footprint-redis.ts';
import { type Stage, serviceOf } from './stage.ts';

export interface Footprints {
  /** `transaction` has the commands of its open transaction, and may include its own. */
  of(statement: Statement, transaction: readonly Command[]): Promise<Footprint>;
  accessOf(statement: Statement): Promise<Access>;
}

const ofStages = new WeakMap<Stage, StageFootprints>();

/** All callers with one stage share what was read from its servers. */
export function footprintsOn(stage: Stage): StageFootprints {
  const footprints = ofStages.get(stage) ?? new StageFootprints(stage);
  ofStages.set(stage, footprints);
  return footprints;
}

class StageFootprints implements Footprints {
  readonly #stage: Stage;
  readonly #servers = new Map<NodeId, PostgresFootprints | RedisFootprints>();

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  async of(statement: Statement, transaction: readonly Command[]): Promise<Footprint> {
    const { route } = statement.connection;
    const named = (names: Iterable<string>) => new Set([...names].map((name) => `${route.server}/${name}`));
    if (route.protocol === 'outside') return { reads: new Set(), locks: new Set(), writes: named(['(calls)']) };
    const footprint = await this.#on(route).of(statement, transaction);
    if (footprint === 'all') return footprint;
    return { reads: named(footprint.reads), locks: named(footprint.locks), writes: named(footprint.writes) };
  }

  async accessOf(statement: Statement): Promise<Access> {
    const { route } = statement.connection;
    if (route.protocol === 'outside') return { reads: new Set(), writes: new Set([route.server]) };
    return this.#on(route).accessOf(statement);
  }

  #on({ server, protocol }: Route): PostgresFootprints | RedisFootprints {
    const Kind = protocol === 'postgres' ? PostgresFootprints : RedisFootprints;
    const footprints = this.#servers.get(server) ?? new Kind(this.#stage, serviceOf(this.#stage, server)?.name);
    this.#servers.set(server, footprints);
    return footprints;
  }
}
