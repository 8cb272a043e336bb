/**
 * Compiles users' TypeScript: that of simulated processes by the rules of the tool that their command names, and target
 * files. Simulated threads call it through the simulation, so that all nodes and runs share one compiler and its results.
 * It checks no types.
 */
import { stripTypeScriptTypes } from 'node:module';
import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Node, SourceFile } from 'typescript/ast';
import type { CompilerOptions, Diagnostic, ModuleKind, ScriptTarget } from 'typescript/sync';
import { UserError } from '../../core/errors.ts';
import { compiler, despiteSignals, syntax, syntaxTreeOf } from '../../core/typescript.ts';
import type { Aliases } from './imports.ts';
import type { TypeScriptTool } from './node-command.ts';

export type ModuleFormat = 'module' | 'commonjs';

/** `tool` is undefined for a target file. */
interface Settings {
  readonly tool: TypeScriptTool['name'] | undefined;
  readonly tsconfig: string | undefined;
}

/** With options that the compiler still reads but no longer obeys. Users' own tools may obey them. */
interface Options extends CompilerOptions {
  readonly esModuleInterop?: boolean | undefined;
  readonly baseUrl?: string | undefined;
  readonly pathsBasePath?: string | undefined;
}

interface Calls {
  readonly configure: { readonly given: Settings; readonly answer: Project };
  readonly compile: {
    readonly given: {
      readonly file: string;
      readonly source: string;
      readonly format: ModuleFormat;
      readonly options: Options;
    };
    readonly answer: Compiled;
  };
  /** As Node.js itself runs TypeScript. The answer is null if Node.js rejects the code. */
  readonly strip: { readonly given: { readonly source: string }; readonly answer: string | null };
  /** Keeps the form of each import and export, and reads the imported files to leave out the names of types. */
  readonly emit: { readonly given: { readonly file: string; readonly options: Options }; readonly answer: string };
}

type Call<K extends keyof Calls> = { readonly do: K } & Calls[K]['given'];

export type CompilerCall = { [K in keyof Calls]: Call<K> }[keyof Calls];

export interface Project {
  readonly options: Options;
  /** If present, only these files have `options`, and all others `otherOptions`. */
  readonly files?: readonly string[] | undefined;
  readonly otherOptions: Options;
  readonly aliases: Aliases;
  /** Modules that tsconfig.json tells ts-node to load first. */
  readonly preloads: readonly string[];
}

export interface Compiled {
  readonly format: ModuleFormat;
  readonly source: string;
}

type Answer<T> = { readonly value: T } | { readonly error: string };

/** Brings a call to `answerCompilerCall`, in this thread or in another. */
export type CompilerRoute = (call: CompilerCall) => string;

/** Throws a SyntaxError whose message begins with the place of the mistake. */
export function askCompiler<K extends keyof Calls>(route: CompilerRoute, call: Call<K>): Calls[K]['answer'] {
  const answer: Answer<Calls[K]['answer']> = JSON.parse(route(call as CompilerCall));
  if ('error' in answer) throw new SyntaxError(answer.error);
  return answer.value;
}

/** The text of an Answer. */
export function answerCompilerCall(call: CompilerCall): string {
  try {
    return despiteSignals(() => answerOf(call));
  } catch (error) {
    if (error instanceof UserError) return JSON.stringify({ error: error.message });
    throw error;
  }
}

function answerOf(call: CompilerCall): string {
  if (call.do === 'configure') return JSON.stringify(configure(call));
  if (call.do === 'emit') return JSON.stringify(emit(call));
  if (answers.size >= MAX_ANSWERS) answers.clear();
  return answers.getOrInsertComputed(JSON.stringify(call), () =>
    JSON.stringify(call.do === 'strip' ? strip(call) : compile(call)),
  );
}

const MAX_ANSWERS = 10_000;
const answers = new Map<string, string>();

// Importing these enums would load the compiler for every simulation.
const COMMON_JS: ModuleKind.CommonJS = 1;
const ES_MODULE: ModuleKind.ESNext = 99;
const NODE_16: ModuleKind.Node16 = 100;
const NODE_NEXT: ModuleKind.NodeNext = 199;
const PRESERVE: ModuleKind.Preserve = 200;
/** The newest target for which the compiler replaces standard decorators and `using`. */
const ES_2022: ScriptTarget.ES2022 = 9;

/** Unknown options and values, which an older or newer compiler may know, and a project without files. */
const HARMLESS_ERRORS = new Set([5023, 5025, 6046, 18002, 18003]);

function configure({ tool, tsconfig }: Settings): Answer<Project> {
  const otherOptions = emitOptions({}, tool);
  if (tsconfig === undefined) return { value: { options: otherOptions, otherOptions, aliases: [], preloads: [] } };
  const { config: read, error } = compiler().readConfigFile(tsconfig);
  if (error !== undefined) return { error: textOf(error) };
  const config = Object(read);
  const own: { readonly compilerOptions?: object; readonly require?: readonly string[] } =
    (tool === 'ts-node' ? config['ts-node'] : undefined) ?? {};
  const compilerOptions = { ...config.compilerOptions, ...own.compilerOptions };
  // Only tsx asks which files belong to the project, and the search can take long.
  const merged = { ...config, compilerOptions, ...(tool === 'tsx' ? {} : { files: [], include: [] }) };
  const parsed = compiler().parseJsonConfigFileContent(merged, { configFileName: tsconfig });
  const problem = parsed.errors?.find(({ code }) => !HARMLESS_ERRORS.has(code));
  if (problem !== undefined) return { error: `${tsconfig}: ${textOf(problem)}` };
  const options: Options = parsed.options;
  const { baseUrl, paths = {}, pathsBasePath } = options;
  const absolute = (path: string): string => (path.startsWith('/') ? path : `${baseUrl ?? pathsBasePath}/${path}`);
  const aliases = Object.entries({ ...(baseUrl === undefined ? {} : { '*': ['*'] }), ...paths });
  return {
    value: {
      options: emitOptions(options, tool),
      files: tool === 'tsx' ? parsed.fileNames : undefined,
      otherOptions,
      // ts-node leaves `paths` to the package tsconfig-paths.
      aliases: tool === 'ts-node' ? [] : aliases.map(([pattern, some]) => [pattern, some.map(absolute)]),
      preloads: own.require ?? [],
    },
  };
}

