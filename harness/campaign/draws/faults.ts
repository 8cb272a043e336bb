/** Draws the nemeses of a run, among those that allowed.ts permits. */
import { ADVERSARY, isAdversary, meansFor, stepsIn } from '../../../nemesis/adversary/index.ts';
import { type Means, PARTLY_AIMED } from '../../../nemesis/adversary/means.ts';
import { familyOf } from '../../../nemesis/decisions/decision.ts';
import {
  aimsAtLeader,
  nemeses as builtIn,
  type NemesisFamilies,
  resolveNemesis,
  shapesOf,
  traitsOf,
} from '../../../nemesis/index.ts';
import { OPERATOR } from '../../../nemesis/operations/operator.ts';
import { TRIALS, trialsWith, withRepeats, wordsOfTrials } from '../../../nemesis/scenarios/trials.ts';
import { isStall } from '../../../nemesis/stalls/stall.ts';
import { FAILED_SYNC } from '../../../nemesis/storage/disk.ts';
import { isService, type Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import type { Random } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { environmentOf, nemesesOf } from '../../definitions/names.ts';
import { adversaryWith, survives, trialsWithin } from '../../plan/survived-faults.ts';
import { type Amount, capAmount, drawAmount, isFixed } from '../entry.ts';
import {
  drawableShapes,
  failsSyncs,
  faultsOf,
  fitsCluster,
  focusOf,
  mayDraw,
  meansOf,
  onlyFaultOf,
  promiseIn,
  type Scope,
} from './allowed.ts';
import type { Pace, Profile } from './profile.ts';

export interface FaultDraw extends Scope {
  readonly profile: Profile;
  readonly nodes: number;
  readonly hasZones: boolean;
  readonly timeLimitSeconds: number;
}

/** Returns the value of `--nemesis`: whole families or their shapes, each with its own interval. Throws UserError. */
export function drawNemeses(draw: FaultDraw, random: Random): string {
  const { entry, variant, profile, nodes } = draw;
  if (profile.trials !== undefined) return drawnTrials(draw, random);
  if (profile.onlyFault) {
    const name = onlyFaultOf(draw, profile);
    if (name === undefined || !fitsCluster(entry, name, nodes))
      throw new UserError(`nemesis ${profile.onlyFault.name} is not allowed`);
    const turn = profile.onlyFault.turn === undefined ? '' : `+turn=${profile.onlyFault.turn}`;
    return [name + turn + intervalOf(profile.onlyFault, draw, random), ...ownRequests(draw, random)].join(',');
  }
  if (profile.focus && !focusOf(entry, variant, profile).some((name) => fitsCluster(entry, name, nodes)))
    throw new UserError(`nemesis ${profile.focus.family} is not allowed`);
  const sure = profile.adversarySteps ? adversaryFaults(draw, random) : sureFaults(draw, random);
  return (sure.length > 0 ? sure : randomFaults(draw, random)).join(',') || 'none';
}

function randomFaults(draw: FaultDraw, random: Random): readonly string[] {
  const { entry, target, variant, profile, nodes, hasZones } = draw;
  const families = nemesesOf(target);
  const all = faultsOf(entry, variant).filter((name) => fitsCluster(entry, name, nodes));
  const combinations = profile.faults === 'combined' ? all.filter((name) => families[name]?.isCombination) : [];
  const possible = combinations.length > 0 ? combinations : all;
  const main = mainFaults(profile, possible, random);
  const others = possible.filter((name) => !main.includes(name));
  const chosen = [
    ...main,
    ...random.sample(others, Math.min(random.pick(profile.nemesisCounts ?? [0]), others.length)),
  ];
  const drawn =
    profile.faults === 'aimed'
      ? [...chosen, ...ownFaults(draw, possible, random)].flatMap(
          (name) => oneReplica(name, draw, random) ?? aimedShapes(name, draw, random),
        )
      : chosen.map((name) => {
          const shapes = name.includes(':') ? [] : drawableShapes(name, families, hasZones);
          return shapes.length > 0 && random.chance(0.5) ? random.pick(shapes) : name;
        });
  // Each `traitor` nemesis turns as many nodes as a protocol can tolerate, so two of them would break any protocol.
  const isSecond = (name: string, index: number): boolean =>
    families[familyOf(name)]?.mustBeNamed === true &&
    drawn.findIndex((one) => familyOf(one) === familyOf(name)) < index;
  const names = [...new Set(drawn.filter((name, index) => !isSecond(name, index)))];
  const timed = (name: string): string => withInterval(name, draw, random);
  return [...names.map(timed), ...sharpFaults(draw, families, random.fork('sharp'))];
}

const SECONDS_BETWEEN_REQUESTS = 1.5;

function ownRequests({ entry, target, variant, profile }: FaultDraw, random: Random): readonly string[] {
  const [{ ownRequests: share, keepsMembers } = {}, families] = [profile.onlyFault, nemesesOf(target)];
  const withSameMembers = (name: string): readonly string[] =>
    tasksWithSameMembers(target)
      .map((task) => `${OPERATOR}:${task}`)
      .filter((shape) => name === OPERATOR || name === shape);
  const own = faultsOf(entry, variant)
    .filter((name) => isOwn(name) && !isStall(name) && !families[familyOf(name)]?.isCombination)
    .flatMap((name) => (keepsMembers && familyOf(name) === OPERATOR ? withSameMembers(name) : name));
  return share && own.length > 0 && random.chance(share) ? [`${random.pick(own)}@${SECONDS_BETWEEN_REQUESTS}`] : [];
}

/** The adversary, and at times nemeses that it lacks, such as changes of members. Empty if it may use nothing. */
function adversaryFaults(draw: FaultDraw, random: Random): readonly string[] {
  const { entry, target, variant } = draw;
  const means = meansOf(entry, variant, target);
  if (draw.profile.focus) return focusedFaults(draw, means, random);
  if (means.length === 0) return [];
  const others = isFixed(entry, 'nemeses') ? namedFault(draw, random) : offeredFaults(draw, random);
  return [adversaryIn(draw, means), ...others.map((name) => withInterval(name, draw, random))];
}

const adversaryIn = ({ entry, profile }: FaultDraw, means: readonly Means[]): string =>
  isFixed(entry, 'timeLimitSeconds') ? adversaryWith(means) : adversaryOf(means, profile, entry.nemeses);

/** The family of the focus runs beside the adversary, unless that has all of it. */
function focusedFaults(draw: FaultDraw, allowed: readonly Means[], random: Random): readonly string[] {
  const { entry, variant, profile } = draw;
  const means = profile.focus?.means ? random.pick(profile.focus.means).filter((one) => allowed.includes(one)) : [];
  const isAimed = (name: string): boolean =>
    !PARTLY_AIMED.includes(familyOf(name)) &&
    means.some((one) => one === familyOf(name) || meansFor(name).includes(one));
  const unaimed = focusOf(entry, variant, profile).filter((name) => !isAimed(name));
  return [
    ...(means.length > 0 ? [adversaryIn(draw, means)] : []),
    ...(unaimed.length > 0 ? [withInterval(random.pick(unaimed), draw, random)] : []),
  ];
}

const isOwn = (name: string): boolean => !Object.hasOwn(builtIn, familyOf(name));

/** One shape alone soon has nothing left to do, such as adding members. */
const withoutCoveredShapes = (names: readonly string[]): readonly string[] =>
  names.filter((name) => name === familyOf(name) || !names.includes(familyOf(name)));

/** The user wants each named fault, also those that the adversary lacks. */
function namedFault({ entry, variant }: FaultDraw, random: Random): readonly string[] {
  const others = withoutCoveredShapes(faultsOf(entry, variant)).filter(
    (name) => isOwn(name) || PARTLY_AIMED.includes(name) || meansFor(name).length === 0,
  );
  return others.length > 0 && random.chance(SHARES.named) ? [random.pick(others)] : [];
}

/** The shares of adversarial runs with each kind of further nemesis. A variant that lists one is there to be tested with it. */
const SHARES = {
  named: 0.9,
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

/** All requests of the operator, or else some of those that leave the members alone. */
function operatorFaults({ target, nodes }: FaultDraw, random: Random): readonly string[] {
  const shares = SHARES.operator;
  if (random.chance(nodes > 3 ? shares.ofMoreNodes : shares.ofFewNodes)) return [OPERATOR];
  return tasksWithSameMembers(target)
    .filter((task) => random.chance(shares[task]))
    .map((task) => `${OPERATOR}:${task}`);
}

const tasksWithSameMembers = ({ nemeses }: Target) =>
  (['snapshot', 'transfer'] as const).filter((task) => shapesOf(OPERATOR, nemeses).includes(task));

/** Each strategy lasts long enough for several elections with timeouts of seconds. */
export const adversaryOf = (means: readonly Means[], { adversarySteps }: Profile, named: readonly string[]): string =>
  `${adversaryWith(means, `steps=${stepsIn(named.join()) ?? adversarySteps}`)}@30`;

/** Throws UserError. */
function drawnTrials({ entry, target, variant, profile, nodes }: FaultDraw, random: Random): string {
  const { offers } = environmentOf(target, entry.env, entry.options);
  // Plain `trials` names no fault, so the promise decides, as in a single test.
  const isPlain = isFixed(entry, 'nemeses') && entry.nemeses.includes(TRIALS);
  // Without the promise, a probe can only warn.
  const words = trialsWithin(
    target.promises?.majorityServes ? target : { ...target, promises: { majorityServes: false } },
    { nodes, offers },
    (name) => (isPlain ? survives(variant, name) : mayDraw(entry, variant, name)),
  );
  if (words.length === 0) throw new UserError('no trial is allowed');
  const ordered = profile.trials === 'shuffled' ? random.shuffle(words) : words;
  if (profile.someTrials === undefined) return trialsWith([...ordered, `rounds=${ROUNDS_OF_TRIALS}`]);
  const { names, options } = wordsOfTrials(trialsWith(ordered));
  const early = profile.trials === 'in order' ? trialsOfEachKind(names, target) : [];
  const { from, count } = profile.someTrials === 'each kind' ? { from: 0, count: early.length } : profile.someTrials;
  const chosen = [...new Set([...early, ...names])].slice(from, from + count);
  if (chosen.length === 0) throw new UserError('no trial is left');
  return trialsWith([...chosen, ...options, `rounds=${withRepeats(chosen).length}`]);
}

/** So many trials at the head of the list find most bugs. */
const BEST_TRIALS = 4;

/** The best trials, and for each kind of fault that they lack one that needs no repeats. */
function trialsOfEachKind(names: readonly string[], target: Target): readonly string[] {
  const early = names.slice(0, BEST_TRIALS);
  for (const name of names.filter((one) => withRepeats([one]).length === 1)) {
    const seen = new Set(early.flatMap((one) => kindsOfTrial(one, target)));
    if (kindsOfTrial(name, target).some((kind) => !seen.has(kind))) early.push(name);
  }
  return early;
}

export const kindsOfTrial = (trial: string, target: Target): readonly string[] =>
  (target.trials?.().trials.find(({ name }) => name === trial)?.faults ?? []).map(({ name }) => familyOf(name));

/** A fast cluster needs about two minutes for them. Then the next one gets other settings. */
const ROUNDS_OF_TRIALS = 36;

function sureFaults(draw: FaultDraw, random: Random): readonly string[] {
  const { entry, target, variant, profile, nodes } = draw;
  const families = nemesesOf(target);
  const isPossible = (name: string): boolean =>
    mayDraw(entry, variant, name) && fitsCluster(entry, name, nodes) && resolveNemesis(name, families) !== undefined;
  return (profile.sureFaults ?? []).flatMap((fault) => {
    const { oneOf, share } = fault;
    if (share !== undefined && !random.chance(share)) return [];
    const allowed = oneOf.filter(isPossible);
    const names = allowed.length > 0 || share !== undefined ? allowed : focusOf(entry, variant, profile);
    return names.length === 0 ? [] : [random.pick(names) + intervalOf(fault, draw, random)];
  });
}

/** Such as `@0.5`. The user's interval comes before that of the profile. */
function intervalOf({ decisions }: Pace, { entry, timeLimitSeconds }: FaultDraw, random: Random): string {
  if (decisions === undefined) return '';
  if (isFixed(entry, 'nemesisIntervalSeconds')) return `@${drawAmount(entry.nemesisIntervalSeconds, random)}`;
  return `@${Math.ceil((100 * timeLimitSeconds) / decisions) / 100}`;
}

function mainFaults({ mainFault }: Profile, possible: readonly string[], random: Random): readonly string[] {
  if (mainFault === undefined || possible.length === 0) return [];
  return [possible.includes(mainFault) ? mainFault : random.pick(possible)];
}

function oneReplica(name: string, { target, profile }: FaultDraw, random: Random): string | undefined {
  const replicated = (target.services ?? []).filter(({ role, nodes }) => role !== 'store' && nodes.length > 1);
  if (profile.onOneReplica === undefined || profile.mainFault !== name || replicated.length === 0) return undefined;
  return random.chance(profile.onOneReplica) ? `${name}:${random.pick(replicated).name}` : undefined;
}

/** One start of a simulated service costs as much as hundreds of operations. */
export const RESTARTING_DECISIONS = 4;

/** Each nemesis should make about this many decisions before the run ends. */
const MIN_DECISIONS = 4;

export const drawInterval = (intervals: Amount, timeLimitSeconds: number, random: Random): number =>
  drawAmount(capAmount(intervals, timeLimitSeconds / MIN_DECISIONS), random);

function withInterval(name: string, { entry, target, profile, timeLimitSeconds }: FaultDraw, random: Random): string {
  if (isFixed(entry, 'nemesisIntervalSeconds')) return `${name}@${drawAmount(entry.nemesisIntervalSeconds, random)}`;
  if (isAdversary(name, target.nemeses)) return name;
  const seconds = drawInterval(entry.nemesisIntervalSeconds, timeLimitSeconds, random);
  const isCostly = isService(target) && !kindOfRun(entry).hasRealPrograms && traitsOf(name).isCostly;
  return `${name}@${profile.isSmall && isCostly ? Math.max(seconds, timeLimitSeconds / RESTARTING_DECISIONS) : seconds}`;
}

function sharpFaults(draw: FaultDraw, families: NemesisFamilies, random: Random) {
  const { entry, variant, profile } = draw;
  if (profile.sharpFaults === undefined || isFixed(entry, 'nemeses')) return [];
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
    if (!random.chance(profile.sharpFaults ?? 0) || !isOffered || isListed || allowed.length === 0) return [];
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
function aimedShapes(name: string, { target, hasZones }: FaultDraw, random: Random): readonly string[] {
  if (name.includes(':')) return [name];
  const families = nemesesOf(target);
  const duels = target.hasAttempts
    ? shapesOf(name, families).filter((shape) => families[name]?.of(shape)?.needsAttempts)
    : [];
  const shapes = [...drawableShapes(name, families, hasZones), ...duels.map((shape) => `${name}:${shape}`)];
  if (shapes.length === 0 || random.chance(0.3)) return [name];
  const ofLeaders = shapes.filter(aimsAtLeader);
  if (ofLeaders.length > 0 && random.chance(0.5)) return [random.pick(ofLeaders)];
  return random.sample(shapes, shapes.length > 1 && random.chance(0.3) ? 2 : 1);
}
