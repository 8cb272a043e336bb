/**
 * Draws the nemeses of a run. Most kinds of faults are off, and the others have very different rates. It draws only
 * faults that the variant promises to survive, and if the user has named some, only those.
 */

import { ADVERSARY, isAdversary, meansFor, stepsIn } from '../../nemesis/adversary/index.ts';
import { type Means, PARTLY_AIMED } from '../../nemesis/adversary/means.ts';
import { familyOf } from '../../nemesis/decisions/decision.ts';
import { aimsAtLeader, nemeses as builtIn, type NemesisFamilies, shapesOf, traitsOf } from '../../nemesis/index.ts';
import { OPERATOR } from '../../nemesis/operations/operator.ts';
import { TRIALS, trialsWith, withRepeats, wordsOfTrials } from '../../nemesis/scenarios/trials.ts';
import { includesStalls, isStall } from '../../nemesis/stalls/stall.ts';
import { POINTS, pointsWithin } from '../../nemesis/storage/crash-points.ts';
import { FAILED_SYNC } from '../../nemesis/storage/disk.ts';
import { isService, type Target, type Variant } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import type { Random } from '../core/random.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { environmentOf, nemesesOf } from '../definitions/names.ts';
import { adversaryWith, aimsOrdinaryFaults, meansWithin, survives, trialsWithin } from '../plan/survived-faults.ts';
import {
  type Amount,
  DRAWS_WITHOUT_ADVERSARY,
  drawAmount,
  drawableShapes,
  drawsFeatures,
  drawsRealisticFaults,
  type Entry,
  isFixed,
} from './entry.ts';
import type { Way } from './ways.ts';

export interface FaultDraw {
  readonly entry: Entry;
  readonly target: Target;
  readonly variant: Variant;
  readonly way: Way;
  readonly nodes: number;
  readonly hasZones: boolean;
  readonly intervals: Amount;
  readonly timeLimitSeconds: number;
}

/** Returns the value of `--nemesis`: whole families or their shapes, each with its own interval. */
export function drawNemeses(draw: FaultDraw, random: Random): string {
  const { entry, target, variant, way, nodes, hasZones } = draw;
  if (way.trials !== undefined) return drawnTrials(draw, random);
  if (way.focus && !focusOf(entry, variant, way).some((name) => fitsCluster(entry, name, nodes)))
    throw new UserError(`nemesis ${way.focus.family} is not allowed`);
  const untimed = way.onlyFault?.decisions === 0 ? onlyFaultOf(draw) : undefined;
  if (untimed !== undefined) return [untimed, ...ownRequests(draw, random)].join(',');
  const sure = way.adversarySteps ? adversaryFaults(draw, random) : sureFaults(draw, random);
  if (sure.length > 0) return sure.join(',');
  const families = nemesesOf(target);
  const all = faultsOf(entry, variant).filter((name) => fitsCluster(entry, name, nodes));
  const combinations = way.faults === 'combined' ? all.filter((name) => families[name]?.isCombination) : [];
  const possible = combinations.length > 0 ? combinations : all;
  const main = mainFaults(way, possible, random);
  const others = possible.filter((name) => !main.includes(name));
  const chosen = [...main, ...random.sample(others, Math.min(random.pick(way.nemesisCounts), others.length))];
  const drawn =
    way.faults === 'aimed'
      ? [...chosen, ...ownFaults(draw, possible, random)].flatMap(
          (name) => oneReplica(name, draw, random) ?? aimedShapes(name, draw, random),
        )
      : chosen.map((name) => {
          const shapes = name.includes(':') ? [] : drawableShapes(name, families, hasZones, entry);
          return shapes.length > 0 && random.chance(0.5) ? random.pick(shapes) : name;
        });
  // Each `traitor` nemesis turns as many nodes as a protocol can tolerate, so two of them would break any protocol.
  const isSecond = (name: string, index: number): boolean =>
    families[familyOf(name)]?.mustBeNamed === true &&
    drawn.findIndex((one) => familyOf(one) === familyOf(name)) < index;
  const names = [...new Set(drawn.filter((name, index) => entry.draws === undefined || !isSecond(name, index)))];
  const timed = (name: string): string => withInterval(name, draw, random);
  return [...names.map(timed), ...sharpFaults(draw, families, random.fork('sharp'))].join(',') || 'none';
}

