/**
 * Shrinks a failing run. It converts the run to a reproduction and then removes what the failure does not need. The
 * passes repeat until a whole round finds nothing more. Passes that are cheap and remove much come first, because they
 * make every later run shorter.
 */

import { healedAt, isRecoveryOver } from '../../checkers/nemesis.ts';
import { decisionsIn, type FaultEvent, isRestartEvent } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import { isCallEvent } from '../../histories/outside-calls.ts';
import type { Json } from '../core/json.ts';
import { hideReversibly } from '../core/secrets.ts';
import type { Ending } from '../core/time-limit.ts';
import { type FailedEpisodes, failedEpisodesIn } from '../episodes/reproduction.ts';
import { DEFAULTS, nodeNames, type ReproductionPlan } from '../plan/plan.ts';
import { recordingOf } from '../plan/reproduction/recording.ts';
import {
  type Failure,
  isScripted,
  msOf,
  nsOf,
  originalOf,
  REPRODUCTION_VERSION,
  type Reproduction,
  type ScriptedFault,
  type ScriptedOperation,
  type Size,
  sizeOf,
  threadCount,
} from '../plan/reproduction/reproduction.ts';
import type { Targeted } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { contactOf, homeOf } from '../runner/clients/contacts.ts';
import { nemesisOfPlan } from '../runner/replay/script.ts';
import type { TestResult, Verdicts } from '../runner/result.ts';
import { isRuleEvent } from '../workloads/api/rule-event.ts';
import { removeMisfits } from './misfits.ts';
import { recordChoices, removeChoices } from './passes/choices.ts';
import { scriptLateMessages } from './passes/late-messages.ts';
import {
  removeFaults,
  removeHealing,
  removeKeys,
  removeMessages,
  removeNodes,
  removeOperations,
  removeRecording,
  removeRevisions,
  renumberClients,
  renumberNodes,
  weakenFaults,
} from './passes/parts.ts';
import { keepWitness, mergeReferences } from './passes/references.ts';
import {
  endAtFailure,
  endSoonAfterFailure,
  removeTimeWindows,
  replaceDrawnLatency,
  replaceRandomFates,
  roundTimes,
  shortenGaps,
  useConstantLatency,
} from './passes/schedule.ts';
import { resetSettings } from './passes/settings.ts';
import { isSameBug } from './same-bug.ts';
import { Search, tryCandidate } from './search.ts';
import { shortRecoveries } from './short-recovery.ts';

interface ShrinkOptions extends Ending {
  /** The verdicts of the stored run. The search begins with a repetition that shows the same bug, if there is one. */
  readonly original?: Verdicts;
  /** The cost limit, in events of the simulation. */
  readonly budget?: number;
  /** What each run costs beside its events. */
  readonly runCost?: number;
  onProgress?(progress: ShrinkProgress): void;
}

export interface ShrinkProgress {
  /** What the current pass removes, such as `faults`. */
  readonly pass: string;
  readonly runs: number;
  /** The used share of the budget, from 0 to 1. */
  readonly spent: number;
  readonly size: Size;
}

export interface Shrunk {
  readonly plan: ReproductionPlan;
  readonly before: Size;
  readonly after: Size;
  readonly runs: number;
  /** The hashes of what the databases have answered in a replay of this plan. Missing after an abort. */
  readonly answers?: TestResult['answers'] | undefined;
  /** Whether the search ended early, because its budget was used up or the user interrupted it. */
  readonly cutShort: boolean;
  /** Whether the result passes without the planted bug; undefined if none is planted, and after an abort. */
  readonly passesWithoutBug: boolean | undefined;
}

type Pass = readonly [name: string, run: (search: Search) => Promise<void>];

// With other seeds, many operations give a failure many chances, so they go late. With one seed, they only make runs costly,
// and most gaps are needed.
const withSeeds = (run: Pass[1]) => async (search: Search) => (search.triesSeeds ? run(search) : undefined);
const withOneSeed = (run: Pass[1]) => async (search: Search) => (search.triesSeeds ? undefined : run(search));

