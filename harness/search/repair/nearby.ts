/**
 * Any edit can make the exact schedule of a failure pass, so this module searches near it: all orders of its statements or
 * other schedules of the same events, and the original test with other seeds. The search stores nothing.
 */

import type { Op } from '../../../histories/op.ts';
import { withAnyPlace } from '../../../nemesis/stalls/stall.ts';
import type { Target } from '../../../targets/target.ts';
import { isService } from '../../../targets/target.ts';
import { randomOf } from '../../core/random.ts';
import { nsToMs } from '../../core/time.ts';
import { DEFAULTS, type ReproductionPlan, type TestPlan } from '../../plan/plan.ts';
import {
  type Failure,
  type HitRate,
  type Original,
  originalOf,
  type Reproduction,
} from '../../plan/reproduction/reproduction.ts';
import type { Targeted } from '../../plan/test.ts';
import { type Nearby, notValid, type TestResult } from '../../runner/result.ts';
import type { Trying } from '../../runner/run-options.ts';
import { type AllOrders, refusalDoubt, tryAllOrders } from '../all-orders.ts';
import { hasMissedCue, misfitsOf } from '../misfits.ts';
import { checkingOptions, tryCandidate } from '../search.ts';
import { CALM_GAP_MS, calmPlan, type Ending, endingsIn, suspects, tookEffect } from './calm-run.ts';
import { type Measuring, measureHitRate } from './hit-rate.ts';
import { doubtOfUnserved } from './late-recovery.ts';
import { type AimedStalls, aimedStalls, lostPlaceDoubt } from './stall-places.ts';
import { timedPlan } from './timed-faults.ts';
import { type Found, type NearbyOptions, type PlanAt, Tries } from './tries.ts';
import { type Pace, variationOf } from './variations.ts';

/** A run of the exact schedule that has found no violation. */
export interface ExactRun {
  readonly result: TestResult;
  readonly history: readonly Op[];
}

export interface Searched {
  readonly nearby: Nearby;
  /** A run that fails. */
  readonly found?: Found;
  /** A schedule that passes, if the exact one could not be judged or had events that did not apply. */
  readonly passing?: TestPlan;
  /** The number of runs and orders of statements that have passed. */
  readonly passed: number;
  /** Why the runs that passed have not tried the failure. */
  readonly doubt?: string | undefined;
}

/** The original test is shortened to this many operations. */
const MOST_OPERATIONS = { program: 2_000, service: 300 };
/** The distances between the operations of calm runs: shorter than a lease, and longer than a slow request. */
const CALM_GAPS_MS = [50, CALM_GAP_MS];
/** A correct cluster may refuse all requests until it has its first leader. */
const FIRST_ELECTION_MS = 10_000;

export async function searchNearby(plan: ReproductionPlan, exact: ExactRun, options: NearbyOptions): Promise<Searched> {
  const { failure } = plan.reproduction;
  const { target } = options;
  const tries = new Tries(failure, options);
  const orders = await tryAllOrders(plan, options, { onSpent: (spent) => options.onProgress?.({ runs: 0, spent }) });
  tries.orders = orders;
  tries.passed = orders?.tried?.groups.reduce((sum, { tried }) => sum + tried, 0) ?? 0;
  const ended = (more: Partial<Searched>): Searched => ({ nearby: tries.nearby, passed: tries.passed, ...more });
  if (orders?.found && orders.result) {
    options.onInvalid?.(orders.result);
    return ended({ found: { plan: orders.found, result: orders.result } });
  }
  if (plan.reproduction.episodes !== undefined)
    return ended({ doubt: (orders ? undefined : interruption(options)) ?? episodeDoubt(plan, exact, orders) });
  const { pace, broken } = await tryCalmly(plan, exact, options);
  const unserved = broken ? brokenText(broken) : await doubtOfUnserved(plan, exact.history, options);
  const hidden = unserved && (interruption(options) ?? unserved);
  const original = originalPlan(plan, target);
  const timed = hasMissedCue(exact.result) ? timedPlan({ plan, target }) : undefined;
  const near = (one: ReproductionPlan): PlanAt => variationsOf({ plan: one, target }, pace, 'nearby');
  /** Faults with times in place of cues can show the failure, but their passes do not count. */
  const byClock = async (planAt: PlanAt, most?: number): Promise<Found | undefined> => {
    const { passed, passing } = tries;
    const found = await tries.among('schedule', planAt, most);
    Object.assign(tries, { passed, passing });
    return found;
  };
  const found =
    (timed && (await byClock(() => timed, 1))) ??
    (await tries.among('schedule', near(plan))) ??
    (timed && tries.passing === undefined ? await byClock(near(timed)) : undefined) ??
    (original && tries.doubt === undefined ? await tries.among('seed', seedsOf(original)) : undefined);
  if (found !== undefined) return ended({ found });
  const doubt =
    tries.doubt ??
    hidden ??
    (tries.passing === undefined ? misfitDoubt(exact.result) : undefined) ??
    bugDoubt(plan) ??
    interruption(options);
  const passing = doubt === undefined && lacksOccasion(exact.result, failure) ? tries.passing : undefined;
  return ended({ doubt, ...(passing && { passing }) });
}

