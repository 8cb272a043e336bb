/**
 * Creates the story of a stored run: what clients saw, why it is a violation, and what the network and the nodes did at
 * that time. The terminal, the HTML report, the store's web page and the CI summary all show this data. It explains the
 * stored verdicts and does not run any checker again.
 */

import { relative } from 'node:path';
import { levelSentences } from '../../checkers/isolation/index.ts';
import { beginsFault, isHealing, outcomesIn } from '../../histories/faults.ts';
import type { OpenedRun } from '../../histories/index.ts';
import { nodesWithEvents } from '../../histories/runs/node-events.ts';
import { hasReproduction, reproductionOf } from '../../histories/runs/opened-run.ts';
import { nodesIn } from '../../histories/states.ts';
import { UserError, unlessRefused, warnIfRefused } from '../core/errors.ts';
import { didYouMean } from '../core/input.ts';
import { type Json, type JsonObject, objectOf } from '../core/json.ts';
import { otherOptions } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { NS_PER_MS, NS_PER_S, nsToMs } from '../core/time.ts';
import { count, duration, HARNESS, joinNames, number, printable, shellWord } from '../core/wording.ts';
import { foundIn } from '../old-formats/verdicts.ts';
import { callsIn, exactText } from '../runner/replay/calls.ts';
import { START } from '../runner/result.ts';
import { faultCount } from '../runner/verdict/tested.ts';
import { isStalled } from '../runner/watchers/last-statuses.ts';
import { isStandstill } from './activity/loop.ts';
import { focusOf, type Told } from './activity/outline.ts';
import { storedStandstill } from './activity/stored.ts';
import { nodeThatAnswered } from './answers.ts';
import { attemptsOf } from './attempts.ts';
import { clusterEventsIn, toldFaults, type Window } from './faults.ts';
import { filesStep, stacksStep } from './snapshot-step.ts';
import { stallOf } from './stall.ts';
import { type RunRecords, readRecords } from './stored-run.ts';
import { type StoredVerdict, scalarOf, storedReplay, storedVerdict, textOf, toldVerdicts } from './stored-verdicts.ts';
import type { NextStep, Story, WitnessOperation } from './story-data.ts';
import type { Explanation } from './telling.ts';
import { explanationOf } from './violation.ts';

export type * from './story-data.ts';

interface StoryOptions {
  /** The checker whose verdict to explain. Default: the first one that is not valid. */
  readonly checker?: string | undefined;
}

/** Works with incomplete run directories: `missing` lists what could not be read. */
export function storyOf(run: OpenedRun, { checker }: StoryOptions = {}): Story {
  const verdicts = toldVerdicts(run.results);
  const verdict = storedVerdict(run.results);
  const records = readRecords(run);
  const chosen = checker === undefined ? verdicts[0] : verdictBy(verdicts, checker, run);
  const others = verdicts.filter(({ valid, checker: name }) => valid === false && name !== chosen?.checker);
  const explanation =
    chosen?.valid === false
      ? explainViolation(run.plan, chosen, records)
      : withoutViolation({ verdict, chosen, verdicts, records, tested: objectOf(run.results).tested });
  const window = windowOf(explanation.witness) ?? (chosen?.valid === false ? recoveryWindow(records) : undefined);
  const culprit = explanation.witness.find(({ isCulprit }) => isCulprit);
  const focusNs = culprit?.fromNs ?? window?.toNs ?? 0;
  const results = objectOf(run.results);
  // The state at the end says nothing about another violation, such as a stale read.
  const isAboutProgress = chosen?.valid === 'unknown' || chosen?.checker === 'liveness';
  const stall = isAboutProgress && isStalled(results) ? stallOf(records, results.nodes) : undefined;
  const told = {
    ...explanation,
    verdict: chosen?.valid ?? verdict,
    checker: chosen?.checker,
    behind: chosen?.finding?.behind,
  };
  const calls = verdict === false ? callsIn(results) : undefined;
  const diskLoss = chosen?.finding?.diskLoss;
  const closerLooks = (): readonly NextStep[] => {
    const path = shellPath(run.path);
    if (kindOfRun(run.plan).replaysBy === 'seed')
      return [runsJava(run) ? signalStep(run, told, records) : stacksStep(path), filesStep(path, diskLoss)];
    const files = diskLoss ? [filesStep(hasReproduction(run) ? `${path} --original` : path, diskLoss)] : [];
    return [debuggerStep(run, focusNs, culprit), ...files];
  };
  return {
    verdict,
    headline: explanation.headline,
    sentences: [
      ...explanation.sentences,
      ...(chosen?.valid === false ? levelSentences(chosen) : []),
      ...otherViolations(others),
    ],
    checker: chosen?.valid === true && checker === undefined ? undefined : chosen?.checker,
    ...(explanation.kind !== undefined && { kind: explanation.kind }),
    witness: explanation.witness,
    tried: explanation.tried ?? [],
    ...(explanation.dependencies?.length ? { dependencies: explanation.dependencies } : {}),
    around:
      window === undefined
        ? []
        : clusterEventsIn(window, toldFaults(records.history, nodesIn(records.states)), records.states ?? [], focusNs),
    ...(stall && { stall }),
    ...(diskLoss && { diskLoss }),
    ...(isStandstill(told) && { standstill: storedStandstill(run, told, records) }),
    ...(calls && { exact: printable(`Exact: ${exactText(calls)}.`) }),
    window,
    next: nextSteps(run, verdict, { others, closerLooks }),
    missing: records.missing,
  };
}

