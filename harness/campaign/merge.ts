/**
 * Merges the shards of a campaign. A shard is a set of runs, and the merged campaign is the union of these sets.
 * Therefore the order of the shards does not matter, and they may be merged in several steps. This module also finds
 * and reads the folders of shards, and writes the folder of the merged campaign.
 */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { codeOf, readJsonIfExists, withStoreError, writeFileAtomically } from '../../histories/runs/json-file.ts';
import { locateRun } from '../../histories/runs/moved-run.ts';
import { copyRun, planFile } from '../../histories/store.ts';
import { UserError } from '../core/errors.ts';
import { count } from '../core/wording.ts';
import { type Campaign, type RunNumber, realCount, simulatedNumbers } from './campaign.ts';
import { hasSimulatedRuns } from './entry.ts';
import { distinctReplays, type FailedReplay, readFailedReplays, writeFailedReplays } from './failed-replays.ts';
import { DamagedJournal, JOURNAL, readJournal, SUMMARY } from './journal.ts';
import type { Outcome, RunRecord } from './record.ts';
import { codeDifference } from './tested-code.ts';

export interface ShardResult {
  readonly campaign: Campaign;
  readonly records: readonly RunRecord[];
  /** Whether the shard ran to its end, without an interruption or a kill. */
  readonly hasEnded: boolean;
  /** What environments did not support on the machine of the shard. */
  readonly refusals: readonly Refusal[];
  /** Failing runs that the shard has stored. */
  readonly kept: readonly KeptRun[];
  readonly failedReplays: readonly FailedReplay[];
  /** The campaign folders from which the shard was read. There are several if copies of it were given. */
  readonly folders: readonly string[];
}

type Refusal = readonly [env: string, because: string];

interface KeptRun extends RunNumber {
  /** The path on the machine of the shard. */
  readonly run: string;
  readonly shrunk: string | null;
  readonly regression: string | null;
}

export interface MergedCampaign {
  /** The whole campaign, as shard 1 of 1. */
  readonly campaign: Campaign;
  readonly records: readonly RunRecord[];
  readonly refusals: readonly Refusal[];
  /** The shards that were given, by their number. */
  readonly shards: readonly ShardResult[];
  /** One sentence for each shard that is missing or unfinished. */
  readonly missing: readonly string[];
}

export function mergeShards(given: readonly ShardResult[]): MergedCampaign {
  const [first, ...others] = given;
  if (first === undefined) throw new RangeError('there are no shards to merge');
  for (const other of others) refuseOtherCampaign(first, other);
  const byIndex = new Map<number, ShardResult>();
  for (const shard of given) {
    const existing = byIndex.get(shard.campaign.shard.index);
    byIndex.set(shard.campaign.shard.index, existing === undefined ? normalized(shard) : union(existing, shard));
  }
  const shards = [...byIndex.values()].sort((a, b) => a.campaign.shard.index - b.campaign.shard.index);
  const name = smallest(shards.map(({ campaign }) => campaign.name));
  const { of } = first.campaign.shard;
  return {
    campaign: { ...first.campaign, name, shard: { index: 1, of: 1 } },
    records: byTime(shards.flatMap(({ records }) => records)),
    refusals: distinct(shards.flatMap(({ refusals }) => refusals)),
    shards,
    missing: Array.from({ length: of }, (_, i) => missingPart(byIndex.get(i + 1), `shard ${i + 1} of ${of}`)).flat(),
  };
}

/** One sentence if any two of these have tested different code. No version of it has had all runs then. */
export function mixedCode(shards: readonly ShardResult[]): readonly string[] {
  const sentences = shards.flatMap(({ campaign: one }) =>
    shards.flatMap(({ campaign: other }) => {
      const difference = codeDifference(one, other);
      return difference
        ? `shards ${one.shard.index} and ${other.shard.index} tested different code: ${difference}; run all shards on one commit, without local changes, and with the same variables`
        : [];
    }),
  );
  return sentences.slice(0, 1);
}

/**
 * The properties that must be equal in all shards, and the advice if they are not. Names may differ, because the
 * default name is the time.
 */
const COMMON: readonly (readonly [what: string, of: (campaign: Campaign) => unknown, advice: string])[] = [
  ['seed', ({ seed }) => seed, 'give all shards the same --seed'],
  ['number of shards', ({ shard }) => shard.of, 'name the folders of one campaign'],
  ['number of runs', ({ runs }) => runs ?? 'no end', 'give all shards the same --runs'],
  ['number of minutes', ({ minutes }) => minutes ?? 'no end', 'give all shards the same --minutes'],
];

