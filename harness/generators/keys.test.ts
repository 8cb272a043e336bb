import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { countEach, invoked, run } from '../testing/generators.ts';
import { type Generator, limit, map, onThreads, ops, repeat, rotatingKeys, sequence, sleep, unfold } from './index.ts';

interface Keyed {
  readonly key: number;
  readonly n?: number;
}

function keys(keyCount: number, opsPerKey: number, generatorOf: (key: number) => Generator<Keyed>): Generator<Keyed> {
  return rotatingKeys({ keyCount, opsPerKey, generatorOf, keyOf: (op) => op.key });
}

const plain = (key: number) => repeat<Keyed>({ key });

describe('rotatingKeys', () => {
  test('replaces each key after exactly opsPerKey operations', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 6 }),
        fc.integer({ min: 1, max: 9 }),
        fc.integer({ min: 1, max: 5 }),
        fc.nat(300),
        (keyCount, opsPerKey, concurrency, total) => {
          const used = invoked(limit(total, keys(keyCount, opsPerKey, plain)), { concurrency }).map(({ key }) => key);
          expect(used).toHaveLength(total);
          const counts = countEach(used);
          const full = [...counts.values()].filter((count) => count === opsPerKey).length;
          expect(Math.max(0, ...counts.values())).toBeLessThanOrEqual(opsPerKey);
          expect(counts.size - full).toBeLessThanOrEqual(keyCount);
          // A new key gets its number when another is replaced. So no number is skipped, except keys in use without
          // operations.
          expect(Math.max(-1, ...used)).toBeLessThan(keyCount + full);
        },
      ),
    );
  });

  test('never uses more than keyCount keys at the same time', () => {
    const left = new Map<number, number>();
    let inUse = 0;
    for (const { key } of invoked(limit(2000, keys(3, 20, plain)))) {
      const remaining = left.get(key) ?? 20;
      expect(remaining).toBeGreaterThan(0);
      if (remaining === 20) inUse++;
      if (remaining === 1) inUse--;
      left.set(key, remaining - 1);
      expect(inUse).toBeLessThanOrEqual(3);
    }
  });

  test('chooses all keys in use equally often', () => {
    // Binomial with p = 1/4 and n = 8000: the standard deviation is 38.7, and five of them are 194.
    const counts = countEach(invoked(limit(8000, keys(4, 100_000, plain))).map(({ key }) => key));
    for (const count of counts.values()) expect(Math.abs(count - 2000)).toBeLessThan(194);
  });

  test('chooses a key equally often even if it is usually pending', () => {
    // Key 0 may use only one of ten threads, which is usually busy. Binomial with p = 1/2 and n = 4000: the standard
    // deviation is 31.6, and five of them are 158.
    const uneven = (key: number) => (key === 0 ? onThreads((thread) => thread === 0, plain(key)) : plain(key));
    const counts = countEach(invoked(limit(4000, keys(2, 100_000, uneven)), { concurrency: 10 }).map(({ key }) => key));
    expect(Math.abs((counts.get(0) ?? 0) - 2000)).toBeLessThan(158);
  });

  test('skips no key number if a key ends while all threads are busy', () => {
    const single = (key: number) => ops([{ key }]);
    const used = invoked(limit(4, keys(1, 5, single)), { concurrency: 1 });
    expect(used.map(({ key }) => key)).toEqual([0, 1, 2, 3]);
  });

  test('passes events only to the generator of their key, and drops late events of replaced keys', () => {
    const counting = (key: number) =>
      unfold<number, Keyed>(0, {
        next: (n) => ({ op: { key, n }, state: n }),
        update: (n, { type, op }) => {
          expect(op.key).toBe(key);
          return type === 'ok' ? n + 1 : n;
        },
      });
    const events = run(limit(500, keys(2, 7, counting)), { concurrency: 5 });
    const completed = new Map<number, number>();
    for (const { type, op } of events) {
      if (type === 'invoke') expect(op.n).toBe(completed.get(op.key) ?? 0);
      else completed.set(op.key, (completed.get(op.key) ?? 0) + 1);
    }
  });

  test('replaces a key whose generator ends early, and waits for one that is pending', () => {
    const short = (key: number) =>
      sequence<Keyed>(
        sleep(1000),
        map((n) => ({ key, n }), ops([0, 1])),
      );
    const counts = countEach(invoked(limit(100, keys(3, 5, short))).map(({ key }) => key));
    expect(counts.size).toBeGreaterThanOrEqual(50);
    expect(Math.max(...counts.values())).toBe(2);
  });

  test('ends if the generators of new keys have no operations', () => {
    expect(invoked(keys(2, 5, () => ops<Keyed>([])))).toEqual([]);
  });

  test.each([
    [0, 5],
    [2, 0],
  ])('refuses %d keys with %d operations each', (keyCount, opsPerKey) => {
    expect(() => keys(keyCount, opsPerKey, plain)).toThrow('must be at least 1');
  });
});
