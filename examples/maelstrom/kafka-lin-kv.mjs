// Exercise 5b: the nodes keep nothing. Each log is one value in lin-kv, and grows by compare-and-set.
import { faultAmong, handle, store } from './node.mjs';

const fault = faultAmong(
  'blind', // writes the longer log without a compare-and-set
);

const kv = store('lin-kv');

const forEachKey = async (keys, work) =>
  Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await work(key)])));

handle('send', async ({ key, msg }) => {
  for (;;) {
    const log = await kv.read(key, []);
    const longer = [...log, [log.length, msg]];
    if (await (fault === 'blind' ? kv.write(key, longer) : kv.cas(key, log, longer))) return { offset: log.length };
  }
});

handle('poll', async ({ offsets }) => ({
  msgs: await forEachKey(Object.keys(offsets), async (key) => (await kv.read(key, [])).slice(offsets[key])),
}));

handle('commit_offsets', async ({ offsets }) => {
  await forEachKey(Object.keys(offsets), (key) => kv.write(`committed-${key}`, offsets[key]));
});

handle('list_committed_offsets', async ({ keys }) => ({
  offsets: await forEachKey(keys, (key) => kv.read(`committed-${key}`)),
}));
