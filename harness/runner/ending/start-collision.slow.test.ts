/** Simulated Node.js replicas that end at their start: which ones collide, and which starts are the user's mistake. */
import { expect, test } from 'vitest';
import { Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();

/** It grants a lock to one client at a time. With `LATE`, it claims to be ready before it can. */
const LOCKS = `import { createServer } from 'node:http';
let [isOpen, isHeld] = [!process.env.LATE, false];
setTimeout(() => (isOpen = true), 700);
createServer(({ url }, response) => {
  response.end(String(isOpen && (url !== '/lock' || !isHeld)));
  isHeld = url === '/lock';
}).listen(Number(process.env.PORT));`;

const API = `import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
const { FLAW, LOCKS, PORT } = process.env;
const ask = async (path) => (await (await fetch('http://' + LOCKS + path)).text()) === 'true';
if (FLAW === 'ends') process.exit(0);
if (!(await ask(FLAW === 'gives up' ? '/lock' : '/'))) throw new Error('the migration is refused');
await sleep(100);
await ask('/unlock');
if (FLAW === 'crashes') throw new Error('no such column');
createServer((_, response) => response.end()).listen(Number(PORT));`;

function commandFor(flaw: string, { api = {}, locks = {} } = {}): string {
  sandbox.write('locks.mjs', LOCKS);
  sandbox.write('api.mjs', API);
  const environment = { FLAW: flaw, LOCKS: '{{locks.address}}' };
  const target = {
    name: 'shop',
    services: {
      locks: { command: 'node locks.mjs', port: 9000, ...locks },
      api: { command: 'node api.mjs', port: 8080, replicas: 2, dependsOn: ['locks'], environment, ...api },
    },
    contacts: ['api'],
    environment: { PORT: '{{port}}' },
    operations: {
      read: { request: 'GET /{{key}}', absent: 404 },
      write: { request: 'PUT /{{key}}', body: '{{value}}' },
    },
  };
  sandbox.write('shop.json', JSON.stringify(target));
  return 'test --target shop.json --seed 1';
}

test('replicas that start only in turn are invalid, and the replay line repeats that', async () => {
  const { code, result } = await sandbox.json(commandFor('gives up'));
  expect(code).toBe(1);
  expect(result.checkers).toMatchObject({
    start: { finding: { kind: 'start-collision' }, because: expect.stringContaining('the migration is refused') },
  });
  const again = await sandbox.json(result.replay.replace('npx --no-install harness ', ''));
  expect([again.code, again.result.checkers]).toEqual([1, result.checkers]);
});

test.each([
  ['crashes', {}, /^node api-\d crashed during its start: .*no such column/],
  ['ends', {}, /^node api-\d ended during its start .*: it has to keep running; .* once: true/],
  ['gives up', { api: { founding: '--first' } }, /the migration is refused/],
  ['starts too early', { locks: { replicas: 2, environment: { LATE: 'yes' } } }, /the migration is refused/],
])('a service that %s, with %j, is a mistake of the user', async (flaw, fields, message) => {
  const { code, err } = await sandbox.run(commandFor(flaw, fields));
  expect(err).toMatch(message);
  expect(code).toBe(254);
});
