/**
 * Draws the plan of a run in one of the ways of ways.ts (swarm testing, Groce et al. 2012). Most kinds of faults are off, the others have very
 * different rates, and cluster, load and settings vary. Such runs reach states that need much of one fault and none of
 * another; a run with a little of everything never reaches them. The plan contains everything that was drawn, so its
 * replay line repeats the run.
 */

import { needsZones } from '../../nemesis/aiming/victims.ts';
import { familyOf } from '../../nemesis/decisions/decision.ts';
import { resolveNemesis } from '../../nemesis/index.ts';
import { KILL } from '../../nemesis/processes/kill.ts';
import type { Target, Variant } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { CAMPAIGN_ROWS, missingInOldPlan } from '../core/options.ts';
import { type Random, randomOf } from '../core/random.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { targetNamed, workloadOf } from '../definitions/names.ts';
import { clusterKindOf, DEFAULTS, defaultsFor, type PlanOptions, type TestPlan } from '../plan/plan.ts';
import { planOf, usesUpgradeTo } from '../plan/plan-of.ts';
import { allowsReaders } from '../workloads/workload.ts';
import { costOf, type Size } from './cost.ts';
import {
  drawNemeses,
  type FaultDraw,
  faultsOf,
  fitsCluster,
  focusOf,
  mayDraw,
  meansOf,
  onlyFaultOf,
} from './drawn-faults.ts';
import { withRoomForScenario } from './drawn-scenario.ts';
import { withStepLimit } from './drawn-step-limit.ts';
import {
  type Amount,
  type Amounts,
  capAmount,
  drawAmount,
  drawsFeatures,
  drawsRealisticFaults,
  type Entry,
  isFixed,
  variantsOf,
} from './entry.ts';
import { drawFairVariant } from './features.ts';
import type { Way } from './ways.ts';

/** A target may refuse some combinations. After this many in a row, assume that it refuses all of them. */
const MAX_ATTEMPTS = 100;
/** After this many, assume that it refuses the values of the way, such as its few nodes. */
const MAX_ATTEMPTS_OF_WAY = 20;
/** Each nemesis should make about this many decisions before the run ends. */
const MIN_DECISIONS = 4;
/** Visitors make up to hundreds of operations around each fault, so small runs with more faults have none. */
const MAX_VISITED_DECISIONS = 12;
/** The least share of small runs with zones, if a variant needs them. */
const ZONES_OF_VARIANTS = 0.25;
/** The weight of a variant that lists only the faults of a way's focus. */
const MOST_FOR_FOCUS = 12;
/** How many zones a run has, and the milliseconds of a round trip in the simulation. */
const ZONES = { low: 2, high: 4, rttMs: [undefined, '5', '20'] };

/** The defaults of plans up to 0.2.0. */
const AS_IN_EARLY_RELEASES = { readBack: false, faultsVersion: 1 };

export function drawPlan(entry: Entry, way: Way, random: Random, target: Target = targetNamed(entry.target)): TestPlan {
  let refusal: UserError | undefined;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    try {
      const drawn = attempt < MAX_ATTEMPTS_OF_WAY ? withAmounts(entry, target, way.amounts) : entry;
      return attemptPlan(drawn, target, way, random.fork(`attempt/${attempt}`));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      refusal = error;
    }
  }
  throw new UserError(
    `no run of ${entry.target} is possible with these options: ${refusal?.message ?? 'nothing is left'}`,
  );
}

