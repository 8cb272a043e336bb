/** The stored run has each line of a real node's log files once, whatever became of them between two copies. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { filesBelow } from '../../core/files-below.ts';
import { AbsentEntry, LogCopies } from './log-copies.ts';

type Files = { readonly [path: string]: string };
const LONG = 'a line\n'.repeat(20_000);

test.each<[string, Files[], Files]>([
  ['growth within a line', [{ log: 'a\nb' }, { log: 'a\nbc\n' }], {}],
  [
    'truncations',
    [{ log: 'a\n' }, { log: 'b\n' }, { log: '' }],
    { 'lost-lines-1/log': 'a\n', 'lost-lines-2/log': 'b\n' },
  ],
  ['a rotation', [{ log: 'a\n' }, { log: 'c\n', old: 'a\nb\n' }], {}],
  ['a wipe', [{ log: 'a\n' }, {}], { 'lost-lines-1/log': 'a\n' }],
  ['a power failure', [{ log: `${LONG}is bad\n` }, { log: `${LONG}is good\n` }], { 'lost-lines-1/log': 'is bad\n' }],
])('%s', async (_, states, lost) => {
  const root = mkdtempSync(join(tmpdir(), 'log-copies-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [stored, left] = [join(root, 'stored'), [...states]];
  const copies = new LogCopies({
    paths: ['.'],
    scratch: join(root, 'scratch'),
    stored,
    async copy(_path, folder) {
      for (const [name, text] of Object.entries(left.shift() ?? {})) writeFileSync(join(folder, name), text);
    },
    log: expect.unreachable,
    onFailure: expect.unreachable,
  });
  await Promise.all([...states.slice(1).map(() => copies.update()), copies.store()]);
  const found = readdirSync(stored, { recursive: true, withFileTypes: true })
    .flatMap((one) => (one.isFile() ? join(one.parentPath, one.name) : []))
    .map((path) => [relative(stored, path), readFileSync(path, 'utf8')]);
  expect(Object.fromEntries(found)).toEqual({ ...states.at(-1), ...lost });
});

test('the last copy reports an entry that it cannot read, and no copy an absent one', async () => {
  const root = mkdtempSync(join(tmpdir(), 'log-copies-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const reported: string[] = [];
  const copies = new LogCopies({
    paths: ['absent', 'unreadable', 'whole'],
    scratch: join(root, 'scratch'),
    stored: join(root, 'stored'),
    async copy(path) {
      if (path !== 'whole') throw new (path === 'absent' ? AbsentEntry : Error)('refused');
    },
    log() {},
    onLogPath: (path, state) => reported.push(`${path} ${state}`),
    onFailure: expect.unreachable,
  });
  await Promise.all([copies.update(), copies.store()]);
  expect(reported).toEqual(['whole read', 'unreadable unread', 'whole read']);
});

test.each<[string, string, Files[], boolean]>([
  ['a truncation', 'log', [{ log: 'a\n' }, { log: '' }], true],
  ['a deletion', '.', [{ log: 'a\n' }, { log: 'a\n' }, {}], true],
  ['a rotation in a folder', '.', [{ log: 'a\n' }, { log: 'c\n', old: 'a\nb\n' }, { log: '', old: 'c\n' }], false],
  ['a rotation of the only entry', 'log', [{ log: 'a\n' }, { log: 'c\n', old: 'a\nb\n' }], false],
  ['the removal of an old file', '.', [{ 1: 'a\nb\n' }, { 1: 'a\nb\n', 2: 'c\n' }, { 2: 'c\n' }], false],
])('whether copies of a running node may have missed lines after %s', async (_, entry, states, isErased) => {
  const root = mkdtempSync(join(tmpdir(), 'log-copies-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [node, stored, reported] = [join(root, 'node'), join(root, 'stored'), new Set<string>()];
  const copies = new LogCopies({
    paths: [entry],
    scratch: join(root, 'scratch'),
    stored,
    copy: async (path, folder) => cpSync(join(node, path), join(folder, path), { recursive: true }),
    log: expect.unreachable,
    onLogPath: (path, state) => reported.add(`${path} ${state}`),
    onFailure: expect.unreachable,
  });
  for (const files of states) {
    rmSync(node, { recursive: true, force: true });
    mkdirSync(node);
    for (const [name, text] of Object.entries(files)) writeFileSync(join(node, name), text);
    await copies.updateRunning();
  }
  await copies.store();
  expect(reported.has(`${entry} erased`)).toBe(isErased);
  const lines = filesBelow(stored).flatMap((name) => readFileSync(join(stored, name), 'utf8').match(/.+/g) ?? []);
  expect(lines.sort()).toEqual(isErased ? ['a'] : ['a', 'b', 'c']);
});
