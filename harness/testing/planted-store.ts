/** A store for the tests of trials. Its first node has all data, and each `mistake` belongs to one kind of fault. */

export const PLANTED_STORE = `
import { appendFileSync, existsSync, fsyncSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const [self, all, mistake, folder] = process.argv.slice(2);
const [first, second] = all.split(',');
const file = folder + '/log';
const isRestart = existsSync(file);
appendFileSync(file, '\\n', { flush: true });
fsyncSync(openSync(folder, 'r'));
let rows = [...readFileSync(file, 'utf8').matchAll(/^(\\d+) (\\d+);$/gm)].map(([, key, value]) => [+key, +value]);
let leads = self === first;

function forget() {
  rows = [];
  writeFileSync(file, '', { flush: true });
}
if (mistake === 'restart') forget();
if (mistake === 'signal') process.on('SIGTERM', () => process.exit(forget()));

const valuesOf = (key) => rows.filter((row) => row[0] === key).map((row) => row[1]);
function put(key, value) {
  rows.push([key, value]);
  appendFileSync(file, key + ' ' + value + ';\\n', { flush: mistake !== 'power' });
  return value;
}
function answer({ workload, f, value: input }) {
  if (f === 'txn') return input.map(([step, key, value]) => [step, key, step === 'r' ? valuesOf(key) : put(key, value)]);
  const { key = 0, element, value = element, from } = input;
  if (f === 'poll') return { records: [...valuesOf(key).entries()].slice(from, from + 20) };
  if (f === 'read') return workload === 'set' ? { elements: valuesOf(key) } : { value: valuesOf(key).at(-1) ?? null };
  put(key, value);
  return f === 'append' ? { offset: valuesOf(key).length - 1 } : {};
}

const server = createServer(async (request, response) => {
  if (request.url === '/status') return response.end(leads ? 'primary' : 'standby');
  if (request.url === '/copy') return response.end(JSON.stringify(rows));
  const operation = await json(request).catch(() => undefined);
  if (!leads || !operation) return response.writeHead(307, { location: 'http://' + first + '/invoke' }).end();
  response.end(JSON.stringify(answer(operation)));
});
if (mistake === 'slow' && isRestart) await new Promise((resolve) => setTimeout(resolve, 8000));
if (mistake === 'start' && isRestart && self === second) {
  console.error('Error: found a gap between logs');
  setInterval(() => console.log('still here'), 50);
} else server.listen(...self.split(':').reverse());

// The standby copies late, and takes over after two seconds of silence.
while (mistake === 'takeover' && self === second && !leads) {
  const copy = fetch('http://' + first + '/copy', { signal: AbortSignal.timeout(2000) }).then((got) => got.json());
  await copy.then((copied) => (rows = copied), (error) => (leads = error.name === 'TimeoutError'));
  await new Promise((resolve) => setTimeout(resolve, 200));
}`;

const COMMAND = 'command: "node {{folder}}/store.mjs {{address}} {{addresses}} {{settings.mistake}} {{directory}}"';
const STATUS = 'status: { http: /status, role: body, primary: primary }';
const COMMON = `
name: planted
sharesAddresses: true
settings: { mistake: [none, restart, power, signal, takeover, start, slow] }
workloads: [set, log, rw-register, list-append]
wrapper: { request: POST /invoke }`;

/** The files of two targets that start `store.mjs`. */
export const PLANTED_NODES = `${COMMON}\nnodes: [2, 3]\nports: 8080\n${STATUS}\nlocal: { ${COMMAND} }`;
export const PLANTED_SERVICES = `${COMMON}
services:
  keeper: { port: 8080, ${STATUS}, ${COMMAND} }
  db: { replicas: 2, dependsOn: [keeper], port: 8080, ${STATUS}, ${COMMAND} }
contacts: [db]`;
