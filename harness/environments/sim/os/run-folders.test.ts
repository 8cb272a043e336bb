import { expect, test } from 'vitest';
import { RunFolders } from './run-folders.ts';

test('a wait for a folder leaves the run undecided, also if nobody repeats it and the files are erased', () => {
  const folders = new RunFolders({}, '/data', true);
  folders.note('n1', '/d', 'watch');
  expect(folders.undecided).toEqual([]);
  folders.note('n2', '/d/e/x', 'change');
  folders.erase();
  expect(folders.undecided).toEqual([expect.stringContaining('(/d)')]);
});

test('a disk that returns errors misses a file until a second node changes it', () => {
  const folders = new RunFolders({}, '/data', true);
  folders.spared.changed('n1', ['create', 7, 'file'], false);
  folders.spared.changed('n1', ['link', 1, 'x', 7], false);
  expect(folders.sparedFile).toBeUndefined();
  folders.spared.synced(7, true);
  expect(folders.sparedFile).toBe('the file x, which only n1 changes');
  folders.spared.changed('n2', ['truncate', 7, 0], false);
  expect(folders.sparedFile).toBeUndefined();
});
