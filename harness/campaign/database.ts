/**
 * The history of campaigns, from which `harness trends` reads. It is one SQLite file in the store. Each campaign adds
 * its totals, and replaces them if it is resumed later. A file that cannot be read is reported and not changed.
 */

import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import type { Database } from 'node-sqlite3-wasm';
import { storeError, temporaryFor, withStoreError } from '../../histories/runs/json-file.ts';
import { listOf, optional, type Shape } from '../../histories/shape.ts';
import { UserError } from '../core/errors.ts';
import { withPackages } from '../core/optional-package.ts';
import { temporaryFolder } from '../environments/machine-errors.ts';
import { presentFailure } from '../plan/reproduction/old-shapes.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import type { BugState } from './bugs/bug.ts';
import { hasFinding, presentFinding, type StoredFinding } from './bugs/stored-finding.ts';
import type { Campaign } from './campaign.ts';
import { testsCorrectSystem } from './entry.ts';
import type { RunRecord } from './record.ts';
import type { Totals } from './totals.ts';

// Only commands that need the history import this module, so it can load the database at once. If the optional package
// is missing, the error waits for the first use, because campaigns also run without their history.
const loaded = await withPackages(
  'trends of campaigns',
  ['node-sqlite3-wasm'],
  () => import('node-sqlite3-wasm'),
).catch((error: unknown) => {
  if (error instanceof UserError) return error;
  throw error;
});

interface CampaignRow {
  /** Name and shard of the campaign, which stay the same when it is resumed. */
  readonly id: string;
  readonly name: string;
  /** When the campaign ended or was interrupted, in milliseconds since 1970. */
  readonly endedAtMs: number;
  /** A hash of the entries. Speeds can be compared between campaigns with equal plan and machine. */
  readonly plan: string;
  readonly machine: string;
  readonly jobs: number;
  readonly runs: number;
  readonly failures: number;
  readonly crashes: number;
  readonly faults: number;
  readonly virtualMs: number;
  readonly elapsedMs: number;
  readonly reached: number;
  readonly situations: number;
  readonly pairs: number;
  /** Number of different causes of the failures. */
  readonly causes: number;
}

/** Runs of one target. `virtualMs` divided by `wallMs` is the speed relative to real time. */
export interface TargetRow {
  readonly target: string;
  readonly runs: number;
  readonly virtualMs: number;
  readonly wallMs: number;
}

/** The progress of a campaign after some time. */
interface SampleRow {
  readonly atMs: number;
  readonly runs: number;
  readonly failures: number;
  readonly reached: number;
}

/** A cause of failures of correct code. */
export interface CauseRow extends Failure {
  readonly target: string;
  /** Number of runs that failed in this way. */
  readonly times: number;
  /** The folder of a stored run, in the store. */
  readonly run: string | null;
}

export interface KnownCause extends CauseRow {
  /** The name and the state of its bug. Missing for campaigns up to 0.3.0. */
  readonly name?: string;
  readonly bugState?: BugState;
  /**
   * `not seen`: an earlier campaign had it, and the drawn runs of this one do not. `gone`: its failing run was also
   * tried again, and passed.
   */
  readonly state: 'new' | 'known' | 'not seen' | 'gone';
  /** It was not seen, but its failing run was tried again, and that run or one near it is invalid. */
  readonly stillFails?: true;
  /** The end of the first campaign that had it. */
  readonly sinceMs: number;
}

export type CauseKey = Pick<CauseRow, 'target' | 'checker' | 'shape'>;

/** A cause of a campaign up to 0.3.0. The trends show its `row` as it was stored, and `failure` has today's form. */
export interface OldCause {
  readonly row: CauseRow;
  readonly failure: Failure;
  /** Its reproduction, or else its smallest failing plan, as JSON. */
  readonly plan: string | undefined;
}

/** A cause of an earlier campaign that this one has tried again. Each failed replay has a row. */
export interface RetryRow extends CauseKey {
  readonly outcome: 'passes' | 'fails';
}

export interface BugRow extends StoredFinding {
  readonly target: string;
  /** Its reproduction, or else its failing plan, as JSON. */
  readonly plan: string | null;
  /** A replay has shown its repair, and it has not failed since. */
  readonly isRepaired: boolean;
  readonly nightsUnseen: number;
  readonly lastReason?: string | undefined;
  /** The last reason before its repair, which a revert brings back. It accepts nothing any more. */
  readonly outdatedReason?: string | undefined;
  /** Of the latest night whose drawn runs had it. */
  readonly drawn?: Pick<CauseRow, 'times' | 'run'> | undefined;
  /** A run that has failed in a night in which the replay of the bug did not. It stays until the repair. */
  readonly missedRun?: Pick<BugRow, 'plan' | 'failure' | 'hitRate' | 'calls'> | undefined;
}

