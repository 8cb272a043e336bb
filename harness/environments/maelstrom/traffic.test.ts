import { expect, test } from 'vitest';
import { randomOf } from '../../core/random.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import type { Host } from '../sim/host.ts';
import { netOf } from './net.ts';
import { Traffic } from './traffic.ts';

function networkOf(distribution: string) {
  const traffic = new Traffic({ meanLatencyNs: msToNs(10), distribution });
  const hostOf = (id: string, role: 'node' | 'client' | 'service'): Host => {
    const host = { id, networkRandom: randomOf(1) } as Host;
    traffic.add(host, role);
    return host;
  };
  return { traffic, node: hostOf('n0', 'node'), client: hostOf('c0', 'client'), service: hostOf('lin-kv', 'service') };
}

test.each([
  ['constant', 10, 10, 10],
  ['uniform', 0, 19, 9.5],
  ['exponential', 0, undefined, 9.5],
])('a %s latency has whole milliseconds, and clients have none', (distribution, lowest, highest, mean) => {
  const { traffic, node, client, service } = networkOf(distribution);
  const drawn = Array.from({ length: 10_000 }, () => nsToMs(traffic.latencyNs(node, service)));
  expect(drawn.every(Number.isInteger)).toBe(true);
  expect(Math.min(...drawn)).toBe(lowest);
  if (highest === undefined) expect(Math.max(...drawn)).toBeGreaterThan(50);
  else expect(Math.max(...drawn)).toBe(highest);
  expect(drawn.reduce((a, b) => a + b) / drawn.length).toBeCloseTo(mean, 0);
  expect([traffic.latencyNs(node, client), traffic.latencyNs(client, node)]).toEqual([0, 0]);
});

test('services count as servers, and the clients of the set-up as clients', () => {
  const { traffic } = networkOf('constant');
  const pairs = ['n0 lin-kv', 'lin-kv n0', 'n0 n0', 'c0 n0', 'c100000000 n0'].map((pair) => pair.split(' '));
  for (const [src = '', dest = ''] of pairs) traffic.sent({ src, dest, body: '{}' });
  traffic.received({ src: 'n0', dest: 'lin-kv', body: '{}' });
  expect(netOf(traffic.counts, 2)).toEqual({
    all: { 'send-count': 5, 'recv-count': 1, 'msg-count': 5, 'msgs-per-op': 2.5 },
    clients: { 'send-count': 2, 'recv-count': 0, 'msg-count': 2 },
    servers: { 'send-count': 3, 'recv-count': 1, 'msg-count': 3, 'msgs-per-op': 1.5 },
  });
});
