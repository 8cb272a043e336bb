/**
 * The flags of `harness test` and how their values become a plan. Also loads the target file that a command line
 * names, and turns the settings that targets declare into flags.
 */

import { relative, resolve } from 'node:path';
import { levelNames } from '../../checkers/isolation/levels.ts';
import { nemesisNames } from '../../nemesis/index.ts';
import type { Settings } from '../../targets/settings.ts';
import type { Target } from '../../targets/target.ts';
import type { FixedOptions } from '../campaign/draws/index.ts';
import { UserError } from '../core/errors.ts';
import { type Field, OPTION_GROUPS, ROWS } from '../core/options.ts';
import { findTarget, loadTargetFile } from '../definitions/loading/loaded.ts';
import { isTargetFile } from '../definitions/loading/target-files.ts';
import { isBuiltIn, targetNamed, targets } from '../definitions/names.ts';
import { knownSettings, namedValue, type OwnedSetting } from '../definitions/settings.ts';
import { ANY_FABRIC, type Environment } from '../environments/environment.ts';
import { environments } from '../environments/index.ts';
import { DEFAULTS, defaultEnvironment, defaultsFor, type TestPlan } from '../plan/plan.ts';
import { episodesByDefault, planOf } from '../plan/plan-of.ts';
import { replayLine } from '../plan/replay-line.ts';
import type { Targeted } from '../plan/test.ts';
import { workloads } from '../workloads/index.ts';
import { kinds, settingText } from './catalogue.ts';
import type { Command, Flag, Flags } from './command.ts';
import { BUILT_IN_FLAGS, VERBOSE_FLAG } from './command.ts';
import { Values } from './config.ts';
import { environmentFlags, environmentOptionsFrom, flagOfRow, runOptionsFrom } from './option-flags.ts';
import { defaultSeed } from './shared-flags.ts';

/** One flag for each name of a setting, even if several targets have a setting of that name. */
const SETTING_FLAGS: Flags = Object.fromEntries(
  [...knownSettings()].map(([name, owned]) => [name, { ...flagOf(owned), isHidden: true }]),
);

/** The flags for the settings of one target. */
export const settingFlags = (target: Pick<Target, 'name' | 'settings'>): Flags =>
  Object.fromEntries(
    Object.entries(target.settings).map(([name, setting]) => [name, flagOf([{ target: target.name, setting }])]),
  );

/**
 * Reads each value as the chosen target declares it. Settings of other targets are passed on as text, so that the plan
 * can refuse them and name the target that has them.
 */
export function settingsFrom(given: Values, target: Target, otherFlags: readonly string[] = []): Settings {
  const named = namedSettings(given);
  for (const [name, texts] of named) {
    const isFlag = name in target.settings && given.ofSettings.has(name) && given.origin(name) === undefined;
    if (texts.length > 1 || isFlag)
      throw new UserError(`the setting ${name} is given more than once: give one value, or use harness campaign`);
    for (const text of texts) namedValue(target, name, text);
  }
  const values = given.ofSettings.overriddenBy(
    new Values(Object.fromEntries([...named].map(([name, [text]]) => [name, text]))),
  );
  const settings = new Map<string, string | number>();
  for (const name of new Set([...Object.keys(target.settings), ...knownSettings().keys(), ...named.keys()])) {
    if (otherFlags.includes(name)) continue;
    const value = target.settings[name]?.kind === 'whole' ? values.number(name) : values.text(name);
    if (value !== undefined) settings.set(name, value);
  }
  return Object.fromEntries(settings);
}

/** The values of each `--setting name=value`, by their name. */
export function namedSettings(values: Values): ReadonlyMap<string, readonly string[]> {
  const settings = new Map<string, readonly string[]>();
  for (const text of values.list('setting')) {
    const [, name, value] = /^([^=]+)=(.+)$/.exec(text) ?? [];
    if (name === undefined || value === undefined) {
      throw new UserError(`--setting must be a name and a value, such as consistency=strong, got ${text}`);
    }
    settings.set(name, [...(settings.get(name) ?? []), value]);
  }
  return settings;
}

