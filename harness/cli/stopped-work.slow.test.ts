/**
 * Whatever is interrupted, unreadable or accepted, no output says VALID unless all planned work was checked without a violation,
 * and a violation that was seen stays INVALID. A run of the target has about 15 events, so the drawn points fall before, into,
 * between and after the runs of each command.
 */
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { listRuns, openRun } from '../../histories/index.ts';
import { expectValid, run } from '../library/library.ts';
import { replay } from '../library/replay.ts';
import { search } from '../library/search.ts';
import { openCampaign } from '../report/campaign/stored.ts';
import { campaignWord } from '../report/campaign/summary.ts';
import type { TestResult } from '../runner/result.ts';
import { Sandbox } from '../testing/cli.ts';
import {
  type Chances,
  WATCHED_TARGET,
  Watch,
  type Word,
  wordOf,
  wordOfJunit,
  wordsIn,
  wordsOfStore,
  worstOf,
} from '../testing/stopped-work.ts';

const sandbox = new Sandbox();
const store = (): string => sandbox.path('store');

function begin(): string {
  for (const name of ['store', 'junit.xml', 'summary.md']) rmSync(sandbox.path(name), { recursive: true, force: true });
  return sandbox.write('target.mjs', WATCHED_TARGET);
}

const draws = fc.record({
  chances: fc.constantFrom<Chances>({}, { wrong: 0.3 }, { crash: 0.3 }),
  atEvent: fc.noBias(fc.nat(90)),
  seed: fc.noBias(fc.integer({ min: 1, max: 1_000 })),
  isJson: fc.boolean(),
});
type Draw = typeof draws extends fc.Arbitrary<infer T> ? T : never;

/** Each verdict is sure to come up. */
const examples: [Draw][] = [
  [{ chances: {}, atEvent: Number.POSITIVE_INFINITY, seed: 1, isJson: false }],
  [{ chances: {}, atEvent: 0, seed: 1, isJson: true }],
  [{ chances: {}, atEvent: 25, seed: 1, isJson: false }],
  [{ chances: { wrong: 1 }, atEvent: 5, seed: 1, isJson: true }],
];

const forDraws = (holds: (draw: Draw) => Promise<void>): Promise<void> =>
  fc.assert(fc.asyncProperty(draws, holds), { numRuns: 8, examples, endOnFailure: true });

const EXIT_CODES = { VALID: 0, ACCEPTED: 0, INVALID: 1, UNKNOWN: 2 } satisfies Record<Word, number>;

/** Runs a command, checks its exit code and its JSON, and returns the verdicts in its text. */
async function printed(line: string, watch: Watch, isJson: boolean): Promise<readonly Word[]> {
  const options = { interrupted: watch.signal, env: { GITHUB_STEP_SUMMARY: sandbox.path('summary.md') } };
  const { code, out, err } = await sandbox.run(isJson ? `${line} --json` : line, options);
  expect(code, out + err).toBe(watch.signal.aborted ? 143 : EXIT_CODES[watch.rightVerdict]);
  if (isJson) expect(wordOf(JSON.parse(out).valid), out).toBe(watch.rightVerdict);
  return isJson ? [watch.rightVerdict] : wordsIn(out);
}

const wordsOfCi = (): readonly (Word | undefined)[] => [
  wordOfJunit(sandbox.path('junit.xml')),
  wordsIn(readFileSync(sandbox.path('summary.md'), 'utf8'))[0],
];

/** Also reads the store at the moment of the interruption, which is what a kill would leave. */
async function expectEachOutput(line: string, watch: Watch, isJson: boolean): Promise<void> {
  const afterKill: Word[] = [];
  watch.signal.addEventListener('abort', () => afterKill.push(...wordsOfStore(store())));
  const words = [...(await printed(line, watch, isJson)), ...wordsOfCi()];
  expect(new Set(words)).toEqual(new Set([watch.rightVerdict]));
  expect(afterKill).not.toContain('VALID');
}

test.each([
  ['a test with short runs', ''],
  ['a single run', '--test-count 1'],
  ['a series', '--test-count 4'],
])('%s has the right verdict in each output', (_, flags) =>
  forDraws(async ({ chances, atEvent, seed, isJson }) => {
    const line = `test --target ${begin()} --nemesis none --jobs 1 --seed ${seed} --junit junit.xml ${flags}`;
    const watch = new Watch(chances, atEvent);
    await expectEachOutput(line, watch, isJson);
    if (flags === '--test-count 4') return;
    expect(wordsOfStore(store())).toEqual([watch.rightVerdict]);
    const right = EXIT_CODES[watch.rightVerdict];
    new Watch(chances);
    expect((await sandbox.run('check latest')).code).toBe(right);
  }),
);

