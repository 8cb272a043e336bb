/** Tests of the disk of node processes: what a new process finds after syncs, kills and torn writes. */
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { NoSpace } from '../../../../targets/runtime.ts';
import { randomOf } from '../../../core/random.ts';
import { ProcessDisk } from './disk.ts';
import { NodeCounters } from './messages.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'harness-files-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const read = (disk: ProcessDisk, file = 'log'): string | undefined => {
  const bytes = disk.read(file);
  return bytes && new TextDecoder().decode(bytes);
};

function machine(seed = 1) {
  const counters = new NodeCounters();
  const disk = new ProcessDisk({
    directory,
    counters,
    random: randomOf(seed),
    settings: { syncDelayMs: 0, failureRate: 0, isFull: false },
  });
  const sync = (file = 'log') => new Promise<Error | undefined>((resolve) => disk.sync(file, resolve));
  return { disk, sync, counters };
}

type Step = readonly ['append' | 'write', string] | 'sync';

/** Runs the steps in one process, and then reads the file in the same and in a new process. */
async function after(steps: readonly Step[]) {
  const { disk, sync } = machine();
  for (const step of steps) {
    if (step === 'sync') expect(await sync()).toBeUndefined();
    else disk[step[0]]('log', bytesOf(step[1]));
  }
  return { own: read(disk), later: read(machine().disk) };
}

describe('a file', () => {
  test.each<[string, readonly Step[], string | undefined, string | undefined]>([
    ['that does not exist', [], undefined, undefined],
    ['that was never synced', [['append', 'a']], 'a', undefined],
    ['with appends', [['append', 'a'], ['append', 'b'], 'sync', ['append', 'c']], 'abc', 'ab'],
    ['synced twice', [['append', 'a'], 'sync', ['append', 'b'], 'sync'], 'ab', 'ab'],
    ['synced without changes', [['append', 'a'], 'sync', 'sync'], 'a', 'a'],
    ['replaced', [['append', 'long ago'], 'sync', ['write', 'now'], 'sync'], 'now', 'now'],
    ['replaced and appended to', [['write', 'a'], ['append', 'b'], 'sync', ['append', 'c'], 'sync'], 'abc', 'abc'],
    ['replaced without a sync', [['write', 'a'], 'sync', ['write', 'b'], ['append', 'c']], 'bc', 'a'],
    ['replaced by an empty one', [['write', 'a'], 'sync', ['write', ''], 'sync'], '', ''],
  ])('%s', async (_, steps, own, later) => {
    expect(await after(steps)).toEqual({ own, later });
  });

  test('may have any name', async () => {
    const { disk, sync } = machine();
    for (const name of ['a/b', '..', 'ü']) {
      disk.write(name, bytesOf(name));
      await sync(name);
    }
    expect(['a/b', '..', 'ü'].map((name) => read(machine().disk, name))).toEqual(['a/b', '..', 'ü']);
    expect(readdirSync(directory)).toHaveLength(3);
  });

  test('does not change with the bytes of the caller', async () => {
    const { disk, sync } = machine();
    const bytes = bytesOf('good');
    disk.append('log', bytes);
    bytes.fill(0);
    await sync();
    expect(read(machine().disk)).toBe('good');
  });
});

test('a torn write keeps the earlier writes and a part of itself', async () => {
  const texts = new Set<string | undefined>();
  for (let seed = 1; seed <= 40; seed++) {
    rmSync(directory, { recursive: true, force: true });
    directory = mkdtempSync(join(tmpdir(), 'harness-files-'));
    const { disk, sync } = machine(seed);
    disk.append('log', bytesOf('kept,'));
    await sync();
    for (const text of ['one,', 'two,']) disk.append('log', bytesOf(text));
    const { bytes: lost, writes } = disk.powerFailure('tear');
    const text = read(machine().disk) ?? '';
    expect('kept,one,two,'.startsWith(text)).toBe(true);
    expect(lost).toBe('kept,one,two,'.length - text.length);
    expect(['kept,', 'kept,one,', 'kept,one,two,']).not.toContain(text);
    expect(writes).toBe(text.startsWith('kept,one,') ? 1 : 2);
    texts.add(text);
  }
  expect(texts.size).toBe(6);
});

