import { expect, test } from 'vitest';
import { targetOf } from '../../definitions/target.ts';
import { planWith } from '../../testing/runner.ts';
import { runTest } from '../run.ts';

/** n1 serves, and needs one other node for a write. A node that does not return refuses that after its restart. */
const SERVER = `
const [node, host, port, peers, returns] = process.argv.slice(1);
const helps = returns === 'true' || !fs.existsSync('started');
fs.writeFileSync('started', '');
const data = new Map();
const ask = (peer) => new Promise((done) => http.get('http://' + peer + '/help', (got) => done(got.resume())).on('error', () => {}));
http.createServer(async ({ url }, answer) => {
  const [, f, key, value] = url.split('/');
  if (f === 'status') return answer.end(node);
  if (f === 'help') return helps && answer.end();
  if (f === 'write') await Promise.race(peers.split(',').map(ask)).then(() => data.set(key, value));
  answer.writeHead(data.has(key) ? 200 : 404).end(data.get(key));
}).listen(port, host);`;

test.for([false, true])('the probe at the end of a run, with a victim that returns: %s', async (returns) => {
  const target = targetOf({
    name: 'two-copies',
    ports: 8080,
    contacts: ['n1'],
    promises: { majorityServes: true },
    local: {
      command: [process.execPath, '--eval', SERVER, '{{node}}', '{{host}}', '{{port}}', '{{peers}}', String(returns)],
    },
    status: { http: '/status', role: 'body', primary: 'n1' },
    operations: {
      read: { request: 'GET /read/{{key}}', absent: 404 },
      write: { request: 'PUT /write/{{key}}/{{value}}' },
    },
  });
  const times = { timeLimitSeconds: 1.5, recoverySeconds: returns ? 30 : 2 };
  const plan = planWith({ target, env: 'local', fabric: 'proxy', nodes: 3, nemesis: 'kill:n3@0.3', ...times });
  const { majority } = (await runTest(plan, { store: null, target })).checkers;
  if (returns) return expect(majority).toEqual({ valid: true });
  // On a busy machine, the verdict is unknown, with the same sentence.
  expect(majority).toMatchObject({
    because: expect.stringContaining('the fault of n3 was healed, but with n2 paused'),
  });
});
