/**
 * Reads the flags of `harness check` that choose how a file is judged. Also understands the flags of elle-cli and the
 * names that Elle has for levels, so that a command line for that tool works here.
 */

import { assertState, hasModel, stateIn } from '../../checkers/initial-state/objects.ts';
import { ANOMALIES, implies, type LevelName, levelNames } from '../../checkers/isolation/levels.ts';
import { type CheckerName, type CheckerOption, type CheckerOptions, checkerNames } from '../../checkers/table.ts';
import { type Columns, type Role, roles } from '../../histories/codecs/tables/columns.ts';
import type { NilReading } from '../../histories/nil-reads.ts';
import { allOptions } from '../actions/check/judge-checkers.ts';
import type { Choices } from '../actions/check/judgement.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { lookUp, unknownName } from '../core/input.ts';
import type { Flag, Flags } from './command.ts';
import type { Values } from './config.ts';
import { modelNamed } from './shared-flags.ts';

export const NIL_READINGS = { seen: 'seen', unknown: 'unknown' } as const;

/** Flags of elle-cli that change no verdict here. */
const WITHOUT_EFFECT = [
  'cycle-search-timeout',
  'directory',
  'plot-format',
  'plot-timeout',
  'max-plot-bytes',
  'group-size',
  'max-transfer',
];

const hidden = (describe: string): Flag => ({ group: 'Judging:', describe, isHidden: true, isConfigurable: false });

export const ELLE_FLAGS: Flags = {
  m: hidden('The same as --model'),
  f: hidden('The same as --format'),
  c: hidden('The same as --level'),
  'consistency-models': hidden('The same as --level'),
  anomalies: hidden('Refused, with the level that forbids these anomalies'),
  ...Object.fromEntries(WITHOUT_EFFECT.map((flag) => [flag, hidden('Has no effect')])),
};

export const CHECKER_FLAGS: Flags = Object.fromEntries(
  allOptions().map(([flag, { describe, takes }, owner]) => [
    flag,
    {
      group: 'Options of checkers:',
      describe: `${describe} (${owner})`,
      isConfigurable: false,
      isSwitch: takes === undefined,
      ...(typeof takes === 'object' ? { values: () => takes } : {}),
    },
  ]),
);

function checkerOptionsOf(values: Values): CheckerOptions {
  const valueOfFlag = (flag: string, { takes }: CheckerOption): CheckerOptions[string] => {
    if (takes === undefined) return values.isOn(flag) || undefined;
    if (takes === 'number') return values.wholeNumber(flag, { low: 0 });
    const word = values.text(flag);
    return word && lookUp(`value of --${flag}`, Object.fromEntries(takes.map((one) => [one, one])), word);
  };
  return Object.fromEntries(allOptions().map(([flag, option]) => [flag, valueOfFlag(flag, option)]));
}

/** The models of elle-cli that have another name here. */
const ELLE_MODELS: { readonly [name: string]: Partial<Choices> } = {
  'long-fork': { model: 'rw-register', levels: ['snapshot-isolation'] },
  'set-full': { model: undefined, checkers: ['set'] },
  comments: { model: 'g-set' },
};

/** Elle's other names for levels, in lower case. */
const ELLE_LEVELS: { readonly [name: string]: LevelName } = {
  'strong-serializable': 'strict-serializable',
  'strict-1sr': 'strict-serializable',
  'conflict-serializable': 'serializable',
  'pl-1': 'read-uncommitted',
  'pl-2': 'read-committed',
  'pl-cs': 'cursor-stability',
  'pl-2.99': 'repeatable-read',
  'pl-si': 'snapshot-isolation',
  'pl-3': 'serializable',
  'pl-ss': 'strict-serializable',
  'strong-session-pl-1': 'strong-session-read-uncommitted',
  'strong-session-pl-2': 'strong-session-read-committed',
  'strong-pl-1': 'strong-read-uncommitted',
  'strong-pl-2': 'strong-read-committed',
};

/** Undefined for a level that is not judged here. Accepts the colon of a keyword. */
export function levelNamed(text: string): LevelName | undefined {
  const name = text.replace(/^:/, '').toLowerCase();
  return Object.hasOwn(ELLE_LEVELS, name) ? ELLE_LEVELS[name] : levelNames.find((level) => level === name);
}

/** The one level that keeps all of Elle's models in a list. Throws UserError. */
export function levelOfModels(names: readonly string[]): LevelName {
  const levels = names.map((name) => levelNamed(name) ?? raise(unknownName('consistency model', name, levelNames)));
  const strongest = levels.find((level) => levels.every((other) => implies(level, other)));
  if (strongest !== undefined) return strongest;
  throw new UserError(
    `--consistency-models ${names.join(',')}: none of them implies all others, and a run judges one: run it once for each`,
  );
}

