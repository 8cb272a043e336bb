/** How long the built-in clients of locks rely on a lease, and how they say so in their answers. */
import { type Belief, SAFE_LEASE_SHARE } from '../histories/vocabularies.ts';

/** When a holder stops, by its own clock. `sentAtMs` is when it sent the last successful acquisition or renewal. */
export const heldUntilMs = (sentAtMs: number, ttlMs: number, isCareful: boolean): number =>
  isCareful ? sentAtMs + ttlMs * SAFE_LEASE_SHARE : Number.POSITIVE_INFINITY;

/** A trusting holder says nothing. The number is rounded to microseconds, which keeps histories short. */
export const beliefUntil = (untilMs: number, calledAtMs: number): Belief =>
  Number.isFinite(untilMs) ? { beliefMs: Math.round((untilMs - calledAtMs) * 1_000) / 1_000 } : {};
