/** Each shortcut of the readers is compared with the plain way. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Decoded } from './decoded.ts';
import { recogniseBySample } from './dialects/index.ts';
import type { Edn, RawEvent } from './edn.ts';
import { EventTable } from './event-table.ts';
import { EventImporter, importEvents } from './importer.ts';
import { UsualLines } from './jsonl-line.ts';
import { RepeatedValues } from './repeated-values.ts';

test('a usual line is what JSON.parse makes of it, also with one character changed', async () => {
  const lines = new UsualLines(new RepeatedValues());
  const whole = fc.oneof(
    fc.nat(3),
    fc.maxSafeNat(),
    fc.nat().map((small) => small * 999),
  );
  const scalar = fc.oneof(fc.nat(3), whole, fc.constant(null), fc.string({ maxLength: 3 }));
  const value = fc.record({ key: scalar, value: scalar }, { requiredKeys: ['key'], noNullPrototype: true });
  const [type, f] = [fc.constantFrom('invoke', 'ok', 'fail', 'info'), fc.constantFrom('read', 'read-all', 'r')];
  const event = fc.record({ index: fc.nat(), time: whole, process: fc.nat(), type, f, value });
  const change = fc.option(fc.tuple(fc.nat(120), fc.constantFrom(...'0 ",:{}\\-.en', '')), { freq: 2 });
  let usual = 0;
  await fc.assert(
    fc.property(event, fc.boolean(), change, (event, hasSpaces, change) => {
      const json = JSON.stringify(event).replaceAll(/[,:]/g, (mark) => (hasSpaces ? `${mark} ` : mark));
      const line = change === null ? json : json.slice(0, change[0]) + change[1] + json.slice(change[0] + 1);
      const op = lines.read(`\n${line}\n`, 1, line.length + 1);
      if (op === undefined) return;
      usual++;
      expect(op).toEqual(JSON.parse(line));
    }),
    { numRuns: 3_000 },
  );
  expect(usual).toBeGreaterThan(200);
});

const small = fc.nat(3);
const awkward = fc.constantFrom<Edn>(
  null,
  -1,
  1.5,
  2 ** 40,
  2n ** 60n,
  'a',
  true,
  [],
  [1],
  [1, 2],
  [[1], 2],
  [1, 2, 3],
  new Map([
    [1, 2],
    [3, 4],
  ]),
  { tag: 't', val: [1, 2] },
);
const mostly = (usual: fc.Arbitrary<Edn>) =>
  fc.oneof({ arbitrary: usual, weight: 25 }, { arbitrary: awkward, weight: 1 });
const nothing = fc.constant(null);
const list = fc.array(small, { maxLength: 3 });
/** The values of the call and of the answer, by function. */
const WORKLOADS: readonly { readonly [f: string]: readonly [fc.Arbitrary<Edn>, fc.Arbitrary<Edn>] }[] = [
  { read: [nothing, fc.option(small)], write: [small, small], cas: [fc.tuple(small, small), fc.tuple(small, small)] },
  { read: [nothing, list], write: [small, small] },
  { read: [nothing, small], add: [small, small] },
  { read: [nothing, list], add: [small, small] },
  { read: [nothing, list], append: [small, small] },
  { dequeue: [nothing, small], enqueue: [small, small] },
  { get: [nothing, fc.constant('a')], put: [fc.constant('a'), fc.constant('a')] },
];

const histories = fc
  .tuple(fc.constantFrom(...WORKLOADS), fc.constantFrom('none', 'pair', 'field'), fc.constantFrom(0, 7, 2 ** 31))
  .chain(([workload, keys, step]) => {
    const operation = fc.constantFrom(...Object.entries(workload)).chain(([f, [call, answer]]) =>
      fc.record({
        f: fc.constant(f),
        call: mostly(call),
        answer: mostly(answer),
        type: fc.constantFrom('ok', 'ok', 'ok', 'fail', 'info', undefined),
        error: fc.constantFrom(undefined, undefined, 'timeout', 'value-mismatch'),
      }),
    );
    return fc.array(operation, { maxLength: 40, size: 'max' }).map((operations) => {
      const events: RawEvent[] = [];
      let process = 0;
      const add = (type: RawEvent['type'], f: string, given: Edn, more: object = {}): void => {
        const line = events.length + 1;
        const value = keys === 'pair' ? [process % 2, given] : given;
        const key = keys === 'field' && { key: 'k' };
        events.push({ line, process, type, f, value, ...(step > 0 && { time: line * step }), ...key, ...more });
      };
      for (const { f, call, answer, type, error } of operations) {
        add('invoke', f, call);
        if (type === undefined) process++;
        else add(type, f, answer, type === 'ok' || error === undefined ? {} : { error });
      }
      return events;
    });
  });

function resultOf(read: () => Decoded) {
  try {
    const { lineOf: _, reread: _reread, ...decoded } = read();
    return decoded;
  } catch (error) {
    return String(error);
  }
}

test('a table returns its events, and its sample gives the history that all events give', async () => {
  let sampled = 0;
  await fc.assert(
    fc.property(histories, (events) => {
      const [table, importer] = [new EventTable(), new EventImporter('h', undefined)];
      for (const event of events) {
        table.add(event);
        importer.add(event);
      }
      const drained: RawEvent[] = [];
      table.replay((event) => drained.push(event));
      expect(drained).toEqual(events);
      const result = resultOf(() => importer.end());
      expect(result).toEqual(resultOf(() => importEvents(events, 'h')));
      const sample = table.sample.events();
      if (typeof result !== 'string' && sample && sample.length < events.length && recogniseBySample(sample, 'h'))
        sampled++;
    }),
    { numRuns: 600 },
  );
  expect(sampled).toBeGreaterThan(50);
});
