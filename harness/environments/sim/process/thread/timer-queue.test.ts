/** Checks the timers of a process against a list of the times at which each must fire. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NS_PER_MS } from '../../../../core/time.ts';
import { type QueuedTimer, TimerQueue } from './timer-queue.ts';

/** Runs a queue as the simulation does: it is woken only at the time of its last alarm. */
function startQueue() {
  let nowNs = 0;
  let alarmNs = Number.POSITIVE_INFINITY;
  const queue = new TimerQueue({
    nowNs: () => nowNs,
    setAlarm: (timeNs) => {
      alarmNs = timeNs;
    },
  });
  const advance = (ms: number): void => {
    const untilNs = nowNs + ms * NS_PER_MS;
    while (alarmNs <= untilNs) {
      nowNs = alarmNs;
      alarmNs = Number.POSITIVE_INFINITY;
      for (const timer of queue.takeDue()) timer.fire();
      queue.updateAlarm();
    }
    nowNs = untilNs;
  };
  return { queue, advance, nowMs: () => nowNs / NS_PER_MS };
}

const step = fc.oneof(
  fc.record({ do: fc.constant('add' as const), ms: fc.integer({ min: 1, max: 6 }) }),
  fc.record({ do: fc.constant('cancel' as const), index: fc.nat(7) }),
  fc.record({ do: fc.constant('wait' as const), ms: fc.nat(4) }),
);

// Eight timers with six durations contain each order of two timers, with and without a cancelled one before them.
test('each timer fires once, at its time, in the order of times, unless it was cancelled', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 24 }), (steps) => {
      const { queue, advance, nowMs } = startQueue();
      const timers: QueuedTimer[] = [];
      const expected = new Map<number, number>();
      const fired: (readonly [timer: number, atMs: number])[] = [];
      for (const one of steps) {
        if (one.do === 'add') {
          const index = timers.length;
          expected.set(index, nowMs() + one.ms);
          timers.push(queue.add(one.ms, () => fired.push([index, nowMs()])));
        } else if (one.do === 'cancel') {
          const timer = timers[one.index];
          if (timer?.scheduled) expected.delete(one.index);
          if (timer) queue.cancel(timer);
        }
        queue.updateAlarm();
        if (one.do === 'wait') advance(one.ms);
      }
      advance(10);
      expect(fired).toEqual([...expected].sort(([, a], [, b]) => a - b));
    }),
  );
});
