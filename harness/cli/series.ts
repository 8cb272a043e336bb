/** Runs one plan with several consecutive seeds (`--test-count`). Valid runs are counted, but do not stay in the store. */

import type { Item } from '../../checkers/checker.ts';
import type { CauseFinder } from '../actions/explain.ts';
import { runAndReport } from '../actions/test.ts';
import { ClientMistake, StartFailure, UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { count, duration, HARNESS, number, speed } from '../core/wording.ts';
import { causeFields } from '../explain/cause/steps.ts';
import { shellPath } from '../explain/story.ts';
import type { TestPlan } from '../plan/plan.ts';
import { causeText } from '../report/cause.ts';
import { type Canvas, labelled, labelledCommand, labelledPath, paragraph, verdictWord } from '../report/layout.ts';
import { exactLines } from '../report/reproduction.ts';
import { listPart, type Parts, RANK, textPart } from '../report/screen.ts';
import { planText, reminder } from '../report/summary.ts';
import { standstillText } from '../report/terminal/activity.ts';
import {
  rowLines,
  serverRows,
  testedParts,
  testedRows,
  warningLines,
  warningPart,
  warningsOf,
} from '../report/tested.ts';
import type { Calls } from '../runner/replay/calls.ts';
import { notValid, type TestResult } from '../runner/result.ts';
import { checklistOf, crashed, undecided } from '../runner/verdict/checklist.ts';
import { unfinished } from '../runner/verdict/completion.ts';
import { type Checklist, decide } from '../runner/verdict/decide.ts';
import { addTested } from '../runner/verdict/tested.ts';
import { type Finished, outcomeOrThrow, runMany, type Task } from '../search/engine.ts';
import { isCutShort, keepByRepeating, keepOrDrop, type UnstoredRun } from '../search/kept-runs.ts';
import { outcomeWith, type RunOutcome, type RunPool, runPool } from '../search/run-pool.ts';
import type { CiOutputs, Series, SeriesFailure, SeriesRun } from './ci-outputs.ts';
import { exitCodeOf, type Session } from './command.ts';
import { crashReport, guardedRun } from './crash.ts';
import { EXIT } from './io.ts';
import { printScreen, standstillIn } from './print-result.ts';
import { Progress } from './progress.ts';

interface SeriesOptions {
  readonly plan: TestPlan;
  readonly testCount: number;
  readonly jobs?: number | undefined;
  readonly store: string;
  /** Returns the command line that repeats one run of the series. */
  replayOf(plan: TestPlan): string;
  readonly outputs?: CiOutputs;
  readonly causes?: CauseFinder;
}

/** Number of failing runs to store. The others can be repeated with their replay lines. */
const MAX_STORED = 10;

export async function runSeries(options: SeriesOptions, session: Session): Promise<number> {
  const pool = runPool(options.jobs);
  try {
    return await reportRuns(options, pool, session);
  } finally {
    await pool.close();
  }
}

async function reportRuns(options: SeriesOptions, pool: RunPool, session: Session): Promise<number> {
  const { plan, testCount, outputs, causes } = options;
  const { interrupted } = session.io;
  const startedAt = performance.now();
  let loop: string | undefined;
  const counts: Series['counts'] = { valid: 0, invalid: 0, unknown: 0, crashed: 0 };
  const failures: SeriesFailure[] = [];
  const runs: SeriesRun[] = [];
  const lists: Checklist[] = [];
  let virtualMs = 0;
  let sums: Pick<Series, 'tested' | 'servers'> = {};
  let searchingMs = 0;
  let progress = new Progress(session);
  const failureStore = new FailureStore(options.store, session);
  const showProgress = (): void =>
    progress.update(
      `run ${Math.min(runs.length + 1, testCount)} of ${testCount}, ${failures.length} failed`,
      runs.length,
      testCount,
    );
  showProgress();
  const tasks = tasksOf(options, failureStore, session);
  for await (const finished of runMany(tasks, { pool, count: testCount, signal: interrupted })) {
    const one = await judged(finished, failureStore);
    // After an interruption, a run counts only if it had already found a violation.
    if (interrupted.aborted && one.failure?.outcome !== 'invalid') continue;
    virtualMs += one.result?.virtualMs ?? 0;
    if (one.result !== undefined) sums = withRun(sums, one.result);
    runs.push({ seed: finished.task.plan.seed, seconds: (finished.outcome?.wallMs ?? 0) / 1000, failure: one.failure });
    lists.push({ role: 'requested', items: one.items });
    const outcome = one.failure?.outcome ?? 'valid';
    counts[outcome] = (counts[outcome] ?? 0) + 1;
    showProgress();
    if (one.failure === undefined) continue;
    progress.end();
    if (session.isVerbose) session.print(failureLines(one.failure, session));
    else if (outcome === 'invalid' && counts.invalid === 1)
      session.print(`${verdictWord(false, session.style)}  seed ${one.failure.seed} is the first that failed`);
    const searchedAt = performance.now();
    const cause = one.result && (await causes?.find(one.result));
    loop ??= await loopText(one.result, session);
    searchingMs += performance.now() - searchedAt;
    failures.push({ ...one.failure, ...(cause && causeFields(cause)) });
    if (cause !== undefined && session.isVerbose) session.print(`${causeText(cause, session)}\n`);
    if (plan.failFast && outcome === 'invalid') break;
    progress = new Progress(session);
  }
  progress.end();
  const wallMs = performance.now() - startedAt - searchingMs;
  const { seed } = plan;
  const isUnfinished = interrupted.aborted && runs.length < testCount;
  const because = `The series was interrupted after ${number(runs.length)} of ${count(testCount, 'runs')}.`;
  if (isUnfinished) lists.push({ role: 'requested', items: [unfinished(because)] });
  const { valid, hasCrashed } = decide(lists);
  const series = {
    valid,
    seed,
    testCount,
    counts,
    failures,
    ...sums,
    virtualMs,
    wallMs,
    interrupted: interrupted.aborted,
  };
  if (session.isVerbose) session.print([loop, seriesSummary(series, plan, session)].filter(Boolean).join('\n\n'));
  else printScreen(seriesParts(series, plan, loop, session), session);
  session.printJson(series as unknown as Json);
  await outputs?.writeSeries(series, plan, { runs, unfinished: isUnfinished ? because : undefined });
  const exitCode = hasCrashed ? EXIT.crash : exitCodeOf(valid);
  return outputs?.exitCode(exitCode) ?? exitCode;
}

function withRun(sums: Pick<Series, 'tested' | 'servers'>, { tested, madeWith }: TestResult): typeof sums {
  return {
    ...sums,
    ...(tested && { tested: sums.tested === undefined ? tested : addTested(sums.tested, tested) }),
    ...(madeWith?.servers && { servers: madeWith.servers }),
  };
}

interface OneRun extends Task {
  readonly replay: string;
  readonly signal: AbortSignal;
  warn(text: string): void;
}

function* tasksOf(
  { plan: first, replayOf }: SeriesOptions,
  failureStore: FailureStore,
  session: Session,
): Generator<OneRun> {
  const context = { signal: session.io.interrupted, warn: (text: string) => session.warn(text) };
  for (let seed = first.seed; ; seed++) {
    const plan = { ...first, seed };
    const replay = replayOf(plan);
    const one = { ...context, plan, replay, options: { replay, keepsResult: true } };
    yield kindOfRun(plan).hasVirtualTime ? one : { ...one, runHere: () => runInRealTime(one, failureStore.store) };
  }
}

async function runInRealTime(one: OneRun, store: string | null): Promise<RunOutcome | undefined> {
  const result = keepOrDrop(await runAndStore(one, store), { ...one, store });
  return isCutShort(result) ? undefined : outcomeWith(result);
}

/** Says how a run has failed, and stores it if it was simulated. */
async function judged(
  finished: Finished<OneRun>,
  failureStore: FailureStore,
): Promise<{ items: readonly Item[]; failure?: SeriesFailure; result?: TestResult }> {
  const { task } = finished;
  const { plan, replay } = task;
  try {
    const { result: first, problems, unstored } = outcomeOrThrow(finished);
    if (first?.valid === true) return { items: checklistOf(first), result: first };
    const result = first && (await failureStore.save(first, task, unstored));
    const [checker, verdict] = notValid(result?.checkers ?? problems)[0] ?? [null, undefined];
    const outcome: SeriesFailure['outcome'] = result?.valid === false ? 'invalid' : 'unknown';
    const run = result?.run ?? null;
    const failure = {
      seed: plan.seed,
      outcome,
      checker,
      because: verdict?.because ?? '',
      run,
      replay,
      ...(result?.calls && { calls: result.calls }),
    };
    return { items: checklistOf(result ?? { checkers: problems }), ...(result && { result }), failure };
  } catch (error) {
    const outcome = unjudgedOutcome(error);
    const because = error instanceof UserError ? error.message : crashReport(error);
    const failure: SeriesFailure = { seed: plan.seed, outcome, checker: null, because, run: null, replay };
    return { items: [outcome === 'crashed' ? crashed(because) : undecided(outcome, because)], failure };
  }
}

/**
 * The outcome of a run without a verdict. A StartFailure or ClientMistake affects one run. Any other UserError would
 * affect every run, so it is thrown and ends the series.
 */
function unjudgedOutcome(error: unknown): SeriesFailure['outcome'] {
  if (error instanceof StartFailure) return 'notStarted';
  if (error instanceof ClientMistake) return 'unknown';
  if (error instanceof UserError) throw error;
  return 'crashed';
}

function runAndStore(
  { plan, replay, signal, warn }: OneRun,
  store: string | null,
  firstCalls?: Calls,
): Promise<TestResult> {
  return guardedRun({ plan, store, replay }, () => runAndReport(plan, { store, replay, signal, warn, firstCalls }));
}

/**
 * Stores the first failing runs. If the store cannot be written, for example because the disk is full, the series
 * continues without storing.
 */
class FailureStore {
  readonly #session: Session;
  #store: string | null;
  #stored = 0;

  constructor(store: string, session: Session) {
    this.#store = store;
    this.#session = session;
  }

  get store(): string | null {
    return this.#store;
  }

  async save(result: TestResult, task: OneRun, unstored: UnstoredRun | undefined): Promise<TestResult> {
    const store = this.#store;
    if (store === null || this.#stored === MAX_STORED) return result;
    try {
      return await keepByRepeating(result, { ...task, store, unstored }, ({ firstCalls }) => {
        this.#stored++;
        return runAndStore(task, store, firstCalls);
      });
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.#session.warn(`${error.message}; the series continues, but its failing runs are no longer stored`);
      this.#store = null;
      return result;
    }
  }
}

export function failureLines(
  { seed, outcome, checker, because, run, replay, calls }: SeriesFailure,
  canvas: Canvas,
): string {
  const { style, width } = canvas;
  const word =
    outcome === 'crashed' || outcome === 'notStarted'
      ? style.bold(style.red(outcome === 'crashed' ? 'CRASHED' : 'NOT STARTED'))
      : verdictWord(outcome === 'invalid' ? false : 'unknown', style);
  const title = paragraph(`${word}  seed ${seed}${checker === null ? '' : `  ${checker}: ${because}`}`, width);
  return [
    title,
    // The message can contain a stack trace, which must not be wrapped.
    ...(checker === null ? [because] : []),
    ...(run === null ? [] : [labelledPath('  Stored', run, canvas)]),
    ...(outcome === 'invalid' ? exactLines({ calls }, canvas, '  Exact') : []),
    labelledCommand('  Replay', replay, canvas),
    '',
  ].join('\n');
}

async function loopText(result: TestResult | undefined, session: Session): Promise<string | undefined> {
  if (result === undefined || session.isJson) return undefined;
  const standstill = await standstillIn(result, session);
  const text = standstill && standstillText(standstill, session, { isShort: !session.isVerbose });
  return text && `The standstill of seed ${result.plan.seed}:\n${text}`;
}

/** The result on one screen. Failures with a cause come first, because each of them is of another kind. */
function seriesParts(series: Series, plan: TestPlan, loop: string | undefined, canvas: Canvas): Parts {
  const { valid, tested } = series;
  const weightOf = ({ cause, outcome }: SeriesFailure): number =>
    cause ? 3 : outcome === 'invalid' ? 2 : Number(outcome === 'crashed');
  const failures = series.failures.toSorted((a, b) => weightOf(b) - weightOf(a));
  const told = failures.map((one) => failureLines({ ...one, because: reminder(one.cause ?? one.because) }, canvas));
  const [first] = failures;
  return [
    seedsText(series, plan, canvas),
    '',
    listPart(RANK.tested, 'further runs', told, canvas, 1),
    textPart(RANK.story, loop, canvas),
    warningPart(warningsOf(valid, tested), canvas),
    ...(valid === false ? [] : [...testedParts(tested, canvas), '']),
    failures.length > 1
      ? textPart(
          RANK.story,
          labelled('Not valid', `seeds ${series.failures.map(({ seed }) => seed).join(', ')}`, canvas),
          canvas,
        )
      : undefined,
    countsText(series, canvas),
    first?.run ? labelledCommand('Explain', `${HARNESS} inspect ${shellPath(first.run)}`, canvas) : undefined,
  ];
}

const seedsText = ({ testCount }: Series, plan: TestPlan, { width }: Canvas): string =>
  paragraph(planText(plan, `seeds ${plan.seed} to ${plan.seed + testCount - 1}`), width);

function countsText({ valid, counts, testCount, interrupted }: Series, canvas: Canvas): string {
  const done = Object.values(counts).reduce((sum, n) => sum + n, 0);
  const why = interrupted ? 'interrupted' : 'stopped';
  const of = done < testCount ? `, ${why} after ${number(done)} of ${number(testCount)}` : '';
  const parts = Object.entries(counts).map(
    ([outcome, n]) => `${number(n)} ${outcome === 'notStarted' ? 'not started' : outcome}`,
  );
  return paragraph(
    `${verdictWord(valid, canvas.style)}  ${count(done, 'runs')}: ${parts.join(', ')}${of}`,
    canvas.width,
  );
}

export function seriesSummary(series: Series, plan: TestPlan, canvas: Canvas): string {
  const { valid, virtualMs, wallMs, tested, servers } = series;
  return [
    countsText(series, canvas),
    seedsText(series, plan, canvas),
    ...warningLines(valid, tested, canvas).map((text) => `\n${text}`),
    '',
    ...rowLines(
      [...(tested === undefined ? [] : testedRows(tested, canvas.style.yellow)), ...serverRows(servers)],
      canvas,
    ),
    labelled(
      'Speed',
      `${duration(virtualMs)} of the runs' time in ${duration(wallMs)}: ${speed(virtualMs, wallMs)} real time`,
      canvas,
    ),
  ].join('\n');
}
