/** Keeps counters in files. A queue runs one task at a time, and each task waits for a slow backend. */
import { readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import PQueue from 'p-queue';
import { isFaulty, OWN, orElse, serve } from './serve.mjs';

// The mistake: after a timeout the queue starts the next task, but the late one goes on.
const queue = new PQueue({ concurrency: 1, timeout: isFaulty ? 30 : undefined });

const countOf = (key) => readFile(`${OWN}/${key}`, 'utf8').then(Number, orElse(0));

serve({
  read: ({ key }) => queue.add(async () => ({ value: await countOf(key) })),
  add: ({ key, delta }) =>
    queue.add(async () => {
      const count = await countOf(key);
      await sleep(Math.random() < 0.1 ? 80 : 1);
      await writeFile(`${OWN}/${key}`, String(count + delta));
    }),
});
