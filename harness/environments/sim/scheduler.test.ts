/** Compares the heap with a simple model: a list sorted by (time, order of insertion). */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Scheduler, SimEvent, scheduleAt, scheduleForHarness } from './scheduler.ts';

class Numbered extends SimEvent {
  readonly number: number;

  constructor(number: number) {
    super();
    this.number = number;
  }

  fire(): boolean {
    return false;
  }
}

interface Entry {
  timeNs: number;
  readonly event: Numbered;
}

// Few distinct times, so that most comparisons are ties, where errors of a heap are easy to miss.
const action = fc.oneof(
  { weight: 5, arbitrary: fc.record({ do: fc.constant('push' as const), delayNs: fc.integer({ min: -2, max: 6 }) }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('pop' as const) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('cancel' as const), which: fc.nat() }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('move' as const), modulus: fc.integer({ min: 1, max: 4 }) }) },
);

describe('scheduler', () => {
  it('is quiet until the first event that is neither cancelled nor a timer of the harness', async () => {
    const timer = fc.record({ aheadNs: fc.nat(50), kind: fc.constantFrom('system', 'harness', 'cancelled') });
    await fc.assert(
      fc.property(fc.array(timer, { maxLength: 40, size: 'max' }), fc.nat(50), (timers, limitNs) => {
        const scheduler = new Scheduler();
        scheduler.now = 100;
        for (const { aheadNs, kind } of timers) {
          const set = (kind === 'harness' ? scheduleForHarness : scheduleAt)(scheduler, 100 + aheadNs, () => {});
          if (kind === 'cancelled') set.cancel();
        }
        const counted = timers.filter(({ kind }) => kind === 'system').map(({ aheadNs }) => aheadNs);
        expect(scheduler.quietNs(limitNs)).toBe(Math.min(limitNs, ...counted));
      }),
    );
  });

  it('returns events in the order of (time, sequence) after cancels and moves', async () => {
    await fc.assert(
      fc.property(fc.array(action, { maxLength: 400 }), (actions) => {
        const scheduler = new Scheduler();
        const pushed: Numbered[] = [];
        let model: Entry[] = [];
        const popBoth = () => {
          // A stable sort keeps the order of insertion for equal times.
          model.sort((a, b) => a.timeNs - b.timeNs);
          const expected = model.shift();
          expect(scheduler.pop()).toBe(expected?.event);
          if (expected !== undefined) expect(scheduler.now).toBe(expected.timeNs);
        };
        for (const step of actions) {
          if (step.do === 'pop') popBoth();
          else if (step.do === 'push') {
            const event = new Numbered(pushed.length);
            pushed.push(event);
            model.push({ timeNs: Math.max(scheduler.now + step.delayNs, scheduler.now), event });
            scheduler.push(scheduler.now + step.delayNs, event);
          } else if (step.do === 'cancel') {
            const event = pushed[step.which % Math.max(pushed.length, 1)];
            if (event !== undefined) scheduler.cancel(event);
            model = model.filter((entry) => entry.event !== event);
          } else {
            const moves = (event: Numbered) => event.number % step.modulus === 0;
            // Sort by insertion first, because a move keeps the sequence.
            model.sort((a, b) => a.event.number - b.event.number);
            for (const entry of model) if (moves(entry.event)) entry.timeNs = scheduler.now + 3;
            scheduler.reschedule((event) => (moves(event as Numbered) ? scheduler.now + 3 : undefined));
          }
          model.sort((a, b) => a.event.number - b.event.number);
          expect(scheduler.size).toBe(model.length);
        }
        while (model.length > 0) popBoth();
        expect(scheduler.pop()).toBeUndefined();
      }),
      { numRuns: 300 },
    );
  });

  it('grows, and removes cancelled events', () => {
    const scheduler = new Scheduler();
    const events = Array.from({ length: 10_000 }, (_, number) => new Numbered(number));
    for (const event of events) scheduler.push(10_000 - event.number, event);
    for (const event of events) if (event.number % 10 !== 0) scheduler.cancel(event);
    expect(scheduler.size).toBe(1_000);
    for (let number = 9_990; number >= 0; number -= 10) expect(scheduler.pop()).toBe(events[number]);
    expect(scheduler.pop()).toBeUndefined();
  });

  it('ignores a cancel after the event has fired', () => {
    const scheduler = new Scheduler();
    const [first, second] = [new Numbered(0), new Numbered(1)];
    scheduler.push(1, first);
    scheduler.push(2, second);
    expect(scheduler.pop()).toBe(first);
    scheduler.cancel(first);
    expect(scheduler.size).toBe(1);
    expect(scheduler.pop()).toBe(second);
  });

  it.each([NaN, Infinity, 2 ** 60])('refuses the time %s', (timeNs) => {
    expect(() => new Scheduler().push(timeNs, new Numbered(0))).toThrow(RangeError);
  });
});