function verdictBy(verdicts: readonly StoredVerdict[], checker: string, { path }: OpenedRun): StoredVerdict {
  const names = verdicts.map((verdict) => verdict.checker);
  const found = verdicts.find((verdict) => verdict.checker === checker);
  if (found !== undefined) return found;
  throw new UserError(
    names.length === 0
      ? `${path}: this run has no verdicts yet; judge it with harness check`
      : `${path}: no verdict of a checker ${checker}${didYouMean(checker, names)}; this run has: ${names.join(', ')}`,
  );
}

export function explainViolation(
  _plan: JsonObject,
  verdict: StoredVerdict,
  { history, states }: Pick<RunRecords, 'history' | 'states'>,
): Explanation {
  return explanationOf(foundIn(verdict, history), states);
}

export function otherViolations(others: readonly StoredVerdict[]): readonly string[] {
  if (others.length === 0) return [];
  if (others.every(({ finding }) => finding?.race !== undefined))
    return others.map(({ checker, because }) => `Also found, as ${checker}: ${because}`);
  return [`Other checkers found violations too: ${joinNames(others.map(({ checker }) => checker))}.`];
}

/** How much time to show before and after the witness, as a share of its length. */
const MARGIN = 0.2;
const MIN_MARGIN_NS = 300 * NS_PER_MS;

export function windowOf(witness: readonly WitnessOperation[], minMarginNs = MIN_MARGIN_NS): Window | undefined {
  if (witness.length === 0) return undefined;
  const fromNs = Math.min(...witness.map((operation) => operation.fromNs));
  const toNs = Math.max(...witness.map((operation) => operation.toNs ?? operation.fromNs));
  const margin = Math.max(minMarginNs, MARGIN * (toNs - fromNs));
  return { fromNs: Math.max(0, Math.round(fromNs - margin)), toNs: Math.round(toNs + margin) };
}

/** For a cluster that did not recover: from one second before the last fault was healed until the end of the run. */
function recoveryWindow({ history }: RunRecords): Window | undefined {
  const healed = history.findLast((op) => isHealing(op));
  if (healed === undefined) return undefined;
  return { fromNs: Math.max(0, healed.time - NS_PER_S), toNs: history.at(-1)?.time ?? healed.time };
}

/** What the reader can do next, as command lines for a shell. */
function nextSteps(
  run: OpenedRun,
  verdict: Story['verdict'],
  { others, closerLooks }: { others: readonly StoredVerdict[]; closerLooks(): readonly NextStep[] },
): readonly NextStep[] {
  const path = shellPath(run.path);
  const replay = storedReplay(run.results);
  // A cluster that did not start has nothing to shrink, or to step through.
  const isBad = verdict === false && objectOf(objectOf(run.results).checkers)[START] === undefined;
  const isReproduction = run.plan.reproduction !== undefined;
  // Shrinking needs runs that repeat exactly, so it works in the simulation only. A reproduction has been shrunk
  // already.
  const canShrink = isBad && kindOfRun(run.plan).hasVirtualTime && !isReproduction && !hasMeasuredSeeds(run);
  const page = { what: 'Open the report in a browser', command: `${HARNESS} report ${path}` };
  // The target is an object in a test program, so no command line can run it.
  if (replay?.startsWith('run(')) return [page];
  return [
    { kind: 'replay', what: 'Replay this run', command: `${HARNESS} replay ${path}` },
    ...(replay === undefined ? [] : [{ kind: 'rerun' as const, what: rerunText(isReproduction), command: replay }]),
    ...(canShrink
      ? [{ kind: 'shrink' as const, what: 'Shrink it to a minimal failing run', command: `${HARNESS} shrink ${path}` }]
      : []),
    ...(isBad && kindOfRun(run.plan).hasVirtualTime ? closerLooks() : []),
    page,
    ...(verdict === 'none' || verdict === 'unknown'
      ? [{ what: 'Judge the recorded history', command: `${HARNESS} check ${path}` }]
      : []),
    ...others.map(({ checker }) => ({
      kind: 'other-violation' as const,
      what: `See what ${checker} found`,
      command: `${HARNESS} inspect ${path} --checker ${shellWord(checker)}`,
    })),
  ];
}

