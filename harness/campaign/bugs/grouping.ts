/**
 * Sorts the sightings of a night into groups, one for each bug. Shrunk runs are grouped by their identity. Any other run joins
 * a group that can explain it, or begins its own. This file runs nothing.
 */
import { DELAY, includeAll, POWER, withRestarts } from '../../../nemesis/fault-class.ts';
import { isService } from '../../../targets/target.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import {
  type ChosenSettings,
  hasFewFaults,
  type Identity,
  identityKey,
  isSameSymptom,
  needsOf,
  symptomKey,
  symptomOf,
  systemOf,
  withoutLines,
} from './identity.ts';
import type { KnownBug } from './known-bugs.ts';
import { isSimulated, type Sighting } from './sighting.ts';

export interface Group {
  readonly system: string;
  readonly identity: Identity;
  /** Set if the replay of this bug is a member. */
  readonly proven: KnownBug | undefined;
  readonly members: [Sighting, ...Sighting[]];
  /** The members on which shrinking was tried, without that replay. */
  readonly examples: Sighting[];
}

export function groupsOf(
  sightings: readonly Sighting[],
  entries: ChosenSettings,
  known: readonly KnownBug[] = [],
): readonly Group[] {
  const accepted = known.filter((bug) => bug.accepted).map(({ identity }) => identityKey(withoutLines(identity)));
  const groups: Group[] = [];
  const all = sightings.map((sighting) => ({ sighting, identity: identityOf(sighting) }));
  const faults = ({ identity: { needs = [] } }: (typeof all)[number]): number =>
    2 * needs.length + Number(needs.includes(POWER)) + Number(!needs.includes(DELAY));
  all.sort((a, b) => certaintyOf(b.sighting) - certaintyOf(a.sighting) || faults(a) - faults(b));
  for (const { sighting, identity } of all) {
    const { proves: proven, isExamined, plan } = sighting;
    const system = systemOf(plan, entries);
    const fitting = groups.filter((one) =>
      proven ? one.proven === proven : one.system === system && explains(one, sighting, identity, accepted),
    );
    const [group] = fitting.sort((a, b) => distance(sighting, a.examples) - distance(sighting, b.examples) || 0);
    const examples = isExamined && !proven ? [sighting] : [];
    if (group === undefined) groups.push({ system, identity, proven, members: [sighting], examples });
    group?.members.push(sighting);
    group?.examples.push(...examples);
  }
  return groups;
}

const certaintyOf = ({ proves, shrunk, isExamined }: Sighting): number =>
  proves ? 3 : shrunk?.identity.isShrunk ? 2 : Number(isExamined === true);

function identityOf({ proves, shrunk, failure, circumstances, plan }: Sighting): Identity {
  // A second bug could make a reproduction fail with fewer faults, so the recorded needs stay.
  if (proves !== undefined && (proves.identity.isShrunk || shrunk === undefined))
    return { ...proves.identity, ...symptomOf(failure) };
  if (shrunk !== undefined) return shrunk.identity;
  if (failure.race !== undefined) return { ...symptomOf(failure), isShrunk: false };
  const needs = circumstances && needsOf(circumstances[isSimulated(plan) ? 'before' : 'near'], circumstances.races);
  return { ...symptomOf(failure), ...(needs && { needs }), isShrunk: false };
}

