/**
 * Keeps a search at its bug. Two bugs can end in one symptom: a cluster stands still if its leader forgets a follower, and
 * also if a node panics.
 */
import { objectOf } from '../core/json.ts';
import { crashesIn, failsAs, failuresByTime, failuresOf } from '../runner/bug/failure.ts';
import { isSameSymptom, TOLERANCES, type Tolerance } from '../runner/bug/symptom.ts';
import type { Verdicts } from '../runner/result.ts';

/** Whether a run has the same first symptom as the original, and no failed node that the original lacks. */
export function isSameBug(checkers: Verdicts, original: Verdicts, tolerance: Tolerance = TOLERANCES.sameCode): boolean {
  const [[first], [wanted]] = [failuresByTime(checkers), failuresByTime(original)];
  // A run that was killed has no verdicts to compare with.
  if (wanted === undefined) return first !== undefined;
  if (first?.checker !== wanted.checker || hasNewCrash(checkers, original, tolerance)) return false;
  return wanted.checker === 'invariants'
    ? firstInvariantIn(original) === firstInvariantIn(checkers)
    : failsAs(checkers, wanted, tolerance);
}

/** The finding of a reproduction shows its own invariant, even if another one broke before. */
function firstInvariantIn({ invariants }: Verdicts): string {
  const [first] = invariants?.valid === false && Array.isArray(invariants.witness) ? invariants.witness : [];
  // The whole name, because `used <= limit` and `used >= limit` would be one kind.
  return String(objectOf(first).invariant);
}

/** Nodes are counted, because their names change with the seed. */
function hasNewCrash(checkers: Verdicts, original: Verdicts, tolerance: Tolerance): boolean {
  const nodesIn = (verdicts: Verdicts): number => new Set(crashesIn(verdicts).map(({ node }) => node)).size;
  if (nodesIn(checkers) > nodesIn(original)) return true;
  const crashes = failuresOf(checkers).filter(({ checker }) => checker === 'nodes');
  return crashes.some((crash) => !failuresOf(original).some((known) => isSameSymptom(known, crash, tolerance)));
}
