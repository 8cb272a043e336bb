/** What a worker does between the claim of a task and its end. */

import { sleep } from '../../harness/core/sleep.ts';
import type { RecipeHost } from '../../harness/workloads/workload.ts';
import { DidNotHappen } from '../client.ts';

const CRASHING_SHARE = 0.05;
/** The share of workers that need longer than their lease. */
const SLOW_SHARE = 0.05;
const MAX_WORK_MS = 20;
const SLOW_TTLS = 1.2;

/** Takes some time, sometimes more than the worker has. Rejects if the worker crashes, and then does nothing more. */
export async function workOn({ random, settings, timers }: Pick<RecipeHost, 'random' | 'settings' | 'timers'>) {
  const isSlow = random.chance(SLOW_SHARE);
  const forMs = isSlow ? SLOW_TTLS * Number(settings['ttl-ms']) : random.int(MAX_WORK_MS);
  await sleep(timers, forMs);
  if (random.chance(CRASHING_SHARE)) throw new DidNotHappen('the worker has crashed');
}
