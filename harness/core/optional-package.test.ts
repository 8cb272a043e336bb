import { expect, test } from 'vitest';
import { UserError } from './errors.ts';
import { withPackages } from './optional-package.ts';

const missing = (what: 'package' | 'module', name: string) => (): Promise<never> =>
  Promise.reject(new Error(`Cannot find ${what} '${name}' imported from /a/b.js`));

test.each([
  [
    'a package',
    ['one'],
    missing('package', 'one'),
    'pictures need the package one: npm install one --save-dev (add --omit=optional to get no others)',
  ],
  [
    'a file of a package',
    ['two', '@scope/one'],
    missing('module', '@scope/one/a.wasm'),
    'pictures need the packages two, @scope/one: npm install two @scope/one --save-dev (add --omit=optional to get no others)',
  ],
])('names the command that installs %s that is missing', async (_, packages, load, message) => {
  await expect(withPackages('pictures', packages, load)).rejects.toThrow(new UserError(message));
});

test('passes other errors on unchanged', async () => {
  const other = missing('package', 'another');
  await expect(withPackages('pictures', ['one'], other)).rejects.toThrow("Cannot find package 'another'");
  await expect(withPackages('pictures', ['one'], () => Promise.reject(undefined))).rejects.toBeUndefined();
  expect(await withPackages('pictures', ['one'], async () => 1)).toBe(1);
});
