/**
 * Reads the files of the repository for the tidy rules, and finds the imports of each source with the TypeScript
 * parser. Comments and strings that look like imports do not count.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as ts from 'typescript/ast';
import { syntaxTreeOf } from '../../core/typescript.ts';

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

/** The path is relative to the root of the repository and uses slashes. */
export interface TextFile {
  readonly path: string;
  readonly text: string;
}

export interface Import {
  /** The path in the repository for a relative import; otherwise the module name. */
  readonly to: string;
  /** True for `import type`, which does not exist at run time. */
  readonly isTypeOnly: boolean;
  /** True for `import()` and `require`, which load the module later. */
  readonly isLazy: boolean;
  readonly line: number;
}

export interface Source extends TextFile {
  readonly imports: readonly Import[];
}

/** Folders without sources of this repository: dependencies, build output and recorded runs. */
const SKIPPED = new Set([
  'node_modules',
  'dist',
  '.git',
  'store',
  'coverage',
  '.ci/results',
  'examples/grpc-store/bin',
]);
const TEXT = /\.(?:ts|tsx|mts|js|mjs|cjs|css|html|json|jsonl|md|yml|yaml|edn|log|txt|sh)$|^[^.]+$|^\.ci\/run$/;

/** Reads all text files of the repository. */
export function repository(): TextFile[] {
  return filesIn('')
    .filter((path) => TEXT.test(path))
    .map((path) => ({ path, text: readFileSync(`${ROOT}${path}`, 'utf8') }));
}

function filesIn(folder: string): string[] {
  return readdirSync(`${ROOT}${folder}`, { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name);
    if (entry.isDirectory()) return SKIPPED.has(entry.name) || SKIPPED.has(path) ? [] : filesIn(path);
    return entry.isFile() ? [path] : [];
  });
}

/** True for TypeScript files in folders. The configuration files of tools at the root do not count. */
export const isSource = ({ path }: TextFile): boolean => /\/.*\.tsx?$/.test(path);

/** True for tests and for modules that only tests import. */
export const isTest = (path: string): boolean => /\.test\.ts$|^\w+\/testing\/|\/fixtures\//.test(path);

const parsed = new Map<string, Source>();

/** Parses a file once, although several rules need it. */
export function parse({ path, text }: TextFile): Source {
  const known = parsed.get(path);
  if (known?.text === text) return known;
  const source = { path, text, imports: importsOf(path, syntaxTreeOf(path, untilLastImport(text))) };
  parsed.set(path, source);
  return source;
}

const MAYBE_IMPORT = /\b(?:import|require|from)(?:[\s(]|\/\*[\s\S]*?\*\/|\/\/.*\n)*['"`]/g;

/** Most files import only in their first lines, and the parser accepts a text that ends anywhere. */
function untilLastImport(text: string): string {
  const last = [...text.matchAll(MAYBE_IMPORT)].at(-1);
  if (last === undefined) return '';
  const end = text.indexOf('\n', last.index + last[0].length);
  return end === -1 ? text : text.slice(0, end);
}

function importsOf(path: string, tree: ts.SourceFile): Import[] {
  const imports: Import[] = [];
  const add = (specifier: ts.Node | undefined, isTypeOnly: boolean, isLazy = false) => {
    if (specifier === undefined || !ts.isStringLiteralLikeNode(specifier)) return;
    const to = specifier.text;
    const from = posix.dirname(path);
    imports.push({
      to: to.startsWith('.') ? posix.join(from, to) : to,
      isTypeOnly,
      isLazy,
      line: lineOf(specifier, tree),
    });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isImportDeclaration(node))
      add(node.moduleSpecifier, node.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword);
    else if (ts.isExportDeclaration(node)) add(node.moduleSpecifier, node.isTypeOnly);
    else if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) add(node.argument.literal, true);
    else if (ts.isExternalModuleReference(node)) add(node.expression, false);
    else if (ts.isCallExpression(node) && isLoad(node.expression)) add(node.arguments[0], false, true);
    node.forEachChild(visit);
  };
  visit(tree);
  return imports;
}

const isLoad = (callee: ts.Node): boolean =>
  callee.kind === ts.SyntaxKind.ImportKeyword || (ts.isIdentifier(callee) && callee.text === 'require');

export function lineOf(node: ts.Node, tree: ts.SourceFile): number {
  return tree.getLineAndCharacterOfPosition(node.getStart(tree)).line + 1;
}
