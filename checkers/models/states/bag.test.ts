import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Element } from '../../../histories/vocabularies.ts';
import { Bag, hashOf } from './bag.ts';

const element = fc.constantFrom<Element>(1, 2, 3, 10, -1, '1', '2', 'b', '');
/** Whether an element is added or removed, and the element. */
const steps = fc.array(fc.tuple(fc.boolean(), element), { maxLength: 30 });

function sorted(elements: readonly Element[]): Element[] {
  const numbers = elements.filter((one) => typeof one === 'number').sort((a, b) => a - b);
  return [...numbers, ...elements.filter((one) => typeof one === 'string').sort()];
}

test.each([
  ['good', hashOf],
  ['zero', () => 0],
])('with a %s hash, bags have the same id if and only if they are equal', async (_name, hash) => {
  await fc.assert(
    fc.property(fc.array(steps, { minLength: 2, maxLength: 6 }), (runs) => {
      const empty = Bag.empty(hash);
      const idOf = new Map([['[]', empty.id]]);
      const contentOf = new Map([[empty.id, '[]']]);
      for (const run of runs) {
        let bag = empty;
        let content: Element[] = [];
        for (const [put, what] of run) {
          const at = content.indexOf(what);
          expect(bag.has(what)).toBe(at >= 0);
          bag = put ? bag.with(what) : bag.without(what);
          content = sorted(put ? [...content, what] : content.filter((_, i) => i !== at));
          const text = JSON.stringify(content);
          expect(bag.toArray()).toEqual(content);
          expect(bag.elements()).toEqual([...new Set(content)]);
          expect([bag.size, bag.least]).toEqual([content.length, content[0]]);
          expect(idOf.get(text) ?? bag.id).toBe(bag.id);
          expect(contentOf.get(bag.id) ?? text).toBe(text);
          idOf.set(text, bag.id);
          contentOf.set(bag.id, text);
          expect(empty.like(content).equals(bag)).toBe(true);
        }
      }
    }),
  );
});

test('a bag is within another one if it contains no element more often', async () => {
  await fc.assert(
    fc.property(fc.array(element, { maxLength: 12 }), fc.array(element, { maxLength: 12 }), (one, other) => {
      const empty = Bag.empty();
      const times = (list: readonly Element[], what: Element): number => list.filter((it) => it === what).length;
      expect(empty.like(one).isWithin(empty.like(other))).toBe(one.every((it) => times(one, it) <= times(other, it)));
      expect(empty.like(one).isWithin(empty.like([...other, ...one]))).toBe(true);
    }),
  );
});

test('bags of thousands of elements are equal, whatever the order of the additions', () => {
  const empty = Bag.empty();
  const ascending = Array.from({ length: 5_000 }, (_, i) => i);
  const shuffled = ascending.map((i) => (i * 1_237) % 5_000);
  const all = empty.like(shuffled);
  expect(all.equals(empty.like(ascending))).toBe(true);
  expect(all.toArray()).toEqual(ascending);
  const without = shuffled.slice(0, 4_990).reduce((bag, element) => bag.without(element), all);
  expect(without.equals(empty.like(shuffled.slice(4_990)))).toBe(true);
  expect(without.isWithin(all)).toBe(true);
});
