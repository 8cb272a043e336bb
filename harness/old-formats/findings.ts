/** Converts the findings in the files of bugs and in the history of campaigns. */
import { kindNamed } from '../../histories/finding.ts';
import { type Condition, ruleOf } from '../campaign/bugs/condition.ts';
import type { Identity } from '../campaign/bugs/identity.ts';
import type { StoredFinding } from '../campaign/bugs/stored-finding.ts';
import { type Json, objectOf } from '../core/json.ts';
import { harnessVersions, isMadeWith } from '../core/versions.ts';
import { symptomOf, unnamedKindOf } from '../runner/bug/symptom.ts';
import { beginsWithShape, presentFailure } from './failures.ts';

/**
 * Up to 0.5.0, the identity of a finding lost the kind if the sentence began with it, as
 * `lost: order 1` does. Its failure still has that kind, and the functions of a crash. Up to 0.6.0, it lost the symbols.
 */
export function presentFinding<T extends StoredFinding>(stored: T): T {
  // Each release that has stored findings had kinds.
  const failure = presentFailure(stored.failure, harnessVersions());
  const { kind, site, functions } = symptomOf(failure);
  const hasLostSymbols = failure.shape !== stored.failure.shape && stored.identity.kind === kindNamed(kind);
  const hasLostKind = hasLostSymbols || (stored.identity.kind === unnamedKindOf(failure) && beginsWithShape(failure));
  const hasItsSite = site === stored.identity.site;
  return {
    ...stored,
    failure,
    identity: { ...stored.identity, ...(hasLostKind && { kind }), ...(hasItsSite && functions && { functions }) },
  };
}

/** Up to 0.6, the kind of a user's checker lost its symbols, and no sentence has them. Only a replay can tell them. */
export const mayLackSymbols = (madeWith: unknown): boolean =>
  !isMadeWith(madeWith) || /^0\.[1-6]\./.test(madeWith.package);

/** If `presentFinding` has restored the kind of `identity`, the rule of the condition gets it, too. */
export function presentCondition(condition: Condition, storedFinding: Json | undefined, identity: Identity): Condition {
  const storedRule = ruleOf({ ...identity, ...objectOf(objectOf(storedFinding).identity) });
  return condition.rule === storedRule ? { ...condition, rule: ruleOf(identity) } : condition;
}