function refuseOtherCampaign(one: ShardResult, other: ShardResult): void {
  const folders = `${one.folders[0]} and ${other.folders[0]} are not from the same campaign`;
  for (const [what, of, advice] of COMMON) {
    const [a, b] = [of(one.campaign), of(other.campaign)];
    if (a !== b) throw new UserError(`${folders}: their ${what} differs (${a} and ${b}); ${advice}`);
  }
  if (isDeepStrictEqual(one.campaign.entries, other.campaign.entries)) return;
  throw new UserError(
    `${folders}: they draw from different targets or options; run all shards with the same flags or plan, and the same version of harness`,
  );
}

/** Merges two folders of the same shard: a copy, or a second attempt after the first machine was lost. */
function union(one: ShardResult, other: ShardResult): ShardResult {
  const difference = codeDifference(one.campaign, other.campaign);
  if (difference !== undefined)
    throw new UserError(
      `${one.folders[0]} and ${other.folders[0]} are the same shard, but tested different code: ${difference}; leave one out`,
    );
  return normalized({
    campaign: one.campaign.name <= other.campaign.name ? one.campaign : other.campaign,
    records: [...one.records, ...other.records],
    hasEnded: one.hasEnded || other.hasEnded,
    refusals: [...one.refusals, ...other.refusals],
    kept: [...one.kept, ...other.kept],
    failedReplays: [...one.failedReplays, ...other.failedReplays],
    folders: [...one.folders, ...other.folders],
  });
}

/** Removes duplicates and sorts, so that equal sets become equal lists. */
function normalized(shard: ShardResult): ShardResult {
  const records = new Map<string, RunRecord>();
  for (const record of shard.records) {
    const key = `${record.lane}/${record.number}`;
    const existing = records.get(key);
    records.set(key, existing === undefined ? record : moreSevere(existing, record));
  }
  return {
    ...shard,
    records: byTime([...records.values()]),
    refusals: distinct(shard.refusals),
    kept: distinct(shard.kept),
    failedReplays: distinct(shard.failedReplays),
    folders: distinct(shard.folders),
  };
}

const SEVERITY: { readonly [outcome in Outcome]: number } = {
  valid: 0,
  idle: 1,
  unknown: 2,
  crashed: 3,
  invalid: 4,
};

/** Chooses between two records of one run. In real time they may differ, and a violation that was seen once counts. */
function moreSevere(one: RunRecord, other: RunRecord): RunRecord {
  const difference = SEVERITY[one.outcome] - SEVERITY[other.outcome];
  if (difference !== 0) return difference > 0 ? one : other;
  return JSON.stringify(one) <= JSON.stringify(other) ? one : other;
}

/** Sorts records by time, so that the last one has the duration of the campaign, as in a journal. */
const byTime = (records: readonly RunRecord[]): readonly RunRecord[] =>
  [...records].sort((a, b) => a.atMs - b.atMs || a.lane.localeCompare(b.lane, 'en') || a.number - b.number);

function distinct<T>(values: readonly T[]): readonly T[] {
  const byText = new Map(values.map((value) => [JSON.stringify(value), value]));
  return [...byText].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, value]) => value);
}

const smallest = (names: readonly string[]): string => names.reduce((least, name) => (name < least ? name : least));

const MS_PER_MINUTE = 60_000;