/** The one nemesis of a way, as far as the user and the variant allow it. */
export function onlyFaultOf(draw: Pick<FaultDraw, 'entry' | 'target' | 'variant' | 'way'>): string | undefined {
  const { entry, target, variant, way } = draw;
  const isAllowed = (name: string): boolean => mayDraw(entry, variant, name);
  const name = way.onlyFault?.name;
  if (name === POINTS) return pointsWithin(isAllowed, isService(target));
  return name !== undefined && isAllowed(name) ? name : undefined;
}

const SECONDS_BETWEEN_REQUESTS = 1.5;

function ownRequests({ entry, target, variant, way }: FaultDraw, random: Random): readonly string[] {
  const [share, families] = [way.onlyFault?.ownRequests, nemesesOf(target)];
  const own = faultsOf(entry, variant).filter(
    (name) => isOwn(name) && !isStall(name) && !families[familyOf(name)]?.isCombination,
  );
  return share && own.length > 0 && random.chance(share) ? [`${random.pick(own)}@${SECONDS_BETWEEN_REQUESTS}`] : [];
}

/** A single node gets no fault that needs peers. Draws up to 0.5.0 left out only partitions. */
export function fitsCluster(entry: Entry, name: string, nodes: number): boolean {
  const { isBetweenNodes, needsPeers } = traitsOf(name);
  return nodes > 1 || !(isBetweenNodes || (needsPeers && drawsRealisticFaults(entry) && !isFixed(entry, 'nemeses')));
}

/** The adversary, and at times nemeses that it lacks, such as changes of members. Empty if it may use nothing. */
function adversaryFaults(draw: FaultDraw, random: Random): readonly string[] {
  const { entry, target, variant } = draw;
  const means = meansOf(entry, variant, target);
  if (draw.way.focus) return focusedFaults(draw, means, random);
  if (means.length === 0) return [];
  const isFree = drawsFeatures(entry) && !isFixed(entry, 'nemeses');
  return [
    adversaryIn(draw, means),
    ...(isFree ? offeredFaults(draw, random) : oneOtherFault(draw, random)).map((name) =>
      withInterval(name, draw, random),
    ),
  ];
}

const adversaryIn = ({ entry, way }: FaultDraw, means: readonly Means[]): string =>
  isFixed(entry, 'timeLimitSeconds') ? adversaryWith(means) : adversaryOfWay(means, way, entry.nemeses);

/** The faults of a variant that belong to the focus of a way. */
export const focusOf = (entry: Entry, variant: Variant, { focus }: Way): readonly string[] =>
  faultsOf(entry, variant).filter((name) =>
    focus?.shape ? [focus.family, `${focus.family}:${focus.shape}`].includes(name) : familyOf(name) === focus?.family,
  );

/** The family of the focus runs beside the adversary, unless that has all of it. */
function focusedFaults(draw: FaultDraw, allowed: readonly Means[], random: Random): readonly string[] {
  const { entry, variant, way } = draw;
  const means = way.focus?.means ? random.pick(way.focus.means).filter((one) => allowed.includes(one)) : [];
  const isAimed = (name: string): boolean =>
    !PARTLY_AIMED.includes(familyOf(name)) &&
    means.some((one) => one === familyOf(name) || meansFor(name).includes(one));
  const unaimed = focusOf(entry, variant, way).filter((name) => !isAimed(name));
  return [
    ...(means.length > 0 ? [adversaryIn(draw, means)] : []),
    ...(unaimed.length > 0 ? [withInterval(random.pick(unaimed), draw, random)] : []),
  ];
}