const FIRST_PASSES: readonly Pass[] = [['other requests', keepWitness]];
const ROUND_PASSES: readonly Pass[] = [
  ['time after the failure', endSoonAfterFailure],
  ['healing', removeHealing],
  ['drawn orders', recordChoices],
  ['order within instants', removeRecording],
  ['late messages', scriptLateMessages],
  ['keys', removeKeys],
  ['random latency', useConstantLatency],
  ['operations', withOneSeed(removeOperations)],
  ['idle time', removeTimeWindows],
  ['random latency', useConstantLatency],
  ['faults', removeFaults],
  ['random latency', useConstantLatency],
  ['time after the failure', endSoonAfterFailure],
  ['operations', removeOperations],
  ['drawn orders', removeChoices],
  ['revisions', removeRevisions],
  ['earlier requests', mergeReferences],
  ['random latency', replaceDrawnLatency],
  ['messages', removeMessages],
  ['nodes', removeNodes],
  ['time after the failure', endSoonAfterFailure],
  ['gaps', withSeeds(shortenGaps)],
];
const FINAL_PASSES: readonly Pass[] = [
  ['random latency', useConstantLatency],
  ['order within instants', removeRecording],
  ['random message loss', replaceRandomFates],
  ['affected nodes', weakenFaults],
  ['gaps in node names', renumberNodes],
  ['gaps in client names', renumberClients],
  ['time after the failure', endAtFailure],
  ['gaps', shortenGaps],
  ['faults', removeFaults],
  ['operations', removeOperations],
  ['messages', removeMessages],
  ['drawn orders', removeChoices],
  ['decimals', roundTimes],
];
/** These take few runs, and matter most for a run that has stayed large. */
const UNBUDGETED_PASSES: readonly Pass[] = [
  ['settings', resetSettings],
  ['events that do not apply', removeMisfits],
];
const MAX_ROUNDS = 6;
/** Takes less than a minute on one core. */
const DEFAULT_BUDGET = 12_000_000;

/**
 * Returns undefined if the run no longer fails this way when it is repeated, because the code has changed since, and if
 * the signal aborts before that is known.
 */
export async function shrink(
  { plan, target, history, failure }: Targeted & { history: readonly Op[]; failure: Failure },
  { budget = DEFAULT_BUDGET, runCost, signal, cutoff, onProgress, original = {} }: ShrinkOptions = {},
): Promise<Shrunk | undefined> {
  const complete = toReproductionPlan({ plan, target }, history, failure);
  const searchFrom = (start: ReproductionPlan) =>
    Search.from(start, {
      target,
      budget,
      runCost,
      signal,
      cutoff,
      onRun: ({ pass, runs, events, reproduction }) =>
        onProgress?.({ pass, runs, spent: Math.min(1, events / budget), size: sizeOf(reproduction) }),
    });
  const { recording, ...byTimes } = complete.reproduction;
  const timed = await searchFrom({ ...complete, reproduction: byTimes });
  const isSame = (one: Search | undefined): boolean => one !== undefined && isSameBug(one.result.checkers, original);
  const recorded = isSame(timed) ? undefined : recording && (await searchFrom(complete));
  const search = isSame(recorded) ? recorded : (timed ?? recorded);
  if (search === undefined) return undefined;
  let isExhausted = false;
  for (const seconds of [...shortRecoveries(complete), undefined]) {
    search.budget = budget;
    if (seconds !== undefined && !(await search.shortenRecovery(seconds))) continue;
    await runAllPasses(search);
    isExhausted = search.isFinished;
    search.budget = Number.POSITIVE_INFINITY;
    await runPasses(UNBUDGETED_PASSES, search);
    if ((await search.confirm()) || isExhausted) break;
  }
  return {
    plan: finalPlan(search),
    before: sizeOf(complete.reproduction),
    after: sizeOf(search.reproduction),
    runs: search.runs,
    answers: await answersOfReplay(search),
    cutShort: isExhausted || search.isFinished,
    passesWithoutBug: plan.bug === null ? undefined : await passesWithoutBug(search),
  };
}

