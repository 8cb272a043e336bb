import { expect, test } from 'vitest';
import { faultsIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { suspectedStalls } from './suspected-stalls.ts';

/** Stall N lasts from 10 N to 10 N + 8. */
function stallsOf(nemesis: string) {
  const history = [1, 2, 3, 4, 5, 6].flatMap((stall) =>
    (['start', 'stop'] as const).flatMap((phase) => {
      const decision = { nemesis, form: 'brief', stall, place: stall, nodes: ['n1'] };
      const event = { time: 10 * stall + (phase === 'stop' ? 8 : 0), process: 'nemesis', type: 'info' };
      return [{}, { bites: 1 }].map((more) => ({
        ...event,
        f: `${phase}-stall`,
        value: { nemesis, decision, ...more },
      }));
    }),
  );
  return faultsIn(history.map((op, index) => ({ ...op, index }) as Op));
}

const during = (stall: number, isCulprit = false) => ({ fromNs: 10 * stall + 2, toNs: 10 * stall + 4, isCulprit });

test.each([
  ['a crash', [], [6, 5, 4, 3, 2, 1]],
  ['a stale read long after the missed write', [during(1), during(2), during(5, true)], [2, 5, 1, 6, 4, 3]],
  ['a write and a read during one stall', [during(1), during(4), during(4, true)], [4, 1, 6, 5, 3, 2]],
])('the order of suspicion after %s', (_, witness, order) => {
  expect(suspectedStalls(stallsOf('stall:brief'), witness).map(({ decidedNs }) => decidedNs / 10)).toEqual(order);
});

test('the stalls of a control are no suspects', () => {
  expect(suspectedStalls(stallsOf('stall:brief+ms=0'), [during(2)])).toEqual([]);
});
