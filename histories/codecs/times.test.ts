import { expect, test } from 'vitest';
import { decodeHistory } from './index.ts';
import { Clock, type Instant, parseTime, unitOfField } from './times.ts';

const TEN = BigInt(Date.parse('2026-03-01T10:00:00Z')) * 1_000_000n;

test.each<readonly [unknown, Instant | undefined]>([
  [1.5, 1.5],
  [' 17 ', 17],
  ['1,5', 1.5],
  ['1.5e3', 1_500],
  ['1772359200000000001', TEN + 1n],
  ['2026-03-01T10:00:00.000000001Z', TEN + 1n],
  ['2026-03-01 10:00:00,5', TEN + 500_000_000n],
  ['2026-03-01T15:30:00+05:30', TEN],
  ['2026-03-01 02:00:00-08', TEN],
  ['2026-03-01 11:00:00 +0100 CET m=+0.25', TEN],
  ['01.03.2026 10:00:00,426', TEN + 426_000_000n],
  ['1.3.2026, 10:00', TEN],
  ['2026/03/01 9:59:60.5', TEN + 500_000_000n],
  ['2026-03-01T11:00:00.0000000019+01:00[Europe/Berlin]', TEN + 1n],
  ['2026-03-01T24:00:00Z', undefined],
  ['2026-03-01T10:00:00+25:00', undefined],
  ['01/Mar/2026:11:00:00 +0100', TEN],
  ['Sun, 01 Mar 2026 10:00:00 GMT', TEN],
  ['Mar 1, 2026 @ 10:00:00.000', TEN],
  ['03.13.2026 10:00:00', undefined],
  ['Mar 1, 2026, 10:00:00 PM', undefined],
  [new Date('2026-03-01T10:00:00Z'), TEN],
  ...['', 'soon', '1,000,000', '2026-02-30T10:00:00Z', '03/01/2026 10:00', '2026-03-01 10:00:00 CET', true].map(
    (value) => [value, undefined] as const,
  ),
])('%s is the time %s', (value, instant) => {
  expect(parseTime(value)).toBe(instant);
});

test.each<readonly [string, readonly Instant[], readonly number[]]>([
  ['time', [1_500_000_000, 2_000_000_000], [1_500_000_000, 2_000_000_000]],
  ['time', [2, 1.5, 3], [5e8, 0, 15e8]],
  ['time', [-5, 5], [0, 10]],
  ['time', [1_772_359_200, 1_772_359_201], [0, 1e9]],
  ['time', [1_772_359_200_000, 1_772_359_200_000.5], [0, 5e5]],
  ['time', [TEN + 1n, TEN], [1, 0]],
  ['time_ns', [0.5, 0.75], [0, 25e7]],
  ['Start (ms)', [5, 7], [0, 2e6]],
])('the field %s with %s has the nanoseconds %s', (field, instants, nanoseconds) => {
  const clock = new Clock();
  clock.unitNs = unitOfField(field);
  for (const instant of instants) clock.add(instant);
  expect(instants.map(clock.converter())).toEqual(nanoseconds);
});

test.each(['time', 'timestamp'])('events are refused if only some dates in %s have a zone', (field) => {
  const read = (...times: readonly string[]) => {
    const events = times.map((time, at) => ({
      process: 0,
      type: at ? 'ok' : 'invoke',
      f: 'write',
      value: 1,
      [field]: time,
    }));
    return decodeHistory(events.map((event) => JSON.stringify(event)).join('\n'), 'f').history.length;
  };
  expect(() => read('2026-03-01T10:00:00Z', '2026-03-01T11:00:01')).toThrow(/^f:2: expected a date with a zone/);
  expect(read('2026-03-01T10:00:00Z', '2026-03-01T11:00:01+01:00')).toBe(2);
  expect(read('2026-03-01T10:00:00', '2026-03-01T10:00:01')).toBe(2);
});

test.each(['time', 'timestamp'])('an #inst in %s counts as a date with a zone', (field) => {
  const event = (type: string, time: string) => `{:process 0 :type :${type} :f :write :value 1 :${field} ${time}}\n`;
  const read = (end: string) => decodeHistory(event('invoke', '#inst "2026-03-01T10:00:00Z"') + event('ok', end), 'f');
  expect(() => read('"2026-03-01T11:00:01"')).toThrow(/^f:2: expected a date with a zone/);
  expect(read('"2026-03-01T10:00:01Z"').history).toHaveLength(2);
});
