/** Checks which changes of files survive a crash, with examples and against a simple model. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../../core/random.ts';
import type { LostChange } from '../../causality.ts';
import type { CrashKind } from '../../disk-faults.ts';
import type { FileChange, FileImage } from './file-changes.ts';
import { HostFiles } from './file-system.ts';

const bytes = (text: string) => new TextEncoder().encode(text);

/** The inode of the directory `/data` in an image, and its files. */
function dataOf(image: FileImage): { readonly inode: number; readonly files: { readonly [name: string]: string } } {
  const inodes = new Map(image.map((entry) => [entry.inode, entry]));
  const [root] = image;
  const inode = root?.type === 'directory' ? root.entries.find(([name]) => name === 'data')?.[1] : undefined;
  const data = inodes.get(inode ?? 0);
  if (data?.type !== 'directory') throw new Error('/data is missing');
  const files = data.entries.map(([name, file]) => {
    const entry = inodes.get(file);
    return [name, entry?.type === 'file' ? new TextDecoder().decode(entry.content) : (entry?.type ?? 'missing')];
  });
  return { inode: data.inode, files: Object.fromEntries(files) };
}

const DATA = dataOf(new HostFiles().image()).inode;

function hostWith(...changes: readonly (FileChange | { readonly sync: number })[]): HostFiles {
  const host = new HostFiles();
  for (const change of changes) {
    if ('sync' in change) {
      const file = host.file(change.sync);
      file.makeDurable(file.lastWrite);
    } else host.apply(change);
  }
  return host;
}

function create(inode: number, name: string, text = ''): FileChange[] {
  return [
    ['create', inode, 'file'],
    ['link', DATA, name, inode],
    ['write', inode, 0, bytes(text)],
  ];
}

/** The files that are found after a crash, with any of 200 seeds. */
function outcomes(kind: CrashKind, createHost: () => HostFiles): string[] {
  const found = new Set<string>();
  for (let seed = 0; seed < 200; seed++) {
    const host = createHost();
    host.crash(kind, randomOf(seed));
    found.add(JSON.stringify(dataOf(host.image()).files));
  }
  return [...found].sort();
}

