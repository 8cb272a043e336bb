/**
 * Shrinks a failure of unchanged programs. Any other event gives them another run from there on, so no script repeats such a
 * run, and no single operation can be left out. The result is a plan with its seed: first with an earlier end, which keeps all
 * before it, and then a short one with the last faults and a new seed. Such a plan also tests a later build.
 */
import { faultsIn, isHealing } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import { withSteps } from '../../nemesis/scenarios/scenario.ts';
import { isStall, lastingStallIn, placesIn, type RecordedStall } from '../../nemesis/stalls/stall.ts';
import { StartFailure, unlessRefused } from '../core/errors.ts';
import type { JsonObject } from '../core/json.ts';
import { randomOf } from '../core/random.ts';
import { nsToSeconds } from '../core/time.ts';
import type { TestPlan } from '../plan/plan.ts';
import { type Failure, type HitRate, type Size, sizeOf } from '../plan/reproduction/reproduction.ts';
import { planIn } from '../plan/stored-plan.ts';
import { resolve } from '../plan/test.ts';
import { failsAs, failureLike, findingOf, provenAtNs } from '../runner/bug/failure.ts';
import { suspectedStalls, witnessOf } from '../runner/bug/suspected-stalls.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import { type Calls, unrepeated } from '../runner/replay/calls.ts';
import type { TestResult } from '../runner/result.ts';
import { tryRun } from '../runner/run.ts';
import type { RunOptions, Trying } from '../runner/run-options.ts';
import { suspectedTrials } from '../runner/trials/blame.ts';
import { nemesisNames, trialAlone, withoutUnusedUpgrade } from './real-runs.ts';
import { hasEnoughHits, hitRateNear } from './repair/index.ts';
import { costOf } from './search.ts';
import { toReproductionPlan } from './shrink.ts';

export interface SeededRun extends Pick<TestResult, 'plan' | 'checkers'> {
  readonly calls?: Calls;
  readonly history: readonly Op[];
}

interface SeededOptions extends Trying {
  readonly failure: Failure;
  /** In events of the simulation. The first cut and the last replay are made in any case. */
  readonly budget: number;
  /** Whether the present code has made the original run. */
  readonly isFresh: boolean;
  /** The result of an earlier search, from which this one goes on. */
  readonly earlier?: { readonly plan: TestPlan; readonly hitRate?: HitRate | undefined } | undefined;
  onRun?(best: SeededRun, progress: { readonly runs: number; readonly spent: number }): void;
}

export interface ShrunkSeeded {
  readonly smallest: SeededRun;
  readonly runs: number;
  readonly cost: number;
  /** The budget or the signal has ended the search. */
  readonly cutShort: boolean;
  /** The plan has a place of the original test, and no control has shown that its stalls cause the failure. */
  readonly isUnconfirmed: boolean;
}

/** A cut that leaves more of the load is not worth two more runs. */
const WORTHWHILE_SHARE = 0.8;
/** After a rebuild, a failure can come later than any of the measured ones. */
const SPARE_SECONDS = 1;
const SEEDS_OF_SHORT_PLAN = 12;
/** The length of a run at one place, the trials that are made whatever the effort is, and the runs that must fail and pass. */
const STALLS = { seconds: 20, sureTrials: 5, hits: 3, controls: 2 };
/** Brief stalls hit one place dozens of times in a short run. So the likeliest places get one before any gets a long run. */
const BRIEF = { seconds: 4, likeliest: 8, triedLonger: 3 };

type FailsWith = (entries: readonly string[], attempt: number, seconds?: number) => Promise<boolean>;

/** Undefined if no run of the present code has failed. */
export async function shrinkSeeded(original: SeededRun, options: SeededOptions): Promise<ShrunkSeeded | undefined> {
  const { earlier, isFresh } = options;
  const search = new SeededSearch(original, options);
  // If a seed does not repeat its run, a smaller plan would only fail less often.
  if (original.calls?.isExact === false) return search.result;
  if (earlier === undefined || !(await search.fails(earlier.plan))) await search.cutEnd();
  if (search.best === original && !isFresh && !(await search.fails(original.plan))) return undefined;
  if (!(await search.findsStall(original.plan))) while (await search.findsShortPlan());
  if (search.best === original) return search.result;
  await search.verify();
  const isWorse = search.best.calls?.isExact === false && isFresh && original.calls?.isExact === true;
  if (isWorse) search.best = original;
  return search.result;
}

/**
 * Measures how often other seeds fail, and cuts the time limit to what their failures have needed. A failing run ends at its
 * violation, but after a fix each try of a replay runs to the limit. The rate is always measured with the limit that stays.
 */
