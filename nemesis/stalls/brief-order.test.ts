import { expect, test } from 'vitest';
import { BriefOrder, startOfTurn } from './brief-order.ts';
import { kindOfPlace, LOCK_PLACES } from './threads.ts';

const PLACES = Array.from({ length: 1000 }, (_, index) => (index % 2 === 0 ? index : LOCK_PLACES.first + index));

/** The threads pass all places in a loop. */
function firstStalls(turn: number, count: number): readonly number[] {
  const [order, stalls] = [new BriefOrder(startOfTurn(turn)), [] as number[]];
  while (stalls.length < count) {
    const due = PLACES.filter((place) => order.isDue(place));
    if (due.length === 0) order.raiseLimit();
    for (const place of due) order.stalled(place);
    stalls.push(...due);
  }
  return stalls.slice(0, count);
}

test('each place has a stall before any has two, and locks have the second one first', () => {
  const stalls = firstStalls(0, 1.5 * PLACES.length);
  expect(new Set(stalls.slice(0, PLACES.length)).size).toBe(PLACES.length);
  expect(new Set(stalls.slice(PLACES.length))).toEqual(new Set(PLACES.filter((one) => kindOfPlace(one) === 'lock')));
});

test('later turns begin with places that earlier ones left out', () => {
  expect(new Set([0, 1, 2, 3, 4].flatMap((turn) => firstStalls(turn, 96))).size).toBe(5 * 96);
});

test('a place that comes seldom stays due', () => {
  const order = new BriefOrder(0);
  for (let round = 0; round < 3; round++) {
    if (!order.isDue(1)) order.raiseLimit();
    order.stalled(1);
  }
  expect([order.isDue(1), order.isDue(2)]).toEqual([false, true]);
});

test('the numbers of stored places keep their kinds', () => {
  const kinds = [4, 5, 6, 2 ** 30 - 1, 2 ** 30, 2 ** 38 + 3].map(kindOfPlace);
  expect(kinds).toEqual(['wall clock', 'monotonic clock', 'wake-up', 'call', 'lock', 'lock']);
});
