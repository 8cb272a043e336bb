import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { randomOf } from '../core/random.ts';
import { msToNs } from '../core/time.ts';
import { invocations, invoked, run, timetable } from '../testing/generators.ts';
import {
  andThen,
  any,
  delay,
  eachThread,
  limit,
  nothing,
  once,
  ops,
  phases,
  repeat,
  sequence,
  sleep,
  stagger,
  timeLimit,
  until,
  untilOk,
} from './index.ts';

describe('stagger', () => {
  test('has the given mean gap, over all threads together', () => {
    // A gap is uniform in [0, 2m), so its variance is m^2 / 3, and the variance of a sum of n gaps is n m^2 / 3. The
    // bound is five standard deviations around n m: a correct stagger fails for one seed in two million, and one that
    // is off by 5 % (27 standard deviations) always fails.
    const [n, mean] = [10_000, msToNs(10)];
    for (const concurrency of [5, 50]) {
      const last = invocations(stagger(mean, limit(n + 1, repeat('a'))), { concurrency, maxOps: n + 1 }).at(-1);
      expect(Math.abs((last?.time ?? 0) - n * mean)).toBeLessThan(5 * mean * Math.sqrt(n / 3));
    }
  });

  test('draws gaps from all of [0, 2 * mean)', () => {
    const times = invocations(stagger(1000, limit(5000, repeat('a'))), {
      concurrency: 50,
      complete: () => ({ latencyNs: 0, type: 'ok' }),
    }).map(({ time }) => time);
    const gaps = times.slice(1).map((time, index) => time - (times[index] ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(0);
    expect(Math.max(...gaps)).toBeLessThan(2000);
    // The probability that 5000 draws miss a tenth of the range is 0.9^5000.
    for (let tenth = 0; tenth < 10; tenth++) expect(gaps.some((gap) => Math.floor(gap / 200) === tenth)).toBe(true);
  });

  test('keeps its gap when an event comes before the next operation', () => {
    // About 20 completions come between two operations. If each caused a new gap, the rate would depend on other
    // traffic.
    const alone = timetable(stagger(msToNs(10), limit(5, repeat('a'))), { random: randomOf(1) }).map(([time]) => time);
    const withTraffic = any<string>(delay(msToNs(1), repeat('traffic')), stagger(msToNs(10), limit(500, repeat('a'))));
    const times = timetable(timeLimit(msToNs(5000), withTraffic), { concurrency: 20 }).filter(([, op]) => op === 'a');
    expect(alone).toHaveLength(5);
    // 500 gaps with a mean of 10 ms: the standard deviation is 10 * sqrt(500 / 3) = 129 ms, or 13 operations. Five are
    // 65.
    expect(Math.abs(times.length - 500)).toBeLessThanOrEqual(65);
  });

  test('invokes the first operation without delay', () => {
    expect(timetable(stagger(msToNs(50), once(repeat('a'))))).toEqual([[0, 'a']]);
  });
});

describe('delay', () => {
  test('leaves a fixed gap between operations', () => {
    expect(timetable(delay(msToNs(5), ops(['a', 'b', 'c'])))).toEqual([
      [0, 'a'],
      [5, 'b'],
      [10, 'c'],
    ]);
  });

  test('delays the following operations if no thread was free in time', () => {
    const complete = ({ op }: { op: string }) => ({ latencyNs: msToNs(op === 'a' ? 20 : 1), type: 'ok' }) as const;
    expect(timetable(delay(msToNs(5), ops(['a', 'b', 'c'])), { concurrency: 1, complete })).toEqual([
      [0, 'a'],
      [20, 'b'],
      [25, 'c'],
    ]);
  });

  test('applies to all threads together, and to each thread inside eachThread', () => {
    const generator = delay(msToNs(5), limit(2, repeat('a')));
    expect(timetable(generator, { concurrency: 2 }).map(([time]) => time)).toEqual([0, 5]);
    expect(timetable(eachThread(generator), { concurrency: 2 }).map(([time]) => time)).toEqual([0, 0, 5, 5]);
  });

  test('ends with its last operation, not one delay later', () => {
    const generator = phases(delay(msToNs(30), once(repeat('a'))), once(repeat('b')));
    expect(timetable(generator)).toEqual([
      [0, 'a'],
      [1, 'b'],
    ]);
  });
});

describe('sleep', () => {
  test('begins when its turn comes', () => {
    const generator = sequence<string>(sleep(msToNs(3)), once(repeat('a')), sleep(msToNs(4)), once(repeat('b')));
    expect(timetable(generator)).toEqual([
      [3, 'a'],
      [7, 'b'],
    ]);
  });

  test('does not restart after an event', () => {
    const generator = any<string>(
      sequence<string>(sleep(msToNs(10)), once(repeat('woke'))),
      limit(30, delay(msToNs(1), repeat('tick'))),
    );
    expect(timetable(generator)).toContainEqual([10, 'woke']);
  });
});

const oneThread = { concurrency: 1 };

describe('limit', () => {
  test('ends after the given number of operations, or earlier with its generator', async () => {
    await fc.assert(
      fc.property(fc.nat(50), fc.nat(50), fc.integer({ min: 1, max: 6 }), (count, available, concurrency) => {
        const generator = limit(count, ops(Array.from({ length: available }, (_, n) => n)));
        expect(invoked(generator, { concurrency })).toHaveLength(Math.min(count, available));
      }),
    );
  });

  test('counts operations that fail', () => {
    const complete = () => ({ latencyNs: 1, type: 'fail' }) as const;
    expect(invoked(limit(3, repeat('a')), { complete })).toHaveLength(3);
  });

  test('once allows one operation, and nothing has none', () => {
    expect(invoked(once(repeat('a')))).toEqual(['a']);
    expect(invoked(nothing)).toEqual([]);
  });
});

describe('timeLimit', () => {
  const everyMs = delay(msToNs(1), repeat('a'));
  const cases = [
    ['ends before the deadline', timeLimit(msToNs(3), everyMs), [0, 1, 2]],
    ['begins when its turn comes', sequence(sleep(msToNs(10)), timeLimit(msToNs(2), everyMs)), [10, 11]],
    ['ends immediately if it is zero', timeLimit(0, everyMs), []],
    ['begins before the first operation', timeLimit(msToNs(3), sequence(sleep(msToNs(2)), everyMs)), [2]],
    ['ends a generator that is pending', andThen(timeLimit(msToNs(4), sleep(msToNs(100))), once(everyMs)), [4]],
    ['ends with its generator', andThen(timeLimit(msToNs(9), limit(2, everyMs)), once(everyMs)), [0, 1, 2]],
  ] as const;
  test.each(cases)('%s', (_name, generator, times) => {
    expect(timetable(generator).map(([time]) => time)).toEqual(times);
  });

  test('continues if only the next operation is after the deadline', () => {
    // While the only thread is busy, `any` can offer only the operation of the nemesis at 50 ms. Jepsen would end here,
    // but there is more to do when the thread is free again.
    const nemesis = sequence(once(repeat('nemesis')), sleep(msToNs(50)), once(repeat('nemesis')));
    const times = timetable(timeLimit(msToNs(10), any(repeat('a'), nemesis)), oneThread).map(([time]) => time);
    expect(times).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  test('ends at the deadline, not at a later operation', () => {
    const generator = phases(timeLimit(msToNs(5), delay(msToNs(8), repeat('a'))), once(repeat('b')));
    expect(timetable(generator)).toEqual([
      [0, 'a'],
      [5, 'b'],
    ]);
  });
});

describe('until', () => {
  type QueueOps = { take: { input: null; output: number | null } };
  const takes = until<QueueOps>(
    (event) => event.type === 'ok' && event.output === null,
    repeat({ f: 'take', value: null }),
  );

  test('ends when isLast accepts an answer', () => {
    const answers = [3, 2, 1, null, 9];
    const complete = () => ({ latencyNs: 1, type: 'ok', output: answers.shift() ?? null }) as const;
    expect(invoked(takes, { ...oneThread, complete })).toHaveLength(4);
  });

  test('inside eachThread, continues until every thread has received such an answer', () => {
    let left = 5;
    const complete = () => ({ latencyNs: 1, type: 'ok', output: left > 0 ? left-- : null }) as const;
    expect(invoked(eachThread(takes), { concurrency: 3, complete })).toHaveLength(5 + 3);
  });
});

describe('untilOk', () => {
  test('retries after failures and unknown outcomes, and ends with the first success', () => {
    const outcomes = ['fail', 'info', 'fail', 'ok', 'ok'] as const;
    let count = 0;
    const complete = () => ({ latencyNs: msToNs(1), type: outcomes[count++] ?? 'ok' });
    expect(invoked(untilOk(repeat('a')), { ...oneThread, complete })).toHaveLength(4);
  });

  test('ignores successful operations of other generators', () => {
    // `early` is still in progress when untilOk begins, and succeeds at 5 ms. Its own operations succeed only from 10
    // ms on.
    const complete = ({ time, op }: { time: number; op: string }) =>
      op === 'early'
        ? ({ latencyNs: msToNs(5), type: 'ok' } as const)
        : ({ latencyNs: msToNs(1), type: time >= msToNs(10) ? 'ok' : 'fail' } as const);
    const events = run(sequence(once(repeat('early')), untilOk(delay(msToNs(1), repeat('own')))), { complete });
    expect(events.at(-1)).toMatchObject({ op: 'own', type: 'ok', time: msToNs(11) });
  });

  test('ends without a success when its generator is finished', () => {
    const complete = () => ({ latencyNs: 1, type: 'fail' }) as const;
    expect(invoked(untilOk(limit(3, repeat('a'))), { complete })).toHaveLength(3);
  });
});
