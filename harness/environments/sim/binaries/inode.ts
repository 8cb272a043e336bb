/** A file, directory or link as the programs of a node see it. It may stand for one of this machine, or be generated. */
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { SparseBuffer } from '../sparse-buffer.ts';
import type { Call } from './call.ts';
import { PROJECT } from './host-paths.ts';
import { S } from './linux.ts';
import type { OpenObject } from './objects.ts';

/** The entries of a directory that are made when somebody asks for them. */
export interface Generated {
  find(name: string, call: Call): Inode | undefined;
  list(call: Call): readonly string[];
}

/** The start of every run. */
const USUAL_TIME_MS = Date.UTC(2025, 0);
const UMASK = 0o022;

export class Inode {
  mode: number;
  size = 0;
  links = 1;
  modifiedMs = USUAL_TIME_MS;
  /** Seconds and nanoseconds of the last access and the last change, if a program has set them. */
  givenTimes: [accessed?: readonly [number, number] | undefined, modified?: readonly [number, number] | undefined] = [];
  /** Its last place. */
  parent: Inode | undefined;
  name = '';
  /** Its number in `HostFiles`, once it is on the simulated disk. */
  number: number | undefined;
  shownNumber: number | undefined;
  /** It never gets to the disk, and neither do its entries. */
  isVolatile = false;
  /** The file of this machine whose content or entries it shows. */
  realPath: string | undefined;
  /** Of a symbolic link. */
  target = '';
  /** A name without an inode is missing, or hides a file of the machine. */
  readonly entries = new Map<string, Inode | undefined>();
  generated: Generated | undefined;
  /** Where the native layer has the content, from the first open on. Until then, it is `stored` or `text`. */
  slot = 0;
  stored: SparseBuffer | undefined;
  text: string | undefined;
  onWrite: ((text: string) => void) | undefined;
  opens = 0;
  /** What a link such as /dev/fd/3 leads to. */
  object: OpenObject | undefined;
  watchers = 0;

  constructor(mode: number, fields: Partial<Inode> = {}) {
    this.mode = mode;
    Object.assign(this, fields);
  }

  get type(): number {
    return this.mode & S.TYPE;
  }

  get path(): string {
    return this.parent === undefined ? `/${this.name}` : this.parent.pathOf(this.name);
  }

  pathOf(entry: string): string {
    return `${this.parent === undefined ? '' : this.path}/${entry}`;
  }

  /** Whether it is the same on every machine. */
  get isOwn(): boolean {
    return this.number !== undefined && this.realPath === undefined;
  }

  /** Without a call, it finds no generated entry. */
  find(name: string, call?: Call): Inode | undefined {
    if (this.entries.has(name)) return this.entries.get(name);
    // A run with real processes leaves these in the project.
    if (name === '__pycache__' && this.path.startsWith(PROJECT) && !this.path.includes('/site-packages'))
      return undefined;
    if (this.realPath !== undefined) return this.put(name, realInode(join(this.realPath, name)));
    const made = call && this.generated?.find(name, call);
    return made && Object.assign(made, { parent: this, name, isVolatile: true });
  }

  put<Entry extends Inode | undefined>(name: string, inode: Entry): Entry {
    if (inode === undefined && this.realPath === undefined) this.entries.delete(name);
    else this.entries.set(name, inode);
    if (inode !== undefined)
      Object.assign(inode, { parent: this, name, isVolatile: inode.isVolatile || this.isVolatile });
    return inode;
  }

  /** In the order of the names, because that of the machine depends on its file system. */
  list(call: Call): readonly (readonly [string, Inode])[] {
    const names = new Set([...this.entries.keys(), ...realNames(this.realPath), ...(this.generated?.list(call) ?? [])]);
    return [...names].sort().flatMap((name) => {
      const inode = this.find(name, call);
      return inode === undefined ? [] : [[name, inode] as const];
    });
  }
}

/** These change all the time. A program finds in them only what it names. */
const UNLISTED = /^\/(?:tmp|var\/tmp|run(?:\/.*)?)$/;

function realNames(path: string | undefined): readonly string[] {
  try {
    return path === undefined || UNLISTED.test(path) ? [] : readdirSync(path);
  } catch {
    return [];
  }
}

/** The sockets, pipes and devices of the machine do not exist here, and neither do the lock files of its servers. */
export function realInode(path: string): Inode | undefined {
  try {
    const status = lstatSync(path, { throwIfNoEntry: false });
    if (status?.isDirectory()) return new Inode(status.mode & ~UMASK, { realPath: path });
    if (status?.isSymbolicLink()) return symbolicLink(readlinkSync(path));
    if (!status?.isFile() || path.startsWith('/run/')) return undefined;
    // Times differ with each checkout. Python compares them with those in its compiled files.
    const modifiedMs = path.endsWith('.py') ? status.mtimeMs : USUAL_TIME_MS;
    return new Inode(status.mode & ~UMASK, { realPath: path, size: status.size, modifiedMs });
  } catch {
    // The user may not enter the directory.
    return undefined;
  }
}

export const symbolicLink = (target: string): Inode =>
  new Inode(S.LNK | 0o777, { target, size: Buffer.byteLength(target) });
export const textFile = (text: string): Inode =>
  new Inode(S.REG | 0o444, { text, size: Buffer.byteLength(text), isVolatile: true });
export const directory = (fields?: Partial<Inode>): Inode => new Inode(S.DIR | 0o755, fields);