export function isDrawable(entry: Entry, way: Way, target: Target): boolean {
  try {
    drawPlan(entry, way, randomOf(0).fork('trial'), target);
    return true;
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

function withAmounts(entry: Entry, target: Target, amounts: Partial<Amounts>): Entry {
  const { minimumNodes, maximumNodes, defaultNodes = maximumNodes } = target;
  const sizes = amounts.nodes !== undefined && 'choices' in amounts.nodes ? amounts.nodes.choices : undefined;
  const nodes = sizes && {
    nodes: { choices: sizes.map((size) => Math.min(Math.max(size, minimumNodes), defaultNodes)) },
  };
  const open = Object.entries({ ...amounts, ...nodes }).filter(([field]) => !isFixed(entry, field));
  return { ...entry, ...Object.fromEntries(open) };
}

function attemptPlan(entry: Entry, target: Target, way: Way, random: Random): TestPlan {
  // A stream of its own, so that runs without zones stay as they are.
  const ofZones = random.fork('zones');
  const wantsZones = entry.nemeses.some(needsZones) || ofZones.chance(zonesShare(target, way));
  const variant = drawVariant({ entry, target, way, hasZones: wantsZones }, random);
  const workload = random.pick(workloadsOf({ target, variant, way }, random));
  const sizes = variant.nodes;
  const nodes = drawAmount(sizes === undefined ? entry.nodes : matchingSizes(entry.nodes, sizes), random);
  const only = way.onlyFault?.name;
  if (only !== undefined && (!onlyFaultOf({ entry, target, variant, way }) || !fitsCluster(entry, only, nodes))) {
    throw new UserError(`nemesis ${only} is not allowed`);
  }
  const hasZones = wantsZones && nodes > 1 && target.services === undefined;
  const forFinalState = workloadOf(target, workload).judgesFinalState && way.amountsForFinalState;
  const load = forFinalState ? withAmounts(entry, target, forFinalState) : entry;
  const drawnRate = drawAmount(load.rate, random);
  const times = way.isSmall ? entry.timeLimitSeconds : shortenForRate(drawnRate, entry.timeLimitSeconds);
  const seconds = drawAmount(times, random);
  const kind = clusterKindOf(target, entry.env);
  const size = { nodes, concurrency: 1, rate: drawnRate, timeLimitSeconds: seconds, ...kind };
  const endsBySteps = way.adversarySteps !== undefined && !isFixed(entry, 'timeLimitSeconds');
  const { rate, timeLimitSeconds } = endsBySteps ? size : affordable(size, entry, way);
  const intervals = isFixed(entry, 'nemesisIntervalSeconds')
    ? entry.nemesisIntervalSeconds
    : capAmount(entry.nemesisIntervalSeconds, timeLimitSeconds / MIN_DECISIONS);
  const chosenSettings = drawSettings(variant, random);
  const bug = entry.bugs.length === 0 ? [] : [random.pick(entry.bugs)];
  const nemesis = drawNemeses({ entry, target, variant, way, nodes, hasZones, intervals, timeLimitSeconds }, random);
  const canAffordVisits = !way.isSmall || timedDecisions(nemesis, timeLimitSeconds) <= MAX_VISITED_DECISIONS;
  const drawn: PlanOptions = {
    ...defaultsFor(target),
    target,
    env: entry.env,
    fabric: entry.fabric ?? undefined,
    ...entry.options,
    ...(way.readerShares &&
      allowsReaders(workloadOf(target, workload)) && { readerShare: random.fork('readers').pick(way.readerShares) }),
    ...missingInOldPlan({}, CAMPAIGN_ROWS),
    workload,
    settings: chosenSettings,
    bug,
    nodes,
    ...(hasZones ? drawZones(entry, nodes, ofZones) : {}),
    nemesis,
    nemesisIntervalSeconds: DEFAULTS.nemesisIntervalSeconds,
    concurrency: String(drawAmount(entry.clients, random)),
    rate,
    timeLimitSeconds,
    keyCount: drawAmount(load.keyCount, random),
    opsPerKey: drawAmount(entry.opsPerKey, random),
    opTimeoutSeconds: drawAmount(entry.opTimeoutSeconds, random),
    failoverSeconds: canAffordVisits ? random.fork('failover').pick(way.failoverSeconds) : 0,
    readBack: way.readBack === undefined ? undefined : random.fork('read-back').chance(way.readBack),
    ...(entry.draws === undefined && AS_IN_EARLY_RELEASES),
    ...(!drawsFeatures(entry) && { wholeSectors: false }),
    ...(!drawsRealisticFaults(entry) && { drawsChoices: false, checksAllKeys: false, linuxDisks: false }),
    ...entry.values,
    limits: { ...variant.limits, ...entry.values?.limits },
    ...(entry.values?.upgradeTo !== undefined && !usesUpgradeTo(nemesis, target) && { upgradeTo: undefined }),
    failFast: true,
    seed: random.int(2 ** 31),
  };
  if (Number(drawn.concurrency) > (variant.mostClients ?? Number.POSITIVE_INFINITY)) {
    throw new UserError(`these settings allow at most ${variant.mostClients} clients`);
  }
  if (way.episodes !== undefined) {
    // What does not apply to episodes keeps its default, and so stays out of the replay line.
    const { rate, keyCount, opsPerKey } = DEFAULTS;
    const unused = { rate, keyCount, opsPerKey, failoverSeconds: undefined, readBack: undefined, failFast: false };
    // Without rules, episodes make no kills, and a nemesis without an effect would make the run unknown.
    const hasRules = !workloadOf(target, workload).serial?.decides;
    const faults = hasRules && mayDraw(entry, variant, KILL) ? KILL : DEFAULTS.nemesis;
    return planOf({ ...drawn, ...unused, nemesis: faults, episodes: way.episodes });
  }
  return withStepLimit(planOf(withRoomForScenario(drawn, { entry, target, variant })), entry, target, way);
}

function workloadsOf(
  { target, variant: { workloads }, way }: Pick<FaultDraw, 'target' | 'variant' | 'way'>,
  random: Random,
): readonly string[] {
  if (way.trials === 'in order') return workloads.slice(0, 1);
  if (way.countingWorkloads === undefined || !random.chance(way.countingWorkloads)) return workloads;
  return preferring(workloads, (name) => workloadOf(target, name).countsChanges === true);
}

function drawVariant(
  { entry, target, way, hasZones }: Pick<FaultDraw, 'entry' | 'target' | 'way' | 'hasZones'>,
  random: Random,
): Variant {
  const { workloads, settings } = entry;
  const fatal = target.variants[0]?.fatal;
  if (settings !== null) return { workloads, settings, ...(fatal && { fatal }) };
  const weighted = weightedVariants(entry, target, way, hasZones);
  const plain = way.prefersDefaults ? nearestToDefaults(weighted, target) : [];
  if (plain.length > 0) return random.pick(plain);
  return drawsFeatures(entry) ? drawFairVariant(target, weighted, random) : random.pick(weighted);
}

/** The variants with the default workload that differ least from the default settings, narrowed to these defaults. */
function nearestToDefaults(variants: readonly Variant[], target: Target): readonly Variant[] {
  const { name } = workloadOf(target);
  const narrowed = variants
    .filter(({ workloads }) => workloads.includes(name))
    .map((variant) => {
      const others = Object.entries(variant.settings).filter(
        ([setting, values]) => !values.some((value) => value === target.settings[setting]?.fallback),
      );
      return { ...variant, workloads: [name], settings: Object.fromEntries(others) };
    });
  const differences = ({ settings }: Variant): number => Object.keys(settings).length;
  const least = Math.min(...narrowed.map(differences));
  return narrowed.filter((variant) => differences(variant) === least);
}

const zonesShare = ({ variants }: Target, way: Way): number =>
  way.isSmall && variants.some((variant) => variant.needsZones) ? Math.max(way.zones, ZONES_OF_VARIANTS) : way.zones;

/** The decisions of the nemeses that come by the clock. Faults at events get hardly any visits. */
function timedDecisions(nemesis: string, seconds: number): number {
  const intervals = nemesis.split(',').flatMap((text) => {
    const [name = '', ...interval] = text.split('@');
    return resolveNemesis(familyOf(name))?.trigger === undefined ? interval : [];
  });
  return intervals.reduce((sum, interval) => sum + seconds / Number(interval), 0);
}

/** Lowers the time, and then the rate, until the run costs what its way allows. Both stay within their ranges. */
function affordable(size: Size, entry: Entry, { maxCost }: Way): Size {
  const lowered = (from: Size, field: 'timeLimitSeconds' | 'rate'): Size => {
    const amount = entry[field];
    const excess = costOf(from) / maxCost;
    if (excess <= 1 || 'choices' in amount) return from;
    return { ...from, [field]: Math.max(amount.low, Math.round(from[field] / excess)) };
  };
  return lowered(lowered(size, 'timeLimitSeconds'), 'rate');
}

function drawZones(entry: Entry, nodes: number, random: Random): Pick<PlanOptions, 'zones' | 'rttMs'> {
  const zones = String(random.between(ZONES.low, Math.min(ZONES.high, nodes)));
  return kindOfRun(entry).hasRealPrograms ? { zones } : { zones, rttMs: random.pick(ZONES.rttMs) };
}

/**
 * Makes runs with a high rate shorter, so that all runs cost about the same. Long runs with little load find bugs that
 * need several faults in a row, such as figure 8 of the Raft paper.
 */
function shortenForRate(rate: number, amount: Amount): Amount {
  if ('choices' in amount) return amount;
  const { low, high } = amount;
  return { low, high: Math.max(low, high * Math.min(1, LONG_RUN_RATE / rate)) };
}

/** Up to this number of operations per second, runs may have the full length. */
const LONG_RUN_RATE = 60;

/** The variants that support one of the requested workloads, each as often as its weight says. */
function weightedVariants(entry: Entry, target: Target, way: Way, hasZones: boolean): readonly Variant[] {
  const requested = entry.workloads;
  const possible = variantsOf(target)
    .filter(({ sinceDraws = 0 }) => sinceDraws <= (entry.draws?.version ?? 0))
    .filter((variant) => (hasZones || !variant.needsZones) && (way.extremes > 0 || !variant.isExtreme))
    .map((variant): Variant => ({ ...variant, workloads: variant.workloads.filter((one) => requested.includes(one)) }))
    .filter(({ workloads }) => workloads.length > 0);
  if (possible.length === 0) {
    throw new UserError(
      `no variant of ${target.name} has workload ${requested.join(' or ')}: choose its settings with --setting`,
    );
  }
  const hasNodes = ({ nodes }: Variant): boolean => nodes?.some((size) => contains(entry.nodes, size)) ?? true;
  const sized = isFixed(entry, 'nodes') ? preferring(possible, hasNodes) : possible;
  const fitting = isFixed(entry, 'nemeses')
    ? preferring(sized, (one) => faultsOf(entry, one).length > 0 || entry.nemeses.length === 0)
    : sized;
  const allowing = preferring(fitting, (variant) => onlyFaultOf({ entry, target, variant, way }) !== undefined);
  const weightOf = (one: Variant): number =>
    (one.weight ?? 1) *
    (one.isExtreme ? way.extremes : 1) *
    (way.focus ? fitForFocus(entry, one, way) : way.adversarySteps ? fitForAdversary(entry, one, target) : 1);
  const weighted = allowing.flatMap((one) => Array<Variant>(weightOf(one)).fill(one));
  return weighted.length > 0 ? weighted : allowing;
}

/** A variant that lists a fault among few others is there to be tested with it. */
function fitForFocus(entry: Entry, variant: Variant, way: Way): number {
  const { length } = focusOf(entry, variant, way);
  return length && (variant.faults ? Math.ceil((MOST_FOR_FOCUS * length) / variant.faults.length) : 1);
}

/** Chains of faults need many means, and are much more likely among few nodes. */
function fitForAdversary(entry: Entry, variant: Variant, target: Target): number {
  const isSmall = variant.nodes?.some((size) => size <= 3) ?? true;
  const { length } = meansOf(entry, variant, target);
  return length && 1 + length * (isSmall ? 2 : 1);
}

const preferring = <T>(all: readonly T[], isPreferred: (one: T) => boolean): readonly T[] =>
  all.some(isPreferred) ? all.filter(isPreferred) : all;

const contains = (amount: Amount, size: number): boolean =>
  'choices' in amount ? amount.choices.includes(size) : size >= amount.low && size <= amount.high;

function drawSettings({ settings }: Variant, random: Random) {
  return Object.fromEntries(Object.entries(settings).map(([name, values]) => [name, random.pick(values)]));
}

/** The requested cluster sizes that the variant allows. If there are none, the sizes of the variant are used. */
function matchingSizes(requested: Amount, sizes: readonly number[]): Amount {
  const common = sizes.filter((size) => contains(requested, size));
  if (common.length === 0) return { choices: sizes };
  return { choices: 'choices' in requested ? requested.choices.filter((size) => common.includes(size)) : common };
}
