/** Talks to the stand-ins in their protocols, without a network. */
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import type { OutsideCall } from '../../../histories/outside-calls.ts';
import { randomOf } from '../../core/random.ts';
import { Gate, type Statement } from '../gate/gate.ts';
import { linksIn, mailOf } from './contents.ts';
import { StandIns } from './stand-ins.ts';

const outside = {
  'smtp.test': 'mail',
  'pay.test': {
    charge: {
      request: 'POST /v1/charges',
      answer: { id: 'ch_{{unique}}', amount: '{{body.amount}}' },
      idempotencyKey: 'headers.Idempotency-Key',
    },
    refund: { request: 'POST /v1/charges/:id/refund', status: 201, headers: { 'X-Of': '{{params.id}}' }, answer: 'ok' },
    other: '* /any/*',
  },
} as const;

function world(gate?: Gate) {
  const [calls, timers]: [OutsideCall[], (() => void)[]] = [[], []];
  const clock = { now: () => 0, at: (_ns: number, fire: () => void) => ({ cancel() {}, id: timers.push(fire) }) };
  const standIns = new StandIns({ outside, clock, random: randomOf(1), gate, offersTls: true });
  standIns.watch((call) => calls.push(call));
  function connect(host = 'pay.test') {
    let got = '';
    const add = (text: unknown): void => {
      got += text;
    };
    const caller = standIns.accept(host, 'api', { write: add, end: () => add('(end)'), reset: () => add('(reset)') });
    /** Byte by byte. Returns what has come since the last call. */
    return (sent: string | Buffer = ''): string => {
      for (const byte of Buffer.from(sent)) caller.data(Buffer.from([byte]));
      const all = got;
      got = '';
      return all;
    };
  }
  return { standIns, calls, timers, connect };
}

const http = (line: string, body: string | Buffer = '', headers = ''): Buffer =>
  Buffer.concat([
    Buffer.from(`${line} HTTP/1.1\r\n${headers}content-length: ${Buffer.byteLength(body)}\r\n\r\n`),
    Buffer.from(body),
  ]);
const charge = (key = '') => http('POST /v1/charges', '{"amount":5}', key && `idempotency-key: ${key}\r\n`);

describe('canned answers', () => {
  test('each call gets a new id, unless its idempotency key is known', () => {
    const { calls, connect } = world();
    const send = connect();
    const ids = ['', '', 'a', 'b', 'a'].map((key) => JSON.parse(send(charge(key)).split('\r\n\r\n')[1] ?? ''));
    expect(ids).toEqual([1, 2, 3, 4, 3].map((id) => ({ id: `ch_${id}`, amount: 5 })));
    expect(calls.map(({ outcome }) => outcome)).toEqual(['ok', 'ok', 'ok', 'ok', 'repeated']);
  });

  test('a value of the path cannot begin a header', () => {
    const answer = world().connect()(http('POST /v1/charges/a%0D%0Ab:c/refund?x=1'));
    expect(answer).toMatch(/^HTTP\/1.1 201 Created\r\n.*\r\nx-of: a\?\?b:c\r\n.*\r\n\r\nok$/s);
  });

  test.each(['pay.test', 'u:p@PAY.test:8080', '127.0.0.1:4000'])('as a proxy, it answers for %s', (host) => {
    const { calls, connect } = world();
    connect()(http(`GET http://${host}/any/1?a=b`));
    expect(calls).toMatchObject([{ name: 'other', host: 'pay.test', path: '/any/1', query: { a: 'b' } }]);
  });

  const FORM = 'content-type: application/x-www-form-urlencoded\r\n';
  test.each<readonly [string | Buffer, string, unknown]>([
    [
      'm[o]=7&i[0][p]=a+b&i[1][p]=%26&t=1&t=2&l[]=3',
      FORM,
      { m: { o: '7' }, i: [{ p: 'a b' }, { p: '&' }], t: ['1', '2'], l: ['3'] },
    ],
    ['__proto__[x]=1', FORM, JSON.parse('{"__proto__":{"x":"1"}}')],
    [
      '--b\r\nContent-Disposition: form-data; name="to"\r\n\r\nü\r\n--b--\r\n',
      'content-type: multipart/form-data; boundary=b\r\n',
      { to: 'ü' },
    ],
    [gzipSync('{"a":9007199254740993}'), 'content-encoding: gzip\r\n', { a: 9007199254740993n }],
    ['{broken', '', '{broken'],
  ])('the body %s is parsed', (body, headers, expected) => {
    const { calls, connect } = world();
    connect()(http('PUT /any/thing', body, headers));
    expect(calls).toMatchObject([{ name: 'other', method: 'PUT' }]);
    expect(calls[0]?.body).toEqual(expected);
  });

  test.each([
    [http('GET /v1/charges'), 501],
    [http('POST /v1/charges/1/2/refund'), 501],
    [http('GET http://other.test/any/1'), 501],
    [http('CONNECT pay.test:443'), 400],
    ['EHLO me\r\n', 400],
    ['\x16\x03\x01', 400],
  ])('%s has no answer, and is recorded', (sent, status) => {
    const { calls, connect } = world();
    expect(connect()(sent)).toContain(`HTTP/1.1 ${status}`);
    expect(calls).toMatchObject([{ name: null, outcome: 'fail' }]);
  });
});

