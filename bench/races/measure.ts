/** Runs or resumes the campaign of one row until a violation or its limit of processor time, and examines failing runs. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Bug } from '../../harness/campaign/bugs/bug.ts';
import type { Finding } from '../../harness/campaign/findings.ts';
import type { RunRecord } from '../../harness/campaign/record.ts';
import type { StallFields } from '../../harness/explain/cause/stalled-threads.ts';
import { type Outcome, outcomeOf, type Run } from '../disks/measure.ts';
import { failuresOf, flagsIn, folderIn, harness, isPublished, NAME, type Place, recordsIn } from '../field/campaign.ts';
import { measured } from '../measuring/processor-time.ts';
import type { Row, Until } from './rows.ts';

export interface Failure {
  readonly seconds: number;
  /** The number of the run in the journal, which counts from 0. */
  readonly number: number;
  readonly way?: string | undefined;
  readonly headline: string;
  /** The checker and the kind of its finding. */
  readonly kind: string;
  /** Missing if the row has no symptom. */
  readonly hasSymptom?: boolean | undefined;
  /** Whether the search has stopped at this run. */
  readonly hasStopped: boolean;
  /** Whether the repaired version passes the same plan. Missing if it was not tried. */
  readonly passesRepaired?: boolean;
  /** Missing if the run was not shrunk. */
  readonly shrunk?: Shrunk;
}

interface Shrunk {
  /** The functions or lines of the cause that the stall of the shrunk run names. */
  readonly named: readonly string[];
  /** Whether shrinking has confirmed the place of that stall. */
  readonly isConfirmed: boolean;
}

export const namesCause = ({ shrunk }: Failure): boolean => shrunk?.isConfirmed === true && shrunk.named.length > 0;
export const isPublishedRace = (failure: Failure): boolean => namesCause(failure) || failure.passesRepaired === true;

export interface Progress extends Pick<Outcome, 'verdict' | 'runs'> {
  /** Until the end of the last run. */
  readonly seconds: number;
  /** The limit that the campaign has reached, or 0. */
  readonly reachedSeconds: number;
  /** The runs in which a stall had an effect. */
  readonly stalled: number;
  readonly failures: readonly Failure[];
  /** Why the verdict is unknown. */
  readonly because?: string | undefined;
  /** Whether it is still on its way to the next violation or to its limit. */
  readonly isOpen: boolean;
}

export const BEGINNING: Progress = {
  verdict: 'unknown',
  runs: 0,
  seconds: 0,
  reachedSeconds: 0,
  stalled: 0,
  failures: [],
  isOpen: true,
};

export interface Goal extends Pick<Row, 'symptom'> {
  readonly limitSeconds: number;
  readonly until: Until;
}

/** Whether it has reached this goal, which may be a longer one than that of its search. */
export function isFinished(
  { seconds, reachedSeconds, isOpen, failures }: Progress,
  { limitSeconds, until }: Goal,
): boolean {
  const isFound = until === 'first violation' ? failures.length > 0 : failures.some(isPublishedRace);
  return Math.max(seconds, reachedSeconds) >= limitSeconds || (!isOpen && until !== 'limit' && isFound);
}

interface Search {
  readonly from: Progress;
  readonly goal: Goal;
  readonly isTimeOver: () => boolean;
  readonly save: (progress: Progress) => void;
}

/** Processor time ends a row. This real time only ends one that hangs. */
const HANG_MINUTES = 240;
const HANG_MS = HANG_MINUTES * 60_000;
const [VALID, INVALID, UNKNOWN] = [0, 1, 2];

export async function search(flags: readonly string[], place: Place, options: Search): Promise<void> {
  const { from, goal, isTimeOver, save } = options;
  let progress = { ...from, isOpen: true };
  save(progress);
  if (from.runs === 0) rmSync(place.store, { recursive: true, force: true });
  const words =
    from.runs === 0 ? [...flags, '--minutes', String(HANG_MINUTES), '--name', NAME] : ['--resume', folderIn(place)];
  const running = harness(['campaign', ...words, '--jobs', '1', '--most-kept', '0'], place, HANG_MS);
  await measured(running, (used) => {
    const next = advanced(progress, recordsIn(place), from.seconds + used, goal);
    if (next !== progress) save(next);
    progress = next;
    return !progress.isOpen || isTimeOver();
  });
  const wasRunning = running.kill('SIGINT');
  const { exitCode, stderr, stdout } = await running;
  if (!wasRunning && progress.isOpen)
    throw new Error(`the campaign ended early with code ${exitCode}: ${stderr || stdout}`);
}

export type NumberedRun = Run & Pick<RunRecord, 'number' | 'held' | 'circumstances'>;

