/** Stores, shrinks and explains one sighting, and finds out which classes of faults it needs. */

import { type OpenedRun, openRun } from '../../../histories/index.ts';
import { UserError } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { type Ending, withGrace } from '../../core/time-limit.ts';
import { count } from '../../core/wording.ts';
import { stackOf } from '../../environments/stack.ts';
import { keepActivity } from '../../explain/activity/keeping.ts';
import { budgetOf, hasCause, searchCause, storedReproduction } from '../../explain/cause-search.ts';
import { runKeepingEpisodes } from '../../explain/episode-traffic.ts';
import { neededSettings } from '../../plan/drawn-settings.ts';
import { type ReproductionPlan, repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import type { Failure, Size } from '../../plan/reproduction/reproduction.ts';
import { targetIn } from '../../plan/test.ts';
import { failuresOf } from '../../runner/bug/failure.ts';
import { callsIn, unrepeated } from '../../runner/replay/calls.ts';
import { closerLook } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';
import { discard } from '../../search/kept-runs.ts';
import { hitRateNear, withHitRate } from '../../search/repair/index.ts';
import { tryCandidate } from '../../search/search.ts';
import { hasFewFaults, type Identity, needsIn } from './identity.ts';
import { neededFaults } from './needed-faults.ts';
import { seededFileOf, shrinkToFile } from './seeded-file.ts';
import { isRace, type Sighting } from './sighting.ts';

export interface Storing {
  readonly store: string;
  readonly signal: AbortSignal;
  readonly watchedLogs?: readonly string[] | undefined;
  warn(text: string): void;
}

export interface ExamineOptions extends Storing, Pick<Ending, 'cutoff'> {
  /** The limit for shrinking one failure, in millions of simulated events. */
  readonly effort: number;
  readonly timeLimitMs?: number | undefined;
  /** Aborts only at an interruption. Default: `signal`, which also aborts when the time is over. */
  readonly interrupted?: AbortSignal;
}

/** A night shrinks many failures, and thousands of tiny runs take much longer than their events say. */
const RUN_COST = 1_500;

/**
 * If the run cannot be stored, as on a full disk, it is still reported. `ofShard` is the text of a shard that has shrunk the
 * stored run.
 */
export async function examine(sighting: Sighting, options: ExamineOptions, ofShard?: string): Promise<void> {
  const { plan, failure, proves } = sighting;
  const { effort, timeLimitMs, signal, cutoff, warn } = options;
  sighting.isExamined = true;
  try {
    await keepRun(sighting, options);
    if (sighting.run === null) return;
    const [run, target] = [openRun(sighting.run), targetIn(plan)];
    const measuring = { target, signal, budget: budgetOf({ effort }), runCost: RUN_COST };
    // A seed that still fails stays in its file.
    if (!hasCause(failure.checker) || (repeatsOnlyBySeed(plan) && proves)) {
      if (kindOfRun(plan).hasVirtualTime && plan.bug === null && !proves?.hitRate?.runs)
        sighting.hitRate = await hitRateNear(plan, failure, measuring);
      return;
    }
    if (repeatsOnlyBySeed(plan)) return await examineSeeded(sighting, run, options, ofShard);
    const known = proves && plan.reproduction && { ...plan, reproduction: { ...plan.reproduction, failure } };
    const stored = ofShard === undefined ? undefined : storedReproduction(run, target.file && target);
    const kept = stored?.reproduction.failure.checker === failure.checker && !isRace(sighting) ? stored : undefined;
    const search = {
      run,
      plan,
      target,
      failure,
      checker: failure.checker,
      known,
      effort,
      timeLimitMs,
      runCost: RUN_COST,
      shrinks: 'if-cheap',
    } as const;
    const found = kept ? undefined : await searchCause(search, { signal, cutoff, warn });
    const { shrunk, doubt } = found ?? {};
    if (doubt !== undefined && (isRace(sighting) || (shrunk === undefined && !kindOfRun(plan).hasVirtualTime)))
      warn(doubt);
    // The file of a known race stays as it is, although each replay has other objects.
    const smallest =
      kept ?? (isRace(sighting) && known?.episodes === undefined ? known : undefined) ?? shrunk?.plan ?? known;
    // A backend that is too costly to shrink gets the fewest runs.
    const isMeasured = known !== undefined || smallest?.reproduction.hitRate !== undefined;
    sighting.shrunk = smallest && {
      plan: isMeasured ? smallest : await withHitRate(smallest, { ...measuring, budget: 0 }),
      identity: await identify(sighting, smallest, { target, signal }),
      answers: shrunk?.answers,
      text: shrunk ? shrunkText(shrunk) : (ofShard ?? null),
    };
    if (sighting.shrunk && !proves && !isRace(sighting))
      sighting.ofFile = await violationsOf(sighting.shrunk.plan, options);
    await keepActivity(search, { signal, warn });
  } catch (error) {
    // Even a crash, such as that of a monitor, must not cost the report of a whole night.
    warn(`${error instanceof UserError ? error.message : stackOf(error)}; the failure is reported but not shrunk`);
  }
}

async function examineSeeded(
  sighting: Sighting,
  run: OpenedRun,
  options: ExamineOptions,
  ofShard?: string,
): Promise<void> {
  const [{ plan, failure }, { effort, timeLimitMs }] = [sighting, options];
  const search = { run, plan, target: targetIn(plan), failure, checker: failure.checker, effort, timeLimitMs };
  // An interruption may have cut the stored run short. The file then gets the drawn plan and its calls.
  if (options.signal.aborted && ofShard === undefined) return;
  sighting.calls = callsIn(run.results) ?? sighting.calls;
  const kept = ofShard === undefined ? undefined : seededFileOf(run, search, options);
  const made = kept ? undefined : await shrinkToFile({ ...search, shrinks: 'always' }, options);
  sighting.seeded = made ? { ...made, text: shrunkText(made) } : kept && { ...kept, text: ofShard ?? null };
  if (sighting.seeded) sighting.ofFile = await violationsOf(sighting.seeded.plan, options);
}

/** A smaller run can break more rules than the original one, which has ended at its first violation. */
export async function violationsOf(
  plan: TestPlan,
  { signal, cutoff, interrupted = signal }: Pick<ExamineOptions, 'signal' | 'cutoff' | 'interrupted'>,
): Promise<readonly Failure[]> {
  if (!kindOfRun(plan).hasVirtualTime || interrupted.aborted) return [];
  // An acceptance needs this run also when the time is over. After an interruption, the resumed campaign makes it.
  const ending = AbortSignal.any([interrupted, withGrace({ signal, cutoff }) ?? signal]);
  const failures = await closerLook(plan, { target: targetIn(plan), signal: ending }, async (trying) => {
    const found = failuresOf((await tryCandidate(plan, trying))?.checkers ?? {});
    // New threads have shown only the recorded failure, so they decide about any other.
    const isKnown = found.length === 1 && found[0]?.checker === plan.reproduction?.failure.checker;
    return isKnown || !trying.isCloserLook ? found : undefined;
  });
  return failures ?? [];
}

export async function keepRun(sighting: Sighting, options: Storing): Promise<void> {
  if (!kindOfRun(sighting.plan).hasVirtualTime || sighting.run !== null || sighting.wasRepeated) return;
  Object.assign(sighting, await storedRun(sighting, options), { wasRepeated: true });
}

/**
 * A full disk, an interruption or a target that is not deterministic costs the repetition, and never the verdict. For unchanged
 * programs, this is also the replay whose calls are compared.
 */
export async function storedRun(
  { plan, calls }: Pick<Sighting, 'plan' | 'calls'>,
  { store, signal, warn, watchedLogs }: Storing,
): Promise<Pick<Sighting, 'run' | 'calls'>> {
  try {
    const result = await runKeepingEpisodes(plan, { store, signal, warn, watchedLogs, firstCalls: calls });
    if (result.valid === false) return { run: result.run, calls: result.interrupted ? calls : result.calls };
    discard(result, { store, warn });
    return { run: null, calls: calls && unrepeated(calls, result) };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`${error.message}; the failure is reported but not stored`);
    return { run: null, calls };
  }
}

