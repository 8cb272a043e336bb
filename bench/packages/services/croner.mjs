/** Hands out identifiers from a pool. A job is due each second to refill it, and takes longer than that. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cron } from 'croner';
import { isFaulty, REFUSED, serve } from './serve.mjs';

const BLOCK = 50;
const blockAt = (first) => Array.from({ length: BLOCK }, (_, index) => first + index);
const pool = blockAt(0);
let next = BLOCK;

// The mistake: without `protect`, a run begins before the last one has ended, and takes the same block.
new Cron('* * * * * *', { protect: !isFaulty }, async () => {
  const first = next;
  await sleep(1200);
  pool.push(...blockAt(first));
  next = first + BLOCK;
});

serve({ generate: () => (pool.length > 0 ? { id: pool.shift() } : REFUSED) });