function missingPart(shard: ShardResult | undefined, name: string): readonly string[] {
  if (shard === undefined) return [`${name} was not given`];
  const { campaign, records, hasEnded } = shard;
  const done = (lane: RunRecord['lane']): number => records.filter((record) => record.lane === lane).length;
  const real = realCount(campaign);
  const { minutes, runs } = campaign;
  const elapsedMs = records.at(-1)?.atMs ?? 0;
  const isTimeOver = minutes !== null && (hasEnded || elapsedMs >= minutes * MS_PER_MINUTE);
  // Runs in real time continue after the time limit until one of them is done.
  if (done('real') < (isTimeOver ? Math.min(1, real) : real)) {
    if (Number.isFinite(real)) {
      return [`${name} is not finished: it did ${done('real')} of ${count(real, 'runs')} in real time`];
    }
    const time = `${(elapsedMs / MS_PER_MINUTE).toFixed(1)} of ${minutes} minutes`;
    return [`${name} is not finished: it did ${count(done('real'), 'runs')} in real time, in ${time}`];
  }
  if (isTimeOver) return [];
  const hasNoEnd = runs === null && hasSimulatedRuns(campaign.entries);
  const simulated = hasNoEnd ? Number.POSITIVE_INFINITY : [...simulatedNumbers(campaign)].length;
  if (done('simulated') >= simulated) return [];
  const all = runs === null ? `${minutes} minutes` : count(simulated, 'runs');
  const part = runs === null ? (elapsedMs / MS_PER_MINUTE).toFixed(1) : done('simulated');
  return [`${name} is not finished: it did ${part} of ${all}`];
}

const SHARDS = 'shards';

type Warn = (text: string) => void;

/**
 * Finds the campaign folders in these directories. A directory may be a campaign itself, a store, a merged campaign, or
 * the artifacts of a CI job.
 */
export function shardFolders(directories: readonly string[], warn: Warn): readonly string[] {
  const folders = directories.flatMap((directory) => {
    const path = resolve(directory);
    const found = withStoreError('read', directory, () => statSync(path, { throwIfNoEntry: false }));
    if (found === undefined) throw new UserError(`${directory}: there is no such directory`);
    const below = campaignsIn(path, warn);
    if (below.length > 0) return below;
    throw new UserError(`${directory} is not a campaign and contains none: no folder in it has a ${JOURNAL}`);
  });
  return [...new Set(folders)];
}

interface ReadShards {
  readonly shards: readonly ShardResult[];
  /** One message for each journal that cannot be read, with file and line. */
  readonly damaged: readonly string[];
}

export function readShards(folders: readonly string[], warn: Warn): ReadShards {
  const shards: ShardResult[] = [];
  const damaged: string[] = [];
  for (const folder of folders) {
    try {
      shards.push(readShard(folder, warn));
    } catch (error) {
      if (!(error instanceof DamagedJournal)) throw error;
      damaged.push(error.message);
    }
  }
  return { shards, damaged };
}

/** Does not follow links, and does not search the folders of runs. */
function campaignsIn(directory: string, warn: Warn): readonly string[] {
  if (existsSync(join(directory, JOURNAL))) return [directory];
  if (existsSync(join(directory, planFile))) return [];
  return directoriesIn(directory, warn).flatMap((path) => campaignsIn(path, warn));
}

function directoriesIn(directory: string, warn: Warn): readonly string[] {
  try {
    const entries = readdirSync(directory, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(directory, name));
  } catch (cause) {
    // For example lost+found at the top of a volume. If a shard is in there, it is reported as missing.
    if (codeOf(cause) !== 'EACCES') throw cause;
    warn(`${directory} cannot be read and was not searched for shards`);
    return [];
  }
}

/** The part of a campaign's summary that a merge needs. A killed campaign has no summary. */
const summarySchema = z.object({
  interrupted: z.boolean(),
  totals: z.object({ runs: z.number() }),
  refusals: z.array(z.tuple([z.string(), z.string()])),
  findings: z.array(
    z.object({
      failing: z.object({ best: z.object({ lane: z.enum(['simulated', 'real']), number: z.number() }) }),
      run: z.string().nullable(),
      shrunk: z.string().nullable(),
      regression: z.string().nullable(),
    }),
  ),
});
type Summary = z.infer<typeof summarySchema>;
const NO_SUMMARY: Summary = { interrupted: true, totals: { runs: 0 }, refusals: [], findings: [] };

function readShard(folder: string, warn: Warn): ShardResult {
  const { campaign, records } = readJournal(folder);
  const { interrupted, totals, refusals, findings } = readSummary(join(folder, SUMMARY), warn);
  return {
    campaign,
    records,
    hasEnded: !interrupted && records.length >= totals.runs,
    refusals,
    kept: findings.flatMap(({ failing, run, ...rest }): KeptRun[] => {
      const { lane, number } = failing.best;
      return run === null ? [] : [{ lane, number, run, ...rest }];
    }),
    failedReplays: readFailedReplays(folder),
    folders: [folder],
  };
}

/**
 * Reads the summary of a shard. It is optional, because the runs are in the journal; without it, failures are stored
 * and shrunk again.
 */
