/**
 * Models of locks. `mutex` is the plain lock of Knossos: any process may release it. `ownerAwareMutex`,
 * `reentrantMutex` and `semaphore` let only owners release, and `fencedLock` returns fencing tokens. All begin free,
 * with one lock per key. An operation of unknown outcome is legal only where it has an effect.
 */

import type { Operation } from '../../histories/op.ts';
import type { FencedLockOps, LockOps, Owner, SemaphoreOps } from '../../histories/vocabularies.ts';
import type { Model } from './model.ts';
import { describeOperation, partitionByKey, scalarText, tag } from './texts.ts';

/** The owner who holds the lock; null if it is free. */
type Holder = Owner | null;

export const mutex: Model<LockOps, Holder> = {
  name: 'mutex',
  summary: 'A lock that one owner holds at a time, and that anybody can release; free at first.',
  fs: ['acquire', 'release'],
  init: () => null,
  step(holder, operation) {
    const { owner } = operation.input;
    if (operation.f === 'acquire') {
      if (wasRefused(operation)) return holder === null ? [] : [holder];
      return holder === null ? [owner] : [];
    }
    if (wasRefused(operation)) return holder === owner ? [] : [holder];
    return holder === null ? [] : [null];
  },
  key: tag,
  partition: partitionByKey,
  operationClass: lockClass,
  readonly: wasRefused,
  requires: (operation) => (operation.f === 'acquire' && !wasRefused(operation) ? tag(null) : undefined),
  produces(operation) {
    if (wasRefused(operation)) return undefined;
    return tag(operation.f === 'acquire' ? operation.input.owner : null);
  },
  describe: describeLockOperation,
  describeState: (holder) => (holder === null ? 'free' : `held ${byOwner(holder)}`),
};

/**
 * A lock that only its owner can release. An acquire succeeds if nobody holds the lock, not even the same owner.
 * Refusals are observations: they show who holds the lock.
 */
export const ownerAwareMutex: Model<LockOps, Holder> = {
  name: 'owner-aware-mutex',
  summary: 'A lock that one owner holds at a time, and that nobody else can release; free at first.',
  fs: ['acquire', 'release'],
  init: () => null,
  step(holder, operation) {
    if (wasRefused(operation)) return holder === needed(operation) ? [] : [holder];
    return holder === needed(operation) ? [left(operation)] : [];
  },
  key: tag,
  partition: partitionByKey,
  operationClass: lockClass,
  readonly: wasRefused,
  requires: (operation) => (wasRefused(operation) ? undefined : tag(needed(operation))),
  produces: (operation) => (wasRefused(operation) ? undefined : tag(left(operation))),
  describe: describeLockOperation,
  describeState: (holder) => (holder === null ? 'free' : `held ${byOwner(holder)}`),
};

/** The holder that the operation needs to succeed. */
const needed = ({ f, input }: Operation<LockOps>): Holder => (f === 'acquire' ? null : input.owner);
/** The holder after a successful operation. */
const left = ({ f, input }: Operation<LockOps>): Holder => (f === 'acquire' ? input.owner : null);

/** Null if the lock is free. The owner may acquire the lock again, and must release it as often. */
type Holding = { readonly owner: Owner; readonly times: number } | null;

export const reentrantMutex: Model<LockOps, Holding> = {
  name: 'reentrant-mutex',
  summary: 'A lock that its owner may acquire several times, and must release as often; free at first.',
  fs: ['acquire', 'release'],
  init: () => null,
  step(holding, operation) {
    const { owner } = operation.input;
    const mine = holding?.owner === owner ? holding.times : 0;
    const granted = operation.f === 'acquire' ? holding === null || mine > 0 : mine > 0;
    if (wasRefused(operation)) return granted ? [] : [holding];
    if (!granted) return [];
    const times = operation.f === 'acquire' ? mine + 1 : mine - 1;
    return [times === 0 ? null : { owner, times }];
  },
  key: (holding) => (holding === null ? '-' : `${holding.times} ${tag(holding.owner)}`),
  partition: partitionByKey,
  operationClass: lockClass,
  readonly: wasRefused,
  describe: describeLockOperation,
  describeState(holding) {
    if (holding === null) return 'free';
    return `held ${byOwner(holding.owner)} ${holding.times === 1 ? 'once' : `${holding.times} times`}`;
  },
};

/** The number of taken permits, and the permits of each owner. */
export interface Permits {
  readonly taken: number;
  readonly by: ReadonlyMap<Owner, number>;
}

/**
 * A semaphore. An acquire takes the requested number of permits if so many are free, and a release returns permits that
 * its owner has taken. Otherwise the operation is refused and changes nothing.
 */
