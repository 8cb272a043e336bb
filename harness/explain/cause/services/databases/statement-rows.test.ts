/** The rows for statements, from records that are written here by hand. drivers.slow.test.ts has real ones. */
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import type { ProcessRecord, ServiceRecord } from '../../../../environments/service-records.ts';
import { interleavingOf } from '../interleaving.ts';

const { serialize } = createRequire(import.meta.resolve('pg'))('pg-protocol');
const PROCESSES = ['db', 'api', 'worker'];

class Run {
  readonly records: ServiceRecord[] = [];
  timeNs = 0;
  #count = 0;

  add(node: string, record: ProcessRecord, peer?: string): void {
    this.records.push({ timeNs: this.timeNs, node, process: PROCESSES.indexOf(node), peer, record });
  }

  /** Returns the number of the request, and a function that answers it. */
  request(client: string) {
    const socket = this.#connect('api', client, true);
    this.add('api', { kind: 'read', socket, bytes: Buffer.from('GET / HTTP/1.1\r\n\r\n') });
    this.add('api', { kind: 'request', socket, request: socket });
    const bytes = Buffer.from('HTTP/1.1 204 OK\r\n\r\n');
    return { id: socket, end: () => this.add('api', { kind: 'write', socket, bytes, request: socket, frames: [] }) };
  }

  /** The database reads each byte by itself. */
  connection(node: string) {
    const socket = this.#connect(node, 'db', false);
    this.#connect('db', node, true, socket);
    const send = (bytes: Buffer, line?: number, request?: number, call = ++this.#count): void => {
      this.timeNs += 1e6;
      const frames = [{ file: '/app.js', line: line ?? 99, column: 1, isMapped: true }];
      const statements = line === undefined ? undefined : [{ request, frames, call }];
      this.add(node, { kind: 'write', socket, bytes, request, frames, statements });
      for (const byte of bytes) this.add('db', { kind: 'read', socket, bytes: Buffer.of(byte) });
    };
    const answer = (bytes: Buffer): void => {
      this.add('db', { kind: 'write', socket, bytes, request: undefined, frames: [] });
      this.add(node, { kind: 'read', socket, bytes });
    };
    return { send, answer };
  }

  #connect(node: string, peer: string, isAccepted: boolean, socket = ++this.#count): number {
    const [port, peerPort] = isAccepted ? [1, socket] : [socket, 1];
    this.add(node, { kind: 'connected', socket, isAccepted, port, peerPort, address: peer }, peer);
    return socket;
  }

  lines(states: Parameters<typeof interleavingOf>[1] = []): readonly string[] {
    return (interleavingOf(this.records, states)?.actions ?? [])
      .filter(({ kind }) => kind !== 'request' && kind !== 'answer')
      .map(({ client, isBackground, text, source }) => {
        const owner = client ?? (isBackground ? 'background' : '?');
        return `${owner} ${source[0]?.line ?? '?'} ${text.replace(/^\w+ to db: /, '')}`;
      });
  }
}

const frame = (type: string, body: string): Buffer =>
  Buffer.concat([Buffer.from(type), Buffer.of(0, 0, 0, body.length + 4), Buffer.from(body)]);
const done = (tag: string, status: string): Buffer => Buffer.concat([frame('C', `${tag}\0`), frame('Z', status)]);
const command = (...words: string[]): Buffer =>
  Buffer.from(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);

test('a wait for a lock has two rows, and a commit that a kill cuts off has no result', () => {
  const run = new Run();
  const [a, b] = ['c0', 'c1'].map((client) => {
    const { id } = run.request(client);
    const { send, answer } = run.connection('api');
    send(serialize.startup({ user: 'u' }));
    answer(frame('Z', 'I'));
    return { answer, ask: (sql: string, line: number) => send(serialize.query(sql), line, id) };
  });
  for (const one of [a, b]) {
    one?.ask('begin', 1);
    one?.answer(done('BEGIN', 'T'));
  }
  a?.ask('update t', 2);
  a?.answer(done('UPDATE 1', 'T'));
  b?.ask('update t', 2);
  a?.ask('commit', 3);
  a?.answer(done('COMMIT', 'I'));
  b?.answer(done('UPDATE 0', 'T'));
  b?.ask('commit', 3);
  const db = { node: 'db', paused: false };
  const states = [0, run.timeNs].map((time) => ({ ...db, time, up: time === 0 }));
  expect(run.lines(states)).toEqual([
    'c0 1 [T1] begin',
    'c1 1 [T2] begin',
    'c0 2 [T1] update t -> 1 row updated',
    'c1 2 [T2] update t -> waits for a lock',
    'c0 3 [T1] commit -> committed',
    'c1 2 [T2] update t -> no rows updated (after 1.00 ms, when T1 has ended)',
    'c1 3 [T2] commit -> no answer',
    '? ? db goes down',
  ]);
});

test('the work of a worker is shown without its polling, and an unknown driver gives no line and no owner', () => {
  const run = new Run();
  const [api, worker, request] = [run.connection('api'), run.connection('worker'), run.request('c0')];
  const ask = (on: typeof api, words: string, reply: string, ...origin: [number?, number?, number?]): void => {
    on.send(command(...words.split(' ')), ...origin);
    on.answer(Buffer.from(`${reply}\r\n`));
  };
  const poll = (reply: string): void => ask(worker, 'LPOP jobs', reply, 5, undefined, -1);
  for (let round = 0; round < 5; round++) ask(api, 'SETNX lock me', ':0', 1, request.id);
  ask(api, 'RPUSH jobs job-7', ':1', 2, request.id);
  ask(api, 'GET other', '$-1', undefined, request.id);
  request.end();
  poll('$5\r\njob-7');
  ask(worker, 'SADD seen 7', ':0', 6);
  for (let round = 0; round < 50; round++) {
    poll('$-1');
    ask(worker, `SET heartbeat ${round + 100}`, '+OK', 5, undefined, -1);
  }
  expect(run.lines()).toEqual([
    'c0 1 SETNX lock me -> 0',
    'c0 1 SETNX lock me -> 0 (and 3 times in between)',
    'c0 2 RPUSH jobs job-7 -> 1',
    '? ? GET other -> nil',
    'background 5 LPOP jobs -> job-7',
    'background 6 SADD seen 7 -> 0',
  ]);
});