describe('after a crash', () => {
  test('everything that was synced is there', () => {
    const host = () => hostWith(...create(10, 'a', 'one'), ['write', 10, 3, bytes('two')], { sync: 10 });
    for (const kind of ['lose', 'kill', 'tear-sectors'] as const)
      expect(outcomes(kind, host)).toEqual(['{"a":"onetwo"}']);
  });

  test('a new file that was not synced is gone, empty or short', () => {
    const host = () => hostWith(...create(10, 'a', 'abc'));
    expect(outcomes('lose', host)).toEqual(['{}']);
    expect(outcomes('kill', host)).toEqual(['{"a":""}', '{"a":"a"}', '{"a":"ab"}', '{"a":"abc"}', '{}']);
    expect(outcomes('tear-sectors', host)).toEqual(['{"a":"a"}', '{"a":"ab"}']);
  });

  test('a disk tears an overwrite only between them, and an append anywhere', () => {
    const reserved = () =>
      hostWith(...create(10, 'a', '.'.repeat(1024)), { sync: 10 }, ['write', 10, 510, bytes('abcd')]);
    const written = (kind: CrashKind) =>
      outcomes(kind, reserved).map((files) => JSON.parse(files).a.replaceAll('.', ''));
    expect(written('tear-sectors')).toEqual(['', 'ab']);
    expect(outcomes('tear-sectors', () => hostWith(...create(10, 'a', 'abc')))).toEqual(['{"a":"a"}', '{"a":"ab"}']);
  });

  test('a file has its old or its new name, and may be empty if only its directory was synced', () => {
    const rename: FileChange = ['rename', [DATA, 'b'], [DATA, 'a']];
    const synced = [...create(10, 'a', 'old'), { sync: 10 }, ...create(11, 'b', 'n'), { sync: 11 }, rename] as const;
    expect(outcomes('kill', () => hostWith(...synced))).toEqual(['{"a":"n"}', '{"a":"old","b":"n"}']);
    const careless = [
      ...create(10, 'a', 'old'),
      { sync: 10 },
      ...create(11, 'b', 'n'),
      rename,
      { sync: DATA },
    ] as const;
    expect(outcomes('lose', () => hostWith(...careless))).toEqual(['{"a":""}']);
  });

  test('a deleted file is back with its content if the deletion was not synced', () => {
    const deleted = [...create(10, 'a', 'text'), { sync: 10 }, ['unlink', DATA, 'a']] as const;
    expect(outcomes('lose', () => hostWith(...deleted))).toEqual(['{"a":"text"}']);
    expect(outcomes('lose', () => hostWith(...deleted, { sync: DATA }))).toEqual(['{}']);
  });

  test('the loss is reported', () => {
    const host = hostWith(
      ...create(10, 'a', 'one'),
      { sync: 10 },
      ['write', 10, 3, bytes('lost')],
      ['unlink', DATA, 'a'],
    );
    expect(host.crash('lose', randomOf(1))).toEqual({ writes: 1, bytes: 0 });
    host.apply(['write', 10, 3, bytes('lost')]);
    expect(host.crash('lose', randomOf(1))).toEqual({ writes: 1, bytes: 4 });
    expect(host.crash('lose', randomOf(1))).toEqual({ writes: 0, bytes: 0 });
  });

  test('the loss names its files and calls', () => {
    const host = hostWith(
      ...create(10, 'a', 'one'),
      { sync: 10 },
      ['rename', [DATA, 'a'], [DATA, 'b']],
      ['write', 10, 3, bytes('lost')],
      ...create(11, 'c', 'two'),
      ['unlink', DATA, 'c'],
    );
    const lost: LostChange[] = [];
    host.crash('lose', randomOf(1), lost);
    expect(lost.map(({ call, file, to = '' }) => `${call} ${file} ${to}`.trim())).toEqual([
      'rename a b',
      'creation c',
      'removal c',
      'write b',
    ]);
  });
});

test('everything is written back after 30 to 35 s', () => {
  for (const [ageMs, files] of [
    [29_999, {}],
    [35_000, { a: 'old' }],
  ] as const) {
    for (const writtenMs of [0, 1, 4_999]) {
      let nowMs = writtenMs;
      const host = new HostFiles('/data', () => nowMs);
      for (const change of create(10, 'a', 'old')) host.apply(change);
      nowMs += ageMs;
      host.apply(['write', 10, 3, bytes('new')]);
      host.crash('lose-names', randomOf(1));
      expect(dataOf(host.image()).files).toEqual(files);
    }
  }
});

describe('reorder', () => {
  const sectors = (letters: string) => [...letters].map((letter) => letter.repeat(512)).join('');
  /** One letter for each sector, and `_` for zeros. */
  const found = (...changes: readonly FileChange[]) =>
    outcomes('reorder', () => hostWith(...create(10, 'a', sectors('oo')), { sync: 10 }, ...changes))
      .map((files) => (JSON.parse(files).a as string).replaceAll(/(.)\1{511}/g, '$1').replaceAll('\0', '_'))
      .sort();

  test('leaves each sector in one of its states', () => {
    const changes: FileChange[] = [
      ['write', 10, 0, bytes(sectors('aa'))],
      ['write', 10, 0, bytes(sectors('b'))],
    ];
    expect(found(...changes)).toEqual(['aa', 'ao', 'ba', 'bo', 'oa', 'oo']);
  });

  test('leaves zeros in an appended part', () => {
    expect(found(['write', 10, 1024, bytes(sectors('ab'))])).toEqual(['oo', 'oo__', 'oo_b', 'ooa_', 'ooab']);
  });

  test('never mixes what came before and after a truncation', () => {
    expect(found(['truncate', 10, 0], ['write', 10, 0, bytes(sectors('n'))])).toEqual(['', '_', 'n', 'oo']);
  });
});

