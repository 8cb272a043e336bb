/**
 * Tests the disks of services with real processes: what survives a power failure, the other faults, and that programs
 * see the same as on another file system.
 */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { Recorder } from '../../../runner/clients/interpreter.ts';
import { build } from '../../../testing/built.ts';
import { Sandbox } from '../../../testing/cli.ts';
import { type DiskTest, losesWhatWasNotSynced, withNode } from '../../../testing/environments/disk.ts';
import { faultsOf } from '../../../testing/environments/environments.ts';
import { programFor, reasonToSkip } from '../../../testing/optional.ts';
import { SEED } from '../../../testing/seed.ts';
import { local } from '../index.ts';
import { findDiskObstacle, NodeDisk } from './node-disk.ts';

const reason = reasonToSkip('disk', await findDiskObstacle());
const python = programFor('disk', ['python3']);

/** Deploys one node that runs this command in the directory of the disk. */
const withLocalNode = (command: DiskTest['command'], body: Parameters<typeof withNode>[1]): Promise<void> =>
  withNode({ environment: local, command }, body);

const node = (script: string) => [process.execPath, '-e', `const fs = require('fs');${script}`] as const;
const CALLS = path.join(import.meta.dirname, '../../../testing/environments/file-calls.py');
const IDLE = node(`console.log('ready'); setInterval(() => 0, 1000)`);

