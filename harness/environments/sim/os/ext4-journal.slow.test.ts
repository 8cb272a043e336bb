/** The states of a disk with ext4, as examples and against a slow definition that tries each end of the journal. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { DiskState } from '../../../../nemesis/faults.ts';
import type { FileSystem } from '../../../../targets/target.ts';
import { randomOf } from '../../../core/random.ts';
import { ALL_DATA } from './file-data.ts';
import { HostFiles, ROOT } from './file-system.ts';

const PAGE = 4096;
const KINDS: readonly DiskState[] = ['lose', 'lose-names', 'tear', 'keep-last', 'reorder'];

/** `append a xy` adds two pages, `tail a x` adds 1,024 bytes, and `put a x` overwrites the first page. */
type Step = readonly [verb: string, name: string, more: string];
const stepsOf = (script: string): Step[] =>
  script.split(', ').map((step) => {
    const [verb = '', name = '', more = ''] = step.split(' ');
    return [verb, name, more];
  });

/** Each file by name, with a letter for each page, or for each 1,024 bytes. `_` stands for zeros. */
function afterCrash(
  steps: readonly Step[],
  kind: DiskState,
  seed: number,
  fileSystem: FileSystem,
  unit = PAGE,
): string {
  let [nowMs, last] = [0, ROOT];
  const disk = new HostFiles('/', () => nowMs, undefined, fileSystem);
  const files = new Map([['.', { inode: ROOT, size: 0 }]]);
  for (const [verb, name, more] of steps) {
    if (verb === 'create') {
      files.set(name, { inode: ++last, size: 0 });
      disk.apply(['create', last, 'file']);
      disk.apply(['link', ROOT, name, last]);
    }
    const file = files.get(name) ?? expect.unreachable(`no file ${name}`);
    const bytes = Buffer.from([...more].map((letter) => letter.repeat(verb === 'tail' ? 1024 : PAGE)).join(''));
    if (verb === 'put') disk.apply(['write', file.inode, 0, bytes]);
    if (verb === 'append' || verb === 'tail') disk.apply(['write', file.inode, file.size, bytes]);
    if (verb === 'append' || verb === 'tail') file.size += bytes.length;
    if (verb === 'empty' && file.size > 0) disk.apply(['truncate', file.inode, 0]);
    if (verb === 'empty') file.size = 0;
    if (verb === 'close') disk.closed(file.inode);
    if (verb === 'remove') disk.apply(['unlink', ROOT, name]);
    if (verb === 'rename') disk.apply(['rename', [ROOT, name], [ROOT, more]]);
    if (verb === 'rename') files.set(more, file);
    if (verb === 'wait') nowMs += 5_000;
    const sync = verb.endsWith('sync') ? disk.file(file.inode, verb === 'sync' ? undefined : ALL_DATA) : undefined;
    sync?.makeDurable(sync.lastWrite);
  }
  disk.crash(kind, randomOf(seed));
  const [root, ...others] = disk.image();
  const textOf = (number: number): string => {
    const entry = others.find(({ inode }) => inode === number);
    const content = entry?.type === 'file' ? entry.content : expect.unreachable();
    const letters = Buffer.from(content.filter((_, at) => at % unit === 0)).toString();
    return letters.replaceAll('\0', '_') + (content.length % unit === 0 ? '' : '~');
  };
  const names = root?.type === 'directory' ? root.entries : [];
  return names
    .map(([name, number]) => `${name}=${textOf(number)}`)
    .sort()
    .join(' ');
}

const OLD = 'create a, append a o, sync a';

test.for([
  ['a rename that replaces a file has its data', `${OLD}, create b, append b n, rename b a, sync .`, ['a=n']],
  ['one to a new name need not', 'create b, append b n, rename b a, sync .', ['a=', 'a=n']],
  ['nor one after overwrites', `${OLD}, create b, append b o, sync b, put b n, rename b a, sync .`, ['a=n', 'a=o']],
  ['a rename is not durable at once', `${OLD}, create b, append b n, sync b, rename b a`, ['a=n', 'a=o b=n']],
  ['but after 5 s', `${OLD}, create b, append b n, rename b a, wait .`, ['a=n']],
  ['and after the sync of a changed file', `${OLD}, create b, append a n, sync a`, ['a=on b=']],
  ['but not of a clean one', `${OLD}, create b, sync a`, ['a=o', 'a=o b=']],
  ['fsync after an overwrite stores names', `${OLD}, create b, put a n, sync a`, ['a=n b=']],
  ['fdatasync does not', `${OLD}, create b, put a n, datasync a`, ['a=n', 'a=n b=']],
  ['nor the rename of its own file', `${OLD}, rename a b, datasync b`, ['a=o', 'b=o']],
  ['unless the file has grown', `${OLD}, create b, tail a nnnn, datasync a`, ['a=on b=']],
  ['a file that was emptied can stay empty', `${OLD}, empty a, append a n, sync .`, ['a=', 'a=n']],
  ['unless a commit follows its close', `${OLD}, empty a, append a n, close a, sync .`, ['a=n']],
  ['an overwrite can overtake a name', `${OLD}, create b, put a n`, ['a=n', 'a=n b=', 'a=o', 'a=o b=']],
  [
    'and a truncation',
    `${OLD}, create b, append b o, sync b, empty b, put a n`,
    ['a=n b=', 'a=n b=o', 'a=o b=', 'a=o b=o'],
  ],
  ['an append cannot', `${OLD}, create b, append a n`, ['a=o', 'a=o b=', 'a=on b=']],
  ['an append ends with a page', `${OLD}, append a xy`, ['a=o', 'a=ox', 'a=oxy']],
] as const)('%s', ([, script, states]) => {
  const seeds = Array.from({ length: 30 }, (_, seed) => seed);
  const found = KINDS.flatMap((kind) => seeds.map((seed) => afterCrash(stepsOf(script), kind, seed, 'ext4')));
  expect([...new Set(found)].sort()).toEqual(states);
});

