/**
 * Tests of the namespace fabric with real packets. The sender knows how many packets it sent and the fabric counts
 * those that it affected, so tests wait for the sum and not for a fixed time.
 */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Link } from '../../../nemesis/faults.ts';
import { Counter, makePlace, missing, type Place } from '../../testing/environments/namespaces.ts';
import type { Fabric } from '../real/fabric.ts';
import { collectSlowLinks, tcCommands } from '../real/packet-rules.ts';
import { buildNamespaces, runCommand, tryCommand } from './netns.ts';

const NODES = ['n1', 'n2', 'n3'];
const SENT = 200;
const SLOW = { timeout: 20_000, interval: 5 };

interface Case {
  readonly name: string;
  readonly layers: { readonly [layer: string]: readonly Link[] };
  /** Bounds for the number of packets that arrive from n1 to n2, and back. */
  readonly forth: readonly [least: number, most: number];
  readonly back: readonly [least: number, most: number];
}

const ALL = [SENT, SENT] as const;
const NONE = [0, 0] as const;
const forth = { from: 'n1', to: 'n2' };
const back = { from: 'n2', to: 'n1' };

/** Seven standard deviations on either side of the mean, so that the tests never fail by chance. */
function about(chance: number): readonly [number, number] {
  const spread = 7 * Math.sqrt(SENT * chance * (1 - chance));
  return [Math.max(0, SENT * chance - spread), Math.min(SENT, SENT * chance + spread)];
}

const cases: readonly Case[] = [
  { name: 'no fault', layers: {}, forth: ALL, back: ALL },
  {
    name: 'a cut',
    layers: {
      a: [
        { ...forth, cut: true },
        { ...back, cut: true },
      ],
    },
    forth: NONE,
    back: NONE,
  },
  { name: 'a one-way cut', layers: { a: [{ ...forth, cut: true }] }, forth: NONE, back: ALL },
  { name: 'a loss', layers: { a: [{ ...forth, loss: 0.5 }] }, forth: about(0.5), back: ALL },
  {
    name: 'losses with different probabilities',
    layers: {
      a: [
        { ...forth, loss: 0.2 },
        { ...back, loss: 0.7 },
      ],
    },
    forth: about(0.8),
    back: about(0.3),
  },
  {
    name: 'combined losses of two layers',
    layers: { a: [{ ...forth, loss: 0.5 }], b: [{ ...forth, loss: 0.5 }] },
    forth: about(0.25),
    back: ALL,
  },
  { name: 'a loss of 100 %', layers: { a: [{ ...back, loss: 1 }] }, forth: ALL, back: NONE },
  {
    name: 'a loss under a cut',
    layers: { a: [{ ...forth, loss: 0.5 }], b: [{ ...forth, cut: true }] },
    forth: NONE,
    back: ALL,
  },
  { name: 'a cut between other nodes', layers: { a: [{ from: 'n3', to: 'n2', cut: true }] }, forth: ALL, back: ALL },
  { name: 'a cut of the runner', layers: { a: [{ from: 'c1', to: 'n2', cut: true }] }, forth: ALL, back: ALL },
];

