/** Tests that messages between zones take as long as `--rtt` says, and that a network without delays is refused. */
import { expect, test } from 'vitest';
import { idleCluster, planWith } from '../../testing/runner.ts';
import { runTest } from '../run.ts';
import { delayZones } from './zone-delays.ts';

test('a write takes two round trips for clients that are far from the leader', async () => {
  // Two of three clients are in another zone than the leader, so the median is theirs.
  const plan = { nodes: 3, zones: '3', rttMs: '100', concurrency: '9', rate: 10 };
  const verdictWith = async (writeMedianMs: number) =>
    (await runTest(planWith({ ...plan, limits: { writeMedianMs } }), { store: null })).checkers.limits?.valid;
  expect(await verdictWith(200)).toBe(false);
  expect(await verdictWith(210)).toBe(true);
});

test('refuses a network that cannot delay messages', async () => {
  const cluster = await idleCluster();
  const plan = { zones: '1-2', rttMs: '80' };
  const { nodes, faults } = cluster;
  await expect(delayZones({ nodes, faults, effects: new Set(['cut']) }, plan)).rejects.toThrow(
    '--rtt needs a network that can delay messages, and this one supports only cut',
  );
  const unavailableFaults = { network: 'nodes bypass the proxies' };
  await expect(delayZones({ nodes, faults: {}, unavailableFaults }, plan)).rejects.toThrow(
    '--rtt needs network faults, which are not available here: nodes bypass the proxies',
  );
  await expect(delayZones({ nodes, faults: {} }, { zones: '1-2' })).resolves.toBeUndefined();
});
