/** Tests of the deployment of containers: errors, kills, cleaning up, and minimal privileges. */
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Service } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { randomOf } from '../../core/random.ts';
import { build, root } from '../../testing/built.ts';
import { losesWhatWasNotSynced, mountedDisks } from '../../testing/environments/disk.ts';
import { whyNoContainers } from '../../testing/environments/docker.ts';
import { exercise, exerciseOrigin } from '../../testing/environments/exercise.ts';
import { reasonToSkip } from '../../testing/optional.ts';
import type { DeployRequest } from '../environment.ts';
import { findResources } from './clean.ts';
import { whyNoDisks } from './disks.ts';
import { type Engine, requireEngine } from './engine.ts';
import { LOCAL_BASE } from './images.ts';
import { docker } from './index.ts';

const reason = await whyNoContainers([LOCAL_BASE]);
const noDisks = reason ?? reasonToSkip('disk', await whyNoDisks());

const request = (changed: Partial<DeployRequest> = {}): DeployRequest => {
  const log = () => undefined;
  return { program: exercise, origin: exerciseOrigin, nodes: ['n1', 'n2'], random: randomOf(1), log, ...changed };
};

const service = (command: string, changed: Partial<Service> = {}): Service => ({
  kind: 'service',
  binaries: [],
  ports: [8080],
  sharesAddresses: true,
  container: { image: LOCAL_BASE, directory: '/data', entrypoint: 'replaced' },
  processes: () => [{ name: 'sleeper', command: ['sh', '-c', command], environment: {}, files: [] }],
  ready: async () => false,
  ...changed,
});

const { container: _, ...uncontained } = service('true');

describe.skipIf(reason !== undefined)(`containers${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
  let engine: Engine;
  const left = async (): Promise<readonly string[]> => (await findResources(engine.docker)).map(({ name }) => name);
  beforeAll(async () => {
    await build();
    engine = await requireEngine();
    expect(await left(), 'this test needs an engine without leftovers of other runs').toEqual([]);
  }, 300_000);
  afterAll(async () => expect(await left()).toEqual([]));

  describe('are refused', () => {
    test.each<[string, Partial<DeployRequest>, RegExp]>([
      [
        'for a program that throws when it starts',
        { origin: { ...exerciseOrigin, name: 'brokenTarget' } },
        /^node n[12] crashed during its start: it ended unexpectedly \(exit code 1\): .*cannot start/s,
      ],
      [
        'for a container that exits at once, with its log',
        { program: service('echo the port is taken >&2; exit 3') },
        /^node n[12] crashed .*: sleeper ended unexpectedly \(exit code 3\): the port is taken/,
      ],
      [
        'for a command that is not in the image',
        {
          program: service('', { processes: () => [{ name: 'x', command: ['no-such'], environment: {}, files: [] }] }),
        },
        /^node n[12] crashed .*no-such/s,
      ],
      [
        'for an image that cannot be pulled',
        { program: service('true'), image: 'harness/no-such-image:0' },
        /^the image harness\/no-such-image:0 is missing and cannot be pulled \(.+\): choose another image with --image$/,
      ],
      ['for a service without container settings', { program: uncontained }, /^this target does not run in containers/],
    ])(
      '%s',
      async (_, changed, message) => {
        const refusal = docker.deploy(request(changed));
        await expect(refusal).rejects.toThrow(message);
        await expect(refusal).rejects.toBeInstanceOf(UserError);
        expect(await left()).toEqual([]);
      },
      60_000,
    );
  });

  test('keep the directory and the address of a service over a kill', async () => {
    const lines: string[] = [];
    const script = 'cat a.conf; echo again >> a.conf; hostname -i; exec sleep 1000';
    const program = service(`cd /data; ${script}`, {
      processes: () => [
        {
          name: 'sleeper',
          command: ['sh', '-c', `cd /data; ${script}`],
          environment: {},
          files: [{ path: 'a.conf', text: 'first\n' }],
        },
      ],
      ready: async () => lines.some((line) => /\d+\.\d+\.\d+\.\d+/.test(line)),
      status: async () => ({ role: 'leader', primary: true }),
    });
    const cluster = await docker.deploy(request({ nodes: ['n1'], program, log: (_, line) => lines.push(line) }));
    try {
      await vi.waitFor(() => expect(cluster.view()).toMatchObject({ up: ['n1'], primaries: ['n1'] }), 60_000);
      expect(await cluster.faults.pause?.pause('n1')).toBe(true);
      expect(await cluster.faults.process?.kill('n1')).toBe(true);
      expect(cluster.view()).toMatchObject({ up: [], paused: [] });
      expect(await cluster.faults.process?.start('n1')).toBe(true);
      await vi.waitFor(() => expect(lines).toContain('sleeper: again'), 60_000);
    } finally {
      await cluster.stop();
    }
    expect(new Set(lines.filter((line) => /\d+\.\d+\.\d+\.\d+$/.test(line))).size).toBe(1);
    expect(lines.filter((line) => line === 'sleeper: first')).toHaveLength(2);
    expect(lines.filter((line) => /ended: signal SIGKILL, as requested$/.test(line))).toHaveLength(2);
    expect(await left()).toEqual([]);
  }, 60_000);

  test.skipIf(noDisks !== undefined)(
    `keep after a power failure exactly what was synced${noDisks === undefined ? '' : ` (skipped: ${noDisks})`}`,
    async () => {
      const container = { image: LOCAL_BASE, directory: '/data', entrypoint: 'replaced' } as const;
      await losesWhatWasNotSynced('node', { environment: docker, container });
      expect(await left()).toEqual([]);
    },
    60_000,
  );

  test('publish ports only on 127.0.0.1, and have minimal capabilities', async () => {
    const cluster = await docker.deploy(request());
    try {
      const containers = (await findResources(engine.docker)).filter(({ kind }) => kind === 'container');
      expect(containers).toHaveLength(4);
      for (const { name } of containers) {
        const { HostConfig, NetworkSettings } = await engine.docker.getContainer(name).inspect();
        expect(HostConfig).toMatchObject({ Privileged: false, CapDrop: ['ALL'], SecurityOpt: ['no-new-privileges'] });
        expect(HostConfig.CapAdd ?? []).toEqual(name.endsWith('-network') ? ['NET_ADMIN'] : []);
        const published = Object.values(NetworkSettings.Ports).flatMap((bindings) => bindings ?? []);
        expect(published.map(({ HostIp }) => HostIp)).toEqual(name.endsWith('-network') ? ['127.0.0.1'] : []);
      }
    } finally {
      await cluster.stop();
    }
  }, 60_000);

  test('are removed when the runner is killed', async () => {
    const runner = execa(
      process.execPath,
      [fileURLToPath(new URL('../../testing/environments/abandoned.mjs', import.meta.url))],
      {
        cwd: root,
        reject: false,
        buffer: false,
      },
    );
    await once(runner.stdout, 'data');
    expect((await left()).length).toBeGreaterThan(3);
    expect(mountedDisks()).toHaveLength(noDisks === undefined ? 2 : 0);
    runner.kill('SIGKILL');
    await runner;
    const all = async () => [...(await left()), ...mountedDisks()];
    await vi.waitFor(async () => expect(await all()).toEqual([]), { timeout: 20_000, interval: 100 });
  });
});
