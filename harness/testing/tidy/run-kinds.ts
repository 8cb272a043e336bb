/** Finds code that asks for the name of an environment, or for `runsBinaries` of a plan. A name as a default is no match. */
import type { Violation } from './imports.ts';
import { isSource, isTest, type TextFile } from './source.ts';

const NAME = String.raw`(?:'(?:sim|local|docker|ssh|existing)'|DEFAULTS\.env)`;

const MATCHES = [
  // `local` and `docker` are also fields of a target file.
  `(?<!field) [!=]== ${NAME}|${NAME} [!=]== |case ${NAME}:`,
  String.raw`(?:has|includes)\(${NAME}\)|${NAME}[^\]]*\]\.includes\(`,
  String.raw`(?:[pP]lan|entry)\??\.runsBinaries|\brunsBinaries\b[^=]*\} = \S*(?:[pP]lan|entry)\b`,
].map((pattern) => new RegExp(pattern));

/** It reads the stored fields from which the kind follows. */
const READER = 'harness/plan/stored-plan.ts';

const isChecked = (file: TextFile): boolean =>
  isSource(file) && !isTest(file.path) && file.path.startsWith('harness/') && file.path !== READER;

export function environmentMatches(files: readonly TextFile[]): Violation[] {
  return files.filter(isChecked).flatMap(({ path, text }) =>
    text.split('\n').flatMap((line, index) => {
      const message = 'asks which environment a run has: use a property of harness/core/run-kind.ts';
      return MATCHES.some((pattern) => pattern.test(line)) ? [{ path, line: index + 1, message }] : [];
    }),
  );
}
