/** Nodes that join and leave a cluster of real processes: their data, other faults, and processes that end meanwhile. */
import { describe, expect, test, vi } from 'vitest';
import { DidNotHappen, type Service, type ServiceContext } from '../../targets/target.ts';
import { randomOf } from '../core/random.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';
import { LOCAL_BASE } from './docker/images.ts';
import { docker } from './docker/index.ts';
import type { Environment } from './environment.ts';
import { local } from './local/index.ts';

/** Prints the members that it was told, and whether it has old data. Ends when the file `end` appears. */
const SCRIPT = `
  cd "$DIRECTORY"
  grep -q n9 members && exit 1
  echo "members $(cat members), data $(cat data)"
  echo old > data
  while [ ! -e end ]; do sleep 0.05; done
  exit 3`;

async function withCluster(
  environment: Environment,
  body: (started: Awaited<ReturnType<typeof deploy>>) => Promise<void>,
): Promise<void> {
  const started = await deploy(environment);
  try {
    await body(started);
  } finally {
    await started.cluster.stop();
  }
}

async function deploy(environment: Environment) {
  const lines: string[] = [];
  const directories = new Map<string, string>();
  const processes = (how: string) => (context: ServiceContext) => {
    const files = [{ path: 'members', text: `${how} ${context.members?.join(' ')}` }];
    const environment = { DIRECTORY: context.directory(context.node) };
    directories.set(context.node, environment.DIRECTORY);
    return [{ name: 'sh', command: ['sh', '-c', SCRIPT], environment, files }] as const;
  };
  const program: Service = {
    kind: 'service',
    binaries: [],
    ports: [1],
    sharesAddresses: false,
    container: { image: LOCAL_BASE, directory: '/data', entrypoint: 'replaced' },
    founders: (nodes) => nodes.slice(0, 2),
    processes: processes('new'),
    joining: { processes: processes('existing') },
    ready: async ({ nodes }) => nodes.every((node) => lines.some((line) => line.startsWith(`${node} sh: members`))),
  };
  const log = (node: string, line: string) => lines.push(`${node} ${line}`);
  const cluster = await environment.deploy({ program, nodes: ['n1', 'n2', 'n3'], random: randomOf(1), log });
  const { membership, faults } = cluster;
  if (membership === undefined || faults.process === undefined) throw new Error('a service has both');
  const printed = (node: string) =>
    lines.filter((line) => line.startsWith(`${node} sh: members`)).map((line) => line.slice(7));
  const end = async (node: string) => {
    await cluster.run?.(node, ['sh', '-c', ': > "$0"', `${directories.get(node)}/end`]);
    await vi.waitFor(() => expect(cluster.view().up).not.toContain(node), 60_000);
  };
  return { cluster, membership, process: faults.process, printed, end };
}

const reason = await whyNoContainers([LOCAL_BASE]);

describe.each([
  { environment: local, name: 'local', skipped: undefined },
  { environment: docker, name: `docker${reason === undefined ? '' : ` (skipped: ${reason})`}`, skipped: reason },
])('$name', ({ environment, skipped }) => {
  test.skipIf(skipped !== undefined)('only nodes in the cluster run, and those that join have no old data', () =>
    withCluster(environment, async ({ cluster, membership, process, printed }) => {
      expect(cluster.view()).toMatchObject({ up: ['n1', 'n2'], members: ['n1', 'n2'] });
      expect(await process.start('n3')).toBe(false);
      expect(await membership.join('n3', ['n1', 'n2', 'n3'])).toBe(true);
      expect(await membership.join('n3', ['n1', 'n2', 'n3'])).toBe(false);
      expect(printed('n3')).toEqual(['members existing n1 n2 n3, data ']);

      // A fault may have killed the node before.
      await process.kill('n1');
      expect(await membership.leave('n1', () => undefined)).toBe(true);
      expect(await membership.leave('n1', () => undefined)).toBe(false);
      expect(await process.start('n1')).toBe(false);
      expect(cluster.view().up).toEqual(['n2', 'n3']);
      await membership.join('n1', ['n2', 'n3', 'n1']);
      await vi.waitFor(
        () => expect(printed('n1')).toEqual(['members new n1 n2, data ', 'members existing n2 n3 n1, data ']),
        60_000,
      );

      // After a kill, the node has its data.
      await process.kill('n3');
      expect(await membership.join('n3', ['n3'])).toBe(false);
      expect(await process.start('n3')).toBe(true);
      await vi.waitFor(() => expect(printed('n3').at(-1)).toBe('members existing n1 n2 n3, data old'), 60_000);
      expect(cluster.report().crashes).toEqual([]);
    }),
  );

  test.skipIf(skipped !== undefined)('a node may end by itself while it leaves, but not after a refusal', () =>
    withCluster(environment, async ({ cluster, membership, end }) => {
      const leaveWith = (node: string, error: Error) => membership.leave(node, () => Promise.reject(error));
      await expect(leaveWith('n1', new Error('no answer'))).rejects.toThrow('no answer');
      expect(membership.leaving).toEqual(['n1']);
      await expect(leaveWith('n1', new DidNotHappen('refused'))).rejects.toThrow('refused');
      expect(membership.leaving).toEqual(['n1']);
      await end('n1');
      expect(cluster.report().crashes).toEqual([]);
      await membership.leave('n1', () => undefined);
      expect(membership.leaving).toEqual([]);

      await expect(leaveWith('n2', new DidNotHappen('refused'))).rejects.toThrow('refused');
      expect(membership.leaving).toEqual([]);
      await end('n2');
      expect(cluster.report().crashes).toMatchObject([{ node: 'n2' }]);
    }),
  );

  test.skipIf(skipped !== undefined)('a node that cannot join is started again with the members of the next call', () =>
    withCluster(environment, async ({ cluster, membership, printed }) => {
      await expect(membership.join('n3', ['n1', 'n9'])).rejects.toThrow('n3 went down before it was ready');
      await membership.join('n3', ['n1', 'n3']);
      expect(printed('n3')).toEqual(['members existing n1 n3, data ']);
      expect(cluster.report().crashes).toEqual([]);
    }),
  );
});
