/**
 * `npm run bench own-models`: our checker beside native Porcupine, with equal models that have no hints. Prints each row
 * when it is measured, and appends it to the file of `--rows`. A later run with that file measures only what is missing.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { Lab } from './checker/lab.ts';
import { MIB, type Outcome } from './checker/task.ts';
import type { Load } from './own-models/history.ts';
import { HELD_OUT, OBJECTS, type ObjectName, PORTED, TUNED } from './own-models/objects.ts';
import { buildPorcupine, type PeerReport } from './peers/index.ts';

const BAD_ARGUMENTS = 254;
const USAGE = 'npm run bench own-models -- [--only TEXT] [--seed N] [--seconds N: limit of a check, 3] [--rows FILE]';
const LOADS: { readonly [name: string]: Load } = {
  calm: { operations: 5_000, clients: 5, timeouts: 0 },
  crowded: { operations: 1_000, clients: 14, timeouts: 0 },
  'few timeouts': { operations: 1_000, clients: 8, timeouts: 0.01 },
  'many timeouts': { operations: 1_000, clients: 8, timeouts: 0.1 },
};
const REPETITION = { warmUpMs: 300, runs: 5, minMs: 50, maxMs: 200 };
const LONG_MS = 1_000;

interface Row {
  readonly id: string;
  readonly object: ObjectName;
  readonly ours: Outcome;
  readonly peer: PeerReport;
}

const weDecide = ({ ours }: Row): boolean => ours.valid !== 'unknown';
const itDecides = ({ peer }: Row): boolean => peer.result === 'valid' || peer.result === 'invalid';

const { only, seed, limitMs, file } = options();
const porcupine = await buildPorcupine();
if (typeof porcupine === 'string') refuse(porcupine);
const peerSeconds = limitMs / 1_000;
const lab = new Lab({ corpus: undefined, quick: false, full: false, peerSeconds, seed, onProgress() {} }, porcupine);
const lines = file !== undefined && existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
const saved = lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Row);
const rows: Row[] = [];

console.log(`${porcupine.version} with two cores, Node ${process.version}, seed ${seed}. Times are in ms.`);
print('', ['ours', 'cpu', 'first', 'explained', 'MiB', 'Porcupine', 'cpu', 'MiB']);
for (const object of Object.keys(OBJECTS) as ObjectName[])
  for (const load of Object.entries(LOADS)) for (const isLegal of [true, false]) await measure(object, load, isLegal);
summarize('Models of the tuning', TUNED);
summarize('Models written after the tuning', HELD_OUT);
summarize('Models after public projects', PORTED);
summarize('All models', OBJECTS);
for (const problem of lab.problems) console.log(`PROBLEM: ${problem}`);
process.exitCode = lab.problems.length === 0 ? 0 : 1;

async function measure(object: ObjectName, [title, load]: [string, Load], isLegal: boolean): Promise<void> {
  const name = `${object}, ${title}, ${isLegal ? 'legal' : 'illegal'}`;
  if (!name.includes(only)) return;
  const id = `${name}, seed ${seed}, ${limitMs} ms`;
  let row = saved.find((one) => one.id === id);
  if (row === undefined) {
    const problems = lab.problems.length;
    const [both] = await lab.compare(
      [{ name, model: `own-${object}`, source: { kind: 'own', object, seed, isLegal, ...load }, expected: isLegal }],
      { repetition: REPETITION, timeLimitMs: limitMs, peer: { procs: [2], timeoutMs: limitMs } },
    );
    if (both?.ours === undefined || both.two === undefined || lab.problems.length > problems) return;
    row = { id, object, ours: both.ours, peer: both.two };
    if (file !== undefined) appendFileSync(file, `${JSON.stringify(row)}\n`);
  }
  rows.push(row);
  const { ours, peer } = row;
  const times = (isDecided: boolean, all: readonly (number | undefined)[]): string[] =>
    all.map((ms) => (isDecided ? (ms?.toFixed(1) ?? '') : '-'));
  print(name, [
    ...times(weDecide(row), [ours.medianMs, ours.cpuMs, ours.firstMs, ours.explainedMs]),
    (ours.peakBytes / MIB).toFixed(0),
    ...times(itDecides(row), [peer.medianMs, peer.cpuMs]),
    (peer.peakBytes / MIB).toFixed(0),
  ]);
}

function summarize(title: string, objects: object): void {
  const all = rows.filter(({ object }) => object in objects);
  if (all.length === 0) return;
  const both = all.filter((row) => weDecide(row) && itDecides(row));
  const mean = (of: (row: Row) => number): string =>
    Math.exp(both.reduce((sum, row) => sum + Math.log(of(row)), 0) / both.length).toFixed(2);
  const speed = ({ ours, peer }: Row): number => peer.medianMs / ours.medianMs;
  const long = both.filter(({ ours, peer }) => Math.max(ours.medianMs, peer.medianMs) >= LONG_MS);
  const memory = (side: 'ours' | 'peer'): string =>
    `${mean((row) => row[side].peakBytes / MIB)} (at most ${Math.round(Math.max(...both.map((row) => row[side].peakBytes / MIB)))})`;
  const theirs = all.filter(itDecides).length;
  console.log(`
${title}: of ${all.length} histories we decide ${all.filter(weDecide).length}, and Porcupine ${theirs}. Only Porcupine: ${theirs - both.length} (goal 0).`);
  if (both.length === 0) return;
  console.log(`  Times as fast on the ${both.length} that both decide, as geometric means (goal above 1):
    real time ${mean(speed)}, processor time ${mean(({ ours, peer }) => peer.cpuMs / ours.cpuMs)},
    our first check in a process ${mean(({ ours, peer }) => peer.medianMs / ours.firstMs)}, with our explanation ${mean(({ ours, peer }) => peer.medianMs / (ours.explainedMs ?? ours.medianMs))}
  Lowest ratio: ${Math.min(...both.map(speed)).toFixed(2)}; of the ${long.length} checks of a second or more: ${long.length === 0 ? '-' : Math.min(...long.map(speed)).toFixed(2)} (goal 0.33)
  Peak MiB: ours ${memory('ours')}, Porcupine ${memory('peer')}`);
}

function print(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(34) + cells.map((cell) => cell.padStart(10)).join(''));
}

function options() {
  const text = { type: 'string' } as const;
  try {
    const { values } = parseArgs({ options: { only: text, seed: text, seconds: text, rows: text } });
    const numbers = { seed: Number(values.seed ?? 1), limitMs: 1_000 * Number(values.seconds ?? 3) };
    if (!Object.values(numbers).every((one) => Number.isSafeInteger(one) && one > 0))
      refuse('--seed and --seconds expect whole numbers from 1');
    return { ...numbers, only: values.only ?? '', file: values.rows };
  } catch (error) {
    return refuse(error instanceof Error ? error.message : String(error));
  }
}

function refuse(why: string): never {
  console.error(`${why}\n${USAGE}`);
  process.exit(BAD_ARGUMENTS);
}
