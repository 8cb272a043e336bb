/**
 * Decides whether an earlier failure belongs to what a campaign tests. Many campaigns may share a store, and some of them
 * break a system on purpose, for example with weak settings. Load and timing do not matter here.
 */

import { isDeepStrictEqual } from 'node:util';
import { fieldsIn } from '../../histories/faults.ts';
import { isAdversary, meansFor } from '../../nemesis/adversary/index.ts';
import { nemesesFor } from '../../nemesis/adversary/means.ts';
import { isReaction } from '../../nemesis/aiming/cue.ts';
import { parseNemeses, traitsOf } from '../../nemesis/index.ts';
import { isTrials, wordsOfTrials } from '../../nemesis/scenarios/trials.ts';
import { FAILED_SYNC } from '../../nemesis/storage/disk.ts';
import type { Target, Variant } from '../../targets/target.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { environmentOf, nemesesOf } from '../definitions/names.ts';
import { hasSettings, originalSettings } from '../plan/drawn-settings.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { ScriptedFault } from '../plan/reproduction/reproduction.ts';
import { trialsWithin } from '../plan/survived-faults.ts';
import { targetIn, targetNameIn } from '../plan/test.ts';
import { failsSyncs, faultsOf, mayDraw, meansOf, mixOf, onlyFaultOf } from './draws/index.ts';
import { type Entry, isFixed, testsCorrectSystem, variantsOf } from './entry.ts';
import { nemesesIn, withoutNemeses } from './real-lane.ts';

const entriesFor = (entries: readonly Entry[], target: string): readonly Entry[] =>
  entries.filter((entry) => entry.target === target && testsCorrectSystem(entry));

/** The plan to replay. Undefined if no entry tests its environment, workload, settings, faults and number of nodes. */
export function withinScope(entries: readonly Entry[], plan: TestPlan): TestPlan | undefined {
  for (const entry of entriesFor(entries, targetNameIn(plan))) {
    const { env, workloads, settings } = entry;
    if (env !== plan.env || !workloads.includes(plan.workload)) continue;
    const target = targetIn(plan);
    for (const variant of settings === null ? variantsOf(target) : [{ workloads, settings }]) {
      const scope = { entry, target, variant };
      const fitted = hasVariant(scope, plan) && hasNodes(scope, plan) ? withFaultsOf(scope, plan) : undefined;
      if (fitted === undefined) continue;
      const { limits = {} } = variant;
      return isDeepStrictEqual(plan.limits ?? {}, limits) ? fitted : { ...fitted, limits };
    }
  }
  return undefined;
}

/**
 * Names what these entries do not test of the plan's system, if anything. A committed file is replayed whatever its workload,
 * faults and nodes. The simulation is always at hand.
 */
export function untestedPartOf(entries: readonly Entry[], plan: TestPlan): string | undefined {
  if (plan.bug !== null) return `the planted bug ${plan.bug}`;
  const ofTarget = entriesFor(entries, targetNameIn(plan));
  if (ofTarget.length === 0) return `the target ${plan.target} without a planted bug`;
  const fitting = ofTarget.filter(({ env }) => env === plan.env || kindOfRun(plan).hasVirtualTime);
  if (fitting.length === 0) return `the environment ${plan.env}`;
  const variants = fitting.flatMap<Pick<Variant, 'settings'>>(({ settings }) =>
    settings === null ? variantsOf(targetIn(plan)) : [{ settings }],
  );
  return variants.some((one) => hasSettings(targetIn(plan), one, originalSettings(plan)))
    ? undefined
    : `other settings of ${plan.target}`;
}

interface Scope {
  readonly entry: Entry;
  readonly target: Target;
  readonly variant: Variant;
}

const hasVariant = ({ target, variant }: Scope, plan: TestPlan): boolean =>
  variant.workloads.includes(plan.workload) && hasSettings(target, variant, originalSettings(plan));

/** A single server is not to blame for what two copies of it do. */
function hasNodes({ entry, target, variant }: Scope, plan: TestPlan): boolean {
  const { nodes, nemesis } = plan.reproduction?.original ?? plan;
  const sizes = variant.nodes ?? ('choices' in entry.nodes ? entry.nodes.choices : [entry.nodes.high]);
  const ofScenarios = parseNemeses(nemesis, nemesesOf(target)).map(({ fewestNodes = 1 }) => fewestNodes);
  const others = isFixed(entry, 'nodes') ? [] : [target.defaultNodes ?? target.maximumNodes, ...ofScenarios];
  return nodes <= Math.max(...sizes, ...others);
}

/** A reproduction may need only some faults of its original test. The search near it then leaves out the others. */
function withFaultsOf(scope: Scope, plan: TestPlan): TestPlan | undefined {
  const { reproduction } = plan;
  const original = reproduction?.original;
  const foreign = nemesesIn(original ?? plan).filter((name) => !injects(scope, name));
  if (reproduction === undefined) return foreign.length === 0 ? plan : undefined;
  if (original !== undefined && foreign.length === 0) return plan;
  const aimed = nemesesFor(meansOf(scope.entry, scope.variant, scope.target)).map(({ name }) => name);
  const isInjected = (fault: ScriptedFault): boolean => {
    const name = String(fieldsIn(fault.value)?.nemesis ?? 'none');
    return injects(scope, name) || (isReaction(fault) && aimed.includes(name));
  };
  if (!reproduction.faults.every(isInjected)) return undefined;
  if (original === undefined) return plan;
  // Shrinking turns faults of the network into events of single messages, which do not name their nemesis.
  if (reproduction.messages.length > 0 && !disturbsMessages(scope)) return undefined;
  return { ...plan, reproduction: { ...reproduction, original: withoutNemeses(original, foreign) } };
}

const disturbsMessages = ({ entry, target, variant }: Scope): boolean =>
  faultsOf(entry, variant)
    .flatMap((name) => parseNemeses(name, nemesesOf(target)))
    .some(({ needs }) => needs.includes('network') || needs.includes('timing'));

function injects({ entry, target, variant }: Scope, name: string): boolean {
  if (name === 'none' || faultsOf(entry, variant).includes(name)) return true;
  if (isAdversary(name, target.nemeses))
    return meansFor(name).every((one) => meansOf(entry, variant, target).includes(one));
  if (isTrials(name, target.nemeses)) {
    const room = { nodes: target.maximumNodes, offers: environmentOf(target, entry.env, entry.options).offers };
    const allowed = trialsWithin(target, room, (fault) => mayDraw(entry, variant, fault));
    return wordsOfTrials(name).names.every((one) => allowed.includes(one));
  }
  if (name === FAILED_SYNC && failsSyncs({ entry, target, variant })) return true;
  if (!mayDraw(entry, variant, name)) return false;
  // `disk` does not include `disk:corrupt`. Some baseline runs have such shapes nevertheless.
  if (!traitsOf(name).undrawnShapes?.some((shape) => name.split(/[:+]/).includes(shape))) return true;
  const isDuel = parseNemeses(name, nemesesOf(target)).some(({ needsAttempts }) => needsAttempts);
  return isDuel || mixOf(entry, target).baselines.some((one) => onlyFaultOf({ entry, target, variant }, one) === name);
}
