/**
 * Writes results for CI: JUnit XML to the file that --junit names, and a job summary on GitHub, which is appended to
 * the file in GITHUB_STEP_SUMMARY.
 */
import { resolve } from 'node:path';
import type { Validity } from '../../checkers/checker.ts';
import { openRun } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import type { Versions } from '../core/versions.ts';
import type { CauseFields } from '../explain/cause/steps.ts';
import type { TestPlan } from '../plan/plan.ts';
import { causeLines } from '../report/cause.ts';
import type { JUnitCase, JUnitSuite } from '../report/formats/junit.ts';
import { planText } from '../report/summary.ts';
import { warningsOf } from '../report/tested.ts';
import type { Calls } from '../runner/replay/calls.ts';
import { COMPLETION, notValid, type TestResult } from '../runner/result.ts';
import type { Tested } from '../runner/verdict/tested.ts';
import type { Flags, Session } from './command.ts';
import { isBlank, type Values } from './config.ts';
import { EXIT } from './io.ts';
import { appendOutput, assertWritable, writeOutput } from './output-file.ts';

const SUMMARY = 'GITHUB_STEP_SUMMARY';

export const CI_FLAGS = {
  junit: {
    group: 'Output:',
    describe: 'Also write the verdicts to this file as JUnit XML, with a test case for each checker or seed',
  },
} as const satisfies Flags;

/** One run of a series. */
export interface SeriesRun {
  readonly seed: number;
  readonly seconds: number;
  readonly failure: SeriesFailure | undefined;
}

interface SeriesWork {
  readonly runs: readonly SeriesRun[];
  /** Why some runs were not made. */
  readonly unfinished: string | undefined;
}

export class CiOutputs {
  readonly #session: Session;
  readonly #junit: string | undefined;
  readonly #summary: string | undefined;
  #hasFailed = false;

  /** Call this before the runs: it refuses outputs that could not be written after them. */
  static async prepare(values: Values, session: Session): Promise<CiOutputs> {
    const outputs = new CiOutputs(values, session);
    if (outputs.#junit !== undefined) await (await import('../report/formats/junit.ts')).loadJunitBuilder();
    return outputs;
  }

  private constructor(values: Values, session: Session) {
    const { cwd, env } = session.io;
    const junit = values.text('junit');
    this.#session = session;
    this.#junit = junit === undefined ? undefined : resolve(cwd, junit);
    if (this.#junit !== undefined) assertWritable(this.#junit, '--junit');
    this.#summary = isBlank(env[SUMMARY] ?? '') ? undefined : env[SUMMARY];
  }

  /**
   * The exit code of the command. If the JUnit file could not be written, a valid or unknown run exits with an error.
   * An invalid run keeps its code.
   */
  exitCode(code: number): number {
    return this.#hasFailed && code !== EXIT.invalid ? EXIT.badArguments : code;
  }

  /** Calls `write`. A UserError is printed and changes the exit code, but does not end the command. */
  attempt(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#failed(error);
    }
  }

  #failed(error: unknown): void {
    if (!(error instanceof UserError)) throw error;
    this.#session.warn(error.message);
    this.#hasFailed = true;
  }

  /** Writes the result of one run. The formats are imported only when they are needed. */
  async writeRun(result: TestResult): Promise<void> {
    if (this.#junit === undefined && this.#summary === undefined) return;
    if (result.run === null) return this.#writeUnstored(result);
    // Uses the results in memory, because a full disk may have prevented storing them.
    const run = { ...openRun(result.run), results: result as unknown as Json };
    if (this.#junit !== undefined) {
      const { suiteOf } = await import('../report/formats/junit.ts');
      await this.writeJunit([suiteOf(run)]);
    }
    if (this.#summary !== undefined) {
      const { formats } = await import('../report/formats/index.ts');
      this.#append(await formats.github.write(run));
    }
  }

  /** Without its folder a run has no story, so it is told as a series of one run. */
  #writeUnstored({ valid, seed, checkers, replay, plan, virtualMs, wallMs, interrupted }: TestResult): Promise<void> {
    const outcome = valid === true ? 'valid' : valid === false ? 'invalid' : 'unknown';
    const [checker = null, verdict] = notValid(checkers)[0] ?? [];
    const failures: readonly SeriesFailure[] =
      outcome === 'valid' ? [] : [{ seed, outcome, checker, because: verdict?.because ?? '', run: null, replay }];
    const counts = { valid: 0, invalid: 0, unknown: 0, crashed: 0, [outcome]: 1 };
    const series = { valid, seed, testCount: 1, counts, failures, virtualMs, wallMs, interrupted };
    const runs = [{ seed, seconds: wallMs / 1000, failure: failures[0] }];
    return this.writeSeries(series, plan, { runs, unfinished: undefined });
  }

