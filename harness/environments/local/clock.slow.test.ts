/**
 * Tests of clocks of real processes. A child process prints its clocks on request, and the test compares them with its
 * own clocks before and after the request.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { reasonToSkip } from '../../testing/optional.ts';
import { canExecute } from '../executables.ts';
import type { ClockControl, ClockMethod } from '../real/clock-control.ts';
import { type ClockWriter, driftTogether, OffsetClock } from '../real/clock-control.ts';
import { MachineClock } from '../real/machine.ts';
import { withDescendants } from '../real/process-tree.ts';
import { vdso } from '../real/vdso.ts';
import { chooseClock, faketime, vdsoObstacle } from './clock.ts';

/** Rounding to milliseconds, in both processes. */
const ROUNDING_MS = 2;
const HOUR_MS = 3_600_000;
const CHILD = `
process.stdin.on('data', () => console.log(Date.now(), Number(process.hrtime.bigint()) / 1e6));
console.log('up');`;

let child: ChildProcessByStdio<Writable, Readable, null>;
let lines: Interface;
let folder: string;
let clock: ClockControl;

interface Reading {
  /** Lower and upper bound of the difference from true time. */
  readonly off: readonly [least: number, most: number];
  readonly monotonicMs: number;
}

async function read(): Promise<Reading> {
  const before = Date.now();
  child.stdin.write('?\n');
  const [line] = await once(lines, 'line');
  const [wall = 0, monotonicMs = 0] = String(line).split(' ').map(Number);
  return { off: [wall - Date.now() - ROUNDING_MS, wall - before + ROUNDING_MS], monotonicMs };
}

async function expectOff(ms: number): Promise<void> {
  const { off } = await read();
  expect(off[0]).toBeLessThanOrEqual(ms);
  expect(off[1]).toBeGreaterThanOrEqual(ms);
}

const methods: readonly { name: string; missing: string | undefined; method: ClockMethod | undefined }[] = [
  { name: 'vdso', missing: reasonToSkip('local', await vdsoObstacle()), method: vdso },
  {
    name: 'faketime',
    missing: reasonToSkip('local', faketime() === undefined ? 'libfaketime is not installed' : undefined),
    method: faketime(),
  },
];

describe.each(methods)('$name', ({ method, missing }) => {
  const check = test.skipIf(missing !== undefined);

  async function start(): Promise<void> {
    child = spawn(process.execPath, ['-e', CHILD], {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, ...method?.environment(join(folder, 'clock')) },
    });
    lines = createInterface({ input: child.stdout });
    await once(lines, 'line');
  }

  beforeEach(async () => {
    if (method === undefined || missing !== undefined) return;
    folder = mkdtempSync(join(tmpdir(), 'harness-clock-'));
    await start();
    clock = method.control(child.pid ?? 0, join(folder, 'clock'));
  });
  afterEach(() => {
    if (method === undefined || missing !== undefined) return;
    clock.close();
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  });

  check('bumps add up until a reset, and do not change the monotonic clock', async () => {
    await expectOff(0);
    const first = await read();
    const began = performance.now();
    for (const [bump, off] of [
      [60_000, 60_000],
      [-HOUR_MS, 60_000 - HOUR_MS],
      [250, 60_250 - HOUR_MS],
      [100 * HOUR_MS, 99 * HOUR_MS + 60_250],
    ] as const) {
      clock.bump(bump);
      await expectOff(off);
    }
    clock.reset();
    await expectOff(0);
    const passedMs = (await read()).monotonicMs - first.monotonicMs;
    expect(passedMs).toBeGreaterThan(0);
    // The first reading was taken before the clock of this process was read, so the child may show a little more.
    expect(passedMs).toBeLessThan(performance.now() - began + 1_000);
  });

  check('a drift adds up over time, and a bump is added to it', async () => {
    const began = performance.now();
    clock.drift(500_000);
    clock.bump(HOUR_MS);
    await vi.waitFor(() => expect(performance.now() - began).toBeGreaterThan(200), 1_000);
    const { off } = await read();
    // The clock has gained half of the elapsed time, minus one step that may be late.
    expect(off[1] - HOUR_MS).toBeGreaterThan(40);
    expect(off[0] - HOUR_MS).toBeLessThanOrEqual((performance.now() - began) / 2);
    clock.reset();
    await expectOff(0);
  });

  check('a negative drift makes the clock slow', async () => {
    clock.drift(-500_000);
    await vi.waitFor(async () => expect((await read()).off[1]).toBeLessThan(-40), { timeout: 10_000, interval: 5 });
  });

  check('a strobe switches between true and shifted time', async () => {
    clock.strobe(HOUR_MS, 5);
    const seen = new Set<number>();
    await vi.waitFor(
      async () => {
        seen.add(Math.round((await read()).off[0] / HOUR_MS));
        expect(seen).toEqual(new Set([0, 1]));
      },
      { timeout: 10_000, interval: 1 },
    );
    clock.reset();
    await expectOff(0);
  });

  check('the clock survives the end of a process and applies to the next one', async () => {
    clock.bump(2 * HOUR_MS);
    child.kill('SIGKILL');
    await once(child, 'exit');
    clock.bump(-HOUR_MS);
    clock.strobe(1, 1);
    clock.attach(child.pid ?? 0);
    clock.reset();
    clock.bump(HOUR_MS);
    await start();
    clock.attach(child.pid ?? 0);
    await expectOff(HOUR_MS);
    clock.close();
    expect(readdirSync('/dev/shm').filter((name) => name.endsWith(`_${child.pid}`))).toEqual([]);
  });

  check('a new control of the same process starts with true time', async () => {
    clock.bump(HOUR_MS);
    clock.close();
    await expectOff(HOUR_MS);
    clock = (method ?? vdso).control(child.pid ?? 0, join(folder, 'clock'));
    await expectOff(0);
  });
});

