/**
 * The places where `engine.ts` runs plans: worker processes, because a simulated run keeps one core busy, or this
 * thread. A run depends only on its plan, so its result is the same everywhere. Nothing is stored.
 */

import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { Item, Validity } from '../../checkers/checker.ts';
import type { LevelName } from '../../checkers/consistency/levels.ts';
import { heldLevels } from '../../checkers/consistency/levels.ts';
import type { Op } from '../../histories/op.ts';
import type { Places } from '../../nemesis/stalls/threads.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { totalProcessorMs } from '../environments/sim/process/thread-time.ts';
import { serialWarnings } from '../episodes/serial/verdict.ts';
import { episodeLines } from '../episodes/verdict.ts';
import type { TestPlan } from '../plan/plan.ts';
import { type Circumstances, circumstancesOf } from '../runner/bug/circumstances.ts';
import { moreMemoryAdvice } from '../runner/ending/memory-watch.ts';
import { errorIn, type SentError, sentErrorOf } from '../runner/namespaces/sent-error.ts';
import type { Calls } from '../runner/replay/calls.ts';
import type { TestResult } from '../runner/result.ts';
import { type BadVerdict, notValid } from '../runner/result.ts';
import { runTest } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';
import { type AllowedLosses, type TrialCounts, trialsAndWarningsIn } from '../runner/trials/trial-counts.ts';
import { checklistOf, undecided } from '../runner/verdict/checklist.ts';
import { firstWith } from '../runner/verdict/decide.ts';
import { measuresOf } from '../runner/verdict/limits.ts';
import { withAnyVictim } from '../runner/verdict/missed-leader.ts';
import { faultCount } from '../runner/verdict/tested.ts';
import type { Situations } from '../runner/watchers/coverage.ts';
import { isCutShort, type UnstoredRun } from './kept-runs.ts';
import { WorkerDied, Workers } from './workers.ts';

/** The part of a result that is sent between processes. It has no valid verdicts and no plan. */
export interface RunOutcome {
  readonly valid: Validity;
  /** The verdicts that are not valid, by checker; invalid ones come first. */
  readonly problems: { readonly [checker: string]: BadVerdict };
  /** All that the run had to check. */
  readonly checklist?: readonly Item[];
  /** The consistency levels that held, if a checker looked for them. */
  readonly levels?: readonly LevelName[];
  readonly operations: number;
  readonly ops: TestResult['ops'];
  /** The numbers that a plan can limit, such as `longestGapMs`. NaN: not measured. */
  readonly measures: { readonly [name: string]: number };
  readonly nemesis: TestResult['nemesis'];
  readonly situations: Situations;
  readonly faults: number;
  readonly virtualMs: number;
  readonly wallMs: number;
  /** Processor time of the process that made the run, with its threads, and on Linux with the servers that it started. */
  readonly cpuMs?: number;
  /** What the environment could not test, in short clauses. */
  readonly notReached?: readonly string[];
  /** Those of these clauses that are about a promise, by its name. */
  readonly untriedPromises?: { readonly [promise: string]: string };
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
  /** How often another node became the leader. Left out if no node reported that it leads. */
  readonly leaderChanges?: number;
  /** What the nodes did that would break a promise which the target has not made: sentences, by their kind. */
  readonly warnings?: { readonly [kind: string]: string };
  /** What its episodes have tried, in lines of text. */
  readonly episodes?: readonly string[];
  /** Those of these lines that are warnings. */
  readonly episodeWarnings?: readonly string[];
  /** Set if a pool has made the run, and it is invalid. */
  readonly circumstances?: Circumstances;
  /** @internal Of an invalid run. */
  readonly calls?: Calls;
  /** @internal Set if a pool has made the run, and it is invalid and no trial. */
  readonly unstored?: UnstoredRun;
  /** The whole result, if `keepsResult` asked for it and the worker survived the run. */
  readonly result?: TestResult;
}

export interface PoolRunOptions extends Pick<RunOptions, 'target' | 'isTrial' | 'judging' | 'replay'> {
  readonly keepsResult?: boolean;
  /** @internal */
  readonly watchedLogs?: readonly string[] | undefined;
}