describe('lose-names', () => {
  const names = (...changes: readonly (FileChange | { readonly sync: number })[]) =>
    outcomes('lose-names', () => hostWith(...changes));

  test('keeps a file only if its directory was synced', () => {
    expect(names(...create(10, 'a', 'x'), { sync: 10 })).toEqual(['{}']);
    expect(names(...create(10, 'a', 'x'), { sync: 10 }, { sync: DATA })).toEqual(['{"a":"x"}']);
  });

  test('keeps a rename if one of its directories was synced, and what came before in the other one', () => {
    const directory: FileChange[] = [
      ['create', 20, 'directory'],
      ['link', DATA, 'd', 20],
    ];
    const moved = [...create(11, 'b'), ['rename', [DATA, 'b'], [20, 'b']], ...create(12, 'later')] as const;
    expect(names(...directory, { sync: DATA }, ...create(10, 'a'), ...moved, { sync: 20 })).toEqual([
      '{"d":"directory","a":""}',
    ]);
  });

  test('keeps the copy of a real file', () => {
    const copy: FileChange[] = [
      ['create', 10, 'file'],
      ['write', 10, 0, bytes('real')],
      ['link', DATA, 'a', 10],
    ];
    expect(names(...copy, ['write', 10, 4, bytes('!')], { sync: 10 })).toEqual(['{"a":"real!"}']);
  });
});

test('a deleted file comes back beside the one that got its number after a kill', () => {
  const host = hostWith(['create', 20, 'directory'], ['link', DATA, 'd', 20], ...create(21, 'a', 'old'), { sync: 21 });
  const sync = (inode: number) => host.file(inode).makeDurable(host.file(inode).lastWrite);
  sync(DATA);
  host.apply(['unlink', DATA, 'a']);
  host.apply(['create', 21, 'file']);
  host.apply(['link', 20, 'b', 21]);
  sync(20);
  host.crash('lose-names', randomOf(1));
  const numbers = host.image().map(({ inode }) => inode);
  expect(new Set(numbers).size).toBe(numbers.length);
  expect(dataOf(host.image()).files).toEqual({ d: 'directory', a: 'old' });
});

test('dropped writes fail a sync that has begun, and are not lost if they are written again', () => {
  const host = hostWith(...create(10, 'a', 'text'));
  const [first, second] = [host.file(10), host.file(10)];
  second.drop?.(second.lastWrite);
  expect([first.wasDropped?.(), host.file(10).wasDropped?.()]).toEqual([true, false]);
  expect(dataOf(host.image()).files).toEqual({ a: 'text' });
  host.apply(['write', 10, 0, bytes('text')]);
  host.syncAll();
  expect(host.crash('lose', randomOf(1))).toEqual({ writes: 0, bytes: 0 });
  expect(dataOf(host.image()).files).toEqual({ a: 'text' });
});

test('the harness can write files before a process starts', () => {
  const host = new HostFiles();
  host.write('/data/config', 'old');
  host.write('/data/config', 'new');
  host.write('/data/folder/file', 'x');
  host.crash('lose', randomOf(1));
  expect(dataOf(host.image()).files).toEqual({ config: 'new', folder: 'directory' });
});

/** A file with all its states since the last sync, including those with a torn write. */
interface ModelFile {
  content: string;
  possible: Set<string>;
}

/** Keeps all states that may be found after a crash, instead of deciding between them. */
class Model {
  #names = new Map<string, ModelFile>();
  /** The directory after each change since the last sync. */
  #directories = [new Map<string, ModelFile>()];

  get(name: string): ModelFile | undefined {
    return this.#names.get(name);
  }

  change(change: (names: Map<string, ModelFile>) => void): void {
    this.#names = new Map(this.#names);
    change(this.#names);
    this.#directories.push(this.#names);
  }

  write(file: ModelFile, position: number, text: string): void {
    const before = file.content.padEnd(position, '\0');
    for (let kept = 1; kept <= text.length; kept++) {
      file.content = before.slice(0, position) + text.slice(0, kept) + before.slice(position + kept);
      file.possible.add(file.content);
    }
  }

  sync(file?: ModelFile): void {
    this.#directories = [this.#names];
    if (file !== undefined) file.possible = new Set([file.content]);
  }

  allows(files: { readonly [name: string]: string }): boolean {
    const names = Object.keys(files);
    return this.#directories.some(
      (directory) =>
        directory.size === names.length && names.every((name) => directory.get(name)?.possible.has(files[name] ?? '')),
    );
  }
}

