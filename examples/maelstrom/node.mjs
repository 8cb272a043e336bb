// What the Node.js examples share: messages as lines of JSON, requests to other nodes, and batches that are sent again.
import { createInterface } from 'node:readline';

/** Filled in by `init`. */
export const node = { id: '', ids: [], peers: [] };

/** Each example is correct without an argument, and has the fault that its argument names. */
export function faultAmong(...faults) {
  const [fault] = process.argv.slice(2);
  if (fault === undefined || faults.includes(fault)) return fault;
  throw new Error(`there is no fault ${fault}: choose one of ${faults.join(', ')}`);
}

export const errors = { timeout: 0, notSupported: 10, crash: 13, abort: 14, noKey: 20, preconditionFailed: 22 };
export const failure = (code, text) => Object.assign(new Error(text), { code });

const handlers = new Map();
const waiting = new Map();
let lastId = 0;

/** The handler gets the body and the sender. It returns the fields of the answer, or throws a failure. */
export const handle = (type, handler) => handlers.set(type, handler);

const send = (dest, body) => console.log(JSON.stringify({ src: node.id, dest, body }));

/** Resolves with the answer. Rejects with its error, or after a second. */
export function ask(dest, body) {
  const id = ++lastId;
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => waiting.get(id)({ type: 'error', code: errors.timeout, text: 'no answer' }), 1000);
    waiting.set(id, (answer) => {
      waiting.delete(id);
      clearTimeout(timer);
      if (answer.type === 'error') reject(failure(answer.code, answer.text));
      else resolve(answer);
    });
    send(dest, { ...body, msg_id: id });
  });
}

/** A client of `lin-kv` or `seq-kv`. */
export const store = (service) => ({
  async read(key, fallback) {
    return (await ask(service, { type: 'read', key }).catch(unless(errors.noKey)))?.value ?? fallback;
  },
  write: (key, value) => ask(service, { type: 'write', key, value }),
  /** Resolves with undefined if the key has another value. */
  cas: (key, from, to) =>
    ask(service, { type: 'cas', key, from, to, create_if_not_exists: true }).catch(unless(errors.preconditionFailed)),
});

const unless = (code) => (error) => {
  if (error.code !== code) throw error;
};

/** Returns a function that collects items for a peer, and sends them as one request after `delayMs`. */
export function outbox(type, { delayMs, retries }) {
  const batches = new Map();
  function flush(peer) {
    const items = batches.get(peer);
    batches.delete(peer);
    ask(peer, { type, items }).catch(() => {
      if (retries) for (const item of items) post(peer, item);
    });
  }
  function post(peer, item) {
    if (!batches.has(peer)) {
      batches.set(peer, []);
      setTimeout(flush, delayMs, peer);
    }
    batches.get(peer).push(item);
  }
  return post;
}

handle('init', ({ node_id: id, node_ids: ids }) => {
  Object.assign(node, { id, ids, peers: ids.filter((other) => other !== id) });
});

createInterface({ input: process.stdin }).on('line', async (line) => {
  const { src, body } = JSON.parse(line);
  if (body.in_reply_to !== undefined) return waiting.get(body.in_reply_to)?.(body);
  const reply = (fields) => send(src, { ...fields, in_reply_to: body.msg_id });
  try {
    if (!handlers.has(body.type)) throw failure(errors.notSupported, `no handler for ${body.type}`);
    reply({ ...(await handlers.get(body.type)(body, src)), type: `${body.type}_ok` });
  } catch (error) {
    reply({ type: 'error', code: error.code ?? errors.crash, text: error.message });
  }
});
