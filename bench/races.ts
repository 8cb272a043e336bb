/**
 * `npm run bench races [-- SET...]`: searches unchanged servers for races between their threads. It saves a row after
 * each run, so the same command goes on where it stopped. bench/README.md has the method and the options.
 */
import { mkdirSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { orRefuse, refuse, requireLimits } from './field/arguments.ts';
import { releaseOf } from './field/bugs.ts';
import { campaignLine, flagsOf, type Place } from './field/campaign.ts';
import { CACHE, install } from './field/install.ts';
import { harnessVersion, readResults, saveResult } from './field/results.ts';
import { ROOT } from './mutants/mutant.ts';
import { builtCheckout } from './mutants/side.ts';
import {
  BEGINNING,
  type Failure,
  type Goal,
  isFinished,
  type Progress,
  passesRepaired,
  search,
  shrink,
} from './races/measure.ts';
import { causeOf, type Row, SETS, SIDES, type Side, subjectOf } from './races/rows.ts';
import { alikeIn, tableOf } from './races/table.ts';

interface Saved extends Progress {
  readonly harness: string;
  readonly definition: string;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    seeds: { type: 'string' },
    seconds: { type: 'string' },
    minutes: { type: 'string', default: 'Infinity' },
    against: { type: 'string' },
    sides: { type: 'string' },
    cache: { type: 'string', default: CACHE },
    shrink: { type: 'boolean', default: false },
    'past-failure': { type: 'boolean', default: false },
    again: { type: 'boolean', default: false },
    install: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
  },
});
requireLimits(values);
const only = orRefuse(() => new RegExp(values.only));
const cache = resolve(values.cache);
const folder = join(cache, 'races');
const resultsFile = join(folder, 'results.json');
const { against } = values;
const other = against === undefined ? ROOT : orRefuse(() => builtCheckout(against));
const versions = { own: await harnessVersion(ROOT), other: await harnessVersion(other) };
const available = SIDES.filter((side) => side !== 'other' || against !== undefined);
const wanted = values.sides?.split(',');
if (wanted?.some((name) => !available.some((side) => side === name))) {
  refuse(`--sides must list own, control, repaired, or other with --against FOLDER, not ${values.sides}.`);
}

const sets = positionals.length === 0 ? Object.keys(SETS) : positionals;
const tasks = sets.flatMap(tasksOf);
type Task = (typeof tasks)[number];
if (tasks.length === 0) refuse(`No row of ${sets.join(', ')} matches these options.`);

// Otherwise a row would pay for the check of the sources, or even for a build.
process.env.HARNESS_IS_BUILT = '1';
mkdirSync(folder, { recursive: true });
const isTimeOver = (): boolean => process.uptime() > 60 * Number(values.minutes);
for (const task of values.table ? [] : tasks) {
  if (isTimeOver()) break;
  await run(task).catch((error: Error) => {
    process.exitCode = 1;
    console.error(`${task.key}: ${error.message}`);
  });
}
if (!values.install) printTable();

/** The sides take turns, so that all have the same load of the machine. */
function tasksOf(set: string) {
  const { rows, seeds, seconds, sides, until } =
    SETS[set] ?? refuse(`Unknown set ${set}. Available: ${Object.keys(SETS).join(', ')}.`);
  const chosen = available.filter((side) => (wanted ?? sides).includes(side));
  const limitSeconds = Number(values.seconds ?? seconds);
  const goalOf = ({ symptom }: Row, side: Side): Goal => ({
    limitSeconds,
    until: side === 'repaired' && until === 'published race' ? 'limit' : until,
    ...(symptom && { symptom }),
  });
  return (values.seeds?.split(',').map(Number) ?? seeds).flatMap((seed) =>
    rows
      .filter(({ name }) => only.test(name))
      .flatMap((row) =>
        chosen
          .filter((side) => side !== 'repaired' || row.repaired)
          .map((side) => ({ ...taskOf(row, side, seed), goal: goalOf(row, side) })),
      ),
  );
}