async function runAllPasses(search: Search): Promise<void> {
  // A large run may also fail for reasons other than the planted bug. If it fails even without the bug, accept only
  // candidates that pass without it.
  search.mustPassWithoutBug = !(await search.passesWithoutBug());
  await runPasses(FIRST_PASSES, search);
  for (let round = 0; round < MAX_ROUNDS && !search.isFinished; round++) {
    const before = partCount(search);
    await runPasses(ROUND_PASSES, search);
    if (partCount(search) >= before) break;
  }
  await runPasses(FINAL_PASSES, search);
}

/** The runs of the search check only one rule, so their databases get fewer queries than those of a replay. */
async function answersOfReplay(search: Search): Promise<Shrunk['answers']> {
  if (search.result.answers === undefined) return undefined;
  const result = await tryCandidate(finalPlan(search), search);
  return result?.interrupted === false ? result.answers : undefined;
}

/** Judges with all checkers, because a reproduction that fails without the bug is of no use. */
async function passesWithoutBug(search: Search): Promise<boolean | undefined> {
  const result = await tryCandidate({ ...search.best, bug: null }, search);
  return result && result.valid !== false;
}

async function runPasses(passes: readonly Pass[], search: Search): Promise<void> {
  for (const [name, run] of passes) {
    if (search.isFinished) return;
    search.pass = name;
    const { best, result } = search;
    await run(search);
    if (search.best === best || search.mustPassWithoutBug || (await search.passesWithoutBug())) continue;
    // An aborted run has not shown anything, so the result of the pass stays.
    if (search.signal?.aborted === true) return;
    // The result fails even without the planted bug. Repeat the pass, and accept only candidates that need the bug.
    search.restore({ best, result });
    search.mustPassWithoutBug = true;
    await run(search);
  }
}

const partCount = ({ reproduction: { operations, faults, messages, nodes } }: Search): number =>
  operations.length + faults.length + messages.length + nodes.length;

/** Updates the fields of the plan that described the original run: nemeses, time limit, and the failure. */
function finalPlan({ best, result, reproduction }: Search): ReproductionPlan {
  const failure = failureOf(result.checkers, reproduction.failure.checker) ?? reproduction.failure;
  return {
    ...best,
    nemesis: nemesisOfPlan(reproduction.faults, best.nemesis),
    // A run can fail at its first instant, but a plan needs a time limit above 0.
    timeLimitSeconds: Math.max(reproduction.untilMs, 1) / 1000,
    reproduction: { ...reproduction, failure },
  };
}

/**
 * Converts a recorded run to a reproduction, with every operation, fault and healing at its recorded time. Latencies
 * are still drawn from the seed, so running it gives the same history. Fail-fast is off, because the whole reproduction
 * must be judged.
 */
export function toReproductionPlan(context: Targeted, history: readonly Op[], failure: Failure): ReproductionPlan {
  const { episodes: _, ...plan } = context.plan;
  const nodes = nodeNames(plan);
  const failed = failedEpisodesIn(history, failure);
  if (failed !== undefined) return ofEpisodes(context, failed, { failure, atMs: msOf(history[0]?.time ?? 0) });
  const healing = healingTime(history);
  // Clients that followers refused at the end have moved, and their answers name the node.
  const moved = new Map(
    history.flatMap((op) => ('node' in op && op.node !== undefined ? [[op.process, op.node]] : [])),
  );
  const untilMs =
    msOf(history.findLast((op) => !isRuleEvent(op) && !isCallEvent(op) && !isRestartEvent(op))?.time ?? 0) + MARGIN_MS;
  const reproduction: Reproduction = plan.reproduction ?? {
    version: REPRODUCTION_VERSION,
    failure,
    nodes,
    timing: { messages: 'drawn', syncs: 'drawn' },
    operations: history
      .flatMap((op) => toOperation(op, (client) => moved.get(client) ?? contactOf(context, client)))
      .map((op) => afterHealing(withHome(op, context), healing)),
    faults: decisionsIn(history).map(toFault),
    messages: [],
    original: originalOf(plan),
    ...healing,
    untilMs,
    recording: recordingOf(history, untilMs),
  };
  return { ...plan, failFast: false, reproduction: { ...reproduction, failure } };
}

