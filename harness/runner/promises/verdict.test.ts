import { expect, test } from 'vitest';
import { invalid } from '../../../checkers/violation.ts';
import type { Op } from '../../../histories/op.ts';
import type { Test } from '../../plan/test.ts';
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
