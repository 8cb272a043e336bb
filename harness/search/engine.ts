/**
 * The engine behind everything that makes many runs. It takes a sequence of plans, runs them on all cores, and yields
 * their outcomes in the order of the plans, so what a caller sees does not depend on the number of cores. It neither
 * draws plans nor stores runs.
 */

import { kindOfRun } from '../core/run-kind.ts';
import type { TestPlan } from '../plan/plan.ts';
import { type PoolRunOptions, type RunOutcome, type RunPool, sameThreadPool } from './run-pool.ts';

/** One run. Callers add their own fields, and get the task back with its outcome. */
export interface Task {
  readonly plan: TestPlan;
  readonly options?: PoolRunOptions | undefined;
  /** Makes the run in this thread instead of the pool, for example to store it. Undefined means aborted. */
  readonly runHere?: (() => Promise<RunOutcome | undefined>) | undefined;
}

/** A run with a verdict and its processor time, or with the error that it threw. */
export type Finished<T extends Task> =
  | { readonly task: T; readonly outcome: RunOutcome; readonly cpuMs: number }
  | { readonly task: T; readonly outcome?: undefined; readonly error: unknown };

export interface EngineOptions {
  readonly pool: RunPool;
  /** The maximum number of runs. Pass it if it is known: it tells the engine whether workers pay off. */
  readonly count?: number | undefined;
  /** No task is taken after this time, except for the first. Runs that have begun end normally. */
  readonly timeMs?: number | undefined;
  /** Aborts the runs in progress. Runs that had ended are still yielded. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Task N is taken from the sequence only after the caller has handled the outcome of task N - lookahead. A sequence
   * that derives plans from outcomes is repeatable if it uses no later outcome than that one.
   */
  readonly lookahead?: number | undefined;
  /** The number of cores to leave to other work at the moment. */
  readonly spareJobs?: () => number;
}

/** Large, because one long run must not leave the other cores without tiny ones. */
const LOOKAHEAD_PER_JOB = 512;

/**
 * Runs the tasks, and yields each run that was not aborted. To stop at a failure, leave the loop: later runs are then
 * aborted and dropped. Runs in real time, and runs of a target that is an object, go one at a time in this thread;
 * campaigns and searches have real-lane.ts for the former.
 */
export async function* runMany<T extends Task>(
  tasks: Iterable<T>,
  options: EngineOptions,
): AsyncGenerator<Finished<T>> {
  const engine = new Engine(tasks[Symbol.iterator](), options);
  try {
    for (let run = await engine.next(); run !== undefined; run = await engine.next()) {
      if (run.finished !== undefined) yield run.finished;
    }
  } finally {
    engine.stop();
  }
}

/** Returns the outcome of a run, or throws its error. */
export function outcomeOrThrow(finished: Finished<Task>): RunOutcome {
  if (finished.outcome === undefined) throw finished.error;
  return finished.outcome;
}

interface Run<T extends Task> {
  isOver: boolean;
  /** Undefined for a run that is in progress or was aborted. */
  finished: Finished<T> | undefined;
}

class Engine<T extends Task> {
  readonly #tasks: Iterator<T>;
  readonly #options: EngineOptions;
  readonly #stop = new AbortController();
  readonly #startedAt = performance.now();
  readonly #cost = new CostEstimate();
  /** The runs that have begun and were not yet returned, in the order of their tasks. */
  readonly #runs: Run<T>[] = [];
  /** A task that waits until all runs before it were returned. */
  #waiting: T | undefined;
  #taken = 0;
  #running = 0;
  #isExhausted = false;
  #usesPool: boolean;
  #wake = (): void => {};

