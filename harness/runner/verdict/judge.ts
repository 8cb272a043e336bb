/**
 * Judges histories. `judgeRun` judges a run of the harness: it adds general checkers and the cluster's own findings to
 * the checkers of the workload. `judgeHistory` judges a history from a file for linearizability.
 */

import { availabilityWith } from '../../../checkers/availability.ts';
import {
  type AnyChecker,
  checkSafely,
  type Item,
  mayBeNamed,
  type Validity,
  type Verdict,
} from '../../../checkers/checker.ts';
import { exceptions } from '../../../checkers/exceptions.ts';
import type { LevelName } from '../../../checkers/isolation/levels.ts';
import {
  checkHistory,
  type LinearizabilityResult,
  type LinearizableOptions,
} from '../../../checkers/linearizable/index.ts';
import { liveness } from '../../../checkers/liveness.ts';
import { modelFor } from '../../../checkers/models/index.ts';
import { asStopped, healedAt, isRecoveryOver, loadOverNs, nemesisBites, underLoad } from '../../../checkers/nemesis.ts';
import { type Outcomes, withOutcomes } from '../../../checkers/observed.ts';
import { countsToJudge, statsWith } from '../../../checkers/stats.ts';
import { unknown } from '../../../checkers/unknown.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { isBroken } from '../../../checkers/verdict.ts';
import { at } from '../../../checkers/violation.ts';
import { historyBefore } from '../../../histories/episodes.ts';
import { outcomesIn } from '../../../histories/faults.ts';
import type { Finding } from '../../../histories/finding.ts';
import { assertUnderstood } from '../../../histories/misfit.ts';
import type { Op } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import { withSharedValues } from '../../../histories/values.ts';
import { withSteps } from '../../../nemesis/scenarios/scenario.ts';
import { TRIALS } from '../../../nemesis/scenarios/trials.ts';
import type { Json } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { secondsToNs } from '../../core/time.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import { zoneOf, zonesOf } from '../../environments/zones.ts';
import { SERIAL, serialChecker } from '../../episodes/serial/verdict.ts';
import { episodesChecker } from '../../episodes/verdict.ts';
import { hasEpisodes, nodeNames } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import { failuresByTime, findingOf, needsFinalReads, provenAtNs } from '../bug/failure.ts';
import { clientsFindLeader, contactOf, homeOf } from '../clients/contacts.ts';
import { CLIENT_PROGRAM, OWN_PARTS, verdictOnPart } from '../ending/failed-part.ts';
import { punctual } from '../ending/overtime.ts';
import { demandedNemeses } from '../faults/impossible.ts';
import { finalKeysOf, keyRecoverySeconds } from '../phases/final-check.ts';
import { LossBound, lossOffer } from '../promises/loss-bound.ts';
import { type NemesisCounts, type OpCounts, START, type Verdicts } from '../result.ts';
import type { CheckingOptions } from '../run-options.ts';
import { NODE_STATUS } from '../watchers/working-nodes.ts';
import { checkedBy, checklistOf, NOT_TRIED, ofHarness } from './checklist.ts';
import { beforeLostNode, clusterVerdicts, hasLostNode } from './cluster-verdicts.ts';
import { firstWith } from './decide.ts';
import { withDiskLosses } from './disk-loss.ts';
import { hasNeverServed, withExcuses } from './excuses.ts';
import { withExtents } from './extent.ts';
import { withHints } from './hints.ts';
import { judgeLimits } from './limits.ts';
import { withMissedLeader } from './missed-leader.ts';
import { unansweredVerdicts } from './outside-calls.ts';
import { withHintAtReconnects } from './reconnects.ts';

/** What `judgeRun` returns: the verdicts, and the counts of operations and faults. */
export interface JudgedRun {
  readonly valid: Validity;
  readonly checkers: { readonly [name: string]: Verdict };
  /** All that the run had to check. */
  readonly checklist?: readonly Item[];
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
  options: CheckingOptions = {},
): Promise<JudgedRun> {
  if (report?.beforeGap?.failedPart === undefined || hasNeverServed(history, report))
    return judgeTrusted(test, history, report, signal, options);
  const judged = await judgeTrusted(test, history, { ...report, refusedAtStart: undefined }, signal, options);
  const gap = report.beforeGap.failedPart;
  // A run in which a part only had nothing to judge has not failed. Most campaigns have such runs.
  const doubt = firstWith('doubt', { role: 'drawn', items: checklistOf(judged) });
  if (judged.valid !== false && doubt === undefined) return judged;
  const { checkers } = judged;
  const later = failuresByTime(checkers).find((one) => provenAtNs(findingOf(checkers, one)) >= gap.timeNs);
  const failedPart = { ...gap, afterwards: (later ?? doubt)?.because?.split('\n', 1)[0] };
  return judgeTrusted(test, history, { ...report.beforeGap, failedPart }, signal, options);
}

