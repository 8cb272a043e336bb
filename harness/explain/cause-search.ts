/**
 * Searches for the cause of a failure in a stored run: shrinks the run, stores the reproduction, and finds out which of
 * its events the failure needs. A backend is told from one replay first, and shrinking only improves that. All commands,
 * campaigns and the library do this with `searchCause`. It prints nothing and writes no report.
 */

import { join } from 'node:path';
import { failedIn } from '../../histories/episodes.ts';
import type { OpenedRun } from '../../histories/index.ts';
import { readConnections } from '../../histories/runs/connections.ts';
import { readMergedLog } from '../../histories/runs/merged-log.ts';
import { hasReproduction, removeCause, reproductionFile, reproductionOf } from '../../histories/runs/opened-run.ts';
import type { Target } from '../../targets/target.ts';
import { UserError, unlessRefused, warnIfRefused } from '../core/errors.ts';
import { objectOf } from '../core/json.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { type Ending, withGrace, withTimeLimit } from '../core/time-limit.ts';
import { count, duration, HARNESS, shellWord } from '../core/wording.ts';
import { hasEpisodes, type ReproductionPlan } from '../plan/plan.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { sizeOf } from '../plan/reproduction/reproduction.ts';
import { planIn } from '../plan/stored-plan.ts';
import { storeReproduction } from '../plan/target-file.ts';
import type { Targeted } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import { START, type Verdicts } from '../runner/result.ts';
import { closerLook, tryRun } from '../runner/run.ts';
import type { Trying } from '../runner/run-options.ts';
import { withHitRate } from '../search/repair/index.ts';
import { isSameBug } from '../search/same-bug.ts';
import { costOf, costOfModules, repeated } from '../search/search.ts';
import { type ShrinkProgress, type Shrunk, shrink, toReproductionPlan } from '../search/shrink.ts';
import { witnessEpisode, witnessRun } from '../search/witness-run.ts';
import { storedCalls } from './activity/stored.ts';
import { observedCause } from './cause/observed.ts';
import { replayedCause, toldFrom } from './cause/replayed.ts';
import { stalledThreadsOf } from './cause/stalled-threads.ts';
import { type Cause, eventCount, failingTrace, MOST_EVENTS, provenCause, unprovenCause } from './cause/steps.ts';
import { causeOfStory, storeCause } from './cause/stored-cause.ts';
import { episodesCause } from './failed-episodes.ts';
import { type FirstReplay, firstReplay, isBackend, modulesIn, modulesOfStart, untilViolation } from './first-replay.ts';
import { storedFailure } from './stored-failure.ts';
import { shellPath, storyOf } from './story.ts';

export interface SearchContext extends Ending {
  warn(text: string): void;
  /** Called when shrinking begins. */
  showProgress?(): { update(progress: ShrinkProgress): void; end(): void };
}

interface FailedRun extends Targeted {
  readonly run: OpenedRun;
  /** Default: the first one that found the run invalid. */
  readonly checker: string | undefined;
  /** The failure, if the run has just been judged. Otherwise the run is repeated first to find it. */
  readonly failure?: Failure;
}

interface SearchLimits {
  /** Of shrinking, in millions of simulated events. */
  readonly effort?: number;
  /** The events that each run of shrinking counts in addition. Default: 0. */
  readonly runCost?: number;
  /** In real time, if the user has asked for it. The search then ends with one replay, which has no limit. */
  readonly timeLimitMs?: number | undefined;
  /** The advice if a limit was too low. Default: to go on with `harness shrink`. */
  readonly goOn?: string;
}

export interface CauseSearch extends FailedRun, SearchLimits {
  /** A reproduction of the run that is known already. It is not shrunk again. */
  readonly known?: ReproductionPlan | undefined;
  /**
   * When a backend is shrunk. `if-cheap`: unless its start takes much of the effort. `if-needed`, the default: also not
   * if the first replay shows which requests wrote the row of the rule, and has no faults.
   */
  readonly shrinks?: 'always' | 'if-cheap' | 'if-needed';
}

/** A search after the first replay of a backend. */
type LaterSearch = CauseSearch & { readonly first?: FirstReplay };

