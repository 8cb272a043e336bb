/** Reads the commands `env-cmd` and `dotenv`, which only add the variables of a file and then run another command. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { isFile } from '../executables.ts';
import type { Launch } from './project.ts';

type Environment = Launch['environment'];

export const isVariableTool = (name: string): boolean => name === 'env-cmd' || name === 'dotenv';

interface Wrapped {
  readonly command: readonly string[];
  readonly environment: Environment;
}

/** A text is what keeps the simulation from doing the same, such as `has the option --rc`. */
export function unwrapped(tool: string, { command, environment }: Wrapped, folder: string): Wrapped | string {
  const isEnvCmd = tool === 'env-cmd';
  const [files, words]: [string[], string[]] = [[], [...command]];
  let [overrides, isOptional] = [isEnvCmd, !isEnvCmd];
  while (words[0]?.startsWith('-')) {
    const [option = '', given] = (words.shift() ?? '').split(/=(.*)/s);
    if (option === '--') break;
    if ((isEnvCmd ? ['-f', '--file'] : ['-e']).includes(option)) files.push(given ?? words.shift() ?? '');
    else if (['--no-override', '--override', '-o'].includes(option)) overrides = option !== '--no-override';
    else if (option === '--silent') isOptional = true;
    else if (option === '--fallback') files.push('.env');
    else if (option !== '--verbose') return `has the option ${option}`;
  }
  const named = (files.length > 0 ? files : ['.env']).map((file) => resolve(folder, file));
  const found = (command.includes('--fallback') && files[0] === '.env' ? named.toReversed() : named).filter(isFile);
  if (found.length === 0 && !isOptional) return `finds no file ${named[0]}`;
  let result = environment;
  for (const path of isEnvCmd ? found.slice(0, 1) : found) {
    if (/\.(?:[cm]?[jt]s|json)$/.test(path)) return `reads ${path}, which is no list of NAME=value`;
    const variables = parseEnv(readFileSync(path, 'utf8')) as Environment;
    if (!isEnvCmd && Object.values(variables).some((value) => /\$[{A-Za-z_]/.test(value))) {
      return `expands the variables in ${path}`;
    }
    result = overrides ? { ...result, ...variables } : { ...variables, ...result };
  }
  return { command: words, environment: result };
}
