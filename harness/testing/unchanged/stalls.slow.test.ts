/** Stalls find the races of examples/threaded-server, name their lines, and repeat in each language. */
import { appendFileSync, cpSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { describe, expect, test } from 'vitest';
import { readBugFile } from '../../campaign/bugs/bug-file.ts';
import { storedStall } from '../../explain/cause/stalled-threads.ts';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { reasonWithoutPython } from './machine.ts';

const sandbox = new Sandbox();
const TEST = 'test --env sim --seed 1 --rate 40 --key-count 1 --fail-fast';
const EXAMPLE = `${TEST} --target target.yaml --workload rw-register --time-limit 20`;

async function compileExample(...flags: readonly string[]) {
  cpSync(join(root, 'examples/threaded-server'), sandbox.path(), { recursive: true });
  await execa('cc', ['-pthread', '-o', 'server', 'server.c', ...flags], { cwd: sandbox.path() });
}

const inOneLine = ({ out }: { out: string }) => out.replaceAll(/\s+/g, ' ');
const shrink = (run: string) =>
  sandbox.json<{ stalledThread?: string; file: string; plan: { nemesis: string } }>(`shrink ${run} --effort 1`);

describe.skipIf(reasonWithoutPython())('stall', () => {
  test.for([
    ['stale-fill', 'late', 'pause@0.3', /in get \(server\.c:47\), after reading the wall clock\. Callers: serve /],
    ['early-index', 'kill', 'kill@0.3', /in apply \(server\.c:63\).* Callers: append \(server\.c:75\), /],
  ] as const)('finds %s as stall:%s, which %s misses, and names its line', async ([mistake, form, control, place]) => {
    await compileExample('-g', '-O2');
    expect((await sandbox.json(`${EXAMPLE} --mistake ${mistake} --nemesis ${control}`)).code).toBe(0);
    const { code, result } = await sandbox.json(`${EXAMPLE} --mistake ${mistake} --nemesis stall:${form}`);
    expect([code, result.checkers.linearizable?.valid, result.calls?.isExact]).toEqual([1, false, true]);
    const shrunk = (await shrink(result.run)).result;
    expect(shrunk.stalledThread).toMatch(place);
    expect(shrunk.plan.nemesis).toMatch(new RegExp(`^stall:${form}\\+place=\\d+$`));
    expect(inOneLine(await sandbox.run(`inspect ${result.run}`))).toMatch(place);
    // The place has another number in this build, which must not look like a repair.
    await compileExample('-g', '-O0');
    expect((await sandbox.run(`replay ${shrunk.file}`)).code).toBe(1);
  });

  test.for(['stall', 'stall:late+ms=40000', 'stall,kill@3,pause@2'])('%s blames no correct server', async (nemesis) => {
    await compileExample('-O1');
    const { code, result } = await sandbox.json(`${EXAMPLE} --nemesis ${nemesis}`);
    expect(result.nemesis[nemesis.replace(/,.*/, '')]?.bites).toBeGreaterThan(0);
    expect(code).toBe(0);
  });

  test.for([
    ['stale-fill', 1],
    ['none', 0],
  ] as const)('judges the mistake %s in a server with a spinlock', async ([mistake, expected]) => {
    await compileExample('-O1', join(root, 'harness/testing/unchanged/threads/spinning-clock.c'));
    const { code, result } = await sandbox.json(`${EXAMPLE} --mistake ${mistake} --nemesis stall:late --concurrency 4`);
    expect([code, result.calls?.isExact]).toEqual([expected, expected === 1 || undefined]);
  });

  test('kills no server that need not survive a restart', async () => {
    await compileExample('-O1');
    appendFileSync(sandbox.path('target.yaml'), 'promises: { survivesRestart: false }\n');
    const { code, result } = await sandbox.json(`${EXAMPLE} --nemesis stall`);
    expect([code, result.nemesis.kill?.bites ?? 0]).toEqual([0, 0]);
  });

  test('names the address and the call of a program without symbols', async () => {
    await compileExample('-O1', '-s');
    const { result } = await sandbox.json(`${EXAMPLE} --mistake stale-fill --nemesis stall:late`);
    const told = inOneLine(await sandbox.run(`inspect ${result.run}`));
    expect(told).toMatch(
      /A thread of n1 stands still for [\d.]+ m?s at server\+0x[\da-f]+, [^.]+\. For its line, build with debug symbols/,
    );
  });

  test('an unshrunk failure has its likeliest stall as a hint, and the name of its file', async () => {
    await compileExample('-g', '-O1');
    const { result } = await sandbox.json(`${EXAMPLE} --mistake stale-fill --nemesis stall:late`, {
      isExplained: true,
    });
    const copy = sandbox.path('old-value.json');
    cpSync(join(result.run, 'reproduction.json'), copy);
    const { name, failure } = await readBugFile(copy, sandbox.path());
    expect(name).toBe('old-value');
    expect(storedStall(result.run, failure)).toEqual({
      lastStall: expect.stringMatching(/\(server\.c:\d+\).* Shrinking has not confirmed this place\.$/),
    });
  });

  test('names no place for a failure that kills alone cause', async () => {
    await compileExample('-g', '-O1');
    const source = readFileSync(sandbox.path('server.c'), 'utf8');
    sandbox.write('server.c', source.replace('  recover();', '  unlink("log"), unlink("checkpoint"), recover();'));
    await execa('cc', ['-g', '-pthread', '-o', 'server', 'server.c'], { cwd: sandbox.path() });
    const { result } = await shrink((await sandbox.json(`${EXAMPLE} --nemesis stall:kill`)).result.run);
    expect(result).not.toHaveProperty('lastStall');
    expect([result.stalledThread, result.plan.nemesis]).toEqual([
      undefined,
      expect.stringMatching(/^stall:kill\+ms=0\+place=/),
    ]);
  });

  test('is among the first runs of a campaign, and the next night replays its bug', async () => {
    await compileExample('-g', '-O1');
    const flags = '--env sim --setting mistake=split-cas --seed 2 --runs 2 --jobs 1 --effort 1';
    const night = await sandbox.run(`campaign --target target.yaml ${flags} --store ${sandbox.path('store')}`);
    expect(inOneLine(night)).toMatch(/stands still for .* in (?:compare_and_set \(server\.c:89|put \(server\.c:79)\)/);
    const [summary = ''] = globSync(sandbox.path('store/campaigns/[0-9]*/summary.json'));
    expect(JSON.parse(readFileSync(summary, 'utf8')).bugs[0].replay).toMatch(/stall:brief\+place=\d+/);
    expect(night.code).toBe(1);
    const next = flags.replace('--seed 2 --runs 2', '--seed 3 --runs 1');
    expect((await sandbox.run(`campaign --target target.yaml ${next} --store ${sandbox.path('store')}`)).code).toBe(1);
  });

  test.for([
    ['c', 'cc', '-O1 -pthread -o server server.c'],
    ['python', 'python3', '--version'],
    ['go', 'go', 'build -o in-go registers.go'],
    ['rust', 'rustc', '-g -o in-rust registers.rs'],
    ['java', 'javac', 'Registers.java'],
  ] as const)('repeats in %s', async ([language, compiler, words], { skip }) => {
    skip(execaSync(compiler, ['--help'], { reject: false }).exitCode === undefined, `${compiler} is not on the PATH`);
    const folder = language === 'c' ? 'examples/threaded-server' : 'harness/testing/unchanged/threads';
    cpSync(join(root, folder), sandbox.path(), { recursive: true });
    await execa(compiler, words.split(' '), { cwd: sandbox.path(), env: { CGO_ENABLED: '0' } });
    const line = `${TEST} --target ${language === 'c' ? 'target' : language}.yaml --nemesis stall --time-limit 6`;
    const { result } = await sandbox.json(line);
    expect([result.valid, Number(result.nemesis.stall?.bites) > 1]).toEqual([true, true]);
    for (let run = 1; run < 10; run++) expect((await sandbox.json(line)).result.calls).toEqual(result.calls);
  });
});

test.for([
  ['--target raft --nemesis stall', 'use pause for raft'],
  ['--target etcd --env local --nemesis stall', 'an unchanged program in the simulation'],
  ['--target etcd --env sim --nemesis stall:late,stall:kill', 'has stall twice'],
])('%s is refused', async ([flags, text]) => {
  expect(await sandbox.run(`test ${flags}`)).toMatchObject({ code: 254, err: expect.stringContaining(String(text)) });
});
