import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { withoutHiddenVerdict } from './hidden-values.ts';

const READ = { index: 0, time: 0, process: 0, type: 'ok', f: 'read' } as const;
const JUDGED = { source: 'history.jsonl', model: 'set', algorithm: 'none', operations: 1, elapsedMs: 0 };

test.each<[string, Op, boolean]>([
  ['a secret in an answer', { ...READ, value: { elements: [1, 'a {{secret.KEY}}'] } }, true],
  ['a token as the name of a field', { ...READ, value: { '{{token.1f0c93ab}}': 1 } }, true],
  ['other braces', { ...READ, value: '{{key}}' }, false],
  ['a secret in an error', { ...READ, type: 'fail', value: null, error: 'no login with {{secret.KEY}}' }, false],
  ['a secret in a fault', { ...READ, process: 'nemesis', type: 'info', value: '{{secret.KEY}}' }, false],
])('a history with %s loses its verdict: %j', (_, op, isLost) => {
  for (const valid of [true, false])
    expect(withoutHiddenVerdict({ ...JUDGED, valid }, [op]).valid).toBe(isLost ? 'unknown' : valid);
});
