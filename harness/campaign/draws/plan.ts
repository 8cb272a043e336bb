/**
 * Draws the plan of one run with one profile (swarm testing, Groce et al. 2012). Most kinds of faults are off, the others
 * have very different rates, and cluster, load and settings vary. Such runs reach states that need much of one fault and
 * none of another. The plan contains everything that was drawn, so its replay line repeats the run.
 */

import { needsZones } from '../../../nemesis/aiming/victims.ts';
import { familyOf } from '../../../nemesis/decisions/decision.ts';
import { resolveNemesis } from '../../../nemesis/index.ts';
import { KILL } from '../../../nemesis/processes/kill.ts';
import type { Target } from '../../../targets/target.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import { type Random, randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { targetNamed, workloadOf } from '../../definitions/names.ts';
import { DEFAULTS, defaultsFor, type PlanOptions, type TestPlan } from '../../plan/plan.ts';
import { planOf, usesUpgradeTo } from '../../plan/plan-of.ts';
import { hasOwnNodes } from '../../runner/clients/contacts.ts';
import { allowsReaders } from '../../workloads/workload.ts';
import { type Amount, type Amounts, drawAmount, type Entry, isFixed } from '../entry.ts';
import { mayDraw } from './allowed.ts';
import { costOf, type Size } from './cost.ts';
import { drawNemeses, type FaultDraw } from './faults.ts';
import { withRoomForScenario, withStepLimit } from './length.ts';
import type { Profile } from './profile.ts';
import { drawNodes, drawVariant, drawWorkload } from './variants.ts';

/** A target may refuse some combinations. After this many in a row, assume that it refuses all of them. */
const MAX_ATTEMPTS = 100;
/** After this many, assume that it refuses the amounts of the profile, such as its few nodes. */
const MAX_ATTEMPTS_OF_PROFILE = 20;
/** Visitors make up to hundreds of operations around each fault, so small runs with more faults have none. */
const MAX_VISITED_DECISIONS = 12;
/** Up to this number of operations per second, runs may have the full length. */
const LONG_RUN_RATE = 60;
/** The least share of small runs with zones, if a variant needs them. */
const ZONES_OF_VARIANTS = 0.25;
/** How many zones a run has, and the milliseconds of a round trip in the simulation. */
const ZONES = { low: 2, high: 4, rttMs: [undefined, '5', '20'] };

/** Throws UserError. */
export function drawPlan(entry: Entry, profile: Profile, random: Random, target = targetNamed(entry.target)): TestPlan {
  let refusal: UserError | undefined;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    try {
      const drawn = attempt < MAX_ATTEMPTS_OF_PROFILE ? withAmounts(entry, target, profile.amounts) : entry;
      return attemptPlan(drawn, target, profile, random.fork(`attempt/${attempt}`));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      refusal = error;
    }
  }
  throw new UserError(
    `no run of ${entry.target} is possible with these options: ${refusal?.message ?? 'nothing is left'}`,
  );
}

/** One plan of the profile, whatever the seed of the campaign. Throws UserError. */
export const samplePlan = (entry: Entry, profile: Profile, target: Target): TestPlan =>
  drawPlan(entry, profile, randomOf(0).fork('trial'), target);

export const isDrawable = (entry: Entry, profile: Profile, target: Target): boolean =>
  unlessRefused(() => samplePlan(entry, profile, target)) !== undefined;

function withAmounts(entry: Entry, target: Target, amounts: Partial<Amounts> = {}): Entry {
  const { minimumNodes, maximumNodes, defaultNodes = maximumNodes } = target;
  const sizes = amounts.nodes !== undefined && 'choices' in amounts.nodes ? amounts.nodes.choices : undefined;
  const nodes = sizes && {
    nodes: { choices: sizes.map((size) => Math.min(Math.max(size, minimumNodes), defaultNodes)) },
  };
  const open = Object.entries({ ...amounts, ...nodes }).filter(([field]) => !isFixed(entry, field));
  return { ...entry, ...Object.fromEntries(open) };
}

