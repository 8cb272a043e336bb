/** Reads the field `promises` of a definition: what its nodes' reports must show, and which faults campaigns leave out. */

import { CONNECTION } from '../../../nemesis/network/connection.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Promises, Target, Variant } from '../../../targets/target.ts';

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
