/**
 * Checks the files of a disk: what programs see, and what survives a power failure. The rules of HostFiles have tests of
 * their own.
 */
import { constants } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../../core/random.ts';
import { DiskFiles, FileError, ROOT } from './files.ts';

const FILE = { mode: constants.S_IFREG | 0o600, user: 0, group: 0 };
const DIRECTORY = { ...FILE, mode: constants.S_IFDIR | 0o700 };

function diskFiles(): DiskFiles {
  let nowMs = 0;
  return new DiskFiles(() => ++nowMs);
}

/** Names with their contents, and directories as objects. */
function tree(files: DiskFiles, directory = ROOT): object {
  const entries = [...files.find(directory).names].map(([name, { number, type, content }]) => [
    name,
    type === 'directory' ? tree(files, number) : Buffer.from(content.copy()).toString(),
  ]);
  return Object.fromEntries(entries);
}

function write(files: DiskFiles, name: string, text: string): number {
  const { number } = files.find(ROOT).names.get(name) ?? files.create(ROOT, name, FILE);
  files.write(number, files.find(number).content.length, Buffer.from(text));
  return number;
}

const lose = (files: DiskFiles) => files.crash('lose', randomOf(1));

function sync(files: DiskFiles, inode: number): void {
  const file = files.beginSync(inode);
  file.makeDurable(file.lastWrite);
}

test('keeps a copy of what is written', () => {
  const files = diskFiles();
  const { number } = files.create(ROOT, 'a', FILE);
  const buffer = Buffer.from('first');
  files.write(number, 0, buffer);
  buffer.write('later');
  sync(files, number);
  lose(files);
  expect(tree(files)).toEqual({ a: 'first' });
});

describe('a power failure', () => {
  test('loses exactly what was not synced', () => {
    const files = diskFiles();
    const synced = write(files, 'log', 'kept,');
    sync(files, synced);
    write(files, 'log', 'lost,');
    files.rename([ROOT, 'log'], [ROOT, 'renamed'], false);
    write(files, 'new', 'lost');
    expect(tree(files)).toEqual({ renamed: 'kept,lost,', new: 'lost' });
    expect(lose(files)).toMatchObject({ writes: 4, bytes: 9 });
    expect(tree(files)).toEqual({ log: 'kept,' });
    expect(lose(files)).toEqual({ writes: 0, bytes: 0 });
  });

  test('does not lose what was written before a sync began, and may lose what came during the sync', () => {
    const files = diskFiles();
    const log = write(files, 'log', 'before,');
    const begun = files.beginSync(log);
    write(files, 'log', 'during,');
    begun.makeDurable(begun.lastWrite);
    lose(files);
    expect(tree(files)).toEqual({ log: 'before,' });
  });

  test('keeps new names when any file was synced afterwards, but not their data', () => {
    const files = diskFiles();
    write(files, 'a', 'lost');
    sync(files, write(files, 'b', 'kept'));
    lose(files);
    expect(tree(files)).toEqual({ a: '', b: 'kept' });
  });

  test('tears a write in the middle', () => {
    const files = diskFiles();
    sync(files, write(files, 'log', 'kept,'));
    write(files, 'log', 'x'.repeat(100));
    const { bytes } = files.crash('tear', randomOf(1));
    expect(bytes).toBeGreaterThan(0);
    expect(bytes).toBeLessThan(100);
    expect(tree(files)).toEqual({ log: `kept,${'x'.repeat(100 - bytes)}` });
  });

  test.each(['lose', 'tear', 'reorder', 'lose-names'] as const)('of the kind %s keeps the holes of a file', (kind) => {
    const files = diskFiles();
    const number = write(files, 'map', 'first');
    files.write(number, 2 ** 40, Buffer.from('far'));
    files.syncAll();
    files.write(number, 2 ** 35, Buffer.from('dropped'));
    files.beginSync(number).drop?.(Infinity);
    files.resize(number, 2 ** 42);
    files.write(number, 2 ** 41, Buffer.from('unsynced'));
    files.crash(kind, randomOf(1));
    const { content } = files.find(number);
    expect(Buffer.from(content.copy(2 ** 40 - 1, 2 ** 40 + 3)).toString()).toBe('\0far');
    expect([...content.dataIn(0, 2 ** 41)].map(([position]) => position)).toEqual([0, 2 ** 40]);
    expect(() => files.resize(number, 2 ** 60)).toThrow('EFBIG');
  });

  test('keeps permissions, symlinks and hard links', () => {
    const files = diskFiles();
    const directory = files.create(ROOT, 'd', DIRECTORY);
    files.setAttributes(directory.number, { mode: constants.S_IFDIR | 0o711, user: 7 });
    files.create(ROOT, 'link', { ...FILE, mode: constants.S_IFLNK | 0o777, target: 'd/file' });
    files.link(directory.number, 'file', write(files, 'file', 'text'));
    files.syncAll();
    lose(files);
    expect(tree(files)).toEqual({ d: { file: 'text' }, link: '', file: 'text' });
    expect(files.lookUp(ROOT, 'd').attributes).toMatchObject({ mode: constants.S_IFDIR | 0o711, user: 7 });
    expect(files.lookUp(ROOT, 'link').target).toBe('d/file');
    expect(files.lookUp(ROOT, 'file')).toMatchObject({ links: 2 });
  });
});

