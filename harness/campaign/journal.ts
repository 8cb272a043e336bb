/**
 * The journal of a campaign: a file to which lines are only appended. The first line is the campaign, and each other
 * line is a finished run. The journal is the only state of a campaign, so a killed campaign continues from it; a
 * partial last line is ignored, and its run is repeated. Several processes may write to one journal. If two of them
 * record the same run, the first record counts, unless only a later one is invalid.
 */

import {
  closeSync,
  existsSync,
  fstatSync,
  openSync,
  readFileSync,
  readSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Item } from '../../checkers/checker.ts';
import { codeOf, storeError, withStoreError } from '../../histories/runs/json-file.ts';
import { listOf, number, object, optional, orNull, positive, type Shape, text, whole } from '../../histories/shape.ts';
import { AppendFile } from '../../histories/store.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { isObject, type Json } from '../core/json.ts';
import { isMadeWith } from '../core/versions.ts';
import { isTargetFile } from '../definitions/loading/target-files.ts';
import { presentEntry, recordConverter, type StoredEntry } from '../old-formats/journals.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { areCalls } from '../runner/replay/calls.ts';
import { CAMPAIGN_VERSION, type Campaign, type RunNumber } from './campaign.ts';
import { assertDrawable } from './draws/index.ts';
import { amountsOf, DRAWS_FORMAT, type Entry } from './entry.ts';
import { type Outcome, type RunRecord, shareNames } from './record.ts';

export const JOURNAL = 'journal.jsonl';
/** The file beside the journal that contains the summary as JSON. */
export const SUMMARY = 'summary.json';
/** The folder of all campaigns in a store. */
export const CAMPAIGNS = 'campaigns';

/** Thrown if a line of the journal cannot be read, because it was cut off, overwritten or edited. */
export class DamagedJournal extends UserError {}

export class Journal {
  readonly directory: string;
  readonly campaign: Campaign;
  readonly records: RunRecord[];
  readonly #file: AppendFile;
  readonly #known: Map<number, RunRecord>;
  /** The position up to which the file has been read. */
  #readBytes: number;
  /** What this process has written since then. */
  #writtenBytes = 0;

  /** Creates a journal in an existing directory that has none. */
  static create(directory: string, campaign: Campaign): Journal {
    const path = join(directory, JOURNAL);
    const head = `${JSON.stringify(campaign)}\n`;
    try {
      writeFileSync(path, head, { flag: 'wx' });
    } catch (cause) {
      if (codeOf(cause) !== 'EEXIST') throw storeError(cause, 'write', path);
      throw new UserError(`${path} already exists: continue it with --resume ${directory}, or choose another --name`);
    }
    return new Journal(directory, { campaign, records: [], wholeBytes: Buffer.byteLength(head) });
  }

  /** Opens an existing journal, to continue its campaign. */
  static open(directory: string): Journal {
    const path = join(directory, JOURNAL);
    let read = readJournal(directory);
    for (let partialBytes = 0; read.partialBytes > 0; read = readJournal(directory)) {
      // Another process may be writing this line. If the line does not grow, that process was killed, so remove it.
      if (read.partialBytes === partialBytes) {
        truncateSync(path, read.wholeBytes);
        break;
      }
      partialBytes = read.partialBytes;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PARTIAL_LINE_MS);
    }
    return new Journal(directory, read);
  }

  private constructor(directory: string, { campaign, records, wholeBytes }: Omit<ReadJournal, 'partialBytes'>) {
    this.directory = directory;
    this.campaign = campaign;
    this.records = records;
    this.#known = new Map(records.map((record) => [keyOf(record), record]));
    this.#readBytes = wholeBytes;
    this.#file = new AppendFile(join(directory, JOURNAL));
  }

  has(run: RunNumber): boolean {
    return this.#known.has(keyOf(run));
  }

  /**
   * Appends a record, and returns false if the record of another process counts instead. The operating system has the
   * record when this returns, so it survives the end of this process.
   */
  append(record: RunRecord): boolean {
    this.refresh();
    const line = JSON.stringify(record);
    // Parsed objects share their shape in V8, and their lists have no spare room, so this copy is much smaller.
    if (!this.#add(shareNames(JSON.parse(line)))) return false;
    this.#file.write(line);
    this.#file.flush();
    this.#writtenBytes += Buffer.byteLength(line) + 1;
    return true;
  }

  /** Reads the records that other processes have appended. */
  refresh(): void {
    const { path } = this.#file;
    const aloneBytes = this.#readBytes + this.#writtenBytes;
    this.#writtenBytes = 0;
    // Mostly no other process writes, and reading each line back would cost a good part of a tiny run.
    if (statSync(path).size === aloneBytes) {
      this.#readBytes = aloneBytes;
      return;
    }
    const text = readFrom(path, this.#readBytes);
    const whole = text.subarray(0, text.lastIndexOf(10) + 1);
    this.#readBytes += whole.length;
    const parseRecord = recordParser(this.campaign, this.directory);
    for (const line of whole.toString().split('\n').slice(0, -1)) this.#add(parseRecord(line, path));
  }

  #add(record: RunRecord): boolean {
    const known = this.#known.get(keyOf(record));
    if (!counts(record, known)) return false;
    if (known !== undefined) this.records.splice(this.records.indexOf(known), 1);
    this.#known.set(keyOf(record), record);
    this.records.push(record);
    return true;
  }

  close(): void {
    this.#file.close();
  }
}

