/** The content of messages in one line. */
import { expect, test } from 'vitest';
import { contentText, type Field } from './content.ts';
import { fieldsTextIn } from './shown-fields.ts';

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

test('a step shows the own fields of a message before its header, and a value of the violation', () => {
  const header = (round: number) => ({ msg_id: round, ballot: { config: 1, round } });
  const sync = { ...header(2), log: { stop: null, from: 0, entries: [{ key: 3, value: 40 }] } };
  const text = fieldsTextIn([
    { name: 'ask', content: header(1) },
    { name: 'reply', content: { ...header(1), taken: true } },
    { name: 'sync', content: sync },
  ]);
  expect(text(header(1))).toBe('round 1');
  expect(text(sync, { most: 1 })).toBe('from 0');
  expect(text(sync, { isWanted: ({ value }) => value === 40 })).toBe('from 0, key 3, value 40');
  expect(text({ ...header(1), taken: true }, { said: new Set(['round 1']) })).toBe('taken true');
});

test('a step prefers a field that differs within the run to one that never does', () => {
  const store = (stamp: number) => ({ level: 3, state: { seen: {}, found: [{ stamp }] } });
  const text = fieldsTextIn([1, 2].map((stamp) => ({ name: 'store', content: store(stamp) })));
  expect(text(store(2), { most: 1 })).toBe('stamp 2');
  expect(text(store(2), { most: 3 })).toBe('level 3, stamp 2');
});
