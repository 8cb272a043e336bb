/** Which values of answers are tokens, and in which spellings they are hidden. */
import { expect, test } from 'vitest';
import type { Json } from '../../core/json.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { AnswerTokens, noteCookie, RuleTokens } from './answer-tokens.ts';

/** The text after `login` has got this answer, if another request has these headers. */
function shown(text: string, headers: Record<string, string>, body: Json, kept: Record<string, string> = {}): string {
  const requests = { login: { request: 'POST /login' }, me: { request: 'GET /me', headers } };
  new AnswerTokens(requests).note('login', { status: 200, text: '', body, headers: kept });
  return hideSecrets(text).replaceAll(/\{\{token\.\w+\}\}/g, '*');
}

test.each([
  ['Authorization', 'Bearer {{login.body.a.0}}', '*'],
  ['proxy-authorization', '{{login.body.a.0}}', '*'],
  ['x-api-key', '{{order.login.body.a}}', '*'],
  ['cookie', 'lang=en; sid={{ login.body.a.0 }}', '*'],
  ['idempotency-key', '{{login.body.a.0}}', 'value of idempotency-key'],
  ['x-author', '{{login.body.a.0}}', 'value of x-author'],
  ['x-auth', '{{other.body.a.0}}', 'value of x-auth'],
])('what flows into %s: %s is shown as %s', (header, template, expected) => {
  expect(shown(`value of ${header}`, { [header]: template }, { a: [`value of ${header}`] })).toBe(expected);
});

test('each cookie loses its value, also where a server keeps only its id', () => {
  const id = 'Zk3_9aQwErTy7UiOp1AsDf';
  const cookies = `csrf=c1c2; Path=/; Expires=Wed, 21 Oct 2026 07:28:00 GMT, sid=s%3A${id}.a%2Fb; HttpOnly`;
  expect(shown(`${cookies} row ${id} s:${id}.a/b`, {}, '', { 'set-cookie': cookies })).toBe(
    'csrf=*; Path=/; Expires=Wed, 21 Oct 2026 07:28:00 GMT, sid=*; HttpOnly row * *',
  );
});

test.each([
  ['role', 'customer', false],
  ['authenticated', 'true', false],
  ['PHPSESSID', 'deleted', false],
  ['sid', 'qzwxecrv', true],
  ['visitor', 'qzWx3crv', true],
  ['visitor', 'mzhqkwpvbxtrlcnd', true],
])('the cookie %s=%s is hidden: %s', (name, value, isHidden) => {
  noteCookie(name, value, []);
  expect(hideSecrets(value) !== value).toBe(isHidden);
});

test('a token is hidden when it is escaped or cut off, and a short one only as a word', () => {
  const body = { access_token: 'Ab/cd+Ef0123456789==', user: { refreshToken: 'r-77' } };
  const text = 'Ab%2Fcd%2BEf0123456789%3D%3D "Ab\\/cd+Ef0123456789==" t=Ab/cd+Ef01… r-77 r-778';
  expect(shown(text, {}, body)).toBe('* "*" t=*… * r-778');
});

test('two tokens get two placeholders, and hiding twice changes nothing', () => {
  shown('', {}, [{ jwt: 'token' }, { jwt: 'other-token' }]);
  const hidden = hideSecrets('token other-token');
  expect(new Set(hidden.split(' ')).size).toBe(2);
  expect(hideSecrets(hidden)).toBe(hidden);
});

test.each([
  ['Authorization', 'Token a-1/x', '* * * name-a-1'],
  ['cookie', 'lang=en; sid=b-1%2Fx', '* * * name-b-1'],
  ['x-request-id', 'c-1/x', 'c-1/x c-2/x c-3/x name-c-1'],
])('after a rule has sent %s: %s, earlier and later answers show %s', (header, value, expected) => {
  const id = /[abc](?=-1)/.exec(value)?.[0];
  const bodyOf = (n: number) => ({ user: { key: `${id}-${n}/x`, name: `name-${id}-${n}` } });
  const sent = { name: 'login', request: 1, operation: 0, inputs: {}, earlier: {}, outcome: 'ok', sentMs: 0 } as const;
  const tokens = new RuleTokens();
  tokens.noteHeaders(
    { [header]: value },
    [1, 2].map((n) => ({ ...sent, body: bodyOf(n) })),
  );
  tokens.noteAnswer('login', { body: bodyOf(3) });
  const text = hideSecrets(`${id}-1/x ${id}-2/x ${id}-3/x name-${id}-1`);
  expect(text.replaceAll(/\{\{token\.\w+\}\}/g, '*')).toBe(expected);
});
