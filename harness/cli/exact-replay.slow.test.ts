/** What becomes of a failure of an unchanged program in the simulation: its replay, file, steps, signals and repair. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import type { Bug } from '../campaign/bugs/bug.ts';
import { readBugFile } from '../campaign/bugs/bug-file.ts';
import type { KnownBug } from '../campaign/bugs/known-bugs.ts';
import { replayBug } from '../campaign/bugs/replays.ts';
import type { ShrunkFile } from '../campaign/bugs/seeded-file.ts';
import { binariesObstacle } from '../environments/launch/server-command.ts';
import type { CauseFields } from '../explain/cause/steps.ts';
import type { Story } from '../explain/story.ts';
import { instant } from '../explain/telling.ts';
import { expectValid, run } from '../library/library.ts';
import { replay } from '../library/replay.ts';
import { gatherReport } from '../report/html/gather.ts';
import { expectRefusal, Sandbox, type StoredResult, terminal } from '../testing/cli.ts';
import { reasonToSkip } from '../testing/optional.ts';

const sandbox = new Sandbox();
const sourceOf = (name: string): string => fileURLToPath(new URL(`../testing/relay/${name}`, import.meta.url));
const build = (...flags: string[]) => execFileSync('cc', [...flags, '-o', sandbox.path('relay'), sourceOf('relay.c')]);
const canRun = reasonToSkip('servers', binariesObstacle()) === undefined;

const PLAN = '--target target.yaml --env sim --nodes 2 --seed 1 --rate 30 --key-count 1 --time-limit 8';
const FAULTS = '--nemesis partition,clock --nemesis-interval 0.5';

async function failed(flags = FAULTS): Promise<StoredResult> {
  const { code, result } = await sandbox.json(`test ${PLAN} ${flags}`);
  expect(code).toBe(1);
  return result;
}

const shrunk = async (flags?: string): Promise<ShrunkFile> =>
  (await sandbox.json<ShrunkFile>(`shrink ${(await failed(flags)).run}`)).result;

/** With so few operations, some seeds miss the bug. */
async function withPassingSeed(file: string): Promise<string> {
  const stored = { ...JSON.parse(readFileSync(file, 'utf8')), rate: 3 };
  for (let seed = 1; seed < 30; seed++) {
    const rare = sandbox.write('rare.json', JSON.stringify({ ...stored, seed }));
    if ((await sandbox.json(`replay ${rare} --exact`)).result.valid === true) return rare;
  }
  throw new Error('no seed passes');
}

async function night(): Promise<{ code: number; bugs: readonly Bug[] }> {
  const { code, out } = await sandbox.run(
    `campaign ${PLAN} ${FAULTS} --runs 3 --jobs 1 --json --store ${sandbox.path('store')}`,
  );
  return { code, bugs: JSON.parse(out).bugs };
}