describe.skipIf(reason !== undefined)(`disks of services${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
  beforeAll(build, 300_000);

  test('a kill keeps everything, and a power failure exactly what was synced', () =>
    losesWhatWasNotSynced(process.execPath, { environment: local }));

  test('a disk works after power failures although other namespaces keep the mounts', () =>
    withLocalNode(IDLE, async (cluster) => {
      const others: ChildProcess[] = [];
      try {
        // One more than the threads that Node.js has for reading from devices.
        for (let i = 0; i < 5; i++) {
          const other = spawn('unshare', ['--mount', 'sh', '-c', 'echo; exec sleep 1000']);
          others.push(other);
          await once(other.stdout, 'data');
          await faultsOf(cluster, 'disk').loseUnsynced('n1');
          await faultsOf(cluster, 'process').start('n1');
          expect(await cluster.run?.('n1', ['ls'])).toBe('config');
        }
      } finally {
        for (const other of others) other.kill('SIGKILL');
      }
    }));

  test('syncs can be slow or fail, and writes find a full disk', () =>
    withLocalNode(IDLE, async (cluster) => {
      const { slowSync, failSync, full } = faultsOf(cluster, 'disk');
      const run = (script: string) => cluster.run?.('n1', ['sh', '-c', script]);
      await run('echo text > file');
      await slowSync('n1', 300);
      const before = performance.now();
      await run('sync file');
      expect(performance.now() - before).toBeGreaterThanOrEqual(300);
      expect(await slowSync('n1', 0)).toBe(1);
      await failSync('n1', 1);
      await expect(run('sync file')).rejects.toThrow(/Input\/output error/);
      expect(await failSync('n1', 0)).toBe(1);
      await full('n1', true);
      await expect(run('truncate -s 100 file')).rejects.toThrow(/No space left on device/);
      expect(await full('n1', false)).toBe(1);
      expect(await run('echo more >> file; sync file; cat file')).toBe('text\nmore');
    }));

  test('a program may end itself when its disk fails, and is started again', () => {
    const syncs = `console.log('ready'); setInterval(() => {
      const file = fs.openSync('file', 'a');
      fs.writeSync(file, 'x');
      fs.fsyncSync(file);
      fs.closeSync(file);
    }, 10)`;
    return withLocalNode(node(syncs), async (cluster) => {
      const { failSync } = faultsOf(cluster, 'disk');
      await failSync('n1', 1);
      await vi.waitFor(() => expect(cluster.view().up).toEqual([]), 10_000);
      expect(await failSync('n1', 0)).toBe(1);
      // If its end is noticed only now, it starts by itself.
      await faultsOf(cluster, 'process').start('n1');
      await vi.waitFor(() => expect(cluster.view().up).toEqual(['n1']), 10_000);
      expect(cluster.report().crashes).toEqual([]);
    });
  });

  test('an end is a crash if no sync has failed', () =>
    withLocalNode(
      node(`console.log('ready'); setInterval(() => fs.existsSync('end') && process.exit(1), 10)`),
      async (cluster) => {
        await faultsOf(cluster, 'disk').failSync('n1', 1);
        await cluster.run?.('n1', ['touch', 'end']);
        await expect.poll(() => cluster.report().crashes).toHaveLength(1);
      },
    ));

  test.skipIf(python === undefined)('memory-mapped files lose what was not flushed', () => {
    const script = `
import mmap, time
with open('file', 'a+b') as file:
  file.truncate(8192)
  memory = mmap.mmap(file.fileno(), 8192)
  print(memory[:4], memory[4096:4100], flush=True)
  memory[:4] = b'kept'
  memory.flush()
  memory[4096:4100] = b'lost'
  print('ready', flush=True)
  time.sleep(1000)`;
    return withLocalNode([python ?? '', '-c', script], async (cluster, lines) => {
      const { start } = faultsOf(cluster, 'process');
      // The first start is part of the installation, which is durable.
      await cluster.run?.('n1', ['rm', 'file']);
      await faultsOf(cluster, 'process').kill('n1');
      await start('n1');
      await vi.waitFor(() => expect(lines.filter((line) => line.endsWith('ready'))).toHaveLength(2), 10_000);
      await faultsOf(cluster, 'disk').loseUnsynced('n1');
      await start('n1');
      await vi.waitFor(() => expect(lines.filter((line) => line.endsWith('ready'))).toHaveLength(3), 10_000);
      expect(lines.filter((line) => line.includes("b'")).at(-1)).toMatch(/b'kept' b'(?:\\x00){4}'/);
    });
  });

  test.skipIf(python === undefined).each(Array.from({ length: 12 }, (_, i) => SEED + i))(
    'random calls give the same as in an ordinary folder, also after a power failure: seed %i',
    (seed) =>
      withLocalNode(IDLE, async (cluster) => {
        const [disk = '', other] = [
          await cluster.run?.('n1', ['pwd']),
          fs.mkdtempSync(path.join(tmpdir(), 'harness-')),
        ];
        const results = (folder: string, calls: number) =>
          execFileSync(python ?? '', [CALLS, folder, String(seed), String(calls)], { encoding: 'utf8' }).split('\n');
        fs.rmSync(path.join(disk, 'config'));
        try {
          const expected = results(other, 3_000);
          expect(expected).toContain('100 scandir True');
          expect(results(disk, 3_000)).toEqual(expected);
          // Until the disk is mounted again, the kernel answers most reads from its cache.
          await faultsOf(cluster, 'disk').loseUnsynced('n1');
          expect(results(disk, 0)).toEqual(results(other, 0));
        } finally {
          fs.rmSync(other, { recursive: true });
        }
      }),
  );
});

describe.skipIf(reason !== undefined)('runs with a disk', () => {
  const sandbox = new Sandbox();
  const target = path.join(import.meta.dirname, '../../../testing/environments/storing/target.yaml');
  const line = `test --target ${target} --env local --fabric proxy --seed 1 --rate 100 --op-timeout 30`;
  afterEach(() => void vi.restoreAllMocks());

  function killDisk({ directory }: NodeDisk): void {
    const children = execFileSync('ps', ['-ww', '-o', 'pid=,args=', '--ppid', String(process.pid)], {
      encoding: 'utf8',
    });
    const own = children.split('\n').find((one) => one.includes(`disk/main.js ${directory}`));
    process.kill(Number.parseInt(String(own), 10), 'SIGKILL');
  }

  test.each([
    ['none', 2, []],
    ['lies', 1, ['linearizable']],
    ['logs', 1, ['logs']],
  ])('if it fails, the habit %s gives exit code %i', async (habit, exitCode, violated) => {
    const [starts, events] = [vi.spyOn(NodeDisk.prototype, 'forgetErrors'), vi.spyOn(Recorder.prototype, 'record')];
    const run = sandbox.json(`${line} --habit ${habit} --time-limit 300 --nemesis disk:slow-sync@200`);
    await expect.poll(() => events.mock.calls.length).toBeGreaterThan(60);
    const disk = starts.mock.contexts[0] as NodeDisk;
    // A sign of life after the violation.
    await disk.syncAll();
    killDisk(disk);
    const { code, result } = await run;
    expect(result.checkers['own-parts']).toMatchObject({ valid: 'unknown', evidence: { part: 'the disk of n1' } });
    expect(Object.keys(result.checkers).filter((name) => result.checkers[name]?.valid === false)).toEqual(violated);
    expect([code, (await sandbox.run(`check ${result.run}`)).code]).toEqual([exitCode, exitCode]);
  });

  test('its failure during the start is no mistake of the user', async () => {
    vi.spyOn(NodeDisk.prototype, 'forgetErrors').mockImplementation(async function (this: NodeDisk) {
      killDisk(this);
    });
    const { code, out } = await sandbox.run(`${line} --nemesis disk`);
    expect([code, out.replaceAll(/\s+/g, ' ')]).toEqual([2, expect.stringContaining('the disk of n1')]);
  });

  test('a sparse file of 8 GiB is no bug', async () => {
    const { result } = await sandbox.json(`${line} --habit sparse --time-limit 5 --nemesis disk:lose-unsynced@2`);
    expect([result.checkers.nodes, result.checkers['own-parts']]).toEqual([{ valid: true }, undefined]);
  });
});
