/** How the end of a run reads and writes the keys of a workload. runner/phases/final-check.ts chooses the keys, and sends the operations. */
import type { KeysOf } from '../../checkers/unserved-keys.ts';
import type { Invocation, Op } from '../../histories/op.ts';
import type { Key } from '../../histories/vocabularies.ts';
import type { Generator } from '../generators/generator.ts';

export interface FinalKeys {
  readonly keysOf: KeysOf;
  /** `write` is an operation that has written the key. Left out if `finalGenerator` reads all keys, or nothing can. */
  read?(key: Key, write: Invocation): Invocation | undefined;
  /** A copy of the workload has lost `read`, so the run says that it has left out these reads. */
  readonly lacksRead?: true;
  /** A write that a correct system accepts sooner or later, whatever the key holds. Undefined if there is none. */
  write?(key: Key, rewrite: Rewrite): Invocation | undefined;
  /** Only so many keys get that write, first those whose last write of the load has not succeeded. Default: all. */
  readonly mostWrites?: number;
  /** Whether this history allows such writes. Default: true. */
  mayWrite?(history: readonly Op[]): boolean;
  /** A write may hold its key for the setting `ttl-ms`. */
  readonly hasLeases?: true;
  /** The reads that the checkers need after the last write. */
  afterWrites?(history: readonly Op[]): Generator<Invocation>;
  /** The functions of the workload as a user has got it. A copy with other ones may have other operations. */
  readonly madeFor?: { readonly generator: unknown; readonly readsOf: unknown };
}

export interface Rewrite {
  /** The last write of the load to the key. */
  readonly last: Invocation;
  /** No other operation of the run writes this value. */
  readonly value: number;
  /** It counts from 1 for each key. */
  readonly attempt: number;
  /** The process that sends the write. */
  readonly owner: string;
}

/** `keysOf` for operations with one key in this field. Functions that are not listed have no key. */
export const keyIn =
  (field: string, { reads = [], writes }: { reads?: readonly string[]; writes: readonly string[] }): KeysOf =>
  ({ f, value }) => {
    const key: unknown = Object(value)[field];
    if (typeof key !== 'string' && typeof key !== 'number') return {};
    return writes.includes(f) ? { write: [key] } : reads.includes(f) ? { read: [key] } : {};
  };

/** The fields of a workload whose operations have a field `key`, which the function `read` reads. */
export function withKeys(
  read: string,
  writes: readonly string[],
  rest: Pick<FinalKeys, 'write'>,
): { readsOf(operation: Invocation): readonly Invocation[]; readonly finalKeys: FinalKeys } {
  const readsOf = ({ value }: Invocation): readonly Invocation[] =>
    typeof value === 'object' && value !== null && 'key' in value ? [{ f: read, value: { key: value.key } }] : [];
  const keysOf = keyIn('key', { reads: [read], writes });
  return { readsOf, finalKeys: { ...rest, keysOf, read: (key) => ({ f: read, value: { key } }) } };
}