export interface FoundCause {
  /** Undefined if the reproduction was known, or if the run did not fail again. */
  readonly shrunk: StoredShrunk | undefined;
  readonly cause: Cause | undefined;
  /** Why there is no cause, or why some of its steps may not matter. */
  readonly doubt: string | undefined;
}

export interface StoredShrunk extends Shrunk {
  /** The signal has ended the search, and not its budget. */
  readonly interrupted: boolean;
  /** The run had a smaller reproduction already, which still fails. It is the result, and its file is unchanged. */
  readonly kept: boolean;
}

/** The default limit of shrinking, in millions of simulated events. */
export const EFFORT = 3;
/** For the help of the flags that set this limit. */
export const EFFORT_TIME = 'one million takes about five seconds';
const EVENTS_PER_EFFORT = 1_000_000;
/** Twice as many as a story has steps. */
const FEW_EVENTS = 20;
/** Little is left to remove from a run that has only the operations of the witness. */
const SHARE_AFTER_SHORTCUT = 1 / 6;
/** The rest of a time limit is for finding out which events the failure needs. */
const SHRINKING_SHARE = 0.7;
/** Fewer runs hardly make a run smaller. */
const MIN_RUNS = 12;

const UNCONFIRMED =
  'the last episodes did not fail in a new cluster, so the failure also needs what came before them. The replay line of the run repeats all of it.';

/** Shrinks and explains, and stores the reproduction and the cause in the folder of the run. */
export async function searchCause(search: CauseSearch, context: SearchContext): Promise<FoundCause> {
  const failure = search.failure ?? storedFailure(search.run.results, search.checker);
  const confirms = search.known === undefined && isForRepair(search);
  if (!kindOfRun(search.plan).hasVirtualTime || failure?.race !== undefined)
    return failure
      ? episodesCause({ ...search, failure, confirms }, context)
      : { shrunk: undefined, cause: undefined, doubt: undefined };
  const first = isBackend(search) ? await replayStored(search, context) : undefined;
  if (first === undefined) {
    if (!hasEpisodes(search.plan) || !failedIn(search.run.history().history)) return shrunkCause(search, context);
    return { shrunk: undefined, cause: undefined, doubt: context.signal?.aborted ? undefined : UNCONFIRMED };
  }
  const { run, known, shrinks = 'if-needed' } = search;
  const { cause, plan, hasWriters, modules, startCost } = first;
  if (causeOfStory(plan.reproduction.failure, run) === undefined) store(first, search, context);
  const isCheap = MIN_RUNS * startCost <= budgetOf(search);
  // Episodes have only the racing requests and their set-up.
  const isRandom = plan.reproduction.episodes === undefined;
  const isNeeded = isRandom && (!hasWriters || plan.reproduction.faults.length > 0);
  const isWanted = isNeeded || shrinks === 'if-cheap' || known !== undefined;
  const improves = isRandom && (shrinks === 'always' || (isCheap && isWanted));
  const later = { ...search, failure: plan.reproduction.failure, first };
  const found = improves ? await shrunkCause(later, context) : undefined;
  const shrunk = found?.shrunk ?? (known ? undefined : storeUnshrunk(later, context));
  if (found?.cause !== undefined) return { ...found, shrunk };
  const why = improves
    ? 'shrinking has not finished'
    : `each run starts the system again, with ${count(modules, 'modules')}`;
  const doubt = `the steps are from a run that was not shrunk,\nbecause ${why}.\n${goOnText(search)}`;
  return { shrunk, cause, doubt: isNeeded && !known && context.signal?.aborted !== true ? doubt : undefined };
}

/** Campaigns and `harness shrink` make files that later have to show a repair. */
const isForRepair = ({ shrinks = 'if-needed' }: CauseSearch): boolean => shrinks !== 'if-needed';