function explains(group: Group, sighting: Sighting, identity: Identity, accepted: readonly string[]): boolean {
  const { plan, isExamined, circumstances } = sighting;
  const key = symptomKey(identity);
  if ((identity.race ?? group.identity.race) !== undefined) return key === symptomKey(group.identity);
  // The cause of these is known.
  if (plan.bug !== null && key === symptomKey(group.identity)) return true;
  // Only in a simulated protocol does a kill lose un-synced writes, too. Elsewhere a missing sync is a bug of its own.
  const mayWeaken =
    (isSimulated(plan) && !isService(targetIn(plan))) || !accepted.includes(identityKey(withoutLines(group.identity)));
  const weaker = identity.needs && mayWeaken ? { ...identity, needs: withRestarts(identity.needs) } : identity;
  const isEqual = [identity, weaker].map(identityKey).includes(identityKey(group.identity));
  if (identity.isShrunk || !isSimulated(plan) || (isEqual && isExamined)) return isEqual;
  // Shrinking may have turned this symptom into that of the group.
  const alike = group.examples.filter(({ failure }) => symptomKey(symptomOf(failure)) === key);
  if (alike.length === 0 && key !== symptomKey(group.identity)) return false;
  if (identity.needs && !includeAll(identity.needs, group.identity.needs ?? []) && !hasTwin(sighting, alike))
    return false;
  if (!group.proven?.accepted || (isEqual && sighting.isNarrowed)) return true;
  // An accepted bug takes a run only if shrinking has once shown that all else near the violation did not matter.
  return alike.some(
    ({ circumstances: other }) =>
      circumstances &&
      other &&
      includeAll(other.near, circumstances.near) &&
      includeAll(other.races, circumstances.races),
  );
}

/** A shrunk run may name what its original had only by chance, such as a slow message or an order of statements. */
const hasTwin = ({ circumstances: own }: Sighting, examples: readonly Sighting[]): boolean =>
  examples.some(
    ({ circumstances: other }) =>
      own && other && includeAll(own.before, other.before) && own.races.join() === other.races.join(),
  );

/** The number of features in which a sighting differs from the most similar example. Infinite without examples. */
export function distance(sighting: Sighting, examples: readonly Sighting[]): number {
  const own = featuresOf(sighting);
  const differences = examples
    .map(featuresOf)
    .map((other) => 2 * new Set([...own, ...other]).size - own.length - other.length);
  return Math.min(...differences);
}

export function featuresOf({ plan, failure, circumstances }: Sighting): readonly string[] {
  const { near = [], races = [], hints = [] } = circumstances ?? {};
  return [`workload ${plan.workload}`, `kind ${failure.shape}`, ...near, ...races, ...hints];
}

/** Gives each known bug at most one group: that of its replay, or else the one with its identity. */
export function knownBugsOf(
  groups: readonly Group[],
  known: readonly KnownBug[],
  entries: ChosenSettings,
): ReadonlyMap<Group, KnownBug> {
  const links = new Map(groups.flatMap((group) => (group.proven ? [[group, group.proven] as const] : [])));
  for (const matches of MATCHES) {
    for (const bug of known.filter((one) => ![...links.values()].includes(one))) {
      const isOfSystem = ({ system, members: [{ plan }] }: Group): boolean =>
        bug.plan === undefined ? bug.target === targetNameIn(plan) : system === systemOf(bug.plan, entries);
      const group = groups.find((one) => !links.has(one) && isOfSystem(one) && matches(bug, one));
      if (group !== undefined) links.set(group, bug);
    }
  }
  return links;
}

/** From the most certain to the least. */
const MATCHES: readonly ((bug: KnownBug, group: Group) => boolean)[] = [
  (bug, group) => identityKey(bug.identity) === identityKey(group.identity),
  (bug, group) => identityKey(withoutLines(bug.identity)) === identityKey(withoutLines(group.identity)),
  ({ identity: earlier, plan: own }, { identity: now, members: [{ plan }] }) => {
    if (!isSameSymptom(earlier, now)) return false;
    if (now.race !== undefined) return earlier.needs !== undefined && earlier.needs.join() === now.needs?.join();
    if (earlier.needs === undefined || now.needs === undefined) return true;
    const isRough = !earlier.isShrunk && !(own?.reproduction && hasFewFaults(own.reproduction));
    return (
      isSimulated(plan) &&
      ((isRough && includeAll(earlier.needs, now.needs)) || (!now.isShrunk && includeAll(now.needs, earlier.needs)))
    );
  },
];