export function choicesOf(values: Values, warn: (text: string) => void): Choices {
  refuseAnomalies(values.commaList('anomalies'));
  for (const flag of WITHOUT_EFFECT)
    if (values.text(flag) !== undefined) warn(`--${flag} is a flag of elle-cli, and has no effect here`);
  const model = eitherOf(values, 'model', 'm');
  const nil = values.text('nil');
  const levels = ['level', 'consistency-models', 'c']
    .flatMap((flag) => values.commaList(flag))
    .map((name) => levelNamed(name) ?? raise(unknownName('isolation level', name, levelNames)));
  const known: Record<string, CheckerName> = Object.fromEntries(checkerNames.map((name) => [name, name]));
  const checkers = [...new Set(values.commaList('checker'))].map((name) => lookUp('checker', known, name));
  return {
    ...modelOf(moduleFilesOf(values)?.model === undefined ? model : undefined),
    nil: nil === undefined ? undefined : lookUp<NilReading>('reading of nil', NIL_READINGS, nil),
    assumed: Object.fromEntries(values.commaList('assume').map(assumptionOf)),
    ...(levels.length === 0 ? {} : { levels }),
    ...(checkers.length === 0 ? {} : { checkers }),
    options: checkerOptionsOf(values),
  };
}

function assumptionOf(text: string): readonly [name: string, meaning: string] {
  const [, name, meaning] = /^([^=]+)=([^=]+)$/.exec(text) ?? [];
  if (name !== undefined && meaning !== undefined) return [name, meaning];
  throw new UserError(`--assume: expected NAME=MEANING, such as order=times, got ${excerptOf(text)}`);
}

export interface ModuleFiles {
  readonly model: string | undefined;
  readonly mapping: string | undefined;
}

/** Undefined if no flag names a module. The name of a built-in model has no dot or slash before its colon. */
export function moduleFilesOf(values: Values): ModuleFiles | undefined {
  const [name, mapping] = [values.text('model') ?? values.text('m'), values.text('mapping')];
  const model = /^(?:[a-z]:)?[^:]*[./\\]/i.test(name ?? '') ? name : undefined;
  return (model ?? mapping) === undefined ? undefined : { model, mapping };
}

export function modelOf(name: string | undefined): Pick<Choices, 'model'> & Partial<Choices> {
  if (name === undefined) return { model: undefined };
  if (Object.hasOwn(ELLE_MODELS, name)) return { model: undefined, ...ELLE_MODELS[name] };
  const initial = stateIn(name);
  if (initial !== undefined && !hasModel(initial.object)) {
    assertState(initial, name);
    return { model: undefined, initial };
  }
  const isOneValue = initial?.object === 'rw-register' && initial.state !== '' && typeof initial.state !== 'object';
  return isOneValue ? { model: 'rw-register', initial } : { model: modelNamed(name) };
}

/** elle-cli calls Jepsen's events in JSON `json`. */
export function formatOf(values: Values, flag: string): string | undefined {
  const format = eitherOf(values, flag, 'f');
  return format === 'json' ? 'jepsen-json' : format === 'tsv' ? 'csv' : format;
}

export function columnsOf(values: Values): Columns | undefined {
  const parts = values.commaList('columns');
  if (parts.length === 0) return undefined;
  if (!parts.some((part) => part.includes('='))) return parts;
  const known = Object.fromEntries(roles.map((role) => [role, role]));
  const columns: { [R in Role]?: string } = {};
  for (const part of parts) {
    const [, word, name] = /^([^=]+)=(.+)$/.exec(part) ?? [];
    if (word === undefined || name === undefined)
      throw new UserError(`--columns: expected ROLE=NAME, such as start=sent, got ${excerptOf(part)}`);
    const role = lookUp('role of a column', known, word);
    if (role in columns) throw new UserError(`--columns: ${role} is named twice; name one column for it`);
    columns[role] = name;
  }
  return columns;
}

function eitherOf(values: Values, flag: string, letter: string): string | undefined {
  const [long, short] = [values.text(flag), values.text(letter)];
  if (long !== undefined && short !== undefined)
    throw new UserError(`-${letter} means --${flag}: use only one of them`);
  return long ?? short;
}

/** The search stops at one anomaly for each level, so it cannot prove that a single kind is absent. */
function refuseAnomalies(names: readonly string[]): void {
  if (names.length === 0) return;
  const known: Record<string, readonly LevelName[]> = { ...ANOMALIES, G1: ['read-committed'] };
  const levels = new Set(names.map((name) => lookUp('anomaly', known, name.replace(/^:/, ''))[0]));
  throw new UserError(
    `--anomalies: only whole levels are judged; to forbid these, use --level ${[...levels].join(',')}`,
  );
}

function raise(error: Error): never {
  throw error;
}
