import * as fc from 'fast-check';
import { pack, unpack } from 'msgpackr';
import { expect, test } from 'vitest';
import { packSmall, unpackSmall } from './small-pack.ts';

const edges = [7, 8, 16, 31, 32, 53].flatMap((bits) => [2 ** bits - 1, 2 ** bits]);
const small = fc.oneof(fc.constantFrom(0, 0.5, null, true, false, ...edges), fc.nat(), fc.string({ maxLength: 12 }));
const lists = fc.array(fc.oneof(small, fc.array(small, { maxLength: 3 })), { maxLength: 6 });

test('a short list has the bytes of msgpackr, and is refused if it is cut off or continues', async () => {
  await fc.assert(
    fc.property(lists, fc.nat(), (list, cut) => {
      const bytes = pack(list);
      expect([...(packSmall(list) ?? [])]).toEqual([...bytes]);
      expect(unpackSmall(bytes)).toEqual(list);
      expect(unpackSmall(bytes.subarray(0, cut % bytes.length))).toBeUndefined();
      expect(unpackSmall(Uint8Array.of(...bytes, 0))).toBeUndefined();
    }),
  );
});

test('other values are left to msgpackr', () => {
  const long = [Array(16).fill(0), Array(15).fill([0.5, 0.5]), 'thirteen long'];
  for (const value of [-1, 'é', {}, undefined, 1n, Uint8Array.of(1), ...long]) {
    expect(packSmall([[value], 1])).toBeUndefined();
    expect(unpackSmall(pack([[value], 1]))).toBeUndefined();
  }
});

test('a list with any changed byte is refused, or read as msgpackr reads it', () => {
  const original = pack([1, 'n1', [300, null], 2 ** 40]);
  for (const at of original.keys()) {
    const read = Array.from({ length: 256 }, (_, byte) => original.with(at, byte)).filter(unpackSmall);
    expect(read.map(unpackSmall)).toEqual(read.map((bytes) => unpack(bytes)));
  }
});
