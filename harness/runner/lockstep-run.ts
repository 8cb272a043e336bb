/** What a run needs in addition if its nodes are in lockstep: it ends at a mistake of the program, and is confirmed in new processes. */
import type { Target } from '../../targets/target.ts';
import type { InLockstep, LockstepRun } from '../environments/lockstep/run.ts';
import type { Test } from '../plan/test.ts';
import type { JudgedRun } from './judge.ts';
import type { LiveOptions } from './run-options.ts';

/** Other targets run as they are. */
export async function withLockstep<T>(
  test: Test,
  options: LiveOptions,
  run: (test: Test, options: LiveOptions, lockstep?: LockstepRun) => Promise<T>,
): Promise<T> {
  const target: Target & InLockstep = test.target;
  if (target.lockstep === undefined) return run(test, options);
  const ending = new AbortController();
  const lockstep = target.lockstep({
    // Shrinking and tracing repeat a run that was confirmed before.
    isRecorded: !options.isTrial && options.observer === undefined,
    isStored: options.store !== null,
    onMistake: (error) => ending.abort(error),
  });
  const ofRun = { lockstep, workload: test.workload.recipe?.on ?? test.workload.name };
  const bound: Target = { ...target, run: (chosen) => target.run({ ...chosen, ...ofRun }) };
  const abandon = (): void => ending.abort(options.abandon?.reason);
  options.abandon?.addEventListener('abort', abandon);
  try {
    return await run({ ...test, target: bound }, { ...options, abandon: ending.signal }, lockstep);
  } finally {
    options.abandon?.removeEventListener('abort', abandon);
  }
}

/** Leaked state is the likely cause of the first failure, but a rare random choice of the program looks the same. */
export function afterUnconfirmedFailure(judged: JudgedRun): JudgedRun {
  if (judged.valid === false) return judged;
  const because =
    'The run failed in processes that were used before, and not in new ones: reset all state at the event start, or set lockstep.newProcesses.';
  return { ...judged, valid: 'unknown', checkers: { lockstep: { valid: 'unknown', because }, ...judged.checkers } };
}
