/** Keeps registers in SQLite, through `node:sqlite`. */
import KeyvSqlite from '@keyv/sqlite';
import Keyv from 'keyv';
import { isFaulty, OWN, serve } from './serve.mjs';

const store = new KeyvSqlite({ uri: `sqlite://${OWN}/keyv.db`, driver: 'node:sqlite', wal: true });
// The mistake: with NORMAL, a commit does not sync the log, so a power failure can undo it.
await store.query(`PRAGMA synchronous = ${isFaulty ? 'NORMAL' : 'FULL'}`);
const keyv = new Keyv({ store });

serve({
  read: async ({ key }) => ({ value: (await keyv.get(String(key))) ?? null }),
  async write({ key, value }) {
    await keyv.set(String(key), value);
  },
});