const isOwn = (name: string): boolean => !Object.hasOwn(builtIn, familyOf(name));

/** One shape alone soon has nothing left to do, such as adding members. */
const withoutCoveredShapes = (names: readonly string[]): readonly string[] =>
  names.filter((name) => name === familyOf(name) || !names.includes(familyOf(name)));

/** The user wants each named fault, also those that the adversary lacks. Draws of 0.4.0 have no other rule. */
function oneOtherFault({ entry, variant }: FaultDraw, random: Random): readonly string[] {
  const isNamed = isFixed(entry, 'nemeses');
  const others = withoutCoveredShapes(faultsOf(entry, variant)).filter(
    (name) => isOwn(name) || (isNamed && (PARTLY_AIMED.includes(name) || meansFor(name).length === 0)),
  );
  const hasOne = others.length > 0 && random.chance(variant.faults === undefined && !isNamed ? 0.15 : 0.9);
  return hasOne ? [random.pick(others)] : [];
}

/** The shares of adversarial runs with each kind of further nemesis. A variant that lists one is there to be tested with it. */
const SHARES = {
  own: 0.4,
  listedOwn: 0.9,
  listedShape: 0.5,
  failedSync: 0.15,
  // Three nodes without one member stand still in each partition, so changes of members mostly get more nodes.
  operator: { ofFewNodes: 0.25, ofMoreNodes: 0.8, snapshot: 0.8, transfer: 0.25 },
};

/** What the target offers beside the means of the adversary. */
function offeredFaults(draw: FaultDraw, random: Random): readonly string[] {
  const { entry, variant } = draw;
  const faults = faultsOf(entry, variant);
  const oneOf = (names: readonly string[], share: number): readonly string[] =>
    names.length > 0 && random.chance(share) ? [random.pick(names)] : [];
  const own = withoutCoveredShapes(faults).filter((name) => isOwn(name) && name !== OPERATOR);
  const listedShapes = (variant.faults ?? []).filter(
    (name) => name !== familyOf(name) && PARTLY_AIMED.includes(familyOf(name)) && meansFor(name).length === 0,
  );
  return [
    ...(faults.includes(OPERATOR) ? operatorFaults(draw, random) : []),
    ...oneOf(own, variant.faults === undefined ? SHARES.own : SHARES.listedOwn),
    ...oneOf(listedShapes, SHARES.listedShape),
    ...oneOf(failsSyncs(draw) ? [FAILED_SYNC] : [], SHARES.failedSync),
  ];
}

/** Plain `disk` among the faults of a variant does not ask for failed syncs, unless the target promises to survive them. */
export const failsSyncs = ({ entry, target, variant }: Pick<FaultDraw, 'entry' | 'target' | 'variant'>): boolean =>
  target.promises?.survivesFailedSync
    ? mayDraw(entry, variant, FAILED_SYNC)
    : faultsOf(entry, variant).includes(FAILED_SYNC);

/** All requests of the operator, or else some of those that leave the members alone. */
function operatorFaults({ target, nodes }: FaultDraw, random: Random): readonly string[] {
  const shares = SHARES.operator;
  if (random.chance(nodes > 3 ? shares.ofMoreNodes : shares.ofFewNodes)) return [OPERATOR];
  const offered = shapesOf(OPERATOR, target.nemeses);
  return (['snapshot', 'transfer'] as const)
    .filter((task) => offered.includes(task) && random.chance(shares[task]))
    .map((task) => `${OPERATOR}:${task}`);
}

/** Each strategy lasts long enough for several elections with timeouts of seconds. */
export const adversaryOfWay = (means: readonly Means[], { adversarySteps }: Way, named: readonly string[]): string =>
  `${adversaryWith(means, `steps=${stepsIn(named.join()) ?? adversarySteps}`)}@30`;