describe('programs', () => {
  test('can use a deleted file until they close it', () => {
    const files = diskFiles();
    const number = write(files, 'a', 'text');
    files.find(number).lookups++;
    files.remove(ROOT, 'a', false);
    files.write(number, 4, Buffer.from(' and more'));
    sync(files, number);
    expect(Buffer.from(files.find(number).content.copy()).toString()).toBe('text and more');
    files.forget(number, 1);
    expect(() => files.find(number)).toThrow('ESTALE');
  });

  test('cannot grow files on a full disk, but can change them', () => {
    const space = { isFull: false };
    const files = new DiskFiles(() => 0, space);
    const number = write(files, 'a', 'text');
    space.isFull = true;
    expect(() => write(files, 'a', 'more')).toThrow('ENOSPC');
    expect(() => files.resize(number, 5)).toThrow('ENOSPC');
    expect(() => files.create(ROOT, 'b', FILE)).toThrow('ENOSPC');
    files.write(number, 0, Buffer.from('T'));
    expect(tree(files)).toEqual({ a: 'Text' });
  });

  test.each([
    ['EEXIST', (files: DiskFiles) => files.create(ROOT, 'file', FILE)],
    ['ENOENT', (files: DiskFiles) => files.lookUp(ROOT, 'missing')],
    ['EISDIR', (files: DiskFiles) => files.remove(ROOT, 'full', false)],
    ['ENOTDIR', (files: DiskFiles) => files.remove(ROOT, 'file', true)],
    ['ENOTEMPTY', (files: DiskFiles) => files.remove(ROOT, 'full', true)],
    ['ENOTEMPTY', (files: DiskFiles) => files.rename([ROOT, 'empty'], [ROOT, 'full'], false)],
    ['ENOTDIR', (files: DiskFiles) => files.rename([ROOT, 'full'], [ROOT, 'file'], false)],
    ['EISDIR', (files: DiskFiles) => files.rename([ROOT, 'file'], [ROOT, 'empty'], false)],
    ['EEXIST', (files: DiskFiles) => files.rename([ROOT, 'file'], [ROOT, 'empty'], true)],
  ])('get %s and nothing changes', (code, act) => {
    const files = diskFiles();
    write(files, 'file', '');
    files.create(ROOT, 'empty', DIRECTORY);
    files.create(files.create(ROOT, 'full', DIRECTORY).number, 'inner', FILE);
    const before = tree(files);
    expect(() => act(files)).toThrow(code);
    expect(tree(files)).toEqual(before);
  });
});

test('after random changes, lose-names leaves a tree, and the same one if each directory was synced', () => {
  for (let seed = 0; seed < 300; seed++) {
    const random = randomOf(seed);
    const files = diskFiles();
    const directoriesIn = (number: number): number[] => [
      number,
      ...[...files.find(number).names.values()].flatMap((one) =>
        one.type === 'directory' ? directoriesIn(one.number) : [],
      ),
    ];
    const place = () => [random.pick(directoriesIn(ROOT)), random.pick(['a', 'b', 'c'])] as const;
    const steps = [
      () => files.create(...place(), random.pick([FILE, DIRECTORY])),
      () => files.remove(...place(), random.chance(0.5)),
      () => sync(files, place()[0]),
      () => {
        const [from, to] = [place(), place()];
        // The kernel refuses to move a directory into itself.
        if (!directoriesIn(files.lookUp(...from).number).includes(to[0])) files.rename(from, to, false);
      },
    ];
    for (let step = 0; step < 60; step++) {
      try {
        random.pick(steps)();
      } catch (error) {
        if (!(error instanceof FileError)) throw error;
      }
    }
    const before = tree(files);
    const isSynced = seed % 2 === 0;
    if (isSynced) for (const directory of directoriesIn(ROOT)) sync(files, directory);
    files.crash('lose-names', random);
    const directories = directoriesIn(ROOT);
    expect(new Set(directories).size).toBe(directories.length);
    if (isSynced) expect(tree(files)).toEqual(before);
  }
});
