/**
 * Extends `require` and `import` in the thread of a service. The loaders of Node.js look for files on the real disk, so
 * they would miss those that the service has written. They also get TypeScript here, if the process has a compiler.
 */
import fs from 'node:fs';
import Module, { type LoadFnOutput, type LoadHookContext, type ResolveFnOutput } from 'node:module';
import { dirname, isAbsolute, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isOfBcryptJs, withHashTime } from './native-work.ts';

export interface Source {
  readonly format: string;
  readonly source: string;
}

/** Another language than JavaScript. */
export interface Language {
  /** The file that a request means, or undefined if the rules of Node.js decide. */
  find(request: string, parent: string): string | undefined;
  /** What `import` gets for the file, or undefined if Node.js can load it. */
  load(file: string, hasAttributes: boolean): Source | undefined;
}

/** Node.js takes this source in place of the file. */
type Load = (url: string, context: LoadHookContext & { readonly source?: string }) => LoadFnOutput;

interface Parent {
  readonly filename?: string | null;
}

const isOnRealDisk = fs.existsSync;

export const isPath = (request: string): boolean => isAbsolute(request) || /^\.\.?(?:\/|$)/.test(request);

export function isFile(path: string): boolean {
  try {
    return fs.statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  } catch {
    // A part of the path is a file.
    return false;
  }
}

export class ModuleHooks {
  /** Each process of the thread sets it. */
  language: Language | undefined;

  /** Must be called once, before the thread records the state of Node.js. */
  install(): void {
    const loader = Module as unknown as {
      _resolveFilename(request: string, parent: Parent | null | undefined, ...more: unknown[]): string;
    };
    const { _resolveFilename: resolveFilename } = loader;
    loader._resolveFilename = (request, parent, ...more) =>
      this.#resolveRequire(request, parent?.filename ?? '/', (name) =>
        resolveFilename.call(loader, name, parent, ...more),
      );
    Module.registerHooks({
      resolve: (request, { conditions, parentURL }, next) =>
        conditions.includes('require') ? next(request) : this.#resolveImport(request, parentURL, next),
      load: (url, context, next) =>
        (context.conditions.includes('require') ? undefined : this.#load(url, context, next)) ?? next(url, context),
    });
  }

  #resolveRequire(request: string, parent: string, next: (request: string) => string): string {
    const name = this.language?.find(request, parent) ?? request;
    try {
      return next(name);
    } catch (error) {
      const path = resolve(dirname(parent), name);
      const endings = isPath(name) ? ['', '.js', '.json', '/index.js', '/index.json'] : [];
      const own = endings.map((ending) => `${path}${ending}`).find(isFile);
      if (own === undefined) throw error;
      return fs.realpathSync(own);
    }
  }

  #resolveImport(
    request: string,
    parentUrl: string | undefined,
    next: (request: string) => ResolveFnOutput,
  ): ResolveFnOutput {
    const base = parentUrl?.startsWith('file:') ? parentUrl : 'file:///';
    const asUrl = (name: string) => (isPath(name) || name.startsWith('file:') ? new URL(name, base) : undefined);
    let name = request;
    if (this.language !== undefined) {
      const url = asUrl(request);
      const file = this.language.find(url === undefined ? request : fileURLToPath(url), fileURLToPath(base));
      if (file !== undefined) name = `${pathToFileURL(file).href}${url?.search ?? ''}`;
    }
    try {
      return next(name);
    } catch (error) {
      const url = asUrl(name);
      if (url === undefined || !isFile(fileURLToPath(url))) throw error;
      return { url: url.href, shortCircuit: true };
    }
  }

  /** Returns undefined for what Node.js can load without help. */
  #load(url: string, context: LoadHookContext, next: Load): LoadFnOutput | undefined {
    if (!url.startsWith('file:')) return undefined;
    const file = fileURLToPath(url);
    const loaded = (format: LoadFnOutput['format'], source: string) => ({ format, source, shortCircuit: true });
    const compiled = this.language?.load(file, context.importAttributes?.type !== undefined);
    if (compiled !== undefined) {
      return loaded(compiled.format, compiled.format === 'commonjs' ? required(compiled.source) : compiled.source);
    }
    if (isOfBcryptJs(file)) {
      const { format, source } = next(url, context);
      if (format === 'module') return loaded(format, withHashTime(String(source)));
    }
    // Services do not change their packages.
    if (url.includes('/node_modules/') || !/\.(?:[cm]?[jt]s|json)$/.test(file)) return undefined;
    const source = fs.readFileSync(file, 'utf8');
    const { format } = next(url, { ...context, source });
    if (format === 'commonjs-typescript' && isOnRealDisk(file)) return undefined;
    if (format !== 'commonjs') return loaded(format, source);
    return isOnRealDisk(file) ? undefined : loaded(format, required(source, COMPILE));
  }
}

/**
 * CommonJS that a hook gives to `import` has a reduced `require`. So this code leaves the file to the usual loader. Node.js
 * only searches the rest for the names of exports.
 */
const required = (source: string, load = 'module.constructor._load(__filename)'): string =>
  `${load}; return;\n${source.replace(/^#!/, '//')}`;

/** For JavaScript, the usual loader would take the text of the hook for that of the file. */
const COMPILE = `Object.assign(module, { filename: __filename, paths: module.constructor._nodeModulePaths(__dirname) })
  ._compile(process.getBuiltinModule('fs').readFileSync(__filename, 'utf8'), __filename)`;
