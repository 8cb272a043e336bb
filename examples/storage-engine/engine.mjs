// A small storage engine: it appends each write to a log, and moves a full log into a snapshot.
// It syncs every file and directory before it acknowledges a write, but `checkpoint` does so in the wrong order.
import fs from 'node:fs';
import { join } from 'node:path';

const FULL_LOG = 5;

function sync(path) {
  const file = fs.openSync(path, 'r');
  fs.fsyncSync(file);
  fs.closeSync(file);
}

const lineOf = (record) => `${JSON.stringify(record)}\n`;

/** Leaves out a last line that a crash has cut off. */
function recordsIn(path) {
  const lines = fs.existsSync(path) ? fs.readFileSync(path, 'utf8').split('\n') : [];
  return lines.slice(0, -1).map((line) => JSON.parse(line));
}

export function open(directory, { isRepaired }) {
  const [log, snapshot, temporary] = ['log', 'snapshot', 'snapshot.tmp'].map((name) => join(directory, name));
  const recovered = recordsIn(log);
  const saved = fs.existsSync(snapshot) ? JSON.parse(fs.readFileSync(snapshot, 'utf8')) : [];
  const values = new Map([...saved, ...recovered]);
  const logFile = fs.openSync(log, 'a');
  let logLength = recovered.length;
  fs.ftruncateSync(logFile, Buffer.byteLength(recovered.map(lineOf).join('')));
  // After a kill, the files may have data that is not yet durable. No client may read it before it is.
  fs.fsyncSync(logFile);
  sync(directory);

  function checkpoint() {
    fs.writeFileSync(temporary, JSON.stringify([...values]));
    if (isRepaired) sync(temporary);
    fs.renameSync(temporary, snapshot);
    if (!isRepaired) sync(snapshot);
    sync(directory);
    fs.ftruncateSync(logFile, 0);
    fs.fsyncSync(logFile);
    logLength = 0;
  }

  function put(key, value) {
    fs.appendFileSync(logFile, lineOf([key, value]));
    fs.fsyncSync(logFile);
    values.set(key, value);
    if (++logLength >= FULL_LOG) checkpoint();
  }

  return { get: (key) => values.get(key), put };
}
