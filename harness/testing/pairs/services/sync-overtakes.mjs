// Appends and syncs with promises. Mistake: the sync does not wait for the append.
import fs from 'node:fs/promises';
import { isFaulty, lineOf, mutex, openLog, recover, serve } from './kit.mjs';

openLog();
const log = await fs.open('log', 'a');
// An append by path has to open the file first, which gives the sync a head start.
const file = process.argv[2] === 'by-path' ? 'log' : log;
const values = recover();
const inTurn = mutex();
serve({
  read: ({ key }) => values.get(key),
  write: ({ key, value }) =>
    inTurn(async () => {
      const appended = fs.appendFile(file, lineOf(key, value));
      if (!isFaulty) await appended;
      await Promise.all([log.sync(), appended]);
      values.set(key, value);
    }),
});
