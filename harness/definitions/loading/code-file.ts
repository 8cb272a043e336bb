/**
 * Loads a file in TypeScript or JavaScript, and returns its default export. If the file imports `consistency-harness`,
 * it gets the running harness, wherever that is installed. Other imports are resolved from the folder of the file.
 */

import { pathToFileURL } from 'node:url';
import { UserError } from '../../core/errors.ts';
import { OWN_PACKAGES } from '../../environments/launch/imports.ts';
import type { FieldPath, Source } from '../fields/problems.ts';
import { UserCode } from '../user-code/user-code.ts';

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
}

export async function codeFile({ file, path, text, harness }: CodeOptions): Promise<CodeFile> {
  const code = new UserCode({ file, path, lineOf: (name) => lineIn(text, [name]) });
  const loaded = await code
    .call('top level', () => exportedBy(path, harness))
    .catch((error: unknown) => {
      throw new UserError(problemIn(error, file, path));
    });
  return { file, ...loaded, code, lineOf: (path) => lineIn(text, path) };
}

type Exported = { readonly default?: unknown };

async function importFile(path: string, harness: object | undefined): Promise<Exported> {
  try {
    if (harness === undefined && path.endsWith('.mjs')) return await import(pathToFileURL(path).href);
  } catch {
    // jiti accepts more, such as an import without its extension, and knows the line of a syntax error.
  }
  const { createJiti } = await import('jiti');
  const entries = harness && {
    '': harness,
    '/checkers': await import('../../../checkers/index.ts'),
    '/histories': await import('../../../histories/index.ts'),
  };
  // No cache of compiled files: it would be next to the file, or in a folder that nobody cleans up.
  const jiti = createJiti(pathToFileURL(path).href, {
    fsCache: false,
    virtualModules: Object.fromEntries(
      OWN_PACKAGES.flatMap((name) =>
        Object.entries(entries ?? {}).map(([entry, module]) => [`${name}${entry}`, module]),
      ),
    ),
  });
  return jiti.import<Exported>(path);
}

async function exportedBy(path: string, harness: object | undefined): Promise<Pick<CodeFile, 'value' | 'exported'>> {
  const exported = await importFile(path, harness);
  // The option `default` of jiti returns all exports if there is no default export, so it cannot be used here.
  if (Object.hasOwn(exported, 'default')) return { value: await exported.default, exported };
  // `module.exports = ...` is the default export of CommonJS.
  const isModule = Object.hasOwn(exported, '__esModule') || Symbol.toStringTag in exported;
  return { value: isModule || Object.keys(exported).length === 0 ? undefined : { ...exported }, exported };
}

/** Where and why the code of a file threw. */
export const problemIn = (error: unknown, file: string, path: string): string =>
  `${locationOf(error, file, path)}: ${reasonOf(error)}`;

/** `my.ts:3`: the line that threw or could not be parsed. Only the file if the line is unknown. */
function locationOf(error: unknown, file: string, path: string): string {
  const report = error instanceof Error ? `${error.message}\n${error.stack ?? ''}` : '';
  const lines = [path, pathToFileURL(path).href].flatMap((name) => {
    const at = report.indexOf(`${name}:`);
    const [line] = at === -1 ? [] : (/^\d+/.exec(report.slice(at + name.length + 1)) ?? []);
    return line ?? [];
  });
  // Syntax errors have the location in their message: (3:14).
  const [, parsed] = /\((\d+):\d+\)/.exec(report) ?? [];
  const line = lines[0] ?? parsed;
  return line === undefined ? file : `${file}:${line}`;
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return `threw ${String(error)}`;
  const [first = ''] = error.message.split('\n');
  const text = first
    .replace(/^ParseError: /, '')
    .replace(/\s*\(\d+:\d+\)$/, '')
    .replace(/[.\s]+$/, '');
  return text === '' ? `threw ${error.name}` : text;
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
    const name = step.replaceAll(/[^\w$]/g, '\\$&');
    const match = new RegExp(`(?<![\\w$.])['"]?${name}['"]?\\s*[:(,}]`).exec(text.slice(from));
    if (match === null) return found;
    from += match.index;
    found = text.slice(0, from).split('\n').length;
    from += match[0].length;
  }
  return found;
}
