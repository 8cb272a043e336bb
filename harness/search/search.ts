/**
 * Searches for a smaller reproduction: it keeps the smallest one that still fails, and tries changes to it. Any change
 * also changes what the nodes draw, such as election timeouts, and may hide a failure that is still possible. Therefore
 * a candidate may be tried with several seeds. Costs are counted in events of the simulation, so that the search finds
 * the same on every machine.
 */

import { createHash } from 'node:crypto';
import { isReaction } from '../../nemesis/aiming/cue.ts';
import type { Target } from '../../targets/target.ts';
import { isService } from '../../targets/target.ts';
import { ProgramMistake, UserError } from '../core/errors.ts';
import { type Json, stringifyJson } from '../core/json.ts';
import { type Random, randomOf } from '../core/random.ts';
import { type Ending, withGrace } from '../core/time-limit.ts';
import type { ReproductionPlan, TestPlan } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import type { Failure, Reproduction } from '../plan/reproduction/reproduction.ts';
import { needsFinalReads } from '../runner/bug/failure.ts';
import type { Calls } from '../runner/replay/calls.ts';
import type { TestResult } from '../runner/result.ts';
import { tryRun } from '../runner/run.ts';
import type { CheckingOptions, Trying } from '../runner/run-options.ts';
import { isSameBug } from './same-bug.ts';
import { missingLateRequests, requestsOfWait, withRecovery } from './short-recovery.ts';

interface SearchOptions extends Trying, Pick<Ending, 'cutoff'> {
  /** The cost limit of the whole search, in events of the simulation. */
  readonly budget: number;
  /** What each run costs beside its events. */
  readonly runCost?: number | undefined;
  onRun?(search: Search): void;
}

/** The cost limit of a candidate with all its seeds, in events of the simulation. One seed is always tried. */
const CANDIDATE_BUDGET = 60_000;
const MAX_SEEDS = 12;
/** Other seeds are given up when they have cost so much since one of them last helped. In lockstep, that time is over sooner. */
const PATIENCE = { usual: 1_000_000, lockstep: 30_000 } as const;
/** Such an event takes about ten times as long, but a tenth of the candidates would leave most failures large. */
const LOCKSTEP_EVENT_COST = 3;

/** What a Node.js service costs, in events of a program: it loads its modules for each run, and its events take longer. */
const SERVICE_COST = { run: 10_000, event: 10, call: 5, module: 500, modulesOfRun: 600 } as const;

export class Search {
  /** The smallest reproduction so far. */
  best: ReproductionPlan;
  /** The result of running `best`. */
  result: Repeated;
  /** The name of the current pass, for progress. */
  pass = '';
  runs = 0;
  /**
   * Whether a candidate is accepted only if it passes without the planted bug, so that the bug must be the cause of its
   * failure. This costs one more run for each candidate.
   */
  mustPassWithoutBug = false;
  /** Events of the simulation so far, which are the cost of the search. */
  events = 0;
  /** The limit of `events`. */
  budget: number;
  #lastSeed: number;
  /** The cost of other seeds since one of them last helped. */
  #wasted = 0;
  /** Set while candidates run with a short recovery. */
  #recoverySeconds: number | undefined;
  /** The last one whose failure is certain, and the plans that were accepted since. */
  #confirmed: Candidate;
  #accepted: ReproductionPlan[] = [];
  /** The hashes of runs that did not fail. Passes repeat, and often propose the same again. */
  readonly #refused = new Set<string>();
  readonly #original: Repeated;
  readonly #options: SearchOptions;

  /** Returns undefined if the plan does not fail. */
  static async from(plan: ReproductionPlan, options: SearchOptions): Promise<Search | undefined> {
    const result = await repeated(plan, options);
    return result.reproduction?.failed === true ? new Search(plan, result, options) : undefined;
  }

  private constructor(best: ReproductionPlan, result: Repeated, options: SearchOptions) {
    this.best = best;
    this.result = result;
    this.#original = result;
    this.#confirmed = { best, result };
    this.#options = options;
    this.budget = options.budget;
    this.#lastSeed = best.seed;
  }

  get reproduction(): Reproduction {
    return this.best.reproduction;
  }

  get target(): Target {
    return this.#options.target;
  }

  get signal(): AbortSignal | undefined {
    return this.#options.signal;
  }

  /** The best plan as it is run. */
  get tried(): ReproductionPlan {
    return withRecovery(this.best, this.#recoverySeconds) ?? this.best;
  }

  get triesSeeds(): boolean {
    return this.#isPatient && !needsItsSeed(this.reproduction);
  }

  get #isPatient(): boolean {
    return this.#wasted < PATIENCE['lockstep' in this.target ? 'lockstep' : 'usual'];
  }