async function judgeTrusted(
  test: Test,
  history: readonly Op[],
  report: ClusterReport | undefined,
  signal: AbortSignal,
  options: CheckingOptions,
): Promise<JudgedRun> {
  const { only, thenAll, ...bounds } = options;
  const { plan, nemeses } = test;
  const breakdown = report && firstBreakdown(test, report);
  if (breakdown?.timeNs === -Infinity) return undecidedRun(history, breakdown.verdicts);
  const ofCluster: Verdicts = report === undefined ? {} : clusterVerdicts(report, plan.reproduction?.failure);
  const trusted = breakdown ? asStopped(historyBefore(history, breakdown.timeNs)) : history;
  const judged = historyToJudge(test, beforeLostNode(plan, ofCluster.nodes, trusted));
  const ofCheckers: NamedVerdict[] = [];
  const [planned, lossBound] = [checkersOf(test, bounds), new LossBound(test, judged, bounds)];
  const watched = [...ofHarness(ofCluster), ...(report?.watched ?? [])]
    .map((one) => lossBound.excused(one))
    .sort(optionalLast);
  const isAsked = ({ checker }: Planned): boolean => only === undefined || mayBeNamed(checker.name, only);
  const check = async (some: readonly Planned[]): Promise<void> => {
    for (const { checker, ...item } of some) {
      const verdict = await checkSafely(item.kind === 'checker' ? lossBound.lenient(checker) : checker, judged, signal);
      ofCheckers.push(lossBound.excused({ ...item, name: String(checker.name), verdict }));
    }
  };
  await check(planned.filter(isAsked));
  if (thenAll && [...watched.filter(({ name, key = name }) => key === only), ...ofCheckers].some(isBroken))
    await check(planned.filter((one) => !isAsked(one)));
  const wanted = report?.failedPart ? exceptions.name : plan.reproduction?.failure.checker;
  const verdicts = wanted === undefined ? ofCheckers : withOptionalUnknowns(ofCheckers, wanted);
  const ops = Object.fromEntries(countsToJudge(history));
  const operations = history.filter(({ process, type }) => process !== 'nemesis' && type === 'invoke').length;
  const isViolated = [...watched, ...verdicts].some(isBroken);
  const ofWorkload = ofCheckers.filter(({ kind }) => kind === 'checker');
  const mayOffer = ofWorkload.some(isBroken) && (only === undefined || thenAll);
  const own = planned.flatMap(({ kind, checker }) => (kind === 'checker' ? checker : []));
  const offer = mayOffer ? await lossOffer(test, judged, own, signal) : undefined;
  const found = [
    ...ofHarness(breakdown?.verdicts ?? {}),
    ...watched.filter(
      (one) =>
        !(isViolated && [TRIALS, NODE_STATUS].includes(one.name)) &&
        (wanted !== undefined || !repeatsLiveness(one, verdicts)),
    ),
    ...withHints(verdicts, { test, history, report, offer }),
    ...(only === undefined ? lossBound.items(ofWorkload) : []),
    ...ofHarness(unansweredVerdicts(history)),
  ];
  if (report !== undefined && plan.limits !== undefined && breakdown === undefined) {
    const measured = verdicts.find(({ kind, name }) => kind === 'check' && name === 'availability');
    const availability = measured?.verdict ?? (await availabilityOf(test).check(history, signal));
    const [{ counts, durations }, { checkers }] = [report, checkedBy(verdicts)];
    const limits = judgeLimits(plan.limits, { plan, counts, durations, ops, operations, checkers, availability });
    found.push(...ofHarness({ limits }));
  }
  if (report !== undefined && only === undefined && breakdown === undefined)
    found.push(...ofHarness({ ...missingChecker(test, found), ...missingPromise(test, found, report) }));
  const hinted = withHintAtReconnects(found, { test, history, halfOpen: report?.halfOpen });
  const all = report?.isLeaderless ? withMissedLeader(test, hinted) : hinted;
  // Checkers that need the end of the run cannot decide if a violation has stopped it.
  const stopsEarly = plan.failFast || hasEpisodes(plan) || (report !== undefined && hasLostNode(plan, report));
  const isStopped = stopsEarly && !report?.failedPart && all.some(isBroken) && hasEndedEarly(test, history);
  const needed = isStopped ? withOptionalUnknowns(all, exceptions.name) : all;
  const { valid, checkers, checklist } = checkedBy(report ? withExcuses(needed, history, report) : needed);
  const outcomes = outcomesIn(history);
  return {
    valid,
    checkers: withSurroundings(checkers, test, history),
    checklist,
    ops,
    nemesis: Object.fromEntries(
      withSteps(nemeses).map(({ name, bites }) => [name, nemesisCounts(outcomes, name, bites)]),
    ),
    operations,
  };
}

