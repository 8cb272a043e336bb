/** Checks the power failures that keep later writes without earlier ones. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { randomOf } from '../../../core/random.ts';
import type { CrashKind } from '../../disk-faults.ts';
import { HostDisk } from '../disk.ts';
import { type DataChange, FileData } from './file-data.ts';

const PAGE = 4096;
const filled = (position: number, size: number, byte: number) => ({ position, bytes: new Uint8Array(size).fill(byte) });

function afterCrash(syncedBytes: number, changes: readonly DataChange[], kind: CrashKind, seed: number) {
  const data = new FileData();
  data.replace(filled(0, syncedBytes, 1));
  for (const [number, change] of changes.entries()) data.write(number, change);
  data.crash(kind, randomOf(seed));
  return data.read().copy();
}

const bySeeds = (stateOf: (seed: number) => string) =>
  [...new Set(Array.from({ length: 200 }, (_, seed) => stateOf(seed)))].sort();

test.for([
  ['tear-unordered', ['1 1', '1 3', '2 1', '2 3']],
  ['keep-last', ['1 3']],
  ['tear-sectors', ['1 1', '2 1']],
] as const)('%s leaves a record and its later mark as %j', ([kind, states]) => {
  const stateOf = (seed: number) => {
    const bytes = afterCrash(2 * PAGE, [filled(PAGE, 8, 2), filled(0, 8, 3)], kind, seed);
    return `${bytes[PAGE]} ${bytes[0]}`;
  };
  expect(bySeeds(stateOf)).toEqual(states);
});

test('appends get no gaps, and each page is as it was at one moment', async () => {
  const write = fc.record({
    back: fc.oneof(fc.constant(0), fc.nat(3 * PAGE)),
    size: fc.integer({ min: 1, max: 6000 }),
  });
  const kinds = fc.constantFrom<CrashKind>('tear-unordered', 'keep-last');
  await fc.assert(
    fc.property(fc.nat(2 * PAGE), fc.array(write, { maxLength: 6 }), kinds, fc.nat(), (synced, writes, kind, seed) => {
      let content = Buffer.alloc(synced, 1);
      const moments = [content];
      const changes = writes.map(({ back, size }, at) => {
        const change = filled(Math.max(0, content.length - back), size, at + 2);
        const { position, bytes } = change;
        content = Buffer.concat([content.subarray(0, position), bytes, content.subarray(position + size)]);
        moments.push(content);
        return change;
      });
      const kept = afterCrash(synced, changes, kind, seed);
      expect(kept.length).toBeGreaterThanOrEqual(synced);
      for (let start = 0; start < kept.length; start += PAGE) {
        const page = kept.subarray(start, start + PAGE);
        expect(moments.some((moment) => moment.subarray(start, start + page.length).equals(page))).toBe(true);
      }
    }),
  );
});

test('the files of a protocol keep any prefixes of their writes', () => {
  const stateOf = (seed: number) => {
    const disk = new HostDisk(randomOf(seed), () => 0);
    disk.fileToWrite('log').append(Buffer.from('ab'));
    disk.fileToWrite('head').replace(Buffer.from('new'));
    disk.crash('tear');
    return ['log', 'head'].map((name) => Buffer.from(disk.file(name).read() ?? []).toString()).join('/');
  };
  expect(bySeeds(stateOf)).toEqual(['/', '/new', 'a/', 'a/new', 'ab/', 'ab/new']);
});
