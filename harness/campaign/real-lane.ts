/**
 * Makes the runs in real time of a campaign or a search. They go side by side if they cannot disturb each other, and
 * one that an overloaded machine may have made fail is repeated alone. The caller decides which runs may still begin.
 */

import { addTo } from '../core/lists.ts';
import { timerDelayMs } from '../core/time-limit.ts';
import { runKeepingEpisodes } from '../explain/episode-traffic.ts';
import type { TestPlan } from '../plan/plan.ts';
import { failsAs, failuresOf } from '../runner/bug/failure.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import { ImpossibleNemeses } from '../runner/faults/impossible.ts';
import { type Runner, runnerApart } from '../runner/namespaces/namespaced-run.ts';
import type { TestResult, Verdicts } from '../runner/result.ts';
import { runTest, warnByNode } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';
import { trialsAndWarningsIn } from '../runner/trials/trial-counts.ts';
import { withAnyVictim } from '../runner/verdict/missed-leader.ts';
import type { Finished, Task } from '../search/engine.ts';
import { discard, isCutShort, keepOrDrop } from '../search/kept-runs.ts';
import { trialAlone } from '../search/real-runs.ts';
import { itemsIn, outcomeWith, unjudgedOutcome } from '../search/run-pool.ts';
import { type Seat, SideBySide } from '../search/side-by-side.ts';
import { mayBeDisturbed } from './disturbed.ts';
import type { DrawnRun } from './draws/index.ts';
import { drawsVictims, type Entry } from './entry.ts';

/** Most real runs wait most of the time. The load of the machine decides how many of these places are used. */
const RUNS_PER_JOB = 8;
/** Near the end of the time, this many runs in a row are passed over in search of one that is short enough. */
const MOST_PASSED_OVER = 8;
const SHORTEST_REPETITION_MS = 5_000;

export interface RealTask extends Task, Partial<Pick<Entry, 'draws'>>, Pick<RunOptions, 'endsTrialsAt'> {
  readonly drawn: Pick<DrawnRun, 'entry'>;
  /** The nemeses that are left out if the machine does not support them. */
  readonly nemeses: Entry['nemeses'];
  /** Ends this run without a verdict. */
  readonly signal?: AbortSignal | undefined;
  /** Set when the run has ended. */
  readonly stored?: StoredRun;
}

export interface RealLaneOptions extends RealRunOptions {
  readonly jobs: number;
}

interface Turns<T extends RealTask> {
  /** Asked before a run waits for its seat, and again when it has one. */
  mayBegin(task: T, isAlone: boolean): boolean;
  /** The task as it runs if it begins now. */
  fitted?(task: T): T;
  /** Aborted runs do not get here. */
  onFinished(finished: Finished<T>): Promise<void>;
}

export class RealLane {
  readonly #options: RealLaneOptions;
  /** Ends the other runs if one throws. */
  readonly #failed = new AbortController();
  readonly #signal: AbortSignal;
  readonly #runs: RealRuns;
  /** By entry. Undefined: its runs go one at a time. */
  readonly #runners = new Map<number, Runner | undefined>();
  /** The verdicts of the trials that have failed alone, by their entry and trial. */
  readonly #confirmed = new Map<string, Verdicts[]>();

  constructor(options: RealLaneOptions) {
    this.#options = options;
    this.#signal = AbortSignal.any([options.signal, this.#failed.signal]);
    this.#runs = new RealRuns({ ...options, signal: this.#signal });
  }

