/** The options of environments as flags, for `harness test` and `harness campaign`. */
import { isAbsolute, relative, resolve } from 'node:path';
import { ENVIRONMENT_OPTIONS, type EnvironmentOptions, readOptions } from '../environments/options.ts';
import type { Flag, Flags } from './command.ts';
import type { Values } from './config.ts';

export const environmentFlags = (common: Omit<Flag, 'describe'>, options = Object.values(ENVIRONMENT_OPTIONS)): Flags =>
  Object.fromEntries(
    options.map(({ flag, env, kind, describe }) => [
      flag,
      { ...common, describe: `${describe} (--env ${env})`, ...(kind === 'switch' && { isSwitch: true }) },
    ]),
  );

export const environmentOptionsFrom = (values: Values): EnvironmentOptions =>
  readOptions(({ flag, kind }) => {
    if (kind === 'switch') return values.isOn(flag);
    if (kind === 'nodes' || kind === 'list') return values.commaList(flag);
    const [text, config] = [values.text(flag), values.origin(flag)];
    return kind === 'file' && text !== undefined && config !== undefined ? pathFrom(config.directory, text) : text;
  });

/** A path that a file in `folder` names, as seen from the working directory. */
export const pathFrom = (folder: string, path: string, cwd = process.cwd()): string =>
  isAbsolute(path) ? path : relative(cwd, resolve(folder, path));
