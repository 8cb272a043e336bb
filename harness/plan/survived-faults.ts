/** Tells which faults a target promises to survive, and keeps the adversary and the trials within them. */
import { ADVERSARY, isAdversary, meansFor } from '../../nemesis/adversary/index.ts';
import { MEANS, type Means, nemesesFor, ORDINARY_FAULTS } from '../../nemesis/adversary/means.ts';
import { needsZones } from '../../nemesis/aiming/victims.ts';
import { familyOf } from '../../nemesis/decisions/decision.ts';
import { classesOfNemesis, RESTART } from '../../nemesis/decisions/fault-class.ts';
import { parseNemeses, resolveNemesis, traitsOf } from '../../nemesis/index.ts';
import { KILL } from '../../nemesis/processes/kill.ts';
import { PROBE_FAULT } from '../../nemesis/scenarios/probe.ts';
import { isTrials, NO_PROBE, TRIALS, trialsWith, wordsOfTrials } from '../../nemesis/scenarios/trials.ts';
import { isService, type Target, type Variant } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { isBuiltIn, nemesesOf } from '../definitions/names.ts';
import type { Environment } from '../environments/environment.ts';
import { speaksMaelstrom } from '../environments/maelstrom/protocol.ts';
import { DEFAULTS, type TestPlan } from './plan.ts';

const ordinaryFaultsOf = (name: string) => traitsOf(name).ordinaryFaults?.(name.split(/[:+]/));

/** Such a nemesis only chooses the moments of other faults, so a variant allows it if it allows those. */
export const aimsOrdinaryFaults = (name: string): boolean =>
  (traitsOf(name).sharpens ?? ordinaryFaultsOf(name)) !== undefined;

/** Whether the variant promises to survive this nemesis. */
export function survives({ faults, fatal }: Partial<Variant>, name: string): boolean {
  if (faults === undefined && fatal === undefined) return true;
  const isListed = (one: string): boolean =>
    faults?.some((fault) => one === fault || one.startsWith(`${fault}:`)) ??
    !(fatal?.includes(familyOf(one)) || aimsOrdinaryFaults(one));
  if (isListed(name)) return true;
  const ordinary = ordinaryFaultsOf(name);
  if (ordinary !== undefined) return ordinary.every(isListed);
  const equals = Object.entries(traitsOf(name).sharpens ?? {});
  const named = equals.filter(([word]) => name.split(/[:+]/).includes(word));
  return equals.length > 0 && (named.length > 0 ? named : equals).every(([, fault]) => isListed(fault));
}

/** The faults of campaigns and of `--nemesis all`: those that the variant lists, or else the `usual` ones that it survives. */
export const promisedFaults = (variant: Partial<Variant>, usual: readonly string[]): readonly string[] =>
  variant.faults ?? usual.filter((name) => survives(variant, name));

/** The nemeses that `all` has for a target that promises to survive everything. */
export function usualNemeses(target: Target, offers: Room['offers']): readonly string[] {
  const all = parseNemeses(ALL, nemesesOf(target));
  return all.filter(({ needs }) => needs.every((kind) => offers.has(kind))).map(({ name }) => name);
}

export const ALL = 'all';

type Planned = Promised & Room & Pick<TestPlan, 'zones'>;

/** Replaces `all` by its faults. Throws UserError. */
export function withPromisedFaults(nemesis: string, target: Target, plan: Planned): string {
  if (nemesis.trim() !== ALL) return nemesis;
  const faults = faultsOfAll(target, plan);
  if (faults !== '') return faults;
  throw new UserError(
    `${target.name} promises to survive no fault that "all" can select with these options: name the nemeses, as in --nemesis partition`,
  );
}

