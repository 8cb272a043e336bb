import { expect, test } from 'vitest';
import { linearizable } from '../../checkers/linearizable/index.ts';
import { casRegister } from '../../checkers/models/registers.ts';
import type { Op } from '../../histories/op.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { NO_KEY } from '../core/answer-errors.ts';
import { withOptionalCreation } from './register-hints.ts';

const call = (f: string, input: object, type: string, output = {}, error?: string) => [
  { type: 'invoke', f, value: input },
  { type, f, value: { ...input, ...output }, error },
];
const create = (key: number, applied: boolean) => call('cas', { key, from: null, to: 7 }, 'ok', { applied });
const read = (key: number, value: number) => call('read', { key }, 'ok', { value });
const unanswered = call('cas', { key: 2, from: null, to: 7 }, 'info');
const rejected = call('cas', { key: 1, from: null, to: 7 }, 'fail', {}, `answered 404${NO_KEY}`);

test.each([
  ['is always refused', true, [create(1, false)]],
  ['is refused, and has an effect', false, [create(1, false), read(1, 7)]],
  ['is refused, and later works', false, [create(1, false), create(2, true)]],
  ['is refused, and works without an answer', false, [create(1, false), unanswered, read(2, 7)]],
  ['is refused, or gets no answer', true, [create(1, false), unanswered]],
  ['always gets 404', true, [rejected]],
  ['gets 404, and later works', 'unknown', [rejected, create(2, true)]],
])('if a cas from null %s, valid is %s', async (_name, valid, calls) => {
  const history = [call('write', { key: 0, value: 1 }, 'ok'), read(0, 1), ...calls]
    .flatMap((events, process) => events.map((event) => ({ ...event, process })))
    .map((event, index) => ({ ...event, index, time: index })) as unknown as readonly Op<RegisterOps>[];
  const checker = withOptionalCreation(linearizable(casRegister));
  expect((await checker.check(history, new AbortController().signal)).valid).toBe(valid);
});
