import { expect, test } from 'vitest';
import { reasonIn, remedyFor } from './failure-reason.ts';

test.each([
  ['Using production\nerror: database "shop" does not exist\n    at parse (errors.js:1)\nWARNING failed', 1],
  ['    throw error;\nError: connect ECONNREFUSED\n    at f (a.js:1) {\n  error: null,\n}\nNode.js v20', 1],
  ['Traceback (most recent call last):\n  File "a.py"\nKeyError: \'PORT\'\nnpm error Lifecycle script failed', 2],
  ['retry after an error\nsh: 1: knex: not found\nExiting with error code 1', 1],
  ['listening\n(node:1) DeprecationWarning: invalid option', -1],
])('the reason in %j is line %i', (log, index) => {
  expect(reasonIn(log.split('\n'))).toBe(log.split('\n')[index]);
});

test('a heading comes with its first item, without colors', () => {
  expect(reasonIn(['\x1b[33mMissing\x1b[0m variables:', '  SECRET: undefined'])).toBe(
    'Missing variables: SECRET: undefined',
  );
});

test('a refused login names the field that is missing', () => {
  expect(remedyFor('db', '[7] FATAL:  role "app" does not exist')).toBe(
    'db has no role app: add user: app to this service',
  );
  expect(remedyFor('db', '[7] ERROR:  role "app" does not exist')).toBeUndefined();
});
