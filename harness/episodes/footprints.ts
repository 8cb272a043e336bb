/**
 * Finds the footprints of statements. In doubt a footprint is too large, because one that is too small would leave out
 * orders. Its names are `SERVER/schema.table`, quoted as in SQL, `SERVER/key`, and `SERVER/(all else in brackets)`.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { Command } from '../environments/gate/cutter.ts';
import type { Statement } from '../environments/gate/gate.ts';
import type { Footprint } from './footprint.ts';
import { PostgresFootprints } from './footprint-postgres.ts';
import { RedisFootprints } from './footprint-redis.ts';
import { type Stage, serviceOf } from './stage.ts';

export interface Footprints {
  /** `transaction` has the commands of its open transaction, and may include its own. */
  of(statement: Statement, transaction: readonly Command[]): Promise<Footprint>;
}

export function footprintsOn(stage: Stage): Footprints {
  const servers = new Map<NodeId, Footprints>();
  return {
    async of(statement, transaction) {
      const { server, protocol } = statement.connection.route;
      if (protocol === 'outside') return { reads: new Set(), locks: new Set(), writes: new Set([`${server}/(calls)`]) };
      const Kind = protocol === 'postgres' ? PostgresFootprints : RedisFootprints;
      const footprints: Footprints = servers.get(server) ?? new Kind(stage, serviceOf(stage, server)?.name);
      servers.set(server, footprints);
      const footprint = await footprints.of(statement, transaction);
      if (footprint === 'all') return footprint;
      const named = (names: ReadonlySet<string>) => new Set([...names].map((name) => `${server}/${name}`));
      return { reads: named(footprint.reads), locks: named(footprint.locks), writes: named(footprint.writes) };
    },
  };
}
