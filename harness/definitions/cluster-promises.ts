/** Reads the field `promises` of a definition: what its nodes' reports must show, and which faults campaigns leave out. */
import { type NemesisFamilies, nemeses } from '../../nemesis/index.ts';
import type { AnyDefinition } from '../../targets/definition.ts';
import type { Promises, Target, Variant } from '../../targets/target.ts';

const ofConsensus = (holds: boolean): Promises => ({
  risingTerms: holds,
  oneLeaderPerTerm: holds,
  majorityServes: holds,
});

/** Built-in protocols state invariants instead, which are checked at each step. */
export function promisesOf({ promises, start }: AnyDefinition, isBuiltIn: boolean): Promises {
  if (promises === 'consensus') return { ...ofConsensus(true), survivesRestart: true, survivesPowerFailure: true };
  return promises ?? (isBuiltIn && start !== undefined ? ofConsensus(false) : {});
}

/**
 * Gives the survived faults to each variant that lists none. A store in memory gets no restart at all, because even single ones
 * lose its data if they follow each other before it is copied again.
 */
export function promisedVariants(
  definition: AnyDefinition,
  workloads: Target['workloads'],
  own: NemesisFamilies,
): readonly Variant[] {
  const { variants = [], scenarios = {}, outside } = definition;
  const { survivesRestart = true, survivesPowerFailure = true } = promisesOf(definition, false);
  if (survivesRestart && survivesPowerFailure) return variants;
  const fatal = survivesRestart ? ['disk'] : ['disk', 'kill', 'upgrade'];
  const families = Object.entries({ ...nemeses, ...own }).filter(
    ([name, { mustBeNamed }]) => !mustBeNamed && !fatal.includes(name),
  );
  const faults = [...families.map(([name]) => name), ...Object.keys(scenarios), ...(outside ? ['outside'] : [])];
  const plain: Variant = {
    workloads: workloads.map((one) => (typeof one === 'string' ? one : one.name)),
    settings: {},
  };
  const all = variants.some(({ isExtreme }) => !isExtreme) ? variants : [plain, ...variants];
  return all.map((variant) => ({ ...variant, faults: variant.faults ?? faults }));
}
