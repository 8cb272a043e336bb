/** Makes flags of the options of runs and of environments, and reads their values. */
import { isAbsolute, relative, resolve } from 'node:path';
import { lookUp } from '../core/input.ts';
import { type Option, ROWS, type Row, valuesOf, valueText } from '../core/options.ts';
import {
  ENVIRONMENT_OPTIONS,
  type EnvironmentOption,
  type EnvironmentOptions,
  readOptions,
} from '../environments/options.ts';
import type { PlanOptions } from '../plan/plan.ts';
import { parseLimits } from '../runner/verdict/limits.ts';
import type { Flag, Flags } from './command.ts';
import type { Values } from './config.ts';

const ON_OR_OFF = { on: true, off: false };

export function flagOfRow(row: Row): Flag {
  const { group, describe, kind } = row;
  const fallback = defaultText(row);
  return {
    group: `${group}:`,
    describe,
    ...(kind === 'switch' ? { isSwitch: true } : fallback !== undefined && { fallback }),
    ...(kind === 'on-off' && { values: () => Object.keys(ON_OR_OFF) }),
  };
}

const defaultText = ({ fallback, fallbackText }: Row) =>
  fallbackText ?? (typeof fallback === 'boolean' ? valueText(fallback) : fallback);

export const environmentFlags = (common: Omit<Flag, 'describe'>, options = Object.values(ENVIRONMENT_OPTIONS)): Flags =>
  Object.fromEntries(
    options.map(({ flag, env, kind, describe }) => [
      flag,
      { ...common, describe: `${describe} (--env ${env})`, ...(kind === 'switch' && { isSwitch: true }) },
    ]),
  );

/** The options of these rows that a flag or the configuration file sets. */
export const runOptionsFrom = (values: Values, rows = ROWS): Partial<PlanOptions> =>
  valuesOf(rows, (row) => valueIn(values, row));

export const environmentOptionsFrom = (values: Values): EnvironmentOptions =>
  readOptions((option) => valueIn(values, option));

function valueIn(values: Values, { flag, kind }: Option | EnvironmentOption): unknown {
  if (!values.has(flag)) return undefined;
  if (kind === 'number') return values.number(flag);
  if (kind === 'switch') return values.isOn(flag);
  if (kind === 'repeated') return values.list(flag);
  if (kind === 'nodes' || kind === 'list') return values.commaList(flag);
  if (kind === 'limits') return parseLimits(values.commaList(flag));
  const [text = '', config] = [values.text(flag), values.origin(flag)];
  if (kind === 'on-off') return lookUp(`value of --${flag}`, ON_OR_OFF, text);
  return kind === 'file' && config !== undefined ? pathFrom(config.directory, text) : text;
}

/** A path that a file in `folder` names, as seen from the working directory. */
export const pathFrom = (folder: string, path: string, cwd = process.cwd()): string =>
  isAbsolute(path) ? path : relative(cwd, resolve(folder, path));
