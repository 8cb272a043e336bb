import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { compileInto, runAlone } from '../../../testing/binaries/alone.ts';
import { programFor } from '../../../testing/optional.ts';
import { binariesObstacle } from '../../launch/server-command.ts';

const SOURCES = join(import.meta.dirname, '../../../testing/binaries');
const folder = mkdtempSync(join(tmpdir(), 'binaries-'));
afterAll(() => rmSync(folder, { recursive: true }));
const sh = (script: string) => ['sh', '-c', script] as const;

describe.skipIf(binariesObstacle())('small programs get the same results here and on Linux', () => {
  it.each(readdirSync(join(SOURCES, 'calls')).filter((name) => name.endsWith('.c')))('%s', async (name) => {
    const program = compileInto(folder, join(SOURCES, 'calls', name));
    const onLinux = execFileSync(program, { cwd: mkdtempSync(join(folder, 'real-')), encoding: 'utf8' });
    for (const seed of [1, 2, 3]) {
      const { lines, ends, gaps, calls } = await runAlone([[program]], { seed });
      if (seed === 1) expect((await runAlone([[program]], { seed, lists: true })).calls.hash).toBe(calls.hash);
      expect(lines).toEqual(onLinux.trimEnd().split('\n'));
      expect(ends).toEqual(['exit code 0']);
      // Some calls pass a bad address on purpose.
      expect(gaps.filter((gap) => !gap.includes('bad address'))).toEqual([]);
    }
  });
});

