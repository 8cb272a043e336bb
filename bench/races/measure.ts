/** Runs or resumes the campaign of one row until a violation or its limit of processor time, and shrinks the failing run. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Bug } from '../../harness/campaign/bugs/bug.ts';
import type { Finding } from '../../harness/campaign/findings.ts';
import type { RunRecord } from '../../harness/campaign/record.ts';
import { type Outcome, outcomeOf, type Run } from '../disks/measure.ts';
import { flagsIn, folderIn, harness, NAME, type Place, recordsIn } from '../field/campaign.ts';
import { measured } from '../measuring/processor-time.ts';

export interface Failure {
  readonly seconds: number;
  /** The number of the run in the journal, which counts from 0. */
  readonly number: number;
  readonly way?: string | undefined;
  readonly headline: string;
  /** The functions of the cause that shrinking has printed. Missing if the run was not shrunk. */
  readonly named?: readonly string[];
}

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

interface Search {
  readonly from: Progress;
  readonly limitSeconds: number;
  readonly isTimeOver: () => boolean;
  readonly save: (progress: Progress) => void;
}

/** Processor time ends a row. This real time only ends one that hangs. */
const HANG_MINUTES = 240;
const HANG_MS = HANG_MINUTES * 60_000;
const INVALID = 1;

export async function search(flags: readonly string[], place: Place, options: Search): Promise<void> {
  const { from, limitSeconds, isTimeOver, save } = options;
  let progress = { ...from, isOpen: true };
  save(progress);
  if (from.runs === 0) rmSync(place.store, { recursive: true, force: true });
  const words =
    from.runs === 0 ? [...flags, '--minutes', String(HANG_MINUTES), '--name', NAME] : ['--resume', folderIn(place)];
  const running = harness(['campaign', ...words, '--jobs', '1', '--most-kept', '0'], place, HANG_MS);
  await measured(running, (used) => {
    const next = advanced(progress, recordsIn(place), { seconds: from.seconds + used, limitSeconds });
    if (next !== progress) save(next);
    progress = next;
    return !progress.isOpen || isTimeOver();
  });
  const wasRunning = running.kill('SIGINT');
  const { exitCode, stderr, stdout } = await running;
  if (!wasRunning && progress.isOpen)
    throw new Error(`the campaign ended early with code ${exitCode}: ${stderr || stdout}`);
}

export type NumberedRun = Run & Pick<RunRecord, 'number' | 'held'>;

/** Returns the same object if nothing has happened. A run that ends after the limit does not count. */
export function advanced(
  before: Progress,
  records: readonly NumberedRun[],
  { seconds, limitSeconds }: { readonly seconds: number; readonly limitSeconds: number },
): Progress {
  if (seconds > limitSeconds) return { ...before, reachedSeconds: limitSeconds, isOpen: false };
  if (records.length <= before.runs) return before;
  const failed = records.slice(before.runs).find(({ outcome }) => outcome === 'invalid');
  const counted = failed ? records.slice(0, records.indexOf(failed) + 1) : records;
  const { verdict, because } = outcomeOf(counted);
  const headline = failed?.cause?.because.split('\n', 1)[0] ?? '';
  return {
    ...before,
    verdict,
    because: verdict === 'unknown' ? because?.split('\n', 1)[0] : undefined,
    seconds,
    runs: counted.length,
    stalled: counted.filter(({ held = [] }) => held.some((item) => /^nemesis stall(?!.*ms=0)/.test(item))).length,
    failures: [...before.failures, ...(failed ? [{ seconds, number: failed.number, way: failed.way, headline }] : [])],
    isOpen: failed === undefined,
  };
}

/** Returns what `harness shrink` prints, and keeps it in the store. An interrupted campaign stores no run, so this repeats it. */
export async function shrunk({ number }: Failure, place: Place): Promise<string> {
  const replay = replayOf(number, place);
  const test = await harness(['test', ...flagsIn(replay), '--no-shrink'], place, HANG_MS);
  if (test.exitCode !== INVALID) throw new Error(`run ${number} did not fail again: ${replay}\n${test.stderr}`);
  const { exitCode, stdout, stderr } = await harness(['shrink', 'latest'], place, HANG_MS, '--no-color');
  writeFileSync(join(place.store, `shrink-${number}.txt`), `${replay}\n\n${stdout}\n`);
  if (exitCode === undefined || exitCode > INVALID)
    throw new Error(`run ${number} was not shrunk: ${stderr || stdout}`);
  return stdout;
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

/** Go prints the method `Type.name` as `(*Type).name`. */
export function namedIn(output: string, functions: readonly string[]): readonly string[] {
  const words = (output.replaceAll(').', '.').match(/[\w.]+/g) ?? []).map((word) => `.${word}.`);
  return functions.filter((name) => words.some((word) => word.includes(`.${name}.`)));
}
