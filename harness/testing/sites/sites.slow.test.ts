/** Tests small web sites from end to end: cookies, forms, redirects, and users who meet on each other's objects. */
import { cpSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { Sandbox } from '../cli.ts';
import { reasonWithout } from '../sim/server/servers.ts';

const [VALID, INVALID, UNKNOWN] = [0, 1, 2];
const sandbox = new Sandbox();
const withoutRedis = reasonWithout('redis-server');

beforeEach(() => cpSync(new URL('fixtures', import.meta.url), sandbox.path(), { recursive: true }));

const runOf = (file: string, flags = '') =>
  sandbox.run(`test --seed 1 --time-limit 1 --json --target ./${file}${flags}`);

/** The exit code, and why users were kept apart. */
async function usersIn(file: string) {
  const { code, out } = await runOf(file);
  const notReached: readonly string[] = JSON.parse(out).tested.notReached;
  return [code, notReached.find((clause) => clause.startsWith("users on each other's objects"))];
}

const copyOfChain = (fields: string): string => {
  sandbox.write('copy.mjs', `import target from './chain.mjs'; export default { ...target, ${fields} };`);
  return 'copy.mjs';
};

test('users meet if the probe passes', async () => {
  expect(await usersIn('chain.mjs')).toEqual([INVALID, undefined]);
});

test('users stay apart in a file with writtenFor', async () => {
  expect(await usersIn(copyOfChain("writtenFor: '0.6.0'"))).toEqual([VALID, undefined]);
});

test('users stay apart if the probe is invalid, and the run says so', async () => {
  expect(await usersIn('own-post.mjs')).toEqual([VALID, expect.stringContaining('was invalid')]);
});

test('users stay apart if the probe has seen too little of a rare request', async () => {
  const file = copyOfChain('requests: { ...target.requests, rare: { ...target.requests.like, weight: 0.01 } }');
  expect((await usersIn(file))[1]).toContain('shared: true');
});

test.each([
  ['one-node.yaml', VALID, ''],
  ['visitor.mjs', INVALID, ''],
  ['form.mjs', INVALID, ''],
  ['tmpdir.yaml', INVALID, ' --env local --fabric proxy --nodes 2'],
  // The answer does not say whether the mutation took effect.
  ['graphql.mjs', UNKNOWN, ''],
  // Their rules read the page after a form.
  ['guest-book.mjs', VALID, ''],
  ['guest-login.mjs', UNKNOWN, ''],
  ['guest-lost.mjs', INVALID, ''],
  ['guest-fetched.mjs', VALID, ''],
  ['guest-bounded.mjs', UNKNOWN, ''],
])('%s exits with %i', async (file, code, flags) => {
  expect((await runOf(file, flags)).code).toBe(code);
});

test.skipIf(withoutRedis)('a rule may write a scratch key of Redis', async () => {
  expect((await runOf('redis-rule.mjs')).code).toBe(VALID);
});

test.skipIf(withoutRedis)('a rule about the page after a form does not excuse an idle database', async () => {
  expect(await runOf('guest-watched.mjs')).toMatchObject({ code: UNKNOWN, out: expect.stringContaining('/entries') });
});
