// A correct API for the table of saboteurs, and the faulty layers in front of it. SABOTEUR names one, and KIND the request
// that it hits, or all. Accounts are lists of deposits in a file, which survives a kill.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const { PORT, DIRECTORY, SABOTEUR, KIND } = process.env;
const journal = `${DIRECTORY}/journal`;
const hasRestarted = existsSync(journal);
appendFileSync(journal, '');
const entries = readFileSync(journal, 'utf8')
  .split('\n')
  .filter(Boolean)
  .map((line) => JSON.parse(line));

function store(entry) {
  appendFileSync(journal, `${JSON.stringify(entry)}\n`);
  entries.push(entry);
  return [201, { id: entries.length }];
}

const depositsOf = (id) => entries.filter(({ account }) => account === id).map(({ deposit }) => deposit);

function api({ kind, id, deposit }) {
  if (kind === 'open') return store({});
  if (kind === 'deposit') return depositsOf(id).length < 2 ? store({ account: id, deposit }) : [409, { full: true }];
  if (kind === 'read') return [200, { deposits: depositsOf(id) }];
  if (kind === 'receipt') return [200, { deposit: entries[id - 1]?.deposit }];
  if (kind === 'graphql') return [200, { data: { rate: 1 } }];
  return [200, { deposits: entries.flatMap((entry) => entry.deposit ?? []) }];
}

const changedRead = (change) => (request) =>
  request.kind === 'read' ? [200, { deposits: change(api(request)[1].deposits) }] : api(request);
const isThird = ({ kind, deposit }) => kind === 'deposit' && deposit % 3 === 0;
const isHit = ({ kind }) => hasRestarted && (KIND === 'all' || KIND === kind);
const errorOf = ({ kind }) => (kind === 'graphql' ? { errors: [{ message: 'down' }], data: null } : { error: 'down' });
const soldOutAt = (stock) => (request) =>
  request.kind === 'open' && entries.filter(({ account }) => !account).length >= stock ? [409, {}] : api(request);

/** Tells a bank of each deposit, this many times. It is a provider that honours idempotency keys. */
const notifying = (timesOf, keyOf) => async (request) => {
  for (let time = 0; request.kind === 'deposit' && time < timesOf(request); time++) {
    await fetch(`https://bank.test/${request.deposit}`, { method: 'POST', headers: { key: keyOf(request, time) } });
  }
  return api(request);
};

const layer = {
  none: api,
  'repeats-call-with-key': notifying(
    () => 2,
    ({ deposit }) => deposit,
  ),
  'repeats-call': notifying(
    (request) => (isThird(request) ? 2 : 1),
    ({ deposit }, time) => `${deposit}-${time}`,
  ),
  'drops-call': notifying(
    (request) => (isThird(request) ? 0 : 1),
    ({ deposit }) => deposit,
  ),
  'sold-out': soldOutAt(5),
  'sold-out-late': soldOutAt(14),
  drops: (request) => (isThird(request) ? store({}) : api(request)),
  doubles: (request) => (isThird(request) ? api(request) && api(request) : api(request)),
  'answers-old': changedRead((deposits) => deposits.slice(0, -1)),
  invents: changedRead((deposits) => [...deposits, 7]),
  'keeps-refused': (request) => (isThird(request) ? api(request) && [409, {}] : api(request)),
  fails: (request) => (isHit(request) ? [500, {}] : api(request)),
  refuses: (request) => (isHit(request) ? [409, {}] : api(request)),
  'errors-with-200': (request) => (isHit(request) ? [200, errorOf(request)] : api(request)),
}[SABOTEUR];

createServer(async ({ url }, response) => {
  const [, kind, id, deposit] = url.split('/');
  // Rules read the truth.
  const [status, body] = await (kind === 'audit' ? api : layer)({ kind, id: Number(id), deposit: Number(deposit) });
  response.writeHead(status).end(JSON.stringify(body));
}).listen(Number(PORT));
