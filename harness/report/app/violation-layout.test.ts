/** The picture of a violation: the order of its instants, cycles, and the operations that it affects. */
import { expect, test } from 'vitest';
import { wrapped } from './text-fit.ts';
import { violationLayout } from './violation-layout.ts';

const MS = 1e6;
const during = (fromMs: number, toMs: number) => ({ fromNs: fromMs * MS, toNs: toMs * MS });
const operation = (id: number, fromMs: number, toMs: number, isCulprit = false) => {
  return { id, process: id, ...during(fromMs, toMs), text: `txn T${id}: read 1`, isCulprit };
};

test('a gap of a microsecond after a long write is visible, and its times differ', () => {
  const witness = [operation(1, 0, 5_000), operation(2, 5_000.001, 5_001, true)];
  const { rows, focus } = violationLayout({ witness, faults: [] });
  const [write, read] = rows.flatMap(({ spans }) => spans);
  expect((read?.from ?? 0) - (write?.to ?? 1)).toBeGreaterThan(0.1);
  expect(focus?.from).toBe(read?.from);
  expect(rows.map(({ time }) => time)).toEqual(['0.000000–5.000000 s', '5.000001–5.001000 s']);
});

test('marks the time in which both clients held a lock', () => {
  const witness = [operation(1, 0, 30, true), operation(2, 20, 50, true)];
  const held = witness.map((one) => ({ ...one, kind: 'holding' as const }));
  const { rows, focus } = violationLayout({ witness: held, faults: [] });
  expect(focus).toEqual({ from: rows[1]?.spans[0]?.from, to: rows[0]?.spans[0]?.to });
});

test('a long cycle is complete and in its own order, and a transaction that shows it follows', () => {
  const ids = [9, 3, 5, 1, 2, 4, 6, 8, 7];
  const dependencies = ids.map((id, at) => ({
    from: `T${id}`,
    to: `T${ids[at + 1] ?? 9}`,
    relation: 'rw',
    because: '',
  }));
  const witness = Array.from({ length: 10 }, (_, at) => operation(at + 1, at, at + 5));
  const { rows } = violationLayout({ witness, dependencies, faults: [] });
  expect(rows.map(({ who }) => who)).toEqual([...ids.map((id) => `T${id} (client ${id})`), 'client 10']);
  expect(rows[0]?.text).toBe('read 1');
});

test('a long witness keeps its wrong operation, and counts what it leaves out', () => {
  const witness = Array.from({ length: 50 }, (_, at) => operation(at, at, at + 1, at === 3));
  const { rows, omitted } = violationLayout({ witness, faults: [] });
  expect(rows[0]).toMatchObject({ who: 'client 3', kind: 'culprit' });
  expect(rows.length + omitted).toBe(50);
});

test('many lost writes are one row, which ends at the fault that came next', () => {
  const operations = Array.from({ length: 2_000 }, (_, at) => during(at, at + 0.5));
  const faults = [2_001, 3_000, 4_000, 5_000, 9_000].map((ms) => ({ ...during(ms, ms + 100), text: `kill at ${ms}` }));
  const affected = { how: 'lost' as const, ids: [], operations, others: [during(3_500, 3_501)] };
  const { rows } = violationLayout({ witness: [operation(1, 6_000, 6_001, true)], faults, affected });
  expect(rows.map(({ who, text, spans }) => `${who} ${text}: ${spans.length}`)).toEqual([
    '2,000 operations acknowledged, then lost: 1',
    '1 other succeeded: 1',
    'client 1 txn T1: read 1: 1',
    'fault kill at 2001: 1',
    'fault kill at 3000: 1',
    '2 faults also in this time: 2',
  ]);
  expect(rows[0]?.spans[0]?.to).toBeLessThan(rows[3]?.spans[0]?.from ?? 0);
});

test.each([
  [
    'the last one',
    [
      [100, 200],
      [300, 400],
      [500, 600],
      [900, 2_000],
    ],
    [500, 900],
  ],
  [
    'the first one',
    [
      [0, 2_000],
      [100, 200],
      [300, 400],
      [500, 600],
    ],
    [0, 500],
  ],
  [
    'one that begins during the read',
    [
      [100, 200],
      [300, 400],
      [500, 600],
      [1_005, 1_006],
    ],
    [500, 1_005],
  ],
  [
    'three',
    [
      [10, 20],
      [30, 40],
      [50, 2_000],
      [60, 2_000],
      [70, 2_000],
    ],
    [50, 60, 70],
  ],
])('names the faults that are active at the violation: %s', (_which, times, named) => {
  const faults = times.map(([from = 0, to = 0]) => ({ ...during(from, to), text: String(from) }));
  const { rows } = violationLayout({ witness: [operation(1, 0, 5), operation(2, 1_000, 1_010, true)], faults });
  expect(rows.filter(({ who }) => who === 'fault').map(({ text }) => Number(text))).toEqual(named);
  expect(rows.at(-1)?.who).toBe('2 faults');
});

test.each([
  ['a bc def', 4, ['a bc', 'def']],
  ['a bcdefgh i', 4, ['a', 'bcde', 'fgh', 'i']],
  ['a😀', 0, ['a', '😀']],
])('breaks "%s" into lines of %i letters', (text, room, lines) => {
  expect(wrapped(text, room, ({ length }) => length)).toEqual(lines);
});
