/** Unchanged programs get the plans of real clusters in the simulation, too. Nothing runs here. */

import { test as anyTest, expect } from 'vitest';
import { classOf, DELAY } from '../../../nemesis/decisions/fault-class.ts';
import { wordsOfTrials } from '../../../nemesis/scenarios/trials.ts';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import { DEFAULTS, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { replayLine } from '../../plan/replay-line.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { survives } from '../../plan/survived-faults.ts';
import { withinScope } from '../scope.ts';
import { entriesOf } from './entries.ts';
import { drawRun } from './index.ts';

const test = anyTest.skipIf(binariesObstacle());

const planOfEtcd = (env: string, options: object = {}): TestPlan =>
  planOf({ ...DEFAULTS, target: 'etcd', env, nemesis: 'kill', seed: 1, ...options });

function runsIn(env: string) {
  const entries = entriesOf({ target: ['etcd'], env: [env], runs: 60 }, () => '');
  const lane = env === 'sim' ? 'simulated' : 'real';
  return Array.from({ length: 60 }, (_, number) => drawRun({ seed: 1, entries }, { lane, number }));
}

test('a test has the defaults of real processes', () => {
  const { fabric: _, ...real } = planOfEtcd('local');
  expect(planOfEtcd('sim')).toEqual({ ...real, env: 'sim', runsBinaries: true });
});

test.each([
  [{}, ''],
  [{ failoverSeconds: 0 }, ' --failover 0'],
])('with %j, the replay line names the simulation, and the stored plan is the same', (options, flags) => {
  const plan = planOfEtcd('sim', options);
  expect(replayLine(plan)).toBe(
    `npx --no-install harness test --seed 1 --target etcd --env sim --nemesis kill${flags}`,
  );
  expect(planIn(JSON.parse(JSON.stringify(plan)), 'plan.json')).toEqual(plan);
});

test('a campaign has the same profiles, stalls and slow commits, and its short baseline runs have the trials of the long one', () => {
  // Sixty runs need not have a profile with a small share.
  const rare = new Set(['long', 'stormy', 'combined']);
  const [simulated, real] = ['sim', 'local'].map(runsIn).map((runs) => ({
    profiles: new Set(runs.map(({ profile }) => profile.name.replace(/ (\d+|\(short\))$/, ''))).difference(rare),
    trials: runs
      .filter(({ profile }) => profile.trials === 'in order')
      .map(({ plan }) => wordsOfTrials(plan.nemesis).names),
  }));
  const stalls = [...(simulated?.profiles ?? [])].filter((name) => name?.includes('stalls'));
  expect(stalls.slice(0, 3)).toEqual([
    'classic: brief stalls',
    'classic: stalls and kills',
    'classic: stalls of leaders',
  ]);
  expect(simulated?.profiles).toEqual(new Set([...(real?.profiles ?? []), ...stalls, 'congested']));
  expect(simulated?.trials[0]).toHaveLength(4);
  expect([simulated?.trials.flat().toSorted()]).toEqual(real?.trials.map((names) => names.toSorted()));
});

test.each([
  [undefined, 'stall:kill+place=7', true],
  ['stall:late+kill', 'stall:kill+place=7', true],
  ['stall:late+kill', 'stall:kill+ms=0', true],
  ['stall', 'stall:freeze+place=7', true],
  ['stall:brief', 'stall:brief+place=7/8/9', true],
  ['stall:late', 'stall:late+ms=9000', false],
  ['stall:late', 'stall:kill+place=7', false],
  ['partition', 'stall:late', false],
])('a campaign with the nemesis %s replays a failure under %s: %s', (named, nemesis, isReplayed) => {
  const entries = entriesOf({ target: ['etcd'], env: ['sim'], ...(named && { nemesis: [named] }) }, () => '');
  expect(withinScope(entries, planOfEtcd('sim', { nemesis, nodes: 3 })) !== undefined).toBe(isReplayed);
});

test.each([
  [{ fatal: ['kill'] }, 'stall:kill', false],
  [{ fatal: ['kill'] }, 'stall:late', true],
  [{ faults: ['kill'] }, 'stall:kill', false],
  [{ faults: ['kill', 'pause'] }, 'stall:kill', true],
  // It may be the target's own.
  [{ faults: ['kill', 'pause'] }, 'stall', false],
])('a variant with %j survives %s: %s', (variant, name, isSurvived) => {
  expect(survives(variant, name)).toBe(isSurvived);
});

test("a stall is a delay for an acceptance, unless it is the target's own", () => {
  const classes = [{ form: 'late' }, {}].map((value) => classOf({ f: 'start-stall', value }));
  expect(classes).toEqual([DELAY, 'stall']);
});
