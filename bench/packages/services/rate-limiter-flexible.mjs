/** Makes identifiers from the second and a sequence number, which must not wrap around within that second. */
import { RateLimiterMemory } from 'rate-limiter-flexible';
import { isFaulty, REFUSED, serve } from './serve.mjs';

const SEQUENCE_NUMBERS = 64;
// One second can overlap five windows, so this allows 40 identifiers in it.
const newLimiter = () => new RateLimiterMemory({ points: 8, duration: 0.25 });
const limiter = newLimiter();
let sequence = 0;

const nextId = () => ({ id: `${Math.floor(Date.now() / 1000)}-${sequence++ % SEQUENCE_NUMBERS}` });

serve({
  // The mistake: each request gets a limiter of its own.
  generate: () => (isFaulty ? newLimiter() : limiter).consume('ids').then(nextId, () => REFUSED),
});
