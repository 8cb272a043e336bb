/**
 * Shrinks failing runs of real processes. Their timing differs each time, so a plan is tried several times,
 * and a run that passes proves little. The caller stores the runs.
 */

import { NO_PROBE, trialsWith } from '../../nemesis/scenarios/trials.ts';
import type { Target } from '../../targets/target.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import type { Targeted } from '../plan/test.ts';
import { resolve } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import type { TestResult } from '../runner/result.ts';
import { outcomeOrThrow, runMany } from './engine.ts';
import { discard, type Keeping } from './kept-runs.ts';
import { outcomeWith, sameThreadPool } from './run-pool.ts';
import { ddmin } from './search.ts';

interface RealOptions extends Pick<Keeping, 'store' | 'warn'> {
  /** How often a plan is tried. */
  readonly runs: number;
  readonly signal?: AbortSignal | undefined;
  /** Runs the plan and stores it. */
  run(plan: TestPlan): Promise<TestResult>;
}

async function* repeat(plan: TestPlan, { runs, signal, run }: RealOptions): AsyncGenerator<TestResult> {
  const runHere = async () => outcomeWith(await run(plan));
  const tasks = Array.from({ length: runs }, () => ({ plan, runHere }));
  for await (const finished of runMany(tasks, { pool: sameThreadPool, signal })) {
    const { result } = outcomeOrThrow(finished);
    if (result !== undefined) yield result;
  }
}

/** Shrinking ends after this many times the runs of one plan. */
export const MOST_PLANS = 10;
/** A shorter run has hardly begun when it ends. */
const SHORTEST_SECONDS = 1;

export interface ShrunkRealRun {
  /** The smallest plan that failed, with its run. Undefined if no run failed. */
  readonly smallest: TestResult | undefined;
  readonly runs: number;
  /** Whether the limit of runs or an abort ended the search. */
  readonly cutShort: boolean;
}

/** Several rounds, because a trial may need the right victim or moment. */
const ROUNDS_ALONE = 5;

/** The value of `--nemesis` that plays one trial of this plan alone. */
export const trialAlone = ({ nemesis }: TestPlan, trial: string): string =>
  trialsWith([trial, ...(nemesis.includes(NO_PROBE) ? [NO_PROBE] : []), `rounds=${ROUNDS_ALONE}`]);

/** Plays the failed trial alone, drops nemeses and halves the time, as long as the same checker finds a violation in one of a few runs. */
export async function shrinkRealRun(
  { plan, target, failure, trial }: Targeted & { readonly failure: Failure; readonly trial?: string | undefined },
  options: RealOptions,
): Promise<ShrunkRealRun> {
  let best = { ...plan, failFast: true };
  let smallest: TestResult | undefined;
  let runs = 0;
  const left = (): number => (options.signal?.aborted === true ? 0 : MOST_PLANS * options.runs - runs);
  const stillFails = async (change: Partial<TestPlan>): Promise<boolean> => {
    const candidate = withoutUnusedUpgrade({ ...best, ...change }, target);
    for await (const result of repeat(candidate, { ...options, runs: Math.min(options.runs, left()) })) {
      runs++;
      const fails = failureOf(result.checkers, failure.checker) !== undefined;
      const dropped = fails ? smallest : result;
      if (dropped !== undefined) discard(dropped, options);
      if (!fails) continue;
      [best, smallest] = [candidate, result];
      return true;
    }
    return false;
  };
  const shorten = async (): Promise<void> => {
    let isShorter = true;
    while (isShorter && best.timeLimitSeconds / 2 >= SHORTEST_SECONDS)
      isShorter = await stillFails({ timeLimitSeconds: Math.ceil(best.timeLimitSeconds / 2) });
  };
  if (trial !== undefined && (await stillFails({ nemesis: trialAlone(plan, trial) })))
    return { smallest, runs, cutShort: false };
  // Nemeses come first: a run that is just long enough fails too seldom to tell which of them it needs.
  await ddmin(
    nemesisNames(plan, target),
    (rest) => stillFails({ nemesis: rest.join(',') || 'none' }),
    () => left() === 0,
  );
  await shorten();
  if (smallest === undefined) await stillFails({});
  return { smallest, runs, cutShort: left() === 0 };
}

/** The entries of the list as they were typed, with their intervals. `all` is replaced by what it stands for. */
export function nemesisNames(plan: TestPlan, target: Target): readonly string[] {
  if (plan.nemesis === 'all') return resolve(plan, target).nemeses.map(({ name }) => name);
  return plan.nemesis === 'none' ? [] : plan.nemesis.split(',');
}

/** A plan is refused if it names another version that no nemesis installs. */
export function withoutUnusedUpgrade(plan: TestPlan, target: Target): TestPlan {
  const { upgradeTo: _, ...without } = plan;
  return resolve(plan, target).nemeses.some(({ needsUpgradeTo }) => needsUpgradeTo) ? plan : without;
}
