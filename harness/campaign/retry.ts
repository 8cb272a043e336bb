/**
 * Tries the failures of earlier campaigns again that this campaign has not seen. Random runs may miss a bug for many
 * nights, so only its own failing run can show that it is gone. Runs of real processes cannot show that.
 */

import { join, resolve } from 'node:path';
import { type JsonObject, openRun } from '../../histories/index.ts';
import type { Op } from '../../histories/op.ts';
import { reproductionOf } from '../../histories/runs/opened-run.ts';
import { UserError } from '../core/errors.ts';
import { stringifyJson } from '../core/json.ts';
import { groupedBy } from '../core/lists.ts';
import { targetNamed } from '../definitions/names.ts';
import { isTargetFile } from '../definitions/target-files.ts';
import { DEFAULTS, type TestPlan } from '../plan/plan.ts';
import { planIn } from '../plan/stored-plan.ts';
import { targetIn } from '../plan/test.ts';
import { failureOf, isSameFailure } from '../runner/failure.ts';
import { withAnyVictim } from '../runner/missed-leader.ts';
import type { TestResult } from '../runner/result.ts';
import { runTest, tryRun } from '../runner/run.ts';
import { discard } from '../search/kept-runs.ts';
import { type NearbyOptions, searchNearby, searchOtherSeeds } from '../search/nearby.ts';
import { type Campaign, drawRun } from './campaign.ts';
import { hasFound, keyOf, type OpenCause, openCauses } from './cause-history.ts';
import type { PlanRow, RetryRow, StoredCampaign } from './database.ts';
import type { FailedReplay } from './failed-replays.ts';
import type { Finding } from './findings.ts';
import { withoutNemeses } from './real-lane.ts';
import type { Cause } from './record.ts';
import { withinScope } from './scope.ts';

/** The history keeps the reproduction or the plan of each failure, because CI often keeps only that file. */
export function failingPlans(campaign: Campaign, findings: readonly Finding[]): readonly PlanRow[] {
  return findings.flatMap(({ failing, run }) => {
    const { target, checker, shape, bug, outcome, best } = failing;
    if (bug !== null || outcome !== 'invalid') return [];
    const shrunk = run === null ? undefined : readable(() => reproductionOf({ path: run }));
    const plan = shrunk ?? withoutNemeses(drawRun(campaign, best).plan, best.without ?? []);
    return [{ target, checker, shape, plan: stringifyJson(plan) }];
  });
}

interface RetryOptions extends Pick<Campaign, 'entries'> {
  readonly store: string;
  readonly cwd: string;
  readonly signal: AbortSignal;
  /** Those of shards, or of the time before an interruption. Their causes are not tried again. */
  readonly failedReplays: readonly FailedReplay[];
  onRetry(cause: OpenCause): void;
  onFailed(replay: FailedReplay): Promise<void>;
  warn(text: string): void;
}

/** Each one takes a few seconds. */
const MOST_RETRIES = 20;

/** `retried` leaves out the causes that were not tried, and those whose runs showed neither a failure nor a repair. */
export async function retryCauses(
  campaign: StoredCampaign,
  earlier: readonly StoredCampaign[],
  options: RetryOptions,
): Promise<Pick<StoredCampaign, 'retried' | 'inherited'>> {
  const unseen = openCauses(earlier)
    .filter((cause) => !hasFound(campaign, cause))
    .flatMap((cause) => replayOf(cause, options) ?? []);
  const retried = options.failedReplays.map(retryRowOf);
  const simulated = unseen.filter(({ plan }) => plan.env === DEFAULTS.env);
  // Campaigns with different entries may each have left a run of the same cause.
  const byCause = groupedBy(simulated, ({ cause }) => keyOf(cause));
  if (byCause.size > MOST_RETRIES)
    options.warn(`only the latest ${MOST_RETRIES} of ${byCause.size} earlier failures are tried again`);
  for (const [key, replays] of [...byCause].slice(0, MOST_RETRIES)) {
    let passed = 0;
    for (const replay of replays) {
      if (options.signal.aborted || retried.some((row) => keyOf(row) === key)) break;
      const { target, checker, shape } = replay.cause;
      options.onRetry(replay.cause);
      const { invalid, passes } = await retry(replay, options);
      for (const { plan, failure } of invalid) {
        const failed = { target, ...failure, earlier: { checker, shape }, run: await storedRun(plan, options) };
        retried.push(retryRowOf(failed));
        await options.onFailed(failed);
      }
      if (passes && ++passed === replays.length) retried.push({ target, checker, shape, outcome: 'passes' });
    }
  }
  const inherited = unseen.flatMap(({ cause: { target, checker, shape, origin } }) =>
    origin.plan === campaign.plan ? [] : [{ target, checker, shape, origin: origin.id }],
  );
  return { retried, inherited };
}

