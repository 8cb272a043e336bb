// ABD registers on three nodes, each with a log and a snapshot. An operation asks a majority for the newest record,
// and then stores its result on a majority. The node itself and the faster of its peers are that majority.
import { createServer } from 'node:http';
import { append, load, recoverLog, replace, sync } from './records.mjs';

const FULL_LOG = 100;
/** Stands for the time that a large snapshot takes in the background. */
const SNAPSHOT_MS = 50;
const TIMEOUT_MS = 500;

const [address, folder, mode, members] = process.argv.slice(2);
const peers = members.split(',').filter((member) => member !== address);
const LOG = `${folder}/log`;
const SNAPSHOT = `${folder}/snapshot`;

const records = new Map();
let logged = [];
let isCompacting = false;

const recordOf = (key) => records.get(key) ?? { key, version: 0, value: 0 };
/** The value orders concurrent writes that chose the same version. */
const isNewer = (a, b) => (a.version - b.version || a.value - b.value) > 0;

function remember(record) {
  const isNew = isNewer(record, recordOf(record.key));
  if (isNew) records.set(record.key, record);
  return isNew;
}

function store(record, isRepair) {
  if (!remember(record)) return;
  append(LOG, [record]);
  // Failing sequence: n1 stores a write, and a read repairs n2 with it. Then the write itself reaches n2, which already
  // has it and acknowledges. n2 loses power before its next sync. If n3 missed the write, n2 and n3 read the old value.
  if (!(isRepair && mode === 'lazy-repair')) sync(LOG);
  if (logged.push(record) >= FULL_LOG && !isCompacting) compact();
}

function compact() {
  const snapshot = [...records.values()];
  const covered = logged.length;
  isCompacting = true;
  setTimeout(() => {
    replace(SNAPSHOT, snapshot);
    // Failing sequence: n1 acknowledges a write during its snapshot, drops it with the log, and is killed before the
    // next snapshot. If n2 missed the write, or lost it in the same way, n1 and n2 read the old value.
    logged = mode === 'drops-suffix' ? [] : logged.slice(covered);
    replace(LOG, logged);
    isCompacting = false;
  }, SNAPSHOT_MS);
}

function recover() {
  // Failing sequence: n1 and n2 store a write that n3 misses. A power failure tears a later append of n1, which takes
  // that for corruption, starts empty and relies on read repair. n1 and n3 read the old value.
  if (recoverLog(LOG).wasTorn && mode === 'wipes-replica') {
    replace(SNAPSHOT, []);
    replace(LOG, []);
  }
  logged = load(LOG);
  for (const record of [...load(SNAPSHOT), ...logged]) remember(record);
}

function askPeers(path, message) {
  const ask = async (peer) => {
    const options = { method: 'POST', body: JSON.stringify(message), signal: AbortSignal.timeout(TIMEOUT_MS) };
    const response = await fetch(`http://${peer}${path}`, options);
    if (!response.ok) throw new Error(`${peer} answered ${response.status}`);
    return response.json();
  };
  return Promise.any(peers.map(ask));
}

async function coordinate(key, value) {
  const isRead = value === undefined;
  const remote = await askPeers('/query', key);
  const newest = isNewer(remote, recordOf(key)) ? remote : recordOf(key);
  const record = isRead ? newest : { key, version: newest.version + 1, value };
  store(record, isRead);
  if (isNewer(record, remote)) await askPeers('/store', { record, isRepair: isRead });
  return record.version === 0 ? [404] : [200, record.value];
}

async function handle({ method, url }, body) {
  if (url.startsWith('/kv/')) return coordinate(url.slice('/kv/'.length), method === 'PUT' ? Number(body) : undefined);
  if (url === '/query') return [200, recordOf(JSON.parse(body))];
  if (url === '/store') {
    const { record, isRepair } = JSON.parse(body);
    store(record, isRepair);
  }
  return [200, true];
}

/** Any other error, such as one of the disk, ends the process. */
function withoutQuorum(error) {
  if (error.name !== 'AggregateError') throw error;
  return [504];
}

recover();
const [host, port] = address.split(':');
createServer((request, response) => {
  let body = '';
  request.on('error', () => response.destroy());
  request.on('data', (part) => {
    body += part;
  });
  request.on('end', async () => {
    const [status, result] = await handle(request, body).catch(withoutQuorum);
    response.writeHead(status).end(JSON.stringify(result));
  });
}).listen(Number(port), host);
