/**
 * Judges histories. `judgeRun` judges a run of the harness: it adds general checkers and the cluster's own findings to
 * the checkers of the workload. `judgeHistory` judges a history from a file for linearizability.
 */

import { availabilityWith } from '../../checkers/availability.ts';
import { type AnyChecker, checkAll, mergeValidity, type Validity, type Verdict } from '../../checkers/checker.ts';
import { exceptions } from '../../checkers/exceptions.ts';
import type { LevelName } from '../../checkers/isolation/levels.ts';
import { checkHistory, type LinearizableOptions } from '../../checkers/linearizable/index.ts';
import { liveness } from '../../checkers/liveness.ts';
import { modelFor } from '../../checkers/models/index.ts';
import { asStopped, healedAt, isRecoveryOver, loadOverNs, nemesisBites, underLoad } from '../../checkers/nemesis.ts';
import { type Outcomes, withOutcomes } from '../../checkers/observed.ts';
import { countsToJudge, statsWith } from '../../checkers/stats.ts';
import { withAdvice } from '../../checkers/violation.ts';
import { outcomesIn } from '../../histories/faults.ts';
import type { Finding } from '../../histories/finding.ts';
import { assertUnderstood } from '../../histories/misfit.ts';
import type { Op } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import { withSharedValues } from '../../histories/values.ts';
import { withSteps } from '../../nemesis/scenario.ts';
import type { Json } from '../core/json.ts';
import { secondsToNs } from '../core/time.ts';
import { printable } from '../core/wording.ts';
import type { ClusterReport } from '../environments/environment.ts';
import { zoneOf, zonesOf } from '../environments/zones.ts';
import { SERIAL, serialChecker } from '../episodes/serial/verdict.ts';
import { episodesChecker } from '../episodes/verdict.ts';
import { hasEpisodes, nodeNames } from '../plan/plan.ts';
import type { Test } from '../plan/test.ts';
import { beforeLostNode, clusterVerdicts, hasLostNode } from './cluster-verdicts.ts';
import { contactOf, homeOf } from './contacts.ts';
import { withExtents } from './extent.ts';
import { needsFinalReads } from './failure.ts';
import { judgeLimits } from './limits.ts';
import { missedLeader } from './missed-leader.ts';
import { standInAdvice, unansweredVerdicts } from './outside-calls.ts';
import { withHintAtPromises } from './promises/verdict.ts';
import { type NemesisCounts, notValid, type OpCounts, type Verdicts } from './result.ts';
import type { CheckingOptions } from './run-options.ts';

/** What `judgeRun` returns: the verdicts, and the counts of operations and faults. */
export interface JudgedRun {
  readonly valid: Validity;
  readonly checkers: { readonly [name: string]: Verdict };
  readonly ops: { readonly [f: string]: OpCounts };
  readonly nemesis: { readonly [name: string]: NemesisCounts };
  readonly operations: number;
}

/**
 * Judges a run. Without a report of the cluster (if the run is read back from disk), invariants and crashed nodes are
 * not judged.
 */
export async function judgeRun(
  test: Test,
  history: readonly Op[],
  report: ClusterReport | undefined,
  signal: AbortSignal,
  { only, ...bounds }: CheckingOptions = {},
): Promise<JudgedRun> {
  const { plan, workload, nemeses } = test;
  const undecided = report && undecidedVerdicts(report);
  if (undecided !== undefined) return undecidedRun(history, undecided);
  const workloadCheckers = workload.checkers({ ...plan, ...levelOf(test), bounds });
  const general = plan.reproduction === undefined ? generalCheckers(test) : reproductionCheckers(test);
  const adjusted = general.map((checker) => workload.adjust?.(checker, plan) ?? checker);
  const isSerial = workload.serial?.decides || plan.reproduction?.failure.checker === SERIAL;
  const all = [...workloadCheckers, ...(isSerial ? [serialChecker] : []), ...adjusted].filter(
    ({ name }) => only === undefined || name === only,
  );
  const ofCluster = report === undefined ? {} : clusterVerdicts(report, plan.reproduction?.failure);
  const stormNs = report?.stormNs;
  const beforeStorm = stormNs === undefined ? history : asStopped(history.filter(({ time }) => time < stormNs));
  const judged = historyToJudge(test, beforeLostNode(plan, ofCluster.nodes, beforeStorm));
  const { verdicts: allVerdicts } = await checkAll(all, judged, signal);
  const verdicts =
    plan.reproduction === undefined ? allVerdicts : withoutUndecided(allVerdicts, plan.reproduction.failure.checker);
  const ops = Object.fromEntries(countsToJudge(history));
  const operations = history.filter(({ process, type }) => process !== 'nemesis' && type === 'invoke').length;
  const found = {
    ...(stormNs !== undefined && { simulation: STORM }),
    ...ofCluster,
    ...withRecoveryDoubts(
      withHintAtNodes(test, withHintAtPromises(test, verdicts, history), workloadCheckers),
      report?.recoveryDoubts,
    ),
    ...unansweredVerdicts(history),
    ...withLikelyReasons(verdicts, report),
    ...(report === undefined || plan.limits === undefined || stormNs !== undefined
      ? {}
      : {
          limits: judgeLimits(plan.limits, {
            plan,
            counts: report.counts,
            durations: report.durations,
            ops,
            operations,
            checkers: verdicts,
            availability: verdicts.availability ?? (await availabilityOf(test).check(history, signal)),
          }),
        }),
  };
  const checkers = { ...found, ...(report?.isLeaderless && missedLeader(test, found)) };
  const valid = mergeValidity(Object.values(checkers).map((verdict) => verdict.valid));
  // Checkers that need the end of the run cannot decide if a violation has stopped it.
  const stopsEarly = plan.failFast || hasEpisodes(plan) || (report !== undefined && hasLostNode(plan, report));
  const isStopped = stopsEarly && valid === false && hasEndedEarly(test, history);
  return {
    valid,
    checkers: withExtents(isStopped ? withoutUndecided(checkers, exceptions.name) : checkers, history, nodeNames(plan)),
    ops,
    nemesis: Object.fromEntries(
      withSteps(nemeses).map(({ name, bites }) => [name, nemesisCounts(history, name, bites)]),
    ),
    operations,
  };
}