async function identify({ symptom, proves }: Sighting, plan: ReproductionPlan, trying: Trying): Promise<Identity> {
  // A second bug could make a reproduction fail with fewer faults, so the recorded needs stay.
  if (proves?.identity.isShrunk || (proves?.when && proves.plan?.reproduction))
    return { ...proves.identity, ...symptom };
  if (!kindOfRun(plan).hasVirtualTime || symptom.race !== undefined)
    return { ...symptom, needs: needsIn(plan.reproduction), isShrunk: true };
  return {
    ...symptom,
    needs: await neededFaults(plan, trying),
    ...(plan.reproduction.neededSettings && { settings: neededSettings(plan) }),
    isShrunk: hasFewFaults(plan.reproduction) && trying.signal?.aborted !== true,
  };
}

function shrunkText(sizes: { readonly before: Size; readonly after: Size; readonly plan: TestPlan }): string {
  const [before, after] = [eventsText(sizes.before), eventsText(sizes.after)];
  // Stalls at one place need other seeds, which may fail later than the original did.
  if (
    repeatsOnlyBySeed(sizes.plan) &&
    (sizes.after.operations > sizes.before.operations || sizes.after.faults > sizes.before.faults)
  )
    return `to the nemesis ${sizes.plan.nemesis}, whose run has ${after}`;
  return before === after ? `no, it has ${after}` : `from ${before} to ${after}`;
}

export function eventsText({ operations, faults, messages }: Pick<Size, 'operations' | 'faults' | 'messages'>): string {
  const parts = [count(operations, 'operations'), count(faults, 'faults')];
  return messages === 0 ? parts.join(' and ') : `${parts.join(', ')} and ${count(messages, 'message events')}`;
}
