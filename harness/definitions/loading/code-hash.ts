/**
 * Hashes the code of a user's target, so that a replay can say whether it has changed. A hash depends on contents only,
 * so it is the same in every checkout.
 */
import { createHash, type Hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, extname, isAbsolute, join, relative, resolve } from 'node:path';
import { codeOf } from '../../../histories/runs/json-file.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Settings } from '../../../targets/settings.ts';
import type { Versions } from '../../core/versions.ts';
import { candidatePaths, isExecutable } from '../../environments/executables.ts';
import { ANY_IMPORT, findPackage, importedBy, sourceOf } from '../../environments/launch/imports.ts';
import { nodeStepsOf } from '../../environments/launch/node-steps.ts';
import { serverOf } from '../../environments/launch/server-command.ts';
import { contentHash } from '../../environments/program-file.ts';
import { FOLDER, fill, wordsOf } from '../../placeholders/placeholders.ts';
import { localCommands, programOf, writtenLaunch } from '../services/service.ts';
import { schemaFiles, partsOf as servicePartsOf } from '../services/services.ts';
import { clientPartOf } from '../wrapper/program.ts';
import { TARGET_FILES } from './target-files.ts';

/** The hashes of the programs and other files that the local commands name, by their paths from the target file. */
export function commandHashes(definition: AnyDefinition, folder: string, settings: Settings): Versions {
  return Object.fromEntries(commandFiles(definition, folder, settings).map(([name, file]) => [name, codeHash(file)]));
}

/** The same for a command that runs in the folder. A word can list several files, as a class path does. */
export function hashesOfWords(words: readonly string[], folder: string): Versions {
  const paths = words.flatMap((word) => word.split(':')).map((word) => resolve(folder, word));
  const files = paths.filter(isFile);
  return Object.fromEntries(files.map((file) => [relative(folder, file), codeHash(file)]));
}

/** The files that the local commands name: their paths from the target file, and their absolute paths. */
export function commandFiles(
  definition: AnyDefinition,
  folder: string,
  settings: Settings,
): readonly (readonly [name: string, file: string])[] {
  const withValues = (word: string): string =>
    fill(word, (name) => (name === FOLDER ? folder : String(settings[name.replace('settings.', '')])));
  const files = new Map<string, string | undefined>();
  for (const file of schemaFiles(definition, folder)) files.set(relative(folder, file), file);
  // The versions of built-in services are recorded.
  const own = servicePartsOf(definition).filter(({ services, local }) => !(services && local?.requires));
  const parts = [...own, clientPartOf(definition) ?? []].flat();
  for (const [part, command] of parts.flatMap((one) => localCommands(one).map((words) => [one, words] as const))) {
    const [first = '', ...words] = wordsOf(command).map(withValues);
    const program = programOf(first, folder);
    // Relative arguments begin at the directory of a node, which has no code.
    for (const path of [program, ...words.map((word) => word.replace(/^-[\w-]+=/, ''))].filter(isAbsolute)) {
      files.set(relative(folder, path) || '.', sourceOf(path));
    }
    for (const [name, file] of startedThrough(program, wordsOf(command).slice(1), { folder, withValues }))
      files.set(name, file);
    const found = nodeStepsOf(writtenLaunch(part, [first, ...words], folder));
    for (const step of 'steps' in found ? found.steps : []) {
      if ('server' in step || step.workingDirectory === undefined) continue;
      const path = resolve(step.workingDirectory, step.program);
      files.set(relative(folder, path) || '.', sourceOf(path));
    }
    if (!isAbsolute(program) && (!('steps' in found) || serverOf(program) !== undefined)) {
      files.set(program, candidatePaths(program, process.env.PATH ?? '').find(isExecutable));
    }
  }
  return [...files].flatMap(([name, file]) => (file === undefined ? [] : [[name, file] as const]));
}

const SHELL = /(?:^|\/)(?:a|ba|da|k|z)?sh$/;
/** Programs that only start the rest of their arguments. */
const STARTER = /(?:^|\/)(?:exec|env|nice|nohup|setsid|stdbuf|taskset)$/;
const MAX_SCRIPT_BYTES = 2 ** 16;

