/**
 * How hard a run tested its system: which faults took effect, how long the system served, and what was not tried. It
 * derives these figures from the history and adds them up for a series. It changes no verdict.
 */

import type { Verdict } from '../../../checkers/checker.ts';
import { countsUnderLoad } from '../../../checkers/stats.ts';
import { failedIn, type TriedEpisodes, triedIn } from '../../../histories/episodes.ts';
import { beginsFault, fieldsIn, outcomesIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { listOf, object, whole } from '../../../histories/shape.ts';
import { rolesIn } from '../../../nemesis/aiming/roles.ts';
import { gentleFaults } from '../../../nemesis/aiming/services.ts';
import { familyOf } from '../../../nemesis/decisions/decision.ts';
import { aimsAtLeader, traitsOf } from '../../../nemesis/index.ts';
import { PROBE_FAULT, probePause } from '../../../nemesis/scenarios/probe.ts';
import { withSteps } from '../../../nemesis/scenarios/scenario.ts';
import { STALL } from '../../../nemesis/stalls/stall.ts';
import type { Places } from '../../../nemesis/stalls/threads.ts';
import { type Json, type JsonObject, numbersIn } from '../../core/json.ts';
import { merged } from '../../core/lists.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { nemesesOf } from '../../definitions/names.ts';
import { LOSS_BOUND } from '../../definitions/promises/lost-seconds.ts';
import { nodeNames, type TestPlan } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import { type AllowedLosses, type TrialCounts, trialCounts, trialsAndWarningsIn } from '../trials/trial-counts.ts';
import type { Takeover } from '../watchers/leader-changes.ts';
import { callCounts, standInAdvice, unansweredCalls } from './outside-calls.ts';

type Verdicts = { readonly [checker: string]: Verdict };

/** How hard a run has tested the system: its faults, the load that was served, and what was left out. */
export interface Tested {
  /** By the full name of the nemesis. */
  readonly faults: { readonly [nemesis: string]: InjectedFaults };
  /** How often another node became the leader, from the first fault on. Left out for a single node, and if no node reported that it leads. */
  readonly leaderChanges?: number;
  /** Left out if it was not measured, as in a reproduction. */
  readonly served?: Served;
  /** Kinds of faults that the run did not have, as `--nemesis` names them. */
  readonly notTried: readonly string[];
  /** What the environment could not test, in short clauses. */
  readonly notReached: readonly string[];
  /** For a single run: those of these clauses that are about a promise, by its name. */
  readonly untriedPromises?: { readonly [promise: string]: string };
  /** The rules that held on something that never existed, such as a row, a field or a Redis key, in short clauses. */
  readonly unseen?: readonly string[];
  /** For named requests: how often each got each form of answer, such as `201 {id}` or `409 {code: SOLD_OUT} (fail)`. */
  readonly answers?: { readonly [request: string]: { readonly [form: string]: number } };
  /** The calls to stand-ins, by their name and what became of them, such as `took effect`. */
  readonly calls?: { readonly [name: string]: { readonly [outcome: string]: number } };
  /** For a run with episodes: the orders and kills that it has tried. */
  readonly episodes?: TriedEpisodes;
  /** What the nemesis `trials` has done. */
  readonly trials?: TrialCounts;
  /** The number of crashes at each point of the write path that `crash` has seen. */
  readonly crashPoints?: { readonly [point: string]: number };
  /** The places that the threads have passed under the nemesis `stall`, and those at which one was stalled. */
  readonly places?: Places;
  /** What the promise `powerFailureLosesSeconds` has allowed in the runs that tested it. */
  readonly losses?: AllowedLosses;
  /** How often each `sometimes` or `reachable` assertion of the nodes has held. */
  readonly sometimes?: { readonly [assertion: string]: number };
  /** What the nodes did that would break a promise which the target has not made: sentences, by their kind. */
  readonly warnings?: { readonly [kind: string]: string };
  /** Set if the system served so little that a verdict without a violation says little. */
  readonly warning?: 'mostly-outage' | 'few-successes';
  /** Faults under which clients are still served. Empty if they need every node; left out for nodes n1, n2 and so on. */
  readonly gentleFaults?: readonly string[];
}

export interface InjectedFaults {
  /** Faults that began. Their changes and ends do not count. */
  readonly times: number;
  /** What they did apart from power failures, by the unit in the plural: `{ 'messages dropped': 12 }`. */
  readonly effects: { readonly [unit: string]: number };
  /** A power failure of several nodes at once counts as one. */
  readonly powerFailures: number;
  readonly powerFailuresWithLoss: number;
  readonly writesLost: number;
}

/** The time in which clients began operations, before the faults were healed. */
export interface Served {
  readonly loadMs: number;
  /** Long times without a successful operation: see checkers/availability.ts. */
  readonly outages: number;
  readonly outageMs: number;
  readonly longestGapMs: number;
  readonly invoked: number;
  readonly succeeded: number;
}

/** What only the running cluster knows. */
interface Observed extends Pick<Tested, 'sometimes'> {
  readonly warnings?: NonNullable<Tested['warnings']>;
  readonly failedIn?: string | undefined;
  readonly takeovers?: readonly Takeover[] | undefined;
  readonly notReached?: readonly string[] | undefined;
  readonly untriedPromises?: readonly { readonly promise: string; readonly because: string }[] | undefined;
  readonly unknownHosts?: readonly string[] | undefined;
}

export function testedBy(test: Test, history: readonly Op[], verdicts: Verdicts, observed: Observed): Tested {
  const { takeovers, notReached = [], unknownHosts = [] } = observed;
  const leaderChanges = (test.target.replicas ?? nodeNames(test.plan)).length > 1 ? takeovers?.length : undefined;
  const untried = (observed.untriedPromises ?? []).map(
    ({ promise, because }) => [promise, `the promise ${promise}, because ${because}`] as const,
  );
  const faults = injectedFaults(history, test);
  const [served, episodes] = [servedIn(verdicts, history), triedIn(history)];
  const isBlind =
    takeovers === undefined &&
    Object.keys(faults).some(
      (name) =>
        aimsAtLeader(name) ||
        (!test.target.services?.some((one) => one.name === 'leader') && rolesIn(name).includes('leader')),
    );
  const trials = trialCounts(history, observed.failedIn, takeovers);
  const isAlone = test.plan.defaultNodes === 1 && test.plan.nodes === 1;
  return {
    faults,
    ...(leaderChanges !== undefined && { leaderChanges }),
    ...(served && { served }),
    notTried: notTried(test, faults),
    notReached: [
      ...unknownHosts.map((host) => `calls to ${host}, a host that the run does not have (${standInAdvice(host)})`),
      ...unansweredCalls(history),
      ...notReached,
      ...untried.map(([, clause]) => clause),
      ...blindSpotsOf(test),
      ...(isBlind ? [NO_LEADER] : []),
      ...(isAlone ? [ONE_NODE] : []),
      ...(test.mixedUsers === undefined ? [] : UNMIXED_USERS[test.mixedUsers]),
    ],
    ...(untried.length > 0 && { untriedPromises: Object.fromEntries(untried) }),
    ...unseenOf(Object.values(verdicts).flatMap(({ evidence }) => textsIn(evidence?.unseen))),
    ...answersIn(verdicts.requests?.evidence?.answers),
    ...(test.target.hasStandIns && { calls: callCounts(history) }),
    ...(episodes && {
      episodes: failedIn(history) && !episodes.serial?.decides ? { ...episodes, hasBrokenRule: true } : episodes,
    }),
    ...trialsAndWarningsIn([observed, ...crashPointsIn(history), ...placesIn(history), lossesIn(verdicts)]),
    ...(trials && { trials }),
    ...warningOf(served, trials),
    ...gentleFaultsOf(test.plan),
  };
}

function lossesIn(verdicts: Verdicts): Pick<Tested, 'losses'> {
  const { lostWrites, oldReads } = numbersIn(verdicts[LOSS_BOUND]?.evidence);
  return lostWrites === undefined || oldReads === undefined ? {} : { losses: { lostWrites, oldReads } };
}

const crashPointsIn = (history: readonly Op[]): readonly Pick<Tested, 'crashPoints'>[] =>
  outcomesIn(history).flatMap(({ outcome: { detail } }) =>
    detail.crashPoints === undefined ? [] : { crashPoints: numbersIn(detail.crashPoints) },
  );

const placesIn = (history: readonly Op[]): readonly Pick<Tested, 'places'>[] =>
  outcomesIn(history).flatMap(({ outcome: { detail } }) =>
    arePlaces(detail.places) ? { places: detail.places as Places } : [],
  );

const arePlaces = object({ reached: listOf(whole), tried: listOf(whole) });

function gentleFaultsOf(plan: TestPlan): Pick<Tested, 'gentleFaults'> {
  if (plan.services !== undefined) return { gentleFaults: gentleFaults(plan.services) };
  const [first, second] = nodeNames(plan);
  if (second === undefined) return { gentleFaults: [] };
  return first === 'n1' && second === 'n2' ? {} : { gentleFaults: [`partition:${first}`, 'kill:one'] };
}

const unseenOf = (unseen: readonly string[]): Pick<Tested, 'unseen'> => (unseen.length === 0 ? {} : { unseen });

function answersIn(value: Json | undefined): Pick<Tested, 'answers'> {
  if (typeof value !== 'object' || value === null) return {};
  return { answers: Object.fromEntries(Object.entries(value).map(([name, forms]) => [name, numbersIn(forms)])) };
}

const textsIn = (value: Json | undefined): readonly string[] =>
  Array.isArray(value) ? value.filter((one) => typeof one === 'string') : [];

/** The beginning of the clause about the nodes that nobody has seen working after the faults. */
export const UNSEEN_NODES = 'the recovery of ';

const ONE_NODE = 'several nodes, because the target has nodes: 1 and does not connect them (--nodes sets their number)';

const UNMIXED_USERS = {
  allowed: [],
  invalid: ["users on each other's objects, because a short run in which they met there was invalid"],
  undecided: ["users on each other's objects (shared: true marks such objects)"],
};
const NO_LEADER = 'faults of the leader, because no node reported that it leads';

const blindSpotsOf = ({ target, plan }: Test): readonly string[] =>
  kindOfRun(plan).usesLocalFiles ? (target.blindSpots?.(plan.settings) ?? []) : [];

const LOW_SUCCESS_SHARE = 0.1;
const FEW_TRIALS = 2;

/** Trials that complete spend much of their time in elections. */
function warningOf(served: Served | undefined, trials: TrialCounts | undefined): Pick<Tested, 'warning'> {
  if (served === undefined) return {};
  if (served.outageMs > served.loadMs / 2 && (trials?.begun ?? 0) < FEW_TRIALS) return { warning: 'mostly-outage' };
  return served.succeeded < served.invoked * LOW_SUCCESS_SHARE ? { warning: 'few-successes' } : {};
}

/** Whether a run with a warning would have none if it had also served what these other runs did. */
export function isMadeUpFor({ warning, served, trials }: Tested, others: readonly Served[]): boolean {
  if (warning === undefined || served === undefined || others.length === 0) return false;
  return warningOf(others.reduce(addServed, served), trials).warning === undefined;
}

/** The sum of the line `Faults`, and so the number of faults in all texts. A partition that moves is one fault. */
export const faultCount = (faults: Tested['faults'] | JsonObject = {}): number =>
  Object.values(faults).reduce((sum, one) => sum + (numbersIn(one).times ?? 0), 0);

const NO_FAULTS: InjectedFaults = { times: 0, effects: {}, powerFailures: 0, powerFailuresWithLoss: 0, writesLost: 0 };

/** A reproduction may have other nemeses than its plan. Those of reactions and trials are listed only if they were used. */
function injectedFaults(history: readonly Op[], { nemeses, plan }: Test): Tested['faults'] {
  const units = new Map(
    withSteps([...nemeses, probePause()]).map((one) => [one.name, one.bitesBesidePower ?? one.bites]),
  );
  const planned = nemeses.flatMap((one) => (one.scenario?.without ? [] : [...(one.scenario?.steps ?? []), one]));
  const faults = new Map(planned.map(({ name }) => [name, NO_FAULTS]));
  const active = new Set<string>();
  for (const event of outcomesIn(history)) {
    const { nemesis } = event;
    const { bites, effects, detail } = event.outcome;
    const begins = beginsFault(event);
    if (event.phase === 'heal' && units.has(nemesis) && !faults.has(nemesis)) continue;
    const { writesLost, bytesLost, rounds } = numbersIn(detail);
    // A power failure at the start of a fault counts its nodes as bites. One at the end follows failed syncs.
    const isPowerFailure = (writesLost ?? bytesLost) !== undefined && (bites > 0 || !begins);
    const unit = units.get(nemesis) ?? 'effects';
    // Shrinking can remove the start of a fault. Its first change then begins it.
    const isFirstChange = plan.reproduction !== undefined && event.phase === 'change' && !active.has(nemesis);
    if (event.phase === 'stop' || event.phase === 'heal') active.delete(nemesis);
    else active.add(nemesis);
    const one: InjectedFaults = {
      times: event.phase === 'heal' ? (rounds ?? 0) : Number(begins || isFirstChange),
      effects: (isPowerFailure && begins) || bites === 0 ? effects : { [unit]: bites, ...effects },
      powerFailures: Number(isPowerFailure),
      powerFailuresWithLoss: Number((writesLost ?? 0) > 0 || (bytesLost ?? 0) > 0),
      writesLost: writesLost ?? 0,
    };
    faults.set(nemesis, addFaults(faults.get(nemesis) ?? NO_FAULTS, one));
    const aimedBy = String(fieldsIn(event.decision)?.aimedBy);
    const aiming = begins ? faults.get(aimedBy) : undefined;
    if (aiming) faults.set(aimedBy, addFaults(aiming, { ...NO_FAULTS, effects: { 'faults aimed': 1 } }));
  }
  return Object.fromEntries(faults);
}

function servedIn({ availability }: Verdicts, history: readonly Op[]): Served | undefined {
  const { loadMs, outages = 0, outageMs = 0, longestGapMs = 0 } = numbersIn(availability?.evidence);
  if (loadMs === undefined) return undefined;
  const { invoke, ok } = countsUnderLoad(history);
  return { loadMs, outages, outageMs, longestGapMs, invoked: invoke, succeeded: ok };
}

/** The families of `all` of which no fault hit a node. A disk that was only slow has not lost power, and a probe is no test of pauses. */
function notTried({ target, plan }: Test, faults: Tested['faults']): readonly string[] {
  const tried = new Set(
    Object.entries(faults)
      .filter(([name, one]) => name !== PROBE_FAULT && hasEffect(one))
      .flatMap(
        ([name, one]) => traitsOf(name).tries?.(name.split(/[:+]/).slice(1), one.powerFailures > 0) ?? familyOf(name),
      ),
  );
  const hasLostPower = Object.values(faults).some(({ powerFailures }) => powerFailures > 0);
  return Object.entries(nemesesOf(target)).flatMap(([name, { isCombination, mustBeNamed }]) => {
    const { powerShape } = traitsOf(name);
    if (powerShape !== undefined && tried.has(name) && !hasLostPower) return [`${name}:${powerShape}`];
    const isUsual = !mustBeNamed || (name === STALL && kindOfRun(plan).stallsThreads);
    return isCombination || !isUsual || tried.has(name) ? [] : [name];
  });
}

export const hasEffect = ({ effects, powerFailures }: InjectedFaults): boolean =>
  powerFailures > 0 || Object.values(effects).some((amount) => amount > 0);

/** What two runs tested together. */
export function addTested(a: Tested, b: Tested): Tested {
  const served = a.served && b.served ? addServed(a.served, b.served) : (a.served ?? b.served);
  const isMissedBy = ({ notTried: names }: Tested, name: string): boolean =>
    names.includes(name) || names.includes(familyOf(name));
  return {
    faults: merged([a.faults, b.faults], addFaults),
    ...(served && { served }),
    notTried: [...new Set([...a.notTried, ...b.notTried])].filter((name) => isMissedBy(a, name) && isMissedBy(b, name)),
    // The followers of one run lead in another.
    notReached: [...new Set([...a.notReached, ...b.notReached])].filter(
      (clause) => !clause.startsWith(UNSEEN_NODES) || [a, b].every(({ notReached }) => notReached.includes(clause)),
    ),
    ...trialsAndWarningsIn([a, b]),
    ...unseenOf((a.unseen ?? []).filter((one) => b.unseen?.includes(one))),
    ...((a.answers ?? b.answers) && { answers: merged([a.answers ?? {}, b.answers ?? {}], addCounts) }),
    ...((a.calls ?? b.calls) && { calls: merged([a.calls ?? {}, b.calls ?? {}], addCounts) }),
    ...warningOf(served, a.trials),
    ...(a.gentleFaults && { gentleFaults: a.gentleFaults }),
  };
}

export const byFamily = (faults: Tested['faults']): Tested['faults'] =>
  merged(
    Object.entries(faults).map(([name, one]) => ({ [familyOf(name)]: one })),
    addFaults,
  );

const addFaults = (a: InjectedFaults, b: InjectedFaults): InjectedFaults => ({
  times: a.times + b.times,
  effects: addCounts(a.effects, b.effects),
  powerFailures: a.powerFailures + b.powerFailures,
  powerFailuresWithLoss: a.powerFailuresWithLoss + b.powerFailuresWithLoss,
  writesLost: a.writesLost + b.writesLost,
});

const addServed = (a: Served, b: Served): Served => ({
  loadMs: a.loadMs + b.loadMs,
  outages: a.outages + b.outages,
  outageMs: a.outageMs + b.outageMs,
  longestGapMs: Math.max(a.longestGapMs, b.longestGapMs),
  invoked: a.invoked + b.invoked,
  succeeded: a.succeeded + b.succeeded,
});

type ByName<T> = { readonly [name: string]: T };

const addCounts = (a: ByName<number>, b: ByName<number>) => merged([a, b], (one, other) => one + other);
