/** Finds source files that know about an older release, although they are no readers of old formats. */
import { readdirSync } from 'node:fs';
import { PACKAGE_VERSION } from '../../core/versions.ts';
import { OLD_FORMATS, type Violation } from './imports.ts';
import { isSource, isTest, ROOT, type TextFile } from './source.ts';

const RELEASE = new RegExp(
  [
    // A version, but not a part of an address such as 10.0.1.0.
    /(?<![\w.])0\.[1-9]\d*\.0(?!\.?\d)/,
    new RegExp(readdirSync(`${ROOT}harness/testing/releases/fixtures`).join('|')),
    /\b(?:old|older|earlier|early|former|previous) (?:releases?|harness|plans?|journals?)\b/,
    /@deprecated/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gi',
);

/** Examples and benchmarks name the releases of other software. */
const isChecked = (file: TextFile): boolean =>
  isSource(file) &&
  !isTest(file.path) &&
  ![OLD_FORMATS, 'bench/', 'examples/'].some((one) => file.path.startsWith(one));

export function releaseMatches(files: readonly TextFile[]): Violation[] {
  return files.filter(isChecked).flatMap(({ path, text }) =>
    text.split('\n').flatMap((line, index) => {
      const found = line.match(RELEASE)?.find((name) => name !== PACKAGE_VERSION);
      const message = `knows about an older release (${found}): convert its files in ${OLD_FORMATS}`;
      return found === undefined ? [] : [{ path, line: index + 1, message }];
    }),
  );
}
