/** Checks that processes of one host share its files, and nodes their other folders, as on a real machine. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import {
  type AnyFunction,
  type Call,
  contentOf,
  type Files,
  outcomeOf,
  real,
  startNode,
  startProcess,
} from '../../../../testing/sim/process/files.ts';
import { HostFiles } from '../../os/file-system.ts';

const parent = fs.mkdtempSync(path.join(fs.realpathSync(os.tmpdir()), 'shared-files-test-'));
afterAll(() => fs.rmSync(parent, { recursive: true }));

/** Starts processes that run at the same time. */
function startTogether(count: number, directory = '/data') {
  const host = new HostFiles(directory);
  return Array.from({ length: count }, (_, index) => startProcess(host, directory, { index, count }));
}

function twoOfOneHost(directory: string) {
  const [a, b] = startTogether(2, directory);
  return { processes: [a?.fs, b?.fs] as Files[], restarted: () => startProcess(a?.host, directory).fs };
}

function twoNodes() {
  const { disk, host, fs: first } = startNode();
  return { processes: [first, startNode(disk).fs], restarted: () => startNode(disk, host).fs };
}

const name = fc.constantFrom('a', 'b', 'd', 'd/a', 'd/e', 'd/e/a');
const call: fc.Arbitrary<Call> = fc.oneof(
  fc.tuple(fc.constantFrom('writeFile', 'appendFile'), name, fc.constantFrom('', 'x', 'long text')),
  fc.tuple(fc.constantFrom('readFile'), name, fc.constant('utf8')),
  fc.tuple(fc.constantFrom('mkdir', 'rmdir', 'unlink', 'readdir', 'stat', 'lstat'), name),
  fc.tuple(fc.constantFrom('rename', 'link'), name, name),
  fc.tuple(fc.constant('truncate'), name, fc.nat(4)),
  fc.tuple(fc.constant('chmod'), name, fc.constantFrom(0o600, 0o644)),
);

// Sequences of 15 calls on 5 names contain each pair of calls on one file, by the same process and by two.
test.runIf(process.platform === 'linux').each([
  ['processes', twoOfOneHost],
  ['nodes', twoNodes],
])('two %s get the same results as one real process', async (_, start) => {
  const steps = fc.array(fc.tuple(fc.nat(1), call), { maxLength: 15 });
  await fc.assert(
    fc.property(steps, async (given) => {
      const directory = fs.mkdtempSync(path.join(parent, 'run-'));
      const { processes, restarted } = start(directory);
      const run = (files: Files, [form, ...values]: Call) => {
        const paths = form === 'rename' || form === 'link' ? 2 : 1;
        const placed = values.map((value, index) => (index < paths ? path.join(directory, String(value)) : value));
        return (Reflect.get(files, `${form}Sync`) as AnyFunction)(...placed);
      };
      // The real calls come last, because nodes would see the files that they leave.
      const outcomes: unknown[] = [];
      for (const [index, one] of given) outcomes.push(await outcomeOf(() => run(processes[index] as Files, one)));
      const contents = [...processes, restarted()].map((files) => contentOf(files, directory));
      for (const [at, [, one]] of given.entries())
        expect(outcomes[at], one.join(' ')).toEqual(await outcomeOf(() => run(real as Files, one)));
      expect(contents).toEqual(Array(3).fill(contentOf(real as Files, directory)));
      fs.rmSync(directory, { recursive: true });
    }),
    { numRuns: 100 },
  );
});

test('each node keeps its own directory, and a file can move out of it and back', () => {
  const { processes, restarted } = twoNodes();
  const [a, b] = processes as [Files, Files];
  const file = path.join(parent, 'moved');
  a.writeFileSync('file', 'x');
  expect(b.existsSync('file')).toBe(false);
  a.renameSync('file', file);
  expect([a.existsSync('file'), b.readFileSync(file, 'utf8')]).toEqual([false, 'x']);
  b.appendFileSync(file, 'y');
  a.renameSync(file, 'back');
  expect([b.existsSync(file), contentOf(restarted(), '/data')]).toEqual([false, { back: 'xy' }]);
});

