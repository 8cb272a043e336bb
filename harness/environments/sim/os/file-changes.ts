/** How a simulated process and its host tell each other about files. */

/**
 * A change of the file system of a host. Files and directories are identified by numbers (`inode`) that the thread has
 * chosen; they stay the same when a file is renamed. The root directory is inode 1.
 */
export type FileChange =
  | readonly ['create', inode: number, type: 'file' | 'directory' | 'symlink', target?: string]
  | readonly ['write', inode: number, position: number, bytes: Uint8Array]
  | readonly ['truncate', inode: number, length: number]
  /** Adds a name to a directory. */
  | readonly ['link', directory: number, name: string, inode: number]
  | readonly ['unlink', directory: number, name: string]
  /** Moves a name atomically, and replaces the file that had the new name. */
  | readonly [
      'rename',
      from: readonly [directory: number, name: string],
      to: readonly [directory: number, name: string],
    ]
  | readonly ['attributes', inode: number, permissions: FilePermissions, modifiedMs: number];

/** A change, and the time on the clock of the host. */
export type TimedFileChange = readonly [wallMs: number, change: FileChange];

export interface FilePermissions {
  readonly mode: number;
  readonly user: number;
  readonly group: number;
}

/** The files of a host when a process starts. The first entry is the root directory. */
export type FileImage = readonly FileEntry[];

export type FileEntry<Content = Uint8Array> = {
  readonly inode: number;
  /** Undefined if the file has not changed since the start of the host. */
  readonly modifiedMs?: number | undefined;
  /** Undefined if they are the usual ones. */
  readonly permissions?: FilePermissions | undefined;
} & (
  | { readonly type: 'file'; readonly content: Content }
  | { readonly type: 'directory'; readonly entries: readonly (readonly [name: string, inode: number])[] }
  | { readonly type: 'symlink'; readonly target: string }
);