describe.skipIf(binariesObstacle())('a node with unchanged programs', () => {
  let limits = '';
  beforeAll(() => {
    limits = compileInto(folder, join(SOURCES, 'limits.c'), '-mrdrnd', '-static');
  });

  it('takes threads, time, addresses and random numbers from the seed', async () => {
    const run = (seed: number) => runAlone([[limits, 'chance']], { seed });
    const [first, again, other] = [await run(1), await run(1), await run(2)];
    expect(again.lines).toEqual(first.lines);
    expect(first.calls.firstDifference(again.calls)).toBeUndefined();
    for (const line of [0, 1]) expect(other.lines[line]).not.toBe(first.lines[line]);
  });

  it.runIf(programFor('servers', ['g++']))('takes the numbers of std::random_device from the seed', async () => {
    const program = join(folder, 'random-device');
    execFileSync('g++', ['-o', program, join(SOURCES, 'random-device.cc')]);
    const numbersOf = async (seed: number) => (await runAlone([[program]], { seed })).lines;
    const first = await numbersOf(1);
    expect(await numbersOf(1)).toEqual(first);
    expect(new Set([...first, ...(await numbersOf(2))]).size).toBe(8);
  });

  it('lists calls with their files and results, also those that never return', async () => {
    const { listed } = await runAlone([sh('sleep 9 & echo abc >a; sync a; rmdir b; sleep 1; exit 1')], { lists: true });
    expect(
      listed.map(({ threadName, call, subject, result }) => `${threadName} ${call}(${subject}) ${result}`),
    ).toEqual(
      expect.arrayContaining([
        'sh write(/data/a) 4',
        'sync fsync(/data/a) 0',
        'rmdir rmdir(b) ENOENT',
        'sleep clock_nanosleep() null',
      ]),
    );
    const slept = listed.filter(({ call, result }) => call === 'clock_nanosleep' && result === 0);
    expect(slept.map(({ startNs, endNs }) => (endNs - startNs) / 1e9)).toEqual([expect.closeTo(1, 1)]);
  });

  it('names the first call that differs', async () => {
    const [first, again] = [await runAlone([[limits, 'rdrand']]), await runAlone([[limits, 'rdrand']])];
    expect(first.calls.firstDifference(again.calls)).toMatch(/^at 0\.00\d s, write of thread \d+ on n1 had other data/);
  });

  it('is the same in another folder, and finds the files above its project', async () => {
    const runIn = (path: string) => {
      const project = join(folder, path);
      mkdirSync(project, { recursive: true });
      writeFileSync(join(project, '../above'), 'found\n');
      writeFileSync(join(project, 'run'), '#!/bin/sh\necho "$0 $PATH"; cd "$(dirname "$0")/.." && cat above', {
        mode: 0o755,
      });
      return runAlone([[join(project, 'run')]], { folder: project });
    };
    const [near, far] = [await runIn('a'), await runIn('a much/longer (and deeper)/path')];
    expect(near.lines[1]).toBe('found');
    expect([far.lines, far.calls.hash]).toEqual([near.lines, near.calls.hash]);
  });

  it.each([
    ['io_uring', 'signal SIGABRT', ['io_uring_setup']],
    ['ioctl', 'exit code 0', ['ioctl with the request 0x5460']],
    ['stop', 'on n1, limits was to be stopped by signal 19, which is not simulated', []],
    ['spin', 'on n1, limits has computed or spun for seconds without a system call', []],
    ['take-turns', 'exit code 0', []],
    ['spin-on-clock', 'exit code 0', []],
    ['spin-on-file', 'exit code 0', []],
  ])('%s ends with %s', async (what, end, gaps) => {
    expect(await runAlone([[limits, what]])).toMatchObject({ ends: [end], gaps });
  });

  it.each([
    ['cat /proc/kallsyms', ['the file /proc/kallsyms']],
    ['cat /sys/block/sda/size', ['the file /sys/block/sda/size']],
    ['test -e /sys/block/sda/size', []],
  ])('knows whether "%s" has met a gap', async (script, gaps) => {
    expect((await runAlone([sh(script)])).gaps).toEqual(gaps);
  });

  it('gives the runtime of .NET a clock with which it can time a loop', async () => {
    const runtime = join(folder, 'libcoreclr.so');
    copyFileSync(limits, runtime);
    expect(
      (
        await runAlone([
          [runtime, 'measure'],
          [limits, 'measure'],
        ])
      ).lines,
    ).toEqual(['4000', '50']);
  });

  it('spends no turn on the first short sleep, and ends each later one within 15 ms', async () => {
    const lengthOf = (us: number) => (us < 500 ? us : us < 4_200 ? 'a turn' : us < 15_000 ? 'a late turn' : us);
    const { lines } = await runAlone([[limits, 'sleeps']]);
    expect(lines.map(Number).map(lengthOf)).toEqual([21, 'a late turn', 21, 6, 6, 'a turn']);
  });

  it('can wait for a time that no run reaches', async () => {
    expect((await runAlone([['sleep', '5000d']])).ends).toEqual(['no end']);
  });

  it('keeps links and permissions at a restart', async () => {
    const make = sh('echo 1 >a; chmod 640 a; ln a hard; ln -s a soft');
    const { lines } = await runAlone([make, sh('echo 2 >>hard; cat soft; stat -c "%a %h" a')]);
    expect(lines).toEqual(['1', '2', '640 2']);
  });

  it('loses at a power failure what was not synced, also in mapped files', async () => {
    const [write, read] = [
      sh('echo old >plain; sync plain; echo new >>plain'),
      sh('echo $(cat synced unsynced plain)'),
    ];
    const { lines } = await runAlone([[limits, 'mapped'], write, read, 'power failure', read]);
    expect(lines).toEqual(['new new old new', 'new old old']);
  });

  it.each([
    ['sync', 'exit code 0'],
    ['sync -f .', 'exit code 1'],
  ])('makes all files durable with "%s", unless the disk fails', async (sync, end) => {
    const write = (text: string) => sh(`mkdir -p in; echo ${text} >>in/a; echo ${text} >>b; ${sync} 2>/dev/null`);
    const read = ['power failure', sh('echo $(cat in/a b)')] as const;
    const { lines, ends } = await runAlone([write('1'), ...read, 'failing syncs', write('2'), ...read]);
    expect([lines, ends[0], ends[2]]).toEqual([['1 1', '1 1'], 'exit code 0', end]);
  });

  it('moves only whole sectors with O_DIRECT, and only with aligned buffers', async () => {
    const { lines } = await runAlone([[limits, 'direct']]);
    expect(lines.slice(0, 6)).toEqual(['1024 1024', '512 512', '-1 -1', '-1 -1', '0 0', '-1 0']);
    expect(lines.slice(6)).toEqual(['1024 1024', '-1 -1', '-1 -1', '-1 -1']);
  });

  it('syncs only the pages of an msync, or of a write with O_DSYNC', async () => {
    const read = sh('tr -cd a-zA-Z <pages; echo');
    const { lines } = await runAlone([[limits, 'ranges'], read, 'power failure', read]);
    expect(lines).toEqual(['aBCdEFg', 'BCEF']);
  });

  it('keeps a write of Linux AIO only if its sync has completed', async () => {
    const read = sh('tr -cd a-zA-Z <pages; echo');
    const { lines, ends } = await runAlone([[limits, 'aio'], read, 'power failure', read]);
    expect([ends[0], ...lines]).toEqual(['exit code 0', 'AbCDe', 'ACD']);
  });

  it('is in the root cgroup, and has no mount with limits', async () => {
    const files = ['self/cgroup', 'thread-self/cgroup', 'self/mountinfo'].map((name) => `/proc/${name}`);
    const { lines, ends } = await runAlone([['cat', ...files]]);
    expect([...ends, ...lines]).toEqual(['exit code 0', '0::/', '0::/', '1 0 0:1 / / rw - ext4 /dev/root rw']);
  });

  it('lists its memory without the layer', async () => {
    const { lines } = await runAlone([['cat', '/proc/self/maps']]);
    expect(lines).toContainEqual(expect.stringMatching(/ r-xp .*\/libc/));
    expect(lines.at(-1)).toMatch(/ \[stack\]$/);
  });

  it('changes only its own copy of the files of this machine', async () => {
    const real = mkdtempSync(join(folder, 'real-'));
    for (const name of ['changed', 'removed']) writeFileSync(join(real, name), 'real\n');
    const { lines } = await runAlone([
      sh(`cd '${real}'; echo more >>changed; rm removed; mkdir new`),
      sh(`cd '${real}'; ls; cat changed`),
    ]);
    expect(lines).toEqual(['changed', 'new', 'real', 'more']);
    expect([readdirSync(real), readFileSync(join(real, 'changed'), 'utf8')]).toEqual([
      ['changed', 'removed'],
      'real\n',
    ]);
  });

  it('reaches no socket of this machine', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { lines } = await runAlone([
      ['bash', '-c', `echo >/dev/tcp/127.0.0.1/${(server.address() as AddressInfo).port}`],
    ]);
    server.close();
    expect(lines[0]).toContain('Connection refused');
  });

  it('lets a daemon go on, and leaves no process behind', async () => {
    const children = () => readFileSync('/proc/thread-self/children', 'utf8');
    const before = children();
    const { lines, ends } = await runAlone([
      sh('(sleep 60; echo daemon) &'),
      sh('sleep 1000 & exit 3'),
      ['no-such-program'],
    ]);
    expect(lines).toEqual(['daemon', 'error: cannot start no-such-program in /data (ENOENT)']);
    expect(ends.slice(0, 2)).toEqual(['exit code 0', 'exit code 3']);
    expect(children()).toBe(before);
  });
});
