/** What only a server in turns does: virtual time, seeded numbers, faults at exact moments, and clear failures. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { postgresCommands, Session } from '../../../testing/sim/server/postgres-scenarios.ts';
import { Caller, redisCommands } from '../../../testing/sim/server/redis-scenarios.ts';
import { reasonWithout } from '../../../testing/sim/server/servers.ts';
import { type Commands, SimulatedWorld } from '../../../testing/sim/server/worlds.ts';

const simulate = <T>(commands: Commands, scenario: (world: SimulatedWorld) => Promise<T>, seed = 1): Promise<T> =>
  new SimulatedWorld(commands, seed).run(scenario);

/** The result, and the whole virtual seconds that it took. */
async function timed<T>(world: SimulatedWorld, work: Promise<T>): Promise<readonly [T, number]> {
  const startMs = world.nowMs();
  return [await work, Math.floor((world.nowMs() - startMs) / 1000)];
}

const noPostgres = reasonWithout('postgres');
describe.skipIf(noPostgres)(noPostgres ?? 'postgres', () => {
  test('sleeps, timeouts and now() follow the clock of the node', async () => {
    await simulate(postgresCommands(), async (world) => {
      const [a, b] = [await Session.open(world), await Session.open(world)];
      const minute = "select to_char(now(), 'YYYY-MM-DD HH24:MI')";
      expect(await timed(world, a.ask('select pg_sleep(130)'))).toEqual(['', 130]);
      expect(await a.ask(minute)).toBe('2025-01-01 00:02');
      await a.ask('select pg_advisory_lock(1)');
      expect(await timed(world, b.ask("set lock_timeout = '7s'; select pg_advisory_lock(1)"))).toEqual(['55P03', 7]);
      await world.faults.clock?.bump('n1', -3_600_000);
      expect(await a.ask(minute)).toBe('2024-12-31 23:02');
      await world.faults.clock?.drift('n1', -500_000);
      expect(await timed(world, a.ask('select pg_sleep(5)'))).toEqual(['', 10]);
    });
  });

  test('autovacuum runs in virtual time', async () => {
    await simulate(postgresCommands(), async (world) => {
      const a = await Session.open(world);
      await a.ask('create table t as select generate_series(1, 1000) as n');
      await a.ask('delete from t');
      const vacuumed = "select autovacuum_count from pg_stat_user_tables where relname = 't'";
      expect(await a.ask(vacuumed)).toBe('0');
      await world.sleep(130_000);
      expect(await a.ask(vacuumed)).toBe('1');
    });
  });

  test('the seed chooses random numbers and the winner of a race', async () => {
    const race = async (world: SimulatedWorld) => {
      const all = await Promise.all([1, 2, 3, 4].map(() => Session.open(world)));
      const random = await all[0]?.ask('create table t (id int unique); select gen_random_uuid(), random()');
      const winners = [];
      for (let id = 0; id < 12; id++) {
        winners.push((await Promise.all(all.map((one) => one.ask(`insert into t values (${id})`)))).indexOf(''));
      }
      return { random, winners };
    };
    const [first, other] = [await simulate(postgresCommands(), race), await simulate(postgresCommands(), race, 2)];
    expect(await simulate(postgresCommands(), race)).toEqual(first);
    expect(other.random).not.toBe(first.random);
    expect(other.winners).not.toEqual(first.winners);
  });

  test.each([
    ['receive', '0'],
    ['sync', '1'],
  ] as const)('a kill right after the %s of a commit leaves %s rows, and no answer', async (action, rows) => {
    await simulate(postgresCommands(), async (world) => {
      const a = await Session.open(world);
      await a.ask('create table t (id int)');
      await a.ask('begin; insert into t values (1)');
      const filter = { actions: [action], kind: undefined, word: undefined, node: 'n1', skip: 0, halts: true };
      world.faults.event?.waitFor(filter, () => void world.restart());
      expect(await a.ask('commit')).toMatch(/^(?:closed|ECONNRESET)$/);
      expect(await (await Session.open(world)).ask('select count(*) from t')).toBe(rows);
    });
  });

  test.each([
    [0, '0'],
    [1_000, '1'],
  ])('an asynchronous commit that is %i ms old at a kill leaves %s rows', async (ageMs, rows) => {
    await simulate(postgresCommands(), async (world) => {
      const a = await Session.open(world);
      await a.ask('create table t (id int)');
      await a.ask('set synchronous_commit = off; insert into t values (1)');
      await world.sleep(ageMs);
      await world.restart();
      expect(await (await Session.open(world)).ask('select count(*) from t')).toBe(rows);
    });
  });

  test('a slow disk delays commits and not reads, and a pause delays both', async () => {
    await simulate(postgresCommands(), async (world) => {
      const [a, b] = [await Session.open(world), await Session.open(world)];
      await a.ask('create table t (id int)');
      await world.faults.disk?.slowSync('n1', 3_000);
      const written = timed(world, a.ask('insert into t values (1)'));
      await world.sleep(100);
      expect(await timed(world, b.ask('select count(*) from t'))).toEqual(['0', 0]);
      expect(await written).toEqual(['', 3]);
      await world.faults.pause?.pause('n1');
      void world.sleep(2_000).then(() => world.faults.pause?.resume('n1'));
      expect(await timed(world, b.ask('select count(*) from t'))).toEqual(['1', 2]);
    });
  });

  test('ends by itself in a graceful stop, which waits for a disk that hangs', async () => {
    await simulate(postgresCommands(), async (world) => {
      const session = await Session.open(world);
      await session.ask('create table t (id int)');
      await session.ask('set idle_session_timeout = 100');
      await world.faults.disk?.hang?.('n1', true);
      const stopped = world.faults.process?.terminate?.('n1', 60_000);
      expect(await Promise.race([stopped, world.sleep(3_000)])).toBeUndefined();
      await world.faults.disk?.hang?.('n1', false);
      expect([await stopped, world.undecided]).toEqual(['ended', []]);
      await world.restart();
      expect(await (await Session.open(world)).ask('select count(*) from t')).toBe('0');
    });
  });

  test('sees the simulated addresses, and asks for passwords', async () => {
    await simulate(postgresCommands(), async (world) => {
      const a = await Session.open(world);
      expect(await a.ask('select inet_client_addr(), inet_server_addr(), inet_server_port()')).toBe(
        '10.0.0.2,10.0.0.1,5000',
      );
      const hba = await a.ask('show hba_file');
      await a.ask(`copy (select 'host all all all scram-sha-256') to '${hba}'; select pg_reload_conf()`);
      await world.sleep(10);
      const wire = world.connect();
      wire.write(Buffer.from('\0\0\0\x17\0\x03\0\0user\0postgres\0\0', 'latin1'));
      expect(String(await once(wire, 'data'))).toContain('SCRAM-SHA-256');
    });
  });

  test.each([
    ['loop', 'do $$ begin loop end loop; end $$'],
    ['program', "copy (select 1) to program 'sleep 1000'"],
  ])('a turn that does not end is reported with the log: %s', async (_name, statement) => {
    const world = new SimulatedWorld(postgresCommands(), 1, 1_500);
    await world.run(async () => (await Session.open(world)).ask(statement));
    expect(world.undecided).toEqual([
      expect.stringMatching(
        /^runs postgres, which did not finish its turn within 1.5 s \(its log ends .*ready to accept/,
      ),
    ]);
  });
});

describe.each(['redis-server', 'valkey-server'])('%s', (program) => {
  const missing = reasonWithout(program);
  const commands = redisCommands(program);

  test.skipIf(missing)(missing ?? 'expiry and blocking commands follow the clock of the node', async () => {
    await simulate(commands, async (world) => {
      const a = await Caller.open(world);
      await a.ask('SET', 'k', 1, 'EX', 100);
      expect(await timed(world, a.ask('BLPOP', 'q', 30))).toEqual(['*-1', 30]);
      expect(await a.ask('TTL', 'k')).toBe(':70');
      await world.faults.clock?.bump('n1', 71_000);
      expect(await a.ask('GET', 'k')).toBe('$-1');
    });
  });

  test.skipIf(missing)(missing ?? 'the seed chooses random members, and INFO has no measurements', async () => {
    const scenario = async (world: SimulatedWorld) => {
      const a = await Caller.open(world);
      await a.ask('SADD', 's', ...Array.from({ length: 200 }, (_, i) => `member ${i}`));
      const answers = [await a.ask('SMEMBERS', 's'), await a.ask('SPOP', 's', 3), await a.ask('FLUSHALL', 'ASYNC')];
      await a.ask('BGSAVE');
      await world.sleep(5_000);
      return [...answers, ...(await a.ask('INFO', 'everything')).split(' '), await a.ask('CLIENT', 'LIST')];
    };
    const first = await simulate(commands, scenario);
    expect(await simulate(commands, scenario)).toEqual(first);
    expect((await simulate(commands, scenario, 2))[1]).not.toBe(first[1]);
  });

  test.skipIf(missing).each([
    [['SHUTDOWN', 'NOSAVE'], /which ended with exit code 0 \(its log ends with .*bye bye/],
    [['REPLICAOF', '10.0.0.2', '6379'], /which connects to 10.0.0.2:6379, which cannot be simulated$/],
    [['REPLICAOF', 'n2', '6379'], /which looks up the name n2, which cannot be simulated$/],
  ])(missing ?? '%j leaves the run undecided', async (words, reason) => {
    const world = new SimulatedWorld(commands, 1);
    await world.run(async () => Promise.all([(await Caller.open(world)).ask(...words), world.sleep(2_000)]));
    expect(world.undecided).toEqual([expect.stringMatching(reason)]);
  });

  test.skipIf(missing)(missing ?? 'a folder outside of the node is refused', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'harness-outside-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const world = new SimulatedWorld(redisCommands(program, '--dir', folder), 1);
    await world.run(() => world.sleep(100));
    expect(world.report().crashes[0]?.error).toMatch(/would outlast the run: keep its data in \{\{directory\}\}/);
  });
});

test.skipIf(reasonWithout('redis-server'))('the lines of a log that a server replaces are kept', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'server-logs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const commands = redisCommands('redis-server', '--logfile', 'log', '--dbfilename', 'log');
  await new SimulatedWorld(commands, 1, undefined, ['log']).run(async (world) => {
    await (await Caller.open(world)).ask('save');
    world.servers.copyLogs(['log'], folder, undefined);
  });
  const hasLine = (path: string) => readFileSync(join(folder, 'n1', path), 'latin1').includes('Ready to accept');
  expect(['log', 'lost-lines-1/log'].map(hasLine)).toEqual([false, true]);
});
