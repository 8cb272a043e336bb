/** Whole runs of a correct and a forgetful server, with target files that explain their answers or do not. */
import { expect, test } from 'vitest';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { fileOf } from '../testing/sim/process/services.ts';

const sandbox = new Sandbox();

function targetWith(fields: object, read = {}) {
  const local = { command: ['node', fileOf('services/answers.mjs')] };
  const operations = {
    read: { request: 'GET /{{key}}', ...read },
    write: { request: 'PUT /{{key}}', body: '{{value}}' },
  };
  sandbox.write(
    'target.json',
    JSON.stringify({ name: 'answers', nodes: [1, 1], ports: 8080, local, operations, ...fields }),
  );
  return 'test --target ./target.json --seed 1 --time-limit 1 --recovery 1';
}

test.each([
  [
    'field',
    true,
    { value: 'body.value' },
    'unknown',
    /A read was answered 200: {}, .* add empty to operations.read.absent/,
  ],
  ['field', true, { value: 'body.value', absent: 'empty' }, false, /^$/],
  ['field', false, { value: 'body.value', absent: 'empty' }, true, /^$/],
  ['status', true, {}, 'unknown', /A read was answered 404 to GET \S+, .* add the status to operations.read.absent if/],
  ['body', false, { absent: [404, 'empty'] }, true, /^$/],
  ['gzip', true, {}, false, /^$/],
  ['gzip', false, {}, true, /^$/],
  ['brotli', false, {}, true, /^$/],
  ['other', false, {}, 'unknown', /cannot be decoded as compress/],
])('form %s, forgets %s, read %j: valid is %s', async (FORM, FORGETS, read, valid, because) => {
  const { result } = await sandbox.json(targetWith({ environment: { FORM, FORGETS } }, read));
  expect(result.valid).toBe(valid);
  expect({ because: '', ...result.checkers.exceptions }.because).toMatch(because);
});

test.each(['version', 'help'])('a setting named %s does not end the command without a test', async (name) => {
  const line = targetWith({ settings: { [name]: ['old', 'new'] } });
  expectRefusal(await sandbox.run(`${line} --${name} new`), `--${name} is already a flag`);
});

test('a setting takes the place of a flag that is newer than the first release', async () => {
  const line = targetWith({ settings: { hosts: ['few', 'many'], 'read-back': ['never', 'often'] } });
  const { result } = await sandbox.json(`${line} --hosts many --read-back often`);
  expect(result.plan).toMatchObject({ env: 'sim', settings: { hosts: 'many', 'read-back': 'often' } });
  expect(result.plan.hosts).toBeUndefined();
});

test.each([
  ['has a typing mistake', 'context.adress.port', 'unknown'],
  ['finds its node down', "Promise.reject(new Error('refused'))", true],
])('a function status that %s', async (_name, result, valid) => {
  const line = targetWith({ environment: { FORM: 'gzip' } }).replace('.json', '.ts');
  sandbox.write(
    'target.ts',
    `import fields from './target.json';\nexport default { ...fields, status: (context) => ${result} };`,
  );
  const { checkers } = (await sandbox.json(line.replace('--time-limit 1', '--time-limit 8 --rate 5'))).result;
  const because = expect.stringContaining('target.ts:2: the function status has never returned');
  expect(checkers.exceptions).toMatchObject(valid === true ? { valid } : { valid, because });
});

test.each([
  [503, '{{first}}', true, /^$/],
  [307, '{{first}}', true, /^$/],
  [307, 'elsewhere.invalid', 'unknown', /redirects to http:..elsewhere.invalid.*, which is no node/],
])('followers that answer %d with the location %s: valid is %s', async (FOLLOWERS, LEADER, valid, because) => {
  const local = { command: ['node', fileOf('services/one-leader.mjs')] };
  const line = targetWith({ nodes: [2, 2], local, environment: { NODE: '{{node}}', FOLLOWERS, LEADER } });
  const { result } = await sandbox.json(`${line} --rate 40`);
  expect(result.valid).toBe(valid);
  expect({ because: '', ...result.checkers.exceptions }.because).toMatch(because);
});

test.each([
  ['finds the leader', { http: '/role', role: 'body', primary: 'leader' }, true, false],
  ['has a misspelt role', { http: '/role', role: 'body.rolle', primary: 'leader' }, 'unknown', true],
  ['is missing', undefined, 'unknown', true],
])('a fault of the leader with a status that %s', async (_name, status, valid, isNotTried) => {
  const local = { command: ['node', fileOf('services/one-leader.mjs')] };
  const line = targetWith({ local, status, environment: { NODE: '{{node}}' } });
  const { result } = await sandbox.json(`${line} --rate 40 --nemesis pause:primaries@0.3`);
  expect(result.checkers.nemesis?.valid).toBe(valid);
  expect(result.tested?.notReached.join().includes('faults of the leader')).toBe(isNotTried);
});
