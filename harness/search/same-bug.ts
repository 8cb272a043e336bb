/**
 * Keeps a search at its bug. Two bugs can end in one symptom: a cluster stands still if its leader forgets a follower, and
 * also if a node panics.
 */
import { objectOf } from '../core/json.ts';
import type { ErrorSite, Failure } from '../plan/reproduction/reproduction.ts';
import { errorSiteOf, siteIn } from '../runner/error-site.ts';
import { crashesIn, failsAs, failureOf, failuresByTime } from '../runner/failure.ts';
import type { TestResult, Verdicts } from '../runner/result.ts';

/** Whether a run has the same first broken rule as the original, and no failed node that the original lacks. */
export function isSameBug(checkers: Verdicts, original: Verdicts): boolean {
  const [[first], [wanted]] = [failuresByTime(checkers), failuresByTime(original)];
  // A run that was killed has no verdicts to compare with.
  if (wanted === undefined) return first !== undefined;
  if (first?.checker !== wanted.checker || hasNewCrash(checkers, original)) return false;
  return wanted.checker === 'invariants'
    ? firstInvariantIn(checkers) === firstInvariantIn(original)
    : failsAs(checkers, wanted);
}

/** The finding of a reproduction shows its own invariant, even if another one broke before. */
const firstInvariantIn = ({ invariants }: Verdicts) =>
  invariants?.valid === false && Array.isArray(invariants.witness) && objectOf(invariants.witness[0]).invariant;

/** Nodes are counted, because their names change with the seed. */
function hasNewCrash(checkers: Verdicts, original: Verdicts): boolean {
  const [found, known] = [crashesIn(checkers), crashesIn(original)];
  const nodesIn = (crashes: typeof found): number => new Set(crashes.map(({ node }) => node)).size;
  const sites = known.map(({ error }) => siteIn(error));
  return (
    nodesIn(found) > nodesIn(known) || found.some(({ error }) => !sites.some((site) => isSameSite(site, siteIn(error))))
  );
}

/** A search must not slip from one crash into another. */
export const isOtherCrash = ({ checkers }: Pick<TestResult, 'checkers'>, failure: Failure): boolean =>
  !isSameSite(errorSiteOf(failure), errorSiteOf(failureOf(checkers, failure.checker) ?? failure));

/** The message may have data, which a search changes. */
const isSameSite = (one: ErrorSite | undefined, other: ErrorSite | undefined): boolean =>
  one?.error === other?.error || (one?.frames[0] !== undefined && one.frames[0] === other?.frames[0]);
