/**
 * The rule for which runs stay in the store, for series, campaigns, replays and the library. A run in real time cannot
 * be repeated, so it is stored while it runs, and dropped afterwards. A simulated run is not stored at first, and is
 * repeated if it has to stay. If a violation does not repeat, the store gets the history that showed it.
 */
import type { Op } from '../../histories/op.ts';
import { removeRun } from '../../histories/store.ts';
import { warnIfRefused } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { type Calls, unrepeated } from '../runner/replay/calls.ts';
import type { TestResult } from '../runner/result.ts';
import { warnByNode } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';
import { RunWriter } from '../runner/storing/run-writer.ts';

type Store = Pick<RunOptions, 'store' | 'warn'>;

/** What is left of an invalid run that was made without a store. */
export interface UnstoredRun {
  readonly result: TestResult;
  readonly history: readonly Op[];
}

/** Invalid and unknown runs always stay. By default no others do, because a thousand of them would fill the disk. */
export interface Keeping extends Store {
  readonly keepsValid?: boolean;
  readonly keepsCutShort?: boolean;
}

/** Such a run shows nothing. A violation counts even if the run was interrupted, and so does a checker that hangs. */
export const isCutShort = ({ valid, interrupted, checkers }: TestResult): boolean =>
  interrupted && valid !== false && !Object.values(checkers).some((one) => one.valid === 'unknown' && one.isUnanswered);

/** Removes a stored run unless it has to stay. The result then names no run. */
export function keepOrDrop(result: TestResult, keeping: Keeping): TestResult {
  const stays = isCutShort(result) ? keeping.keepsCutShort : result.valid !== true || keeping.keepsValid;
  if (stays === true) return result;
  discard(result, keeping);
  return { ...result, run: null };
}

/** Stores a simulated run that has to stay, with `repeat`. Returns any other result as it is. */
export async function keepByRepeating(
  first: TestResult,
  options: Store & Pick<RunOptions, 'signal'> & { readonly unstored?: UnstoredRun | undefined },
  repeat: (compared: { readonly firstCalls: Calls | undefined }) => Promise<TestResult>,
): Promise<TestResult> {
  // A run that was not judged may have ended its worker, and would end this process too.
  const isJudged = first.tested !== undefined || first.valid === false;
  if (first.valid === true || !kindOfRun(first.plan).hasVirtualTime || !isJudged) return first;
  const asItWas = (result: TestResult): TestResult =>
    options.unstored ? { ...result, run: storeAfterwards({ ...options.unstored, result }, options) } : result;
  if (options.signal?.aborted) return asItWas(first);
  const firstCalls = first.valid === false ? first.calls : undefined;
  const stored = await repeat({ firstCalls });
  // An interruption, or a target that is not deterministic, must not take back a verdict.
  if (stored.valid === false || (stored.valid === first.valid && !stored.interrupted)) return stored;
  discard(stored, options);
  return asItWas(firstCalls ? { ...first, calls: unrepeated(firstCalls, stored) } : first);
}

/** Stores the plan, the history and the results, and returns the folder. The logs and the messages were not recorded. */
export function storeAfterwards({ result, history }: UnstoredRun, { store, warn = warnByNode }: Store): string | null {
  let run: string | null = null;
  warnIfRefused(() => {
    const writer = RunWriter.create(result.plan, store, warn);
    run = writer.path;
    writer.clusterStarted();
    for (const op of history) writer.append(op);
    writer.finish({ ...result, run }, history);
    writer.close();
  }, warn);
  return run;
}

/** A run that cannot be removed costs space, and never the verdict. */
export function discard({ run }: Pick<TestResult, 'run'>, { store, warn = warnByNode }: Store): void {
  if (run !== null && store !== null) warnIfRefused(() => removeRun(store, run), warn);
}
