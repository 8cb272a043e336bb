/**
 * The operations that the checkers of stores with revisions understand. They include `MvccOps`, which our own clients
 * send, and add what other tools record, such as etcd's robustness tests. This file contains only types.
 */
import type { Comparison } from './vocabularies.ts';

/** A text holds an id of 64 bits. */
export type LeaseId = number | string;

/** All keys with a prefix, one key, or the keys from `key` to before `end`. The end "\0" is after all keys. */
export type KeyRange = { prefix: string } | { key: string; end?: string };

/** A read returns the first `limit` keys, and with `keysOnly` no values. */
export type Selection = KeyRange & { limit?: number; keysOnly?: boolean };

/**
 * A `KeyVersion` as far as it was recorded. A read of keys alone has no `value`. A missing `lease` means that the key
 * has no lease only if `create` is recorded.
 */
export type SeenVersion = {
  key: string;
  mod: number;
  value?: string | null;
  create?: number;
  version?: number;
  lease?: LeaseId;
};

/** `previous` is the version of the key one revision earlier. */
export type SeenEvent = SeenVersion & { isCreate?: boolean; previous?: SeenVersion };

/** `count` is the number of all selected keys, also of those beyond the limit. */
export type Found = { found: readonly SeenVersion[]; count?: number };

export type RecordedAction =
  | readonly ['get', key: string]
  | readonly ['range', selection: Selection]
  | readonly ['put', key: string, value: string]
  | readonly ['put', key: string, value: string, lease: LeaseId]
  | readonly ['remove', key: string];

export type RecordedResult = SeenVersion | Found | boolean | null;

/**
 * A store refuses a request that names a lease which does not exist. With `skipsMissingLease`, it only skips this put
 * or revoke, as the model of etcd's tests does.
 */
type Leniency = { skipsMissingLease?: boolean };

type Transaction = Leniency & {
  compare: readonly Comparison[];
  success: readonly RecordedAction[];
  failure: readonly RecordedAction[];
};

/** `from: 0` means "from now on". With `oneChangePerRevision`, no revision may have two events. */
type Watching = KeyRange & { from: number; oneChangePerRevision?: boolean };

type Exchange<Input, Answer> = { input: Input; output: Input & Answer };

export type RecordedMvccOps = {
  put: Exchange<{ key: string; value: string; lease?: LeaseId }, { revision: number }>;
  remove: Exchange<{ key: string }, { removed: boolean; revision: number }>;
  range: Exchange<Selection & { at?: number }, Found & { revision: number }>;
  txn: Exchange<Transaction, { succeeded: boolean; results: readonly RecordedResult[]; revision: number }>;
  /** A lease without `ttlMs` never expires. */
  grant: Exchange<{ lease: LeaseId; ttlMs?: number }, { revision?: number }>;
  keepAlive: { input: { lease: LeaseId }; output: { lease: LeaseId } };
  revoke: Exchange<Leniency & { lease: LeaseId }, { revision?: number }>;
  /** `refused` says why nothing was compacted. It is an answer, and is checked like one. */
  compact: Exchange<{ revision: number }, { refused?: 'compacted' | 'future' }>;
  watch: Exchange<
    Watching,
    { messages: readonly { events: readonly SeenEvent[]; progress?: number }[]; compacted?: number }
  >;
};
