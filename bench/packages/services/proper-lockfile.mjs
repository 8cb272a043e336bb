/** Replicas keep counters in shared files, and lock a file while they use it. */
import { readFile, writeFile } from 'node:fs/promises';
import lockfile from 'proper-lockfile';
import { isFaulty, orElse, serve, shared } from './serve.mjs';

const retries = { retries: 200, minTimeout: 2, maxTimeout: 20, randomize: true };

async function locked(key, use) {
  const file = shared(key);
  const release = await lockfile.lock(file, { realpath: false, retries });
  try {
    // The mistake: without `await`, the lock is released while the work has only begun.
    return isFaulty ? use(file) : await use(file);
  } finally {
    await release();
  }
}

const countIn = (file) => readFile(file, 'utf8').then(Number, orElse(0));

serve({
  read: ({ key }) => locked(key, async (file) => ({ value: await countIn(file) })),
  add: ({ key, delta }) => locked(key, async (file) => writeFile(file, String((await countIn(file)) + delta))),
});
