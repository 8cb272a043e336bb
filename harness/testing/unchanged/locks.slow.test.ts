/** Stalls at locks, channels and atomic instructions find the races in races/, and change nothing in correct programs. */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { afterEach, describe, expect, type TestContext, test, vi } from 'vitest';
import { kindOfPlace } from '../../../nemesis/stalls/threads.ts';
import { canExecute } from '../../environments/executables.ts';
import { binariesObstacle, findCompiler } from '../../environments/launch/server-command.ts';
import { disassemblerObstacle } from '../../environments/sim/binaries/sites/disassembly.ts';
import { sitesOf } from '../../environments/sim/binaries/sites/sites.ts';
import { root } from '../built.ts';
import { Sandbox, type StoredResult } from '../cli.ts';
import { reasonToSkip } from '../optional.ts';

const sandbox = new Sandbox();
const LOAD = '--env sim --seed 1 --concurrency 8 --key-count 2 --ops-per-key 100 --rate 100 --fail-fast';
const C = `${findCompiler()} -std=gnu23 -O2 -pthread`;
const LIBRARY = `${C} -shared -fPIC -s -Dmain=serve_store -o libstore.so registers.c`;
const LAUNCHER = `${C} -Wl,-rpath,$ORIGIN -o server launcher.c`;
const GO = 'go build -o server';

async function build({ skip }: TestContext, ...commands: readonly string[]): Promise<void> {
  cpSync(join(root, 'harness/testing/unchanged/races'), sandbox.path(), { recursive: true });
  for (const [program = '', ...words] of commands.map((command) => command.split(' '))) {
    skip(!canExecute(program), `${program} is not on the PATH`);
    await execa(program, words, { cwd: sandbox.path(), env: { CGO_ENABLED: '0' } });
  }
}

const run = (flaw: string, seconds: number, nemesis = 'stall:brief') =>
  sandbox.json(`test --target target.yaml ${LOAD} --flaw ${flaw} --nemesis ${nemesis} --time-limit ${seconds}`);
const locksIn = (places: readonly number[] = []) => places.filter((place) => kindOfPlace(place) === 'lock');
const triedLocks = ({ tested }: StoredResult) => locksIn(tested?.places?.tried);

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
    for (const flaw of flaws) expect([flaw, (await run(flaw, 40)).code]).toEqual([flaw, 1]);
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

  test('are left out of Node.js, which copies its code', () => {
    expect(sitesOf(process.execPath)).toHaveLength(0);
  });

  test('leave the tables of a static OpenSSL alone', async (context) => {
    context.skip(!existsSync('/usr/include/openssl/ec.h'), 'libssl-dev is not installed');
    await build(context, `${C} -s -o server registers.c with-openssl.c -l:libcrypto.a`);
    const { code, result } = await run('none', 5);
    expect([code, triedLocks(result).length > 20]).toEqual([0, true]);
  });

  test('cannot be seen by a program with tables, traps and patches in its code', async (context) => {
    await build(context, `${C} -o server registers.c introspection.c`);
    const { code, result } = await run('none', 3);
    expect([code, triedLocks(result).length > 2]).toEqual([0, true]);
  });

  test('are left out of a program that reads all its code', async (context) => {
    await build(context, `${C} -DCHECKSUM -o server registers.c introspection.c`);
    const { code, result } = await run('none', 2);
    expect([code, triedLocks(result)]).toEqual([0, []]);
    expect(result.tested?.notReached.join()).toMatch(/instructions of server, because it seems to read its own code/);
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
