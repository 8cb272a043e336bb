/** Loads the modules of `--model` and `--mapping` in the way of target files, and checks what they export. */
import { basename, resolve } from 'node:path';
import { type AnyModel, isBuiltIn } from '../../checkers/models/index.ts';
import type { LoadedMapping } from '../../histories/codecs/mapping/mapped-history.ts';
import type { Mapping } from '../../histories/codecs/mapping/mapping.ts';
import { meaningText } from '../../histories/codecs/row-kinds.ts';
import { readInputText } from '../../histories/runs/input-file.ts';
import type { Choices } from '../actions/check/judgement.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { stringifyJson } from '../core/json.ts';
import { codeFile, problemIn } from '../definitions/loading/code-file.ts';
import { isSelfContained } from '../environments/launch/imports.ts';
import { type ModuleFiles, modelOf } from './check-flags.ts';

type Exports = { readonly [name: string]: unknown };

/** `--model` comes before the model of the mapping, and its start state before `first`. */
export async function withModules(
  given: Choices,
  files: ModuleFiles,
  cwd: string,
): Promise<{ readonly choices: Choices; readonly mapping?: LoadedMapping }> {
  let choices = given;
  if (files.model !== undefined) {
    const exported = await exportsOf(files.model, 'model file', cwd);
    choices = { ...modelIn(exported.model ?? exported, files.model), ...withoutModel(given) };
  }
  const file = files.mapping;
  if (file === undefined) return { choices };
  const mapping = mappingIn(await exportsOf(file, 'mapping file', cwd), file);
  if ((choices.model ?? choices.ownModel) === undefined && mapping.model !== undefined)
    choices = { ...modelIn(mapping.model, file), ...withoutModel(given) };
  const { model = DEFAULT_MODEL, ownModel, initial, checkers, levels } = choices;
  if (mapping.first !== undefined && ownModel !== undefined)
    throw new UserError(`${file}: first applies only to built-in models: let init of your model return that state`);
  if (mapping.first != null && !model.includes(':') && initial === undefined)
    choices = { ...choices, ...modelIn(`${model}:${stringifyJson(mapping.first)}`, file) };
  else if ((ownModel ?? checkers ?? levels ?? initial) === undefined) choices = { ...choices, model };
  const describeError = (error: unknown): string =>
    `the mapping threw at ${problemIn(error, file, resolve(cwd, file))}`;
  return { choices, mapping: { mapping, model: ownModel ? undefined : model, describeError } };
}

const DEFAULT_MODEL = 'cas-register';

const withoutModel = ({ model: _, ...others }: Choices) => others;

/** The default export, or else the named ones. */
async function exportsOf(file: string, kind: string, cwd: string): Promise<Exports> {
  const path = resolve(cwd, file);
  const text = await readInputText({ file, path, kind });
  const harness = isSelfContained(path) ? undefined : await import('../index.ts');
  const { value, exported } = await codeFile({ file, path, text, harness });
  return (value ?? { ...exported }) as Exports;
}

type Rule = readonly [fits: (value: unknown) => boolean, expected: string];

const FUNCTION: Rule = [(value) => typeof value === 'function', 'a function'];
const NAMES: Rule = [
  (value) =>
    Array.isArray(value) && value.every((one) => typeof one === 'string') && new Set(value).size === value.length,
  'a list of different names',
];
const optional = ([fits, expected]: Rule): Rule => [(value) => value === undefined || fits(value), expected];

function requireMembers(exported: Exports, rules: { readonly [name: string]: Rule }, prefix: string): void {
  for (const [name, [fits, expected]] of Object.entries(rules))
    if (!fits(exported[name]))
      throw new UserError(`${prefix} ${name} as ${expected}, got ${excerptOf(exported[name])}`);
}

function mappingIn(exported: Exports, file: string): Mapping {
  const rules = { read: FUNCTION, ignore: optional(NAMES), pair: optional(FUNCTION), header: optional(NAMES) };
  requireMembers(exported, rules, `${file}: expected the mapping to export`);
  const known = [...Object.keys(rules), 'first', 'model'];
  const other = Object.keys(exported).find((name) => !known.includes(name));
  if (other !== undefined) throw new UserError(`${file}: a mapping exports only ${known.join(', ')}, got ${other}`);
  return exported as unknown as Mapping;
}

function modelIn(value: unknown, file: string): ReturnType<typeof modelOf> {
  if (typeof value === 'string') {
    try {
      return modelOf(value);
    } catch (error) {
      throw error instanceof UserError ? new UserError(`${file}: ${error.message}`) : error;
    }
  }
  const rules = { step: FUNCTION, init: FUNCTION, key: FUNCTION, fs: NAMES, describe: optional(FUNCTION) };
  requireMembers(Object(value), rules, `${file}: expected the exported model to have`);
  const model = value as AnyModel;
  if (isBuiltIn(model)) return modelOf(model.name);
  const texts: Pick<AnyModel, 'name' | 'summary' | 'describe'> = {
    name: basename(file),
    summary: '',
    describe: (one) =>
      meaningText(
        { f: one.f, type: one.outcome, input: one.input, output: one.outcome === 'ok' ? one.output : null },
        { isOwn: true, unknown: '?' },
      ),
  };
  // An instance of a class keeps its methods and private fields only if it is not copied.
  const missing = Object.entries(texts).filter(([name]) => !(name in model));
  return {
    model: undefined,
    ownModel: Object.assign(Object.isExtensible(model) ? model : { ...model }, Object.fromEntries(missing)),
  };
}