test('another node can see each step of a synchronous call', () => {
  const { kernel, disk, fs: a } = startNode();
  const { fs: b } = startNode(disk);
  const folder = path.join(parent, 'steps');
  a.mkdirSync(folder);
  a.writeFileSync(`${folder}/file`, 'old');
  const seen = new Set<string>();
  kernel.duringPause = () => void seen.add(JSON.stringify(contentOf(b, folder)));
  a.writeFileSync(`${folder}/file`, 'new');
  a.rmSync(folder, { recursive: true });
  expect([...seen]).toEqual(['{"file":"old"}', '{"file":""}', '{"file":"new"}', '{}']);
});

test('a node that has opened or watches a real file sees what another node appends', async () => {
  const file = path.join(parent, 'log');
  fs.writeFileSync(file, 'real');
  const [a, b] = twoNodes().processes as [Files, Files];
  const reader = b.openSync(file, 'r');
  const { promise, resolve } = Promise.withResolvers();
  const watcher = b.watch(file, resolve);
  a.appendFileSync(file, ' and simulated');
  expect([b.readFileSync(reader, 'utf8'), await promise]).toEqual(['real and simulated', 'change']);
  watcher.close();
});

test('only one process creates a lock file', () => {
  const processes = startTogether(3);
  const taken = processes.map(({ fs: files }) => {
    try {
      files.closeSync(files.openSync('lock', 'wx'));
      return true;
    } catch {
      return false;
    }
  });
  expect(taken).toEqual([true, false, false]);
});

test('open files show the writes of other processes, also after the file was deleted or renamed', () => {
  const [a, b] = startTogether(2).map((process) => process.fs) as [Files, Files];
  const writer = a.openSync('log', 'a');
  const other = b.openSync('log', 'a+');
  a.writeSync(writer, 'one ');
  b.writeSync(other, 'two ');
  b.renameSync('log', 'old');
  a.writeSync(writer, 'three');
  expect(b.readFileSync('old', 'utf8')).toBe('one two three');
  a.unlinkSync('old');
  a.writeSync(writer, '!');
  const buffer = Buffer.alloc(20);
  expect(buffer.toString('utf8', 0, b.readSync(other, buffer, 0, 20, 0))).toBe('one two three!');
  expect(b.existsSync('old')).toBe(false);
});

test('times and permissions are shared, and outlive the processes', () => {
  const processes = startTogether(2);
  const [a, b] = processes as [(typeof processes)[0], (typeof processes)[0]];
  a.kernel.now = { ...a.kernel.now, wallMs: 5_000 };
  a.fs.writeFileSync('file', 'x', { mode: 0o600 });
  a.fs.mkdirSync('lock');
  a.fs.utimesSync('lock', 7, 8);
  for (const { fs: files } of [b, startProcess(a.host)]) {
    const { mode, mtimeMs } = files.statSync('file');
    expect([mode & 0o777, mtimeMs, files.statSync('lock').mtimeMs]).toEqual([0o600, 5_000, 8_000]);
  }
});

test('changes of real files are shared', () => {
  const directory = fs.mkdtempSync(path.join(parent, 'real-'));
  const file = path.join(directory, 'file');
  fs.writeFileSync(file, 'real');
  fs.writeFileSync(path.join(directory, 'old'), '');
  const [a, b] = startTogether(2).map((process) => process.fs) as [Files, Files];
  expect(b.readFileSync(file, 'utf8')).toBe('real');
  a.appendFileSync(file, ' and simulated');
  a.unlinkSync(path.join(directory, 'old'));
  expect(b.readFileSync(file, 'utf8')).toBe('real and simulated');
  expect(b.readdirSync(directory)).toEqual(['file']);
  b.writeFileSync(path.join(directory, 'new'), '');
  expect(a.readdirSync(directory).sort()).toEqual(['file', 'new']);
});

test('watchers report the changes of other processes', async () => {
  const processes = startTogether(2);
  const [a, b] = processes as [(typeof processes)[0], (typeof processes)[0]];
  const changes: unknown[] = [];
  const watcher = b.fs.watch('/data', (type, file) => changes.push([type, file]));
  expect(b.kernel.effects).toContain('watchFiles');
  a.fs.writeFileSync('a', 'x');
  a.fs.renameSync('a', 'b');
  a.fs.unlinkSync('b');
  await Promise.resolve();
  await new Promise(setImmediate);
  watcher.close();
  expect(changes).toEqual([
    ['rename', 'a'],
    ['change', 'a'],
    ['rename', 'a'],
    ['rename', 'b'],
    ['rename', 'b'],
  ]);
});
