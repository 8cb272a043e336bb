/**
 * Fills the real directory of a server: with the files of its simulated node, and with what initdb has made. Commands
 * and files name the simulated directory, which is replaced by the real one.
 */

import { isUtf8 } from 'node:buffer';
import {
  chownSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { StartFailure } from '../../../core/errors.ts';
import type { ServerStep } from '../../launch/server-command.ts';
import { type DiskEntry, type DiskFiles, HOME } from '../../snapshot.ts';
import { SparseBuffer } from '../sparse-buffer.ts';
import { cached } from './cache.ts';
import { Keeper } from './keeper.ts';
import type { NativePrograms } from './native-programs.ts';
import { parametersOf, type ServerProgram } from './programs.ts';

const NOBODY = 65_534;
const INITDB_LIMIT_MS = 120_000;

/** PostgreSQL refuses to run as root. Undefined for the user of the harness. */
export const userFor = ({ server }: ServerStep): number | undefined =>
  server !== 'redis' && process.getuid?.() === 0 ? NOBODY : undefined;

/** The files of a simulated node. Paths are relative to `directory`. */
export interface NodeFiles {
  readonly directory: string;
  readonly files: readonly (readonly [path: string, content: Uint8Array])[];
}

/** A copy of a real directory in memory. A folder has no content, and comes before its entries. */
export type SavedDirectory = readonly (readonly [path: string, content?: Uint8Array])[];

export class RealDirectory {
  readonly path: string;
  readonly #simulated: RegExp;
  readonly #user: number | undefined;

  constructor(path: string, simulated: string, user: number | undefined) {
    this.path = path;
    this.#simulated = new RegExp(`(?<=^|[\\s='"]|^-[a-zA-Z])${simulated}(?=$|[\\s/'"])`, 'g');
    this.#user = user;
    try {
      this.#giveAway(path);
    } catch {
      throw new StartFailure(
        `PostgreSQL does not run as root, and root cannot become user ${user} here: run the test as another user`,
      );
    }
  }

  withRealPaths(text: string): string {
    return text.replace(this.#simulated, () => this.path);
  }

  /** What the keeper needs to start the program here. */
  launchOf(step: ServerStep, program: ServerProgram) {
    const variables = Object.entries(step.environment).map(
      ([name, value]) => [name, this.withRealPaths(value)] as const,
    );
    return {
      user: this.#user,
      directory: this.withRealPaths(step.workingDirectory ?? this.path),
      command: [program.path, ...parametersOf(step, program).map((word) => this.withRealPaths(word))],
      environment: { PATH: process.env.PATH ?? '', TZ: 'UTC', ...Object.fromEntries(variables) },
    };
  }

  write(files: NodeFiles['files']): void {
    for (const [path, content] of files) {
      const file = join(this.path, path);
      this.#makeFolder(dirname(file));
      const real = isUtf8(content) ? this.withRealPaths(Buffer.from(content).toString()) : content;
      writeFileSync(file, real, { mode: 0o600 });
      this.#giveAway(file);
    }
  }

  copyFrom(template: string): void {
    copyFolder(template, this.path, (path) => this.#giveAway(path));
  }

  /** Undefined if it holds more bytes, or a link, which would still lead to this directory. */
  save(maxBytes: number): SavedDirectory | undefined {
    const paths = readdirSync(this.path, { recursive: true, encoding: 'utf8' }).toSorted();
    const entries = paths.map((path) => ({ path, status: lstatSync(join(this.path, path)) }));
    if (entries.some(({ status }) => status.isSymbolicLink())) return undefined;
    if (entries.reduce((sum, { status }) => sum + status.size, 0) > maxBytes) return undefined;
    return entries.map(({ path, status }) => (status.isFile() ? [path, readFileSync(join(this.path, path))] : [path]));
  }

  /** By the paths that the simulated node has for them. Sockets are left out. */
  files(): DiskFiles {
    const [files, byInode] = [new Map<string, DiskEntry>(), new Map<number, DiskEntry>()];
    const add = (path: string): void => {
      const real = this.path + path;
      const status = lstatSync(real);
      const attributes = { mode: status.mode & 0o777, modifiedMs: status.mtimeMs };
      const read = (): DiskEntry => ({ type: 'file', ...attributes, content: SparseBuffer.of(readFileSync(real)) });
      if (status.isFile()) files.set(HOME + path, byInode.getOrInsertComputed(status.ino, read));
      if (status.isSymbolicLink())
        files.set(HOME + path, { type: 'symlink', target: readlinkSync(real).replace(this.path, HOME) });
      if (!status.isDirectory()) return;
      files.set(HOME + path, { type: 'directory', ...attributes });
      for (const name of readdirSync(real)) add(`${path}/${name}`);
    };
    add('');
    return files;
  }

  restore(saved: SavedDirectory): void {
    for (const [path, content] of saved) {
      const copy = `${this.path}/${path}`;
      if (content === undefined) mkdirSync(copy, 0o700);
      else writeFileSync(copy, content, { mode: 0o600 });
      this.#giveAway(copy);
    }
  }

  #makeFolder(path: string): void {
    if (existsSync(path)) return;
    this.#makeFolder(dirname(path));
    mkdirSync(path, 0o700);
    this.#giveAway(path);
  }

  #giveAway(path: string): void {
    if (this.#user !== undefined) chownSync(path, this.#user, this.#user);
  }
}

function copyFolder(from: string, to: string, made?: (path: string) => void): void {
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, copy] = [`${from}/${entry.name}`, `${to}/${entry.name}`];
    if (entry.isDirectory()) {
      mkdirSync(copy, { recursive: true, mode: 0o700 });
      copyFolder(source, copy, made);
    } else copyFileSync(source, copy);
    made?.(copy);
  }
}

