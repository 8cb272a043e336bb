/** The rows for statements, from records that are written here by hand. drivers.slow.test.ts has real ones. */
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import type { Frame, ProcessRecord, ServiceRecord } from '../../../../environments/service-records.ts';
import type { Cell } from '../../../../workloads/api/witness.ts';
import type { Trace } from '../../trace.ts';
import { lastWorkIn } from '../idle-workers.ts';
import { interleavingOf } from '../interleaving.ts';
import { statementText } from './postgres-text.ts';

const { serialize } = createRequire(import.meta.resolve('pg'))('pg-protocol');
const PROCESSES = ['db', 'api', 'worker', 'harness'];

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
    const send = (
      bytes: Buffer,
      line?: number,
      request?: number,
      call = ++this.#count,
      packageFrames: Frame[] = [],
    ): void => {
      this.timeNs += 1e6;
      const frames = [{ file: '/app.js', line: line ?? 99, column: 1, isMapped: true }];
      const statements =
        line === undefined ? undefined : [{ request, frames: line === 0 ? [] : frames, call, packageFrames }];
      this.add(node, { kind: 'write', socket, bytes, request, frames, statements });
      for (const byte of bytes) this.add('db', { kind: 'read', socket, bytes: Buffer.of(byte) });
    };
    const answer = (bytes: Buffer): void => {
      this.add('db', { kind: 'write', socket, bytes, request: undefined, frames: [] });
      this.add(node, { kind: 'read', socket, bytes });
    };
    return { send, answer, close: () => this.add(node, { kind: 'closed', socket }) };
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
  Buffer.concat([Buffer.from(type), Buffer.of(0, 0, 0, body.length + 4), Buffer.from(body, 'latin1')]);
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

test('the commands from MULTI to EXEC have one row', () => {
  const run = new Run();
  const [{ send, answer }, { id }] = [run.connection('api'), run.request('c0')];
  for (const words of [['MULTI'], ['GET', 'a'], ['INCR', 'b'], ['EXEC']]) send(command(...words), 1, id);
  answer(Buffer.from('+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n$-1\r\n:4\r\n'));
  expect(run.lines()).toEqual(['c0 1 MULTI; GET a -> nil; INCR b -> 4; EXEC -> committed']);
});

test.each([
  ['GET b', 'no answer (api connects again, and does not repeat it)'],
  ['INCR a', 'no answer'],
])('an open command, if the next connection sends %s', (next, result) => {
  const run = new Run();
  const { id } = run.request('c0');
  run.connection('api').send(command('INCR', 'a'), 1, id);
  const { send, answer } = run.connection('api');
  send(command(...next.split(' ')), 2, id);
  answer(Buffer.from(':1\r\n'));
  expect(run.lines()[0]).toBe(`c0 1 INCR a -> ${result}`);
});

test('a worker that has stopped asking for jobs has fewer connections than before', () => {
  const run = new Run();
  const [waiting, other] = [run.connection('worker'), run.connection('worker')];
  waiting.send(command('BLPOP', 'jobs', '0'), 1);
  run.timeNs += 1e6;
  waiting.close();
  for (const verb of ['GET', 'TTL', 'GET', 'TTL']) {
    other.send(command(verb, 'stalled'), 2);
    other.answer(Buffer.from(':0\r\n'));
  }
  const plan = { reproduction: { nodes: ['worker'] } } as unknown as Trace['plan'];
  const [work] = lastWorkIn({ records: run.records, plan, states: [] }, run.timeNs);
  expect(work?.idleNs).toBe(1e6);
  expect(work?.text).toContain('It never repeats BLPOP jobs 0 -> no answer at 0.001 s.');
  expect(work?.text).toMatch(
    /At 0\.001 s it had 2 connections open to db\. At the end it has 1 connection open to db\.$/,
  );
});

/** The answer with one row of one column. */
const rowWith = ([name, value]: Cell, tag: string): Buffer =>
  Buffer.concat([
    frame('T', `\0\x01${name}\0${'\0'.repeat(18)}`),
    frame('D', `\0\x01\0\0\0${String.fromCharCode(value.length)}${value}`),
    done(tag, 'I'),
  ]);

/** Requests of clients to PostgreSQL, and a rule that finds a row. */
class Backend extends Run {
  open(node: string) {
    const connection = this.connection(node);
    connection.send(serialize.startup({ user: 'u' }));
    connection.answer(frame('Z', 'I'));
    return connection;
  }

  begin(client: string) {
    const [{ id, end }, { send, answer }] = [this.request(client), this.open('api')];
    let [line, status] = [0, 'I'];
    const ask = (sql: string, returned?: Cell): void => {
      const verb = sql.split(' ', 1).join().toUpperCase();
      status = { BEGIN: 'T', COMMIT: 'I' }[verb] ?? status;
      send(serialize.query(sql), ++line, id);
      answer(returned ? rowWith(returned, `${verb} 1`) : done(/BEGIN|COMMIT/.test(verb) ? verb : `${verb} 1`, status));
    };
    return { ask, end };
  }

  whole(client: string, sql: string, returned?: Cell): void {
    const { ask, end } = this.begin(client);
    ask(sql, returned);
    end();
  }

