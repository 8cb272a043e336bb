/** Clock faults of a real service: they mean what conformance/clocks.ts says, or the report names their limits. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { PartFailure } from '../../core/own-parts.ts';
import { randomOf } from '../../core/random.ts';
import { build } from '../../testing/built.ts';
import { faultsOf, serviceWith } from '../../testing/environments/environments.ts';
import { reasonToSkip } from '../../testing/optional.ts';
import { vdsoObstacle } from './clock.ts';
import { local } from './index.ts';

beforeAll(build, 300_000);
const folder = mkdtempSync(join(tmpdir(), 'clocks-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** A 32-bit program, which needs no library. It prints `ran`, and waits for the end of its descriptor 3. */
const OLD_SOURCE = `.globl _start
_start: mov $4, %eax; mov $1, %ebx; mov $text, %ecx; mov $4, %edx; int $0x80
  mov $3, %eax; mov $3, %ebx; mov %esp, %ecx; int $0x80
  mov $1, %eax; xor %ebx, %ebx; int $0x80
text: .ascii "ran\\n"
`;
const OLD_PROGRAM = join(folder, 'old');
spawnSync('cc', ['-m32', '-nostdlib', '-static', '-xassembler', '-o', OLD_PROGRAM, '-'], { input: OLD_SOURCE });
const runsOldPrograms = spawnSync(OLD_PROGRAM).status === 0;

/** Prints how far its monotonic clock is ahead of the uptime of the kernel, in milliseconds. */
const PRINTING = `
const uptimeMs = () => parseFloat(require('fs').readFileSync('/proc/uptime', 'latin1')) * 1000;
const aheadMs = () => Number(process.hrtime.bigint()) / 1e6 - uptimeMs();
console.log('ready');
setInterval(() => console.log('ahead', aheadMs()), 20);`;

test.skipIf(reasonToSkip('local', await vdsoObstacle()) !== undefined)(
  'the monotonic clock of a service drifts, also after a restart, and is right again after a reset',
  async () => {
    const lines: string[] = [];
    const program = serviceWith([process.execPath, '-e', PRINTING], lines);
    const log = (_: string, line: string) => lines.push(line);
    const cluster = await local.deploy({ program, nodes: ['n1'], random: randomOf(1), log });
    /** The uptime is read last, so a late process seems behind and never ahead. */
    const readings = () => lines.flatMap((line) => /ahead (\S+)/.exec(line)?.[1] ?? []).map(Number);
    const until = (holds: (aheadMs: number[]) => boolean) => {
      lines.length = 0;
      return vi.waitFor(() => expect(holds(readings())).toBe(true), 30_000);
    };
    try {
      const [clock, processes] = [faultsOf(cluster, 'clock'), faultsOf(cluster, 'process')];
      await until((all) => all.length > 5);
      const trueMs = Math.max(...readings());
      expect(cluster.report().notReached).toBeUndefined();
      await clock.drift('n1', 500_000);
      await until((all) => all.some((ms) => ms > trueMs + 200));
      await processes.kill('n1');
      await processes.start('n1');
      await until((all) => all.some((ms) => ms > trueMs + 200));
      await clock.reset('n1');
      await until((all) => all.length > 20 && all.slice(-20).every((ms) => ms < trueMs + 30));
      expect(cluster.report()).toMatchObject({
        notReached: [expect.stringContaining('the kernel')],
      });
    } finally {
      await cluster.stop();
    }
  },
);

