/** Reads the field `promises` of a definition: what its nodes' reports must show, and which faults campaigns leave out. */

import { CONNECTION } from '../../../nemesis/network/connection.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Promises, Target, Uncheckable, Variant } from '../../../targets/target.ts';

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

/** What the definition alone shows. A plan with such a promise is refused, and a run that is made all the same is unknown. */
export function uncheckablePromises(
  definition: AnyDefinition,
  parts: readonly AnyDefinition[],
): NonNullable<Target['uncheckable']> {
  // A protocol reports its terms in code.
  if (definition.start !== undefined) return {};
  const [ofTerms, majorityServes] = [lackOfTerms(parts), lackOfMajority(definition)];
  return {
    ...(ofTerms && { risingTerms: ofTerms, oneLeaderPerTerm: ofTerms }),
    ...(majorityServes && { majorityServes }),
  };
}

function lackOfTerms(parts: readonly AnyDefinition[]): Uncheckable | undefined {
  const statuses = parts.flatMap(({ status }) => status ?? []);
  if (statuses.length === 0)
    return { because: 'the target has no status', remedy: 'add a status with primary and term' };
  if (statuses.some((status) => typeof status === 'function' || status.term !== undefined)) return undefined;
  return { because: 'the status of the target has no term', remedy: 'add term to it' };
}

function lackOfMajority({ services, local, docker }: AnyDefinition): Uncheckable | undefined {
  if (services !== undefined) return { because: 'the nodes of a target with services form no majority' };
  if ((local ?? docker) !== undefined) return undefined;
  return { because: 'the harness can take out only nodes that it has started', remedy: 'add local.command' };
}

/**
 * Tells each variant which faults are fatal. A store in memory gets no restart at all, because even single ones
 * lose its data if they follow each other before it is copied again.
 */
export function promisedVariants(definition: AnyDefinition, workloads: Target['workloads']): readonly Variant[] {
  const { variants = [] } = definition;
  const {
    survivesRestart = true,
    survivesPowerFailure = true,
    survivesBrokenConnections = true,
  } = promisesOf(definition, false);
  const fatal = [
    // Trials as a whole are fatal, so each one is judged by its faults.
    ...(survivesRestart && survivesPowerFailure ? [] : ['disk', 'trials']),
    ...(survivesRestart ? [] : ['kill', 'upgrade']),
    ...(survivesBrokenConnections ? [] : [CONNECTION]),
  ];
  if (fatal.length === 0) return variants;
  const plain: Variant = {
    workloads: workloads.map((one) => (typeof one === 'string' ? one : one.name)),
    settings: {},
  };
  const all = variants.some(({ isExtreme }) => !isExtreme) ? variants : [plain, ...variants];
  return all.map((variant) => ({ ...variant, fatal }));
}
