/**
 * The store of recorded runs: one directory `<store>/<target>-<workload>/<timestamp>-<seed>/` per run. Creates, copies
 * and removes runs. Only this module and the `runs/` folder access the disk; the caller passes the time in.
 */
import { cpSync, existsSync, mkdirSync, renameSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { codeOf, storeError, temporaryFor, withStoreError } from './runs/json-file.ts';
import { repairLatest } from './runs/latest.ts';
import { listRuns, RunDirectory, type RunListing, reportFile } from './runs/run-directory.ts';

export { DEFAULT_STORE, type JsonObject, type OpenedRun, openRun, RUN_VERSION } from './runs/opened-run.ts';
export {
  historyFile,
  listRuns,
  planFile,
  RunDirectory,
  type RunListing,
  reportFile,
  resultsFile,
} from './runs/run-directory.ts';
export { AppendFile, HistoryWriter, NodeLog } from './runs/writers.ts';

/** The parts of the name of a run's folder. */
export interface RunName {
  readonly target: string;
  readonly workload: string;
  readonly startedAt: Date;
  readonly seed: number | string;
}

const MAX_ATTEMPTS = 100;

/** Creates the directory of a new run. Adds a number to the name if another run started in the same millisecond. */
export function createRun(storeDir: string, { target, workload, startedAt, seed }: RunName): RunDirectory {
  const store = resolve(storeDir);
  const test = join(store, `${safeName(target)}-${safeName(workload)}`);
  // Windows does not allow colons in file names.
  const name = `${startedAt.toISOString().replaceAll(':', '-')}-${safeName(String(seed))}`;
  for (let attempt = 1; ; attempt++) {
    const path = join(test, attempt === 1 ? name : `${name}-${attempt}`);
    try {
      // Another process may remove this folder at the same time, after it has removed the last run in it.
      makeDirectories(test);
      mkdirSync(path);
      return new RunDirectory(store, path);
    } catch (cause) {
      const isTaken = codeOf(cause) === 'EEXIST';
      const isFolderMissing = codeOf(cause) === 'ENOENT' && attempt < MAX_ATTEMPTS;
      if (!isTaken && !isFolderMissing) throw storeError(cause, 'create', path);
    }
  }
}

/** Copies a run from another store into this one, with the same name, and makes it `latest`. Returns the new path. */
export function copyRun(storeDir: string, path: string): string {
  const store = resolve(storeDir);
  const from = resolve(path);
  const test = join(store, basename(dirname(from)));
  const copy = join(test, basename(from));
  if (!existsSync(copy)) {
    // Copy to a hidden folder first, so that other processes never see an incomplete run.
    const hidden = temporaryFor(copy);
    withStoreError('write', copy, () => {
      makeDirectories(test);
      try {
        cpSync(from, hidden, { recursive: true });
        renameSync(hidden, copy);
      } catch (cause) {
        rmSync(hidden, { recursive: true, force: true });
        // Another process may have copied the same run in the meantime.
        if (!existsSync(copy)) throw cause;
      }
    });
  }
  new RunDirectory(store, copy).linkLatest();
  return copy;
}

/** Removes a run and points `latest` to the newest remaining run. */
export function removeRun(storeDir: string, path: string): void {
  const [store, run] = [resolve(storeDir), resolve(path)];
  const test = dirname(run);
  // Rename to a hidden folder first, so that other processes never see an incomplete run. They may create and remove
  // a run with the same name before this function returns, so the hidden name is random.
  const hidden = temporaryFor(run);
  withStoreError('remove', run, () => {
    try {
      renameSync(run, hidden);
    } catch (cause) {
      if (codeOf(cause) !== 'ENOENT') throw cause;
    }
    for (const directory of [test, store]) {
      if (!existsSync(directory)) continue;
      const isInside = ({ path: other }: RunListing): boolean => other.startsWith(`${directory}${sep}`);
      repairLatest(directory, () => listRuns(store).findLast(isInside)?.path);
    }
    rmSync(hidden, { recursive: true, force: true, maxRetries: 5 });
  });
  removeIfEmpty(test);
}

function removeIfEmpty(directory: string): void {
  try {
    rmdirSync(directory);
  } catch (cause) {
    // The folder contains other runs, or another process has already removed it.
    if (!['ENOTEMPTY', 'EEXIST', 'ENOENT'].includes(codeOf(cause) ?? '')) throw storeError(cause, 'remove', directory);
  }
}

/**
 * Creates a directory and its missing parents. Does not use the recursive mkdir of Node, which never returns if a
 * parent exists but rejects children with ENOENT, as /proc does.
 */
function makeDirectories(path: string): void {
  if (!existsSync(dirname(path))) makeDirectories(dirname(path));
  try {
    mkdirSync(path);
  } catch (cause) {
    if (codeOf(cause) !== 'EEXIST' || !statSync(path).isDirectory()) throw storeError(cause, 'create', path);
  }
}

/** Whether the run directory contains a report. */
export function hasReport(run: string): boolean {
  return existsSync(join(run, reportFile));
}

/** Replaces special characters, so that a name cannot point outside its directory. */
function safeName(part: string): string {
  return part.replaceAll(/[^\w.=+-]/g, '_');
}
