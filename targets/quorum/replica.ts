/**
 * The state that a node keeps as a replica, in memory, on disk and in Merkle trees. Every incoming state is merged with
 * the current one, so a state never goes back to an older one.
 */
import type { Key } from '../../histories/vocabularies.ts';
import type { Runtime } from '../runtime.ts';
import { MerkleTree } from './merkle-tree.ts';
import type { Ring } from './ring.ts';
import type { Reason, Rules } from './rules.ts';
import type { QuorumSituation } from './situations.ts';
import type { Storage } from './storage.ts';
import { digestOf, EMPTY_STATE, type KeyState, sameState, type VersionScheme } from './versions.ts';

interface ReplicaOptions {
  readonly ring: Ring;
  readonly rules: Rules;
  readonly storage: Storage;
  readonly versions: VersionScheme;
  readonly graceMs: number;
  readonly recovered: ReadonlyMap<Key, KeyState>;
  readonly nowMs: number;
  readonly reached?: ((situation: QuorumSituation) => void) | undefined;
  readonly invariant?: Runtime['invariant'];
}

export class Replica {
  /** The number of deleted tombstones. */
  collected = 0;
  readonly #options: ReplicaOptions;
  readonly #held = new Map<Key, KeyState>();
  readonly #trees: readonly MerkleTree[];
  /** When this node learned of each removal, in milliseconds. After a restart the time starts again. */
  readonly #removedAtMs = new Map<Key, number>();
  /** How often each key was deleted. Empty if invariants are not checked. */
  readonly #deletions = new Map<Key, number>();

  constructor(options: ReplicaOptions) {
    this.#options = options;
    this.#trees = Array.from({ length: options.ring.arcs }, () => new MerkleTree());
    for (const [key, state] of options.recovered) this.#put(key, state, options.nowMs);
  }

  get size(): number {
    return this.#held.size;
  }

  read(key: Key): KeyState {
    return this.#held.get(key) ?? EMPTY_STATE;
  }

  apply(key: Key, incoming: KeyState, reason: Reason, nowMs: number): void {
    const { rules, versions, storage } = this.#options;
    const before = this.read(key);
    const merged = rules.replaces(reason) ? incoming : versions.merge(before, incoming);
    const after = isRemoved(merged) && !rules.keepsTombstones ? EMPTY_STATE : merged;
    const isKnown = sameState(before, after);
    if (this.#options.reached !== undefined) this.#note({ before, incoming, after, isKnown }, reason);
    if (isKnown) return;
    this.#put(key, after, nowMs);
    storage.save(key, after === EMPTY_STATE ? undefined : after);
  }

  #note(step: { before: KeyState; incoming: KeyState; after: KeyState; isKnown: boolean }, reason: Reason): void {
    const { before, incoming, after, isKnown } = step;
    const note = (situation: QuorumSituation): void => this.#options.reached?.(situation);
    if (isKnown) {
      if (reason === 'hint') note('hint came too late');
      if (sameState(before, incoming)) return;
      note(isRemoved(before) ? 'tombstone withstood an older value' : 'older state came late');
      return;
    }
    if (reason === 'exchange') note('anti-entropy repaired');
    if (isRemoved(after)) note('tombstone kept');
    if (after.found.length > 1 && after.found.length > before.found.length) note('sibling created');
    if (before.found.length > 1 && after.found.length < before.found.length) note('siblings merged');
  }

  /** Deletes tombstones that are older than the grace period. */
  collect(nowMs: number): void {
    const { rules, graceMs, storage } = this.#options;
    const graceOverMs = nowMs - rules.graceMs(graceMs);
    for (const [key, sinceMs] of this.#removedAtMs) {
      if (sinceMs > graceOverMs) continue;
      this.#put(key, EMPTY_STATE, nowMs);
      storage.save(key, undefined);
      this.collected++;
      this.#options.reached?.('tombstone collected');
    }
  }

  tree(arc: number): MerkleTree {
    const tree = this.#trees[arc];
    if (tree === undefined) throw new RangeError(`no arc ${arc}`);
    return tree;
  }

  #put(key: Key, state: KeyState, nowMs: number): void {
    const { ring, rules } = this.#options;
    const isNothing = state.found.length === 0 && Object.keys(state.seen).length === 0;
    if (isNothing) this.#held.delete(key);
    else this.#held.set(key, state);
    if (!isRemoved(state)) this.#removedAtMs.delete(key);
    else if (!this.#removedAtMs.has(key)) this.#removedAtMs.set(key, nowMs);
    this.#stateVersion(key, state);
    const tree = this.tree(rules.treeOf(ring.arcOf(key), ring.arcs));
    tree.set(key, isNothing ? undefined : digestOf(state));
  }

  /** A key begins anew when its tombstone is collected, and a crash may lose a state that was not acknowledged. */
  #stateVersion(key: Key, { found, seen }: KeyState): void {
    const { invariant } = this.#options;
    if (invariant === undefined) return;
    const deletions = this.#deletions.get(key);
    if (!this.#held.has(key)) {
      this.#deletions.set(key, (deletions ?? 0) + 1);
      return;
    }
    const writesSeen = Object.values(seen).reduce((sum, counter) => sum + counter, 0);
    invariant({
      name: 'version never falls',
      kind: 'never-falls',
      key: { deletions, key },
      value: writesSeen > 0 ? [writesSeen] : (found[0]?.stamp ?? []),
      isVolatile: true,
    });
  }
}

/**
 * Returns whether the state is a tombstone. With version vectors, that is a state that has seen writes but has no
 * values.
 */
function isRemoved({ found, seen }: KeyState): boolean {
  return found.length === 0 ? Object.keys(seen).length > 0 : found.every(({ value }) => value === null);
}
