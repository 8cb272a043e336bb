/** Stalls at locks, channels and atomic instructions find the races in races/, and change nothing in correct programs. */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { afterEach, describe, expect, type TestContext, test, vi } from 'vitest';
import { faultsIn } from '../../../histories/faults.ts';
import { stallIn } from '../../../nemesis/stalls/stall.ts';
import { kindOfPlace } from '../../../nemesis/stalls/threads.ts';
import { findTarget } from '../../definitions/loading/loaded.ts';
import type { Traps } from '../../environments/environment.ts';
import { canExecute } from '../../environments/executables.ts';
import { binariesObstacle, findCompiler } from '../../environments/launch/server-command.ts';
import { disassemblerObstacle } from '../../environments/sim/binaries/sites/disassembly.ts';
import { sitesOf } from '../../environments/sim/binaries/sites/sites.ts';
import { DEFAULTS, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { runTest } from '../../runner/run.ts';
import type { LiveOptions } from '../../runner/run-options.ts';
import { root } from '../built.ts';
import { Sandbox, type StoredResult } from '../cli.ts';
import { reasonToSkip } from '../optional.ts';

const sandbox = new Sandbox();
const LOAD = '--env sim --seed 1 --concurrency 8 --key-count 2 --ops-per-key 100 --rate 100 --fail-fast';
const C = `${findCompiler()} -std=gnu23 -O2 -pthread`;
const LIBRARY = `${C} -shared -fPIC -s -Dmain=serve_store -o libstore.so registers.c`;
const LAUNCHER = `${C} -Wl,-rpath,$ORIGIN -o server launcher.c`;
const SELF_CHECKS = '-Wl,--wrap=pthread_mutex_lock -o server registers.c self-checks.c';
const GO = 'go build -o server';

function skipWithout(skip: TestContext['skip'], isPresent: boolean, reason: string): void {
  skip(reasonToSkip('servers', isPresent ? undefined : reason) !== undefined, reason);
}

async function build({ skip }: TestContext, ...commands: readonly string[]): Promise<void> {
  cpSync(join(root, 'harness/testing/unchanged/races'), sandbox.path(), { recursive: true });
  for (const [program = '', ...words] of commands.map((command) => command.split(' '))) {
    skipWithout(skip, canExecute(program), `${program} is not on the PATH`);
    await execa(program, words, { cwd: sandbox.path(), env: { CGO_ENABLED: '0' } });
  }
}

const run = (flaw: string, seconds: number, nemesis = 'stall:brief') =>
  sandbox.json(`test --target target.yaml ${LOAD} --flaw ${flaw} --nemesis ${nemesis} --time-limit ${seconds}`);
const locksIn = (places: readonly number[] = []) => places.filter((place) => kindOfPlace(place) === 'lock');
const triedLocks = ({ tested }: StoredResult) => locksIn(tested?.places?.tried);

const SHORT = { ...DEFAULTS, timeLimitSeconds: 4, seed: 1 };

async function expectSameControl(plan: TestPlan, more: Pick<LiveOptions, 'target' | 'traps'>): Promise<void> {
  let traps: Traps | undefined;
  const options: LiveOptions = { store: null, isTrial: true, onCalls: (calls) => (traps = calls.traps), ...more };
  const first = await runTest(plan, options);
  expect([locksIn(first.tested?.places?.tried).length, traps?.ofBoots.flat().length ?? 0]).not.toContain(0);
  const { ofBoots = [] } = traps ?? {};
  for (const changesCode of more.traps === 'each' ? [false, true] : [false]) {
    const control: LiveOptions = { ...options, traps: { ofBoots, changesCode } };
    const { calls, tested } = await runTest(plan, control);
    expect([calls, tested?.places]).toEqual([first.calls, first.tested?.places]);
  }
}

afterEach(() => void vi.unstubAllEnvs());

describe.skipIf(reasonToSkip('servers', binariesObstacle() ?? disassemblerObstacle()))('stalls at locks', () => {
  test.for([
    ['C', ['split-cas'], [`${C} -o server registers.c`]],
    ['C, stripped, at fixed addresses', ['split-cas'], [`${C} -s -no-pie -fno-pie -fno-plt -o server registers.c`]],
    ['C, stripped and static', ['split-cas'], [`${C} -s -static -o server registers.c`]],
    ['a library', ['split-cas'], [LIBRARY, `${LAUNCHER} -DLINKED -L. -lstore`]],
    ['a library from dlopen', ['split-cas'], [LIBRARY, LAUNCHER]],
    ['C++ without optimisation', ['early-look'], ['g++ -std=gnu++23 -pthread -o server cells.cpp']],
    ['Rust, stripped', ['lost-copy'], ['rustc --edition 2024 -O -C strip=symbols -o server snapshots.rs']],
    ['Go', ['stale-fill', 'closed-feed'], [`${GO} applier.go wire.go`]],
    ['Go, stripped and movable', ['early-ack'], [`${GO} -ldflags=-s -buildmode=pie applier.go wire.go`]],
  ] as const)('find the races of %s, and pass its twin', async ([, flaws, commands], context) => {
    await build(context, ...commands);
    for (const flaw of flaws) {
      const { code, result } = await run(flaw, 40);
      expect([flaw, code, result.calls?.isExact]).toEqual([flaw, 1, true]);
    }
    const { code, result } = await run('none', 4);
    expect([code, triedLocks(result).length > 2]).toEqual([0, true]);
  });

  test('also come with the other forms', async (context) => {
    await build(context, `${C} -o server registers.c`);
    const { code, result } = await run('none', 10, 'stall:late');
    expect([code, triedLocks(result).length > 0]).toEqual([0, true]);
  });

  test.for([
    ['C', `${C} -o server registers.c`],
    ['Go', `${GO} applier.go wire.go`],
  ] as const)('repeat ten times in %s', async ([, command], context) => {
    await build(context, command);
    const { result } = await run('none', 1);
    expect(triedLocks(result)).not.toEqual([]);
    for (let count = 1; count < 10; count++) {
      const { calls, tested } = (await run('none', 1)).result;
      expect([calls, tested?.places]).toEqual([result.calls, result.tested?.places]);
    }
  });

  test('keep their numbers when other code moves', async (context) => {
    await build(context, `${C} -o server registers.c`);
    const before = (await run('none', 2)).result.tested?.places?.reached;
    sandbox.write('more.c', '__attribute__((constructor)) void more(void) { __asm__(".fill 999, 1, 0x90"); }');
    await build(context, `${C} -o server more.c registers.c`);
    expect(locksIn(before)).not.toEqual([]);
    expect(locksIn((await run('none', 2)).result.tested?.places?.reached)).toEqual(locksIn(before));
  });

  test('do not change the numbers of the places within a lock operation', async (context) => {
    await build(context, `${C} -O0 -o server registers.c file-lock.c`);
    const history = readFileSync(join((await run('none', 6)).result.run, 'history.jsonl'), 'utf8').split('\n');
    const within = history.flatMap((line) =>
      /after \w*stat\w*\(\)/.test(line) ? Number(/"place":(\d+)/.exec(line)?.[1]) : [],
    );
    // These two are calls, so this run watches all calls and has no breakpoints.
    const { result } = await run('none', 2, 'stall:brief+place=3/7');
    expect(within).not.toEqual([]);
    expect(result.tested?.places?.reached).toEqual(expect.arrayContaining(within));
  });

  // 0.6.0 has written the plan, and has given these numbers to the places of fixed-places.c.
  test.for([
    [301_832_875, 'before sendto'],
    [524_558_203, 'after sendto'],
    [749_033_730, 'before waking'],
    [694_547_462, 'after waking'],
  ] as const)('leave the place %i of a stored plan %s', async ([place, where], context) => {
    await build(context, `${C} -no-pie -Wl,--section-start=.fixed=0x10000000 -o server registers.c fixed-places.c`);
    const target = await findTarget(sandbox.path('target.yaml'), sandbox.path());
    const stored = readFileSync(sandbox.path('plan-of-0.6.0.json'), 'utf8').replace(/place=\d+/, `place=${place}`);
    const stalls = new Set<string>();
    const { valid } = await runTest(planIn(JSON.parse(stored), 'the plan', target), {
      store: null,
      target,
      onHistory(history) {
        for (const stall of faultsIn(history).flatMap(({ event }) => stallIn(event) ?? []))
          stalls.add(`${stall.form} ${stall.place} ${stall.where.slice(0, where.length)}`);
      },
    });
    expect([valid, [...stalls]]).toEqual([true, [`late ${place} ${where}`]]);
  });

  test('are left out of Node.js, which copies its code', () => {
    expect(() => sitesOf(process.execPath)).toThrow('it contains Node.js');
  });

  test('leave the tables of a static OpenSSL alone', async (context) => {
    skipWithout(context.skip, existsSync('/usr/include/openssl/ec.h'), 'libssl-dev is not installed');
    await build(context, `${C} -s -o server registers.c with-openssl.c -l:libcrypto.a`);
    const { code, result } = await run('none', 5);
    expect([code, triedLocks(result).length > 20]).toEqual([0, true]);
  });

  test('cannot be seen by a program with tables, traps and patches in its code', async (context) => {
    await build(context, `${C} -o server registers.c introspection.c`);
    const { code, result } = await run('none', 3);
    expect([code, triedLocks(result).length > 2]).toEqual([0, true]);
  });

  test.for(['CHECKSUM', 'COPY', 'LATE'])('blame no program that can see them: %s', async (check, context) => {
    await build(context, `${C} -D${check} ${SELF_CHECKS}`);
    const { code, result } = await run('none', 3);
    expect([code, triedLocks(result)]).toEqual([0, []]);
    expect(result.tested?.notReached.join()).toMatch(/instructions of server, because .* seems to read its own code/);
  });

  test('take no failure back because of a control that the program can notice', async (context) => {
    await build(context, `${C} -DSTEPS ${SELF_CHECKS}`);
    const { code, result } = await run('split-cas', 20);
    expect([code, result.checkers.simulation]).toMatchObject([
      2,
      { because: expect.stringContaining('could not repeat its stalls') },
    ]);
  });

  test('let no replay pass in a new build that can see them', async (context) => {
    await build(context, `${C} ${SELF_CHECKS}`);
    const failed = (await run('split-cas', 20)).result;
    expect([failed.valid, failed.calls?.isExact]).toEqual([false, true]);
    await build(context, `${C} -DCHECKSUM ${SELF_CHECKS}`);
    const { code, out } = await sandbox.run(`replay ${failed.run} --exact`);
    expect([code, out.replaceAll(/\s+/g, ' ')]).toEqual([2, expect.stringContaining('read its own code')]);
  });

  test.for([
    ['C with a mapped file', `${C} -Wl,--wrap=pthread_mutex_unlock -o server registers.c mapped-counter.c`],
    ['C with tables and patches', `${C} -o server registers.c introspection.c`],
    ['Go', `${GO} applier.go wire.go`],
  ] as const)('give the same calls in a control without breakpoints: %s', async ([, command], context) => {
    await build(context, command);
    const target = await findTarget(sandbox.path('target.yaml'), sandbox.path());
    const plan = (nemesis: string) => planOf({ ...SHORT, target, nodes: 1, settings: { flaw: 'none' }, nemesis });
    await expectSameControl(plan('stall:brief'), { target });
    await expectSameControl(plan('stall:brief'), { target, traps: 'each' });
    await expectSameControl(plan('stall:late+kill+brief'), { target });
  });

  // Only a large server has so many places that they share the entries of a node.
  test('give the same calls in a control without breakpoints: etcd', async ({ skip }) => {
    skipWithout(skip, canExecute('etcd'), 'etcd is not on the PATH');
    const target = await findTarget('etcd', sandbox.path());
    await expectSameControl(planOf({ ...SHORT, target, env: 'sim', rate: 50, nemesis: 'stall:brief' }), { target });
  });

  test.for([
    ['never waits', 'ticker', 'never waited', './ticker'],
    [
      'is on the disk of its node',
      'copy',
      'on the disk of a node',
      'cp server /data/copy && cd /data && exec ./copy "$@"',
    ],
  ] as const)('are named as not tried in a program that %s', async ([, file, because, start], context) => {
    sandbox.write('ticker.c', 'int main(void) {}');
    await build(context, `${C} -o server registers.c`, `${C} -o ticker ticker.c`);
    const ticks =
      file === 'ticker' ? `(while sleep 0.2; do ${start}; done) &\ncd /data\nexec "$folder/server" "$@"` : start;
    sandbox.write('start.sh', `folder=$(dirname "$0")\ncd "$folder"\n${ticks}\n`);
    const target = readFileSync(sandbox.path('target.yaml'), 'utf8');
    sandbox.write('target.yaml', target.replace('{{folder}}/server', 'sh {{folder}}/start.sh'));
    const { code, result } = await run('none', 2);
    expect([code, result.calls?.breakpoints?.missed]).toEqual([
      0,
      expect.arrayContaining([{ file, because: expect.stringContaining(because) }]),
    ]);
    expect(result.tested?.notReached.join()).toContain(because);
  });

  test('that a new build lacks let no replay pass, unless the failure has done without them', async (context) => {
    const bare = '-s -nostdlib -shared';
    sandbox.write('bare.s', '.text\nret\n.section .note.GNU-stack\n');
    const withHelper = `-Wl,-rpath,$ORIGIN,--no-as-needed -L. -lbare`;
    await build(context, `${C} ${bare} -o libbare.so bare.s`, `${C} -o server registers.c ${withHelper}`);
    const failed = (await run('split-cas', 3)).result;
    expect([failed.valid, failed.calls?.breakpoints?.missed.map(({ file }) => file)]).toEqual([false, ['libbare.so']]);
    sandbox.write('repaired.c', readFileSync(sandbox.path('registers.c'), 'utf8').replace('splits ||', ''));
    await build(context, `${C} -o server repaired.c ${withHelper}`);
    expect((await sandbox.run(`replay ${failed.run} --exact`)).code).toBe(0);
    await build(
      context,
      `${C} -s -o server registers.c ${withHelper}`,
      'objcopy --rename-section .eh_frame=.other server',
    );
    const { code, out } = await sandbox.run(`replay ${failed.run}`);
    expect([code, out.replaceAll(/\s+/g, ' ')]).toEqual([2, expect.stringContaining('server, because it has neither')]);
  });

  test('come after stat and open on the disk of the node', async (context) => {
    const look = 'ssize_t send(int to, const void *bytes, size_t size, int flags) { struct stat status;';
    const rest = 'stat("log", &status), close(open("log", 0)); return sendto(to, bytes, size, flags, 0, 0); }';
    const headers = ['fcntl', 'sys/socket', 'sys/stat', 'unistd'].map((name) => `#include <${name}.h>\n`);
    sandbox.write('looks.c', [...headers, look, rest].join(''));
    await build(context, `${C} -o server registers.c looks.c`);
    const history = readFileSync(join((await run('none', 6)).result.run, 'history.jsonl'), 'utf8');
    expect([/after \w*stat\w*\(\)/.test(history), history.includes('after openat()')]).toEqual([true, true]);
  });

  test('are named as not tried without objdump, and their replay does not pass', async (context) => {
    await build(context, `${C} -o server registers.c`);
    const failed = (await run('split-cas', 20)).result;
    // Another build is not in the cache.
    await build(context, `${C} -Wl,--build-id=uuid -o server registers.c`);
    mkdirSync(sandbox.path('bin'));
    symlinkSync('/bin/sh', sandbox.path('bin/sh'));
    symlinkSync(execaSync('which', [String(findCompiler())]).stdout, sandbox.path('bin/cc'));
    vi.stubEnv('PATH', sandbox.path('bin'));
    const { code, result } = await run('none', 2);
    expect([code, result.tested?.notReached.join()]).toEqual([0, expect.stringContaining('apt-get install binutils')]);
    expect(await sandbox.run(`replay ${failed.run}`)).toMatchObject({
      code: 2,
      out: expect.stringContaining('objdump'),
    });
  });

  test('that a damaged cache has lost let no replay pass', async (context) => {
    await build(context, `${C} -o server registers.c`);
    vi.stubEnv('XDG_CACHE_HOME', sandbox.path('cache'));
    const failed = (await run('split-cas', 20)).result;
    for (const file of globSync(sandbox.path('cache/*/sites-*/sites'))) rmSync(file);
    expect(await sandbox.run(`replay ${failed.run}`)).toMatchObject({
      code: 2,
      out: expect.stringContaining('ENOENT'),
    });
  });
});