function flagOf(owned: readonly OwnedSetting[]): Flag {
  const fallbacks = [...new Set(owned.map(({ setting }) => setting.fallback))];
  const words = [...new Set(owned.flatMap(({ setting }) => (setting.kind === 'choice' ? setting.values : [])))];
  return {
    group: 'Target settings:',
    isTargetSetting: true,
    describe: descriptions(owned),
    // If the defaults differ, `harness list targets NAME` shows each of them.
    ...(fallbacks.length === 1 ? { fallback: fallbacks[0] } : {}),
    ...(words.length === 0 ? {} : { values: () => words }),
  };
}

/**
 * Example: `Whether holders renew their leases; one of on, off (locks)`. Targets with the same text share one entry.
 */
function descriptions(owned: readonly OwnedSetting[]): string {
  const byText = new Map<string, string[]>();
  for (const { target, setting } of owned) {
    const text = settingText(setting);
    byText.set(text, [...(byText.get(text) ?? []), target]);
  }
  return [...byText].map(([text, names]) => `${text} (${names.join(', ')})`).join('; ');
}

/** Suggestions for shell completion. */
const WORDS: { readonly [field in Field]?: () => readonly string[] } = {
  target: () => Object.keys(targets),
  workload: () => Object.keys(workloads),
  env: () => Object.keys(environments),
  fabric: fabricNames,
  nemesis: nemesisWords,
  bug: () => Object.values(targets).flatMap(({ bugs }) => bugs.map(({ name }) => name)),
  level: () => levelNames,
};

const FIRST_IN_HELP: readonly Field[] = ['target', 'nemesis', 'workload'];

const ROWS_IN_HELP = new Set([
  ...FIRST_IN_HELP.flatMap((field) => ROWS.filter((row) => row.field === field)),
  ...OPTION_GROUPS.flatMap((group) => ROWS.filter((row) => row.group === group)),
]);

export const PLAN_FLAGS: Flags = Object.assign(
  {},
  ...[...ROWS_IN_HELP].map((row) => ({
    [row.flag]: {
      ...flagOfRow(row),
      ...(row.field in WORDS && { values: WORDS[row.field] }),
      ...(row.field === 'nemesis' && {
        describe: `${row.describe}. Built in: ${nemesisNames().join(', ')}; skew and clock-skew also mean clock. harness list nemeses shows more, such as trials and stall`,
      }),
    },
    ...(row.field === 'nodes' && SETTING_FLAGS),
    ...(row.field === 'fabric' && environmentFlags({ group: `${row.group}:` })),
  })),
);

export function fabricNames(): readonly string[] {
  const all = Object.values<Environment>(environments).flatMap(({ fabrics = [] }) => fabrics);
  return [ANY_FABRIC, ...new Set(all)];
}

function nemesisWords(): readonly string[] {
  const all = kinds.nemeses?.() ?? [];
  const shaped = all.flatMap(({ name, shapes = {} }) => Object.keys(shapes).map((shape) => `${name}:${shape}`));
  return ['none', 'all', ...all.map(({ name }) => name), ...shaped];
}

/** `own` is the loaded target if `--target` names a file; `workload` is the default. */
export function planFrom(values: Values, own?: Target, workload?: string): TestPlan {
  const ofEnvironment = environmentOptionsFrom(values);
  try {
    const target = own ?? targetNamed(values.text('target') ?? DEFAULTS.target);
    const given = { ...ofEnvironment, ...runOptionsFrom(values) };
    const seed = values.wholeNumber('seed', { low: 0 }) ?? defaultSeed();
    const settings = settingsFrom(values, target);
    const defaults = { ...defaultsFor(target, given), ...episodesByDefault(target, { workload, ...given }) };
    const env = defaultEnvironment(target, { isTestCommand: true });
    return planOf({ workload, settings, ...defaults, env, ...given, target, seed });
  } catch (error) {
    throw error instanceof UserError ? withConfigFile(error, values) : error;
  }
}

/** The options that the user has chosen, if they leave the load and the length of runs open. */
export function openLoadFrom(values: Values, { plan, target }: Targeted): FixedOptions | undefined {
  if (plan.episodes !== undefined) return undefined;
  if (ROWS.some(({ flag, fixesLoad }) => fixesLoad && values.has(flag))) return undefined;
  const { target: _target, seed: _seed, ...given } = runOptionsFrom(values);
  const settings = settingsFrom(values, target);
  return Object.keys(settings).length === 0 ? given : { ...given, settings };
}