/** What the adversary may use: what the variant survives, and if the user has named faults, only those. */
export function meansOf(entry: Entry, variant: Variant, target: Target): readonly Means[] {
  if (isFixed(entry, 'nemeses')) return meansWithin(variant, target, entry.nemeses);
  return meansWithin(promiseIn(entry, variant), target);
}

/** Chosen settings have no variant, and their entry has the faults that the target promises. Draws of 0.3.0 ignore that. */
const promiseIn = ({ settings, draws, nemeses }: Entry, variant: Variant): Partial<Variant> =>
  settings === null || (draws?.version ?? 0) <= DRAWS_WITHOUT_ADVERSARY ? variant : { faults: nemeses };

/** Throws UserError. */
function drawnTrials({ entry, target, variant, way, nodes }: FaultDraw, random: Random): string {
  const { offers } = environmentOf(target, entry.env, entry.options);
  // Plain `trials` names no fault, so the promise decides, as in a single test.
  const isPlain = isFixed(entry, 'nemeses') && entry.nemeses.includes(TRIALS);
  const isOld = !drawsFeatures(entry);
  // Without the promise, a probe can only warn. Up to 0.4.0, all had probes but the built-in protocols.
  const hasNoProbe = isOld ? target.file === undefined && !isService(target) : !target.promises?.majorityServes;
  const words = trialsWithin(
    hasNoProbe ? { ...target, promises: { majorityServes: false } } : target,
    { nodes, offers, isOld },
    (name) => (isPlain ? survives(variant, name) : mayDraw(entry, variant, name)),
  );
  if (words.length === 0 || (isOld && target.services)) throw new UserError('no trial is allowed');
  const ordered = way.trials === 'shuffled' ? random.shuffle(words) : words;
  if (way.someTrials === undefined) return trialsWith([...ordered, ...(isOld ? [] : [`rounds=${ROUNDS_OF_TRIALS}`])]);
  const [{ names, options }, { from, count }] = [wordsOfTrials(trialsWith(ordered)), way.someTrials];
  const chosen = names.slice(from, from + count);
  if (chosen.length === 0) throw new UserError('no trial is left');
  return trialsWith([...chosen, ...options, `rounds=${withRepeats(chosen).length}`]);
}

/** A fast cluster needs about two minutes for them. Then the next one gets other settings. */
const ROUNDS_OF_TRIALS = 36;

function sureFaults(
  { entry, variant, way, intervals, timeLimitSeconds }: FaultDraw,
  random: Random,
): readonly string[] {
  const only: Way['sureFaults'] = way.onlyFault && [
    { oneOf: [way.onlyFault.name], decisions: way.onlyFault.decisions },
  ];
  return (only ?? way.sureFaults ?? []).flatMap(({ oneOf, decisions, share }) => {
    if (share !== undefined && !random.chance(share)) return [];
    const allowed = oneOf.filter((name) => only !== undefined || survives(promiseIn(entry, variant), name));
    const names = allowed.length > 0 || share !== undefined ? allowed : focusOf(entry, variant, way);
    const seconds = isFixed(entry, 'nemesisIntervalSeconds')
      ? drawAmount(intervals, random)
      : Math.ceil((100 * timeLimitSeconds) / decisions) / 100;
    return names.length === 0 ? [] : [random.pick(names) + (decisions === 0 ? '' : `@${seconds}`)];
  });
}

function mainFaults({ mainFault }: Way, possible: readonly string[], random: Random): readonly string[] {
  if (mainFault === undefined || possible.length === 0) return [];
  return [possible.includes(mainFault) ? mainFault : random.pick(possible)];
}

function oneReplica(name: string, { target, way }: FaultDraw, random: Random): string | undefined {
  const replicated = (target.services ?? []).filter(({ role, nodes }) => role !== 'store' && nodes.length > 1);
  if (way.onOneReplica === undefined || way.mainFault !== name || replicated.length === 0) return undefined;
  return random.chance(way.onOneReplica) ? `${name}:${random.pick(replicated).name}` : undefined;
}

