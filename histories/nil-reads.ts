/**
 * Decides what a read of nil means in an imported history. For etcd, Redis, ZooKeeper and Couchbase, nil means that the
 * key is unset. In Knossos histories, nil means that the value is unknown. The file format does not tell them apart,
 * but the events do: if a client reads nil before any write has completed, then nil means unset in the whole history.
 */

import type { Decoded } from './codecs/decoded.ts';
import { type Assumptions, type Doubt, Guesses } from './codecs/doubts.ts';
import type { Op } from './op.ts';

/** `seen`: the register was unset. `unknown`: the result of the read is not known, so the read is ignored. */
export type NilReading = 'seen' | 'unknown';

export const unknownReadError = 'read of nil: value unknown';

type Read = Op & { readonly value: { readonly key?: number | string; readonly value: null } };

/** Whether the event completes a read of a register with nil. */
function isReadOfNil(op: Op): op is Read {
  const { type, f, value } = op;
  return (
    type === 'ok' &&
    f === 'read' &&
    typeof value === 'object' &&
    value !== null &&
    'value' in value &&
    value.value === null
  );
}

const NOT_KNOWN = 'nil means that the value is not known, as in Knossos';

/** For objects other than registers. `unknown` is the default, because a program may judge that reading alone. */
export const nilDoubt = (subject: string): Doubt<NilReading> => ({
  name: 'nil',
  subject,
  meanings: { unknown: NOT_KNOWN, seen: 'nil means that nothing was there' },
});

type Doubtful = Pick<Decoded, 'history' | 'doubts'>;

/** Gives the reads of registers their meaning. `isSeen`: the format records that a read of nil returned nil. */
export function withNilDoubt({ history, doubts = [] }: Doubtful, isSeen: boolean, assumed: Assumptions): Doubtful {
  const reads = isSeen && assumed.nil === undefined ? 0 : history.reduce((sum, op) => sum + Number(isReadOfNil(op)), 0);
  if (reads === 0) return { history, doubts };
  const doubt = {
    ...nilDoubt(reads === 1 ? 'the read of nil' : `the ${reads} reads of nil`),
    meanings: { seen: 'nil means that the register was unset', unknown: NOT_KNOWN },
    isStrictestFirst: true,
    evidence: showsUnsetAsNil(history) ? NIL_WAS_SEEN : undefined,
  };
  const isIgnored = new Guesses(assumed).choose(doubt) === 'unknown';
  return { history: isIgnored ? withoutNilReads(history) : history, doubts: [...doubts, doubt] };
}

const NIL_WAS_SEEN =
  'Reads of nil were taken as reads of an unset register, because nil was read before the first write.';

/** Whether a read returned nil although it was called before any change of its register had completed. */
function showsUnsetAsNil(history: readonly Op[]): boolean {
  const changedKeys = new Set<number | string | undefined>();
  const readsOfUnset = new Set<Op['process']>();
  for (const op of history) {
    const { key } = (op.value ?? {}) as { readonly key?: number | string };
    if (op.type === 'invoke' && op.f === 'read') {
      if (changedKeys.has(key)) readsOfUnset.delete(op.process);
      else readsOfUnset.add(op.process);
    } else if (isReadOfNil(op) && readsOfUnset.has(op.process)) return true;
    else if (op.type === 'ok' && isChange(op)) changedKeys.add(key);
  }
  return false;
}

function isChange({ f, value }: Op): boolean {
  return f === 'write' || (f === 'cas' && (value as { readonly applied?: boolean }).applied === true);
}

/** Returns the history with every read of nil changed to `fail`, so that checkers ignore it. */
function withoutNilReads(history: readonly Op[]): readonly Op[] {
  return history.map((op): Op => {
    if (!isReadOfNil(op)) return op;
    const { key } = op.value;
    return { ...op, type: 'fail', value: key === undefined ? {} : { key }, error: unknownReadError };
  });
}
