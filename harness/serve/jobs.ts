/**
 * The queue of runs that were started from the page. They run one at a time, each in its own process, because runs in
 * real time would disturb each other. The latest finished runs are kept for the page.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { UserError } from '../core/errors.ts';
import { type Json, objectOf } from '../core/json.ts';
import { storedVerdict, textOf } from '../explain/stored-verdicts.ts';
import { testText } from '../report/test-runs.ts';
import type { Job, JobProgress, JobRequest } from './api.ts';
import { AS_LINES, jsonIn, PROGRESS_VARIABLE, progressIn } from './progress-lines.ts';
import { refAt } from './run-place.ts';
import { optionalField, verdictWord } from './store-index.ts';

/** A valid request, ready to start. */
export interface PreparedRun {
  /** The equivalent command line. */
  readonly command: string;
  start(onProgress: (progress: JobProgress) => void): LaunchedRun;
}

export interface RunStarter {
  /** Rejects with a UserError if the request is invalid, with the same message as the command line. */
  prepare(request: JobRequest): Promise<PreparedRun>;
}

interface Entry {
  job: Job;
  readonly prepared: PreparedRun;
  run: LaunchedRun | undefined;
}

export const MAX_QUEUED = 20;
const MAX_KEPT = 50;
/**
 * When the server ends: the time for a run to stop and store its results, and then the time after a second interrupt.
 */
const SHUTDOWN_TIMEOUTS_MS = [10_000, 3_000];

export class JobQueue {
  readonly #starter: RunStarter;
  readonly #onChange: (job: Job) => void;
  readonly #entries: Entry[] = [];
  #count = 0;
  #current: Promise<void> | undefined;
  #isClosed = false;

  constructor(starter: RunStarter, onChange: (job: Job) => void) {
    this.#starter = starter;
    this.#onChange = onChange;
  }

  /** The latest first. */
  get jobs(): readonly Job[] {
    return this.#entries.map(({ job }) => job).reverse();
  }

