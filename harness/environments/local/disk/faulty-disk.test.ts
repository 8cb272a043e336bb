/** Checks the faults of a disk without a mount. */
import { constants } from 'node:fs';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { randomOf } from '../../../core/random.ts';
import { FaultyDisk } from './faulty-disk.ts';
import { ROOT } from './files.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function diskWith(text: string): { readonly disk: FaultyDisk; readonly file: number; content(): string } {
  const disk = new FaultyDisk(randomOf(1));
  const { number } = disk.files.create(ROOT, 'a', { mode: constants.S_IFREG | 0o600, user: 0, group: 0 });
  disk.files.write(number, 0, Buffer.from(text));
  const content = () => Buffer.from(disk.files.lookUp(ROOT, 'a').content.copy()).toString();
  return { disk, file: number, content };
}

test('a failed sync changes nothing, and the next one covers its writes', async () => {
  const { disk, file, content } = diskWith('text');
  disk.failSync(1);
  await expect(disk.sync(file)).rejects.toThrow('EIO');
  expect(disk.failSync(0)).toBe(1);
  await disk.sync(file);
  disk.crash('lose');
  expect(content()).toBe('text');
});

test('a slow sync is durable only when it ends', async () => {
  const { disk, file } = diskWith('text');
  disk.slowSync(1_000);
  const ended = vi.fn();
  disk.sync(file).catch(ended);
  await vi.advanceTimersByTimeAsync(999);
  expect(ended).not.toHaveBeenCalled();
  expect(disk.crash('lose').writes).toBe(2);
  await vi.advanceTimersByTimeAsync(100);
  expect(ended).toHaveBeenCalled();
  expect(disk.files.find(ROOT).names.size).toBe(0);
  expect(disk.slowSync(0)).toBe(1);
});

test('a sync that has begun and a later one fail after the power goes off, when the node has had time to stop', async () => {
  const { disk, file } = diskWith('text');
  disk.slowSync(1_000);
  const begun = disk.sync(file);
  disk.powerOff();
  const codes: string[] = [];
  for (const sync of [begun, disk.sync(file)]) sync.catch(({ code }) => codes.push(code));
  await vi.advanceTimersByTimeAsync(99);
  expect(codes).toEqual([]);
  await vi.advanceTimersByTimeAsync(1);
  expect(codes).toEqual(['EIO', 'EIO']);
  expect(disk.crash('lose').writes).toBe(2);
  disk.slowSync(0);
  await disk.sync(ROOT);
});

test('old writes become durable by themselves, unless the power fails before', async () => {
  const { disk, file, content } = diskWith('old,');
  await vi.advanceTimersByTimeAsync(6_000);
  disk.files.write(file, 4, Buffer.from('new'));
  await vi.advanceTimersByTimeAsync(29_000);
  disk.crash('lose');
  expect(content()).toBe('old,');
  disk.files.write(file, 4, Buffer.from('lost'));
  disk.crash('lose');
  await vi.advanceTimersByTimeAsync(35_000);
  disk.crash('lose');
  expect(content()).toBe('old,');
});

test('counts what a full disk refuses', () => {
  const { disk, file } = diskWith('text');
  disk.setFull(true);
  for (let i = 0; i < 3; i++) {
    expect(() => disk.use((files) => files.write(file, 4, Buffer.from('more')))).toThrow('ENOSPC');
  }
  expect(disk.setFull(false)).toBe(3);
  expect(disk.setFull(false)).toBe(0);
});