  get isFinished(): boolean {
    return this.events >= this.budget || this.#options.signal?.aborted === true;
  }

  /**
   * Runs the reproduction with a change, with several seeds if necessary. If it still fails the same way, it becomes
   * the best one.
   */
  async try(change: Partial<Reproduction>, { budgetFactor = 1, plan = {}, vary }: TryOptions = {}): Promise<boolean> {
    const reproduction = { ...this.reproduction, ...change };
    if (Object.keys(plan).length > 0 && isRefused({ ...this.best, ...plan, reproduction }, this.target)) return false;
    const start = this.events;
    const seeds = needsItsSeed(reproduction) ? 1 : Math.max(1, MAX_SEEDS * budgetFactor);
    for (let attempt = 0; attempt < seeds && !this.isFinished; attempt++) {
      if (attempt > 0 && !this.#isPatient) break;
      // Assume that the next run costs as much as the average of the runs before.
      if ((this.events - start) * (1 + 1 / Math.max(1, attempt)) > CANDIDATE_BUDGET * budgetFactor) break;
      const seed = attempt === 0 ? this.best.seed : this.#nextSeed();
      const varied = attempt === 0 ? undefined : vary?.(reproduction, randomOf(seed));
      const candidate = { ...this.best, ...plan, seed, reproduction: varied ?? reproduction };
      if (cutsFinalReads(this.best, candidate.reproduction)) return false;
      if (missingLateRequests(candidate.reproduction) > missingLateRequests(this.reproduction)) return false;
      const before = this.events;
      const isAccepted = await this.#accepts(candidate);
      if (attempt > 0) this.#wasted = isAccepted ? 0 : this.#wasted + this.events - before;
      if (isAccepted) return true;
    }
    return false;
  }

  async #accepts(candidate: ReproductionPlan): Promise<boolean> {
    const tried = withRecovery(candidate, this.#recoverySeconds);
    if (tried === undefined) return false;
    const hash = createHash('sha1')
      .update(stringifyJson(tried as unknown as Json))
      .digest('base64');
    if (this.#refused.has(hash)) return false;
    const result = await this.#run(tried);
    const isKept = this.#showsBug(result) && !(await this.#asksLess(candidate, result));
    if (!isKept || (this.mustPassWithoutBug && !(await this.#passesWithoutBug(tried)))) {
      this.#refused.add(hash);
      return false;
    }
    this.restore({ best: candidate, result });
    this.#accepted.push(candidate);
    return true;
  }

  /**
   * A request can be late in a short recovery, and early in the whole one. If it replaced a later request, `confirm` would
   * undo all that follows. So only the whole recovery shows whether a majority can do without a request of its wait.
   */
  async #asksLess(candidate: ReproductionPlan, result: Repeated): Promise<boolean> {
    // The best plan itself sets the share for a new time for recovery.
    if (candidate === this.best) return false;
    if (askedShareOf(result) < askedShareOf(this.result)) return true;
    const share = askedShareOf(this.#original);
    const isInDoubt = this.#recoverySeconds !== undefined && requestsOfWait(candidate) < requestsOfWait(this.best);
    return isInDoubt && share > 0 && askedShareOf(await this.#run(candidate)) < share;
  }

  #showsBug({ reproduction, checkers }: Repeated): boolean {
    return reproduction?.failed === true && isSameBug(checkers, this.#original.checkers);
  }

  /** Runs candidates with this time for recovery until `confirm`. Returns false if the best one does not fail with it. */
  async shortenRecovery(seconds: number): Promise<boolean> {
    this.#recoverySeconds = seconds;
    if ((await this.#accepts(this.best)) && (await this.passesWithoutBug())) return true;
    this.#recoverySeconds = undefined;
    this.restore(this.#confirmed);
    return false;
  }

  /**
   * Runs the best plan as a replay does: with the whole recovery, and in new threads. If it does not fail then, the search
   * goes back to an earlier one that does, and this returns false. A short recovery proves nothing, so only the cutoff
   * ends the run that confirms one. Any other plan has failed already, and stays if there is no time to confirm it.
   */
  async confirm(): Promise<boolean> {
    if (this.#recoverySeconds === undefined && !reusesProcesses(this.target)) return true;
    const plans = [...this.#accepted.filter((plan) => plan !== this.best), this.best];
    const [grace, hasFailed] = [withGrace(this.#options), this.#recoverySeconds === undefined];
    const trying = { target: this.target, signal: hasFailed ? grace : this.#options.cutoff };
    let [failing, passing] = [-1, plans.length];
    for (let at = passing - 1; at > failing; at = Math.floor((failing + passing) / 2)) {
      const best = plans[at] ?? this.best;
      const result = await tryCandidate(best, trying, { judging: comparingOptions(best) });
      if (result !== undefined && this.#showsBug(result) && askedShareOf(result) >= askedShareOf(this.#original))
        [failing, this.#confirmed] = [at, { best, result }];
      else if (result === undefined && hasFailed && grace?.aborted === true && best === this.best)
        this.#confirmed = { best, result: this.result };
      else passing = at;
      if (grace?.aborted === true) break;
    }
    this.restore(this.#confirmed);
    this.#accepted = [];
    this.#recoverySeconds = undefined;
    return passing === plans.length;
  }

  /**
   * Finds the items that are needed, with `try` as the test. Ends with the search: a run with 50,000 operations has so many
   * parts that even refusing each one would take minutes.
   */
  minimize<T>(items: readonly T[], holds: Predicate<T>): Promise<readonly T[]> {
    return (this.triesSeeds ? ddmin : sweep)(items, holds, () => this.isFinished);
  }

  /** Makes this candidate the best one again. */
  restore({ best, result }: Candidate): void {
    this.best = best;
    this.result = result;
  }

  /** Whether the best reproduction passes without the planted bug. */
  passesWithoutBug(): Promise<boolean> {
    return this.#passesWithoutBug(this.tried);
  }

  async #passesWithoutBug(plan: ReproductionPlan): Promise<boolean> {
    if (plan.bug === null) return true;
    const { valid, reproduction } = await this.#run({ ...plan, bug: null });
    return valid !== false && reproduction !== undefined && this.#options.signal?.aborted !== true;
  }

  async #run(plan: ReproductionPlan): Promise<Repeated> {
    const result = await repeated(plan, this);
    this.runs++;
    this.events += costOf(this.target, result) + (this.#options.runCost ?? 0);
    this.#options.onRun?.(this);
    return result;
  }

  #nextSeed(): number {
    this.#lastSeed = (this.#lastSeed + 1) % Number.MAX_SAFE_INTEGER;
    return this.#lastSeed;
  }
}

/** Whether a replay would refuse the file of this plan, for example because its quorum needs more nodes. */
export function isRefused(plan: ReproductionPlan, target: Target): boolean {
  try {
    planOf({ ...plan, target, bug: [], concurrency: String(plan.concurrency) });
    return false;
  } catch (error) {
    if (error instanceof UserError) return true;
    throw error;
  }
}

/** A standstill keeps the last requests to each node of its majority. A correct system may fail one, or have another leader. */
function askedShareOf({ checkers: { majority } }: Repeated): number {
  return majority?.valid === false ? Number(majority.finding?.facts.askedShare ?? 0) : 0;
}

const MAX_AIMED_EVENTS = 8;

/** With another seed, other nodes lead, so a long chain of aimed faults and copies hardly ever hits again. */
const needsItsSeed = ({ faults, messages }: Reproduction): boolean =>
  faults.filter(isReaction).length + messages.filter(({ cue }) => cue).length > MAX_AIMED_EVENTS;

/**
 * Whether a candidate reads sooner after the healing than the best run, or does not heal at all. A correct system would
 * fail then, too. The checkers of Maelstrom's workloads measure that time themselves.
 */
function cutsFinalReads({ reproduction: best, protocol }: ReproductionPlan, candidate: Reproduction): boolean {
  if (protocol !== undefined || best.healAtMs === undefined || !needsFinalReads(best.failure)) return false;
  const secondsOf = ({ operations, healAtMs = Number.POSITIVE_INFINITY }: Reproduction): number =>
    Math.round((operations.reduce((last, { atMs }) => Math.max(last, atMs), 0) - healAtMs) / 1_000);
  return secondsOf(candidate) < secondsOf(best);
}

/** A program that breaks the lockstep protocol in one candidate must not end the search. That run has no result. */
export const tryCandidate: typeof tryRun = (...run) =>
  tryRun(...run).catch((error) => (error instanceof ProgramMistake ? undefined : Promise.reject(error)));

/** Whether state can leak from one trial into the next, so that a failure needs a run that is no trial. */
export const reusesProcesses = (target: Target): boolean => isService(target) || 'lockstep' in target;

/** Runs a reproduction. A run that the signal has ended says nothing, so it does not count as a failure. */
export async function repeated(
  plan: ReproductionPlan,
  trying: Trying,
  judging = comparingOptions(plan),
): Promise<Repeated> {
  const result = await tryCandidate(plan, trying, { isTrial: true, judging });
  // A step that never ends costs its whole time limit.
  return result ?? { valid: 'unknown', checkers: {}, counts: { events: CANDIDATE_BUDGET }, virtualMs: 0 };
}

type Repeated = Pick<TestResult, 'valid' | 'checkers' | 'counts' | 'virtualMs' | 'reproduction' | 'answers'>;

/** What a run has cost, in events of a program. */
export function costOf(
  target: Target,
  { counts: { events = 0 }, calls }: Pick<TestResult, 'counts'> & { readonly calls?: Calls },
): number {
  return isService(target)
    ? SERVICE_COST.run + SERVICE_COST.event * events + SERVICE_COST.call * (calls?.count ?? 0)
    : events * ('lockstep' in target ? LOCKSTEP_EVENT_COST : 1);
}

/** What a run of a large application costs beside that, if its processes load so many modules together. */
export const costOfModules = (modules: number): number =>
  Math.max(0, modules - SERVICE_COST.modulesOfRun) * SERVICE_COST.module;

/**
 * Only the checker that found the failure judges candidates, because all checkers together would cost more than the
 * runs.
 */
export const checkingOptions = ({ reproduction }: ReproductionPlan): CheckingOptions =>
  checkingOnly(reproduction.failure);

/** A run that fails is judged by all checkers, to see which rule it breaks first. */
export const comparingOptions = (plan: ReproductionPlan): CheckingOptions => ({
  ...checkingOptions(plan),
  thenAll: true,
});

export const checkingOnly = ({ checker }: Failure): CheckingOptions => ({
  only: checker,
  memoryLimitBytes: CHECK_MEMORY_BYTES,
});

/**
 * Ends a hard check of linearizability after the same work on every machine, which takes about five seconds. Without a
 * time limit, `isolation` counts its steps.
 */
const CHECK_MEMORY_BYTES = 2 ** 27;

interface Candidate {
  readonly best: ReproductionPlan;
  readonly result: Repeated;
}

interface TryOptions {
  /** Multiplies the cost limit and the number of seeds. With 0 only the current seed is tried. */
  readonly budgetFactor?: number;
  /** Varies the reproduction for each additional seed. */
  vary?(reproduction: Reproduction, random: Random): Reproduction;
  /** Changes to the plan beside its reproduction. */
  readonly plan?: Partial<TestPlan>;
}

/** Returns whether the failure still happens with only these items. */
type Predicate<T> = (rest: readonly T[]) => Promise<boolean>;

/**
 * Delta debugging (Zeller and Hildebrandt 2002), which only removes items: halves first, then quarters, down to single
 * items. `holds` must be true for all items together. No single item can be removed from the result.
 */
export async function ddmin<T>(
  items: readonly T[],
  holds: Predicate<T>,
  isOver: () => boolean = () => false,
): Promise<readonly T[]> {
  let kept = items;
  if (kept.length > 0 && (await holds([]))) return [];
  let size = Math.ceil(kept.length / 2);
  while (kept.length > 1 && !isOver()) {
    const before = kept.length;
    kept = await removeChunks(kept, size, { holds, isOver });
    // Try single items again if one was removed, because others may have been needed only together with it.
    if (size === 1 && kept.length === before) break;
    size = size === 1 ? 1 : Math.max(1, Math.min(Math.ceil(size / 2), Math.ceil(kept.length / 2)));
  }
  return kept;
}

const FEW_ITEMS = 16;

/**
 * For a run that fails only with its seed. It needs many of its events, so small chunks are hardly ever removed. Single items
 * are tried once, because the passes repeat.
 */
async function sweep<T>(items: readonly T[], holds: Predicate<T>, isOver: () => boolean): Promise<readonly T[]> {
  if (items.length > 0 && (await holds([]))) return [];
  let kept = items;
  for (let size = Math.ceil(kept.length / 2); size > 2 && kept.length > FEW_ITEMS;) {
    kept = await removeChunks(kept, size, { holds, isOver });
    size = Math.ceil(Math.min(size, kept.length) / 2);
  }
  return removeChunks(kept, 1, { holds, isOver });
}

/** Begins at the end, because later items depend on earlier ones and not the other way round. */
async function removeChunks<T>(
  items: readonly T[],
  size: number,
  { holds, isOver }: { readonly holds: Predicate<T>; readonly isOver: () => boolean },
): Promise<readonly T[]> {
  let kept = items;
  for (let end = kept.length; end > 0 && !isOver(); end -= size) {
    const start = Math.max(0, end - size);
    const rest = [...kept.slice(0, start), ...kept.slice(end)];
    if (rest.length === 0) continue;
    if (await holds(rest)) kept = rest;
  }
  return kept;
}