  constructor(tasks: Iterator<T>, options: EngineOptions) {
    this.#tasks = tasks;
    this.#options = options;
    this.#usesPool = options.pool.isLazy !== true;
    if (options.signal?.aborted) this.stop();
    options.signal?.addEventListener('abort', () => this.stop(), { signal: this.#stop.signal });
  }

  stop(): void {
    this.#stop.abort();
  }

  /** Runs begin only in here, so none shares this thread with what the caller does between two outcomes. */
  async next(): Promise<Run<T> | undefined> {
    for (;;) {
      if (this.#runs[0]?.isOver) return this.#runs.shift();
      this.#fill();
      if (this.#runs.length > 0) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        continue;
      }
      const task = this.#waiting;
      this.#waiting = undefined;
      if (task === undefined || this.#stop.signal.aborted) return undefined;
      const finished = await this.#run(task, this.#usesPool ? this.#options.pool : sameThreadPool);
      if (finished?.outcome !== undefined && !staysHere(task)) this.#cost.add(finished.cpuMs);
      return { isOver: true, finished };
    }
  }

  #fill(): void {
    const { pool, lookahead = LOOKAHEAD_PER_JOB * pool.jobs, spareJobs } = this.#options;
    const spare = spareJobs?.() ?? 0;
    const capacity = spare > 0 ? Math.max(1, pool.jobs - spare) : (pool.capacity ?? pool.jobs);
    // The other work may be a run in real time, which needs this thread.
    this.#usesPool ||= spare > 0 || this.#cost.needsWorkers(this.#remaining);
    while (this.#waiting === undefined && this.#running < capacity && this.#runs.length < lookahead) {
      const task = this.#take();
      if (task === undefined) return;
      if (staysHere(task) || !this.#usesPool) this.#waiting = task;
      else this.#begin(task);
    }
  }

  #take(): T | undefined {
    if (this.#isExhausted || this.#isOver || this.#taken === this.#options.count) return undefined;
    const next = this.#tasks.next();
    this.#isExhausted = next.done === true;
    this.#taken++;
    return next.done === true ? undefined : next.value;
  }

  #begin(task: T): void {
    const run: Run<T> = { isOver: false, finished: undefined };
    this.#runs.push(run);
    this.#running++;
    void this.#run(task, this.#options.pool).then((finished) => {
      run.isOver = true;
      run.finished = finished;
      this.#running--;
      this.#wake();
    });
  }

  async #run(task: T, pool: RunPool): Promise<Finished<T> | undefined> {
    try {
      const outcome = await (task.runHere?.() ?? pool.run(task.plan, this.#stop.signal, task.options));
      return outcome && { task, outcome, cpuMs: outcome.cpuMs ?? outcome.wallMs };
    } catch (error) {
      return { task, error };
    }
  }

  get #isOver(): boolean {
    const leftMs = this.#taken === 0 ? this.#options.timeMs : this.#remaining.ms;
    return this.#stop.signal.aborted || (leftMs ?? 1) <= 0;
  }

  get #remaining(): Remaining {
    const { count, timeMs } = this.#options;
    return {
      runs: count === undefined ? undefined : count - this.#taken,
      ms: timeMs === undefined ? undefined : timeMs - (performance.now() - this.#startedAt),
    };
  }
}

const staysHere = ({ plan, options, runHere }: Task): boolean =>
  runHere !== undefined || !kindOfRun(plan).hasVirtualTime || options?.target !== undefined;

interface Remaining {
  readonly runs: number | undefined;
  readonly ms: number | undefined;
}

/** A worker needs about a second to load the harness and compile its hot code. Less work than this is faster without. */
const WORTH_WORKERS_MS = 3_000;
const ASSUMED_RUN_MS = 15;
/** The first run of a process takes about this many times as long as later ones. */
const COLD_FACTOR = 4;

/** Estimates the work that is left from the runs that this thread has made. */
class CostEstimate {
  #runs = 0;
  #totalMs = 0;

  add(cpuMs: number): void {
    this.#totalMs += this.#runs++ === 0 ? cpuMs / COLD_FACTOR : cpuMs;
  }

  needsWorkers({ runs, ms }: Remaining): boolean {
    // Without a known end, assume that twice as much is left as was done.
    if (runs === undefined) return (ms ?? 2 * this.#totalMs) > WORTH_WORKERS_MS;
    const runMs = this.#runs === 0 ? ASSUMED_RUN_MS : this.#totalMs / this.#runs;
    return runs > 1 && Math.min(runs * runMs, ms ?? Number.POSITIVE_INFINITY) > WORTH_WORKERS_MS;
  }
}
