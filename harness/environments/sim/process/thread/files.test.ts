/** Compares the files of a simulated process with the real `node:fs`, and checks what only the simulation does. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { afterAll, describe, expect, test } from 'vitest';
import { randomOf } from '../../../../core/random.ts';
import {
  type AnyFunction,
  type Call,
  comparable,
  contentOf,
  type Files,
  outcomeOf,
  real,
  startProcess,
} from '../../../../testing/sim/process/files.ts';
import { HostFiles } from '../../os/file-system.ts';

const parent = fs.mkdtempSync(path.join(fs.realpathSync(os.tmpdir()), 'files-test-'));
afterAll(() => fs.rmSync(parent, { recursive: true }));

const forms: { readonly [name: string]: (files: Files, call: Call) => unknown } = {
  sync: (files, [name, ...values]) => (Reflect.get(files, `${name}Sync`) as AnyFunction)(...values),
  callback: (files, [name, ...values]) =>
    (promisify(Reflect.get(files, name) as AnyFunction) as AnyFunction)(...values),
  promise: (files, [name, ...values]) => (Reflect.get(files.promises, name) as AnyFunction)(...values),
};

const calls: { readonly [name: string]: readonly Call[] } = {
  'reads and writes': [
    ['writeFile', 'a', 'first'],
    ['readFile', 'a', 'utf8'],
    ['appendFile', 'a', Buffer.from(' second')],
    ['readFile', 'a'],
    ['writeFile', 'a', 'x', { flag: 'r+' }],
    ['writeFile', 'a', 'new', { flag: 'wx' }],
    ['writeFile', 'b', 'c2h1dA==', 'base64'],
    ['writeFile', 'b', new Uint16Array([0x4142, 0x4344])],
    ['truncate', 'a', 3],
    ['truncate', 'a', 6],
    ['readFile', 'a'],
    ['truncate', 'a'],
    ['stat', 'a'],
    ['readFile', 'missing'],
    ['writeFile', 'missing/a', ''],
    ['writeFile', 'a/b', ''],
    ['readFile', '.'],
    ['writeFile', '.', ''],
  ],
  directories: [
    ['mkdir', 'a'],
    ['mkdir', 'a'],
    ['mkdir', 'b/c'],
    ['mkdir', 'b/c/d', { recursive: true }],
    ['mkdir', 'b/c/d', { recursive: true }],
    ['writeFile', 'b/file', 'x'],
    ['mkdir', 'b/file', { recursive: true }],
    ['mkdir', 'b/file/c', { recursive: true }],
    ['readdir', 'b'],
    ['readdir', 'b', { withFileTypes: true }],
    ['readdir', 'b/file'],
    ['readdir', 'missing'],
    ['stat', 'b'],
    ['rmdir', 'b'],
    ['rmdir', 'b/file'],
    ['rmdir', 'missing'],
    ['unlink', 'b'],
    ['rm', 'b'],
    ['rm', 'missing'],
    ['rm', 'missing', { force: true }],
    ['rmdir', 'a'],
    ['rm', 'b', { recursive: true }],
    ['readdir', '.'],
  ],
  rename: [
    ['writeFile', 'a', 'a'],
    ['writeFile', 'b', 'b'],
    ['rename', 'a', 'b'],
    ['rename', 'a', 'b'],
    ['rename', 'b', 'b'],
    ['rename', 'b', 'missing/b'],
    ['mkdir', 'full/inner', { recursive: true }],
    ['mkdir', 'empty'],
    ['rename', 'b', 'empty'],
    ['rename', 'empty', 'b'],
    ['rename', 'empty', 'full'],
    ['rename', 'full', 'full/inner/deeper'],
    ['rename', 'full', 'empty'],
    ['writeFile', 'empty/inner/file', 'x'],
    ['rename', 'empty/inner/file', 'empty'],
    ['rename', 'empty/inner/file', 'empty/file'],
  ],
  links: [
    ['writeFile', 'a', 'a'],
    ['link', 'a', 'b'],
    ['link', 'a', 'b'],
    ['link', 'missing', 'c'],
    ['link', '.', 'c'],
    ['appendFile', 'b', 'b'],
    ['stat', 'a'],
    ['unlink', 'a'],
    ['stat', 'b'],
    ['symlink', 'b', 'soft'],
    ['symlink', 'b', 'soft'],
    ['symlink', 'nothing', 'dangling'],
    ['readlink', 'soft'],
    ['readlink', 'b'],
    ['lstat', 'soft'],
    ['stat', 'soft'],
    ['stat', 'dangling'],
    ['access', 'dangling'],
    ['realpath', 'soft'],
    ['rename', 'soft', 'softer'],
    ['appendFile', 'softer', 'c'],
    ['writeFile', 'dangling', 'd'],
    ['mkdir', 'directory'],
    ['symlink', 'directory', 'alias'],
    ['writeFile', 'alias/file', 'e'],
    ['rename', 'alias/file', 'alias/other'],
    ['mkdir', 'alias/inner'],
    ['unlink', 'softer'],
    ['unlink', 'missing'],
  ],
  copies: [
    ['writeFile', 'a', 'a'],
    ['copyFile', 'a', 'b'],
    ['copyFile', 'a', 'b', fs.constants.COPYFILE_EXCL],
    ['copyFile', 'missing', 'b'],
    ['mkdir', 'from'],
    ['writeFile', 'from/file', 'x'],
    ['cp', 'from', 'to', { recursive: true }],
    ['chmod', 'a', 0o600],
    ['stat', 'a'],
    ['utimes', 'a', 5, 6],
    ['access', 'a', fs.constants.R_OK | fs.constants.W_OK],
    ['access', 'missing'],
  ],
};

/** Paths in a call begin with this directory. */
function inDirectory(directory: string, call: Call): Call {
  const [name, ...values] = call;
  const paths = ['rename', 'link', 'copyFile', 'cp'].includes(name) ? 2 : 1;
  const isPath = (index: number) => (name === 'symlink' ? index === 1 : index < paths);
  return [name, ...values.map((value, index) => (isPath(index) ? path.join(directory, String(value)) : value))];
}

