/** Finds the command of a container, and the command and folder that do the same on this machine. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, join, posix, relative, resolve } from 'node:path';
import type { OwnService } from '../../../targets/definition.ts';
import { isFile } from '../../environments/executables.ts';
import { PACKAGE_MANAGERS } from '../../environments/launch/project.ts';
import { ASSIGNMENT, NeedsShell } from '../../environments/launch/shell-words.ts';
import { type Container, filesOf, imageNameOf, type Mount, textIn } from './container.ts';
import type { Reader } from './project.ts';
import { type Script, scriptOf } from './start-script.ts';

export const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

export interface Source {
  /** The working directory in the container. */
  readonly directory: string;
  /** The same on this machine. Undefined if the code is only in the image. */
  readonly folder: string | undefined;
  readonly files: readonly Mount[];
}

export function sourceOf(container: Container, reader: Reader): Source {
  const { name, fields, build, mounts } = container;
  const directory = posix.resolve(build?.stage?.directory ?? '/', textIn(fields, 'working_dir', reader) ?? '');
  const files = filesOf(container);
  const folders = files.flatMap(({ from, to }) => {
    const below = posix.relative(to, directory);
    return from === undefined || below.startsWith('..') || !isFolder(join(from, below)) ? [] : [join(from, below)];
  });
  const folder = folders.at(-1) ?? (build && isFolder(build.context) ? build.context : undefined);
  for (const mount of mounts) {
    const { from, to } = mount;
    const isInPlace = folder !== undefined && from === resolve(folder, posix.relative(directory, to));
    // Such a volume only keeps the packages of the image visible.
    if (isInPlace || (folder !== undefined && from === undefined && to.endsWith('/node_modules'))) continue;
    reader.note(mount, `${name}.volumes: ${to} is not mounted; each replica keeps its files in {{directory}}`);
  }
  return { directory, folder, files };
}

/** The file on this machine that a `COPY` or a mount has put at this path of the container. */
function fileAt(path: string, { directory, folder, files }: Source): string | undefined {
  const whole = posix.resolve(directory, path);
  const candidates = [...(folder === undefined ? [] : [{ from: folder, to: directory }]), ...files].flatMap(
    ({ from, to }) => {
      const below = posix.relative(to, whole);
      if (from === undefined || below.startsWith('..')) return [];
      return isFolder(from) ? [join(from, below)] : ['', basename(from)].includes(below) ? [from] : [];
    },
  );
  return candidates.findLast(isFile);
}

export interface Start {
  readonly place: string;
  /** The entry point and its command. */
  readonly words: readonly string[];
  /** What a container needs to be told. Undefined if the image knows it. */
  readonly docker: Pick<NonNullable<OwnService['docker']>, 'command' | 'entrypoint'> | undefined;
}

export function startOf(container: Container): Start {
  const { place, entrypoint, command, build } = container;
  const first = entrypoint ?? build?.stage?.entrypoint;
  const rest = command ?? (entrypoint ? undefined : build?.stage?.command);
  const words = [...(first?.words ?? []), ...(rest?.words ?? [])];
  // The images of Node.js give a file to `node`.
  const needsNode =
    first === undefined &&
    /(?:^|\/)node(?:js[\w-]*)?$/.test(imageNameOf(container)) &&
    /\.[cm]?js$/.test(words[0] ?? '');
  const isWhole = entrypoint !== undefined || (rest?.words.length ?? 0) === 0;
  return {
    place: (rest ?? first)?.place ?? place,
    words: needsNode ? ['node', ...words] : words,
    docker: words.length === 0 ? undefined : isWhole ? { entrypoint: words } : { command: rest?.words },
  };
}

export interface Surroundings extends Source {
  readonly folder: string;
  readonly environment: { readonly [name: string]: string };
  /** The number of scripts that have led here. */
  readonly depth?: number;
  note(text: string, kind?: 'missing'): void;
  /** Receives the variables that a script exports. */
  exported(variables: Script['exported']): void;
}

type Steps = readonly (readonly string[])[];

const SHELL = /^(?:ba|a|da)?sh$/;
const SYSTEM_FOLDER = /^\/(?:usr\/(?:local\/)?)?s?bin\//;
const NO_WAIT = 'does not run, because dependsOn and ready do the waiting';
const MAX_DEPTH = 5;