function withSurroundings(checkers: Verdicts, { plan }: Test, history: readonly Op[]): Verdicts {
  const nodes = nodeNames(plan);
  const run = {
    history,
    nodes,
    isReproduction: plan.reproduction !== undefined,
  };
  return withDiskLosses(withExtents(checkers, history, nodes), run);
}

const optionalLast = (a: NamedVerdict, b: NamedVerdict): number =>
  Number(a.isOptional ?? false) - Number(b.isOptional ?? false);

type Planned = Pick<NamedVerdict, 'kind' | 'attempts'> & { readonly checker: AnyChecker };

function checkersOf(test: Test, bounds: Omit<CheckingOptions, 'only'>): readonly Planned[] {
  const { plan, workload } = test;
  const isSerial = workload.serial?.decides || plan.reproduction?.failure.checker === SERIAL;
  const serial: Planned = { kind: 'check', checker: serialChecker, ...(!hasEpisodes(plan) && { attempts: 0 }) };
  return [
    ...workload
      .checkers({ ...plan, ...levelOf(test), bounds })
      .map((checker): Planned => ({ kind: 'checker', checker: punctual(checker, plan) })),
    ...(isSerial ? [serial] : []),
    ...addedCheckers(test).map(
      ({ checker, isAdjusted }): Planned => ({
        kind: 'check',
        checker: isAdjusted ? punctual(checker, plan) : checker,
      }),
    ),
  ];
}

/** The checkers that the runner adds to each workload. `isAdjusted`: the workload has changed or replaced this one. */
export function addedCheckers(test: Test): readonly { readonly checker: AnyChecker; readonly isAdjusted: boolean }[] {
  const { plan, workload } = test;
  const options = { ...plan, contactOf: (process: number) => contactOf(test, process) };
  return (plan.reproduction === undefined ? generalCheckers(test) : reproductionCheckers(test)).map((general) => {
    const checker = workload.adjust?.(general, options) ?? general;
    return { checker, isAdjusted: checker !== general };
  });
}

/** A cluster that does not recover after the probe either has one bug, which must be one finding with and without a probe. */
const repeatsLiveness = ({ verdict }: NamedVerdict, others: readonly NamedVerdict[]): boolean =>
  verdict.valid === false &&
  verdict.finding?.facts.isOfProbe === true &&
  others.some(
    (other) =>
      other.kind === 'check' &&
      other.name === 'liveness' &&
      other.verdict.valid === false &&
      other.verdict.finding?.standstill !== 'request-hangs',
  );

/** The harness always watches these, and lists them only if it has seen something. */
const UNLISTED = ['logs', 'assertions', START];

/** Without the checker that has failed, a reproduction would pass whatever the system does. */
function missingChecker({ plan }: Test, found: readonly NamedVerdict[]): Verdicts {
  const wanted = plan.reproduction?.failure.checker;
  const names = [...UNLISTED, ...found.map(({ name, key = name }) => key)];
  if (wanted === undefined || names.some((name) => mayBeNamed(name, wanted))) return {};
  const because = `This run lacks the checker ${wanted}, which found the failure: restore it, or correct failure.checker in the reproduction.`;
  return { replay: { valid: 'unknown', because } };
}

/** The general checkers accept any answer, so a workload without checkers needs something else that judges the data. */
function missingPromise(test: Test, found: readonly NamedVerdict[], { counts }: ClusterReport): Verdicts {
  const { plan, target, workload } = test;
  if (plan.reproduction !== undefined || counts.statementsChecked !== undefined) return {};
  if (found.some(({ kind, name }) => kind === 'checker' || name === 'assertions')) return {};
  if (addedCheckers(test).some(({ isAdjusted }) => isAdjusted)) return {};
  const program = target.run({
    bug: plan.bug ?? undefined,
    settings: plan.settings,
    zones: zonesOf(plan, nodeNames(plan)),
  });
  if (kindOfRun(plan).hasVirtualTime && program.kind === 'program' && program.monitor !== undefined) return {};
  const because = `No promise was checked, because the workload ${workload.name} has no checkers, and no invariant or assertion was evaluated: add a checker.`;
  return { promise: unknown(because) };
}

const verdictOnStorm = (timeNs: number): Verdict => ({
  valid: 'unknown',
  because: `A storm of messages or timers ended the run at ${at(timeNs)}, and only the history before that was judged: look for messages that multiply, or a timer without a delay.`,
});

/** If the reproduction of a loss has no healing, its last reads stay the final ones. */
function historyToJudge({ plan: { reproduction, protocol } }: Test, history: readonly Op[]): readonly Op[] {
  if (reproduction === undefined) return asStopped(history);
  const isWithoutEnd = protocol === undefined && reproduction.healAtMs === undefined;
  return isWithoutEnd && needsFinalReads(reproduction.failure) ? underLoad(history) : history;
}

