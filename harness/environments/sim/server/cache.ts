/**
 * Keeps what is slow to make and the same for many runs: the compiled library, and the folders that initdb has made.
 * The cache holds programs, so it must be private to its user. It can be deleted at any time between runs.
 */
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { StartFailure } from '../../../core/errors.ts';

const NAME = 'consistency-harness';
const UNFINISHED = 'unfinished-';
/** An unfinished entry of this age belongs to a run that was killed. */
const ABANDONED_MS = 3_600_000;

/** Creates the folder if necessary. A user without a home gets one among the temporary files. */
function cacheFolder(): string {
  const { XDG_CACHE_HOME = '', HOME = '' } = process.env;
  const own = isAbsolute(XDG_CACHE_HOME) ? XDG_CACHE_HOME : join(HOME, '.cache');
  const candidates = [join(own, NAME), join(tmpdir(), `${NAME}-${process.getuid?.()}`)].filter(isAbsolute);
  const found = candidates.find(makePrivate);
  if (found !== undefined) return found;
  throw new StartFailure(
    `cannot use ${candidates.join(' or ')} as a cache that only you can write: set XDG_CACHE_HOME to a folder of yours`,
  );
}

function makePrivate(folder: string): boolean {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const status = lstatSync(folder);
    return status.isDirectory() && status.uid === process.getuid?.() && (status.mode & 0o277) === 0o200;
  } catch {
    return false;
  }
}

export interface CacheEntry {
  readonly name: string;
  /** Everything that the content depends on. */
  readonly inputs: readonly (string | Uint8Array)[];
}

function pathOf({ name, inputs }: CacheEntry): string {
  const hash = createHash('sha256');
  for (const input of inputs) hash.update(`${input.length} `).update(input);
  return join(cacheFolder(), `${name}-${hash.digest('hex').slice(0, 24)}`);
}

/** Returns the folder of the entry. Runs that miss it at the same time each fill a folder, and the first one is kept. */
export function cached(entry: CacheEntry, fill: (folder: string) => void): string {
  const path = pathOf(entry);
  if (existsSync(path)) return path;
  const cache = cacheFolder();
  const unfinished = mkdtempSync(join(cache, UNFINISHED));
  try {
    removeAbandoned(cache, lstatSync(unfinished).mtimeMs - ABANDONED_MS);
    fill(unfinished);
    renameSync(unfinished, path);
  } catch (error) {
    if (!existsSync(path)) throw error;
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
  return path;
}

function removeAbandoned(cache: string, beforeMs: number): void {
  for (const name of readdirSync(cache).filter((entry) => entry.startsWith(UNFINISHED))) {
    const changedMs = lstatSync(join(cache, name), { throwIfNoEntry: false })?.mtimeMs ?? beforeMs;
    if (changedMs < beforeMs) rmSync(join(cache, name), { recursive: true, force: true });
  }
}
