/** The nemesis `connection` on real processes, from the command to the verdict. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, test } from 'vitest';
import { findDiskObstacle } from '../../environments/local/disk/node-disk.ts';
import { search } from '../../index.ts';
import { build, root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { Lab, titled, whyNoLab } from '../environments/lab.ts';
import { missing } from '../environments/namespaces.ts';
import { reasonToSkip } from '../optional.ts';
import { SILENT_FAULTS } from './silent-faults.ts';

const noDisks = reasonToSkip('disk', await findDiskObstacle());
const sandbox = new Sandbox();
beforeAll(build, 300_000);

async function testChain(typed: string, file = '../../../examples/chain/target.yaml', rate = 100) {
  const options = `--env local --seed 1 --time-limit 5 --rate ${rate} --key-count 1 --no-shrink --json ${typed}`;
  const words = ['test', '--target', join(import.meta.dirname, file), ...options.split(' ')];
  const command = [join(root, 'bin/harness.js'), ...words];
  const { exitCode, stdout, stderr } = await execa(process.execPath, command, { cwd: sandbox.path(), reject: false });
  expect(stdout, stderr).toMatch(/^\{/);
  return { exitCode, result: JSON.parse(stdout) };
}

for (const [fabric, reason] of [
  ['proxy', undefined],
  ['rootless', await missing('rootless')],
] as const) {
  describe.skipIf(reason !== undefined)(titled(`a chain in the fabric ${fabric}`, reason), { timeout: 300_000 }, () => {
    test('fails if it counts unanswered writes as delivered', async () => {
      const nemesis = '--nemesis connection:reset+before+peers@0.2 --test-count 5 --fail-fast';
      expect((await testChain(`--fabric ${fabric} --mistake yes ${nemesis}`)).exitCode).toBe(1);
    });

    test('passes if it sends them again', async () => {
      const { exitCode, result } = await testChain(`--fabric ${fabric} --nemesis connection@0.2`);
      expect(result.nemesis.connection.bites).toBeGreaterThan(0);
      expect(exitCode, JSON.stringify(result.checkers)).toBe(0);
    });

    test.for(SILENT_FAULTS)(
      'a worker that only reads needs a guard under $nemesis',
      async ({ nemesis, hint }, { skip }) => {
        skip(nemesis.startsWith('disk') && noDisks !== undefined, noDisks);
        const options = `--fabric ${fabric} --op-timeout 1 --nemesis ${nemesis}`;
        // A busy worker nearly always has an answer without its ACK. It sends that again, and so learns of the loss.
        const { result } = await testChain(`${options} --guard none --recovery 5`, 'worker.yaml', 10);
        expect(result.checkers.liveness?.because).toMatch(hint);
        for (const guard of ['keep-alive', 'heartbeat'])
          expect((await testChain(`${options} --guard ${guard}`, 'worker.yaml')).exitCode, guard).toBe(0);
      },
    );
  });
}

test('a search that ends after its first run names the trials that it has not reached', async () => {
  const options = { env: 'local', fabric: 'proxy', seconds: 0.001, jobs: 1, store: sandbox.path('store') } as const;
  const { parts = [], tested } = await search(join(import.meta.dirname, 'cache.yaml'), options);
  const named = parts.filter(({ state, name }) => state === 'not tried' && name.startsWith('trials:'));
  expect(named.length).toBeGreaterThan(0);
  expect(named.filter(({ name }) => tested?.trials?.names.includes(name.slice('trials:'.length)))).toEqual([]);
}, 300_000);

test('all does without the fault where it is not possible, but its name is refused', async () => {
  cpSync(join(root, 'examples/chain'), sandbox.path(), { recursive: true });
  const more =
    'sharesAddresses: true\nvariants: [{ workloads: [rw-register], settings: {}, faults: [pause, connection] }]\n';
  sandbox.write('target.yaml', readFileSync(sandbox.path('target.yaml'), 'utf8') + more);
  const line =
    'test --target target.yaml --env local --fabric proxy --seed 1 --time-limit 4 --nemesis-interval 0.3 --nemesis';
  const { code, result } = await sandbox.json(`${line} all`);
  expect([code, result.tested?.notTried]).toEqual([0, expect.arrayContaining(['connection'])]);
  const { code: refused, err } = await sandbox.run(`${line} connection`);
  expect([refused, err]).toEqual([254, expect.stringContaining('needs connection faults')]);
}, 120_000);

const noLab = whyNoLab({ etcd: 'etcd-server' });

test.skipIf(noLab)(
  titled('other machines refuse the moment within by its name', noLab),
  async ({ onTestFinished }) => {
    const lab = new Lab();
    onTestFinished(() => lab.close());
    await lab.open();
    const { exitCode, all } = await lab.harness('test', '--target etcd --nemesis connection:within');
    expect([exitCode, all.replaceAll(/\s+/g, ' ')]).toEqual([254, expect.stringContaining('needs the shape within')]);
    expect(await lab.leftovers()).toEqual([]);
  },
  300_000,
);
