#!/usr/bin/env node
/** A node for the workload `kafka` that acknowledges a record without waiting for its compare-and-set in `lin-kv`. */
import { createInterface } from 'node:readline';

let [self, lastId] = ['', 0];
const open = new Map();
const send = (dest, body) => console.log(JSON.stringify({ src: self, dest, body }));

const ask = (body) =>
  new Promise((resolve) => {
    open.set(++lastId, resolve);
    send('lin-kv', { ...body, msg_id: lastId });
  });

const logOf = async (key) => (await ask({ type: 'read', key })).value ?? [];

async function answerTo({ type, key, msg, offsets }) {
  if (type === 'send') {
    const from = await logOf(key);
    void ask({ type: 'cas', key, from, to: [...from, msg], create_if_not_exists: true });
    return { offset: from.length };
  }
  if (type !== 'poll') return type === 'list_committed_offsets' ? { offsets: {} } : {};
  const msgs = {};
  for (const [name, offset] of Object.entries(offsets))
    msgs[name] = (await logOf(name)).map((one, at) => [at, one]).slice(offset);
  return { msgs };
}

createInterface({ input: process.stdin }).on('line', async (line) => {
  const { src, body } = JSON.parse(line);
  self ||= body.node_id;
  if (body.in_reply_to !== undefined) open.get(body.in_reply_to)(body);
  else send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...(await answerTo(body)) });
});
