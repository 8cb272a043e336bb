/**
 * Tests the claims that targets make about their protocols. It runs the variant of each claim over many seeds and
 * compares the results with what the claim expects. It runs all seeds, even after a violation, because the result
 * includes how often the violation happens.
 */

import { type LevelName, strongestAmong } from '../../checkers/consistency/levels.ts';
import type { Claim } from '../../targets/target.ts';
import { targetNamed } from '../definitions/names.ts';
import { defaultEnvironment, defaultsFor, type TestPlan } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { replayLine } from '../plan/replay-line.ts';
import { ImpossibleNemeses } from '../runner/faults/impossible.ts';
import type { BadVerdict } from '../runner/result.ts';
import { validityOf } from '../runner/verdict/checklist.ts';
import { validityOfAll } from '../runner/verdict/completion.ts';
import { itemsIn, type RunOutcome, unjudgedOutcome } from './run-pool.ts';
import { type JudgedSeed, runSeeds, type SeedsOptions } from './seeds.ts';

export interface TargetClaim {
  readonly target: string;
  readonly claim: Claim;
}

/** `otherwise`: runs were invalid, but not by the checker that the claim names. */
export type ClaimVerdict = 'holds' | 'violated' | 'unknown' | 'otherwise';

/** The result of testing one claim with many seeds. */
export interface TriedClaim {
  readonly name: string;
  readonly target: string;
  readonly claim: string;
  /** The plan of the first seed, with the variant, the workload and the faults. */
  readonly plan: TestPlan;
  readonly expected: 'holds' | 'violated';
  /** The checker that is expected to find the violation; null if the claim should hold. */
  readonly checker: string | null;
  readonly observed: ClaimVerdict;
  readonly asExpected: boolean;
  /** Number of runs that were judged, and their verdicts. */
  readonly runs: number;
  readonly valid: number;
  readonly invalid: number;
  readonly unknown: number;
  /** The strongest consistency levels that held in every run; null if no checker looked for levels. */
  readonly levels: readonly LevelName[] | null;
  /** The first seed that violates the claim. */
  readonly seed: number | null;
  /** The verdict to show to the user: of the first violation, or else of the first run that was not valid. */
  readonly shown: { readonly seed: number; readonly checker: string; readonly verdict: BadVerdict } | null;
  /** Repeats the run that `shown` is about, or else the first run. */
  readonly replay: string;
}

interface TrialOptions extends SeedsOptions {
  /** Whether a claim needs no further runs after its first violation. */
  readonly failFast?: boolean;
  /** Called when a run begins. `over` is the number of runs that have ended. */
  onRun?(begun: { readonly claim: string; readonly seed: number; readonly over: number }): void;
}

/** Tests claims, and returns the results in their order. After an abort, an unfinished one is unknown or violated. */
export async function tryClaims(claims: readonly TargetClaim[], options: TrialOptions): Promise<readonly TriedClaim[]> {
  const planFor = ({ target, claim }: TargetClaim, seed: number) => claimPlan(target, claim, seed);
  const judged = await runSeeds(claims, planFor, options, {
    onRun: ({ subject, seed, over }) => options.onRun?.({ claim: subject.claim.name, seed, over }),
    isSettled: ({ claim }, outcome) =>
      options.failFast === true && violationIn(outcome, checkerOf(claim)) !== undefined,
    // If this machine does not support the faults of a claim, the claim is unknown, and the others are still tested.
    onError: (error) => (error instanceof ImpossibleNemeses ? unjudgedOutcome('nemesis', error.message) : undefined),
  });
  return claims.map((claim, i) => triedClaim(claim, options, judged[i] ?? []));
}

/** The plan of a claim: the defaults of the target, changed by what the claim sets. */
export function claimPlan(target: string, claim: Claim, seed: number): TestPlan {
  const { workload, nemesis, settings, bug, options } = claim;
  return planOf({
    ...defaultsFor(targetNamed(target), options),
    env: defaultEnvironment(targetNamed(target)),
    ...options,
    target,
    workload,
    nemesis,
    settings,
    bug: bug === undefined ? [] : [bug],
    seed,
  });
}

function triedClaim(
  { target, claim }: TargetClaim,
  { seed: firstSeed, seeds }: SeedsOptions,
  judged: readonly JudgedSeed[],
): TriedClaim {
  const { name, expect } = claim;
  const checker = checkerOf(claim);
  const count = (valid: RunOutcome['valid']) => judged.filter(({ outcome }) => outcome.valid === valid).length;
  const counts = { valid: count(true), invalid: count(false), unknown: count('unknown') };
  const violation = judged.find(({ outcome }) => violationIn(outcome, checker) !== undefined);
  const shown = violation ?? judged.find(({ outcome }) => outcome.valid !== true);
  const problem = shown && (violationIn(shown.outcome, checker) ?? Object.entries(shown.outcome.problems)[0]);
  const valid = validityOfAll(
    judged.map(({ outcome }) => validityOf(itemsIn(outcome))),
    seeds,
  );
  const observed = violation === undefined ? CLAIM_VERDICTS[`${valid}`] : 'violated';
  return {
    name,
    target,
    claim: claim.claim,
    plan: claimPlan(target, claim, firstSeed),
    expected: expect.verdict,
    checker,
    observed,
    asExpected: observed === expect.verdict,
    runs: judged.length,
    ...counts,
    levels: commonLevels(judged.map(({ outcome }) => outcome)),
    seed: violation?.seed ?? null,
    shown: shown && problem ? { seed: shown.seed, checker: problem[0], verdict: problem[1] } : null,
    replay: replayLine(claimPlan(target, claim, shown?.seed ?? firstSeed)),
  };
}

/** The checker that must find the violation. Null: any. */
const checkerOf = ({ expect }: Claim): string | null => (expect.verdict === 'violated' ? expect.checker : null);

/** The verdict of the given checker if it found a violation; with null, the first violation of any checker. */
function violationIn({ problems }: RunOutcome, checker: string | null): [string, BadVerdict] | undefined {
  return Object.entries(problems).find(
    ([name, { valid }]) => valid === false && (checker === null || name === checker),
  );
}

/** The consistency levels that held in every run. */
function commonLevels([first, ...others]: readonly RunOutcome[]): readonly LevelName[] | null {
  if (first?.levels === undefined || others.some(({ levels }) => levels === undefined)) return null;
  return strongestAmong(first.levels.filter((name) => others.every(({ levels }) => levels?.includes(name))));
}

const CLAIM_VERDICTS = { true: 'holds', false: 'otherwise', unknown: 'unknown' } as const;
