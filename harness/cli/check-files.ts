/**
 * The entry of the bundle `check-files.js`: `harness check` of files, without yargs, targets and the other commands.
 * It takes only command lines that have one obvious meaning. The whole program (main.ts) takes all others, and explains
 * the mistakes in them.
 */

import { resolve } from 'node:path';
import { parseDecimal } from '../core/input.ts';
import { isSelfContained } from '../environments/launch/imports.ts';
import { sizeOfPlainFile } from './check-bundle.ts';
import { moduleFilesOf } from './check-flags.ts';
import type { Input } from './command.ts';
import { check } from './commands/check.ts';
import { findConfig, Values } from './config.ts';
import type { Io } from './io.ts';
import { runParsed } from './run-parsed.ts';

/** Returns the exit code, or undefined if it did nothing and the whole program is needed. `maxSeconds` lowers `--time-limit`. */
export async function checkFiles(words: readonly string[], io: Io, maxSeconds?: number): Promise<number | undefined> {
  const input = plainInput(words, maxSeconds);
  if (
    input === undefined ||
    input.positionals.some((path) => sizeOfPlainFile(path) === undefined) ||
    ['junit', 'join', 'skeleton'].some((flag) => input.values.has(flag)) ||
    Object.values(moduleFilesOf(input.values) ?? {}).some(
      (file) => file !== undefined && !isSelfContained(resolve(io.cwd, file)),
    ) ||
    findConfig(io.cwd) !== undefined
  )
    return undefined;
  return await runParsed(words, io, async () => ({ kind: 'command', command: check, input }));
}

/** Words that yargs leaves as they are. It also unquotes, and takes `true` for the value of a switch before it. */
const isPlainWord = (word: string): boolean => /^(?!(?:true|false|help)$)[^-\s'"\uFFFD][^\uFFFD]*$/.test(word);

/** What `parse` returns for these words without a configuration file. Undefined if that is not obvious. */
export function plainInput([name, ...words]: readonly string[], maxSeconds?: number): Input | undefined {
  const positionals: string[] = [];
  const typed: { [flag: string]: string | true } = {};
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, flag, joined] = /^--([\w-]+)(?:=(.*))?$/.exec(word) ?? [];
    if (flag === undefined) {
      if (!isPlainWord(word)) return undefined;
      positionals.push(word);
      continue;
    }
    if (!Object.hasOwn(check.flags, flag) || flag in typed || flag === 'config') return undefined;
    const isSwitch = check.flags[flag]?.isSwitch === true;
    const value = isSwitch ? joined : (joined ?? words.shift());
    if (isSwitch ? value !== undefined : !isPlainWord(value ?? '')) return undefined;
    typed[flag] = value ?? true;
  }
  if (name !== check.name || positionals.length === 0) return undefined;
  const limit = typed['time-limit'];
  if (maxSeconds !== undefined && (limit === undefined || Number(parseDecimal(String(limit))) > maxSeconds))
    typed['time-limit'] = String(maxSeconds);
  return { positional: positionals[0], positionals, values: new Values(typed) };
}
