/** What a run needs in addition if its nodes are in lockstep: it ends at a mistake of the program, and is confirmed in new processes. */

import type { Target } from '../../../targets/target.ts';
import type { InLockstep, LockstepRun } from '../../environments/lockstep/run.ts';
import type { Test } from '../../plan/test.ts';
import { failureOf } from '../bug/failure.ts';
import type { LiveOptions } from '../run-options.ts';
import { withDoubt } from '../verdict/checklist.ts';
import type { JudgedRun } from '../verdict/judge.ts';

/** Other targets run as they are. */
export async function withLockstep<T>(
  test: Test,
  options: LiveOptions,
  run: (test: Test, lockstep?: LockstepRun) => Promise<T>,
): Promise<T> {
  const target: Target & InLockstep = test.target;
  if (target.lockstep === undefined) return run(test);
  const lockstep = target.lockstep({
    // Shrinking and tracing repeat a run that was confirmed before.
    isRecorded: !options.isTrial && options.observer === undefined,
    isStored: options.store !== null,
    abandon: options.abandon,
  });
  const ofRun = { lockstep, workload: test.workload.recipe?.on ?? test.workload.name };
  const bound: Target = { ...target, run: (chosen) => target.run({ ...chosen, ...ofRun }) };
  const interrupt = (): void => lockstep.interruption.abort();
  if (options.signal?.aborted) interrupt();
  options.signal?.addEventListener('abort', interrupt);
  try {
    return await run({ ...test, target: bound }, lockstep);
  } finally {
    options.signal?.removeEventListener('abort', interrupt);
  }
}

/** A program that does not repeat gets so many runs to show its failure in new processes. */
const ATTEMPTS = 10;

/** The options for making the run again in new processes, or undefined if its verdict stands. */
export async function optionsOfRepeat(
  lockstep: LockstepRun,
  { valid, checkers }: JudgedRun,
  options: LiveOptions,
): Promise<LiveOptions | undefined> {
  if (lockstep.mistake !== undefined && valid !== false) return undefined;
  if (!(await lockstep.confirm(valid === false))) {
    const failure = failureOf(checkers);
    return { ...options, ...(failure && { unconfirmed: { because: failure.because, attempt: 1 } }) };
  }
  const { unconfirmed, signal } = options;
  const mayStillFail = valid !== false && 'does-not-repeat' in lockstep.warnings && !signal?.aborted;
  if (unconfirmed === undefined || unconfirmed.attempt === ATTEMPTS || !mayStillFail) return undefined;
  return { ...options, unconfirmed: { ...unconfirmed, attempt: unconfirmed.attempt + 1 } };
}

/** Leaked state is the likely cause of an unconfirmed failure, but a rare random choice of the program looks the same. */
export function withLockstepDoubt(
  judged: JudgedRun,
  mistake: string | undefined,
  { unconfirmed }: LiveOptions,
): JudgedRun {
  const because = mistake ?? (unconfirmed && `${UNCONFIRMED} The failure was: ${unconfirmed.because}`);
  if (because === undefined || judged.valid === false) return judged;
  return withDoubt(judged, 'lockstep', because);
}

const UNCONFIRMED =
  'The run failed in processes that were used before, and not in new ones: reset all state at the event start, or set lockstep.newProcesses.';