/** Writing a line takes much less time, even on network disks. */
const PARTIAL_LINE_MS = 100;

const keyOf = ({ lane, number }: RunNumber): number => 2 * number + (lane === 'real' ? 1 : 0);

/** Two runs in real time with the same number may end differently. */
const counts = (record: RunRecord, known: RunRecord | undefined): boolean =>
  known === undefined || (record.outcome === 'invalid' && known.outcome !== 'invalid');

function readFrom(path: string, from: number): Buffer {
  const fd = openSync(path, 'r');
  try {
    const text = Buffer.alloc(Math.max(0, fstatSync(fd).size - from));
    return text.subarray(0, readSync(fd, text, 0, text.length, from));
  } finally {
    closeSync(fd);
  }
}

interface ReadJournal {
  readonly campaign: Campaign;
  readonly records: RunRecord[];
  /** Size of the file up to the end of its last complete line. */
  readonly wholeBytes: number;
  /** Size of the partial line after that. */
  readonly partialBytes: number;
}

export function readJournal(directory: string): ReadJournal {
  const path = join(directory, JOURNAL);
  if (!existsSync(path)) {
    throw new UserError(`${directory} is not a campaign: it has no ${JOURNAL}`);
  }
  const bytes = withStoreError('read', path, () => readFileSync(path));
  const wholeBytes = bytes.lastIndexOf(10) + 1;
  const [first = '', ...lines] = bytes.toString('utf8', 0, wholeBytes).split('\n').slice(0, -1);
  const campaign = parseHead(first, path);
  const parseRecord = recordParser(campaign, directory);
  const records = new Map<number, RunRecord>();
  for (const [i, line] of lines.entries()) {
    const record = parseRecord(line, `${path}:${i + 2}`);
    if (counts(record, records.get(keyOf(record)))) records.set(keyOf(record), record);
  }
  return { campaign, records: [...records.values()], wholeBytes, partialBytes: bytes.length - wholeBytes };
}

/** Lists the target files that a campaign uses. They must be loaded before the journal can be checked. */
export function targetFilesIn(directory: string): readonly string[] {
  const path = join(directory, JOURNAL);
  const read = (): string => readFileSync(path, 'utf8');
  const head = existsSync(path) ? parseObject(withStoreError('read', path, read).split('\n', 1)[0] ?? '') : undefined;
  if (!isCampaign(head)) return [];
  return [...new Set(head.entries.map(({ target }) => target))].filter(isTargetFile);
}

function parseHead(line: string, path: string): Campaign {
  const head = parseObject(line);
  const version = head !== undefined && 'version' in head ? head.version : CAMPAIGN_VERSION;
  if (version !== CAMPAIGN_VERSION) {
    throw new UserError(
      `${path} has version ${excerptOf(version)}, but this harness supports only version ${CAMPAIGN_VERSION}: start a new campaign`,
    );
  }
  if (!isCampaign(head)) {
    throw new DamagedJournal(
      `${path}:1: expected the campaign, got ${excerpt(line)}: the file is damaged, so start a new campaign`,
    );
  }
  const campaign = { ...head, entries: head.entries.map(presentEntry) };
  if (campaign.entries.some(({ draws }) => draws.version > DRAWS_FORMAT))
    throw new UserError(`${path}:1: a newer harness began this campaign: use that version, or start a new campaign`);
  for (const entry of campaign.entries) assertDrawable(entry, `${path}:1: `);
  return campaign;
}

/** Returns the parser of the other lines of a journal. */
function recordParser(campaign: Campaign, directory: string): (line: string, location: string) => RunRecord {
  const converted = recordConverter(campaign, directory);
  return (line, location) => {
    const record = parseObject(line);
    if (isRecord(record) && campaign.entries[record.entry]?.target === record.target)
      return shareNames(converted(record));
    throw new DamagedJournal(
      `${location}: expected a run, got ${excerpt(line)}: delete this line, and the campaign repeats the run`,
    );
  };
}

function parseObject(line: string): object | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}

const excerpt = (line: string): string => (line.length > 40 ? `${line.slice(0, 37)}...` : line || 'nothing');

/**
 * Requires a shape for each field, so that the compiler finds a missing one. The shapes check the lines of a journal.
 */
type Fields<T> = { readonly [field in keyof Required<T>]: Shape };

const above0: Shape = (value) => typeof value === 'number' && value > 0;
const from0: Shape = (value) => whole(value) && Number(value) >= 0;
const nonEmptyList =
  (shape: Shape): Shape =>
  (value) =>
    Array.isArray(value) && value.length > 0 && value.every(shape);
