/**
 * The workloads `mutex`, `fenced-lock` and `reentrant-lock`, for locks that never expire: clients acquire and release
 * locks, each of which must be linearizable. A refused acquire means that another client holds the lock. For locks that
 * expire, use the workload `lock`.
 */
import { linearizable } from '../../checkers/linearizable/index.ts';
import { fencedLock as fencedLockModel, ownerAwareMutex, reentrantFencedMutex } from '../../checkers/models/locks.ts';
import type { Invocation, Vocabulary } from '../../histories/op.ts';
import type { FencedLockOps, Key, LockOps, Owner } from '../../histories/vocabularies.ts';
import { msToNs } from '../core/time.ts';
import { react } from '../generators/basic.ts';
import type { ClientEvent, Generator, Thread } from '../generators/generator.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { RETRY_DELAY_MS } from './ending.ts';
import { type FinalKeys, keyIn } from './final-keys.ts';
import type { Workload, WorkloadOptions } from './workload.ts';

export interface MutexOptions {
  /** Default: `mutex`, or `fenced-lock`. */
  readonly name?: string;
}

/**
 * An acquire shows whether a lock has kept its holder and its token. A lock may rightly stay taken for ever, so this needs
 * a system that says so in an answer, and neither waits nor fails.
 */
const finalKeys: FinalKeys = {
  keysOf: keyIn('key', { writes: ['acquire'] }),
  mayWrite: (history) =>
    history.some(({ type, f, value }) => type === 'ok' && f === 'acquire' && isRefusal(Object(value))),
  write: (key, { value }) => ({ f: 'acquire', value: { key, owner: String(value) } }),
};

const isRefusal = (output: LockEvent['output']): boolean => output?.acquired === false || output?.token === null;

/** Locks that never expire. Only one client at a time may hold a lock, and only its owner can release it. */
export const mutex = ({ name = 'mutex' }: MutexOptions = {}): Workload<LockOps> => ({
  name,
  summary: 'Clients acquire and release locks: only one client at a time may hold a lock.',
  model: ownerAwareMutex.name,
  generator: (options) => lockUsers(plain, options),
  finalGenerator: () => finalLocks(plain),
  finalKeys,
  checkers: ({ bounds }) => [linearizable(ownerAwareMutex, bounds)],
});

/**
 * Like `mutex`, with fencing tokens: every successful acquire returns a token that is greater than all earlier ones of
 * the lock, and the release has to pass it.
 */
export const fencedLock = ({ name = 'fenced-lock' }: MutexOptions = {}): Workload<FencedLockOps> => ({
  name,
  summary: 'Clients acquire and release locks: every acquire must return a greater token.',
  model: fencedLockModel.name,
  generator: (options) => lockUsers(fenced, options),
  finalGenerator: () => finalLocks(fenced),
  finalKeys,
  checkers: ({ bounds }) => [linearizable(fencedLockModel, bounds)],
});

/**
 * Like `mutex`, but holders acquire their lock again. An acquire returns a `token`, which is null if it is refused. A
 * holder gets the same token again, and the next holder a greater one.
 */
export const reentrantLock: Workload<LockOps> = {
  name: 'reentrant-lock',
  summary: 'Holders acquire their lock again: it must stay theirs until they have released it as often.',
  model: reentrantFencedMutex.name,
  inputs: ({ fields, key, name }) => ({ acquire: fields({ key, owner: name }), release: fields({ key, owner: name }) }),
  generator: (options) => lockUsers(plain, options, MOST_HOLDS),
  finalGenerator: () => finalLocks(plain),
  finalKeys,
  checkers: ({ bounds }) => [linearizable(reentrantFencedMutex, bounds)],
};

const MOST_HOLDS = 3;
/** The share of a holder's operations that acquire its lock again. Below one half, so that it soon frees the lock. */
const REENTRY_SHARE = 0.4;

/** A lock that a thread holds, or may hold because the outcome of its acquire is unknown. */
interface Held {
  readonly key: Key;
  readonly owner: Owner;
  /** Null if the workload has no tokens, or if the outcome of the acquire is unknown. */
  readonly token: number | null;
  /** How many releases it needs at most. */
  readonly holds: number;
}

/** An event of either vocabulary, with the fields that both have. */
interface LockEvent {
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  readonly f: 'acquire' | 'release';
  readonly thread: Thread;
  readonly time: number;
  readonly input: { readonly key?: Key; readonly owner: Owner };
  readonly output?: { readonly acquired?: boolean; readonly released?: boolean; readonly token?: number | null };
}

/** The operations of one of the two vocabularies. */
interface Dialect<V extends Vocabulary> {
  acquire(key: Key, owner: Owner): Invocation<V>;
  /** Undefined if the client cannot release the lock, because it does not know the token. */
  release(held: Held): Invocation<V> | undefined;
  read(event: ClientEvent<V>): LockEvent;
}

const plain: Dialect<LockOps> = {
  acquire: (key, owner) => ({ f: 'acquire', value: { key, owner } }),
  release: ({ key, owner }) => ({ f: 'release', value: { key, owner } }),
  read: (event) => event,
};

