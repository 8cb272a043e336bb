/** Takes durations from the timers that nodes have set, so that faults fit a timeout of 50 ms as well as one of 5 s. */
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { PendingTimer, Steps } from '../aiming/steps.ts';

/** Shorter timers only put work off, and longer ones hardly ever fire in a run. */
const TIMEOUT_MS = { min: 5, max: 10_000, withoutTimers: 100 };

const isTimeout = ({ ms }: PendingTimer): boolean => ms >= TIMEOUT_MS.min && ms <= TIMEOUT_MS.max;

/** Log-uniform, and exact to a nanosecond. With rounder times, faults would often share an instant with other events. */
export const spread = (low: number, high: number, random: Random): number =>
  exactMs(low * (high / low) ** random.float());

/** At once, but at an instant of its own, because a reproduction does not keep the order within an instant. */
export const instantMs = (random: Random): number => spread(0.001, 0.05, random);

const exactMs = (ms: number): number => Math.max(1, Math.round(ms * 1e6)) / 1e6;

/** From `low` to `high` times the delay of a timer that a node has now. */
export function drawTimeouts(steps: Steps, [low, high]: readonly [number, number], random: Random): number {
  const timers = steps.timers().filter((timer) => isTimeout(timer) && steps.nodes.includes(timer.host));
  const ms = timers.length === 0 ? TIMEOUT_MS.withoutTimers : random.pick(timers).ms;
  return spread(low * ms, high * ms, random);
}

/** The time until just before or just after a timer of this node or client. */
export function drawDeadline(steps: Steps, host: NodeId, random: Random): number {
  const timers = steps.timers().filter((timer) => timer.host === host && isTimeout(timer));
  if (timers.length === 0) return drawTimeouts(steps, [0.5, 2], random);
  const { ms, leftMs } = random.pick(timers);
  const marginMs = spread(ms / 500, ms / 20, random);
  return exactMs(random.chance(0.35) && leftMs > marginMs ? leftMs - marginMs : leftMs + marginMs);
}
