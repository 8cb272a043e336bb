import { expect, test } from 'vitest';
import { type FileUse, FileUses } from './file-uses.ts';

test.each([
  ['n1 change /d/x, n2 look /d/x', 'file'],
  ['n1 look /d/x, n2 look /d/x, n1 change /d/x', 'file'],
  ['n2 read /d/x, n1 append /d/x', 'file'],
  ['n1 read /d/x, n2 change /d', 'file'],
  ['n2 change /d, n1 read /d/x', 'file'],
  ['n1 list /d, n2 change /d/x', 'list'],
  ['n2 append /d/x, n1 list /d', 'list'],
  ['n1 search /d, n2 append /d/x', 'search'],
  ['n1 search /d, n1 list /d, n2 append /d/x', 'list'],
  ['n1 look /d/x, n2 append /d/x', 'file'],
  ['n1 append /d/x, n2 append /d/x, n2 look /d/x', 'file'],
  ['n1 change /d/x, n2 make /d', 'awaited'],
  ['n1 look /d, n2 make /d', 'awaited'],
  ['n1 watch /d, n2 change /d/e/x', 'awaited'],
  ['n1 pass /d/x, n1 append /d/x, n2 pass /d/x, n2 append /d/x', 'none'],
  ['n1 make /d, n1 change /d/1, n2 look /d, n2 make /d, n2 change /d/2', 'none'],
  ['n1 read /d/x, n2 read /d/x', 'none'],
  ['n1 change /d/x, n1 read /d/x, n1 list /d, n1 watch /d, n2 change /dd/x', 'none'],
])('the meeting after %s: %s', (steps, expected) => {
  const uses = new FileUses();
  const meetings = steps.split(', ').flatMap((step) => {
    const [node, use, path] = step.split(' ') as [string, FileUse, string];
    return uses.note(node, path, use) ?? [];
  });
  expect(meetings[0]?.kind ?? (uses.awaitedFolder ? 'awaited' : 'none')).toBe(expected);
});
