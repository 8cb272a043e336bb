/** Makes one test for each cell of the table of equal verdicts: a system has one verdict, in whichever way it is tested. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { build } from '../built.ts';
import { reasonWithout } from '../sim/server/servers.ts';
import { reasonWithoutPython } from '../unchanged/machine.ts';
import { SYSTEMS } from './systems.ts';
import type { Way } from './ways.ts';

export function testWays(ways: readonly Way[]): void {
  let parent = '';
  beforeAll(async () => {
    parent = realpathSync(mkdtempSync(join(tmpdir(), 'harness-verdicts-')));
    if (!process.env.HARNESS_UNDER_TEST) await build();
  });
  afterAll(() => rmSync(parent, { recursive: true, force: true }));
  const [noPostgres, noPython] = [reasonWithout('postgres'), reasonWithoutPython()];
  const cells = SYSTEMS.flatMap((system) =>
    ways.filter(({ fits }) => fits?.(system) ?? true).map((way) => ({ system, way })),
  );
  for (const { system, way } of cells) {
    const expected = system.isUnknown ? 'unknown' : system.fails === undefined ? 'valid' : 'invalid';
    const obstacle = (system.postgres && noPostgres) || (way.name.includes('unchanged program') && noPython);
    test.skipIf(obstacle)(`${system.name} is ${expected}: ${obstacle || way.name}`, async () => {
      expect(await way.verdictOf(system, parent)).toBe(expected);
    });
  }
}
