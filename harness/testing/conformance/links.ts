/** Cases for link faults: cuts, loss, duplicates, reordering and delays. */
import { expect } from 'vitest';
import type { Link } from '../../../nemesis/faults.ts';
import { Commander, faultsOf, NODES } from '../environments/environments.ts';
import { type Case, LOST_MS, pings, reconnected, until } from './case.ts';

const both = (a: string, b: string, effect: Omit<Link, 'from' | 'to'>): Link[] => [
  { from: a, to: b, ...effect },
  { from: b, to: a, ...effect },
];

export const linkCases: readonly Case[] = [
  {
    name: 'a cut in both directions drops everything until it is healed',
    needs: ['network'],
    async run(exercised) {
      const network = faultsOf(exercised.cluster, 'network');
      await network.setLinks('partition', both('n1', 'n2', { cut: true }));
      expect(await pings(exercised, 5)).toEqual([]);
      const { touched } = await network.setLinks('partition', []);
      expect(touched).toBeGreaterThanOrEqual(1);
      await reconnected(exercised);
      expect(await pings(exercised, 5, 5)).toHaveLength(5);
    },
  },
  {
    name: 'a one-way cut leaves the other direction open',
    needs: ['network'],
    async run(exercised) {
      const { cluster, commander } = exercised;
      await faultsOf(cluster, 'network').setLinks('partition', [{ from: 'n2', to: 'n1', cut: true }]);
      expect(await pings(exercised, 5, 5)).toHaveLength(5);
      await commander.call('n2', { do: 'ping', to: 'n1', count: 5 });
      await exercised.sleep(LOST_MS);
      expect(await commander.call('n1', { do: 'pings' })).toEqual({ pings: [] });
    },
  },
  {
    name: 'a cut between a client and a node leaves the others reachable',
    needs: ['network'],
    async run({ cluster, commander }) {
      await faultsOf(cluster, 'network').setLinks('partition', [{ from: 'c1', to: 'n1', cut: true }]);
      expect(await commander.call('n1', { do: 'echo', text: 'x' }, LOST_MS)).toBeUndefined();
      expect(await commander.call('n2', { do: 'echo', text: 'x' }, LOST_MS)).toEqual({ text: 'x' });
    },
  },
  {
    name: 'a cut with clients affects each client like the node that it contacts first',
    needs: ['network'],
    effect: 'clients',
    async run({ cluster, commander }) {
      const reached = async (client: Commander): Promise<readonly string[]> => {
        const answers = await Promise.all(NODES.map((node) => client.call(node, { do: 'echo', text: 'x' }, LOST_MS)));
        return NODES.filter((_, index) => answers[index] !== undefined);
      };
      const network = faultsOf(cluster, 'network');
      const first = new Commander(cluster.client('c2', 'n1'));
      await network.setLinks('partition', [
        ...both('n1', 'n2', { cut: true, withClients: true }),
        ...both('n1', 'n3', { cut: true }),
      ]);
      const late = new Commander(cluster.client('c3', 'n2'));
      expect([await reached(first), await reached(late)]).toEqual([
        ['n1', 'n3'],
        ['n2', 'n3'],
      ]);
      // This client has no first contact.
      expect(await reached(commander)).toEqual(NODES);
      await network.setLinks('partition', []);
      expect([await reached(first), await reached(late)]).toEqual([NODES, NODES]);
    },
  },
  {
    name: 'layers add up: healing one leaves the cut of the other',
    needs: ['network'],
    async run(exercised) {
      const network = faultsOf(exercised.cluster, 'network');
      await network.setLinks('partition', both('n1', 'n2', { cut: true }));
      await network.setLinks('packet', both('n1', 'n2', { cut: true }));
      expect(await network.setLinks('packet', [])).toEqual({ touched: 0 });
      expect(await pings(exercised, 5)).toEqual([]);
      expect((await network.setLinks('partition', [])).touched).toBeGreaterThanOrEqual(1);
    },
  },
  {
    name: 'a loss drops messages until it is healed',
    needs: ['network'],
    effect: 'loss',
    async run(exercised) {
      const network = faultsOf(exercised.cluster, 'network');
      await network.setLinks('packet', [{ from: 'n1', to: 'n2', loss: 0.9 }]);
      await pings(exercised, 100);
      expect((await network.setLinks('packet', [])).touched).toBeGreaterThan(0);
      const { commander } = exercised;
      await commander.call('n1', { do: 'ping', to: 'n2', count: 101 });
      const last = async () => {
        const { pings: seen = [] } = (await commander.call('n2', { do: 'pings' })) ?? {};
        return seen.includes(100) ? {} : undefined;
      };
      expect(await until(last, () => exercised.sleep(50))).toEqual({});
    },
  },
  {
    name: 'duplicates messages',
    needs: ['network'],
    effect: 'duplicate',
    async run(exercised) {
      const network = faultsOf(exercised.cluster, 'network');
      await network.setLinks('packet', [{ from: 'n1', to: 'n2', duplicate: 0.5 }]);
      const arrived = await pings(exercised, 100, 100);
      expect(new Set(arrived).size).toBe(100);
      expect(arrived.length).toBeGreaterThan(120);
    },
  },
  {
    name: 'reorders messages',
    needs: ['network'],
    effect: 'reorder',
    async run(exercised) {
      const network = faultsOf(exercised.cluster, 'network');
      await network.setLinks('packet', [{ from: 'n1', to: 'n2', reorder: 0.3 }]);
      const arrived = await pings(exercised, 100, 100);
      const sorted = [...arrived].sort((a, b) => a - b);
      expect(arrived).not.toEqual(sorted);
      expect(sorted).toEqual([...Array(100).keys()]);
      expect((await network.setLinks('packet', [])).touched).toBeGreaterThan(0);
    },
  },
  {
    name: 'delays messages',
    needs: ['network'],
    effect: 'delay',
    async run({ cluster, commander }) {
      await faultsOf(cluster, 'network').setLinks('packet', both('c1', 'n1', { delayMs: 100, jitterMs: 1 }));
      const before = cluster.clock.now();
      expect(await commander.call('n1', { do: 'echo', text: 'x' })).toEqual({ text: 'x' });
      expect(cluster.clock.now() - before).toBeGreaterThanOrEqual(200e6);
    },
  },
  {
    name: 'limits the bandwidth',
    needs: ['network'],
    effect: 'bandwidth',
    async run({ cluster, commander }) {
      const network = faultsOf(cluster, 'network');
      await network.setLinks('packet', both('c1', 'n1', { kbitPerSecond: 100 }));
      const before = cluster.clock.now();
      const text = 'x'.repeat(5_000);
      for (let i = 0; i < 3; i++) expect(await commander.call('n1', { do: 'echo', text })).toEqual({ text });
      // 5,000 bytes take 400 ms. A real kernel lets the first packet pass at once, and then waits. With containers, only
      // the answers are slow.
      expect(cluster.clock.now() - before).toBeGreaterThanOrEqual(600e6);
      expect((await network.setLinks('packet', [])).touched).toBeGreaterThan(0);
    },
  },
];