/** The list of the promised faults that can run side by side here. It is `all` if no nemesis is left out or added. */
export function faultsOfAll(target: Target, plan: Planned): string {
  const [usual, families] = [usualNemeses(target, plan.offers), nemesesOf(target)];
  if (usual.length === 0) return ALL;
  const fits = (name: string): boolean => {
    const one = resolveNemesis(name, families);
    if (one === undefined || one.scenario || one.needsUpgradeTo || aimsOrdinaryFaults(name)) return false;
    if (isAdversary(name, target.nemeses) || (needsZones(name) && plan.zones === undefined)) return false;
    return one.needs.every((kind) => plan.offers.has(kind));
  };
  // The variants of the built-in targets list faults to aim a search, and their claims are about all of them.
  const promising = target.file === undefined && isBuiltIn(target.name) ? { ...target, variants: [] } : target;
  const faults = promised(promising, plan, (variant) =>
    promisedFaults(variant, usual).filter((name) => usual.includes(name) || fits(name)),
  );
  const every = parseNemeses(ALL, families);
  return every.length === faults.length && every.every(({ name }) => faults.includes(name)) ? ALL : faults.join();
}

/** Whether the variants that are nearest to this plan allow any fault that restarts a node. */
export function survivesRestart(target: Target, plan: Promised): boolean {
  const restarting = ({ faults = [KILL] }: Pick<Variant, 'faults'>): readonly string[] =>
    faults.filter((name) => classesOfNemesis(name).includes(RESTART));
  return target.promises?.survivesRestart !== false && promised(target, plan, restarting).length > 0;
}

/** Whether the adversary can watch this target. The messages of other services are streams of TCP, which allow no copies. */
export const showsSteps = (target: Target, env: string): boolean =>
  kindOfRun({ env }).hasVirtualTime &&
  (!isService(target) || speaksMaelstrom(target)) &&
  isAdversary(ADVERSARY, target.nemeses);

/**
 * What the adversary may use under this promise. Without a list, that is none of the faults that must be named. If the
 * user has `named` nemeses, it only aims their faults.
 */
export function meansWithin(
  promise: Pick<Variant, 'faults'>,
  target: Target,
  named?: readonly string[],
): readonly Means[] {
  const families = nemesesOf(target);
  // A target may have its own nemesis under the name of a built-in one.
  const isReplaced = (name: string): boolean => families[familyOf(name)]?.needs.includes('access') === true;
  return MEANS.filter((means) => {
    const ordinary = ORDINARY_FAULTS[means];
    if (named?.some((name) => meansFor(name).includes(means)) === false) return false;
    if (isReplaced(ordinary) || nemesesFor([means]).some(({ name }) => isReplaced(name))) return false;
    if (promise.faults === undefined) return !families[familyOf(ordinary)]?.mustBeNamed && survives(promise, ordinary);
    const isListed = promise.faults.some((name) => isAdversary(name) && meansFor(name).includes(means));
    return isListed || survives(promise, `${ADVERSARY}:${means}`);
  });
}

/** `numbers` are parts of its shape, such as `steps=2000`. */
export function adversaryWith(means: readonly Means[], ...numbers: readonly string[]): string {
  const words = [...(means.length === MEANS.length ? [] : means), ...numbers];
  return words.length === 0 ? ADVERSARY : `${ADVERSARY}:${words.join('+')}`;
}

/** Gives an adversary whose shape names no means those that the target promises to survive in this plan. Throws UserError. */
export function withPromisedMeans(nemesis: string, target: Target, plan: Promised): string {
  const limited = (text: string): string => {
    const [name = '', ...interval] = text.split('@');
    if (!isAdversary(name, target.nemeses)) return text;
    if (!showsSteps(target, plan.env)) {
      throw new UserError(
        `nemesis ${name} watches the steps of a protocol in the simulation, which this run of ${target.name} does not have: use partition, kill or pause`,
      );
    }
    const [, ...words] = name.split(/[:+]/);
    if (!words.every((word) => word.includes('='))) return text;
    const means = promised(target, plan, (variant) => meansWithin(variant, target));
    if (means.length > 0) return [adversaryWith(means, ...words), ...interval].join('@');
    throw new UserError(
      `${target.name} promises to survive no fault of the adversary with these options: name what it may use, as in ${ADVERSARY}:partition+kill`,
    );
  };
  return nemesis.split(',').map(limited).join(',');
}

