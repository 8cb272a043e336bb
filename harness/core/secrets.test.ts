/** Secrets are read from variables, and hidden in the spellings in which servers send them back. */
import { afterEach, expect, test, vi } from 'vitest';
import { excerptOf, UserError } from './errors.ts';
import { secretValue, withSecrets } from './secret-variables.ts';
import { hideReversibly, hideSecrets, hideSecretsIn, revealSecretsIn } from './secrets.ts';

const VALUE = 'Zq7/k+"é <x>&\\9w_Tb$1';
const HIDDEN = '{{secret.TOKEN}}';

function read(value: string, variable = 'TOKEN'): string {
  vi.stubEnv(variable, value);
  return secretValue(`secret.${variable}`);
}

afterEach(() => void vi.unstubAllEnvs());

test.each([
  ['itself', VALUE],
  ['upper case', VALUE.toUpperCase().replace('É', 'é')],
  ['a URL', encodeURIComponent(VALUE)],
  ['a URL in a URL', encodeURIComponent(encodeURIComponent(VALUE))],
  ['a form', new URLSearchParams({ a: VALUE }).toString().slice(2)],
  ['JSON', JSON.stringify(VALUE).slice(1, -1)],
  ['JSON in JSON', JSON.stringify(JSON.stringify(VALUE)).slice(3, -3)],
  ['JSON of PHP or Go', 'Zq7\\/k+\\"\\u00e9 \\u003cx\\u003e\\u0026\\\\9w_Tb$1'],
  ['HTML', 'Zq7&#x2F;k+&quot;&#233; &lt;x&gt;&amp;\\9w_Tb$1'],
  ['hexadecimal', Buffer.from(VALUE).toString('hex')],
  ['Latin-1', Buffer.from(VALUE).toString('latin1')],
])('a secret is hidden as %s', (_, text) => {
  read(VALUE);
  expect(hideSecrets(`got ${text}, twice: ${text}`)).toBe(`got ${HIDDEN}, twice: ${HIDDEN}`);
});

test.each(['a:', 'ab:', 'abc:'])('a password is hidden in the base64 of %s and it', (user) => {
  read(VALUE);
  expect(hideSecrets(Buffer.from(user + VALUE).toString('base64'))).toMatch(/^.{2,6}\{\{secret.TOKEN\}\}.{0,4}$/);
});

test('no part is left if a text was cut off, or is shortened later', () => {
  read(VALUE);
  for (const end of ['', '…', '... more'])
    expect(hideSecrets(`got ${VALUE.slice(0, 9)}${end}`)).toBe(`got ${HIDDEN}${end}`);
  expect(excerptOf(`${'-'.repeat(52)}${VALUE}`)).not.toContain('Zq7');
  expect(new UserError(`answered ${VALUE}`).message).toBe(`answered ${HIDDEN}`);
});

test('the password of a URL and the token of a header are secrets by themselves', () => {
  read('https://app:p%40ssw0rd@db:1', 'URL');
  read('Bearer abcdef123', 'HEADER');
  expect(hideSecrets('p@ssw0rd abcdef123')).toBe('{{secret.URL}} {{secret.HEADER}}');
});

test('data keeps its form, and hiding twice changes nothing', () => {
  read(VALUE);
  read('secret', 'WORD');
  const hidden = hideSecretsIn({ secret: [1n, null, 'secret'], [VALUE]: 7 });
  expect(hidden).toEqual({ secret: [1n, null, '{{secret.WORD}}'], [HIDDEN]: 7 });
  expect(hideSecretsIn(hidden)).toEqual(hidden);
});

test('a value is used as it is, without the line break of a file', () => {
  read('{{secret.OTHER}} $&\r\n');
  expect(withSecrets('{{key}} {{ secret.TOKEN }}')).toBe('{{key}} {{secret.OTHER}} $&');
});

test('an empty value is refused', () => {
  expect(() => read('')).toThrow(
    /^\{\{secret.TOKEN\}\} needs the environment variable TOKEN, which has no value: set it$/,
  );
});

test('a very short value is hidden only as a whole word', () => {
  read('ok', 'SHORT');
  expect(hideSecrets('ok, a token, is=ok')).toBe('{{secret.SHORT}}, a token, is={{secret.SHORT}}');
});

test('a long number is hidden in an answer, and stays where a checker computes with it', () => {
  read('73910482', 'PIN');
  expect(hideSecretsIn({ value: 73910482, body: { pin: 73910482, other: 173910482 } })).toEqual({
    value: 73910482,
    body: { pin: '{{secret.PIN}}', other: 173910482 },
  });
});

test('the value of an invocation can be sent again', () => {
  read(VALUE);
  read('admin', 'ROLE');
  const value = { role: 'admin', passedOn: `key ${VALUE}` };
  expect(hideReversibly(value)).toEqual({ role: 'admin', passedOn: `key ${HIDDEN}` });
  expect(revealSecretsIn(hideReversibly(value))).toEqual(value);
});
