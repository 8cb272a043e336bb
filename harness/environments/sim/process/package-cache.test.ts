import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageCacheOf } from './package-cache.ts';

test.each([
  ['the program', 'main.js', 1],
  ['the manifest of the package', 'node_modules/two/package.json', 0],
  ['the manifest of the package that asks', 'node_modules/one/package.json', 0],
  ['a nearer version', 'node_modules/one/node_modules/two/index.js', 0],
  ['a file that comes before the folder', 'node_modules/two/lib.js', 0],
])('after a write to %s (%s), %d requests stay resolved', (_what, changed, count) => {
  const folder = mkdtempSync(join(tmpdir(), 'harness-packages-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
  const files = ['one/package.json', 'one/lib/index.js', 'two/package.json', 'two/lib/index.js'];
  for (const file of files) write(`node_modules/${file}`, '');
  // The times of files are coarse, and a new entry need not change the size of its folder.
  for (const name of ['one', 'two']) utimesSync(join(folder, 'node_modules', name), 0, 0);
  const options = { program: join(folder, 'main.js'), preloads: [] };
  const resolved = new Map([[`${folder}/node_modules/one/lib\0two`, `${folder}/node_modules/two/lib/index.js`]]);
  packageCacheOf(options).add({ compiled: new Map(), resolved });
  write(changed, '{}');
  expect(packageCacheOf(options).modules.resolved.size).toBe(count);
});
