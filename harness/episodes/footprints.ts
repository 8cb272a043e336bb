/** Finds the footprints of statements. */
import type { Command } from '../environments/gate/cutter.ts';
import type { Statement } from '../environments/gate/gate.ts';
import type { Footprint } from './footprint.ts';
import type { Stage } from './stage.ts';

export interface Footprints {
  /** `transaction` has the commands of its open transaction, and may include its own. */
  of(statement: Statement, transaction: readonly Command[]): Promise<Footprint>;
}

export function footprintsOn(_stage: Stage): Footprints {
  return { of: async () => 'all' };
}