/** The words for a shape of `trials` whose faults are all allowed and possible. Empty if no trial is. */
export function trialsWithin(
  target: Target,
  { nodes, offers }: Room,
  isAllowed: (name: string) => boolean,
): readonly string[] {
  const names = (target.trials?.().trials ?? [])
    .filter(
      ({ fewestNodes, faults }) =>
        fewestNodes <= nodes && faults.every(({ needs }) => needs.every((kind) => offers.has(kind))),
    )
    .filter(({ name, faults }) => isAllowed(trialsWith([name])) || faults.every((fault) => isAllowed(fault.name)))
    .map(({ name }) => name);
  const probes = target.promises?.majorityServes !== false && allowsProbe(offers, isAllowed);
  return names.length === 0 || probes ? names : [...names, NO_PROBE];
}

const allowsProbe = (offers: Room['offers'], isAllowed: (name: string) => boolean): boolean =>
  offers.has('pause') && (isAllowed(PROBE_FAULT) || isAllowed(TRIALS));

/** Whether a run with these nemeses ends with a probe of their victims. Only the promise of the target asks for that. */
export function asksForFinalProbe(nemesis: string, target: Target, plan: Promised & Room): boolean {
  if (!target.promises?.majorityServes || target.services || plan.nodes < 3) return false;
  const isDeclined = nemesis.split(',').some((text) => wordsOfTrials(text).options.includes(NO_PROBE));
  if (nemesis === DEFAULTS.nemesis || isDeclined) return false;
  const probesWithin = (variant: Pick<Variant, 'faults'>) =>
    allowsProbe(plan.offers, (name) => survives(variant, name)) ? [PROBE_FAULT] : [];
  return promised(target, plan, probesWithin).length > 0;
}

type Room = Pick<TestPlan, 'nodes'> & Pick<Environment, 'offers'>;

/** Gives `trials` without names those that fit the plan and the promise of the target. Throws UserError. */
export function withPromisedTrials(nemesis: string, target: Target, plan: Promised & Room): string {
  const limited = (text: string): string => {
    const { names, options } = wordsOfTrials(text);
    if (!isTrials(text.trim().replace(/@.*/, ''), target.nemeses) || names.length > 0) return text;
    const words = promised(target, plan, (variant) => trialsWithin(target, plan, (name) => survives(variant, name)));
    if (words.length === 0)
      throw new UserError(
        `no trial fits ${target.name} here, because trials need a cluster, and faults that it survives: name other nemeses`,
      );
    const isAll =
      words.join() ===
      target
        .trials?.()
        .trials.map(({ name }) => name)
        .join();
    return isAll ? text : trialsWith([...new Set([...words, ...options])]);
  };
  return nemesis.split(',').map(limited).join(',');
}

type Promised = Pick<TestPlan, 'env' | 'workload' | 'settings' | 'nodes'>;

/** The widest promise of the variants that contain the plan, or else the narrowest of those that differ least from it. */
function promised<T>(
  target: Target,
  { workload, settings, nodes }: Promised,
  within: (promise: Pick<Variant, 'faults'>) => readonly T[],
): readonly T[] {
  const differences = (variant: Variant): number =>
    Number(variant.nodes?.includes(nodes) === false) +
    Object.entries(settings).filter(
      ([name, value]) => !(variant.settings[name] ?? [target.settings[name]?.fallback]).includes(value),
    ).length;
  const variants = target.variants.filter(({ workloads, isFocus }) => workloads.includes(workload) && !isFocus);
  const least = Math.min(...variants.map(differences));
  const nearest = variants.filter((one) => differences(one) === least).map(within);
  return nearest.sort((a, b) => a.length - b.length).at(least === 0 ? -1 : 0) ?? within({});
}
