// The stores of stores.c for Node.js, which has neither mmap nor syncfs. c.yaml describes the modes.
import fs from 'node:fs';
import { serve } from './http.mjs';

const { O_RDWR, O_CREAT, O_TRUNC, O_APPEND, O_DSYNC } = fs.constants;
const KEYS = 8192;
const PAGE = 4096;
const RECORD = 24;
const SLOT = 32;
const FULL_LOG = 100;
const REMEMBERED = 400;

const [address, folder, mode] = process.argv.slice(2);
const is = (...names) => names.includes(mode);
const replaces = is('ok-replace', 'no-dir-sync', 'rename-first', 'truncates');
const hasSlots = is('ok-slots', 'wrong-range');
const hasHead = is('ok-head', 'head-first', 'two-files');
const hasSegments = is('ok-segments', 'segment-name', 'old-data');

const values = new Map();
const directory = fs.openSync(folder, 'r');
let data;
let head;
let recordCount = 0;
let segment = 0;

const pathOf = (name) => `${folder}/${name}`;
const open = (name, flags = 0) => fs.openSync(pathOf(name), O_RDWR | O_CREAT | flags);
const read = (name) => (fs.existsSync(pathOf(name)) ? fs.readFileSync(pathOf(name)) : Buffer.alloc(0));
const bytesOf = (...numbers) => Buffer.from(new Float64Array(numbers).buffer);
const checksumOf = (key, value) => Math.sqrt(key * 31 + value + 1.5);
const recordOf = (key, value) => bytesOf(key, value, checksumOf(key, value));

function writeAt(file, bytes, position) {
  if (fs.writeSync(file, bytes, 0, bytes.length, position) !== bytes.length) throw new Error('short write');
}

/** Returns false for a damaged record. */
function remember(bytes, position) {
  const [key, value, checksum] = [0, 8, 16].map((offset) => bytes.readDoubleLE(position + offset));
  if (checksum !== checksumOf(key, value)) return false;
  values.set(key, value);
  return true;
}

/** Returns the number of records before the first damaged one. */
function load(name) {
  const bytes = read(name);
  const all = Math.floor(bytes.length / RECORD);
  let n = is('forgets-old') ? Math.max(0, all - REMEMBERED) : 0;
  while (n < all && remember(bytes, n * RECORD)) n++;
  if (n < all && is('trusts-size')) throw new Error('damaged record in log');
  return n;
}

// Layout 1: a snapshot of all values replaces the file `state`.

function writeSnapshot(name) {
  const file = open(name, O_TRUNC);
  writeAt(file, Buffer.concat([...values].map(([key, value]) => recordOf(key, value))), 0);
  return file;
}

function replaceState() {
  const file = writeSnapshot(is('truncates') ? 'state' : 'state.tmp');
  if (!is('rename-first')) fs.fsyncSync(file);
  if (!is('truncates')) fs.renameSync(pathOf('state.tmp'), pathOf('state'));
  if (is('rename-first')) fs.fsyncSync(file);
  if (!is('no-dir-sync')) fs.fsyncSync(directory);
  fs.closeSync(file);
}

// Layout 2: each key has a slot, behind a page for a header.

const slotOf = (key) => PAGE + key * SLOT;

function recoverSlots() {
  data = open('slots');
  fs.ftruncateSync(data, slotOf(KEYS));
  head = open('slots', O_DSYNC);
  const bytes = read('slots');
  for (let key = 0; key < KEYS; key++) remember(bytes, slotOf(key));
}

function putInSlot(key, record) {
  writeAt(data, record, slotOf(key));
  // O_DSYNC syncs only the range that this call writes.
  if (is('wrong-range')) writeAt(head, bytesOf(1), 0);
  else fs.fsyncSync(data);
}

// Layout 3: records fill a file of fixed size, and a head says how many of them are committed.