function hasEndedEarly({ plan }: Test, history: readonly Op[]): boolean {
  const healedNs = history[healedAt(history) ?? -1]?.time ?? 0;
  return !isRecoveryOver(history) || healedNs < (loadOverNs(history) ?? secondsToNs(plan.timeLimitSeconds));
}

export function levelOf({ plan, target }: Test): { readonly level?: LevelName } {
  const level = plan.level ?? target.isolation?.(plan.settings);
  return level === undefined ? {} : { level };
}

/** From when on the run says nothing about the system, and why. */
function firstBreakdown({ plan }: Test, report: ClusterReport): { timeNs: number; verdicts: Verdicts } | undefined {
  const { failedPart, stormNs } = report;
  const undecided = undecidedVerdicts(report);
  if (undecided !== undefined) return { timeNs: -Infinity, verdicts: undecided };
  if (failedPart !== undefined && failedPart.timeNs <= (stormNs ?? Infinity)) {
    const ofHarness = kindOfRun(plan).hasVirtualTime ? 'simulation' : OWN_PARTS;
    const name = failedPart.isClient ? CLIENT_PROGRAM : ofHarness;
    return { timeNs: failedPart.timeNs, verdicts: { [name]: verdictOnPart(failedPart) } };
  }
  return stormNs === undefined ? undefined : { timeNs: stormNs, verdicts: { simulation: verdictOnStorm(stormNs) } };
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
    ...checkedBy(ofHarness(checkers)),
    ops: Object.fromEntries(countsToJudge(history)),
    nemesis: {},
    operations: history.filter(({ process, type }) => process !== 'nemesis' && type === 'invoke').length,
  };
}

function generalCheckers(test: Test): readonly AnyChecker[] {
  const { plan, nemeses, workload } = test;
  const ofFaults = nemeses.length > 0 ? [nemesisBites(demandedNemeses(test))] : [];
  if (plan.episodes !== undefined) return [episodesChecker, exceptions, livenessOf(test), ...ofFaults];
  return [
    statsWith({ ...plan, kindOf: workload.kindOf, reads: workload.independent?.reads }),
    availabilityOf(test),
    exceptions,
    livenessOf(test),
    ...ofFaults,
  ];
}

function livenessOf(test: Test): AnyChecker {
  const { plan, target, workload } = test;
  const reads = workload.independent?.reads;
  const mustEachServe = !clientsFindLeader(test) && !target.followsLeader && target.promises?.nodesReturn !== false;
  return liveness({
    ...plan,
    kindOf: workload.kindOf,
    keysOf: finalKeysOf(workload)?.keysOf,
    keyRecoverySeconds: keyRecoverySeconds(test),
    askedNodes: mustEachServe && reads ? { reads, contactOf: (process) => contactOf(test, process) } : undefined,
    endsTooSoon: hasShortRecovery(plan),
  });
}

/**
 * A reproduction ends when the clients of its run had been served, which can be at once. After an edit, a correct cluster may
 * first need an election. search/repair/late-recovery.ts tells it from one that hangs.
 */
export function hasShortRecovery({ reproduction, recoverySeconds }: Test['plan']): boolean {
  if (reproduction?.healAtMs === undefined || reproduction.failure.checker === 'liveness') return false;
  return reproduction.untilMs - reproduction.healAtMs < recoverySeconds * 1_000;
}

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

/** For a run that is too short for most checkers, such as a reproduction. Only the wanted checker has to decide. */
function withOptionalUnknowns(verdicts: readonly NamedVerdict[], wanted: string): readonly NamedVerdict[] {
  return verdicts.map((one) => {
    const { name, verdict } = one;
    const isExcused = verdict.valid === 'unknown' && !verdict.isMalformed && !mayBeNamed(name, wanted);
    return isExcused ? { ...one, ...NOT_TRIED } : one;
  });
}

function nemesisCounts(outcomes: ReturnType<typeof outcomesIn>, name: string, noun: string): NemesisCounts {
  let [decisions, bites] = [0, 0];
  const effects: { [unit: string]: number } = {};
  for (const { nemesis, phase, outcome } of outcomes) {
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
  return judgedBy(model, await checkHistory(history, modelFor(model), bounds));
}

export function judgedBy(model: string, result: LinearizabilityResult): JudgedHistory {
  const { valid, algorithm, operations, elapsedMs } = result;
  if (valid === true) return { valid, model, algorithm, operations, elapsedMs };
  const { because } = result;
  const witness = valid === false ? { finding: result.finding, witness: result.witness as unknown as Json } : {};
  return { valid, model, algorithm, operations, elapsedMs, because, ...witness };
}
