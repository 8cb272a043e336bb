/** Runs each cell of the table of saboteurs with two seeds, and with the default time for recovery. */
import { describe, expect, test } from 'vitest';
import { SEED } from '../../testing/seed.ts';
import { CELLS, verdictsOf } from '../../testing/workloads/api/saboteurs.ts';

describe.each([SEED, SEED + 1])('seed %i', (seed) => {
  test.each(CELLS)('%s (%s) is %s by %s', async (...cell) => {
    const [, , valid] = cell;
    expect(await verdictsOf(cell, { seed, timeLimitSeconds: 5 })).toEqual([valid, valid]);
  });
});
