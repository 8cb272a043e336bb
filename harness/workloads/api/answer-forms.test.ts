/** Tests how answers are grouped. */
import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { answerError } from '../../core/answer-errors.ts';
import type { Json } from '../../core/json.ts';
import { answerForms, quoted } from './answer-forms.ts';

const event = (fields: object) => ({ index: 0, time: 0, process: 0, f: 'it', value: null, ...fields }) as Op;
const ok = (body: Json) => event({ type: 'ok', value: { status: 200, body } });

test.each<readonly [readonly Json[], string]>([
  [
    [
      { id: 1, state: 'paid' },
      { id: 2, state: 'paid' },
    ],
    '200 {state: paid, id}',
  ],
  [[{ data: { pay: { __typename: 'OrderPaymentStateError' } } }], '200 {data.pay.__typename: OrderPaymentStateError}'],
  [[{ data: { pay: null } }], '200 {data.pay: null}'],
  [[{ ok: false, errorCode: 'SOLD_OUT', errors: [] }], '200 {ok: false, errorCode: SOLD_OUT, errors}'],
  [[{ code: 'X7K2' }, { code: 'P9Q1' }], '200 {code}'],
  [[{ 'key-10': 1 }, { 'key-11': 1, 'key-12': 2 }], '200 {*}'],
  [[{ a: 1, b: 1, c: 1, d: 1, e: 1, status: 'new' }], '200 {status: new, a, b, c, ...}'],
  [[[1], [2, 3]], '200 [...]'],
  [['order 7', '<html>'], '200 text'],
  [[''], '200'],
])('%j have the form %s', (bodies, form) => {
  expect(answerForms(bodies.map(ok))).toEqual({ it: { [form]: bodies.length } });
});

test('a refused connection is told from a timeout', () => {
  const history = [event({ type: 'fail', error: 'ECONNREFUSED' }), event({ type: 'info', error: 'timeout' })];
  expect(answerForms(history)).toEqual({ it: { 'no answer (fail)': 1, 'no answer': 1 } });
});

test('a long answer that is not ok keeps its form, and the rarest forms are counted together', () => {
  const failed = (body: Json) => {
    const error = answerError(quoted({ status: 200, text: JSON.stringify(body, null, 2), body }));
    return event({ type: 'info', error });
  };
  const long = (id: number) => ({ errors: [{ message: `${id} `.repeat(60), extensions: { code: 'GONE' } }] });
  const { it = {} } = answerForms([
    ...[long(1), long(2), long(3), { error: 'busy' }, { error: 'busy' }].map(failed),
    event({ type: 'info', error: 'no answer within 5 ms' }),
    ...[...'abcdefghi'].map((state) => ok({ state })),
  ]);
  expect(Object.entries(it).toSpliced(3, 5)).toEqual([
    ['200 {errors.0.extensions.code: GONE} (info)', 3],
    ['200 {error: busy} (info)', 2],
    ['no answer', 1],
    ['other', 4],
  ]);
});
