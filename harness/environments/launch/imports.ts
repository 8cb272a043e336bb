/**
 * Finds the files and packages that a module in JavaScript or TypeScript imports. It searches the text and runs nothing,
 * so it misses paths that are computed.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';

/** The names under which users' files import this package. The second one is deprecated. */
export const OWN_PACKAGES: readonly string[] = ['consistency-harness', 'harness'];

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
    for (const name of imports.packages) if (!OWN_PACKAGES.includes(name)) packages.add(name);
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

const EXTENSIONS = ['', '.ts', '.mts', '.tsx', '.js', '.mjs', '.json', '/index.ts', '/index.js'];

/** Import paths in TypeScript may have no extension, or the extension of the compiled file. */
export function sourceOf(path: string): string | undefined {
  const bases = [path, path.replace(/\.([cm]?)js$/, '.$1ts')];
  const candidates = bases.flatMap((base) => EXTENSIONS.map((extension) => `${base}${extension}`));
  return candidates.find((candidate) => existsSync(candidate) && statSync(candidate).isFile());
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
