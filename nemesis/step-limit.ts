/**
 * Ends the load of a run after a number of steps, for `--step-limit` and for `adversary:steps=N`. So many steps hold about
 * as many elections whether the timeouts are 50 ms or 5 s, and cost the same whether a protocol sends much or little.
 */
import { instantMs } from './adversary/time-scale.ts';
import type { ReactionContext } from './nemesis.ts';

export type LoadContext = Pick<ReactionContext, 'steps' | 'random' | 'successes' | 'after' | 'endLoad'>;

/** A run with fewer gets up to twice its steps. */
const FEW_SUCCESSES = 10;

export function endLoadAfter(maxSteps: number, context: LoadContext): void {
  let steps = 0;
  const stopWatching = context.steps.watch(({ event }) => {
    // An idle tick of a timer is no step here.
    if (event === undefined || ++steps < maxSteps) return;
    if (context.successes() < FEW_SUCCESSES && steps < 2 * maxSteps) return;
    stopWatching();
    context.after(instantMs(context.random), () => context.endLoad());
  });
}
