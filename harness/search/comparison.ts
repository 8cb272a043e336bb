/**
 * Compares targets: runs the same workload and faults with the same seeds on each, and summarizes what each did. The
 * same seed draws the same faults at the same times. A nemesis that aims at leaders hits those of each target.
 */

import type { Validity } from '../../checkers/checker.ts';
import { median, merged } from '../core/lists.ts';
import type { TestPlan } from '../plan/plan.ts';
import { replayLine } from '../plan/replay-line.ts';
import type { BadVerdict, NemesisCounts, OpCounts } from '../runner/result.ts';
import { validityOf } from '../runner/verdict/checklist.ts';
import { itemsIn, outcomeWithAnyVictim, type RunOutcome } from './run-pool.ts';
import { type JudgedSeed, runSeeds, type SeedsOptions } from './seeds.ts';

/** One row of a comparison. */
export interface Candidate {
  /** As the user typed it, such as `raft` or `raft --reads lease`. */
  readonly name: string;
  /** The plan of the first seed. */
  readonly plan: TestPlan;
}

export interface ComparedTarget extends Candidate {
  /** The worst verdict of all seeds. */
  readonly valid: Validity;
  /** Number of runs by verdict. */
  readonly runs: { readonly valid: number; readonly invalid: number; readonly unknown: number };
  /** Operations under load, in all runs together. */
  readonly ops: { readonly [f: string]: OpCounts };
  /** The median of all runs; of those that begin with `longest`, the longest. Null if a run did not measure it. */
  readonly measures: { readonly [name: string]: number | null };
  /** What the faults did, in all runs together. */
  readonly nemesis: { readonly [name: string]: NemesisCounts };
  /** The first violation, or else the first verdict that is not valid. */
  readonly problem: { readonly seed: number; readonly checker: string; readonly verdict: BadVerdict } | null;
  /** Repeats the run of `problem`, or else the first run. */
  readonly replay: string;
}

interface ComparisonOptions extends Omit<SeedsOptions, 'seed'> {
  onRun?(begun: { readonly name: string; readonly seed: number; readonly over: number }): void;
}

/** Returns the targets in their order. After an abort, those are missing that got neither all their runs nor a violation. */
export async function compareTargets(
  candidates: readonly Candidate[],
  options: ComparisonOptions,
): Promise<readonly ComparedTarget[]> {
  const seed = candidates[0]?.plan.seed ?? 0;
  const judged = await runSeeds(
    candidates,
    ({ plan }, one) => ({ ...plan, seed: one }),
    { ...options, seed },
    { onRun: ({ subject, ...begun }) => options.onRun?.({ name: subject.name, ...begun }) },
  );
  return candidates.flatMap((candidate, i) => {
    // Some built-in protocols have no leader by design. They are compared with the others under the same faults.
    const isBuiltIn = candidate.plan.targetFile === undefined;
    const runs = (judged[i] ?? []).map((run) =>
      isBuiltIn ? { ...run, outcome: outcomeWithAnyVictim(run.outcome) } : run,
    );
    const isDecided = runs.length === options.seeds || runs.some(({ outcome }) => outcome.valid === false);
    return isDecided ? [comparedTarget(candidate, runs)] : [];
  });
}

function comparedTarget({ name, plan }: Candidate, judged: readonly JudgedSeed[]): ComparedTarget {
  const outcomes = judged.map(({ outcome }) => outcome);
  const count = (valid: Validity) => outcomes.filter((outcome) => outcome.valid === valid).length;
  const worst =
    judged.find(({ outcome }) => outcome.valid === false) ?? judged.find(({ outcome }) => !isValid(outcome));
  const [problem] = Object.entries(worst?.outcome.problems ?? {});
  return {
    name,
    plan,
    valid: validityOf(outcomes.flatMap(itemsIn)),
    runs: { valid: count(true), invalid: count(false), unknown: count('unknown') },
    ops: merged(
      outcomes.map(({ ops }) => ops),
      addOps,
    ),
    measures: measuresOf(outcomes),
    nemesis: merged(
      outcomes.map(({ nemesis }) => nemesis),
      addFaults,
    ),
    problem: worst && problem ? { seed: worst.seed, checker: problem[0], verdict: problem[1] } : null,
    replay: replayLine(worst === undefined ? plan : { ...plan, seed: worst.seed }),
  };
}

const isValid = ({ valid }: RunOutcome): boolean => valid === true;

const addOps = (a: OpCounts, b: OpCounts): OpCounts => {
  return { invoke: a.invoke + b.invoke, ok: a.ok + b.ok, fail: a.fail + b.fail, info: a.info + b.info };
};

const addFaults = (a: NemesisCounts, b: NemesisCounts): NemesisCounts => {
  const effects = merged([a.effects ?? {}, b.effects ?? {}], (one, other) => one + other);
  return {
    decisions: a.decisions + b.decisions,
    bites: a.bites + b.bites,
    noun: a.noun,
    ...(Object.keys(effects).length > 0 && { effects }),
  };
};

function measuresOf(outcomes: readonly RunOutcome[]): ComparedTarget['measures'] {
  const names = new Set(outcomes.flatMap(({ measures }) => Object.keys(measures)));
  return Object.fromEntries(
    [...names].map((name) => {
      const values = outcomes.map(({ measures }) => measures[name] ?? Number.NaN).sort((a, b) => a - b);
      if (values.some(Number.isNaN)) return [name, null];
      return [name, (name.startsWith('longest') ? values.at(-1) : median(values)) ?? null];
    }),
  );
}
