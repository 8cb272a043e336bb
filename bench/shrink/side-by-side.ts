/**
 * Lets two builds shrink and explain the same failures, and compares their processor times and their results. A seed can
 * give other runs in another build, so both begin with the unshrunk reproduction that the other build has made.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { UserError } from '../../harness/core/errors.ts';
import { eventCount } from '../../harness/explain/cause/steps.ts';
import type { ReproductionPlan } from '../../harness/plan/plan.ts';
import type { loadTargetOfRun, storeReproduction } from '../../harness/plan/target-file.ts';
import type { targetIn } from '../../harness/plan/test.ts';
import type { failureOf } from '../../harness/runner/bug/failure.ts';
import type { TestResult } from '../../harness/runner/result.ts';
import type { toReproductionPlan } from '../../harness/search/shrink.ts';
import { openRun } from '../../histories/index.ts';
import { measured } from '../measuring/processor-time.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

interface Comparison {
  /** The folder of another built checkout. */
  readonly against: string;
  readonly target: string;
  /** A JSON file with the flags of `harness test` for each name of a failure. */
  readonly failures: string;
  /** Keeps the runs and rows. Those of the other build are used again. */
  readonly results: string;
}

interface Row {
  readonly seconds: number;
  readonly events: number;
}

/** Without `names`, it takes all failures. */
export async function compareBuilds(comparison: Comparison, names: readonly string[]): Promise<void> {
  const { against, target, failures, results } = comparison;
  const all = JSON.parse(readFileSync(failures, 'utf8')) as { readonly [name: string]: string };
  const sums = { other: 0, own: 0 };
  console.log('| failure | processor seconds | events left |\n|---|---|---|');
  for (const name of names.length > 0 ? names : Object.keys(all)) {
    const flags = all[name]?.split(' ');
    if (flags === undefined) throw new UserError(`${failures} has no failure ${name}`);
    const folder = resolve(results, name);
    mkdirSync(folder, { recursive: true });
    const [file, saved] = [join(folder, 'unshrunk.json'), join(folder, 'other.json')];
    if (!existsSync(file)) await record(against, ['--target', target, ...flags, '--store', join(folder, 'seed')], file);
    const other = existsSync(saved)
      ? (JSON.parse(readFileSync(saved, 'utf8')) as Row)
      : await measure(against, file, join(folder, 'other'));
    const own = await measure(ROOT, file, join(folder, 'own'));
    const cells = (['seconds', 'events'] as const).map((column) => `${other[column]} -> ${own[column]}`);
    console.log(`| ${[name, ...cells].join(' | ')} |`);
    sums.other += other.seconds;
    sums.own += own.seconds;
  }
  console.log(`${((100 * sums.own) / sums.other).toFixed(0)} % of the processor time of ${against}`);
}

/** Another build may not read the files of this one, so its own functions write the reproduction. */
interface Recorder {
  readonly failureOf: typeof failureOf;
  readonly loadTargetOfRun: typeof loadTargetOfRun;
  readonly storeReproduction: typeof storeReproduction;
  readonly targetIn: typeof targetIn;
  readonly toReproductionPlan: typeof toReproductionPlan;
}

export async function record(build: string, flags: readonly string[], file: string): Promise<void> {
  const modules = ['runner/bug/failure', 'plan/target-file', 'plan/test', 'search/shrink'].map(
    (name) => import(pathToFileURL(resolve(build, `dist/harness/${name}.js`)).href),
  );
  const other: Recorder = Object.assign({}, ...(await Promise.all(modules)));
  const { run: path, plan, checkers } = await harness<TestResult>(build, ['test', '--no-shrink', ...flags]);
  const failure = other.failureOf(checkers);
  if (path === null || failure === undefined) throw new UserError(`this test does not fail: ${flags.join(' ')}`);
  const run = openRun(path);
  const target = (await other.loadTargetOfRun(run, process.cwd())).own ?? other.targetIn(plan);
  const whole = other.toReproductionPlan({ plan, target }, run.history().history, failure);
  other.storeReproduction(file, { plan: whole, target });
}

/** `inspect` shrinks and explains as `test` does. Its start counts, and so do the programs of the nodes. */
async function measure(build: string, file: string, store: string): Promise<Row> {
  const replay = await harness<TestResult>(build, ['replay', file, '--exact', '--no-shrink', '--store', store]);
  if (replay.reproduction?.failed !== true) throw new UserError(`${file} does not fail with ${build}`);
  const seconds = await measured(harness(build, ['inspect', 'latest', '--store', store]));
  const plan = JSON.parse(readFileSync(join(store, 'latest/reproduction.json'), 'utf8')) as ReproductionPlan;
  const row = { seconds, events: eventCount(plan) };
  writeFileSync(`${store}.json`, JSON.stringify(row));
  return row;
}

function harness<Printed>(build: string, words: readonly string[]): Promise<Printed> {
  return new Promise((resolve, reject) => {
    const line = [join(build, 'bin/harness.js'), ...words, '--json'];
    execFile(process.execPath, line, { maxBuffer: 2 ** 28 }, (error, stdout) =>
      error === null || error.code === 1 ? resolve(JSON.parse(stdout) as Printed) : reject(error),
    );
  });
}
