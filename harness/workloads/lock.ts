/**
 * The lock workload: clients acquire locks that expire after a time to live (TTL), renew them, and release them or
 * crash. The checkers verify that two clients never believe to hold the same lock, that tokens grow, and that the lock
 * of a crashed client becomes free when its TTL is over, but not earlier. At the end, every client must get a new lock,
 * and every lock of the load must be free again.
 */

import type { Checker } from '../../checkers/checker.ts';
import { linearizableAs } from '../../checkers/locks/attempts.ts';
import { belief } from '../../checkers/locks/belief.ts';
import { expiryWith } from '../../checkers/locks/expiry.ts';
import { leaseModel } from '../../checkers/locks/lease-model.ts';
import { tokenOrder } from '../../checkers/locks/tenures.ts';
import type { Invocation, Op } from '../../histories/op.ts';
import type { ExclusiveLockOps, LockingOps, LockServiceOps } from '../../histories/vocabularies.ts';
import { lockSettings } from '../../targets/locks/settings.ts';
import type { Settings } from '../../targets/settings.ts';
import type { Random } from '../core/random.ts';
import { msToNs } from '../core/time.ts';
import { from, repeat, unfold } from '../generators/basic.ts';
import { sequence } from '../generators/composition.ts';
import type { Generator, GeneratorContext, GeneratorEvent, Next } from '../generators/generator.ts';
import { any, clients, eachThread } from '../generators/threads.ts';
import { hasWorked, retryAllSteps, retryUntilOk } from './ending.ts';
import { type FinalKeys, keyIn } from './final-keys.ts';
import type { Forms, Inputs } from './forms.ts';
import type { Workload } from './workload.ts';

type LockInvocation = Invocation<LockingOps>;

const LEASE_SETTINGS = { 'ttl-ms': lockSettings['ttl-ms'], renewal: lockSettings.renewal, holder: lockSettings.holder };

export const lockWorkload: Workload<LockingOps> = {
  name: 'lock',
  summary: 'Clients acquire, renew and release locks, or crash: at most one at a time may believe to hold a lock.',
  settings: LEASE_SETTINGS,
  operationCost: 2,
  inputs(forms) {
    const { fields, text, resource } = forms;
    return { ...exclusiveInputs(forms), isLocked: resource, info: resource, list: fields({ prefix: text }) };
  },
  generator({ keyCount, settings }) {
    return eachThread(lockHolder({ ...holderOptions(keyCount, settings), asks: true }));
  },
  finalGenerator({ keyCount, settings, history = [] }) {
    const ttlMs = ttlOf(settings);
    const ownLock = sequence(ownLocks(ttlMs, history), ...finalQueries.map((query) => retryUntilOk(query)));
    return clients(sequence(eachThread(ownLock), everyLock(keyCount, ttlMs)));
  },
  finalKeys: leasedKeys('tryAcquire'),
  checkers: ({ settings, bounds, reproduction }) => [
    forLockingOps(tokenOrder),
    forLockingOps(belief({ areCareful: settings.holder !== 'trusting' })),
    linearizableAs(leaseModel, bounds),
    forLockingOps(expiryWith((reproduction?.messages.length ?? 0) > 0)),
  ],
};

/** The same load for locks without ordered tokens and without queries, such as Redlock. */
export const exclusiveLockWorkload: Workload<ExclusiveLockOps> = {
  name: 'exclusive-lock',
  summary: 'Clients acquire, renew and release locks, or crash: at most one at a time may believe to hold a lock.',
  settings: LEASE_SETTINGS,
  operationCost: 2,
  inputs: exclusiveInputs,
  generator: ({ keyCount, settings }) =>
    onlyExclusive(eachThread(lockHolder({ ...holderOptions(keyCount, settings), asks: false }))),
  finalGenerator({ keyCount, settings, history = [] }) {
    const ttlMs = ttlOf(settings);
    return onlyExclusive(clients(sequence(eachThread(ownLocks(ttlMs, history)), everyLock(keyCount, ttlMs))));
  },
  finalKeys: leasedKeys('tryAcquire'),
  checkers: ({ settings }) => [forLockingOps(belief({ areCareful: settings.holder !== 'trusting' }))],
};

/** These generators draw no queries, which the compiler cannot see. */
const onlyExclusive = (generator: Generator<LockInvocation>) =>
  generator as unknown as Generator<Invocation<ExclusiveLockOps>>;

const holderOptions = (keyCount: number, settings: Settings) => ({
  resources: lockNames(keyCount),
  ttlMs: ttlOf(settings),
  renews: settings.renewal !== 'off',
});

/** After the load, every lock must be free again. */
const everyLock = (keyCount: number, ttlMs: number) =>
  any(...lockNames(keyCount).map((resource) => retryUntilOk(attemptsOn(resource, ttlMs))));

/**
 * Adapts a checker for histories that have only lock operations. The checkers accept more operations, such as `runJob`,
 * which do not occur here.
 */
