import { expect, test } from 'vitest';
import { type FileUse, SharedFiles } from './shared-files.ts';

test.each([
  ['/tmp/x', 'n1 change, n2 look', true],
  ['/tmp/x', 'n1 look, n2 look, n1 change', true],
  ['/tmp/x', 'n2 read, n1 append', true],
  ['/tmp/x', 'n1 look, n1 append, n2 look, n2 append', false],
  ['/tmp/x', 'n1 read, n2 read', false],
  ['/tmp/x', 'n1 change, n1 read', false],
  ['/data/x', 'n1 change, n2 change', false],
  ['/database', 'n1 change, n2 change', true],
])('%s with %s is shared: %s', (path, uses, isShared) => {
  const files = new SharedFiles(['/data']);
  const steps = uses.split(', ').map((step) => step.split(' ') as [string, FileUse]);
  expect(steps.some(([node, use]) => files.note(node, path, use))).toBe(isShared);
});
