/**
 * Finds the keys of the load that the recovery has tried in vain, such as rows whose locks survived a restart. It uses only
 * the operations, so a reproduction is judged as its run was. `liveness` makes the verdict.
 */
import { addTo } from '../harness/core/lists.ts';
import { nemesisValue } from '../histories/faults.ts';
import type { Invocation, Op } from '../histories/op.ts';
import type { Key } from '../histories/vocabularies.ts';

export type Access = 'read' | 'write';

/** The keys that an operation reads, and those that it writes. */
export type KeysOf = (operation: Invocation) => { readonly [access in Access]?: readonly Key[] };

/** Fewer attempts may fail by chance. */
const ATTEMPTS_ON_KEY = 3;

/** Below 1, because shrinking rounds times, and the timer of a real client can fire a little early. */
export const WAITED_SHARE = 0.9;

/** A retry that has waited for the whole time for recovery is the last one, because a later success would be too late. */
export const hasTriedEnough = (attempts: number, lastWaitNs: number, recoveryNs: number): boolean =>
  attempts >= ATTEMPTS_ON_KEY || (attempts > 1 && lastWaitNs >= recoveryNs * WAITED_SHARE);

export interface Attempt {
  readonly call: Op;
  /** Undefined if it is still open. */
  end: Op | undefined;
}

export interface UnservedKey {
  readonly key: Key;
  readonly access: Access;
  readonly attempts: readonly Attempt[];
  /** It was tried repeatedly, for the whole time for recovery. */
  readonly isStuck: boolean;
}

/** The keys that were written before the position `healed`, and whose reads or whose writes after it all lack a success. */
export function unservedKeys(
  history: readonly Op[],
  { healed, keysOf, recoveryNs }: { readonly healed: number; readonly keysOf: KeysOf; readonly recoveryNs: number },
): readonly UnservedKey[] {
  const all = attemptsIn(history.slice(healed + 1));
  if (all.every(({ end }) => end?.type === 'ok')) return [];
  const ofLoad = new Set(history.slice(0, healed).flatMap((op) => (op.type === 'invoke' && keysOf(op).write) || []));
  return (['read', 'write'] as const).flatMap((access) => {
    const byKey = new Map<Key, Attempt[]>();
    for (const attempt of all) {
      for (const key of keysOf(attempt.call)[access] ?? []) if (ofLoad.has(key)) addTo(byKey, key, attempt);
    }
    return [...byKey].flatMap(([key, attempts]) => {
      if (attempts.some(({ end }) => end?.type === 'ok')) return [];
      return { key, access, attempts, isStuck: hasFailedThroughout(attempts, history, recoveryNs) };
    });
  });
}

/** Whether these attempts without a success were repeated for the whole time for recovery. */
export function hasFailedThroughout(attempts: readonly Attempt[], history: readonly Op[], recoveryNs: number): boolean {
  const [first, last] = [attempts[0]?.call, attempts.at(-1)?.end ?? history.at(-1)];
  if (first === undefined || last === undefined) return false;
  // In a reproduction, a client that still waits for a slow key holds back its next attempt.
  const tries = attempts.length + Number(attempts.at(-1)?.end === undefined);
  const lastWaitNs = last.time - (attempts.at(-1)?.call ?? first).time;
  return (
    (tries >= ATTEMPTS_ON_KEY || hasTriedEnough(attempts.length, lastWaitNs, recoveryNs)) &&
    last.time - first.time >= recoveryNs * WAITED_SHARE
  );
}

export function attemptsIn(events: readonly Op[]): readonly Attempt[] {
  const attempts: Attempt[] = [];
  const open = new Map<Op['process'], Attempt>();
  for (const op of events) {
    const attempt = op.type === 'invoke' ? { call: op, end: undefined } : open.get(op.process);
    if (attempt === undefined) continue;
    if (op.type === 'invoke') attempts.push(attempt);
    else attempt.end = op;
    open.set(op.process, attempt);
  }
  return attempts;
}

/** What the end of a run has not checked. */
export type UncheckedKeys = {
  /** The reads that had to succeed and have not. */
  readonly reads: readonly string[];
  /** The keys whose last write has still not succeeded. */
  readonly writes: readonly string[];
  /** Clauses for `Not tried`, which do not change the verdict. */
  readonly leftOut: readonly string[];
  /** The same for what the time did not allow, which makes the run unknown. */
  readonly late: readonly string[];
  /** The reads that did not succeed before a probe wrote their keys. */
  readonly overwritten: readonly string[];
};

const UNCHECKED = 'keys-not-read';

export const uncheckedKeys = (value: UncheckedKeys) => ({ f: UNCHECKED, value });

export function uncheckedIn(history: readonly Op[]): UncheckedKeys {
  const event = history.findLast(({ f }) => f === UNCHECKED);
  const listOf = (field: keyof UncheckedKeys): readonly string[] => {
    const list = event && nemesisValue(event)?.[field];
    return Array.isArray(list) ? list.map(String) : [];
  };
  return {
    reads: listOf('reads'),
    writes: listOf('writes'),
    leftOut: listOf('leftOut'),
    late: listOf('late'),
    overwritten: listOf('overwritten'),
  };
}

/** Why the run cannot be valid, whatever the system has answered. */
export function doubtAboutKeys(history: readonly Op[]): string | undefined {
  const { late, overwritten } = uncheckedIn(history);
  if (late.length > 0)
    return `Not all keys were checked: the time was over before ${late.join(' and ')}. Raise --recovery, or use fewer keys with a higher --ops-per-key.`;
  const [read] = overwritten;
  if (read === undefined) return undefined;
  return `The last writes were not checked: a bare majority did not serve ${read} within --recovery, so the probe wrote that key unread, and may have hidden a loss. Raise --recovery.`;
}

const MOST_NAMED = 8;

/** `key 3`, or `keys 3, 5, 7 and 12 more`. */
export function keysText(keys: readonly Key[]): string {
  const more = keys.length > MOST_NAMED ? ` and ${keys.length - MOST_NAMED} more` : '';
  return `${keys.length === 1 ? 'key' : 'keys'} ${keys.slice(0, MOST_NAMED).join(', ')}${more}`;
}
