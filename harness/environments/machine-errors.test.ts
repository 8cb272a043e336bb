import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { problemOfMachine } from './machine-errors.ts';

test.each([
  ['EROFS', 'harness-0', 'set TMPDIR'],
  ['EACCES', '', 'set TMPDIR'],
  ['ENOENT', 'harness-logs-XXXXXX', 'set TMPDIR'],
  ['ENOSPC', 'harness-0/run/n1', 'set TMPDIR'],
  ['EACCES', 'project/file', 'change its permissions'],
  ['ENOENT', 'harness-0/run/n1', undefined],
])('%s at "%s" in TMPDIR gets the advice: %s', (code, path, advice) => {
  expect(problemOfMachine({ code, path: join(tmpdir(), path) })).toEqual(advice && expect.stringContaining(advice));
});
