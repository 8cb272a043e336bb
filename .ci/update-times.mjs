/**
 * `node .ci/update-times.mjs [FILE]`: copies the times of the last merge check to times.json. What that check has left out keeps its
 * time, unless its file is gone.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { readTimes, TIMES_FILE } from './times.mjs';

const source = process.argv[2] ?? new URL('results/times.json', import.meta.url);
if (!existsSync(source)) {
  console.error(`${source} does not exist: run .ci/run first`);
  process.exit(254);
}
const old = readTimes();
const measured = readTimes(source);
const merged = (kind) => Object.entries({ ...old[kind], ...measured[kind] }).sort(([a], [b]) => (a < b ? -1 : 1));
const isSlowSuite = ([file]) => file.endsWith('.slow.test.ts') && existsSync(new URL(`../${file}`, import.meta.url));
const times = {
  steps: Object.fromEntries(merged('steps')),
  files: Object.fromEntries(merged('files').filter(isSlowSuite)),
};
writeFileSync(TIMES_FILE, `${JSON.stringify(times, null, 2)}\n`);