test('a replacement is never torn', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const { disk, sync } = machine(seed);
    disk.write('log', bytesOf('old'));
    await sync();
    disk.write('log', bytesOf('newer'));
    expect(disk.powerFailure('tear')).toEqual({ writes: 1, bytes: 5 });
    expect(read(machine().disk)).toBe('old');
  }
});

test('a power failure during a sync counts the write if and only if it is lost', async () => {
  for (const change of ['append', 'write'] as const) {
    for (let turns = 0; turns < 20; turns++) {
      const { disk } = machine();
      const name = `${change}-${turns}`;
      disk.write(name, bytesOf('old'));
      await new Promise((resolve) => disk.sync(name, resolve));
      disk[change](name, bytesOf('new'));
      disk.sync(name, () => undefined);
      for (let turn = 0; turn < turns; turn++) await new Promise((resolve) => setImmediate(resolve));
      const { writes } = disk.powerFailure('lose');
      expect(Buffer.from(machine().disk.read(name) ?? []).toString() === 'old').toBe(writes === 1);
    }
  }
  // A call of the last sync may still be in another thread, and the directory is removed next.
  await vi.waitFor(() => expect(process.getActiveResourcesInfo()).not.toContain('FSReqPromise'), 20_000);
});

test('no sync completes after a power failure', async () => {
  const { disk } = machine();
  disk.append('log', bytesOf('lost'));
  let answers = 0;
  disk.sync('log', () => answers++);
  disk.powerFailure('lose');
  disk.sync('log', () => answers++);
  await new Promise((resolve) => setImmediate(resolve));
  expect(answers).toBe(0);
});

test('syncs fail with the given probability, and a later sync covers their writes', async () => {
  const { disk, sync, counters } = machine();
  disk.configure({ syncDelayMs: 0, failureRate: 0.5, isFull: false });
  let failed = 0;
  for (let i = 0; i < 100; i++) {
    disk.append('log', bytesOf('x'));
    if ((await sync()) !== undefined) failed++;
  }
  expect(failed).toBeGreaterThan(25);
  expect(failed).toBeLessThan(75);
  expect(counters).toMatchObject({ syncs: 100, syncsFailed: failed });
  disk.configure({ syncDelayMs: 0, failureRate: 0, isFull: false });
  disk.append('log', bytesOf('x'));
  expect(await sync()).toBeUndefined();
  expect(read(machine().disk)).toBe('x'.repeat(101));
});

test('a full disk refuses only syncs with new data', async () => {
  const { disk, sync, counters } = machine();
  disk.append('log', bytesOf('a'));
  await sync();
  disk.configure({ syncDelayMs: 0, failureRate: 0, isFull: true });
  expect(await sync()).toBeUndefined();
  disk.append('log', bytesOf('b'));
  expect(await sync()).toBeInstanceOf(NoSpace);
  expect(counters).toMatchObject({ syncsFailed: 0, syncsRefused: 1 });
  expect([read(disk), read(machine().disk)]).toEqual(['ab', 'a']);
});

test.runIf(existsSync('/dev/full'))('reports a real full disk as NoSpace', async () => {
  symlinkSync('/dev/full', join(directory, 'f-log'));
  const { disk, sync } = machine();
  disk.append('log', bytesOf('x'));
  const error = await sync();
  expect(error).toBeInstanceOf(NoSpace);
  expect(error?.message).toMatch(/^sync failed: ENOSPC: no space left on device/);
});

test.skipIf(process.getuid?.() === 0)('reports a real disk error', async () => {
  const { disk, sync } = machine();
  chmodSync(directory, 0o500);
  disk.append('log', bytesOf('x'));
  expect((await sync())?.message).toMatch(/^sync failed: .*EACCES/);
  chmodSync(directory, 0o700);
});
