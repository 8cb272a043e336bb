/**
 * Imports users' files with the loader of Node.js, and lets them use what tools for TypeScript allow: imports without an
 * extension, aliases of tsconfig.json, JSON, any name of a CommonJS package, and `require` or `__dirname` beside `import`.
 * Packages in JavaScript and the modules of the harness load as they always do.
 */
import { readFileSync, realpathSync } from 'node:fs';
import {
  createRequire,
  type LoadHookSync,
  type ResolveFnOutput,
  type ResolveHookSync,
  registerHooks,
  setSourceMapsSupport,
} from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { aliasedPaths, exportsOfAll, jsonModule, sourceOf } from '../../environments/launch/imports.ts';
import {
  COMMON_JS_NAMES,
  isCompiled,
  isJavaScript,
  javaScriptOf,
  withoutTexts,
} from '../../environments/launch/javascript.ts';
import { findUp } from '../../environments/launch/project.ts';
import {
  answerCompilerCall,
  askCompiler,
  type Compiled,
  type CompilerRoute,
} from '../../environments/launch/typescript-compiler.ts';

/** The modules that users' files get for these names of packages, whatever is installed. */
export type GivenModules = ReadonlyMap<string, object>;

let modules: UserModules | undefined;

/** A simulated thread calls this before it records the state of Node.js, because it cannot start a compiler itself. */
export function installUserModules(route: CompilerRoute = answerCompilerCall): UserModules {
  modules ??= new UserModules(route);
  return modules;
}

/** Modules that the hooks write have their source in their URL. */
const WRITTEN = 'harness-module:';
const written = (source: string): string => `${WRITTEN}${encodeURIComponent(source)}`;
const quoted = JSON.stringify;

/** A list on `globalThis`, from which written modules take the given ones. */
const GIVEN = Symbol.for('consistency-harness.modules');

const require = createRequire(import.meta.url);

class UserModules {
  readonly #route: CompilerRoute;
  readonly #given = new Map<string, object>();
  /** By the URL of each file of the user: the names that its import statements take from each module. */
  readonly #files = new Map<string, Map<string, Set<string>>>();
  /** The URLs of the files that Node.js itself takes for ES modules in JavaScript. */
  readonly #native = new Set<string>();
  /** Node.js remembers that a URL has failed, also after the file was corrected. */
  readonly #failures = new Map<string, number>();
  /** An import asks for the format of a file before Node.js loads it. */
  readonly #pending = new Map<string, Compiled>();
  /** The sources of the ES modules in JavaScript that the present import has loaded. */
  readonly #latest = new Map<string, string>();