export function semaphore(capacity: number): Model<SemaphoreOps, Permits> {
  return {
    name: capacity === DEFAULT_CAPACITY ? 'semaphore' : `semaphore:${capacity}`,
    summary: `A semaphore with ${capacity} permits, all free at first; semaphore:N has N.`,
    fs: ['acquire', 'release'],
    init: () => ({ taken: 0, by: new Map() }),
    step(state, operation) {
      const { owner, permits = 1 } = operation.input;
      const mine = state.by.get(owner) ?? 0;
      const acquires = operation.f === 'acquire';
      const granted = acquires ? state.taken + permits <= capacity : mine >= permits;
      if (wasRefused(operation)) return granted ? [] : [state];
      if (!granted) return [];
      return [withPermits(state, owner, acquires ? permits : -permits)];
    },
    key: ({ by }) =>
      [...by]
        .map(([owner, permits]) => `${permits} ${tag(owner)}`)
        .sort()
        .join(' '),
    partition: partitionByKey,
    operationClass(operation) {
      const { owner, permits = 1 } = operation.input;
      return `${operation.f}${wasRefused(operation) ? '!' : ''} ${permits} ${tag(owner)}`;
    },
    readonly: wasRefused,
    describe(operation) {
      const { owner, permits = 1 } = operation.input;
      const done = operation.f === 'acquire' ? 'acquired' : 'released';
      return describeOperation(operation, `${permits} ${byOwner(owner)}`, wasRefused(operation) ? 'refused' : done);
    },
    describeState({ taken, by }) {
      const holders = [...by].map(([owner, permits]) => `, ${scalarText(owner)} has ${permits}`);
      return `${capacity - taken} of ${capacity} free${holders.join('')}`;
    },
  };
}

export const DEFAULT_CAPACITY = 2;

function withPermits({ taken, by }: Permits, owner: Owner, more: number): Permits {
  const changed = new Map(by);
  const mine = (by.get(owner) ?? 0) + more;
  if (mine === 0) changed.delete(owner);
  else changed.set(owner, mine);
  return { taken: taken + more, by: changed };
}

/**
 * State of a lock with fencing tokens (Kleppmann 2016, "How to do distributed locking"). Each acquire returns a greater
 * token than all before it, and a release needs the owner and its token. If the outcome of an acquire is unknown, its
 * token is unknown, too, until a release names it; the state only stores which tokens it cannot be.
 */
export interface Fence {
  /** The greatest token that is known to be smaller than the holder's. */
  readonly last: number;
  readonly holder: Owner | null;
  /** The token of the holder; undefined if the lock is free, or if no client received the token. */
  readonly token: number | undefined;
  /** Tokens that the unknown token cannot be although they are greater than `last`, in ascending order. */
  readonly not: readonly number[];
}

export const fencedLock: Model<FencedLockOps, Fence> = {
  name: 'fenced-lock',
  summary: 'A lock whose acquires return increasing tokens; a release needs the owner and its token.',
  fs: ['acquire', 'release'],
  init: () => free(-Infinity),
  step,
  key: ({ last, holder, token, not }) => {
    return holder === null ? String(last) : `${last} ${token ?? '?'} ${tag(holder)} ${not.join(' ')}`;
  },
  partition: partitionByKey,
  operationClass(operation) {
    const { f, input, outcome } = operation;
    const owner = tag(input.owner);
    if (f === 'release') return `r${wasRefused(operation) ? '!' : ''}${operation.input.token} ${owner}`;
    // All refused acquires behave alike, so their owner does not matter.
    return wasRefused(operation) ? 'a!' : `a${outcome === 'ok' ? operation.output.token : '?'} ${owner}`;
  },
  readonly: (operation) => operation.f === 'acquire' && wasRefused(operation),
  describe(operation) {
    const { f, input } = operation;
    const refused = wasRefused(operation);
    if (f === 'release') {
      return describeOperation(operation, `${input.token} ${byOwner(input.owner)}`, refused ? 'refused' : 'released');
    }
    const got = operation.outcome === 'info' || refused ? 'refused' : `token ${operation.output.token}`;
    return describeOperation(operation, byOwner(input.owner), got);
  },
  describeState({ last, holder, token, not }) {
    const above = last === -Infinity ? '' : ` above ${last}`;
    if (holder === null) return above === '' ? 'free' : `free, last token ${last}`;
    if (token !== undefined) return `held ${byOwner(holder)} with token ${token}`;
    const excluded = not.length === 0 ? '' : `, not ${not.join(' or ')}`;
    return `held ${byOwner(holder)} with a token${above} that nobody saw${excluded}`;
  },
};

