// Exercise 4: a counter in seq-kv, whose reads are stale until the node has written something new.
import { faultAmong, handle, node, store } from './node.mjs';

const fault = faultAmong(
  'stale', // reads without writing first
  'blind', // writes the sum without a compare-and-set
);

const kv = store('seq-kv');
let reads = 0;

handle('add', async ({ delta }) => {
  for (;;) {
    const sum = await kv.read('sum', 0);
    if (await (fault === 'blind' ? kv.write('sum', sum + delta) : kv.cas('sum', sum, sum + delta))) return;
  }
});

handle('read', async () => {
  if (fault !== 'stale') await kv.write(`fresh-${node.id}`, reads++);
  return { value: await kv.read('sum', 0) };
});
