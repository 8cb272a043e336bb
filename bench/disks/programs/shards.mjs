// The store of shards.c for Node.js. The benchmark copies it beside http.mjs of the tiny stores.
import fs from 'node:fs';
import { serve } from './http.mjs';

const KEYS = 8192;
const SLOT = 8;

const [address, folder, mode] = process.argv.slice(2);
const files = Number(mode.slice('files-'.length));
const slotOf = (key) => Math.floor(key / files) * SLOT;
const openShard = (key) => fs.openSync(`${folder}/shard-${key % files}`, fs.constants.O_RDWR | fs.constants.O_CREAT);

function syncAndClose(file) {
  fs.fsyncSync(file);
  fs.closeSync(file);
}

function get(key) {
  const file = openShard(key);
  const slot = Buffer.alloc(SLOT);
  fs.readSync(file, slot, 0, SLOT, slotOf(key));
  fs.closeSync(file);
  return slot.readDoubleLE() === 0 ? undefined : slot.readDoubleLE() - 1;
}

function put(key, value) {
  const file = openShard(key);
  const slot = Buffer.alloc(SLOT);
  slot.writeDoubleLE(value + 1);
  fs.writeSync(file, slot, 0, SLOT, slotOf(key));
  syncAndClose(file);
}

for (let n = 0; n < files; n++) {
  const file = openShard(n);
  if (fs.fstatSync(file).size === 0) fs.ftruncateSync(file, slotOf(KEYS) + SLOT);
  syncAndClose(file);
}
syncAndClose(fs.openSync(folder, 'r'));
serve(address, { get, put });
