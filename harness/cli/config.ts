/**
 * Reads the configuration file, `harness.config.json`, `.yaml`, `.js` or `.ts`, and the values of flags. The file lies
 * in the working directory or above it in the project. Its keys are the names of flags (`time-limit` or `timeLimit`). A
 * typed flag overrides the file. A file with an error is refused, not ignored.
 */

import { existsSync } from 'node:fs';
import { dirname, extname, join, relative, resolve } from 'node:path';
import { readInputText } from '../../histories/runs/input-file.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { didYouMean, parseDecimal } from '../core/input.ts';
import { errorAt, type Source } from '../definitions/fields/problems.ts';

export interface Config {
  /** The path for messages, relative to the working directory. */
  readonly file: string;
  /** The folder of the file. Paths in the file are relative to it. */
  readonly directory: string;
  /** The values by the name of the flag. */
  readonly values: ReadonlyMap<string, unknown>;
}

const CODE = ['js', 'mjs', 'cjs', 'ts', 'mts'];
const EXTENSIONS = ['json', 'yaml', 'yml', ...CODE];

interface ConfigOptions {
  readonly cwd: string;
  /** The value of --config; undefined to search for a file. */
  readonly file: string | undefined;
  /**
   * Returns the flags that the file may set. They depend on the target that the file names, because its settings are
   * flags.
   */
  known(config: { readonly target?: unknown }, directory: string): Promise<readonly string[]>;
}

export async function loadConfig({ cwd, file: asked, known }: ConfigOptions): Promise<Config | undefined> {
  const path = asked === undefined ? findConfig(cwd) : resolve(cwd, asked);
  if (path === undefined) return undefined;
  const file = asked ?? shortened(path, cwd);
  const parts = await readParts({ file, path }, { cwd, importers: [] });
  const directory = dirname(path);
  const flags = await known(Object.assign({}, ...parts.map(({ options }) => options)), directory);
  const values = new Map<string, unknown>();
  for (const part of parts) {
    for (const [flag, value] of valuesOf(part.options, part, flags))
      values.set(flag, mergedOption(values.get(flag), value));
  }
  return { file, directory, values };
}

interface Part extends Source {
  readonly options: object;
}

const MAX_FILES = 100;

/** Returns the files that a file imports, and then the file itself. */
async function readParts(
  { file, path }: { readonly file: string; readonly path: string },
  { cwd, importers }: { readonly cwd: string; readonly importers: readonly string[] },
): Promise<readonly Part[]> {
  const text = await readInputText({ file, path, kind: 'configuration file' });
  const source = await sourceOf({ file, path, text });
  const config = source.value ?? {};
  if (typeof config !== 'object' || Array.isArray(config)) {
    throw new UserError(`${file}: expected an object of options such as { "nodes": 3 }, got ${excerptOf(config)}`);
  }
  const { $import, ...options }: { readonly $import?: unknown } = config;
  const refusal = (why: string): UserError => errorAt(source, { path: ['$import'], text: why });
  const chain = [...importers, path];
  const parts: Part[] = [];
  for (const name of importedPaths($import, source)) {
    const next = resolve(dirname(path), name);
    if (!existsSync(next)) throw refusal(`${name} does not exist: give its path from the folder of this file`);
    if (chain.includes(next)) throw refusal(`${name} imports this file: remove one of the imports`);
    parts.push(...(await readParts({ file: shortened(next, cwd), path: next }, { cwd, importers: chain })));
    if (parts.length > MAX_FILES) throw refusal(`more than ${MAX_FILES} files are imported: import fewer`);
  }
  return [...parts, { ...source, options }];
}

/** The paths in the field `$import` of a configuration. They begin at the folder of its file. */
function importedPaths($import: unknown, source: Source): readonly string[] {
  const paths: readonly unknown[] = $import === undefined ? [] : [$import].flat();
  if (paths.every((path) => typeof path === 'string')) return paths;
  throw errorAt(source, { path: ['$import'], text: `expected a path or a list of paths, got ${excerptOf($import)}` });
}

/** An option of a later file replaces an imported one, except that lists are joined. */
const mergedOption = (imported: unknown, later: unknown): unknown =>
  Array.isArray(imported) && Array.isArray(later) ? [...imported, ...later] : later;

/** Searches in this folder and the folders above it, up to the one with the project's package.json. */
export function findConfig(folder: string): string | undefined {
  const found = EXTENSIONS.map((extension) => join(folder, `harness.config.${extension}`)).find((path) =>
    existsSync(path),
  );
  if (found !== undefined) return found;
  const above = dirname(folder);
  return above === folder || existsSync(join(folder, 'package.json')) ? undefined : findConfig(above);
}

/** Reads the file with the reader for target files, which reports errors with their line. */
async function sourceOf(of: { file: string; path: string; text: string }): Promise<Source & { value: unknown }> {
  const { file, path, text } = of;
  if (!CODE.includes(extname(path).slice(1))) {
    const { dataFile } = await import('../definitions/loading/data-file.ts');
    return dataFile(file, text);
  }
  const { codeFile } = await import('../definitions/loading/code-file.ts');
  const source = await codeFile({ file, path, text, harness: await import('../index.ts') });
  // Without a default export, each named export is an option.
  return Object.hasOwn(source.exported, 'default') ? source : { ...source, value: source.exported };
}

