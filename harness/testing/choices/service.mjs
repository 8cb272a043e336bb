// Registers on n1, beside a small design that ends the process if the order of its events surprises it.
import assert from 'node:assert';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';

const { DESIGN, TWIN, SELF, FIRST, DATA } = process.env;
const [isFaulty, [host, port], [firstHost]] = [TWIN === 'faulty', SELF.split(':'), FIRST.split(':')];

/** n2 sends a line to n1 every 10 ms. */
function withStream(onConnection) {
  if (SELF === FIRST) return void net.createServer(onConnection).listen(9000, host);
  setTimeout(() => {
    const socket = net.connect(9000, firstHost);
    setInterval(() => socket.write('ping\n'), 10);
  }, 50);
}

/** Each may return a check for every request. */
const DESIGNS = {
  // The mistake is to expect that a request which has arrived in time comes before a timer.
  // Both twins check that all overdue timers run first, as in a real process that is not paused within a timer.
  'timers-first'() {
    const [file, deadlines] = [fs.openSync(`${DATA}/log`, 'a'), new Set()];
    let lastMs = performance.now();
    return () => {
      const deadline = { ms: performance.now() + 100 };
      assert(
        [...deadlines].every(({ ms }) => ms > performance.now() - 50),
        'a request overtook an overdue timer',
      );
      lastMs = performance.now();
      deadlines.add(deadline);
      setTimeout(() => {
        deadlines.delete(deadline);
        assert(!isFaulty || performance.now() - lastMs < 400, 'no request for a long time');
      }, 100);
      fs.writeSync(file, '.');
      fs.fsyncSync(file);
    };
  },

  // The mistake is to expect that a read ends at the end of a message.
  'split-reads': () => withStream((socket) => readLines(socket, (text) => text.trimEnd().split('\n'))),

  // The mistake is to expect at most one message in a read.
  'joined-reads': () =>
    withStream((socket) => {
      let text = '';
      readLines(socket, (part) => {
        text = text.endsWith('\n') ? part : text + part;
        return text.endsWith('\n') ? [text.trimEnd()] : [];
      });
    }),

  // The mistake is to expect that the connection of a peer closes when its power fails.
  'silent-peer'() {
    let last;
    withStream((socket) => {
      if (!isFaulty) last?.destroy();
      assert(last === undefined || last.destroyed, 'the peer is connected twice');
      last = socket.on('error', () => undefined).resume();
    });
  },
};

function readLines(socket, faultyLinesOf) {
  let rest = '';
  socket.setEncoding('utf8').on('data', (text) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop();
    for (const line of isFaulty ? faultyLinesOf(text) : lines) assert(line === 'ping', 'a damaged message');
  });
}

const [check, values] = [DESIGNS[DESIGN](), new Map()];
http
  .createServer(({ url }, response) => {
    const [, key, value] = url.split('/');
    check?.();
    if (value !== undefined) values.set(key, value);
    response.writeHead(values.has(key) ? 200 : 404, { 'content-type': 'application/json' }).end(values.get(key));
  })
  .listen(port, host);
