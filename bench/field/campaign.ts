/**
 * Runs the default campaign on one side of a bug with the command line, as a user does. It reads the campaign's journal
 * meanwhile, and interrupts the campaign at its first finding of the published kind.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import type { Finding } from '../../harness/campaign/findings.ts';
import type { RunRecord } from '../../harness/campaign/record.ts';
import { shellWord } from '../../harness/core/wording.ts';
import type { Failure } from '../../harness/plan/reproduction/reproduction.ts';
import { type Bug, releaseOf, type Side, type Subject } from './bugs.ts';
import type { Installed } from './install.ts';
import { keepLogs, loggedFailovers, logsOf } from './leader-logs.ts';

export interface Search {
  /** Until the end of the run with the published finding, or else of the last run. */
  readonly seconds: number;
  readonly runs: number;
  /** The runs that had a verdict. */
  readonly judged: number;
  /** Those that the trials of these runs have checked. */
  readonly failovers?: number;
  /** Those in the system's own logs, for each cluster that was started, with or without trials. */
  readonly loggedFailovers?: readonly number[];
  /** The first one of the published kind, or else the first one. */
  readonly finding?: Seen;
  /** A finding of another kind that came before it. */
  readonly earlier?: Seen;
  /** The headline of each distinct race that the row accepts. */
  readonly accepted?: readonly string[];
  /** Why the campaign failed, or why none of its runs had a verdict. */
  readonly problem?: string;
}

export interface Seen extends Omit<Failure, 'because'> {
  /** Whether it is of the published kind. */
  readonly published: boolean;
  readonly headline?: string;
}

export type Explained = 'yes' | 'no' | 'timed out' | 'failed' | 'not measured';

export interface Place extends Installed {
  readonly store: string;
  /** The program of another build. */
  readonly harness?: string;
}

export type Kinds = Pick<Bug, 'findings' | 'quote' | 'accepted' | 'leaderLog'>;

interface SearchOptions {
  readonly bug: Kinds;
  readonly seed: number;
  readonly minutes: number;
  /** Ends the campaign early, when it has reached both. */
  readonly enough?: Pick<Search, 'seconds' | 'runs'>;
}

const HARNESS = fileURLToPath(new URL('../../../bin/harness.js', import.meta.url));
export const NAME = 'field';
const POLL_MS = 200;
/** A campaign ends its last run after its limit, and an explanation repeats runs. This ends those that hang. */
const GRACE_MS = 5 * 60_000;
const LAST_VERDICT_CODE = 2;

export function flagsOf(bug: Subject, side: Side): string[] {
  return [
    ...['--target', bug.target, '--env', bug.env],
    ...(bug.nodes === undefined ? [] : ['--nodes', String(bug.nodes)]),
    ...(bug.workload === undefined ? [] : ['--workload', bug.workload]),
    ...Object.entries(releaseOf(bug, side).settings).flatMap(([name, value]) => ['--setting', `${name}=${value}`]),
  ];
}

/** The campaign as a command of the shell. */
export function campaignLine(flags: readonly string[], { project, programs, harness = HARNESS }: Place): string {
  const path = programs.length === 0 ? '' : `PATH=${shellWord(programs.join(delimiter))}${delimiter}$PATH `;
  return `cd ${shellWord(project)} && ${path}node ${shellWord(harness)} campaign ${flags.map(shellWord).join(' ')}`;
}

export async function search(flags: string[], place: Place, options: SearchOptions): Promise<Search> {
  for (const folder of [place.store, logsOf(place.store)]) rmSync(folder, { recursive: true, force: true });
  const found = await watchCampaign(flags, place, options);
  const { leaderLog } = options.bug;
  return leaderLog === undefined ? found : { ...found, loggedFailovers: loggedFailovers(place.store, leaderLog) };
}

async function watchCampaign(
  flags: string[],
  place: Place,
  { bug, seed, minutes, enough }: SearchOptions,
): Promise<Search> {
  const limits = ['--seed', String(seed), '--minutes', String(minutes), '--name', NAME, '--most-kept', '0'];
  const campaign = harness(['campaign', ...flags, ...limits], place, minutes * 60_000 + GRACE_MS);
  const ended = campaign.then(() => true);
  while (!(await Promise.race([ended, sleep(POLL_MS, false)]))) {
    if (bug.leaderLog !== undefined) keepLogs(place.store);
    const { finding, seconds, runs, judged } = searchOf(recordsIn(place), bug);
    const isEnough = enough !== undefined && judged > 0 && seconds >= enough.seconds && runs >= enough.runs;
    if (!finding?.published && !isEnough) continue;
    campaign.kill('SIGINT');
    await ended;
    return searchOf(recordsIn(place), bug);
  }
  const { exitCode, stderr, timedOut } = await campaign;
  const found = searchOf(recordsIn(place), bug);
  if (timedOut) return { ...found, problem: 'the campaign did not end' };
  if (exitCode !== undefined && exitCode <= LAST_VERDICT_CODE) return found;
  return { ...found, problem: `exit code ${exitCode}: ${stderr.trim().split('\n', 1)[0] || found.problem || ''}` };
}

