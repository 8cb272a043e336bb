/** Tests against real servers which changes of each type are seen. A case is skipped if the server lacks its type. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, type TestContext, test, vi } from 'vitest';
import type { Inspector } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';
import { RedisReads } from '../../definitions/databases/redis-reads.ts';
import { socketRedis } from '../../testing/servers/socket-redis.ts';
import { reasonWithout } from '../../testing/sim/server/servers.ts';
import { Outcomes } from './outcome.ts';
import { RedisCopy } from './redis-copy.ts';

/** Resolves with a function that sends commands, and then looks. */
async function watched(program: string, skip: TestContext['skip'], ...options: readonly string[]) {
  const connect = await socketRedis(program, '--databases', '20', ...options);
  const [system, own] = [connect(), connect()];
  const reads = new RedisReads(async () => own);
  const inspector: Inspector = {
    ask: async (question) => ({ value: (await reads.send(own, 'words' in question ? question.words : [])) as Json }),
    close: () => undefined,
  };
  const copy = new RedisCopy(inspector, 'db');
  return async (commands: string) => {
    for (const [name = '', ...words] of commands.split('; ').map((command) => command.split(' '))) {
      const [info] = await system.command('INFO', name);
      if (!info) skip(`this ${program} has no command ${name}: put a newer one into HARNESS_SERVERS`);
      await system.call(name, ...words);
    }
    return copy.changes();
  };
}

const GROUP = 'xadd k * job a; xadd k * job b; xgroup create k g 0';
const TAKE = 'xreadgroup group g ann count 1 streams k >';

/** The first data, and two ways to go on. */
type Ways = readonly [first: string, one: string, other: string];

const DIFFERENT: readonly Ways[] = [
  ['xadd k * n 1', 'xadd k * n 2', 'xadd k * n 3'],
  ['ping', 'xadd k * n 1 n 2', 'xadd k * n 3 n 2'],
  ['ping', 'xadd k 1-0 n 1', 'xadd k 2-0 n 1'],
  ['xadd k 1 n 1; xadd k 2 n 1', 'xdel k 1', 'ping'],
  [GROUP, 'xgroup create k h 0', 'xgroup create k h $'],
  [GROUP, 'xreadgroup group g ann count 1 noack streams k >', 'ping'],
  [GROUP, TAKE, TAKE.replace('ann', 'bob')],
  [`${GROUP}; ${TAKE}`, 'xautoclaim k g ann 0 0', 'ping'],
  ['xadd k 1 n 1; xgroup create k g 0; xreadgroup group g ann streams k >', 'xack k g 1', 'ping'],
  ['setbit k 0 1', 'setbit k 5 1', 'setbit k 6 1'],
  ['pfadd k a', 'pfadd k b', 'pfadd k c'],
  ['ping', 'set k 1', 'set k 1 ex 600'],
  ['set k 1 ex 600', 'persist k', 'ping'],
  ['set k 1 ex 600', 'expire k 1200', 'expire k 1800'],
  ['ping', 'select 19; set k 1; select 0', 'set k 1'],
  ['ping', 'set k {"n":9007199254740993}', 'set k {"n":9007199254740992}'],
  ['hset k f 1 g 1', 'hexpire k 600 fields 1 f', 'hexpire k 600 fields 1 g'],
  ['hset k f 1; hexpire k 600 fields 1 f', 'hdel k f', 'ping'],
  ['arset k 7 a', 'arset k 7 b', 'arset k 7 c'],
  ['arset k 7 a', 'arset k 1 b', 'arset k 2 b'],
  ['arset k 7 a', 'arseek k 1', 'arseek k 2'],
  ['ping', 'vadd k values 2 1 0 e', 'vadd k values 2 0 1 e'],
  ['vadd k values 2 1 0 e', 'vsetattr k e {"n":1}', 'vsetattr k e {"n":2}'],
  ['json.set k $ {"n":1}', 'json.set k $.n 2', 'json.set k $.n 3'],
  ['ts.add k 1 1', 'ts.add k 2 2', 'ts.add k 2 3'],
  ['bf.add k a', 'bf.add k b', 'bf.add k c'],
  ['cf.add k a', 'cf.add k a', 'cf.add k b'],
  ['cms.initbydim k 100 2', 'cms.incrby k a 1', 'cms.incrby k b 1'],
  ['topk.reserve k 3', 'topk.add k a', 'topk.add k a a'],
  ['tdigest.create k', 'tdigest.add k 1', 'tdigest.add k 2'],
];

const EQUAL: readonly Ways[] = [
  ['ping', 'xadd k 1800000000000-0 n 1; xadd k 1800000000000-1 n 2', 'xadd k * n 2; xadd k * n 1'],
  [GROUP, `${TAKE}; xreadgroup group g bob streams k 0`, TAKE],
  ['ping', 'pfadd k a; pfcount k; pfadd k b', 'pfadd k b a; pfcount k'],
  ['set k 1 ex 600', 'expire k 601', 'ping'],
  ['ping', 'vadd k values 2 1 0 a; vadd k values 2 0 1 b', 'vadd k values 2 0 1 b; vadd k values 2 1 0 a'],
];

for (const program of ['redis-server', 'valkey-server']) {
  const obstacle = reasonWithout(program);
  describe.skipIf(obstacle)(obstacle ?? program, () => {
    async function factsOf([first, ...ways]: Ways, skip: TestContext['skip']) {
      const [after, outcomes, all] = [await watched(program, skip), new Outcomes([], {}, new Set()), [] as object[]];
      for (const way of ways) {
        await after(`flushall; ${first}`);
        const { facts } = outcomes.of({ all: [], sent: new Map(), changes: await after(way) });
        all.push(Object.fromEntries([...facts].map(([place, { text }]) => [place, text])));
      }
      expect([...outcomes.unread]).toEqual([]);
      return all;
    }

    test.for(DIFFERENT)('after %s, %s differs from %s', async (ways, { skip }) => {
      const [one, other] = await factsOf(ways, skip);
      expect(one).not.toEqual(other);
    });

    test.for(EQUAL)('after %s, %s equals %s', async (ways, { skip }) => {
      const [one, other] = await factsOf(ways, skip);
      expect(one).toEqual(other);
    });

    test('a field that expires is not deleted', async ({ skip }) => {
      const after = await watched(program, skip);
      // On a slow machine, the field is gone before the first look.
      let lifetimeMs = 50;
      while ((await after(`hset k f 1; hpexpire k ${lifetimeMs} fields 1 f`)).length === 0) lifetimeMs *= 2;
      await sleep(lifetimeMs);
      const changes = await vi.waitUntil(() => after('ping').then((all) => all.length > 0 && all), 60_000);
      expect(changes).toMatchObject([{ part: 'expiring', after: undefined, expires: true, isDeleted: false }]);
    });

    test('a key that cannot be read is reported only when it changes', async ({ skip }) => {
      const after = await watched(program, skip, '--rename-command', 'xinfo', 'hidden');
      expect(await after('xadd k * n 1')).toMatchObject([
        { name: 'k', unread: expect.stringContaining('type stream') },
      ]);
      const others = Array.from({ length: 1000 }, (_, at) => `other${at} 1`).join(' ');
      expect((await after(`mset ${others}`)).filter(({ name }) => name === 'k')).toEqual([]);
      expect(await after('del k')).toMatchObject([{ name: 'k', before: 'stream', after: undefined }]);
    });
  });
}
