/**
 * Finds code outside of `nemesis/` that treats a nemesis in a special way because of its name, and code that decodes the
 * events of faults beside `histories/faults.ts`. A name as a default, as an example or in a list of variants is no match.
 */
import { nemesisNames } from '../../../nemesis/index.ts';
import { OLD_FORMATS, type Violation } from './imports.ts';
import { isSource, isTest, type TextFile } from './source.ts';

const NAME = `(?:${[...nemesisNames(), 'operator', 'traitor', 'upgrade'].join('|')})`;

const MATCHES = [
  // `'start-kill'`, `'heal-all'`, `startsWith('stop-')`, `endsWith('-packet')`, `/^(?:start|stop)-/`
  `'(?:start|change|stop|heal)-(?:${NAME}|all)?'|'-${NAME}'|[(|:](?:start|change|stop|heal)\\)-`,
  // `family === 'crash'`, `name.startsWith('partition')`
  `(?:name|nemesis|family|word|Fault) [!=]== '${NAME}[':]|(?:startsWith|includes)\\('${NAME}[':]`,
  // `/^crash\b/`, `/^(?:kill|disk)\b/`
  `/\\^(?:\\(\\?:)?${NAME}\\b(?!: )`,
  // A constant that lists names.
  `^const \\w+ = (?:new Set\\()?\\['${NAME}[':]`,
].map((pattern) => new RegExp(pattern));

/** A checker cannot ask a nemesis, and stored histories tell only by this name that a majority has intact files. */
const IN_STORED_HISTORIES = "isMinority: reports.every(({ nemesis }) => nemesis === 'disk:corrupt')";

const isChecked = (file: TextFile): boolean =>
  isSource(file) &&
  !isTest(file.path) &&
  !file.path.startsWith(OLD_FORMATS) &&
  /^(?:harness|checkers|histories)\/(?<!^histories\/(?=faults\.ts))/.test(file.path);

export function nemesisMatches(files: readonly TextFile[]): Violation[] {
  return files.filter(isChecked).flatMap(({ path, text }) =>
    text.split('\n').flatMap((line, index) => {
      if (/^\s*(?:\/\/|\/?\*)/.test(line) || line.includes(IN_STORED_HISTORIES)) return [];
      const found = MATCHES.map((pattern) => pattern.exec(line)?.[0]).find((one) => one !== undefined);
      const message = `matches a nemesis by its name (${found}): use nemesis/traits.ts or histories/faults.ts`;
      return found === undefined ? [] : [{ path, line: index + 1, message }];
    }),
  );
}
