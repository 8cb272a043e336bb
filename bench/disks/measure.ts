/** Runs one row with the command line, as a user does, until its first violation or its limit of processor time. */
import { rmSync } from 'node:fs';
import { z } from 'zod';
import type { RunRecord } from '../../harness/campaign/record.ts';
import type { TestResult } from '../../harness/runner/result.ts';
import { trialsAndWarningsIn } from '../../harness/runner/trials/trial-counts.ts';
import { failingFlags, harness, NAME, type Place, recordsIn } from '../field/campaign.ts';
import { measured } from '../measuring/processor-time.ts';
import type { Row } from './rows.ts';

export interface Outcome {
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** Up to and including the run with the violation. */
  readonly runs: number;
  readonly operations: number;
  readonly points: { readonly seen: number; readonly tried: number; readonly crashes: number };
  /** How the run with the violation was drawn. */
  readonly way?: string;
  /** The violation, or why the verdict is unknown. */
  readonly because?: string;
}

interface Loss {
  /** The report's sentence about the lost write. */
  readonly loss?: string;
  /** The files in it. Missing if the report was not read. */
  readonly files?: readonly string[];
}

export interface Measurement extends Outcome, Loss {
  readonly seconds: number;
}

interface Limits {
  readonly seed: number;
  readonly seconds: number;
}

/** Processor time ends a row. This real time only ends one that hangs. */
const HANG_MINUTES = 30;

export function commandOf({ target, env = 'sim', settings, flags, nemesis }: Row, seed: number): string[] {
  return [
    ...(nemesis === undefined ? ['campaign'] : ['test', '--no-shrink', '--nemesis', nemesis]),
    ...['--target', target, '--env', env, '--seed', String(seed), '--jobs', '1'],
    ...Object.entries(settings).flatMap(([name, value]) => ['--setting', `${name}=${value}`]),
    ...(flags?.split(' ') ?? []),
  ];
}

export function measure(row: Row, place: Place, limits: Limits): Promise<Measurement> {
  rmSync(place.store, { recursive: true, force: true });
  return (row.nemesis === undefined ? campaign : test)(commandOf(row, limits.seed), place, limits.seconds);
}

async function campaign(words: string[], place: Place, limit: number): Promise<Measurement> {
  const running = harness(
    [...words, '--minutes', String(HANG_MINUTES), '--name', NAME, '--most-kept', '0'],
    place,
    HANG_MINUTES * 60_000,
  );
  let records: readonly Run[] = [];
  const seconds = await measured(running, (used) => {
    if (used <= limit) records = recordsIn(place);
    return used > limit || records.some(isViolation);
  });
  const wasRunning = running.kill('SIGINT');
  const { exitCode, stderr } = await running;
  const outcome = { ...outcomeOf(wasRunning ? records : recordsIn(place)), seconds };
  if (wasRunning || outcome.verdict === 'invalid') return outcome;
  return {
    ...outcome,
    verdict: 'unknown',
    because: `it ended early with code ${exitCode}: ${stderr.trim() || outcome.because}`,
  };
}

async function test(words: string[], place: Place, limit: number): Promise<Measurement> {
  const running = harness(words, place, HANG_MINUTES * 60_000);
  const seconds = await measured(running, (used) => used > limit);
  const wasRunning = running.kill('SIGINT');
  const { stdout, stderr } = await running;
  const { valid, operations = 0, tested, checkers } = JSON.parse(stdout || '{}') as Partial<TestResult>;
  if (wasRunning || checkers === undefined) {
    return { ...outcomeOf([]), seconds, because: wasRunning ? 'it reached the limit' : stderr.trim() };
  }
  const [because] = Object.values(checkers).flatMap((one) =>
    one.valid !== true && one.valid === valid ? one.because : [],
  );
  return {
    verdict: valid === true ? 'valid' : valid === false ? 'invalid' : 'unknown',
    seconds,
    runs: 1,
    operations,
    points: pointsOf(tested?.crashPoints),
    ...(valid === false && lossIn(checkers)),
    ...(because && { because }),
  };
}

/** An interrupted campaign stores no run, so this runs the command that it prints for its violation. */
export async function reportedLoss(place: Place): Promise<Loss> {
  const checker = recordsIn(place).find(isViolation)?.cause?.checker;
  const flags = checker && failingFlags({ findings: [checker] }, place.store);
  if (!flags) return { files: [], loss: 'The campaign has printed no command for its violation.' };
  const { stdout, stderr } = await harness(['test', ...flags, '--no-shrink'], place, HANG_MINUTES * 60_000);
  const { valid, checkers = {} } = JSON.parse(stdout || '{}') as Partial<TestResult>;
  return valid === false ? lossIn(checkers) : { files: [], loss: `The run did not fail again. ${stderr}`.trim() };
}

const verdictWithLoss = z.object({
  finding: z.object({
    diskLoss: z.object({
      sentences: z.array(z.string()),
      files: z.array(z.object({ lost: z.array(z.object({ file: z.string(), to: z.string().optional() })) })),
    }),
  }),
});

/** A file counts only if the sentence names it, because the JSON also lists harmless losses. */
export function lossIn(checkers: { readonly [name: string]: unknown }): Loss {
  const [first] = Object.values(checkers).flatMap((one) => verdictWithLoss.safeParse(one).data?.finding.diskLoss ?? []);
  if (first === undefined) return { files: [] };
  const [loss = ''] = first.sentences;
  const words = loss.split(/[,;:.]?(?: |$)/);
  const names = first.files.flatMap(({ lost }) => lost.flatMap(({ file, to = file }) => [file, to]));
  return { loss, files: [...new Set(names)].filter((name) => words.includes(name)) };
}

export type Run = Pick<RunRecord, 'outcome' | 'cause' | 'operations' | 'way' | 'crashPoints'>;

const isViolation = ({ outcome }: Run): boolean => outcome === 'invalid';

export function outcomeOf(records: readonly Run[]): Outcome {
  const failed = records.find(isViolation);
  const counted = failed ? records.slice(0, records.indexOf(failed) + 1) : records;
  const deciding = failed ?? counted.find(({ outcome }) => outcome === 'unknown' || outcome === 'crashed');
  const hasPassed = deciding === undefined && counted.some(({ outcome }) => outcome === 'valid');
  return {
    verdict: failed ? 'invalid' : hasPassed ? 'valid' : 'unknown',
    runs: counted.length,
    operations: counted.reduce((sum, { operations }) => sum + operations, 0),
    points: pointsOf(trialsAndWarningsIn(counted).crashPoints),
    ...(failed?.way && { way: failed.way }),
    ...(!hasPassed && { because: deciding?.cause?.because ?? 'no run had a verdict' }),
  };
}

function pointsOf(crashPoints: Run['crashPoints'] = {}): Outcome['points'] {
  const crashes = Object.values(crashPoints);
  return {
    seen: crashes.length,
    tried: crashes.filter((times) => times > 0).length,
    crashes: crashes.reduce((sum, times) => sum + times, 0),
  };
}
