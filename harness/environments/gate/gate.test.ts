import { describe, expect, test } from 'vitest';
import { Gate, type GateListener, type Route, type Statement } from './gate.ts';

const int32 = (value: number): string => Buffer.from(Int32Array.of(value).buffer).reverse().toString('latin1');
const frame = (type: string, body = ''): string => `${type}${int32(body.length + 4)}${body}`;
const query = (sql: string): string => frame('Q', `${sql}\0`);
const parse = (name: string, sql: string): string => frame('P', `${name}\0${sql}\0\0\0`);
const execute = (name: string): string => frame('B', `\0${name}\0\0\0\0\0\0\0`) + frame('E', `\0${int32(0)}`);
const done = (tag: string): string => frame('C', `${tag}\0`);
const [SYNC, FLUSH, IDLE, OPEN] = [frame('S'), frame('H'), frame('Z', 'I'), frame('Z', 'T')];
const [ROW, ERROR] = [frame('D', '\0\0'), frame('E', 'C23505\0\0')];
const STARTUP = frame('', `${int32(196_608)}user\0u\0\0`);
const SSL = frame('', int32(80_877_103));
const LOGIN = [STARTUP, frame('R', int32(0)) + frame('K', int32(7) + int32(0)) + IDLE] as const;
const GUARDED = 'insert into t select 1';

