/**
 * Operations on the names of files with the results and errors of Linux, where those of memfs differ. An example is a
 * rename to the name of a directory that is not empty. They replace functions of memfs, which checks their arguments.
 */
import { constants } from 'node:fs';
import path from 'node:path';
import { type Core, type FileTree, type Link, systemError } from './file-tree.ts';
import type { Kernel } from './kernel.ts';

const { O_RDONLY, O_RDWR, O_WRONLY, S_IFDIR, S_IFLNK, S_IFMT, S_IFREG } = constants;
const ACCESS = O_RDONLY | O_WRONLY | O_RDWR;

export function replaceOperations(core: Core, tree: FileTree, kernel: Kernel): void {
  const names = new NameOperations(tree, kernel);
  const { openLink, write, read, readv, ftruncate, rm } = core;
  const { getResolvedLinkOrThrow, getResolvedLinkResult } = core;
  const checkAccess = (fd: number, refused: number, code: string, syscall: string) => {
    if ((core.getFileByFdOrThrow(fd, syscall).flags & ACCESS) === refused) throw systemError(code, syscall);
  };
  const createFile = (parent = core.root, name = '', _isDirectory = false, mode = 0o666) =>
    tree.create(parent, name, S_IFREG | (mode & ~S_IFMT));
  const changes: Partial<Core> = {
    createLink: createFile,
    openLink(link, flags, ...rest) {
      if ((flags & ACCESS) === O_RDONLY) tree.load(link);
      else tree.save(link);
      return openLink.call(core, link, flags, ...rest);
    },
    write(fd, ...rest) {
      checkAccess(fd, O_RDONLY, 'EBADF', 'write');
      const file = core.getFileByFdOrThrow(fd, 'write');
      const { position } = file;
      const written = write.call(core, fd, ...rest);
      // A write at a position does not move the position of the file, also if Linux appends it.
      if (typeof rest[3] === 'number' && rest[3] >= 0) file.position = position;
      return written;
    },
    read(fd, ...rest) {
      checkAccess(fd, O_WRONLY, 'EBADF', 'read');
      if (core.getFileByFdOrThrow(fd, 'read').node.isDirectory()) throw systemError('EISDIR', 'read');
      return read(fd, ...rest);
    },
    readv(fd, ...rest) {
      checkAccess(fd, O_WRONLY, 'EBADF', 'read');
      return readv(fd, ...rest);
    },
    ftruncate(fd, length) {
      checkAccess(fd, O_RDONLY, 'EINVAL', 'ftruncate');
      ftruncate(fd, length);
    },
    getResolvedLinkOrThrow(file, call) {
      const link = getResolvedLinkOrThrow.call(core, file, call);
      if (call === 'scandir') tree.list(link);
      return link;
    },
    getResolvedLinkResult(file, call) {
      const result = getResolvedLinkResult.call(core, file, call);
      if (result.ok && call === 'opendir') tree.list(result.value);
      return result;
    },
    link: (from, to) => names.link(from, to),
    unlink: (file) => names.unlink(file),
    symlink: (target, file) => names.symlink(target, file),
    rename: (from, to) => names.rename(from, to),
    mkdir: (file, mode) => void names.mkdir(file, mode),
    mkdirp: (file, mode) => names.mkdirRecursive(file, mode),
    rmdir: (file, isRecursive) => names.rmdir(file, isRecursive),
    rm(file, isForced, isRecursive) {
      try {
        // Node.js has an error of its own for this case.
        if (!isRecursive && names.find(file, 'lstat')?.node.isDirectory()) rm(file, isForced, false);
        else names.rm(file);
      } catch (error) {
        if (!isForced || (error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    },
  };
  for (const call of ['chmod', 'chown', 'utimes'] as const) {
    const change = core[call] as (file: string, ...values: number[]) => void;
    const saveFirst = (file: string, ...values: number[]) => {
      tree.save(core.getResolvedLinkOrThrow(file, call === 'utimes' ? 'utime' : call));
      change(file, ...values);
    };
    Object.assign(changes, { [call]: saveFirst });
  }
  Object.assign(core, changes);
}

class NameOperations {
  readonly #tree: FileTree;
  readonly #kernel: Kernel;

  constructor(tree: FileTree, kernel: Kernel) {
    this.#tree = tree;
    this.#kernel = kernel;
  }

  /** Does not follow a symlink at the end of the path. */
  find(file: string, syscall: string): Link | undefined {
    const { parent, name } = this.#locate(file, syscall);
    return name === '' ? parent : parent.getChild(name);
  }

  link(from: string, to: string): void {
    const source = this.#locate(from, 'link', to);
    const link = source.parent.getChild(source.name);
    if (link === undefined) throw systemError('ENOENT', 'link', from, to);
    const { parent, name } = this.#locate(to, 'link', undefined, from);
    if (parent.getChild(name) !== undefined) throw systemError('EEXIST', 'link', from, to);
    if (link.node.isDirectory()) throw systemError('EPERM', 'link', from, to);
    this.#tree.save(link);
    link.node.nlink++;
    this.#tree.link(parent, name, link.node);
  }

  unlink(file: string): void {
    const link = this.find(file, 'unlink');
    if (link === undefined) throw systemError('ENOENT', 'unlink', file);
    if (link.node.isDirectory()) throw systemError('EISDIR', 'unlink', file);
    this.#tree.unlink(link);
  }

  symlink(target: string, file: string): Link {
    if (target === '') throw systemError('ENOENT', 'symlink', target, file);
    const { parent, name } = this.#locate(file, 'symlink', undefined, target);
    if (parent.getChild(name) !== undefined) throw systemError('EEXIST', 'symlink', target, file);
    return this.#tree.create(parent, name, S_IFLNK | 0o777, target);
  }

  rename(from: string, to: string): void {
    const fail = (code: string) => systemError(code, 'rename', from, to);
    const source = this.#locate(from, 'rename', to);
    const { parent, name } = this.#locate(to, 'rename', undefined, from);
    const link = source.parent.getChild(source.name);
    if (link === undefined) throw fail('ENOENT');
    if (source.name === '' || name === '') throw fail('EBUSY');
    const replaced = parent.getChild(name);
    if (replaced?.node === link.node) return;
    // Linux compares the places of both before their types.
    if (isAtOrAbove(link, parent)) throw fail('EINVAL');
    if (replaced && isAtOrAbove(replaced, source.parent)) throw fail('ENOTEMPTY');
    if (link.node.isDirectory()) {
      if (replaced && !replaced.node.isDirectory()) throw fail('ENOTDIR');
      if (replaced && !this.#isEmpty(replaced)) throw fail('ENOTEMPTY');
    } else if (replaced?.node.isDirectory()) throw fail('EISDIR');
    this.#tree.rename(link, parent, name);
  }

  mkdir(file: string, mode: number): void {
    const { parent, name } = this.#locate(file, 'mkdir');
    if (name === '' || parent.getChild(name) !== undefined) throw systemError('EEXIST', 'mkdir', file);
    if (this.#kernel.now.isDiskFull && !this.#tree.isSharedName(parent, name))
      throw systemError('ENOSPC', 'mkdir', file);
    this.#tree.create(parent, name, S_IFDIR | mode);
  }

  /** Returns the first directory that it created. */
  mkdirRecursive(file: string, mode: number): string | undefined {
    const full = this.#resolve(file);
    const missing: string[] = [];
    let existing = full;
    for (;;) {
      const found = this.#tree.core.walk(existing, true, false, false);
      if (found.ok && found.value) {
        const code = missing.length === 0 ? 'EEXIST' : 'ENOTDIR';
        if (!found.value.node.isDirectory()) throw systemError(code, 'mkdir', file);
        break;
      }
      if (!found.ok && found.err.code === 'ELOOP') throw systemError('ELOOP', 'mkdir', file);
      missing.push(existing);
      existing = path.dirname(existing);
    }
    const first = missing.at(-1);
    // The name is taken by a symlink that leads nowhere.
    if (first !== undefined && this.find(first, 'mkdir') !== undefined) throw systemError('ENOENT', 'mkdir', file);
    for (const directory of missing.toReversed()) this.mkdir(directory, mode);
    return first;
  }

  rmdir(file: string, isRecursive = false): void {
    const link = this.find(file, 'rmdir');
    if (link === undefined) throw systemError('ENOENT', 'rmdir', file);
    if (!link.node.isDirectory()) throw systemError('ENOTDIR', 'rmdir', file);
    if (!isRecursive && !this.#isEmpty(link)) throw systemError('ENOTEMPTY', 'rmdir', file);
    this.#remove(link);
  }

  rm(file: string): void {
    const link = this.find(file, 'lstat');
    if (link === undefined) throw systemError('ENOENT', 'lstat', file);
    this.#remove(link);
  }

  /** Removes files before their directory, as Linux does. Unchanged real files disappear with their directory. */
  #remove(link: Link): void {
    for (const child of namesIn(link)) if (!this.#tree.isUnchanged(child)) this.#remove(child);
    this.#tree.unlink(link);
  }

  #isEmpty(directory: Link): boolean {
    this.#tree.list(directory);
    return namesIn(directory).length === 0;
  }

  #resolve(file: string): string {
    return path.resolve(this.#tree.core.process.cwd(), file);
  }

  /** Finds the directory of a path, and follows symlinks to it. The name is empty for the root directory. */
  #locate(file: string, syscall: string, to?: string, from?: string): { parent: Link; name: string } {
    const full = this.#resolve(file);
    const found = this.#tree.core.walk(path.dirname(full), true, true, true, syscall);
    const code = !found.ok ? found.err.code : found.value?.node.isDirectory() ? undefined : 'ENOTDIR';
    if (!found.ok || !found.value || code !== undefined) {
      throw systemError(code ?? 'ENOENT', syscall, from ?? file, from === undefined ? to : file);
    }
    return { parent: found.value, name: path.basename(full) };
  }
}

function namesIn(directory: Link): Link[] {
  return [...directory.children].flatMap(([name, link]) => (link && name !== '.' && name !== '..' ? [link] : []));
}

function isAtOrAbove(link: Link, directory: Link): boolean {
  for (let at: Link | undefined = directory; at !== undefined; at = at.parent) if (at === link) return true;
  return false;
}