// Other systems have other error codes.
const testOnLinux = test.runIf(process.platform === 'linux');

describe.each(Object.keys(forms))('the %s form behaves like the real one:', (form) => {
  testOnLinux.each(Object.keys(calls))('%s', async (name) => {
    const directory = path.join(parent, `${form} ${name}`);
    fs.mkdirSync(directory);
    const host = new HostFiles(directory);
    const simulated = startProcess(host, directory).fs;
    const run = forms[form] as (files: Files, call: Call) => unknown;
    for (const call of calls[name] ?? []) {
      const placed = inDirectory(directory, call);
      const expected = await outcomeOf(() => run(real as Files, placed));
      expect(await outcomeOf(() => run(simulated, placed)), call.join(' ')).toEqual(expected);
    }
    const expected = contentOf(real as Files, directory);
    expect(contentOf(simulated, directory)).toEqual(expected);
    expect(contentOf(startProcess(host, directory).fs, directory), 'after a restart').toEqual(expected);
  });
});

testOnLinux('open files behave like real ones', async () => {
  const use = (files: Files, directory: string) => {
    const file = path.join(directory, 'file');
    const results: unknown[] = [];
    const attempt = (work: () => unknown) => {
      try {
        results.push(comparable(work()));
      } catch (error) {
        results.push((error as Error).message);
      }
    };
    const fd = files.openSync(file, 'w+');
    attempt(() => files.writeSync(fd, 'hello world'));
    attempt(() => files.writeSync(fd, Buffer.from('xHELLO'), 1, 5, 0));
    const buffer = Buffer.alloc(20);
    attempt(() => files.readSync(fd, buffer));
    attempt(() => files.readSync(fd, buffer, 0, 5, 6));
    attempt(() => files.readSync(fd, buffer, { position: 0 }));
    attempt(() => buffer);
    attempt(() => files.writevSync(fd, [Buffer.from('1'), Buffer.from('2')], 30));
    attempt(() => files.readFileSync(fd));
    attempt(() => files.fstatSync(fd));
    files.unlinkSync(file);
    attempt(() => files.existsSync(file));
    attempt(() => files.writeSync(fd, 'still here', 0));
    attempt(() => files.readSync(fd, buffer, 0, 10, 0));
    attempt(() => buffer);
    attempt(() => files.fsyncSync(fd));
    files.closeSync(fd);
    attempt(() => files.closeSync(fd));
    attempt(() => files.writeSync(fd, 'x'));
    const log = files.openSync(file, 'a+');
    attempt(() => files.writeSync(log, 'one'));
    attempt(() => files.writeSync(log, 'two', 0));
    attempt(() => files.readSync(log, buffer, 0, 10, 0));
    files.closeSync(log);
    const reader = files.openSync(file, 'r');
    attempt(() => files.writeSync(reader, 'x'));
    attempt(() => files.ftruncateSync(reader, 1));
    attempt(() => files.readSync(reader, buffer, 0, 4, null));
    attempt(() => files.readSync(reader, buffer, 0, 4, null));
    attempt(() => buffer);
    files.closeSync(reader);
    const writer = files.openSync(file, 'r+');
    attempt(() => files.ftruncateSync(writer, 2));
    files.closeSync(writer);
    attempt(() => files.readFileSync(file, 'utf8'));
    return results;
  };
  const directory = fs.mkdtempSync(path.join(parent, 'open-'));
  expect(use(startProcess(new HostFiles(directory), directory).fs, directory)).toEqual(use(real as Files, directory));
});

