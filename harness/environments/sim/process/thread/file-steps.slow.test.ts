/** Asynchronous calls of `node:fs` are steps, between which other calls can come. */
import fs from 'node:fs';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { randomOf } from '../../../../core/random.ts';
import { type Files, outcomeOf, startProcess } from '../../../../testing/sim/process/files.ts';
import { HostFiles } from '../../os/file-system.ts';

/** All results of a race, over many seeds. */
async function resultsOf(race: (files: Files) => Promise<unknown>) {
  const results = new Set<unknown>();
  for (let seed = 0; seed < 100; seed++)
    results.add(await race(startProcess(new HostFiles(), '/data', undefined, seed).fs));
  return [...results].sort();
}

const readWhile = async (files: Files, work: Promise<unknown>, look: () => unknown) => {
  await files.promises.access('.');
  await files.promises.access('.');
  const seen = look();
  await work;
  return seen;
};

const races: [name: string, race: (files: Files) => Promise<unknown>, results: unknown[]][] = [
  [
    'two calls of writeFile mix their bytes',
    async ({ promises, readFileSync }) => {
      await Promise.all([promises.writeFile('a', 'aaaa'), promises.writeFile('a', 'bb')]);
      return readFileSync('a', 'utf8');
    },
    ['aaaa', 'bb', 'bbaa'],
  ],
  [
    'appends overtake each other',
    async ({ appendFile, readFileSync }) => {
      await Promise.all(['1', '2'].map((text) => promisify(appendFile)('a', text)));
      return readFileSync('a', 'utf8');
    },
    ['12', '21'],
  ],
  [
    'a read during writeFile finds an empty file',
    async ({ promises, writeFileSync }) => {
      writeFileSync('a', 'old');
      return (await Promise.all([promises.readFile('a', 'utf8'), promises.writeFile('a', 'new')]))[0];
    },
    ['', 'new', 'old'],
  ],
  [
    'a read during a rename finds one of the files',
    async ({ promises, writeFileSync }) => {
      writeFileSync('a', 'old');
      writeFileSync('b', 'new');
      return (await Promise.all([promises.readFile('a', 'utf8'), promises.rename('b', 'a')]))[0];
    },
    ['new', 'old'],
  ],
  [
    'copyFile empties its target first',
    (files) => {
      files.writeFileSync('a', 'old');
      files.writeFileSync('b', 'new');
      return readWhile(files, files.promises.copyFile('b', 'a'), () => files.readFileSync('a', 'utf8'));
    },
    ['', 'new', 'old'],
  ],
  [
    'writeFile has not written when it returns',
    async ({ promises, existsSync, readFileSync }) => {
      const written = promises.writeFile('a', 'x');
      const seen = existsSync('a') ? readFileSync('a', 'utf8') : 'no file';
      await written;
      return seen;
    },
    ['', 'no file'],
  ],
  [
    'a handle is closed only after its calls have ended',
    async ({ promises, readFileSync }) => {
      const handle = await promises.open('a', 'w');
      await Promise.all([handle.writeFile('x'), handle.close()]);
      return readFileSync('a', 'utf8');
    },
    ['x'],
  ],
];

test.each(races)('%s', async (_name, race, results) => {
  expect(await resultsOf(race)).toEqual(results);
});

test('a pool of one thread keeps the order of calls', async () => {
  const { kernel, fs: files } = startProcess();
  kernel.pending.restart(1, '1');
  const fd = files.openSync('a', 'a');
  await Promise.all([...'0123456789'].map((digit) => promisify(files.write)(fd, digit)));
  expect(files.readFileSync('a', 'utf8')).toBe('0123456789');
});

const { O_WRONLY, O_CREAT, O_DSYNC, O_DIRECT } = fs.constants;

test.each([
  ['as', 'abc'],
  ['as+', 'abc'],
  ['rs+', 'abc'],
  [O_WRONLY | O_DSYNC, 'abc'],
  ['a', ''],
])('writes with the flags %s leave "%s" after a power failure', async (flags, kept) => {
  const { host, fs: files } = startProcess();
  files.writeFileSync('a', '', { flush: true });
  const handle = await files.promises.open('a', flags);
  const durable = () => {
    host.crash('lose', randomOf(1));
    return startProcess(host).fs.readFileSync('a', 'utf8');
  };
  files.writeSync(handle.fd, 'a');
  await handle.write('b');
  await handle.writev([Buffer.from('c')]);
  expect(durable()).toBe(kept);
});

test.runIf(O_DIRECT !== undefined)('a flag that is not simulated is named', () => {
  const { kernel, fs: files } = startProcess();
  expect(() => files.openSync('a', O_WRONLY | O_CREAT | O_DIRECT)).toThrow('fs.open with O_DIRECT cannot be simulated');
  expect(kernel.effects).toContain('unsupported');
});

test('an aborted call does nothing, and wrong arguments throw at once', async () => {
  const { fs: files } = startProcess();
  const signal = AbortSignal.abort();
  expect(await outcomeOf(() => files.promises.writeFile('a', 'x', { signal }))).toMatchObject({ code: 'ABORT_ERR' });
  expect(await outcomeOf(() => files.promises.readFile('a', { signal }))).toMatchObject({ code: 'ABORT_ERR' });
  expect(files.existsSync('a')).toBe(false);
  expect(() => Reflect.apply(files.readFile, undefined, ['a'])).toThrow(/callback|"cb"/);
  expect(() => Reflect.apply(files.readFile, undefined, [undefined, () => 0])).toThrow('"path"');
  expect(() => Reflect.apply(files.writeFile, undefined, ['a', 5, () => 0])).toThrow('"data"');
});
