/**
 * Runs the steps that .ci/run has listed, and prints their times. It goes on after a failure, so that one run reports all.
 * Exit code: 0 if all have passed, 1 if one has failed, and 2 if the time ran out before all had run.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { replaceFile } from '../scripts/build-files.mjs';
import { Results } from './results.mjs';
import { divide, readTimes } from './times.mjs';

/** @typedef {import('./results.mjs').Step} Step */

/** In the merge check, one of the lanes mostly waits for containers. */
const SIDE_BY_SIDE = process.argv.includes('--all') ? 2 : 3;
/** The exit code of a suite that this machine cannot run. */
const SKIPPED = 77;
const REPEATED_LINES = 60;
const SLOWEST_FILES = 20;
const MEASURED_TIMES = '.ci/results/times.json';

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    code: text,
    documents: text,
    'left-out': text,
    started: text,
    seed: text,
    minutes: text,
    shard: text,
    all: flag,
    list: flag,
  },
});
const [listFile, folder] = positionals;
const elapsedSeconds = () => Date.now() / 1000 - Number(options.started);
const results = new Results(folder, {
  code: options.code,
  documents: options.documents,
  seed: options.seed && Number(options.seed),
});
const steps = stepsOfShard();
/** The last lines of each failed step are printed again, because a CI service may keep only the end of the output. */
const failures = [];
/** @type {Record<string, number>} */
const secondsOfFiles = {};

if (steps.length === 0 && !options['left-out']) {
  console.error('this shard has no step: choose fewer shards or more parts');
  process.exitCode = 254;
} else if (options.list) {
  for (const step of steps) console.log([lineOf(step), ...step.files].join('\n\t'));
  printLeftOut();
} else {
  mkdirSync(folder, { recursive: true });
  await runAll(results.due(steps));
  for (const failure of failures) console.log(failure);
  if (!options.all) reportTimes();
  process.exitCode = summarize();
}

/** @returns {Step[]} */
function stepsOfShard() {
  const [shard, shards] = (options.shard ?? '1/1').split('/').map(Number);
  const all = readFileSync(listFile, 'utf8').split('\n').filter(Boolean).map(parseStep);
  if (options.all || shards === 1) return all.filter((_, at) => at % shards === shard - 1);
  return divide(all, shards, readTimes())[shard - 1];
}

/** @param {string} line @returns {Step} */
function parseStep(line) {
  const [part, name, lane, command, files, documents] = line.split('\t');
  return { part, name, lane, command, files: files ? files.split(' ') : [], readsDocuments: Boolean(documents) };
}

/** A step that has begun is never stopped. The first one that has not failed runs in any case, so that each run advances. @param {Step[]} due */
async function runAll(due) {
  const first = due.findIndex((step) => results.of(step)?.ok !== false);
  const limitSeconds = 60 * Number(options.minutes ?? Number.POSITIVE_INFINITY);
  const fits = (step) =>
    step === due[0] || step === due[first] || elapsedSeconds() + (results.of(step)?.seconds ?? 0) < limitSeconds;
  const running = new Map();
  const isFree = ({ lane }) =>
    [...running.keys()].every((other) => lane !== '' && other.lane !== '' && other.lane !== lane);
  const waiting = new Set(due);
  for (;;) {
    // No step overtakes one that waits to run alone.
    const next = [...waiting].filter(fits).find((step) => isFree(step) || step.lane === '');
    if (next !== undefined && isFree(next) && running.size < SIDE_BY_SIDE) {
      waiting.delete(next);
      running.set(
        next,
        run(next).then(() => running.delete(next)),
      );
    } else if (running.size > 0) await Promise.race(running.values());
    else return;
  }
}

/** @param {Step} step */
async function run(step) {
  const [log, report] = ['log', 'json'].map((ending) =>
    path.resolve(folder, `${step.name.replaceAll(/\W+/g, '-')}.${ending}`),
  );
  const [seed, startSeconds, output] = [results.seedOf(step), elapsedSeconds(), openSync(log, 'w')];
  rmSync(report, { force: true });
  console.log(`started ${step.name}, with seed ${seed}; its output goes to ${log}`);
  const env = { ...process.env, HARNESS_SEED: String(seed), STEP_REPORT: report };
  const words = ['-euo', 'pipefail', '-c', `${step.command} "$@"`, 'bash', ...step.files];
  const shell = spawn('bash', words, { env, stdio: ['ignore', output, output] });
  const [exitCode] = await once(shell, 'exit');
  closeSync(output);
  const { idle, ...tests } = testsIn(report, step);
  // A file with containers runs in two steps, and shards need its time as a slow suite.
  for (const [file, seconds] of Object.entries(jsonIn(`${report}.times`)))
    secondsOfFiles[step.part === 'containers' ? `${file} with containers` : file] = seconds;
  const isSkipped = exitCode === SKIPPED && step.name.endsWith('.test.ts');
  if (isSkipped) tests.skipped++;
  results.add(step, {
    ok: isSkipped || (exitCode === 0 && idle.length === 0),
    isSkipped,
    seconds: elapsedSeconds() - startSeconds,
    seed,
    tests,
  });
  const lines = [
    ...readFileSync(log, 'utf8').trimEnd().split('\n'),
    ...idle.map((file) => `no test of ${file} has run`),
  ];
  console.log([`\n== ${step.name}`, ...lines, lineOf(step)].join('\n'));
  if (!results.of(step).ok)
    failures.push([`\n== last lines of ${step.name}`, ...lines.slice(-REPEATED_LINES)].join('\n'));
}

