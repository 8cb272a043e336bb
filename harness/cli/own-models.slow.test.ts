/** `harness check` with a mapping and an own model, through bin/harness.js, which has a short way for small files. */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { filesOfCase, OWN_MODEL_CASES, OWN_MODEL_FLAGS, OWN_MODELS } from '../testing/own-models/cases.ts';

const sandbox = new Sandbox();
beforeAll(build);

async function run(files: { readonly [name: string]: string }, words = ['check', 'history.jsonl', ...OWN_MODEL_FLAGS]) {
  sandbox.write('models.mjs', readFileSync(join(root, OWN_MODELS), 'utf8'));
  for (const [name, text] of Object.entries(files)) sandbox.write(name, text);
  const options = { cwd: sandbox.path(), reject: false, all: true } as const;
  const { exitCode, all } = await execa('node', [join(root, 'bin/harness.js'), ...words], options);
  return [exitCode, all.replaceAll(/\s+/g, ' ')];
}

test.for(OWN_MODEL_CASES)('%s, %s: exit code %i', async (one) => {
  expect(await run(filesOfCase(one, './models.mjs'))).toEqual([one[2], expect.stringMatching(one[3] ?? /VALID/)]);
});

const registerWith = (members: string, before = '') => ({
  ...filesOfCase(['register', 'stale', 1], ''),
  'model.mjs': `import models from './models.mjs'; ${before}
    const { register } = models; export default { ...register, ${members} };`,
});

test.each([
  ['tests a prototype', 'step: (now, one) => (one.input instanceof Object ? register.step(now, one) : [now])', ''],
  ['has another place for a field', 'step: (now, one) => register.step(now, { ...one, f: one.input.op ?? one.f })', ''],
  ['describes a withheld field', "describe: ({ input }) => 'by ' + input.client", ''],
  ['imports the harness in another file', '', "import './other.mjs';"],
  [
    'outlasts the short way',
    'init() { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms); ms = 0; return 0; }',
    'let ms = 500;',
  ],
])('a model that %s finds the stale read', async (_name, members, before) => {
  const files = { ...registerWith(members, before), 'other.mjs': "import 'consistency-harness/checkers';" };
  expect(await run(files)).toEqual([1, expect.stringContaining('No legal order of the operations explains')]);
});

test('inspect escapes the colour codes of states and descriptions', async () => {
  const files = registerWith(String.raw`describe: () => '\x1b[31m', describeState: () => '\x1b[32m'`);
  const [, text] = await run(files, ['inspect', 'history.jsonl', '--verbose', ...OWN_MODEL_FLAGS]);
  expect(text).toMatch(/Why no order is legal.*\\u001b\[32m/);
  expect(text).not.toContain('\x1b');
});

test('a timeout is named once', async () => {
  const rows = [
    ['put', 1, 'unknown'],
    ['get', 1],
    ['get', 0],
  ];
  const lines = rows.map(([op, value, outcome], at) =>
    JSON.stringify({ op, value, outcome, start: 2 * at, end: 2 * at + 1 }),
  );
  const files = { ...registerWith(''), 'history.jsonl': lines.join('\n') };
  expect(await run(files)).toEqual([1, expect.stringContaining('put value=1 (outcome unknown)')]);
});

test('replay names the only file of a folder if it is damaged', async () => {
  mkdirSync(sandbox.path('bugs'));
  const files = { 'bugs/lost.json': '{ "version": 1, "reproduction": {}, }' };
  expect(await run(files, ['replay', 'bugs'])).toEqual([254, expect.stringContaining('lost.json')]);
});
