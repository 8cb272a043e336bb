/** The data of a report: faults and node states as intervals, and as many messages as fit. */
import { inflateRawSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { decodeMessages, type MessageLog } from '../../../histories/codecs/messages.ts';
import type { Op } from '../../../histories/op.ts';
import type { StateChange } from '../../../histories/states.ts';
import type { Json } from '../../core/json.ts';
import { faultBands, nodeLanes, packMessages } from './gather.ts';

const END = 100;

describe('the faults of a history', () => {
  const partition = { nemesis: 'partition:halves', decision: { shape: 'halves', grudge: { n1: ['n2'], n2: ['n1'] } } };
  const HALVES = { kind: 'halves', lasts: true, text: 'n1 is partitioned from n2' };
  const oneWay = { nemesis: 'partition', decision: { shape: 'one-way', grudge: { n1: ['n2'], n2: [] } } };
  const drift = { nemesis: 'clock', decision: { fault: 'drift', nodes: ['n1'], ppm: { n1: 300 } } };
  test.each<[string, [time: number, f: string, value: Json][], unknown[]]>([
    ['are empty without a fault', [[1, 'heal-all', { phase: 'start' }]], []],
    [
      'last from the decision until the fault is healed',
      [
        [1, 'start-partition', partition],
        [2, 'start-partition', { ...partition, bites: 0 }],
        [5, 'stop-partition', partition],
        [6, 'stop-partition', { ...partition, bites: 9 }],
      ],
      [{ nemesis: 'partition:halves', fromNs: 1, toNs: 6, ...HALVES }],
    ],
    [
      'end and start again when a nemesis changes its fault',
      [
        [1, 'start-partition', partition],
        [1, 'start-partition', { ...partition, bites: 0 }],
        [4, 'change-partition', partition],
        [4, 'change-partition', { ...partition, bites: 0 }],
        [7, 'heal-all', { phase: 'start' }],
        [8, 'heal-partition:halves', { nemesis: 'partition:halves', bites: 0 }],
      ],
      [
        { nemesis: 'partition:halves', fromNs: 1, toNs: 4, ...HALVES },
        { nemesis: 'partition:halves', fromNs: 4, toNs: 8, ...HALVES },
      ],
    ],
    [
      'last until the end of the run if they were not healed',
      [
        [3, 'start-clock', drift],
        [4, 'start-partition', oneWay],
      ],
      [
        { nemesis: 'clock', fromNs: 3, toNs: END, kind: 'drift', lasts: true, text: "n1's clock runs 0.03 % fast" },
        {
          nemesis: 'partition',
          fromNs: 4,
          toNs: END,
          kind: 'one-way',
          lasts: true,
          text: 'n1 receives nothing from n2',
        },
      ],
    ],
    [
      'are marks if they do not last',
      [
        [3, 'vacuum', { nemesis: 'vacuum', decision: { nodes: ['n2'] } }],
        [4, 'vacuum', { nemesis: 'vacuum', decision: { nodes: ['n2'] }, bites: 1 }],
      ],
      [{ nemesis: 'vacuum', fromNs: 3, toNs: 4, lasts: false, text: 'vacuum hits n2' }],
    ],
    [
      'ignore events of an unexpected shape',
      [
        [1, 'start-partition', null],
        [2, 'start-', {}],
        [3, 'kill', { nemesis: 3 }],
        [4, 'stop-kill', { nemesis: 'kill', bites: 1 }],
      ],
      [],
    ],
  ])('%s', (_name, events, bands) => {
    const history = events.map(([time, f, value], index): Op => {
      return { index, time, process: 'nemesis', type: 'info', f, value };
    });
    expect(faultBands(history, END)).toEqual(bands);
  });
});

test('node states are intervals between changes, sorted by the names of the nodes', () => {
  const state = (node: string, time: number, rest: Partial<StateChange>): StateChange => {
    return { node, time, up: true, paused: false, ...rest };
  };
  const lanes = nodeLanes(
    [
      state('n10', 0, { role: 'follower', term: 1 }),
      state('n2', 0, {}),
      state('n10', 10, { role: 'leader', primary: true, term: 2 }),
      state('n10', 20, { role: 'leader', primary: true, term: 2 }),
      state('n10', 30, { up: false }),
    ],
    END,
  );
  expect(lanes).toEqual([
    { node: 'n2', intervals: [{ fromNs: 0, toNs: END, up: true, paused: false }] },
    {
      node: 'n10',
      intervals: [
        { fromNs: 0, toNs: 10, up: true, paused: false, role: 'follower', term: 1 },
        { fromNs: 10, toNs: 30, up: true, paused: false, role: 'leader', primary: true, term: 2 },
        { fromNs: 30, toNs: END, up: false, paused: false },
      ],
    },
  ]);
});

describe('packs the messages', () => {
  const COUNT = 5_000;
  const SPACING_NS = 100_000;
  // Irregular times, because regular ones would compress to almost nothing.
  const column = (of: (at: number) => number): Float64Array => Float64Array.from({ length: COUNT }, (_, at) => of(at));
  const log: MessageLog = {
    count: COUNT,
    omitted: 7,
    endpoints: ['n1', 'n2'],
    names: ['vote'],
    from: new Uint16Array(COUNT),
    to: new Uint16Array(COUNT).fill(1),
    name: new Uint16Array(COUNT),
    fate: new Uint8Array(COUNT).fill(1),
    sentNs: column((at) => at * SPACING_NS),
    endNs: column((at) => at * SPACING_NS + ((at * 7_919) % 1_000) * 1_000),
    duplicates: [{ message: 2_500, timeNs: 2_500 * SPACING_NS + 5_000 }],
  };
  const inflated = (bytes: Uint8Array) => decodeMessages(inflateRawSync(bytes), 'test');

  test('completely, if they fit', () => {
    const packed = packMessages(log, 0, 1_000_000);
    expect(packed?.head).toEqual({
      first: 0,
      count: COUNT,
      of: COUNT + 7,
      fromNs: 0,
      toNs: 4_999 * SPACING_NS,
      unitNs: 1_000,
    });
    expect(inflated(packed?.bytes ?? new Uint8Array())).toMatchObject({
      count: COUNT,
      duplicates: [{ message: 2_500, timeNs: 250_005 }],
    });
  });

  test.each([
    ['at the start', 0],
    ['in the middle', 2_500 * SPACING_NS],
    ['at the end', 5_001 * SPACING_NS],
  ])('around a given time if not all of them fit: %s', (_name, aroundNs) => {
    const roomBytes = 3_000;
    const packed = packMessages(log, aroundNs, roomBytes);
    if (packed === undefined) throw new Error('nothing was packed');
    const { head, bytes } = packed;
    expect(bytes.length).toBeLessThanOrEqual(roomBytes);
    // Messages may be left out only because they do not fit.
    expect(bytes.length).toBeGreaterThan(roomBytes / 3);
    const part = inflated(bytes);
    expect(part.sentNs[0]).toBe(head.fromNs / head.unitNs);
    expect(part.sentNs.at(-1)).toBe(head.toNs / head.unitNs);
    expect(head.fromNs).toBeLessThanOrEqual(Math.min(aroundNs, 4_999 * SPACING_NS));
    expect(head.toNs).toBeGreaterThanOrEqual(Math.min(aroundNs, 4_999 * SPACING_NS));
    expect(part.count).toBe((head.toNs - head.fromNs) / SPACING_NS + 1);
  });

  test('not at all, if not even one fits', () => {
    expect(packMessages(log, 0, 10)).toBeUndefined();
    expect(packMessages({ ...log, count: 0 }, 0, 1_000)).toBeUndefined();
  });
});