describe('faults', () => {
  test.each([
    ['lose', 'ok', /^\(reset\)$/],
    ['fail', 'fail', /^HTTP\/1.1 503/],
    ['stall', 'ok', /^$/],
  ] as const)('%s hits the first call and each second one', async (shape, outcome, answer) => {
    const { standIns, calls, connect } = world();
    await standIns.set('layer', { shape, hosts: ['pay.test'], every: 2 });
    const sends = [connect(), connect(), connect()];
    expect(sends.map((send) => send(charge()))).toEqual(
      [answer, /200 OK/, answer].map((one) => expect.stringMatching(one)),
    );
    expect(calls).toMatchObject([{ outcome, fault: shape }, { outcome: 'ok' }, { outcome }]);
    expect(await standIns.set('layer', undefined)).toBe(2);
    expect(sends[0]?.().includes('200 OK')).toBe(shape === 'stall');
  });

  test('a slow answer keeps the order of its connection, and is sent once', async () => {
    const { standIns, timers, connect } = world();
    await standIns.set('layer', { shape: 'slow', hosts: ['pay.test'], every: 2, delayMs: 100 });
    const send = connect();
    expect(send(Buffer.concat([charge(), charge()]))).toBe('');
    timers[0]?.();
    await standIns.set('layer', undefined);
    expect(send().match(/ch_\d/g)).toEqual(['ch_1', 'ch_2']);
  });
});

test('the gate holds a call before its effect, and its answer after it', () => {
  const [gate, held]: [Gate, Statement[]] = [new Gate(), []];
  gate.listen({ arrived: (one) => held.push(one) > 0, answered: () => true, closed() {} });
  const { calls, connect } = world(gate);
  const send = connect();
  expect([send(charge()), calls, held[0]?.commands]).toEqual(['', [], [['POST /v1/charges']]]);
  for (const one of held) one.connection.pass(one);
  expect([send(), calls.length]).toEqual(['', 1]);
  gate.listen(undefined);
  expect(send()).toContain('ch_1');
});

describe('the mail sink', () => {
  test('it accepts logins and mails, and keeps no password', () => {
    const { calls, connect } = world();
    const send = connect('smtp.test');
    const login = ['EHLO me', 'STARTTLS', 'EHLO me', 'AUTH LOGIN', 'dQ==', 'cGFzcw==', 'AUTH PLAIN AHUAcA==', 'DATA'];
    const mail = ['MAIL FROM:<a@x.test>', 'RCPT TO:<b@x.test>', 'RCPT TO:<c@x.test>', 'DATA'];
    const lines = [...login, ...mail, 'Subject: =?UTF-8?Q?Gr=C3=BC=C3=9Fe?=\r\n\r\n..dot ü\r\n.', ...mail, '.', 'QUIT'];
    expect([send(), ...lines.map((line) => send(`${line}\r\n`))].map((reply) => reply.slice(0, 3)).join(' ')).toBe(
      '220 250 220 250 334 334 235 235 503 250 250 250 354 250 250 250 250 354 250 221',
    );
    const [sender, recipients] = ['a@x.test', ['b@x.test', 'c@x.test']];
    expect(calls).toMatchObject([{ name: 'mail', sender, recipients, subject: 'Grüße', text: '.dot ü' }, { text: '' }]);
    expect(JSON.stringify(calls)).not.toMatch(/cGFzcw|AHUAcA/);
  });

  test('it decodes a link that quoted-printable has wrapped', () => {
    const head = 'Content-Type: text/html\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n';
    const html = '<p>In 2026:</p><b>481516</b><a href=3D"https://a.test/v?u=3D1&amp;t=\r\noken&#x3D;ab%2Bc">go</a>';
    expect(mailOf(head + html)).toMatchObject({ token: 'ab+c', code: '481516', query: { u: '1', token: 'ab+c' } });
  });

  const LONG = 'Zx81kq0PbWn3Ad7Yt2';
  test.each([
    [`See https://a.test/. Go to (https://a.test/confirm/${LONG}).`, LONG],
    [`https://a.test/#/reset?hash=${LONG}&next=/a/very/long/path/of/the/application`, LONG],
    [`https://a.test/stop/${LONG}${LONG} myapp://open?resetToken=42`, '42'],
    [`<img src="https://a.test/${LONG}.png"><a href="https://a.test/help">`, undefined],
  ])('the token of %s is %s', (text, token) => expect(linksIn([text]).token).toBe(token));
});
