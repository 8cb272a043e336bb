/** What both ends of a simulated connection see when it breaks. The caller is n1, and n2 answers on port 80. */
import { expect, test } from 'vitest';
import type { ConnectionFault } from '../../../../nemesis/network/connection-faults.ts';
import { randomOf } from '../../../core/random.ts';
import { msToNs } from '../../../core/time.ts';
import { Scheduler, scheduleAt } from '../scheduler.ts';
import { ConnectionBreaks } from './connection-breaks.ts';
import { TcpStack } from './tcp.ts';
import type { ConnectionListener, TcpConnection } from './tcp-connection.ts';
import { dataOf } from './tcp-segment.ts';

const GET = 'GET /kv/7 HTTP/1.1\r\n\r\n';

class World {
  readonly breaks = new ConnectionBreaks(['n1', 'n2'], (host) => this.#stacks.get(host));
  readonly seen = { caller: [] as string[], node: [] as string[] };
  /** The data that counts as lost in diagrams. */
  readonly lost: string[] = [];
  answers = true;
  copies = 1;
  readonly #scheduler = new Scheduler();
  readonly #stacks = new Map<string, TcpStack>();

  constructor() {
    this.breaks.clients.add('c0');
    this.#host('n2').onAnyPort = (connection) =>
      listenerOf(this.seen.node, () => this.answers && connection.send(Buffer.from('done')));
  }

  connect(from = 'n1'): TcpConnection {
    const connection = this.#host(from).connect('n2', 80, listenerOf(this.seen.caller));
    this.run();
    return connection;
  }

  send(connection: TcpConnection, text = GET): void {
    connection.send(Buffer.from(text));
    this.run();
  }

  set(fault: Partial<ConnectionFault>) {
    const usual = { manner: 'reset', moment: 'now', callers: ['n1'], nodes: ['n2'], skip: 0, times: 1 } as const;
    return this.breaks.set('layer', { ...usual, ...fault });
  }

  async heal() {
    const broken = await this.breaks.set('layer', undefined);
    this.run();
    return broken;
  }

  run(ms = 5_000): void {
    let isOver = false;
    scheduleAt(this.#scheduler, this.#scheduler.now + msToNs(ms), () => {
      isOver = true;
    });
    while (!isOver) this.#scheduler.pop()?.fire();
  }

  #host(host: string): TcpStack {
    const scheduler = this.#scheduler;
    return this.#stacks.getOrInsertComputed(
      host,
      () =>
        new TcpStack({
          scheduler,
          random: randomOf(1).fork(host),
          arriving: (end, segment) => this.breaks.arriving(host, end, segment),
          send: (to, bytes) => {
            for (let copy = 0; copy < this.copies; copy++)
              scheduleAt(scheduler, scheduler.now + msToNs(1), () => {
                if (!this.#host(to).receive(host, bytes)) this.lost.push(Buffer.from(dataOf(bytes) ?? []).toString());
              });
          },
        }),
    );
  }
}

const listenerOf = (seen: string[], answer = (): unknown => undefined): ConnectionListener => ({
  connected: () => undefined,
  data(bytes, release) {
    release();
    seen.push(Buffer.from(bytes).toString());
    answer();
  },
  ended: () => seen.push('end'),
  failed: (code) => seen.push(code),
});

test.each([
  [{ moment: 'before' }, [], [], false],
  [{ moment: 'within', share: 0 }, [], ['G'], false],
  [{ moment: 'within', share: 1 }, [], [GET.slice(0, -1)], false],
  [{ moment: 'within', skip: 1 }, ['do'], [GET], true],
  [{ moment: 'after' }, [], [GET], true],
] as const)('a reset %j lets the caller get %j, and the node %j', async (fault, caller, node, isAnswer) => {
  const world = new World();
  const connection = world.connect();
  await world.set(fault);
  world.send(connection);
  expect(world.seen).toEqual({ caller: [...caller, 'ECONNRESET'], node: [...node, 'ECONNRESET'] });
  expect(await world.heal()).toMatchObject([{ caller: 'n1', node: 'n2', port: 80, inFlight: 'GET /kv/#', isAnswer }]);
});

