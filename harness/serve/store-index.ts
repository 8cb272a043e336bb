/**
 * An index of the runs in a store. The names are available at once; the rows are read in the background, the newest
 * first, and read again when their files change. It polls the directories instead of watching them, because file
 * watching differs between systems and does not work on network file systems.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { latestName } from '../../histories/runs/latest.ts';
import { readTestFile } from '../../histories/runs/opened-run.ts';
import { causeFile, testFile } from '../../histories/runs/run-directory.ts';
import { type OpenedRun, openRun, planFile, resultsFile } from '../../histories/store.ts';
import { CAMPAIGNS } from '../campaign/journal.ts';
import { UserError, unlessRefused } from '../core/errors.ts';
import { type Json, objectOf } from '../core/json.ts';
import { causeOfStory } from '../explain/cause/stored-cause.ts';
import { numberOf, storedVerdict, storedVerdicts, textOf } from '../explain/stored-verdicts.ts';
import { laterRunName, storedTestRuns, testText } from '../report/test-runs.ts';
import type { RunRef, RunRow, RunVerdict } from './api.ts';
import { directoryProblem, isPlainName, refAt, runDirectory } from './run-place.ts';

export interface IndexedRun extends RunRef {
  /** Undefined until the run has been read. */
  readonly row: RunRow | undefined;
}

interface Entry extends RunRef {
  row: RunRow | undefined;
  stamp: string;
}

interface Folder {
  readonly mtimeMs: number;
  readonly entries: readonly Entry[];
}

/** The number of runs that are read before the event loop continues. This takes a few milliseconds. */
const BATCH = 20;
/** The minimum time between two notifications while runs are being read. */
const NOTIFY_INTERVAL_MS = 300;
/**
 * A folder that changed this recently is always listed again, because file systems with coarse times can hide a change.
 */
const MTIME_MARGIN_MS = 2_000;
/**
 * The number of runs without a verdict, the newest first, that are read again on each refresh. Older ones do not
 * change.
 */
const UNFINISHED = 200;
/** So many of the newest runs are also read again with a verdict, because their test adds its other runs and the cause later. */
const NEWEST = 20;

export class StoreIndex {
  readonly #store: string;
  readonly #changed: () => void;
  #folders: ReadonlyMap<string, Folder> = new Map();
  #entries: readonly Entry[] = [];
  #isReading = false;
  #isClosed = false;

  /** `changed` is called whenever `runs` has changed. */
  constructor(store: string, changed: () => void = () => {}) {
    this.#store = store;
    this.#changed = changed;
  }

  /** The newest first. */
  get runs(): readonly IndexedRun[] {
    return this.#entries;
  }

  get readCount(): number {
    return this.#entries.reduce((count, { row }) => (row === undefined ? count : count + 1), 0);
  }

