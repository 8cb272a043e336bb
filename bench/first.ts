/**
 * `npm run bench first [-- PART...]`: measures `harness test --nemesis partition`, with its short runs.
 *
 * - `bugs`: the planted bugs that it finds with three of four seeds, among those that `search` finds with partitions in
 *   four seconds of processor time. `--bug NAME` leaves out the search, and then `--seeds` sets the number of seeds.
 * - `time`: its processor time on the correct Raft, and that of its first run alone, or with `--against FOLDER` that of another built version.
 * - `alarms`: its verdicts on the correct targets, for `--seeds` seeds.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { makeShortRuns } from '../harness/actions/short-runs.ts';
import { FixedDraws } from '../harness/campaign/draws/index.ts';
import { targetNamed } from '../harness/definitions/names.ts';
import { defaultsFor } from '../harness/plan/plan.ts';
import { planOf } from '../harness/plan/plan-of.ts';
import { replayLine } from '../harness/plan/replay-line.ts';
import type { TestResult } from '../harness/runner/result.ts';
import { runTest } from '../harness/runner/run.ts';
import type { Target } from '../targets/target.ts';

const HARNESS = fileURLToPath(new URL('../../bin/harness.js', import.meta.url));
const SEARCH_MS = 4_000;
const nemesis = 'partition';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    target: { type: 'string', default: 'raft,locks,quorum' },
    bug: { type: 'string' },
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string' },
    against: { type: 'string' },
  },
});
const targets = values.target.split(',').map(targetNamed);
const seedsOf = (length: number) => Array.from({ length }, (_, i) => Number(values.seed) + i);
const parts = new Map([
  ['bugs', bugs],
  ['time', time],
  ['alarms', alarms],
]);
for (const name of positionals.length > 0 ? positionals : parts.keys()) {
  const part = parts.get(name);
  if (part === undefined) throw new Error(`unknown part ${name}: choose among ${[...parts.keys()].join(', ')}`);
  await part();
}

async function bugs(): Promise<void> {
  const named = values.bug?.split(',');
  let [all, found] = [0, 0];
  for (const target of targets) {
    for (const { name } of target.bugs) {
      if (!(named?.includes(name) ?? (await isFoundBySearch(target, name)))) continue;
      const results: TestResult[] = [];
      for (const seed of seedsOf(Number((named && values.seeds) ?? 4))) results.push(await test(target, seed, [name]));
      all++;
      if (results.filter(({ valid }) => valid === false).length >= 0.75 * results.length) found++;
      const cells = results.map(({ valid, shortRuns }) => (valid === false ? `${1 + (shortRuns?.runs ?? 0)}` : '-'));
      console.log(
        `${`${target.name} ${name}`.padEnd(44)} found in run ${cells.map((one) => one.padStart(4)).join('')}`,
      );
    }
  }
  console.log(`${found} of ${all} bugs (${Math.round((100 * found) / all)} %) were found with three of four seeds`);
}

/** The runs of the library's `search`, in this thread. */
async function isFoundBySearch(target: Target, bug: string): Promise<boolean> {
  const before = process.cpuUsage();
  for (const plan of new FixedDraws(target, { nemesis, bug: [bug] }).plans(1)) {
    if ((await runTest(plan, { store: null })).valid === false) return true;
    const { user, system } = process.cpuUsage(before);
    if ((user + system) / 1_000 > SEARCH_MS) break;
  }
  return false;
}

/** The runs of the command, without its store and its explanation. */
async function test(target: Target, seed: number, bug: readonly string[]): Promise<TestResult> {
  const given = { nemesis, bug };
  const first = await runTest(planOf({ ...defaultsFor(target), ...given, target, seed }), { store: null });
  if (first.valid === false) return first;
  const { shortRuns, failure = first } = await makeShortRuns(first, { target, given, replayOf: replayLine });
  return { ...failure, shortRuns };
}

async function time(): Promise<void> {
  const store = mkdtempSync(join(tmpdir(), 'bench-first-'));
  const secondsOf = async (harness: string, ...flags: string[]): Promise<number> => {
    const command = [process.execPath, harness, 'test', '--nemesis', nemesis, '--store', store, ...flags];
    const { stderr } = await execa('bash', ['-c', 'TIMEFORMAT="%U %S"; time "$@"', 'bash', ...command]);
    return stderr.split(' ').reduce((sum, part) => sum + Number(part), 0);
  };
  try {
    for (const seed of seedsOf(4).map(String)) {
      const other = values.against && join(values.against, 'bin/harness.js');
      const one = await secondsOf(other ?? HARNESS, '--seed', seed, ...(other ? [] : ['--test-count', '1']));
      const all = await secondsOf(HARNESS, '--seed', seed);
      console.log(
        `seed ${seed}: ${all.toFixed(1)} s, ${other ? 'other version' : 'first run alone'} ${one.toFixed(1)} s: ${(all / one).toFixed(2)} times`,
      );
    }
  } finally {
    rmSync(store, { recursive: true });
  }
}

async function alarms(): Promise<void> {
  for (const target of targets) {
    const counts = { true: 0, false: 0, unknown: 0, short: 0, undecided: 0 };
    for (const seed of seedsOf(Number(values.seeds ?? 200))) {
      const { valid, shortRuns, replay } = await test(target, seed, []);
      counts[`${valid}`]++;
      counts.short += shortRuns?.runs ?? 0;
      counts.undecided += shortRuns?.unknown ?? 0;
      if (valid !== true) console.log(`${valid === false ? 'INVALID' : 'UNKNOWN'}  ${replay}`);
    }
    if (counts.false > 0) process.exitCode = 1;
    console.log(
      `${target.name}: ${counts.true} valid, ${counts.false} invalid, ${counts.unknown} unknown; ` +
        `${counts.short} short runs, of which ${counts.undecided} unknown`,
    );
  }
}