for (const name of ['netns', 'rootless'] as const) {
  const reason = await missing(name);
  describe.skipIf(reason !== undefined)(`${name}${reason === undefined ? '' : ` (${reason})`}`, () => {
    let place: Place;
    let fabric: Fabric;
    let counters: readonly Counter[] = [];

    beforeAll(async () => {
      place = await makePlace(name);
      fabric = await buildNamespaces(name, NODES, place.within);
      counters = await Promise.all(NODES.map((node) => Counter.start(fabric, node, place.within)));
    });
    afterAll(async () => {
      await Promise.all(counters.map((counter) => counter.stop()));
      await fabric?.close();
      await place?.leave();
    });

    /** Sends packets, waits until each one has arrived or was affected, and returns how many arrived. */
    async function arriving(from: number, to: number, touched: () => Promise<number>): Promise<number> {
      const [sender, receiver] = [counters[from], counters[to]];
      if (sender === undefined || receiver === undefined) throw new Error('no such counter');
      const before = await receiver.count();
      await sender.send(fabric.address(NODES[to] ?? '') ?? '', SENT);
      let lost = 0;
      await vi.waitFor(async () => {
        lost += await touched();
        expect((await receiver.count()) - before + lost).toBe(SENT);
      }, SLOW);
      return (await receiver.count()) - before;
    }

    // `rootless` uses the same rules, so a few cases are enough to test the permissions.
    test.each(name === 'netns' ? cases : cases.slice(1, 5))('$name', async (example) => {
      for (const [layer, links] of Object.entries(example.layers)) await fabric.setLinks(layer, links);
      // Setting the same links again changes nothing and returns the count.
      const touched = async (): Promise<number> => {
        const counts = [];
        for (const [layer, links] of Object.entries(example.layers)) {
          counts.push((await fabric.setLinks(layer, links)).touched);
        }
        // A cut packet counts for the layer that cuts it, even if another layer might have dropped it.
        return counts.reduce((sum, count) => sum + count, 0);
      };
      for (const [from, to, [least, most]] of [
        [0, 1, example.forth],
        [1, 0, example.back],
      ] as const) {
        const arrived = await arriving(from, to, touched);
        expect(arrived).toBeGreaterThanOrEqual(least);
        expect(arrived).toBeLessThanOrEqual(most);
      }
      for (const layer of Object.keys(example.layers)) await fabric.setLinks(layer, []);
      expect(await arriving(0, 1, async () => 0)).toBe(SENT);
    });

    test('counts a packet for both layers that cut it', async () => {
      await fabric.setLinks('a', [{ ...forth, cut: true }]);
      await fabric.setLinks('b', [{ ...forth, cut: true }]);
      await counters[0]?.send(fabric.address('n2') ?? '', SENT);
      await vi.waitFor(async () => expect((await fabric.setLinks('a', [])).touched).toBe(SENT), SLOW);
      expect((await fabric.setLinks('b', [])).touched).toBe(SENT);
    });

    test('applies concurrent changes one after the other', async () => {
      const layers = ['a', 'b', 'c', 'd'];
      await fabric.setLinks('a', [{ ...forth, loss: 0.1 }]);
      // Each change deletes the chains of the previous one, so concurrent changes would fail.
      await Promise.all([0.2, 0.3, 0.4].map((loss) => fabric.setLinks('a', [{ ...forth, loss }])));
      await Promise.all(layers.map((layer, i) => fabric.setLinks(layer, i % 2 === 0 ? [{ ...forth, cut: true }] : [])));
      await fabric.setLinks('a', []);
      expect(await arriving(0, 1, async () => (await fabric.setLinks('c', [{ ...forth, cut: true }])).touched)).toBe(0);
      for (const layer of layers) await fabric.setLinks(layer, []);
      expect(await arriving(0, 1, async () => 0)).toBe(SENT);
    });

    test('refuses unsupported effects without changing anything', async () => {
      for (const [link, word] of [
        [{ ...forth, cut: true, duplicate: 0.5 }, /does not support duplicate, because it does not see messages/],
        [{ ...forth, cut: true, loss: 2 }, /is not a probability: 2/],
      ] as const) {
        await expect(fabric.setLinks('a', [link])).rejects.toThrow(word);
      }
      expect(await arriving(0, 1, async () => 0)).toBe(SENT);
    });

    test('supports delays if the kernel has netem, and refuses them otherwise', async () => {
      const link = { ...forth, delayMs: 1 };
      if (fabric.effects.has('delay')) {
        await fabric.setLinks('a', [link]);
        let touched = 0;
        expect(await arriving(0, 1, async () => 0)).toBe(SENT);
        touched += (await fabric.setLinks('a', [])).touched;
        expect(touched).toBe(SENT);
      } else {
        await expect(fabric.setLinks('a', [link])).rejects.toThrow(
          /does not support delay, because the kernel has no netem/,
        );
      }
    });

    test('tc accepts the generated classes', async ({ skip }) => {
      const other = await makePlace(name);
      const tc = [...other.within, 'tc', '-batch', '-'];
      try {
        await runCommand([...other.within, 'ip', 'link', 'add', 'v0', 'type', 'veth', 'peer', 'name', 'v1']);
        const offered = await tryCommand(tc, 'qdisc replace dev v0 root handle 1: htb\n');
        skip(!offered.ok, 'the kernel has no htb');
        const links = ['n2', 'n3'].map((to) => ({ from: 'n1', to, delayMs: 20, jitterMs: 5 }));
        for (const some of [links, links.slice(0, 1), [], links]) {
          const slow = collectSlowLinks(some, (id) => `10.0.0.${id.slice(1)}`).get('10.0.0.1') ?? new Map();
          await runCommand(tc, tcCommands('v0', slow).replaceAll(/netem .*/g, 'pfifo'));
          const classes = await runCommand([...other.within, 'tc', 'filter', 'show', 'dev', 'v0', 'parent', '1:']);
          expect(classes.match(/match 0a0000\d\d\/ffffffff at 16/g) ?? []).toHaveLength(some.length);
        }
      } finally {
        await other.leave();
      }
    });

    test('can be built again after a close', async () => {
      const other = await makePlace(name);
      try {
        for (let i = 0; i < 2; i++) {
          const again = await buildNamespaces(name, NODES, other.within);
          await again.close();
          await again.close();
        }
      } finally {
        await other.leave();
      }
    });
  });
}
