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

test.each(['a:', 'ab:', 'abc:'])('no bit of a password is left in the base64 of %s and it', (user) => {
  // The two values differ in their first and their last byte.
  const [one, other] = [VALUE, `!${VALUE.slice(1, -1)}~`].map((value) =>
    hideSecrets(Buffer.from(user + read(value)).toString('base64')),
  );
  expect(one).toMatch(/^.{2,6}\{\{secret.TOKEN\}\}={0,2}$/);
  expect(other).toBe(one);
});

test('control characters are hidden as JSON writes them, and four bytes in base64', () => {
  const json = JSON.stringify(read('ab\tcd\ref\fgh\bij\nkl'));
  expect([json, JSON.stringify(json)].map(hideSecrets)).toEqual([`"${HIDDEN}"`, `"\\"${HIDDEN}\\""`]);
  expect(hideSecrets(`pin ${btoa(read('4711'))}`)).toBe(`pin ${HIDDEN}`);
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

const KEY_LINES = ['MIIEvQIBADANBgkqhkiG9w0BAQEFAASC/KcwggSj+gEAAoIBAQC7VJTUt9Us8cKj', 'q2Zr+8Lw0a=='];
const PEM = ['-----BEGIN PRIVATE KEY-----', ...KEY_LINES, '-----END PRIVATE KEY-----', ''];
const ORDINARY =
  `password localhost postgres postgresql application/json application/x-www-form-urlencoded 5432 30000 us-east-1
  service_account private_key production https services require true admin retryWrites serverSelectionTimeoutMS utf8mb4 cluster0
  SCRAM-SHA-256 shop Bearer DefaultEndpointsProtocol auth_provider_x509_cert_url`.split(/\s+/);

test.each<[secret: string, ...parts: string[]]>([
  ['{"type":"service_account","region":"us-east-1","db":{"port":5432,"password":"swordfish"}}', 'swordfish'],
  [
    '{"accept":"application/json","live":["Xk9mP2qLr7"],"id":123456789012345678901}',
    'Xk9mP2qLr7',
    '123456789012345678901',
  ],
  ['{"auth_provider_x509_cert_url":"https://localhost/a","smtp":"Tr0ub!dor"}', 'Tr0ub!dor'],
  [JSON.stringify({ private_key: PEM.join('\n') }), ...KEY_LINES],
  [PEM.join('\\n'), ...KEY_LINES],
  [PEM.join(' '), ...KEY_LINES],
  [
    'https://hooks.test/services/T024BE7LD/aB3dE5fG7hJ9?sig=a1%2Fb2&shop=production',
    'aB3dE5fG7hJ9',
    'T024BE7LD',
    'a1/b2',
  ],
  ['https://0f3c9a7be1d24c55@errors.test/42', '0f3c9a7be1d24c55'],
  ['postgresql://postgres:postgres@localhost:5432/production?sslmode=require'],
  [
    'mongodb://shop:w1ld@card@cluster0/shop?authSource=admin&retryWrites=true&serverSelectionTimeoutMS=30000',
    'w1ld@card',
  ],
  ['redis://:first-1@a:1,redis://:second-2@b:2', 'first-1', 'second-2'],
  ['shop:marmalade@tcp(localhost:3306)/shop?charset=utf8mb4', 'marmalade'],
  ["host=localhost password='two \\'words' user=postgres", "two 'words"],
  ['password=a&b,c;7 host=localhost', 'a&b,c;7'],
  ['Server=localhost;Password=open sesame;User Id=shop;', 'open sesame'],
  ['DefaultEndpointsProtocol=https;AccountKey=Eby8/dM0+2xN==;Mechanism=SCRAM-SHA-256', 'Eby8/dM0+2xN=='],
  ['user: shop\napi_key: k-77a', 'k-77a'],
  [`Basic ${btoa('shop:hunter22')}`, 'hunter22'],
  [btoa('{"client_secret":"rosebud"}'), 'rosebud'],
  ['sk_live_4eC39HqLyjWDarjt', '4eC39HqLyjWDarjt'],
  ['wintergarden\ncorrect horse', 'wintergarden', 'correct horse'],
  ['localhost:5432'],
])('the parts of %s are hidden like the whole, and ordinary words stay', (secret, ...parts) => {
  read(secret, 'WHOLE');
  for (const part of parts) {
    const spellings = [
      part,
      encodeURIComponent(part),
      JSON.stringify(part).slice(1, -1),
      Buffer.from(part).toString('hex'),
    ];
    for (const text of spellings) expect(hideSecrets(`got ${text}.`)).toBe('got {{secret.WHOLE}}.');
    expect(hideSecrets(btoa(part))).toContain('{{secret.WHOLE}}');
  }
  expect(ORDINARY.filter((word) => hideSecrets(word) !== word)).toEqual([]);
});

test('a part in an invocation is sent again as that part, also after the secret was replaced', () => {
  const accountOf = (key: string): string => JSON.stringify({ client: 'shop', key });
  read(accountOf('Qw3rTy7uIo9pAs'), 'ACCOUNT');
  const stored = hideReversibly({ passedOn: 'key Qw3rTy7uIo9pAs' });
  expect([stored, hideSecretsIn(stored)]).toEqual(Array(2).fill({ passedOn: 'key {{secret.ACCOUNT.1}}' }));
  read(accountOf('Zx5cVb1nMl8kJh'), 'ACCOUNT');
  expect(revealSecretsIn(stored)).toEqual({ passedOn: 'key Zx5cVb1nMl8kJh' });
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

test('a long number is hidden in a result, and stays in the figures of the run', () => {
  read('73910482', 'PIN');
  expect(hideSecretsIn({ timeNs: 73910482, value: 73910482, body: { pin: 73910482, other: 173910482 } })).toEqual({
    timeNs: 73910482,
    value: '{{secret.PIN}}',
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

test('a short secret that is no ordinary word is hidden in names and invocations, also if it is encoded', () => {
  const short = read('k7/p"Q2', 'BRIEF');
  expect(hideSecretsIn({ [short]: 1 })).toEqual({ '{{secret.BRIEF}}': 1 });
  const value = [short, btoa(short), Buffer.from(short).toString('hex'), encodeURIComponent(short), 'k7/p\\"Q2'];
  expect(hideReversibly(value)).toEqual(
    ['', '.base64', '.hex', '.url', '.json'].map((end) => `{{secret.BRIEF${end}}}`),
  );
  expect(revealSecretsIn(hideReversibly(value))).toEqual(value);
  expect(hideReversibly('k7/p&quot;Q2')).toBe('{{secret.BRIEF}}');
});
