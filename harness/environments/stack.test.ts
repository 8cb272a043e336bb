/** Tests that places in compiled code are translated to places in the sources. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ModuleKind } from 'typescript/sync';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { compiler } from '../core/typescript.ts';
import { stackOf } from './stack.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'harness stack-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** The compiler removes the interface, so line numbers differ between source and output. */
const SOURCE = `interface Gone {
  readonly a: string;
}

export function fail(gone?: Gone): never {
  throw new RangeError(\`failed with \${gone?.a}\`);
}
`;

/** Writes the compiled file with its source map, and returns its path. */
function compiled(): string {
  const { outputText, sourceMapText = '' } = compiler().transpileModule(SOURCE, {
    fileName: join(folder, 'fail.ts'),
    compilerOptions: { module: ModuleKind.ESNext, sourceMap: true },
  });
  const file = join(folder, 'fail.js');
  writeFileSync(file, outputText);
  writeFileSync(`${file}.map`, sourceMapText);
  return file;
}

const thrownAt = (place: string): Error =>
  Object.assign(new Error('x'), { stack: `Error: x\n    at fail (${place})\n    at node:internal/process:1:2` });

/** Line and column of the `throw` in the compiled file. */
const AT = '2:11';

test.each([
  ['a path', (file: string) => file],
  ['an address', (file: string) => pathToFileURL(file).href],
])('translates %s with a source map', (_, named) => {
  expect(stackOf(thrownAt(`${named(compiled())}:${AT}`))).toBe(
    `Error: x\n    at fail (${join(folder, 'fail.ts')}:6:9)\n    at node:internal/process:1:2`,
  );
});

test('keeps a place without a valid source map', () => {
  const file = compiled();
  const place = `${file}:${AT}`;
  writeFileSync(`${file}.map`, '{');
  expect(stackOf(thrownAt(place))).toContain(`(${place})`);
  rmSync(`${file}.map`);
  expect(stackOf(thrownAt(place))).toContain(`(${place})`);
});

test.each([
  ['a sentence', 'a sentence'],
  [undefined, 'undefined'],
  [Object.assign(new Error('no stack'), { stack: undefined }), 'no stack'],
])('returns %s, which has no stack, as text', (thrown, text) => {
  expect(stackOf(thrown)).toBe(text);
});