/**
 * The counts in a report of Vitest, and the suites of which no test has run. `npm test` may skip whole files.
 * @param {string} report
 * @param {Step} step
 */
function testsIn(report, { part, files: given }) {
  const { testResults: files = [] } = jsonIn(report);
  const hasRun = ({ status }) => status === 'passed' || status === 'failed';
  const all = files.flatMap((file) => file.assertionResults);
  const [passed, failed] = ['passed', 'failed'].map((wanted) => all.filter(({ status }) => status === wanted).length);
  const idle = files.filter(({ assertionResults }) => part !== 'readme' && !assertionResults.some(hasRun));
  // Without a report, this list would hide the error of Vitest.
  const missing = files.length === 0 ? [] : given.filter((file) => !files.some(({ name }) => name.endsWith(file)));
  return { passed, failed, skipped: all.length - passed - failed, idle: [...idle.map(({ name }) => name), ...missing] };
}

/** @param {string} file */
function jsonIn(file) {
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
}

function reportTimes() {
  const whole = steps.filter((step) => step.files.length === 0 && results.of(step)?.ok);
  const secondsOfSteps = Object.fromEntries(whole.map((step) => [step.name, Math.ceil(results.of(step).seconds)]));
  mkdirSync(path.dirname(MEASURED_TIMES), { recursive: true });
  replaceFile(MEASURED_TIMES, `${JSON.stringify({ steps: secondsOfSteps, files: secondsOfFiles }, null, 2)}\n`);
  const slowest = Object.entries(secondsOfFiles).sort(([, a], [, b]) => b - a);
  if (slowest.length > 0) console.log(`\n== slowest files; all are in ${MEASURED_TIMES}`);
  for (const [file, seconds] of slowest.slice(0, SLOWEST_FILES))
    console.log(`${String(seconds).padStart(5)} s  ${file}`);
}

function printLeftOut() {
  if (options['left-out']) console.log(`left out, because their inputs have not changed: ${options['left-out']}`);
}

/** @param {Step} step */
function stateOf(step) {
  return results.of(step)?.ok === false ? 'FAILED' : results.isCurrent(step) ? 'ok' : 'to do';
}

/** @param {Step} step */
function lineOf(step) {
  return `${(results.of(step)?.seconds.toFixed(0) ?? '?').padStart(5)} s  ${stateOf(step).padEnd(6)}  ${step.name}${results.of(step)?.isSkipped ? ' (skipped on this machine)' : ''}`;
}

/** Returns the exit code. A failed step without a failed test, such as lint, counts as one failure in the last line. */
function summarize() {
  const [passed, failed, open] = ['ok', 'FAILED', 'to do'].map((state) =>
    steps.filter((step) => stateOf(step) === state),
  );
  console.log(['\n== summary', ...[...passed, ...failed].map(lineOf)].join('\n'));
  console.log(`${elapsedSeconds().toFixed(0).padStart(5)} s  in this run`);
  printLeftOut();
  for (const step of failed) {
    console.log(
      `failed: ${step.name}; repeat it with .ci/run ${options.all ? '--all ' : ''}--seed ${results.of(step).seed} ${step.part}`,
    );
  }
  if (open.length > 0)
    console.log(`${open.length} of ${steps.length} steps are still to do: run the same command again`);
  const sum = (some, countOf) => some.reduce((total, step) => total + countOf(results.of(step).tests), 0);
  const total = (name) => sum([...passed, ...failed], (tests) => tests[name]);
  console.log(
    `${total('passed')} passed, ${sum(failed, (tests) => tests.failed || 1)} failed, ${total('skipped')} skipped`,
  );
  return failed.length > 0 ? 1 : open.length > 0 ? 2 : 0;
}
