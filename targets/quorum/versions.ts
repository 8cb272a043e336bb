/**
 * The state of a key on a replica, and the two ways to merge states: dotted version vectors, which keep concurrent
 * writes as siblings, and a total order, in which the last write wins. States are immutable.
 */

import type { Context, Stamp, Stamped } from '../../histories/vocabularies.ts';

/**
 * The state of a key: the current values, each with the version of its write, and for version vectors all writes that
 * were seen.
 */
export interface KeyState {
  readonly found: readonly Stamped[];
  readonly seen: Context;
}

export const EMPTY_STATE: KeyState = { found: [], seen: {} };

/**
 * Merges two states of a key. The merge is commutative, associative and idempotent, so the order of arrival does not
 * matter.
 */
export interface VersionScheme {
  merge(one: KeyState, other: KeyState): KeyState;
}

export function compareStamps([counter, actor]: Stamp, [otherCounter, otherActor]: Stamp): number {
  if (counter !== otherCounter) return counter - otherCounter;
  return actor < otherActor ? -1 : actor > otherActor ? 1 : 0;
}

/** Returns a text that is equal for equal states. Merkle trees hash it. */
export function digestOf({ found, seen }: KeyState): string {
  const stamps = found.map(({ stamp: [counter, actor], value }) => `${counter}@${actor}=${JSON.stringify(value)}`);
  const vector = Object.entries(seen).map(([actor, counter]) => `${actor}:${counter}`);
  return `${stamps.sort().join(',')};${vector.sort().join(',')}`;
}

export const sameState = (one: KeyState, other: KeyState): boolean =>
  one === other || (hasSameStamps(one, other) && (isCopy(one, other) || digestOf(one) === digestOf(other)));

const hasSameStamps = (one: KeyState, other: KeyState): boolean =>
  one.found.length === other.found.length && one.found.every(({ stamp }) => has(other, stamp));

/** The usual case among states with the same stamps, which needs no digests. */
function isCopy({ found, seen }: KeyState, other: KeyState): boolean {
  const actors = Object.keys(seen);
  return (
    found.length <= 1 &&
    found[0]?.value === other.found[0]?.value &&
    actors.length === Object.keys(other.seen).length &&
    actors.every((actor) => seen[actor] === other.seen[actor])
  );
}

/**
 * Dotted version vectors (Preguica, Baquero, Almeida, Fonte, Goncalves 2012, section 5). Each value has the dot (actor
 * and counter) of its write, and one vector covers all writes that were seen. A write replaces only the values that its
 * client had read; concurrent values stay as siblings. A vector can stand for a set of writes because a replica that
 * has one dot of an actor has also seen the earlier ones. Coordinators guarantee this by sending all their own writes
 * of a key together.
 */
export const dottedVersionVectors: VersionScheme = {
  /** A value stays if both states have it, or if the state without it has not seen its write. */
  merge(one, other) {
    const found = [
      ...one.found.filter(({ stamp }) => has(other, stamp) || !covers(other.seen, stamp)),
      ...other.found.filter(({ stamp }) => !has(one, stamp) && !covers(one.seen, stamp)),
    ];
    return { found, seen: join(one.seen, other.seen) };
  },
};

/** Returns whether the vector includes this write. */
export const covers = (context: Context, [counter, actor]: Stamp): boolean => (context[actor] ?? 0) >= counter;

/** Removes the values that the context has seen, and adds the context to the vector. */
export function discard({ found, seen }: KeyState, context: Context): KeyState {
  return { found: found.filter(({ stamp }) => !covers(context, stamp)), seen: join(seen, context) };
}

/** Adds a value to the state and keeps the others. */
export function add({ found, seen }: KeyState, stamped: Stamped): KeyState {
  const [counter, actor] = stamped.stamp;
  return { found: [...found, stamped], seen: join(seen, { [actor]: counter }) };
}

/** Merges two vectors: the greater counter of each actor. */
export function join(one: Context, other: Context): Context {
  const joined: { [actor: string]: number } = { ...one };
  for (const [actor, counter] of Object.entries(other)) joined[actor] = Math.max(joined[actor] ?? 0, counter);
  return joined;
}

function has({ found }: KeyState, [counter, actor]: Stamp): boolean {
  return found.some(({ stamp }) => stamp[0] === counter && stamp[1] === actor);
}

/**
 * A total order of versions: the write with the greater version wins, and the other one is lost. With wall clocks as
 * counters this is last write wins (Cassandra; Dynamo, section 4.4, "timestamp based reconciliation"). With counters
 * one above the greatest known one, versions are Lamport pairs (Lynch and Shvartsman 1997, section 4, tags). A removal
 * writes a tombstone, here null, which wins against older values that arrive late.
 */
export const totalOrder: VersionScheme = {
  merge(one, other) {
    const mine = one.found[0];
    const theirs = other.found[0];
    if (theirs === undefined) return one;
    return mine === undefined || compare(mine, theirs) < 0 ? other : one;
  },
};

/** Returns a state with this version only. */
export const singleVersion = (stamped: Stamped): KeyState => ({ found: [stamped], seen: {} });

/** Returns the greatest counter in these states, or 0 if there was no write. */
export function greatestCounter(states: readonly KeyState[]): number {
  let most = 0;
  for (const { found } of states) for (const { stamp } of found) most = Math.max(most, stamp[0]);
  return most;
}

/** Returns the newest version of a state, or undefined. */
export function newestOf({ found }: KeyState): Stamped | undefined {
  return found.toSorted(compare).at(-1);
}

/**
 * Versions are unique. If a bug produces two equal ones, all replicas must still choose the same value, so the values
 * decide (as in Cassandra).
 */
function compare(one: Stamped, other: Stamped): number {
  const byStamp = compareStamps(one.stamp, other.stamp);
  if (byStamp !== 0 || one.value === other.value) return byStamp;
  const a = JSON.stringify(one.value);
  const b = JSON.stringify(other.value);
  return a < b ? -1 : a > b ? 1 : 0;
}