const fenced: Dialect<FencedLockOps> = {
  acquire: (key, owner) => ({ f: 'acquire', value: { key, owner } }),
  release: ({ key, owner, token }) => (token === null ? undefined : { f: 'release', value: { key, owner, token } }),
  read: (event) => event,
};

/** The lock that a thread holds after one of its events. */
function heldAfter(held: Held | undefined, { type, f, input, output }: LockEvent): Held | undefined {
  if (type === 'invoke') return held;
  if (f === 'release') {
    // Retry a release that failed or has an unknown outcome. Otherwise the lock may stay taken until the end of the run.
    if (type !== 'ok' || held === undefined) return held;
    return held.holds > 1 && output?.released !== false ? { ...held, holds: held.holds - 1 } : undefined;
  }
  const again = held?.key === input.key && held?.owner === input.owner ? held : undefined;
  if (type === 'fail' || input.key === undefined) return again;
  if (isRefusal(output)) return again;
  return { key: input.key, owner: input.owner, token: output?.token ?? null, holds: (again?.holds ?? 0) + 1 };
}

interface State {
  /** The locks in use. `left` is the number of acquires until the lock is replaced by a new one. */
  readonly locks: readonly { readonly key: number; readonly left: number }[];
  readonly nextKey: number;
  readonly held: ReadonlyMap<Thread, Held>;
}

/**
 * An acquire with an unknown outcome may hold its lock until the end of the run. After this many more acquires, it is
 * replaced.
 */
const ACQUIRES_IN_DOUBT = 10;

function lockUsers<V extends Vocabulary>(
  { acquire, release, read }: Dialect<V>,
  { keyCount, opsPerKey }: WorkloadOptions,
  mostHolds = 1,
): Generator<Invocation<V>> {
  const acquires = Math.ceil(opsPerKey / 2);
  const locks = Array.from({ length: keyCount }, (_, key) => ({ key, left: acquires }));
  return react<V, State>(
    { locks, nextKey: keyCount, held: new Map() },
    {
      next(state, context, thread) {
        const held = state.held.get(thread);
        if (held !== undefined && held.holds < mostHolds && context.random.chance(REENTRY_SHARE))
          return { op: acquire(held.key, held.owner), state };
        const end = held && release(held);
        if (end !== undefined) return { op: end, state };
        const at = context.random.int(state.locks.length);
        const { key, left } = state.locks[at] as State['locks'][number];
        const op = acquire(key, String(context.process(thread)));
        if (left > 1) return { op, state: { ...state, locks: state.locks.with(at, { key, left: left - 1 }) } };
        const fresh = { key: state.nextKey, left: acquires };
        return { op, state: { ...state, locks: state.locks.with(at, fresh), nextKey: state.nextKey + 1 } };
      },
      update(state, event) {
        const lockEvent = read(event);
        const before = state.held.get(lockEvent.thread);
        const after = heldAfter(before, lockEvent);
        const isInDoubt = lockEvent.type === 'info' && lockEvent.f === 'acquire';
        const locks = isInDoubt ? replacedSoon(state.locks, lockEvent.input.key) : state.locks;
        if (after === before && locks === state.locks) return state;
        const held = new Map(state.held);
        if (after === undefined) held.delete(lockEvent.thread);
        else held.set(lockEvent.thread, after);
        return { ...state, locks, held };
      },
    },
  );
}

const replacedSoon = (locks: State['locks'], key: Key | undefined): State['locks'] =>
  locks.map((lock) => (lock.key === key ? { key: lock.key, left: Math.min(lock.left, ACQUIRES_IN_DOUBT) } : lock));

interface FinalState {
  readonly attempt: number;
  readonly held: Held | undefined;
  readonly isFinished: boolean;
  readonly notBefore: number;
}

/** Every client thread has to acquire and release a lock of its own. Each attempt uses a new lock. */
function finalLocks<V extends Vocabulary>({ acquire, release, read }: Dialect<V>): Generator<Invocation<V>> {
  return clients(
    eachThread(
      react<V, FinalState>(
        { attempt: 0, held: undefined, isFinished: false, notBefore: 0 },
        {
          next(state, context, thread) {
            if (state.isFinished) return null;
            const at = state.notBefore;
            const end = state.held && release(state.held);
            if (end !== undefined) return { op: end, state, at };
            const op = acquire(`final-${thread}-${state.attempt}`, String(context.process(thread)));
            return { op, state: { ...state, attempt: state.attempt + 1 }, at };
          },
          update(state, event) {
            const lockEvent = read(event);
            if (lockEvent.type === 'invoke') return state;
            const isOk = lockEvent.type === 'ok';
            if (isOk && lockEvent.f === 'release') return { ...state, isFinished: true };
            const notBefore = isOk ? 0 : lockEvent.time + msToNs(RETRY_DELAY_MS);
            // After an unknown outcome the lock is left behind, because its release may rightly fail for ever.
            const held = lockEvent.type === 'info' ? undefined : heldAfter(state.held, lockEvent);
            return { ...state, held, notBefore };
          },
        },
      ),
    ),
  );
}
