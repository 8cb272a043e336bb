/**
 * Finds the files and packages that a module in JavaScript or TypeScript imports. It searches the text and runs nothing,
 * so it misses paths that are computed.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';

/** The name under which users' files import this package. */
export const OWN_PACKAGE = 'consistency-harness';

/** Only what a module always loads. Compilers write these statements at the beginning of a line. */
export const IMPORT_STATEMENT = /^(?:import|export)\b[^'"`]*?\bfrom\s*["']([^"']+)["']|^import\s*["']([^"']+)["']/gm;
/** Also `require()` and `import()`, and comments that look like them. */
export const ANY_IMPORT = /\b(?:from|import|(?:import|require)\s*\()\s*["'`]([^"'`\n]+)["'`]/g;

interface Imported {
  /** The file itself comes first. */
  readonly files: ReadonlySet<string>;
  /** Without this package and the modules of Node.js. */
  readonly packages: ReadonlySet<string>;
}

/** Follows relative imports, and does not enter packages. */
export function importedBy(file: string, pattern: RegExp): Imported {
  const files = new Set([file]);
  const packages = new Set<string>();
  for (const next of files) {
    const imports = importsOf(next, pattern);
    for (const source of imports.paths.flatMap((path) => sourceOf(join(dirname(next), path)) ?? [])) files.add(source);
    for (const name of imports.packages) if (name !== OWN_PACKAGE) packages.add(name);
  }
  return { files, packages };
}

/** Returns the relative paths and the names of the packages that a module imports. */
export function importsOf(
  file: string,
  pattern: RegExp,
): { readonly paths: readonly string[]; readonly packages: readonly string[] } {
  const imported = [...readFileSync(file, 'utf8').matchAll(pattern)].map(([, from, alone]) => from ?? alone ?? '');
  const paths = imported.filter((name) => name.startsWith('.'));
  const packages = imported.filter((name) => !name.startsWith('.') && !isBuiltin(name));
  return { paths, packages: packages.map(packageOf) };
}

const TYPE_IMPORT = /^import type\s[\w\s{},*]+\sfrom\s*["'][^"']+["']/gm;
const COMPUTED_IMPORT = /\b(?:import|require)\s*\((?!\s*["'][^"']+["']\s*\))/;

/** Whether the module and the files that it imports need no package, not even this one. False if in doubt. */
export function isSelfContained(file: string): boolean {
  const files = new Set([file]);
  try {
    for (const next of files) {
      if (!statSync(next).isFile()) return false;
      const text = readFileSync(next, 'utf8').replaceAll(TYPE_IMPORT, '');
      if (COMPUTED_IMPORT.test(text)) return false;
      for (const [, name = ''] of text.matchAll(ANY_IMPORT)) {
        const source = name.startsWith('.') ? sourceOf(join(dirname(realpathSync(next)), name)) : undefined;
        if (source !== undefined) files.add(source);
        // Other matches are texts, such as `from '${node}'`.
        else if (!isBuiltin(name) && /^(?:[./#]|file:|[\w@][\w@./-]*$)/.test(name)) return false;
      }
    }
    return true;
  } catch {
    return false;
  }
}

const packageOf = (imported: string): string =>
  imported
    .split('/')
    .slice(0, imported.startsWith('@') ? 2 : 1)
    .join('/');

const ENDINGS = ['.ts', '.mts', '.cts', '.tsx', '.js', '.mjs', '.cjs', '.jsx', '.json'];
const EXTENSIONS = ['', ...ENDINGS, ...ENDINGS.map((ending) => `/index${ending}`)];

/** Import paths in TypeScript may have no extension, or the extension of the compiled file. */
export function sourceOf(path: string): string | undefined {
  const bases = [path, path.replace(/\.([cm]?)js$/, '.$1ts'), path.replace(/\.jsx?$/, '.tsx')];
  const candidates = bases.flatMap((base) => EXTENSIONS.map((extension) => `${base}${extension}`));
  return candidates.find((candidate) => existsSync(candidate) && statSync(candidate).isFile());
}

/** The field `paths` of tsconfig.json, with absolute paths. `baseUrl` is the pattern `*`. */
export type Aliases = readonly (readonly [pattern: string, paths: readonly string[]])[];

/** As in TypeScript, an exact pattern wins, and then the longest text before the star. */
export function aliasedPaths(aliases: Aliases, request: string): readonly string[] {
  const matches = aliases.flatMap(([pattern, paths]) => {
    const [before = '', after] = pattern.split('*');
    if (after === undefined) return pattern === request ? [{ rank: Number.MAX_VALUE, paths }] : [];
    if (!request.startsWith(before) || !request.slice(before.length).endsWith(after)) return [];
    const star = request.slice(before.length, request.length - after.length);
    return [{ rank: before.length, paths: paths.map((path) => path.replace('*', () => star)) }];
  });
  return matches.sort((a, b) => b.rank - a.rank)[0]?.paths ?? [];
}

export const parsedJson = (text: string): unknown => JSON.parse(text.replace(/^\uFEFF/, ''));

/** Code that exports these members of the variable `all`. */
export const exportsOfAll = (names: readonly string[]): string =>
  names
    .map((name) => JSON.stringify(name))
    .map((name, i) => `const value${i} = all[${name}]; export { value${i} as ${name} };`)
    .join('\n');

/** Tools for TypeScript import JSON without `with { type: 'json' }`, and also its fields by name. */
export function jsonModule(text: string): string {
  const value = parsedJson(text);
  const names = Array.isArray(value) ? [] : Object.keys(Object(value)).filter((name) => name !== 'default');
  return `const all = JSON.parse(${JSON.stringify(JSON.stringify(value))}); export default all;\n${exportsOfAll(names)}`;
}

/**
 * Searches like Node.js: in the importing package and in all folders above it, because npm and pnpm place dependencies
 * there.
 */
export function findPackage(name: string, importer: string): string | undefined {
  for (let folder = realpathSync(importer); ; folder = dirname(folder)) {
    const found = join(folder, 'node_modules', name);
    if (existsSync(join(found, 'package.json'))) return realpathSync(found);
    if (folder === dirname(folder)) return undefined;
  }
}
