/**
 * Makes the short, varied runs of `harness test`, until one is invalid or their work is done. Work is counted in events of
 * the simulation and in the order of the plans, so the result depends neither on the machine nor on its cores. Nothing is stored.
 */

import { setImmediate as afterEvents } from 'node:timers/promises';
import { isService, type Target } from '../../targets/target.ts';
import type { FixedOptions } from '../campaign/draws/index.ts';
import { shortPlans } from '../campaign/draws/index.ts';
import { ProgramMistake, UserError } from '../core/errors.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { ShortRuns, TestResult } from '../runner/result.ts';
import { overturns } from '../runner/verdict/checklist.ts';
import { isMadeUpFor, type Served } from '../runner/verdict/tested.ts';
import { runMany, type Task } from '../search/engine.ts';
import type { UnstoredRun } from '../search/kept-runs.ts';
import { doubtIn, outcomeWithAnyVictim, runPool } from '../search/run-pool.ts';

export interface ShortRunOptions {
  readonly target: Target;
  /** The options that the user has chosen. */
  readonly given: FixedOptions;
  /** Default: 1, because workers would need longer to start than these runs take. */
  readonly jobs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  replayOf(plan: TestPlan): string;
  /** Returns the error to throw for an error of the harness in this run. */
  crashOf?(error: unknown, plan: TestPlan): unknown;
  /** `done` is the share of the work, from 0 to 1. */
  onRun?(runs: number, done: number): void;
}

export interface AfterShortRuns {
  readonly shortRuns: ShortRuns;
  /** The run that changes the verdict: an invalid one, or else the first that could not decide. */
  readonly failure?: TestResult;
  readonly unstored?: UnstoredRun | undefined;
}

export async function makeShortRuns(first: TestResult, options: ShortRunOptions): Promise<AfterShortRuns> {
  const { target, signal } = options;
  const budget = budgetOf(target, first);
  const counts: { -readonly [field in keyof ShortRuns]: ShortRuns[field] } = {
    runs: 0,
    valid: 0,
    unknown: 0,
    operations: 0,
    faults: 0,
  };
  const pool = runPool(options.jobs ?? 1);
  const served: Served[] = [];
  let work = 0;
  let undecided: AfterShortRuns | undefined;
  try {
    options.onRun?.(0, 0);
    for await (const finished of runMany(tasksOf(first.plan, options), { pool, signal, lookahead: 2 * pool.jobs })) {
      const { task, outcome } = finished;
      if (outcome === undefined && finished.error instanceof ProgramMistake) {
        throw new ProgramMistake(`${finished.error.message}; in the run ${options.replayOf(task.plan)}`);
      }
      // A drawn cluster that does not start, for example, is a doubt, and a later run may still find a violation.
      if (outcome === undefined && !(finished.error instanceof UserError)) {
        throw options.crashOf?.(finished.error, task.plan) ?? finished.error;
      }
      counts.runs++;
      counts.operations += outcome?.operations ?? 0;
      counts.faults += outcome?.faults ?? 0;
      const judged = outcome && outcomeWithAnyVictim(outcome);
      if (judged?.result && overturns(judged.result, first)) {
        if (judged.valid === false) return { shortRuns: counts, failure: judged.result, unstored: judged.unstored };
        undecided ??= { shortRuns: { ...counts, isLast: true }, failure: judged.result };
      }
      counts[judged?.valid === true ? 'valid' : 'unknown']++;
      const tested = outcome?.valid === true ? outcome.result?.tested : undefined;
      if (tested?.served !== undefined && tested.warning === undefined) served.push(tested.served);
      if (first.tested !== undefined && isMadeUpFor(first.tested, served)) counts.servedEnough = true;
      const because =
        outcome === undefined ? Object(finished.error).message : doubtIn(outcomeWithAnyVictim(outcome))?.because;
      if (because !== undefined) counts.doubt ??= { because, replay: options.replayOf(task.plan) };
      work += outcome?.result === undefined ? budget / 4 : workOf(target, outcome.result);
      // After an abort, the work may be that of later runs, which had ended before an earlier one.
      if (work >= budget) break;
      options.onRun?.(counts.runs, work / budget);
      // A short run never lets the event loop run, so Ctrl+C would wait for the last one.
      await afterEvents();
    }
  } finally {
    await pool.close();
  }
  return undecided ?? { shortRuns: { ...counts, ...(signal?.aborted && { interrupted: true }) } };
}

function* tasksOf(first: TestPlan, { target, given, replayOf }: ShortRunOptions): Generator<Task> {
  try {
    for (const plan of shortPlans({ plan: first, target }, given)) {
      yield { plan, options: { replay: replayOf(plan), keepsResult: true } };
    }
  } catch (error) {
    // The target refuses all other plans. The first run stands, and the count says that no others were made.
    if (!(error instanceof UserError)) throw error;
  }
}

/**
 * The short runs cost as much as the first run of a service, or a few times that of a program, whose first run spends
 * much of its time on compiling.
 */
function budgetOf(target: Target, first: TestResult): number {
  const work = workOf(target, first);
  return isService(target) ? work : Math.min(Math.max(USUAL_WORK, 2 * work), 4 * work);
}

/** Nearly three minutes of Raft. A first run that mostly stood still was cheap, and has tested little. */
const USUAL_WORK = 220_000;
/** In events. A node of a service loads its modules, or starts a database, at each start. */
const WORK = { run: 500, operation: 5, fault: 90, startOfService: 2_000 };

function workOf(target: Target, { counts: { events = 0, starts = 0 }, operations, faults = 0 }: TestResult): number {
  const ofFaults = isService(target) ? WORK.startOfService * starts : WORK.fault * faults;
  return WORK.run + events + WORK.operation * operations + ofFaults;
}