test.skipIf(reasonToSkip('local', await vdsoObstacle()) !== undefined).each(['jump', 'drift'])(
  'only a clock that was far ahead, here after a %s, excuses a failed recovery',
  async (cause) => {
    const lines: string[] = [];
    const program = serviceWith([process.execPath, '-e', PRINTING], lines);
    const log = (_: string, line: string) => lines.push(line);
    const cluster = await local.deploy({ program, nodes: ['n1'], random: randomOf(1), log });
    const clock = faultsOf(cluster, 'clock');
    const doubtsAfter = async (deltaMs: number) => {
      await clock.bump('n1', deltaMs);
      await clock.reset('n1');
      return cluster.report().recoveryDoubts;
    };
    try {
      expect([await doubtsAfter(-60_000), await doubtsAfter(200)]).toEqual([undefined, undefined]);
      if (cause === 'jump') await clock.bump('n1', 60_000);
      else await clock.drift('n1', 500_000).then(() => new Promise((resolve) => setTimeout(resolve, 2_200)));
      await clock.reset('n1');
      expect(cluster.report().recoveryDoubts).toEqual([expect.stringContaining('pthread_cond_timedwait')]);
    } finally {
      await cluster.stop();
    }
  },
);

describe.skipIf(reasonToSkip('local', await vdsoObstacle()) !== undefined)('a new program', () => {
  /** The shell runs `script` when it gets a signal. */
  async function deploy(script: string) {
    const [lines, gaps]: [string[], PartFailure[]] = [[], []];
    const shell = `mkfifo idle; exec 3<>idle; go() { ${script}; }; trap go USR1; echo pid $$ ready; while :; do read -r _ <&3; done`;
    const cluster = await local.deploy({
      program: serviceWith(['sh', '-c', shell], lines),
      nodes: ['n1'],
      random: randomOf(1),
      log: (_, line) => lines.push(line),
      onPartFailure: (gap) => gaps.push(gap),
    });
    onTestFinished(() => cluster.stop());
    const logged = (pattern: RegExp) => vi.waitUntil(() => pattern.exec(lines.join('\n')), 30_000);
    const [, pid] = await logged(/pid (\d+) ready/);
    const run = async () => {
      process.kill(Number(pid), 'SIGUSR1');
      await logged(/: ran/);
    };
    return { cluster, clock: faultsOf(cluster, 'clock'), gaps, run, logged, pid: Number(pid) };
  }
  const PROGRAM = `sh -c 'echo ran; read -r _ <&3'`;

  test.each([
    ['in the same process', `exec ${PROGRAM}`],
    ['in a child', `${PROGRAM} & :`],
    ['in a grandchild', `(${PROGRAM}; :) & :`],
    ['in a daemon', `(${PROGRAM} &)`],
  ])('%s is a gap during a drift', async (_name, script) => {
    const { clock, gaps, run } = await deploy(script);
    await clock.drift('n1', 100_000);
    await run();
    // The search for the node's processes looks at once.
    await clock.reset('n1');
    expect(gaps).toMatchObject([{ gap: 'passed', why: expect.stringMatching(/n1 started .*sh during a drift/) }]);
  });

  test('is a gap even if it has ended before the next look', async () => {
    const { clock, gaps, run } = await deploy('sh -c :; echo ran');
    await clock.drift('n1', 100_000);
    await run();
    await clock.reset('n1');
    expect(gaps).toMatchObject([{ gap: 'passed', why: expect.stringMatching(/n1 started .*sh during a drift/) }]);
  });

  test.each([
    ['whose parent does not wait for it', ''],
    ['whose parent ignores its children', 'signal.signal(signal.SIGCHLD, signal.SIG_IGN)'],
  ])('is a gap in a child %s', async (_name, setup) => {
    const program = `import os, signal, time
${setup}
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
print("waits", flush=True)
signal.sigwait([signal.SIGUSR1])
os.posix_spawnp("echo", ["echo", "ran"], {})
time.sleep(1000)`;
    const { clock, gaps, run, logged, pid } = await deploy(`exec python3 -ISc '${program}'`);
    process.kill(pid, 'SIGUSR1');
    await logged(/: waits/);
    await clock.drift('n1', 100_000);
    await run();
    await vi.waitFor(() => expect(gaps).toMatchObject([{ gap: 'passed' }]), 30_000);
  });

  test.each([
    ['in the same process', `exec sh -c 'echo ran; exit 3'`],
    ['in a child', `sh -c 'echo ran'; exit 3`],
  ])('%s is a gap even if the server ends at once', async (_name, script) => {
    const { cluster, clock, gaps, run } = await deploy(script);
    await clock.drift('n1', 100_000);
    await run();
    await vi.waitUntil(() => cluster.report().crashes.length > 0, 30_000);
    expect(gaps).toMatchObject([{ gap: 'passed' }]);
  });

  describe.runIf(runsOldPrograms).each([
    ['in the same process', (program: string) => `exec ${program}`],
    ['in a child', (program: string) => `${program} & :`],
  ])('%s', (_name, script) => {
    test.each(['before', 'during'])(
      'that starts %s a bump and cannot get it makes the fault ineffective',
      async (when) => {
        const { cluster, clock, run } = await deploy(script(OLD_PROGRAM));
        if (when === 'before') await run();
        await clock.bump('n1', 5_000);
        if (when === 'during') await run();
        const missed = await vi.waitUntil(() => cluster.takeIneffectiveFaults?.()[0], 30_000);
        expect(missed).toMatch(/^A clock fault of n1 did not take effect: the clock of old .* no 64-bit program/);
      },
    );

    test('does not matter between two faults, whatever it is', async () => {
      const { cluster, clock, run } = await deploy(script(OLD_PROGRAM));
      await clock.drift('n1', 1_000);
      await clock.reset('n1');
      await run();
      await clock.reset('n1');
      expect(cluster.takeIneffectiveFaults?.()).toEqual([]);
    });
  });

  test.each([
    ['a child', (program: string) => `${program} & :`],
    ['a grandchild', (program: string) => `(${program}; :) & :`],
  ])('in %s gets the present bump without a further fault, and loses it at the reset', async (_name, script) => {
    const hours = `Math.round((Date.now() - ${Date.now()}) / 36e5)`;
    const program = `${process.execPath} -e 'setInterval(() => console.log("ran", ${hours}, seen ||= ${hours} > 0), 20); var seen'`;
    const { cluster, clock, run, logged } = await deploy(script(program));
    await clock.bump('n1', 3_600_000);
    await run();
    await logged(/: ran 1 true/);
    await clock.reset('n1');
    await logged(/: ran 0 true/);
    expect(cluster.takeIneffectiveFaults?.()).toEqual([]);
  });

  test('is no gap if it ran before the drift, or during a bump', async () => {
    const { clock, gaps, run } = await deploy(`${PROGRAM} & :`);
    await clock.bump('n1', 5_000);
    await run();
    await clock.drift('n1', 100_000);
    await clock.reset('n1');
    expect(gaps).toEqual([]);
  });

  test('is no gap in a command that the harness runs on the node', async () => {
    const { cluster, clock, gaps } = await deploy(':');
    await cluster.run?.('n1', ['mkfifo', 'begun', 'go', 'replaced', 'end']);
    const command = cluster.run?.('n1', ['sh', '-c', `: >begun; : <go; exec sh -c ': >replaced; : <end'`]);
    const step = (script: string) => cluster.run?.('n1', ['sh', '-c', script]);
    await step(': <begun');
    await clock.drift('n1', 100_000);
    await step(': >go; : <replaced');
    await clock.reset('n1');
    await step(': >end');
    await command;
    expect(gaps).toEqual([]);
  });

  test('is not seen in a fork, which has the clock of its parent', async () => {
    const { cluster, clock, gaps, run, logged } = await deploy('(echo ran; read -r _ <&3); echo waited');
    await clock.drift('n1', 100_000);
    await run();
    // Each clock fault is a look, so the fork has outlived one before it ends.
    for (const deltaMs of [1, -1]) await clock.bump('n1', deltaMs);
    await cluster.run?.('n1', ['sh', '-c', 'echo >idle']);
    await logged(/: waited/);
    await clock.reset('n1');
    expect(gaps).toEqual([]);
  });
});
