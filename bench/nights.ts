/**
 * `npm run bench nights [-- OPTIONS]`: plants model-written mistakes in copies of two versions, and measures what their
 * campaigns, acceptances and replays say from night to night. `--help` lists the options.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { UserError } from '../harness/core/errors.ts';
import { duration } from '../harness/core/wording.ts';
import { totalProcessorMs } from '../harness/environments/sim/process/thread-time.ts';
import { ROOT } from './mutants/mutant.ts';
import { figuresTable, type Row } from './nights/figures.ts';
import { HALVES, MISTAKES } from './nights/plant.ts';
import { KINDS, type PlannedRow, plannedRows } from './nights/rows.ts';
import { FailedCommand, once, Side, savedIn, versionIn } from './nights/side.ts';

const HELP = `npm run bench nights -- [OPTIONS]

  --results FOLDER  keep the copies and rows here, and skip the rows that it has (default: a new temporary folder);
                    after a change of the code, delete FOLDER/this
  --against VERSION the other version: a commit, or the folder of a checkout (default: 8b5718e9, which is 0.4.0)
  --side SIDE       measure only one version: this or other
  --half HALF       only one half: ${HALVES.join(' or ')}; a pair is held out if one of its mistakes is
  --mistake A,B     only these of bench/nights/mistakes.json, and the pairs in which they are accepted
  --kind A,B        only these kinds of row: ${KINDS.join(', ')}
  --runs N          runs of a night (default: 60)
  --seeds N         nights with other seeds for each mistake (default: 3)
  --minutes N       length of the one night that measures the share of search (default: 2)
  --table           measure nothing, and print the saved rows

It uses one core. The two sides can run at the same time. The mistakes in lockstep need Go.`;

const SIDES = ['this', 'other'];
const [TEXT, SWITCH] = [{ type: 'string' }, { type: 'boolean' }] as const;
const OPTIONS = {
  results: TEXT,
  against: TEXT,
  side: TEXT,
  half: TEXT,
  mistake: TEXT,
  kind: TEXT,
  runs: TEXT,
  seeds: TEXT,
  minutes: TEXT,
  table: SWITCH,
  help: SWITCH,
};
const parse = () => parseArgs({ options: OPTIONS }).values;

type SavedRow = Row & { readonly processorMs: number };
const fileOf = (folder: string, { id }: PlannedRow): string => join(folder, 'rows', `${id}.json`);

try {
  const values = parse();
  if (values.help) console.log(HELP);
  else await main(values);
} catch (error) {
  if (!(error instanceof UserError || (error as NodeJS.ErrnoException).code?.startsWith('ERR_PARSE_ARGS'))) throw error;
  console.error((error as Error).message);
  process.exitCode = 254;
}

async function main(values: ReturnType<typeof parse>): Promise<void> {
  const chosen = (flag: 'side' | 'half' | 'mistake' | 'kind', all: readonly string[]): readonly string[] => {
    const names = values[flag]?.split(',') ?? all;
    if (names.every((name) => all.includes(name))) return names;
    throw new UserError(`--${flag} takes ${all.join(', ')}, got ${values[flag]}`);
  };
  const whole = (flag: 'runs' | 'seeds' | 'minutes', fallback: number): number => {
    if (/^[1-9]\d{0,5}$/.test(values[flag] ?? '1')) return Number(values[flag] ?? fallback);
    throw new UserError(`--${flag} must be a whole number above 0, got ${values[flag]}`);
  };
  const [sides, halves, kinds] = [chosen('side', SIDES), chosen('half', HALVES), chosen('kind', KINDS)];
  const names = chosen(
    'mistake',
    MISTAKES.map(({ name }) => name),
  );
  const size = { runs: whole('runs', 60), seeds: whole('seeds', 3), minutes: whole('minutes', 2) };
  const rows = plannedRows(size).filter(
    ({ half, kind, mistake }) => halves.includes(half) && kinds.includes(kind) && names.includes(mistake.name),
  );
  if (rows.length === 0) throw new UserError('no row has this --half, --mistake and --kind: leave one of them out');
  const results = resolve(values.results ?? mkdtempSync(join(tmpdir(), 'harness-nights-')));
  console.error(`results in ${results}`);
  for (const side of values.table ? [] : sides) {
    const [folder, source] = [join(results, side), side === 'this' ? ROOT : (values.against ?? '8b5718e9')];
    const opened = await Side.open(folder, source);
    const flags = `--runs ${size.runs}${side === 'this' ? '' : ` --against ${source}`}`;
    const earlier = once(join(folder, 'flags.json'), () => flags);
    if (earlier !== flags)
      throw new UserError(`${folder} was measured with ${earlier}: give the same, or other --results`);
    for (const row of rows) measure(row, opened, folder);
  }
  print(rows, results);
}

function measure(row: PlannedRow, side: Side, folder: string): void {
  try {
    once(fileOf(folder, row), (): SavedRow => {
      const startMs = totalProcessorMs();
      const measured = { ...row.measure(side), processorMs: totalProcessorMs() - startMs };
      console.error(`${row.id}: ${JSON.stringify(measured.figures)} after ${duration(measured.processorMs)}`);
      return measured;
    });
  } catch (error) {
    if (!(error instanceof FailedCommand)) throw error;
    console.error(`${row.id} is not measured: ${error.message}`);
    process.exitCode = 1;
  }
}

function print(planned: readonly PlannedRow[], results: string): void {
  const columns = HALVES.flatMap((half) =>
    SIDES.map((side) => {
      const [folder, ofHalf] = [join(results, side), planned.filter((row) => row.half === half)];
      const rows = ofHalf.flatMap((row) => {
        const saved = savedIn<SavedRow>(fileOf(folder, row));
        return saved ? { ...saved, notes: saved.notes.map((note) => `${side}, ${half}, ${row.id}: ${note}`) } : [];
      });
      const usedMs = rows.reduce((sum, { processorMs }) => sum + processorMs, 0);
      const head = [
        half,
        `${side} ${versionIn(folder)?.name ?? ''}`,
        `${rows.length} of ${ofHalf.length} rows`,
        `CPU ${duration(usedMs)}`,
      ];
      return { head: head.join('\n'), rows };
    }),
  );
  console.log([...columns.flatMap(({ rows }) => rows.flatMap(({ notes }) => notes)), figuresTable(columns)].join('\n'));
}