/** No time limit ends this replay, because it takes about as long as the run took. */
async function replayStored(search: CauseSearch, { signal }: SearchContext): Promise<FirstReplay | undefined> {
  const { run, known, plan, target, checker, shrinks } = search;
  const trying = { target, signal };
  if (known !== undefined) return firstReplay(known, trying);
  const failure = search.failure ?? storedFailure(run.results, checker) ?? (await failureIn(search, trying));
  if (failure === undefined) return undefined;
  const { history } = run.history();
  // An order of statements needs no shrinking, is short to replay, and has few others to try after a repair.
  const mayBeRace = shrinks !== 'always' && !failedIn(history);
  const witness = mayBeRace ? storyOf(run, { checker: failure.checker }).witness : [];
  const episode = mayBeRace ? await witnessEpisode({ plan, history, failure, witness }, trying) : undefined;
  const first =
    (episode && (await firstReplay(episode, trying))) ??
    (await firstReplay(untilViolation(search, history, failure), trying));
  if ((first?.plan.reproduction.episodes?.length ?? 0) < 2 || first === undefined) return first;
  // A replay checks the rules after each episode, so its history tells which one it was.
  const one = toReproductionPlan({ plan: first.plan, target }, first.traced.history, first.plan.reproduction.failure);
  return (await firstReplay(one, trying)) ?? first;
}

export const budgetOf = ({ effort = EFFORT }: SearchLimits): number => effort * EVENTS_PER_EFFORT;

function store(
  { cause, plan }: Pick<FirstReplay, 'cause' | 'plan'>,
  { run }: FailedRun,
  { warn }: SearchContext,
): void {
  warnIfRefused(
    () => storeCause(run.path, cause, plan),
    (text) => warn(`${text}; the cause was not stored`),
  );
}

/** The plan of the first replay is a reproduction, too. It does not replace one that the run has already. */
function storeUnshrunk(
  search: CauseSearch & { readonly first: FirstReplay },
  { signal }: SearchContext,
): StoredShrunk | undefined {
  const { run, target, first } = search;
  if (hasReproduction(run)) return undefined;
  const { plan } = first;
  storeReproduction(join(run.path, reproductionFile), { plan, target }, undefined);
  const before = sizeOf(toReproductionPlan(search, run.history().history, plan.reproduction.failure).reproduction);
  const ending = {
    cutShort: plan.reproduction.episodes === undefined,
    interrupted: signal?.aborted === true,
    kept: false,
  };
  return { plan, before, after: sizeOf(plan.reproduction), runs: 1, passesWithoutBug: undefined, ...ending };
}

async function shrunkCause(search: LaterSearch, context: SearchContext): Promise<FoundCause> {
  const { known, first, target, timeLimitMs, goOn = goOnText(search) } = search;
  const within = (share: number) =>
    timeLimitMs === undefined ? context.signal : withTimeLimit(share * timeLimitMs, context.signal);
  const [shrinking, proving] = [within(SHRINKING_SHARE), within(1)];
  const shrunk = known ? undefined : await shrinkStored(search, { ...context, signal: shrinking }, proving);
  const isLate = shrinking?.aborted === true && context.signal?.aborted !== true;
  const plan = known ?? shrunk?.plan ?? (isLate && first === undefined ? wholeRun(search) : undefined);
  const nothing = { shrunk, cause: undefined, doubt: undefined };
  if (plan === undefined) return nothing;
  // One replay tells less than the stored cause of the same reproduction.
  const stored = shrunk?.kept && proving?.aborted ? causeOfStory(plan.reproduction.failure, search.run) : undefined;
  if (stored !== undefined) return { ...nothing, cause: stored };
  const told = await causeOfSmallest(plan, search, { trying: { target, signal: withGrace(context) }, proving });
  if (told === undefined) return nothing;
  // The known reproduction of a backend may be its first replay.
  const isSmaller = shrunk !== undefined || (known !== undefined && first === undefined);
  const cause: Cause = told.isReplayed && isSmaller ? { ...told, isShrunk: true } : told;
  store({ cause, plan }, search, context);
  const warning = unfinishedWarning(eventCount(plan), shrunk ?? { cutShort: false, interrupted: isLate });
  const end = shrunk?.interrupted ? 'was interrupted' : 'used up its effort';
  const why = isLate ? `ended at its time limit of ${duration(timeLimitMs ?? 0)}` : end;
  return { shrunk, cause, doubt: warning && `${warning}\nShrinking ${why}. ${goOn}` };
}

function wholeRun(search: CauseSearch): ReproductionPlan | undefined {
  const failure = search.failure ?? storedFailure(search.run.results, search.checker);
  return failure && untilViolation(search, search.run.history().history, failure);
}

