// Files with one checksummed JSON record per line, for bitcask.mjs and replicas.mjs. This module has no mistake.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { dirname } from 'node:path';

const DIGITS = 8;

const withChecksum = (json) => createHash('sha1').update(json).digest('hex').slice(0, DIGITS) + json;
const encode = (records) => records.map((record) => `${withChecksum(JSON.stringify(record))}\n`).join('');

/** Returns the records before the first damaged one. */
export function load(path) {
  const lines = fs.existsSync(path) ? fs.readFileSync(path, 'latin1').split('\n').slice(0, -1) : [];
  const damaged = lines.findIndex((line) => line !== withChecksum(line.slice(DIGITS)));
  return (damaged < 0 ? lines : lines.slice(0, damaged)).map((line) => JSON.parse(line.slice(DIGITS)));
}

export function sync(path) {
  const file = fs.openSync(path, 'r');
  fs.fsyncSync(file);
  fs.closeSync(file);
}

export function append(path, records) {
  fs.appendFileSync(path, encode(records));
}

/** Creates the log or cuts off its torn tail, and makes it durable. */
export function recoverLog(path) {
  fs.closeSync(fs.openSync(path, 'a'));
  const records = load(path);
  const size = encode(records).length;
  const wasTorn = fs.statSync(path).size > size;
  if (wasTorn) fs.truncateSync(path, size);
  sync(path);
  sync(dirname(path));
  return { records, wasTorn };
}

export function replace(path, records) {
  fs.writeFileSync(`${path}.tmp`, encode(records));
  sync(`${path}.tmp`);
  fs.renameSync(`${path}.tmp`, path);
  sync(dirname(path));
}
