/** Replicas keep each register in a shared file, which they replace atomically. */
import { readFile } from 'node:fs/promises';
import writeFileAtomic from 'write-file-atomic';
import { isFaulty, orElse, serve, shared } from './serve.mjs';

serve({
  read: async ({ key }) => ({ value: await readFile(shared(key), 'utf8').then(JSON.parse, orElse(null)) }),
  async write({ key, value }) {
    const written = writeFileAtomic(shared(key), JSON.stringify(value));
    // The mistake: the service answers before the file is replaced.
    if (!isFaulty) await written;
  },
});