/**
 * Each client keeps its number, also after a request with an unknown outcome. `atMs` is a time at which the cluster had
 * started, so that an explanation need not record the start.
 */
function ofEpisodes(
  context: Targeted,
  { invocations, episodes }: FailedEpisodes,
  { failure, atMs }: { readonly failure: Failure; readonly atMs: number },
): ReproductionPlan {
  const { episodes: _, ...plan } = context.plan;
  const threads = plan.reproduction === undefined ? plan.concurrency : threadCount(plan.reproduction);
  const operations = invocations
    .flatMap((op) => toOperation(op, (client) => contactOf(context, client)))
    .map((operation) => ({ ...operation, atMs, client: operation.client % threads }));
  const reproduction: Reproduction = {
    version: REPRODUCTION_VERSION,
    failure,
    nodes: nodeNames(plan),
    timing: { messages: 'constant', syncs: 'constant' },
    operations,
    faults: [],
    messages: [],
    episodes,
    untilMs: atMs,
  };
  const nemesis = episodes.some(({ kill }) => kill !== undefined) ? plan.nemesis : DEFAULTS.nemesis;
  return { ...plan, nemesis, failFast: false, reproduction };
}

function toOperation(op: Op, contactOf: (client: number) => string): ScriptedOperation[] {
  if (!isScripted(op) || op.type !== 'invoke') return [];
  const { process, f, value, time } = op;
  return [{ atMs: msOf(time), client: process, contact: contactOf(process), f, value: hideReversibly(value) }];
}

/** A client that visits a node of another zone is as far from it in the reproduction. */
function withHome(op: ScriptedOperation, context: Targeted): ScriptedOperation {
  const home = context.plan.zones === undefined ? op.contact : homeOf(context, op.client);
  return home === op.contact ? op : { ...op, home };
}

function toFault({ f, decision = null, time }: FaultEvent): ScriptedFault {
  // A crash at an event waits for it from a little earlier, so that it stays at the event if that moves.
  const { leadMs, ...fields } = Object(decision) as { readonly [name: string]: Json };
  return typeof leadMs === 'number'
    ? { atMs: msOf(time - nsOf(leadMs)), f, value: fields }
    : { atMs: msOf(time), f, value: decision };
}

/** Added to the time of the last event, so that the run does not end before it. */
const MARGIN_MS = 1;
/**
 * The smallest time step. In a recorded run, healing and the next operation may have the same time; the reproduction
 * separates them.
 */
const ONE_NS_IN_MS = msOf(1);

/** The time at which the cluster was healed, if the run had a complete recovery phase. */
function healingTime(history: readonly Op[]): { healAtMs?: number } {
  const done = history[healedAt(history) ?? -1];
  return done === undefined || !isRecoveryOver(history) ? {} : { healAtMs: msOf(done.time) + ONE_NS_IN_MS };
}

/** Moves operations that began at the time of the healing behind it. */
function afterHealing(op: ScriptedOperation, { healAtMs = 0 }: { healAtMs?: number }): ScriptedOperation {
  return nsOf(op.atMs) + 1 === nsOf(healAtMs) ? { ...op, atMs: healAtMs + ONE_NS_IN_MS } : op;
}