function valuesOf(config: object, source: Source, known: readonly string[]): ReadonlyMap<string, unknown> {
  const { file } = source;
  const values = new Map<string, unknown>();
  for (const [key, value] of Object.entries(config)) {
    const flag = key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    if (!known.includes(flag)) {
      const text = `unknown option ${key}${didYouMean(flag, known)}; run harness test --help --verbose to see most options`;
      throw errorAt(source, { path: [key], text, isUnknown: true });
    }
    if (values.has(flag)) throw new UserError(`${file}: ${flag} is set twice, in two spellings`);
    values.set(flag, value);
  }
  return values;
}

function shortened(path: string, cwd: string): string {
  const shorter = relative(cwd, path);
  return shorter.length < path.length ? shorter : path;
}

/** The parsed flags: text, true for a flag without a value, or a list if the flag was typed several times. */
export type Typed = { readonly [flag: string]: unknown };

interface Given {
  readonly value: unknown;
  /** The origin for messages: `--nodes`, or `nodes in harness.config.json`. */
  readonly where: string;
}

/**
 * The values of flags: the typed ones first, then those of the configuration file. A value of the wrong kind is refused
 * with a message that says where it was set.
 */
export class Values {
  readonly #typed: Typed;
  readonly #config: Config | undefined;
  readonly #replaced: readonly string[];

  /** `replaced` are flags whose values belong to a setting of the target. Only `ofSettings` has them. */
  constructor(typed: Typed, config?: Config, replaced: readonly string[] = []) {
    this.#typed = typed;
    this.#config = config;
    this.#replaced = replaced;
  }

  get ofSettings(): Values {
    return new Values(this.#typed, this.#config);
  }

  /** Without the configuration file. */
  get typed(): Values {
    return new Values(this.#typed, undefined, this.#replaced);
  }

  /** True if a configuration file was found, even if it sets nothing. */
  get isConfigured(): boolean {
    return this.#config !== undefined;
  }

  /** The configuration file, if the value of this flag comes from it. */
  origin(flag: string): Config | undefined {
    return this.#typed[flag] === undefined && this.#config?.values.has(flag) ? this.#config : undefined;
  }

  has(flag: string): boolean {
    return this.#given(flag) !== undefined;
  }

  text(flag: string): string | undefined {
    const given = this.#given(flag);
    return given === undefined ? undefined : textOf(given);
  }

  number(flag: string): number | undefined {
    const given = this.#given(flag);
    if (given === undefined) return undefined;
    const text = textOf(given);
    const number = parseDecimal(text);
    if (number === undefined) throw new UserError(`${given.where} must be a number, got ${text}`);
    if (Number.isFinite(number)) return number;
    throw new UserError(`${given.where} is too large: got ${text}`);
  }

  /** Reads a whole number and checks its range. `planOf` checks the ranges of the flags that belong to a plan. */
  wholeNumber(flag: string, { low, high = Number.MAX_SAFE_INTEGER }: { low: number; high?: number }) {
    const number = this.number(flag);
    if (number === undefined || (Number.isSafeInteger(number) && number >= low && number <= high)) return number;
    throw new UserError(
      `${this.#given(flag)?.where} must be a whole number from ${low} to ${high}, got ${this.text(flag)}`,
    );
  }

  isOn(flag: string): boolean {
    const given = this.#given(flag);
    if (given === undefined || typeof given.value === 'boolean') return given?.value === true;
    throw new UserError(`${given.where} must be true or false, got ${excerptOf(given.value)}`);
  }

  list(flag: string): readonly string[] {
    const given = this.#given(flag);
    if (given === undefined) return [];
    const { value, where } = given;
    return (Array.isArray(value) ? value : [value]).map((one) => textOf({ value: one, where }));
  }

  /** The items of a list such as `raft,locks`, from all occurrences of the flag. */
  commaList(flag: string): readonly string[] {
    return this.list(flag).flatMap((text) => {
      const words = text.split(',').map((word) => word.trim());
      if (!words.includes('')) return words;
      throw new UserError(`${this.#given(flag)?.where} has an empty item in its list, got ${excerptOf(text)}`);
    });
  }

  /** The same values, except for those that were typed elsewhere. */
  overriddenBy(other: Values): Values {
    const typed = Object.entries(other.#typed).filter(([, value]) => value !== undefined);
    return new Values({ ...this.#typed, ...Object.fromEntries(typed) }, this.#config, this.#replaced);
  }

  #given(flag: string): Given | undefined {
    if (this.#replaced.includes(flag)) return undefined;
    const typed = this.#typed[flag];
    if (typed !== undefined) return { value: typed, where: `--${flag}` };
    if (!this.#config?.values.has(flag)) return undefined;
    return { value: this.#config.values.get(flag), where: `${flag} in ${this.#config.file}` };
  }
}

/** True for an empty value, which mostly comes from an unset variable in a script. */
export const isBlank = (text: string): boolean => text.trim() === '';

function textOf({ value, where }: Given): string {
  const isTyped = where.startsWith('--');
  if (isTyped && Array.isArray(value)) throw new UserError(`${where} was given ${value.length} times: give it once`);
  if (isTyped && value === true) throw new UserError(`${where} needs a value`);
  if (typeof value === 'number') return String(value);
  if (typeof value !== 'string') throw new UserError(`${where} must be text or a number, got ${excerptOf(value)}`);
  if (isBlank(value)) throw new UserError(`${where} needs a value`);
  return value;
}