test.each([
  ['compare', (target: string) => `compare ${target} ${target} --nemesis none --test-count 2`],
  ['verdicts', (target: string) => `verdicts ${target} --seeds 4`],
])('%s has the right verdict', (name, lineOf) =>
  forDraws(async ({ chances, atEvent, seed, isJson }) => {
    const watch = new Watch(chances, atEvent);
    const words = await printed(`${lineOf(begin())} --jobs 1 --seed ${seed}`, watch, isJson || name === 'verdicts');
    expect(worstOf(words)).toBe(watch.rightVerdict);
  }),
);

test('a check of several runs has the right verdict in each output', async () => {
  const target = begin();
  for (const [seed, wrong] of [0, 0, 1].entries()) {
    new Watch({ wrong });
    await sandbox.run(`test --target ${target} --nemesis none --test-count 1 --seed ${seed}`);
  }
  const runs = listRuns(store()).map(({ path }) => path);
  const several = fc.shuffledSubarray(runs, { minLength: 2 });
  const holds = async (paths: string[], atEvent: number, isJson: boolean): Promise<void> => {
    rmSync(sandbox.path('junit.xml'), { force: true });
    const watch = new Watch({}, atEvent);
    const words = await printed(`check ${paths.join(' ')} --junit junit.xml`, watch, isJson);
    expect([worstOf(words), wordOfJunit(sandbox.path('junit.xml'))]).toEqual([watch.rightVerdict, watch.rightVerdict]);
  };
  await fc.assert(fc.asyncProperty(several, fc.nat(4), fc.boolean(), holds), { numRuns: 12 });
});

type Options = { readonly seed: number; readonly signal: AbortSignal };
const common = () => ({ nemesis: 'none', jobs: 1, store: store() });

test.each<[string, (target: string, options: Options) => Promise<TestResult>]>([
  ['run', (target, options) => run(target, { ...common(), ...options, seeds: 4 })],
  ['search', (target, options) => search(target, { ...common(), ...options, runs: 4 })],
])('%s of the library has the right verdict', (_, call) =>
  forDraws(async ({ chances, atEvent, seed }) => {
    const watch = new Watch(chances, atEvent);
    const result = await call(begin(), { seed, signal: watch.signal });
    const right = watch.rightVerdict;
    const thrown = await expectValid(result, { shrink: false }).then(() => undefined, String);
    expect([wordOf(result.valid), thrown === undefined]).toEqual([right, right === 'VALID']);
    if (right !== 'INVALID') expect(result.interrupted).toBe(right === 'UNKNOWN');
    expect([...wordsIn(thrown ?? ''), ...wordsOfStore(store())]).not.toContain('VALID');
  }),
);

test('a search that ends at its seconds is valid, and unknown if it is aborted before', async () => {
  const target = begin();
  const [whole, aborted] = [{ seconds: 0.001 }, { seconds: 3_600 }];
  expect(await search(target, { ...common(), ...whole, signal: new Watch().signal })).toMatchObject({ valid: true });
  const result = await search(target, { ...common(), ...aborted, signal: new Watch({}, 100).signal });
  expect(result).toMatchObject({ valid: 'unknown', interrupted: true });
  expect(result.searched.valid).toBeGreaterThan(0);
});

test('an interrupted run that 0.6.0 has stored as valid is unknown', async () => {
  new Watch();
  const { result } = await sandbox.json(`test --target ${begin()} --nemesis none --test-count 1`);
  const file = join(result.run, 'results.json');
  writeFileSync(file, JSON.stringify({ ...Object(openRun(result.run).results), interrupted: true }));
  const lines = ['check', 'inspect', 'export --format github'].map((line) => `${line} ${result.run}`);
  for (const line of lines) expect([...new Set(wordsIn((await sandbox.run(line)).out))], line).toEqual(['UNKNOWN']);
  expect(wordsOfStore(store())).toEqual(['UNKNOWN']);
});

const NIGHT = '--regressions regressions --nemesis none --jobs 1 --time-limit 1 --concurrency 2 --effort 1';
const CRASHES = { crash: 0.4 };

/** Makes a night that finds the crash. Returns the name of its file, and keeps the store as `first-store`. */
async function firstNight(): Promise<string> {
  new Watch(CRASHES);
  const { code } = await sandbox.run(`campaign --target ${begin()} ${NIGHT} --runs 6 --seed 1 --store ${store()}`);
  const [file = '', ...others] = readdirSync(sandbox.path('regressions'));
  expect([code, others]).toEqual([1, []]);
  cpSync(store(), sandbox.path('first-store'), { recursive: true });
  return sandbox.path('regressions', file);
}

