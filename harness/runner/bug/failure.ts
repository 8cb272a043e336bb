/** Reads the failures of a run from its verdicts. `symptom.ts` compares them. */

import type { Verdict } from '../../../checkers/checker.ts';
import {
  type Finding,
  isFinding,
  kindNamed,
  kindStated,
  UNNAMED_KIND,
  withOthers,
} from '../../../histories/finding.ts';
import { objectOf } from '../../core/json.ts';
import { printable } from '../../core/wording.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { notValid, type Verdicts } from '../result.ts';
import { siteOf } from './error-site.ts';
import { isSameSymptom, symptomKey, symptomOf, type Tolerance } from './symptom.ts';

/** The failure that made a run invalid: the first one, or the one of the requested checker. */
export function failureOf(checkers: Verdicts, requestedChecker?: string): Failure | undefined {
  for (const [checker, verdict] of notValid(checkers)) {
    if (verdict.valid !== false || (requestedChecker !== undefined && checker !== requestedChecker)) continue;
    const [first] = Array.isArray(verdict.witness) ? verdict.witness : [];
    return { ...failureFrom(checker, verdict.finding, verdict.because), ...siteOf(checker, first) };
  }
  return undefined;
}

function failureFrom(checker: string, finding: Finding | undefined, because: string): Failure {
  const { kind: shape = UNNAMED_KIND, race, standstill } = finding ?? {};
  return {
    checker,
    shape,
    because,
    ...(race !== undefined && { race }),
    ...(standstill !== undefined && { standstill }),
  };
}

/** Each failure of a node, in the order of the run. */
export function crashesIn({ nodes }: Verdicts): readonly { node: string; timeNs: number; error: string }[] {
  const witness = nodes?.valid === false && Array.isArray(nodes.witness) ? nodes.witness : [];
  return witness
    .map(objectOf)
    .map(({ node, timeNs, error }) => ({ node: String(node), timeNs: Number(timeNs), error: String(error) }));
}

/** The finding of this race, or else the first one of its checker. */
export function findingOf(checkers: Verdicts, { checker, race }: Failure): Finding | undefined {
  const verdict = checkers[checker];
  const all = withOthers(verdict?.valid === false ? verdict.finding : undefined);
  return all.find((one) => one.race === race) ?? all[0];
}

/** How a run tells the failure of an earlier one: as the same race, or else as the first failure of that checker. */
export const failureLike = (checkers: Verdicts, { checker, race }: Failure): Failure | undefined =>
  racesIn(checkers).find((one) => one.race === race) ?? failureOf(checkers, checker);

/** Each distinct race of requests that has made the run invalid. */
export const racesIn = (checkers: Verdicts): readonly Failure[] =>
  failuresOf(checkers).filter(({ race }) => race !== undefined);

/** The failure of each checker, and then the other races, invariants, and errors of nodes. Each symptom comes once. */
export function failuresOf(checkers: Verdicts): readonly Failure[] {
  const first = Object.keys(checkers).flatMap((checker) => failureOf(checkers, checker) ?? []);
  const later = first.flatMap((failure) => laterFailures(failure, checkers[failure.checker]));
  const alike = Map.groupBy([...first, ...later], (one) => symptomKey(symptomOf(one)));
  return [...alike.values()].flatMap((same) => same.slice(0, 1));
}

/** The same in the order of time. A violation without a time counts at the end of the run. */
export function failuresByTime(checkers: Verdicts): readonly Failure[] {
  const all = failuresOf(checkers);
  const timeOf = (failure: Failure): number =>
    all.find(({ checker }) => checker === failure.checker) === failure
      ? provenAtNs(findingOf(checkers, failure))
      : Infinity;
  return all.toSorted((a, b) => timeOf(a) - timeOf(b) || 0);
}

/** When the run had all that proves this violation. */
export function provenAtNs(finding: Finding | undefined): number {
  if (!isFinding(finding)) return Infinity;
  const { timeNs, operations, facts } = finding;
  if (typeof facts.loggedNs === 'number') return facts.loggedNs;
  return (
    timeNs ?? (operations.length === 0 ? Infinity : Math.max(...operations.map(({ fromNs, toNs = fromNs }) => toNs)))
  );
}

function laterFailures({ checker, shape }: Failure, verdict: Verdict | undefined): readonly Failure[] {
  if (verdict?.valid !== false) return [];
  if (!Array.isArray(verdict.witness))
    return (verdict.finding?.others ?? []).map((one) => failureFrom(checker, one, one.headline));
  // A reproduction puts its own invariant first, which may not be the first one of the run.
  if (checker === 'invariants')
    return verdict.witness.map(objectOf).map(({ invariant, message }) => ({
      checker,
      shape: kindStated(String(invariant)),
      because: printable(`Broken invariant "${invariant}": ${message}.`),
    }));
  return verdict.witness.slice(1).flatMap((witnessed, at) => {
    const { error, invariant } = objectOf(witnessed);
    const site = siteOf(checker, witnessed);
    if (checker === 'nodes') return { checker, shape, because: printable(String(error)), ...site };
    if (checker !== 'logs' && checker !== 'assertions') return [];
    return {
      checker,
      shape: (checker === 'logs' ? kindNamed : kindStated)(String(invariant)),
      because: verdict.finding?.details[at] ?? verdict.because,
      ...site,
    };
  });
}

export function failsAs(checkers: Verdicts, failure: Failure, tolerance: Tolerance): boolean {
  const found = failureLike(checkers, failure);
  if (found === undefined) return false;
  // The finding shows the key that went wrong first. The failure may be that of another key.
  const { laterKind, earlyKind } = (tolerance.kinds === 'unnamed' && findingOf(checkers, found)?.facts) || {};
  return [found.shape, laterKind, earlyKind].some(
    (shape) => typeof shape === 'string' && isSameSymptom(failure, { ...found, shape }, tolerance),
  );
}

/** Whether only the final reads of a run prove this failure: before them, the element may just be late. */
export const needsFinalReads = ({ checker, shape }: Failure): boolean =>
  checker !== 'linearizable' && (shape === 'lost-element' || shape === 'wrong-count');

/** The place of a race among those of its run, by which its files are named. 0 for any other failure. */
export const placeOfFailure = (checkers: Verdicts, { race }: Pick<Failure, 'race'>): number =>
  race === undefined
    ? 0
    : Math.max(
        0,
        racesIn(checkers).findIndex((one) => one.race === race),
      );
