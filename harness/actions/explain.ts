/**
 * Decides whether the cause of a failure is searched, for the commands and the library. A cause is stored with its run,
 * so that it is searched only once, and the report of the run is written again to show it.
 */

import { type OpenedRun, openRun } from '../../histories/index.ts';
import type { Target } from '../../targets/target.ts';
import { storeUnshrunk } from '../campaign/bugs/seeded-file.ts';
import { UserError, warnIfRefused } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { targetOfPlan } from '../definitions/loading/loaded.ts';
import { keepActivity } from '../explain/activity/keeping.ts';
import type { Cause } from '../explain/cause/steps.ts';
import { causeOfStory, storedCause } from '../explain/cause/stored-cause.ts';
import {
  type CauseSearch,
  type FoundCause,
  hasCause,
  recordedCause,
  type SearchContext,
  searchCause,
  storedReproduction,
} from '../explain/cause-search.ts';
import { storedPlace } from '../explain/stored-failure.ts';
import { hasEpisodes, repeatsOnlyBySeed } from '../plan/plan.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { planOfRun } from '../plan/stored-plan.ts';
import { loadTargetOfRun } from '../plan/target-file.ts';
import { resolve } from '../plan/test.ts';
import { failureLike, failureOf } from '../runner/bug/failure.ts';
import { isSameSymptom, TOLERANCES } from '../runner/bug/symptom.ts';
import type { TestResult } from '../runner/result.ts';
import { addReport } from './test.ts';

/** Searches for the cause, and brings the report of the run up to date. */
export async function explainRun(search: CauseSearch, context: SearchContext): Promise<FoundCause> {
  const found = await searchCause(search, context);
  await keepActivity(search, context);
  // The report must not tell the cause of a reproduction that was replaced.
  if (found.cause !== undefined || found.shrunk?.kept === false) await addReport(search.run.path, context.warn);
  return found;
}

/** A run that does not fail again, for example because its code has changed, is told as it was recorded. */
async function toldCause(search: CauseSearch, context: SearchContext): Promise<Cause | undefined> {
  const { cause, doubt } = await explainRun(search, context);
  if (doubt !== undefined) context.warn(doubt);
  return cause ?? (context.signal?.aborted === true ? undefined : recordedCause(search.run, search.checker));
}

interface FinderOptions {
  /** Whether runs of the simulation are shrunk, and whether episodes of real processes are played again. */
  readonly isOn: boolean;
  /** For each search. Without it, only counted work ends a search, so a busy machine finds the same. */
  readonly timeLimitMs?: number | undefined;
}

/** For runs that have just failed. Searches once for each kind of failure. */
export class CauseFinder {
  readonly #context: SearchContext;
  readonly #isOn: boolean;
  readonly #searched: Failure[] = [];
  readonly #timeLimitMs: number | undefined;

  constructor(context: SearchContext, { isOn, timeLimitMs }: FinderOptions) {
    this.#context = context;
    this.#isOn = isOn;
    this.#timeLimitMs = timeLimitMs;
  }

  /**
   * Undefined if the run is not stored, if another run failed in the same way, or if nothing was found. `own` is the
   * target, if the caller has it.
   */
  async find(
    { run: path, plan, checkers, reproduction: replayed }: TestResult,
    own?: Target,
  ): Promise<Cause | undefined> {
    const failure = (plan.reproduction && failureLike(checkers, plan.reproduction.failure)) ?? failureOf(checkers);
    if (path === null || failure === undefined || !hasCause(failure.checker)) return undefined;
    const isReal = kindOfRun(plan).replaysBy !== 'script';
    if (!isReal && !this.#isOn) return undefined;
    const isKnown = this.#searched.some((known) => isSameSymptom(known, failure, TOLERANCES.sameRule));
    if (isKnown || this.#context.signal?.aborted === true) return undefined;
    this.#searched.push(failure);
    try {
      const [run, { checker }] = [openRun(path), failure];
      if (repeatsOnlyBySeed(plan) && this.#isOn && replayed === undefined) {
        const target = own ?? (await targetOfPlan(plan));
        storeUnshrunk({ run, plan, target }, failure);
      }
      if (isReal && !(this.#isOn && hasEpisodes(plan)))
        return causeOfStory(failure, run) ?? recordedCause(run, checker);
      // A reproduction is small already, and so is a schedule near it.
      const { reproduction } = plan;
      const known = reproduction ? { ...plan, reproduction: { ...reproduction, failure } } : undefined;
      const target = own ?? (await targetOfPlan(plan));
      const search = { run, plan, target, checker, failure, known, timeLimitMs: this.#timeLimitMs };
      return await toldCause(search, this.#context);
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.#context.warn(`the cause was not found: ${error.message}`);
      return undefined;
    }
  }
}

/**
 * The cause of the violation that a checker found in a stored run: the stored one, or else it is searched if that is
 * possible. The run can be explained without it, so errors are warnings.
 */
export async function causeOfRun(
  run: OpenedRun,
  { checker, isOn, cwd }: { readonly checker: string | undefined; readonly isOn: boolean; readonly cwd: string },
  context: SearchContext,
): Promise<Cause | undefined> {
  const place = storedPlace(run.results, { checker });
  const cause = warnIfRefused(() => storedCause(run, place), context.warn);
  if (cause !== undefined && (place > 0 || cause.checker === checker)) return cause;
  if (!hasCause(checker)) return undefined;
  if (kindOfRun(run.plan).replaysBy !== 'script') return warnIfRefused(() => recordedCause(run, checker), context.warn);
  if (!isOn || run.plan.inProgram === true) return undefined;
  try {
    const { own, remark } = await loadTargetOfRun(run, cwd);
    if (remark !== undefined) context.warn(remark);
    const stored = storedReproduction(run, own);
    const known = stored?.reproduction.failure.checker === checker ? stored : undefined;
    return await toldCause({ ...resolve(planOfRun(run, own), own), run, checker, known }, context);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    context.warn(`the cause was not searched: ${error.message}`);
    return undefined;
  }
}