  async writeSeries(series: Series, plan: TestPlan, work: SeriesWork): Promise<void> {
    if (this.#junit !== undefined) await this.writeJunit([seriesSuite(series, plan, work)]);
    if (this.#summary === undefined) return;
    const { seriesMarkdown } = await import('../report/formats/markdown.ts');
    const { valid, counts, failures, seed, testCount, servers } = series;
    this.#append(
      seriesMarkdown({
        valid,
        plan: planText(plan, `seeds ${seed} to ${seed + testCount - 1}`),
        counts,
        failures,
        servers,
        warnings: [work.unfinished ?? [], warningsOf(valid, series.tested)].flat(),
      }),
    );
  }

  /** Writes test suites and a summary that the command has already formatted. */
  async write(suites: readonly JUnitSuite[], markdown: string): Promise<void> {
    await this.writeJunit(suites);
    this.#append(markdown);
  }

  async writeJunit(suites: readonly JUnitSuite[]): Promise<void> {
    if (this.#junit === undefined) return;
    const { junitXml } = await import('../report/formats/junit.ts');
    try {
      writeOutput(this.#junit, await junitXml(suites), '--junit');
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Appends to the job summary. The path comes from the CI system, so an error is only a warning. */
  #append(markdown: string): void {
    if (this.#summary === undefined) return;
    try {
      appendOutput(this.#summary, markdown, SUMMARY);
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.#session.warn(`${error.message}; this test is missing in the job summary`);
    }
  }
}

function seriesSuite({ wallMs }: Series, plan: TestPlan, { runs, unfinished }: SeriesWork): JUnitSuite {
  const name = `${plan.target}-${plan.workload}`;
  const className = `harness.${plan.env}.${name}`;
  const cases = runs.map(
    ({ seed, seconds, failure }): JUnitCase => ({
      name: `seed ${seed}`,
      className,
      seconds,
      valid: failure === undefined ? true : failure.outcome === 'invalid' ? false : 'unknown',
      ...(failure === undefined
        ? {}
        : {
            message: failure.checker === null ? failure.because : `${failure.checker}: ${failure.because}`,
            text: [failure.because, ...whyLines(failure), '', `Replay: ${failure.replay}`, ''].join('\n'),
          }),
    }),
  );
  if (unfinished !== undefined) cases.push({ name: COMPLETION, className, valid: 'unknown', message: unfinished });
  return { name, properties: { plan: planText(plan) }, seconds: wallMs / 1000, cases };
}

function whyLines({ cause, steps, interleaving }: SeriesFailure): readonly string[] {
  return cause === undefined || steps === undefined ? [] : ['', ...causeLines({ cause, steps, interleaving })];
}

/** A run of a series that was not valid, that crashed the harness, or whose cluster did not start. */
export type SeriesFailure = {
  readonly seed: number;
  readonly outcome: 'invalid' | 'unknown' | 'crashed' | 'notStarted';
  readonly checker: string | null;
  readonly calls?: Calls;
  readonly because: string;
  readonly run: string | null;
  readonly replay: string;
} & Partial<CauseFields>;

export type Series = {
  readonly valid: Validity;
  readonly seed: number;
  readonly testCount: number;
  /** `notStarted` counts runs whose cluster did not start. It is missing if there were none. */
  readonly counts: { valid: number; invalid: number; unknown: number; crashed: number; notStarted?: number };
  readonly failures: readonly SeriesFailure[];
  /** Of all runs that were judged, together. */
  readonly tested?: Tested;
  /** The versions of the tested servers. */
  readonly servers?: Versions;
  readonly virtualMs: number;
  readonly wallMs: number;
  readonly interrupted: boolean;
};
