/**
 * Recognizes commands that run a Node.js program, such as `node server.js` or `tsx server.ts`. The simulation can run
 * such a program without starting a process.
 */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';

export interface NodeCommand {
  /** The path of the program. */
  readonly program: string;
  readonly parameters: readonly string[];
  /** Modules of `--import` and `--require`. */
  readonly preloads: readonly string[];
  readonly environmentFiles: readonly EnvironmentFile[];
}

/** A file of `--env-file`, or an optional one of `--env-file-if-exists`. */
export interface EnvironmentFile {
  readonly path: string;
  readonly isOptional: boolean;
}

const RUNTIMES = new Set(['node', 'nodejs', 'tsx', 'ts-node']);

/** Returns undefined if the command runs something else, or if the program is not a file (`node -e`). */
export function nodeCommandOf([first = '', ...words]: readonly string[]): NodeCommand | undefined {
  if (RUNTIMES.has(basename(first))) return parsedWords(words);
  if (!isNodeScript(first)) return undefined;
  return { program: first, parameters: words, preloads: [], environmentFiles: [] };
}

const PRELOAD = new Set(['--import', '--require', '-r']);
const ENVIRONMENT_FILE = new Set(['--env-file', '--env-file-if-exists']);
/** Other options whose value is the next word. They do not matter in the simulation. */
const WITH_VALUE = new Set(['--conditions', '-C', '--title', '--tsconfig', '--project', '-P', '--stack-trace-limit']);
const CODE = new Set(['-e', '--eval', '-p', '--print', '-', '--test', '--run']);
/** Loaders for TypeScript, which the simulation does not need. */
const TYPESCRIPT_LOADER = /^(?:tsx|ts-node|@swc-node|@swc\/register|esbuild-register)(?:\/|$)/;

function parsedWords(words: readonly string[]): NodeCommand | undefined {
  const preloads: string[] = [];
  const environmentFiles: EnvironmentFile[] = [];
  for (let i = 0; i < words.length; i++) {
    const word = words[i] ?? '';
    if (CODE.has(word)) return undefined;
    if (!word.startsWith('-')) return { program: word, parameters: words.slice(i + 1), preloads, environmentFiles };
    const [option = '', given] = word.startsWith('--') ? word.split(/=(.*)/s) : [word];
    const takesValue = PRELOAD.has(option) || ENVIRONMENT_FILE.has(option) || WITH_VALUE.has(option);
    const value = given ?? (takesValue ? (words[++i] ?? '') : '');
    if (PRELOAD.has(option) && !TYPESCRIPT_LOADER.test(value)) preloads.push(value);
    if (ENVIRONMENT_FILE.has(option)) environmentFiles.push({ path: value, isOptional: option !== '--env-file' });
  }
  return undefined;
}

/** Whether a file is JavaScript that the shell starts with Node.js, such as those in `node_modules/.bin`. */
function isNodeScript(path: string): boolean {
  if (!path.includes('/')) return false;
  try {
    const [line = ''] = readFileSync(path, 'latin1').slice(0, 200).split('\n');
    return /^#!.*\b(?:node|tsx)\b/.test(line);
  } catch {
    return false;
  }
}