/**
 * The run is repeated without each event only if they are few, and if the effort is enough for that. Otherwise it is told
 * from one replay. `proving` ends only these repetitions.
 */
async function causeOfSmallest(
  plan: ReproductionPlan,
  search: LaterSearch,
  { trying, proving }: { readonly trying: Trying; readonly proving: AbortSignal | undefined },
): Promise<Cause | undefined> {
  const { first, known } = search;
  const events = eventCount(plan);
  const canProve = (most: number, cost: number): boolean => events <= most && events * cost <= budgetOf(search);
  if (first !== undefined && !canProve(FEW_EVENTS, first.startCost))
    return known ? first.cause : (await closerLook(plan, trying, (one) => replayedCause(plan, one)))?.cause;
  const traced = known && first ? first.traced : await closerLook(plan, trying, (one) => failingTrace(plan, one));
  if (traced === undefined) return undefined;
  const cost = costOf(trying.target, traced.result) + costOfModules(modulesIn(traced));
  const isProvable = first !== undefined || events <= FEW_EVENTS || canProve(MOST_EVENTS, cost);
  const proven =
    isProvable && !proving?.aborted ? await provenCause(traced, { ...trying, signal: proving }) : undefined;
  if (proven !== undefined || trying.signal?.aborted === true) return proven;
  return first === undefined ? unprovenCause(traced, trying) : toldFrom(traced).cause;
}

const checkerFlag = (checker: string | undefined): string =>
  checker === undefined ? '' : ` --checker ${shellWord(checker)}`;

export const shrinkCommand = ({ run, checker }: Pick<FailedRun, 'run' | 'checker'>): string =>
  `${HARNESS} shrink ${shellWord(run.path)}${checkerFlag(checker)}`;

/** The path has its own line, so that the command fits the screen and can still be copied. */
const goOnText = ({ run, checker }: Pick<FailedRun, 'run' | 'checker'>): string =>
  `Go on: ${HARNESS} shrink \\\n  ${shellPath(run.path)}${checkerFlag(checker)}`;

/** Undefined if shrinking has finished, or has left so little that more of it would hardly change the steps. */
export function unfinishedWarning(
  events: number,
  { cutShort, interrupted }: Pick<StoredShrunk, 'cutShort' | 'interrupted'>,
): string | undefined {
  if (events <= FEW_EVENTS || !(cutShort || interrupted)) return undefined;
  return `the steps are from a run that still has ${events} events, so some may not matter.`;
}

/**
 * Returns undefined if the run does not fail when it is repeated. After an abort, the smallest reproduction so far
 * counts. A new reproduction removes the stored cause, which tells the old one.
 */
async function shrinkStored(
  search: LaterSearch,
  context: SearchContext,
  measuring: AbortSignal | undefined,
): Promise<StoredShrunk | undefined> {
  const { run, plan, target, first } = search;
  const trying = { target, signal: context.signal };
  const { history } = run.history();
  const failure = search.failure ?? (await failureIn(search, trying));
  if (failure === undefined) return undefined;
  // Before the search, because nothing can run after an abort.
  const earlier = await failingReproduction(run, trying, context);
  const progress = context.showProgress?.();
  const { witness } = storyOf(run, { checker: failure.checker });
  const modules = first?.modules ?? (await modulesOfStart(toReproductionPlan(search, history, failure), trying));
  const startCost = first?.startCost ?? costOfModules(modules);
  const start = await witnessRun(
    { plan, history, failure, witness, checkers: verdictsOf(run) },
    trying,
    budgetOf(search) / startCost / 2,
  );
  const budget = Math.max(MIN_RUNS * startCost, budgetOf(search) * (start === undefined ? 1 : SHARE_AFTER_SHORTCUT));
  const smaller = await shrink(
    { plan: start ?? first?.plan ?? plan, target, history, failure },
    {
      budget,
      original: verdictsOf(run),
      runCost: costOfModules(modules) + (search.runCost ?? 0),
      signal: context.signal,
      cutoff: context.cutoff,
      onProgress: (at) => progress?.update(at),
    },
  ).finally(() => progress?.end());
  if (smaller === undefined) return undefined;
  const before = sizeOf(toReproductionPlan(search, history, failure).reproduction);
  const shrunk = { ...smaller, before, interrupted: context.signal?.aborted === true, kept: false };
  if (earlier !== undefined) {
    const { checker: other } = earlier.reproduction.failure;
    const growth = eventCount(shrunk.plan) - eventCount(earlier);
    const isBetter = growth > 0 || (growth === 0 && shrunk.cutShort);
    if (isBetter && other === failure.checker)
      return { ...shrunk, plan: earlier, after: sizeOf(earlier.reproduction), passesWithoutBug: undefined, kept: true };
    if (isBetter && shrunk.interrupted) return undefined;
    if (other !== failure.checker) context.warn(`this replaces the ${reproductionFile} of checker ${other}`);
  }
  if (first === undefined) removeCause(run.path);
  else store(first, search, context);
  const measured = await withHitRate(shrunk.plan, {
    target,
    signal: measuring,
    budget: budgetOf(search),
    runCost: costOfModules(modules),
    isBrief: 'lockstep' in target && !isForRepair(search),
  });
  storeReproduction(join(run.path, reproductionFile), { plan: measured, target }, shrunk.answers);
  return { ...shrunk, plan: measured };
}

