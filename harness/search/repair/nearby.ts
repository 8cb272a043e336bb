/**
 * A failure is not repaired just because its exact schedule passes, so this module searches near
 * it: all orders of its statements or other schedules of the same events, and the original test with other seeds. The search stores nothing. Its limits
 * are counts, so it finds the same on every machine.
 */

import type { Op } from '../../../histories/op.ts';
import { withAnyPlace } from '../../../nemesis/stalls/stall.ts';
import type { Target } from '../../../targets/target.ts';
import { isService } from '../../../targets/target.ts';
import { randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { nsToMs } from '../../core/time.ts';
import { DEFAULTS, type ReproductionPlan, repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import { replayLine } from '../../plan/replay-line.ts';
import {
  type Failure,
  type HitRate,
  type Original,
  originalOf,
  type Reproduction,
} from '../../plan/reproduction/reproduction.ts';
import type { Targeted } from '../../plan/test.ts';
import { failsAs, failuresOf, needsFinalReads } from '../../runner/bug/failure.ts';
import { allowingRenames, isSameSymptom, TOLERANCES, type Tolerance } from '../../runner/bug/symptom.ts';
import { type Nearby, notValid, START, type TestResult } from '../../runner/result.ts';
import { tryRun } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';
import { withAnyVictim } from '../../runner/verdict/missed-leader.ts';
import { type AllOrders, refusalDoubt, tryAllOrders } from '../all-orders.ts';
import { outcomeOrThrow, runMany } from '../engine.ts';
import { hasMissedCue, misfitsOf } from '../misfits.ts';
import { isIdle, outcomeOf, outcomeWith, sameThreadPool } from '../run-pool.ts';
import { checkingOnly, checkingOptions, costOf, reusesProcesses, tryCandidate } from '../search.ts';
import { CALM_GAP_MS, calmPlan, type Ending, endingsIn, suspects, tookEffect } from './calm-run.ts';
import {
  canShowRepair,
  type Measuring,
  measureHitRate,
  passesForRepair,
  type ReplayRate,
  tooRareText,
} from './hit-rate.ts';
import { doubtOfUnserved } from './late-recovery.ts';
import { timedPlan } from './timed-faults.ts';
import { type Pace, variationOf } from './variations.ts';

export interface NearbyOptions extends Trying {
  /** `spent` goes from 0 to 1. */
  onProgress?(progress: { readonly runs: number; readonly spent: number }): void;
  /** Called for each invalid run, also if it fails in another way and the search continues. */
  onInvalid?(result: TestResult): void;
  /** The search goes on until it has enough runs for this rate. Without it, the usual limits count as enough. */
  readonly hitRate?: ReplayRate | undefined;
  /** For unchanged programs: whether a run passes if its faults found no leader, and hit random nodes. */
  readonly allowsAnyVictim?: boolean;
  /** Whether an invalid run ends the search. Default: any other schedule does, and another seed with the same failure. */
  isSought?(result: TestResult): boolean;
}

/** A run of the exact schedule that has found no violation. */
export interface ExactRun {
  readonly result: TestResult;
  readonly history: readonly Op[];
}

interface Found {
  readonly plan: TestPlan;
  readonly result: TestResult;
}

export interface Searched {
  readonly nearby: Nearby;
  /** A run that fails. */
  readonly found?: Found;
  /** A schedule that passes, if the exact one could not be judged or had events that did not apply. */
  readonly passing?: TestPlan;
  /** Why the runs that passed do not show a repair. */
  readonly doubt?: string;
  /** The same if the runs were in order, and only too unlikely to hit the failure. */
  readonly weakness?: string | undefined;
}

/** Each part of the search ends after this many runs, or events of the simulation. It makes at least `fewest` runs. */
const LIMITS = {
  schedule: { runs: 400, fewest: 20, events: 1_500_000 },
  seed: { runs: 10, fewest: 2, events: 600_000 },
} as const;
/** The search gives up if fewer of its runs are valid. */
const RUNS_PER_PASS = 3;
/** The original test is shortened to this many operations. */
const MOST_OPERATIONS = { program: 2_000, service: 300 };
/** The distances between the operations of calm runs: shorter than a lease, and longer than a slow request. */
const CALM_GAPS_MS = [50, CALM_GAP_MS];
/** A correct cluster may refuse all requests until it has its first leader. */
const FIRST_ELECTION_MS = 10_000;

export async function searchNearby(plan: ReproductionPlan, exact: ExactRun, options: NearbyOptions): Promise<Searched> {
  const { failure } = plan.reproduction;
  const { target } = options;
  const search = new NearbySearch(failure, options);
  const orders = await tryAllOrders(plan, options, { onSpent: (spent) => options.onProgress?.({ runs: 0, spent }) });
  search.orders = orders;
  if (orders?.found && orders.result) {
    options.onInvalid?.(orders.result);
    return { nearby: search.nearby, found: { plan: orders.found, result: orders.result } };
  }
  if (plan.reproduction.episodes !== undefined) {
    const doubt = interruption(options) ?? episodeDoubt(plan, exact, orders);
    return { nearby: search.nearby, ...(doubt !== undefined && { doubt }) };
  }
  const { pace, broken: ending } = await tryCalmly(plan, exact, options);
  const hidden = ending ? brokenText(ending) : await doubtOfUnserved(plan, exact.history, options);
  const broken = hidden && (interruption(options) ?? hidden);
  const original = originalPlan(plan, target);
  const timed = hasMissedCue(exact.result) ? timedPlan({ plan, target }) : undefined;
  const near = (one: ReproductionPlan): PlanAt => variationsOf({ plan: one, target }, pace, 'nearby');
  const found =
    (timed && (await search.once(timed))) ??
    (await search.among('schedule', near(plan), plan.seed)) ??
    (timed && search.passing === undefined ? await search.amongTimed(timed, near(timed)) : undefined) ??
    (original && search.gapDoubt === undefined ? await search.amongSeeds(original) : undefined);
  if (found !== undefined) return { nearby: search.nearby, found };
  const doubt =
    search.gapDoubt ??
    broken ??
    (search.passing === undefined ? misfitDoubt(exact.result) : undefined) ??
    interruption(options) ??
    bugDoubt(plan);
  if (doubt !== undefined) return { nearby: search.nearby, doubt };
  const passing = lacksOccasion(exact.result, failure) ? search.passing : undefined;
  return { nearby: search.nearby, weakness: search.weakness, ...(passing && { passing }) };
}

type PlanAt = (index: number, needsNewSeed?: boolean) => TestPlan;

const variationsOf =
  (of: Targeted<ReproductionPlan>, pace: Pace, stream: string): PlanAt =>
  (index, needsNewSeed = true) => {
    const random = randomOf(of.plan.seed).fork(stream).fork(String(index));
    return { ...variationOf(of, pace, random), ...(needsNewSeed && { seed: random.int(2 ** 31) }) };
  };

const seedsOf =
  (plan: TestPlan, first = 0): PlanAt =>
  (index) => ({ ...plan, nemesis: withAnyPlace(plan.nemesis), seed: nextSeed(plan.seed, first + index) });

/** How often the search near a simulated run finds its failure while the bug is there. */
export async function hitRateNear(plan: TestPlan, failure: Failure, options: Measuring): Promise<HitRate> {
  const ofTest = (test: TestPlan | undefined) => (test ? [{ of: 'seed', planAt: seedsOf(test, 1) } as const] : []);
  if (plan.reproduction === undefined) return measureHitRate(ofTest(plan), failure, options);
  const own = { plan: { ...plan, reproduction: plan.reproduction }, target: options.target };
  const history = await historyOf(own.plan, options);
  const { pace } = await tryCalmly(own.plan, { history }, options, tryCandidate);
  const variations = { of: 'schedule', planAt: variationsOf(own, pace, 'hit rate') } as const;
  return measureHitRate([variations, ...ofTest(originalPlan(own.plan, own.target))], failure, options);
}

export async function historyOf(plan: ReproductionPlan, trying: Trying): Promise<readonly Op[]> {
  let history: readonly Op[] = [];
  const onHistory = (recorded: readonly Op[]): void => {
    history = recorded;
  };
  await tryCandidate(plan, trying, { isTrial: true, judging: checkingOptions(plan), onHistory });
  return history;
}

/** Orders that did not go as planned may include the one that failed, unless the exact replay has followed it. */
function episodeDoubt(plan: ReproductionPlan, exact: ExactRun, orders: AllOrders | undefined): string | undefined {
  if (orders === undefined)
    return misfitDoubt(exact.result) ?? refusalDoubt(plan.reproduction.operations, exact.history);
  const hasStrayed = orders.tried?.groups.some(({ strayed }) => strayed > 0);
  return orders.doubt ?? (hasStrayed ? misfitDoubt(exact.result) : undefined);
}

/** A repair can change a short run so much that its checker has nothing to judge. Errors of clients stay unknown. */
function lacksOccasion(result: TestResult, { checker }: Failure): boolean {
  const undecided = notValid(result.checkers).map(([name]) => name);
  return undecided.length === 0 ? misfitsOf(result).length > 0 : undecided.every((name) => name === checker);
}

/** The same for a failing run that was not shrunk, and that has passed now. Only other seeds are near it. */
export async function searchOtherSeeds(plan: TestPlan, failure: Failure, options: NearbyOptions): Promise<Searched> {
  const search = new NearbySearch(failure, options);
  const found = await search.amongSeeds({ ...plan, seed: nextSeed(plan.seed, 1) });
  const doubt = found === undefined ? (search.gapDoubt ?? interruption(options)) : undefined;
  return {
    nearby: search.nearby,
    weakness: search.weakness,
    ...(found && { found }),
    ...(search.passing && { passing: search.passing }),
    ...(doubt !== undefined && { doubt }),
  };
}

/** Why a run of the exact schedule alone does not show a repair. `advice` follows events that do not fit. */
export function exactDoubt(result: TestResult, advice?: string): string | undefined {
  if (result.interrupted) return INTERRUPTED;
  const misfit = misfitDoubt(result);
  if (misfit === undefined) return bugDoubt(result.plan);
  return advice === undefined ? misfit : `${misfit} ${advice}`;
}

/** Why the simulation could not start or judge these unchanged programs. */
export function gapIn({ plan, checkers }: TestResult): string | undefined {
  const verdict = checkers.simulation ?? checkers[START];
  return kindOfRun(plan).replaysBy === 'seed' && verdict?.valid === 'unknown' ? verdict.because : undefined;
}

const MAY_BE_RENAMED =
  'A run near it has the same error in another function. That is another bug, or this one after a rename: fix that crash, and replay again.';

export const INTERRUPTED = 'The replay was interrupted before it had tried enough.';
const interruption = ({ signal }: NearbyOptions) => (signal?.aborted === true ? INTERRUPTED : undefined);

function misfitDoubt(result: TestResult): string | undefined {
  const misfits = misfitsOf(result).map(({ event, why, awaited }) => {
    const advice = awaited && ` (${awaited.event}; if that has another name now, edit reproduction.${awaited.field})`;
    return `${event}: ${why}${advice ?? ''}`;
  });
  if (misfits.length === 0) return undefined;
  return `The failure may be missing only because these events do not fit the current code: ${misfits.join('; ')}.`;
}

const bugDoubt = ({ bug }: TestPlan): string | undefined =>
  bug === null ? undefined : `The planted bug ${bug} did not show, so this reproduction no longer tests it.`;

function brokenText({ operation: { f, client }, type, error }: Ending): string {
  const how = type === 'open' ? 'got no answer' : `ended with ${JSON.stringify(error ?? type)}`;
  return (
    `The ${f} of client ${client} no longer completes: even without faults and races, it ${how}. ` +
    'So the run does not show whether the failure is repaired.'
  );
}

async function tryCalmly(
  plan: ReproductionPlan,
  { history }: Pick<ExactRun, 'history'>,
  options: NearbyOptions,
  runOnce = tryRun,
): Promise<{ readonly pace: Pace; readonly broken: Ending | undefined }> {
  const { operations, faults, failure, healAtMs } = plan.reproduction;
  // A calm run has no healing and no wait before its last reads. A correct system may need both.
  const canJudge = healAtMs === undefined && !needsFinalReads(failure);
  const firstMs = [...operations, ...faults].reduce((first, { atMs }) => Math.min(first, atMs), Infinity);
  const begunMs = nsToMs(history[0]?.time ?? 0);
  const readyMs = begunMs > firstMs ? begunMs : 0;
  const run = async (some: Reproduction['operations'], gapMs: number, laterMs = 0): Promise<readonly Ending[]> => {
    const one = calmPlan(
      { ...plan, reproduction: { ...plan.reproduction, operations: some } },
      { readyMs: readyMs + laterMs, gapMs },
    );
    let endings: readonly Ending[] = [];
    const onHistory = (recorded: readonly Op[]): void => {
      endings = endingsIn(recorded, one.reproduction);
    };
    const isTrial = !canJudge || some !== operations || options.onInvalid === undefined;
    const result = await runOnce(one, options, { isTrial, judging: checkingOptions(plan), onHistory });
    if (!isTrial && result?.valid === false) options.onInvalid?.(result);
    return endings;
  };
  const calm: (readonly Ending[])[] = [];
  for (const gapMs of operations.length === 0 ? [] : CALM_GAPS_MS) calm.push(await run(operations, gapMs));
  const operationMs = calm.flat().reduce((most, { type, tookMs }) => Math.max(most, type === 'ok' ? tookMs : 0), 1);
  const pace = { readyMs, operationMs };
  const exact = endingsIn(history, plan.reproduction);
  for (const suspect of suspects({ calm, exact, timeoutMs: plan.opTimeoutSeconds * 1000 })) {
    // The operations before it may be the reason for a refusal, for example if they hold its lock.
    const works = async (laterMs: number) => (await run([suspect.operation], 0, laterMs)).some(tookEffect);
    const worksAlone = suspect.type !== 'info' && ((await works(0)) || (await works(FIRST_ELECTION_MS)));
    if (!worksAlone) return { pace, broken: suspect };
  }
  return { pace, broken: undefined };
}

/** The test that found the failure, cut to a length that takes less than a second. Undefined if it is not known. */
function originalPlan({ reproduction, ...plan }: ReproductionPlan, target: Target): TestPlan | undefined {
  const original = reproduction.original ?? guessedOriginal(plan, target);
  if (original === undefined) return undefined;
  const mostSeconds = MOST_OPERATIONS[isService(target) ? 'service' : 'program'] / plan.rate;
  const whole = { ...plan, ...original, settings: { ...plan.settings, ...original.settings } };
  if (whole.timeLimitSeconds <= mostSeconds) return whole;
  const timeLimitSeconds = Math.max(0.01, Math.round(mostSeconds * 100) / 100);
  // The shorter run still needs a few faults.
  const nemesisIntervalSeconds = Math.min(plan.nemesisIntervalSeconds, timeLimitSeconds / 4);
  return { ...whole, timeLimitSeconds, nemesisIntervalSeconds };
}

/**
 * A file without `original` still has the workload and the rate of its test. Built-in targets get no guess, because with fewer nodes
 * some of them promise less.
 */
function guessedOriginal(plan: TestPlan, target: Target): Original | undefined {
  if (!isService(target) || plan.zones !== undefined) return undefined;
  const concurrency = Math.max(plan.concurrency, 2 * plan.nodes);
  return { ...originalOf(plan), concurrency, timeLimitSeconds: DEFAULTS.timeLimitSeconds };
}

const nextSeed = (seed: number, by: number): number => (seed + by) % Number.MAX_SAFE_INTEGER;

type Part = keyof typeof LIMITS;

class NearbySearch {
  /** The first valid schedule in which all recorded events have applied. */
  passing: TestPlan | undefined;
  /** After all orders, the other parts get only their fewest runs. They find races in memory, and with timers or workers. */
  orders: AllOrders | undefined;
  /** After a gap, just the runs with the failure are unknown. So no number of passes makes up for one of them. */
  gapDoubt: string | undefined;
  readonly #failure: Failure;
  readonly #options: NearbyOptions;
  readonly #runs = { schedule: 0, seed: 0 };
  /** The runs with a new seed that the rate of hits still asks for. */
  #passesLeft: number;
  /** How many of the runs with a new seed were valid, and how many had nothing to judge. */
  readonly #counted = { valid: 0, idle: 0 };
  #hasSameRule = false;
  /** A seed of unchanged programs has failed as the rate of hits counts it. The search goes on, but shows no repair. */
  #hasHit = false;
  #mayBeRenamed = false;
  #hasOnlyInvalidRuns: boolean | undefined;
  #foundBy: Part | undefined;
  #other: Nearby['other'];

  constructor(failure: Failure, options: NearbyOptions) {
    this.#failure = failure;
    this.#options = options;
    this.#passesLeft = options.hitRate && canShowRepair(options.hitRate) ? passesForRepair(options.hitRate) : 0;
  }

  get weakness(): string | undefined {
    const { hitRate } = this.#options;
    if (hitRate && !canShowRepair(hitRate)) return tooRareText(hitRate);
    if (this.#mayBeRenamed) return MAY_BE_RENAMED;
    const { valid, idle } = this.#counted;
    const excused = hitRate?.isAssumed && valid > 0 ? idle : 0;
    const isHidden = hitRate ? this.#passesLeft > excused || this.#hasHit : this.#hasOnlyInvalidRuns;
    return isHidden
      ? 'Too many runs near it have failed in another way or were unknown, which may hide it.'
      : undefined;
  }

  get nearby(): Nearby {
    const foundBy = this.orders?.found ? 'schedule' : this.#foundBy;
    return {
      failure: this.#failure,
      schedules: this.#runs.schedule,
      seeds: this.#runs.seed,
      ...(this.orders?.tried && { episodes: this.orders.tried }),
      ...(foundBy && { foundBy }),
      ...(this.#other && { other: this.#other }),
    };
  }

  /** This run can show the failure, and counts for no repair. */
  async once(plan: TestPlan): Promise<Found | undefined> {
    const result = await this.#run(plan);
    this.#runs.schedule++;
    if (result?.valid !== false) return undefined;
    this.#options.onInvalid?.(result);
    if (!this.#fails(result, 'schedule') || (await this.#failsWithoutBug(plan, 'schedule'))) return undefined;
    this.#foundBy = 'schedule';
    return { plan, result };
  }

  /** As `once`, for the schedules near a plan whose faults have times in place of cues. */
  async amongTimed({ seed }: ReproductionPlan, planAt: PlanAt): Promise<Found | undefined> {
    const passesLeft = this.#passesLeft;
    this.#passesLeft = 0;
    const found = await this.among('schedule', planAt, seed);
    this.#passesLeft = passesLeft;
    this.passing = undefined;
    return found;
  }

  async amongSeeds(plan: TestPlan): Promise<Found | undefined> {
    return this.among('seed', seedsOf(plan), plan.seed);
  }

  /** Returns the first run that fails. */
  async among(part: Part, planAt: PlanAt, recordedSeed: number): Promise<Found | undefined> {
    const { target, signal, onProgress, onInvalid } = this.#options;
    const limit = this.orders?.isExhaustive ? { ...LIMITS[part], runs: LIMITS[part].fewest } : LIMITS[part];
    let events = 0;
    const run = (plan: TestPlan) => this.#run(plan).then((result) => result && outcomeWith(result));
    const isMeasured = this.#options.hitRate?.of === part;
    const passesLeft = (): number => (isMeasured && !this.#hasSameRule ? Math.max(0, this.#passesLeft) : 0);
    const mostRuns = limit.runs + RUNS_PER_PASS * this.#passesLeft;
    const isUsual = (index: number): boolean => index < limit.runs && (events < limit.events || index < limit.fewest);
    function* tasks() {
      for (let index = 0; isUsual(index) || (passesLeft() > 0 && index < mostRuns); index++) {
        const plan = planAt(index, !isUsual(index));
        yield { plan, runHere: () => run(plan) };
      }
    }
    for await (const finished of runMany(tasks(), { pool: sameThreadPool, signal, lookahead: 1 })) {
      const { result } = outcomeOrThrow(finished);
      if (result === undefined) continue;
      const { plan } = finished.task;
      events += costOf(target, result);
      const runs = ++this.#runs[part];
      if (isMeasured && plan.seed !== recordedSeed) this.#count(result);
      const isHit = isMeasured && part === 'seed' && failsAs(result.checkers, this.#failure, TOLERANCES.hit);
      if (repeatsOnlyBySeed(plan)) this.#hasHit ||= isHit;
      else this.#hasSameRule ||= isHit;
      const spent = Math.min(runs / (runs + passesLeft()), Math.max(runs / limit.runs, events / limit.events));
      onProgress?.({ runs: this.#runs.schedule + this.#runs.seed, spent: (spent + Number(part === 'seed')) / 2 });
      const mayStandIn = part === 'schedule' || repeatsOnlyBySeed(plan);
      if (mayStandIn && result.valid === true && misfitsOf(result).length === 0) this.passing ??= plan;
      this.#hasOnlyInvalidRuns = result.valid === false && this.#hasOnlyInvalidRuns !== false;
      if (result.valid === false) onInvalid?.(result);
      if (this.#fails(result, part)) {
        if (await this.#failsWithoutBug(plan, part)) continue;
        this.#foundBy = part;
        return { plan, result };
      }
      const [checker, verdict] = notValid(result.checkers)[0] ?? [];
      if (checker !== undefined && verdict?.valid === false)
        this.#other ??= { checker, because: verdict.because, replay: replayLine(plan) };
      const gap = gapIn(result);
      if (gap !== undefined) {
        this.gapDoubt = `Seed ${plan.seed} may still have the failure. ${gap}`;
        break;
      }
    }
    return undefined;
  }

  #count(result: TestResult): void {
    if (isIdle(outcomeOf(result))) this.#counted.idle++;
    if (result.valid !== true) return;
    this.#counted.valid++;
    this.#passesLeft--;
  }

  /** Such a run says nothing about the planted bug. */
  async #failsWithoutBug(plan: TestPlan, part: Part): Promise<boolean> {
    const result = plan.bug === null ? undefined : await this.#run({ ...plan, bug: null });
    return result !== undefined && this.#fails(result, part);
  }

  /** Only new threads of a service decide that a run has failed. */
  async #run(plan: TestPlan): Promise<TestResult | undefined> {
    // Unchanged programs always get new threads, and their calls are compared with those of a whole run.
    if (kindOfRun(plan).replaysBy === 'seed') {
      const whole = await tryRun(plan, this.#options);
      return whole && this.#options.allowsAnyVictim ? withAnyVictim(whole) : whole;
    }
    const judging = checkingOnly(this.#failure);
    const result = await tryRun(plan, this.#options, { isTrial: true, judging });
    const needsNewThreads = result?.valid === false && reusesProcesses(this.#options.target);
    return needsNewThreads ? tryRun(plan, this.#options, { judging }) : result;
  }

  /**
   * The same few events may show their bug as another kind of violation. A whole test may have other bugs, which do not
   * make this regression fail.
   */
  #fails(result: TestResult, part: Part): boolean {
    if (result.valid !== false) return false;
    const { isSought } = this.#options;
    const shows = (tolerance: Tolerance): boolean =>
      failuresOf(result.checkers).some((one) => isSameSymptom(this.#failure, one, tolerance));
    const isElsewhere = shows(allowingRenames(TOLERANCES.replay)) && !shows(TOLERANCES.replay);
    // A night judges the seeds near a reproduction itself, as sightings.
    if (part === 'schedule' || !isSought || repeatsOnlyBySeed(result.plan)) this.#mayBeRenamed ||= isElsewhere;
    return (
      isSought?.(result) ??
      (part === 'schedule' || (!isElsewhere && failsAs(result.checkers, this.#failure, TOLERANCES.sameRule)))
    );
  }
}
