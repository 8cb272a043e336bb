import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { filesBelow } from './files-below.ts';

test('lists higher files first, and nothing to which a link leads', () => {
  const root = mkdtempSync(join(tmpdir(), 'files-below-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['node/a/b', 'node/empty', 'outside']) mkdirSync(join(root, folder), { recursive: true });
  for (const file of ['node/a/b/low', 'node/a/middle', 'node/top', 'outside/other'])
    writeFileSync(join(root, file), '');
  const links = { folder: '../outside', file: '../outside/other', 'a/loop': '..', broken: 'nothing' };
  for (const [path, target] of Object.entries(links)) symlinkSync(target, join(root, 'node', path));
  expect(filesBelow(join(root, 'node'))).toEqual(['top', 'a/middle', 'a/b/low']);
});
