/**
 * The history of campaigns, from which `harness trends` reads. It is one SQLite file in the store. Each campaign adds
 * its totals, and replaces them if it is resumed later. A file that cannot be read is reported and not changed.
 *
 * It keeps SQLite's rollback journal. With a write-ahead log, a read-only store could not be read, and a CI cache of
 * this one file could miss campaigns.
 */

import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, statSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync, type SQLInputValue } from 'node:sqlite';
import { codeOf, storeError, withStoreError } from '../../histories/runs/json-file.ts';
import { listOf, optional } from '../../histories/shape.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { presentNight } from '../old-formats/bug-states.ts';
import { presentFailure } from '../old-formats/failures.ts';
import { presentFinding } from '../old-formats/findings.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import type { BugState, Night } from './bugs/bug.ts';
import { hasFinding, type StoredFinding } from './bugs/stored-finding.ts';
import type { Campaign } from './campaign.ts';
import { testsCorrectSystem } from './entry.ts';
import type { RunRecord } from './record.ts';
import { processorMsOf, type Totals } from './totals.ts';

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

/** Runs of one target. */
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
  /** The name and the state of its bug. A stored campaign may lack them. */
  readonly name?: string;
  readonly bugState?: BugState;
  /** The `times` of its bug, which also count failed replays. A stored campaign may lack it. */
  readonly bugTimes?: number;
  /** The sentence of its cause, if that was found. */
  readonly cause?: string;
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

/** A cause of a campaign that has stored no bugs. The trends show its `row` as it was stored, and `failure` has today's form. */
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
  /** Its replay in the simulation has passed, and it has not failed since. */
  readonly hasPassed: boolean;
  readonly nightsUnseen: number;
  /** Of the latest night whose drawn runs had it. */
  readonly drawn?: Pick<CauseRow, 'times' | 'run'> | undefined;
}

/** What a campaign stores beside its columns, as one value of JSON. */
interface NightFields {
  readonly seed: number;
  readonly commit: string | null;
  readonly isShard: boolean;
  /** Without those that had an undecided run, which may have shown a bug. */
  readonly testedTargets: readonly string[];
  readonly failedReplays: number;
  /** The processor time of the runs of each target. */
  readonly cpuMs: { readonly [target: string]: number };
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
  create table if not exists campaign (id, ${CAMPAIGN_COLUMNS.join(', ')}, primary key (id));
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
  withStoreError('write', path, () => {
    // SQLite would create the file without the right of the group to write, whatever the umask.
    if (!existsSync(path)) writeFileSync(path, '', { flag: 'a' });
    for (const needed of [store, path]) accessSync(needed, constants.W_OK);
  });
  const { id, seed, commit, isShard, testedTargets, failedReplays, cpuMs, bugs, knownCauses } = campaign;
  const fields = JSON.stringify({ seed, commit, isShard, testedTargets, failedReplays, cpuMs, bugs, knownCauses });
  inTransaction(path, 'write', (database) => {
    const insert = <Row>(table: string, columns: readonly (keyof Row & string)[], rows: readonly Row[]): void => {
      const statement = database.prepare(
        `insert into ${table} (id, ${columns.join(', ')}) values (?${', ?'.repeat(columns.length)})`,
      );
      for (const row of rows) statement.run(id, ...columns.map((column) => row[column] as SQLInputValue));
    };
    database.exec(TABLES);
    for (const table of ['campaign', 'target', 'cause', 'failing_plan', 'retry', 'night', 'sample'])
      database.prepare(`delete from ${table} where id = ?`).run(id);
    insert('campaign', CAMPAIGN_COLUMNS, [campaign]);
    insert('target', TARGET_COLUMNS, campaign.targets);
    insert('night', ['fields'], [{ fields }]);
    insert('sample', SAMPLE_COLUMNS, campaign.samples);
  });
}

/** Returns all campaigns, the oldest first; an empty list if there is no history yet. */
export function readStoredCampaigns(store: string): readonly StoredCampaign[] {
  const path = join(store, HISTORY);
  if (withStoreError('read', path, () => statSync(path, { throwIfNoEntry: false })) === undefined) return [];
  const { campaigns, targets, causes, plans, retries, nights, samples } = inTransaction(path, 'read', (database) => ({
    campaigns: rowsById<Omit<CampaignRow, 'id'>>(database, 'campaign', CAMPAIGN_COLUMNS),
    targets: rowsById<TargetRow>(database, 'target', TARGET_COLUMNS),
    causes: rowsById<CauseRow>(database, 'cause', CAUSE_COLUMNS),
    plans: rowsById<CauseKey & Pick<OldCause, 'plan'>>(database, 'failing_plan', PLAN_COLUMNS),
    retries: rowsById<RetryRow>(database, 'retry', RETRY_COLUMNS),
    nights: rowsById<{ readonly fields: string }>(database, 'night', ['fields']),
    samples: rowsById<SampleRow>(database, 'sample', SAMPLE_COLUMNS),
  }));
  return [...campaigns]
    .flatMap(([id, rows]) => rows.map((row) => ({ id, ...row })))
    .sort((a, b) => a.endedAtMs - b.endedAtMs)
    .map((campaign) => {
      const { id } = campaign;
      const retried = retries.get(id);
      const night = nights.get(id)?.[0];
      return {
        ...campaign,
        targets: targets.get(id) ?? [],
        failing: (causes.get(id) ?? []).map((row) => ({
          row,
          failure: presentFailure({ checker: row.checker, shape: row.shape, because: row.because }, undefined),
          plan: plans.get(id)?.find((one) => CAUSE_KEY.every((column) => one[column] === row[column]))?.plan,
        })),
        ...(retried && { retried }),
        ...(night && nightFieldsIn(night.fields, path)),
        samples: samples.get(id) ?? [],
      };
    });
}

