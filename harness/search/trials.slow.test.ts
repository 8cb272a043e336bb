/** Trials, and scenarios that wait, in whole runs of a Raft that a user might have written. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { decisionsIn } from '../../histories/faults.ts';
import { trialsIn, waitOf } from '../../histories/trials.ts';
import { raft } from '../../targets/raft/index.ts';
import type { Runtime } from '../../targets/runtime.ts';
import type { RunOptions } from '../../targets/target.ts';
import { drawRun, entriesOf } from '../campaign/draws/index.ts';
import { RealLane, RealRuns, type RealTask } from '../campaign/real-lane.ts';
import { explanationOf } from '../explain/violation.ts';
import { Sandbox } from '../testing/cli.ts';
import { follow, tinyRun } from '../testing/search/event-faults.ts';
import { toReproductionPlan } from './shrink.ts';
import { SideBySide } from './side-by-side.ts';

const { claims, variants, monitor, promises, ...plain } = raft;
const bugs = [{ name: 'leader-not-counted', rule: 'A leader counts its own copy.' }];
const run = (fields: object, nemesis: string, options = {}) =>
  tinyRun(
    { ...plain, name: 'own', bugs, ...fields },
    { nodes: 3, nemesis, timeLimitSeconds: 60, recoverySeconds: 6, ...options },
  );
const play = (...steps: string[]) => run({ scenarios: { own: steps } }, 'own@0.5', { timeLimitSeconds: 4 });
const CONSENSUS = { promises: 'consensus' };

test('a correct Raft completes every trial, and keeps its promises', async () => {
  const { result, history, target } = await run(CONSENSUS, 'trials:rounds=23', { timeLimitSeconds: 200 });
  const valid = { valid: true };
  expect(result).toMatchObject({ ...valid, checkers: { terms: valid, 'term-leaders': valid, majority: valid } });
  expect(result.tested?.warnings).toBeUndefined();
  expect(result.tested?.trials?.names).toEqual(target.trials?.().trials.map(({ name }) => name));
  expect(trialsIn(history).map(({ waits }) => waits.at(-1))).toMatchObject(
    Array(23).fill({ for: 'read-back', isMet: true }),
  );
});

test.each([
  [CONSENSUS, false, []],
  [{}, true, ['standstill']],
  [{ promises: { majorityServes: false } }, true, []],
])('a leader that needs all followers, with %j', async (fields, valid, warnings) => {
  const { result } = await run(fields, 'trials:kill-leader+rounds=1', { bug: ['leader-not-counted'] });
  expect([result.valid, Object.keys(result.tested?.warnings ?? {})]).toEqual([valid, warnings]);
});

test.each([
  [4, '', 900_000],
  [60, '', 900_000],
  [16, ' within 13', 10_000],
])('a standstill after a few writes is found in %i s%s', async (timeLimitSeconds, within, endMs) => {
  const start = (runtime: Runtime, options: RunOptions) => {
    let isMute = false;
    runtime.timers.after(2_500, () => (isMute = true));
    runtime.timers.after(endMs, () => (isMute = false));
    const network = {
      receive: runtime.network.receive.bind(runtime.network),
      send: (to: string, bytes: Uint8Array) => void (isMute || runtime.network.send(to, bytes)),
    };
    return raft.start?.({ ...runtime, network }, options);
  };
  const scenarios = { own: ['pause:follower', `wait for 5000 writes${within}`, 'wait 100'] };
  const { result } = await run({ ...CONSENSUS, start, scenarios }, 'own@1', { timeLimitSeconds, opTimeoutSeconds: 1 });
  expect(result.checkers.majority).toMatchObject({
    valid: false,
    because: expect.stringMatching(/Standstill.* from 2\./),
  });
});

test.each([
  [[], 'unknown'],
  [['write'], false],
])('a storm of messages, with a client that drops %j, gives %s', async (dropped: string[], valid) => {
  const start = (runtime: Runtime, options: RunOptions) => {
    runtime.timers.after(3_000, () => {
      if (runtime.self === 'n1') for (let sent = 0; sent < 210_000; sent++) runtime.network.send('n3', Uint8Array.of());
    });
    return raft.start?.(runtime, options);
  };
  const open: typeof raft.open = (opening) => {
    const client = Object(raft.open?.(opening));
    return { invoke: async (op) => (dropped.includes(op.f) ? op.value : client.invoke(op)), close: () => {} };
  };
  const scenarios = { own: ['kill:n3', 'wait 100'] };
  const { result } = await run({ start, open, scenarios }, 'own@1', { timeLimitSeconds: 5, opTimeoutSeconds: 0.3 });
  expect(result).toMatchObject({ valid, checkers: { simulation: { valid: 'unknown' } } });
});

test('a node that hears no peer after its restart is named', async () => {
  const started = new Set();
  const start = (runtime: Runtime, options: RunOptions) => {
    const isRestart = started.has(runtime.self);
    started.add(runtime.self);
    return isRestart ? { status: () => ({ role: 'follower', primary: false }) } : raft.start?.(runtime, options);
  };
  const { result, history } = await run({ ...CONSENSUS, start }, 'trials:kill-leader+rounds=1', {
    opTimeoutSeconds: 1,
  });
  const { nodes } = Object(decisionsIn(history)[0]?.decision);
  expect(result.checkers.majority).toMatchObject({ finding: { kind: 'replica-left-behind', nodes } });
  expect(explanationOf(Object(result.checkers.majority)).witness).toMatchObject([{ text: 'does not count again' }]);
  expect(result.tested?.trials?.failedIn).toBe('kill-leader');
  started.clear();
  const patient = await run({ ...CONSENSUS, start }, 'trials:kill-leader+rounds=1', {
    opTimeoutSeconds: 5,
    timeLimitSeconds: 12,
    recoverySeconds: 30,
  });
  expect(patient.result.checkers.majority?.valid).toBe(false);
  started.clear();
  const stopped = await run({ start }, 'kill:graceful+all@1', { timeLimitSeconds: 2 });
  expect(stopped.result.checkers.liveness?.valid).toBe(false);
});

test.each([['kill:majority'], ['partition:n1-n2+n1-n3+n2-n3'], ['pause:n1', 'disk:full+n2']])(
  'no standstill is blamed after %s',
  async (...faults) => {
    const scenarios = { own: [...faults, 'wait for 5 writes'] };
    const { result } = await run({ ...CONSENSUS, scenarios }, 'own@1', { timeLimitSeconds: 8 });
    expect(result.checkers.majority?.valid ?? true).toBe(true);
    expect(result.checkers.nemesis).toMatchObject({
      because: expect.stringContaining('wait for 5 writes: not within 6'),
    });
  },
);

test('roles follow the failover, and the reproduction has the same faults', async () => {
  const steps = [
    'pause:leader',
    'wait for new leader',
    'heal all',
    'kill:former-leader',
    'heal all',
    'kill:follower',
    'heal all',
  ];
  const played = await play('wait for leader', ...steps, 'operator:snapshot+leader', 'wait for service');
  expect(played.result.valid).toBe(true);
  const victimsIn = ({ history }: Pick<typeof played, 'history'>) =>
    decisionsIn(history).flatMap(({ phase, decision }) => (phase === 'stop' ? [] : Object(decision).nodes));
  const [first, former, follower, successor] = victimsIn(played);
  expect([former, new Set([first, follower, successor]).size]).toEqual([first, 3]);
  const plan = toReproductionPlan(played, played.history, { checker: 'linearizable', shape: '', because: '' });
  expect(victimsIn(await follow(plan, played.target))).toEqual(victimsIn(played));
});

test.each([
  ['(up)', true],
  ['u.', 'unknown'],
])('a wait for the text %s in a log gives %s', async (text, valid) => {
  const start = (runtime: Runtime, options: RunOptions) => {
    runtime.log('node is (up)');
    return raft.start?.(runtime, options);
  };
  const scenarios = { own: ['kill:follower', 'heal all', `wait for log "${text}" within 0.5`] };
  expect((await run({ start, scenarios }, 'own@1', { timeLimitSeconds: 3 })).result.valid).toBe(valid);
});

test.each([
  ['wait for lunch', 'cannot wait for "lunch"'],
  ['wait for 0 writes', 'cannot wait for'],
  ['wait for leader within soon', 'within takes seconds'],
  ['partition:leader-bystanders', 'unknown nemesis'],
  ['kill:folower', 'did you mean follower'],
  ['partition:leeder-follower', 'did you mean leader'],
  ['operator:add+leader', 'unknown nemesis'],
])('refuses the step %s', async (step, message) => {
  await expect(play('kill:n1', step)).rejects.toThrow(message);
});

test('a wait for members ends when the change is done', async () => {
  const { history } = await play('wait for service', 'operator:remove', 'wait for members', 'operator:add');
  const wait = history.map(waitOf).find((one) => one?.for === 'members');
  expect(wait?.isMet).toBe(true);
  expect(wait?.ms).toBeGreaterThan(0);
});

test('refuses a victim before any fault, and a misspelt promise', async () => {
  await expect(play('wait for leader', 'kill:victim')).rejects.toThrow('no earlier fault has a victim');
  await expect(run({ promises: { risingTerm: true } }, 'none')).rejects.toThrow('did you mean risingTerms');
});

const sandbox = new Sandbox();

test.each([
  [undefined, ['in company', 'run', 'run']],
  ['timers were late', ['in company', 'run', 'alone', 'run']],
])('a failed trial is repeated by itself, and that run is kept (overload: %s)', async (overload, expected) => {
  const events: string[] = [];
  const [{ enter }, { run }] = [SideBySide.prototype, RealRuns.prototype];
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(SideBySide.prototype, 'enter').mockImplementation(async function (this: SideBySide, isAlone) {
    const isRepetition = events.length > 0;
    events.push(isRepetition ? 'alone' : 'in company');
    return Object.assign(await enter.call(this, isAlone), !isRepetition && { overload });
  });
  vi.spyOn(RealRuns.prototype, 'run').mockImplementation(function (this: RealRuns, ...given) {
    events.push('run');
    return run.apply(this, given);
  });
  const { plan } = await tinyRun('raft', {
    nodes: 3,
    nemesis: 'trials:transfer+power-failure+rounds=2',
    bug: ['state-not-synced'],
    timeLimitSeconds: 30,
    failFast: true,
  });
  const lane = new RealLane({ jobs: 1, store: sandbox.path('store'), signal: new AbortController().signal });
  const kept: unknown[] = [];
  await lane.run<RealTask>([{ plan, drawn: { entry: 0 }, nemeses: [] }], {
    mayBegin: () => true,
    onFinished: async ({ task, outcome }) => void kept.push(task.stored?.result?.plan.nemesis, outcome?.valid),
  });
  expect(kept).toEqual(['trials:power-failure+rounds=5', false]);
  expect(events).toEqual(expected);
});

async function drawn(fields: object, request: object) {
  const { target } = await run(fields, 'none', { timeLimitSeconds: 0.1 });
  const campaign = { seed: 1, entries: entriesOf({ env: ['local'], runs: 30, ...request }, () => '', target) };
  return Array.from({ length: 30 }, (_, number) => drawRun(campaign, { lane: 'real', number }, target).plan.nemesis);
}

test('a campaign on real nodes begins with the isolated leader, and keeps runs by the clock', async () => {
  const [first, ...later] = await drawn({}, {});
  expect(first).toMatch(/^trials:isolate-leader\+.*power-failure.*transfer/);
  expect(new Set(later.map((nemesis) => nemesis.startsWith('trials')))).toEqual(new Set([true, false]));
});

test('it has only the faults that the user names, and that the target survives', async () => {
  expect((await drawn({}, { nemesis: ['kill'] }))[0]).toMatch(/^trials:kill-leader\+kill-all\+.*no-probe/);
  const inMemory = { promises: { survivesRestart: false } };
  for (const request of [{}, { nemesis: ['trials'] }, { settings: { 'batch-entries': [4] } }])
    expect((await drawn(inMemory, request)).join()).not.toMatch(/kill|disk|power|torn/);
  expect((await drawn(inMemory, { nemesis: ['kill'] }))[0]).toMatch(/kill-all/);
});
