/** `sync` and `syncfs` make the writes of a real process durable, and no other call does that in their place. */
import { execFileSync } from 'node:child_process';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { build } from '../../../testing/built.ts';
import { Sandbox } from '../../../testing/cli.ts';
import { withNode } from '../../../testing/environments/disk.ts';
import { faultsOf } from '../../../testing/environments/environments.ts';
import { programFor, reasonToSkip } from '../../../testing/optional.ts';
import { compiledStores } from '../../../testing/stores/copy.ts';
import { local } from '../index.ts';
import { findDiskObstacle, NodeDisk } from './node-disk.ts';

const reason = reasonToSkip('disk', await findDiskObstacle());
const hasPrograms = ['python3', 'cc'].every((name) => programFor('disk', [name]) !== undefined);
const sandbox = new Sandbox();

/** Each call is followed by its own file, and by a power failure. */
const CALLER = `import ctypes, mmap, os, signal, sys
libc = ctypes.CDLL(None, use_errno=True)
file = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
os.write(file, b'old')
os.fsync(file)
if sys.argv[1] == 'mapped':
    pages = mmap.mmap(file, 3)
    pages[:] = b'new'
else:
    os.pwrite(file, b'new', 0)
print(eval(sys.argv[2]), ctypes.get_errno(), flush=True)
if sys.argv[1] == 'mapped':
    os.kill(os.getpid(), signal.SIGKILL)`;

/** Writes `a`, `b` and `c` into three pages without a sync, and maps the last two. */
const PAGES = `import ctypes, mmap, os, sys
RWF_DSYNC = 2
file = os.open('pages', os.O_RDWR | os.O_CREAT | os.O_TRUNC)
os.ftruncate(file, 3 * 4096)
os.fsync(file)
for page in range(3): os.pwrite(file, b'abc'[page:page + 1], page * 4096)
mapped = mmap.mmap(file, 2 * 4096, offset=4096)
opened = lambda flags: os.open('pages', os.O_RDWR | flags)
exec(sys.argv[1])`;

describe.skipIf(reason !== undefined || !hasPrograms)('calls that FUSE does not pass on', () => {
  beforeAll(build, 300_000);

  test('are durable as on Linux, and the filter changes nothing else', () =>
    withNode({ environment: local, command: ['sh', '-c', 'echo ready; exec sleep 1000'] }, async (cluster) => {
      const run = (...words: [string, ...string[]]) => cluster.run?.('n1', words);
      const disk = faultsOf(cluster, 'disk');
      const calls = [
        ['syncfs', 'libc.syncfs(file)', 'new'],
        ['sync', 'os.sync() or 0', 'new'],
        ['raw', `libc.syscall(${process.arch === 'x64' ? 306 : 267}, file)`, 'new'],
        ['other', 'libc.syncfs(os.open("/proc", os.O_RDONLY))', 'old'],
        ['range', 'libc.sync_file_range(file, ctypes.c_long(0), ctypes.c_long(0), 7)', 'old'],
        ['none', '0', 'old'],
      ] as const;
      for (const [name, call, kept] of calls) {
        expect(await run('python3', '-ISc', CALLER, name, call)).toMatch(/^0 /);
        await disk.loseUnsynced('n1');
        expect([name, await run('cat', name)]).toEqual([name, kept]);
      }
      await run('python3', '-ISc', CALLER, 'mapped', 'libc.syncfs(file)')?.catch(() => undefined);
      await disk.loseUnsynced('n1');
      expect(await run('cat', 'mapped')).toBe('new');
      expect(await run('python3', '-ISc', CALLER, 'closed', 'libc.syncfs(99)')).toBe('-1 9');
      expect(await run('grep', '-E', 'Sig(Ign|Blk)', '/proc/self/status')).toMatch(/^\w+:\s0+\n\w+:\s0+$/);
      expect(await run('sh', '-c', 'ls /proc/$$/fd; env')).not.toMatch(/^\d\d$|HARNESS_VARIABLES/m);
      await disk.failSync('n1', 1);
      await expect(run('sync', '-f', '.')).rejects.toThrow('Input/output error');
    }));

  test('msync and a write with O_DSYNC or O_SYNC store only their own pages, and none if they fail', () =>
    withNode({ environment: local, command: ['sh', '-c', 'echo ready; exec sleep 1000'] }, async (cluster) => {
      const calls = [
        ['mapped.flush(0, 1)', 'b'],
        ['mapped[4097] = ord("X"); mapped.flush(4096, 4096)', 'cX'],
        ['mapped.flush()', 'bc'],
        ['os.pwrite(opened(os.O_DSYNC), b"X", 4097)', 'bX'],
        ['mapped[2] = ord("Y"); os.pwrite(opened(os.O_SYNC), b"X", 4097)', 'bXY'],
        ['ctypes.CDLL(None).pwritev2(file, (ctypes.c_char_p * 2)(b"X", 1), 1, ctypes.c_long(1), RWF_DSYNC)', 'aX'],
        ['os.write(opened(os.O_DSYNC | os.O_APPEND), bytes(3 << 20) + b"X")', 'X'],
        ['os.pwrite(opened(os.O_DSYNC), b"X", 4097); os.fdatasync(file)', 'abXc'],
        ['mapped.flush(0, 1); os.fsync(file)', 'abc'],
      ] as const;
      for (const [call, kept] of calls) {
        await cluster.run?.('n1', ['python3', '-ISc', PAGES, call]);
        await faultsOf(cluster, 'disk').loseUnsynced('n1');
        expect([call, await cluster.run?.('n1', ['sh', '-c', 'tr -cd a-zA-Z <pages'])]).toEqual([call, kept]);
      }
      const failing = 'import os; os.pwrite(os.open("pages", os.O_RDWR | os.O_DSYNC), b"Z", 1)';
      await faultsOf(cluster, 'disk').failSync('n1', 1);
      await expect(cluster.run?.('n1', ['python3', '-ISc', failing])).rejects.toThrow('Input/output error');
      await faultsOf(cluster, 'disk').loseUnsynced('n1');
      expect(await cluster.run?.('n1', ['sh', '-c', 'tr -cd a-zA-Z <pages'])).toBe('abc');
    }));

  test.each([
    ['ok-syncfs', 'local --fabric proxy', 0],
    ['no-sync', 'local --fabric proxy', 1],
    ['ok-syncfs', 'sim', 0],
  ])('a store with %s, --env %s', async (mode, env, code) => {
    const load = '--nemesis disk:lose-unsynced@1 --time-limit 4 --rate 30 --key-count 3 --seed 1';
    const result = await sandbox.run(
      `test --target ${compiledStores(sandbox.path())} --setting mode=${mode} --env ${env} ${load}`,
    );
    expect(result).toMatchObject({ code });
  });

  test('a disk that cannot see them reports its first loss as a gap', async () => {
    const onFailure = vi.fn();
    const disk = new NodeDisk(sandbox.path(), { seed: 1, logs: [], seenAt: '/data' }, onFailure);
    try {
      await disk.mounted;
      disk.syncs = { blindness: 'in a container' };
      await disk.crash('lose');
      expect(onFailure).not.toHaveBeenCalled();
      sandbox.write('data', 'lost');
      await disk.crash('lose');
      expect(onFailure.mock.calls).toMatchObject([[{ gap: 'passed', remedy: expect.stringContaining('[syncfs]') }]]);
    } finally {
      await disk.close();
      execFileSync('umount', ['--lazy', sandbox.path()]);
    }
  });
});
