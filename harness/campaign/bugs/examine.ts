/** Stores, shrinks and explains one sighting, and finds out which classes of faults it needs. */
import { openRun } from '../../../histories/index.ts';
import { UserError } from '../../core/errors.ts';
import { count } from '../../core/wording.ts';
import { stackOf } from '../../environments/stack.ts';
import { hasCause, searchCause, storedReproduction } from '../../explain/cause-search.ts';
import { runKeepingEpisodes } from '../../explain/episode-traffic.ts';
import type { ReproductionPlan, TestPlan } from '../../plan/plan.ts';
import type { Size } from '../../plan/reproduction/reproduction.ts';
import { targetIn } from '../../plan/test.ts';
import { failuresOf } from '../../runner/failure.ts';
import { tryRun } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';
import { discard } from '../../search/kept-runs.ts';
import type { ShrinkProgress } from '../../search/shrink.ts';
import { hasFewFaults, type Identity, isSameSymptom, leadingFailure, needsIn, symptomOf } from './identity.ts';
import { narrowedNeeds } from './narrow.ts';
import { isRace, isSimulated, type Sighting } from './sighting.ts';

export interface Storing {
  readonly store: string;
  readonly signal: AbortSignal;
  warn(text: string): void;
}

export interface ExamineOptions extends Storing {
  /** The limit for shrinking one failure, in millions of simulated events. */
  readonly effort: number;
}

/** A night shrinks many failures, and thousands of tiny runs take much longer than their events say. */
const RUN_COST = 1_500;
/** A backend that is not shrunk is still replayed and traced several times. */
const SHARE_WITHOUT_SHRINKING = 0.5;

/**
 * Returns the share of the effort that it has used. If the run cannot be stored, as on a full disk, it is still reported.
 * `ofShard` is the text of a shard that has shrunk the stored run.
 */
export async function examine(sighting: Sighting, options: ExamineOptions, ofShard?: string): Promise<number> {
  const { plan, failure, proves } = sighting;
  const { effort, signal, warn } = options;
  let spent = SHARE_WITHOUT_SHRINKING;
  const update = (progress: ShrinkProgress): void => {
    spent = progress.spent;
  };
  sighting.isExamined = true;
  try {
    if (isSimulated(plan)) sighting.run ??= await storedRun(plan, options);
    if (sighting.run === null || !hasCause(failure.checker, plan.env)) return spent;
    const [run, target] = [openRun(sighting.run), targetIn(plan)];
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
      runCost: RUN_COST,
      shrinks: 'if-cheap',
    } as const;
    const found = kept
      ? undefined
      : await searchCause(search, { signal, warn, showProgress: () => ({ update, end() {} }) });
    const { shrunk, doubt } = found ?? {};
    if (doubt !== undefined && (isRace(sighting) || (shrunk === undefined && !isSimulated(plan)))) warn(doubt);
    // The file of a known race stays as it is, although each replay has other objects.
    const smallest =
      kept ?? (isRace(sighting) && known?.episodes === undefined ? known : undefined) ?? shrunk?.plan ?? known;
    const hasSlipped = !isSameSymptom(symptomOf(failure), symptomOf(smallest?.reproduction.failure ?? failure));
    if (hasSlipped && sighting.isBehindAccepted) return spent;
    sighting.shrunk = smallest && {
      plan: smallest,
      identity: await identify(smallest, { target, signal }),
      answers: shrunk?.answers,
      text: shrunk ? shrunkText(shrunk) : (ofShard ?? null),
    };
  } catch (error) {
    // Even a crash, such as that of a monitor, must not cost the report of a whole night.
    warn(`${error instanceof UserError ? error.message : stackOf(error)}; the failure is reported but not shrunk`);
  }
  return spent;
}

/** A full disk, an interruption or a target that is not deterministic costs the stored run, and never the verdict. */
export async function storedRun(plan: TestPlan, { store, signal, warn }: Storing): Promise<string | null> {
  try {
    const result = await runKeepingEpisodes(plan, { store, signal, warn });
    if (result.valid === false) return result.run;
    discard(result, { store, warn });
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`${error.message}; the failure is reported but not stored`);
  }
  return null;
}

async function identify(plan: ReproductionPlan, trying: Trying): Promise<Identity> {
  const { failure } = plan.reproduction;
  if (!isSimulated(plan) || failure.race !== undefined)
    return { ...symptomOf(failure), needs: needsIn(plan.reproduction), isShrunk: true };
  const { checkers = {} } = (await tryRun(plan, trying)) ?? {};
  return {
    ...symptomOf(leadingFailure(failuresOf(checkers)) ?? failure),
    needs: await narrowedNeeds(plan, trying),
    isShrunk: hasFewFaults(plan.reproduction) && trying.signal?.aborted !== true,
  };
}

function shrunkText(sizes: { readonly before: Size; readonly after: Size }): string {
  const [before, after] = [eventsText(sizes.before), eventsText(sizes.after)];
  return before === after ? `no, it has ${after}` : `from ${before} to ${after}`;
}

export function eventsText({ operations, faults, messages }: Pick<Size, 'operations' | 'faults' | 'messages'>): string {
  const parts = [count(operations, 'operations'), count(faults, 'faults')];
  return messages === 0 ? parts.join(' and ') : `${parts.join(', ')} and ${count(messages, 'message events')}`;
}