export async function withMeasuredLimit(
  run: SeededRun,
  options: SeededOptions,
): Promise<{ readonly run: SeededRun; readonly hitRate: HitRate }> {
  const { plan, history } = run;
  const { target, failure, signal, budget } = options;
  let latest = loadSecondsOf(history);
  const onHit = (hit: readonly Op[]): void => {
    latest = Math.max(latest, loadSecondsOf(hit));
  };
  const measuring = { target, signal, budget, runCost: 0 };
  const whole = { run, hitRate: await hitRateNear(plan, failure, { ...measuring, onHit }) };
  const timeLimitSeconds = Math.ceil(latest + SPARE_SECONDS);
  // Some tries of a stall at one place search all places, and need the whole time for that.
  const mayCut = hasEnoughHits(whole.hitRate) && placesIn(plan.nemesis).length === 0 && run.calls?.isExact !== false;
  if (!mayCut || timeLimitSeconds > WORTHWHILE_SHARE * plan.timeLimitSeconds) return whole;
  const search = new SeededSearch(run, options);
  if (!(await search.fails({ ...plan, timeLimitSeconds }))) return whole;
  await search.verify();
  if (search.best.calls?.isExact !== run.calls?.isExact && search.best.calls?.isExact !== true) return whole;
  const hitRate = await hitRateNear(search.best.plan, failure, measuring);
  const isAsFrequent = hitRate.hits * whole.hitRate.runs >= whole.hitRate.hits * hitRate.runs;
  return hasEnoughHits(hitRate) && isAsFrequent ? { run: search.best, hitRate } : whole;
}

/** Takes the stalls in the order of suspicion. */
function placeTrials(stalls: readonly RecordedStall[]) {
  const suspects = [...Map.groupBy(stalls, ({ alone }) => alone).values()].flatMap((same) => same.slice(0, 1));
  const first = suspects.map((stall) => ({
    stall,
    seconds: stall.form === 'brief' ? BRIEF.seconds : STALLS.seconds,
    firstSeed: 0,
  }));
  const longer = first
    .slice(0, BRIEF.triedLonger)
    .filter(({ seconds }) => seconds < STALLS.seconds)
    .map(({ stall }) => ({ stall, seconds: STALLS.seconds, firstSeed: 2 * STALLS.hits }));
  return first.toSpliced(BRIEF.likeliest, 0, ...longer);
}

class SeededSearch {
  best: SeededRun;
  readonly #options: SeededOptions;
  #runs = 0;
  #passes = 0;
  #cost = 0;
  #isCutShort = false;
  #confirmedPlace: number | undefined;

  constructor(original: SeededRun, options: SeededOptions) {
    this.best = original;
    this.#options = options;
  }