testOnLinux('streams and file handles behave like real ones', async () => {
  const use = async (files: Files, directory: string) => {
    const file = path.join(directory, 'file');
    await pipeline(['first line\n', 'second line\n'], files.createWriteStream(file));
    const writer = files.createWriteStream(file, { flags: 'a', flush: true } as object);
    await new Promise((resolve) => writer.end('third line', () => resolve(undefined)));
    const handle = await files.promises.open(file, 'r+');
    const lines: string[] = [];
    for await (const line of (await files.promises.open(file)).readLines()) lines.push(line);
    await handle.appendFile('');
    const { bytesWritten } = await handle.write('FIRST', 0);
    const { bytesRead, buffer } = await handle.read(Buffer.alloc(5), 0, 5, 0);
    await handle.sync();
    await handle.datasync();
    const { size } = await handle.stat();
    const part = await text(files.createReadStream(file, { start: 6, end: 9 }));
    await handle.close();
    const closed = await outcomeOf(() => handle.write('x'));
    const entries: string[] = [];
    for await (const entry of await files.promises.opendir(directory)) entries.push(entry.name);
    const missing = await outcomeOf(() => text(files.createReadStream(path.join(directory, 'missing'))));
    return [lines, bytesWritten, bytesRead, buffer.toString(), size, part, closed, entries, missing];
  };
  const directory = fs.mkdtempSync(path.join(parent, 'streams-'));
  const simulated = await use(startProcess(new HostFiles(directory), directory).fs, directory);
  expect(simulated).toEqual(await use(real as Files, directory));
});

describe('real files', () => {
  const directory = fs.mkdtempSync(path.join(parent, 'real-'));
  const file = (name: string) => path.join(directory, name);
  fs.mkdirSync(file('templates/inner'), { recursive: true });
  for (const name of ['config', 'log', 'old', 'templates/page']) fs.writeFileSync(file(name), `real ${name}`);
  const before = contentOf(real as Files, directory);

  test('can be read, changed, renamed and deleted, but never really', () => {
    const { host, fs: files } = startProcess();
    expect(files.readFileSync(file('config'), 'utf8')).toBe('real config');
    files.appendFileSync(file('log'), ', appended');
    files.writeFileSync(file('config.new'), 'simulated');
    files.renameSync(file('config.new'), file('config'));
    files.unlinkSync(file('old'));
    files.renameSync(file('templates'), file('pages'));
    files.writeFileSync(file('pages/inner/more'), 'x');
    const expected = {
      config: 'simulated',
      log: 'real log, appended',
      pages: { inner: { more: 'x' }, page: 'real templates/page' },
    };
    expect(contentOf(files, directory)).toEqual(expected);
    expect(contentOf(startProcess(host).fs, directory), 'after a restart').toEqual(expected);
    expect(contentOf(real as Files, directory)).toEqual(before);
    files.rmSync(directory, { recursive: true });
    expect(startProcess(host).fs.existsSync(directory)).toBe(false);
    expect(contentOf(real as Files, directory)).toEqual(before);
  });

  test('come back after a crash if their change was not synced', () => {
    const { host, fs: files } = startProcess();
    files.writeFileSync(file('config'), 'simulated');
    files.unlinkSync(file('old'));
    host.crash('lose', randomOf(1));
    expect(contentOf(startProcess(host).fs, directory)).toEqual(before);
  });

  test('keep their content if only the journal survives a crash', () => {
    const { host, fs: files } = startProcess();
    files.appendFileSync(file('log'), ', appended');
    files.writeFileSync('synced', '', { flush: true } as object);
    host.crash('lose', randomOf(1));
    expect(startProcess(host).fs.readFileSync(file('log'), 'utf8')).toBe('real log');
  });

  test('do not load memfs', () => {
    const { kernel, fs: files } = startProcess();
    files.statSync(file('config'));
    files.closeSync(files.openSync(file('config'), 'r'));
    expect(files.existsSync(file('missing'))).toBe(false);
    expect(kernel.effects).toEqual([]);
  });
});