test('a replay of a file, of a folder and in the library has the right verdict in each output', async () => {
  const file = await firstNight();
  const ways = fc.constantFrom(file, sandbox.path('regressions'), 'library');
  const holds = async (way: string, { chances, atEvent, isJson }: Draw): Promise<void> => {
    begin();
    const watch = new Watch(chances.wrong === undefined ? chances : { wrong: 1 }, atEvent);
    if (way !== 'library')
      await expectEachOutput(`replay ${way} --jobs 1 --no-shrink --junit junit.xml`, watch, isJson);
    else expect(wordOf((await replay(file, { store: store(), signal: watch.signal })).valid)).toBe(watch.rightVerdict);
    if (watch.rightVerdict !== 'VALID') expect(wordsOfStore(store())).not.toContain('VALID');
  };
  const whole = examples.flatMap(([draw]): [string, Draw][] => [[file, draw]]);
  await fc.assert(fc.asyncProperty(ways, draws, holds), { numRuns: 8, examples: whole, endOnFailure: true });
});

const nights = fc.record({
  chances: fc.constantFrom<Chances>({}, CRASHES, { ...CRASHES, wrong: 0.4 }),
  isAccepted: fc.boolean(),
  trouble: fc.constantFrom('none', 'damaged database', 'damaged file', 'target without a run'),
  atEvent: fc.oneof(fc.noBias(fc.nat(150)), fc.constant(Number.POSITIVE_INFINITY)),
  isJson: fc.boolean(),
});
type Night = typeof nights extends fc.Arbitrary<infer T> ? T : never;

const ACCEPTED: Night = { chances: CRASHES, isAccepted: true, trouble: 'none', atEvent: Infinity, isJson: false };

test('a night has the right verdict in each output', async () => {
  const file = await firstNight();
  const open = readFileSync(file, 'utf8');
  expect((await sandbox.run(`accept ${file} --reason known`)).code).toBe(0);
  const accepted = readFileSync(file, 'utf8');
  const other = sandbox.write('other.mjs', WATCHED_TARGET.replace(`'watched'`, `'other'`));
  const reached = new Set<Word>();

  const holds = async ({ chances, isAccepted, trouble, atEvent, isJson }: Night): Promise<void> => {
    const target = begin();
    cpSync(sandbox.path('first-store'), store(), { recursive: true });
    for (const name of readdirSync(sandbox.path('regressions'))) rmSync(sandbox.path('regressions', name));
    writeFileSync(file, isAccepted ? accepted : open);
    if (trouble === 'damaged database') truncateSync(join(store(), 'campaigns.sqlite'), 5_000);
    if (trouble === 'damaged file') truncateSync(file, 200);
    const work = trouble === 'target without a run' ? `${target},${other} --runs 1` : `${target} --runs 6`;
    const line = `campaign --target ${work} ${NIGHT} --seed 1 --name next --store ${store()} --junit junit.xml`;
    const watch = new Watch(chances, atEvent);
    const options = { interrupted: watch.signal, env: { GITHUB_STEP_SUMMARY: sandbox.path('summary.md') } };
    const { code, out, err } = await sandbox.run(isJson ? `${line} --json` : line, options);

    const isCovered = isAccepted && trouble !== 'damaged file';
    const isRed = watch.seen.has('wrong') || (watch.seen.has('crash') && !isCovered);
    const isWhole = trouble === 'none' && !watch.signal.aborted;
    const right = isRed ? 'INVALID' : !isWhole ? 'UNKNOWN' : watch.seen.size > 0 ? 'ACCEPTED' : 'VALID';
    reached.add(right);
    const [junit, summary] = wordsOfCi();
    const stored = campaignWord(openCampaign(join(store(), 'campaigns', 'next')).report);
    const shown = isJson ? campaignWord(JSON.parse(out)) : wordsIn(out).at(-1);
    expect([shown, summary, stored], out + err).toEqual([right, right, right]);
    expect(junit, out).toBe(right === 'ACCEPTED' ? 'VALID' : right);
    if (right !== 'VALID') expect(wordsIn(out)).not.toContain('VALID');
    if (isJson) expect(JSON.parse(out)).toMatchObject({ passed: EXIT_CODES[right] === 0 });
    const isRefused = right === 'UNKNOWN' && trouble === 'damaged file';
    expect(code, out + err).toBe(watch.signal.aborted ? 143 : isRefused ? 254 : EXIT_CODES[right]);
  };
  const sure: readonly Partial<Night>[] = [
    {},
    { chances: { ...CRASHES, wrong: 0.4 } },
    { atEvent: 40 },
    { trouble: 'damaged database' },
    { chances: {}, trouble: 'damaged file' },
    { chances: {}, trouble: 'target without a run' },
    { chances: {}, isAccepted: false },
  ];
  const ofSure = sure.map((one): [Night] => [{ ...ACCEPTED, ...one }]);
  await fc.assert(fc.asyncProperty(nights, holds), { numRuns: 10, examples: ofSure, endOnFailure: true });
  expect(reached.size).toBe(4);
});