const free = (last: number): Fence => ({ last, holder: null, token: undefined, not: [] });

function step(state: Fence, operation: Operation<FencedLockOps>): readonly Fence[] {
  const refused = wasRefused(operation);
  if (operation.f === 'release') return afterRelease(state, operation.input, refused);
  if (refused) return state.holder === null ? [] : [state];
  if (state.holder !== null) return [];
  const { owner } = operation.input;
  if (operation.outcome === 'info') return [{ ...state, holder: owner }];
  const { token } = operation.output;
  return token !== null && token > state.last ? [{ last: token, holder: owner, token, not: [] }] : [];
}

function afterRelease(
  state: Fence,
  { owner, token }: { readonly owner: Owner; readonly token: number },
  refused: boolean,
): readonly Fence[] {
  const unseen = state.token === undefined;
  const fits = unseen ? token > state.last && !state.not.includes(token) : token === state.token;
  const granted = state.holder === owner && fits;
  if (!refused) return granted ? [free(token)] : [];
  if (!granted) return [state];
  // No client received the token, and this refusal shows what it is not.
  return unseen ? [{ ...state, not: [...state.not, token].sort((a, b) => a - b) }] : [];
}

/** The holder with its count, and the greatest token so far. `isOwn`: the holder has got that token. */
export interface FencedHolding {
  readonly holding: Holding;
  readonly last: number;
  readonly isOwn: boolean;
}

/**
 * The fenced locks of Jepsen's Hazelcast test. Unlike with `fencedLock`, a release needs only the owner, so a client can
 * release a lock whose token it never saw. A holder that acquires again gets the same token.
 */
function fencedMutexOf(name: string, summary: string, isReentrant: boolean): Model<LockOps, FencedHolding> {
  const tokenOf = (operation: Operation<LockOps>): number | undefined =>
    (operation.f === 'acquire' && operation.outcome === 'ok' ? operation.output.token : undefined) ?? undefined;
  return {
    name,
    summary,
    fs: ['acquire', 'release'],
    init: () => ({ holding: null, last: -Infinity, isOwn: false }),
    step(state, operation) {
      const { holding, last, isOwn } = state;
      if (!isReentrant && holding !== null && operation.f === 'acquire') return wasRefused(operation) ? [state] : [];
      const token = tokenOf(operation);
      if (token !== undefined && (isOwn ? token !== last : token <= last)) return [];
      return reentrantMutex.step(holding, operation).map((next) => {
        // A holder that never saw its token has still used one up.
        const isSkipped = holding !== null && next === null && !isOwn && Number.isSafeInteger(last);
        const highest = isSkipped ? last + 1 : (token ?? last);
        return { holding: next, last: highest, isOwn: next !== null && (isOwn || token !== undefined) };
      });
    },
    key: ({ holding, last, isOwn }) => `${last}${isOwn ? '!' : ''} ${reentrantMutex.key(holding)}`,
    partition: partitionByKey,
    operationClass: (operation) => `${tokenOf(operation)} ${lockClass(operation)}`,
    readonly: wasRefused,
    describe(operation) {
      const token = tokenOf(operation);
      if (token === undefined) return describeLockOperation(operation);
      return describeOperation(operation, byOwner(operation.input.owner), `token ${token}`);
    },
    describeState({ holding, last, isOwn }) {
      const token = last === -Infinity ? '' : `, ${isOwn ? 'with' : 'last'} token ${last}`;
      return `${holding === null ? 'free' : `held ${byOwner(holding.owner)}`}${token}`;
    },
  };
}

export const fencedMutex = fencedMutexOf(
  'fenced-mutex',
  'A lock whose acquires return increasing tokens; a release needs only the owner.',
  false,
);
export const reentrantFencedMutex = fencedMutexOf(
  'reentrant-fenced-mutex',
  'A fenced mutex that its owner may acquire again, with the same token.',
  true,
);

/** Whether the operation was refused. If its outcome is unknown, a refusal had no effect and need not be placed. */
function wasRefused(operation: Operation<LockOps>): boolean {
  if (operation.outcome === 'info') return false;
  if (operation.f === 'release') return operation.output.released === false;
  return operation.output.acquired === false || operation.output.token === null;
}

function lockClass(operation: Operation<LockOps>): string {
  return `${operation.f}${wasRefused(operation) ? '!' : ''} ${tag(operation.input.owner)}`;
}

function describeLockOperation(operation: Operation<LockOps>): string {
  const done = operation.f === 'acquire' ? 'acquired' : 'released';
  return describeOperation(operation, byOwner(operation.input.owner), wasRefused(operation) ? 'refused' : done);
}

const byOwner = (owner: Owner): string => `by ${scalarText(owner)}`;
