/** Runs of correct targets that `npm run fuzz alarms` once found invalid. */
import { expect, test } from 'vitest';
import type { PlanOptions } from '../../../plan/plan.ts';
import { notValid } from '../../../runner/result.ts';
import { runTest } from '../../../runner/run.ts';
import { planWith } from '../../runner.ts';
import { extremePlan } from './extreme-plans.ts';

test.each<[string, Partial<PlanOptions>]>([
  ['a request for a lock times out', { target: 'locks', opTimeoutSeconds: 0.1, timeLimitSeconds: 5, seed: 2 }],
  ['no operation is as fast as the timeout', { target: 'raft', opTimeoutSeconds: 0.001 }],
  [
    '200 clients would overload a slow cluster if they all asked at once',
    {
      target: 'multi-paxos',
      settings: { 'phase-one': 'always', window: 1 },
      concurrency: '200',
      opTimeoutSeconds: 0.5,
      rate: 1,
    },
  ],
  [
    'a slow cluster needs more than a second to serve all its clients',
    {
      target: 'multi-paxos',
      workload: 'rw-register',
      settings: { 'phase-one': 'always' },
      nodes: 3,
      zones: '1-1-1',
      rttMs: '20',
      concurrency: '16',
      rate: 309,
      opTimeoutSeconds: 0.1,
    },
  ],
  [
    'a key that one client failed to read back is read by another one',
    {
      target: 'paxos',
      nemesis: 'compound@0.13,packet:duel@0.17,slow:network',
      nodes: 2,
      concurrency: '35',
      rate: 168,
      keyCount: 100,
      opsPerKey: 400,
      opTimeoutSeconds: 0.1,
      readBack: true,
      seed: 2061220144,
    },
  ],
  [
    '25 nodes ask for a lease after they have restarted together',
    {
      target: 'elections',
      settings: { election: 'lease' },
      workload: 'leadership',
      nemesis: 'kill:all@0.3,clock:bump@0.05',
      nodes: 25,
      concurrency: '2',
      rate: 10,
      timeLimitSeconds: 1.5,
      opTimeoutSeconds: 0.5,
      failoverSeconds: 0.05,
      seed: 840912822,
    },
  ],
  [
    'visitors have been opened after the clients with a short timeout',
    {
      target: 'multi-paxos',
      workload: 'rw-register',
      settings: { 'phase-one': 'always' },
      nemesis: 'clock@0.05,pause:one@0.25,disk@0.25',
      concurrency: '3',
      rate: 20,
      keyCount: 60,
      opsPerKey: 1,
      opTimeoutSeconds: 0.005,
      failoverSeconds: 1,
      readBack: true,
      seed: 706505744,
    },
  ],
  [
    'the servers of Redlock are further away than a twentieth of the TTL',
    { target: 'redlock', settings: { 'ttl-ms': 300 }, nodes: 3, zones: '3', rttMs: '20', concurrency: '1' },
  ],
  [
    'an operation of a recipe waits for longer than the timeout',
    { target: 'kv', workload: 'configuration-recipe', nodes: 1, concurrency: '1', opTimeoutSeconds: 0.1 },
  ],
])('%s', async (_name, options) => {
  const { checkers } = await runTest(planWith({ timeLimitSeconds: 1, ...options }), { store: null });
  expect(notValid(checkers).filter(([, { valid }]) => valid === false)).toEqual([]);
  expect(checkers.liveness?.valid).toBe(true);
});

test('the plans have no planted bug, and reach the extremes', () => {
  const plans = Array.from({ length: 100 }, (_, index) => extremePlan(1, index));
  expect(plans.filter(({ bug }) => bug !== null)).toEqual([]);
  expect(plans.map(({ nodes }) => nodes)).toEqual(expect.arrayContaining([1, 25]));
  expect(plans.map(({ concurrency }) => concurrency)).toEqual(expect.arrayContaining([1, 200]));
  expect(plans.map(({ opTimeoutSeconds }) => opTimeoutSeconds)).toContain(0.001);
  expect(extremePlan(1, 7)).toEqual(plans[7]);
});
