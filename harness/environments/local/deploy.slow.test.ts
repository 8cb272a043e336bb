/** Tests of the deployment of local processes: error messages, restarts, and that nothing is left behind. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import type { Service } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { randomOf } from '../../core/random.ts';
import { serviceOf } from '../../definitions/services/service.ts';
import { build } from '../../testing/built.ts';
import { exercise, exerciseOrigin } from '../../testing/environments/exercise.ts';
import { reasonToSkip } from '../../testing/optional.ts';
import type { DeployRequest } from '../environment.ts';
import { vdsoObstacle } from './clock.ts';
import { local } from './index.ts';

let folder = '';
beforeAll(build, 300_000);
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'harness-deploy-'));
  vi.stubEnv('TMPDIR', folder);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});

/** The registry contains an entry and a folder for each running run. */
const left = (): readonly string[] => readdirSync(folder).flatMap((user) => readdirSync(join(folder, user)));

const request = (changed: Partial<DeployRequest> = {}): DeployRequest => {
  const log = () => undefined;
  return { program: exercise, origin: exerciseOrigin, nodes: ['n1', 'n2'], random: randomOf(1), log, ...changed };
};

const service = (changed: Partial<Service>): Service => ({
  kind: 'service',
  binaries: [],
  ports: [1],
  sharesAddresses: false,
  processes: () => [{ name: 'sleeper', command: ['sleep', '1000'], environment: {}, files: [] }],
  ready: async () => false,
  ...changed,
});

const dies =
  (command: string): Service['processes'] =>
  () => [{ name: 'short-lived', command: ['sh', '-c', command], environment: {}, files: [] }];

describe('refuses', () => {
  test.each<[string, Partial<DeployRequest>, RegExp]>([
    [
      'a program that throws when it starts',
      { origin: { ...exerciseOrigin, name: 'brokenTarget' } },
      /^node n[12] crashed during its start: it ended unexpectedly \(exit code 1\): .*cannot start/s,
    ],
    [
      'to wait for an interrupted start',
      { program: service({}), signal: AbortSignal.abort() },
      /start was interrupted/,
    ],
    ['a missing module', { origin: { ...exerciseOrigin, module: 'nowhere' } }, /^node n[12] crashed .*nowhere/s],
    ['an unknown fabric', { fabric: 'token-ring' }, /^unknown fabric token-ring; available: netns/],
    [
      'a namespace fabric outside of namespaces',
      { fabric: 'netns' },
      /^the fabric netns works only from the command line/,
    ],
    [
      'a service with a missing executable',
      {
        program: service({
          binaries: [
            {
              name: 'no-such-binary',
              versionArguments: [],
              version: /(.)/,
              least: '1',
              install: { debian: 'it', brew: 'it' },
            },
          ],
        }),
      },
      /^no-such-binary is not on the PATH: apt-get install it/,
    ],
    [
      'a service whose process exits',
      { program: service({ processes: dies('echo the port is taken >&2; exit 3') }) },
      /^node n[12] crashed .*: short-lived ended unexpectedly \(exit code 3\): the port is taken/,
    ],
    [
      'a service whose process cannot be started',
      { program: service({ processes: () => [{ name: 'x', command: ['no-such'], environment: {}, files: [] }] }) },
      /^node n[12] crashed .*no-such/s,
    ],
  ])('%s', async (_, changed, message) => {
    const refusal = local.deploy(request(changed));
    await expect(refusal).rejects.toThrow(message);
    await expect(refusal).rejects.toBeInstanceOf(UserError);
    expect(left()).toEqual([]);
  });
});

test.skipIf(reasonToSkip('local', await vdsoObstacle()) !== undefined)(
  'sets the clock of all processes of a service',
  async () => {
    const lines: string[] = [];
    const year = () => lines.findLast((line) => /: \d+$/.test(line))?.slice(-4);
    // The process in parentheses is a copy of its parent.
    const script = '(while sleep 0.05; do printf "%(%Y)T\\n" -1; done); echo';
    const cluster = await local.deploy(
      request({
        nodes: ['n1'],
        log: (_, line) => lines.push(line),
        program: service({
          processes: () => [{ name: 'a', command: ['bash', '-c', script], environment: {}, files: [] }],
          ready: async () => year() !== undefined,
        }),
      }),
    );
    try {
      const before = Number(year());
      await cluster.faults.clock?.bump('n1', 20 * 366 * 86_400_000);
      await vi.waitFor(() => expect(Number(year())).toBeGreaterThan(before + 18), 60_000);
      await cluster.faults.clock?.reset('n1');
      await vi.waitFor(() => expect(Number(year())).toBeLessThan(before + 2), 60_000);
    } finally {
      await cluster.stop();
    }
  },
);

