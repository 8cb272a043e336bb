/**
 * Opens recorded runs and reproductions for reading. Refuses files of another format version, because a misread plan
 * would lead to a wrong verdict.
 */

import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, normalize } from 'node:path';
import { gunzipSync, inflateSync } from 'node:zlib';
import { excerptOf, UserError } from '../../harness/core/errors.ts';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Decoded } from '../codecs/decoded.ts';
import { type Bodies, decodeMessages, type MessageLog } from '../codecs/messages.ts';
import { decodeStates, type StateChange } from '../states.ts';
import { readStoredHistory } from './history-file.ts';
import { codeOf, readJsonIfExists, storeError, writeFileAtomically } from './json-file.ts';
import { latestName, resolveDirectory } from './latest.ts';
import {
  bodiesFile,
  causeFile,
  checksumsFile,
  historyFile,
  listRuns,
  messagesFile,
  planFile,
  resultsFile,
  statesFile,
  testFile,
} from './run-directory.ts';

/** Format version of plan.json and results.json. Increase it for changes that older or newer versions cannot read. */
export const RUN_VERSION = 1;

/** The default store. */
export const DEFAULT_STORE = 'store';

/** The content of a stored JSON file. */
export type JsonObject = { readonly [name: string]: Json | undefined };

/** A stored run, as `openRun` returns it. */
export interface OpenedRun {
  readonly path: string;
  /** `<timestamp>-<seed>` */
  readonly name: string;
  /** `<target>-<workload>` */
  readonly test: string;
  readonly plan: JsonObject;
  /** Missing if the run was interrupted before its verdict. */
  readonly results: Json | undefined;
  readonly historyPath: string;
  historyText(): string;
  /** Decodes the history. Ignores an incomplete last line with a warning. */
  history(): Decoded;
  /** The changes of node states. Undefined if they were not recorded. */
  states(): readonly StateChange[] | undefined;
  /** The messages of a simulated run, or of nodes that speak Maelstrom's protocol. Undefined for other runs, or if the run was interrupted. */
  messages(): MessageLog | undefined;
}

interface OpenOptions {
  /** Accept every format version. Only for listing runs, not for checking or replaying them. */
  readonly isAnyVersion?: boolean;
}

/**
 * Opens a run. `reference` is a run directory, a path in the store, `<target>-<workload>` (its latest run), or
 * `latest`.
 */
export function openRun(
  reference: string,
  storeDir = DEFAULT_STORE,
  { isAnyVersion = false }: OpenOptions = {},
): OpenedRun {
  const { path, plan } = findPlan(reference, storeDir, isAnyVersion);
  const historyPath = join(path, historyFile);
  const reading = <T>(read: () => T): T => {
    try {
      return read();
    } catch (cause) {
      if (codeOf(cause) !== 'ENOENT') throw storeError(cause, 'read', historyPath);
      throw new UserError(`${historyPath}: no such file; the run recorded no history`);
    }
  };
  return {
    path,
    name: basename(path),
    test: basename(dirname(path)),
    plan,
    results: readJsonIfExists(join(path, resultsFile)),
    historyPath,
    historyText: () => reading(() => readFileSync(historyPath, 'utf8')),
    history: () => reading(() => readStoredHistory(historyPath)),
    states() {
      const file = join(path, statesFile);
      const bytes = readIfExists(file);
      return bytes && decodeStates(new TextDecoder().decode(bytes), file);
    },
    messages() {
      const file = join(path, messagesFile);
      const bytes = readIfExists(file);
      const log = bytes && decodeMessages(inflateMessages(bytes, file), file);
      if (log === undefined) return undefined;
      const checksums = checksumsIn(join(path, checksumsFile), log.count);
      return { ...log, checksums, bodies: bodiesIn(join(path, bodiesFile)) };
    },
  };
}

/** Limit of retries if other processes remove runs at the same time. */
const MAX_ATTEMPTS = 100;

function findPlan(reference: string, storeDir: string, isAnyVersion: boolean): { path: string; plan: JsonObject } {
  for (let attempt = 1; ; attempt++) {
    const path = findRun(reference, storeDir);
    const plan = readPlan(join(path, planFile), isAnyVersion);
    if (plan !== undefined) return { path, plan };
    // The run was removed after it was found, and a new one may have its name. `latest` may point to another run now.
    if (existsSync(join(path, historyFile)) || attempt === MAX_ATTEMPTS) {
      throw new UserError(
        `${join(path, planFile)}: no such file; the run was interrupted before its plan was saved, or this is not a run directory`,
      );
    }
  }
}

/** Returns the run behind `latest`, or the newest other run while another process removes that one. */
function findLatest(storeDir: string): string | undefined {
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    const named = resolveDirectory(join(storeDir, latestName));
    if (named !== undefined && isRun(named)) return named;
    const newest = listRuns(storeDir).at(-1);
    if (newest !== undefined) return newest.path;
  }
  return undefined;
}

function findRun(reference: string, storeDir: string): string {
  if (reference.trim() === '') throw new UserError('the name of the run is empty: name a run directory or "latest"');
  const inStore = join(storeDir, reference);
  // `/` and `.` are paths and not names in the store. Otherwise they would mean the store itself and open its latest
  // run.
  const isPath = isAbsolute(reference) || /^\.\.?(?:[\\/]|$)/.test(normalize(reference));
  const latestRun = reference === latestName ? findLatest(storeDir) : undefined;
  if (latestRun !== undefined) return latestRun;
  const candidates = reference === latestName ? [inStore] : isPath ? [reference] : [reference, inStore];
  for (const candidate of candidates) {
    const directory = resolveDirectory(candidate);
    if (directory === undefined) continue;
    if (isRun(directory)) return directory;
    const latest = resolveDirectory(join(directory, latestName));
    if (latest !== undefined && isRun(latest)) return latest;
  }
  const found = candidates.find((candidate) => existsSync(candidate));
  if (found !== undefined) {
    throw new UserError(
      `${found}: not a run directory: it has no ${planFile}; name a directory <store>/<target>-<workload>/<run>`,
    );
  }
  if (reference === latestName)
    throw new UserError(
      `${join(storeDir, latestName)}: there is no latest run; run a test first or name the store with --store`,
    );
  throw new UserError(
    `${reference}: no such directory, and no such run in the store "${storeDir}"; name a run directory or "latest"`,
  );
}

