/**
 * Runs a plan, and stores what only the run itself knows about its failed episodes: the statements of real processes. Their
 * traffic has passwords, so it stays in memory until it is explained. Each race also gets its reproduction.
 */
import { tokens } from '../core/tokens.ts';
import type { Traffic } from '../environments/gate/traffic.ts';
import { hasEpisodes, type TestPlan } from '../plan/plan.ts';
import type { TestResult } from '../runner/result.ts';
import { runTest, warnByNode } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';

/** An episode after more traffic is explained from a replay. */
const MAX_BYTES = 96 * 2 ** 20;
/** What a chunk needs beside its bytes, also while it is read. */
const CHUNK_BYTES = 400;

export function runKeepingEpisodes(plan: TestPlan, options: RunOptions, run = runTest): Promise<TestResult> {
  if (!hasEpisodes(plan) || options.store === null) return run(plan, options);
  const { target, warn = warnByNode } = options;
  const traffic: Traffic[] = [];
  let [bytes, untilNs] = [0, Number.POSITIVE_INFINITY];
  const onTraffic = (one: Traffic): void => {
    bytes += one.bytes.length + CHUNK_BYTES;
    if (bytes <= MAX_BYTES) traffic.push(one);
    else untilNs = Math.min(untilNs, one.timeNs);
  };
  return tokens.keepDuring(async () => {
    const result = await run(plan, { ...options, onTraffic });
    if (result.valid !== false || result.run === null) return result;
    try {
      const { storeEpisodes } = await import('./failed-episodes.ts');
      await storeEpisodes({ ...result, run: result.run }, { traffic, untilNs }, target);
    } catch (error) {
      // This must not cost the verdict.
      warn(`the failed episodes were not stored: ${error instanceof Error ? error.message : String(error)}`);
    }
    return result;
  });
}
