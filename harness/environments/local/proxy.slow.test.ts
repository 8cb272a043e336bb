/**
 * Tests of the proxy fabric with real connections on loopback: how a cut appears on both sides, and that data sent into
 * a cut never arrives later.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { Link } from '../../../nemesis/faults.ts';
import { randomOf } from '../../core/random.ts';
import type { Fabric } from '../real/fabric.ts';
import { proxyFabric } from './proxy.ts';

const NODES = ['n1', 'n2', 'n3'];
const PORT = 4000;
const SLOW = { timeout: 10_000, interval: 5 };
const cutForth: Link = { from: 'n1', to: 'n2', cut: true };
const cutBack: Link = { from: 'n2', to: 'n1', cut: true };

let fabric: Fabric;
let servers: Server[];
let ends: End[];

/** One end of a connection, with the received data and its state. */
class End {
  heard = '';
  isEnded = false;
  isClosed = false;
  readonly socket: Socket;

  constructor(socket: Socket) {
    this.socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (text) => {
      this.heard += text;
    });
    socket.on('end', () => {
      this.isEnded = true;
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.isClosed = true;
    });
    ends.push(this);
  }
}

beforeEach(async () => {
  [servers, ends] = [[], []];
  fabric = await proxyFabric.build(NODES, { random: randomOf(1) });
});
afterEach(async () => {
  for (const { socket } of ends) socket.destroy();
  await fabric.close();
  for (const server of servers) server.close();
});

/** Starts a node that accepts connections, and returns them in the order of their arrival. */
async function serve(node: string): Promise<End[]> {
  const taken: End[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) => taken.push(new End(socket)));
  servers.push(server);
  server.listen(fabric.listen(node, PORT));
  await once(server, 'listening');
  return taken;
}

async function open(from: string, to: string): Promise<End> {
  const end = new End(connect({ ...fabric.route(from, to, PORT), allowHalfOpen: true }));
  await once(end.socket, 'connect');
  return end;
}

/** Opens a connection from n1 to n2 and sends data in both directions. */
async function pair(): Promise<readonly [near: End, far: End]> {
  const taken = await serve('n2');
  const near = await open('n1', 'n2');
  const far = await vi.waitFor(() => taken[0] ?? expect.fail('no connection arrived'), SLOW);
  await say(near, far, 'hello,');
  await say(far, near, 'welcome,');
  return [near, far];
}

async function say(from: End, to: End, text: string): Promise<void> {
  const expected = to.heard + text;
  from.socket.write(text);
  await vi.waitFor(() => expect(to.heard).toBe(expected), SLOW);
}

/** Waits until the fabric has dropped data, and checks that the connection stays open. */
async function settle(near: End, cuts: readonly Link[]): Promise<void> {
  let touched = 0;
  await vi.waitFor(async () => {
    touched += (await fabric.setLinks('a', cuts)).touched;
    expect(touched).toBeGreaterThan(0);
  }, SLOW);
  expect(near.isClosed).toBe(false);
}

describe('links', () => {
  test('gives each pair of nodes its own address, and a node direct access to itself', () => {
    const routes = ['client', 'n1', 'n3'].map((from) => fabric.route(from, 'n2', PORT).port);
    expect(new Set([...routes, fabric.listen('n2', PORT).port]).size).toBe(4);
    expect(fabric.route('n2', 'n2', PORT)).toEqual(fabric.listen('n2', PORT));
    expect(fabric.route('c7', 'n2', PORT)).toEqual(fabric.route('client', 'n2', PORT));
    expect(fabric.address('n2')).toBeUndefined();
  });

  test('forwards large amounts of data and half-closed connections', async () => {
    const [near, far] = await pair();
    const much = 'x'.repeat(3_000_000);
    await Promise.all([say(near, far, much), say(far, near, much)]);
    near.socket.end();
    await vi.waitFor(() => expect(far.isEnded).toBe(true), SLOW);
    await say(far, near, 'last');
    far.socket.end();
    await vi.waitFor(() => expect([near.isClosed, far.isClosed]).toEqual([true, true]), SLOW);
  });

  test('closes connections to a node that is down', async () => {
    const near = await open('n1', 'n3');
    await vi.waitFor(() => expect(near.isClosed).toBe(true), SLOW);
  });

  test('closes the connections of a node that crashes', async () => {
    const [near, far] = await pair();
    far.socket.resetAndDestroy();
    await vi.waitFor(() => expect(near.isClosed).toBe(true), SLOW);
  });
});

