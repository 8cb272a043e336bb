/** Reads the image of the files of a host. */
import { posix } from 'node:path';
import type { DiskEntry, DiskFiles } from '../../snapshot.ts';
import { SparseBuffer } from '../sparse-buffer.ts';
import type { FileEntry, FileImage } from './file-changes.ts';
import { REAL_DIRECTORY } from './file-system.ts';
import { resolveIn, type Tree } from './real-path.ts';

/** The path behind all links. Undefined if it leads to no file. */
export function realPathIn<Content>(image: readonly FileEntry<Content>[], path: string): string | undefined {
  const inodes = new Map(image.map((entry) => [entry.inode, entry]));
  const tree: Tree<FileEntry<Content> | undefined> = {
    root: image[0],
    childOf(directory, name) {
      const child = directory?.type === 'directory' ? directory.entries.find(([entry]) => entry === name) : undefined;
      return child && inodes.get(child[1]);
    },
    targetOf: (file) => (file?.type === 'symlink' ? file.target : undefined),
  };
  return resolveIn(tree, path)?.path;
}

const MODE = { type: 0o170000, ofFile: 0o100000, permissions: 0o777 } as const;

/** Leaves out the real files that show through, and sockets and pipes. */
export function filesOfImage(image: readonly FileEntry<SparseBuffer | Uint8Array>[], directoryMode = 0o755): DiskFiles {
  const inodes = new Map(image.map((entry) => [entry.inode, { entry, shown: diskEntryOf(entry, directoryMode) }]));
  const files = new Map<string, DiskEntry>();
  const add = (folder: string, directory: (typeof image)[number] | undefined): void => {
    for (const [name, inode] of directory?.type === 'directory' ? directory.entries : []) {
      const { entry, shown } = inodes.get(inode) ?? {};
      if (shown === undefined || name === REAL_DIRECTORY) continue;
      files.set(`${folder}/${name}`, shown);
      add(`${folder}/${name}`, entry);
    }
  };
  add('', image[0]);
  return files;
}

function diskEntryOf(entry: FileEntry<SparseBuffer | Uint8Array>, directoryMode: number): DiskEntry | undefined {
  const { type, permissions, modifiedMs } = entry;
  if (type === 'symlink') return { type, target: entry.target };
  if (type === 'directory') return { type, mode: (permissions?.mode ?? directoryMode) & MODE.permissions, modifiedMs };
  const mode = permissions?.mode ?? 0o644;
  if ((mode & MODE.type || MODE.ofFile) !== MODE.ofFile) return undefined;
  const content = entry.content instanceof SparseBuffer ? entry.content : SparseBuffer.of(entry.content);
  return { type, mode: mode & MODE.permissions, modifiedMs, content };
}

/** The file at this path, or all files in the directory at this path. */
export function filesBelow(image: FileImage, path: string): readonly (readonly [path: string, content: Uint8Array])[] {
  return entriesBelow(image, path).map(([file, { content }]) => [file, content]);
}

export function entriesBelow<Content>(
  image: readonly FileEntry<Content>[],
  path: string,
): readonly (readonly [path: string, file: FileEntry<Content> & { readonly type: 'file' }])[] {
  return leavesBelow(image, path).flatMap(([name, file]) => (file.type === 'file' ? [[name, file] as const] : []));
}

/** The symbolic links in the directory at this path, each with its path from there on. */
export function linksBelow(image: FileImage, path: string): readonly { name: string; target: string }[] {
  return leavesBelow(image, path).flatMap(([name, file]) =>
    file.type === 'symlink' ? { name: posix.relative(path, name), target: file.target } : [],
  );
}

function leavesBelow<Content>(
  image: readonly FileEntry<Content>[],
  path: string,
): readonly (readonly [path: string, file: FileEntry<Content>])[] {
  const inodes = new Map(image.map((entry) => [entry.inode, entry]));
  let found = image[0];
  for (const name of path.split('/').filter((part) => part !== '')) {
    const next = found?.type === 'directory' ? found.entries.find(([entry]) => entry === name) : undefined;
    found = next && inodes.get(next[1]);
  }
  if (found === undefined) return [];
  if (found.type !== 'directory') return [[path, found]];
  return found.entries.flatMap(([name]) => (name === REAL_DIRECTORY ? [] : leavesBelow(image, `${path}/${name}`)));
}
