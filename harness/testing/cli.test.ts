/** Command lines with paths that have spaces: those of tests, and those that the harness offers. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { expectRefusal, Sandbox, splitLine } from './cli.ts';

const sandbox = new Sandbox();

test.each([
  ['', []],
  [' check  "a b" ', ['check', '"a', 'b"']],
  ['diff /a b/1 /a b/2', ['diff', '/a b/1', '/a b/2']],
  ['--store=/a b/c++ (2)/store x', ['--store=/a b/c++ (2)/store', 'x']],
])('splits %j', (line, words) => {
  expect(splitLine(line, ['/a b', '/a b/c++ (2)'])).toEqual(words);
});

test('the advice to replay a reproduction quotes its path', async () => {
  const text = readFileSync(
    new URL('../../histories/regressions/contenders-renewal-time-compared.json', import.meta.url),
    'utf8',
  );
  expectRefusal(await sandbox.run(['check', sandbox.write('a b.json', text)]), /harness replay '.*a b\.json'$/m);
});