const STORM: Verdict = {
  valid: 'unknown',
  because:
    'More than 200,000 messages were sent within 20 ms, so the network lost all for a second, and only the history before that was judged: look for messages that multiply.',
};

/** Releases up to 0.2.0 stored losses without the healing. In such a reproduction, the last reads stay the final ones. */
function historyToJudge({ plan: { reproduction, protocol } }: Test, history: readonly Op[]): readonly Op[] {
  if (reproduction === undefined) return asStopped(history);
  const isWithoutEnd = protocol === undefined && reproduction.healAtMs === undefined;
  return isWithoutEnd && needsFinalReads(reproduction.failure) ? underLoad(history) : history;
}

function hasEndedEarly({ plan }: Test, history: readonly Op[]): boolean {
  const healedNs = history[healedAt(history) ?? -1]?.time ?? 0;
  return !isRecoveryOver(history) || healedNs < (loadOverNs(history) ?? secondsToNs(plan.timeLimitSeconds));
}

/** Several copies of a single server break every promise. The verdict stays, because they may share a database. */
function withHintAtNodes({ plan, target }: Test, verdicts: Verdicts, ofWorkload: readonly AnyChecker[]): Verdicts {
  if (!target.areNodesApart || plan.nodes === 1 || plan.env === 'existing') return verdicts;
  const [name, verdict] = notValid(verdicts)[0] ?? [];
  if (verdict?.valid !== false || !ofWorkload.some((checker) => checker.name === name)) return verdicts;
  const hint = `Nothing in the target connects its ${plan.nodes} nodes: if it is a single server, run it with --nodes 1.`;
  return { ...verdicts, [String(name)]: withAdvice(verdict, hint) };
}

function withRecoveryDoubts(verdicts: Verdicts, doubts: readonly string[] = []): Verdicts {
  const { liveness: recovery } = verdicts;
  if (recovery?.valid !== false) return verdicts;
  return { ...verdicts, liveness: { ...recovery, because: [recovery.because, ...doubts].join(' ') } };
}

const SHOWN_ERRORS = 2;

/** An answer such as 500 does not say why a request never succeeds. A log often does, or a host outside of the run. */
function withLikelyReasons({ requests }: Verdicts, report: ClusterReport | undefined): Verdicts {
  if (requests?.valid !== 'unknown') return {};
  const { unknownHosts: hosts = [], loggedErrors = [] } = report ?? {};
  const errors = loggedErrors
    .slice(0, SHOWN_ERRORS)
    .map(({ node, text, count }) => printable(`${node} logged "${text}"${count > 1 ? ` (${count} such lines)` : ''}.`));
  const advice = `A service looked up ${hosts.join(', ')} in vain. If the request needs such a host, ${standInAdvice(hosts[0] ?? '')}.`;
  const because = [requests.because, ...errors, ...(hosts.length > 0 ? [advice] : [])].join(' ');
  return { requests: { ...requests, because } };
}

export function levelOf({ plan, target }: Test): { readonly level?: LevelName } {
  const level = plan.level ?? target.isolation?.(plan.settings);
  return level === undefined ? {} : { level };
}

/** Set if the simulation was not faithful, or a machine was lost. Nothing is judged, because that could cause a violation. */
function undecidedVerdicts({ undecided = [], lostMachines = [] }: ClusterReport): JudgedRun['checkers'] | undefined {
  const [loss] = lostMachines;
  if (loss !== undefined) {
    const because = `${loss.charAt(0).toUpperCase()}${loss.slice(1)}. The run says nothing about the system: check the host, and run it again.`;
    return { machines: { valid: 'unknown', because, evidence: { reasons: lostMachines } } };
  }
  if (undecided.length === 0) return undefined;
  const because = `${undecided[0]}. The run says nothing about the real system: run it with --env local, or change the program.`;
  return { simulation: { valid: 'unknown', because, evidence: { reasons: undecided } } };
}