/** Limit for damaged files. Recorded messages are much smaller. */
const MAX_BYTES = 256 * 2 ** 20;

function readIfExists(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT') return undefined;
    throw storeError(cause, 'read', path);
  }
}

/** Undefined if the file is missing or has another length: the messages are of use without it. */
function checksumsIn(file: string, count: number): Uint16Array | undefined {
  const bytes = readIfExists(file);
  if (bytes?.length !== 2 * count) return undefined;
  const checksums = new Uint16Array(count);
  for (let i = 0; i < count; i++) checksums[i] = (bytes[2 * i] ?? 0) | ((bytes[2 * i + 1] ?? 0) << 8);
  return checksums;
}

/** They are read when they are needed, because most readers of messages need none. */
function bodiesIn(file: string): Bodies | undefined {
  const lines = (): Uint8Array => {
    try {
      return gunzipSync(readFileSync(file), { maxOutputLength: MAX_BYTES });
    } catch {
      // The steps of a failure then say that bodies are missing.
      return new Uint8Array();
    }
  };
  return isFile(file) ? { lines } : undefined;
}

function inflateMessages(bytes: Uint8Array, path: string): Uint8Array {
  try {
    return inflateSync(bytes, { maxOutputLength: MAX_BYTES });
  } catch {
    throw new UserError(`${path}: expected the messages of a run; the file was damaged or edited`);
  }
}

function isRun(directory: string): boolean {
  return existsSync(join(directory, planFile)) || existsSync(join(directory, historyFile));
}

/** Undefined if the file does not exist. */
function readPlan(path: string, isAnyVersion: boolean): JsonObject | undefined {
  const plan = readJsonIfExists(path);
  if (plan === undefined) return undefined;
  if (typeof plan !== 'object' || plan === null || Array.isArray(plan)) {
    throw new UserError(`${path}: expected a JSON object with a field version, got ${excerptOf(plan)}`);
  }
  const object = plan as JsonObject;
  if (object.version !== RUN_VERSION && !isAnyVersion) {
    throw new UserError(
      `${path}: expected version ${RUN_VERSION}, got ${object.version === undefined ? 'none' : excerptOf(object.version)}; ` +
        'open this run with the version of the harness that made it, or run the test again',
    );
  }
  return object;
}

/** The name of a reproduction in a run directory. */
export const reproductionFile = 'reproduction.json';

/** The second race of a run has the place 1, and the files `reproduction-2.json` and `cause-2.json`. */
const numbered = (file: string, place: number): string => (place === 0 ? file : file.replace('.', `-${place + 1}.`));

export const reproductionPath = (run: string, place: number): string => join(run, numbered(reproductionFile, place));
export const causePath = (run: string, place: number): string => join(run, numbered(causeFile, place));

/**
 * Opens a reproduction: a plan that includes its operations and faults. Returns undefined if the reference is a
 * directory or the name of a run. Only checks the version; harness/plan/reproduction checks the content.
 */
export function openReproduction(reference: string): JsonObject | undefined {
  if (!isFile(reference)) {
    if (!reference.endsWith('.json')) return undefined;
    throw new UserError(`${reference}: no such file; name a reproduction that harness shrink wrote, or a run`);
  }
  const plan = readPlan(reference, false);
  // The file of a bug that cannot be shrunk has only its plan and its finding.
  if (plan?.reproduction !== undefined || plan?.finding !== undefined) return plan;
  throw new UserError(`${reference}: not a reproduction: it has no field reproduction; create one with harness shrink`);
}

/** A path of the file that is still right after the next run, which moves the link `latest`. */
export function lastingPath(file: string): string {
  const folder = dirname(file);
  return basename(folder) === latestName ? join(resolveDirectory(folder) ?? folder, basename(file)) : file;
}

/** Whether the run was shrunk. */
export const hasReproduction = ({ path }: Pick<OpenedRun, 'path'>): boolean => isFile(join(path, reproductionFile));

/** Opens the reproduction in the folder of a run, if it was shrunk. */
export function reproductionOf({ path }: Pick<OpenedRun, 'path'>): JsonObject | undefined {
  const file = join(path, reproductionFile);
  return isFile(file) ? openReproduction(file) : undefined;
}

/** Gives `work` a store inside the folder of a run, and removes it afterwards. */
export async function withTemporaryStore<T>(run: string, work: (store: string) => Promise<T>): Promise<T> {
  const store = join(run, `temporary-${process.pid}`);
  try {
    return await work(store);
  } finally {
    rmSync(store, { recursive: true, force: true });
  }
}

export function removeCause(run: string): void {
  const file = join(run, causeFile);
  try {
    rmSync(file, { force: true });
  } catch (cause) {
    throw storeError(cause, 'write', file);
  }
}

export const readTestFile = (run: string): Json | undefined => readJsonIfExists(join(run, testFile));

/** Replaces the results of a run, when later runs have added to its verdict. */
export function writeResults(run: string, results: Json): void {
  writeFileAtomically(join(run, resultsFile), `${stringifyJson(results, 2)}\n`);
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT' || codeOf(cause) === 'ENOTDIR') return false;
    throw storeError(cause, 'read', path);
  }
}
