/**
 * `npm run bench disks [-- SET...]`: searches stores and storage engines for data that a crash loses. It saves each
 * result at once, so the same command goes on where it stopped. docs/benchmarks.md has the method and the options.
 */
import { cpSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { commandOf, type Measurement, measure, reportedLoss } from './disks/measure.ts';
import { type Row, SETS, SOURCES } from './disks/rows.ts';
import { tableOf } from './disks/table.ts';
import { orRefuse, refuse, requireLimits } from './field/arguments.ts';
import { CACHE } from './field/install.ts';
import { harnessVersion, readResults, saveResult } from './field/results.ts';
import { ROOT } from './mutants/mutant.ts';
import { builtCheckout } from './mutants/side.ts';

interface Saved extends Measurement {
  readonly harness: string;
  readonly command: string;
  readonly limitSeconds: number;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    seeds: { type: 'string' },
    seconds: { type: 'string' },
    minutes: { type: 'string', default: 'Infinity' },
    against: { type: 'string' },
    side: { type: 'string' },
    folder: { type: 'string', default: join(CACHE, 'disks') },
    'skip-files': { type: 'boolean', default: false },
    again: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
  },
});
requireLimits(values);
const only = orRefuse(() => new RegExp(values.only));
const folder = resolve(values.folder);
const resultsFile = join(folder, 'results.json');
const { against } = values;
const checkouts = { own: ROOT, ...(against !== undefined && { other: orRefuse(() => builtCheckout(against)) }) };
const sides = await Promise.all(
  Object.entries(checkouts)
    .filter(([name]) => name === (values.side ?? name))
    .map(async ([name, root]) => ({
      name: name === 'own' ? name : `other-${basename(root)}`,
      root,
      version: await harnessVersion(root),
    })),
);
if (sides.length === 0) refuse('--side must be own, or other with --against FOLDER.');

const sets = positionals.length === 0 ? Object.keys(SETS) : positionals;
const tasks = sets.flatMap(tasksOf);
type Task = (typeof tasks)[number];
if (tasks.length === 0) refuse(`No row of ${sets.join(', ')} matches these options.`);

// Otherwise a row would pay for the check of the sources, or even for a build.
process.env.HARNESS_IS_BUILT = '1';
const prepared = new Set<string>();
for (const task of values.table ? [] : tasks) {
  if (process.uptime() > 60 * Number(values.minutes)) break;
  if (values.again || !isMeasured(task)) await run(task);
}
printTables();

/** The sides take turns, so that both have the same load of the machine. An older one may lack a named nemesis. */
function tasksOf(set: string) {
  const { rows, seeds, seconds } =
    SETS[set] ?? refuse(`Unknown set ${set}. Available: ${Object.keys(SETS).join(', ')}.`);
  const chosen = rows.filter(({ name }) => only.test(name));
  return (values.seeds?.split(',').map(Number) ?? seeds).flatMap((seed) =>
    chosen.flatMap((row) =>
      sides
        .filter(({ name }) => name === 'own' || row.nemesis === undefined)
        .map((side) => ({
          key: [set, row.name, seed, side.name].join('/'),
          set,
          row,
          seed,
          side,
          seconds: Number(values.seconds ?? seconds),
        })),
    ),
  );
}

function conditionsOf({ row, seed, side, seconds }: Task) {
  return { harness: side.version, command: commandOf(row, seed).join(' '), limitSeconds: seconds };
}

function isMeasured(task: Task): boolean {
  const saved = readResults<Saved>(resultsFile)[task.key];
  const { harness, command, limitSeconds } = conditionsOf(task);
  return saved?.harness === harness && saved.command === command && saved.limitSeconds === limitSeconds;
}

async function run(task: Task): Promise<void> {
  const { key, row, side } = task;
  const project = join(folder, 'programs', task.set, side.name);
  try {
    await prepare(row, project, side.root);
  } catch (error) {
    process.exitCode = 1;
    return console.error(`${key} was not built: ${(error as Error).message}`);
  }
  const programs = row.programs === undefined ? [] : [join(project, row.programs)];
  const place = { project, programs, store: join(folder, 'runs', key), harness: join(side.root, 'bin/harness.js') };
  const result = await measure(row, place, task);
  const readsReport = result.verdict === 'invalid' && !result.files && side.name === 'own' && !values['skip-files'];
  const loss = readsReport ? await reportedLoss(place) : {};
  saveResult<Saved>(resultsFile, key, { ...result, ...loss, ...conditionsOf(task) });
  console.error(`${key}: ${result.verdict} after ${result.seconds.toFixed(1)} s and run ${result.runs}`);
}

/** Each side has its own project, because a target in JavaScript imports the harness that runs it. */
async function prepare({ build }: Row, project: string, checkout: string): Promise<void> {
  if (!prepared.has(project)) {
    for (const source of SOURCES) cpSync(join(ROOT, source), project, { recursive: true });
    rmSync(join(project, 'node_modules'), { recursive: true, force: true });
    mkdirSync(join(project, 'node_modules'));
    symlinkSync(checkout, join(project, 'node_modules/consistency-harness'));
  }
  if (build !== undefined && !prepared.has(project + build)) await execa('sh', ['-c', build], { cwd: project });
  prepared.add(project).add(project + (build ?? ''));
}

function printTables(): void {
  const results = readResults<Saved>(resultsFile);
  for (const set of sets) {
    for (const side of sides) {
      const wanted = tasks.filter((task) => task.set === set && task.side === side);
      if (wanted.length === 0) continue;
      const cells = wanted.flatMap(({ key, row, seed }) => (results[key] ? { row, seed, result: results[key] } : []));
      const conditions = new Set(cells.map(({ result }) => `${result.harness}, up to ${result.limitSeconds} s`));
      const title = [`${set}, ${side.name}: ${cells.length} of ${wanted.length} measured`, ...conditions].join('; ');
      console.log(`${title}\n\n${tableOf(cells)}\n`);
    }
  }
}
