/**
 * Makes the reproduction of a stored run of unchanged programs. It has the form of the file of a bug: a plan with its seed,
 * and a finding with the hash of the calls, and with the share of other seeds that fail.
 */
import type { OpenedRun } from '../../../histories/index.ts';
import { reproductionOf, reproductionPath } from '../../../histories/runs/opened-run.ts';
import { warnIfRefused } from '../../core/errors.ts';
import { withTimeLimit } from '../../core/time-limit.ts';
import { type StallFields, stallFields } from '../../explain/cause/stalled-threads.ts';
import { budgetOf, type CauseSearch, type SearchContext } from '../../explain/cause-search.ts';
import { storedFailure, storedViolations } from '../../explain/stored-failure.ts';
import { untriedSettings } from '../../plan/drawn-settings.ts';
import type { Failure, HitRate, Size } from '../../plan/reproduction/reproduction.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { storeReproduction } from '../../plan/target-file.ts';
import type { Targeted } from '../../plan/test.ts';
import { circumstancesOf } from '../../runner/bug/circumstances.ts';
import { failureLike } from '../../runner/bug/failure.ts';
import { symptomOf } from '../../runner/bug/symptom.ts';
import { callsIn } from '../../runner/replay/calls.ts';
import { HITS, NEVER_HIT } from '../../search/repair/index.ts';
import { type SeededRun, shrinkSeeded, sizeOfSeeded, withMeasuredLimit } from '../../search/seeded.ts';
import { findingIn } from './bug-file.ts';
import { factsOf, type SeededFile } from './sighting.ts';
import { findingFields } from './stored-finding.ts';

export interface ShrunkFile extends SeededFile, StallFields {
  readonly file: string;
  readonly before: Size;
  readonly after: Size;
  readonly runs: number;
  readonly cutShort: boolean;
  readonly interrupted: boolean;
}

/** The rest of the effort and of the time is for other seeds. */
const SHRINKING_SHARE = 0.5;

/** Undefined if the run does not fail any more. `failure` of the search is set only if the present code has made the run. */
export async function shrinkToFile(search: CauseSearch, context: SearchContext): Promise<ShrunkFile | undefined> {
  const { run, target, timeLimitMs, failure = storedFailure(run.results, search.checker) } = search;
  if (failure === undefined) return undefined;
  const within = (share: number) =>
    timeLimitMs === undefined ? context.signal : withTimeLimit(share * timeLimitMs, context.signal);
  const [shrinking, measuring, budget] = [within(SHRINKING_SHARE), within(1), budgetOf(search)];
  const [original, earlier] = [seededRunOf(search), seededFileOf(run, search, context)];
  const sizeOfRun = (one: SeededRun): Size => sizeOfSeeded(one, { target, failure });
  const progress = context.showProgress?.();
  try {
    const shrunk = await shrinkSeeded(original, {
      target,
      failure,
      signal: shrinking,
      budget: SHRINKING_SHARE * budget,
      isFresh: search.failure !== undefined,
      // The file of a test has the run itself, whose end is still to be cut.
      earlier: earlier?.calls?.hash === original.calls?.hash ? undefined : earlier,
      onRun: (best, { runs, spent }) =>
        progress?.update({ pass: 'time and faults', runs, spent: SHRINKING_SHARE * spent, size: sizeOfRun(best) }),
    });
    if (shrunk === undefined) return undefined;
    const { runs, cost, cutShort, isUnconfirmed } = shrunk;
    // If the rest of the effort allows too few runs to count, the measurement makes only its fewest.
    const isEnough = (budget - cost) * runs >= HITS.fewest * cost;
    const { run: smallest, hitRate: measured } = await withMeasuredLimit(shrunk.smallest, {
      target,
      failure,
      signal: measuring,
      budget: isEnough ? budget - cost : 0,
      isFresh: true,
    });
    const hitRate = { ...measured, ...(isUnconfirmed && { isUnconfirmed }) };
    const interrupted = context.signal?.aborted === true;
    // The file of a test has no measured rate that an interrupted search could spoil.
    if (interrupted && earlier?.hitRate?.runs) return undefined;
    const [file, content] = [reproductionPath(run.path, 0), fileOf(smallest, failure, hitRate)];
    storeSeededFile(file, content, search);
    const sizes = { before: sizeOfRun(original), after: sizeOfRun(smallest) };
    return { ...content, ...sizes, file, ...stallFields(run, failure), runs, cutShort, interrupted };
  } finally {
    progress?.end();
  }
}

type StoredRun = Pick<CauseSearch, 'run' | 'plan' | 'target'>;

/** Makes no run, because a user waits for the test. The file repeats the failure, but has no hit rate. */
export function storeUnshrunk(stored: StoredRun, failure: Failure): void {
  storeSeededFile(reproductionPath(stored.run.path, 0), fileOf(seededRunOf(stored), failure, NEVER_HIT), stored);
}

function seededRunOf({ run, plan }: StoredRun): SeededRun {
  const calls = callsIn(run.results);
  return { plan, history: run.history().history, checkers: storedViolations(run.results), ...(calls && { calls }) };
}

export function fileOf(run: SeededRun, sought: Failure, hitRate: HitRate | undefined): SeededFile {
  const { plan, checkers, history, calls } = run;
  const failure = failureLike(checkers, sought) ?? sought;
  const { faults: needs } = factsOf(plan, [], circumstancesOf(checkers, history));
  const identity = { ...symptomOf(failure), needs, settings: untriedSettings(plan), isShrunk: false };
  return { plan, name: 'reproduction', identity, failure, firstNight: null, nightBefore: null, hitRate, calls };
}

/** The bug is named after the file to which the user copies it. */
export function storeSeededFile(file: string, content: SeededFile, { target }: Pick<Targeted, 'target'>): void {
  const plan = { finding: { ...findingFields(content), takesFileName: true }, ...content.plan };
  storeReproduction(file, { plan, target });
}

/** The reproduction in the folder of a run. */
export function seededFileOf(
  run: OpenedRun,
  { target }: Pick<Targeted, 'target'>,
  { warn }: Pick<SearchContext, 'warn'>,
): SeededFile | undefined {
  return warnIfRefused(() => {
    const [stored, file] = [reproductionOf(run), reproductionPath(run.path, 0)];
    const plan = stored && planIn(stored, file, target);
    return stored && plan && { ...findingIn(stored, plan, file), plan };
  }, warn);
}
