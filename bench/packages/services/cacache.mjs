/** Replicas keep registers in one cache on the disk, as several npm commands do. */
import cacache from 'cacache';
import { isFaulty, orElse, serve, shared } from './serve.mjs';

const cache = shared('cache');
// The mistake: each replica also keeps entries in its memory, where the other one cannot replace them.
const options = { memoize: isFaulty };

serve({
  read: async ({ key }) => ({
    value: await cacache.get(cache, String(key), options).then(({ data }) => JSON.parse(data), orElse(null)),
  }),
  async write({ key, value }) {
    await cacache.put(cache, String(key), JSON.stringify(value), options);
  },
});