/** The last step of shrinking a run of unchanged programs is to count the other seeds that fail. */
function hasMeasuredSeeds(run: OpenedRun): boolean {
  const { finding } = objectOf(unlessRefused(() => reproductionOf(run)));
  return Number(objectOf(objectOf(finding).hitRate).runs) > 0;
}

/** Names a node only if the run shows that it gave the wrong answer, or broke the invariant. */
function debuggerStep(run: OpenedRun, focusNs: number, culprit: WitnessOperation | undefined): NextStep {
  const path = shellPath(run.path);
  const inLockstep = nodesWithEvents(run.path);
  const node = culprit && nodeOf(culprit, run);
  if (inLockstep.length === 0) {
    const only = node === undefined || typeof culprit?.process === 'string' ? '' : ` --node ${shellWord(node)}`;
    return {
      kind: 'debug',
      what: 'Step through its code (debugger)',
      command: `${HARNESS} debug ${path} --at ${Math.floor(focusNs / NS_PER_MS) / 1000}${only}`,
    };
  }
  const known = inLockstep.find((one) => one === node || inLockstep.length === 1);
  return {
    what: `Export the events of ${known ?? `a NODE (${inLockstep.join(', ')})`}, for its own debugger`,
    command: `${HARNESS} export ${path} --node ${known ?? 'NODE'} --out ${known ?? 'NODE'}.events`,
  };
}

/** Only Java itself can name its methods. */
const runsJava = ({ plan }: OpenedRun): boolean =>
  Object.keys(objectOf(objectOf(plan.madeWith).machine)).some((path) => path.endsWith('/libjvm.so'));

function signalStep(run: OpenedRun, told: Told, { history }: RunRecords): NextStep {
  const { node, atNs } = signalPlaceOf(run, told, history.at(-1)?.time ?? 0);
  return {
    kind: 'debug',
    what: `Print the stacks of ${node ?? 'all nodes'} just before the violation`,
    command: `${HARNESS} replay ${shellPath(run.path)} --signal QUIT --node ${shellWord(node ?? 'all')} --at ${atNs / NS_PER_S}`,
  };
}

/** A program needs some time to print its stacks. */
const BEFORE_END_NS = 20 * NS_PER_MS;

/** A whole millisecond just before the violation. */
export function justBefore(told: Told, endNs: number): number {
  const beforeNs = Math.min(focusOf(told, endNs) ?? endNs, endNs - BEFORE_END_NS) - NS_PER_MS;
  return Math.max(0, Math.floor(beforeNs / NS_PER_MS) * NS_PER_MS);
}

/** The same, and the node of the violation if the run shows it. */
export function signalPlaceOf(run: OpenedRun, told: Told, endNs: number) {
  const culprit = told.witness.find(({ isCulprit }) => isCulprit);
  return { node: culprit && nodeOf(culprit, run), atNs: justBefore(told, endNs) };
}

function nodeOf({ node, process, fromNs, toNs, kind }: WitnessOperation, run: OpenedRun): string | undefined {
  if (typeof process === 'string') return process;
  if (node !== undefined || toNs === undefined || kind !== undefined) return node;
  const log = warnIfRefused(
    () => run.messages(),
    () => undefined,
  );
  return log && nodeThatAnswered(log, { process, fromNs, toNs });
}

const rerunText = (isReproduction: boolean): string =>
  isReproduction ? 'Run the reproduction again' : 'Run it again with the same seed';