const name = fc.constantFrom('a', 'b', 'c');
const step = fc.oneof(
  fc.record({ do: fc.constant('write' as const), name, position: fc.nat(4), text: fc.stringMatching(/^[x-z]{1,3}$/) }),
  fc.record({ do: fc.constant('truncate' as const), name }),
  fc.record({ do: fc.constant('rename' as const), name, to: name }),
  fc.record({ do: fc.constant('unlink' as const), name }),
  fc.record({ do: fc.constant('sync' as const), name }),
  fc.record({ do: fc.constant('syncDirectory' as const) }),
);

// Sequences of 12 steps with 3 names cover each pair of operations on one file, with and without a sync between them.
test('a crash leaves a state that the model allows', async () => {
  const kinds = fc.constantFrom<CrashKind>('lose', 'kill', 'tear-sectors');
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), kinds, fc.nat(1000), (steps, kind, seed) => {
      const [host, model, inodes] = [new HostFiles(), new Model(), new Map<ModelFile, number>()];
      const sync = (inode: number) => host.file(inode).makeDurable(host.file(inode).lastWrite);
      for (const one of steps) {
        if (one.do === 'syncDirectory') {
          sync(DATA);
          model.sync();
          continue;
        }
        let file = model.get(one.name);
        if (file === undefined) {
          if (one.do !== 'write') continue;
          const created = { content: '', possible: new Set(['']) };
          file = created;
          inodes.set(created, 100 + inodes.size);
          host.apply(['create', 99 + inodes.size, 'file']);
          host.apply(['link', DATA, one.name, 99 + inodes.size]);
          model.change((names) => names.set(one.name, created));
        }
        const [current, inode] = [file, inodes.get(file) ?? 0];
        if (one.do === 'write') {
          host.apply(['write', inode, one.position, bytes(one.text)]);
          model.write(current, one.position, one.text);
        } else if (one.do === 'truncate') {
          host.apply(['truncate', inode, 1]);
          current.content = current.content.slice(0, 1).padEnd(1, '\0');
          current.possible.add(current.content);
        } else if (one.do === 'sync') {
          sync(inode);
          model.sync(current);
        } else {
          if (one.do === 'rename' && one.to === one.name) continue;
          host.apply(one.do === 'rename' ? ['rename', [DATA, one.name], [DATA, one.to]] : ['unlink', DATA, one.name]);
          model.change((names) => {
            names.delete(one.name);
            if (one.do === 'rename') names.set(one.to, current);
          });
        }
      }
      const before = dataOf(host.image()).files;
      for (const [found, content] of Object.entries(before)) expect(content).toBe(model.get(found)?.content);
      host.crash(kind, randomOf(seed));
      const { files } = dataOf(host.image());
      expect(model.allows(files), JSON.stringify(files)).toBe(true);
      host.crash('lose', randomOf(seed));
      expect(dataOf(host.image()).files, 'what survived one crash survives the next').toEqual(files);
    }),
    { numRuns: 2000 },
  );
});

test('faults can tell the truncation of a file from a write to it', () => {
  const host = hostWith(...create(50, 'wal', 'a'));
  expect(host.nameOf(['write', 50, 1, bytes('b')])).toBe('wal');
  expect(host.nameOf(['truncate', 50, 0])).toBe('the length of wal');
});

test('a file whose rename is lost is written under its old name', () => {
  const host = hostWith(...create(10, 'a.tmp', 'one'), { sync: 10 }, ['rename', [DATA, 'a.tmp'], [DATA, 'a']]);
  host.crash('lose', randomOf(1));
  expect(host.nameOf(['write', 10, 0, bytes('two')])).toBe('a.tmp');
});