/** The options that change what the code does. */
function emitOptions(given: Options, tool: Settings['tool']): Options {
  const kept = Object.entries(given).filter(([name]) =>
    /^(?:experimentalDecorators|verbatimModuleSyntax|jsx.*|strict|strictNullChecks)$/.test(name),
  );
  const isOldTsNode = tool === 'ts-node' && (given.module ?? COMMON_JS) < NODE_16;
  return {
    // The default of the compilers that ts-node can use. It decides the metadata of `string | null`.
    strict: false,
    ...Object.fromEntries(kept),
    // tsx compiles with esbuild, which never writes this metadata.
    emitDecoratorMetadata: tool !== 'tsx' && given.emitDecoratorMetadata === true,
    useDefineForClassFields:
      given.useDefineForClassFields ?? (given.target === undefined ? !isOldTsNode : given.target >= ES_2022),
    esModuleInterop: tool !== 'ts-node' || (given.esModuleInterop ?? !isOldTsNode),
    // For CommonJS. NodeNext keeps `import()`, and CommonJS turns it into `require`.
    module: isOldTsNode ? COMMON_JS : NODE_NEXT,
  };
}

const OUTPUT: Options = { target: ES_2022, inlineSourceMap: true };

function compile({ file, source, format, options }: Call<'compile'>): Answer<Compiled> {
  const isModule = format === 'module';
  const hasMeta = !isModule && source.includes(IMPORT_META);
  const { outputText, diagnostics = [] } = compiler().transpileModule(
    hasMeta ? withoutImportMeta(syntaxTreeOf(file, source), source) : source,
    {
      // The compiler would go by the extension.
      fileName: isModule ? file : file.replace(/\.m([jt]s)$/, '.$1'),
      reportDiagnostics: true,
      compilerOptions: {
        ...options,
        ...OUTPUT,
        ...(isModule ? { module: ES_MODULE } : { module: options.module ?? NODE_NEXT, verbatimModuleSyntax: false }),
      },
    },
  );
  const problem = diagnostics.find(({ fileName }) => fileName !== undefined);
  if (problem !== undefined) return { error: textOf(problem) };
  const code = options.esModuleInterop === false ? withoutInterop(outputText) : outputText;
  return { value: { format, source: hasMeta ? withMetaVariable(code, file) : code } };
}

function strip({ source }: Call<'strip'>): Answer<string | null> {
  const { emitWarning } = process;
  // The function warns that it is experimental, which a user who runs `node main.ts` does not see.
  process.emitWarning = () => undefined;
  try {
    return { value: stripTypeScriptTypes(source) };
  } catch {
    return { value: null };
  } finally {
    process.emitWarning = emitWarning;
  }
}

function emit({ file, options }: Call<'emit'>): Answer<string> {
  // A file that is not compiled may import a `const enum`. The types of JavaScript and of Node.js decide no import.
  const whole = { ...options, ...OUTPUT, module: PRESERVE, preserveConstEnums: true, noLib: true, types: [] };
  using program = compiler().createProgram([file], whole);
  const [problem] = program.getSyntacticDiagnostics(file);
  if (problem !== undefined) return { error: textOf(problem) };
  const [output] = program.getJavaScriptEmit([file]).outputFiles.values();
  return output === undefined ? { error: `${file}: this file cannot be compiled` } : { value: output.text };
}

/** The compiler always calls these helpers. Without `esModuleInterop`, `import * as app` gives what `require` gives. */
const withoutInterop = (code: string): string =>
  code.replaceAll(/^var (__import(?:Star|Default)) = \(this && this\.\1\)/gm, 'var $1 = ((exports) => exports)');

/** tsx allows `import.meta` in CommonJS. The variable has the same length, so that columns stay. */
const IMPORT_META = 'import.meta';
const META_VARIABLE = 'import$meta';

function withoutImportMeta(tree: SourceFile, source: string): string {
  const { isMetaProperty } = syntax();
  let text = source;
  const visit = (node: Node): void => {
    if (!isMetaProperty(node)) node.forEachChild(visit);
    else if (node.getText() === IMPORT_META)
      text = text.slice(0, node.getStart()) + META_VARIABLE + text.slice(node.end);
  };
  visit(tree);
  return text;
}

function withMetaVariable(code: string, filename: string): string {
  const meta = JSON.stringify({ url: pathToFileURL(filename).href, filename, dirname: dirname(filename) });
  return code.replace('"use strict";', (strict) => `${strict} const ${META_VARIABLE} = ${meta};`);
}

const textOf = ({ fileName, startPosition, text }: Diagnostic): string =>
  fileName === undefined ? text : `${fileName}:${(startPosition?.line ?? 0) + 1}: ${text}`;
