/** An entry of `logs` that is a symbolic link, with real processes. */
import { cpSync, lstatSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

test.each([
  ['a folder', 'outside', 'log/app.log', 'the index is corrupt', false],
  ['a file', 'outside/app.log', 'log', 'the index is corrupt', false],
  ['a folder', 'outside', 'log/app.log', 'all is well', true],
])('a link to %s (%s, stored as %s) with the line "%s"', async (_, target, stored, line, valid) => {
  cpSync(join(root, 'examples', 'http-kv'), sandbox.path('kv'), { recursive: true });
  mkdirSync(sandbox.path('outside'));
  sandbox.write('outside/app.log', `${line}\n`);
  const prepare = ['ln', '-s', sandbox.path(target), 'log'];
  sandbox.write(
    'kv/linked.ts',
    `import primary from './primary.ts';
export default {
  ...primary,
  local: { command: 'node {{folder}}/server.mjs', prepare: ${JSON.stringify(prepare)} },
  logs: ['log', 'app.log'],
  forbiddenLogs: ['is corrupt'],
};`,
  );
  const { out } = await sandbox.run(
    'test --target ./kv/linked.ts --env local --fabric proxy --nodes 2 --time-limit 2 --seed 4 --no-shrink --json',
  );
  const result = JSON.parse(out);
  expect(result.checkers.logs?.valid ?? true).toBe(valid);
  expect(Object.keys(result.checkers).filter((name) => name.startsWith('log:'))).toEqual(['log:app.log']);
  expect(result.valid).toBe(valid && 'unknown');
  expect(lstatSync(join(result.run, 'nodes/n1/log')).isSymbolicLink()).toBe(false);
  expect(readFileSync(join(result.run, 'nodes/n1', stored), 'utf8')).toBe(`${line}\n`);
});
