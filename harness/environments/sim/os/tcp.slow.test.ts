/** Tests of the simulated TCP: two hosts and a network that loses, duplicates and reorders segments. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../../core/random.ts';
import { msToNs, secondsToNs } from '../../../core/time.ts';
import { Scheduler, scheduleAt } from '../scheduler.ts';
import { segmentName } from './segment-names.ts';
import { TcpStack } from './tcp.ts';
import type { ConnectionListener, TcpConnection } from './tcp-connection.ts';

interface Faults {
  readonly loss?: number;
  readonly duplicate?: number;
  readonly reorder?: number;
}

const LATENCY_NS = msToNs(1);

class Net {
  readonly scheduler = new Scheduler();
  readonly sent: string[] = [];
  faults: Faults = {};
  isCut = false;
  readonly #random;
  readonly #stacks: ReadonlyMap<string, TcpStack>;

  constructor(seed = 1) {
    this.#random = randomOf(seed);
    const hosts = ['a', 'b'].map((host) => {
      const options = { random: this.#random.fork(host), scheduler: this.scheduler };
      return [host, new TcpStack({ ...options, send: (to, bytes) => this.#send(to, bytes) })] as const;
    });
    this.#stacks = new Map(hosts);
  }

  host(name: string): TcpStack {
    const stack = this.#stacks.get(name);
    if (stack === undefined) throw new Error(`no host ${name}`);
    return stack;
  }

  run(seconds = 1_000): void {
    const endNs = this.scheduler.now + secondsToNs(seconds);
    let isOver = false;
    scheduleAt(this.scheduler, endNs, () => {
      isOver = true;
    });
    while (!isOver) this.scheduler.pop()?.fire();
  }

  #send(to: string, bytes: Uint8Array): void {
    this.sent.push(segmentName(bytes) ?? '');
    const { loss = 0, duplicate = 0, reorder = 0 } = this.faults;
    const from = to === 'a' ? 'b' : 'a';
    const copies = this.#random.chance(duplicate) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      if (this.isCut || this.#random.chance(loss)) continue;
      const delayNs = LATENCY_NS + (this.#random.chance(reorder) ? this.#random.int(msToNs(20)) : 0);
      scheduleAt(this.scheduler, this.scheduler.now + delayNs, () => this.host(to).receive(from, bytes.slice()));
    }
  }
}

/** Records what a process would see of a connection. */
class Process implements ConnectionListener {
  readonly seen: string[] = [];
  bytes: number[] = [];
  isReading = true;
  readonly #unread: (() => void)[] = [];

  connected(): void {
    this.seen.push('connected');
  }

  data(bytes: Uint8Array, release: () => void): void {
    const read = (): void => {
      this.bytes.push(...bytes);
      release();
    };
    if (this.isReading) read();
    else this.#unread.push(read);
  }

