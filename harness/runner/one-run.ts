/**
 * Makes exactly one run, from a test to its result. An operation travels this way: the generator proposes it,
 * `interpreter.ts` gives it to a client, its recorder adds both events to the history, `run-writer.ts` stores them, and
 * `judge.ts` checks the whole history. `deployment.ts` starts the cluster, and `live-run.ts` takes it through the phases
 * of `phases.ts`. `repeats.ts` decides whether another run follows.
 */

import type { Verdict } from '../../checkers/checker.ts';
import { ProgramMistake, StartFailure, UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { hideSecretsIn } from '../core/secrets.ts';
import { storedVariables } from '../core/variables.ts';
import type { CallTrace } from '../environments/environment.ts';
import { InterruptedStart } from '../environments/launch/interrupted-start.ts';
import type { LockstepRun } from '../environments/lockstep/run.ts';
import { netOf } from '../environments/maelstrom/net.ts';
import { madeWith } from '../plan/made-with.ts';
import { nodeNames, type TestPlan } from '../plan/plan.ts';
import { replayLine } from '../plan/replay-line.ts';
import type { Test } from '../plan/test.ts';
import { failsAs } from './bug/failure.ts';
import { TOLERANCES } from './bug/symptom.ts';
import type { Probe } from './clients/mixed-users.ts';
import { type Deployment, deploy } from './deployment.ts';
import { PartFailedAtStart } from './ending/failed-part.ts';
import { violationOfFirstStart } from './ending/first-start.ts';
import { moreMemoryAdvice } from './ending/memory-watch.ts';
import { collisionIn } from './ending/start-collision.ts';
import { LiveRun } from './live-run.ts';
import { withLockstep, withLockstepDoubt } from './replay/lockstep-run.ts';
import { START, type TestResult } from './result.ts';
import { DeploymentSteps, type LiveOptions, warnByNode } from './run-options.ts';
import { NodesHaveMet, sharingIfNeeded } from './shared-folders.ts';
import { hiddenHistory, judgeAndHide } from './storing/hidden-run.ts';
import { RunWriter } from './storing/run-writer.ts';
import { suspectedTrials } from './trials/blame.ts';
import { checkedBy, checklistOf, ofHarness, withDoubt } from './verdict/checklist.ts';
import { asUnfinished } from './verdict/completion.ts';
import { type JudgedRun, judgeRun } from './verdict/judge.ts';
import { withLostWrite } from './verdict/lost-write.ts';
import { testedBy } from './verdict/tested.ts';
import { isStalled } from './watchers/last-statuses.ts';

/** What is known about a run before its result is stored. */
export interface RunToReview {
  readonly judged: JudgedRun;
  readonly isStoppedByChecker: boolean;
  readonly lockstep: LockstepRun | undefined;
  readonly calls: Omit<CallTrace, 'firstDifference'> | undefined;
}

/** The verdict that counts, or else a reason why the run does not. The store then keeps nothing of it. */
export type Reviewed<Reason> =
  { readonly judged: JudgedRun; readonly isExact?: boolean } | { readonly discarded: Reason };

interface Attempt<Reason> {
  readonly plan: TestPlan;
  /** A value of `performance.now()`, from which the duration counts. */
  readonly startedAt: number;
  review(run: RunToReview): Promise<Reviewed<Reason>>;
}

type Outcome<Reason> = TestResult | { readonly discarded: Reason };

export function runOnce<Reason>(test: Test, options: LiveOptions, attempt: Attempt<Reason>): Promise<Outcome<Reason>> {
  return withLockstep(test, options, (bound, lockstep) =>
    sharingIfNeeded(
      bound,
      options,
      (own) => runAndJudge(bound, own, { ...attempt, lockstep }),
      (own) => recordUnstored(bound, own),
    ),
  );
}

async function runAndJudge<Reason>(
  test: Test,
  options: LiveOptions,
  { plan, startedAt, review, lockstep }: Attempt<Reason> & Pick<RunToReview, 'lockstep'>,
): Promise<Outcome<Reason>> {
  const { warn = warnByNode } = options;
  // Searches make thousands of runs that are not stored, and would hash the same files for each.
  const versions = options.store === null ? undefined : madeWith(plan, test.target);
  const writer = RunWriter.create(plan, options.store, warn, versions, test);
  if (options.firstRun !== undefined) writer.addFirstRun(options.firstRun);
  try {
    const recorded = await recordRun(
      test,
      lockstep ? { ...options, signal: lockstep.interruption.signal } : options,
      writer,
    );
    if (versions !== undefined) writer.addVariables(storedVariables(test.target.location));
    if ('start' in recorded) return resultOfStart(recorded.start, { plan, options, writer, startedAt });
    const { history, report, elapsedMs, mismatches, coverage, takeovers, steps, isOutOfMemory, calls } = recorded;
    options.onHistory?.(hiddenHistory(history, nodeNames(plan)));
    // An interrupted run is judged too, so the judge does not get its signal.
    const signal = options.abandon ?? new AbortController().signal;
    const shown = await judgeAndHide(recorded, nodeNames(plan), (run) =>
      judgeRun(test, run.history, run.report, signal, options.judging),
    );
    const { judgedWithSecrets } = shown;
    options.abandon?.throwIfAborted();
    const reviewed = await review({
      judged: shown.judged,
      isStoppedByChecker: recorded.isStoppedByChecker,
      lockstep,
      calls,
    });
    if ('discarded' in reviewed) {
      writer.discard();
      return reviewed;
    }
    const { judged: part, isExact } = reviewed;
    const whole = isOutOfMemory ? endedByMemory(part, elapsedMs) : part;
    const mistake = hideSecretsIn(lockstep?.mistake);
    const interrupted = options.signal?.aborted === true;
    const soFar = withLockstepDoubt(whole, mistake, options);
    const judged = interrupted ? asUnfinished(soFar, 'The run was interrupted before its end.') : soFar;
    const warnings = { ...shown.report.warnings, ...hideSecretsIn(lockstep?.warnings) };
    const records = { history: shown.history, states: writer.states };
    const net = netOf(report.counts, judged.operations);
    const result: TestResult = {
      version: plan.version,
      valid: judged.valid,
      seed: plan.seed,
      run: writer.path,
      replay: options.replay ?? replayLine(plan),
      checkers: kindOfRun(plan).hasRealPrograms ? withLostWrite(judged.checkers, records) : judged.checkers,
      checklist: checklistOf(judged),
      ops: judged.ops,
      nemesis: judged.nemesis,
      tested: testedBy(test, shown.history, judged.checkers, {
        ...shown.report,
        takeovers,
        warnings,
        failedIn: suspectedTrials(shown.history, judged.checkers).at(-1)?.name,
      }),
      counts: report.counts,
      ...(report.durations && { durations: report.durations }),
      ...(isStalled(judged) && shown.report.nodes && { nodes: shown.report.nodes }),
      ...(net && { net }),
      ...hideSecretsIn(coverage),
      operations: judged.operations,
      virtualMs: elapsedMs,
      wallMs: performance.now() - startedAt,
      ...(steps.length === 0 ? {} : { steps }),
      interrupted,
      ...(plan.reproduction && {
        reproduction: {
          failed: failsAs(judged.checkers, plan.reproduction.failure, TOLERANCES.replay),
          misfits: hideSecretsIn(mismatches ?? []),
        },
      }),
      ...(report.answers && { answers: report.answers }),
      ...(calls && { calls: { ...fieldsOf(calls), ...(isExact && { isExact }) } }),
      ...(judgedWithSecrets.length > 0 && { judgedWithSecrets }),
      ...(writer.madeWith && { madeWith: writer.madeWith }),
      plan,
    };
    writer.finish(result, shown.history, options);
    if (mistake !== undefined && result.valid !== false) {
      throw new ProgramMistake(result.run === null ? mistake : `${mistake}; the run is in ${result.run}`);
    }
    return result;
  } finally {
    if (lockstep !== undefined) writer.writeEvents((node) => lockstep.eventsOf(node));
    writer.close();
  }
}

const fieldsOf = ({ count, hash, breakpoints }: NonNullable<RunToReview['calls']>) => ({
  count,
  hash,
  ...(breakpoints && { breakpoints }),
});

/** Makes the one run of a probe, which needs only a verdict and a history. */
export const probeOf =
  ({ signal, abandon }: LiveOptions): Probe =>
  async (test) => {
    const record = (options: LiveOptions) => recordUnstored(test, options);
    const run = await sharingIfNeeded(test, { store: null, abandon, ...(signal && { signal }) }, record, record);
    if (run === undefined || 'start' in run || signal?.aborted) return undefined;
    const { valid } = await judgeRun(test, run.history, run.report, new AbortController().signal);
    return { valid, history: run.history };
  };

async function recordUnstored(test: Test, options: LiveOptions) {
  const writer = RunWriter.create(test.plan, null, warnByNode, undefined, test);
  try {
    return await recordRun(test, options, writer);
  } catch (error) {
    // The run itself reports the mistake, with the logs of its nodes.
    if (error instanceof UserError) return undefined;
    throw error;
  } finally {
    writer.close();
  }
}

const INTERRUPTED_START: Verdict = {
  valid: 'unknown',
  because: 'The run was interrupted before its cluster was ready.',
};

/** Stores and returns the result of a run that ended before its first operation. */
function resultOfStart(
  verdict: Verdict,
  { plan, options, writer, startedAt }: { plan: TestPlan; options: LiveOptions; writer: RunWriter; startedAt: number },
): TestResult {
  const { valid, checkers, checklist } = checkedBy(ofHarness({ [START]: verdict }));
  const result: TestResult = {
    version: plan.version,
    valid,
    seed: plan.seed,
    run: writer.path,
    replay: options.replay ?? replayLine(plan),
    checkers,
    checklist,
    ops: {},
    nemesis: {},
    counts: {},
    operations: 0,
    virtualMs: 0,
    wallMs: performance.now() - startedAt,
    interrupted: options.signal?.aborted === true,
    ...(plan.reproduction && {
      reproduction: { failed: failsAs(checkers, plan.reproduction.failure, TOLERANCES.replay), misfits: [] },
    }),
    ...(writer.madeWith && { madeWith: writer.madeWith }),
    plan,
  };
  options.onHistory?.([]);
  writer.clusterStarted();
  writer.finish(result, [], options);
  return result;
}

/** A violation in the part that ran stays one. Without it, the run is unknown, because its end was not tested. */
function endedByMemory(judged: JudgedRun, elapsedMs: number): JudgedRun {
  const because =
    `The run ended after ${Math.round(elapsedMs / 1_000)} s, because memory ran out: ` +
    `lower --time-limit or --rate, or ${moreMemoryAdvice()}.`;
  return withDoubt(judged, 'memory', because);
}

/** Neither the result nor the error of a run counts if another one replaces it. */
function recordRun(test: Test, options: LiveOptions, writer: RunWriter) {
  return runPhases(test, options, writer).finally(() => {
    if (options.isReplaced?.() !== true) return;
    writer.discard();
    throw new NodesHaveMet();
  });
}

/**
 * Runs all phases on a cluster. The cluster is garbage when this returns, so judging does not compete with it for
 * memory.
 */
async function runPhases(test: Test, options: LiveOptions, writer: RunWriter) {
  const steps = new DeploymentSteps(options.onStep);
  const connect = (deployment: Deployment) => new LiveRun(test, options, writer, deployment);
  const run = await deploy({ test, options, writer, steps }, connect).catch(async (error: unknown) => {
    if (error instanceof PartFailedAtStart) return { start: hideSecretsIn(error.verdict) };
    if (error instanceof InterruptedStart) return { start: violationOfFirstStart(error) };
    const collision = await collisionIn(error, test, options);
    if (collision !== undefined) return { start: collision };
    if (error instanceof StartFailure && options.signal?.aborted === true) return { start: INTERRUPTED_START };
    if (error instanceof StartFailure) throw writer.explainStartFailure(error);
    // The run was refused before it began, and the error says why: keep no empty run in the store.
    if (error instanceof UserError) writer.discard();
    throw error;
  });
  if ('start' in run) return run;
  const report = await run.complete();
  options.onProgress?.({ ...run.progress, phase: 'checking' });
  const { history, elapsedMs, mismatches, coverage, takeovers, isOutOfMemory, isStoppedByChecker, calls } = run;
  if (calls !== undefined) options.onCalls?.(calls);
  return {
    calls: calls && { count: calls.count, hash: calls.hash, breakpoints: calls.breakpoints, traps: calls.traps },
    history,
    report,
    elapsedMs,
    mismatches,
    coverage,
    takeovers,
    isOutOfMemory,
    isStoppedByChecker,
    steps: steps.finished,
  };
}