/** A path as a word of a command line. */
export const shellPath = (path: string): string => shellWord(shorterPath(path));

/** The path relative to the current directory, if that is shorter. */
function shorterPath(path: string): string {
  const from = relative(process.cwd(), path);
  return from !== '' && from.length < path.length ? from : path;
}

interface WithoutViolation {
  readonly verdict: Story['verdict'];
  /** The verdict that was requested, or the first one. */
  readonly chosen: StoredVerdict | undefined;
  readonly verdicts: readonly StoredVerdict[];
  readonly records: RunRecords;
  readonly tested: Json | undefined;
}

/** The story of a run that is valid, unknown, or not judged. */
function withoutViolation({ verdict, chosen, verdicts, records, tested }: WithoutViolation): Explanation {
  const [headline, ...sentences] = verdictLines(verdict, chosen, verdicts);
  return { headline, sentences: [...sentences, ...operationSummary(records, tested)], witness: [] };
}

function verdictLines(
  verdict: Story['verdict'],
  chosen: StoredVerdict | undefined,
  verdicts: readonly StoredVerdict[],
): [headline: string, ...sentences: string[]] {
  if (verdict === 'none') {
    return ['No verdict: the run ended before its history was judged.', 'It was killed, or it is still running.'];
  }
  if (chosen === undefined) return ['results.json has a verdict for the run, but no verdicts of its checkers.'];
  if (chosen.valid === 'unknown') {
    const others = verdicts.filter((other) => other.valid === 'unknown' && other !== chosen);
    return [
      `Unknown verdict: ${chosen.because ?? `the checker ${chosen.checker} gave no reason.`}`,
      'An unknown verdict is not a pass: the run does not prove that the system is correct.',
      ...others.map(({ checker, because }) => `Also unknown: ${checker}. ${because ?? 'It gave no reason.'}`),
    ];
  }
  const passed = verdicts.filter(({ valid }) => valid === true).length;
  if (verdict === true)
    return [`No violation found: ${passed === 1 ? 'the checker' : `all ${passed} checkers`} passed.`];
  return [`The checker ${chosen.checker} found no violation.`];
}

/** Shows how much the run did, because a valid verdict means little if few operations succeeded. */
function operationSummary({ history }: RunRecords, tested: Json | undefined): readonly string[] {
  if (history.length === 0) return [];
  const attempts = attemptsOf(history);
  const of = (outcome: string): number => attempts.filter((attempt) => attempt.outcome === outcome).length;
  const { faults: stored } = objectOf(tested);
  // Stored results may lack these figures.
  const faults = stored === undefined ? outcomesIn(history).filter(beginsFault).length : faultCount(objectOf(stored));
  const outcomes = `${number(of('ok'))} succeeded, ${number(of('fail'))} failed, ${number(of('info'))} had an unknown outcome`;
  return [
    `Clients invoked ${count(attempts.length, 'operations')} in ${duration(nsToMs(history.at(-1)?.time ?? 0))}: ${outcomes}. ${faults === 0 ? 'There were no faults.' : `The nemesis injected ${count(faults, 'faults')}.`}`,
  ];
}

/** The plan in one line: `raft, workload register, environment sim, seed 3`. Reads the fields as they are stored. */
export function planLine({ plan }: Pick<OpenedRun, 'plan'>): string {
  const { target, workload, env, seed, nemesis, bug, nodes, concurrency, timeLimitSeconds } = plan;
  return [
    textOf(target) ?? 'unknown target',
    ...part('workload', workload),
    ...part('environment', env),
    ...part('seed', seed),
    ...part('nemesis', nemesis),
    ...(bug === null ? [] : part('planted bug', bug)),
    ...counted(nodes, 'nodes'),
    ...counted(concurrency, 'clients'),
    ...(typeof timeLimitSeconds === 'number' ? [secondsText(timeLimitSeconds)] : []),
    ...otherOptions(plan),
  ].join(', ');
}

const counted = (value: OpenedRun['plan'][string], noun: string): readonly string[] =>
  typeof value === 'number' ? [count(value, noun)] : [];

/** The time limit of a reproduction has as many decimals as its last event. */
export const secondsText = (seconds: number): string => `${number(Number(seconds.toFixed(2)))} s`;

function part(before: string, value: OpenedRun['plan'][string]): readonly string[] {
  const text = scalarOf(value);
  return text === undefined ? [] : [`${before} ${text}`];
}
