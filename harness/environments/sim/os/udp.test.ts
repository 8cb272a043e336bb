/** Tests of the simulated UDP with two hosts. packages.slow.test.ts runs a service with it. */
import { expect, test } from 'vitest';
import { type DatagramListener, datagramName, isDatagram, UdpStack } from './udp.ts';

class Recorder implements DatagramListener {
  readonly seen: unknown[] = [];

  received(from: string, fromPort: number, payload: Uint8Array): void {
    this.seen.push([from, fromPort, Buffer.from(payload).toString()]);
  }

  unreachable(host: string, port: number): void {
    this.seen.push([host, port, 'unreachable']);
  }
}

function hosts() {
  const sent: string[] = [];
  const stacks: { readonly [host: string]: UdpStack } = {
    a: new UdpStack((to, bytes) => deliver('a', to, bytes)),
    b: new UdpStack((to, bytes) => deliver('b', to, bytes)),
  };
  const deliver = (from: string, to: string, bytes: Uint8Array): void => {
    expect(isDatagram(bytes)).toBe(true);
    sent.push(datagramName(bytes));
    stacks[to]?.receive(from, bytes);
  };
  return { a: stacks.a as UdpStack, b: stacks.b as UdpStack, sent };
}

const bytes = (text: string) => new TextEncoder().encode(text);

test('datagrams go from port to port, and to nobody after the socket was closed', () => {
  const { a, b, sent } = hosts();
  const [client, server] = [new Recorder(), new Recorder()];
  const from = a.bind({ address: '0.0.0.0', port: 5000 }, client);
  const to = b.bind({ address: '0.0.0.0', port: 53 }, server);
  from?.send('b', 53, bytes('question'));
  to?.send('a', 5000, bytes(''));
  to?.close();
  from?.send('b', 53, bytes('again'));
  expect(server.seen).toEqual([['a', 5000, 'question']]);
  expect(client.seen).toEqual([
    ['b', 53, ''],
    ['b', 53, 'unreachable'],
  ]);
  expect(sent).toEqual(['UDP', 'UDP', 'UDP', 'ICMP']);
});

test('a port has one socket, unless all of them share it', () => {
  const { a, b } = hosts();
  const [first, second] = [new Recorder(), new Recorder()];
  expect(b.bind({ address: '0.0.0.0', port: 1 }, first)).toBeDefined();
  expect(b.bind({ address: '0.0.0.0', port: 1, isShared: true }, second)).toBeUndefined();
  expect(b.bind({ address: '0.0.0.0', port: 2, isShared: true }, first)).toBeDefined();
  expect(b.bind({ address: '0.0.0.0', port: 2 }, second)).toBeUndefined();
  const shared = b.bind({ address: '0.0.0.0', port: 2, isShared: true }, second);
  const sender = a.bind({ address: '0.0.0.0', port: 9 }, new Recorder());
  sender?.send('b', 2, bytes('x'));
  shared?.close();
  sender?.send('b', 2, bytes('y'));
  expect([first.seen, second.seen]).toEqual([[['a', 9, 'y']], [['a', 9, 'x']]]);
});