  /** Rejects with a UserError if the request is invalid, the queue is full, or the server is closing. */
  async add(request: JobRequest): Promise<Job> {
    const prepared = await this.#starter.prepare(request);
    if (this.#isClosed) throw new UserError('this server is shutting down: start the run in a terminal');
    if (this.#entries.filter(({ job }) => job.state === 'queued').length >= MAX_QUEUED) {
      throw new UserError(`${MAX_QUEUED} runs are already waiting: wait until one has ended, or cancel one`);
    }
    const id = String(++this.#count);
    const job: Job = { id, kind: request.kind, command: prepared.command, state: 'queued', isCancelling: false };
    const entry: Entry = { job, prepared, run: undefined };
    this.#entries.push(entry);
    this.#dropOldest();
    this.#onChange(job);
    this.#next();
    return entry.job;
  }

  /**
   * Removes a waiting run from the queue. A running one stops early and its history so far is judged; a second call
   * ends it immediately.
   */
  cancel(id: string): Job | undefined {
    const entry = this.#entries.find(({ job }) => job.id === id);
    if (entry === undefined) return undefined;
    if (entry.job.state === 'queued') this.#update(entry, { state: 'cancelled' });
    if (entry.job.state === 'running') {
      entry.run?.interrupt();
      this.#update(entry, { isCancelling: true });
    }
    return entry.job;
  }

  /** Cancels all runs, and resolves when the running one has ended. Kills it if it does not stop in time. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { job } of this.#entries) this.cancel(job.id);
    const current = this.#current;
    const run = this.#entries.find(({ job }) => job.state === 'running')?.run;
    if (current === undefined || run === undefined) return;
    for (const [attempt, timeoutMs] of SHUTDOWN_TIMEOUTS_MS.entries()) {
      if (attempt > 0) run.interrupt();
      if (await endsWithin(current, timeoutMs)) return;
    }
    run.kill();
    await current;
  }

  #next(): void {
    if (this.#current !== undefined || this.#isClosed) return;
    const entry = this.#entries.find(({ job }) => job.state === 'queued');
    if (entry === undefined) return;
    this.#current = this.#perform(entry).finally(() => {
      this.#current = undefined;
      this.#next();
    });
  }

  async #perform(entry: Entry): Promise<void> {
    try {
      entry.run = entry.prepared.start((progress) => this.#update(entry, { progress }));
      this.#update(entry, { state: 'running' });
      const end = await entry.run.ended;
      this.#update(entry, outcomeOf(end, entry.job));
    } catch (error) {
      this.#update(entry, { state: 'failed', problem: error instanceof Error ? error.message : String(error) });
    }
  }

  #update(entry: Entry, change: Partial<Job>): void {
    entry.job = { ...entry.job, ...change };
    this.#onChange(entry.job);
  }

  #dropOldest(): void {
    const done = this.#entries.findIndex(({ job }) => job.state !== 'queued' && job.state !== 'running');
    if (this.#entries.length > MAX_KEPT && done >= 0) this.#entries.splice(done, 1);
  }
}

function outcomeOf({ code, output, errors }: RunEnd, { isCancelling }: Job): Partial<Job> {
  const { valid, run, interrupted, error, identical } = objectOf(output);
  const verdict = storedVerdict({ valid: valid ?? null });
  if (verdict !== 'none') {
    return {
      state: 'done',
      verdict: verdictWord(verdict),
      isInterrupted: interrupted === true,
      ...(typeof run === 'string' && { run: refAt(run) }),
      ...optionalField('testText', testText(output)),
      ...(typeof identical === 'boolean' ? { isIdentical: identical } : {}),
    };
  }
  if (isCancelling) return { state: 'cancelled' };
  const problem = textOf(error) ?? (errors || `the run ended with exit code ${code ?? 'none'} and printed no error`);
  return { state: 'failed', problem };
}

async function endsWithin(work: Promise<void>, timeoutMs: number): Promise<boolean> {
  const timer = new AbortController();
  const waited = sleep(timeoutMs, false, { signal: timer.signal }).catch(() => false);
  const ended = await Promise.race([work.then(() => true), waited]);
  timer.abort();
  return ended;
}

interface LaunchedRun {
  /** Never rejects. */
  readonly ended: Promise<RunEnd>;
  /** The first interrupt makes the run judge and store its history so far; the second one ends it immediately. */
  interrupt(): void;
  kill(): void;
}

/** How the process of a run ended. */
export interface RunEnd {
  /** Undefined if a signal ended the process. */
  readonly code: number | undefined;
  /** The JSON object that the command printed; undefined if it printed none. */
  readonly output: Json | undefined;
  /** The end of stderr, without the progress lines. */
  readonly errors: string;
}

const LONGEST_ERRORS = 10_000;

/**
 * Starts the harness again in a new process, with --json. The process reports its progress as JSON lines on stderr and
 * its result on stdout. It has its own process group, so that Ctrl-C in the terminal of the server does not reach it:
 * the server then stops it in an orderly way.
 */
export function launchRun(
  [program = process.execPath, ...before]: readonly string[],
  args: readonly string[],
  onProgress: (progress: JobProgress) => void,
): LaunchedRun {
  const child = execa(program, [...before, ...args], {
    detached: true,
    // execa would kill the child when the server exits, before the run could heal its faults and store its results.
    cleanup: false,
    reject: false,
    stdin: 'ignore',
    buffer: { stdout: true, stderr: false },
    env: { [PROGRESS_VARIABLE]: AS_LINES },
  });
  const errorLines: string[] = [];
  const signal = (name: 'SIGINT' | 'SIGKILL'): void => {
    child.kill(name);
  };
  // Stops the run if the server exits without closing.
  const onExit = (): void => signal('SIGINT');
  process.once('exit', onExit);
  const read = async (): Promise<void> => {
    for await (const line of child.iterable({ from: 'stderr' })) {
      const progress = progressIn(line);
      if (progress === undefined) errorLines.push(line);
      else onProgress(progress);
    }
  };
  const end = async (): Promise<RunEnd> => {
    const [{ exitCode, stdout, shortMessage }] = await Promise.all([child, read().catch(() => undefined)]);
    process.off('exit', onExit);
    const errors = errorLines.join('\n') || (exitCode === undefined ? (shortMessage ?? '') : '');
    return { code: exitCode, output: jsonIn(stdout), errors: errors.slice(-LONGEST_ERRORS) };
  };
  return { ended: end(), interrupt: () => signal('SIGINT'), kill: () => signal('SIGKILL') };
}
