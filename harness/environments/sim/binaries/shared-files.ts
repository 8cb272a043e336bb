/** Notices when nodes would talk through a file. Real processes on one machine can, and simulated ones have a copy each. */
import type { NodeId } from '../../../../targets/runtime.ts';

/** With what another node's use conflicts. A log to which all nodes append is harmless while none reads it. */
const CONFLICTS = {
  look: ['change'],
  read: ['change', 'append'],
  append: ['change', 'read'],
  change: ['change', 'append', 'read', 'look'],
} as const;

export type FileUse = keyof typeof CONFLICTS;

export class SharedFiles {
  readonly #ownFolders: readonly string[];
  /** By path. A use by several nodes has an empty name. */
  readonly #users = new Map<string, { [use in FileUse]?: NodeId }>();

  /** Each real node has `ownFolders` for itself, too. */
  constructor(ownFolders: readonly string[]) {
    this.#ownFolders = ownFolders.map((folder) => `${folder}/`);
  }

  /** Returns whether this use conflicts with an earlier one. */
  note(node: NodeId, path: string, use: FileUse): boolean {
    if (this.#ownFolders.some((folder) => `${path}/`.startsWith(folder))) return false;
    const users = this.#users.getOrInsertComputed(path, () => ({}));
    users[use] = (users[use] ?? node) === node ? node : '';
    return CONFLICTS[use].some((other) => (users[other] ?? node) !== node);
  }
}
