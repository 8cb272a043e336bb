/**
 * Reads the commands `nodemon` and `ts-node-dev`, which run a program and restart it when its files change. Nobody
 * changes the code during a run, so only the program is left.
 */
import { existsSync, readFileSync } from 'node:fs';
import { extname, resolve } from 'node:path';
import type { NodeCommand } from './node-command.ts';

export const isWatcher = (name: string): boolean => /^(?:nodemon|ts-node-dev|tsnd)$/.test(name);

/** The name of the tool or option that keeps this command running after its program has crashed. */
export function watcherIn(name: string, words: readonly string[], node: NodeCommand | undefined): string | undefined {
  if (isWatcher(name)) return words.includes('--exitcrash') ? undefined : name;
  if (name === 'nest' && words[0] === 'start')
    return words.some((word) => /^(?:-w|--watch)$/.test(word)) ? 'nest start --watch' : undefined;
  if (name === 'tsx' && words[0] === 'watch') return 'tsx watch';
  const options = node === undefined ? [] : words.slice(0, words.length - node.parameters.length);
  return options.some((word) => /^--watch(?:-path)?(?:=|$)/.test(word)) ? `${name} --watch` : undefined;
}

export interface Watched {
  /** Text for a shell, such as `node` or `npm run build && node`. */
  readonly script: string;
  /** The words after it. */
  readonly words: readonly string[];
  readonly variables: { readonly [name: string]: string };
}

/** A text is what keeps the simulation from doing the same, such as `has the option --cwd`. */
export const watchedBy = (tool: string, words: readonly string[], folder: string): Watched | string =>
  tool === 'nodemon' ? ofNodemon(words, folder) : ofTsNodeDev(words);

const DEV_VALUE = /^--(?:deps-level|compile-timeout|ignore-watch|interval|debounce|watch|cache-directory)$/;

/** Its options end at the program. Those without a value mean nothing to the simulation, and so they may stay. */
function ofTsNodeDev(given: readonly string[]): Watched {
  const words: string[] = [];
  let i = 0;
  for (; given[i]?.startsWith('-'); i++) {
    const word = given[i] ?? '';
    if (DEV_VALUE.test(word)) i++;
    else if (/^(?:-r|--require|-P|--project|--env-file)$/.test(word)) words.push(word, given[++i] ?? '');
    else if (word !== '--') words.push(word);
  }
  return { script: 'ts-node', words: [...words, ...given.slice(i)], variables: {} };
}

const NODEMON_VALUE = /^(?:-[widesxP]|--(?:watch|ignore|delay|ext|signal|exec|config|polling-interval))$/;
const NODEMON_SWITCH =
  /^(?:-[VLqI]|--(?:verbose|legacy-watch|quiet|no-stdin|spawn|js|exitcrash|no-colou?rs|no-update-notifier))$/;
const NOT_FOLLOWED = ['args', 'cwd', 'execArgs', 'nodeArgs', 'runOnChangeOnly'];

/** It takes its options anywhere before `--`, and they win over those of its file. */
function ofNodemon(given: readonly string[], folder: string): Watched | string {
  const [words, options] = [[] as string[], new Map<string, string>()];
  for (let i = 0; i < given.length; i++) {
    const word = given[i] ?? '';
    if (word === '--') {
      words.push(...given.slice(i + 1));
      break;
    }
    if (word === '--cwd') return `has the option ${word}`;
    if (NODEMON_VALUE.test(word)) options.set(word === '-x' ? '--exec' : word, given[++i] ?? '');
    else if (!NODEMON_SWITCH.test(word)) words.push(word);
  }
  const file = options.get('--config') ?? 'nodemon.json';
  const [own, pack] = [file, 'package.json'].map((name) => jsonIn(resolve(folder, name)));
  if (own === null || pack === null) return `cannot read ${own === null ? file : 'package.json'} as JSON`;
  const settings: Fields = own ?? Object(pack?.nodemonConfig);
  const other = NOT_FOLLOWED.find((name) => name in settings);
  if (other !== undefined) return `has the setting ${other}`;
  const exec = options.get('--exec') ?? settings.exec;
  const variables = Object.fromEntries(Object.entries(Object(settings.env)).map(([name, one]) => [name, String(one)]));
  const isProgram = (word: string) => ['', '.js'].some((ending) => existsSync(resolve(folder, word + ending)));
  const named = words.find((word, i) => isProgram(word) && !/^(?:-r|--require|--import)$/.test(words[i - 1] ?? ''));
  const usual = exec === undefined ? (pack?.main ?? (isProgram('index.js') ? 'index.js' : undefined)) : undefined;
  const program = named ?? settings.script ?? usual;
  if (exec === undefined && program === undefined) return 'finds no program';
  const runners: Fields = { ts: 'ts-node', py: 'python', rb: 'ruby', ...Object(settings.execMap) };
  const runner = exec ?? runners[extname(String(program)).slice(1)] ?? 'node';
  const script = [runner].flat().join(' ');
  if (script.includes('{{')) return `has a placeholder in ${script}`;
  return { script, words: named || program === undefined ? words : [...words, String(program)], variables };
}

type Fields = { readonly [name: string]: unknown };

/** Undefined if there is no such file, and null if it is no JSON. */
function jsonIn(path: string): Fields | null | undefined {
  if (!existsSync(path)) return undefined;
  try {
    return Object(JSON.parse(readFileSync(path, 'utf8').replace(/^\uFEFF/, '')));
  } catch {
    return null;
  }
}
