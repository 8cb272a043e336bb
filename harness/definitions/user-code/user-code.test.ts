import { expect, test } from 'vitest';
import type { ClientError } from '../../../targets/target.ts';
import { UserCode } from './user-code.ts';

test('reports uncaught errors of users also after a package has put back the function `process.emit` that it had found', () => {
  const found = process.emit;
  const code = new UserCode({ file: 'shop.ts', path: '/shop.ts', lineOf: () => 8 });
  const errors: ClientError[] = [];
  const stop = code.watch((error) => errors.push(error), { detectLoops: false });
  process.emit = found;
  const error = new Error('the connection is lost');
  expect(code.call('open', () => process.emit('uncaughtException', error))).toBe(true);
  stop();
  const where = expect.stringMatching(/^shop\.ts:8 \(open\)/);
  expect(errors).toEqual([{ kind: 'uncaught', where, text: 'the connection is lost' }]);
});