/** Returns the same object if nothing has happened. A run that ends after the limit does not count. */
export function advanced(before: Progress, records: readonly NumberedRun[], seconds: number, goal: Goal): Progress {
  if (seconds > goal.limitSeconds) return { ...before, reachedSeconds: goal.limitSeconds, isOpen: false };
  if (records.length <= before.runs) return before;
  const stop = records.findIndex((run, index) => index >= before.runs && failureIn(run, seconds, goal)?.hasStopped);
  const counted = stop < 0 ? records : records.slice(0, stop + 1);
  const { verdict, because } = outcomeOf(counted);
  const failures = counted.slice(before.runs).flatMap((run) => failureIn(run, seconds, goal) ?? []);
  return {
    ...before,
    verdict,
    because: verdict === 'unknown' ? because?.split('\n', 1)[0] : undefined,
    seconds,
    runs: counted.length,
    stalled: counted.filter(({ held = [] }) => held.some((item) => /^nemesis stall(?!.*ms=0)/.test(item))).length,
    failures: [...before.failures, ...failures],
    isOpen: stop < 0,
  };
}

function failureIn(run: NumberedRun, seconds: number, { symptom, until }: Goal): Failure | undefined {
  const { outcome, number, way, cause } = run;
  if (outcome !== 'invalid') return undefined;
  const hasSymptom = symptom && failuresOf(run).some((one) => isPublished(symptom, one));
  const hasStopped = until === 'first violation' || (until === 'published race' && hasSymptom === true);
  const headline = cause?.because.split('\n', 1)[0] ?? '';
  return { seconds, number, way, headline, kind: `${cause?.checker}: ${cause?.shape}`, hasSymptom, hasStopped };
}

/** An interrupted campaign stores no run, so this repeats it. Returns its flags. */
async function repeated(number: number, place: Place): Promise<readonly string[]> {
  const replay = replayOf(number, place);
  const flags = [...flagsIn(replay), '--no-shrink'];
  const { exitCode, stderr } = await harness(['test', ...flags], place, HANG_MS);
  if (exitCode !== INVALID) throw new Error(`run ${number} did not fail again: ${replay}\n${stderr}`);
  return flags;
}

export async function passesRepaired({ number }: Failure, place: Place, repaired: Place): Promise<boolean> {
  const { exitCode, stdout, stderr } = await harness(['test', ...(await repeated(number, place))], repaired, HANG_MS);
  if (exitCode === undefined || exitCode > UNKNOWN)
    throw new Error(`the repaired version did not make run ${number}: ${stderr || stdout}`);
  return exitCode === VALID;
}

/** Keeps what `harness shrink` prints in the store. */
export async function shrink({ number }: Failure, place: Place, cause: readonly string[]): Promise<Shrunk> {
  await repeated(number, place);
  const { exitCode, stdout, stderr } = await harness(['shrink', 'latest'], place, HANG_MS);
  if (exitCode === undefined || exitCode > INVALID)
    throw new Error(`run ${number} was not shrunk: ${stderr || stdout}`);
  writeFileSync(join(place.store, `shrink-${number}.txt`), `${replayOf(number, place)}\n\n${stdout}\n`);
  const { stalledThread, lastStall } = JSON.parse(stdout) as StallFields;
  return { named: namedIn(stalledThread ?? lastStall ?? '', cause), isConfirmed: stalledThread !== undefined };
}

function replayOf(number: number, place: Place): string {
  const summary = readFileSync(join(folderIn(place), 'summary.json'), 'utf8');
  const { findings, bugs } = JSON.parse(summary) as {
    readonly findings: readonly Finding[];
    readonly bugs: readonly Bug[];
  };
  const found =
    findings.find(({ failing }) => failing.best.number === number) ??
    bugs.flatMap(({ otherRuns }) => otherRuns).find((run) => run.number === number);
  if (!found?.replay) throw new Error(`the campaign has printed no command for run ${number}`);
  return found.replay;
}

/**
 * Only the frames count, because the quoted line may call a function in which the thread is not. Go prints the method
 * `Type.name` as `(*Type).name`, or as `(*Type[...]).name`.
 */
export function namedIn(stall: string, cause: readonly string[]): readonly string[] {
  const plain = stall
    .replace(/ (?:Line \d+ is `|It was overtaken by ).*/s, '')
    .replaceAll(/\[[^\]]*\]/g, '')
    .replaceAll(').', '.');
  const words = (plain.match(/[\w.]+(?::\d+)?/g) ?? []).map((word) => `.${word}.`);
  return cause.filter((name) => words.some((word) => word.includes(`.${name}.`)));
}
