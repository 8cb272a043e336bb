/** Notices when nodes would meet in a file. Real processes on one machine can, and simulated ones begin with a copy each. */
import type { NodeId } from '../../../../targets/runtime.ts';

/**
 * With what another node's use conflicts. A log to which all nodes append is harmless while none reads it. `make` creates
 * a folder that may exist, as `mkdir -p` does. `watch` waits for changes anywhere below a path.
 */
const CONFLICTS = {
  look: ['change'],
  list: ['change'],
  make: ['change'],
  read: ['change', 'append'],
  watch: ['change', 'append'],
  append: ['change', 'read', 'watch'],
  change: ['change', 'append', 'read', 'watch', 'look', 'list', 'make'],
} as const;

export type FileUse = keyof typeof CONFLICTS;

export const isChange = (use: FileUse): boolean => use === 'change' || use === 'append' || use === 'make';

/** `fill`: a change of a file in this folder. */
type Users = { [use in FileUse | 'fill']?: Set<NodeId> };

/** `certain`: a node can see what another one has done. `possible`: it lists a folder in which another one has a file. */
export interface Meeting {
  readonly kind: 'certain' | 'possible';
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
    const above = folder === path ? undefined : this.note(node, folder, 'look');
    const filled = isChange(use) ? this.#add(node, folder, 'fill') : undefined;
    if (CONFLICTS[use].some((other) => hasOther(users[other], node))) return { kind: 'certain', path };
    if (above !== undefined) return above;
    if (use === 'list' && hasOther(users.fill, node)) return { kind: 'possible', path };
    return hasOther(filled?.list, node) ? { kind: 'possible', path: folder } : undefined;
  }

  /**
   * Whether a node has waited for a sign of another one: it has watched a folder above its files, or looked at a file that
   * only the other one creates. This is known only at the end, because a node also looks at a log before it appends to it.
   */
  get hasAwaitedOther(): boolean {
    const all = [...this.#users];
    return all.some(([path, { look = [], watch = [], append, make }]) => {
      const makers = new Set([...(append ?? []), ...(make ?? [])]);
      if (makers.size > 0 && [...look].some((node) => !makers.has(node))) return true;
      return [...watch].some((node) =>
        all.some(([other, { fill }]) => `${other}/`.startsWith(`${path}/`) && hasOther(fill, node)),
      );
    });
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