const contains = ({ because }: Failure, quote: readonly string[]): boolean =>
  quote.every((text) => because.includes(text));

export const isPublished = ({ findings, quote = [] }: Kinds, cause: Failure): boolean =>
  findings.some((kind) => [cause.checker, cause.shape, cause.standstill].includes(kind)) && contains(cause, quote);

const isAccepted = (bug: Kinds, cause: Failure): boolean =>
  cause.race !== undefined &&
  !isPublished(bug, cause) &&
  (bug.accepted ?? []).some(({ quote }) => contains(cause, quote));

const headlineOf = ({ because }: Failure): string => because.split('\n', 1)[0] ?? '';

function seen(cause: Failure, bug: Kinds): Seen {
  const { checker, shape, race } = cause;
  return { checker, shape, ...(race && { race }), published: isPublished(bug, cause), headline: headlineOf(cause) };
}

type Run = Pick<RunRecord, 'outcome' | 'cause' | 'atMs' | 'trials'> & {
  readonly circumstances?: { readonly others?: readonly Failure[] };
};

/** One run lists each of its races. Without a race, the other failures mostly follow from the first one. */
export function failuresOf({ outcome, cause, circumstances }: Omit<Run, 'atMs'>): Failure[] {
  if (outcome !== 'invalid' || cause === null) return [];
  const all = [cause, ...(circumstances?.others ?? [])];
  return all.some(({ race }) => race !== undefined) ? all : [cause];
}

export function searchOf(records: readonly Run[], bug: Kinds): Search {
  const first = records.findIndex((run) => failuresOf(run).some((one) => isPublished(bug, one)));
  const counted = first < 0 ? records : records.slice(0, first + 1);
  const failures = counted.flatMap(failuresOf);
  const earliest = failures.find((one) => !isAccepted(bug, one));
  const finding = failures.find((one) => isPublished(bug, one)) ?? earliest;
  const accepted = new Map(failures.filter((one) => isAccepted(bug, one)).map((one) => [one.race, headlineOf(one)]));
  const judged = counted.filter(({ outcome }) => outcome === 'valid' || outcome === 'invalid').length;
  const last = counted.at(-1);
  const trials = counted.flatMap((run) => run.trials ?? []);
  return {
    seconds: (last?.atMs ?? 0) / 1_000,
    runs: counted.length,
    judged,
    ...(trials.length > 0 && { failovers: trials.reduce((sum, { failovers }) => sum + failovers, 0) }),
    ...(finding && { finding: seen(finding, bug) }),
    ...(earliest && earliest !== finding && { earlier: seen(earliest, bug) }),
    ...(accepted.size > 0 && { accepted: [...accepted.values()] }),
    ...(judged === 0 && { problem: last?.cause?.because.split('\n', 1)[0] ?? 'no run had a verdict' }),
  };
}

/**
 * Whether the campaign tells the steps that led to a finding. An interrupted campaign neither shrinks nor explains, but
 * merging it does both, as the end of a campaign does.
 */
export async function explain({ checker, shape, race }: Seen, place: Place): Promise<Explained> {
  const { stdout, timedOut } = await harness(['campaign', 'merge', folderIn(place)], place, GRACE_MS);
  if (timedOut) return 'timed out';
  const { findings = [] } = JSON.parse(stdout || '{}') as { readonly findings?: readonly Finding[] };
  const finding = findings.find(
    ({ failing }) => failing.checker === checker && failing.shape === shape && failing.race === race,
  );
  if (finding === undefined) return 'failed';
  return finding.cause === undefined ? 'no' : 'yes';
}

/** The flags of `harness test` for a run of an earlier search that shows the published bug. */
export function failingFlags(bug: Kinds, store: string): readonly string[] | undefined {
  const path = join(folderIn({ store }), 'summary.json');
  if (!existsSync(path)) return undefined;
  const { findings } = JSON.parse(readFileSync(path, 'utf8')) as { readonly findings: readonly Finding[] };
  const found = findings.find(({ failing }) => failing.outcome === 'invalid' && isPublished(bug, failing));
  return found?.replay ? flagsIn(found.replay) : undefined;
}

/** The flags of a printed `harness test`, of which none has a space. */
export const flagsIn = (replay: string): string[] =>
  replay
    .replace(/^.*?harness test /, '')
    .split(' ')
    .map((word) => word.replace(/^'(.*)'$/, '$1'));

export function harness(words: string[], { project, programs, store, harness = HARNESS }: Place, timeout: number) {
  return execa(process.execPath, [harness, ...words, '--store', store, '--no-config', '--json'], {
    cwd: project,
    env: { PATH: [...programs, process.env.PATH].join(delimiter), DO_NOT_TRACK: '1' },
    reject: false,
    timeout,
    // The harness needs time to stop its servers.
    forceKillAfterDelay: GRACE_MS,
  });
}

export const folderIn = ({ store }: Pick<Place, 'store'>): string => join(store, 'campaigns', NAME);

/** The first line is the campaign, and the last one is empty or not yet complete. */
export function recordsIn(place: Place): RunRecord[] {
  const path = join(folderIn(place), 'journal.jsonl');
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(1, -1) : [];
  return lines.map((line) => JSON.parse(line) as RunRecord);
}
