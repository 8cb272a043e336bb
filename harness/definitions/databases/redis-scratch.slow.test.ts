/** What rules may write, against a real Redis on a Unix socket. */
import { expect, test } from 'vitest';
import { socketRedis } from '../../testing/servers/socket-redis.ts';
import { reasonWithout } from '../../testing/sim/server/servers.ts';
import { NotReading, RedisReads } from './redis-reads.ts';

async function connected() {
  const connect = await socketRedis('redis-server');
  const [system, own, second] = [connect(), connect(), connect()];
  const reads = new RedisReads(async () => second);
  const rule = (words: string[]) =>
    reads.send(own, words).catch((error) => (error instanceof NotReading ? 'refused' : error));
  return { system, rule };
}

const withRedis = test.skipIf(reasonWithout('redis-server'));

// A command with ! comes from the system. The last reply counts.
withRedis.each([
  ['!sadd a 1 2; !sadd b 2; sinterstore tmp a b; !sadd b 1; sinterstore tmp a b', 2],
  ['del tmp; rpush tmp x; expire tmp 900; lpop tmp', 'x'],
  ['multi; incr n; incr n; exec; incr n', 3],
  ['!zadd a 1 x; zunionstore tmp 1 a; zcard tmp', 1],
  // A restart has brought back an older value.
  ['incr n; incr n; !set n 1; incr n', 2],
  ['!setbit a 0 1; get a', '\\x80'],
  ['!set a é; get a', 'é'],
  ['lpop jobs', 'refused'],
  ['lmove jobs tmp left left', 'refused'],
  ['!set a 1; del tmp a', 'refused'],
  ['!sadd a 1; sinterstore a a b', 'refused'],
  ['incrby n 0; !incr n; incrby n 0', 'refused'],
  ['del jobs; !rpush jobs x; del jobs', 'refused'],
  ['!select 1; !set a 1; select 1; set a 2', 'refused'],
  ['incrby n x; !set n 1; del n', 'refused'],
  ['flushall', 'refused'],
])('%s gives %s', async (commands, expected) => {
  const { system, rule } = await connected();
  let reply: unknown;
  for (const [name = '', ...rest] of commands.split('; ').map((command) => command.split(' '))) {
    reply = await (name.startsWith('!') ? system.call(name.slice(1), ...rest) : rule([name, ...rest]));
  }
  expect(reply).toBe(expected);
});

withRedis('commands that are sent at once keep their order', async () => {
  const { rule } = await connected();
  expect(await Promise.all(['get n', 'incr n', 'get n', 'del n'].map((one) => rule(one.split(' '))))).toEqual([
    null,
    1,
    '1',
    1,
  ]);
});
