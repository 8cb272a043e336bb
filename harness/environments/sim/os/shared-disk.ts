/**
 * The files outside of the nodes' own directories, in a run whose nodes share them. A process sees one tree, in which its
 * directory is on the disk of its host and all else is here. As with real processes, disk faults do not reach these files.
 */
import type { FileChange, FileImage } from './file-changes.ts';
import { HostFiles, ROOT } from './file-system.ts';

/** Each process numbers its shared files in a range of this size. The first range is that of the hosts' own files. */
const RANGE = 2 ** 32;

/** Each node has its own folder for temporary files, as a real one has. The folder exists as soon as somebody looks. */
export const temporaryFolderOf = (node: string): string => `/tmp/of-node-${node}`;
export const isInTemporaryFolder = (path: string): boolean => /^(?:\/private)?\/tmp\/of-node-/.test(path);

export const isSharedInode = (inode: number): boolean => inode === ROOT || inode >= RANGE;

/** Whether the file with this name is shared. `home` is the directory of the node, which is right below the root. */
export const isSharedName = (directory: number, name: string, home: string): boolean =>
  directory === ROOT ? `/${name}` !== home : isSharedInode(directory);

export class SharedDisk {
  readonly files: HostFiles;
  readonly #home: string;
  #processes = 0;

  /** `clock` is in milliseconds. */
  constructor(home: string, clock?: () => number) {
    this.#home = home;
    this.files = new HostFiles(home, clock);
  }

  /** What a new process sees, and the number of the first shared file that it creates. `own` is the image of its host. */
  join([ownRoot, ...own]: FileImage): { readonly files: FileImage; readonly firstSharedInode: number } {
    const [root, ...shared] = this.files.image();
    if (root?.type !== 'directory' || ownRoot?.type !== 'directory') throw new Error('an image has no root');
    // Both roots begin with the same entry for the real files, and its inode is among the own ones.
    const entries = [
      ...root.entries.filter(([name]) => isSharedName(ROOT, name, this.#home)),
      ...ownRoot.entries.filter(([name]) => !isSharedName(ROOT, name, this.#home)),
    ];
    return {
      files: [{ ...root, entries }, ...own, ...shared.filter(({ inode }) => isSharedInode(inode))],
      firstSharedInode: RANGE * ++this.#processes,
    };
  }

  /** No change has one side here and one on the disk of a host. */
  has(change: FileChange): boolean {
    if (change[0] === 'rename') return isSharedName(...change[1], this.#home);
    const isOfName = change[0] === 'link' || change[0] === 'unlink';
    return isOfName ? isSharedName(change[1], change[2], this.#home) : isSharedInode(change[1]);
  }
}
