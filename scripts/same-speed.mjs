/**
 * `npm run same-speed`: lets the commands that users run take turns with those of the last release, or of another version,
 * and prints the ratio of their processor times. Exit code 1 if a row is slower twice in a row, or cannot be compared.
 * `--short` is for the merge check, which must not depend on the machine: it only prints the ratio of a small campaign.
 *
 * `--checker` compares the linearizability checker on ten histories instead, and `--long OPERATIONS` on two long ones.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { LAST_RELEASE } from '../dist/harness/testing/releases/comparison/corrected.js';
import { obstacleTo, root, withOtherVersion } from './other-version.mjs';
import { compareCommands, ROWS, SHORT_ROWS } from './same-speed-commands.mjs';

const BAD_ARGUMENTS = 254;
const INTERRUPTED = 130;
const USAGE =
  'npm run same-speed -- [COMMIT|FOLDER] [--short | --only ROW,...] [--runs N] [--checker | --long OPERATIONS] [--rounds N]';
const MEASURE = fileURLToPath(new URL('same-speed-checker.mjs', import.meta.url));
const MEASURE_LONG = fileURLToPath(new URL('same-speed-long.mjs', import.meta.url));

const { commit, values } = readArguments();
const rounds = Number(values.rounds ?? 10);
const obstacle = obstacleTo(commit);
if (obstacle !== undefined) {
  console.error(`The speed was not compared: ${obstacle}`);
  process.exit(values.short && commit === LAST_RELEASE ? 0 : BAD_ARGUMENTS);
}
await withOtherVersion(commit, values.long ? compareLong : values.checker ? compareChecker : compareRows);

function readArguments() {
  try {
    const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
    const options = { short: flag, only: text, runs: text, checker: flag, long: text, rounds: text };
    const { values, positionals } = parseArgs({ allowPositionals: true, options });
    const names = ROWS.map(({ name }) => name);
    const modes = ['short', 'only', 'checker', 'long'].filter((name) => name in values);
    if (positionals.length > 1) throw new Error('Name only one version');
    if (modes.length > 1) throw new Error(`Use only one of --${modes.join(' and --')}`);
    if (values.only?.split(',').some((name) => !names.includes(name)))
      throw new Error(`--only takes these rows: ${names.join(',')}`);
    for (const name of ['runs', 'long', 'rounds'])
      if (!/^[1-9]\d*$/.test(values[name] ?? '1')) throw new Error(`--${name} needs a whole number from 1 on`);
    return { commit: positionals[0] ?? LAST_RELEASE, values };
  } catch (error) {
    console.error(`${error.message}. Usage: ${USAGE}`);
    process.exit(BAD_ARGUMENTS);
  }
}

async function compareRows(other, folder) {
  const rows = (values.short ? SHORT_ROWS : ROWS)
    .filter(({ name }) => values.only?.split(',').includes(name) ?? true)
    .map((row) => (row.runs && values.runs ? { ...row, runs: Number(values.runs) } : row));
  // The commands have process groups of their own, and one of them is always stopped.
  const interrupt = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupt.abort());
  console.log(`Processor time of this version, in turns with ${commit}`);
  try {
    const isKept = await compareCommands(rows, { other, folder, signal: interrupt.signal, repeatsLoss: !values.short });
    process.exitCode = isKept || values.short ? 0 : 1;
  } catch (error) {
    console.error(error.message);
    process.exitCode = interrupt.signal.aborted ? INTERRUPTED : 1;
  }
}

/**
 * Each round measures the other version twice: what differs between these two measurements is noise of the machine. The
 * shortest time of all rounds counts, because noise only ever adds time.
 */
function compareChecker(other) {
  const sides = { other, again: other, now: root };
  const best = { other: {}, again: {}, now: {} };
  for (let round = 0; round < rounds; round++) {
    // Each side is first in a third of the rounds.
    const order = Object.keys(sides).map((_, i, names) => names[(i + round) % names.length]);
    for (const side of order)
      for (const [what, ms] of Object.entries(measure(MEASURE, sides[side])))
        best[side][what] = Math.min(best[side][what] ?? Number.POSITIVE_INFINITY, ms);
  }
  const rows = Object.keys(best.now).map((what) => {
    const ms = (best.other[what] + best.again[what]) / 2;
    const noise = Math.abs(best.other[what] - best.again[what]) / ms;
    return [what, `${ms.toFixed(1)} ms`, (best.now[what] / ms).toFixed(2), `±${noise.toFixed(2)}`];
  });
  print([['', commit, 'this version', 'noise'], ...rows]);
}

function compareLong(other) {
  const median = (times) => times.toSorted((a, b) => a - b)[times.length >> 1];
  const rows = ['set', 'fifo-queue'].map((model) => {
    const task = { model, operations: Number(values.long), rounds, versions: [other, root] };
    const [before, now] = measure('--expose-gc', MEASURE_LONG, JSON.stringify(task)).map(median);
    return [model, `${before.toFixed(0)} ms`, `${now.toFixed(0)} ms`, (before / now).toFixed(1)];
  });
  print([['median processor time', commit, 'this version', 'times as fast'], ...rows]);
}

function print(rows) {
  for (const row of rows) console.log(row.map((cell, i) => (i === 0 ? cell.padEnd(32) : cell.padStart(14))).join(''));
}

/** Runs Node.js with these arguments, and returns the milliseconds that it prints. */
function measure(...words) {
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`node ${words.join(' ')} ended with exit code ${status}: ${stderr}`);
  return JSON.parse(stdout);
}