  /** The checker has named the last request, `c9`, for want of a better one. */
  explained(rule: string, found: Cell, ...more: Cell[]) {
    this.whole('c9', 'select 1 from carts');
    const { send, answer } = this.open('harness');
    send(serialize.query(rule));
    answer(rowWith(found, 'SELECT 1'));
    const records = this.records.filter(({ node }) => node !== 'harness');
    const { actions = [], others } =
      interleavingOf(records, [], {
        operations: [{ client: 'c9', fromNs: 0 }],
        isGuess: true,
        needsAll: false,
        rule: { row: [found, ...more], atNs: this.timeNs },
      }) ?? {};
    return {
      lines: actions.flatMap(({ client, statement }) => (statement ? `${client} ${statement.text}` : [])),
      others,
    };
  }
}

test.each([
  ['select plan, count(*) from seats group by 1', ['plan', '26'], ['c1', 'c3']],
  ['select id from plans where taken > size', ['id', '26'], ['c0', 'c4']],
  ['select 1 as broken from plans having sum(taken) > 5', ['broken', '1'], ['c0', 'c4']],
] as const)('shows the requests that wrote the row of: %s', (rule, found, clients) => {
  const run = new Backend();
  run.whole('c0', "insert into plans (name) values ('a') returning id", ['id', '26']);
  run.whole('c1', "insert into seats (name, plan_id, price) values (lower('a, b'), 26, 5)");
  run.whole('c2', 'insert into seats (plan_id, price) values (2, 26) returning id', ['id', '26']);
  run.whole('c3', 'INSERT INTO "public"."seats" ("price", "plan_id") VALUES (7, 3), (7, \'26\')');
  run.whole('c4', 'update plans set taken = taken + 2 where id = 26');
  run.whole('c5', 'select * from seats where plan_id = 26 for update');
  const { lines, others } = run.explained(rule, found, ['count', '2']);
  expect(lines.map((line) => line.slice(0, 2))).toEqual(clients);
  expect(others).toEqual({ requests: 5, statements: 0 });
});

test('of long requests, shows the check, the write and the transaction, and the earlier writes of their rows', () => {
  const run = new Backend();
  for (const id of [1, 2, 3]) run.whole(`c${id}`, `update orders set coupon = 'C5' where id in (${id})`);
  const payments = [1, 2].map((id) => ({ id, ...run.begin(`c${id + 3}`) }));
  const steps = (id: number) => [
    'begin',
    'select count(*) from orders where not active',
    ...Array.from({ length: 50 }, (_, at) => `select * from taxes where id = ${at}`),
    `update orders set active = false where id = ${id}`,
    'commit',
  ];
  for (const at of steps(0).keys()) for (const { id, ask } of payments) ask(steps(id)[at] ?? '');
  for (const { end } of payments) end();
  const rule = 'select coupon from orders where not active group by 1 having count(*) > 1';
  expect(run.explained(rule, ['coupon', 'C5'])).toEqual({
    lines: [
      ...[1, 2].map((id) => `c${id} update orders set coupon = 'C5' where id in (${id})`),
      ...[0, 1, 52, 53].flatMap((at) => [1, 2].map((id) => `c${id + 3} ${steps(id)[at]}`)),
    ],
    others: { requests: 2, statements: 100 },
  });
});

test.each([
  ['no line of the user', 0, 3, 'shop-core 1'],
  ['one line of the user for statements from many places', 5, 3, 'shop-core 1'],
  ['a line of the user that calls a library', 5, 1, 'undefined 5'],
])('a statement with %s', (_, line, places, shown) => {
  const run = new Backend();
  const [{ id }, { send, answer }] = [run.request('c0'), run.open('api')];
  for (let at = 1; at <= places; at++) {
    const file = '/app/node_modules/a/node_modules/shop-core/cart.js';
    send(serialize.query(`select ${at}`), line, id, -1, [
      { file, line: at, column: 1, isMapped: true, isOfPackage: true },
    ]);
    answer(done('SELECT 1', 'I'));
  }
  const [source] = interleavingOf(run.records)?.actions.find(({ statement }) => statement)?.source ?? [];
  expect(`${source?.package} ${source?.line}`).toBe(shown);
});

test('of a wide row, shows the columns that are changed, and of a wide insert those with a value', () => {
  const run = new Backend();
  const [{ id }, { send, answer }] = [run.request('c0'), run.open('api')];
  const names = ['id', ...Array.from({ length: 30 }, (_, at) => `column_${at}`), 'left'];
  const long = (type: string, body: string): Buffer => {
    const bytes = frame(type, body);
    bytes.writeInt32BE(body.length + 4, 1);
    return bytes;
  };
  const size = `\0${String.fromCharCode(names.length)}`;
  send(serialize.query('select * from keys'), 1, id);
  answer(long('T', size + names.map((name) => `${name}\0${'\0'.repeat(18)}`).join('')));
  answer(Buffer.concat([long('D', size + '\0\0\0\x013'.repeat(names.length)), done('SELECT 1', 'I')]));
  send(serialize.query('update keys set "left" = 2'), 2, id);
  answer(done('UPDATE 1', 'I'));
  expect(run.lines()[0]).toBe('c0 1 select * from keys -> 1 row: (id=3, column_0=3, left=3, …)');
  const insert = `insert into keys (${names.map((name) => `"${name}"`).join(', ')}) values (${names.map((_, at) => `$${at + 1}`).join(', ')})`;
  const values = names.map((name) => ({ value: name.startsWith('column') ? null : '3', type: undefined }));
  expect(statementText(insert, values)).toBe("insert into keys (id = '3', left = '3', …)");
});
