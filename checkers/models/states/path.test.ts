import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Path } from './path.ts';

const elements = fc.array(fc.constantFrom(1, 2, '1'), { maxLength: 12 });

test('sequences of one trie are the same node if and only if they are equal', async () => {
  await fc.assert(
    fc.property(elements, elements, (one, other) => {
      const empty = Path.empty();
      const [a, b] = [one, other].map((list) => list.reduce<Path>((path, element) => path.push(element), empty));
      expect(a === b).toBe(JSON.stringify(one) === JSON.stringify(other));
      expect(a?.id === b?.id).toBe(a === b);
      expect(a?.toArray()).toEqual(one);
      expect(a?.length).toBe(one.length);
      expect(empty.like([...one])).toBe(a);
      const prefix = JSON.stringify(one.slice(0, other.length)) === JSON.stringify(other);
      expect(b && a?.startsWith(b)).toBe(prefix);
    }),
  );
});

test('finds ancestors at any distance', () => {
  let path = Path.empty();
  const all = [path];
  for (let i = 1; i <= 3_000; i++) {
    path = path.push(i % 3);
    all.push(path);
  }
  // Tests only some pairs, because all of them would take too long.
  for (let from = 0; from <= 3_000; from += 37) {
    for (let to = 0; to <= from; to += 11) expect(all[from]?.ancestor(to)).toBe(all[to]);
  }
});
