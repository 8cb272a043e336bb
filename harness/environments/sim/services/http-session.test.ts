/** Compares the HTTP client of the simulation with `exchange`, against the same server on real and on simulated TCP. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { type ExchangeAnswer, type ExchangeRequest, exchange } from '../../../../targets/exchange.ts';
import { DidNotHappen } from '../../../../targets/target.ts';
import { randomOf } from '../../../core/random.ts';
import { idle, sleepOf } from '../../../testing/sim/sim.ts';
import { SimCluster } from '../cluster.ts';
import { TcpStack } from '../os/tcp.ts';
import type { TcpConnection } from '../os/tcp-connection.ts';
import { scheduleAt } from '../scheduler.ts';
import { HttpSession } from './http-session.ts';

/** What a server sends for each request, and whether it closes the connection then. */
type Script = readonly [answer: string, closes?: boolean];

/** A client and a server. The server sends its answers byte by byte. */
class SimulatedPair extends SimCluster {
  readonly incarnation = this.addClient('c0');
  /** What the server has received, for each connection. */
  readonly received: string[] = [];
  readonly session: HttpSession;
  isCut = false;

  constructor(port: number, [answer, closes]: Script) {
    super({ program: idle, nodes: ['n1'], random: randomOf(1), log() {} });
    const { scheduler } = this.incarnation.host.context;
    const stackOf = (name: string, other: () => TcpStack): TcpStack =>
      new TcpStack({
        scheduler,
        random: { ...randomOf(1), int: () => 0, chance: () => false },
        send: (_to, bytes) =>
          this.isCut || scheduleAt(scheduler, scheduler.now + 1, () => other().receive(name, bytes)),
      });
    const tcp: TcpStack = stackOf('c0', () => server);
    const server = stackOf('n1', () => tcp);
    const accept = (connection: TcpConnection) => {
      const at = this.received.push('') - 1;
      const data = (bytes: Uint8Array): void => {
        this.received[at] += Buffer.from(bytes).toString();
        for (const byte of Buffer.from(answer)) connection.send(Uint8Array.of(byte));
        if (closes) connection.finish();
      };
      return { data, connected() {}, ended() {}, failed() {} };
    };
    server.listeners.add({ address: '::', port, accept });
    this.session = new HttpSession({ incarnation: this.incarnation, tcp }, 'n1');
  }

  outcome(request: ExchangeRequest = { url: 'http://n1/', timeoutMs: 100 }) {
    return this.drive(outcomeOf(this.session.exchange(request)));
  }

  sleep(ms: number): Promise<void> {
    return this.drive(sleepOf(this)(ms));
  }
}

async function realServer([answer, closes]: Script) {
  const received: string[] = [];
  const server = createServer((socket) => {
    const at = received.push('') - 1;
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      received[at] += String(bytes);
      socket[closes ? 'end' : 'write'](answer);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { received, port: (server.address() as AddressInfo).port };
}

const outcomeOf = (answer: Promise<ExchangeAnswer>) =>
  answer.catch((error: unknown) => (error instanceof DidNotHappen ? 'fail' : 'info'));

const head = (status: number, ...headers: string[]): string =>
  [`HTTP/1.1 ${status} X`, ...headers, '', ''].join('\r\n');
const SEVEN = `${head(200, 'Content-Length: 1')}7`;
const CHUNKED = head(200, 'Transfer-Encoding: chunked');

test.each<[string, Partial<ExchangeRequest>, Script]>([
  ['a length', {}, [SEVEN]],
  ['chunks', {}, [`${CHUNKED}3\r\n"ä\r\n1\r\n"\r\n0\r\nTrailer: 1\r\n\r\n`]],
  ['no length', {}, [`${head(200)}7`, true]],
  ['no content, but a length', {}, [head(204, 'Content-Length: 3')]],
  ['an early hint', {}, [head(103) + SEVEN]],
  ['HEAD', { method: 'HEAD' }, [head(200, 'Content-Length: 3')]],
  ['JSON', { method: 'POST', body: { to: 'ä' } }, [SEVEN]],
  ['own headers', { method: 'PUT', body: [], headers: { 'Content-Type': 'a/b', host: 'other' } }, [SEVEN]],
  ['POST without a body', { method: 'POST' }, [SEVEN]],
  ['DELETE', { method: 'DELETE' }, [SEVEN]],
  ['no answer', {}, ['', true]],
  ['half of the body', {}, [`${head(200, 'Content-Length: 2')}7`, true]],
  ['no last chunk', {}, [`${CHUNKED}1\r\n7\r\n`, true]],
  ['another protocol', {}, ['-ERR unknown command\r\n']],
])('has the same bytes and outcome as node:http: %s', async (_name, fields, script) => {
  const { port, received } = await realServer(script);
  const simulated = new SimulatedPair(port, script);
  const request = { url: `http://127.0.0.1:${port}/kv/ä?a=1`, timeoutMs: 120_000, ...fields };
  expect(await simulated.outcome(request)).toEqual(await outcomeOf(exchange(request)));
  expect(simulated.received).toEqual(received);
});

test.each([
  [SEVEN, 4_900, 1],
  [SEVEN, 5_100, 2],
  [head(204, 'Keep-Alive: timeout=3'), 1_900, 1],
  [head(204, 'Keep-Alive: timeout=3'), 2_100, 2],
  [head(204, 'Connection: close'), 1, 2],
  [SEVEN + SEVEN, 1, 2],
])('after %j and %d ms, two requests have used %d connections', async (answer, idleMs, connections) => {
  const pair = new SimulatedPair(80, [answer]);
  const first = await pair.outcome();
  await pair.sleep(idleMs);
  expect(await pair.outcome()).toEqual(first);
  expect(pair.received).toHaveLength(connections);
});

test('a refused request did not happen, and the outcome of one without an answer is unknown', async () => {
  expect(await new SimulatedPair(81, [SEVEN]).outcome()).toBe('fail');
  expect(await new SimulatedPair(80, ['']).outcome()).toBe('info');
});

test('a request that timed out without a connection is not sent later', async () => {
  const pair = new SimulatedPair(80, [SEVEN]);
  pair.isCut = true;
  await pair.outcome();
  pair.isCut = false;
  await pair.sleep(10_000);
  expect(pair.received).toEqual([]);
});

test('a paused client sends nothing', async () => {
  const pair = new SimulatedPair(80, [SEVEN]);
  pair.incarnation.host.pause();
  const answer = pair.session.exchange({ url: 'http://n1/', timeoutMs: 100 });
  await pair.sleep(1_000);
  expect(pair.received).toEqual([]);
  pair.incarnation.host.resume();
  expect(await pair.drive(answer)).toMatchObject({ body: 7 });
});

test('concurrent requests get a connection each, and later ones use these again', async () => {
  const pair = new SimulatedPair(80, [SEVEN]);
  for (let round = 0; round < 2; round++) {
    const answers = [1, 2].map(() => pair.session.exchange({ url: 'http://n1/', timeoutMs: 100 }));
    expect(await pair.drive(Promise.all(answers))).toMatchObject([{ body: 7 }, { body: 7 }]);
  }
  expect(pair.received).toHaveLength(2);
});

test.each([
  [80, false, 'open'],
  [80, true, 'timeout'],
  [81, false, new Error('connect ECONNREFUSED')],
])('a probe of port %d (partitioned: %s) gives %s', async (port, isCut, outcome) => {
  const pair = Object.assign(new SimulatedPair(80, [SEVEN]), { isCut });
  expect(await pair.drive(pair.session.probe('n1', port, { timeoutMs: 100, staysOpenMs: 50 }))).toEqual(outcome);
});
