/**
 * Converts the parts of a URL into the path of a run, a campaign or one of their files. This is the only check between a
 * request and the disk: names must match a strict pattern, and symbolic links are never followed, because a store can
 * contain runs from other people.
 */
import { type Dirent, lstatSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { reproductionFile } from '../../histories/runs/opened-run.ts';
import {
  causeFile,
  historyFile,
  mergedLogFile,
  planFile,
  reportFile,
  resultsFile,
  statesFile,
  testFile,
} from '../../histories/runs/run-directory.ts';
import { CAMPAIGNS, SUMMARY } from '../campaign/journal.ts';
import type { RunRef } from './api.ts';

/** The names that the store gives to runs. They contain no separators and do not begin with a dot. */
const PLAIN_NAME = /^\w[\w.=+-]{0,200}$/;

/** The files of a run that the server reads and sends. */
export const RUN_FILES: readonly string[] = [
  planFile,
  resultsFile,
  testFile,
  historyFile,
  statesFile,
  mergedLogFile,
  reproductionFile,
  causeFile,
  reportFile,
];

const LOGS = 'nodes';

export const isPlainName = (word: string): boolean => PLAIN_NAME.test(word);

export const refAt = (path: string): RunRef => ({ test: basename(dirname(path)), name: basename(path) });

/** The directory of a run; undefined if it does not exist. */
export function runDirectory(store: string, { test, name }: RunRef): string | undefined {
  if (!isPlainName(test) || !isPlainName(name)) return undefined;
  const folder = join(store, test);
  const directory = join(folder, name);
  return isDirectory(folder) && isDirectory(directory) ? directory : undefined;
}

/** The directory of a campaign; undefined if it does not exist, or if its summary is a link or a special file. */
export function campaignDirectory(store: string, name: string): string | undefined {
  const directory = runDirectory(store, { test: CAMPAIGNS, name });
  return directory === undefined || lstat(join(directory, SUMMARY))?.isFile() === false ? undefined : directory;
}

/** The folders of the campaigns that have ended, the latest first. */
export function campaignFolders(store: string): readonly string[] {
  const place = join(store, CAMPAIGNS);
  return (isDirectory(place) ? namesIn(place) : [])
    .flatMap((name) => {
      const summary = campaignDirectory(store, name) && lstat(join(place, name, SUMMARY));
      return summary ? { name, endedMs: summary.mtimeMs } : [];
    })
    .sort((a, b) => b.endedMs - a.endedMs)
    .map(({ name }) => name);
}

/** The path of a regression file in the directory of a campaign; undefined if it does not exist. */
export function regressionOf(directory: string, file: string): string | undefined {
  const place = join(directory, 'regressions');
  return isPlainName(file) && file.endsWith('.json') && isDirectory(place) ? fileAt(join(place, file)) : undefined;
}

/** The path of a file or a node log of a run; undefined if it does not exist or must not be sent. */
export function fileOf(directory: string, file: string): string | undefined {
  const [folder, log, ...more] = file.split('/');
  if (folder === LOGS && log !== undefined && more.length === 0) {
    const place = join(directory, folder);
    return isPlainName(log) && log.endsWith('.log') && isDirectory(place) ? fileAt(join(place, log)) : undefined;
  }
  return RUN_FILES.includes(file) ? fileAt(join(directory, file)) : undefined;
}

/** The paths of the node logs, relative to the run directory. */
export function nodeLogs(directory: string): readonly string[] {
  const place = join(directory, LOGS);
  return (isDirectory(place) ? namesIn(place) : []).map((log) => `${LOGS}/${log}`);
}

function namesIn(place: string): readonly string[] {
  try {
    return readdirSync(place).sort();
  } catch {
    return [];
  }
}

/**
 * Why a directory must not be read as a run: it contains a link or a special file (reading a pipe would block forever),
 * or it has neither a plan nor a history. Undefined if it can be read.
 */
export function directoryProblem(directory: string): string | undefined {
  let entries: readonly Dirent[];
  try {
    entries = readdirSync(directory, { withFileTypes: true });
  } catch (error) {
    return `cannot be read: ${error instanceof Error ? error.message : String(error)}`;
  }
  const odd = entries.find((entry) => !entry.isFile() && !entry.isDirectory());
  if (odd !== undefined) {
    const what = odd.isSymbolicLink() ? 'a link, and links are not followed' : 'neither a file nor a folder';
    return `${odd.name} is ${what}: copy the file itself into its place`;
  }
  const isRun = entries.some(({ name }) => name === planFile || name === historyFile);
  return isRun ? undefined : `has no ${planFile}: it is not a run, or the run ended immediately`;
}

function fileAt(path: string): string | undefined {
  return lstat(path)?.isFile() === true ? path : undefined;
}

const isDirectory = (path: string): boolean => lstat(path)?.isDirectory() === true;

/** Undefined for every error: what cannot be looked up is treated as missing. */
function lstat(path: string) {
  try {
    return lstatSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}
