import { expect, test } from 'vitest';
import { nemeses } from '../../../nemesis/index.ts';
import { scenarioFamily } from '../../../nemesis/scenarios/scenario.ts';
import { targetNamed } from '../../definitions/names.ts';
import { DEFAULTS, defaultsFor, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import type { FixedOptions } from './fixed.ts';
import { shortPlans } from './short-runs.ts';

function drawn(given: FixedOptions, target = targetNamed('raft')): { first: TestPlan; plans: TestPlan[] } {
  const first = planOf({ ...defaultsFor(target, given), ...given, target, seed: 1 });
  const plans: TestPlan[] = [];
  for (const plan of shortPlans({ plan: first, target }, given)) if (plans.push(plan) === 40) break;
  return { first, plans };
}

const systemOf = ({ workload, settings, nodes }: TestPlan): string => JSON.stringify([workload, settings, nodes]);

test('short plans vary the system and the load, and keep the nemeses', () => {
  const { plans } = drawn({ nemesis: 'partition' });
  expect(plans).toEqual(drawn({ nemesis: 'partition' }).plans);
  expect(new Set(plans.map(systemOf)).size).toBeGreaterThan(20);
  expect(new Set(plans.map(({ readerShare }) => readerShare)).size).toBe(3);
  for (const { nemesis, workload, timeLimitSeconds, stepLimit } of plans) {
    expect(stepLimit !== undefined).toBe(nemesis === 'partition');
    expect(['partition', 'adversary:partition+steps=1200@30']).toContain(nemesis);
    // Raft does not promise this workload under partitions.
    expect(workload).not.toBe('leadership');
    expect(timeLimitSeconds).toBeLessThan(DEFAULTS.timeLimitSeconds);
  }
});

test.each<FixedOptions>([
  { nemesis: 'kill@2,pause', nodes: 7, workload: 'terms', failFast: true },
  { nemesis: 'partition', nemesisIntervalSeconds: 3, opTimeoutSeconds: 4, recoverySeconds: 9, minOkRate: 0.2 },
  { failoverSeconds: 0.7, readBack: true, zones: '2-2-1', rttMs: '30' },
])('short plans keep %j', (given) => {
  for (const plan of drawn(given).plans) expect(plan).toMatchObject(given);
});

test.each<[string, FixedOptions, boolean]>([
  ['a setting is given', { settings: { 'pre-vote': 'off' } }, true],
  ['zones are far apart', { zones: '3', rttMs: '200' }, true],
  ['no campaign draws the nemesis', { nemesis: 'kill:n1+n2' }, true],
  ['no variant survives the nemesis', { workload: 'leadership', nemesis: 'pause' }, true],
  ['the target has no variants', { nemesis: 'partition' }, false],
])('short plans keep the system of the first run if %s', (_, given, hasVariants) => {
  const raft = targetNamed('raft');
  const { first, plans } = drawn(given, hasVariants ? raft : { ...raft, variants: [] });
  expect([...new Set(plans.map(systemOf))]).toEqual([systemOf(first)]);
});

test('short plans have the time for a round of a scenario', () => {
  const long = scenarioFamily('long', ['kill:n5', 'wait 20'], nemeses);
  const { plans } = drawn({ nemesis: 'long,pause' }, { ...targetNamed('raft'), nemeses: { long } });
  for (const { nemesis, timeLimitSeconds } of plans)
    expect([nemesis, timeLimitSeconds > 20]).toEqual(['long,pause', true]);
});

test.each([
  [{ nemesis: 'kill,pause' }, ['adversary:kill+pause+steps=1200@30']],
  [{ nemesis: 'partition,kill:primaries' }, ['adversary:partition+steps=1200@30,kill:primaries']],
  [{ nemesis: 'packet' }, ['adversary:twice+once+steps=1200@30,packet']],
  [{ nemesis: 'partition:bridge' }, []],
  [{ nemesis: 'partition@2' }, []],
  [{ nemesis: 'partition', nemesisIntervalSeconds: 1 }, []],
  [{ nemesis: 'none' }, []],
])('the adversary aims the faults of %j, and adds no others', (given, aimed) => {
  expect([...new Set(drawn(given).plans.map(({ nemesis }) => nemesis))]).toEqual([...aimed, given.nemesis]);
});