test('an append within the last page can read as zeros', () => {
  const steps = stepsOf('create a, tail a o, sync a, tail a n');
  const found = Array.from({ length: 30 }, (_, seed) => afterCrash(steps, 'reorder', seed, 'ext4', 1024));
  expect([...new Set(found)].sort()).toEqual(['a=o', 'a=o_', 'a=on']);
});

interface File {
  /** After each step. */
  readonly contents: string[];
  /** If the journal survives up to one of these steps, the content is not older than that step. */
  readonly floors: number[];
  synced: number;
  changed: number;
  named: number;
  isEmptied: boolean;
}

/** Whether ext4 allows this state. For scripts without overwrites. */
function isAllowed(steps: readonly Step[], state: string): boolean {
  const [names, all]: [Map<string, File>[], File[]] = [[new Map()], []];
  let committed = 0;
  for (const [before, [verb, name, more]] of steps.entries()) {
    const [at, now] = [before + 1, new Map(names.at(-1))];
    if (verb === 'create') {
      const file = { contents: Array(at).fill(''), floors: [], synced: 0, changed: 0, named: at, isEmptied: false };
      all.push(file);
      now.set(name, file);
    }
    const file = now.get(name);
    for (const one of all) {
      const old = one.contents[before] ?? '';
      one.contents.push(one !== file ? old : verb === 'append' ? old + more : verb === 'empty' ? '' : old);
    }
    if (verb === 'wait' || (verb === 'sync' && name === '.')) committed = at;
    names.push(now);
    if (file === undefined) continue;
    const hasChanged = file.contents[at] !== file.contents[before];
    if (hasChanged) file.changed = at;
    if (hasChanged && verb === 'empty') file.isEmptied = true;
    const isFlushed = (verb === 'rename' && now.has(more)) || (verb === 'close' && file.isEmptied);
    if (isFlushed || (hasChanged && verb === 'empty')) file.floors.push(at);
    if (verb === 'close') file.isEmptied = false;
    if (verb === 'sync') committed = Math.max(committed, file.changed > file.synced ? at : file.named);
    if (verb === 'sync') file.synced = at;
    if (verb === 'remove' || verb === 'rename') now.delete(name);
    if (verb === 'rename') now.set(more, Object.assign(file, { named: at }));
  }
  const found = new Map(state.matchAll(/(\w)=(\S*)/g).map(([, name = '', text = '']) => [name, text]));
  const fits = ({ contents, floors, synced }: File, text: string | undefined, end: number): boolean => {
    const first = Math.max(synced, ...floors.filter((floor) => floor <= end));
    const isWithin = (old: string, at: number) => text?.startsWith(old) && contents[first + at + 1]?.startsWith(text);
    const possible = contents.slice(first, Math.max(first, end) + 1);
    return possible.some((old, at) => old === text || (first + at < end && isWithin(old, at)));
  };
  return names.some(
    (now, end) =>
      end >= committed && now.size === found.size && [...now].every(([name, file]) => fits(file, found.get(name), end)),
  );
}

/** Leaves out the steps that would fail, and all waits but the first, because data is written back after 30 s. */
function possible(drawn: readonly Step[]): readonly Step[] {
  const names = new Set<string>();
  return drawn.flatMap<Step>(([verb, name, other], at) => {
    if (verb === 'wait') return drawn.findIndex(([one]) => one === 'wait') === at ? [['wait', '.', '']] : [];
    if (verb === 'directory') return [['sync', '.', '']];
    if (!names.has(name)) return names.add(name) && [['create', name, '']];
    if (verb === 'rename' && other === name) return [];
    if (verb === 'rename' || verb === 'remove') names.delete(name);
    if (verb === 'rename') names.add(other);
    const letter = String.fromCharCode(65 + at);
    return [[verb, name, verb === 'rename' ? other : verb === 'append' ? letter.repeat(1 + (at % 2)) : '']];
  });
}

// Three names and a dozen steps contain each pair of rules, such as a flush before a truncation that a sync commits.
test('each state that the disk draws is one that ext4 allows, and the default disk draws others', async () => {
  const name = fc.constantFrom('a', 'b', 'c');
  const verb = fc.constantFrom(
    'append',
    'append',
    'append',
    'empty',
    'close',
    'rename',
    'remove',
    'sync',
    'directory',
    'wait',
  );
  const scripts = fc.array(fc.tuple(verb, name, name), { minLength: 4, maxLength: 16, size: 'max' }).map(possible);
  let others = 0;
  await fc.assert(
    fc.property(scripts, fc.constantFrom(...KINDS), fc.nat(), (steps, kind, seed) => {
      const state = afterCrash(steps, kind, seed, 'ext4');
      expect(isAllowed(steps, state), state).toBe(true);
      if (!isAllowed(steps, afterCrash(steps, kind, seed, 'posix'))) others++;
    }),
    { numRuns: 1_500 },
  );
  expect(others).toBeGreaterThan(100);
});
