/** Random sequences of calls of `node:fs` must have the same results in the simulation as on the real disk. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import {
  type AnyFunction,
  comparable,
  contentOf,
  type Files,
  real,
  startProcess,
} from '../../../../testing/sim/process/files.ts';
import { HostFiles } from '../../os/file-system.ts';

const parent = fs.mkdtempSync(path.join(fs.realpathSync(os.tmpdir()), 'random-files-'));
afterAll(() => fs.rmSync(parent, { recursive: true }));

const one = fc.constantFrom;
const call = (name: string, ...values: fc.Arbitrary<unknown>[]) => fc.tuple(fc.constant(name), ...values);
const file = one('a', 'a', 'b', 'b', 'd', 'd/a', 'd/e', 'd/e/a', 'n'.repeat(256)).map((name) => ({ path: name }));
const fd = fc.nat(2).map((slot) => ({ slot }));
const text = one('', 'x', 'hello', 'größe');
const flag = one('r', 'r+', 'rs+', 'w', 'wx', 'w+', 'a', 'a+', 'as', 'ax');
const position = one(null, 0, 2, 9);
const some = (options: { [name: string]: fc.Arbitrary<unknown> }) => fc.record(options, { requiredKeys: [] });
const yesNo = fc.boolean();

const calls = fc.oneof(
  call(
    'writeFile',
    file,
    text,
    some({ flag: flag.filter((text) => text !== 'r'), flush: yesNo, mode: one(0o600, 0o666) }),
  ),
  call('writeFile', file, text),
  call('appendFile', file, text),
  call('readFile', file, some({ flag: one('r', 'a+', 'w+'), encoding: one('utf8', 'hex') })),
  call('mkdir', file, some({ recursive: yesNo })),
  call('readdir', one({ path: '.' }, { path: 'd' }), some({ recursive: yesNo, withFileTypes: yesNo })),
  call('rm', file, some({ recursive: yesNo, force: yesNo })),
  call('truncate', file, fc.nat(8)),
  call('chmod', file, one(0o700, 0o755)),
  ...['rmdir', 'unlink', 'stat', 'lstat', 'access', 'readlink', 'realpath'].map((name) => call(name, file)),
  ...['rename', 'link', 'copyFile'].map((name) => call(name, file, file)),
  call('symlink', one('a', 'b', 'missing'), file),
  { arbitrary: call('open', file, flag), weight: 3 },
  { arbitrary: call('write', fd, text, position), weight: 2 },
  { arbitrary: call('read', fd, one({ buffer: 4 }), one(0), one(1, 4), position), weight: 2 },
  call('ftruncate', fd, fc.nat(8)),
  ...['fstat', 'fsync'].map((name) => call(name, fd)),
);
type Form = 'sync' | 'callback' | 'promise';
const steps = fc.array(fc.tuple(one<Form[]>('sync', 'callback', 'promise'), calls), { maxLength: 40, size: 'max' });

const [a, b, first] = [{ path: 'a' }, { path: 'b' }, { slot: 0 }];
const examples = [
  [
    ['mkdir', a],
    ['writeFile', { path: 'a/x' }, 'x'],
    ['symlink', 'a', b],
    ['readdir', { path: '.' }, { recursive: true, withFileTypes: true }],
  ],
  [['rm', { path: 'd/a' }, { force: true }]],
  [['rm', { path: 'n'.repeat(256) }, { recursive: true, force: true }]],
  [
    ['writeFile', { path: 'd' }, 'x'],
    ['rm', { path: 'd/a' }, { recursive: true, force: true }],
  ],
  [
    ['open', a, 'a+'],
    ['write', first, 'x', 9],
    ['read', first, { buffer: 4 }, 0, 1, null],
  ],
  [
    ['symlink', 'a', b],
    ['mkdir', b, { recursive: true }],
  ],
  [
    ['symlink', 'b', b],
    ['mkdir', b, { recursive: true }],
  ],
];

async function perform(files: Files, form: Form, name: string, values: unknown[]): Promise<unknown> {
  if (form === 'sync') return (Reflect.get(files, `${name}Sync`) as AnyFunction)(...values);
  if (form === 'promise' && name !== 'open' && typeof values[0] !== 'number')
    return (Reflect.get(files.promises, name) as AnyFunction)(...values);
  return (promisify(Reflect.get(files, name) as AnyFunction) as AnyFunction)(...values);
}

/** Errors are compared by their code, because versions of Node.js name different system calls. */
async function resultsOf(files: Files, directory: string, sequence: [Form, [string, ...unknown[]]][]) {
  const open: number[] = [];
  const results: unknown[] = [];
  for (const [form, [name, ...drawn]] of sequence) {
    const values = drawn.map((value) => {
      const { path: name, slot, buffer } = (value ?? {}) as { path?: string; slot?: number; buffer?: number };
      if (slot !== undefined) return open.at(-1 - (slot % open.length));
      return name === undefined ? (buffer === undefined ? value : Buffer.alloc(buffer)) : path.join(directory, name);
    });
    if (values[0] === undefined) continue;
    // Below a broken symlink, the real mkdir can fail with either code.
    const codeOf = (code: string) => (name === 'mkdir' && code === 'ENOTDIR' ? 'ENOENT' : code);
    const result = await perform(files, form, name, values).catch((error) => ({ error: codeOf(error.code) }));
    if (name === 'open' && typeof result === 'number') open.push(result);
    else if (Array.isArray(result)) results.push(result.map((entry) => JSON.stringify(comparable(entry))).sort());
    else results.push([name, comparable(result), comparable(values.filter(Buffer.isBuffer))]);
  }
  for (const each of open) files.closeSync(each);
  return { results, content: contentOf(files, directory) };
}

// Other systems have other error codes.
test.runIf(process.platform === 'linux')('random calls have the results of the real disk', async () => {
  await fc.assert(
    fc.property(steps, async (sequence) => {
      const directory = fs.mkdtempSync(path.join(parent, 'run-'));
      const host = new HostFiles(directory);
      const simulated = await resultsOf(startProcess(host, directory).fs, directory, sequence);
      expect(fs.readdirSync(directory), 'the real disk is unchanged').toEqual([]);
      expect(simulated).toEqual(await resultsOf(real, directory, sequence));
      fs.rmSync(directory, { recursive: true });
      expect(contentOf(startProcess(host, directory).fs, directory), 'after a restart').toEqual(simulated.content);
    }),
    { numRuns: 150, examples: examples.map((sequence) => [sequence.map((each) => ['sync', each])]) as never },
  );
});
