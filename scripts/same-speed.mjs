/**
 * `npm run same-speed -- COMMIT [--rounds N]`: checks the same histories, and simulates the same run, with this version
 * and with that of another commit, and prints the ratio of the times. Each round measures the other version twice: what
 * differs between these two measurements is noise of the machine. The shortest time of all rounds counts, because noise
 * only ever adds time.
 *
 * With `--long OPERATIONS` it compares the processor time for one long history of a set, and for one of a queue. Instead
 * of a commit, you can name the folder of a version that is built already.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { root, withOtherVersion } from './other-version.mjs';

const BAD_ARGUMENTS = 254;
const MEASURE = fileURLToPath(new URL('same-speed-child.mjs', import.meta.url));
const MEASURE_LONG = fileURLToPath(new URL('same-speed-long.mjs', import.meta.url));
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '10' }, long: { type: 'string' } },
});
const [commit] = positionals;
const rounds = Number(values.rounds);
const isCount = (number) => Number.isInteger(number) && number >= 1;
if (commit === undefined || !isCount(rounds) || !isCount(Number(values.long ?? 1))) {
  console.error('Usage: npm run same-speed -- COMMIT|FOLDER [--rounds N] [--long OPERATIONS]');
  process.exit(BAD_ARGUMENTS);
}

const compare = values.long === undefined ? compareShort : compareLong;
if (existsSync(path.join(commit, 'dist'))) compare(path.resolve(commit));
else await withOtherVersion(commit, compare);

function compareShort(other) {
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
