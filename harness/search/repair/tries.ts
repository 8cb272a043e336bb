/**
 * Makes the runs near a failure, on all cores, and counts those that pass. `nearby.ts` chooses the runs. The limits are
 * counts, so a replay tries the same on every machine.
 */

import { resolve } from 'node:path';
import { setImmediate as afterEvents } from 'node:timers/promises';
import { kindOfRun } from '../../core/run-kind.ts';
import { repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import type { Failure, HitRate } from '../../plan/reproduction/reproduction.ts';
import { type Nearby, START, type TestResult } from '../../runner/result.ts';
import { tryRun } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';
import { withAnyVictim } from '../../runner/verdict/missed-leader.ts';
import type { AllOrders } from '../all-orders.ts';
import { outcomeOrThrow, runMany } from '../engine.ts';
import { misfitsOf } from '../misfits.ts';
import { doubtIn, type RunPool, sameThreadPool } from '../run-pool.ts';
import { checkingOnly, costOf, reusesProcesses } from '../search.ts';
import { HITS } from './hit-rate.ts';

export interface NearbyOptions extends Trying {
  /** Default: this thread. */
  readonly pool?: RunPool | undefined;
  /** `spent` goes from 0 to 1. */
  onProgress?(progress: { readonly runs: number; readonly spent: number }): void;
  /** Called for each invalid run, also if the search continues. */
  onInvalid?(result: TestResult): void;
  /** A frequent failure gets fewer runs, and a rare one more, within the limit of events. */
  readonly hitRate?: HitRate | undefined;
  /** Whether an invalid run ends the search. Default: each one does. */
  isSought?(result: TestResult): boolean;
  /** The runs of each part of an earlier search of this failure. They count without being made again, and new ones are added. */
  readonly madeNear?: Found[][] | undefined;
  /** Why this run could not have shown the failure. */
  untriedIn?(result: TestResult): string | undefined;
}

export interface Found {
  readonly plan: TestPlan;
  readonly result: TestResult;
}

export type PlanAt = (index: number) => TestPlan;

/** Each part of the search ends after this many runs, or events of the simulation. It makes at least `fewest` runs. */
const LIMITS = {
  schedule: { runs: 400, fewest: 20, events: 1_500_000 },
  seed: { runs: 10, fewest: 2, events: 600_000 },
  /** For a failure that no variation is known to hit. */
  onlySeeds: { runs: 20, fewest: 5, events: 6_000_000 },
} as const;

/** A failure that is as frequent as before escapes so many expected hits less than once in a hundred replays. */
const EXPECTED_HITS = 5;
/** The measured rate may be too high by chance, and half a repair makes a failure rarer. Each replay allows for this factor. */
const RARER_AFTER_EDIT = 10;

type Part = HitRate['of'];

export class Tries {
  /** The first valid schedule in which all recorded events have applied. */
  passing: TestPlan | undefined;
  /** After all orders, the other parts get only their fewest runs. They find races in memory, and with timers or workers. */
  orders: AllOrders | undefined;
  /** A run that could not be judged may be just the one with the failure, so no number of passes makes up for it. */
  doubt: string | undefined;
  passed = 0;
  readonly #failure: Failure;
  readonly #options: NearbyOptions;
  readonly #runs = { schedule: 0, seed: 0 };
  #parts = 0;
  #foundBy: Part | undefined;

  constructor(failure: Failure, options: NearbyOptions) {
    this.#failure = failure;
    this.#options = options;
  }

  get nearby(): Nearby {
    const foundBy = this.orders?.found ? 'schedule' : this.#foundBy;
    return {
      failure: this.#failure,
      schedules: this.#runs.schedule,
      seeds: this.#runs.seed,
      ...(this.orders?.tried && { episodes: this.orders.tried }),
      ...(foundBy && { foundBy }),
    };
  }

  /** Whether this invalid run ends the search. One that also fails without the planted bug says nothing about that bug. */
  async #endsAt({ plan, result }: Found, part: Part): Promise<boolean> {
    const { onInvalid, isSought = () => true } = this.#options;
    onInvalid?.(result);
    if (!isSought(result)) return false;
    const control = plan.bug === null ? undefined : await this.#runHere({ ...plan, bug: null });
    if (control?.valid === false && isSought(control)) return false;
    this.#foundBy = part;
    return true;
  }

  /** Returns the first run that ends the search. `most` replaces the limit of runs. */
  async among(part: Part, planAt: PlanAt, most?: number): Promise<Found | undefined> {
    const { target, onProgress } = this.#options;
    const { runs: usual, fewest, events: mostEvents } = this.#limitOf(part);
    const count = most ?? usual;
    let [runs, events] = [0, 0];
    for await (const { plan, result } of this.#judged(planAt, count)) {
      this.#runs[part]++;
      runs++;
      events += costOf(target, result);
      const spent = Math.max(runs / count, Math.min(runs / fewest, events / mostEvents));
      const ofAll = this.#runs.schedule === 0 ? spent : (spent + Number(part === 'seed')) / 2;
      onProgress?.({ runs: this.#runs.schedule + this.#runs.seed, spent: ofAll });
      if (result.valid === false && (await this.#endsAt({ plan, result }, part))) return { plan, result };
      this.#count({ plan, result }, part);
      if (spent >= 1 || this.doubt !== undefined) break;
      // A short run never lets the event loop run, so Ctrl+C and time limits would wait for the end of the search.
      await afterEvents();
    }
    return undefined;
  }

  /** Begins with the runs that an earlier search has made. */
  async *#judged(planAt: PlanAt, count: number): AsyncGenerator<Found> {
    const { target, signal, pool = sameThreadPool, madeNear } = this.#options;
    const made = madeNear?.[this.#parts] ?? [];
    if (madeNear) madeNear[this.#parts++] = made;
    yield* [...made];
    const first = planAt(0);
    // A worker finds a target file by its path from the working directory.
    const staysHere = first.inProgram || (first.targetFile && resolve(first.targetFile.path) !== target.location);
    const options = { ...this.#judging(first), keepsResult: true, ...(staysHere && { target }) };
    function* tasks(from: number) {
      for (let index = from; index < count; index++) yield { plan: planAt(index), options };
    }
    // The engine does not get the count, because the first runs often find the failure, or show that workers do not pay.
    for await (const finished of runMany(tasks(made.length), { pool, signal })) {
      const [{ plan }, outcome] = [finished.task, outcomeOrThrow(finished)];
      // Only new threads of a service decide that a run has failed.
      const isTrial = outcome.valid === false && options.isTrial && reusesProcesses(target);
      const judged = isTrial ? await this.#runHere(plan) : outcome.result;
      if (judged === undefined) {
        this.doubt ??= doubtIn(outcome)?.because;
        return;
      }
      const found = { plan, result: withAnyVictim(judged) };
      // After an abort, the engine skips the runs that had not ended, so later ones have no place in this order.
      if (!signal?.aborted) made.push(found);
      yield found;
    }
  }

  #count({ plan, result }: Found, part: Part): void {
    const gap = gapIn(result) ?? this.#options.untriedIn?.(result) ?? undecidedIn(result, this.#failure);
    if (gap !== undefined) this.doubt ??= `A run with seed ${plan.seed} may still have the failure. ${gap}`;
    if (result.valid !== true) return;
    this.passed++;
    if ((part === 'schedule' || repeatsOnlyBySeed(plan)) && misfitsOf(result).length === 0) this.passing ??= plan;
  }

  #limitOf(part: Part): { readonly runs: number; readonly fewest: number; readonly events: number } {
    const { of, hits = 0, runs = 0 } = this.#options.hitRate ?? {};
    const limit = LIMITS[part === 'seed' && (of === 'seed' || this.#runs.schedule === 0) ? 'onlySeeds' : part];
    if (this.orders?.isExhaustive) return { ...limit, runs: limit.fewest };
    const needed = of === part && hits > 0 ? Math.ceil((EXPECTED_HITS * runs) / hits) : 0;
    const isFrequent = part === 'schedule' && needed > 0 && hits >= HITS.fewest;
    const usual = isFrequent ? Math.min(limit.runs, RARER_AFTER_EDIT * needed) : limit.runs;
    return { ...limit, runs: Math.max(usual, needed) };
  }

  /** The calls of unchanged programs are compared with those of a whole run. */
  #judging(plan: TestPlan) {
    return kindOfRun(plan).replaysBy === 'seed' ? {} : { isTrial: true, judging: checkingOnly(this.#failure) };
  }

  #runHere(plan: TestPlan): Promise<TestResult | undefined> {
    return tryRun(plan, this.#options, { ...this.#judging(plan), isTrial: false });
  }
}

/** Why the checker of this failure could not decide, although it had something to judge. */
export function undecidedIn({ checkers, checklist }: TestResult, { checker }: Failure): string | undefined {
  const [own, item] = [checkers[checker], checklist?.find(({ name }) => name === checker)];
  return item?.state === 'undecided' && own?.valid === 'unknown' ? own.because : undefined;
}

/** Why the simulation could not start or judge these unchanged programs. */
export function gapIn({ plan, checkers }: TestResult): string | undefined {
  const verdict = checkers.simulation ?? checkers[START];
  return kindOfRun(plan).replaysBy === 'seed' && verdict?.valid === 'unknown' ? verdict.because : undefined;
}