function undecidedRun(history: readonly Op[], checkers: JudgedRun['checkers']): JudgedRun {
  return {
    valid: 'unknown',
    checkers,
    ops: Object.fromEntries(countsToJudge(history)),
    nemesis: {},
    operations: history.filter(({ process, type }) => process !== 'nemesis' && type === 'invoke').length,
  };
}

function generalCheckers(test: Test): readonly AnyChecker[] {
  const { plan, nemeses, workload } = test;
  const ofFaults = nemeses.length > 0 ? [nemesisBites(nemeses)] : [];
  if (plan.episodes !== undefined) return [episodesChecker, exceptions, livenessOf(test), ...ofFaults];
  return [
    statsWith({ ...plan, kindOf: workload.kindOf, reads: workload.independent?.reads }),
    availabilityOf(test),
    exceptions,
    livenessOf(test),
    ...ofFaults,
  ];
}

const livenessOf = ({ plan, workload }: Test): AnyChecker => liveness({ ...plan, kindOf: workload.kindOf });

function availabilityOf(test: Test): AnyChecker {
  const nodes = nodeNames(test.plan);
  const zones = zonesOf(test.plan, nodes);
  return availabilityWith({
    seconds: test.plan.timeLimitSeconds,
    rate: test.plan.rate,
    contacts: { nodes, contactOf: (process) => contactOf(test, process) },
    zoneOf: zones && ((process) => zoneOf(zones, homeOf(test, process))?.name ?? 'none'),
  });
}

/**
 * Checkers for a reproduction. It has few operations, so it is not judged by how much it did; liveness is judged only
 * if it heals the cluster.
 */
function reproductionCheckers(test: Test): readonly AnyChecker[] {
  if (test.plan.episodes !== undefined) return [episodesChecker, exceptions];
  return [exceptions, ...(test.plan.reproduction?.healAtMs === undefined ? [] : [livenessOf(test)])];
}

/**
 * Drops `unknown` verdicts of a run that is too short for most checkers, such as a reproduction. Keeps the verdict of
 * the wanted checker.
 */
function withoutUndecided(verdicts: { readonly [name: string]: Verdict }, wanted: string): { [name: string]: Verdict } {
  return Object.fromEntries(
    Object.entries(verdicts).filter(([name, { valid }]) => valid !== 'unknown' || name === wanted),
  );
}

function nemesisCounts(history: readonly Op[], name: string, noun: string): NemesisCounts {
  let [decisions, bites] = [0, 0];
  const effects: { [unit: string]: number } = {};
  for (const { nemesis, phase, outcome } of outcomesIn(history)) {
    if (nemesis !== name) continue;
    // Healing also has effects, but no nemesis decided on it.
    if (phase !== 'heal') decisions++;
    bites += outcome.bites;
    for (const [unit, amount] of Object.entries(outcome.effects)) effects[unit] = (effects[unit] ?? 0) + amount;
  }
  return { decisions, bites, noun, ...(Object.keys(effects).length > 0 && { effects }) };
}

/** The options of `judgeHistory`. */
export interface JudgeOptions extends LinearizableOptions {
  readonly model: string;
  readonly signal?: AbortSignal;
}

/** What `judgeHistory` returns. */
export interface JudgedHistory {
  readonly valid: Validity;
  readonly model: string;
  readonly algorithm: string;
  readonly operations: number;
  /** How many of them succeeded, failed and stayed unknown. */
  readonly outcomes?: Outcomes;
  readonly elapsedMs: number;
  readonly because?: string;
  readonly finding?: Finding;
  readonly witness?: Json;
}

/** Judges a history for linearizability. The model is given by name. Throws if it would misread a value. */
export async function judgeHistory(history: readonly Op[], options: JudgeOptions): Promise<JudgedHistory> {
  assertUnderstood(operationsOf(history), options.model);
  return withOutcomes(await judgeFittingHistory(withSharedValues(history), options), history);
}

/** For a history that is known to fit the model, and whose equal values are shared. It also passes one that observed nothing. */
export async function judgeFittingHistory(history: readonly Op[], options: JudgeOptions): Promise<JudgedHistory> {
  const { model, ...bounds } = options;
  const result = await checkHistory(history, modelFor(model), bounds);
  const { valid, algorithm, operations, elapsedMs } = result;
  if (valid === true) return { valid, model, algorithm, operations, elapsedMs };
  const { because } = result;
  const witness = valid === false ? { finding: result.finding, witness: result.witness as unknown as Json } : {};
  return { valid, model, algorithm, operations, elapsedMs, because, ...witness };
}
