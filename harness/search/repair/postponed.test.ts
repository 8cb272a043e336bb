import { expect, test } from 'vitest';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { afterHealing, type Schedule, waitsOf } from './postponed.ts';

test.each([
  [5, 7, 78.125],
  [30, 7, 468.75],
  [180, 10, 351.5625],
])('a recovery of %d s has %d waits from %d ms on', (recoverySeconds, count, firstMs) => {
  const waits = waitsOf({ recoverySeconds } as ReproductionPlan);
  expect([waits.length, waits[0], waits.at(-1)]).toEqual([count, firstMs, recoverySeconds * 1_000]);
});

const ending = (name: string, client: number, atMs: number, parts: object) => ({
  operation: { f: name, client, atMs },
  tookMs: 0,
  ...parts,
});
const ENDINGS = [
  ending('ends before', 0, 1, { type: 'ok', sentMs: 1, tookMs: 2 }),
  ending('ends after', 0, 5, { type: 'ok', sentMs: 5, tookMs: 40 }),
  ending('waits', 0, 6, { type: 'ok', sentMs: 45, tookMs: 1 }),
  ending('waits, and gets no answer', 0, 7, { type: 'open' }),
  ending('hangs since the fault', 1, 8, { type: 'open' }),
  ending('is never sent', 1, 9, { type: 'open' }),
  ending('is due after', 2, 30, { type: 'open' }),
];
const lateOf = (healAtMs?: number) =>
  afterHealing({ plan: { reproduction: { healAtMs } }, endings: ENDINGS } as unknown as Schedule).map(
    ({ operation }) => operation.f,
  );

test('a request comes after the healing if its client was busy until then', () => {
  expect(lateOf(30)).toEqual(['waits', 'waits, and gets no answer', 'is never sent', 'is due after']);
});

test('no request comes after the healing of a reproduction that has none', () => {
  expect(lateOf(undefined)).toEqual([]);
});
