/** Which parts of an event are hidden. `cli/secrets.slow.test.ts` tests whole runs. */
import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { addSecret } from '../../core/secrets.ts';
import { HiddenEvents } from './hidden-run.ts';

test('only what the system has said is hidden in an event', () => {
  for (const word of ['answered', 'broken', 'admin', 'db']) addSecret(word.toUpperCase(), word);
  const events = new HiddenEvents(['db']);
  const shown = (fields: object) => {
    const op = { index: 0, time: 0, process: 0, f: 'admin', ...fields } as Op;
    events.note(op);
    return events.hide(op);
  };
  const decision = { nemesis: 'broken', decision: { nodes: ['db'] }, detail: ['db', 'db is down'] };
  expect(shown({ process: 'nemesis', type: 'info', value: decision }).value).toEqual({
    ...decision,
    detail: ['db', '{{secret.DB}} is down'],
  });
  const rule = { rule: 'no admin', outcome: 'broken', rows: [{ outcome: 'admin' }] };
  expect(shown({ process: 'nemesis', type: 'info', value: rule }).value).toEqual({
    ...rule,
    rows: [{ outcome: '{{secret.ADMIN}}' }],
  });
  expect(shown({ type: 'invoke', value: 'admin 1' })).toMatchObject({ f: 'admin', value: 'admin 1' });
  expect(shown({ type: 'ok', value: ['admin 1', 'admin 2'] }).value).toEqual(['admin 1', '{{secret.ADMIN}} 2']);
  expect(shown({ type: 'fail', value: null, error: 'answered 409: answered' })).toMatchObject({
    error: 'answered 409: {{secret.ANSWERED}}',
  });
});

test('a number that a client returns is hidden, unless the run has written it', () => {
  addSecret('PIN', '73910482');
  const events = new HiddenEvents([]);
  const read = { index: 0, time: 0, process: 0, type: 'ok', f: 'read', value: [1, 73910482] } as Op;
  expect(events.hide(read).value).toEqual([1, '{{secret.PIN}}']);
  events.note({ ...read, type: 'invoke' } as Op);
  expect(events.hide(read)).toBe(read);
});
