#!/usr/bin/env node
// A single Maelstrom node for lin-kv. With the argument `locks`, it answers no write to key 0 once key 1 has been written.
import { createInterface } from 'node:readline';

const values = new Map();

function answer({ type, key, value, from, to }) {
  if (type === 'read') return values.has(key) ? { value: values.get(key) } : { type: 'error', code: 20 };
  if (type === 'cas' && values.get(key) !== from) return { type: 'error', code: 22 };
  values.set(key, value ?? to);
  return {};
}

for await (const line of createInterface({ input: process.stdin })) {
  const { src, dest, body } = JSON.parse(line);
  if (process.argv[2] === 'locks' && body.key === 0 && body.type !== 'read' && values.has(1)) continue;
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...answer(body) };
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }));
}
