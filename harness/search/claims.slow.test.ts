/** Shows each expected violation of a simulated target. `harness verdicts` also tries the claims that hold. */
import { expect, test } from 'vitest';
import { targets } from '../definitions/names.ts';
import { runTest } from '../runner/run.ts';
import { fewer, inGate, SEED } from '../testing/rows.ts';
import { claimPlan } from './trial.ts';

/** The rarest violations show in about every tenth run. */
const MAX_SEEDS = 300;

const violated = Object.values(targets)
  .filter(({ kind }) => kind === 'program')
  .flatMap(({ name: target, claims }) =>
    claims.flatMap((claim) => (claim.expect.verdict === 'holds' ? [] : { target, claim, ...claim.expect })),
  );

/** The merge check leaves out runs that take minutes. */
const MOST_OPERATIONS = fewer(Number.POSITIVE_INFINITY, 100_000);

test.for(violated)('$target: $claim.name', inGate(7), async ({ target, claim, checker }, { skip }) => {
  const { rate, timeLimitSeconds } = claimPlan(target, claim, SEED);
  skip(rate * timeLimitSeconds > MOST_OPERATIONS);
  let isViolated = false;
  for (let seed = SEED; seed < SEED + MAX_SEEDS && !isViolated; seed++) {
    const { checkers } = await runTest(claimPlan(target, claim, seed), { store: null, judging: { only: checker } });
    isViolated = checkers[checker]?.valid === false;
  }
  expect(isViolated).toBe(true);
});
