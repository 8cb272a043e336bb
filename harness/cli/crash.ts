/**
 * Reports a bug of the harness itself, as opposed to a mistake of the user or a failure of the target. The report names
 * the command line that repeats the run, and the folder of the recorded run.
 */

import { listRuns } from '../../histories/store.ts';
import { UserError } from '../core/errors.ts';
import { hideSecrets } from '../core/secrets.ts';
import { stackOf } from '../environments/stack.ts';
import type { TestPlan } from '../plan/plan.ts';
import { withOwner } from '../runner/ending/error-owner.ts';

class Crash extends Error {
  override readonly name = 'Crash';
  readonly notes: readonly string[];

  constructor(cause: unknown, notes: readonly string[]) {
    super('the harness crashed', { cause });
    this.notes = notes;
  }
}

interface GuardedRun {
  readonly plan: TestPlan;
  /** Null if the run is not stored. */
  readonly store: string | null;
  /** The command line that repeats the run. */
  readonly replay: string;
}

/** Runs `work`. Any error except a UserError becomes a Crash with notes on how to repeat the run. */
export async function guardedRun<T>({ plan, store, replay }: GuardedRun, work: () => Promise<T>): Promise<T> {
  const startedAt = new Date().toISOString().replaceAll(':', '-');
  try {
    return await work();
  } catch (thrown) {
    const error = withOwner(thrown);
    if (error instanceof UserError) throw error;
    // Other processes may write to the same store at the same time, so the seed has to match.
    const isThisRun = ({ name }: { name: string }) => name >= startedAt && name.includes(`Z-${plan.seed}`);
    const run = store === null ? undefined : listRuns(store).findLast(isThisRun);
    const stored = run === undefined ? [] : [`Recorded data: ${run.path}`];
    throw new Crash(error, [...stored, `Replay: ${replay}`]);
  }
}

/** The error for a run that was not stored. */
export const crashOf = (error: unknown, replay: string): Error => new Crash(error, [`Replay: ${replay}`]);

export function crashReport(error: unknown): string {
  const cause = error instanceof Crash ? error.cause : error;
  const notes = error instanceof Crash ? error.notes : [];
  return [
    'This is a bug in the harness, not in the system under test. Please report it with the following text.',
    hideSecrets(stackOf(cause)),
    ...notes,
  ].join('\n');
}
