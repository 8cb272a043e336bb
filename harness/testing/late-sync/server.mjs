// A store that logs each change, and syncs that log by a timer. Its flaws: `strict-tail` cannot open a log whose last record
// is cut off, `buffers` also writes by that timer, so that a kill loses data, and `forgets` loses its oldest records at a start.
// `works` is no flaw: a worker then sends messages without any request, and logs that. If it has lost such a record, it sends
// the message again, which the number 0 shows to the clients.
import fs from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import * as mvcc from '../../../checkers/testing/mvcc/fuzz/sequential-store.ts';

const [address, directory, syncMs, flaw] = process.argv.slice(2);
const data = new Map();
const listAt = (key) => data.getOrInsertComputed(key, () => []);
const answerTo = {
  read: ({ key }, workload) =>
    workload === 'set' ? { elements: listAt('set') } : { value: data.get(key) ?? (workload === 'counter' ? 0 : null) },
  write: ({ key, value }) => data.set(key, value) && {},
  cas({ key, from, to }) {
    const applied = (data.get(key) ?? null) === from;
    if (applied) data.set(key, to);
    return { applied };
  },
  add: ({ key, delta, element }, workload) =>
    (workload === 'set' ? listAt('set').push(element) : data.set(key, (data.get(key) ?? 0) + delta)) && {},
  enqueue: ({ value }) => listAt('queue').push(value) && {},
  dequeue: () => ({ value: listAt('queue').shift() ?? null }),
  append: ({ key, value }) => ({ offset: listAt(key).push(value) - 1 }),
  poll: ({ key, from }) => ({ records: [...listAt(key).entries()].slice(from) }),
  acquire({ key, owner }) {
    if (data.has(key)) return { token: null };
    const token = listAt('tokens').push(0);
    data.set(key, `${owner} ${token}`);
    return { token };
  },
  release: ({ key, owner, token }) => ({ released: data.get(key) === `${owner} ${token}` && data.delete(key) }),
  generate: () => ({ id: listAt('ids').push(0) }),
  work: () => listAt('work').push(0),
  txn: (steps) =>
    steps.map(([f, key, value]) => {
      if (f === 'append') listAt(key).push(value);
      if (f === 'w') data.set(key, value);
      return [f, key, f === 'r' ? structuredClone(data.get(key) ?? null) : value];
    }),
};
let state = mvcc.EMPTY;
/** Undefined if the store refuses it. Leases last for ever. */
function withRevisions(operation) {
  if (operation.f === 'watch') {
    const events = state.changes.filter(({ mod }) => mod >= operation.value.from);
    return { messages: events.length > 0 ? [{ events }] : [] };
  }
  const done = mvcc.apply(state, operation);
  state = done?.state ?? state;
  return done?.answer.refused ? undefined : done?.answer;
}
const apply = ({ f, value, workload }) =>
  workload === 'key-value' || workload === 'watch' ? withRevisions({ f, value }) : answerTo[f](value, workload);

const log = fs.openSync(`${directory}/log`, 'a+');
fs.fsyncSync(fs.openSync(directory, 'r'));
let stored = fs.readFileSync(log, 'utf8');
if (flaw !== 'strict-tail') {
  stored = stored.slice(0, stored.lastIndexOf('\n') + 1);
  fs.ftruncateSync(log, stored.length);
}
const lines = stored.split('\n').filter(Boolean);
for (const line of lines.slice(flaw === 'forgets' ? 10 : 0)) apply(JSON.parse(line));

const buffered = [];
const flush = () => buffered.length > 0 && fs.writeSync(log, buffered.splice(0).join(''));
setInterval(() => {
  flush();
  fs.fsyncSync(log);
}, Number(syncMs));

if (flaw === 'works') {
  const sent = fs.openSync(`${directory}/sent`, 'a');
  if (fs.fstatSync(sent).size > listAt('work').length) answerTo.generate = () => ({ id: 0 });
  setInterval(() => {
    fs.writeSync(sent, '.');
    fs.fsyncSync(sent);
    fs.writeSync(log, '{"f":"work"}\n');
  }, 30);
}

const [host, port] = address.split(':');
createServer(async (request, response) => {
  const body = await text(request).catch(() => '');
  if (body === '') return response.end();
  const operation = JSON.parse(body);
  if (!['read', 'poll', 'range', 'watch'].includes(operation.f)) buffered.push(`${JSON.stringify(operation)}\n`);
  if (flaw !== 'buffers') flush();
  const answer = apply(operation);
  response.writeHead(answer === undefined ? 409 : 200).end(JSON.stringify(answer));
}).listen(Number(port), host);
