/**
 * Finds the files of a `SharedDisk` that a disk fault should have reached. If only one node changes a file, it would be on
 * that node's disk in a run without a meeting, so the fault could have shown a mistake there.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { FileChange } from './file-changes.ts';

/** A name in a directory. Times are the numbers of changes. */
interface Entry {
  readonly directory: number;
  readonly name: string;
  /** Those that have changed the entry, or written to its file. */
  readonly nodes: Set<NodeId>;
  file: File | undefined;
  changedAt: number;
}

interface File {
  readonly inode: number;
  /** Its last name. */
  entry?: Entry;
  writtenAt: number;
}

export class SparedFiles {
  readonly #entries = new Map<string, Entry>();
  readonly #files = new Map<number, File>();
  readonly #syncedAt = new Map<number, number>();
  readonly #spared = new Set<Entry>();
  #now = 0;

  /** A clause about the first such file. It can go away, because another node may change the file later. */
  get first(): string | undefined {
    const entry = this.#spared.values().find(({ nodes }) => nodes.size === 1);
    return entry && `the file ${entry.name}, which only ${[...entry.nodes]} changes`;
  }

  /** `hasErrors`: a fault makes the disk of the node return errors now. */
  changed(node: NodeId, change: FileChange, hasErrors: boolean): void {
    this.#now++;
    const entry = this.#apply(change);
    entry?.nodes.add(node);
    if (entry !== undefined && hasErrors) this.#spared.add(entry);
  }

  synced(inode: number, hasErrors: boolean): void {
    this.#syncedAt.set(inode, this.#now);
    const entry = this.#files.get(inode)?.entry;
    if (entry !== undefined && hasErrors) this.#spared.add(entry);
  }

  powerFailed(node: NodeId): void {
    const isUnsynced = (inode: number, changedAt: number): boolean => changedAt > (this.#syncedAt.get(inode) ?? 0);
    for (const entry of this.#entries.values()) {
      const { directory, nodes, file, changedAt } = entry;
      if (nodes.has(node) && (isUnsynced(directory, changedAt) || (file && isUnsynced(file.inode, file.writtenAt))))
        this.#spared.add(entry);
    }
  }

  /** Returns the entry that the change belongs to. Directories have none, because any node may be the first to make one. */
  #apply(change: FileChange): Entry | undefined {
    switch (change[0]) {
      case 'create':
        if (change[2] === 'file') this.#files.set(change[1], { inode: change[1], writtenAt: 0 });
        return undefined;
      case 'write':
      case 'truncate': {
        const file = this.#files.get(change[1]);
        if (file !== undefined) file.writtenAt = this.#now;
        return file?.entry;
      }
      case 'link': {
        const file = this.#files.get(change[3]);
        return file && this.#name(change[1], change[2], file);
      }
      case 'unlink':
        return this.#entries.has(keyOf(change[1], change[2])) ? this.#name(change[1], change[2]) : undefined;
      case 'rename': {
        // A temporary name counts as the one that it replaces.
        const source = this.#entries.get(keyOf(...change[1]));
        if (source === undefined) return undefined;
        this.#entries.delete(keyOf(...change[1]));
        const target = this.#name(...change[2], source.file);
        if (this.#spared.delete(source)) this.#spared.add(target);
        return target;
      }
      case 'attributes':
        return undefined;
    }
  }

  #name(directory: number, name: string, file?: File): Entry {
    const empty = (): Entry => ({ directory, name, nodes: new Set(), file, changedAt: 0 });
    const entry = this.#entries.getOrInsertComputed(keyOf(directory, name), empty);
    entry.file = file;
    entry.changedAt = this.#now;
    if (file !== undefined) file.entry = entry;
    return entry;
  }
}

const keyOf = (directory: number, name: string): string => `${directory}/${name}`;
