/** What `--nemesis all` selects for a target with promises, and what a stored plan that says `all` keeps. */
import { expect, test } from 'vitest';
import { checkedTarget } from '../definitions/loading/load.ts';
import { planWith } from '../testing/runner.ts';
import { planIn } from './stored-plan.ts';

const targetWith = (fields: object) => {
  const value = { name: 'own', workloads: ['register'], start() {}, open() {}, ...fields };
  return checkedTarget({ file: 'a test', value, lineOf: () => undefined }, process.cwd());
};
const listing = (faults: string[]) => ({ variants: [{ workloads: ['register'], settings: {}, faults }] });
const IN_MEMORY = { promises: { survivesRestart: false } };

test.each([
  [{}, 'all', 'all'],
  [IN_MEMORY, 'all', 'partition,pause,clock,packet'],
  [IN_MEMORY, 'kill', 'kill'],
  [listing(['pause:clients', 'partition', 'adversary:pause']), 'all', 'pause:clients,partition'],
])('with %j, the nemesis %s is %s', (fields, nemesis, expected) => {
  expect(planWith({ target: targetWith(fields), nemesis }).nemesis).toBe(expected);
});

test('all is refused if nothing is promised', () => {
  expect(() => planWith({ target: targetWith(listing([])), nemesis: 'all' })).toThrow('promises to survive no fault');
});

test.each([
  [{}, 'all'],
  [IN_MEMORY, 'partition,pause,kill,clock,packet,disk'],
  [listing([]), 'partition,pause,kill,clock,packet,disk'],
])('a stored plan that says all keeps its faults with %j', (fields, expected) => {
  const stored = JSON.parse(JSON.stringify(planWith({ target: targetWith({}), nemesis: 'all' })));
  expect(planIn(stored, 'plan.json', targetWith(fields)).nemesis).toBe(expected);
});
