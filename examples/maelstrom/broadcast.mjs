// Exercises 3a to 3e: the first node is a hub, so a message reaches every node in two hops. Batches save messages.
import { faultAmong, handle, node, outbox } from './node.mjs';

const fault = faultAmong(
  'falsy', // takes the message 0 for none
  'no-relay', // the hub keeps what the others tell it
  'no-retry', // a batch that a partition drops is lost
  'flood', // sends each message at once, along all edges of the topology
  'lazy', // collects for too long
);

const messages = new Set();
const post = outbox('gossip', { delayMs: { flood: 0, lazy: 1500 }[fault] ?? 100, retries: fault !== 'no-retry' });
let neighbours = [];

function learn(message, from) {
  if (messages.has(message) || (fault === 'falsy' && !message)) return;
  messages.add(message);
  if (fault === 'no-relay' && node.ids.includes(from)) return;
  for (const peer of neighbours) if (peer !== from) post(peer, message);
}

handle('topology', ({ topology }) => {
  const [hub] = node.ids;
  if (fault === 'flood') neighbours = topology[node.id];
  else neighbours = node.id === hub ? node.peers : [hub];
});
handle('broadcast', ({ message }, from) => learn(message, from));
handle('gossip', ({ items }, from) => {
  for (const message of items) learn(message, from);
});
handle('read', () => ({ messages: [...messages] }));
