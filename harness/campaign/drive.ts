/**
 * Gives the runs of a campaign that are not in its journal yet to the engine, and records their outcomes. Runs in real
 * time have a core of their own beside the simulated ones, and real-lane.ts makes them.
 */

import { CodeMistake, ProgramMistake, StartFailure, UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { START } from '../runner/result.ts';
import { type Finished, runMany } from '../search/engine.ts';
import { discard, type UnstoredRun } from '../search/kept-runs.ts';
import { outcomeWithAnyVictim, type RunPool, unjudgedOutcome } from '../search/run-pool.ts';
import { SearchAround } from './around.ts';
import { type Watched, watchedBy } from './bugs/condition.ts';
import type { KnownBug } from './bugs/known-bugs.ts';
import {
  countedRounds,
  type Lane,
  type RunNumber,
  realCount,
  realNumbers,
  simulatedNumbers,
  usesAllMinutes,
} from './campaign.ts';
import type { Need } from './draws/index.ts';
import { type DrawnRun, drawRun } from './draws/index.ts';
import { drawsVictims, hasSimulatedRuns } from './entry.ts';
import type { Journal } from './journal.ts';
import { RealLane, type RealTask, withoutNemeses } from './real-lane.ts';
import { crashRecord, type RunRecord, recordOf, storedPlanOf, withNewPlaces } from './record.ts';
import { leastPlayedFirst } from './trial-order.ts';

interface DriveOptions {
  readonly journal: Journal;
  readonly pool: RunPool;
  /** The store for failing runs in real time. */
  readonly store: string;
  readonly signal: AbortSignal;
  /** Environments that do not work on this machine. */
  readonly refused: ReadonlySet<string>;
  /** For the field of each record. */
  readonly otherCode?: string | undefined;
  readonly watched?: Watched;
  /** Some runs leave out what these bugs need. */
  readonly accepted?: readonly KnownBug[];
  /** A clock in milliseconds, with any origin. */
  now(): number;
  onRecord?(record: RunRecord, unstored?: UnstoredRun): void;
  /** Called several times a second, with the age of the campaign. */
  onTime?(atMs: number): void;
  /** Called for each run in real time that stays in the store. */
  onStored?(run: string): Promise<void>;
  /**
   * Called if an environment does not support a run, or not all of its nemeses. The campaign continues without them.
   */
  onRefusal?: ((env: string, because: string) => void) | undefined;
}

const MS_PER_MINUTE = 60_000;
const TIME_POLL_MS = 200;
/** The load that is worth a new cluster, and the time for its healing and verdict. */
const TRIALS_SECONDS = { fewest: 15, spare: 8 };

export function driveCampaign(options: DriveOptions): Promise<void> {
  return new CampaignDriver(options).run();
}

interface CampaignTask extends RealTask {
  readonly runNumber: RunNumber;
  readonly drawn: DrawnRun;
}

class CampaignDriver {
  readonly #options: DriveOptions;
  readonly #startedAt: number;
  /** Duration of earlier sessions of this campaign. */
  readonly #earlierMs: number;
  readonly #limitMs: number;
  /** Ends the other lane if one throws. */
  readonly #failed = new AbortController();
  readonly #signal: AbortSignal;
  readonly #refused: Set<string>;
  readonly #realLane: RealLane;
  readonly #around: SearchAround;
  readonly #watched: Watched;
  /** They end the runs in progress when the minutes are over. */
  readonly #timeOver = { real: new AbortController(), simulated: new AbortController() };
  /** The numbers of the runs with episodes or real trials that are in progress. */
  readonly #exploring = { real: new Set<number>(), simulated: new Set<number>() };
  #hasCollided = false;

  constructor(options: DriveOptions) {
    const { campaign, records } = options.journal;
    this.#options = options;
    this.#refused = new Set(options.refused);
    this.#signal = AbortSignal.any([options.signal, this.#failed.signal]);
    this.#around = new SearchAround(options.journal, options.accepted ?? []);
    this.#watched = options.watched ?? watchedBy([]);
    this.#realLane = new RealLane({
      watchedLogs: this.#watched.logs,
      jobs: options.pool.jobs,
      store: options.store,
      signal: AbortSignal.any([this.#signal, this.#timeOver.real.signal]),
      onImpossible: options.onRefusal,
    });
    this.#startedAt = options.now();
    this.#earlierMs = Math.max(0, ...records.slice(-64).map(({ atMs }) => atMs));
    this.#limitMs = (campaign.minutes ?? Number.POSITIVE_INFINITY) * MS_PER_MINUTE;
  }

  async run(): Promise<void> {
    const timer = setInterval(() => {
      this.#options.onTime?.(this.#atMs);
      this.#endIfTimeIsOver();
    }, TIME_POLL_MS);
    await this.#runLanes().finally(() => clearInterval(timer));
  }

  async #runLanes(): Promise<void> {
    const { journal, pool } = this.#options;
    const { entries } = journal.campaign;
    if (pool.jobs === 1) {
      // The lanes cannot run side by side, so they share the time.
      const isShared = usesAllMinutes(entries) && hasSimulatedRuns(entries);
      await this.#runReal(isShared ? this.#limitMs / 2 : this.#limitMs);
      await this.#runSimulated(() => 0);
      if (isShared) await this.#runReal(this.#limitMs);
      return;
    }
    let realJobs = Math.min(1, realCount(journal.campaign));
    const real = this.#runReal(this.#limitMs).finally(() => {
      realJobs = 0;
    });
    const lanes = [real, this.#runSimulated(() => realJobs)];
    await Promise.all(lanes.map((lane) => lane.catch((error: unknown) => this.#failed.abort(error))));
    this.#failed.signal.throwIfAborted();
  }

  async #runSimulated(spareJobs: () => number): Promise<void> {
    const { pool } = this.#options;
    if ([...this.#refused].some((env) => kindOfRun({ env }).hasVirtualTime)) return;
    // Without a count even a short campaign uses workers. A run that ended this process would end each resumption, too.
    const signal = AbortSignal.any([this.#signal, this.#timeOver.simulated.signal]);
    const numbers = this.#unfinished('simulated', simulatedNumbers(this.#options.journal.campaign));
    const waiting: number[] = [];
    do {
      const options = { pool, signal, timeMs: this.#limitMs - this.#atMs, spareJobs };
      for await (const finished of runMany(this.#simulatedTasks(numbers, waiting), options)) this.#finish(finished);
    } while (waiting.some((number) => this.#around.isReady(number)) && !signal.aborted && this.#atMs < this.#limitMs);
  }

  /** A run that has to learn from an unfinished one waits, and lets the others pass, so that no core is idle. */
  *#simulatedTasks(numbers: Iterator<number>, waiting: number[]): Generator<CampaignTask> {
    for (;;) {
      const isDue = waiting[0] !== undefined && this.#around.isReady(waiting[0]);
      const number: number | undefined = isDue ? waiting.shift() : numbers.next().value;
      if (number === undefined) return;
      if (this.#around.isReady(number)) yield this.#begun(this.#newTask({ lane: 'simulated', number }));
      else waiting.push(number);
    }
  }

  #begun(task: CampaignTask): CampaignTask {
    if ((task.plan.episodes ?? task.endsTrialsAt) !== undefined)
      this.#exploring[task.runNumber.lane].add(task.runNumber.number);
    return task;
  }

  #runReal(untilMs: number): Promise<void> {
    const { journal, onStored } = this.#options;
    return this.#realLane.run(this.#realTasks(), {
      // The first run begins in any case.
      mayBegin: (task, isAlone) =>
        !this.#refused.has(task.plan.env) && ((isAlone && !this.#hasRunIn('real')) || this.#endOf(task) <= untilMs),
      fitted: (task) => this.#begun(this.#fitted(task, untilMs)),
      onFinished: async (finished) => {
        this.#finish(finished);
        const run = finished.task.stored?.run ?? null;
        if (run !== null && journal.records.at(-1)?.run === run) await onStored?.(run);
      },
    });
  }

  *#realTasks(): Generator<CampaignTask> {
    const { campaign } = this.#options.journal;
    const counted = countedRounds(campaign.entries).length;
    let skipped = 0;
    for (const number of this.#unfinished('real', realNumbers(campaign))) {
      const task = this.#newTask({ lane: 'real', number });
      if (!this.#refused.has(task.plan.env)) {
        skipped = 0;
        yield task;
      }
      // The endless entries take turns, so after a whole round none of them can run.
      else if (number >= counted && ++skipped > campaign.entries.length) return;
    }
  }

  #hasRunIn(lane: Lane): boolean {
    return this.#options.journal.records.some((record) => record.lane === lane);
  }

  /** When a run would end that begins now. The latest run of its entry tells how long the start and the recovery take. */
  #endOf({ plan, drawn }: CampaignTask): number {
    const latest = this.#options.journal.records.findLast(({ entry }) => entry === drawn.entry);
    if (drawn.profile.trials !== undefined)
      return this.#atMs + this.#realLane.startMsOf(plan) + 1_000 * (TRIALS_SECONDS.fewest + TRIALS_SECONDS.spare);
    const loadSeconds = latest && storedPlanOf(latest)?.timeLimitSeconds;
    const extraMs = latest && loadSeconds !== undefined ? latest.wallMs - 1_000 * loadSeconds : 0;
    return this.#atMs + 1_000 * plan.timeLimitSeconds + Math.max(this.#realLane.startMsOf(plan), extraMs);
  }

  /** Trials can end at any time, so they take what is left of it. */
  #fitted(task: CampaignTask, untilMs: number): CampaignTask {
    if (task.drawn.profile.trials === undefined) return task;
    const earlier = this.#options.journal.records.filter(({ entry }) => entry === task.drawn.entry);
    const nemesis = leastPlayedFirst(task.plan.nemesis, earlier);
    const endsTrialsAt = Date.now() + untilMs - this.#atMs - 1_000 * TRIALS_SECONDS.spare;
    return {
      ...task,
      ...(nemesis !== task.plan.nemesis && { plan: { ...task.plan, nemesis } }),
      ...(Number.isFinite(endsTrialsAt) && { endsTrialsAt }),
    };
  }

  /**
   * Without any run a lane would have no verdict, so its first one may take longer. So may episodes, because they report
   * their races only at their end, and trials, which end their load in time.
   */
  #endIfTimeIsOver(): void {
    if (this.#atMs < this.#limitMs) return;
    for (const lane of ['real', 'simulated'] as const)
      if (this.#hasRunIn(lane) && this.#exploring[lane].size === 0) this.#timeOver[lane].abort();
  }

  #newTask(runNumber: RunNumber): CampaignTask {
    const task = this.#task(runNumber);
    const leftOut = this.#around.leftOutOf(runNumber, task.drawn.entry);
    return leftOut === undefined ? task : this.#task(runNumber, leftOut);
  }

  #task(runNumber: RunNumber, leftOut?: Need): CampaignTask {
    const { campaign } = this.#options.journal;
    const drawn = drawRun(campaign, { ...runNumber, leftOut });
    const { nemeses = [], draws } = campaign.entries[drawn.entry] ?? {};
    return {
      plan: drawn.plan,
      options: { watchedLogs: this.#watched.logs },
      runNumber,
      drawn,
      nemeses,
      ...(draws && { draws }),
    };
  }

  /**
   * Yields the numbers that are not in the journal. If another process works on the same campaign, both may execute the
   * same run. Then this one skips its next number, and returns to it at the end.
   */
  *#unfinished(lane: Lane, numbers: Iterable<number>): Generator<number> {
    const { journal } = this.#options;
    const postponed: number[] = [];
    for (const number of numbers) {
      if (journal.has({ lane, number })) continue;
      if (this.#hasCollided) postponed.push(number);
      else yield number;
      this.#hasCollided = false;
    }
    for (const number of postponed) if (!journal.has({ lane, number })) yield number;
  }

  get #atMs(): number {
    return this.#earlierMs + this.#options.now() - this.#startedAt;
  }

  /** Aborted runs do not get here. The campaign repeats them when it is resumed. */
  #finish(finished: Finished<CampaignTask>): void {
    const { runNumber, drawn, stored, plan } = finished.task;
    this.#exploring[runNumber.lane].delete(runNumber.number);
    const made = withoutNemeses(plan, stored?.without ?? []);
    const done = { ...runNumber, drawn, plan: made, run: stored?.run ?? null, atMs: this.#atMs };
    if (finished.outcome !== undefined) {
      const outcome = drawsVictims(finished.task) ? outcomeWithAnyVictim(finished.outcome) : finished.outcome;
      const record = withNewPlaces(recordOf(done, outcome, this.#watched.situations), this.#options.journal.records);
      this.#record({ ...record, ...(stored && { without: stored.without }) }, outcome.unstored);
      return;
    }
    const { error } = finished;
    if (!(error instanceof UserError)) this.#record(crashRecord(done, error));
    // One cluster that does not start must not end a night of runs.
    else if (error instanceof StartFailure && kindOfRun(plan).hasRealPrograms && this.#hasRunOf(drawn.entry)) {
      this.#record(recordOf(done, unjudgedOutcome(START, error.message)));
    } else if (error instanceof ProgramMistake && this.#hasRunOf(drawn.entry)) {
      this.#record(recordOf(done, unjudgedOutcome('lockstep', error.message)));
    } else if (error instanceof CodeMistake) {
      this.#record(recordOf(done, unjudgedOutcome('target', error.message)));
    } else this.#refuse(drawn.plan.env, error);
  }

  /** Whether the latest run of an entry had a cluster. If two in a row have none, the next will not have one either. */
  #hasRunOf(index: number): boolean {
    const latest = this.#options.journal.records.findLast(({ entry }) => entry === index);
    return latest !== undefined && (latest.outcome === 'invalid' || latest.cause?.checker !== START);
  }

  /** Skips an environment from now on, because it will not support the next run either. */
  #refuse(env: string, error: UserError): void {
    this.#refused.add(env);
    if (this.#options.onRefusal === undefined || kindOfRun({ env }).hasVirtualTime) throw error;
    this.#options.onRefusal(env, error.message);
  }

  #record(record: RunRecord, unstored?: UnstoredRun): void {
    const { journal, store, onRecord, otherCode } = this.#options;
    if (journal.append(otherCode === undefined ? record : { ...record, otherCode })) {
      onRecord?.(record, unstored);
      this.#endIfTimeIsOver();
      return;
    }
    // Another process has recorded this run in the meantime.
    this.#hasCollided = true;
    discard(record, { store });
  }
}
