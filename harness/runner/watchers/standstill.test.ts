import { expect, test } from 'vitest';
import type { NodeStatus } from '../../../targets/target.ts';
import { hasRuleAndPlace, proposal } from '../../campaign/bugs/condition.ts';
import { isSameSymptom, symptomOf, TOLERANCES } from '../bug/symptom.ts';
import { RecentStates } from './standstill.ts';

const nodes = ['n1', 'n2', 'n3'];
const led = (lengths: number[], term = 1) => lengths.map((logLength, at) => ({ primary: at === 0, term, logLength }));

test.each<[string | undefined, object, (second: number) => Partial<NodeStatus>[]]>([
  [undefined, {}, () => []],
  ['no-leader', {}, (term) => nodes.map(() => ({ term }))],
  ['no-leader', {}, (term) => led([5, 5, 5], term)],
  ['no-leader', { out: ['n1'] }, () => led([5, 5, 5])],
  ['no-commit', {}, () => led([5, 5, 5])],
  ['no-commit', {}, () => led([9, 5, 4])],
  ['no-commit', { out: ['n3'] }, (second) => led([9 + second, 8 + second, 4])],
  ['replica-behind', { out: ['n3'] }, () => led([9, 5, 8])],
  ['replica-behind', { servesSome: true }, () => led([9, 5, 9])],
  ['request-hangs', { servesSome: true }, () => led([9, 9, 9])],
])('the states show %s with %j (%#)', (kind, options, statusesAt) => {
  let second = 0;
  const status = (node: string) => ({ role: 'node', primary: false, ...statusesAt(second)[nodes.indexOf(node)] });
  const states = new RecentStates({ nodes, status });
  for (; second < 5; second++) states.sample();
  expect(states.standstill(options)?.kind).toBe(kind);
  expect(states.standstill(options)?.behind).toEqual(kind === 'replica-behind' ? ['n2'] : undefined);
});

test.each([
  [{ standstill: 'no-leader' }, true],
  [{ standstill: 'no-commit' }, false],
  [{}, true],
])('a stored failure with %j covers one without a leader: %s', (fields, expected) => {
  const plain = { checker: 'liveness', shape: 'no-recovery', because: '' };
  const [stored, found] = [
    { ...plain, ...fields },
    { ...plain, standstill: 'no-leader' },
  ];
  expect(isSameSymptom(stored, found, TOLERANCES.replay)).toBe(expected);
  expect(isSameSymptom(symptomOf(stored), symptomOf(found), TOLERANCES.knownBug)).toBe(expected);
  expect(hasRuleAndPlace(proposal({ ...symptomOf(stored), isShrunk: true }, []), symptomOf(found))).toBe(expected);
});
