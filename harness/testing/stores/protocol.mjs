// The stores of c.yaml that the disk of a protocol can express. That disk has no names, ranges or overwrites.
import { defineTarget } from 'consistency-harness';

const REMEMBERED = 400;

const textOf = (bytes) => new TextDecoder().decode(bytes);
const encode = (value) => new TextEncoder().encode(`${JSON.stringify(value)}\n`);
const decode = (bytes) => JSON.parse(textOf(bytes));

/** Returns the records before the first damaged one. */
function recover(disk, mode) {
  const records = [];
  for (const line of textOf(disk.read('log')).split('\n').slice(0, -1)) {
    try {
      records.push(JSON.parse(line));
    } catch {
      break;
    }
  }
  if (mode === 'two-files' && decode(disk.read('head') ?? encode(0)) > records.length) {
    throw new Error('the head counts a record that is missing');
  }
  if (mode !== 'torn-tail') disk.write('log', Buffer.concat(records.map(encode)));
  return records;
}

function start({ network, disk }, { settings: { mode } }) {
  const records = recover(disk, mode);
  const values = new Map(mode === 'forgets-old' ? records.slice(-REMEMBERED) : records);
  // One job runs at a time, so that no read sees a write before its sync.
  const jobs = [];

  function enqueue(job) {
    if (jobs.push(job) === 1) job();
  }

  function finishJob() {
    jobs.shift();
    jobs[0]?.();
  }

  function sync(file, done) {
    disk.sync(file, (error) => {
      if (!error) done?.();
      else if (mode === 'retries-sync') sync(file, done);
      else throw error;
    });
  }

  function put(key, value, done) {
    values.set(key, value);
    records.push([key, value]);
    disk.append('log', encode([key, value]));
    if (mode === 'two-files') {
      disk.write('head', encode(records.length));
      return sync('log', () => sync('head', done));
    }
    if (mode === 'answer-first') sync('log');
    return mode === 'no-sync' || mode === 'answer-first' ? done() : sync('log', done);
  }

  function handle(client, { id, type, key, value }) {
    const answer = () => {
      network.send(client, encode({ id, type: 'ok', value: values.get(key) ?? null }));
      finishJob();
    };
    if (type === 'read') answer();
    else put(key, value, answer);
  }

  if (mode !== 'recovery-no-sync') enqueue(() => sync('log', finishJob));
  network.receive((client, bytes) => enqueue(() => handle(client, decode(bytes))));
}

function open({ runtime: { network, timers }, node, timeoutMs }) {
  let lastId = 0;
  const invoke = ({ f, value }) =>
    new Promise((resolve, reject) => {
      const id = ++lastId;
      const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
      network.receive((_, bytes) => {
        const answer = decode(bytes);
        if (answer.id !== id) return;
        timer.cancel();
        resolve({ ...value, value: answer.value });
      });
      network.send(node, encode({ id, type: f, ...value }));
    });
  return { invoke };
}

export default defineTarget({
  name: 'protocol-store',
  workloads: ['rw-register'],
  nodes: [1, 1],
  promises: { survivesFailedSync: true },
  settings: {
    mode: [
      'ok-log',
      'no-sync',
      'answer-first',
      'torn-tail',
      'two-files',
      'recovery-no-sync',
      'retries-sync',
      'forgets-old',
    ],
  },
  start,
  open,
});
