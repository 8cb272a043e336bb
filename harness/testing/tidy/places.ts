/** Finds paths of a developer's machine, such as home directories, because they are wrong on every other machine. */
import type { Violation } from './imports.ts';
import type { TextFile } from './source.ts';

const MACHINE_PATH = /(?<![\w.~-])(?:\/(?:home|Users|root|work)\/[\w.-]|[A-Z]:\\Users\\)/;
/** Recorded histories and licences, whose texts must stay unchanged. */
const QUOTED = /\/fixtures\/|^LICENSE$/;

export function machinePaths(files: readonly TextFile[]): Violation[] {
  return files
    .filter(({ path, text }) => !QUOTED.test(path) && MACHINE_PATH.test(text))
    .flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, index) => {
        const found = MACHINE_PATH.exec(line);
        return found === null
          ? []
          : [{ path, line: index + 1, message: `contains a path of a developer's machine: ${found[0]}` }];
      }),
    );
}