/** A rate of hits is measured with new seeds, because any edit can change what the recorded one draws. */
const variationsOf =
  (of: Targeted<ReproductionPlan>, pace: Pace, stream: 'nearby' | 'hit rate'): PlanAt =>
  (index) => {
    const random = randomOf(of.plan.seed).fork(stream).fork(String(index));
    return { ...variationOf(of, pace, random), ...(stream === 'hit rate' && { seed: random.int(2 ** 31) }) };
  };

/** Half a repair can move a race to another function, so every fourth seed has its stalls at all places. */
const seedsOf =
  (plan: TestPlan, first = 0, aimed?: AimedStalls): PlanAt =>
  (index) => ({
    ...(aimed && index % 4 < 3 ? aimed.plan : { ...plan, nemesis: withAnyPlace(plan.nemesis) }),
    seed: nextSeed(plan.seed, first + index),
  });

/** How often the search near a simulated run finds its failure while the bug is there. */
export async function hitRateNear(plan: TestPlan, failure: Failure, options: Measuring): Promise<HitRate> {
  const ofTest = (test: TestPlan | undefined, aimed?: AimedStalls) =>
    test ? [{ of: 'seed', planAt: seedsOf(test, 1, aimed) } as const] : [];
  if (plan.reproduction === undefined) {
    const aimed = await aimedStalls(plan, options);
    const rate = await measureHitRate(ofTest(plan, aimed), failure, options);
    return { ...rate, ...(aimed && { stalledIn: aimed.stalledIn }) };
  }
  const own = { plan: { ...plan, reproduction: plan.reproduction }, target: options.target };
  const history = await historyOf(own.plan, options);
  const { pace } = await tryCalmly(own.plan, { history }, options);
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
  if (result.valid === false) return false;
  return undecided.length === 0 ? misfitsOf(result).length > 0 : undecided.every((name) => name === checker);
}

/** The same for a failing run that was not shrunk, and that has passed now. Only other seeds are near it. */
export async function searchOtherSeeds(plan: TestPlan, failure: Failure, options: NearbyOptions): Promise<Searched> {
  const tries = new Tries(failure, options);
  const stalledIn = options.hitRate?.stalledIn;
  const aimed = stalledIn && (await aimedStalls(plan, options, stalledIn));
  const found = await tries.among('seed', seedsOf(plan, 1, aimed));
  const lost = stalledIn && (aimed?.isOnlyCaller ?? true) ? lostPlaceDoubt(stalledIn) : undefined;
  const { nearby, passed, passing } = tries;
  const doubt = found === undefined ? (tries.doubt ?? interruption(options) ?? lost) : undefined;
  return { nearby, passed, doubt, ...(found && { found }), ...(passing && { passing }) };
}

/** Why a run of the exact schedule alone has not tried the failure. `advice` follows events that do not fit. */
export function exactDoubt(result: TestResult, advice?: string): string | undefined {
  if (result.interrupted) return INTERRUPTED;
  const misfit = misfitDoubt(result);
  if (misfit === undefined) return bugDoubt(result.plan);
  return advice === undefined ? misfit : `${misfit} ${advice}`;
}

export const INTERRUPTED = 'The replay was interrupted.';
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
    'So the failure could not be tried.'
  );
}

/** Asks only how the operations end. These runs are not judged, because their long gaps can break a correct system. */
async function tryCalmly(
  plan: ReproductionPlan,
  { history }: Pick<ExactRun, 'history'>,
  options: Trying,
): Promise<{ readonly pace: Pace; readonly broken: Ending | undefined }> {
  const { operations, faults } = plan.reproduction;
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
    await tryCandidate(one, options, { isTrial: true, judging: checkingOptions(plan), onHistory });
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
