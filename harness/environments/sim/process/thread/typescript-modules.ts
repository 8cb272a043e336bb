/**
 * Loads TypeScript in a simulated process, with the loaders of Node.js: finds the file that an import means, and gets
 * its code from the compiler of the simulation. tsx and ts-node do not run there, because they need child processes or threads.
 */
import fs from 'node:fs';
import Module from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { aliasedPaths, jsonModule, parsedJson } from '../../../launch/imports.ts';
import type { TypeScriptTool } from '../../../launch/node-command.ts';
import { askCompiler, type Compiled, type ModuleFormat, type Project } from '../../../launch/typescript-compiler.ts';
import { toSimulation } from './compiler-route.ts';
import { isFile, isPath, type Language, type Source } from './module-hooks.ts';
import { builtinModules } from './replace.ts';

export const isTypeScript = (file: string): boolean => /\.(?:[cm]?ts|tsx)$/.test(file);

const ENDINGS = ['.ts', '.tsx', '.js', '.json'];

interface CommonJsModule {
  _compile(source: string, file: string): void;
}

/** The stripper of Node.js, which takes 0.1 s to start in each thread. */
const STRIPPER = 'internal/deps/amaro/dist/internal';

interface Stripper {
  transformSync(source: string, options: object): { readonly code: string };
}

/**
 * Without a tool, Node.js loads TypeScript by its own rules. Only the stripping of types moves to the simulation, which
 * keeps the results. After a mistake the thread strips the file itself, so that the error is the real one.
 */
export function stripTypesInSimulation(): void {
  const module = builtinModules().map.get(STRIPPER);
  if (module === undefined) return;
  const real = () => builtinModules().prototype.compileForInternalLoader.call(module) as Stripper;
  const transformSync: Stripper['transformSync'] = (source, options) => {
    const code = askCompiler(toSimulation, { do: 'strip', source });
    return code === null ? real().transformSync(source, options) : { code };
  };
  module.compileForInternalLoader = () => ({ transformSync });
}

/** By the rules of the tool that the command names. */
export class TypeScriptModules implements Language {
  readonly #project: Project;
  readonly #included: ReadonlySet<string> | undefined;

  constructor(tool: TypeScriptTool) {
    this.#project = askCompiler(toSimulation, {
      do: 'configure',
      tool: tool.name,
      tsconfig: tool.tsconfig && resolve(tool.tsconfig),
    });
    this.#included = this.#project.files && new Set(this.#project.files);
    const { _extensions: extensions } = Module as unknown as { _extensions: { [extension: string]: unknown } };
    for (const extension of ['.ts', '.tsx', '.cts', '.mts']) {
      extensions[extension] = (module: CommonJsModule, file: string) =>
        module._compile(this.#compile(file, 'commonjs').source, file);
    }
  }

  get preloads(): readonly string[] {
    return this.#project.preloads;
  }

  find(request: string, parent: string): string | undefined {
    if (parent.includes('/node_modules/') && !isTypeScript(parent)) return undefined;
    if (isPath(request)) return fileAt(resolve(dirname(parent), request), request.endsWith('/'));
    if (Module.isBuiltin(request)) return undefined;
    for (const path of aliasedPaths(this.#project.aliases, request)) {
      const file = fileAt(resolve(path), false);
      if (file !== undefined) return file;
    }
    return undefined;
  }

  load(file: string, hasAttributes: boolean): Source | undefined {
    if (isTypeScript(file)) return this.compiled(file);
    if (!file.endsWith('.json') || hasAttributes) return undefined;
    return { format: 'module', source: jsonModule(fs.readFileSync(file, 'utf8')) };
  }

  /** In the format that its extension and its package give the file. */
  compiled(file: string): Compiled {
    return this.#compile(file, declaredFormat(file) ?? 'commonjs');
  }

  #compile(file: string, format: ModuleFormat): Compiled {
    const { options, otherOptions } = this.#project;
    const source = fs.readFileSync(file, 'utf8');
    const isIncluded = this.#included?.has(file) ?? true;
    return askCompiler(toSimulation, {
      do: 'compile',
      file,
      source,
      format,
      options: isIncluded ? options : otherOptions,
    });
  }
}

/** An import may have no extension, or that of the compiled file, or name a directory. */
export function fileAt(path: string, isDirectory: boolean): string | undefined {
  const sources = [path.replace(/\.([cm]?)js$/, '.$1ts'), path.replace(/\.jsx?$/, '.tsx'), path];
  const files = isDirectory ? [] : [...sources, ...ENDINGS.map((ending) => `${path}${ending}`)];
  const file = files.find(isFile);
  if (file !== undefined || isFile(join(path, 'package.json'))) return file ?? mainOf(path);
  return ENDINGS.map((ending) => join(path, `index${ending}`)).find(isFile);
}

function mainOf(directory: string): string | undefined {
  const { main } = packageIn(directory);
  const path = resolve(directory, typeof main === 'string' ? main : 'index');
  return fileAt(path === directory ? join(path, 'index') : path, false);
}

/** Undefined if neither the extension nor the nearest package.json says it. */
export function declaredFormat(file: string): ModuleFormat | undefined {
  if (/\.[cm][jt]s$/.test(file)) return /\.m.s$/.test(file) ? 'module' : 'commonjs';
  let directory = dirname(file);
  while (!isFile(join(directory, 'package.json'))) {
    if (directory === dirname(directory)) return undefined;
    directory = dirname(directory);
  }
  const { type } = packageIn(directory);
  return type === 'module' || type === 'commonjs' ? type : undefined;
}

const packageIn = (directory: string): { readonly type?: unknown; readonly main?: unknown } =>
  Object(parsedJson(fs.readFileSync(join(directory, 'package.json'), 'utf8')));
