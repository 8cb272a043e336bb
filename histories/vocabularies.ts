/**
 * The vocabularies: for each kind of object, the operations with their inputs and outputs. Clients, generators, models
 * and checkers share these types. An answer that only observes the state, such as a cas that found another
 * value, completes with `ok`; `fail` means that the operation certainly did not happen.
 */

/** Names one of several independent objects in a history. Missing if there is only one object. */
export type Key = number | string;
/** The common field of all operations on such an object. */
export type Keyed = { key?: Key };

/** The key of a register. */
export type RegisterKey = number | string;
/** The value of a register; null if it has none. */
export type RegisterValue = number | string | null;

/** Whether a system may return this value. Whole numbers beyond 2^53 are bigints; models treat them like numbers. */
export const isRegisterValue = (value: unknown): value is RegisterValue =>
  value === null || ['number', 'bigint', 'string'].includes(typeof value);

/** What a write or a cas may say about the register just before it. An answer that is left out is not checked. */
export type Previous = {
  /** The value that the operation found; null if there was none. */
  found?: RegisterValue;
  /** Whether it found a value. */
  existed?: boolean;
};

/** These answers of a write or a cas, if it has one. A program's own `found: true` or `existed: 1` is none. */
export function previousIn(output: unknown): Previous | undefined {
  const { found, existed } = (output ?? {}) as Previous;
  const hasFound = found !== undefined && typeof found !== 'boolean';
  if (typeof existed === 'boolean') return hasFound ? { found, existed } : { existed };
  return hasFound ? { found } : undefined;
}

/** Whether an event has such an answer. */
export const tellsPrevious = ({ f, value }: { readonly f: string; readonly value: unknown }): boolean =>
  (f === 'write' || f === 'cas') && previousIn(value) !== undefined;

/** Compare-and-set registers. A cas that found another value completes with `ok` and `applied: false`. */
export type RegisterOps = {
  read: { input: { key?: RegisterKey }; output: { key?: RegisterKey; value: RegisterValue } };
  write: {
    input: { key?: RegisterKey; value: RegisterValue };
    output: { key?: RegisterKey; value: RegisterValue } & Previous;
  };
  cas: {
    input: { key?: RegisterKey; from: RegisterValue; to: RegisterValue };
    output: { key?: RegisterKey; from: RegisterValue; to: RegisterValue; applied: boolean } & Previous;
  };
};

/** A map from strings to strings. A missing key reads as the empty string. `cas` works as for registers. */
export type KvOps = {
  get: { input: { key: string }; output: { key: string; value: string } };
  put: { input: { key: string; value: string }; output: { key: string; value: string } };
  append: { input: { key: string; value: string }; output: { key: string; value: string } };
  delete: { input: { key: string }; output: { key: string } };
  cas: {
    input: { key: string; from: string; to: string };
    output: { key: string; from: string; to: string; applied: boolean };
  };
};

/** A counter. `add` adds `delta`, which may be negative, and does not return the new value. */
export type CounterOps = {
  add: { input: Keyed & { delta: number }; output: Keyed & { delta: number } };
  read: { input: Keyed; output: Keyed & { value: number } };
};

/** An element of a collection. */
export type Element = number | string;

/** A set with operations on single elements. Adding an element that exists completes with `ok` and `added: false`. */
export type SetOps = {
  add: { input: Keyed & { element: Element }; output: Keyed & { element: Element; added: boolean } };
  remove: { input: Keyed & { element: Element }; output: Keyed & { element: Element; removed: boolean } };
  contains: { input: Keyed & { element: Element }; output: Keyed & { element: Element; found: boolean } };
};

/** A set without removal. A read returns all elements in any order. */
export type GrowOnlySetOps = {
  add: { input: Keyed & { element: Element }; output: Keyed & { element: Element } };
  read: { input: Keyed; output: Keyed & { elements: readonly Element[] } };
};

/** A set as in Jepsen's histories: `add` and `remove` do not return whether the element existed. */
export type MutableSetOps = {
  add: GrowOnlySetOps['add'];
  remove: { input: Keyed & { element: Element }; output: Keyed & { element: Element } };
  contains: SetOps['contains'];
  read: GrowOnlySetOps['read'];
};

