/**
 * The state of a store with revisions during a search: keys, leases and the point of compaction. Every change can be
 * undone. It holds only the newest version of each key, and knows nothing about requests or answers.
 */
import { countWhile } from '../../harness/core/lists.ts';
import type { LeaseId, Selection } from '../../histories/mvcc.ts';
import type { Comparison } from '../../histories/vocabularies.ts';
import { compareKeys, covers, type MvccOperation, type Requests, type WriteStep } from './requests.ts';
import type { Trail } from './trail.ts';

export interface Version {
  readonly key: string;
  /** Null for a removal. */
  readonly value: string | null;
  readonly mod: number;
  readonly create: number;
  readonly version: number;
  readonly lease: LeaseId | null;
  /** Undefined if a lease expired, or if the store began with this version. */
  readonly by: MvccOperation | undefined;
}

export interface Change {
  readonly before: Version | undefined;
  readonly after: Version;
}

export type LeaseState = 'live' | 'expired' | 'revoked';

/** What an answer can depend on. States that differ only in other things get the same fingerprint. */
export interface Relevance {
  value(value: string): boolean;
  numbers(key: string): boolean;
  lease(lease: LeaseId): boolean;
}

export class Store {
  revision: number;
  compacted: number;
  readonly #trail: Trail;
  readonly #relevance: Relevance;
  readonly #versions = new Map<string, Version>();
  /** The keys that exist, in order. */
  readonly #keys: string[] = [];
  readonly #leases = new Map<LeaseId, LeaseState>();
  readonly #attached = new Map<LeaseId, Set<string>>();

  constructor(trail: Trail, relevance: Relevance, start: Requests['start']) {
    this.#trail = trail;
    this.#relevance = relevance;
    this.revision = start.revision;
    this.compacted = start.compacted;
    for (const lease of start.leases) this.#leases.set(lease, 'live');
    for (const version of start.keys) this.#set(version.key, { lease: null, ...version, by: undefined });
  }

  get(key: string): Version | undefined {
    const last = this.#versions.get(key);
    return last?.value === null ? undefined : last;
  }

  /** The last change of a key, which may be its removal. */
  lastChange(key: string): Version | undefined {
    return this.#versions.get(key);
  }

  select(selection: Selection): { readonly keys: readonly string[]; readonly count: number } {
    const start = 'prefix' in selection ? selection.prefix : selection.key;
    const first = this.#indexOf(start);
    const end = countWhile(this.#keys, (key) => compareKeys(key, start) < 0 || covers(selection, key));
    return { keys: this.#keys.slice(first, Math.min(end, first + (selection.limit || end))), count: end - first };
  }

  /** As etcd defines it: an absent key has the numbers 0, and any comparison of its value is false. */
  holds([key, target, is, than]: Comparison): boolean {
    const found = this.get(key);
    if (found === undefined && target === 'value') return false;
    const order =
      target === 'value' ? compareKeys(found?.value ?? '', String(than)) : (found?.[target] ?? 0) - Number(than);
    if (is === '=' || is === '!=') return (order === 0) === (is === '=');
    return is === '<' ? order < 0 : order > 0;
  }

  /** Writes as part of the next revision. Undefined if there was nothing to remove. */
  write(step: WriteStep, by: MvccOperation | undefined): Change | undefined {
    const { key } = step;
    const [last, before, mod] = [this.#versions.get(key), this.get(key), this.revision + 1];
    if (step.f === 'remove' && before === undefined) return undefined;
    const [create, version] = [before?.create ?? mod, (before?.version ?? 0) + 1];
    const after: Version =
      step.f === 'put'
        ? { key, value: step.value, mod, create, version, lease: step.lease ?? null, by }
        : { key, value: null, mod, create: 0, version: 0, lease: null, by };
    this.#set(key, after);
    this.#trail.onUndo(() => this.#set(key, last));
    this.#toggle(before);
    this.#toggle(after);
    return { before, after };
  }

  set(field: 'revision' | 'compacted', value: number): void {
    const before = this[field];
    this[field] = value;
    this.#trail.onUndo(() => {
      this[field] = before;
    });
  }

  /** Undefined if the lease was never granted. */
  lease(lease: LeaseId): LeaseState | undefined {
    return this.#leases.get(lease);
  }

  setLease(lease: LeaseId, state: LeaseState): void {
    const before = this.#leases.get(lease);
    this.#leases.set(lease, state);
    this.#trail.onUndo(() => (before === undefined ? this.#leases.delete(lease) : this.#leases.set(lease, before)));
    if (!this.#relevance.lease(lease)) return;
    if (before !== undefined) this.#trail.toggle(`lease ${lease} ${before}`);
    this.#trail.toggle(`lease ${lease} ${state}`);
  }

  leasesWithKeys(): readonly LeaseId[] {
    return [...this.#attached.keys()];
  }

  keysOf(lease: LeaseId): readonly string[] {
    return [...(this.#attached.get(lease) ?? [])].sort(compareKeys);
  }

  #indexOf(key: string): number {
    return countWhile(this.#keys, (other) => compareKeys(other, key) < 0);
  }

  #set(key: string, version: Version | undefined): void {
    const before = this.get(key);
    if (version === undefined) this.#versions.delete(key);
    else this.#versions.set(key, version);
    const after = this.get(key);
    if (before === undefined && after !== undefined) this.#keys.splice(this.#indexOf(key), 0, key);
    if (before !== undefined && after === undefined) this.#keys.splice(this.#indexOf(key), 1);
    if (before !== undefined && before.lease !== null) {
      const keys = this.#attached.get(before.lease);
      keys?.delete(key);
      if (keys?.size === 0) this.#attached.delete(before.lease);
    }
    if (after !== undefined && after.lease !== null) {
      this.#attached.set(after.lease, (this.#attached.get(after.lease) ?? new Set<string>()).add(key));
    }
  }

  #toggle(found: Version | undefined): void {
    if (found === undefined || found.value === null) return;
    const { key, value, mod, create, version, lease } = found;
    const numbers = this.#relevance.numbers(key) ? `${create}.${version}` : '';
    this.#trail.toggle(
      `${mod} ${numbers} ${lease} ${key.length} ${key}${this.#relevance.value(value) ? `=${value}` : ''}`,
    );
  }
}
