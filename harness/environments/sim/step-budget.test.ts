import { expect, test } from 'vitest';
import { Scheduler } from './scheduler.ts';
import { StepBudget } from './step-budget.ts';

/** With this cost, three nodes get 75 steps a second, 45 for a request, and a reserve of 1,500. */
const COST = 1_000;

test.each([
  { steps: 74, requests: 0, stormSecond: undefined },
  { steps: 500, requests: 10, stormSecond: undefined },
  { steps: 500, requests: 0, stormSecond: 103 },
  { steps: 1_501, requests: 99, stormSecond: 100 },
])('$steps steps and $requests requests a second, after a calm time', ({ steps, requests, stormSecond }) => {
  const scheduler = new Scheduler();
  const budget = new StepBudget(scheduler, 3, COST);
  for (let second = 100; second < 200; second++) {
    scheduler.now = second * 1e9;
    for (let request = 0; request < requests; request++) budget.addRequest();
    for (let step = 0; step < steps; step++) budget.take();
  }
  scheduler.now *= 1_000;
  expect([budget.stormNs, budget.take()]).toEqual([stormSecond && stormSecond * 1e9, stormSecond === undefined]);
});

test('a burst ends sooner after a violation', () => {
  const budget = new StepBudget(new Scheduler(), 3, COST);
  budget.noteViolation();
  expect(Array.from({ length: 1_500 }, () => budget.take()).filter(Boolean)).toHaveLength(50);
});
