/**
 * Loads CommonJS packages with the compiled code and the resolved requests of earlier processes, which takes half the
 * time. A module takes the same path whether or not it is known, so a process cannot tell. Node.js itself loads ES
 * modules and the files of the user.
 */
import crypto from 'node:crypto';
import fs from 'node:fs';
import Module from 'node:module';
import { dirname, isAbsolute } from 'node:path';
import vm from 'node:vm';
import type { PackageModules } from '../protocol.ts';
import { isOfBcryptJs, withHashTime } from './native-work.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { internalBinding, internalModule } from './replace.ts';

// The thread or the program may replace these later.
const [{ createHash }, { realpathSync }, { Script }] = [crypto, fs, vm];

const HEAD = '(function (exports, require, module, __filename, __dirname) { ';

interface LoadedModule {
  readonly path?: string;
  readonly paths?: readonly string[];
  readonly exports: unknown;
}

interface ResolveOptions {
  readonly paths?: unknown;
  readonly conditions?: Iterable<string> | undefined;
}

const loader = Module as unknown as {
  readonly _extensions: object;
  readonly wrap: unknown;
  readonly wrapper: readonly string[];
  readonly prototype: { _compile(this: LoadedModule, source: string, file: string, format?: unknown): unknown };
  _resolveFilename(request: string, parent?: LoadedModule | null, isMain?: boolean, options?: ResolveOptions): string;
};

const isOfPackage = (path: string | undefined): boolean => path?.includes('/node_modules/') === true;

export class PackageLoader {
  /** Each process of the thread sets it. */
  known: PackageModules | undefined;
  /** In a used thread, Node.js may remember a manifest that has changed since. */
  #isUsed = false;
  #resolved: PackageModules['resolved'] = new Map();
  #scripts: (readonly [file: string, hash: string, script: vm.Script])[] = [];

  /** Must be called once, before other hooks and before the thread records the state of Node.js. */
  install(): void {
    this.#patchResolve();
    this.#patchCompile();
  }

  /** Code is saved after its turn, so that it includes the functions that have run. */
  reportTo(kernel: ProcessKernel): void {
    kernel.onReset(() => {
      this.#isUsed = true;
    });
    const { onTurnEnd } = kernel;
    kernel.onTurnEnd = () => {
      onTurnEnd();
      if (this.#scripts.length === 0 && this.#resolved.size === 0) return;
      const all = this.#scripts.map(
        ([file, hash, script]) => [file, { hash, code: script.createCachedData() }] as const,
      );
      // V8 saves nothing for asm.js.
      kernel.emit('packages', {
        compiled: new Map(all.filter(([, { code }]) => code.length > 0)),
        resolved: this.#resolved,
      });
      [this.#scripts, this.#resolved] = [[], new Map()];
    };
  }

  #patchResolve(): void {
    const { _resolveFilename: resolve } = loader;
    loader._resolveFilename = (request, parent, isMain, options) => {
      const isUsual = options?.paths === undefined && process.env.NODE_PATH === undefined;
      if (!isUsual || !isOfPackage(parent?.path) || isAbsolute(request) || Module.isBuiltin(request))
        return resolve.call(loader, request, parent, isMain, options);
      // A program can add folders and extensions between two equal requests.
      const rules = [parent?.paths?.length, Object.keys(loader._extensions).length, ...(options?.conditions ?? [])];
      const key = `${parent?.path}\0${request}\0${rules}`;
      const known = this.known?.resolved.get(key);
      if (known !== undefined) return known;
      const file = onRealDisk(() => resolve.call(loader, request, parent, isMain, options));
      if (isOfPackage(file) && !this.#isUsed) this.#resolved.set(key, file);
      return file;
    };
  }

  #patchCompile(): void {
    const { makeRequireFunction } = internalModule<{ makeRequireFunction(module: LoadedModule): unknown }>(
      'modules/helpers',
    );
    const { kIsExecuting } = internalModule<{ readonly kIsExecuting: symbol }>('modules/cjs/loader');
    const importer = defaultImporter();
    const [{ wrap }, { _compile: compile }] = [loader, loader.prototype];
    const wrapperOf = (source: string, file: string, format: unknown): unknown => {
      const isUsual = (!format || format === 'commonjs') && loader.wrap === wrap && loader.wrapper[0] === HEAD;
      if (!isUsual || !isOfPackage(file)) return undefined;
      if (process.sourceMapsEnabled && source.includes('sourceMappingURL')) return undefined;
      return this.#scriptOf(source, file, importer)?.runInThisContext();
    };
    loader.prototype._compile = function (text, file, format) {
      const source = isOfBcryptJs(file) ? withHashTime(text) : text;
      const wrapper = wrapperOf(source, file, format);
      if (typeof wrapper !== 'function') return compile.call(this, source, file, format);
      Reflect.set(this, kIsExecuting, true);
      const result = wrapper.call(this.exports, this.exports, makeRequireFunction(this), this, file, dirname(file));
      Reflect.set(this, kIsExecuting, false);
      return result;
    };
  }

  /** Undefined if the source does not compile. Node.js then finds an ES module in it, or reports the error. */
  #scriptOf(source: string, file: string, importModuleDynamically: Importer): vm.Script | undefined {
    // V8 compares only the length of the source.
    const hash = createHash('sha1').update(source).digest('base64');
    const known = this.known?.compiled.get(file);
    const cachedData = known?.hash === hash ? known.code : undefined;
    try {
      const options = { filename: file, columnOffset: -HEAD.length, importModuleDynamically };
      const script = new Script(`${HEAD}${source}\n})`, { ...options, ...(cachedData && { cachedData }) });
      if (script.cachedDataRejected !== false) this.#scripts.push([file, hash, script]);
      return script;
    } catch {
      return undefined;
    }
  }
}

/** The simulated disk numbers each file that it sees, so a request that is skipped later must not show it any. */
function onRealDisk<T>(look: () => T): T {
  const simulated = fs.realpathSync;
  Reflect.set(fs, 'realpathSync', realpathSync);
  try {
    return look();
  } finally {
    Reflect.set(fs, 'realpathSync', simulated);
  }
}

type Importer = NonNullable<vm.ScriptOptions['importModuleDynamically']>;

/** What handles `import()` in CommonJS. */
const defaultImporter = (): Importer =>
  internalBinding<{ vm_dynamic_import_default_internal: Importer }>('symbols').vm_dynamic_import_default_internal;