const resp = (...commands: readonly string[]): string =>
  commands
    .map((command) => command.split(' '))
    .map((words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`)
    .join('');

/** A connection that notes what its listener and both ends get. */
function open(protocol: Route['protocol'], holds: Partial<GateListener> = {}) {
  const gate = new Gate();
  const got = { server: '', client: '', arrived: [] as Statement[], answers: [] as string[] };
  gate.listen({
    arrived: (statement) => got.arrived.push(statement) > 0 && (holds.arrived?.(statement) ?? false),
    answered(statement) {
      const { commands, isBoundary, isEmpty } = statement;
      const text = commands.map((words) => words.join(' ')).join(' + ');
      got.answers.push(`${isBoundary ? text : `(${text})`}${isEmpty ? ': none' : ''}`);
      return holds.answered?.(statement) ?? false;
    },
    closed: () => undefined,
  });
  const connection = gate.open(
    { from: 'api', server: 'db', protocol },
    {
      toServer: (bytes) => Object.assign(got, { server: got.server + bytes.toString('latin1') }),
      toClient: (bytes) => Object.assign(got, { client: got.client + bytes.toString('latin1') }),
    },
  );
  const send = (text: string) => text !== '' && connection.fromClient(Buffer.from(text, 'latin1'));
  const reply = (text: string) => text !== '' && connection.fromServer(Buffer.from(text, 'latin1'));
  return { gate, connection, got, send, reply };
}

interface Conversation {
  readonly name: string;
  /** The client begins. */
  readonly turns: readonly string[];
  /** A statement that is no boundary is in brackets. */
  readonly answers: readonly string[];
  readonly transaction?: readonly string[];
  readonly obstacle?: string;
}

const POSTGRES: readonly Conversation[] = [
  {
    name: 'a refused request for TLS, and a transaction',
    turns: [SSL, 'N', ...LOGIN, query('BEGIN'), done('BEGIN') + OPEN, query('delete from t'), done('DELETE 0') + OPEN],
    answers: ['(BEGIN)', 'delete from t: none'],
    transaction: ['BEGIN', 'delete from t'],
  },
  {
    name: 'prepared statements in a pipeline',
    turns: [
      ...LOGIN,
      parse('a', 'select 1') + parse('b', 'select 2') + SYNC,
      frame('1') + frame('1') + IDLE,
      execute('a') + execute('b') + SYNC + execute('b') + SYNC + execute('c') + SYNC,
      ROW + done('SELECT 1') + done('SELECT 0') + IDLE + done('SELECT 0') + IDLE + ERROR + IDLE,
    ],
    answers: ['select 1 + select 2', 'select 2: none', 'execute "c": none'],
  },
  {
    name: 'a cursor, whose transaction ends with a Sync alone',
    turns: [...LOGIN, parse('', 'select 2') + execute('') + FLUSH, ROW + frame('s'), SYNC, IDLE],
    answers: ['select 2'],
  },
  {
    name: 'a write with a subquery, which passes as it is outside of a race',
    turns: [...LOGIN, parse('', GUARDED) + execute('') + SYNC, done('INSERT 0 1') + IDLE],
    answers: [GUARDED],
  },
  {
    name: 'such a write with BEGIN before it, which its Sync does not commit',
    turns: [
      ...LOGIN,
      parse('', 'begin') + execute('') + parse('', GUARDED) + execute('') + SYNC,
      done('BEGIN') + done('INSERT 0 1') + OPEN,
    ],
    answers: [`begin + ${GUARDED}`],
    transaction: ['begin', GUARDED],
  },
  {
    name: 'COPY, and a notification',
    turns: [
      ...LOGIN,
      query('copy t from stdin'),
      frame('G', '\0\0\0'),
      frame('d', '1\n') + frame('c'),
      done('COPY 1') + IDLE,
      query('set a = 1; select 1'),
      frame('A', `${int32(1)}c\0\0`) + done('SET') + IDLE,
    ],
    answers: ['copy t from stdin', 'set a = 1; select 1'],
  },
  { name: 'TLS', turns: [SSL, 'S', '\x16\x03\x01 hello', '\x16\x03\x03 hello'], answers: [], obstacle: 'uses TLS' },
  { name: 'TLS at once', turns: ['\x16\x03\x01 hello', '\x16\x03\x03 hello'], answers: [], obstacle: 'uses TLS' },
];

const REDIS: readonly Conversation[] = [
  {
    name: 'a pipeline with an empty word, and a line break in a value',
    turns: [resp('PING', 'set  a\r\n*1', 'get b', 'mget a b'), '+PONG\r\n+OK\r\n$-1\r\n*2\r\n$2\r\n\r\n\r\n$-1\r\n'],
    answers: ['(PING)', 'set  a\r\n*1', 'get b: none', 'mget a b'],
  },
  {
    name: 'WATCH and MULTI',
    turns: [
      ...[resp('watch a'), '+OK\r\n', resp('multi', 'incr a', 'exec'), '+OK\r\n+QUEUED\r\n*-1\r\n'],
      ...[resp('multi', 'incr a', 'discard', 'get a'), '+OK\r\n+QUEUED\r\n+OK\r\n$1\r\n1\r\n'],
    ],
    answers: ['watch a', 'watch a + incr a + exec: none', 'get a'],
  },
  {
    name: 'messages between the replies of RESP3',
    turns: [resp('hello 3', 'subscribe c', 'get a'), `%1\r\n+proto\r\n:3\r\n>${resp('subscribe c 1').slice(1)}_\r\n`],
    answers: ['(hello 3)', 'get a: none'],
  },
  {
    name: 'a subscriber of RESP2',
    turns: [resp('subscribe c', 'ping'), resp('subscribe c 1', 'message c 0', 'pong ')],
    answers: ['(ping)'],
  },
  { name: 'an inline command', turns: ['PING\r\n', '+PONG\r\n'], answers: [], obstacle: 'uses TLS or inline commands' },
];

describe.each([
  ['postgres', POSTGRES],
  ['redis', REDIS],
] as const)('%s, with bytes that are split at any offset', (protocol, conversations) => {
  test.each(conversations)('$name', ({ turns, answers, transaction = [], obstacle }) => {
    const sentBy = (side: number) => turns.filter((_, at) => at % 2 === side).join('');
    const longest = Math.max(...turns.map(({ length }) => length));
    const inTwo = Array.from({ length: longest }, (_, at) => (text: string) => [text.slice(0, at), text.slice(at)]);
    for (const split of [...inTwo, (text: string) => [...text]]) {
      const { gate, connection, got, send, reply } = open(protocol);
      for (const [at, turn] of turns.entries()) for (const piece of split(turn)) (at % 2 === 0 ? send : reply)(piece);
      expect([got.answers, connection.transaction.flat()]).toEqual([answers, transaction]);
      expect([got.server, got.client]).toEqual([sentBy(0), sentBy(1)]);
      expect([...gate.obstacles]).toEqual(obstacle ? [`a connection from api to db ${obstacle}`] : []);
    }
  });
});

test('a held statement keeps back what follows it, and the end of the connection', () => {
  const { gate, connection, got, send, reply } = open('redis', { arrived: ({ isBoundary }) => isBoundary });
  send(resp('get a', 'ping', 'get b'));
  connection.finish(() => Object.assign(got, { server: `${got.server}end` }));
  const next = () => got.arrived.filter((one) => connection.isNext(one));
  const [first, , last] = got.arrived;
  expect([got.server, next()]).toEqual(['', [first]]);
  for (const one of next()) connection.pass(one);
  expect([got.server, next()]).toEqual([resp('get a', 'ping'), []]);
  reply(':1\r\n');
  expect(next()).toEqual([last]);
  gate.listen(undefined);
  expect(got.server).toBe(`${resp('get a', 'ping', 'get b')}end`);
});

test('a held answer is incomplete until it is delivered', () => {
  const { connection, got, send, reply } = open('postgres', { answered: () => true });
  send(LOGIN[0]);
  reply(LOGIN[1]);
  send(query('select 1'));
  const answer = ROW + done('SELECT 1') + IDLE;
  for (const byte of answer) reply(byte);
  expect([got.client, connection.session.backend]).toEqual([LOGIN[1] + answer.slice(0, -1), 7]);
  connection.deliver();
  expect(got.client).toBe(LOGIN[1] + answer);
});

/** Sends a statement, and passes it apart from its commit, if that is possible. */
function separated(bytes: string) {
  const opened = open('postgres', { arrived: () => true });
  const { connection, got, send, reply } = opened;
  send(LOGIN[0]);
  reply(LOGIN[1]);
  Object.assign(got, { server: '', client: '' });
  send(bytes);
  const commits = got.arrived.flatMap((one) => connection.separate(one) ?? []);
  for (const one of got.arrived) connection.pass(one);
  return { ...opened, commits };
}

const [BOUND, INSERTED] = [frame('1') + frame('2'), done('INSERT 0 1')];
const EXTENDED = parse('', GUARDED) + execute('') + SYNC;

test.each([
  ['a prepared statement', EXTENDED, BOUND + INSERTED, IDLE, BOUND + INSERTED + IDLE],
  ['a simple query', query(GUARDED), BOUND + frame('n') + INSERTED, IDLE, INSERTED + IDLE],
  ['one with rows', query(GUARDED), BOUND + frame('T') + ROW + INSERTED, IDLE, frame('T') + ROW + INSERTED + IDLE],
  ['one that fails', query(GUARDED), BOUND + frame('n') + ERROR, IDLE, ERROR + IDLE],
  ['one whose commit fails', query(GUARDED), BOUND + frame('n') + INSERTED, ERROR + IDLE, ERROR + IDLE],
])('%s gets its usual answer, and only after its commit', (_, sent, first, second, usual) => {
  const { connection, got, reply, commits } = separated(sent);
  for (const byte of first) reply(byte);
  expect([got.server.endsWith(FLUSH), got.answers.length, got.client]).toEqual([true, 1, '']);
  for (const commit of commits) connection.pass(commit);
  for (const byte of second) reply(byte);
  expect([got.server.endsWith(FLUSH + SYNC), got.client]).toEqual([true, usual]);
  expect([...got.arrived, ...commits].flatMap(({ error }) => error?.code ?? [])).toEqual(
    usual.includes(ERROR) ? ['23505'] : [],
  );
});

test('the answer is lost if the connection ends before the commit', () => {
  const { connection, got, reply } = separated(EXTENDED);
  reply(BOUND + INSERTED);
  connection.close();
  expect([got.answers, got.client]).toEqual([[GUARDED], '']);
});

test.each([
  query(`${GUARDED}; ${GUARDED}`),
  query('select $1'),
  query('copy t from stdin'),
  parse('', 'begin') + execute('') + EXTENDED,
])('%j cannot be separated, and passes as it is', (sent) => {
  const { got, commits } = separated(sent);
  expect([commits, got.server]).toEqual([[], sent]);
});
