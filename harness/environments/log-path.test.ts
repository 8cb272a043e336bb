import { mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { behindLink } from './log-path.ts';

test('follows a link, unless it leads to the output of the process that reads it', () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'log-path-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const links = { folder: '.', output: '/dev/stdout', descriptor: '/proc/self/fd/2' };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(root, name));
  const found = Object.keys(links).map((name) => behindLink(join(root, name)));
  expect(found).toEqual([root, join(root, 'output'), join(root, 'descriptor')]);
});
