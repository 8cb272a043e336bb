/** Tests the times of decisions: the interval, the independence of nemeses, and a runner that is late. */
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { secondsToNs } from '../../harness/core/time.ts';
import { parseNemeses } from '../index.ts';
import { isolate } from '../network/partition-shapes.ts';
import { fieldsOf } from './decision.ts';
import { RandomFaultSchedule } from './schedule.ts';

const intervalNs = secondsToNs(10);
const scheduleOf = (text: string, seed = 1, startNs = 0) =>
  new RandomFaultSchedule({ nemeses: parseNemeses(text), intervalSeconds: 10, random: randomOf(seed), startNs });

function decisions(schedule: RandomFaultSchedule, count: number) {
  return Array.from({ length: count }, () => {
    const { nemesis, timeNs = Number.NaN } = schedule.peek() ?? {};
    schedule.take(0);
    return { name: nemesis?.name, timeNs };
  });
}

test('orders decisions by time, with 0.5 to 1.5 intervals between two decisions of a nemesis', () => {
  const taken = decisions(scheduleOf('all'), 600);
  expect(taken.every(({ timeNs }, index) => index === 0 || timeNs >= (taken[index - 1]?.timeNs ?? 0))).toBe(true);
  for (const { name } of parseNemeses('all')) {
    const own = [0, ...taken.filter((decision) => decision.name === name).map(({ timeNs }) => timeNs)];
    const gaps = own.slice(1).map((timeNs, index) => timeNs - (own[index] ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(intervalNs / 2);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(intervalNs * 1.5);
    // The mean of 90 uniform draws has a standard deviation of 3 % of the interval.
    expect(Math.abs(gaps.reduce((a, b) => a + b) / gaps.length / intervalNs - 1)).toBeLessThan(0.12);
  }
});

test('gives the same schedule for the same seed, and another one for another seed', () => {
  expect(decisions(scheduleOf('all'), 50)).toEqual(decisions(scheduleOf('all'), 50));
  expect(decisions(scheduleOf('all'), 50)).not.toEqual(decisions(scheduleOf('all', 2), 50));
});

test('the times of a nemesis do not depend on the other nemeses', () => {
  const alone = decisions(scheduleOf('kill'), 20);
  const among = decisions(scheduleOf('partition,kill,pause'), 60).filter(({ name }) => name === 'kill');
  const count = Math.min(alone.length, among.length);
  expect(count).toBeGreaterThan(10);
  expect(among.slice(0, count)).toEqual(alone.slice(0, count));
});

test('an interval after @ changes the times of this nemesis only', () => {
  const times = (text: string, name: string) => {
    const own = decisions(scheduleOf(text), 100).filter((decision) => decision.name === name);
    return own.slice(0, 5).map(({ timeNs }) => timeNs);
  };
  expect(times('kill@1,pause', 'pause')).toEqual(times('kill,pause', 'pause'));
  // Each of the five delays is rounded to a nanosecond.
  const stretched = times('kill@1,pause', 'kill').map(
    (timeNs, i) => timeNs * 10 - (times('kill,pause', 'kill')[i] ?? 0),
  );
  expect(Math.max(...stretched.map(Math.abs))).toBeLessThan(50);
});

test('starts at startNs, peeks without taking, and is empty without nemeses', () => {
  const schedule = scheduleOf('kill', 1, secondsToNs(100));
  expect(schedule.peek()?.timeNs).toBeGreaterThanOrEqual(secondsToNs(105));
  expect(schedule.peek()?.timeNs).toBe(secondsToNs(100) + Number(scheduleOf('kill').peek()?.timeNs));
  expect(scheduleOf('none').peek()).toBeUndefined();
});

test('keeps the delay between a start and a stop if the runner is late', () => {
  const schedule = scheduleOf('kill');
  const lateNs = secondsToNs(1_000);
  schedule.take(lateNs);
  expect(schedule.peek()?.timeNs).toBeGreaterThanOrEqual(lateNs + intervalNs / 2);
});

test('refuses an interval that is not positive', () => {
  for (const bad of [0, -1, Number.NaN]) {
    expect(() => new RandomFaultSchedule({ nemeses: [], intervalSeconds: bad, random: randomOf(1) })).toThrow(
      RangeError,
    );
  }
});

/** Whether a run of a minute isolates n2 for at least half an interval. `leaderAt` gets the number of the decision. */
function isolatesN2(nemesis: string, seed: number, leaderAt: (decision: number) => string): boolean {
  const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'];
  const schedule = new RandomFaultSchedule({
    nemeses: parseNemeses(nemesis),
    intervalSeconds: 5,
    random: randomOf(seed),
  });
  for (let at = 0, fault = schedule.peek(); fault && fault.timeNs <= secondsToNs(57.5); at++, fault = schedule.peek()) {
    const op = fault.decide({ nodes, up: nodes, paused: [], clients: [], primaries: [leaderAt(at)] });
    if (op && isDeepStrictEqual(fieldsOf(op).grudge, isolate(nodes, ['n2']))) return true;
    schedule.take(0);
  }
  return false;
}

test('random partitions isolate a leader that none of them has replaced, with every seed', () => {
  const seeds = Array.from({ length: 200 }, (_, seed) => seed);
  expect(seeds.filter((seed) => !isolatesN2('partition', seed, () => 'n2'))).toEqual([]);
  expect(seeds.every((seed) => isolatesN2('partition', seed, (at) => (at === 1 ? 'n1' : 'n2')))).toBe(false);
  expect(seeds.some((seed) => isolatesN2('partition:halves', seed, () => 'n2'))).toBe(false);
});