test('printing, devices and the working directory', () => {
  const { kernel, fs: files } = startProcess();
  files.writeSync(1, 'one');
  files.writeSync(2, Buffer.from('two'));
  files.writeFileSync('/dev/stdout', 'three');
  files.writeFileSync('/dev/null', 'nothing');
  expect(kernel.printed).toEqual(['one', 'two', 'three']);
  expect(files.readFileSync(0, 'utf8')).toBe('');
  expect(files.readdirSync('/data')).toEqual([]);
  files.writeFileSync('relative', 'x');
  expect(files.readdirSync('/data')).toEqual(['relative']);
  expect(() => files.writeFileSync('/proc/self/comm', 'x')).toThrow('EACCES');
});

test('a sync makes files durable, and reports errors like Node.js', async () => {
  const { kernel, host, fs: files } = startProcess();
  files.writeFileSync('a', 'synced');
  const handle = await files.promises.open('a', 'a');
  await handle.sync();
  await handle.appendFile(' lost');
  host.crash('lose', randomOf(1));
  expect(startProcess(host).fs.readFileSync('a', 'utf8')).toBe('synced');
  const fd = files.openSync('/data', 'r');
  files.fsyncSync(fd);
  kernel.syncError = 'EIO';
  const error = { code: 'EIO', errno: -5, syscall: 'fsync', message: 'EIO: i/o error, fsync' };
  expect(await outcomeOf(() => files.fsyncSync(fd))).toMatchObject(error);
  expect(await outcomeOf(() => promisify(files.fsync)(fd))).toMatchObject(error);
  expect(await outcomeOf(() => handle.datasync())).toMatchObject({ code: 'EIO', syscall: 'fdatasync' });
  expect(await outcomeOf(() => files.promises.writeFile('b', 'x', { flush: true } as object))).toMatchObject(error);
  expect(kernel.references).toBe(0);
});

test('a full disk refuses what needs space', async () => {
  const { kernel, fs: files } = startProcess();
  files.writeFileSync('a', 'content');
  kernel.now = { ...kernel.now, isDiskFull: true };
  const refused = { code: 'ENOSPC', errno: -28, message: 'ENOSPC: no space left on device, write' };
  expect(await outcomeOf(() => files.promises.appendFile('a', 'x'))).toMatchObject(refused);
  expect(await outcomeOf(() => files.mkdirSync('b'))).toMatchObject({ code: 'ENOSPC', syscall: 'mkdir' });
  files.writeFileSync('a', 'CON', { flag: 'r+' });
  files.truncateSync('a', 5);
  expect(files.readFileSync('a', 'utf8')).toBe('CONte');
});

test('a file that was replaced without a sync can be empty after a crash', () => {
  const found = new Set<string>();
  for (let seed = 0; seed < 50; seed++) {
    const { host, fs: files } = startProcess();
    files.writeFileSync('state', 'old', { flush: true } as object);
    files.writeFileSync('state.tmp', 'new');
    files.renameSync('state.tmp', 'state');
    host.crash('kill', randomOf(seed));
    found.add(startProcess(host).fs.readFileSync('state', 'utf8'));
  }
  expect([...found].sort()).toEqual(['', 'n', 'ne', 'new', 'old']);
});

test('watchers report simulated changes', async () => {
  const { fs: files } = startProcess();
  const changes: unknown[] = [];
  const watcher = files.watch('/data', (type, name) => changes.push([type, name]));
  files.writeFileSync('a', 'x');
  files.renameSync('a', 'b');
  expect(changes).toEqual([]);
  await new Promise(setImmediate);
  watcher.close();
  expect(changes).toEqual([
    ['rename', 'a'],
    ['change', 'a'],
    ['rename', 'a'],
    ['rename', 'b'],
  ]);
});
