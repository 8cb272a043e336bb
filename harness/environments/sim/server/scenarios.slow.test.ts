/** Servers in turns give the answers that they give when they run freely, and the same bytes for the same seed. */
import { describe, expect, test } from 'vitest';
import { FreeWorld } from '../../../testing/servers/free-server.ts';
import * as postgres from '../../../testing/sim/server/postgres-scenarios.ts';
import * as redis from '../../../testing/sim/server/redis-scenarios.ts';
import { reasonWithout, SEEDS } from '../../../testing/sim/server/servers.ts';
import { type Commands, SimulatedWorld, type World } from '../../../testing/sim/server/worlds.ts';

function suite<Scenario extends readonly [string, unknown, unknown]>(
  program: string,
  commands: Commands,
  scenarios: readonly Scenario[],
  play: (world: World, scenario: Scenario) => Promise<unknown>,
): void {
  const missing = reasonWithout(program);
  const expected = Object.fromEntries(scenarios.map(([name, answer]) => [name, answer]));
  const playAll = async (world: World) => {
    const answers: { [name: string]: unknown } = {};
    for (const scenario of scenarios) answers[scenario[0]] = await play(world, scenario);
    return answers;
  };
  describe.skipIf(missing)(missing ?? program, () => {
    test('running freely', async () => {
      const world = await FreeWorld.start(commands);
      expect(await playAll(world).finally(() => world.stop())).toEqual(expected);
    });

    test.each(SEEDS.slice(0, Math.ceil(SEEDS.length / 10)))('in turns, twice with seed %i', async (seed) => {
      const runs = [];
      for (let i = 0; i < 2; i++) {
        const world = new SimulatedWorld(commands, seed);
        expect(await world.run(playAll)).toEqual(expected);
        runs.push([world.servers.answers(), world.nowMs(), world.undecided]);
      }
      expect(runs[1]).toEqual([runs[0]?.[0], runs[0]?.[1], []]);
    });
  });
}

suite('postgres', postgres.postgresCommands(), postgres.postgresScenarios, postgres.play);
suite('redis-server', redis.redisCommands('redis-server'), redis.redisScenarios, redis.play);
suite('valkey-server', redis.redisCommands('valkey-server'), redis.redisScenarios, redis.play);