  read(): void {
    this.isReading = true;
    for (const read of this.#unread.splice(0)) read();
  }

  ended(): void {
    this.seen.push('ended');
  }

  failed(code: string): void {
    this.seen.push(code);
  }
}

/** Connects a to a listener on b. */
function connected(net = new Net()) {
  const [client, server] = [new Process(), new Process()];
  let accepted: TcpConnection | undefined;
  const accept = (connection: TcpConnection) => {
    accepted = connection;
    return server;
  };
  net.host('b').listeners.add({ address: '::', port: 80, accept });
  const connection = net.host('a').connect('b', 80, client);
  const serverSide = (): TcpConnection => {
    if (accepted === undefined) throw new Error('no connection was accepted');
    return accepted;
  };
  return { net, client, server, connection, serverSide };
}

test('every byte arrives once and in order, whatever the network does', async () => {
  const faults = fc.record({
    loss: fc.double({ min: 0, max: 0.4, noNaN: true }),
    duplicate: fc.double({ min: 0, max: 0.4, noNaN: true }),
    reorder: fc.double({ min: 0, max: 0.5, noNaN: true }),
  });
  const writes = fc.array(fc.uint8Array({ minLength: 1, maxLength: 50 }), { maxLength: 20 });
  await fc.assert(
    fc.property(fc.nat(), faults, writes, writes, (seed, given, requests, answers) => {
      const { net, client, server, connection, serverSide } = connected(new Net(seed));
      net.faults = given;
      for (const bytes of requests) connection.send(bytes);
      connection.finish();
      net.run();
      for (const bytes of answers) serverSide().send(bytes);
      serverSide().finish();
      net.run();
      expect(server.bytes).toEqual(requests.flatMap((bytes) => [...bytes]));
      expect(client.bytes).toEqual(answers.flatMap((bytes) => [...bytes]));
      expect([client.seen, server.seen]).toEqual([['connected', 'ended'], ['ended']]);
    }),
    { numRuns: 200 },
  );
});

describe('a connection that cannot be made', () => {
  test('is refused if nothing listens, and no data was sent', () => {
    const net = new Net();
    const client = new Process();
    const connection = net.host('a').connect('b', 81, client);
    connection.send(new Uint8Array([1]));
    net.run();
    expect(client.seen).toEqual(['ECONNREFUSED']);
    expect(net.sent).toEqual(['SYN', 'RST']);
  });

  test('times out after two minutes if the network is cut', () => {
    const net = new Net();
    net.isCut = true;
    const client = new Process();
    net.host('a').connect('b', 80, client);
    net.run(126);
    expect(client.seen).toEqual([]);
    net.run(2);
    expect(client.seen).toEqual(['ETIMEDOUT']);
  });

  test('sends its data only after the other side has answered, even if segments overtake each other', () => {
    for (let seed = 0; seed < 50; seed++) {
      const { net, connection } = connected(new Net(seed));
      net.faults = { reorder: 1 };
      connection.send(new Uint8Array([1]));
      net.run(1);
      expect(net.sent.indexOf('DATA')).toBeGreaterThan(net.sent.indexOf('SYN-ACK'));
    }
  });
});

describe('TCP_USER_TIMEOUT', () => {
  test.each(['data', 'a probe'])('ends a connection when %s has had no answer for that long', (what) => {
    const { net, client, connection } = connected();
    connection.setUserTimeout(5_000);
    // The timeout replaces the number of probes.
    if (what === 'a probe') connection.setKeepAlive({ idleSeconds: 1, intervalSeconds: 1, probes: 1 });
    net.run(0.1);
    net.isCut = true;
    if (what === 'data') connection.send(Uint8Array.of(1));
    net.run(4.8);
    expect(client.seen).toEqual(['connected']);
    net.run(0.3);
    expect(client.seen).toEqual(['connected', 'ETIMEDOUT']);
  });

  test.each([
    [5_000, 2],
    [0, 60],
  ])('of %d ms keeps a connection through several partitions of %d s', (timeoutMs, seconds) => {
    const { net, client, connection } = connected();
    connection.setUserTimeout(timeoutMs);
    net.run(1);
    for (let round = 0; round < 3; round++) {
      net.isCut = true;
      connection.send(Uint8Array.of(round));
      net.run(seconds);
      net.isCut = false;
      net.run();
    }
    expect(client.seen).toEqual(['connected']);
  });
});

describe('keep-alive', () => {
  const times = { idleSeconds: 1, intervalSeconds: 1, probes: 10 };

  test('keeps a connection whose peer answers, and ends it 11 s after the last answer', () => {
    const { net, client, connection } = connected();
    connection.setKeepAlive(times);
    net.run(60.5);
    net.isCut = true;
    net.run(10);
    expect(client.seen).toEqual(['connected']);
    net.run(1);
    expect(client.seen).toEqual(['connected', 'ETIMEDOUT']);
  });

  test('finds a peer that has forgotten the connection', () => {
    const { net, client, connection, serverSide } = connected();
    net.run(1);
    net.isCut = true;
    serverSide().reset();
    net.isCut = false;
    connection.setKeepAlive(times);
    net.run(2);
    expect(client.seen).toEqual(['connected', 'ECONNRESET']);
  });

  test('ends a half-open connection a minute after its peer was closed', () => {
    const { net, client, connection, serverSide } = connected();
    connection.setKeepAlive(times);
    net.run(1);
    serverSide().close();
    net.run(59);
    expect(client.seen).toEqual(['connected', 'ended']);
    net.run(3);
    expect(client.seen).toEqual(['connected', 'ended', 'ECONNRESET']);
  });

  test.each(['is turned off', 'has data to send'])('does not end a connection that %s', (how) => {
    const { net, client, connection } = connected();
    connection.setKeepAlive(times);
    net.run(1);
    net.isCut = true;
    if (how === 'is turned off') connection.setKeepAlive(undefined);
    else connection.send(Uint8Array.of(1));
    net.run(60);
    expect(client.seen).toEqual(['connected']);
  });
});

test.each([
  ['127.0.0.1', false, 'ECONNREFUSED'],
  ['::1', false, 'ECONNREFUSED'],
  ['::', true, 'ECONNREFUSED'],
  ['::', false, 'connected'],
  ['0.0.0.0', false, 'connected'],
  ['10.0.0.2', false, 'connected'],
])('another host connects to a server on %s with ipv6Only %s: %s', (address, isIpv6Only, seen) => {
  const [net, client] = [new Net(), new Process()];
  net.host('b').listeners.add({ address, port: 80, isIpv6Only, accept: () => new Process() });
  net.host('a').connect('b', 80, client);
  net.run(1);
  expect(client.seen).toEqual([seen]);
});

test('a connection waits while the backlog of its server is full', () => {
  const [net, client] = [new Net(), new Process()];
  let isFull = true;
  net.host('b').listeners.add({ address: '::', port: 80, isFull: () => isFull, accept: () => new Process() });
  net.host('a').connect('b', 80, client);
  net.run(2);
  expect(client.seen).toEqual([]);
  isFull = false;
  net.run(2);
  expect(client.seen).toEqual(['connected']);
});

test('a partition delays data, and does not lose it', () => {
  const { net, server, connection } = connected();
  net.run(1);
  net.isCut = true;
  connection.send(new Uint8Array([1, 2, 3]));
  net.run(5);
  expect(server.bytes).toEqual([]);
  net.isCut = false;
  net.run(10);
  expect(server.bytes).toEqual([1, 2, 3]);
});

test('one direction stays open after the other was closed', () => {
  const { net, client, server, connection, serverSide } = connected();
  connection.finish();
  net.run(1);
  expect(server.seen).toEqual(['ended']);
  serverSide().send(new Uint8Array([7]));
  net.run(1);
  expect([client.bytes, client.seen]).toEqual([[7], ['connected']]);
});

test('a process gets a connection when the other side knows that it is established', () => {
  const { net, client, serverSide } = connected();
  // The SYN is on its way, and its answer is lost.
  scheduleAt(net.scheduler, LATENCY_NS / 2, () => {
    net.isCut = true;
  });
  net.run(1);
  expect(serverSide).toThrow('no connection was accepted');
  net.isCut = false;
  net.run(10);
  expect(client.seen).toEqual(['connected']);
  expect(serverSide().peer).toBe('a');
});

describe('a process that ends', () => {
  test('closes its connections in an orderly way if it had read everything', () => {
    const { net, client, serverSide } = connected();
    net.run(1);
    serverSide().close();
    net.run(1);
    expect(client.seen).toEqual(['connected', 'ended']);
  });

  test('resets its connections if data was left', () => {
    const { net, client, server, connection, serverSide } = connected();
    server.isReading = false;
    connection.send(new Uint8Array([1]));
    net.run(1);
    serverSide().close();
    net.run(1);
    expect(client.seen).toEqual(['connected', 'ECONNRESET']);
  });

  test('can reset a connection', () => {
    const { net, client, serverSide } = connected();
    net.run(1);
    serverSide().reset();
    net.run(1);
    expect(client.seen).toEqual(['connected', 'ECONNRESET']);
  });

  test('resets a connection on which more data arrives', () => {
    const { net, client, connection, serverSide } = connected();
    net.run(1);
    serverSide().close();
    net.run(1);
    connection.send(new Uint8Array([1]));
    net.run(1);
    expect(client.seen).toEqual(['connected', 'ended', 'ECONNRESET']);
  });
});

test('a reader that does not read stops the writer, and gets everything later', () => {
  const { net, server, connection } = connected();
  server.isReading = false;
  const sent = Uint8Array.from({ length: 2_000_000 }, (_, i) => i);
  let isDrained = false;
  connection.send(sent);
  connection.onDrained(() => {
    isDrained = true;
  });
  net.run(60);
  expect(isDrained).toBe(false);
  server.read();
  net.run();
  expect(isDrained).toBe(true);
  expect(server.bytes).toHaveLength(sent.length);
  expect(server.bytes.every((byte, i) => byte === (i & 255))).toBe(true);
});

test('names HTTP messages by their first line', () => {
  const { net, connection, serverSide } = connected();
  connection.send(Buffer.from('PUT /kv/3?x=1 HTTP/1.1\r\nHost: b\r\n\r\n'));
  net.run(1);
  serverSide().send(Buffer.from('HTTP/1.1 204 No Content\r\n\r\n'));
  net.run(1);
  expect(net.sent.filter((name) => !name.includes('ACK'))).toEqual(['SYN', 'PUT /kv/#', '204']);
});

describe('a host that has lost power', () => {
  test('has told nobody, has lost its unacknowledged data, and resets the connection at the next segment', () => {
    const { net, client, server, connection, serverSide } = connected();
    net.run(1);
    net.isCut = true;
    serverSide().send(new Uint8Array([1]));
    net.host('b').forgetConnections();
    net.isCut = false;
    serverSide().close();
    net.run();
    expect([client.seen, client.bytes]).toEqual([['connected'], []]);
    connection.send(new Uint8Array([2]));
    net.run(1);
    expect([client.seen, server.seen, server.bytes]).toEqual([['connected', 'ECONNRESET'], [], []]);
  });

  test('can connect from the same port again, which resets the old connection', () => {
    const { net, server, connection } = connected();
    connection.send(new Uint8Array([1]));
    net.run(1);
    net.host('a').forgetConnections();
    const next = new Process();
    net.host('a').connect('b', 80, next, { port: connection.port });
    net.run(5);
    expect([server.seen, next.seen]).toEqual([['ECONNRESET'], ['connected']]);
  });
});
