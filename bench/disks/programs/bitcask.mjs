// A Bitcask: values stay in append-only segments, and memory holds only their positions. A closed segment has a hint
// file with these positions, so that a start need not scan it.
import fs from 'node:fs';
import { serve } from './http.mjs';
import { append, load, recoverLog, replace, sync } from './records.mjs';

const FULL_SEGMENT = 40;
const MAX_CLOSED = 3;

const [address, folder, mode] = process.argv.slice(2);
const dataOf = (segment) => `${folder}/${segment}.data`;
const hintOf = (segment) => `${folder}/${segment}.hint`;
const scan = (segment) => [...new Map(load(dataOf(segment)).map(([key], position) => [key, position]))];

const keydir = new Map();
const closed = fs
  .readdirSync(folder)
  .filter((name) => name.endsWith('.data'))
  .map((name) => Number.parseInt(name, 10))
  .sort((a, b) => a - b);
let active = closed.pop() ?? 0;
let count = recoverLog(dataOf(active)).records.length;

function index(segment) {
  const hints = fs.existsSync(hintOf(segment)) ? load(hintOf(segment)) : scan(segment);
  for (const [key, position] of hints) keydir.set(key, { segment, position });
}

function get(key) {
  const place = keydir.get(key);
  const record = place && load(dataOf(place.segment))[place.position];
  return record?.[0] === key ? record[1] : undefined;
}

/** The result replaces the newest input, so it hides the inputs that a crash leaves behind. */
function merge() {
  const latest = new Map(closed.flatMap((segment) => load(dataOf(segment))));
  const newest = closed.at(-1);
  // Failing sequence: a kill comes after the rename of the merged segment and before that of its hints. The next start
  // takes the old positions for the new segment, and reads do not find their keys there.
  if (mode !== 'stale-hint') {
    fs.unlinkSync(hintOf(newest));
    sync(folder);
  }
  replace(dataOf(newest), [...latest]);
  replace(hintOf(newest), scan(newest));
  index(newest);
  for (const segment of closed.splice(0, closed.length - 1)) {
    fs.rmSync(hintOf(segment), { force: true });
    fs.unlinkSync(dataOf(segment));
  }
}

function put(key, value) {
  append(dataOf(active), [[key, value]]);
  sync(dataOf(active));
  keydir.set(key, { segment: active, position: count++ });
  if (count < FULL_SEGMENT) return;
  const full = active++;
  count = recoverLog(dataOf(active)).records.length;
  replace(hintOf(full), scan(full));
  if (closed.push(full) >= MAX_CLOSED) merge();
}

for (const segment of [...closed, active]) index(segment);
serve(address, { get, put });