test.skipIf(methods[0]?.missing !== undefined)(
  'the vDSO method changes all time functions of a C program',
  async () => {
    // `$EPOCHREALTIME` and `$EPOCHSECONDS` use different functions of the vDSO. The shell waits until it is patched.
    const asked = spawn('bash', ['-c', 'echo; read; printf "%(%s)T $EPOCHREALTIME $EPOCHSECONDS\\n" -1'], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    await once(asked.stdout, 'data');
    const control = vdso.control(asked.pid ?? 0, '');
    control.bump(-HOUR_MS - 500);
    const before = Date.now();
    asked.stdin.write('\n');
    const [line] = await once(asked.stdout, 'data');
    const readings = String(line).trim().replaceAll(',', '.').split(' ').map(Number);
    expect(readings).toHaveLength(3);
    for (const seconds of readings) {
      expect(seconds * 1_000).toBeGreaterThan(before - HOUR_MS - 500 - 1_000 - ROUNDING_MS);
      expect(seconds * 1_000).toBeLessThanOrEqual(Date.now() - HOUR_MS - 500 + ROUNDING_MS);
    }
    control.close();
  },
);

test.skipIf(methods[0]?.missing !== undefined)(
  'the vDSO method makes the monotonic clock drift, never backward, and back to true time',
  async () => {
    // Reads its clock as fast as it can between the requests.
    const reader = `
let [last, backward] = [0n, 0];
(function read() {
  for (let i = 0; i < 200; i++) {
    const now = process.hrtime.bigint();
    if (now < last) backward++;
    last = now;
  }
  setImmediate(read);
})();
process.stdin.on('data', () => console.log(String(process.hrtime.bigint()), backward));
console.log('up');`;
    const asked = spawn(process.execPath, ['-e', reader], { stdio: ['pipe', 'pipe', 'inherit'] });
    onTestFinished(() => void asked.kill('SIGKILL'));
    await once(asked.stdout, 'data');
    const control = vdso.control(asked.pid ?? 0, '');
    onTestFinished(() => control.close());
    const error = async () => {
      const before = process.hrtime.bigint();
      asked.stdin.write('?\n');
      const [seen = '', backward] = String(await once(asked.stdout, 'data')).split(/\s/);
      const offMs = (trueNs: bigint): number => Number(BigInt(seen) - trueNs) / 1e6;
      return { leastMs: offMs(process.hrtime.bigint()), mostMs: offMs(before), backward: Number(backward) };
    };
    const waiting = { timeout: 20_000, interval: 5 };
    control.driftMonotonic(500_000);
    await vi.waitFor(async () => expect((await error()).leastMs).toBeGreaterThan(40), waiting);
    for (let i = 0; i < 2_000; i++) control.driftMonotonic(i % 2 === 0 ? 900_000 : -900_000);
    await vi.waitFor(async () => expect((await error()).mostMs).toBeLessThan(-40), waiting);
    control.driftMonotonic(0);
    await vi.waitFor(async () => expect((await error()).mostMs).toBeGreaterThan(0), waiting);
    expect(await error()).toSatisfy(({ leastMs, backward }) => leastMs <= 0 && backward === 0);
  },
);

test.skipIf(methods[0]?.missing !== undefined || !canExecute('python3'))(
  'a process that was forked during a change of the rate gets that change, and agrees with its parent',
  async () => {
    // It must not read its clock before the second byte of input, which os.fork would do.
    const forker = `import ctypes, os, time
fork = ctypes.PyDLL(None).fork
print(flush=True); os.read(0, 1)
out, into = os.pipe(); back, onward = os.pipe()
if fork() == 0: os.close(into); os.read(out, 1); os.write(onward, repr(time.monotonic()).encode()); os._exit(0)
os.read(0, 1); before = time.monotonic(); os.write(into, b'x')
print(before <= float(os.read(back, 99)) <= time.monotonic())`;
    const parent = spawn('python3', ['-ISc', forker], { detached: true });
    const pid = parent.pid ?? 0;
    onTestFinished(() => void (parent.exitCode ?? process.kill(-pid, 'SIGKILL')));
    await once(parent.stdout, 'data');
    const clock = new MachineClock(
      {
        ...vdso,
        control(of, file) {
          const control = vdso.control(of, file);
          const change = control.driftMonotonic.bind(control);
          control.driftMonotonic = (ppm, instant) =>
            change(ppm, typeof instant === 'function' ? () => forkBefore(instant) : instant);
          return control;
        },
      },
      '',
      { onMissed: (why) => expect.unreachable(why) },
    );
    function forkBefore(instant: () => bigint): bigint {
      parent.stdin.write('x');
      const deadlineMs = performance.now() + 30_000;
      while (withDescendants([pid]).length < 2) expect(performance.now()).toBeLessThan(deadlineMs);
      return instant();
    }
    onTestFinished(() => clock.detach());
    clock.attach([pid]);
    clock.driftMonotonic(500_000);
    await sleep(200);
    clock.include(withDescendants([pid]));
    parent.stdin.write('x');
    expect(String(await once(parent.stdout, 'data'))).toMatch(/^True/);
  },
);

test.skipIf(methods[0]?.missing !== undefined || !canExecute('python3'))(
  'CLOCK_BOOTTIME and CLOCK_MONOTONIC_RAW drift with the monotonic clock and never go backward, and CLOCK_TAI jumps',
  async () => {
    // It reads both clocks until its input ends. A gap is the largest of several, because a late reading only shrinks it.
    const reader = `import select, time
def gaps():
    pairs = [(time.CLOCK_BOOTTIME, time.CLOCK_MONOTONIC), (time.CLOCK_MONOTONIC_RAW, time.CLOCK_MONOTONIC), (time.CLOCK_TAI, time.CLOCK_REALTIME)]
    return [max(time.clock_gettime(one) - time.clock_gettime(other) for _ in range(20)) for one, other in pairs]
first, last, backward = gaps(), {time.CLOCK_BOOTTIME: 0, time.CLOCK_MONOTONIC_RAW: 0}, 0
print(flush=True)
while not select.select([0], [], [], 0)[0]:
    for clock in [*last] * 100:
        now = time.clock_gettime_ns(clock)
        backward += now < last[clock]
        last[clock] = now
print(backward, [abs(now - then) < 0.1 for now, then in zip(gaps(), first)])`;
    const asked = spawn('python3', ['-ISc', reader], { stdio: ['pipe', 'pipe', 'inherit'] });
    onTestFinished(() => void asked.kill('SIGKILL'));
    await once(asked.stdout, 'data');
    const control = vdso.control(asked.pid ?? 0, '');
    onTestFinished(() => control.close());
    control.bump(HOUR_MS);
    for (let i = 0; i < 2_000; i++) control.driftMonotonic(i % 2 === 0 ? 900_000 : -900_000);
    await sleep(700);
    asked.stdin.end();
    expect(String(await once(asked.stdout, 'data'))).toBe('0 [True, True, True]\n');
  },
);

describe.skipIf(methods[0]?.missing !== undefined)('the vDSO method and exec', () => {
  test('a process in the middle of an exec is not refused', async () => {
    // The last argument changes its length, so each exec moves the stack, even without random addresses.
    const again = `[ \${#1} -lt 16000 ] || set --; exec sh -c "$0" "$0" "$1${'x'.repeat(16)}"`;
    const restless = spawn('sh', ['-c', again, again], { stdio: 'ignore' });
    onTestFinished(() => void restless.kill('SIGKILL'));
    for (let i = 0; i < 2_000; i++) vdso.control(restless.pid ?? 0, '').close();
    restless.kill('SIGKILL');
    expect(await once(restless, 'exit')).toEqual([null, 'SIGKILL']);
  });

  test('the server of a start script gets the wrong clocks of that script, and later faults', async () => {
    const server = `setInterval(() => console.log(Date.now(), Number(process.hrtime.bigint()) / 1e6), 20)`;
    const script = spawn('sh', ['-c', 'echo; read -r line; exec "$0" -e "$1"', process.execPath, server]);
    onTestFinished(() => void script.kill('SIGKILL'));
    await once(script.stdout, 'data');
    const control = vdso.control(script.pid ?? 0, '');
    onTestFinished(() => control.close());
    const HOUR_MS = 3_600_000;
    control.bump(HOUR_MS);
    control.driftMonotonic(500_000);
    const ahead = { hours: Number.NaN, monotonicMs: Number.NaN };
    createInterface({ input: script.stdout }).on('line', (line) => {
      const [wallMs = Number.NaN, monotonicMs = Number.NaN] = line.split(' ').map(Number);
      ahead.hours = Math.round((wallMs - Date.now()) / HOUR_MS);
      ahead.monotonicMs = monotonicMs - Number(process.hrtime.bigint()) / 1e6;
    });
    script.stdin.write('\n');
    await vi.waitFor(() => expect([ahead.hours, ahead.monotonicMs > 100]).toEqual([1, true]), 20_000);
    control.bump(HOUR_MS);
    await vi.waitFor(() => expect(ahead.hours).toBe(2), 20_000);
  });
});

describe('offset clock', () => {
  test('the monotonic clocks of several processes change at one instant, while none can be read', () => {
    const [steps, instants]: [string[], bigint[]] = [[], []];
    const open = (pid: number): ClockWriter => ({
      write: () => true,
      release: () => undefined,
      driftMonotonic(_ppm, instant) {
        steps.push(`hold ${pid}`);
        instants.push(typeof instant === 'function' ? instant() : 0n);
        steps.push(`free ${pid}`);
      },
    });
    const atNs = driftTogether([new OffsetClock(open, 1), new OffsetClock(open, 2)], 1_000);
    expect([steps, instants]).toEqual([
      ['hold 1', 'hold 2', 'free 2', 'free 1'],
      [atNs, atNs],
    ]);
  });

  test.each([
    ['a drift of -100 %', (clock: OffsetClock) => clock.drift(-1_000_000)],
    ['a strobe without a period', (clock: OffsetClock) => clock.strobe(1, 0)],
  ])('refuses %s', (_name, act) => {
    expect(() => act(new OffsetClock(() => undefined, 1))).toThrow(RangeError);
  });

  test('keeps the offset of a drift when the rate changes, until a reset', () => {
    vi.useFakeTimers();
    try {
      let offsetMs = 0;
      const write = (offsetNs: number): boolean => {
        offsetMs = offsetNs / 1e6;
        return true;
      };
      const clock = new OffsetClock(() => ({ write, release: () => undefined }), 1);
      const seen = [500_000, -250_000, 0].map((ppm) => {
        clock.drift(ppm);
        vi.advanceTimersByTime(1_000);
        return offsetMs;
      });
      expect(seen).toEqual([500, 250, 250]);
      clock.strobe(1_000, 20);
      vi.advanceTimersByTime(10);
      expect(offsetMs).toBe(1_250);
      vi.advanceTimersByTime(20);
      expect(offsetMs).toBe(250);
      clock.reset();
      expect([offsetMs, vi.getTimerCount()]).toEqual([0, 0]);
    } finally {
      vi.useRealTimers();
    }
  });

  test('writes only changes, stops when the process ends, and releases each process once', () => {
    const log: string[] = [];
    const clock = new OffsetClock(
      (pid) => ({
        write: (offsetNs) => log.push(`${pid} ${offsetNs / 1e6}`) % 4 !== 0,
        release: () => log.push(`${pid} released`),
      }),
      7,
    );
    clock.bump(1);
    clock.bump(0);
    clock.reset();
    clock.reset();
    clock.bump(2);
    clock.bump(3);
    clock.attach(8);
    clock.close();
    clock.close();
    expect(log).toEqual(['7 0', '7 1', '7 0', '7 2', '7 released', '8 5', '8 released']);
  });
});

test('the choice names the method, or the reason why none works', async () => {
  const choice = await chooseClock('node');
  expect(choice.ok ? choice.detail : choice.reason).toMatch(/vDSO/);
});