interface Initdb {
  readonly step: ServerStep;
  readonly program: ServerProgram;
  readonly native: NativePrograms;
  readonly node: NodeFiles;
  /** Takes a keeper that has done its work. */
  release(keeper: Keeper): void;
}

/** Returns a folder with what this call of initdb leaves in the directory of a node. Throws StartFailure. */
export function templateOf({ step: given, program, native, node, release }: Initdb): string {
  // Other variables and files differ between nodes, and initdb does not read them.
  const variables = Object.entries(given.environment).filter(([name]) => /^(?:PGDATA|TZ|LANG|LC_\w+)$/.test(name));
  const step = { ...given, environment: Object.fromEntries(variables) };
  const parameters = parametersOf(step, program);
  const files = node.files.filter(([path]) => parameters.some((word) => word.endsWith(basename(path))));
  const passwordFile = /(?:^|\0)--pwfile[=\0]([^\0]+)/.exec(parameters.join('\0'))?.[1];
  const outside = passwordFile && resolve(step.workingDirectory ?? node.directory, passwordFile);
  const inputs = [
    JSON.stringify([program.identity, program.version, basename(dirname(native.library)), parameters, variables]),
    ...files.flat(),
    outside && existsSync(outside) ? readFileSync(outside) : '',
  ];
  return cached({ name: 'initdb', inputs }, (template) => {
    const keeper = new Keeper(native);
    try {
      const directory = new RealDirectory(keeper.directory, node.directory, userFor(step));
      directory.write(files);
      keeper.start({ ...directory.launchOf(step, program), processId: 2, seed: 0 });
      const notes = keeper.turn(2, INITDB_LIMIT_MS, { wallUs: 0, monotonicNs: 0 });
      const end = notes.at(-1);
      if (end?.kind !== 'ended' || end.number !== 0) {
        const lines = Buffer.concat(notes.map(({ bytes }) => bytes))
          .toString()
          .trim()
          .split('\n');
        const how = end?.kind === 'ended' ? `failed with exit code ${end.number}` : 'did not end';
        throw new StartFailure(
          `initdb ${how}: ${lines.slice(-4).join('\n').replaceAll(directory.path, node.directory)}`,
        );
      }
      copyFolder(directory.path, template);
      if (!readdirSync(template, { recursive: true }).some((path) => basename(String(path)) === 'PG_VERSION')) {
        throw new StartFailure('initdb made no database in the directory of the node: give it -D {{directory}}/data');
      }
    } finally {
      release(keeper);
    }
  });
}