/**
 * Adds the name of the configuration file to an error about a value that comes from it. The error of the plan names
 * only the flag, which the user did not type.
 */
function withConfigFile(error: UserError, values: Values): UserError {
  const [, flag, kind] =
    /^(?:--([\w-]+)|unknown (target|workload|environment|fabric|nemesis|bug))\b/.exec(error.message) ?? [];
  const file = values.origin(flag ?? (kind === 'environment' ? 'env' : (kind ?? '')))?.file;
  return file === undefined ? error : new UserError(`${file}: ${error.message}`);
}

/**
 * The command line that runs a plan again. The line contains every value that came from a configuration file, so it
 * ignores that file.
 */
export function replayLineWithConfig(plan: TestPlan, values: Values): string {
  return values.isConfigured ? `${replayLine(plan)} --no-config` : replayLine(plan);
}

/** Loads the target file that `--target` names; undefined for a built-in target. */
export async function loadOwnTarget(values: Values, cwd: string): Promise<Target | undefined> {
  const name = values.text('target');
  if (name === undefined || !isTargetFile(name)) return undefined;
  // A path in a configuration file is relative to that file.
  const config = values.origin('target');
  return loadTargetFile(config === undefined ? name : relative(cwd, resolve(config.directory, name)), cwd);
}

/**
 * Returns the commands. If `words` name a target, the command that was typed has a flag for each of its settings, which
 * the help shows.
 */
export async function withOwnSettings(
  commands: readonly Command[],
  words: readonly string[],
  cwd: string,
): Promise<readonly Command[]> {
  const [name] = words;
  const command = commands.find((one) => one.name === name && one.takesSettings !== undefined);
  if (command === undefined) return commands;
  const isOptional = command.takesSettings === 'if free';
  let extended = command;
  for (const target of (isOptional ? targetIn(words)?.split(',') : [targetIn(words)]) ?? []) {
    if (target === undefined || !(isTargetFile(target) || isBuiltIn(target))) continue;
    extended = (isOptional ? withFreeSettingsOf : withSettingsOf)(await findTarget(target.trim(), cwd), extended);
  }
  return commands.map((one) => (one === command ? extended : one));
}

function targetIn(words: readonly string[]): string | undefined {
  const at = words.findIndex((word) => word === '--target' || word.startsWith('--target='));
  const word = words[at];
  return word === '--target' ? words[at + 1] : word?.slice('--target='.length);
}

/** `--verbose` is newer than the flags for settings, so a setting of that name keeps its flag. */
function withFreeSettingsOf(target: Target, command: Command): Command {
  const free = Object.entries(settingFlags(target))
    .filter(([name]) => !BUILT_IN_FLAGS.includes(name) && (!(name in command.flags) || name in VERBOSE_FLAG))
    .map(([name, flag]) => [
      name,
      { ...flag, isConfigurable: false, ...(name in command.flags && { isReplacement: true }) },
    ]);
  return { ...command, flags: { ...command.flags, ...Object.fromEntries(free) } };
}

/**
 * No setting may have one of these names. A setting takes the place of any other flag, because a new flag must not break the
 * target file that already has a setting of its name.
 */
const RESERVED_FLAGS: readonly string[] = [
  ...BUILT_IN_FLAGS,
  ...'target workload env fabric image nodes nemesis nemesis-interval bug concurrency rate key-count'.split(' '),
  ...'ops-per-key time-limit op-timeout recovery fail-fast seed test-count store junit json no-color'.split(' '),
  'config',
  'no-config',
];

export function withSettingsOf(target: Target, command: Command): Command {
  const taken = Object.keys(target.settings).find((name) => RESERVED_FLAGS.includes(name));
  if (taken !== undefined) {
    throw new UserError(
      `${target.file?.path}: settings.${taken}: --${taken} is already a flag of the harness; choose another name`,
    );
  }
  const own = Object.entries(settingFlags(target)).flatMap(([name, flag]): [string, Flag][] => {
    if (!(name in command.flags) || command.flags[name]?.isTargetSetting === true) return [[name, flag]];
    // Other commands have loaded the target only to understand the configuration file.
    return command.takesSettings === true ? [[name, { ...flag, isReplacement: true }]] : [];
  });
  return { ...command, flags: { ...command.flags, ...Object.fromEntries(own) } };
}
