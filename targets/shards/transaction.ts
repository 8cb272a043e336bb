/**
 * A transaction is a list of steps that happen together or not at all. Each key belongs to one group of replicas, so a
 * transaction has a part for each group whose keys it uses.
 */

import { crc32 } from 'node:zlib';
import { addTo } from '../../harness/core/lists.ts';
import type { RegisterKey as Key, RegisterValue as Value } from '../../histories/vocabularies.ts';

export type { Key, Value };

export type Step =
  | readonly ['read', Key]
  | readonly ['write', Key, Value]
  /** Adds an element to a list, which is a text such as `1,2,3`. */
  | readonly ['append', Key, number | string]
  /** The transaction is refused if the key has another value. */
  | readonly ['expect', Key, Value]
  /** Adds an amount to a number. The transaction is refused if the sum is negative. An unset key holds `initial`. */
  | readonly ['add', Key, amount: number, initial: number];

/** What a transaction does to the keys of one group. */
export interface Effect {
  /** The keys whose values it depends on. */
  readonly reads: ReadonlySet<Key>;
  readonly writes: ReadonlyMap<Key, Value>;
  /** What each `read` found, in the order of the steps. */
  readonly found: readonly Value[];
}

/** Returns undefined if the transaction is refused. */
export function effectOf(steps: readonly Step[], held: (key: Key) => Value): Effect | undefined {
  const reads = new Set<Key>();
  const writes = new Map<Key, Value>();
  const found: Value[] = [];
  for (const step of steps) {
    const [, key] = step;
    if (step[0] === 'write') {
      writes.set(key, step[2]);
      continue;
    }
    reads.add(key);
    const value = writes.get(key) ?? (writes.has(key) ? null : held(key));
    if (step[0] === 'read') {
      found.push(value);
    } else if (step[0] === 'append') {
      writes.set(key, value === null ? String(step[2]) : `${value},${step[2]}`);
    } else if (step[0] === 'expect') {
      if (value !== step[2]) return undefined;
    } else {
      const sum = Number(value ?? step[3]) + step[2];
      if (sum < 0) return undefined;
      writes.set(key, sum);
    }
  }
  return { reads, writes, found };
}

export const groupOf = (key: Key, groups: number): number => crc32(String(key)) % groups;

/** Returns the steps for each group. The group of the first step comes first. */
export function partsOf(steps: readonly Step[], groups: number): ReadonlyMap<number, readonly Step[]> {
  const parts = new Map<number, Step[]>();
  for (const step of steps) {
    const group = groupOf(step[1], groups);
    addTo(parts, group, step);
  }
  return parts;
}

/** Puts what the reads of each group found into the order of the steps. */
export function joined(
  steps: readonly Step[],
  groups: number,
  foundBy: ReadonlyMap<number, readonly Value[]>,
): readonly Value[] {
  const taken = new Map<number, number>();
  return steps.flatMap(([f, key]) => {
    if (f !== 'read') return [];
    const group = groupOf(key, groups);
    const place = taken.get(group) ?? 0;
    taken.set(group, place + 1);
    return [foundBy.get(group)?.[place] ?? null];
  });
}
