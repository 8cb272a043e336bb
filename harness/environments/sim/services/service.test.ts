import { expect, test } from 'vitest';
import { logPathsOf } from './service.ts';

test.each([
  ['./app.log', 'app.log'],
  ['/app.log', 'app.log'],
  ['logs/', 'logs'],
  ['old/../logs//a', 'logs/a'],
  ['../data/app.log', 'app.log'],
  ['.', ''],
])('the entry %s of logs is the path "%s"', (entry, path) => {
  expect(logPathsOf({ logs: [entry] })).toEqual([path]);
});

test('an entry outside of the directory has no path', () => {
  expect(logPathsOf({ logs: ['../log', '..', '..log'] })).toEqual(['..log']);
});
