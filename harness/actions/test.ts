/** Runs a test and writes report.html into its stored run. The runner itself writes no report. */

import { openRun } from '../../histories/store.ts';
import { runKeepingEpisodes } from '../explain/episode-traffic.ts';
import type { TestPlan } from '../plan/plan.ts';
import { MemoryWatch, moreMemoryAdvice } from '../runner/ending/memory-watch.ts';
import type { TestResult } from '../runner/result.ts';
import { warnByNode } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';

/** The report reads the history and the messages again, so it is only written if this much of the heap is used at most. */
const REPORT_SHARE = 0.25;

export async function runAndReport(plan: TestPlan, options: RunOptions): Promise<TestResult> {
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
  if (result.run === null || Object.hasOwn(result.checkers, 'memory')) return result;
  if (isShort) warn(`the run has no report.html, because memory is short: ${moreMemoryAdvice()}`);
  else await addReport(result.run, warn);
  return result;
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