interface Place {
  readonly folder: string;
  withValues(word: string): string;
}

/**
 * The programs behind `sh -c`, `env` or a shell script. It runs no shell, so it finds only paths that are written out, or
 * that follow one variable, as in `$(dirname "$0")/bin/server`. `words` still have their placeholders.
 */
function startedThrough(program: string, words: readonly string[], { folder, withValues }: Place) {
  const isShell = [program, ...words].some((word) => SHELL.test(word));
  const scripts = [program, ...words.map(withValues)].filter((path) => isAbsolute(path) && isScript(path));
  const texts = [
    ...(isShell || STARTER.test(program) ? [{ text: [program, ...words].join(' '), base: folder }] : []),
    ...scripts.map((path) => ({ text: readFileSync(path, 'utf8').replaceAll(/^\s*#.*/gm, ''), base: dirname(path) })),
  ];
  return texts.flatMap(({ text, base }) => {
    // What a command writes to is no code.
    const plain = fill(text, (name) => `{{${name}}}`).replaceAll(/>+\s*\S+|["']/g, '');
    const tokens = plain.split(/[\s;&|(`<]+/).map(withValues);
    return tokens.flatMap((token, at): (readonly [string, string])[] => {
      const path = token.replace(/^[\w-]+=/, '').replace(/^(?:\$\{?\w+\}?|.*\))+\//, './');
      if (path === program || /^\/(?:proc|sys|dev|etc)\//.test(path)) return [];
      if (!path.includes('/')) {
        const before = tokens.slice(0, at).findLast((one) => !/^-|=/.test(one)) ?? '';
        const file = STARTER.test(before) ? candidatePaths(path, process.env.PATH ?? '').find(isExecutable) : undefined;
        return file === undefined ? [] : [[path, file]];
      }
      const file = resolve(base, path);
      const isCode = isFile(file) && (isExecutable(file) || CODE.includes(extname(file)));
      return isCode ? [[relative(folder, file), file]] : [];
    });
  });
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

function isScript(path: string): boolean {
  if (!isFile(path) || statSync(path).size > MAX_SCRIPT_BYTES || codeHash(path) === UNREADABLE) return false;
  return extname(path) === '.sh' || /^#!.*[ /](?:a|ba|da|k|z)?sh\b/.test(readFileSync(path, 'latin1'));
}

const UNREADABLE = 'unreadable';

export function codeHash(file: string): string {
  try {
    return hashOf(realpathSync(file)).digest('hex').slice(0, 16);
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    // A program may be executable and not readable. That is no reason to refuse the run.
    return UNREADABLE;
  }
}

function hashOf(file: string): Hash {
  const parts = partsOf(file);
  if (parts.length === 1 && statSync(file).size <= MAX_BYTES) return contentHash(file).update('\0');
  const hash = createHash('sha256');
  for (const part of parts) hash.update(contentOf(part)).update('\0');
  return hash;
}

/** The imports of these languages are not followed. The files of the same language in the folder stand for them. */
const OTHER_SCRIPTS = ['.py', '.rb', '.php', '.lua', '.go'];
const CODE = [...TARGET_FILES.code, ...OTHER_SCRIPTS, '.jar'];

function partsOf(file: string): readonly string[] {
  const [folder, extension] = [dirname(file), extname(file)];
  if (OTHER_SCRIPTS.includes(extension)) {
    const names = readdirSync(folder).filter((name) => extname(name) === extension);
    return names.sort().map((name) => join(folder, name));
  }
  if (!TARGET_FILES.code.includes(extension)) return [file];
  const { files, packages } = importedBy(file, ANY_IMPORT);
  const installed = [...packages].flatMap((name) => findPackage(name, folder) ?? []);
  return [...files, ...installed.map((place) => join(place, 'package.json'))];
}

/** Of a larger file only the size counts, because reading it would delay every run. */
const MAX_BYTES = 256 * 2 ** 20;

function contentOf(file: string): Buffer | string {
  const { size } = statSync(file);
  return size > MAX_BYTES ? String(size) : readFileSync(file);
}
