import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { DEFAULTS, type PlanOptions } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { runTest } from '../run.ts';
import { contactOf } from './contacts.ts';
import { readersOf } from './readers.ts';

const planWith = (options: Partial<PlanOptions>) =>
  planOf({ ...DEFAULTS, nodes: 3, concurrency: '6', timeLimitSeconds: 3, seed: 1, readerShare: 0.5, ...options });

test('readers only read under load, and stay with their node while the others leave it', async () => {
  const plan = planWith({ nemesis: 'pause:primaries', nemesisIntervalSeconds: 0.7, failoverSeconds: 0.05, rate: 40 });
  const events: Op[] = [];
  expect((await runTest(plan, { store: null, onOp: (op) => events.push(op) })).valid).toBe(true);
  const underLoad = events.filter(({ type, time }) => type === 'invoke' && time < 3e9);
  const ofThreads = (isReader: boolean) => underLoad.filter(({ process }) => Number(process) % 6 < 3 === isReader);
  expect([...new Set(ofThreads(true).map(({ f }) => f))]).toEqual(['read']);
  const writes = ofThreads(false).filter(({ f }) => f !== 'read');
  const isAway = ({ process }: Op) =>
    contactOf({ plan, target: {} }, Number(process)) !== `n${1 + (Number(process) % 3)}`;
  expect(writes.some(isAway)).toBe(true);
  // Visitors take the numbers of threads too, but each reads only once.
  const processes = ofThreads(true)
    .filter(isAway)
    .map(({ process }) => process);
  expect(new Set(processes).size).toBe(processes.length);
});

test('one client is left to write', () => {
  expect(readersOf(planWith({ concurrency: '2', readerShare: 0.9 }))).toBe(1);
});

test('a workload without reads of single keys has no readers', () => {
  expect(() => planWith({ target: 'locks' })).toThrow(/^--readers needs reads of single keys, which workload lock /);
});