test.each([
  ['sends data', (connection: TcpConnection) => connection.send(Buffer.from(GET))],
  ['ends its direction', (connection: TcpConnection) => connection.finish()],
  [
    'sends a probe',
    (connection: TcpConnection) => connection.setKeepAlive({ idleSeconds: 1, intervalSeconds: 1, probes: 3 }),
  ],
])('after a drop, an end meets the reset when it %s, and the other one is never told', async (_, act) => {
  const world = new World();
  const connection = world.connect();
  await world.set({ manner: 'drop', moment: 'after' });
  world.send(connection);
  world.run(1_000_000);
  expect(world.seen).toEqual({ caller: [], node: [GET] });
  act(connection);
  world.run();
  expect(world.seen).toEqual({ caller: ['ECONNRESET'], node: [GET] });
  await world.heal();
  expect(world.seen).toEqual({ caller: ['ECONNRESET'], node: [GET] });
  expect(world.breaks.probeHalfOpenEnds()).toEqual([
    { node: 'n2', peer: 'n1', isCaller: false, port: 80, cause: 'drop' },
  ]);
});

const HOURS = { idleSeconds: 7_200, intervalSeconds: 75, probes: 9 };

test.each([
  ['n1', undefined, false],
  ['n1', HOURS, true],
  ['c0', undefined, true],
])('the healing tells the caller %s with the keep-alive %j of its loss: %s', async (from, times, isTold) => {
  for (const cause of ['drop', 'power']) {
    const world = new World();
    world.connect(from).setKeepAlive(times);
    if (cause === 'power') world.breaks.powerFailed('n2');
    else await world.set({ manner: 'drop', callers: ['n1', 'clients'] });
    world.run();
    expect(world.seen.caller).toEqual([]);
    await world.heal();
    const waiting = world.breaks.probeHalfOpenEnds().filter(({ isCaller }) => isCaller);
    world.run();
    expect(world.seen.caller).toEqual(isTold ? ['ECONNRESET'] : []);
    expect(waiting).toEqual(isTold ? [] : [{ node: 'n1', peer: 'n2', isCaller: true, port: 80, cause }]);
  }
});

test.each([
  [['n1', 'n2'], ['n1']],
  [['clients'], ['c0']],
])('with the callers %j, only those of %j break, and none of the harness or within a node', async (callers, broken) => {
  for (const moment of ['now', 'before'] as const) {
    const world = new World();
    const connections = ['n1', 'n2', 'c0', 'harness'].map((from) => world.connect(from));
    const atOnce = await world.set({ moment, callers, times: 9 });
    for (const connection of connections) world.send(connection);
    expect([...atOnce, ...(await world.heal())].map(({ caller }) => caller)).toEqual(broken);
  }
});

test('a copy of a segment does not count, and the fault ends after its breaks', async () => {
  const world = new World();
  world.copies = 2;
  await world.set({ moment: 'before', skip: 1, times: 2 });
  for (const round of 'abc') {
    const connection = world.connect();
    for (const number of '12') world.send(connection, round + number);
  }
  expect(world.seen.node).toEqual(['a1', 'ECONNRESET', 'b1', 'ECONNRESET', 'c1', 'c2']);
});

test('a fault that follows the reconnect spares older connections', async () => {
  const world = new World();
  const [first, second] = [world.connect(), world.connect()];
  await world.set({ moment: 'before', times: 2, followsReconnect: true });
  world.send(first, 'a');
  world.send(second, 'b');
  world.send(world.connect(), 'c');
  expect(world.seen.node).toEqual(['ECONNRESET', 'b', 'ECONNRESET']);
});

test('a stream without answers breaks after its data has arrived', async () => {
  const world = new World();
  world.answers = false;
  const connection = world.connect();
  await world.set({ moment: 'after' });
  for (const text of 'abcde') world.send(connection, text);
  expect(world.seen).toEqual({ caller: ['ECONNRESET'], node: [...'abcd', 'ECONNRESET'] });
});

test.each([
  ['before', ['xy']],
  ['within', []],
  ['after', ['done']],
] as const)('a break %s a request counts %j as lost', async (moment, lost) => {
  const world = new World();
  const connection = world.connect();
  await world.set({ moment });
  world.send(connection, 'xy');
  expect(world.lost).toEqual(lost);
});