const anyOf =
  (...shapes: readonly Shape[]): Shape =>
  (value) =>
    shapes.some((shape) => shape(value));
const valuesOf =
  (shape: Shape): Shape =>
  (value) =>
    typeof value === 'object' && value !== null && !Array.isArray(value) && Object.values(value).every(shape);
const oneOf =
  <T extends string>(known: { readonly [name in T]: true }): Shape =>
  (value) =>
    typeof value === 'string' && Object.hasOwn(known, value);

const amount = anyOf(object({ choices: nonEmptyList(above0) }), object({ low: above0, high: above0 }));
const entry = object({
  target: text,
  env: text,
  fabric: orNull(text),
  options: optional(valuesOf(anyOf(text, listOf(text), (value) => value === true))),
  values: optional(valuesOf(anyOf(text, number, valuesOf(number), (value) => typeof value === 'boolean'))),
  workloads: nonEmptyList(text),
  settings: orNull(valuesOf(nonEmptyList(anyOf(text, number)))),
  nemeses: listOf(text),
  bugs: listOf(text),
  ...amountsOf(() => amount),
  share: above0,
  runs: positive,
  usesAllMinutes: optional((value) => value === true),
  runsBinaries: optional((value) => value === true),
  draws: optional(object({ version: positive, fixed: listOf(text) })),
} satisfies Fields<Entry>);

const isCampaignShape = object({
  version: positive,
  name: text,
  seed: from0,
  entries: nonEmptyList(entry),
  minutes: orNull(above0),
  runs: orNull(positive),
  shard: object({ index: positive, of: positive }),
  madeWith: optional(isMadeWith),
  commit: optional(text),
  hasLocalChanges: optional((value) => value === true),
} satisfies Fields<Campaign>);

const outcome = oneOf<Outcome>({ valid: true, invalid: true, unknown: true, crashed: true, idle: true });
/** A failure, as all files of a campaign store it. */
export const CAUSE_FIELDS = {
  checker: text,
  shape: text,
  because: text,
  race: optional(text),
  standstill: optional(text),
  site: optional(
    object({ error: text, frames: listOf(text), functions: optional(listOf(text)), callers: optional(listOf(text)) }),
  ),
} satisfies Fields<Failure>;
const cause = object(CAUSE_FIELDS);
const texts = listOf(text);
const FAULTS_AROUND = { before: texts, near: texts, restart: optional(oneOf({ before: true, near: true })) };
const circumstances = object({
  ...FAULTS_AROUND,
  ofOthers: optional((value) => listOf(object(FAULTS_AROUND))(Object.values<Json>(Object(value)))),
  races: texts,
  hints: texts,
  others: listOf(cause),
  doubt: optional(text),
});
const item = object({
  kind: text,
  name: text,
  state: oneOf({ broken: true, 'nothing to judge': true, undecided: true }),
  because: optional(text),
  attempts: optional(from0),
  isOptional: optional((value) => value === true),
  mistakeOf: optional(text),
  lacksLeader: optional((value) => value === true),
} satisfies Fields<Item>);
const isRecordShape = object({
  lane: oneOf({ simulated: true, real: true }),
  number: from0,
  entry: from0,
  way: optional(text),
  outcome,
  target: text,
  env: text,
  nodes: positive,
  bug: orNull(text),
  operations: from0,
  virtualMs: number,
  wallMs: number,
  cpuMs: optional(number),
  faults: from0,
  bit: listOf(text),
  workload: optional(text),
  held: optional(texts),
  notHeld: optional(listOf(item)),
  cause: orNull(cause),
  otherCode: optional(text),
  circumstances: optional(circumstances),
  calls: optional(areCalls),
  reached: listOf(from0),
  alsoReached: optional(texts),
  features: optional(texts),
  leftOut: optional(anyOf(object({ fault: text }), object({ setting: text, value: anyOf(text, number) }))),
  under: listOf(text),
  without: optional(listOf(text)),
  episodes: optional(listOf(text)),
  episodeWarnings: optional(listOf(text)),
  trials: optional(object({ names: listOf(text), begun: whole, failovers: whole })),
  sometimes: optional(byName(whole)),
  crashPoints: optional(byName(whole)),
  places: optional(object({ reached: listOf(whole), tried: listOf(whole) })),
  losses: optional(object({ lostWrites: whole, oldReads: whole })),
  plannedTrials: optional(texts),
  leaderChanges: optional(whole),
  warnings: optional(byName(text)),
  untriedPromises: optional(byName(text)),
  plan: optional(isObject),
  notReached: optional(listOf(text)),
  run: orNull(text),
  atMs: number,
} satisfies Fields<RunRecord>);

function byName(shape: Shape): Shape {
  return (value) => typeof value === 'object' && value !== null && Object.values(value).every(shape);
}

type StoredHead = Omit<Campaign, 'entries'> & { readonly entries: readonly StoredEntry[] };

const isCampaign = (value: unknown): value is StoredHead => isCampaignShape(value as Json | undefined);
const isRecord = (value: unknown): value is RunRecord => isRecordShape(value as Json | undefined);
