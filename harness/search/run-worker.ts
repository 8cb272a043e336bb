/** The worker process of run-pool.ts: runs the plans that it receives, one after the other, and stores nothing. */
import { Worker } from 'node:worker_threads';
import { messageOf, type RunRequest } from './run-pool.ts';
import type { Batch } from './workers.ts';

const unanswered = new Map<number, AbortController>();
let last: Promise<void> = Promise.resolve();

process.on('message', ({ requests, cancelled }: Batch<RunRequest>) => {
  for (const id of cancelled) unanswered.get(id)?.abort();
  for (const { id, request } of requests) {
    const controller = new AbortController();
    unanswered.set(id, controller);
    last = last.then(async () => {
      const message = await messageOf(request.plan, { ...request.options, signal: controller.signal });
      unanswered.delete(id);
      // If the next run crashed before this answer is out, the crash would be blamed on this run.
      await new Promise((resolve) => process.send?.(message, resolve));
    });
  }
});

process.on('disconnect', () => process.exit());

/** A target in an endless loop never sees the disconnect, so a thread ends this process if its parent is gone. */
const WATCH_PARENT = `setInterval(() => {
  if (process.ppid !== ${process.ppid}) process.kill(process.pid, 'SIGKILL');
}, 1000)`;
new Worker(WATCH_PARENT, { eval: true, execArgv: [], env: {} }).unref();