/** Runs simulated plans on several cores. */
export interface RunPool {
  /** The maximum number of runs at the same time. */
  readonly jobs: number;
  /** How many unfinished runs keep the pool busy at the moment. Default: `jobs`. */
  readonly capacity?: number;
  /** No worker has started yet, and the engine may make a few runs in its own thread instead. */
  readonly isLazy?: boolean;
  /** Runs a plan. Resolves with undefined if the run was aborted before it was judged. */
  run(plan: TestPlan, signal?: AbortSignal, options?: PoolRunOptions): Promise<RunOutcome | undefined>;
  close(): Promise<void>;
}

/** The bundled worker. It may be older than the sources, so tests that run from source use one thread. */
const WORKER = import.meta.url.endsWith('.js')
  ? fileURLToPath(new URL('../../bundles/run-worker.js', import.meta.url))
  : undefined;

/**
 * Creates a pool for `jobs` runs at the same time; with 1 they stay in this thread. The default is one worker for each
 * core, if there is enough work. For `patience`, see `Workers`.
 */
export function runPool(jobs?: number, patience?: AbortSignal): RunPool {
  return WORKER === undefined || jobs === 1 ? sameThreadPool : workerPool(WORKER, jobs, patience);
}

/** Runs in the calling thread, one plan at a time. */
export const sameThreadPool: RunPool = {
  jobs: 1,
  run: (plan, signal, options) => measuredRun(plan, { ...options, ...(signal && { signal }) }),
  close: async () => {},
};

type MeasuredOptions = PoolRunOptions & Partial<RunOptions>;

async function measuredRun(
  plan: TestPlan,
  { keepsResult, ...options }: MeasuredOptions,
): Promise<RunOutcome | undefined> {
  if (isAborted(options.signal)) return undefined;
  const beforeMs = totalProcessorMs();
  let history: readonly Op[] = [];
  const onHistory = (recorded: readonly Op[]): void => {
    history = recorded;
  };
  const result = await runTest(plan, { store: null, onHistory, ...options });
  const cpuMs = totalProcessorMs() - beforeMs;
  if (isCutShort({ ...result, interrupted: isAborted(options.signal) })) return undefined;
  const around = result.valid === false && { circumstances: circumstancesOf(result.checkers, history) };
  const evidence = around && !options.isTrial && { unstored: { result, history } };
  return { ...outcomeOf(result), ...around, ...evidence, cpuMs, ...(keepsResult && { result }) };
}

/** A worker holds runs for about this time. More would delay the end, and less would leave it waiting for plans. */
const BATCH_MS = 80;
const MAX_BATCH = 32;
/** The weight of the latest run in the average duration. */
const SMOOTHING = 0.05;

function workerPool(file: string, requested: number | undefined, patience: AbortSignal | undefined): RunPool {
  const jobs = requested ?? availableParallelism();
  const workers = new Workers<RunRequest, WorkerMessage>(file, jobs, patience);
  const oneAtATime = queue();
  let averageMs: number | undefined;
  let isLazy = requested === undefined;
  return {
    jobs,
    get capacity() {
      return jobs * workers.depth;
    },
    get isLazy() {
      return isLazy;
    },
    async run(plan, signal, options = {}) {
      // Real processes would compete for the machine, and nobody would clean up their nodes if a worker died.
      if (!kindOfRun(plan).hasVirtualTime || options.target)
        return oneAtATime(() => sameThreadPool.run(plan, signal, options));
      isLazy = false;
      try {
        const message = await workers.ask({ plan, options }, signal);
        const outcome = message && outcomeIn(message);
        if (outcome === undefined) return undefined;
        averageMs = SMOOTHING * outcome.wallMs + (1 - SMOOTHING) * (averageMs ?? outcome.wallMs);
        workers.depth = Math.min(MAX_BATCH, 1 + Math.floor(BATCH_MS / averageMs));
        return outcome;
      } catch (error) {
        if (error instanceof WorkerDied) return unjudgedOutcome(LOST_WORKER, deathOf(error));
        throw error;
      }
    },
    close: () => workers.close(),
  };
}

/** The name of the problem of a run that ended its worker. Repeating such a run would end this process. */
const LOST_WORKER = 'worker';

const deathOf = ({ isOutOfMemory, message }: WorkerDied): string =>
  isOutOfMemory
    ? `The run filled the heap of its worker process: lower --time-limit or --rate, or ${moreMemoryAdvice()}.`
    : `The worker process ${message} during this run.`;

