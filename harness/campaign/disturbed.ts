/** Decides whether an overloaded machine may be to blame for a run that has failed beside others. */
import { pausesNodes } from '../../nemesis/processes/pause.ts';
import type { Target } from '../../targets/target.ts';
import { StartFailure } from '../core/errors.ts';
import { resolve } from '../plan/test.ts';
import { failuresByTime } from '../runner/bug/failure.ts';
import type { Finished, Task } from '../search/engine.ts';
import { type Seat, TICK_MS } from '../search/side-by-side.ts';
import { outcomeOf } from './record.ts';

/** No delay excuses what these checkers find. */
const TIMELESS: readonly string[] = ['linearizable', 'isolation', 'terms', 'term-leaders', 'nodes'];
/** The others give the cluster its time for recovery, of which an overload may take this share. */
const HARMLESS_SHARE = 1 / 6;

/** A busy machine only pauses nodes. That excuses little in a run which may pause them itself. */
export function mayBeDisturbed(finished: Finished<Task>, seat: Seat, target: Target | undefined): boolean {
  const [{ plan }, { hadCompany, overload, overloadsMs }] = [finished.task, seat];
  if (finished.outcome === undefined) return hadCompany && finished.error instanceof StartFailure;
  if (overload === undefined || !['invalid', 'unknown'].includes(outcomeOf(finished.outcome))) return false;
  const [first] = failuresByTime(finished.outcome.problems);
  const mayPause = resolve(plan, target).nemeses.some(pausesNodes);
  if (first === undefined || !mayPause || overloadsMs === undefined) return true;
  const recoveryMs = 1_000 * plan.recoverySeconds;
  const ticksAfter = (fromMs: number): number =>
    overloadsMs.filter((atMs) => atMs >= fromMs && atMs < fromMs + recoveryMs).length;
  const mostTicks = Math.max(...overloadsMs.map(ticksAfter));
  return !TIMELESS.includes(first.checker) && mostTicks * TICK_MS > HARMLESS_SHARE * recoveryMs;
}