/** The commands in their order, without the shell and the helpers that only a container needs. */
export function localSteps(words: readonly string[], around: Surroundings): Steps {
  const [first = '', ...rest] = words;
  const program = basename(first);
  const after = rest.includes('--') ? rest.slice(rest.indexOf('--') + 1) : undefined;
  if (words.length === 0) return [];
  if (/^(?:tini|dumb-init)$/.test(program)) return localSteps(after ?? rest, around);
  if (program === 'exec') return localSteps(rest, around);
  if (/^(?:gosu|su-exec)$/.test(program)) return localSteps(rest.slice(1), around);
  if (/^wait-?for|^(?:wait|wait-on|sleep|dockerize)$/.test(program) && !words.includes('-template')) {
    around.note(`${program} ${NO_WAIT}`);
    const command = rest.findIndex((word, i) => !word.startsWith('-') && !rest[i - 1]?.startsWith('-'));
    return localSteps(after ?? (program === 'dockerize' && command >= 0 ? rest.slice(command) : []), around);
  }
  if (/^(?:npm (?:i|ci|install)|(?:yarn|pnpm) (?:i|install))(?: |$)|^yarn$/.test(words.join(' '))) {
    around.note(`"${words.join(' ')}" runs only with --env docker; run it once yourself`);
    return [];
  }
  // Here they would change the files of the user.
  if (/^(?:cp|mv|rm|ln|mkdir|touch|chmod|chown|sed|rsync|apk|apt-get)$/.test(program)) {
    around.note(`"${words.join(' ')}" runs only with --env docker, because it changes the files of the container`);
    return [];
  }
  if (SHELL.test(program) && /^-\w*c$/.test(rest[0] ?? '') && rest[1] !== undefined) {
    const steps = scriptSteps(rest[1], rest.slice(3), around);
    if (typeof steps !== 'string') return steps;
  }
  const steps = fileSteps(words, around) ?? withoutOverride(words, around);
  if (steps !== undefined) return steps;
  if (/entrypoint(?:\.sh)?$/.test(program) && rest.length > 0) return withoutEntrypoint(words, '', around);
  const [name = '', ...parameters] = words.map((word) => localPath(word, around));
  if (name.startsWith('/') && !SYSTEM_FOLDER.test(name)) {
    around.note(`${name} is a path in the image, and no COPY leads back to it: change command`, 'missing');
  }
  for (const word of parameters.filter((one) => isContainerPath(one.replace(OPTION, ''), around))) {
    around.note(`its command has ${word}, a path of the container that no COPY leads back to: change it`, 'missing');
  }
  return [[...(ASSIGNMENT.test(name) ? ['env'] : []), name.replace(SYSTEM_FOLDER, ''), ...parameters]];
}

const OPTION = /^-[\w.-]+=(?=\/)/;
const FILE_FOLDERS = ['/etc', '/var', '/opt', '/srv', '/usr', '/run', '/home', '/root', '/mnt', '/data'];

/** A text such as `/api` may be the path of a URL, so it counts only in a folder that the container is known to have. */
export const isContainerPath = (text: string, { directory, files }: Source): boolean =>
  !SYSTEM_FOLDER.test(text) &&
  [...FILE_FOLDERS, directory, ...files.map(({ to }) => to)].some(
    (folder) => folder !== '/' && `${text}/`.startsWith(posix.join(folder, '/')),
  );

function localPath(word: string, around: Surroundings): string {
  const [option] = OPTION.exec(word) ?? [];
  if (option !== undefined) return option + localPath(word.slice(option.length), around);
  if (!word.startsWith('/')) return word;
  if (word === around.directory && word !== '/') return '.';
  const file = fileAt(word, around);
  if (file !== undefined) return relative(around.folder, file).replace(/^(?!\.\.\/)/, './');
  const inside = `${around.directory.replace(/\/$/, '')}/`;
  const isInside = word.startsWith(inside) && (inside !== '/' || existsSync(join(around.folder, word)));
  return isInside ? `./${word.slice(inside.length)}` : word;
}

function withoutEntrypoint([first = '', ...rest]: readonly string[], why: string, around: Surroundings): Steps {
  around.note(`${basename(first)} runs only with --env docker${why}; move what it does into a service with once: true`);
  return localSteps(rest, around);
}

const MAX_SCRIPT_BYTES = 2 ** 16;

