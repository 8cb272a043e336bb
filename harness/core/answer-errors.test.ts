/** The wording is that of stored runs. */
import { expect, test } from 'vitest';
import { answerError, answerInError, headOfAnswer, NOT_LISTED, unexplainedAnswer } from './answer-errors.ts';

test.each([
  [{ status: 503, text: '' }, 'answered 503'],
  [{ status: 409, text: 'no, but later' }, 'answered 409: no, but later'],
  [{ status: 422, text: '{"a":', form: '{a, b}' }, 'answered 422: {"a":... of the form {a, b}'],
])('%j is written as %s, and read again', (answer, error) => {
  expect(answerError(answer)).toBe(error);
  expect(answerInError(error)).toEqual(answer);
  const { message } = unexplainedAnswer(answer, `${NOT_LISTED} this status`);
  expect([answerInError(message), headOfAnswer(message)]).toEqual([answer, `unexplained: answered ${answer.status}`]);
});

test('other errors are no answers', () => {
  expect(['no answer', 'answered 4090', 'it answered 409'].map(answerInError)).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});