/** The reproduction in the folder of a run. `own` is the target of the run, if it is from a file. */
export function storedReproduction(run: OpenedRun, own: Target | undefined): ReproductionPlan | undefined {
  const stored = reproductionOf(run);
  if (stored === undefined) return undefined;
  const plan = planIn(stored, join(run.path, reproductionFile), own);
  return plan.reproduction === undefined ? undefined : { ...plan, reproduction: plan.reproduction };
}

const verdictsOf = ({ results }: OpenedRun): Verdicts => objectOf(objectOf(results).checkers) as unknown as Verdicts;

/** The stored reproduction, if it still fails. A damaged one, or one of another bug, is not worth keeping. */
async function failingReproduction(
  run: OpenedRun,
  trying: Trying,
  { warn }: SearchContext,
): Promise<ReproductionPlan | undefined> {
  try {
    const stored = storedReproduction(run, trying.target.file && trying.target);
    const result = stored && (await repeated(stored, trying));
    return result?.reproduction?.failed === true && isSameBug(result.checkers, verdictsOf(run), TOLERANCES.replay)
      ? stored
      : undefined;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`${error.message}; shrinking writes the file again`);
    return undefined;
  }
}

/**
 * Not for a number that is too high: the smallest run with the same number says nothing about this one. An outage of
 * five seconds, for example, is also found between two operations that are five seconds apart. A start that
 * fails has no operations and faults to leave out.
 */
export const hasCause = (checker: string | undefined): boolean => checker !== 'limits' && checker !== START;

/** Real clusters cannot repeat a run without one of its events. Their faults, roles and answers were recorded. */
export const recordedCause = (run: OpenedRun, checker: string | undefined): Cause | undefined =>
  observedCause({
    story: storyOf(run, { checker }),
    history: run.history().history,
    states: run.states() ?? [],
    ...(kindOfRun(run.plan).records === 'connections' ? { calls: storedCalls(run) } : { messages: messagesOf(run) }),
    connections: unlessRefused(() => readConnections(run.path)),
    threads: stalledThreadsOf(run),
    lines: kindOfRun(run.plan).records === 'messages' ? [] : readMergedLog(run.path).lines,
  });

/** The steps follow values only through the bodies of Maelstrom's protocol. */
function messagesOf(run: OpenedRun) {
  const log = run.messages();
  return log && run.plan.protocol === undefined ? { ...log, bodies: undefined } : log;
}

/**
 * Repeats the run to find its failure. The stored results are not enough, because a killed run has none and older code
 * may have judged differently.
 */
async function failureIn(of: FailedRun, trying: Trying): Promise<Failure | undefined> {
  const { checkers = {}, valid } = (await tryRun(of.plan, trying, { isTrial: 'lockstep' in of.target })) ?? {};
  const failure = failureOf(checkers, of.checker);
  if (failure !== undefined || valid === false) {
    if (failure !== undefined || of.checker === undefined) return failure;
    const others = Object.keys(checkers).filter((name) => failureOf(checkers, name) !== undefined);
    throw new UserError(
      `${of.run.path}: checker ${of.checker} did not find this run invalid; choose one that did: ${others.join(', ')}`,
    );
  }
  return undefined;
}
