import { expect, test } from 'vitest';
import { faultsIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { classOf, DUPLICATE, POWER, RESTART, withRestart } from '../../../nemesis/decisions/fault-class.ts';
import { targetNamed } from '../../definitions/names.ts';
import { runTest } from '../../runner/run.ts';
import { entriesOf } from './entries.ts';
import { drawRun } from './index.ts';
import { drawWithout, type Need } from './left-out.ts';

const campaign = { seed: 1, entries: entriesOf({ target: ['raft'] }, () => '') };
const plansWithout = (leftOut: Need) =>
  [10, 11, 12, 13, 14, 15].map((number) => drawRun(campaign, { lane: 'simulated', number, leftOut }).plan);

test.each([RESTART, POWER, DUPLICATE])('runs without %s have only other faults', async (fault) => {
  const classes: string[] = [];
  const onHistory = (history: readonly Op[]) =>
    classes.push(...faultsIn(history).map(({ event }) => classOf({ f: event.f, value: event.decision ?? null })));
  for (const plan of plansWithout({ fault }))
    await runTest({ ...plan, timeLimitSeconds: 1 }, { store: null, onHistory });
  expect(new Set(classes).size).toBeGreaterThan(1);
  expect(withRestart(classes)).not.toContain(fault);
});

test('runs without a setting have another value', () => {
  expect(plansWithout({ setting: 'pre-vote', value: 'off' }).map(({ settings }) => settings['pre-vote'])).not.toContain(
    'off',
  );
});

test.each([
  [RESTART, 'none'],
  [POWER, 'crash:kill+points'],
])('crash points without %s become %s, because they cannot pause', (fault, nemesis) => {
  const drawn = drawRun(campaign, { lane: 'simulated', number: 0 });
  const points = { ...drawn, plan: { ...drawn.plan, nemesis: 'crash:points' } };
  expect(drawWithout({ fault }, targetNamed('raft'), () => points)?.plan.nemesis).toBe(nemesis);
});
