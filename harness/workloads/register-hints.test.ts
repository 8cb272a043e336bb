import { expect, test } from 'vitest';
import { linearizable } from '../../checkers/linearizable/index.ts';
import { casRegister } from '../../checkers/models/registers.ts';
import type { Op } from '../../histories/op.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { withHintAtNull } from './register-hints.ts';

const call = (f: string, input: object, type: string, output = {}) => [
  { type: 'invoke', f, value: input },
  { type, f, value: { ...input, ...output } },
];
const create = (key: number, applied: boolean) => call('cas', { key, from: null, to: 7 }, 'ok', { applied });
const read = (key: number, value: number) => call('read', { key }, 'ok', { value });
const unanswered = call('cas', { key: 2, from: null, to: 7 }, 'info');
const failedWrite = call('write', { key: 1, value: 3 }, 'fail');

test.each([
  ['is always refused', 'unknown', [create(1, false)]],
  ['is refused, and has an effect', false, [create(1, false), read(1, 7)]],
  ['is refused, and later works', false, [create(1, false), create(2, true)]],
  ['is refused, and works without an answer', false, [create(1, false), unanswered, read(2, 7)]],
  ['is refused, or gets no answer', 'unknown', [create(1, false), unanswered]],
  ['is refused only after a write that failed', false, [failedWrite, create(1, false)]],
  ['is refused after another one without an answer', true, [unanswered, create(2, false)]],
  ['works', true, [create(1, true), create(1, false)]],
])('if a cas from null %s, valid is %s', async (_name, valid, calls) => {
  const history = [call('write', { key: 0, value: 1 }, 'ok'), read(0, 1), ...calls]
    .flatMap((events, process) => events.map((event) => ({ ...event, process })))
    .map((event, index) => ({ ...event, index, time: index })) as unknown as readonly Op<RegisterOps>[];
  const checker = withHintAtNull(linearizable(casRegister));
  expect((await checker.check(history, new AbortController().signal)).valid).toBe(valid);
});