/** A list that only grows at its end. A read returns all elements. */
export type AppendListOps = {
  append: { input: Keyed & { element: Element }; output: Keyed & { element: Element } };
  read: { input: Keyed; output: Keyed & { elements: readonly Element[] } };
};

/** A queue, ordered or unordered. `dequeue` on an empty queue completes with `ok` and null. */
export type QueueOps = {
  enqueue: { input: Keyed & { value: Element }; output: Keyed & { value: Element } };
  dequeue: { input: Keyed; output: Keyed & { value: Element | null } };
};

/** A stack. `pop` on an empty stack completes with `ok` and null. */
export type StackOps = {
  push: { input: Keyed & { value: Element }; output: Keyed & { value: Element } };
  pop: { input: Keyed; output: Keyed & { value: Element | null } };
};

/** A priority queue. `poll` removes the smallest value, or completes with `ok` and null if the queue is empty. */
export type PriorityQueueOps = {
  insert: { input: Keyed & { value: number }; output: Keyed & { value: number } };
  poll: { input: Keyed; output: Keyed & { value: number | null } };
};

/** The error of an append that was acknowledged without an offset, and that no poll returned. It counts as `info`. */
export const UNPLACED_SEND = 'acknowledged without an offset';

export type LogRecord = readonly [offset: number, value: Element];

/**
 * A partitioned log as in Kafka. `key` names the partition. `append` returns the offset of the value. `poll` returns
 * any number of records in order, starting at the offset `from`, and an empty list at the end of the log.
 */
export type LogOps = {
  append: { input: Keyed & { value: Element }; output: Keyed & { value: Element; offset: number } };
  poll: { input: Keyed & { from: number }; output: Keyed & { from: number; records: readonly LogRecord[] } };
};

/**
 * An object that decides once. `propose` returns the value that was decided, which can be that of another client.
 * `learn` returns it, too, or null if nothing was decided yet. Proposed values are not null.
 */
export type ConsensusOps = {
  propose: { input: Keyed & { value: Element }; output: Keyed & { value: Element; decided: Element } };
  learn: { input: Keyed; output: Keyed & { decided: Element | null } };
};

/** The name that a client gives itself when it uses a lock. */
export type Owner = number | string;

/**
 * A lock. A refusal (another owner has the lock, or the caller does not have it) completes with `ok` and `acquired:
 * false` or `released: false`. If this field is missing, the operation was successful.
 */
export type LockOps = {
  acquire: {
    input: Keyed & { owner: Owner };
    output: Keyed & { owner: Owner; acquired?: boolean; token?: number | null };
  };
  release: { input: Keyed & { owner: Owner }; output: Keyed & { owner: Owner; released?: boolean } };
};

/** The operations of a semaphore. */
export type SemaphoreOps = {
  acquire: {
    input: Keyed & { owner: Owner; permits?: number };
    output: Keyed & { owner: Owner; permits?: number; acquired?: boolean };
  };
  release: {
    input: Keyed & { owner: Owner; permits?: number };
    output: Keyed & { owner: Owner; permits?: number; released?: boolean };
  };
};

/** A lock with fencing tokens: each acquisition returns a token greater than all earlier ones. */
export type FencedLockOps = {
  /** `token` is null if the lock was refused. */
  acquire: { input: Keyed & { owner: Owner }; output: Keyed & { owner: Owner; token: number | null } };
  release: {
    input: Keyed & { owner: Owner; token: number };
    output: Keyed & { owner: Owner; token: number; released: boolean };
  };
};

// A transaction is a list of micro-operations that take effect atomically and in this order. In an invocation, the
// value of each read is null.

/**
 * Values that JSON does not have are written as EDN text (`:x`, `12N`, `true`), so that 1, "1" and :1 stay different.
 */
export type TxnValue = number | string;