/** One start of a simulated service costs as much as hundreds of operations. */
export const RESTARTING_DECISIONS = 4;

function withInterval(
  name: string,
  { entry, target, way, intervals, timeLimitSeconds }: FaultDraw,
  random: Random,
): string {
  if (isAdversary(name, target.nemeses) && !isFixed(entry, 'nemesisIntervalSeconds')) return name;
  const seconds = drawAmount(intervals, random);
  const isCostly = isService(target) && !kindOfRun(entry).hasRealPrograms && traitsOf(name).isCostly;
  if (!way.isSmall || !isCostly || isFixed(entry, 'nemesisIntervalSeconds')) return `${name}@${seconds}`;
  return `${name}@${Math.max(seconds, timeLimitSeconds / RESTARTING_DECISIONS)}`;
}

/** The faults to draw from. Up to 0.2.0, those of a variant replaced those that the user had named. */
export function faultsOf(entry: Entry, variant: Variant): readonly string[] {
  const { faults } = variant;
  if (!isFixed(entry, 'nemeses')) return faults ?? entry.nemeses.filter((name) => survives(variant, name));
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

function sharpFaults(draw: FaultDraw, families: NemesisFamilies, random: Random) {
  const { entry, variant, way } = draw;
  if (way.sharpFaults === undefined || isFixed(entry, 'nemeses')) return [];
  const { offers } = environmentOf(draw.target, entry.env, entry.options);
  return Object.keys(builtIn).flatMap((family) => {
    const { sharpens: equals, likelyWord, lastsWholeRun } = traitsOf(family);
    if (equals === undefined || family === ADVERSARY) return [];
    const isOffered = families[family]?.needs.every((kind) => offers.has(kind));
    const isListed = faultsOf(entry, variant).some((name) => familyOf(name) === family);
    const all = Object.keys(equals);
    const allowed = Object.entries(equals)
      .filter(
        ([word, fault]) =>
          survives(promiseIn(entry, variant), `${family}:${word}`) && !families[familyOf(fault)]?.mustBeNamed,
      )
      .map(([word]) => word);
    if (!random.chance(way.sharpFaults ?? 0) || !isOffered || isListed || allowed.length === 0) return [];
    const words = random.chance(0.3) ? [random.pick(allowed)] : allowed.length < all.length ? allowed : [];
    const name = shapeOf(family, likelyWord !== undefined && random.chance(0.4) ? [...words, likelyWord] : words);
    return [lastsWholeRun ? name : withInterval(name, draw, random)];
  });
}

const shapeOf = (family: string, words: readonly string[]): string =>
  words.length === 0 ? family : `${family}:${words.join('+')}`;

/** A variant that lists a nemesis of its target, such as changes of members, is there to be tested with it. */
function ownFaults({ variant }: FaultDraw, possible: readonly string[], random: Random): readonly string[] {
  const own = variant.faults === undefined ? [] : possible.filter(isOwn);
  return own.filter(() => random.chance(own.length === 1 ? 0.8 : 0.6));
}

/** The whole family, or one or two of its shapes. */
function aimedShapes(name: string, { entry, target, hasZones }: FaultDraw, random: Random): readonly string[] {
  if (name.includes(':')) return [name];
  const families = nemesesOf(target);
  const duels = target.hasAttempts
    ? shapesOf(name, families).filter((shape) => families[name]?.of(shape)?.needsAttempts)
    : [];
  const shapes = [...drawableShapes(name, families, hasZones, entry), ...duels.map((shape) => `${name}:${shape}`)];
  if (shapes.length === 0 || random.chance(0.3)) return [name];
  const ofLeaders = shapes.filter(aimsAtLeader);
  if (ofLeaders.length > 0 && random.chance(0.5)) return [random.pick(ofLeaders)];
  return random.sample(shapes, shapes.length > 1 && random.chance(0.3) ? 2 : 1);
}