function taskOf(row: Row, side: Side, seed: number) {
  const subject = subjectOf(row, ROOT);
  const program = side === 'repaired' ? side : 'affected';
  const flags = [...flagsOf(subject, program), '--seed', String(seed)];
  const label = side === 'other' ? `other-${basename(other)}` : side;
  const conditions = {
    harness: side === 'other' ? versions.other : versions.own,
    definition: JSON.stringify([flags.join(' '), releaseOf(subject, program)]),
  };
  const harness = join(
    side === 'other' ? other : ROOT,
    side === 'control' ? 'dist/bench/races/control.js' : 'bin/harness.js',
  );
  return {
    key: [row.name, label, seed].join('/'),
    row,
    side: label,
    seed,
    subject,
    program,
    flags,
    conditions,
    harness,
  } as const;
}

function savedOf({ key, conditions }: Task): Progress {
  const saved = readResults<Saved>(resultsFile)[key];
  return saved?.harness === conditions.harness && saved.definition === conditions.definition ? saved : BEGINNING;
}

function save({ key, conditions }: Task, progress: Progress): void {
  saveResult<Saved>(resultsFile, key, { ...progress, ...conditions });
}

async function run(task: Task): Promise<void> {
  const { key, flags, harness, goal } = task;
  const place = { ...(await install(task.subject, task.program, cache)), harness, store: join(folder, key) };
  if (values.install) return console.log(`# ${key}\n${campaignLine([...flags, '--jobs', '1'], place)}`);
  if (values.again) save(task, BEGINNING);
  await examineFailures(task, place);
  for (let isForced = values['past-failure']; goesOn(task, isForced); isForced = false) {
    const from = savedOf(task);
    console.error(`${key}: searching from ${from.seconds.toFixed(0)} s`);
    await search(flags, place, { from, goal, isTimeOver, save: (progress) => save(task, progress) });
    if (task.side === 'control' && savedOf(task).stalled > 0) {
      save(task, BEGINNING);
      throw new Error('the control had stalls: adapt bench/races/without-stalls.ts to the campaign');
    }
    await examineFailures(task, place);
  }
}

function goesOn(task: Task, isForced: boolean): boolean {
  return !isFinished(savedOf(task), { ...task.goal, ...(isForced && { until: 'limit' }) }) && !isTimeOver();
}

/** The clock of the row stands still meanwhile. */
async function examineFailures(task: Task, place: Place): Promise<void> {
  const amend = (number: number, fields: Partial<Failure>): void => {
    const saved = savedOf(task);
    const failures = saved.failures.map((one) => (one.number === number ? { ...one, ...fields } : one));
    save(task, { ...saved, failures });
  };
  for (const [failure] of alikeIn(savedOf(task).failures)) {
    if (failure === undefined || isTimeOver()) return;
    const { number, hasStopped, hasSymptom } = failure;
    if (hasStopped && hasSymptom && failure.passesRepaired === undefined) {
      console.error(`${task.key}: repeating run ${number} with the repaired version`);
      const repaired = { ...place, ...(await install(task.subject, 'repaired', cache)) };
      amend(number, { passesRepaired: await passesRepaired(failure, place, repaired) });
    }
    if (values.shrink && failure.shrunk === undefined) {
      console.error(`${task.key}: shrinking run ${number} in ${place.store}`);
      amend(number, { shrunk: await shrink(failure, place, causeOf(task.row, ROOT)) });
    }
  }
}

function printTable(): void {
  const results = readResults<Saved>(resultsFile);
  const cells = tasks.flatMap(({ key, row, side, seed, goal, conditions }) => {
    const saved = results[key];
    // The title names the builds, but nothing would show that a result is that of another program or other flags.
    if (saved?.definition !== conditions.definition) return [];
    const result = { ...saved, isOpen: !isFinished(saved, goal) };
    return { name: row.name, side, seed, result, seeksRace: goal.until === 'published race' };
  });
  const builds = new Set(cells.map(({ side, result }) => `${side}: ${result.harness}`));
  console.log(`${[`${cells.length} of ${tasks.length} begun`, ...builds].join('; ')}\n\n${tableOf(cells)}`);
}
