/**
 * Watches the calls on files outside of the directory of a process. While each node has its own copy of them, it tells the
 * simulation how they are used. If the nodes share them, the process pauses before each system call that another node can
 * influence. It then has the latest changes, and other nodes get in between two synchronous calls, as on a real machine.
 */
import { constants } from 'node:fs';
import path from 'node:path';
import { type FileUse, isChange } from '../../os/file-uses.ts';
import { isInTemporaryFolder, isSharedInode } from '../../os/shared-disk.ts';
import { type Call, isForReading, nameOf } from './file-arguments.ts';
import type { Core, FilesOptions, FileTree, Link } from './file-tree.ts';
import type { Kernel } from './kernel.ts';

const { O_APPEND, O_CREAT, O_EXCL, O_RDWR, O_TRUNC } = constants;

type PathUses = readonly (readonly [file: unknown, use: FileUse])[];

const USES_OF_LOOKUPS: { readonly [call: string]: FileUse } = { scandir: 'list', opendir: 'list', watch: 'watch' };
const USES_OF_REAL: { readonly [call: string]: FileUse } = { openSync: 'read', readdirSync: 'list' };

const changesFirst = (file: unknown): PathUses => [[file, 'change']];
const changesBoth = (from: unknown, to: unknown): PathUses => [...changesFirst(from), ...changesFirst(to)];
const looksUp = (file: unknown, call: unknown): PathUses => [[file, USES_OF_LOOKUPS[String(call)] ?? 'look']];

/** The system calls of memfs that take paths. Its functions, such as `copyFileSync`, are made of several. */
const ON_PATHS: { readonly [call in keyof Core]?: (first: unknown, second: unknown) => PathUses } = {
  open: (file, flags) => usesOfOpen(Number(flags)).map((use) => [file, use]),
  link: changesBoth,
  rename: changesBoth,
  symlink: (_target, file) => changesFirst(file),
  mkdirp: (file) => [[file, 'make']],
  getLinkOrThrow: looksUp,
  getResolvedLinkOrThrow: looksUp,
  getResolvedLinkResult: looksUp,
  ...Object.fromEntries(
    ['unlink', 'mkdir', 'rmdir', 'rm', 'chmod', 'lchmod', 'chown', 'lchown', 'utimes'].map((call) => [
      call,
      changesFirst,
    ]),
  ),
};
/** Those that take an open file, and whether they can change more than the way in which it was opened says. */
const ON_OPEN_FILES = {
  ...{ read: false, readv: false, write: false, getFileByFdOrThrow: false },
  ...{ ftruncate: true, fchmod: true, fchown: true, futimes: true },
} satisfies { readonly [call in keyof Core]?: boolean };

/** Installed packages are only read, and there are thousands of them. Folders such as `.cache` are no packages. */
const IN_PACKAGE = /\/node_modules\/(?:\.pnpm\/|[^.])/;
/** They are no ordinary files, and nothing that a process writes there reaches another one. */
const NOT_FILES = /^\/(?:proc|sys|dev(?!\/shm(?:\/|$)))(?:\/|$)/;
const MAX_SYMLINKS = 40;

/** A name, with the symlinks above it resolved. If it does not exist, `nearest` is the last thing on the way that does. */
interface Place {
  readonly path: string;
  readonly link: Link | undefined;
  readonly nearest: Link;
}

export class OutsideFiles {
  readonly #kernel: Kernel;
  readonly #options: FilesOptions;
  readonly #reported = new Set<string>();
  #isInCall = false;

  constructor(kernel: Kernel, options: FilesOptions) {
    this.#kernel = kernel;
    this.#options = options;
  }

  /** Whether the path may lead to a file that the machine lacks, although no process has changed anything. */
  isSimulated(file: string): boolean {
    return this.#isAtHome(file) || isInTemporaryFolder(file);
  }

  /** Whether another node may write to this real file while it is open. Only a file of the tree would show that. */
  mayChangeWhileOpen(file: string): boolean {
    return this.#areShared && !IN_PACKAGE.test(file) && !NOT_FILES.test(file);
  }