describe('a cut', () => {
  test('drops data silently, and resets the connection after the heal', async () => {
    const [near, far] = await pair();
    await fabric.setLinks('a', [cutForth, cutBack]);
    near.socket.write('lost');
    far.socket.write('lost');
    near.socket.end();
    await settle(near, [cutForth, cutBack]);
    expect([far.isEnded, far.isClosed]).toEqual([false, false]);
    await fabric.setLinks('a', []);
    await vi.waitFor(() => expect([near.isClosed, far.isClosed]).toEqual([true, true]), SLOW);
    expect([near.heard, far.heard]).toEqual(['welcome,', 'hello,']);
  });

  test('does not reset an idle connection', async () => {
    const [near, far] = await pair();
    await fabric.setLinks('a', [cutForth, cutBack]);
    await fabric.setLinks('a', []);
    await say(near, far, 'still here,');
    await say(far, near, 'me too');
  });

  test('in one direction leaves the other one open', async () => {
    const [near, far] = await pair();
    await fabric.setLinks('a', [cutForth]);
    near.socket.write('lost');
    await settle(near, [cutForth]);
    await say(far, near, 'heard');
    expect(far.heard).toBe('hello,');
    // The count was returned before and starts at 0 again.
    expect(await fabric.setLinks('a', [])).toEqual({ touched: 0 });
  });

  test.each([[cutForth], [cutBack]])('%j prevents new connections until the heal', async (cut) => {
    const taken = await serve('n2');
    await fabric.setLinks('a', [cut]);
    const near = await open('n1', 'n2');
    near.socket.write('hello?');
    await settle(near, [cut]);
    expect(taken).toEqual([]);
    await fabric.setLinks('a', []);
    await vi.waitFor(() => expect(near.isClosed).toBe(true), SLOW);
    const again = await open('n1', 'n2');
    const far = await vi.waitFor(() => taken[0] ?? expect.fail('no connection arrived'), SLOW);
    await say(again, far, 'hello');
  });

  test('lasts until all layers are healed, and does not affect other nodes', async () => {
    const [near, far] = await pair();
    const other = await open('n3', 'n2');
    await fabric.setLinks('a', [cutForth]);
    await fabric.setLinks('b', [cutForth]);
    near.socket.write('lost');
    await settle(near, [cutForth]);
    await fabric.setLinks('a', []);
    expect(near.isClosed).toBe(false);
    other.socket.write('x');
    expect((await fabric.setLinks('b', [])).touched).toBe(1);
    await vi.waitFor(() => expect([near.isClosed, far.heard]).toEqual([true, 'hello,']), SLOW);
    expect(other.isClosed).toBe(false);
  });

  test('hides the crash of a node', async () => {
    const [near, far] = await pair();
    await fabric.setLinks('a', [cutForth, cutBack]);
    far.socket.resetAndDestroy();
    await settle(near, [cutForth, cutBack]);
    await fabric.setLinks('a', []);
    await vi.waitFor(() => expect(near.isClosed).toBe(true), SLOW);
  });
});

describe('a delay', () => {
  test('delays data and the end of the connection in order', async () => {
    const [near, far] = await pair();
    await fabric.setLinks('a', [{ from: 'n1', to: 'n2', delayMs: 50, jitterMs: 20 }]);
    const before = performance.now();
    const words = [...Array(20).keys()].map((i) => `${i},`);
    for (const word of words) {
      near.socket.write(word);
      await new Promise((resolve) => setImmediate(resolve));
    }
    near.socket.end();
    await vi.waitFor(() => expect(far.isEnded).toBe(true), SLOW);
    expect(far.heard).toBe(`hello,${words.join('')}`);
    // Only a lower bound, because the machine may be busy.
    expect(performance.now() - before).toBeGreaterThanOrEqual(50);
    expect((await fabric.setLinks('a', [])).touched).toBeGreaterThan(0);
  });

  test('does not protect data from a later cut', async () => {
    const [near, far] = await pair();
    await fabric.setLinks('a', [{ from: 'n1', to: 'n2', delayMs: 100 }]);
    near.socket.write('late');
    await vi.waitFor(async () => {
      expect((await fabric.setLinks('a', [{ from: 'n1', to: 'n2', delayMs: 100 }])).touched).toBe(1);
    }, SLOW);
    await fabric.setLinks('b', [cutForth]);
    let touched = 0;
    await vi.waitFor(async () => {
      touched += (await fabric.setLinks('b', [cutForth])).touched;
      expect(touched).toBe(1);
    }, SLOW);
    expect(far.heard).toBe('hello,');
  });
});

test('limits the bandwidth of a link', async () => {
  const [near, far] = await pair();
  await fabric.setLinks('a', [{ from: 'n1', to: 'n2', kbitPerSecond: 100 }]);
  const before = performance.now();
  for (let i = 0; i < 5; i++) near.socket.write('x'.repeat(500));
  await vi.waitFor(() => expect(far.heard).toHaveLength('hello,'.length + 2_500), SLOW);
  // 2,500 bytes take 200 ms.
  expect(performance.now() - before).toBeGreaterThanOrEqual(199);
  expect((await fabric.setLinks('a', [])).touched).toBeGreaterThan(0);
});

test('refuses unsupported effects', async () => {
  await expect(fabric.setLinks('a', [{ ...cutForth, loss: 0.1 }])).rejects.toThrow(
    'the network fabric proxy does not support loss, because it sees streams of bytes, not packets. Supported: cut, one-way, delay, jitter, bandwidth',
  );
  await expect(fabric.setLinks('a', [{ ...cutForth, withClients: true }])).rejects.toThrow(
    'does not support clients, because all clients have the same address',
  );
});

test('refuses too many service ports', () => {
  for (const port of [1, 2, 3, 4]) fabric.listen('n1', port);
  expect(() => fabric.listen('n1', 5)).toThrow('only 4 service ports per node');
});