  async run<T extends RealTask>(tasks: Iterable<T>, { mayBegin, fitted, onFinished }: Turns<T>): Promise<void> {
    const crowd = new SideBySide(RUNS_PER_JOB * this.#options.jobs);
    const running = new Set<Promise<void>>();
    let passedOver = 0;
    try {
      for (const task of tasks) {
        const fits = (): boolean => !this.#signal.aborted && mayBegin(task, running.size === 0);
        const runner = await this.#runnerOf(task);
        if (runner === undefined) await Promise.all(running);
        const seat = fits() ? await crowd.enter(runner === undefined) : undefined;
        if (seat !== undefined && fits()) {
          passedOver = 0;
          const run: Promise<void> = this.#runSeated(fitted?.(task) ?? task, { seat, crowd, runner })
            .then((finished) => finished && onFinished(finished))
            .catch((error: unknown) => this.#failed.abort(error))
            .finally(() => running.delete(run));
          running.add(run);
          continue;
        }
        seat?.leave();
        if (this.#signal.aborted || ++passedOver > MOST_PASSED_OVER) break;
      }
    } finally {
      await Promise.all(running);
      crowd.close();
    }
    this.#failed.signal.throwIfAborted();
  }

  /** How long the latest cluster of this target took to start, or 0. */
  startMsOf({ target }: TestPlan): number {
    return this.#runs.startMs.get(target) ?? 0;
  }

  async #runnerOf({ plan, drawn: { entry } }: RealTask): Promise<Runner | undefined> {
    if (this.#options.jobs > 1 && !this.#runners.has(entry)) {
      // The run itself reports a fabric that does not work.
      this.#runners.set(entry, await runnerApart(plan, this.#options.target).catch(() => undefined));
    }
    return this.#runners.get(entry);
  }

  async #runSeated<T extends RealTask>(
    task: T,
    { seat, crowd, runner }: { readonly seat: Seat; readonly crowd: SideBySide; readonly runner: Runner | undefined },
  ): Promise<Finished<T> | undefined> {
    const whole = await this.#runOnce(task, runner);
    if (whole === undefined || !mayBeDisturbed(whole, seat, this.#options.target)) {
      const kept = whole && (await this.#withTrialAlone(whole, runner));
      seat.leave();
      return kept;
    }
    const alone = crowd.enter(true);
    seat.leave();
    const own = await alone;
    // Its failed trial is shorter than the whole run, so it comes first.
    const trial = await this.#withTrialAlone(whole, runner, { isNeeded: true });
    const again =
      trial !== whole || this.#signal.aborted || !this.#hasTimeFor(task)
        ? undefined
        : await this.#runOnce(task, runner);
    own.leave();
    return trial !== whole ? trial : this.#better(whole, again, seat);
  }

  /** Repeats a failed trial in a new cluster. That run takes the place of the long one, if it has all its violations. */
  async #withTrialAlone<T extends RealTask>(
    whole: Finished<T>,
    runner: Runner | undefined,
    { isNeeded = false } = {},
  ): Promise<Finished<T>> {
    const { outcome } = whole;
    const task = isNeeded ? this.#withTimeForOneTrial(whole.task) : whole.task;
    const { failedIn, begun = 0 } = outcome?.result?.tested?.trials ?? {};
    if (outcome === undefined || failedIn === undefined || (begun === 1 && !isNeeded) || this.#signal.aborted)
      return whole;
    const plan = { ...task.plan, nemesis: trialAlone(task.plan, failedIn) };
    const failsAlike = (other: Verdicts): boolean =>
      failuresOf(outcome.problems).every((failure) => failsAs(other, failure, TOLERANCES.sameRule));
    const key = JSON.stringify([task.drawn.entry, failedIn]);
    if ((this.#confirmed.get(key)?.some(failsAlike) && !isNeeded) || !this.#hasTimeFor(task)) return whole;
    const leftMs = timerDelayMs((task.endsTrialsAt ?? Infinity) - Date.now());
    const alone = await this.#runOnce(
      { ...task, plan, signal: isNeeded ? undefined : AbortSignal.timeout(leftMs) },
      runner,
    );
    const again = alone?.outcome;
    const isSame = alone !== undefined && again !== undefined && failsAlike(again.problems);
    discard({ run: (isSame ? whole : alone)?.task.stored?.run ?? null }, this.#options);
    if (!isSame) return whole;
    addTo(this.#confirmed, key, outcome.problems);
    const both = {
      ...trialsAndWarningsIn([outcome, again]),
      nemesis: outcome.nemesis,
      checklist: itemsIn(outcome),
      faults: outcome.faults + again.faults,
      operations: outcome.operations + again.operations,
    };
    return { task: alone.task, outcome: { ...again, ...both }, cpuMs: 0 };
  }

  /** Without its repetition, the violation of a disturbed run would stay unknown. */
  #withTimeForOneTrial<T extends RealTask>(task: T): T {
    const { plan, endsTrialsAt } = task;
    const neededMs = this.startMsOf(plan) + SHORTEST_REPETITION_MS + 1_500 * plan.recoverySeconds;
    return { ...task, endsTrialsAt: endsTrialsAt && Math.max(endsTrialsAt, Date.now() + neededMs) };
  }

  #hasTimeFor({ plan, endsTrialsAt = Infinity }: RealTask): boolean {
    return Date.now() + this.startMsOf(plan) + SHORTEST_REPETITION_MS < endsTrialsAt;
  }

  /** Undefined if the run was aborted. */
  async #runOnce<T extends RealTask>(task: T, runner: Runner | undefined): Promise<Finished<T> | undefined> {
    try {
      const stored = await this.#runs.run(task.plan, task, runner);
      return stored.result && { task: { ...task, stored }, outcome: outcomeWith(stored.result), cpuMs: 0 };
    } catch (error) {
      return { task, error };
    }
  }

  /** The run that was alone counts. A violation that only the other one has shown is neither believed nor dropped. */
  #better<T extends RealTask>(first: Finished<T>, alone: Finished<T> | undefined, { overload }: Seat) {
    const { outcome } = first;
    if (alone === undefined && outcome?.valid === 'unknown' && !this.#signal.aborted) return first;
    const isUnconfirmed = outcome?.valid === false && alone?.outcome?.valid !== false;
    discard({ run: (isUnconfirmed ? alone : first)?.task.stored?.run ?? null }, this.#options);
    if (!isUnconfirmed) return alone;
    const because =
      `A run failed beside others while ${overload}, and ${alone ? 'not when it was alone' : 'was not repeated alone'}: ` +
      `replay it, or use --jobs 1. ${Object.values(outcome.problems)[0]?.because}`;
    const unjudged = unjudgedOutcome('machines', because);
    const [{ valid, problems }, checklist] = [unjudged, itemsIn(unjudged)];
    const result = outcome.result && { result: { ...outcome.result, valid, checkers: problems, checklist } };
    return { task: first.task, outcome: { ...outcome, valid, problems, checklist, ...result }, cpuMs: 0 };
  }
}

interface RealRunOptions extends Pick<RunOptions, 'target'> {
  readonly watchedLogs?: readonly string[] | undefined;
  readonly store: string;
  readonly signal: AbortSignal;
  /** Called when a nemesis turns out to be unsupported. It is left out of all further runs of the target. */
  readonly onImpossible?: ((env: string, because: string) => void) | undefined;
}

type Wishes = Pick<RealTask, 'nemeses' | 'draws' | 'endsTrialsAt' | 'signal'>;

interface StoredRun {
  /** Undefined if the run was interrupted before it had a verdict. */
  readonly result: TestResult | undefined;
  readonly run: string | null;
  /** Nemeses of the plan that were left out, because they are not supported. */
  readonly without: readonly string[];
}

/**
 * Executes runs in real time. Whether a machine supports a nemesis is known only when a cluster is running; unsupported
 * ones are left out of the plan.
 */
export class RealRuns {
  /** By target: how long its latest cluster took to start. */
  readonly startMs = new Map<string, number>();
  readonly #options: RealRunOptions;
  /** Unsupported nemeses, by environment and target. */
  readonly #impossible = new Map<string, Set<string>>();

  constructor(options: RealRunOptions) {
    this.#options = options;
  }

  async run(drawn: TestPlan, entry: Wishes, runner: Runner = runTest): Promise<StoredRun> {
    const impossible = this.#impossibleFor(drawn);
    for (;;) {
      const without = nemesesIn(drawn).filter((name) => impossible.has(name));
      try {
        return {
          ...(await this.#runAndStoreFailure(withoutNemeses(drawn, without), runner, entry)),
          without,
        };
      } catch (error) {
        if (!(error instanceof ImpossibleNemeses)) throw error;
        for (const name of error.nemeses) impossible.add(name);
        // If every nemesis of the entry is unsupported, nothing that the user asked for would be tested.
        if (entry.nemeses.every((name) => impossible.has(name))) throw error;
        this.#options.onImpossible?.(drawn.env, error.message);
      }
    }
  }

  #impossibleFor({ env, target }: TestPlan): Set<string> {
    const key = `${env}/${target}`;
    return this.#impossible.getOrInsert(key, new Set());
  }

  async #runAndStoreFailure(plan: TestPlan, runner: Runner, wishes: Wishes): Promise<Omit<StoredRun, 'without'>> {
    const { store, target, watchedLogs } = this.#options;
    // Node.js warns of a signal with more than ten listeners.
    const signal = AbortSignal.any([this.#options.signal, ...(wishes.signal ? [wishes.signal] : [])]);
    const [{ endsTrialsAt }, beganMs] = [wishes, performance.now()];
    const onProgress: RunOptions['onProgress'] = ({ operations }) => {
      if (operations === 0) this.startMs.set(plan.target, performance.now() - beganMs);
    };
    const options = { store, signal, target, watchedLogs, endsTrialsAt, onProgress, warn: warnByNode };
    const judged = await runKeepingEpisodes(plan, options, runner);
    const result = keepOrDrop(drawsVictims(wishes) ? withAnyVictim(judged) : judged, { store });
    return { result: isCutShort(result) ? undefined : result, run: result.run };
  }
}

/** Returns the plan without these nemeses, and with `none` if no other is left. */
export function withoutNemeses<T extends Pick<TestPlan, 'nemesis'>>(plan: T, names: readonly string[]): T {
  if (names.length === 0) return plan;
  const remaining = plan.nemesis.split(',').filter((text) => !names.includes(nameOf(text)));
  return { ...plan, nemesis: remaining.join(',') || 'none' };
}

export const nemesesIn = ({ nemesis }: Pick<TestPlan, 'nemesis'>): readonly string[] => nemesis.split(',').map(nameOf);
const nameOf = (text: string): string => text.split('@')[0] ?? text;
