/** Checks syncs of ranges. file-system.slow.test.ts has the kinds of crashes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { randomOf } from '../../../core/random.ts';
import { FileData } from './file-data.ts';

const small = fc.integer({ min: 0, max: 12 });
const change = fc.oneof(
  fc.record({ position: small, bytes: fc.uint8Array({ min: 1, minLength: 1, maxLength: 6 }) }),
  fc.record({ length: small }),
);

// A few overlapping writes and truncations have each order that matters, and no byte is 0, so a hole shows.
test('a sync of a range keeps its bytes and no others, and changes nothing for a reader', async () => {
  await fc.assert(
    fc.property(fc.array(change), small, small, (changes, start, size) => {
      const data = new FileData();
      for (const [number, one] of changes.entries()) data.write(number, one);
      const written = [...data.read().copy()];
      data.makeDurable(changes.length, { start, end: start + size });
      expect([...data.read().copy()]).toEqual(written);
      data.crash('lose', randomOf(1));
      const kept = data.read().copy();
      expect(written.map((_, at) => kept[at] ?? 0)).toEqual(
        written.map((byte, at) => (at >= start && at < start + size ? byte : 0)),
      );
    }),
  );
});

test('a failed sync of a range drops only its bytes', () => {
  const [data, range] = [new FileData(), { start: 1, end: 2 }];
  data.write(1, { position: 0, bytes: Uint8Array.of(1, 2, 3) });
  data.drop(1, range);
  expect([data.isDurable(1, range), data.isDurable(1)]).toEqual([true, false]);
  data.makeDurable(1);
  data.crash('lose', randomOf(1));
  expect([...data.read().copy()]).toEqual([1, 0, 3]);
});

test.each([
  ['after the sync', 2, 1],
  ['during the sync', 2, 1],
  ['after the sync', 4096, 0],
  ['during the sync', 4096, 0],
])('a write %s to byte %i leaves the dropped byte as %i', (when, position, kept) => {
  const data = new FileData();
  data.write(1, { position: 0, bytes: Uint8Array.of(1) });
  if (when === 'after the sync') data.drop(1);
  data.write(2, { position, bytes: Uint8Array.of(2) });
  if (when === 'during the sync') data.drop(1);
  data.makeDurable(2);
  expect(data.crash('lose', randomOf(1)).writes).toBe(1 - kept);
  const content = data.read().copy();
  expect([content[0], content[position], content.length]).toEqual([kept, 2, position + 1]);
});
