// Exercise 2: an id is the name of the node and a counter, so nodes need not talk to each other.
import { ask, faultAmong, handle, node } from './node.mjs';

const fault = faultAmong(
  'clock', // takes the time, which two requests can share
  'central', // asks the first node, which a partition can cut off
);

let count = 0;

handle('generate', async () => {
  const [first] = node.ids;
  if (fault === 'clock') return { id: Date.now() };
  if (fault === 'central' && node.id !== first) return { id: (await ask(first, { type: 'generate' })).id };
  return { id: [node.id, count++] };
});