/** What campaigns after 0.3.0 add, as one value of JSON. */
interface NightFields {
  readonly seed: number;
  readonly commit: string | null;
  readonly isShard: boolean;
  /** Without those that had an undecided run, which may have shown a bug. */
  readonly testedTargets: readonly string[];
  readonly failedReplays: number;
  readonly bugs: readonly BugRow[];
  readonly knownCauses: readonly KnownCause[];
}

export interface StoredCampaign extends CampaignRow, Partial<NightFields> {
  readonly targets: readonly TargetRow[];
  /** Only campaigns without `bugs` have these two. */
  readonly failing: readonly OldCause[];
  readonly retried?: readonly RetryRow[];
  readonly samples: readonly SampleRow[];
}

const CAMPAIGN_COLUMNS = [
  'id',
  'name',
  'endedAtMs',
  'plan',
  'machine',
  'jobs',
  'runs',
  'failures',
  'crashes',
  'faults',
  'virtualMs',
  'elapsedMs',
  'reached',
  'situations',
  'pairs',
  'causes',
] as const;
const TARGET_COLUMNS = ['target', 'runs', 'virtualMs', 'wallMs'] as const;
const CAUSE_KEY = ['target', 'checker', 'shape'] as const;
const CAUSE_COLUMNS = [...CAUSE_KEY, 'because', 'times', 'run'] as const;
const PLAN_COLUMNS = [...CAUSE_KEY, 'plan'] as const;
const RETRY_COLUMNS = [...CAUSE_KEY, 'outcome'] as const;
const SAMPLE_COLUMNS = ['atMs', 'runs', 'failures', 'reached'] as const;

/** Increase this version when a table changes; new tables need none. Files with another version are refused. */
const USER_VERSION = 1;
const TABLES = `
  create table if not exists campaign (${CAMPAIGN_COLUMNS.join(', ')}, primary key (id));
  create table if not exists target (id, ${TARGET_COLUMNS.join(', ')}, primary key (id, target));
  create table if not exists cause (id, ${CAUSE_COLUMNS.join(', ')}, primary key (id, target, checker, shape));
  create table if not exists failing_plan (id, ${PLAN_COLUMNS.join(', ')});
  create table if not exists retry (id, ${RETRY_COLUMNS.join(', ')});
  create table if not exists night (id, fields, primary key (id));
  create table if not exists sample (id, ${SAMPLE_COLUMNS.join(', ')}, primary key (id, atMs));
  pragma user_version = ${USER_VERSION};
`;

export function addCampaign(store: string, campaign: StoredCampaign): void {
  const path = join(store, HISTORY);
  createIfMissing(path);
  withDatabase(path, (database) => {
    database.exec('begin immediate');
    try {
      database.exec(TABLES);
      for (const table of ['campaign', 'target', 'cause', 'failing_plan', 'retry', 'night', 'sample']) {
        database.run(`delete from ${table} where id = ?`, [campaign.id]);
      }
      insert(database, 'campaign', CAMPAIGN_COLUMNS, { ...campaign });
      for (const row of campaign.targets)
        insert(database, 'target', ['id', ...TARGET_COLUMNS], { id: campaign.id, ...row });
      const { id, seed, commit, isShard, testedTargets, failedReplays, bugs, knownCauses } = campaign;
      const fields = JSON.stringify({ seed, commit, isShard, testedTargets, failedReplays, bugs, knownCauses });
      insert(database, 'night', ['id', 'fields'], { id, fields });
      for (const row of campaign.samples)
        insert(database, 'sample', ['id', ...SAMPLE_COLUMNS], { id: campaign.id, ...row });
      database.exec('commit');
    } catch (error) {
      if (database.inTransaction) database.exec('rollback');
      throw error;
    }
  });
}