function forLockingOps<V extends ExclusiveLockOps>(checker: Checker<LockServiceOps>): Checker<V> {
  return { ...checker, check: (history, signal) => checker.check(history as readonly Op<LockServiceOps>[], signal) };
}

export const ttlOf = (settings: Settings): number => Number(settings['ttl-ms']);

const TTL_STEPS = 6;
const LONGEST_RETRY_TTL_MS = 2_000;

/**
 * The TTL of an attempt in the recovery, from 1 on. It doubles, because all clients retry at once: in a healthy but slow
 * cluster, a short lease would run out before its work in every attempt. Then it begins again, because a system may
 * refuse long leases.
 */
export const finalTtlMs = (ttlMs: number, attempt: number): number =>
  Math.max(ttlMs, Math.min(ttlMs * 2 ** ((attempt - 1) % TTL_STEPS), LONGEST_RETRY_TTL_MS));

/** For resources that the function `write`, or `acquire`, locks for a TTL, and that the function `read` reads, if there is one. */
export function leasedKeys(write: string, read?: string): FinalKeys {
  return {
    hasLeases: true,
    keysOf: keyIn('resource', { reads: read === undefined ? [] : [read], writes: [write, 'acquire'] }),
    read: (resource) => (read === undefined ? undefined : { f: read, value: { resource } }),
    write: (resource, { last, owner, attempt }) => ({
      f: write,
      value: { resource, owner, ttlMs: finalTtlMs(Number(Object(last.value).ttlMs), attempt) },
    }),
  };
}

/** In the recovery, each client calls the function `f` on a resource of its own until it succeeds, and then reads. */
export function finalLeasedWork<F extends 'increment' | 'runJob'>(f: F, ttlMs: number) {
  type Work = { f: F; value: LockServiceOps['increment']['input'] } | Invocation<Pick<LockServiceOps, 'read'>>;
  // Every attempt uses a new resource, because the lock of a failed attempt can stay taken for a whole TTL.
  const attempts = unfold<number, Work>(1, {
    next: (attempt, context, thread) => {
      const owner = String(context.process(thread));
      const value = { resource: `final-${thread}-${attempt}`, owner, ttlMs: finalTtlMs(ttlMs, attempt) };
      return { op: { f, value }, state: attempt + 1 };
    },
  });
  const reads = from<Work>((_context, thread) => ({
    f: 'read',
    value: { resource: `final-${thread}-1` },
  }));
  return clients(eachThread(sequence(retryUntilOk(attempts), retryUntilOk(reads))));
}

const lockNames = (count: number): readonly string[] => Array.from({ length: count }, (_, index) => `lock-${index}`);

/** Attempts to acquire one lock, each on any free thread. */
const attemptsOn = (resource: string, ttlMs: number) =>
  from<LockInvocation>((context, thread) => tryAcquire(resource, ttlMs, context.process(thread)));

const tryAcquire = (resource: string, ttlMs: number, process: number | 'nemesis'): LockInvocation => ({
  f: 'tryAcquire',
  value: { resource, owner: String(process), ttlMs },
});

/**
 * These operations are rare during the load, so that possibly none succeeds under faults. The end makes sure that each
 * does.
 */
const finalQueries = [
  repeat<LockInvocation>({ f: 'info', value: { resource: 'final' } }),
  repeat<LockInvocation>({ f: 'isLocked', value: { resource: 'final' } }),
  repeat<LockInvocation>({ f: 'list', value: { prefix: 'final' } }),
];

/**
 * Takes a lock, and then uses one with each other kind of operation that has worked. Every attempt uses a new lock, because
 * an earlier attempt with unknown outcome may hold its lock.
 */
function ownLocks(ttlMs: number, history: readonly Op[]): Generator<LockInvocation> {
  const kinds = (['acquire', 'renew', 'release', 'crash'] as const).filter((f) => hasWorked(history, f));
  const withLock = (f: (typeof kinds)[number] | 'tryAcquire') =>
    retryAllSteps<LockingOps>((attempt, context, thread) => {
      const claimed = { resource: `final-${thread}-${f}-${attempt}`, owner: String(context.process(thread)) };
      const leased = { ...claimed, ttlMs: finalTtlMs(ttlMs, attempt) };
      if (f === 'acquire') return [{ f, value: { ...leased, timeoutMs: leased.ttlMs } }];
      const taking = { f: 'tryAcquire', value: leased } as const;
      if (f === 'tryAcquire') return [taking];
      return [taking, f === 'renew' ? { f, value: leased } : { f, value: claimed }];
    });
  return sequence(withLock('tryAcquire'), ...kinds.map(withLock));
}

interface HolderOptions {
  readonly resources: readonly string[];
  readonly ttlMs: number;
  readonly renews: boolean;
  /** Whether idle clients sometimes ask who holds a lock. */
  readonly asks: boolean;
}

/** How a client gives up its lock. */
type Ending = 'release' | 'crash';

/** What a client thread does now. Times are in nanoseconds since the run began. */
type State =
  | { readonly is: 'idle'; readonly until: number }
  | { readonly is: 'acquiring'; readonly resource: string }
  | {
      readonly is: 'holding';
      readonly resource: string;
      readonly renewAt: number;
      readonly until: number;
      readonly ending: Ending;
    };

