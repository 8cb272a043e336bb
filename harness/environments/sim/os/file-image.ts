/** Reads the image of the files of a host. */
import { posix } from 'node:path';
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