function recoverHead() {
  data = open('data');
  head = data;
  fs.ftruncateSync(data, 1 << 20);
  if (is('two-files')) {
    head = open('head');
    fs.ftruncateSync(head, PAGE);
    fs.fsyncSync(data);
    fs.fsyncSync(head);
  }
  recordCount = read(is('two-files') ? 'head' : 'data').readDoubleLE(0);
  const bytes = read('data');
  for (let n = 0; n < recordCount; n++) {
    if (!remember(bytes, PAGE + n * RECORD)) throw new Error('the head counts a record that is missing');
  }
}

function putWithHead(record) {
  writeAt(data, record, PAGE + RECORD * recordCount++);
  if (is('ok-head')) fs.fsyncSync(data);
  writeAt(head, bytesOf(recordCount), 0);
  fs.fsyncSync(data);
  if (head !== data) fs.fsyncSync(head);
}

// Layout 4: a log, which may have checkpoints or segments.

function recoverLog() {
  while (hasSegments && fs.existsSync(pathOf(`segment-${segment + 1}`))) load(`segment-${segment++}`);
  const name = hasSegments ? `segment-${segment}` : 'log';
  recordCount = load(name);
  if (is('recovery-rewrites')) {
    fs.closeSync(writeSnapshot(name));
    recordCount = load(name);
  }
  data = open(name, O_APPEND | (is('ok-dsync') ? O_DSYNC : 0));
  const size = recordCount * RECORD;
  if (!is('torn-tail') && fs.fstatSync(data).size !== size) fs.ftruncateSync(data, size);
}

function checkpoint() {
  if (is('cut-first')) fs.ftruncateSync(data, 0);
  replaceState();
  fs.ftruncateSync(data, 0);
  fs.fsyncSync(data);
  recordCount = 0;
}

function compact(name) {
  const file = open('compacted', O_TRUNC);
  writeAt(file, read(name), 0);
  if (!is('old-data')) fs.fsyncSync(file);
  fs.renameSync(pathOf('compacted'), pathOf(name));
  fs.fsyncSync(directory);
  fs.closeSync(file);
}

function beginSegment() {
  fs.closeSync(data);
  data = open(`segment-${++segment}`, O_APPEND);
  recordCount = 0;
  if (is('segment-name')) return;
  fs.fsyncSync(directory);
  if (segment >= 2) compact(`segment-${segment - 2}`);
}

function syncLog() {
  for (;;) {
    try {
      return fs.fsyncSync(data);
    } catch (error) {
      if (!is('retries-sync') || error.code !== 'EIO') throw error;
    }
  }
}

function putInLog(record) {
  try {
    if (fs.writeSync(data, record) !== RECORD && !is('short-write')) throw new Error('short write');
  } catch (error) {
    if (!is('ignores-enospc')) throw error;
  }
  if (!is('no-sync', 'answer-first', 'ok-dsync')) syncLog();
  if (++recordCount < FULL_LOG) return;
  if (is('ok-checkpoint', 'cut-first')) checkpoint();
  if (hasSegments) beginSegment();
}

function checkFormat() {
  if (!fs.existsSync(pathOf('FORMAT'))) fs.writeFileSync(pathOf('FORMAT'), 'v1\n');
  if (is('first-start')) fs.fsyncSync(open('FORMAT'));
  if (read('FORMAT').length !== 3) throw new Error('FORMAT is empty');
}

function recover() {
  if (is('first-start', 'first-file')) checkFormat();
  load('state');
  if (hasSlots) recoverSlots();
  else if (hasHead) recoverHead();
  else recoverLog();
  if (!is('recovery-no-sync')) fs.fsyncSync(data);
  fs.fsyncSync(directory);
}

function put(key, value) {
  const record = recordOf(key, value);
  values.set(key, value);
  if (replaces) replaceState();
  else if (hasSlots) putInSlot(key, record);
  else if (hasHead) putWithHead(record);
  else putInLog(record);
}

function syncLater() {
  fs.fsync(data, (error) => {
    if (error) throw error;
  });
}

recover();
serve(address, {
  get: (key) => values.get(key),
  put,
  afterAcknowledgement: is('answer-first') ? syncLater : undefined,
});