/** Undefined if the command is no script for a shell in the project. */
function fileSteps(words: readonly string[], around: Surroundings): Steps | undefined {
  const shell = SHELL.test(basename(words[0] ?? '')) ? basename(words[0] ?? '') : undefined;
  const call = shell === undefined ? words : words.slice(/^-[eux]+$/.test(words[1] ?? '') ? 2 : 1);
  const [name = '', ...parameters] = call;
  const paths =
    name.includes('/') || shell ? [name] : ['/usr/local/bin', '/usr/bin', '/bin'].map((bin) => `${bin}/${name}`);
  const file = paths.map((path) => fileAt(path, around)).find((path) => path !== undefined);
  if (file === undefined || statSync(file).size > MAX_SCRIPT_BYTES) return undefined;
  const text = readFileSync(file, 'utf8').replace(/^\uFEFF/, '');
  const runner =
    shell ??
    /^#!.*\b((?:ba|a|da)?sh)\b/.exec(text)?.[1] ??
    (/^(?!#!).*\.sh$/.test(text.slice(0, 2) + file) ? 'sh' : undefined);
  if (runner === undefined) return undefined;
  if (/^wait-?for/.test(basename(name))) return localSteps(call, around);
  const steps = scriptSteps(text, parameters, around);
  if (typeof steps !== 'string') return steps;
  if (parameters.length > 0 && /\bexec\b.*\$\{?@/.test(text))
    return withoutEntrypoint(call, `, because it uses ${steps}`, around);
  const path = relative(around.folder, file);
  around.note(
    `${path} needs its shell, because it uses ${steps}; check its hosts and paths, because it runs on this machine`,
    'missing',
  );
  return [[runner === 'bash' ? runner : 'sh', path, ...parameters]];
}

/** A text is that for which the script needs its shell. */
function scriptSteps(text: string, parameters: readonly string[], around: Surroundings): Steps | string {
  const { depth = 0, directory } = around;
  if (depth > MAX_DEPTH) return 'scripts that call each other';
  try {
    const { commands, exported, waits, unset } = scriptOf(text, parameters, { PWD: directory, ...around.environment });
    const moves = commands.filter(([first]) => first === 'cd');
    if (moves.some(([, to = '/']) => posix.resolve(directory, to) !== directory)) return 'cd';
    if (waits) around.note(`a loop of its script ${NO_WAIT}`);
    for (const name of unset) around.note(`$${name} is empty in its command; add its value if the base image sets it`);
    around.exported(exported);
    const inner = { ...around, environment: { ...around.environment, ...exported }, depth: depth + 1 };
    return commands.filter((words) => !moves.includes(words)).flatMap((words) => localSteps(words, inner));
  } catch (error) {
    if (error instanceof NeedsShell) return error.message;
    throw error;
  }
}

/**
 * `env-cmd` lets its file win over the addresses of the test. So a script of package.json that leads to it is written out,
 * with `--no-override`. Undefined for all other commands.
 */
function withoutOverride(words: readonly string[], around: Surroundings): Steps | undefined {
  const [first = '', ...rest] = words[0] === 'npx' ? words.slice(1) : words;
  if (first === 'env-cmd')
    return [[...RUN_TOOL, first, ...(rest.includes('--no-override') ? [] : ['--no-override']), ...rest]];
  if (!PACKAGE_MANAGERS.has(first)) return undefined;
  const [name = '', ...more] = rest[0] === 'run' ? rest.slice(1) : rest;
  const scripts = scriptsIn(around.folder);
  const reached = new Set([`pre${name}`, name, `post${name}`]);
  const names = [...reached].filter((one) => scripts.has(one));
  for (const one of reached) {
    for (const [, next = ''] of scripts.get(one)?.matchAll(/\b(?:npm|pnpm|yarn) (?:run )?(\S+)/g) ?? [])
      reached.add(next);
  }
  if (![...reached].some((one) => /\benv-cmd (?!.*--no-override)/.test(scripts.get(one) ?? ''))) return undefined;
  const text = names.map((one) => `${scripts.get(one)}${one === name ? ' "$@"' : ''}`).join(' && ');
  const steps = scriptSteps(text, more[0] === '--' ? more.slice(1) : more, around);
  if (typeof steps === 'string' || steps.some((step) => step[0] === 'env' && step.includes('env-cmd'))) {
    around.note(`env-cmd in the script ${name} replaces the addresses of the test: add --no-override there`, 'missing');
    return undefined;
  }
  return steps.map((step) =>
    /^(?:node|np[mx]|pnpm|yarn|env)$|\//.test(step[0] ?? '') ? step : [...RUN_TOOL, ...step],
  );
}

/** It finds the tools of the project as a script does, and installs nothing. */
const RUN_TOOL = ['npm', 'exec', '--no', '--'];

/** Empty if the command runs no script. */
export const scriptNameIn = (command: string): string => /^(?:npm|pnpm|yarn) (?:run )?(\S+)/.exec(command)?.[1] ?? '';

export const scriptsIn = (folder: string): ReadonlyMap<string, string> => textsIn(folder, 'scripts');

/** A field of package.json. */
export function textsIn(folder: string, field: 'scripts' | 'engines'): ReadonlyMap<string, string> {
  try {
    const fields = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8').replace(/^\uFEFF/, ''));
    return new Map(Object.entries(fields[field]).map(([name, text]) => [name, String(text)]));
  } catch {
    // The note about the command says what is wrong with the file.
    return new Map();
  }
}
