/** The content of messages in one line. */
import { expect, test } from 'vitest';
import { contentText, type Field } from './content.ts';
import { FieldChoice } from './field-choice.ts';

test('names the fields of a message, and shortens long ones', () => {
  expect(contentText({ type: 'vote', term: 1, voteGranted: false, to: undefined })).toBe('term 1, voteGranted false');
  expect(contentText({ entries: [], bytes: new Uint8Array(3), key: 'x' })).toBe('entries [], bytes (3 bytes), key x');
  expect(contentText({ accepted: { ballot: [1, 'n2'], value: 356 } })).toBe('accepted {ballot [1 n2], value 356}');
  expect(contentText({ entries: [{ request: { f: 'two\nlines' } }] })).toBe('entries [{request.f "two\\nlines"}]');
  const long = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`field${at}`, at]));
  expect(contentText(long)).toMatch(/^field0 0, .* \.\.\.$/);
  expect(contentText({ type: 'alive' })).toBeUndefined();
  expect(contentText('alive')).toBeUndefined();
});

test('keeps the important fields of a long message, in their order', () => {
  const message = { term: 1, signature: 'x'.repeat(99), entries: [{ index: 4, value: 356 }], commit: 3 };
  const importanceOf = ({ value }: Field): number => (value === 356 ? 2 : typeof value === 'number' ? 1 : 0);
  expect(contentText(message, { maxLength: 32, importanceOf })).toBe('term 1, entries [{value 356}], ...');
});

test('ends for a message that contains itself', () => {
  const message: { [name: string]: unknown } = { term: 1 };
  Object.assign(message, { left: message, right: message, list: [[message]] });
  expect(contentText(message)).toMatch(/^term 1, left \{term 1, .+ \.\.\.$/);
});

test('a story shows the values of the violation, the verdicts of answers, and what has changed', () => {
  const offer = (msg_id: number, epoch: number, value: number) => ({
    name: 'offer',
    from: 'n1',
    content: { msg_id, epoch, shard: 7, retries: 0, item: { epoch: 1, value } },
  });
  const reply = { name: 'reply', from: 'n2', isAnswer: true, content: { in_reply_to: 1, epoch: 1, taken: true } };
  const run = [offer(1, 1, 40), reply, offer(2, 1, 41), reply, offer(3, 2, 40)];
  const choice = new FieldChoice(run, ({ value }) => value === 40);
  const texts = run.map((message) => {
    choice.beginStep();
    return choice.text(message);
  });
  expect(texts).toEqual([
    'epoch 1, value 40',
    'taken true',
    'item.epoch 1, value 41',
    'taken true',
    'epoch 2, value 40',
  ]);
  expect(choice.text(offer(3, 2, 40))).toBeUndefined();
  expect(choice.text(offer(3, 2, 40), { isWanted: ({ path }) => path[0] === 'retries' })).toBe('retries 0');
});