/** The rows of a table for each campaign. A table that the file lacks has none, so an empty file is an empty history. */
function rowsById<Row>(
  database: DatabaseSync,
  table: string,
  columns: readonly (keyof Row & string)[],
): ReadonlyMap<string, readonly Row[]> {
  const byId = new Map<string, Row[]>();
  if (database.prepare('select 1 from sqlite_schema where name = ?').get(table) === undefined) return byId;
  for (const { id, ...row } of database.prepare(`select id, ${columns.join(', ')} from ${table} order by rowid`).all())
    byId.getOrInsert(String(id), []).push(row as Row);
  return byId;
}

function nightFieldsIn(text: string, path: string): Partial<NightFields> {
  try {
    const fields = presentNight(JSON.parse(text)) as Partial<NightFields>;
    if (optional(listOf(hasFinding))(fields.bugs as unknown as Json))
      return fields.bugs ? { ...fields, bugs: fields.bugs.map(presentFinding) } : fields;
  } catch {
    // The same advice holds.
  }
  throw damaged(path, 'the bugs of a campaign are damaged');
}

/** Another campaign holds the lock for less than a second, and the lock of a killed process ends with it. */
const LOCK_TIMEOUT_MS = 30_000;

/** A reader also opens the file for writing if it may, so that SQLite can undo the write of a killed process. */
function inTransaction<T>(path: string, doing: 'read' | 'write', work: (database: DatabaseSync) => T): T {
  try {
    // Closing rolls back a transaction that has failed.
    using database = new DatabaseSync(path, { timeout: LOCK_TIMEOUT_MS });
    database.exec(doing === 'write' ? 'begin immediate' : 'begin');
    refuseOtherVersion(database, path);
    const result = work(database);
    database.exec('commit');
    return result;
  } catch (error) {
    throw codeOf(error) === 'ERR_SQLITE_ERROR' ? explained(error as SqliteError, doing, path) : error;
  }
}

function refuseOtherVersion(database: DatabaseSync, path: string): void {
  const version = database.prepare('pragma user_version').get()?.user_version;
  if (version === 0 || version === USER_VERSION) return;
  throw new UserError(
    `${path} is of version ${version}, and this harness knows version ${USER_VERSION}: use a newer one`,
  );
}

interface SqliteError extends Error {
  /** Its lowest byte is the primary result code. */
  readonly errcode: number;
}

const SQLITE = { ERROR: 1, BUSY: 5, CORRUPT: 11, FULL: 13, NOTADB: 26 };

/** Only a file whose content is wrong gets the advice to move it away, because that loses the history. */
function explained({ errcode, message }: SqliteError, doing: string, path: string): unknown {
  switch (errcode & 0xff) {
    case SQLITE.ERROR:
    case SQLITE.CORRUPT:
    case SQLITE.NOTADB:
      return damaged(path, message);
    case SQLITE.BUSY:
      return new UserError(`${path} is in use by another process: try again when that is over`);
    case SQLITE.FULL:
      return storeError(Object.assign(new Error(message), { code: 'ENOSPC' }), doing, path);
    default:
      return new UserError(
        `cannot ${doing} ${path}: ${message}; check that you may read and write this file and its folder, and that the disk has space`,
      );
  }
}

const damaged = (path: string, problem: string): UserError =>
  new UserError(
    `cannot read the history of campaigns in ${path}: ${problem}; move the file away, and the next campaign begins a new one`,
  );

/** The name of the file in the store. */
export const HISTORY = 'campaigns.sqlite';

export const hashOfEntries = ({ entries }: Campaign): string =>
  createHash('sha256').update(JSON.stringify(entries)).digest('hex').slice(0, 12);

export const nightOf = ({ name, endedAtMs, seed, commit }: StoredCampaign): Night => ({
  name,
  atMs: endedAtMs,
  seed: seed ?? null,
  commit: commit ?? null,
});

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
    cpuMs: Object.fromEntries(
      [...Map.groupBy(records, ({ target }) => target)].map(([target, own]) => [target, processorMsOf(own)]),
    ),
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
