/** Tests the order of starts and the restart rules, with a clock and processes that exist only here. */
import { expect, test } from 'vitest';
import type { ServiceStart } from '../../../targets/target.ts';
import { type StartControl, Supervisor } from './supervisor.ts';

const service = (name: string, fields: Partial<ServiceStart> = {}): ServiceStart => {
  const defaults = { nodes: [name], role: 'worker', dependsOn: [], restart: 'no', ports: [] } as const;
  return { name, ...defaults, complaint: async () => undefined, ...fields };
};

const supervisorOf = (...services: ServiceStart[]) => new Supervisor({ services, ports: [] });

const IDLE: StartControl = {
  nodes: ['n1', 'n2'],
  isReady: async () => true,
  complaint: async () => undefined,
  setUp: async () => undefined,
  status: async () => undefined,
  nowMs: () => 0,
  pause: async () => undefined,
  running: () => undefined,
  isStopped: () => true,
};

/** Each step takes a second. Returns when each node was started. */
async function start(services: readonly ServiceStart[], step: (second: number, supervisor: Supervisor) => void) {
  const supervisor = supervisorOf(...services);
  const started: string[] = [];
  let second = 0;
  await supervisor.start({
    ...IDLE,
    nodes: services.flatMap(({ nodes }) => nodes),
    start: (node) => started.push(`${node} at ${second}`),
    complaint: async (named) => (named?.name === 'db' && second < 20 ? 'db is busy' : undefined),
    setUp: async (named) => void started.push(`schema of ${named?.name}`),
    nowMs: () => second * 1000,
    pause: async () => step(++second, supervisor),
  });
  return { started, supervisor };
}

const end = (isFailure: boolean, nowMs = 0) => ({ isFailure, how: `exit code ${Number(isFailure)}`, error: '', nowMs });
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
  const after = (isFailure: boolean) => supervisorOf(service('a', { restart })).ended('a', end(isFailure));
  expect([after(true), after(false)]).toEqual(expected);
});

const SERVER = service('api', { ports: [80] });

test.each<[string, Partial<ServiceStart>, readonly ServiceStart[], number, boolean]>([
  ['is alone', {}, [], 1, false],
  ['waits for the API', { dependsOn: ['api'] }, [SERVER], 1, false],
  ['the API waits for', {}, [{ ...SERVER, dependsOn: ['a'] }], 1, false],
  ['starts beside a worker', {}, [service('worker')], 1, false],
  ['has two replicas without a port', { nodes: ['a', 'b'] }, [], 1, true],
  ['does not wait for the API', {}, [SERVER], 2_000, true],
  ['does not wait for the API', {}, [SERVER], 2_001, false],
])('a crash after the start, of a service that %s (case %#)', async (...row) => {
  const [, fields, others, afterMs, isExcused] = row;
  const { supervisor } = await start([service('a', { restart: 'always', ...fields }), ...others], () => undefined);
  expect(supervisor.ended('a', end(true, afterMs))).toBe(isExcused ? 100 : 'crashed');
  expect(supervisor.ended('a', end(false, afterMs))).toBeTypeOf('number');
  supervisor.reset();
  expect(supervisor.ended('a', end(true, 60_000))).toBe(100);
});

test('the delay of a restart doubles up to a limit, and begins anew after a calm time', () => {
  const supervisor = supervisorOf(service('a', { restart: 'always' }));
  const delays = [0, 1, 2, 3, 4, 5, 8, 20].map((second) => supervisor.ended('a', end(true, second * 1000)));
  expect(delays).toEqual([100, 200, 400, 800, 1_600, 2_000, 2_000, 100]);
  expect(supervisor.counts).toEqual({ restarts: 8 });
});

test('the whole system is ready, then set up, then synced, and a paused node keeps its status', async () => {
  const events: string[] = [];
  let [pauses, isPaused] = [0, false];
  const system = { ports: [], setup: async () => undefined, status: async () => undefined };
  await new Promise<void>((resolve, reject) => {
    const control: StartControl = {
      ...IDLE,
      nodes: ['n1'],
      isReady: async () => pauses === 1,
      setUp: async () => void events.push('set up'),
      syncDisk: (node) => events.push(`sync ${node}`),
      async status() {
        isPaused = pauses === 2;
        return { role: `role ${pauses}`, primary: false };
      },
      running: () => ({ isPaused: () => isPaused, setStatus: (status) => events.push(`${status?.role}`) }),
      isStopped: () => pauses === 4,
      async pause(before) {
        events.push(`pause before ${before}`);
        if (++pauses === 4) resolve();
      },
    };
    new Supervisor(system).start(control).catch(reject);
  });
  const pause = 'pause before status';
  expect(events).toEqual(['pause before ready', 'set up', 'sync n1', 'role 1', pause, pause, pause]);
});

const LATE = 'the cluster was not ready within 30 s of its start';

test.each<[string, Partial<StartControl>]>([
  [LATE, {}],
  [`${LATE}: n1 refuses`, { complaint: async () => 'n1 refuses' }],
  [
    `${LATE}: n2 hides 80`,
    { complaint: async () => 'no', loopback: (id, port) => (id === 'n2' ? `n2 hides ${port}` : undefined) },
  ],
  ['node n1 crashed during its start: oops', { crash: () => ({ node: 'n1', error: 'oops' }) }],
  [
    'node n1 ended during its start (a ended with exit code 0): it has to keep running; if it is meant to end, as a migration is, put it into local.prepare',
    { crash: () => ({ node: 'n1', error: 'a ended with exit code 0' }) },
  ],
])('%s', async (message, own) => {
  let second = 0;
  const control = { ...IDLE, isReady: async () => false, nowMs: () => 1000 * second++, ...own };
  const supervisor = new Supervisor({ ports: [80] });
  supervisor.ended('n1', { isFailure: !message.includes('exit code 0'), how: '', error: '', nowMs: 0 });
  await expect(supervisor.start(control)).rejects.toMatchObject({ message });
});

const API = service('api', { nodes: ['api-1', 'api-2', 'api-3'] });

test('with a gap, a replica starts when the one before it is ready and has run for that time', async () => {
  const started: string[] = [];
  let second = 0;
  await supervisorOf(API, service('other')).start({
    ...IDLE,
    nodes: [...API.nodes, 'other'],
    inTurn: { service: 'api', gapMs: 2_000 },
    start: (node) => started.push(`${node} at ${second}`),
    complaint: async (_, waiting) => (waiting?.length === 2 && second < 5 ? 'api-1 migrates' : undefined),
    nowMs: () => second * 1000,
    pause: async () => void second++,
  });
  expect([...started, second]).toEqual(['api-1 at 0', 'other at 0', 'api-2 at 5', 'api-3 at 7', 9]);
});

test('the end of one of several replicas comes with the statements whose error it quotes', async () => {
  const supervisor = supervisorOf(API, service('db', { role: 'store' }));
  const log = [
    '[7] ERROR:  relation "a" does not exist at character 15',
    '[7] STATEMENT:  select * from a',
    '[8] ERROR:  relation "b" already exists',
    '[8] STATEMENT:  create table',
    '\t  b (id int)',
    '[9] LOG:  checkpoint',
  ];
  for (const line of log) supervisor.read('db', line);
  const crash = () => ({ node: 'api-2', error: 'error: relation "b" already exists' });
  await expect(supervisor.start({ ...IDLE, nodes: [...API.nodes, 'db'], crash })).rejects.toMatchObject({
    end: { service: 'api', node: 'api-2', statements: [{ node: 'db', statement: 'create table b (id int)' }] },
  });
});
