import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { Target } from '../../targets/target.ts';
import { targetNamed } from '../definitions/names.ts';
import type { TestPlan } from '../plan/plan.ts';
import { drawRun } from './campaign.ts';
import { entriesOf } from './entries.ts';
import type { Entry } from './entry.ts';
import { featuresIn, hardlyRun } from './features.ts';

const raft = targetNamed('raft');
const plain = { ...raft, variants: [], promises: {} };

function plansOf(target: Target | undefined, length: number, entries = entriesOf({}, () => '', target)) {
  return Array.from(
    { length },
    (_, number) => drawRun({ seed: 1, entries }, { lane: 'simulated', number }, target).plan,
  );
}
const share = <T>(plans: T[], has: (one: T) => boolean) => plans.filter(has).length / plans.length;
const shareWith = (plans: TestPlan[], pattern: RegExp) => share(plans, ({ nemesis }) => pattern.test(nemesis));

test('each setting of Raft gets a share, and leases get drifting clocks', () => {
  const plans = plansOf(raft, 400);
  const features = plans.map(({ settings }) => featuresIn(raft, settings));
  for (const one of new Set(features.flat()))
    expect(
      share(features, (all) => all.includes(one)),
      one,
    ).toBeGreaterThan(0.05);
  expect(
    shareWith(
      plans.filter(({ settings }) => settings.reads === 'lease'),
      /clock:drift/,
    ),
  ).toBeGreaterThan(0.2);
});

test('a value that is one of fifty in weight gets a tenth of the runs', () => {
  const variants = [
    { workloads: ['register'], settings: {}, weight: 49 },
    { workloads: ['register'], settings: { reads: ['log'] } },
  ];
  expect(share(plansOf({ ...plain, variants }, 300), ({ settings }) => settings.reads === 'log')).toBeCloseTo(0.12, 1);
});

test('a declared operator is in most runs', () => {
  expect(shareWith(plansOf(plain, 100), /operator/)).toBeGreaterThan(0.5);
});

test.each([
  [{}, undefined, false],
  [{}, ['disk', 'partition'], false],
  [{}, ['disk:fail-sync', 'partition'], true],
  [{ survivesFailedSync: true }, undefined, true],
  [{ survivesFailedSync: true }, ['disk', 'partition'], true],
  [{ survivesFailedSync: true }, ['partition'], false],
])('syncs fail with the promises %j and the faults %j: %s', (promises, faults, fails) => {
  const target = {
    ...plain,
    promises,
    variants: [{ workloads: ['register'], settings: {}, ...(faults && { faults }) }],
  };
  expect(shareWith(plansOf(target, 60), /fail-sync/) > 0).toBe(fails);
});

test('names the settings and nemeses that were in hardly any run', () => {
  const target = { ...plain, variants: [{ workloads: ['register'], settings: { reads: ['index', 'log', 'lease'] } }] };
  const entry = entriesOf({}, () => '', target)[0] as Entry;
  const runs = [{ features: ['reads lease'] }, ...Array(20).fill({ features: ['reads log'] })];
  const named = (all: typeof runs) => hardlyRun(entry, target, all).map(({ feature, runs }) => [feature, runs]);
  expect(named(runs)).toEqual([
    ['nemesis operator', 0],
    ['reads lease', 1],
  ]);
  expect(named(runs.map((run) => ({ ...run, held: ['nemesis operator:snapshot'] })))).toEqual([['reads lease', 1]]);
});

/** The hash is that of the plans which 0.4.0 draws. */
test('a journal of 0.4.0 keeps its plans', () => {
  const entries = entriesOf({ target: ['raft', 'locks', 'quorum'] }, () => '').map((entry) => ({
    ...entry,
    nemeses: entry.nemeses.filter(
      (name) => !['disk:fail-sync', 'partition:majority-minority+clients', 'packet:delay'].includes(name),
    ),
    draws: { version: 4 as const, fixed: [] },
  }));
  const texts = plansOf(undefined, 200, entries).map(({ seed, nemesis, nodes, workload, settings }) =>
    JSON.stringify([seed, nemesis, nodes, workload, settings]),
  );
  expect(createHash('sha256').update(texts.join()).digest('hex').slice(0, 12)).toBe('5a2b559f318a');
});
