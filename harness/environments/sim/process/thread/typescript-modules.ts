/**
 * Loads TypeScript in a simulated process, with the loaders of Node.js: finds the file that an import means, and gets
 * its code from the compiler of the simulation. Node.js 20 does not run TypeScript, and tsx needs a child process.
 */
import fs from 'node:fs';
import Module from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { workerData } from 'node:worker_threads';
import type { TypeScriptTool } from '../../../launch/node-command.ts';
import { callCompiler } from '../compiler-channel.ts';
import { FINISHED, type ThreadData } from '../process-thread.ts';
import type { Compiled, CompilerAnswer, CompilerCall, ModuleFormat, Project } from '../typescript-compiler.ts';
import { isFile, isPath, type Language, type Source } from './module-hooks.ts';
import { endIfTold } from './process-kernel.ts';

export const isTypeScript = (file: string): boolean => /\.(?:[cm]?ts|tsx)$/.test(file);

const ENDINGS = ['.ts', '.tsx', '.js', '.json'];

interface CommonJsModule {
  _compile(source: string, file: string): void;
}

export class TypeScriptModules implements Language {
  readonly #tool: TypeScriptTool | undefined;
  readonly #project: Project;
  readonly #included: ReadonlySet<string> | undefined;

  /** Without a tool, the command has given TypeScript to Node.js itself. */
  constructor(tool: TypeScriptTool | undefined) {
    this.#tool = tool;
    this.#project = ask({ do: 'configure', tool: tool?.name, tsconfig: tool?.tsconfig && resolve(tool.tsconfig) });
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
    for (const path of this.#aliasesOf(request)) {
      const file = fileAt(resolve(path), false);
      if (file !== undefined) return file;
    }
    return undefined;
  }

  load(file: string, hasAttributes: boolean): Source | undefined {
    if (isTypeScript(file)) return this.compiled(file);
    return file.endsWith('.json') && !hasAttributes ? jsonModule(fs.readFileSync(file, 'utf8')) : undefined;
  }

  /** In the format that its extension and its package give the file. */
  compiled(file: string): Compiled {
    return this.#compile(file, declaredFormat(file) ?? (this.#tool === undefined ? undefined : 'commonjs'));
  }

  /** As in TypeScript, an exact pattern wins, and then the longest text before the star. */
  #aliasesOf(request: string): readonly string[] {
    const matches = this.#project.aliases.flatMap(([pattern, paths]) => {
      const [before = '', after] = pattern.split('*');
      if (after === undefined) return pattern === request ? [{ rank: Number.MAX_VALUE, paths }] : [];
      if (!request.startsWith(before) || !request.slice(before.length).endsWith(after)) return [];
      const star = request.slice(before.length, request.length - after.length);
      return [{ rank: before.length, paths: paths.map((path) => path.replace('*', () => star)) }];
    });
    return matches.sort((a, b) => b.rank - a.rank)[0]?.paths ?? [];
  }

  #compile(file: string, format: ModuleFormat | undefined): Compiled {
    const { options, otherOptions } = this.#project;
    const source = fs.readFileSync(file, 'utf8');
    const isIncluded = this.#included?.has(file) ?? true;
    return ask({ do: 'compile', file, source, format, options: isIncluded ? options : otherOptions });
  }
}

// The service gets another `workerData`.
const { compiler, turns } = workerData as ThreadData;

function ask<T>(call: CompilerCall): T {
  const wake = (): void => {
    endIfTold(turns);
    Atomics.notify(turns, FINISHED);
  };
  const answer: CompilerAnswer<T> = JSON.parse(callCompiler(compiler, call, wake));
  if ('error' in answer) throw new SyntaxError(answer.error);
  return answer.value;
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

const parsed = (text: string): unknown => JSON.parse(text.replace(/^\uFEFF/, ''));

const packageIn = (directory: string): { readonly type?: unknown; readonly main?: unknown } =>
  Object(parsed(fs.readFileSync(join(directory, 'package.json'), 'utf8')));

/** Tools for TypeScript import JSON without `with { type: 'json' }`, and also its fields by name. */
function jsonModule(text: string): Source {
  const value = parsed(text);
  const names = Array.isArray(value) ? [] : Object.keys(Object(value)).filter((name) => name !== 'default');
  const fields = names
    .map((name) => JSON.stringify(name))
    .map((name, i) => `const field${i} = value[${name}]; export { field${i} as ${name} };`);
  const whole = `const value = JSON.parse(${JSON.stringify(JSON.stringify(value))}); export default value;`;
  return { format: 'module', source: [whole, ...fields].join('\n') };
}