function attemptPlan(entry: Entry, target: Target, profile: Profile, random: Random): TestPlan {
  const ofZones = random.fork('zones');
  const wantsZones = entry.nemeses.some(needsZones) || ofZones.chance(zonesShare(target, profile));
  const variant = drawVariant({ entry, target, profile, hasZones: wantsZones }, random);
  const workload = workloadOf(target, drawWorkload(target, variant, profile, random));
  const nodes = drawNodes(entry, variant, random);
  const hasZones = wantsZones && nodes > 1 && target.services === undefined;
  const load =
    workload.judgesFinalState && entry.nemeses.length > 0
      ? withAmounts(entry, target, profile.amountsForFinalState)
      : entry;
  const { rate, timeLimitSeconds } = drawSize({ entry, profile, nodes }, drawAmount(load.rate, random), random);
  const settings = Object.entries(variant.settings).map(([name, values]) => [name, random.pick(values)]);
  const bug = entry.bugs.length === 0 ? [] : [random.pick(entry.bugs)];
  const nemesis = drawNemeses({ entry, target, variant, profile, nodes, hasZones, timeLimitSeconds }, random);
  const { readerShares, failoverSeconds = [0], readBack, episodes } = profile;
  const canAffordVisits = !profile.isSmall || timedDecisions(nemesis, timeLimitSeconds) <= MAX_VISITED_DECISIONS;
  const drawn: PlanOptions = {
    ...defaultsFor(target),
    target,
    env: entry.env,
    fabric: entry.fabric ?? undefined,
    ...entry.options,
    ...(readerShares && allowsReaders(workload) && { readerShare: random.fork('readers').pick(readerShares) }),
    workload: workload.name,
    settings: Object.fromEntries(settings),
    bug,
    nodes,
    ...(hasZones && drawZones(entry, nodes, ofZones)),
    nemesis,
    concurrency: String(drawAmount(entry.clients, random)),
    rate,
    timeLimitSeconds,
    keyCount: drawAmount(load.keyCount, random),
    opsPerKey: drawAmount(entry.opsPerKey, random),
    opTimeoutSeconds: drawAmount(entry.opTimeoutSeconds, random),
    failoverSeconds: canAffordVisits ? random.fork('failover').pick(failoverSeconds) : 0,
    readBack: readBack === undefined ? undefined : random.fork('read-back').chance(readBack),
    ...entry.values,
    limits: { ...variant.limits, ...entry.values?.limits },
    ...(entry.values?.upgradeTo !== undefined && !usesUpgradeTo(nemesis, target) && { upgradeTo: undefined }),
    failFast: true,
    seed: random.int(2 ** 31),
  };
  const sized = episodes === undefined ? withRoomForScenario(drawn, { entry, target, variant }) : drawn;
  const options = isFixed(entry, 'clients') ? sized : withClientForEachNode(sized, target);
  if (Number(options.concurrency) > (variant.mostClients ?? Infinity))
    throw new UserError(`these settings allow at most ${variant.mostClients} clients`);
  if (episodes === undefined) return withStepLimit(planOf(options), entry, target, profile);
  // Without rules, episodes make no kills, and a nemesis without an effect would make the run unknown.
  const hasKills = !workload.serial?.decides && mayDraw(entry, variant, KILL);
  return planOf({ ...options, ...UNUSED_BY_EPISODES, nemesis: hasKills ? KILL : DEFAULTS.nemesis, episodes });
}

/** Raises a drawn number of clients. A node that no client asks would pass even if it never served again. */
export function withClientForEachNode(drawn: PlanOptions, target: Target): PlanOptions {
  const fewest = hasOwnNodes({ target }) ? (target.contacts?.length ?? drawn.nodes) : 1;
  return { ...drawn, concurrency: String(Math.max(Number(drawn.concurrency), fewest)) };
}

/** These keep their defaults, and so stay out of the replay line. */
const UNUSED_BY_EPISODES = {
  rate: DEFAULTS.rate,
  keyCount: DEFAULTS.keyCount,
  opsPerKey: DEFAULTS.opsPerKey,
  failoverSeconds: undefined,
  readBack: undefined,
  failFast: false,
};

const zonesShare = ({ variants }: Target, { isSmall, zones = 0 }: Profile): number =>
  isSmall && variants.some((variant) => variant.needsZones) ? Math.max(zones, ZONES_OF_VARIANTS) : zones;

function drawZones(entry: Entry, nodes: number, random: Random): Pick<PlanOptions, 'zones' | 'rttMs'> {
  const zones = String(random.between(ZONES.low, Math.min(ZONES.high, nodes)));
  return kindOfRun(entry).hasRealPrograms ? { zones } : { zones, rttMs: random.pick(ZONES.rttMs) };
}

/** Draws the time. Lowers it, and then the rate, until the run costs what its profile allows. Both stay within their ranges. */
function drawSize(
  { entry, profile, nodes }: Pick<FaultDraw, 'entry' | 'profile' | 'nodes'>,
  rate: number,
  random: Random,
): Size {
  const { isSmall, adversarySteps, maxCost = Infinity } = profile;
  const times = isSmall ? entry.timeLimitSeconds : shortenForRate(rate, entry.timeLimitSeconds);
  const timeLimitSeconds = drawAmount(times, random);
  const size = { nodes, concurrency: 1, rate, timeLimitSeconds };
  if (adversarySteps !== undefined && !isFixed(entry, 'timeLimitSeconds')) return size;
  const lowered = (from: Size, field: 'timeLimitSeconds' | 'rate'): Size => {
    const amount = entry[field];
    const excess = costOf(from) / maxCost;
    if (excess <= 1 || 'choices' in amount) return from;
    return { ...from, [field]: Math.max(amount.low, Math.round(from[field] / excess)) };
  };
  return lowered(lowered(size, 'timeLimitSeconds'), 'rate');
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

/** The decisions of the nemeses that come by the clock. Faults at events get hardly any visits. */
function timedDecisions(nemesis: string, seconds: number): number {
  const intervals = nemesis.split(',').flatMap((text) => {
    const [name = '', ...interval] = text.split('@');
    return resolveNemesis(familyOf(name))?.trigger === undefined ? interval : [];
  });
  return intervals.reduce((sum, interval) => sum + seconds / Number(interval), 0);
}
