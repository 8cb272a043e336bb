/** Shows each expected violation of a simulated target. `harness verdicts` also tries the claims that hold. */
import { expect, test } from 'vitest';
import { targets } from '../definitions/names.ts';
import { runTest } from '../runner/run.ts';
import { SEED } from '../testing/seed.ts';
import { claimPlan } from './trial.ts';

/** The rarest violations show in about every tenth run. */
const MAX_SEEDS = 300;

const violated = Object.values(targets)
  .filter(({ kind }) => kind === 'program')
  .flatMap(({ name: target, claims }) =>
    claims.flatMap((claim) => (claim.expect.verdict === 'holds' ? [] : { target, claim, ...claim.expect })),
  );

test.for(violated)('$target: $claim.name', async ({ target, claim, checker }) => {
  let isViolated = false;
  for (let seed = SEED; seed < SEED + MAX_SEEDS && !isViolated; seed++) {
    const { checkers } = await runTest(claimPlan(target, claim, seed), { store: null, judging: { only: checker } });
    isViolated = checkers[checker]?.valid === false;
  }
  expect(isViolated).toBe(true);
});
