/** Ends a worker thread that may survive a single `terminate`. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';

const ATTEMPT_MS = 20;

/** Terminates the thread until it has ended, or until no attempt is left. */
export async function terminate(worker: Worker, attempts = Number.POSITIVE_INFINITY): Promise<void> {
  worker.setMaxListeners(0);
  for (let i = 0; i < attempts; i++) {
    const later = delay(ATTEMPT_MS, false, { ref: false });
    if (await Promise.race([worker.terminate().then(() => true), later])) return;
  }
}
