/** `harness test`: runs one test and perhaps episodes and short runs after it, or a series with consecutive seeds, and prints the result. */

import { episodePlanAfter, episodeRunOf, episodesOverturn, hasEpisodeRun } from '../../actions/episode-run.ts';
import type { CauseFinder } from '../../actions/explain.ts';
import type { ShortRunOptions } from '../../actions/short-runs.ts';
import { type HeldRun, runAndHold } from '../../actions/test.ts';
import { StartFailure, UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { causeFields } from '../../explain/cause/steps.ts';
import { type TestPlan, withFabric } from '../../plan/plan.ts';
import { targetIn } from '../../plan/test.ts';
import type { TestResult } from '../../runner/result.ts';
import type { FirstRun, RunOptions } from '../../runner/run-options.ts';
import { asInterrupted, asUnfinished } from '../../runner/verdict/completion.ts';
import { discard, keepByRepeating, keepOrDrop } from '../../search/kept-runs.ts';
import { CI_FLAGS, CiOutputs } from '../ci-outputs.ts';
import type { Command, Session } from '../command.ts';
import { CONFIG_FLAGS, exitCodeOf, OUTPUT_FLAGS, STORE_FLAG, VERBOSE_FLAG } from '../command.ts';
import { crashOf, guardedRun } from '../crash.ts';
import { CAUSE_FLAGS, causeFinderOf } from '../explaining.ts';
import { prepareFabric } from '../fabric.ts';
import { harderSearch } from '../harder-search.ts';
import { writableStoreOf } from '../output-file.ts';
import { loadOwnTarget, openLoadFrom, PLAN_FLAGS, planFrom, replayLineWithConfig } from '../plan-flags.ts';
import { printRun } from '../print-result.ts';
import { Progress, runProgress, type Stage, startProgress, stepList } from '../progress.ts';
import { JOBS_FLAG, jobsOf } from '../shared-flags.ts';

export const test: Command = {
  name: 'test',
  summary: 'Start a cluster, send operations, inject faults, and check the history',
  takesSettings: true,
  flags: {
    ...PLAN_FLAGS,
    setting: {
      group: 'What to test:',
      describe: 'A setting of the target, such as pre-vote=off; repeat it for more settings',
      isConfigurable: false,
    },
    'test-count': {
      group: 'Repetition:',
      describe:
        'Make this many runs with consecutive seeds, and store only those that fail; 1 makes a single run, without the episodes and short runs that can follow it',
    },
    ...JOBS_FLAG,
    ...CAUSE_FLAGS,
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...CI_FLAGS,
    ...VERBOSE_FLAG,
    ...OUTPUT_FLAGS,
  },
  commonFlags: ['target', 'nemesis', 'workload', 'setting', 'env', 'time-limit', 'seed', 'verbose'],
  examples: [
    ['--nemesis partition', 'Test Raft with network partitions, in the simulation'],
    ['--nemesis all --test-count 100', 'Run 100 seeds with all nemeses'],
    ['--nemesis partition:majorities-ring,kill --nodes 7', 'Combine two nemeses; the partition has a chosen shape'],
    ['--bug answered-before-replication --time-limit 5', 'Plant a bug and see how it is found'],
    ['--target ./my-target.yaml --env local', 'Test your own system; see docs/1-start/1-test-a-cluster.md'],
    ['--seed 42 --json', 'Print the result as JSON'],
  ],
  async run({ values }, session) {
    const own = await loadOwnTarget(values, session.io.cwd);
    const requested = planFrom(values, own);
    const testCount = values.wholeNumber('test-count', { low: 1 }) ?? 1;
    const jobs = jobsOf(values);
    refuseLargeSeed(requested.seed, testCount);
    const store = writableStoreOf(values);
    const prepared = await prepareFabric(requested.fabric);
    if ('code' in prepared) return prepared.code;
    const plan = withFabric(requested, prepared.fabric);
    if (own?.simulationObstacle !== undefined && !values.has('env') && !session.isJson) {
      session.warn(`using real processes (--env ${plan.env}), because ${own.simulationObstacle}`);
    }
    const outputs = await CiOutputs.prepare(values, session);
    const causes = causeFinderOf(values, session);
    if (testCount > 1) {
      const { runSeries } = await import('../series.ts');
      return runSeries(
        { plan, testCount, jobs, store, replayOf: (one) => replayLineWithConfig(one, values), outputs, causes },
        session,
      );
    }
    const replayOf = (one: TestPlan): string => replayLineWithConfig(one, values);
    const target = own ?? targetIn(plan);
    const given = values.has('test-count') ? undefined : openLoadFrom(values, { plan, target });
    const short = given && { target, given, jobs, replayOf };
    return runOne({ plan, store, replay: replayOf(plan), outputs, causes, short }, session);
  },
};

export function refuseLargeSeed(seed: number, testCount: number): void {
  // Compares without adding, because a sum above MAX_SAFE_INTEGER would be rounded.
  if (seed <= Number.MAX_SAFE_INTEGER - (testCount - 1)) return;
  throw new UserError(`--seed ${seed} is too large for ${testCount} consecutive seeds: choose a smaller one`);
}

interface OneRun extends Pick<RunOptions, 'console' | 'firstRun'> {
  readonly plan: TestPlan;
  readonly store: string;
  readonly replay: string;
  readonly outputs: CiOutputs;
  readonly causes: CauseFinder;
  /** Left out: neither episodes nor short runs follow. */
  readonly short?: ShortRunOptions | undefined;
}

/** The runs of a test share one scale of progress. Each kind that can follow gets an equal part. */
function stagesOf({ plan, short }: OneRun): Record<'first' | 'episodes' | 'short', Stage> {
  const episodes = Number(short !== undefined && hasEpisodeRun({ plan, target: short.target }));
  const share = 1 / (1 + episodes + Number(short !== undefined && !kindOfRun(plan).hasRealPrograms));
  return {
    first: { from: 0, to: share },
    episodes: { step: 'second run, with episodes', from: share, to: 2 * share },
    short: { from: (1 + episodes) * share, to: 1 },
  };
}

export async function runOne(run: OneRun, session: Session): Promise<number> {
  const { result: first, conclude } = await runAndStore(run, session, stagesOf(run).first);
  const result = await withEpisodes(first, run, session)
    .then(async (soFar) => withFirstRun(await withShortRuns({ main: first, soFar }, run, session), [first, soFar]))
    .catch(async (error: unknown) => {
      await conclude(
        asUnfinished(first, 'The test was not checked to the end, because a later run ended with an error.'),
      );
      throw error;
    });
  await conclude(result);
  if (result.valid === false) new Progress(session).writeStep('searching for the cause', 1, result);
  const explain = () => run.causes.find(result);
  const { cause, standstill } = await printRun(result, { harder: harderSearch(result), explain }, session);
  session.printJson({
    ...result,
    ...(cause && causeFields(cause)),
    ...(standstill && { standstill }),
  } as unknown as Json);
  await run.outputs.writeRun(result);
  return run.outputs.exitCode(exitCodeOf(result.valid));
}

/** A later run has another seed or nemesis than the user has asked for. */
function withFirstRun(shown: TestResult, earlier: readonly [TestResult, TestResult]): TestResult {
  const [{ plan }] = earlier;
  const kept = earlier.filter(({ valid, run }) => valid !== true && run !== shown.run);
  return shown.plan === plan ? shown : { ...shown, firstRun: firstRunOf(plan, kept) };
}

const firstRunOf = ({ seed, nemesis }: TestPlan, earlier: readonly TestResult[]): FirstRun => ({
  seed,
  nemesis,
  keptRuns: [...new Set(earlier.flatMap(({ run }) => run ?? []))],
});

function runAndStore(run: OneRun, session: Session, stage: Stage, signal = session.io.interrupted): Promise<HeldRun> {
  const { plan, store, replay } = run;
  const progress = new Progress(session, stage);
  return guardedRun(run, () =>
    runAndHold(plan, {
      store,
      replay,
      console: run.console,
      firstRun: run.firstRun,
      signal,
      warn: (text) => session.warn(text),
      onStep: stepList(session),
      onStarting: startProgress(progress, session),
      onProgress: runProgress(progress),
    }),
  ).finally(() => progress.end());
}

const interruptedBefore = (work: string, first: TestResult): TestResult =>
  asInterrupted(first, `The test was interrupted before ${work} had ended.`);

/** Returns the run with episodes if it changes the verdict, or else the first run. The store keeps that run as its latest one. */
async function withEpisodes(first: TestResult, run: OneRun, session: Session): Promise<TestResult> {
  const { short, store } = run;
  if (short === undefined || first.valid === false || first.interrupted) return first;
  const plan = episodePlanAfter({ plan: run.plan, target: short.target }, short.given);
  if (plan === undefined) return first;
  const [replay, keeping] = [short.replayOf(plan), { store, warn: (text: string) => session.warn(text) }];
  const firstRun = firstRunOf(run.plan, [first]);
  try {
    const { result: second } = await runAndStore({ ...run, plan, replay, firstRun }, session, stagesOf(run).episodes);
    const isShown = second.interrupted ? second.valid === false : episodesOverturn(second, first);
    if (isShown) keepOrDrop(first, keeping);
    else discard(second, keeping);
    const episodeRun = episodeRunOf(second);
    if (isShown) return { ...second, episodeRun };
    return { ...(second.interrupted ? interruptedBefore('its run with episodes', first) : first), episodeRun };
  } catch (error) {
    // A system may not start behind the gate.
    if (!(error instanceof StartFailure)) throw error;
    const unfinished = asUnfinished(first, 'The cluster of the run with episodes did not start.');
    return { ...unfinished, episodeRun: { valid: 'unknown', because: error.message, replay } };
  }
}

/** Returns the short run that changes the verdict, or else the result so far. The store keeps it as its latest run. */
async function withShortRuns(
  { main, soFar }: Record<'main' | 'soFar', TestResult>,
  run: OneRun,
  session: Session,
): Promise<TestResult> {
  const { short, store } = run;
  if (short === undefined || soFar.valid === false || soFar.interrupted || kindOfRun(soFar.plan).hasRealPrograms)
    return soFar;
  const { makeShortRuns } = await import('../../actions/short-runs.ts');
  const signal = session.io.interrupted;
  const progress = new Progress(session, stagesOf(run).short);
  const { shortRuns, failure, unstored } = await makeShortRuns(main, {
    ...short,
    signal,
    crashOf: (error, plan) => crashOf(error, short.replayOf(plan)),
    onRun(runs, done) {
      progress.update(`short run ${runs + 1}`, done, 1);
      progress.writeStep(`short run ${runs + 1}`, done, main);
    },
  }).finally(() => progress.end());
  const { isLast: _isShown, ...withoutLast } = shortRuns;
  if (shortRuns.interrupted) return { ...interruptedBefore('its short runs', soFar), shortRuns };
  if (soFar.valid !== true && failure?.valid !== false) return { ...soFar, shortRuns: withoutLast };
  // A run without a result, such as one whose cluster did not start, cannot be shown in place of the first.
  if (failure === undefined)
    return { ...(shortRuns.doubt ? asUnfinished(soFar, 'A short run could not be judged.') : soFar), shortRuns };
  const keeping = { store, unstored, warn: (text: string) => session.warn(text) };
  const { plan, replay } = failure;
  // The run is short, so an interruption waits until it is stored.
  const storing = { step: `storing short run ${shortRuns.runs}`, from: 1, to: 1 };
  const firstRun = firstRunOf(run.plan, [main, soFar]);
  const repeat = async () =>
    (await runAndStore({ ...run, plan, replay, firstRun }, session, storing, new AbortController().signal)).result;
  const stored = await keepByRepeating(failure, keeping, repeat);
  keepOrDrop(soFar, keeping);
  return { ...stored, shortRuns, ...(soFar.episodeRun && { episodeRun: soFar.episodeRun }) };
}