  get result(): ShrunkSeeded {
    const isUnconfirmed = placesIn(this.best.plan.nemesis).some((place) => place !== this.#confirmedPlace);
    return { smallest: this.best, runs: this.#runs, cost: this.#cost, cutShort: this.#isCutShort, isUnconfirmed };
  }

  /**
   * `failFast` ends the run at its violation, and the time limit leaves other seeds room for theirs. A violation that only the
   * final reads show has no such instant, so the load is halved as long as it stays.
   */
  async cutEnd(): Promise<void> {
    const [{ plan }, { violation, load }] = [this.best, this.#times];
    const cut = (seconds: number) =>
      this.fails({ ...plan, failFast: true, timeLimitSeconds: Math.min(plan.timeLimitSeconds, Math.ceil(seconds)) });
    if (violation < load) {
      if (!plan.failFast && violation + 1 <= WORTHWHILE_SHARE * load) await cut(2 * Math.max(violation, 1));
      return;
    }
    let seconds = Math.min(load, plan.timeLimitSeconds) / 2;
    while (seconds >= 1 && (await cut(seconds)) && this.#mayGoOn()) seconds /= 2;
  }

  /** Looks for one place whose stalls are enough. Returns whether the plan has to keep its stalls. */
  async findsStall(tested: TestPlan): Promise<boolean> {
    const original = this.best;
    const { plan, checkers } = original;
    // An earlier search has confirmed its place. One that the test itself names has had no control.
    const places = placesIn(plan.nemesis);
    if (places.length === 1 && plan.nemesis !== tested.nemesis && !this.#options.earlier?.hitRate?.isUnconfirmed) {
      [this.#confirmedPlace] = places;
      return this.#hasStall;
    }
    const ranked = suspectedStalls(this.#faults, witnessOf(findingOf(checkers, this.#options.failure)));
    const others = plan.nemesis.split(',').filter((entry) => !isStall(entry));
    for (const [tried, trial] of placeTrials(ranked.flatMap(({ event }) => lastingStallIn(event) ?? [])).entries()) {
      if (tried >= STALLS.sureTrials && !this.#mayGoOn()) break;
      const { stall, seconds, firstSeed } = trial;
      const failsWith: FailsWith = (entries, attempt, most = seconds) => {
        const timeLimitSeconds = Math.min(plan.timeLimitSeconds, most);
        const wanted = { nemesis: entries.join(',') || 'none', seed: plan.seed + firstSeed + attempt };
        return this.fails({ ...plan, ...wanted, timeLimitSeconds, failFast: true }, { mayGrow: true });
      };
      if (!(await this.#failsOften([stall.alone, ...others], failsWith))) {
        this.best = original;
        continue;
      }
      const [aimed, control] = [this.best, await this.#control([...stall.control, ...others], failsWith)];
      if (control === 'fails') return false;
      if (control !== 'passes') {
        this.best = original;
        // A race can also happen by chance. A plan that hits it so rarely could never confirm a repair.
        return control === 'fails once';
      }
      if (others.length > 0 && (await failsWith([stall.alone], 0)) && !this.#hasStall) this.best = aimed;
      this.#confirmedPlace = stall.place;
      // The run still ends at its violation. Other seeds search more places, and need the whole time for that.
      if (plan.timeLimitSeconds > seconds)
        await this.fails({ ...this.best.plan, timeLimitSeconds: plan.timeLimitSeconds });
      return true;
    }
    return false;
  }

  /** Keeps the shortest of the failing runs. The first seed has to fail, because most places are innocent. */
  async #failsOften(entries: readonly string[], failsWith: FailsWith): Promise<boolean> {
    const hits: SeededRun[] = [];
    for (let misses = 0; hits.length < STALLS.hits;) {
      if ((await failsWith(entries, hits.length + misses)) && this.#hasStall) hits.push(this.best);
      else if (hits.length === 0 || ++misses === STALLS.hits) return false;
    }
    this.best = hits.reduce((shortest, one) => (one.history.length < shortest.history.length ? one : shortest));
    return true;
  }

  /** Runs the same kills or pauses without stalls, because a failure that needs none would blame any place. */
  async #control(entries: readonly string[], failsWith: FailsWith) {
    const passes = this.#passes + STALLS.controls;
    for (let attempt = 0; attempt < 2 * STALLS.controls && this.#passes < passes; attempt++) {
      if (await failsWith(entries, attempt, STALLS.seconds))
        return (await failsWith(entries, attempt + 1, STALLS.seconds)) ? 'fails' : 'fails once';
    }
    return this.#passes < passes ? 'undecided' : 'passes';
  }

  get #hasStall(): boolean {
    return this.#faults.some(({ event }) => lastingStallIn(event));
  }

  /** Tries the nemeses of the last faults alone, in half of the time. The same seed comes first. */
  async findsShortPlan(): Promise<boolean> {
    const [{ plan }, { load, violation, lastFault }] = [this.best, this.#times];
    const nemesis = this.#lastNemeses();
    const needed = Math.min(violation, load) - lastFault + 1;
    const timeLimitSeconds = Math.min(plan.timeLimitSeconds, Math.ceil(Math.max(load / 2, needed)));
    const isShorter =
      this.#faults.length > 1 && timeLimitSeconds <= WORTHWHILE_SHARE * Math.min(load, plan.timeLimitSeconds);
    if (!isShorter && nemesis === plan.nemesis) return false;
    const random = randomOf(plan.seed).fork('short plans');
    for (let tried = 0; tried < SEEDS_OF_SHORT_PLAN && this.#mayGoOn(); tried++) {
      const seed = tried === 0 && nemesis !== plan.nemesis ? plan.seed : random.int(2 ** 31);
      if (
        await this.fails(
          { ...plan, nemesis, ...(isShorter && { timeLimitSeconds }), seed, failFast: true },
          { mostSeconds: load },
        )
      )
        return true;
    }
    return false;
  }

  /** Makes the run the best one if it has the failure, no more operations or faults, and at most about `mostSeconds` of load. */
  async fails(wanted: TestPlan, { mostSeconds = Infinity, mayGrow = false } = {}): Promise<boolean> {
    const { target, failure } = this.#options;
    // Its file must give the same plan, and some fields follow from the nemeses.
    const stored = withoutUnusedUpgrade(wanted, target) as unknown as JsonObject;
    const plan = unlessRefused(() => planIn(stored, 'a shorter plan', target));
    const run = plan && (await this.#run(plan, { isTrial: true }));
    if (run === undefined || !failsAs(run.checkers, failure, TOLERANCES.replay)) return false;
    const shown = failureLike(this.best.checkers, failure) ?? failure;
    const tolerance = this.#options.isFresh ? TOLERANCES.sameCode : TOLERANCES.knownBug;
    if (wanted !== this.best.plan && !failsAs(run.checkers, shown, tolerance)) return false;
    if (loadSecondsOf(run.history) > mostSeconds + 1) return false;
    const [size, most] = [sizeOfSeeded(run, this.#options), sizeOfSeeded(this.best, this.#options)];
    // After a rebuild, the original plan makes another run, which may be larger.
    const isLarger = size.operations > most.operations || size.faults > most.faults;
    if (wanted !== this.best.plan && isLarger && !mayGrow) return false;
    this.best = run;
    return true;
  }

  async verify(): Promise<void> {
    const { plan, calls } = this.best;
    const again = calls && (await this.#run(plan, { firstCalls: calls }));
    if (calls === undefined || again === undefined) return;
    this.best = failsAs(again.checkers, this.#options.failure, TOLERANCES.replay)
      ? again
      : { ...this.best, calls: unrepeated(calls, again) };
  }

  async #run(plan: TestPlan, options: Pick<RunOptions, 'firstCalls' | 'isTrial'>) {
    const { target, budget, onRun } = this.#options;
    onRun?.(this.best, { runs: this.#runs++, spent: Math.min(1, this.#cost / budget) });
    let history: readonly Op[] = [];
    const onHistory = (recorded: readonly Op[]): void => {
      history = recorded;
    };
    // A cluster may not start with a new seed, which must not cost the reproduction.
    const result = await tryRun(plan, this.#options, { ...options, onHistory }).catch((error: unknown) =>
      error instanceof StartFailure && plan.seed !== this.best.plan.seed ? undefined : Promise.reject(error),
    );
    if (result !== undefined) this.#cost += costOf(target, result);
    if (result?.valid === true) this.#passes++;
    return result && { ...result, history };
  }

  #mayGoOn(): boolean {
    this.#isCutShort = this.#cost >= this.#options.budget || this.#options.signal?.aborted === true;
    return !this.#isCutShort;
  }

  get #violationNs(): number {
    return provenAtNs(findingOf(this.best.checkers, this.#options.failure));
  }

  /** Those of the load before the violation. */
  get #faults() {
    const { history } = this.best;
    const endNs = Math.min(this.#violationNs, loadEndNs(history));
    return faultsIn(history).filter(({ decidedNs }) => decidedNs < endNs);
  }

  /** In seconds since the load began, as the time limit counts them. */
  get #times() {
    const { history } = this.best;
    const startNs = history[0]?.time ?? 0;
    return {
      load: loadSecondsOf(history),
      violation: nsToSeconds(this.#violationNs - startNs),
      lastFault: nsToSeconds((this.#faults.at(-1)?.decidedNs ?? startNs) - startNs),
    };
  }

  /** The value of `--nemesis` with the failed trial, or with the last fault and those that it has met. */
  #lastNemeses(): string {
    const [{ plan, history, checkers }, { target }, faults] = [this.best, this.#options, this.#faults];
    const [trial, last] = [suspectedTrials(history, checkers).at(-1), faults.at(-1)];
    if (last === undefined) return 'none';
    if (trial !== undefined) return trialAlone(plan, trial.name);
    const names = faults.filter(({ toNs }) => toNs >= last.decidedNs).map(({ event }) => event.nemesis);
    const entries = nemesisNames(plan, target).filter((nemesis) =>
      withSteps(resolve({ ...plan, nemesis }, target).nemeses).some(({ name }) => names.includes(name)),
    );
    return entries.join(',') || plan.nemesis;
  }
}

export const sizeOfSeeded = (
  { plan, history }: SeededRun,
  { target, failure }: Pick<SeededOptions, 'target' | 'failure'>,
): Size => sizeOf(toReproductionPlan({ plan, target }, history, failure).reproduction);

const loadEndNs = (history: readonly Op[]): number =>
  (history.find((op) => isHealing(op)) ?? history.at(-1))?.time ?? 0;

const loadSecondsOf = (history: readonly Op[]): number => nsToSeconds(loadEndNs(history) - (history[0]?.time ?? 0));
