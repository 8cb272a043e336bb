/**
 * Every step and arrow in the story of every planted bug is true. causes.snapshot.txt has the title of each story, to
 * show what a change does to them. `vitest -u` writes it again.
 */
import { expect, test } from 'vitest';
import { causeOf } from '../explain/cause/steps.ts';
import { regression, regressionNames } from '../testing/cli/regressions.ts';
import { falseStatements } from '../testing/fuzz/causes/false-steps.ts';
import { recorded } from '../testing/fuzz/causes/recorded-run.ts';

const names = regressionNames().filter((name) => regression(name).bug !== null);
const titles = new Map<string, string>();

test.each(names)('%s', async (name) => {
  const plan = regression(name);
  const found = await causeOf(plan);
  if (found === undefined) throw new Error('the regression has no cause');
  expect(falseStatements(found, await recorded(plan))).toEqual([]);
  // A fault may need a second step for its restart.
  const { messages, faults } = plan.reproduction;
  expect(found.untold).toBe(0);
  expect(found.steps.filter(({ isExtra }) => !isExtra).length).toBeLessThanOrEqual(
    Math.max(16, 10 + messages.length + 2 * faults.length),
  );
  const wrong = found.steps.findIndex(({ isViolation }) => isViolation);
  const node = found.steps[wrong]?.node;
  // If a repeated message has brought the old value back, the debugger stops at that message.
  if (found.kind === 'stale-read' && node !== undefined && name !== 'raft-retry-applied-twice')
    expect(found.focus).toMatchObject({ step: wrong + 1, node });
  titles.set(name, `${name}: ${found.cause}\n`);
});

test('the titles are as before', async ({ skip }) => {
  skip(titles.size < names.length, 'not all causes were searched');
  await expect([...titles.values()].join('')).toMatchFileSnapshot('causes.snapshot.txt');
});
