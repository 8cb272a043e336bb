/** Tries all orders of the statements of a reproduction, or all its kills, in one cluster. */
import { failedIn, type TriedEpisodes } from '../../histories/episodes.ts';
import type { Op } from '../../histories/op.ts';
import { environmentOf } from '../definitions/names.ts';
import { groupsIn } from '../episodes/reproduced-groups.ts';
import { isComplete } from '../episodes/verdict.ts';
import { EPISODE_CLIENTS, EPISODES_BY_DEFAULT, type ReproductionPlan } from '../plan/plan.ts';
import { obstacleToEpisodes } from '../plan/plan-of.ts';
import { failsAs } from '../runner/bug/failure.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import type { TestResult } from '../runner/result.ts';
import { tryRun } from '../runner/run.ts';
import type { Trying } from '../runner/run-options.ts';
import { succeededIn } from '../workloads/api/recovery.ts';
import { toReproductionPlan } from './shrink.ts';

export interface AllOrders {
  readonly tried: TriedEpisodes | undefined;
  /** The plan of the run, if it has failed. */
  readonly found?: ReproductionPlan;
  /** Its result, if it has failed. */
  readonly result?: TestResult;
  /** The episode that failed in the way of the reproduction. */
  readonly episode?: ReproductionPlan;
  /** Why it has not tried the failure. */
  readonly doubt?: string;
  /** No order is left, and there was more than one. */
  readonly isExhaustive: boolean;
}

/** Undefined if the reproduction is no race of a few requests at a database, and after an abort. */
export async function tryAllOrders(
  plan: ReproductionPlan,
  trying: Trying,
  { episodes = EPISODES_BY_DEFAULT, onSpent }: { episodes?: number; onSpent?(spent: number): void },
): Promise<AllOrders | undefined> {
  const { target } = trying;
  const only = groupsIn(plan.reproduction);
  const obstacle = obstacleToEpisodes(plan.workload, target, environmentOf(target, plan.env, plan));
  if (only === undefined || obstacle !== undefined) return undefined;
  const { healAtMs: _, ...reproduction } = plan.reproduction;
  const all = { ...plan, reproduction, episodes, concurrency: EPISODE_CLIENTS };
  let history: readonly Op[] = [];
  const result = await tryRun(all, trying, {
    onProgress: ({ spent = 0 }) => onSpent?.(spent),
    onHistory(recorded) {
      history = recorded;
    },
  });
  if (result === undefined) return undefined;
  const tried = result.tested?.episodes;
  if (result.valid === false) {
    const isSame =
      failsAs(result.checkers, reproduction.failure, TOLERANCES.sameRule) && failedIn(history) !== undefined;
    const episode = isSame && toReproductionPlan({ plan: all, target }, history, reproduction.failure);
    return { tried, found: all, result, ...(episode && { episode }), isExhaustive: false };
  }
  const refusal = refusalDoubt(reproduction.operations, history);
  if (refusal !== undefined) return { tried, doubt: refusal, isExhaustive: false };
  const groups = tried?.groups ?? [];
  const why = Object.values(result.checkers).find((verdict) => verdict.valid === 'unknown')?.because;
  if (why !== undefined || tried === undefined || !groups[0]?.tried) {
    const doubt = `${why ?? 'No episode went as planned.'} ${NO_PROOF}`;
    return { tried, doubt, isExhaustive: false };
  }
  const isWhole = only.isWhole && tried.groupsLeft === 0 && groups.every((group) => isComplete(group, tried));
  return { tried, isExhaustive: isWhole && groups.some((group) => group.tried > 1) };
}

const NO_PROOF = 'So the failure could not be tried.';

/** A service that refuses everything breaks no rule. */
export function refusalDoubt(requests: readonly { readonly f: string }[], history: readonly Op[]): string | undefined {
  const working = succeededIn(history);
  const broken = requests.find(({ f }) => !working.has(f));
  return broken && `The request ${broken.f} no longer succeeds. ${NO_PROOF}`;
}