function readSummary(path: string, warn: Warn): Summary {
  try {
    const read = readJsonIfExists(path);
    if (read === undefined) return NO_SUMMARY;
    const parsed = summarySchema.safeParse(read);
    if (parsed.success) return parsed.data;
    warn(`${path} is not the summary of a campaign and was ignored`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`${error.message}; it was ignored`);
  }
  return NO_SUMMARY;
}

/**
 * Writes a copy of each shard into the folder of the merged campaign, so that it can be merged again with other shards.
 * Replaces the result of an earlier merge.
 */
export function writeShards(directory: string, { shards }: MergedCampaign): void {
  if (existsSync(join(directory, JOURNAL))) {
    throw new UserError(`${directory} is a campaign of its own and is not overwritten: choose another --store`);
  }
  const [temporary, target] = [join(directory, `.${SHARDS}`), join(directory, SHARDS)];
  withStoreError('write', target, () => {
    rmSync(temporary, { recursive: true, force: true });
    for (const shard of shards) {
      const folder = join(temporary, folderOf(shard));
      mkdirSync(folder, { recursive: true });
      writeFileAtomically(join(folder, JOURNAL), journalText(shard));
      writeFailedReplays(folder, shard.failedReplays);
      writeFileAtomically(join(folder, SUMMARY), `${JSON.stringify(summaryOf(shard), null, 2)}\n`);
    }
    rmSync(target, { recursive: true, force: true });
    renameSync(temporary, target);
  });
}

const folderOf = ({ campaign: { shard } }: ShardResult): string => `${shard.index}of${shard.of}`;

/** A merge adds its own failed replays to the copy of its first shard, where the next merge finds them. */
export const firstShardIn = (directory: string, { shards }: MergedCampaign): string =>
  join(directory, SHARDS, ...shards.slice(0, 1).map(folderOf));

/** Removes the copies that a merged campaign keeps of its shards. */
export const withoutMergedCopies = (folders: readonly string[]): readonly string[] =>
  folders.filter((folder) => basename(dirname(folder)) !== SHARDS);

const journalText = ({ campaign, records }: ShardResult): string =>
  [campaign, ...records].map((line) => `${JSON.stringify(line)}\n`).join('');

const summaryOf = ({ hasEnded, records, refusals, kept }: ShardResult): Summary => ({
  interrupted: !hasEnded,
  totals: { runs: records.length },
  refusals: refusals.map(([env, because]) => [env, because]),
  findings: kept.map(({ lane, number, ...rest }) => ({ failing: { best: { lane, number } }, ...rest })),
});

interface KeptRunsOptions {
  readonly store: string;
  warn(text: string): void;
}

export type KeptByShard = (record: RunRecord) => Pick<KeptRun, 'run' | 'shrunk'> | undefined;

/**
 * Returns a function that copies the run which a shard has stored into the store of the merged campaign, so that `harness
 * inspect` and `harness shrink` can use it.
 */
export function storedRunCopier({ shards }: MergedCampaign, { store, warn }: KeptRunsOptions): KeptByShard {
  const folders = shards.flatMap((shard) => shard.folders);
  const kept = shards.flatMap((shard) => shard.kept);
  return (record) => {
    const stored = kept.filter(({ lane, number }) => lane === record.lane && number === record.number);
    for (const { run, shrunk } of [...stored, ...(record.run === null ? [] : [{ run: record.run, shrunk: null }])]) {
      const place = locateRun(run, folders);
      if (place !== undefined) return { run: copyRun(store, place), shrunk };
    }
    if (record.run !== null)
      warn(`${record.run} was not found: give merge the whole store of each shard to keep failing runs`);
    return undefined;
  };
}

/** The failed replays of all shards. Copies their runs into the store of the merged campaign. */
export function copiedReplays({ shards }: MergedCampaign, { store, warn }: KeptRunsOptions): readonly FailedReplay[] {
  const located = shards.flatMap(({ failedReplays, folders }) =>
    failedReplays.map((replay) => ({ ...replay, run: (replay.run && locateRun(replay.run, folders)) ?? null })),
  );
  return distinctReplays(located).map((replay) => {
    if (replay.run !== null) return { ...replay, run: copyRun(store, replay.run) };
    warn('the run of a failed replay was not found: give merge the whole store of each shard to keep failing runs');
    return replay;
  });
}
