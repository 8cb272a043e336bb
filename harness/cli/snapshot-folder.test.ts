import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { resolveIn } from '../environments/sim/os/real-path.ts';
import { filesOfProtocol } from '../environments/sim/snapshots.ts';
import { SparseBuffer } from '../environments/sim/sparse-buffer.ts';
import type { DiskEntry, DiskFiles } from '../environments/snapshot.ts';
import { Sandbox } from '../testing/cli.ts';
import { inNewFolder } from './snapshot-folder.ts';

const sandbox = new Sandbox();
const FOLDER: DiskEntry = { type: 'directory', mode: 0o755 };
const file = (text: string, mode = 0o644): DiskEntry => ({
  type: 'file',
  mode,
  content: SparseBuffer.of(Buffer.from(text)),
});
const link = (target: string): DiskEntry => ({ type: 'symlink', target });
const disk = (entries: Record<string, DiskEntry>): DiskFiles =>
  new Map(Object.entries({ '/data': FOLDER, ...entries }));
const write = (files: DiskFiles, name = 'out') =>
  inNewFolder(sandbox.path(name), (folder) => folder.addFiles('n1', files));

test('keeps holes, hard links, modes and times', () => {
  const content = new SparseBuffer();
  const large = Buffer.from(Array.from({ length: 3 * 2 ** 20 + 5 }, (_, at) => at % 251));
  content.write(2 ** 23, Buffer.from('end'));
  content.write(100, large);
  content.resize(2 ** 24);
  const wal: DiskEntry = { type: 'file', mode: 0o640, modifiedMs: Date.UTC(2025, 0, 2), content };
  const { folder, ...rest } = write(
    disk({ '/data/db': { type: 'directory', mode: 0o750 }, '/data/db/wal': wal, '/data/same': wal }),
  );
  expect(rest).toEqual({ outside: null, files: 1, bytes: 2 ** 24 });
  expect(Buffer.compare(readFileSync(join(folder, 'same')), content.copy())).toBe(0);
  const { mode, nlink, mtimeMs, blocks } = statSync(join(folder, 'db/wal'));
  expect([mode & 0o777, nlink, mtimeMs]).toEqual([0o640, 2, Date.UTC(2025, 0, 2)]);
  expect(blocks * 512).toBeLessThan(2 ** 23);
  expect(statSync(join(folder, 'db')).mode & 0o777).toBe(0o750);
});

test('puts other files beside the directory, and lets links find them', () => {
  const { folder, outside } = write(
    disk({
      '/usr': FOLDER,
      '/tmp': FOLDER,
      '/tmp/x': file('x'),
      '/data/a': file('a'),
      '/data/plain': link('a'),
      '/data/absolute': link('/data/plain'),
      '/data/other': link('../tmp/x'),
      '/data/machine': link('/etc/hostname'),
    }),
  );
  expect(readdirSync(outside ?? '')).toEqual(['tmp']);
  expect(['plain', 'absolute', 'other', 'machine'].map((name) => readlinkSync(join(folder, name)))).toEqual([
    'a',
    'plain',
    '../n1.outside/tmp/x',
    '../n1.outside/etc/hostname',
  ]);
});

test('lets each link lead to the same file as on the node, and none out of the folder', async () => {
  const links = ['/data/a', '/data/d/b', '/tmp/c'];
  const names = fc.array(fc.constantFrom('..', '..', '.', 'a', 'b', 'c', 'd', 'f', 'data', 'tmp'), {
    minLength: 1,
    maxLength: 4,
  });
  const target = fc.tuple(fc.constantFrom('', '', '/'), names).map(([start, parts]) => start + parts.join('/'));
  const plain = {
    '/tmp': FOLDER,
    '/data/d': FOLDER,
    '/data/f': file('/data/f'),
    '/data/d/f': file('/data/d/f'),
    '/tmp/f': file('/tmp/f'),
  };
  let runs = 0;
  // Three links on two levels make every kind of chain: up, down, across, and in a circle.
  const property = fc.property(fc.tuple(target, target, target), (targets) => {
    const files = disk({ ...plain, ...Object.fromEntries(links.map((path, at) => [path, link(targets[at] ?? '')])) });
    const out = sandbox.path(String(++runs));
    write(files, String(runs));
    for (const path of links) {
      const place = join(out, path.replace('/data', 'n1').replace('/tmp', 'n1.outside/tmp'));
      if (existsSync(place)) expect(realpathSync.native(place).startsWith(`${out}/n1`)).toBe(true);
      const found = resolveIn<string>(
        {
          root: '',
          childOf: (folder, name) => (files.has(`${folder}/${name}`) ? `${folder}/${name}` : undefined),
          targetOf: (one) => targets[links.indexOf(one)],
        },
        path,
      );
      if (found?.path.endsWith('/f')) expect(readFileSync(place, 'utf8')).toBe(found.path);
    }
  });
  await fc.assert(property, {
    numRuns: 150,
    examples: [[['.', '../a/..', '../data/a/../..']], [['d/b/../f', '/tmp', '/data/a']]],
  });
});

test('gives each name of a protocol a file of its own inside the folder', () => {
  const names = [
    'wal/1',
    'a',
    'a/b',
    'a%2Fb',
    '../x',
    '/etc/x',
    '..',
    '.',
    '',
    'nul\0',
    'long'.repeat(100),
    '\ud800',
    '\ud801',
  ];
  const { folder, files } = write(filesOfProtocol(new Map(names.map((name, at) => [name, Buffer.from(String(at))]))));
  const found = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) =>
    lstatSync(join(folder, path)).isFile(),
  );
  expect([files, readdirSync(sandbox.path('out')), readdirSync(sandbox.path())]).toEqual([
    names.length,
    ['n1'],
    ['out'],
  ]);
  expect(new Set(found.map((path) => readFileSync(join(folder, path), 'utf8'))).size).toBe(names.length);
  expect(['wal/1', 'a', 'a%2Fb'].map((path) => readFileSync(join(folder, path), 'utf8'))).toEqual(['0', '1', '3']);
});

test('takes only a new or empty folder, and leaves nothing after a failure', () => {
  mkdirSync(sandbox.path('mine'));
  sandbox.write('mine/.notes', 'mine');
  for (const name of ['mine', 'mine/.notes']) expect(() => write(disk({}), name)).toThrow('is no empty folder');
  expect(() => write(disk({}), 'no/such')).toThrow('its directory does not exist');
  mkdirSync(sandbox.path('empty'));
  const deep = Array.from({ length: 30 }, (_, at) => `/data${`/${'x'.repeat(200)}`.repeat(at + 1)}`);
  const tooDeep = disk(Object.fromEntries(deep.map((path) => [path, FOLDER])));
  for (const name of ['empty', 'new']) expect(() => write(tooDeep, name)).toThrow('the name is too long');
  expect(readdirSync(sandbox.path(), { recursive: true }).sort()).toEqual(['empty', 'mine', 'mine/.notes']);
});
