/**
 * Merging states is commutative, associative and idempotent, so replicas that have received the same writes reach the
 * same state, in any order and with duplicates. The tests use only states that coordinators can produce.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  add,
  compareStamps,
  covers,
  digestOf,
  discard,
  dottedVersionVectors,
  EMPTY_STATE,
  greatestCounter,
  join,
  type KeyState,
  newestOf,
  sameState,
  singleVersion,
  totalOrder,
} from '../versions.ts';

const ACTORS = ['n1.1', 'n2.1', 'n3.4'];
const actor = fc.constantFrom(...ACTORS);

const orderedState = fc.oneof(
  fc.constant(EMPTY_STATE),
  fc
    .record({ counter: fc.integer({ min: 1, max: 4 }), by: actor, value: fc.option(fc.integer({ min: 1, max: 3 })) })
    .map(({ counter, by, value }) => singleVersion({ value, stamp: [counter, by] })),
);

/** A few writes of one key by several coordinators, each after reading the state of some replica. */
const step = fc.record({ by: fc.nat(ACTORS.length - 1), reads: fc.boolean(), removes: fc.boolean(), of: fc.nat(9) });
const dottedStates = fc.array(step, { minLength: 1, maxLength: 8 }).map((steps) => {
  const own: KeyState[] = ACTORS.map(() => EMPTY_STATE);
  const all: KeyState[] = [EMPTY_STATE];
  steps.forEach(({ by, reads, removes, of }, at) => {
    const seen = reads ? (all[of % all.length] ?? EMPTY_STATE).seen : {};
    const left = discard(own[by] ?? EMPTY_STATE, seen);
    const state = removes ? left : add(left, { value: at, stamp: [at + 1, ACTORS[by] ?? ''] });
    own[by] = state;
    all.push(state);
  });
  return all;
});
const three = <T>(states: fc.Arbitrary<readonly T[]>) =>
  states.chain((list) => fc.tuple(fc.constantFrom(...list), fc.constantFrom(...list), fc.constantFrom(...list)));

describe.each([
  ['ordered', totalOrder, fc.tuple(orderedState, orderedState, orderedState)],
  ['dotted', dottedVersionVectors, three(dottedStates)],
] as const)('%s versions merge', (_name, { merge }, states) => {
  const laws: [string, (a: KeyState, b: KeyState, c: KeyState) => [KeyState, KeyState]][] = [
    ['in any order', (a, b) => [merge(a, b), merge(b, a)]],
    ['in any grouping', (a, b, c) => [merge(merge(a, b), c), merge(a, merge(b, c))]],
    ['repeatedly, without a change', (a, b) => [merge(merge(a, b), b), merge(a, b)]],
    ['with the empty state, without a change', (a) => [merge(a, EMPTY_STATE), a]],
  ];
  test.each(laws)('%s', async (_law, sides) => {
    await fc.assert(
      fc.property(states, ([a, b, c]) => {
        const [one, other] = sides(a, b, c);
        expect(digestOf(one)).toBe(digestOf(other));
        expect(sameState(one, other)).toBe(true);
      }),
    );
  });
});

describe('totally ordered versions', () => {
  test('keep the greatest version, and compare actors if counters are equal', () => {
    const [a, b, c] = [
      singleVersion({ value: 1, stamp: [1, 'n2.1'] }),
      singleVersion({ value: 2, stamp: [2, 'n1.1'] }),
      singleVersion({ value: null, stamp: [2, 'n2.1'] }),
    ];
    expect(totalOrder.merge(a, b)).toBe(b);
    expect(totalOrder.merge(b, c)).toBe(c);
    expect([newestOf(totalOrder.merge(c, a)), greatestCounter([a, b, EMPTY_STATE])]).toEqual([c.found[0], 2]);
  });

  test('choose the same value on every replica if a version was assigned twice', () => {
    const [a, b] = [singleVersion({ value: 1, stamp: [1, 'n1'] }), singleVersion({ value: 2, stamp: [1, 'n1'] })];
    expect(digestOf(totalOrder.merge(a, b))).toBe(digestOf(totalOrder.merge(b, a)));
  });

  test('have a total order', async () => {
    const stamp = fc.tuple(fc.integer({ min: 0, max: 3 }), actor);
    await fc.assert(
      fc.property(stamp, stamp, stamp, (a, b, c) => {
        expect(Math.sign(compareStamps(a, b)) + Math.sign(compareStamps(b, a))).toBe(0);
        if (compareStamps(a, b) <= 0 && compareStamps(b, c) <= 0) expect(compareStamps(a, c)).toBeLessThanOrEqual(0);
      }),
    );
  });
});

describe('dotted version vectors', () => {
  const a = add(EMPTY_STATE, { value: 'a', stamp: [1, 'n1'] });
  const both = add(a, { value: 'b', stamp: [2, 'n1'] });

  test('keep concurrent writes as siblings, even of one coordinator', () => {
    const other = add(EMPTY_STATE, { value: 'c', stamp: [1, 'n2'] });
    expect(
      dottedVersionVectors
        .merge(both, other)
        .found.map(({ value }) => value)
        .sort(),
    ).toEqual(['a', 'b', 'c']);
  });

  test('replace only the values that the client has read', () => {
    const next = add(discard(a, a.seen), { value: 'd', stamp: [1, 'n2'] });
    expect(dottedVersionVectors.merge(both, next).found.map(({ value }) => value)).toEqual(['b', 'd']);
    expect(dottedVersionVectors.merge(a, next)).toEqual(next);
  });

  test('keep a removed value removed', () => {
    const removed = discard(a, a.seen);
    expect(removed.found).toEqual([]);
    expect(dottedVersionVectors.merge(a, removed).found).toEqual([]);
  });

  /** The checker of the workload siblings tests the same property for a whole cluster. */
  test('lose no value that no writer has read', async () => {
    await fc.assert(
      fc.property(dottedStates, (states) => {
        const merged = states.reduce(dottedVersionVectors.merge, EMPTY_STATE);
        for (const { value, stamp } of states.flatMap(({ found }) => found)) {
          const survives = merged.found.some((other) => other.value === value);
          const overwritten = states.some(
            (state) => covers(state.seen, stamp) && !state.found.some((x) => x.value === value),
          );
          expect(survives || overwritten).toBe(true);
        }
      }),
    );
  });

  test('a merged vector covers the writes of both vectors', async () => {
    const vector = fc.dictionary(actor, fc.integer({ min: 1, max: 5 }));
    await fc.assert(
      fc.property(vector, vector, actor, fc.integer({ min: 1, max: 6 }), (one, other, by, counter) => {
        expect(covers(join(one, other), [counter, by])).toBe(
          covers(one, [counter, by]) || covers(other, [counter, by]),
        );
      }),
    );
  });
});