/** Whether a text represents a value that JSON does not have. A real string that looks like one is stored in quotes. */
export function isEdnText(text: string): boolean {
  if (!text.startsWith('"')) return /^(?::[^\s,()[\]{}";\\]+|-?\d{16,}N|true|false)$/.test(text);
  try {
    const inner: unknown = JSON.parse(text);
    return typeof inner === 'string' && isEdnText(inner);
  } catch {
    return false;
  }
}

/** Elle's list-append workload. A list without elements reads as null or as an empty list; both mean the same. */
export type ListMicroOp = readonly ['r', Key, readonly TxnValue[] | null] | readonly ['append', Key, TxnValue];
/** Transactions that read lists and append to them. */
export type ListAppendOps = { txn: { input: readonly ListMicroOp[]; output: readonly ListMicroOp[] } };

/**
 * Transactions over registers, in two dialects. In Elle's dialect (`r`, `w`), a completed read of null means that the
 * register was unset. In Knossos' dialect (`read`, `write`), it means that the result is unknown.
 */
export type RegisterMicroOp = readonly ['r' | 'w' | 'read' | 'write', Key, TxnValue | null];
/** Transactions that read and write registers. */
export type TxnRegisterOps = { txn: { input: readonly RegisterMicroOp[]; output: readonly RegisterMicroOp[] } };

/** Transactions that add rows, and read them by a condition on a column, here called the key. Rows have no order. */
export type RowMicroOp = readonly ['r', Key, readonly TxnValue[] | null] | readonly ['add', Key, TxnValue];
export type RowOps = { txn: { input: readonly RowMicroOp[]; output: readonly RowMicroOp[] } };

/**
 * Transactions that read rows, each of which changes at most once. A read returns the change, or nothing if it saw the row
 * before that. `codecs/dialects/rows.ts` translates Elle's workload closed-predicate to this.
 */
export type ChangeMicroOp = readonly ['r', Key, readonly TxnValue[] | null] | readonly ['change', Key, TxnValue];

/** In place of a change: the read lacked a row that existed at first, and that no committed transaction removed. */
export const LOST_ROW = ':missing';
/** In place of a change: a read by a condition returned this row, although its value does not match. */
export const UNMATCHED_ROW = ':unmatched';

/** The transactions of all these workloads. */
export type TransactionOps = {
  txn: {
    input: readonly (ListMicroOp | RegisterMicroOp | RowMicroOp)[];
    output: readonly (ListMicroOp | RegisterMicroOp | RowMicroOp)[];
  };
};

type Transfer = { from: Key; to: Key; amount: number };
/** One pair per account. The balance is null if the account was missing. */
export type Balances = readonly (readonly [account: Key, balance: number | null])[];

/** A bank with transfers between accounts. A read returns the balances of all accounts. */
export type BankOps = {
  transfer: { input: Transfer; output: Transfer };
  read: { input: Record<string, never>; output: { balances: Balances } };
};

/** A service that generates identifiers, which must all be different. */
export type UniqueIdsOps = { generate: { input: Keyed; output: Keyed & { id: number | string } } };

/** A service that returns what it is sent. */
export type EchoOps = { echo: { input: { value: Element }; output: { value: Element; echoed: Element | null } } };

export type Resource = string;
/** Common fields of the operations of one owner on one lock. */
export type Claimed = { resource: Resource; owner: Owner };
type Leased = Claimed & { ttlMs: number };
/**
 * What a holder can say about itself: it relies on its lock until `beliefMs` after the call of this operation, by its
 * own clock. A renewal that does not succeed can say so too, with a property of its error.
 */
export type Belief = { beliefMs?: number };

/**
 * A lock service and the resources that its locks protect. A lock has the name of its resource. An owner gets a lease
 * of `ttlMs` and a fencing token. A refusal (another owner has the lock, or the caller does not have it) changed
 * nothing and completes with `fail`. Inputs contain no tokens: the client remembers the token of its lease and outputs
 * contain it.
 */
export type LockServiceOps = {
  tryAcquire: { input: Leased; output: Leased & { token: number; waitedMs: number } & Belief };
  /**
   * Retries until `timeoutMs` have passed. `waitedMs` is the time between the call and the successful attempt, by the
   * client's clock. The lease starts when this attempt was sent.
   */
  acquire: {
    input: Leased & { timeoutMs: number };
    output: Leased & { timeoutMs: number; token: number; waitedMs: number } & Belief;
  };
  renew: { input: Leased; output: Leased & { token: number } & Belief };
  release: { input: Claimed; output: Claimed & { token: number } };
  /** Simulates a crash of the holder: the client forgets the lease without releasing it. */
  crash: { input: Claimed; output: Claimed & { token: number } };
  isLocked: { input: { resource: Resource }; output: { resource: Resource; locked: boolean } };
  info: { input: { resource: Resource }; output: { resource: Resource; holder: Holder | null } };
  list: { input: { prefix: string }; output: { prefix: string; locks: readonly (Holder & { resource: Resource })[] } };
  /** Writes to the resource with the token of the lock that the client has got before. */
  store: { input: Claimed; output: Claimed & { token: number } };
  /** Takes the lock of the resource, reads its counter, and writes the value plus one. */
  increment: { input: Leased; output: Leased & { token: number; value: number } };
  /** Takes the lock of the job and runs the job, unless it was already run (`done`). */
  runJob: { input: Leased; output: Leased & { token: number; outcome: 'ran' | 'done' } };
  /** Returns the counter of the resource and the effects of jobs on it, in order. */
  read: { input: { resource: Resource }; output: { resource: Resource; value: number; effects: readonly Effect[] } };
};

/** The operations of a lock service without resources. */
export type LockingOps = Omit<LockServiceOps, 'store' | 'increment' | 'runJob' | 'read'>;

/** The operations of a lock whose grants have no order, so that it needs no queries and no fence. */
export type ExclusiveLockOps = Pick<LockServiceOps, 'tryAcquire' | 'acquire' | 'renew' | 'release' | 'crash'>;

type Holder = { owner: Owner; token: number };
type Effect = Holder;

/**
 * The share of the TTL during which a careful holder trusts its lease. Clocks may run up to 5 % fast or slow. A fast
 * clock of the service ends the lease after TTL / 1.05. A slow clock of the holder then shows 0.95 of this time, which
 * is 0.904 TTL.
 */
export const SAFE_LEASE_SHARE = 0.9;

/** The number of replicas that must answer one request. It overrides the setting of the store. */
export type Level = 'ONE' | 'TWO' | 'THREE' | 'QUORUM' | 'ALL';
export const levels: readonly Level[] = ['ONE', 'TWO', 'THREE', 'QUORUM', 'ALL'];

/** The unique version of a write: a counter and the node that created it. Ordered by counter, then by node name. */
export type Stamp = readonly [counter: number, actor: string];
/** A version vector: for each actor, the counter of its last known write. */
export type Context = { readonly [actor: string]: number };
/** A value and the version of its write. The value null is a tombstone. */
export type Stamped = { readonly value: RegisterValue; readonly stamp: Stamp };
/** The values that one replica stores for a key. */
export type ReplicaState = { readonly node: string; readonly found: readonly Stamped[]; readonly context: Context };

type KeyAndLevel = { key: Key; level?: Level };

/**
 * A replicated store. It has registers (`read`, `write`, `cas`) and versioned values: `get` returns all values that
 * were not overwritten, `put` and `remove` return the version that they created, and `replicas` returns the values of
 * each replica. With version vectors, a `put` or `remove` overwrites the versions that the last `get` of the same
 * process returned for this key (its context).
 */
export type QuorumOps = {
  read: { input: Keyed & { level?: Level }; output: Keyed & { level?: Level; value: RegisterValue } };
  write: {
    input: Keyed & { level?: Level; value: RegisterValue };
    output: Keyed & { level?: Level; value: RegisterValue };
  };
  cas: RegisterOps['cas'];
  get: { input: KeyAndLevel; output: KeyAndLevel & { found: readonly Stamped[]; context: Context } };
  put: {
    input: KeyAndLevel & { value: number | string };
    output: KeyAndLevel & { value: number | string; stamp: Stamp };
  };
  /** `stamp` is null if the removal creates no version of its own and only removes the versions in its context. */
  remove: { input: KeyAndLevel; output: KeyAndLevel & { stamp: Stamp | null } };
  replicas: { input: { key: Key }; output: { key: Key; states: readonly ReplicaState[] } };
};

/** Registers that also say whether they have a value. A write of null removes it. */
export type ExistenceOps = Pick<RegisterOps, 'read' | 'write'> & {
  exists: { input: Keyed; output: Keyed & { exists: boolean } };
};

/**
 * Questions about leadership. `whoLeads` asks exactly this node. `leader` is the node that it takes for the leader.
 * `reign` names one time of leading without an interruption, and is null if the asked node does not lead itself. So two
 * answers with the same `reign` prove that the node led all the time between them. `atEnd` marks questions that are
 * asked after all faults are healed, when the nodes have to agree.
 */
export type LeadershipOps = {
  whoLeads: {
    input: { node: string; atEnd?: boolean };
    output: { node: string; atEnd?: boolean; leader: string | null; term: number | null; reign: string | null };
  };
};

/**
 * A barrier, which opens when `parties` clients have come. `passed` is false if a client has waited for `timeoutMs`, and
 * the barrier was still closed.
 */
export type BarrierOps = {
  enter: { input: Entry; output: Entry & { passed: boolean } };
};
type Entry = Keyed & { owner: Owner; parties: number; timeoutMs: number };

/**
 * A directory of the running instances of services. A client announces an instance again and again, and `find` returns
 * those that were announced within the last `ttlMs`.
 */
export type DiscoveryOps = {
  announce: { input: Announcement; output: Announcement };
  find: { input: Keyed; output: Keyed & { instances: readonly string[] } };
};
type Announcement = Keyed & { instance: string; ttlMs: number };

/**
 * A configuration that clients follow. Each change has a greater version. `follow` reads the newest version, and then
 * collects the changes for some time.
 */
export type ConfigurationOps = {
  change: { input: Keyed & { value: number }; output: Keyed & { value: number; version: number } };
  follow: {
    input: Keyed & { forMs: number };
    output: Keyed & { forMs: number; seen: readonly (readonly [version: number, value: number])[] };
  };
};

/**
 * One version of a key in a store that keeps its history. `create` and `mod` are the revisions at which the key was
 * created and last changed, and `version` counts its changes since then. A removal has the value null, and 0 as `create`
 * and `version`.
 */
export type KeyVersion = {
  key: string;
  value: string | null;
  create: number;
  mod: number;
  version: number;
  lease?: number;
};

/** A condition of a transaction. The numbers of an absent key are 0, and its value equals nothing. */
export type Comparison = readonly [
  key: string,
  target: 'value' | 'version' | 'create' | 'mod',
  is: '=' | '!=' | '<' | '>',
  than: string | number,
];

export type TxnAction =
  | readonly ['get', key: string]
  | readonly ['put', key: string, value: string]
  | readonly ['put', key: string, value: string, lease: number]
  | readonly ['remove', key: string];

/** The version that a `get` found, whether a `remove` found a key, or null for a `put`. */
export type ActionResult = KeyVersion | boolean | null;

/**
 * What a watcher receives at once: changes in the order of their revisions. `progress` is a promise that the watcher has
 * received everything up to this revision.
 */
export type WatchMessage = { events: readonly KeyVersion[]; progress?: number };

/**
 * A key-value store that keeps its history, like etcd (MVCC). Each change makes a new revision of the whole store, and
 * `revision` in an output is the one at which the answer was made. A transaction makes one revision, whatever it writes.
 */
export type MvccOps = {
  put: {
    input: { key: string; value: string; lease?: number };
    output: { key: string; value: string; lease?: number; revision: number };
  };
  remove: { input: { key: string }; output: { key: string; removed: boolean; revision: number } };
  /** Reads all keys that begin with the prefix, at the revision `at` if it is given. */
  range: {
    input: { prefix: string; at?: number };
    output: { prefix: string; at?: number; found: readonly KeyVersion[]; revision: number };
  };
  txn: {
    input: { compare: readonly Comparison[]; success: readonly TxnAction[]; failure: readonly TxnAction[] };
    output: {
      compare: readonly Comparison[];
      success: readonly TxnAction[];
      failure: readonly TxnAction[];
      succeeded: boolean;
      results: readonly ActionResult[];
      revision: number;
    };
  };
  /** The client chooses the number of a new lease. When a lease ends, its keys are removed. */
  grant: { input: { lease: number; ttlMs: number }; output: { lease: number; ttlMs: number } };
  keepAlive: { input: { lease: number }; output: { lease: number } };
  revoke: { input: { lease: number }; output: { lease: number } };
  /** Forgets what was before this revision. */
  compact: { input: { revision: number }; output: { revision: number } };
  /**
   * Collects the changes of all keys that begin with the prefix, beginning with the revision `from`, for some time. With
   * `until`, it fails if it does not get as far as this revision. `compacted` is the first revision that is left, if the
   * store has forgotten what the watcher needs next.
   */
  watch: {
    input: { prefix: string; from: number; forMs: number; until?: number };
    output: {
      prefix: string;
      from: number;
      forMs: number;
      until?: number;
      messages: readonly WatchMessage[];
      compacted?: number;
    };
  };
};
