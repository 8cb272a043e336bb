import { expect, test } from 'vitest';
import { realPathIn } from './file-image.ts';
import { HostFiles } from './file-system.ts';

const ROOT = 1;
const files = new HostFiles('/');
files.write('/a/b/file', '');
files.write('/a/log', '');
const links = { folder: 'a/b', absolute: '/a/log', chain: 'absolute', up: 'folder/../log', loop: 'loop', dead: 'none' };
for (const [at, [name, target]] of Object.entries(links).entries()) {
  files.apply(['create', 100 + at, 'symlink', target]);
  files.apply(['link', ROOT, name, 100 + at]);
}

test.each([
  ['/a/./log', '/a/log'],
  ['/folder/file', '/a/b/file'],
  ['/chain', '/a/log'],
  ['/up', '/a/log'],
  ['/../a', '/a'],
  ['/loop', undefined],
  ['/dead', undefined],
])('%s leads to %s', (path, real) => {
  expect(realPathIn(files.image(), path)).toBe(real);
});
