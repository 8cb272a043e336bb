/** The adversary in whole runs: what it may use, what it finds, and that reproductions repeat it. */

import { expect, test } from 'vitest';
import { loadOverNs } from '../../checkers/nemesis.ts';
import { decisionsIn, isHealing } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import { MEANS } from '../../nemesis/adversary/means.ts';
import { isProbeStep } from '../../nemesis/scenarios/probe.ts';
import { drawRun, entriesOf } from '../campaign/draws/index.ts';
import { causeOf } from '../explain/cause/steps.ts';
import { parseReproduction } from '../plan/reproduction/read.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { firstFailure, follow, notebook, tinyRun } from '../testing/search/event-faults.ts';
import { SEED } from '../testing/seed.ts';
import { fileOf } from '../testing/sim/process/services.ts';
import { shrink, toReproductionPlan } from './shrink.ts';

const USED = {
  twice: [],
  once: [],
  partition: ['partition'],
  power: ['crash:power'],
  torn: ['crash:torn'],
  kill: ['crash:kill'],
  pause: ['crash:pause'],
  clients: ['pause:clients'],
  clock: ['clock:bump'],
  network: ['slow'],
  disk: ['disk:slow-sync', 'slow'],
};

test.each(MEANS.filter((means) => means !== 'client-links'))('adversary:%s uses nothing else', async (means) => {
  const name = `adversary:${means}`;
  const { history, result } = await tinyRun('raft', { nemesis: `${name}@0.5`, nodes: 3, timeLimitSeconds: 4 });
  const decisions = decisionsIn(history).filter(({ decision }) => !isProbeStep(decision));
  expect([...new Set(decisions.map(({ nemesis }) => nemesis))].sort()).toEqual([name, ...USED[means]]);
  expect(Boolean(result.counts.messagesDuplicated)).toBe(means === 'twice');
  expect(Boolean(result.nemesis[name]?.bites)).toBe(means === 'twice' || means === 'once');
  expect(result.checkers.nemesis?.valid).toBe(true);
});

test('it keeps to what the target promises', async () => {
  expect((await tinyRun('raft', { nemesis: 'adversary', workload: 'leadership' })).plan.nemesis).toBe('adversary:kill');
  const variants = [{ workloads: ['rw-register'], settings: {}, faults: ['packet:loss'] }];
  await expect(tinyRun({ ...notebook('correct'), variants }, { nemesis: 'adversary' })).rejects.toThrow(
    'promises to survive no fault of the adversary',
  );
  await expect(tinyRun(fileOf('services/front.yaml'), { nemesis: 'adversary' })).rejects.toThrow('watches the steps');
});

test('it leaves the links of clients alone, unless its shape names them', async () => {
  const copiesWith = async (nemesis: string) =>
    (await tinyRun(notebook('correct'), { nemesis })).result.counts.messagesDuplicated;
  expect(await copiesWith('adversary:twice')).toBe(0);
  expect(await copiesWith('adversary:twice+client-links')).toBeGreaterThan(0);
});

test("it does not take a target's own nemesis for the built-in one", async () => {
  const { plan } = await tinyRun(
    { ...notebook('correct'), nemeses: { kill: { invoke() {} } } },
    { nemesis: 'adversary' },
  );
  expect(plan.nemesis).toMatch(/^adversary:.*torn\+pause/);
});

test('a campaign can have the adversary alone', () => {
  const entries = entriesOf({ target: ['raft'], nemesis: ['adversary'] }, () => '');
  for (let number = 0; number < 40; number++)
    expect(drawRun({ seed: 1, entries }, { lane: 'simulated', number }).plan.nemesis).toMatch(
      /^(?:none|adversary[^,]*)$/,
    );
});

