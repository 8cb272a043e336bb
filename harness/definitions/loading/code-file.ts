/**
 * Loads a file in TypeScript or JavaScript, and returns its default export. If the file imports `consistency-harness`,
 * it gets the running harness, wherever that is installed. Other imports are resolved from the folder of the file.
 */

import { pathToFileURL } from 'node:url';
import { UserError } from '../../core/errors.ts';
import { OWN_PACKAGE } from '../../environments/launch/imports.ts';
import { olderImportIn } from '../../old-formats/target-files.ts';
import type { FieldPath, Source } from '../fields/problems.ts';
import { framesOf, TOP_LEVEL, UserCode } from '../user-code/user-code.ts';
import { installUserModules } from './user-modules.ts';

interface CodeFile extends Source {
  /** The default export. */
  readonly value: unknown;
  readonly exported: object;
  /** Runs the functions of the file. */
  readonly code: UserCode;
}

interface CodeOptions {
  /** The name of the file in messages. */
  readonly file: string;
  /** The absolute path. */
  readonly path: string;
  readonly text: string;
  /** The module that the file gets when it imports `consistency-harness`. Undefined if it does not, which loads faster. */
  readonly harness: object | undefined;
  /** With a higher number than before, the file and the user's modules that it imports are evaluated again. */
  readonly evaluation?: number;
}

export async function codeFile(options: CodeOptions): Promise<CodeFile> {
  const { file, path, text } = options;
  const code = new UserCode({ file, path, lineOf: (name) => lineIn(text, [name]) });
  const loaded = await code
    .call(TOP_LEVEL, () => exportedBy(options))
    .catch((error: unknown) => {
      throw new UserError(problemIn(error, file, path));
    });
  return { file, ...loaded, code, lineOf: (path) => lineIn(text, path) };
}

type Exported = { readonly default?: unknown };

async function importFile({ path, harness, evaluation }: CodeOptions): Promise<Exported> {
  const entries = harness && {
    '': harness,
    '/checkers': await import('../../../checkers/index.ts'),
    '/histories': await import('../../../histories/index.ts'),
  };
  const given = Object.entries(entries ?? {}).map(([entry, module]) => [`${OWN_PACKAGE}${entry}`, module] as const);
  return installUserModules().importFile(path, new Map(given), evaluation);
}

async function exportedBy(options: CodeOptions): Promise<Pick<CodeFile, 'value' | 'exported'>> {
  const exported = await importFile(options);
  if (Object.hasOwn(exported, 'default')) return { value: await exported.default, exported };
  // `module.exports = ...` is the default export of CommonJS.
  const isModule = Object.hasOwn(exported, '__esModule') || Symbol.toStringTag in exported;
  return { value: isModule || Object.keys(exported).length === 0 ? undefined : { ...exported }, exported };
}

/** Where and why the code of a file threw. */
export const problemIn = (error: unknown, file: string, path: string): string =>
  `${locationOf(error, file, path)}: ${reasonOf(error, path)}`;

/** `my.ts:3`: the line that threw or could not be parsed. Only the file if the line is unknown. */
function locationOf(error: unknown, file: string, path: string): string {
  // The compiler names the place in the message, and Node.js that of a wrong import above it.
  const head = error instanceof Error ? `${error.message}\n${error.stack?.split('\n', 1)[0]}` : '';
  const names = [path, pathToFileURL(path).href].map(RegExp.escape).join('|');
  const line =
    new RegExp(`^(?:${names})(?:\\?.*)?:(\\d+)`, 'm').exec(head)?.[1] ??
    framesOf(error).find((frame) => frame.path === path)?.line;
  return line === undefined ? file : `${file}:${line}`;
}

function reasonOf(error: unknown, path: string): string {
  if (!(error instanceof Error)) return `threw ${String(error)}`;
  const [first = ''] = error.message.split('\n');
  const text = first.replace(new RegExp(`^${RegExp.escape(path)}:\\d+: `), '').replace(/[.\s]+$/, '');
  return text === '' ? `threw ${error.name}` : (olderImportIn(text) ?? text);
}

/**
 * The line of a field, found by a text search: the first occurrence of its name as a property, after the names of the
 * fields that contain it. This can be wrong if the definition is built by code. Undefined if no field of the path is
 * found.
 */
function lineIn(text: string, path: FieldPath): number | undefined {
  let from = 0;
  let found: number | undefined;
  for (const step of path) {
    if (typeof step === 'number') continue;
    const name = RegExp.escape(step);
    const match = new RegExp(`(?<![\\w$.])['"]?${name}['"]?\\s*[:(,}]`).exec(text.slice(from));
    if (match === null) return found;
    from += match.index;
    found = text.slice(0, from).split('\n').length;
    from += match[0].length;
  }
  return found;
}
