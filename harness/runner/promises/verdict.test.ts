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
