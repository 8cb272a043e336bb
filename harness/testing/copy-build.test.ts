import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Sandbox } from './cli.ts';
import { copyBuild } from './copy-build.ts';

const sandbox = new Sandbox();

test.each(['.lock', '.built.7.tmp', 'a.d.ts', 'bundles/compiled'])('copies while dist/%s vanishes', (name) => {
  mkdirSync(sandbox.path('dist/bundles'), { recursive: true });
  const transient = sandbox.write(`dist/${name}`, '');
  sandbox.write('dist/a.js', 'a');
  sandbox.write('dist/a.js.map', '');
  // The copy asks this after it has listed a file, and before it reads that file.
  copyBuild(sandbox.path('dist'), sandbox.path('copy'), (path) => {
    if (path === transient) rmSync(path);
    return !path.endsWith('.map');
  });
  expect(readFileSync(sandbox.path('copy/a.js'), 'utf8')).toBe('a');
  expect([name, 'a.js.map'].filter((file) => existsSync(sandbox.path('copy', file)))).toEqual([]);
});