  /** Looks for new, deleted and newly judged runs, and reads the remaining rows in the background. */
  refresh(): void {
    const before = this.#entries;
    this.#list();
    let isChanged = before !== this.#entries;
    const unfinished = this.#entries.filter(
      ({ row }, at) => row !== undefined && (at < NEWEST || row.verdict === 'none' || row.verdict === 'unreadable'),
    );
    for (const entry of unfinished.slice(0, UNFINISHED)) isChanged = this.#reread(entry) || isChanged;
    if (isChanged) this.#changed();
    void this.#readOn();
  }

  /** The rows of these runs, read again if their files have changed. */
  current(runs: readonly IndexedRun[]): readonly RunRow[] {
    const wanted = new Set(runs);
    return this.#entries.flatMap((entry) => {
      if (!wanted.has(entry)) return [];
      this.#reread(entry);
      return entry.row === undefined ? [] : [entry.row];
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Resolves when all runs have been read; for tests. */
  async complete(): Promise<void> {
    while (this.#isReading) await eventLoopTurn();
  }

  async #readOn(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    let notifiedAt = performance.now();
    let isPending = false;
    try {
      for (;;) {
        const batch = this.#entries.filter(({ row }) => row === undefined).slice(0, BATCH);
        if (batch.length === 0 || this.#isClosed) break;
        for (const entry of batch) this.#reread(entry);
        isPending = performance.now() - notifiedAt < NOTIFY_INTERVAL_MS;
        if (!isPending) {
          notifiedAt = performance.now();
          this.#changed();
        }
        await eventLoopTurn();
      }
    } finally {
      this.#isReading = false;
    }
    if (isPending && !this.#isClosed) this.#changed();
  }

  /** Returns whether the row was read again. */
  #reread(entry: Entry): boolean {
    const stamp = stampOf(join(this.#store, entry.test, entry.name));
    if (entry.row !== undefined && stamp === entry.stamp) return false;
    entry.stamp = stamp;
    entry.row = readRow(this.#store, entry);
    return true;
  }

  #list(): void {
    const tests = foldersIn(this.#store).filter((name) => name !== CAMPAIGNS);
    const folders = new Map(tests.map((test) => [test, this.#listFolder(test)]));
    const isSame =
      folders.size === this.#folders.size && [...folders].every(([test, folder]) => this.#folders.get(test) === folder);
    if (isSame) return;
    this.#folders = folders;
    this.#entries = [...folders.values()].flatMap(({ entries }) => entries).sort(newestFirst);
  }

  /** Returns the same object as before if the folder has not changed. */
  #listFolder(test: string): Folder {
    const path = join(this.#store, test);
    const known = this.#folders.get(test);
    const mtimeMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (known !== undefined && known.mtimeMs === mtimeMs && Date.now() - mtimeMs > MTIME_MARGIN_MS) return known;
    const names = foldersIn(path);
    const entries = new Map(known?.entries.map((entry) => [entry.name, entry]));
    const isSame = known !== undefined && names.length === entries.size && names.every((name) => entries.has(name));
    if (isSame && known.mtimeMs === mtimeMs) return known;
    return {
      mtimeMs,
      entries: isSame
        ? known.entries
        : names.map((name) => entries.get(name) ?? { test, name, row: undefined, stamp: '' }),
    };
  }
}

/** Excludes links, hidden folders, and `latest`, which is a copy of a run in the artifact of a CI job. */
function foldersIn(path: string): readonly string[] {
  try {
    return readdirSync(path, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.') && entry.name !== latestName)
      .map(({ name }) => name);
  } catch {
    // The folder was deleted in the meantime, or this user must not read it.
    return [];
  }
}

function stampOf(directory: string): string {
  return [planFile, resultsFile, testFile, causeFile]
    .map((file) => {
      try {
        const stat = statSync(join(directory, file), { throwIfNoEntry: false });
        return stat === undefined ? '-' : `${stat.mtimeMs}:${stat.size}`;
      } catch {
        return '?';
      }
    })
    .join(' ');
}

function newestFirst(a: Entry, b: Entry): number {
  if (a.name !== b.name) return a.name < b.name ? 1 : -1;
  return a.test < b.test ? -1 : 1;
}

/** Longer texts are shortened in the list. */
const LONGEST = 300;

function readRow(store: string, ref: RunRef): RunRow {
  const opened = openStoredRun(store, ref);
  return 'problem' in opened
    ? { ...named(ref), verdict: 'unreadable', because: shortened(withoutPlace(opened.problem, ref)) }
    : rowOf(opened.run);
}

/** Removes the name of the run from an error message, because the row shows it already. */
function withoutPlace(problem: string, { test, name }: RunRef): string {
  const place = `${test}/${name}`;
  return problem.startsWith(place) ? problem.slice(place.length).replace(/^(?:: |\/)/, '') : problem;
}

/** Opens a run of the store, or says in one sentence why that is not possible. */
export function openStoredRun(store: string, ref: RunRef): { readonly run: OpenedRun } | { readonly problem: string } {
  if (!isPlainName(ref.test) || !isPlainName(ref.name)) {
    return {
      problem: `${ref.test}/${ref.name}: names may have only letters, digits and . _ = + -: rename the directory`,
    };
  }
  const directory = runDirectory(store, ref);
  if (directory === undefined) return { problem: `${ref.test}/${ref.name}: there is no such run in the store` };
  const problem = directoryProblem(directory);
  if (problem !== undefined) return { problem: `${ref.test}/${ref.name}: ${problem}` };
  try {
    return { run: openRun(directory, store) };
  } catch (error) {
    return { problem: problemText(error, store) };
  }
}

/** The message of an error, with paths relative to the store. Unexpected errors get a prefix. */
export function problemText(error: unknown, store: string): string {
  const text = error instanceof Error ? error.message : String(error);
  return (error instanceof UserError ? text : `cannot be read: ${text}`).replaceAll(`${store}/`, '');
}

export function rowOf(run: OpenedRun): RunRow {
  const { test, name, plan, results } = run;
  const [worst] = storedVerdicts(results);
  const blamed = worst?.valid === true ? undefined : worst;
  const cause = blamed?.valid === false ? causeOfStory({ checker: blamed.checker }, run) : undefined;
  const { operations, interrupted } = objectOf(results);
  return {
    ...named({ test, name }),
    verdict: verdictOf(results),
    ...optionalField('target', text(plan.target)),
    ...optionalField('workload', text(plan.workload)),
    ...optionalField('env', text(plan.env)),
    ...optionalField('nemesis', text(plan.nemesis)),
    ...optionalField('bug', text(plan.bug)),
    ...optionalField('seed', numberOf(plan.seed)?.toString()),
    ...optionalField('nodes', numberOf(plan.nodes)),
    ...optionalField('timeLimitSeconds', numberOf(plan.timeLimitSeconds)),
    ...optionalField('operations', numberOf(operations)),
    ...(interrupted === true ? { isInterrupted: true } : {}),
    ...testFields(run),
    ...optionalField('checker', blamed && shortened(blamed.checker)),
    ...optionalField('because', text(cause?.symptom ?? blamed?.because)),
  };
}

function testFields({ path, results }: OpenedRun): Pick<RunRow, 'testText' | 'firstRun' | 'laterRun' | 'follows'> {
  const [runs, valid] = [storedTestRuns(results), storedVerdict(results)];
  const begun = storedTestRuns(unlessRefused(() => readTestFile(path))).firstRun;
  // A violation is the result of its test, also if that was killed before it ended.
  const firstRun = runs.firstRun ?? (valid === false ? begun : undefined);
  return {
    ...(begun && !firstRun && { follows: begun.keptRuns.map(refAt) }),
    ...optionalField('testText', text(testText(results))),
    ...(firstRun && {
      firstRun: {
        nemesis: shortened(firstRun.nemesis),
        seed: String(firstRun.seed),
        keptRuns: firstRun.keptRuns.map(refAt),
      },
      laterRun: runs.firstRun ? laterRunName(runs, valid) : 'later run',
    }),
  };
}

/** The start time and the seed, from the name of the run. */
function named(ref: RunRef): RunRef & Pick<RunRow, 'startedAt' | 'seed'> {
  const [, date, hours, minutes, rest, seed] = /^(\d{4}-\d\d-\d\dT)(\d\d)-(\d\d)-([\d.]+Z)-(\d+)/.exec(ref.name) ?? [];
  return {
    test: ref.test,
    name: ref.name,
    ...(date === undefined ? {} : { startedAt: `${date}${hours}:${minutes}:${rest}` }),
    ...optionalField('seed', seed),
  };
}

function verdictOf(results: Json | undefined): RunVerdict {
  const valid = storedVerdict(results);
  return valid === 'none' ? 'none' : verdictWord(valid);
}

export const verdictWord = (valid: boolean | 'unknown'): 'valid' | 'invalid' | 'unknown' =>
  valid === 'unknown' ? 'unknown' : valid ? 'valid' : 'invalid';
/** An object with this field, or an empty object if the value is undefined. For optional fields in object literals. */
export function optionalField<K extends string, T>(
  key: K,
  value: T | undefined,
): {
  readonly [key in K]?: T;
} {
  return value === undefined
    ? {}
    : ({ [key]: value } as {
        readonly [key in K]: T;
      });
}

function text(value: Json | undefined): string | undefined {
  const found = textOf(value);
  return found === undefined ? undefined : shortened(found);
}

export const shortened = (found: string): string => (found.length > LONGEST ? `${found.slice(0, LONGEST)}…` : found);
