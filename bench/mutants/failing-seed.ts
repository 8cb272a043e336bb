/**
 * A program that prints the first seed, from the stored one on, whose run fails with a mutant and passes without it.
 * It tries later seeds because a change of the simulation changes runs. The caller has to enforce a time limit.
 */
import { BUILT } from '../../harness/campaign/blind/results.ts';
import { UserError } from '../../harness/core/errors.ts';
import { findTarget } from '../../harness/definitions/loading/loaded.ts';
import { defaultsFor } from '../../harness/plan/plan.ts';
import { planOf } from '../../harness/plan/plan-of.ts';
import type { FailingRun } from './data.ts';
import { runWith } from './side.ts';

export interface SeedRequest {
  /** A copy of the built harness, and a target. One of them has the mutant. */
  readonly build: string;
  readonly target: string;
  readonly correctTarget: string;
  readonly run: FailingRun;
}

export interface FailingSeed {
  readonly seed: number;
  readonly checkers: readonly string[];
}

async function firstFailure({ build, target, correctTarget, run }: SeedRequest): Promise<FailingSeed> {
  const defaults = defaultsFor(await findTarget(target, process.cwd()));
  for (let { seed } = run; ; seed++) {
    const plan = planOf({ ...defaults, ...run, target, seed, failFast: true });
    const { valid, checkers } = await runWith(build, target, plan);
    if (valid === false && (await runWith(BUILT, correctTarget, plan)).valid === true)
      return { seed, checkers: Object.keys(checkers).filter((name) => checkers[name]?.valid === false) };
  }
}

try {
  console.log(JSON.stringify(await firstFailure(JSON.parse(process.argv[2] ?? ''))));
} catch (error) {
  console.error(error instanceof UserError ? error.message : error);
  process.exitCode = 1;
}
