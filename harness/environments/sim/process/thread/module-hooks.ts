/**
 * Extends `require` and `import` in the thread of a service. The loaders of Node.js look for files on the real disk, so
 * they would miss those that the service has written. They also get TypeScript here, if the process has a compiler.
 */
import fs from 'node:fs';
import Module from 'node:module';
import { dirname, isAbsolute, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isOfBcryptJs, withHashTime } from './native-work.ts';
import { internalModule, replace } from './replace.ts';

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

interface Context {
  readonly parentURL?: string | undefined;
  readonly conditions?: Iterable<string> | undefined;
  readonly importAttributes?: { readonly type?: string } | undefined;
  readonly format?: string | null | undefined;
  readonly source?: string | undefined;
}

interface Loaded {
  readonly format: string;
  readonly source?: unknown;
}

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
      registerHooks?(hooks: object): void;
    };
    const { _resolveFilename: resolveFilename } = loader;
    loader._resolveFilename = (request, parent, ...more) =>
      this.#resolveRequire(request, parent?.filename ?? '/', (name) =>
        resolveFilename.call(loader, name, parent, ...more),
      );
    if (loader.registerHooks === undefined) {
      this.#patchLoader();
      return;
    }
    const isRequire = ({ conditions = [] }: Context): boolean => [...conditions].includes('require');
    loader.registerHooks({
      resolve: (request: string, context: Context, next: (request: string) => object) =>
        isRequire(context) ? next(request) : this.#resolveImport(request, context.parentURL, next),
      load: (url: string, context: Context, next: (url: string, context: Context) => Loaded) =>
        (isRequire(context) ? undefined : this.#load(url, context, next)) ?? next(url, context),
    });
  }

  /** Before version 22.15, the only public hooks of Node.js run in another thread. */
  #patchLoader(): void {
    const loader = internalModule<{
      getOrInitializeCascadedLoader(): {
        defaultResolve(request: string, parentUrl: string | undefined, attributes: object): object;
        load(url: string, context: Context): Promise<Loaded>;
      };
    }>('modules/esm/loader').getOrInitializeCascadedLoader();
    const loading = internalModule<{ defaultLoadSync(url: string, context: Context): Loaded }>('modules/esm/load');
    const [{ defaultResolve, load }, { defaultLoadSync }] = [loader, loading];
    loader.defaultResolve = (request, parentUrl, attributes) =>
      this.#resolveImport(request, parentUrl, (name) => defaultResolve.call(loader, name, parentUrl, attributes));
    loader.load = async (url, context) => this.#load(url, context, defaultLoadSync) ?? load.call(loader, url, context);
    replace(loading, {
      defaultLoadSync: (url: string, context: Context) =>
        this.#load(url, context, defaultLoadSync) ?? defaultLoadSync(url, context),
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

  #resolveImport(request: string, parentUrl: string | undefined, next: (request: string) => object): object {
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
  #load(url: string, context: Context, next: (url: string, context: Context) => Loaded): Loaded | undefined {
    if (!url.startsWith('file:')) return undefined;
    const file = fileURLToPath(url);
    const loaded = (format: string, source: string) => ({ format, source, responseURL: url, shortCircuit: true });
    const compiled = this.language?.load(file, context.importAttributes?.type !== undefined);
    if (compiled !== undefined) {
      return loaded(compiled.format, compiled.format === 'commonjs' ? required(compiled.source) : compiled.source);
    }
    if (isOfBcryptJs(file)) {
      const { format, source } = next(url, context);
      if (format === 'module') return loaded(format, withHashTime(String(source)));
    }
    // Services do not change their packages.
    if (url.includes('/node_modules/') || !/\.(?:[cm]?js|json)$/.test(file)) return undefined;
    const source = fs.readFileSync(file, 'utf8');
    const { format } = next(url, { ...context, source });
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
