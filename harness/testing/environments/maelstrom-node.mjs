/** A node for the tests and the benchmark of Maelstrom's protocol. Its argument chooses an unusual or wrong behaviour. */
import { spawn } from 'node:child_process';
import { readSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';

const [, , mode = '', value = ''] = process.argv;
const [seen, callbacks] = [new Set(), new Map()];
let [self, nodes, neighbours, lastId] = ['', [], undefined, 0];
let lines = '';

function write(line) {
  if (mode === 'write-sync') return writeSync(1, `${line}\n`);
  if (mode === 'pieces') return writePieces(line);
  if (lines === '') queueMicrotask(() => process.stdout.write(takeLines()));
  lines += `${line}\n`;
}

/** Slowly and in pieces of 8 bytes, so that a pause begins in the middle of a line. Standard error counts them. */
function writePieces(line) {
  for (const piece of `${line}\n`.match(/.{1,8}/gs)) {
    writeSync(1, piece);
    writeSync(2, `piece ${++lastId}\n`);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 0.1);
  }
}

function takeLines() {
  const taken = lines;
  lines = '';
  return taken;
}

const send = (dest, body, src = self) => write(JSON.stringify({ src, dest, body }));
const reply = ({ src, body }, answer = {}) =>
  send(src, { type: `${body.type}_ok`, ...answer, in_reply_to: body.msg_id });

function spread({ src, body: { message } }) {
  if (seen.has(message)) return;
  seen.add(message);
  const tell = () => {
    for (const node of neighbours) if (node !== src) send(node, { type: 'gossip', message });
  };
  tell();
  if (mode !== 'repeat') return;
  // The cancelled timer wakes the process before the other one is due.
  setTimeout(tell, 500);
  const limit = setTimeout(tell, 470);
  setTimeout(() => clearTimeout(limit), 100);
}

/** Lets the service `value` answer. */
function ask(request) {
  callbacks.set(++lastId, (answer) => reply(request, answer));
  send(value, { ...request.body, msg_id: lastId });
}

/** What a node does in place of answering `echo`. */
const mistakes = {
  print: () => write(value),
  'reply-to': ({ src, body }) =>
    send(src, { type: 'echo_ok', echo: body.echo, in_reply_to: value === '' ? undefined : JSON.parse(value) }),
  extra: (request) => reply(request, { echo: request.body.echo, node: self }),
  exit() {
    console.error('giving up');
    process.exit(3);
  },
  'lie-and-exit': (request) => (++lastId < 3 ? reply(request, { echo: 'something else' }) : process.exit(3)),
  throw() {
    throw new TypeError('no such thing');
  },
  'endless-line': () => process.stdout.write('x'.repeat(2 ** 24 + 1)),
  flood() {
    const line = JSON.stringify({ src: self, dest: self, body: { type: 'noise', text: 'x'.repeat(2 ** 20) } });
    process.stdout.write(`${line}\n`, () => setTimeout(mistakes.flood));
  },
  deaf() {
    input.pause();
    mistakes.flood();
  },
};

const handlers = {
  init(request) {
    ({ node_id: self, node_ids: nodes } = request.body);
    console.error(`${self} of ${nodes} has the process ${process.pid} and sees ${process.env.MAELSTROM_TEST}`);
    if (mode === 'chatty') {
      for (let line = 0; line < 2 ** 13; line++) console.error('x '.repeat(6_500));
      console.error(value);
    }
    if (mode === 'child')
      console.error(`its child has the process ${spawn('sleep', ['600'], { stdio: 'ignore' }).pid}`);
    if (mode === 'no-line-feed') process.stdout.write('{"src":');
    else reply(request);
    if (mode === 'rally') for (let i = 0; i < Number(value); i++) handlers.ball();
  },
  ball: () => send(nodes[(nodes.indexOf(self) + 1) % nodes.length], { type: 'ball', padding: 'x'.repeat(40) }),
  noise: () => undefined,
  echo(request) {
    if (mode in mistakes) mistakes[mode](request);
    else if (mode === 'forward' && self !== nodes[0]) send(nodes[0], request.body, request.src);
    else reply(request, { echo: request.body.echo });
  },
  // Neighbouring ids are equal as JavaScript numbers.
  generate({ src, body }) {
    const id = 2n ** 63n + BigInt(++lastId * nodes.length + nodes.indexOf(self));
    write(`{"src":"${self}","dest":"${src}","body":{"type":"generate_ok","in_reply_to":${body.msg_id},"id":${id}}}`);
  },
  topology(request) {
    neighbours = request.body.topology[self];
    if (mode === 'print') write(value);
    reply(request);
  },
  broadcast(request) {
    spread(request);
    reply(request);
  },
  gossip: spread,
  read: (request) => (mode === 'ask' ? ask(request) : reply(request, { messages: [...seen] })),
  write: ask,
  cas: ask,
};

if (mode === 'read-sync') readSync(0, Buffer.alloc(1));
const input = createInterface({ input: process.stdin }).on('line', (line) => {
  const message = JSON.parse(line);
  const { type, in_reply_to: inReplyTo } = message.body;
  (inReplyTo === undefined ? handlers[type] : ({ body }) => callbacks.get(inReplyTo)(body))(message);
});
