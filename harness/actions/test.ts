/** Runs a test and writes report.html into its stored run. The runner itself writes no report. */

import { writeResults } from '../../histories/runs/opened-run.ts';
import { hasReport, openRun } from '../../histories/store.ts';
import { warnIfRefused } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { hideSecretsIn } from '../core/secrets.ts';
import { runKeepingEpisodes } from '../explain/episode-traffic.ts';
import type { TestPlan } from '../plan/plan.ts';
import { MemoryWatch, moreMemoryAdvice } from '../runner/ending/memory-watch.ts';
import type { TestResult } from '../runner/result.ts';
import { warnByNode } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';

/** The report reads the history and the messages again, so it is only written if this much of the heap is used at most. */
const REPORT_SHARE = 0.25;

export async function runAndReport(plan: TestPlan, options: RunOptions): Promise<TestResult> {
  const { result, report } = await runBeforeReport(plan, options);
  await report();
  return result;
}

export interface HeldRun {
  readonly result: TestResult;
  /** Stores the result of the whole test with the run that shows it, which may be a later one. */
  conclude(judged: TestResult): Promise<void>;
}

/** For a run that more work follows. If it is valid, it has no verdict in the store until `conclude`, so a kill leaves none. */
export async function runAndHold(plan: TestPlan, options: RunOptions): Promise<HeldRun> {
  const { result, report } = await runBeforeReport(plan, { ...options, holdsBackValid: true });
  if (result.valid !== true) await report();
  return {
    result,
    async conclude(judged) {
      const { run, shortRuns, episodeRun } = judged;
      const isHeld = result.valid === true && run === result.run;
      if (run === null || (judged === result && !isHeld)) return;
      // Their reasons may be the messages of errors.
      storeResult(
        { ...judged, ...hideSecretsIn({ ...(shortRuns && { shortRuns }), ...(episodeRun && { episodeRun }) }) },
        options,
      );
      if (isHeld) await report();
      else if (hasReport(run)) await addReport(run, options.warn ?? warnByNode);
    },
  };
}

/** Replaces the results of a stored run. A full disk costs the stored record, and never the verdict. */
export function storeResult(result: TestResult, { warn = warnByNode }: Pick<RunOptions, 'warn'>): void {
  const { run } = result;
  if (run !== null) warnIfRefused(() => writeResults(run, result as unknown as Json), warn);
}

async function runBeforeReport(plan: TestPlan, options: RunOptions) {
  const { warn = warnByNode } = options;
  const memory = new MemoryWatch();
  let isShort = false;
  const result = await runKeepingEpisodes(plan, {
    ...options,
    onHistory(history) {
      // Measured now, because the history is garbage when the run has ended.
      isShort = options.store !== null && memory.isShort(REPORT_SHARE);
      options.onHistory?.(history);
    },
  });
  const report = async (): Promise<void> => {
    if (result.run === null || Object.hasOwn(result.checkers, 'memory')) return;
    if (isShort) warn(`the run has no report.html, because memory is short: ${moreMemoryAdvice()}`);
    else await addReport(result.run, warn);
  };
  return { result, report };
}

/** A failure is only a warning, because `harness report` can write the page later. */
export async function addReport(run: string, warn: (text: string) => void): Promise<void> {
  try {
    // Imported here, because runs without a store do not need the code that builds pages.
    const { writeReport } = await import('../report/html/index.ts');
    writeReport(openRun(run));
  } catch (error) {
    warn(`the run has no report.html: ${error instanceof Error ? error.message : String(error)}`);
  }
}
