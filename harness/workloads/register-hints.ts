/** Allows for the ways in which stores and their clients handle a key without a value. */

import type { Checker } from '../../checkers/checker.ts';
import type { ReadWriteOps } from '../../checkers/models/registers.ts';
import { unknown } from '../../checkers/unknown.ts';
import type { Op } from '../../histories/op.ts';
import type { RegisterKey, RegisterOps } from '../../histories/vocabularies.ts';
import { NO_KEY } from '../core/answer-errors.ts';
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

/**
 * The cas of many stores cannot create a key: "update where the value is `from`" finds no row. So the refusals of a cas from
 * null say nothing about the value, unless the store has shown that it can apply one. They still must have had no effect.
 */
export function withoutIdleRefusals(history: readonly Op[]): readonly Op[] {
  const isRefusal = (op: Op): boolean => op.type === 'ok' && isFromNull(op);
  if (!history.some(isRefusal) || hasCreated(history)) return history;
  return history.map((op) => (isRefusal(op) ? ({ ...op, type: 'fail' } as Op) : op));
}

const NEVER_CREATED = 'cas from null, which never created a key, so its refusals were not judged';

/** Judges a history without such refusals, and names that gap. */
export function withOptionalCreation(checker: Checker<RegisterOps>): Checker<RegisterOps> {
  return {
    ...checker,
    async check(history, signal) {
      const events = history as readonly Op[];
      const verdict = await checker.check(withoutIdleRefusals(events) as typeof history, signal);
      if (verdict.valid !== true) return verdict;
      const ends = events.filter((op) => op.type !== 'invoke' && isFromNull(op));
      if (ends.length === 0) return verdict;
      if (!hasCreated(events)) return { ...verdict, evidence: { ...verdict.evidence, unseen: [NEVER_CREATED] } };
      const [error] = ends.flatMap((op) => ('error' in op && op.error?.endsWith(NO_KEY) ? op.error : []));
      if (error === undefined) return verdict;
      const because =
        `A cas from null was ${error.slice(0, -NO_KEY.length)}, although another one has created its key. Add the ` +
        'status to operations.cas.refused if the key had a value, or else to unknown.';
      return { ...verdict, ...unknown(because) };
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
