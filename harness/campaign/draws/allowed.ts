/** Tells which faults an entry may draw: those that the variant promises to survive, and if the user has named some, only those. */
import type { Means } from '../../../nemesis/adversary/means.ts';
import { needsZones } from '../../../nemesis/aiming/victims.ts';
import { familyOf } from '../../../nemesis/decisions/decision.ts';
import { type NemesisFamilies, shapesOf, traitsOf } from '../../../nemesis/index.ts';
import { includesStalls } from '../../../nemesis/stalls/stall.ts';
import { POINTS, pointsWithin } from '../../../nemesis/storage/crash-points.ts';
import { FAILED_SYNC } from '../../../nemesis/storage/disk.ts';
import { isService, type Target, type Variant } from '../../../targets/target.ts';
import type { Environment } from '../../environments/environment.ts';
import { aimsOrdinaryFaults, meansWithin, promisedFaults, survives } from '../../plan/survived-faults.ts';
import { type Entry, isFixed } from '../entry.ts';
import type { Profile } from './profile.ts';

export interface Scope {
  readonly entry: Entry;
  readonly target: Target;
  readonly variant: Variant;
}

/** All families that the environment supports, and the shapes that they draw too rarely, such as paused clients. */
export function drawableNemeses({ offers }: Environment, all: NemesisFamilies): readonly string[] {
  const families = Object.keys(all).filter(
    (name) => all[name]?.mustBeNamed !== true && all[name]?.needs.every((kind) => offers.has(kind)),
  );
  // Any order would do, but another one changes the plans of every seed.
  const rare = families.toReversed().flatMap((family) => {
    const { rareShapes = [], leaderShapes = [] } = traitsOf(family);
    // Named services have no leader after which another one could be cut off.
    const possible = rareShapes.filter(
      (shape) => all[family]?.drawnShapes === undefined || !leaderShapes.includes(shape),
    );
    return possible.map((shape) => `${family}:${shape}`);
  });
  return [...families, ...rare];
}

/** Shapes of a family that affect any cluster. Examples such as `n1+n3` are used only by name. */
export function drawableShapes(family: string, all: NemesisFamilies, hasZones: boolean): readonly string[] {
  const { undrawnShapes = [] } = traitsOf(family);
  return (all[family]?.drawnShapes ?? shapesOf(family, all))
    .filter((shape) => shape !== 'none' && !undrawnShapes.includes(shape) && !shape.includes('+'))
    .map((shape) => `${family}:${shape}`)
    .filter((name) => hasZones || !needsZones(name));
}

/** The faults to draw from. */
export function faultsOf(entry: Entry, variant: Variant): readonly string[] {
  const { faults } = variant;
  if (!isFixed(entry, 'nemeses')) return promisedFaults(variant, entry.nemeses);
  if (faults === undefined) return entry.nemeses;
  const narrower = faults.filter((fault) =>
    entry.nemeses.some((name) => fault.startsWith(`${name}:`) || (fault !== name && includesStalls(name, fault))),
  );
  return [...entry.nemeses.filter((name) => survives(variant, name)), ...narrower];
}

/** Whether a nemesis is one of the faults to draw from, or a shape of one. Faults at events come unless the user names some. */
export const mayDraw = (entry: Entry, variant: Variant, name: string): boolean =>
  (aimsOrdinaryFaults(name) && !isFixed(entry, 'nemeses') && survives(promiseIn(entry, variant), name)) ||
  faultsOf(entry, variant).some(
    (fault) => name === fault || name.startsWith(`${fault}:`) || includesStalls(fault, name),
  );

/** Chosen settings have no variant, and their entry has the faults that the target promises. */
export const promiseIn = ({ settings, nemeses }: Entry, variant: Variant): Partial<Variant> =>
  settings === null ? variant : { faults: nemeses };

/** What the adversary may use. */
export function meansOf(entry: Entry, variant: Variant, target: Target): readonly Means[] {
  if (isFixed(entry, 'nemeses')) return meansWithin(variant, target, entry.nemeses);
  return meansWithin(promiseIn(entry, variant), target);
}

/** The one nemesis of a profile, as far as the user and the variant allow it. */
export function onlyFaultOf({ entry, target, variant }: Scope, profile: Profile): string | undefined {
  const isAllowed = (name: string): boolean => mayDraw(entry, variant, name);
  const name = profile.onlyFault?.name;
  if (name === POINTS) return pointsWithin(isAllowed, isService(target));
  return name !== undefined && isAllowed(name) ? name : undefined;
}

/** The faults of a variant that belong to the focus of a profile. */
export const focusOf = (entry: Entry, variant: Variant, { focus }: Profile): readonly string[] =>
  faultsOf(entry, variant).filter((name) =>
    focus?.shape ? [focus.family, `${focus.family}:${focus.shape}`].includes(name) : familyOf(name) === focus?.family,
  );

/** Plain `disk` among the faults of a variant does not ask for failed syncs, unless the target promises to survive them. */
export const failsSyncs = ({ entry, target, variant }: Scope): boolean =>
  target.promises?.survivesFailedSync
    ? mayDraw(entry, variant, FAILED_SYNC)
    : faultsOf(entry, variant).includes(FAILED_SYNC);

/** A single node gets no fault between nodes, and one that mostly needs peers only if the user has named it. */
export function fitsCluster(entry: Entry, name: string, nodes: number): boolean {
  const { isBetweenNodes, needsPeers } = traitsOf(name);
  return nodes > 1 || !(isBetweenNodes || (needsPeers && !isFixed(entry, 'nemeses')));
}
