import { expect, test } from 'vitest';
import { nemesisBites } from './nemesis.ts';
import { type EventLine, historyFrom } from './testing/operations.ts';

const { signal } = new AbortController();
const plan = [
  { name: 'partition', bites: 'messages dropped' },
  { name: 'pause', bites: 'events delayed' },
];
/** The two events of a fault: the decision, and the result. */
const fault = (nemesis: string, bites: number): EventLine[] => [
  [0, 'nemesis', 'info', 'start', { nemesis, decision: {} }],
  [1, 'nemesis', 'info', 'start', { nemesis, decision: {}, bites, detail: null }],
];

test('adds up the effects of each nemesis', async () => {
  const history = historyFrom([...fault('partition', 0), ...fault('partition', 5), ...fault('pause', 2)]);
  expect(await nemesisBites(plan).check(history, signal)).toEqual({
    checklist: ['partition', 'pause'].map((name) => ({ kind: 'nemesis', name, state: 'held' })),
    valid: true,
    evidence: { nemeses: { partition: { faults: 2, bites: 5 }, pause: { faults: 1, bites: 2 } } },
  });
});

test('a nemesis without any effect makes the run unknown', async () => {
  const history = historyFrom([
    ...fault('partition', 0),
    ...fault('pause', 2),
    [2, 'nemesis', 'info', 'heal-partition', { nemesis: 'partition', bites: 0 }],
  ]);
  expect(await nemesisBites(plan).check(history, signal)).toMatchObject({
    valid: 'unknown',
    because: 'These nemeses had no effect: partition (1 fault, 0 messages dropped).',
  });
  expect(await nemesisBites(plan).check([], signal)).toMatchObject({ valid: 'unknown' });
});

test('a plan without nemeses is valid', async () => {
  expect(await nemesisBites([]).check([], signal)).toMatchObject({ valid: true });
});
