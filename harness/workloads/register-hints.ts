/** Allows for the ways in which stores and their clients handle a key without a value. */

import type { Checker } from '../../checkers/checker.ts';
import type { ReadWriteOps } from '../../checkers/models/registers.ts';
import { unknown } from '../../checkers/unknown.ts';
import type { Op } from '../../histories/op.ts';
import type { RegisterKey, RegisterOps } from '../../histories/vocabularies.ts';
import { objectOf, stringifyJson } from '../core/json.ts';

const isFromNull = ({ f, value }: Op): boolean => f === 'cas' && objectOf(value).from === null;

/** Whether a cas from null was applied. If its answer was lost, a later operation may have found its value. */
function hasCreated(history: readonly Op[]): boolean {
  const sent = new Set<string>();
  return history.some((op) => {
    if (op.f !== 'cas' && op.f !== 'read') return false;
    const { key = null, from, to = null, value, applied } = objectOf(op.value);
    if (isFromNull(op) && op.type === 'invoke') sent.add(stringifyJson([key, to]));
    if (op.type !== 'ok') return false;
    const found = op.f === 'read' ? value : applied === true ? from : undefined;
    if (found === null) return op.f === 'cas';
    return found !== undefined && sent.size > 0 && sent.has(stringifyJson([key, found]));
  });
}

const isRefusalOfNull = (op: Op): boolean => op.type === 'ok' && isFromNull(op) && objectOf(op.value).applied === false;

/** No race explains such a refusal, because the store cannot have seen any value of the key. */
function refusesNewKey(history: readonly Op[]): boolean {
  /** The writes and swaps that were sent for each key, and not refused. */
  const changes = new Map<unknown, number>();
  return history.some((op) => {
    const { key, applied } = objectOf(op.value);
    const sent = op.type === 'invoke' && op.f !== 'read' ? 1 : 0;
    changes.set(key, (changes.get(key) ?? 0) + (applied === false ? -1 : sent));
    return isRefusalOfNull(op) && changes.get(key) === 0;
  });
}

/**
 * The cas of many stores cannot create a key: "update where the value is `from`" finds no row. If a store behaves like that,
 * its refusals of a cas from null say nothing about the value. They still must have had no effect.
 */
export function withoutIdleRefusals(history: readonly Op[]): readonly Op[] {
  if (!refusesNewKey(history) || hasCreated(history)) return history;
  return history.map((op) => (isRefusalOfNull(op) ? ({ ...op, type: 'fail' } as Op) : op));
}

const NEVER_CREATED =
  'A cas from null was refused although its key had no value, and none has created a key. If your cas cannot do that, ' +
  'add creates: false to operations.cas, or let your client report it as failed.';

/** Only the user knows whether the store should create keys. So the run is invalid only if it is wrong in either case. */
export function withHintAtNull(checker: Checker<RegisterOps>): Checker<RegisterOps> {
  return {
    ...checker,
    async check(history, signal) {
      const verdict = await checker.check(history, signal);
      if (verdict.valid !== false) return verdict;
      const others = withoutIdleRefusals(history as readonly Op[]) as typeof history;
      if (others === history) return verdict;
      const rest = await checker.check(others, signal);
      return rest.valid === true ? { ...rest, ...unknown(NEVER_CREATED) } : rest;
    },
  };
}

/**
 * If a key is read as an empty text before anybody has written it, this is how the system says that it has no value. The
 * run is then invalid only if it is wrong with that meaning, too.
 */
export function withHintAtEmpty<V extends ReadWriteOps>(checker: Checker<V>): Checker<V> {
  return {
    ...checker,
    async check(history, signal) {
      // Both vocabularies have the same reads.
      const events = history as readonly Op[] as readonly Op<RegisterOps>[];
      const key = emptyBeforeWritten(events);
      if (key === undefined) return checker.check(history, signal);
      const withNull = events.map((op) =>
        op.type === 'ok' && op.f === 'read' && op.value.value === ''
          ? { ...op, value: { ...op.value, value: null } }
          : op,
      );
      const verdict = await checker.check(withNull as readonly Op[] as typeof history, signal);
      if (verdict.valid !== true) return verdict;
      const because =
        `Key ${key} was read as "" before anybody wrote it. If that means no value, add empty to ` +
        'operations.read.absent, or let your client return null.';
      return { ...verdict, ...unknown(because) };
    },
  };
}

function emptyBeforeWritten(history: readonly Op<RegisterOps>[]): RegisterKey | undefined {
  const written = new Set<RegisterKey | undefined>();
  for (const op of history) {
    if (op.process === 'nemesis') continue;
    if (op.f !== 'read') written.add(op.value.key);
    else if (op.type === 'ok' && op.value.value === '' && !written.has(op.value.key)) return op.value.key;
  }
  return undefined;
}
