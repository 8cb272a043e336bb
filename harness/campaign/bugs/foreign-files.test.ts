import { expect, test } from 'vitest';
import { Sandbox } from '../../testing/cli.ts';
import { readRegressions } from './bug-file.ts';

const sandbox = new Sandbox();

test.each([
  ['tsconfig.json', '{ // for each finding: one test\n "compilerOptions": {}, }', 'skipped'],
  ['package.json', '{ "version": 1 }', 'skipped'],
  ['events.json', '{"process":"nemesis"}\n{"process":1}\n', 'skipped'],
  ['notes.json.md', '# A reproduction: how to write one', 'skipped'],
  ['empty.json', '', 'refused'],
  ['zeros.json', '\0\0\0', 'refused'],
  ['cut.json', '{\n  "version": 1,\n  "tar', 'refused'],
  ['accepted.json', '\uFEFF{\r\n  "accepted": "lat', 'refused'],
  ['conflict.json', '<<<<<<< HEAD\n  "reproduction": {', 'refused'],
  ['quotes.json', "{ 'seed': 1, 'nemesis': 'kill' }", 'refused'],
  ['raft-stale-read-a826d3.json', 'oid sha256:4d7a', 'refused'],
])('%s with %j is %s', async (name, text, expected) => {
  const [file, warnings]: [string, string[]] = [sandbox.write(name, text), []];
  const { unreadable } = await readRegressions([sandbox.path()], sandbox.path(), (one) => warnings.push(one));
  expect(warnings).toEqual([expect.stringContaining(name)]);
  expect(unreadable).toEqual(expected === 'refused' ? warnings : []);
  expect((await readRegressions([file], sandbox.path())).unreadable).toHaveLength(1);
});
