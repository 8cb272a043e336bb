/** Tests how many runs are admitted, on a machine whose readings are made up. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type Reading, type Seat, SideBySide, TICK_MS } from './side-by-side.ts';

const CALM: Reading = { idle: 0.9, lateMs: 1, freeBytes: 2 ** 33 };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Ten runs wait for one of six seats. */
function crowdOn(read: (running: number) => Partial<Reading>) {
  const seats: Seat[] = [];
  const crowd = new SideBySide(6, () => ({ ...CALM, ...read(seats.length) }));
  for (let i = 0; i < 10; i++) void crowd.enter(false).then((seat) => seats.push(seat));
  return { crowd, seats };
}

const ticks = (count: number) => vi.advanceTimersByTimeAsync(count * TICK_MS);

test.each<[string, (running: number) => Partial<Reading>, number]>([
  ['an idle machine', () => ({}), 6],
  ['runs that take a quarter of it', (running) => ({ idle: 1 - running / 4 }), 3],
  ['late timers', () => ({ lateMs: 80 }), 1],
  ['little memory', () => ({ freeBytes: 2 ** 28 }), 1],
  ['no idle core', () => ({ idle: 0 }), 1],
])('admits as many runs as fit with %s', async (_, read, expected) => {
  const { seats } = crowdOn(read);
  await ticks(20);
  expect(seats.map(({ hadCompany, overload }) => [hadCompany, overload])).toEqual(
    Array(expected).fill([expected > 1, undefined]),
  );
});

test.each([{ lateMs: 400 }, { idle: 0 }])('after %j, the runs are marked and fewer are admitted', async (bad) => {
  let reading = {};
  const { seats } = crowdOn(() => reading);
  await ticks(10);
  reading = bad;
  await ticks(6);
  reading = {};
  for (const seat of seats.splice(0)) {
    expect(seat.overload).toBeDefined();
    seat.leave();
  }
  await ticks(10);
  expect(seats).toHaveLength(3);
});

test('runs that must be alone go in their order, so that a long one does not use up the time of an earlier one', async () => {
  const { crowd, seats } = crowdOn(() => ({}));
  await ticks(3);
  const order: string[] = [];
  for (const name of ['first', 'second', 'third'])
    void crowd.enter(true).then((seat) => {
      order.push(name);
      seat.leave();
    });
  for (const seat of seats.splice(0)) seat.leave();
  await ticks(1);
  expect(order).toEqual(['first', 'second', 'third']);
});

test('a run that must be alone waits for the others, and nobody joins it', async () => {
  const { crowd, seats } = crowdOn(() => ({}));
  await ticks(3);
  const alone = crowd.enter(true);
  for (const seat of seats.splice(0)) seat.leave();
  await ticks(10);
  expect([(await alone).hadCompany, seats]).toEqual([false, []]);
});