test('gives each node a short TMPDIR, and founds the cluster once', async () => {
  const lines: string[] = [];
  const script = 'touch $TMPDIR/file && echo "started $TMPDIR $*"; exec sleep 1000';
  const definition = {
    name: 'a',
    ports: 1,
    local: { command: ['sh', '-c', script, 'sh'], user: 'nobody' },
    founding: '--found',
    ready: () => lines.length === 2,
  };
  const log = (node: string, line: string) => line.includes(': started ') && lines.push(`${node} ${line}`);
  const cluster = await local.deploy(request({ log, program: serviceOf(definition, { folder, settings: {} }) }));
  try {
    await cluster.faults.process?.kill('n1');
    await cluster.faults.process?.start('n1');
    await vi.waitUntil(() => lines.length === 3, 60_000);
  } finally {
    await cluster.stop();
  }
  expect(lines.filter((line) => line.includes('--found'))).toEqual([lines.find((line) => line.startsWith('n1'))]);
  const folders = new Set(lines.map((line) => /started (\S+)/.exec(line)?.[1] ?? ''));
  expect([...folders].map((one) => [one.length < 50, existsSync(one)])).toEqual([
    [true, false],
    [true, false],
  ]);
});

test("keeps a service's own TMPDIR", async () => {
  const lines: string[] = [];
  const command = ['sh', '-c', 'echo "in $TMPDIR"; exec sleep 1000'] as const;
  const processes = () => [{ name: 'a', command, environment: { TMPDIR: '/own' }, files: [] }];
  const program = service({ processes, ready: async () => lines.some((line) => line.includes('a: in ')) });
  await (await local.deploy(request({ nodes: ['n1'], log: (_, line) => lines.push(line), program }))).stop();
  expect(lines).toContainEqual(expect.stringContaining('a: in /own'));
});

test('runs a service, keeps its folder over a kill, and stops all processes', async () => {
  const lines: string[] = [];
  const script = 'cat config; echo again >> config; echo $0 $$; exec sleep 1000';
  const cluster = await local.deploy(
    request({
      nodes: ['n1'],
      log: (node, line) => lines.push(`${node} ${line}`),
      program: service({
        processes: ({ directory }) =>
          ['a', 'b'].map((name) => ({
            name,
            command: [
              'sh',
              '-c',
              `cd ${directory('n1')}; ${script.replaceAll('config', `${name}.conf`)}`,
              name,
            ] as const,
            environment: {},
            files: [{ path: `${name}.conf`, text: `first of ${name}\n` }],
          })),
        ready: async () => lines.filter((line) => /: [ab] \d+$/.test(line)).length === 2,
        status: async () => ({ role: 'leader', primary: true }),
      }),
    }),
  );
  try {
    await vi.waitFor(() => expect(cluster.view()).toMatchObject({ up: ['n1'], primaries: ['n1'] }), 60_000);
    expect(cluster.faults).toMatchObject({ process: {}, pause: {} });
    expect(cluster.faults.disk).toBeUndefined();
    expect(cluster.unavailableFaults?.disk).toMatch(/started without them/);
    expect(await cluster.faults.pause?.pause('n1')).toBe(true);
    expect(cluster.view()).toMatchObject({ paused: ['n1'], primaries: ['n1'] });
    expect(await cluster.faults.process?.kill('n1')).toBe(true);
    expect(cluster.view()).toMatchObject({ up: [], paused: [], primaries: [] });
    expect(await cluster.faults.process?.start('n1')).toBe(true);
    // A process prints its id last.
    await vi.waitFor(() => expect(lines.filter((line) => /: [ab] \d+$/.test(line))).toHaveLength(4), 60_000);
    expect(lines.filter((line) => line.endsWith(' again'))).toHaveLength(2);
  } finally {
    await cluster.stop();
  }
  expect(lines.filter((line) => /first of/.test(line))).toHaveLength(4);
  expect(lines.filter((line) => /ended: signal SIGKILL, as requested$/.test(line))).toHaveLength(4);
  const pids = lines.flatMap((line) => /: [ab] (\d+)$/.exec(line)?.[1] ?? []).map(Number);
  for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow('ESRCH');
  expect(pids).toHaveLength(4);
  expect(left()).toEqual([]);
});

test('refuses to pause a node that is starting', async () => {
  const cluster = await local.deploy(request());
  try {
    const { pause, process } = cluster.faults;
    await process?.kill('n1');
    const started = process?.start('n1');
    expect(await pause?.pause('n1')).toBe(false);
    expect(await started).toBe(true);
    expect(await pause?.pause('n1')).toBe(true);
    expect(cluster.report().crashes).toEqual([]);
  } finally {
    await cluster.stop();
  }
});

test('two runs at the same time do not conflict', async () => {
  const clusters = await Promise.all([local.deploy(request()), local.deploy(request())]);
  expect(clusters.map((cluster) => cluster.view().up)).toEqual([
    ['n1', 'n2'],
    ['n1', 'n2'],
  ]);
  await Promise.all(clusters.map((cluster) => cluster.stop()));
  expect(left()).toEqual([]);
});