  /** Notes a call of the real `node:fs`. */
  sawReal(call: string, file: unknown): void {
    const name = this.#options.watchesFolders ? nameOf(file) : undefined;
    if (name === undefined || IN_PACKAGE.test(name)) return;
    const [full, use] = [path.resolve(name), USES_OF_REAL[call] ?? 'look'];
    if (this.#report(full, use)) this.#report(this.#realPathOf(full), use);
  }

  /** `receive` applies the changes of other processes to the tree. */
  watch(tree: FileTree, receive: () => void): void {
    if (!this.#areShared && !this.#options.watchesFolders) return;
    const { core } = tree;
    const pause = (): void => {
      this.#kernel.block(['sharedFile']);
      receive();
    };
    for (const [name, usesOf] of Object.entries(ON_PATHS)) {
      this.#before(core, name, (first, second) => {
        if (usesOf(first, second).filter(([file, use]) => this.#use(tree, file, use)).length > 0) pause();
      });
    }
    for (const [name, isChanging] of Object.entries(ON_OPEN_FILES)) {
      if (!this.#areShared && !isChanging) continue;
      this.#before(core, name, (fd) => {
        const file = core.fds[Number(fd)];
        if (file === undefined) return;
        if (!this.#areShared) this.#report(file.link.getPath(), 'change');
        else if (isSharedInode(file.node.ino) && (isChanging || !tree.isUnchanged(file.link))) pause();
      });
    }
    // An fsync of a real directory copies it. Within a call, the process has paused already or uses its own files.
    tree.beforeSharedCopy = () => {
      if (!this.#isInCall) pause();
    };
    if (this.#areShared) this.#removeInSteps(tree);
  }

  get #areShared(): boolean {
    return this.#options.firstSharedInode !== undefined;
  }

  /** The calls of memfs use each other, and only the outermost one is a system call. */
  #before(core: Core, name: string, prepare: (first: unknown, second: unknown) => void): void {
    const call = Reflect.get(core, name) as Call;
    Reflect.set(core, name, (...values: unknown[]) => {
      if (this.#isInCall) return call.apply(core, values);
      this.#isInCall = true;
      try {
        prepare(values[0], values[1]);
        return call.apply(core, values);
      } finally {
        this.#isInCall = false;
      }
    });
  }

  /** Another node can see a shared folder that is half empty, and can add a file before the folder is removed. */
  #removeInSteps(tree: FileTree): void {
    const { core } = tree;
    const { rm } = core;
    const inSteps: Core['rm'] = (file, isForced, isRecursive) => {
      const { link } = placeOf(core, path.resolve(core.process.cwd(), file));
      if (!isRecursive || !link?.node.isDirectory() || !isSharedInode(link.ino)) return rm(file, isForced, isRecursive);
      try {
        const names = [...core.getResolvedLinkOrThrow(file, 'scandir').children.keys()];
        for (const name of names) if (name !== '.' && name !== '..') core.rm(`${file}/${name}`, true, true);
        core.rmdir(file);
      } catch (error) {
        if (!isForced || (error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    };
    Object.assign(core, { rm: inSteps });
  }

  /** Returns whether the process must pause first. */
  #use(tree: FileTree, file: unknown, wanted: FileUse): boolean {
    if (typeof file !== 'string') return false;
    const full = path.resolve(tree.core.process.cwd(), file);
    if (!tree.hasSymlinks && this.#isAtHome(full)) return false;
    let mustPause = false;
    if (!this.#areShared) this.#report(full, 'pass');
    for (const place of placesOf(tree.core, full)) {
      if (this.#isAtHome(place.path)) continue;
      const use = wanted === 'make' && place.link !== undefined ? 'look' : wanted;
      if (this.#areShared) mustPause ||= isChange(use) || isInUse(tree, place, use);
      else for (const one of use === 'make' ? missingPaths(place) : [place.path]) this.#report(one, use);
    }
    return mustPause;
  }

  /** Returns whether the simulation learns something new. */
  #report(file: string, use: FileUse): boolean {
    const key = `${use} ${file}`;
    if (this.#reported.has(key) || this.#isAtHome(file) || NOT_FILES.test(file)) return false;
    this.#reported.add(key);
    this.#kernel.emit('fileUse', file, use);
    return true;
  }

  #isAtHome(file: string): boolean {
    const { directory } = this.#options;
    return file.startsWith(directory) && (file.length === directory.length || file[directory.length] === '/');
  }

  #realPathOf(file: string): string {
    const { real } = this.#options;
    if (real.existsSync(file)) return real.realpathSync(file);
    return path.join(this.#realPathOf(path.dirname(file)), path.basename(file));
  }
}

function usesOfOpen(flags: number): readonly FileUse[] {
  if (isForReading(flags)) return ['read'];
  if ((flags & (O_APPEND | O_EXCL | O_TRUNC)) !== O_APPEND) return ['change'];
  if ((flags & O_RDWR) !== 0) return ['append', 'read'];
  // Without O_CREAT, the call tells whether the file exists.
  return (flags & O_CREAT) === 0 ? ['append', 'look'] : ['append'];
}

function placeOf(core: Core, file: string): Place {
  if (file === '/') return { path: file, link: core.root, nearest: core.root };
  const [folder, name] = [path.dirname(file), path.basename(file)];
  const found = core.walk(folder, true, false, false);
  if (!found.ok || !found.value) {
    const above = placeOf(core, folder);
    return { path: path.join(above.path, name), link: undefined, nearest: above.link ?? above.nearest };
  }
  const nearest = found.value;
  const link = nearest.node.isDirectory() ? nearest.getChild(name) : undefined;
  return { path: path.join('/', nearest.getPath(), name), link, nearest };
}

/** The name, and where it leads if it is a symlink. */
function* placesOf(core: Core, file: string): Generator<Place> {
  for (let [next, hops] = [file, 0]; hops < MAX_SYMLINKS; hops++) {
    const place = placeOf(core, next);
    yield place;
    if (!place.link?.node.isSymlink()) return;
    next = path.resolve(path.dirname(place.path), place.link.node.symlink);
  }
}

function missingPaths({ path: file, nearest }: Place): readonly string[] {
  const [existing, missing] = [path.join('/', nearest.getPath()), [file]];
  for (let at = path.dirname(file); at.length > existing.length; at = path.dirname(at)) missing.push(at);
  return missing;
}

/**
 * Whether a node has changed what this use sees. Other uses need no pause, because they see the start of their turn. That
 * is important for modules: a used thread looks for fewer of them than a new one, and must give the same run.
 */
function isInUse(tree: FileTree, { path: file, link, nearest }: Place, use: FileUse): boolean {
  if (link !== undefined) return !tree.isUnchanged(link) && (use === 'list' || !tree.showsReal(link));
  const [name = ''] = path.relative(path.join('/', nearest.getPath()), file).split('/');
  return !tree.isUnchanged(nearest) && !tree.showsReal(nearest, name);
}