/** The share of idle clients that query a lock instead of acquiring one. */
const QUERY_SHARE = 0.15;
/** The share of holders that crash instead of releasing the lock. It is high enough that locks expire all the time. */
const CRASH_SHARE = 0.2;
const RENEWALS_PER_TTL = 3;
/** The longest time that a lock is held, in TTLs. Half of the holders use the short one, half the long one. */
const SHORT_HOLD = 0.2;
const LONG_HOLD = 2.5;
const MAX_IDLE_MS = 40;

/**
 * The operations of one client thread. It acquires a lock, renews it every third of the TTL, and finally releases it or
 * crashes. Sometimes it only queries a lock. Completions tell it whether it has got the lock and still holds it.
 */
function lockHolder(options: HolderOptions): Generator<LockInvocation> {
  return new LockHolder(options, { is: 'idle', until: 0 });
}

class LockHolder implements Generator<LockInvocation> {
  private readonly options: HolderOptions;
  private readonly state: State;

  constructor(options: HolderOptions, state: State) {
    this.options = options;
    this.state = state;
  }

  op(context: GeneratorContext): Next<LockInvocation> {
    const thread = context.threads[0];
    if (thread === undefined) return null;
    const { state } = this;
    if (context.free.length === 0 || state.is === 'acquiring') {
      return { scheduled: 'pending', until: Number.POSITIVE_INFINITY, rest: this };
    }
    const time = nextTime(state);
    if (time > context.time) return { scheduled: 'pending', until: time, rest: this };
    return { scheduled: { thread, time: context.time, op: this.nextOperation(context, state) }, rest: this };
  }

  update(context: GeneratorContext, { type, time, op }: GeneratorEvent<LockInvocation>): Generator<LockInvocation> {
    const next = this.stateAfter({ type, time, op }, context.random);
    return next === this.state ? this : new LockHolder(this.options, next);
  }

  private nextOperation(context: GeneratorContext, state: Exclude<State, { is: 'acquiring' }>): LockInvocation {
    const { ttlMs, resources, asks } = this.options;
    const { random } = context;
    const owner = String(context.process(context.threads[0] ?? 0));
    if (state.is === 'holding') {
      const { resource } = state;
      if (state.until > state.renewAt) return { f: 'renew', value: { resource, owner, ttlMs } };
      return { f: state.ending, value: { resource, owner } };
    }
    const resource = random.pick(resources);
    if (asks && random.chance(QUERY_SHARE)) return queryOf(resource, random);
    if (random.chance(0.5)) return { f: 'tryAcquire', value: { resource, owner, ttlMs } };
    return { f: 'acquire', value: { resource, owner, ttlMs, timeoutMs: ttlMs } };
  }

  private stateAfter(
    { type, time, op }: Pick<GeneratorEvent<LockInvocation>, 'type' | 'time' | 'op'>,
    random: Random,
  ): State {
    const { state } = this;
    if (type === 'invoke') {
      if (op.f === 'tryAcquire' || op.f === 'acquire') return { is: 'acquiring', resource: op.value.resource };
      // The next renewal is counted from when this one was sent, because the lease begins then, too.
      return state.is === 'holding' && op.f === 'renew' ? { ...state, renewAt: this.renewAt(time) } : state;
    }
    if (type === 'ok' && state.is === 'acquiring') return this.holding(state.resource, time, random);
    if (type === 'ok' && op.f === 'renew') return state;
    return { is: 'idle', until: time + msToNs(random.float() * MAX_IDLE_MS) };
  }

  private holding(resource: string, time: number, random: Random): State {
    const ttls = random.chance(0.5) ? SHORT_HOLD : LONG_HOLD;
    const until = time + msToNs(random.float() * ttls * this.options.ttlMs);
    const ending: Ending = random.chance(CRASH_SHARE) ? 'crash' : 'release';
    return { is: 'holding', resource, renewAt: this.renewAt(time), until, ending };
  }

  private renewAt(time: number): number {
    const { renews, ttlMs } = this.options;
    return renews ? time + msToNs(ttlMs / RENEWALS_PER_TTL) : Number.POSITIVE_INFINITY;
  }
}

function nextTime(state: Exclude<State, { is: 'acquiring' }>): number {
  return state.is === 'idle' ? state.until : Math.min(state.renewAt, state.until);
}

function queryOf(resource: string, random: Random): LockInvocation {
  const draw = random.float();
  if (draw < 0.6) return { f: 'info', value: { resource } };
  return draw < 0.9 ? { f: 'isLocked', value: { resource } } : { f: 'list', value: { prefix: resource } };
}

function exclusiveInputs({ fields, lease, holder, milliseconds }: Forms): Inputs {
  const acquire = fields({ ...lease.shape, timeoutMs: milliseconds });
  return { tryAcquire: lease, acquire, renew: lease, release: holder, crash: holder };
}