/** Returns all campaigns, the oldest first; an empty list if there is no history yet. */
export function readStoredCampaigns(store: string): readonly StoredCampaign[] {
  if (loaded instanceof UserError) throw loaded;
  const path = join(store, HISTORY);
  if (withStoreError('read', path, () => statSync(path, { throwIfNoEntry: false })) === undefined) return [];
  return withReadableDatabase(path, (database) => {
    const campaigns = database.all('select * from campaign order by endedAtMs') as unknown as CampaignRow[];
    // Files of older versions lack some tables.
    const tables = new Set(database.all('select name from sqlite_master').map(({ name }) => name));
    const of = <T>(table: string, columns: readonly string[], id: string): T[] =>
      tables.has(table)
        ? (database.all(`select ${columns.join(', ')} from ${table} where id = ? order by rowid`, [
            id,
          ]) as unknown as T[])
        : [];
    return campaigns.map((campaign) => {
      const plans = of<CauseKey & Pick<OldCause, 'plan'>>('failing_plan', PLAN_COLUMNS, campaign.id);
      const retried = of<RetryRow>('retry', RETRY_COLUMNS, campaign.id);
      const [night] = of<{ readonly fields: string }>('night', ['fields'], campaign.id);
      return {
        ...campaign,
        targets: of<TargetRow>('target', TARGET_COLUMNS, campaign.id),
        failing: of<CauseRow>('cause', CAUSE_COLUMNS, campaign.id).map((row) => ({
          row,
          failure: presentFailure({ checker: row.checker, shape: row.shape, because: row.because }, undefined),
          plan: plans.find((one) => CAUSE_KEY.every((column) => one[column] === row[column]))?.plan,
        })),
        ...(retried.length > 0 && { retried }),
        ...(night && nightFieldsIn(night.fields, path)),
        samples: of<SampleRow>('sample', SAMPLE_COLUMNS, campaign.id),
      };
    });
  });
}

const isBugRow: Shape = (row) => hasFinding(row) && hasFinding({ ...Object(row), ...Object(row).missedRun });

function nightFieldsIn(text: string, path: string): Partial<NightFields> {
  try {
    const fields = JSON.parse(text);
    if (optional(listOf(isBugRow))(fields.bugs))
      return fields.bugs ? { ...fields, bugs: fields.bugs.map(presentFinding) } : fields;
  } catch {
    // The same advice holds.
  }
  throw explained(path, new Error('the bugs of a campaign are damaged'));
}

function insert(
  database: Database,
  table: string,
  columns: readonly string[],
  row: { readonly [column: string]: unknown },
) {
  const values = columns.map((column) => row[column] as string | number | null);
  database.run(`insert into ${table} (${columns.join(', ')}) values (${columns.map(() => '?').join(', ')})`, values);
}

const LOCK_TIMEOUT_MS = 5_000;
const RETRY_MS = 50;
/** A write takes milliseconds, so an older lock was left by a killed process. */
const STALE_LOCK_MS = 60_000;