test('a number of steps makes a run longer if its timeouts are', async () => {
  const options = {
    nemesis: 'adversary:partition+steps=800',
    nodes: 3,
    rate: 3,
    concurrency: '1',
    timeLimitSeconds: 60,
  };
  const [fast, slow] = [
    await tinyRun('raft', options),
    await tinyRun('raft', { ...options, settings: { 'election-timeout': 1_500 } }),
  ];
  expect(fast.result.tested?.served?.loadMs).toBeLessThanOrEqual((loadOverNs(fast.history) ?? 0) / 1e6);
  expect(fast.result.virtualMs).toBeLessThan(slow.result.virtualMs);
  expect(slow.result.virtualMs).toBeLessThan(60_000);
  expect(slow.result.checkers.liveness?.valid).toBe(true);
});

test('a run in which it could do nothing is unknown', async () => {
  expect((await tinyRun(notebook('correct'), { nemesis: 'adversary:partition' })).result.valid).toBe('unknown');
});

test.each([
  ['answers-before-sync', true, true],
  ['trusts-fast-disk', true, true],
  ['no-sessions', true, true],
  ['no-sessions', false, false],
  ['correct', true, false],
] as const)("a user's protocol %s, which tolerates duplicates: %s, fails: %s", async (mode, tolerates, fails) => {
  const found = await firstFailure(notebook(mode, tolerates), { nemesis: 'adversary' }, fails ? 100 : 15);
  expect(found !== undefined).toBe(fails);
});

const underLoad = (history: readonly Op[]) =>
  history
    .slice(
      0,
      history.findIndex((op) => isHealing(op)),
    )
    .filter(({ process }) => process !== 'nemesis')
    .map(({ time, process, type, value }) => JSON.stringify([time, process, type, value]))
    .sort();

test.each([
  ['raft', { nemesis: 'adversary@1,operator', nodes: 5, settings: { members: 3 } }],
  ['quorum', { zones: '3', rttMs: '5', failoverSeconds: 0.1 }],
  ['locks', {}],
  ['paxos', {}],
])('the reproduction of a run of %s is the same run', async (name, options) => {
  for (let seed = 1; seed <= 20; seed++) {
    const run = await tinyRun(name, { nemesis: 'adversary@1', nodes: 3, ...options, seed });
    const plan = toReproductionPlan(run, run.history, { checker: 'linearizable', shape: '', because: '' });
    expect(underLoad((await follow(plan)).history), `seed ${seed}`).toEqual(underLoad(run.history));
  }
});

test('a stale read after an old heartbeat shrinks to ordinary events, and is told in a few steps', async () => {
  const options = { nemesis: 'adversary:partition+twice', bug: ['old-round-confirms-reads'], nodes: 3, rate: 5 };
  // With this budget, some other failing runs keep many more steps, such as that of seed 130.
  const found = await tinyRun('raft', { ...options, seed: 24 });
  const failure = failureOf(found.result.checkers);
  const shrunk = failure && (await shrink({ ...found, failure }, { budget: 300_000 }));
  if (shrunk === undefined) throw new Error('no run failed, or its reproduction did not');
  const { reproduction } = shrunk.plan;
  expect([shrunk.plan.nemesis, shrunk.passesWithoutBug]).toEqual(['partition', true]);
  expect(parseReproduction(JSON.parse(JSON.stringify(reproduction)), 'a test')).toEqual(reproduction);
  const steps = (await causeOf(shrunk.plan))?.steps.map(({ text }) => text);
  expect(steps?.length).toBeLessThanOrEqual(12);
  expect(steps).toContainEqual(
    expect.stringMatching(/gets (?:a second copy of )?the appendEntries.* that n\d sent in term \d/),
  );
});

test('no campaign has more clients than sessions, which would push each other out', () => {
  const entries = entriesOf({ target: ['raft', 'locks'] }, () => '');
  const plans = Array.from(
    { length: 300 },
    (_, number) => drawRun({ seed: SEED, entries }, { lane: 'simulated', number }).plan,
  );
  const small = plans.filter(({ settings }) => Number(settings['max-sessions']) < 100);
  expect(small.length).toBeGreaterThan(0);
  for (const { concurrency, settings } of small)
    expect(concurrency).toBeLessThanOrEqual(Number(settings['max-sessions']));
});
