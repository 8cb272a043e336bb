/**
 * Ends the load of a run after a number of steps, for `--step-limit` and for `adversary:steps=N`. So many steps hold about
 * as many elections whether the timeouts are 50 ms or 5 s, and cost the same whether a protocol sends much or little.
 */
import { instantMs } from '../adversary/time-scale.ts';
import type { ReactionContext } from '../nemesis.ts';

export type LoadContext = Pick<ReactionContext, 'steps' | 'random' | 'successes' | 'after' | 'endLoad'>;

/** A run with fewer gets up to twice its steps. */
const FEW_SUCCESSES = 10;

export interface StepLimit {
  isReached(): boolean;
  /** Ends the load now, if at most so many of its steps are left, and a quarter is used. */
  endWithin(steps: number): void;
}

export function endLoadAfter(maxSteps: number, context: LoadContext): StepLimit {
  let [steps, hasEnded] = [0, false];
  const endFrom = (least: number): void => {
    if (hasEnded || steps < least || (context.successes() < FEW_SUCCESSES && steps < 2 * maxSteps)) return;
    hasEnded = true;
    stopWatching();
    context.after(instantMs(context.random), () => context.endLoad());
  };
  const stopWatching = context.steps.watch(({ event }) => {
    // An idle tick of a timer is no step here.
    if (event === undefined) return;
    steps++;
    endFrom(maxSteps);
  });
  return { isReached: () => hasEnded, endWithin: (left) => endFrom(Math.max(maxSteps - left, maxSteps / 4)) };
}
