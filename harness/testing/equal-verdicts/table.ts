/** Makes one test for each cell of the table of equal verdicts: a system has one verdict, in whichever way it is tested. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { build } from '../built.ts';
import { ONLY_IN_FULL_RUN } from '../rows.ts';
import { reasonWithout } from '../sim/server/servers.ts';
import { reasonWithoutPython } from '../unchanged/machine.ts';
import { SYSTEMS } from './systems.ts';
import { WAYS } from './ways.ts';

/** The names of a system and of a way. */
export type Cell = readonly [system: string, way: string];

const ALL_CELLS: readonly Cell[] = SYSTEMS.flatMap((system) =>
  WAYS.filter(({ fits }) => fits?.(system) ?? true).map((way): Cell => [system.name, way.name]),
);

/** With `2/12`, every twelfth cell is tested, from the second one on. */
const [SHARD = 1, SHARDS = 1] = process.env.HARNESS_TABLE_SHARD?.split('/').map(Number) ?? [];

export function testCells(gateCells: readonly Cell[]): void {
  let parent = '';
  beforeAll(async () => {
    parent = realpathSync(mkdtempSync(join(tmpdir(), 'harness-verdicts-')));
    if (!process.env.HARNESS_UNDER_TEST) await build();
  });
  afterAll(() => rmSync(parent, { recursive: true, force: true }));
  const [noPostgres, noPython] = [reasonWithout('postgres'), reasonWithoutPython()];
  const cells = [...new Map([...gateCells, ...ALL_CELLS].map((cell) => [String(cell), cell])).values()];
  for (const [systemName, wayName] of cells.filter((_, at) => at % SHARDS === SHARD - 1)) {
    const [system, way] = [SYSTEMS.find(({ name }) => name === systemName), WAYS.find(({ name }) => name === wayName)];
    if (system === undefined || way === undefined) throw new Error(`the table has no cell ${systemName}, ${wayName}`);
    const expected = system.isUnknown ? 'unknown' : system.fails === undefined ? 'valid' : 'invalid';
    const obstacle = (system.postgres && noPostgres) || (way.name.includes('unchanged program') && noPython);
    const isInGate = gateCells.some((cell) => cell[0] === systemName && cell[1] === wayName);
    test.skipIf(obstacle)(
      `${system.name} is ${expected}: ${obstacle || way.name}`,
      isInGate ? {} : ONLY_IN_FULL_RUN,
      async () => {
        expect(await way.verdictOf(system, parent)).toBe(expected);
      },
    );
  }
}
