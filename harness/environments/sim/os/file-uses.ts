/** Notices when nodes would meet in a file. Real processes on one machine can, and simulated ones begin with a copy each. */
import type { NodeId } from '../../../../targets/runtime.ts';

/**
 * With what another node's use conflicts. A log to which all nodes append is harmless while none reads it or looks at its
 * path. `pass` is the way to a file, on which a program learns nothing. `make` creates a folder that may exist, as
 * `mkdir -p` does. `watch` waits for changes anywhere below a path. `search` lists a folder to find modules.
 */
const CONFLICTS = {
  pass: ['change'],
  list: ['change'],
  search: ['change'],
  make: ['change'],
  look: ['change', 'append'],
  read: ['change', 'append'],
  watch: ['change', 'append'],
  append: ['change', 'look', 'read', 'watch'],
  change: ['change', 'append', 'read', 'watch', 'look', 'pass', 'list', 'search', 'make'],
} as const;

export type FileUse = keyof typeof CONFLICTS;

export const isChange = (use: FileUse): boolean => use === 'change' || use === 'append' || use === 'make';

/** `fill`: a change of a file in this folder. */
type Users = { [use in FileUse | 'fill']?: Set<NodeId> };

/** `file`: a node uses what another one changes. Otherwise it lists or searches a folder in which another one has a file. */
export interface Meeting {
  readonly kind: 'file' | 'list' | 'search';
  readonly path: string;
}

export class FileUses {
  readonly #users = new Map<string, Users>();

  /** Returns the conflict of this use with an earlier one, if the node has not used the path in this way before. */
  note(node: NodeId, path: string, use: FileUse): Meeting | undefined {
    const users = this.#add(node, path, use);
    if (users === undefined) return undefined;
    const folder = folderOf(path);
    // The way to a file depends on each folder above it, which another node may rename or remove.
    const above = folder === path ? undefined : this.note(node, folder, 'pass');
    const filled = isChange(use) ? this.#add(node, folder, 'fill') : undefined;
    if (CONFLICTS[use].some((other) => hasOther(users[other], node))) return { kind: 'file', path };
    if (above !== undefined) return above;
    if ((use === 'list' || use === 'search') && hasOther(users.fill, node)) return { kind: use, path };
    const kind = (['list', 'search'] as const).find((listing) => hasOther(filled?.[listing], node));
    return kind && { kind, path: folder };
  }

  /**
   * A folder at which a node has waited for a sign of another one: only the other one makes it, or has files below it while
   * this one watches. This is known only at the end, because a node also looks for a folder before it makes it.
   */
  get awaitedFolder(): string | undefined {
    const all = [...this.#users];
    return all.find(([path, { look = [], pass = [], watch = [], make }]) => {
      if (make !== undefined && [...look, ...pass].some((node) => !make.has(node))) return true;
      return [...watch].some((node) =>
        all.some(([other, { fill }]) => `${other}/`.startsWith(`${path}/`) && hasOther(fill, node)),
      );
    })?.[0];
  }

  /** Undefined if the use is known. */
  #add(node: NodeId, path: string, use: keyof Users): Users | undefined {
    const users = this.#users.getOrInsertComputed(path, () => ({}));
    users[use] ??= new Set();
    if (users[use].has(node)) return undefined;
    users[use].add(node);
    return users;
  }
}

const folderOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')));

const hasOther = (nodes: ReadonlySet<NodeId> | undefined, node: NodeId): boolean =>
  nodes !== undefined && nodes.size > Number(nodes.has(node));
