/** Tests the order of starts and the restart rules, with a clock and processes that exist only here. */
import { expect, test } from 'vitest';
import type { ServiceStart } from '../../../targets/target.ts';
import { Supervisor } from './supervisor.ts';

const service = (name: string, fields: Partial<ServiceStart> = {}): ServiceStart => {
  const defaults = { nodes: [name], role: 'worker', dependsOn: [], restart: 'no', ports: [] } as const;
  return { name, ...defaults, complaint: async () => undefined, ...fields };
};

/** Each step takes a second. Returns when each node was started. */
async function start(services: readonly ServiceStart[], step: (second: number, supervisor: Supervisor) => void) {
  const supervisor = new Supervisor(services);
  const started: string[] = [];
  let second = 0;
  await supervisor.startAll({
    nodes: services.flatMap(({ nodes }) => nodes),
    start: (node) => started.push(`${node} at ${second}`),
    complaint: async ({ name }) => (name === 'db' && second < 20 ? 'db is busy' : undefined),
    setUp: async ({ name }) => void started.push(`schema of ${name}`),
    crash: () => undefined,
    diagnose: () => undefined,
    nowMs: () => second * 1000,
    pause: async () => step(++second, supervisor),
  });
  return { started, supervisor };
}

const end = (isFailure: boolean, nowMs = 0) => ({ isFailure, how: `exit code ${Number(isFailure)}`, nowMs });
const MIGRATE = service('migrate', { role: 'once' });

test('a service starts when its dependencies are ready, with a time limit of its own', async () => {
  const services = [
    service('api', { dependsOn: ['worker'] }),
    service('worker', { dependsOn: ['migrate'], readyLog: 'waiting' }),
    { ...MIGRATE, dependsOn: ['db'] },
    service('db', { setup: async () => undefined }),
    service('other'),
  ];
  const { started, supervisor } = await start(services, (second, own) => {
    expect(own.mayStart('api')).toBe(false);
    if (second === 45) own.ended('migrate', end(false));
    if (second >= 46) own.read('worker', second === 50 ? 'is waiting now' : 'connecting');
  });
  expect(started).toEqual(['db at 0', 'other at 0', 'schema of db', 'migrate at 20', 'worker at 45', 'api at 50']);
  expect(['migrate', 'api'].map((node) => supervisor.mayStart(node))).toEqual([false, true]);
});

test('a failed migration is reported with its output', async () => {
  const started = start([MIGRATE], (_, supervisor) => {
    supervisor.read('migrate', 'no such table');
    supervisor.ended('migrate', end(true));
  });
  await expect(started).rejects.toThrow(
    'migrate failed (exit code 1), so the test cannot begin\n  migrate: no such table',
  );
});

test('a service that is started again and again, and is never ready, is named', async () => {
  const worker = service('worker', { restart: 'always', readyLog: 'waiting' });
  await expect(start([worker], (_, supervisor) => supervisor.ended('worker', end(true)))).rejects.toThrow(
    'worker was not ready within 30 s of its start: worker keeps ending (exit code 1)',
  );
});

test.each([
  ['no', 'crashed', 'crashed'],
  ['on-failure', 100, 'crashed'],
  ['always', 100, 100],
] as const)('restart: %s means %s after an error, and %s after exit code 0', (restart, ...expected) => {
  const after = (isFailure: boolean) => new Supervisor([service('a', { restart })]).ended('a', end(isFailure));
  expect([after(true), after(false)]).toEqual(expected);
});

test('the delay of a restart doubles up to a limit, and begins anew after a calm time', () => {
  const supervisor = new Supervisor([service('a', { restart: 'always' })]);
  const delays = [0, 1, 2, 3, 4, 5, 8, 20].map((second) => supervisor.ended('a', end(true, second * 1000)));
  expect(delays).toEqual([100, 200, 400, 800, 1_600, 2_000, 2_000, 100]);
  expect(supervisor.counts).toEqual({ restarts: 8 });
});
