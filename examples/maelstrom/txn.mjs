// Exercises 6a to 6c: a node commits alone, so it is always available, and sends the writes to the others afterwards.
// Of two writes to a key, the one with the later Lamport time wins.
import { errors, failure, faultAmong, handle, node, outbox } from './node.mjs';

const fault = faultAmong(
  'abort', // refuses long transactions
  'no-retry', // writes that a partition drops never arrive
  'first-write', // of two writes of a transaction to a key, the other nodes get the first
);

const registers = new Map();
const post = outbox('replicate', { delayMs: 20, retries: fault !== 'no-retry' });
let clock = 0;

function apply({ time, origin, writes }) {
  clock = Math.max(clock, time);
  for (const [key, value] of writes) {
    const old = registers.get(key);
    const isLater = old === undefined || old.time < time || (old.time === time && old.origin < origin);
    if (isLater) registers.set(key, { value, time, origin });
  }
}

handle('txn', ({ txn }) => {
  if (fault === 'abort' && txn.length > 3) throw failure(errors.abort, 'too many steps');
  const [first, last] = [new Map(), new Map()];
  const steps = txn.map(([f, key, value]) => {
    if (f === 'r') return [f, key, last.get(key) ?? registers.get(key)?.value ?? null];
    if (!first.has(key)) first.set(key, value);
    last.set(key, value);
    return [f, key, value];
  });
  const commit = { time: clock + 1, origin: node.id, writes: [...last] };
  apply(commit);
  const sent = fault === 'first-write' ? { ...commit, writes: [...first] } : commit;
  if (last.size > 0) for (const peer of node.peers) post(peer, sent);
  return { txn: steps };
});

handle('replicate', ({ items }) => {
  for (const commit of items) apply(commit);
});