const retryRowOf = ({ target, earlier }: FailedReplay): RetryRow => ({ target, ...earlier, outcome: 'fails' });

interface Replay {
  readonly cause: OpenCause;
  readonly plan: TestPlan;
}

/** Undefined if the campaign does not test what has failed, or if the plan is lost. */
function replayOf(cause: OpenCause, { entries, store, cwd, warn }: RetryOptions): Replay | undefined {
  // `target.yaml` and `./target.yaml` are one file.
  const placeOf = (name: string): string => (isTargetFile(name) ? resolve(cwd, name) : name);
  // The files of other targets are not loaded.
  const own = entries.filter(({ target }) => placeOf(target) === placeOf(cause.target));
  try {
    for (const target of new Set(own.map((entry) => entry.target))) {
      const stored = planOf({ ...cause, target }, store);
      const plan = stored && withinScope(own, stored);
      if (plan !== undefined) return { cause, plan };
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`an earlier failure was not tried again: ${error.message}`);
    return undefined;
  }
}

/** Older versions kept no plans in the history. The run may still be in the store. */
function planOf({ plan, run, target }: OpenCause, store: string): TestPlan | undefined {
  const opened = plan !== undefined || run === null ? undefined : readable(() => openRun(join(store, run)));
  const stored = plan === undefined ? opened && (reproductionOf(opened) ?? opened.plan) : parsed(plan);
  const own = isTargetFile(target) ? targetNamed(target) : undefined;
  // Many projects have a target.yaml, so the name of the target must fit, too.
  if (stored === undefined || (own !== undefined && own.name !== stored.target)) return undefined;
  return planIn(stored, `the failing plan of ${target}`, own);
}

function parsed(text: string): JsonObject {
  try {
    return { ...JSON.parse(text) };
  } catch {
    throw new UserError('its plan in the history of campaigns is damaged');
  }
}

function readable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

/** `invalid` has the first run of each kind of violation, also of other kinds than that of the cause. */
async function retry(replay: Replay, { signal, warn }: RetryOptions) {
  const invalid: { readonly plan: TestPlan; readonly failure: Cause }[] = [];
  const onInvalid = ({ plan, checkers }: TestResult): void => {
    const failure = failureOf(checkers, replay.cause.checker) ?? failureOf(checkers);
    if (failure === undefined) throw new Error('no checker has found the violation of an invalid run');
    if (!invalid.some((other) => isSameFailure(other.failure, failure))) invalid.push({ plan, failure });
  };
  try {
    const isRepaired = await showsRepair(replay, { target: targetIn(replay.plan), signal, onInvalid });
    return { invalid, passes: isRepaired && invalid.length === 0 };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`an earlier failure was not tried again: ${error.message}`);
    return { invalid, passes: false };
  }
}

async function showsRepair({ plan, cause }: Replay, options: NearbyOptions): Promise<boolean> {
  const { reproduction } = plan;
  let history: readonly Op[] = [];
  const result = await tryRun(plan, options, {
    onHistory(recorded) {
      history = recorded;
    },
  });
  if (result?.valid === false) options.onInvalid?.(result);
  if (result === undefined || result.valid === false) return false;
  const { found, passing, doubt } =
    reproduction === undefined
      ? await searchOtherSeeds(plan, cause, options)
      : await searchNearby({ ...plan, reproduction }, { result, history }, options);
  return found === undefined && doubt === undefined && (withAnyVictim(result).valid === true || passing !== undefined);
}

/** A full disk, an interruption or a target that is not deterministic costs the stored run, and never the verdict. */
async function storedRun(plan: TestPlan, { store, signal, warn }: RetryOptions): Promise<string | null> {
  try {
    const result = await runTest(plan, { store, signal, warn });
    if (result.valid === false) return result.run;
    discard(result, { store, warn });
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`${error.message}; the failure is reported but not stored`);
  }
  return null;
}
