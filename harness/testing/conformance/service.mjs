/**
 * The service of the conformance suite. A request is a list of steps, which it carries out one after the other. It
 * answers with the result of the last one, or with the code of the first error.
 */
import fs from 'node:fs';
import { createServer, get } from 'node:http';

const { LISTEN, PEERS } = process.env;

function withFile(path, flags, use) {
  const fd = fs.openSync(path, flags);
  try {
    return use(fd);
  } finally {
    fs.closeSync(fd);
  }
}

const steps = {
  append: (path, text) => fs.appendFileSync(path, text),
  write: (path, position, text) => withFile(path, 'r+', (fd) => void fs.writeSync(fd, text, position)),
  sync: (path) => withFile(path, 'r', fs.fsyncSync),
  mkdir: (path) => fs.mkdirSync(path),
  rename: (from, to) => fs.renameSync(from, to),
  unlink: (path) => fs.unlinkSync(path),
  read: (path) => fs.readFileSync(path, 'latin1'),
  list: (path) => fs.readdirSync(path).sort(),
  clocks: () => ({ wallMs: Date.now(), monotonicMs: performance.now() }),
  /** Carries out this step a moment after a SIGTERM. */
  onTerm: (...step) => void process.on('SIGTERM', () => setTimeout(carryOut, 20, [step])),
  exit: () => process.exit(1),
  /** Whether the other node answers within this time. */
  reach: (timeoutMs) =>
    new Promise((resolve) => {
      const request = get(`http://${PEERS}/`, { agent: false, signal: AbortSignal.timeout(timeoutMs) }, (answer) => {
        answer.resume();
        resolve(true);
      });
      request.on('error', () => resolve(false));
    }),
};

async function carryOut(list) {
  let result;
  try {
    for (const [name, ...values] of list) result = await steps[name](...values);
    return result ?? 'done';
  } catch (error) {
    return error.code ?? String(error);
  }
}

const [host, port] = LISTEN.split(':');
createServer(async (request, response) => {
  const body = (await request.toArray()).join('');
  const { steps: text } = body === '' ? {} : JSON.parse(body);
  const result = await carryOut(String(text).startsWith('[') ? JSON.parse(text) : []);
  response.end(JSON.stringify(JSON.stringify(result)));
}).listen(port, host);
