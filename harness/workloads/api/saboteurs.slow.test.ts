/** The short form of the table of saboteurs. `saboteur-seeds.slow.test.ts` runs all cells, with two seeds. */
import { expect, test } from 'vitest';
import { CELLS, verdictsOf } from '../../testing/workloads/api/saboteurs.ts';

const SHORT = CELLS.filter(([saboteur, kind]) =>
  ['all', saboteur === 'errors-with-200' ? 'graphql' : 'receipt'].includes(kind),
);

test.each(SHORT)('%s (%s) is %s by %s', async (...cell) => {
  const [, , valid] = cell;
  expect(await verdictsOf(cell, { timeLimitSeconds: 3, rate: 60, recoverySeconds: valid === true ? 30 : 1 })).toEqual([
    valid,
    valid,
  ]);
});
