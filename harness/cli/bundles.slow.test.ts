/**
 * Checks which files and packages the command line loads at its start, because each one takes time. Packages that only
 * some commands need are imported inside functions.
 */
import { existsSync, readFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../testing/built.ts';

const bundles = join(root, 'dist/bundles');
beforeAll(() => build());

const STATIC = /^(?:import|export) (?:[^'"]*? from )?["']([^"']+)["'];?$/gm;
const DYNAMIC = /\bimport\("(\.\/main-[^"]+)"\)/g;

const imported = (file: string, by: RegExp): readonly string[] =>
  [...readFileSync(file, 'utf8').matchAll(by)].map(([, name = '']) => name);

/** Returns all files that are loaded together with `entry`, and the packages that they import. */
function loadedWith(entry: string): { readonly files: ReadonlySet<string>; readonly packages: readonly string[] } {
  const files = new Set([entry]);
  const packages = new Set<string>();
  for (const file of files) {
    for (const name of imported(file, STATIC)) {
      if (name.startsWith('.')) files.add(join(dirname(file), name));
      else if (!name.startsWith('node:') && !builtinModules.includes(name)) packages.add(name);
    }
  }
  return { files, packages: [...packages] };
}

test('the entry file can start a command in namespaces without loading the rest', () => {
  const { files, packages } = loadedWith(join(bundles, 'harness.js'));
  expect(packages).toEqual([]);
  expect([...files].filter((file) => /[\\/](?:main|execa|plan|targets)-/.test(file))).toEqual([]);
});

test('the main bundle contains all packages that it needs', () => {
  const [main] = imported(join(bundles, 'harness.js'), DYNAMIC);
  expect(main).toBeDefined();
  expect(loadedWith(join(bundles, main ?? '')).packages).toEqual([]);
});

test('the script that checks files has no targets, no parser of commands, and no package that it does not contain', () => {
  const { sources } = JSON.parse(readFileSync(join(bundles, 'check-files.js.map'), 'utf8')) as { sources: string[] };
  expect(sources.filter((source) => /\/(?:targets|workloads|yargs|execa)\//.test(source))).toEqual([]);
  const text = readFileSync(join(bundles, 'check-files.js'), 'utf8');
  const required = [...text.matchAll(/\brequire\("(?:node:)?([^"]+)"\)/g)].map(([, name = '']) => name);
  expect(required.filter((name) => !builtinModules.includes(name))).toEqual([]);
  // A script cannot import. The loader of users' files has this call only as the text of a module.
  expect(text.replace('(url) => import(url)', '')).not.toMatch(/(?<![\w.])import\(|[^\0-\x7f]/);
});

test('the process of a node needs only one file', () => {
  const node = join(bundles, 'node.js');
  expect(existsSync(node)).toBe(true);
  expect(loadedWith(node)).toEqual({ files: new Set([node]), packages: [] });
});

test('source maps refer to existing sources', () => {
  for (const name of ['harness.js', 'node.js']) {
    const { sources } = JSON.parse(readFileSync(join(bundles, `${name}.map`), 'utf8')) as {
      sources: readonly string[];
    };
    expect(sources.filter((source) => !existsSync(join(bundles, source)))).toEqual([]);
    expect(sources).not.toEqual([]);
  }
});