  constructor(route: CompilerRoute) {
    this.#route = route;
    registerHooks({ resolve: this.#resolve, load: this.#load });
  }

  /** Returns the exports of an ES module, or `module.exports`. */
  async importFile(path: string, given: GivenModules, evaluation = 0): Promise<object> {
    for (const [name, module] of given) this.#given.set(name, module);
    const failures = this.#failures.get(path) ?? 0;
    const attempt = failures + evaluation;
    const url = `${pathToFileURL(realpathSync(path)).href}${attempt === 0 ? '' : `?attempt=${attempt + 1}`}`;
    // The cache of CommonJS ignores the query of a URL.
    if (evaluation > 0 && !this.#files.has(url))
      for (const known of this.#files.keys()) Reflect.deleteProperty(require.cache, fileURLToPath(known));
    this.#files.getOrInsert(url, new Map());
    // A test runner may have replaced `import()` in this module with its own loader.
    const { load } = require(written('export const load = (url) => import(url);'));
    try {
      const exported = await load(url);
      return Object('module.exports' in exported ? exported['module.exports'] : exported);
    } catch (error) {
      this.#failures.set(path, failures + 1);
      // Node.js does not say where an ES module has a syntax error. The compiler throws one with the line.
      for (const [file, source] of error instanceof SyntaxError ? this.#latest : [])
        askCompiler(this.#route, { do: 'compile', file, source, format: 'module', options: {} });
      throw error;
    } finally {
      this.#latest.clear();
      this.#pending.clear();
    }
  }

  readonly #resolve: ResolveHookSync = (request, context, next) => {
    if (request.startsWith(WRITTEN)) return { url: request, shortCircuit: true };
    const { parentURL = '', conditions } = context;
    const imports = this.#files.get(parentURL);
    if (imports === undefined) return next(request, context);
    const given = this.#given.get(request);
    if (given !== undefined) return { url: written(exportsOf(given)), shortCircuit: true };
    const parent = fileURLToPath(parentURL);
    let found: ResolveFnOutput;
    try {
      found = next(request, context);
    } catch (error) {
      const file = this.#find(request, parent, error, conditions.includes('require'));
      if (file === undefined) throw conditions.includes('require') ? error : withPlace(error, request, parent);
      found = { url: pathToFileURL(realpathSync(file)).href, shortCircuit: true };
    }
    const { url: plain, format } = found;
    if (!plain.startsWith('file:') || /\.(?:node|wasm)$/.test(plain)) return found;
    const isPackage = plain.includes('/node_modules/') && isJavaScript(plain) && !request.startsWith('.');
    // The user's modules are evaluated again together with the file that imports them.
    const isKept = conditions.includes('require') || /\/node_modules\/|\.json$|\?/.test(plain);
    const url = isKept ? plain : plain + new URL(parentURL).search;
    found = { ...found, url };
    if (!isPackage) this.#files.getOrInsert(url, new Map());
    const names = imports.get(request);
    // A later question for the same module comes from `import()`, `require` or `import.meta.resolve`.
    imports.delete(request);
    if (names === undefined || url.endsWith('.json')) return found;
    const isModule = isPackage ? format === 'module' : this.#javaScriptOf(url).format === 'module';
    return isModule
      ? found
      : { url: written(namesOfCommonJs(url, names, this.#native.has(parentURL))), shortCircuit: true };
  };

  /** The file that an import means, if Node.js finds none. */
  #find(request: string, parent: string, error: unknown, isRequire: boolean): string | undefined {
    const { url } = Object(error);
    const path = typeof url === 'string' ? fileURLToPath(url) : join(dirname(parent), request);
    const file = url !== undefined || request.startsWith('.') ? sourceOf(path) : undefined;
    return file ?? (isRequire ? undefined : requiredFile(request, parent)) ?? this.#aliased(request, parent);
  }

  #aliased(request: string, parent: string): string | undefined {
    if (request.startsWith('.') || parent.includes('/node_modules/')) return undefined;
    const tsconfig = findUp('tsconfig.json', dirname(parent));
    if (tsconfig === undefined) return undefined;
    const { aliases } = askCompiler(this.#route, { do: 'configure', tool: undefined, tsconfig });
    return aliasedPaths(aliases, request).map(sourceOf).find(Boolean);
  }

  readonly #load: LoadHookSync = (url, context, next) => {
    const loaded = (format: string, source: string) => ({ format, source, shortCircuit: true });
    if (url.startsWith(WRITTEN)) return loaded('module', decodeURIComponent(url.slice(WRITTEN.length)));
    if (!this.#files.has(url)) return next(url, context);
    const file = fileURLToPath(url);
    if (file.endsWith('.json')) {
      const isForNode = context.conditions.includes('require') || context.importAttributes?.type !== undefined;
      return isForNode ? next(url, context) : loaded('module', jsonModule(readFileSync(file, 'utf8')));
    }
    const { format, source } = this.#javaScriptOf(url);
    this.#pending.delete(url);
    if (isCompiled(source) && !process.sourceMapsEnabled) setSourceMapsSupport(true);
    if (format === 'commonjs') {
      // In a package of ES modules, only `require` takes the format from a hook.
      const needsRequire = context.format?.startsWith('module') && !context.conditions.includes('require');
      return needsRequire ? loaded('module', required(file)) : loaded(format, source);
    }
    if (isJavaScript(file)) this.#latest.set(file, source);
    if (isJavaScript(file) && context.format === 'module') this.#native.add(url);
    this.#files.set(url, importedNames(source));
    return loaded(format, source + commonJsVariables(file, source));
  };

  #javaScriptOf(url: string): Compiled {
    return this.#pending.getOrInsertComputed(url, () => javaScriptOf(fileURLToPath(url), this.#route));
  }
}

/** Node.js does not name the line of an import that it cannot find. */
function withPlace(error: unknown, request: string, parent: string): unknown {
  if (!(error instanceof Error) || Reflect.get(error, 'code') !== 'ERR_MODULE_NOT_FOUND') return error;
  const name = new RegExp(`(?:from|import)\\s*\\(?["']${RegExp.escape(request)}["']`);
  const line =
    readFileSync(parent, 'utf8')
      .split('\n')
      .findIndex((text) => name.test(text)) + 1;
  return line === 0 ? error : Object.assign(error, { message: `${parent}:${line}: Cannot find module '${request}'` });
}

const required = (file: string): string =>
  `import { createRequire } from 'node:module';
  const all = createRequire(import.meta.url)(${quoted(file)}); export { all as default, all as 'module.exports' };`;

/** `require` also finds `lodash/get`, and the `main` of a folder. */
function requiredFile(request: string, parent: string): string | undefined {
  try {
    return createRequire(parent).resolve(request);
  } catch {
    return undefined;
  }
}

function exportsOf(module: object): string {
  const given: object[] = Reflect.get(globalThis, GIVEN) ?? [];
  Reflect.set(globalThis, GIVEN, given);
  if (!given.includes(module)) given.push(module);
  const all = `const all = globalThis[Symbol.for(${quoted(GIVEN.description)})][${given.indexOf(module)}];`;
  return `${all}\n${exportsOfAll(Object.keys(module))}`;
}

const IMPORT = /\b(?:import|export)\b((?:[\w\s$,*{}]|\/\/.*|\/\*[\s\S]*?\*\/)+?)\bfrom\s*["']([^"']+)["']/g;

/** For `import * as lodash`, the names are the members that the code reads. */
function importedNames(source: string): Map<string, Set<string>> {
  const imports = new Map<string, Set<string>>();
  for (const [, whole = '', request = ''] of source.matchAll(IMPORT)) {
    const clause = withoutTexts(whole);
    const [, namespace] = /\*\s*as\s+([\w$]+)/.exec(clause) ?? [];
    const found =
      namespace === undefined
        ? /\{.*/s.exec(clause)?.[0].match(/(?<=[{,]\s*)[\w$]+/g)
        : source.match(new RegExp(`(?<=${RegExp.escape(namespace)}\\.)[\\w$]+`, 'g'));
    const names = imports.getOrInsert(request, new Set());
    for (const name of found ?? []) if (name !== 'default') names.add(name);
  }
  return imports;
}

/**
 * Node.js knows only those names of a CommonJS module that it sees in its text. Its default export is all of `exports`,
 * while for TypeScript and bundlers a compiled ES module keeps its own.
 */
function namesOfCommonJs(url: string, names: ReadonlySet<string>, isNative: boolean): string {
  return [
    `import * as found from ${quoted(url)}; export * from ${quoted(url)};`,
    "const all = 'module.exports' in found ? found['module.exports'] : found;",
    `export default ${!isNative} && all?.__esModule && 'default' in all ? all.default : found.default;`,
    exportsOfAll([...names]),
  ].join('\n');
}

/** An import of the variables of CommonJS that an ES module uses. It can stand at the end, where it moves no position. */
function commonJsVariables(file: string, source: string): string {
  const code = withoutTexts(source);
  const keyword = '\\b(?:const|let|var|function|class|import|as)\\b\\s*(?:\\{[^}]*|\\[[^\\]]*)?';
  const isDeclared = (name: string): boolean =>
    new RegExp(`${keyword}(?<![\\w$])${name}(?![\\w$])|,\\s*${name}\\s*=(?![=>])`).test(code);
  const used = COMMON_JS_NAMES.filter((name) => new RegExp(`(?<![\\w$.])${name}\\b`).test(source) && !isDeclared(name));
  if (used.length === 0) return '';
  const variables = `import { createRequire } from 'node:module';
    export const __filename = ${quoted(file)}, __dirname = ${quoted(dirname(file))};
    export const require = createRequire(__filename), exports = {}, module = { exports };`;
  return `\nimport { ${used.join(', ')} } from ${quoted(written(variables))};`;
}
