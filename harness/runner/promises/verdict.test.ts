import { expect, test } from 'vitest';
import { invalid, type Violation } from '../../../checkers/violation.ts';
import type { Op } from '../../../histories/op.ts';
import { sentencesOf } from '../../explain/violation.ts';
import type { Test } from '../../plan/test.ts';
import { withBrokenBound } from './loss-bound.ts';
import { withHintAtPromises } from './verdict.ts';

test.each([
  ['duplicate-element', 'redelivers: true', { env: 'local' }],
  ['lost-element', 'survivesRestart: false', { env: 'local' }],
  ['lost-element', 'survivesRestart: false', { env: 'sim', runsBinaries: true }],
] as const)('a %s of a queue whose only node was killed hints at %s with %j', (kind, option, cluster) => {
  const ofQueue = { plan: { ...cluster, nodes: 1 }, target: { file: 'queue.yaml' } } as unknown as Test;
  const value = { nemesis: 'kill', decision: { nodes: ['n1'] } };
  const kill = { index: 0, time: 5, process: 'nemesis', type: 'info', f: 'start-kill', value } as Op;
  const operations = [1, 9].map((fromNs, id) => ({ id, role: 'culprit', process: 0, fromNs, text: 'dequeue' }));
  const verdict = invalid(kind, 'It is wrong.', { operations });
  expect(withHintAtPromises(ofQueue, { name: 'total-queue', verdict }, [kill])).toMatchObject({
    valid: false,
    advice: expect.stringContaining(option),
  });
});

test.each([
  [3, 'survivesPowerFailure: false'],
  [0, 'survivesRestart: false'],
])('a kill and then a power failure that loses %i writes hint at %s', (writesLost, option) => {
  const ofStore = { plan: { env: 'local', nodes: 1 }, target: { file: 'store.yaml' } } as unknown as Test;
  const history = [
    { nemesis: 'kill', decision: { nodes: ['n1'] }, bites: 1 },
    { nemesis: 'disk', decision: { nodes: ['n1'], fault: 'lose-unsynced' }, bites: 1, detail: { writesLost } },
  ].map(
    (value, index) =>
      ({ index, time: 5 + index, process: 'nemesis', type: 'info', f: `start-${value.nemesis}`, value }) as Op,
  );
  const operations = [1, 9].map((fromNs, id) => ({ id, role: 'culprit', process: 0, fromNs, text: 'read' }));
  const verdict = invalid('stale-read', 'It is wrong.', { operations });
  expect(withHintAtPromises(ofStore, { name: 'linearizable', verdict }, history)).toMatchObject({
    advice: expect.stringContaining(option),
  });
});

/** Write 1, write 2 and a read of 1, which begin at 1 s, at `writeAt` and at 9 s. The power fails at 5 s. */
function staleRead(writeAt: number, promises = {}) {
  const value = { nemesis: 'disk', decision: { nodes: ['n1'], fault: 'lose-unsynced' } };
  const power = [value, { ...value, bites: 1, detail: { writesLost: 1 } }].map((one) => ({
    time: 5e9,
    process: 'nemesis',
    type: 'info',
    f: 'start-disk',
    value: one,
  }));
  const calls = [
    { role: 'source', f: 'write', value: 1, fromNs: 1e9 },
    { role: 'newer-write', f: 'write', value: 2, fromNs: writeAt * 1e9 },
    { role: 'culprit', f: 'read', value: 1, fromNs: 9e9 },
  ];
  const ofClient = calls.flatMap(({ f, value, fromNs }) =>
    ['invoke', 'ok'].map((type, at) => ({ time: fromNs + at * 1e8, process: 0, type, f, value: { key: 0, value } })),
  );
  const history = [...ofClient, ...power].sort((a, b) => a.time - b.time).map((op, index) => ({ ...op, index }) as Op);
  const operations = calls.map(({ role, f, fromNs }) => {
    const id = history.findIndex(({ time }) => time === fromNs);
    return { id, role, process: 0, fromNs, toNs: fromNs + 1e8, text: f };
  });
  const [plan, target] = [
    { env: 'local', nodes: 1 },
    { file: 'store.yaml', promises },
  ];
  const run = { plan, target, workload: {} } as unknown as Test;
  return { run, history, verdict: invalid('stale-read', 'It is wrong.', { operations }) };
}

test.each([
  [2, true],
  [8, false],
])('a power failure at 5 s may excuse an ignored write at %i s: %s', (writeAt, isOffered) => {
  const { run, history, verdict } = staleRead(writeAt);
  const hinted = withHintAtPromises(run, { name: 'linearizable', verdict }, history);
  expect(JSON.stringify(hinted).includes('survivesPowerFailure')).toBe(isOffered);
});

test('a write that is older than the bound is compared with the promise, which replaces the rule', () => {
  const { run, history, verdict } = staleRead(2.8, { powerFailureLosesSeconds: 2 });
  expect(sentencesOf(withBrokenBound(run, verdict, history) as Violation)).toEqual([
    'It is wrong.',
    'The write was acknowledged 2.100 s before the power failure. The promise powerFailureLosesSeconds allows a power failure to take only the last 2 s.',
  ]);
});

test('a write after the power failure is not compared with the promise', () => {
  const { run, history, verdict } = staleRead(8, { powerFailureLosesSeconds: 2 });
  expect(withBrokenBound(run, verdict, history)).toBeUndefined();
});
