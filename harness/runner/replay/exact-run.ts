/**
 * Finds out whether a failure of unchanged programs is exact. It replays the run at most once, and not at all if an earlier run
 * has made the same calls. The replay never changes the verdict.
 */
import { writeResults } from '../../../histories/runs/opened-run.ts';
import { warnIfRefused } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { hideSecrets } from '../../core/secrets.ts';
import type { CallTrace } from '../../environments/environment.ts';
import type { TestResult } from '../result.ts';
import type { LiveOptions, RunOptions } from '../run-options.ts';
import { areSameCalls, type Calls, hashDifference, NO_VIOLATION, notExact } from './calls.ts';

type Run = (options: LiveOptions) => Promise<TestResult>;

interface Traced {
  readonly result: TestResult;
  readonly trace: CallTrace | undefined;
}

/** A failure that is not stored is a candidate of a search. If it stays, the run that stores it is its replay. */
export async function runAndCompare(run: Run, options: RunOptions, warn: (text: string) => void): Promise<TestResult> {
  const first = await traced(run, options);
  const { result } = first;
  const isFinding = options.firstCalls !== undefined || (result.valid === false && options.store !== null);
  // An interruption and a full heap end a run at an instant that no replay finds again.
  if (!isFinding || !result.calls || result.interrupted || Object.hasOwn(result.checkers, 'memory')) return result;
  const calls = await compared(result.calls, options, () => replayed(first, run, options));
  const whole = { ...result, calls };
  const { run: folder } = result;
  if (folder !== null) warnIfRefused(() => writeResults(folder, whole as unknown as Json), warn);
  return whole;
}

type Comparison = Pick<Calls, 'isExact' | 'difference'>;

async function compared(
  calls: Calls,
  { firstCalls, storedCalls }: RunOptions,
  replay: () => Promise<Comparison>,
): Promise<Calls> {
  // With other calls, the programs may have been built again, so the file says nothing about them.
  const stored = storedCalls && areSameCalls(storedCalls, calls) ? storedCalls : undefined;
  // Two runs that agree by chance do not take back a difference.
  const known = [firstCalls, stored].find((one) => one?.isExact === false);
  if (known !== undefined) return notExact(calls, known.difference ?? 'an earlier replay differed');
  const earlier = firstCalls ?? stored;
  if (earlier !== undefined && areSameCalls(earlier, calls)) return { ...calls, isExact: true };
  // The control of a run with breakpoints was its replay.
  if (calls.isExact && firstCalls === undefined) return calls;
  // A hash does not say where two runs part.
  const comparison = await replay();
  return firstCalls === undefined
    ? { ...calls, ...comparison }
    : notExact(calls, comparison.difference ?? hashDifference(firstCalls, calls));
}

async function replayed(first: Traced, run: Run, options: RunOptions): Promise<Comparison> {
  const { target, judging, signal, abandon = signal } = options;
  try {
    const second = await traced(run, {
      store: null,
      target,
      abandon,
      ...(judging && { judging }),
      // The first run has given the same warnings.
      warn: () => undefined,
      onStarting: (at) => options.onStarting?.(at),
      onProgress: (at) => options.onProgress?.({ ...at, isReplay: true }),
    });
    const difference = differenceOf(first, second);
    return difference === undefined ? { isExact: true } : { isExact: false, difference: hideSecrets(difference) };
  } catch (error) {
    if (abandon?.aborted) return {};
    const [reason] = (error instanceof Error ? error.message : String(error)).split('\n');
    return { isExact: false, difference: hideSecrets(`the replay ended with an error (${reason})`) };
  }
}

function differenceOf({ trace, result }: Traced, second: Traced): string | undefined {
  if (trace === undefined || second.trace === undefined) return 'the cluster of the replay did not start';
  if (!areSameCalls(trace, second.trace))
    return trace.firstDifference(second.trace) ?? hashDifference(trace, second.trace);
  return result.valid === false && second.result.valid !== false ? NO_VIOLATION : undefined;
}

async function traced(run: Run, options: LiveOptions): Promise<Traced> {
  let trace: CallTrace | undefined;
  const result = await run({
    ...options,
    onCalls(calls) {
      trace = calls;
    },
  });
  return { result, trace };
}