/** The outcome of a run that could not be judged. */
export function unjudgedOutcome(checker: string, because: string): RunOutcome {
  const nothing = { operations: 0, ops: {}, measures: {}, nemesis: {}, situations: {}, faults: 0 };
  return {
    valid: 'unknown',
    problems: { [checker]: { valid: 'unknown', because } },
    checklist: [undecided(checker, because)],
    ...nothing,
    virtualMs: 0,
    wallMs: 0,
  };
}

/** Returns a function that starts each piece of work when the one before has ended. */
function queue(): <T>(work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const result = last.then(work);
    last = result.catch(() => undefined);
    return result;
  };
}

export function outcomeOf(result: TestResult): RunOutcome {
  const { valid, checkers, operations, ops, nemesis, situations = {}, virtualMs, wallMs } = result;
  const problems = Object.fromEntries(notValid(checkers));
  const levels = heldLevels(checkers.consistency);
  const measures = measuresOf({ ...result, availability: checkers.availability });
  const { notReached = [], untriedPromises } = result.tested ?? {};
  // A search does not ask simulated nodes for their status, unless a wait or a promise needs it.
  const { leaderChanges: _, ...ofSimulation } = result.tested ?? {};
  const summary = {
    ...(notReached.length > 0 && { notReached }),
    ...(untriedPromises && { untriedPromises }),
    ...trialsAndWarningsIn([kindOfRun(result.plan).hasRealPrograms ? (result.tested ?? {}) : ofSimulation]),
    operations,
    ops,
    measures,
    nemesis,
    situations,
    faults: faultCount(result.tested?.faults),
    virtualMs,
    wallMs,
  };
  const episodes = result.tested?.episodes;
  return {
    valid,
    problems,
    checklist: checklistOf(result),
    ...(levels && { levels }),
    ...(valid === false && result.calls && { calls: result.calls }),
    ...(episodes && { episodes: episodeLines(episodes) }),
    ...(episodes?.serial && { episodeWarnings: serialWarnings(episodes.serial) }),
    ...summary,
  };
}

/** The outcome of a run that was made outside of a pool. */
export const outcomeWith = (result: TestResult): RunOutcome => ({ ...outcomeOf(result), result });

/** `withAnyVictim` for an outcome. */
export function outcomeWithAnyVictim(outcome: RunOutcome): RunOutcome {
  const { checkers, ...judged } = withAnyVictim({
    valid: outcome.valid,
    checkers: outcome.problems,
    checklist: itemsIn(outcome),
  });
  if (judged.checklist === outcome.checklist) return outcome;
  const problems = Object.fromEntries(notValid(checkers));
  return { ...outcome, ...judged, problems, ...(outcome.result && { result: withAnyVictim(outcome.result) }) };
}

/** The checklist of an outcome. The pool of a user's program may give only the verdicts. */
export const itemsIn = ({ checklist, valid, problems }: RunOutcome): readonly Item[] =>
  checklist ?? checklistOf({ checkers: valid === true ? { run: { valid } } : problems });

/** The first item that makes a campaign with this run unknown, whatever its other runs show. */
export const doubtIn = (outcome: RunOutcome): Item | undefined =>
  firstWith('doubt', { role: 'drawn', items: itemsIn(outcome) });

/** Whether a run is unknown only because some of its checks had nothing to judge. */
export const isIdle = (outcome: RunOutcome): boolean => outcome.valid === 'unknown' && doubtIn(outcome) === undefined;

const isAborted = (signal: AbortSignal | undefined): boolean => signal?.aborted === true;

export interface RunRequest {
  readonly plan: TestPlan;
  readonly options: PoolRunOptions;
}

export type WorkerMessage = { readonly outcome: RunOutcome | undefined } | SentError;

/** Runs a plan in a worker. */
export const messageOf = (plan: TestPlan, options: MeasuredOptions): Promise<WorkerMessage> =>
  measuredRun(plan, options).then((outcome) => ({ outcome }), sentErrorOf);

/** Returns the outcome in a worker's message, or throws its error. */
export function outcomeIn(message: WorkerMessage): RunOutcome | undefined {
  if ('outcome' in message) return message.outcome;
  throw errorIn(message);
}
