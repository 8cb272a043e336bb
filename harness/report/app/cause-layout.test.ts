/** The diagram of a cause: rows beside the nodes that clients use, and events in the order of time. */
import { describe, expect, test } from 'vitest';
import type { Picture } from '../../explain/cause/picture.ts';
import { layoutOf, textStart } from './cause-layout.ts';
import { headingsOf } from './cause-words.ts';

const MS = 1e6;
const measure = (text: string): number => 7 * text.length;
const sheet = (width: number) => ({ width, measure, measureBold: measure });
const state = { up: true, paused: false };
const picture: Picture = {
  nodes: ['n1', 'n2', 'n3'],
  endNs: 5_000 * MS,
  states: [
    { time: 0, node: 'n1', ...state, role: 'leader', primary: true, term: 1 },
    { time: 0, node: 'n2', ...state, role: 'follower', primary: false, term: 1 },
    { time: 0, node: 'n3', ...state, role: 'follower', primary: false, term: 1 },
    { time: 20 * MS, node: 'n3', ...state, role: 'leader', primary: true, term: 2 },
  ],
  faults: [
    { fromNs: 10 * MS, toNs: 5_000 * MS, text: 'n1 is partitioned' },
    { fromNs: 15 * MS, toNs: 5_000 * MS, text: 'n2 is paused' },
  ],
  messages: [
    { step: 1, from: 'n3', to: 'n1', label: 'vote', sentNs: 19 * MS },
    { step: 2, from: 'c7', to: 'n3', label: 'write 5', sentNs: 30 * MS, arrivedNs: 31 * MS },
    { step: 2, from: 'n3', to: 'c7', label: 'ok', sentNs: 32 * MS, arrivedNs: 33 * MS },
    { step: 3, from: 'c0', to: 'n1', label: 'read', sentNs: 4_998 * MS, arrivedNs: 4_999 * MS },
    { step: 3, from: 'n1', to: 'c0', label: 'nothing', sentNs: 4_999 * MS, arrivedNs: 5_000 * MS },
  ],
  contacts: [],
};
const steps = [
  { timeMs: 20, node: 'n3', text: 'n3 becomes leader of term 2.' },
  { timeMs: 33, node: 'n3', text: 'Client 7 sends write 5. n3 answers ok.' },
  { timeMs: 5_000, node: 'n1', text: 'Client 0 sends read. n1 answers nothing.' },
];

describe.each([300, 900, 1_600])('the diagram in %i pixels', (room) => {
  const layout = layoutOf({ picture, steps }, sheet(room));

  test('has the clients beside their nodes, and the node of the violation below the others', () => {
    expect(layout.rows.map(({ label }) => label)).toEqual(['client 7', 'n3', 'n2', 'n1', 'client 0']);
  });

  test('keeps the order of time, and distances that are readable', () => {
    const xs = layout.marks.map(({ x }) => x);
    expect(xs).toEqual(xs.toSorted((a, b) => a - b));
    for (const { start, end } of layout.arrows) expect(end.x - start.x).toBeGreaterThan(3);
    expect(Math.max(...xs)).toBeLessThan(layout.width);
    expect(layout.namesWidth + layout.width).toBeGreaterThanOrEqual(room);
  });

  test('marks a leader as outdated when there is a newer one', () => {
    const own = layout.bars.filter(({ y }) => y === layout.rows[3]?.y);
    expect(own.map(({ kind }) => kind)).toEqual(['primary', 'outdated']);
    expect(own[1]?.x).toBeCloseTo(layout.marks[0]?.x ?? 0);
  });

  test('shows a lost message, and the violation', () => {
    expect(layout.arrows.map(({ isLost, isWrong }) => [isLost, isWrong])).toEqual([
      [true, false],
      [false, false],
      [false, false],
      [false, true],
      [false, true],
    ]);
  });

  test('marks the step that broke an invariant, also if others follow', () => {
    const [first, ...others] = steps;
    const broken = [{ ...first, timeMs: 20, text: 'Two leaders.', isViolation: true as const }, ...others];
    expect(layout.marks.map(({ isViolation }) => isViolation)).toEqual([false, false, true]);
    const marks = layoutOf({ picture, steps: broken }, sheet(room)).marks.map(({ isViolation }) => isViolation);
    expect(marks).toEqual([true, false, false]);
  });

  test('puts faults of the same time below each other', () => {
    expect(new Set(layout.faults.map(({ y }) => y)).size).toBe(2);
  });
});

test.each([
  [0, 106],
  [150, 156],
  [350, undefined],
])('the text of a bar from 100 to 400 begins in sight if the diagram is scrolled to %i', (left, start) => {
  expect(textStart({ x: 100, width: 300, textWidth: 110 }, { left, right: left + 300 })).toBe(start);
});

test('the bar of a fault ends where the fault ends, although its text needs more room', () => {
  const text = 'n1 and n2 are partitioned from n3, which is a long sentence';
  const faults = [
    { fromNs: 20 * MS, toNs: 33 * MS, text },
    { fromNs: 33 * MS, toNs: Number.MAX_SAFE_INTEGER, text },
  ];
  const layout = layoutOf({ picture: { ...picture, faults }, steps }, sheet(900));
  const [first, second] = layout.marks.map(({ x }) => x);
  const ends = layout.faults.map(({ x, width }) => [x, x + width + 2]);
  expect(ends).toEqual([
    [first, expect.closeTo(second ?? 0)],
    [second, expect.closeTo(layout.width)],
  ]);
  expect(layout.faults[0]?.textWidth).toBeGreaterThan(layout.faults[0]?.width ?? 0);
});

test('a node is down only after its first start', () => {
  const states = [false, true, false].map((up, at) => ({ time: (21 + 4 * at) * MS, node: 'n1', paused: false, up }));
  const { bars } = layoutOf({ picture: { ...picture, states }, steps }, sheet(900));
  expect(bars.map(({ kind }) => kind)).toEqual(['up', 'down']);
});

test('shows the changes of leaders if there are no messages', () => {
  const leader = (time: number, node: string, primary: boolean) => ({ time: time * MS, node, ...state, primary });
  const states = [leader(0, 'n1', true), leader(0, 'n2', false), leader(500, 'n1', false), leader(500, 'n2', true)];
  const quiet = { ...picture, nodes: ['n1', 'n2'], states, faults: [], messages: [] };
  const { bars } = layoutOf(
    { picture: quiet, steps: [400, 900].map((timeMs) => ({ timeMs, text: 'A read.' })) },
    sheet(900),
  );
  expect(bars.map(({ kind }) => kind)).toEqual(['primary', 'up', 'up', 'primary']);
  for (const { width } of bars) expect(width).toBeGreaterThan(20);
});

test.each([
  ['stale-read', 'n1 answered.', ['Stale read', 'n1 answered.', 'Client 0 read 5.']],
  [undefined, 'n1 answered.', ['Invalid', 'n1 answered.', 'Client 0 read 5.']],
  ['stale-read', 'Client 0 read 5.', ['Invalid', 'Client 0 read 5.', undefined]],
])('the headings for the kind %s and the cause "%s"', (kind, cause, [heading, title, symptom]) => {
  const headings = headingsOf({ cause, symptom: 'Client 0 read 5.', ...(kind && { kind }) });
  expect(headings).toEqual({ kind: heading, title, symptom });
});