/** The SQLite library makes its lock beside the file, even to read. Where the store refuses that, a copy is read. */
function withReadableDatabase<T>(path: string, work: (database: Database) => T): T {
  if (writeErrorBeside(path, 0) === undefined) return withDatabase(path, work);
  const folder = temporaryFolder('trends');
  try {
    withStoreError('copy', path, () => copyFileSync(path, join(folder, HISTORY)));
    return withDatabase(path, work, join(folder, HISTORY));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Tries to write a folder with a file of this size beside the database. Returns the error of the file system. */
function writeErrorBeside(path: string, bytes: number): unknown {
  const probe = temporaryFor(path);
  try {
    mkdirSync(probe);
  } catch (error) {
    return error;
  }
  try {
    writeFileSync(join(probe, 'probe'), new Uint8Array(bytes));
    return undefined;
  } catch (error) {
    return error;
  } finally {
    rmSync(probe, { recursive: true, force: true });
  }
}

/** SQLite would create the file with the mode 600, whatever the umask. After `sudo`, the user could then not upload the store. */
function createIfMissing(path: string): void {
  try {
    writeFileSync(path, '', { flag: 'wx' });
  } catch {
    // The file exists, or `withDatabase` meets the same error and explains it.
  }
}

/** `opened` is the file at `path`, or a copy of it. */
function withDatabase<T>(path: string, work: (database: Database) => T, opened = path): T {
  if (loaded instanceof UserError) throw loaded;
  const { default: sqlite } = loaded;
  for (let waitedMs = 0; ; waitedMs += RETRY_MS) {
    let database: Database | undefined;
    try {
      database = new sqlite.Database(opened);
      refuseOtherVersion(database, path);
      return work(database);
    } catch (error) {
      if (!(error instanceof sqlite.SQLite3Error)) throw error;
      if (!/locked|busy/i.test(error.message)) throw explained(path, error);
      if (!removeStaleLock(path) && waitedMs >= LOCK_TIMEOUT_MS) {
        throw new UserError(`${path} is in use by another process: try again when that is over`);
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
    } finally {
      database?.close();
    }
  }
}

function refuseOtherVersion(database: Database, path: string): void {
  const row = database.get('pragma user_version') as { readonly user_version?: number } | null;
  const version = row?.user_version ?? 0;
  if (version === 0 || version === USER_VERSION) return;
  throw new UserError(
    `${path} is of version ${version}, and this harness knows version ${USER_VERSION}: use a newer one`,
  );
}

/** More than SQLite writes for one campaign, with its journal. */
const PROBE_BYTES = 2 ** 20;

/** SQLite reports all errors of the file system alike, so the cause is found by writing a file. */
function explained(path: string, { message }: Error): UserError {
  if (!/disk I\/O|disk is full|readonly|(?:unable to|could not) open/i.test(message)) {
    return new UserError(
      `cannot read the history of campaigns in ${path}: ${message}; move the file away, and the next campaign begins a new one`,
    );
  }
  const cause = storeError(writeErrorBeside(path, PROBE_BYTES), 'write', path);
  if (cause instanceof UserError) return cause;
  return new UserError(`cannot use ${path}: ${message}; check that it is a file that you may read and write`);
}

/** Removes the lock of a killed process. The SQLite library uses a folder beside the file as its lock. */
function removeStaleLock(path: string): boolean {
  const lock = `${path}.lock`;
  const stat = statSync(lock, { throwIfNoEntry: false });
  if (stat === undefined || Date.now() - stat.mtimeMs < STALE_LOCK_MS) return false;
  rmSync(lock, { recursive: true, force: true });
  return true;
}

/** The name of the file in the store. */
export const HISTORY = 'campaigns.sqlite';

export const hashOfEntries = ({ entries }: Campaign): string =>
  createHash('sha256').update(JSON.stringify(entries)).digest('hex').slice(0, 12);

interface CampaignEnd
  extends Pick<CampaignRow, 'id' | 'endedAtMs' | 'jobs'>,
    Pick<NightFields, 'bugs' | 'knownCauses'> {
  readonly totals: Totals;
}

export function toStoredCampaign(
  campaign: Campaign,
  records: readonly RunRecord[],
  { totals, ...end }: CampaignEnd,
): StoredCampaign {
  const { name, shard, entries } = campaign;
  const undecided = totals.failures.filter(
    ({ outcome, bug }) => ['unknown', 'crashed'].includes(outcome) && bug === null,
  );
  const tested = entries.filter(
    (entry, index) =>
      testsCorrectSystem(entry) &&
      !totals.parts.some((part) => part.entry === index && part.state === 'not judged') &&
      !undecided.some(({ target }) => target === entry.target),
  );
  return {
    ...end,
    name,
    seed: campaign.seed,
    commit: campaign.commit ?? null,
    isShard: shard.of > 1,
    testedTargets: [...new Set(tested.map(({ target }) => target))],
    failedReplays: totals.failedReplays.length,
    plan: hashOfEntries(campaign),
    machine: `${cpus()[0]?.model ?? 'unknown'}, ${availableParallelism()} cores`,
    runs: totals.runs,
    failures: totals.outcomes.invalid,
    crashes: totals.outcomes.crashed,
    faults: totals.faults,
    virtualMs: totals.virtualMs,
    elapsedMs: totals.elapsedMs,
    reached: totals.coverage.reached,
    situations: totals.coverage.all,
    pairs: totals.coverage.pairs,
    causes: totals.failures.filter(({ outcome }) => outcome === 'invalid').length,
    targets: Object.entries(totals.targets).map(([target, row]) => ({ target, ...row })),
    failing: [],
    samples: samplesOf(records),
  };
}

const MAX_SAMPLES = 60;

/** The progress at equal distances in time, including the end. */
function samplesOf(records: readonly RunRecord[]): readonly SampleRow[] {
  const sorted = [...records].sort((a, b) => a.atMs - b.atMs);
  const endMs = sorted.at(-1)?.atMs ?? 0;
  const reached = new Set<string>();
  const samples: SampleRow[] = [];
  let failures = 0;
  for (const [i, record] of sorted.entries()) {
    if (record.outcome === 'invalid') failures++;
    for (const index of record.reached) reached.add(`${record.target}/${index}`);
    const isDue = record.atMs >= (endMs * (samples.length + 1)) / MAX_SAMPLES || i === sorted.length - 1;
    if (!isDue || samples.at(-1)?.atMs === record.atMs) continue;
    samples.push({ atMs: record.atMs, runs: i + 1, failures, reached: reached.size });
  }
  return samples;
}