describe.skipIf(!canRun)('a failure of an unchanged program', () => {
  beforeEach(() => {
    copyFileSync(sourceOf('target.yaml'), sandbox.path('target.yaml'));
    build();
  });

  test('is exact, and is told with its logs and connections', async () => {
    const { run: path, calls } = await failed(`${FAULTS} --fail-fast`);
    expect(calls).toEqual({ count: expect.any(Number), hash: expect.any(String), isExact: true });
    expect((await sandbox.json(`replay ${path}`)).result).toMatchObject({ identical: true, sameCalls: true, calls });
    const { result: story } = await sandbox.json<Story & CauseFields>(`inspect ${path}`);
    const { report } = gatherReport(openRun(path));
    expect(report.story.exact).toMatch(/^Exact: yes/);
    const list = (await sandbox.json<object>(`inspect ${path} --node n2`)).result;
    for (const told of [story.steps, report.cause?.steps])
      expect(JSON.stringify(told)).toMatch(/is held up.*the first node is silent/);
    expect(JSON.stringify(list)).toMatch(/"GET \/0".*"lost":"cut".*the first node is silent/);
    expectRefusal(await sandbox.run(`debug ${path}`), '--stacks');

    expect(story.next.find(({ kind }) => kind === 'debug')?.command).toMatch(/ replay .* --stacks$/);
    const runs = readdirSync(dirname(path));
    const { code, out } = await sandbox.run(`replay ${path} --signal QUIT`);
    expect({ code, runs: readdirSync(dirname(path)) }).toEqual({ code: 0, runs });
    expect(out).toMatch(/n2 +printed.*stack of main/s);
    for (const [flags, reason] of [
      ['--signal KILL', 'can handle'],
      ['--signal STACKS', 'can handle'],
      ['--signal QUIT --node n7', 'this run has n1, n2'],
      ['--signal QUIT --at 999', 'the end of the run'],
      ['--signal QUIT --exact', 'remove --exact'],
      ['--at 1', 'add --files'],
    ] as const)
      expectRefusal(await sandbox.run(`replay ${path} ${flags}`), reason);
  });

  test('lists the calls around the violation, with the hash of the stored run', async () => {
    const { run: path } = await failed(`${FAULTS} --fail-fast --no-shrink`);
    const { code, out } = await sandbox.run(`replay ${path} --calls`);
    expect([code, out]).toEqual([
      0,
      expect.stringMatching(/has the stored hash.*\nn2 .* \[\d+ relay\] \w+\(TCP :\d+ with /s),
    ]);
    const file = readdirSync(path).find((name) => name.startsWith('calls-n2-'));
    expect(readFileSync(`${path}/${file}`, 'utf8')).toMatch(/\(TCP :\d+ with n1:\d+\) = \d+/);
    expectRefusal(await sandbox.run(`replay ${path} --calls --signal QUIT`), 'remove --signal');
    const results = JSON.parse(readFileSync(`${path}/results.json`, 'utf8'));
    writeFileSync(`${path}/results.json`, JSON.stringify({ ...results, calls: { count: 1, hash: 'other' } }));
    expect(await sandbox.json(`replay ${path} --calls --node all`)).toMatchObject({
      code: 2,
      result: { listedCalls: { isSameRun: false, nodes: [{ node: 'n1' }, { node: 'n2' }] } },
    });
  });

  test.each([
    ['local', true],
    ['sim', false],
  ])('a campaign with --env %s offers the simulation: %s', async (env, offers) => {
    const { err } = await sandbox.run(
      `campaign --target target.yaml --env ${env} --nodes 2 --nemesis none --time-limit 0.3 --runs 1 --jobs 1 --seed 1${env === 'local' ? ' --fabric proxy' : ''}`,
    );
    expect(/with\s+--env\s+sim/.test(err)).toBe(offers);
  });

  test.each([
    ['pause', 'paused', 0],
    ['kill', 'down', 2],
  ])('has a signal during a %s', async (nemesis, state, code) => {
    const { result } = await sandbox.json(`test ${PLAN} --nemesis ${nemesis}:all --nemesis-interval 1`);
    const states =
      openRun(result.run)
        .states()
        ?.filter(({ node, time }) => node === 'n1' && time > 0) ?? [];
    const at = states.findIndex(({ up, paused }) => paused || !up);
    const [from = 0, to = 0] = states.slice(at).map(({ time }) => time / 1e9);
    const node = code === 0 ? { takenAtSeconds: to, lines: expect.arrayContaining(['stack of main']) } : { lines: [] };
    expect(await sandbox.json(`replay ${result.run} --signal quit --node n1 --at ${(from + to) / 2}`)).toMatchObject({
      code,
      result: { signal: { isSameRun: true, nodes: [{ state, ...node }] } },
    });
    if (state !== 'down') return;
    const { out } = await sandbox.run(`replay ${result.run} --signal quit --node n1 --at ${(from + to) / 2}`);
    expect(out.replaceAll(/\s+/g, ' ')).toContain(`up until ${instant(from * 1e9)} and from ${instant(to * 1e9)} on`);
  });

  test('gets the file of its own run from a test, and a shorter one from shrink', async () => {
    const { result } = await sandbox.json(`test ${PLAN} ${FAULTS}`, { isExplained: true });
    const { finding } = JSON.parse(readFileSync(join(result.run, 'reproduction.json'), 'utf8'));
    expect(finding).toMatchObject({ calls: { ...result.calls, isExact: true }, hitRate: { runs: 0 } });
    const { before, after, file, run } = (await sandbox.json<ShrunkFile & { run: string }>(`shrink ${result.run}`))
      .result;
    expect(after.seconds).toBeLessThan(before.seconds / 2);
    expect(run).not.toBe(result.run);
    expect((await sandbox.json(`inspect latest --store ${dirname(dirname(result.run))}`)).result).toMatchObject({
      run,
      verdict: false,
    });
    expect(readFileSync(join(run, 'reproduction.json'), 'utf8')).toBe(readFileSync(file, 'utf8'));
    const { next } = (await sandbox.json<Story>(`inspect ${run}`)).result;
    expect(next.map(({ kind }) => kind)).not.toContain('shrink');
  });

  test('has a smaller file, which is tried with other seeds after a fix', async () => {
    const { file, before, after, plan, calls } = await shrunk();
    expect(after.seconds).toBeLessThan(before.seconds / 2);
    expect({ plan, calls }).toMatchObject({ plan: { failFast: true }, calls: { isExact: true } });
    expect((await sandbox.json(`replay ${file}`)).result).toMatchObject({ valid: false, sameCalls: true, calls });
    build('-DSLOWER');
    expect((await sandbox.json(`replay ${file}`)).result).toMatchObject({ valid: false, sameCalls: false });
    build('-DREPAIRED');
    expect((await sandbox.run(`replay ${file} --exact`)).code).toBe(0);
    const ofFolder = await sandbox.run(`replay ${dirname(file)} --exact`);
    expect(ofFolder).toMatchObject({
      code: 0,
      out: expect.stringMatching(/the history differs\n.*events are the same/s),
    });
    const { nearby } = await expectValid(replay(file, { store: sandbox.path('store') }));
    expect(nearby?.seeds).toBeGreaterThanOrEqual(5);
  });

  test('does not pass while other seeds fail after a gap', async () => {
    const { file } = await shrunk();
    build('-DGAP');
    expect((await sandbox.json(`replay ${await withPassingSeed(file)}`)).result).toMatchObject({
      valid: 'unknown',
      checkers: { replay: { because: expect.stringMatching(/may still have the failure.*io_uring_setup/) } },
    });
  });

  test('does not pass its rate of hits on to the file of another seed', async () => {
    const { nearby } = (await sandbox.json(`replay ${await withPassingSeed((await shrunk()).file)}`)).result;
    const { finding } = JSON.parse(readFileSync(nearby?.file ?? '', 'utf8'));
    expect(finding.hitRate).toEqual({ of: 'seed', hits: 1, runs: nearby?.seeds });
  });

  test('is quoted after a gap', async () => {
    build('-DGAP');
    const { result } = await sandbox.json(`test ${PLAN} ${FAULTS}`);
    const quote = expect.stringMatching(/Stale read: client/);
    expect(result.checkers.simulation).toMatchObject({
      valid: 'unknown',
      because: quote,
      evidence: { afterwards: quote },
    });
  });

  test.each(['-DGAP', '-DFATAL_GAP'])('gets no other seeds after a gap of the build with %s', async (flag) => {
    const { file } = await shrunk(`${FAULTS} --fail-fast`);
    build(flag);
    const { code, result } = await sandbox.json(`replay ${file}`);
    expect([code, result.nearby]).toEqual([2, undefined]);
    expect((await sandbox.run(`replay ${file}`)).out).not.toContain('first violation');
    expect(await sandbox.json(`replay ${file} ${file}`)).toMatchObject({
      code: 2,
      result: { bugs: [{ state: 'not tried' }] },
    });
  });

  test('does not grow by shrinking', async () => {
    const { file, before } = await shrunk(`${FAULTS} --fail-fast`);
    // Shrinking first tries the plan of the earlier file.
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), rate: 300 }));
    const { after } = (await sandbox.json<ShrunkFile>(`shrink ${dirname(file)}`)).result;
    expect(after.operations).toBeLessThanOrEqual(before.operations);
    expect(after.faults).toBeLessThanOrEqual(before.faults);
  });

  test('is proven only by the same calls, and is sought beyond an accepted bug', async () => {
    const { file } = await shrunk();
    const bug = await readBugFile(file, sandbox.path('.'));
    const options = { store: sandbox.path('store'), signal: new AbortController().signal, warn: expect.unreachable };
    const proofs = async (known: readonly KnownBug[] = []) =>
      (await replayBug(bug, { ...options, known })).sightings.map(({ proves }) => proves === bug);
    expect(await proofs()).toEqual([true]);
    build('-DSLOWER');
    expect(await proofs()).toEqual([false]);
    expect((await proofs([{ ...bug, accepted: 'known' }])).length).toBeGreaterThan(2);
    expect((await sandbox.run(`replay ${file} --bisect`)).code).toBe(1);
  });

  test('is told with its outage also in the runs of shrinking, which are not stored', async () => {
    build('-DREPAIRED');
    const { file } = await shrunk('--nemesis kill:all --nemesis-interval 1 --workload rw-register');
    expect(readFileSync(file, 'utf8')).toMatch(/was confirmed, but after n1 and n2 were down/);
  });

  test('is not suspected after a gap if a fault only had no effect', async () => {
    build('-DGAP');
    const { result } = await sandbox.json(`test ${PLAN} --nemesis disk:full --nemesis-interval 1`);
    expect(JSON.stringify(result.tested)).toContain('io_uring_setup');
    expect([result.checkers.nemesis?.valid, result.checkers.simulation]).toEqual(['unknown', undefined]);
  });

  test('loses load although only the recovery shows it', async () => {
    build('-DSTUCK');
    const { file, plan } = await shrunk(`${FAULTS} --recovery 5 --op-timeout 1`);
    expect(plan.timeLimitSeconds).toBeLessThanOrEqual(4);
    const { result } = await sandbox.json(`replay ${file}`);
    expect(result).toMatchObject({ checkers: { liveness: { valid: false } }, sameCalls: true });
    expect((await sandbox.run('replay latest --signal QUIT')).out).toMatch(/n2 +printed.*stack of main/s);
  });

  test('has the same history in ten replays of the file of a trial', async () => {
    const { file, plan, calls } = await shrunk('--nemesis trials');
    expect(plan.nemesis).toMatch(/^trials:/);
    const histories = new Set<string>();
    for (let round = 0; round < 10; round++) {
      const { result } = await sandbox.json(`replay ${file}`);
      expect(result).toMatchObject({ valid: false, calls });
      histories.add(readFileSync(join(result.run, 'history.jsonl'), 'utf8'));
    }
    expect(histories.size).toBe(1);
  });

  test('goes through nights: new, accepted, built again, repaired', async () => {
    const first = await night();
    expect(first).toMatchObject({ code: 1, bugs: [{ state: 'new', calls: { isExact: true } }] });
    expect((await sandbox.run(`accept ${first.bugs[0]?.regression} --reason known`)).code).toBe(0);
    const accepted = { bugs: [{ state: 'still failing', accepted: 'known' }] };
    expect(await night()).toMatchObject(accepted);
    build('-DSLOWER');
    expect(await night()).toMatchObject(accepted);
    build('-DREPAIRED');
    expect(await night()).toMatchObject({ code: 0, bugs: [{ state: 'passed' }] });
  });

  test.skipIf(!canRun || !readFileSync('/proc/cpuinfo', 'utf8').includes('rdrand'))(
    'stays one if it is not exact',
    async () => {
      build('-DRDRAND');
      const calls = { isExact: false, difference: expect.stringMatching(/^at .* n\d/) };
      const first = await failed(`${FAULTS} --fail-fast`);
      expect(first.calls).toMatchObject(calls);
      expect((await sandbox.run(`replay ${first.run}`)).out).toMatch(/^Exact +no: at /m);
      const options = { env: 'sim', nodes: 2, seed: 1, nemesis: 'partition@0.5', failFast: true, jobs: 1 } as const;
      const result = await run(sandbox.path('target.yaml'), { ...options, store: sandbox.path('store') });
      expect(result).toMatchObject({ valid: false, calls });
      await expect(expectValid(result, { shrink: false })).rejects.toThrow('Exact: no: at ');
    },
  );
});

test.skipIf(!canRun)('a slow start shows its progress, and an interruption ends it with its logs', async () => {
  const target = {
    name: 'slow',
    nodes: [1, 1],
    ports: 8080,
    local: { command: ['sh', '-c', 'echo loading; while :; do sleep 0.01; done'] },
    ready: { within: 600 },
    operations: { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}', body: '{{value}}' } },
  };
  sandbox.write('slow.json', JSON.stringify(target));
  const stop = new AbortController();
  const bar = terminal((text) => {
    if (/starting, (?!0\.0)/.test(text)) setImmediate(() => stop.abort('SIGINT'));
  });
  const { out } = await sandbox.run('test --target slow.json --env sim --seed 1', { bar, interrupted: stop.signal });
  expect(out.replaceAll(/\s+/g, ' ')).toContain('interrupted before its cluster was ready');
  expect(readFileSync(sandbox.path('store/latest/nodes/n1.log'), 'utf8')).toContain('loading');
});
