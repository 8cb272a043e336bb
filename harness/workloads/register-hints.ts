/** Recognizes violations of registers that come from how a client handles a key without a value. */

import type { Checker } from '../../checkers/checker.ts';
import type { ReadWriteOps } from '../../checkers/models/registers.ts';
import { unknown } from '../../checkers/unknown.ts';
import type { Op } from '../../histories/op.ts';
import type { RegisterKey, RegisterOps } from '../../histories/vocabularies.ts';

/**
 * A client with the obvious "update where the value is `from`" never applies a `cas` from null, because no row has that
 * value. The system then looks wrong.
 */
export function withHintAtNull(checker: Checker<RegisterOps>): Checker<RegisterOps> {
  return {
    ...checker,
    async check(history, signal) {
      const verdict = await checker.check(history, signal);
      if (verdict.valid !== false) return verdict;
      const fromNull = history.flatMap((op) =>
        op.type === 'ok' && op.f === 'cas' && op.value.from === null ? [op.value] : [],
      );
      if (fromNull.length === 0 || fromNull.some(({ applied }) => applied)) return verdict;
      const refused = new Set<unknown>(fromNull);
      const others = history.map((op) => (refused.has(op.value) ? { ...op, type: 'fail' as const } : op));
      // The hint would mislead if the history is also wrong without these answers.
      if ((await checker.check(others as typeof history, signal)).valid !== true) return verdict;
      const hint = 'No cas from null was ever applied: check that your client takes null as "the key has no value".';
      return { ...verdict, because: `${verdict.because} ${hint}` };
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
