/**
 * The fenced-writes workload: clients take a lock and write to its resource, without renewing the lock. They go on until
 * a write is refused, or for three times the TTL, so other clients get the lock meanwhile. From the moment when another
 * client has the lock, the fence must refuse the former holder.
 */
import { fencedWrites } from '../../checkers/locks/fenced-writes.ts';
import type { Invocation } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import { msToNs } from '../core/time.ts';
import { react } from '../generators/basic.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { retryAllSteps } from './ending.ts';
import { finalTtlMs, leasedKeys, ttlOf } from './lock.ts';
import type { Workload } from './workload.ts';

type WriteOps = Pick<LockServiceOps, 'tryAcquire' | 'store'>;

/** Times are in nanoseconds since the run began. */
interface Holder {
  /** The resource whose lock the client has got. */
  readonly held: string | null;
  /** When the client gives up the lock. */
  readonly until: number;
  readonly notBefore: number;
}

const WRITES_PER_TTL = 10;
const HELD_TTLS = 3;
/** The pause after a lock was refused or lost. */
const IDLE_MS = 20;

export const fencedWritesWorkload: Workload<WriteOps> = {
  name: 'fenced-writes',
  summary:
    'Clients write under locks that expire: after another client has got the lock, such a write must be refused.',
  inputs: ({ lease, holder }) => ({ tryAcquire: lease, store: holder }),
  answerFields: { tryAcquire: ['token'], store: ['token'] },
  generator: ({ keyCount, settings }) => eachThread(holders(keyCount, ttlOf(settings))),
  finalGenerator: ({ settings }) => clients(eachThread(lastWrite(ttlOf(settings)))),
  finalKeys: leasedKeys('tryAcquire'),
  checkers: () => [fencedWrites],
};

function holders(locks: number, ttlMs: number) {
  const idle: Holder = { held: null, until: 0, notBefore: 0 };
  return react<WriteOps, Holder>(idle, {
    next(state, context, thread) {
      const owner = String(context.process(thread));
      const { held, notBefore } = state;
      const resource = held ?? `lock-${context.random.int(locks)}`;
      const op: Invocation<WriteOps> =
        held === null
          ? { f: 'tryAcquire', value: { resource, owner, ttlMs } }
          : { f: 'store', value: { resource, owner } };
      return { op, state, at: notBefore };
    },
    update(state, { type, f, input, time }) {
      if (type === 'invoke') return state;
      if (type !== 'ok' || (f === 'store' && time > state.until)) return { ...idle, notBefore: time + msToNs(IDLE_MS) };
      const until = f === 'store' ? state.until : time + msToNs(HELD_TTLS * ttlMs);
      return { held: input.resource, until, notBefore: time + msToNs(ttlMs / WRITES_PER_TTL) };
    },
  });
}

/** Takes a new lock and writes once. An earlier attempt with unknown outcome may still hold its lock. */
const lastWrite = (ttlMs: number) =>
  retryAllSteps<WriteOps>((attempt, context, thread) => {
    const claimed = { resource: `final-${thread}-${attempt}`, owner: String(context.process(thread)) };
    return [
      { f: 'tryAcquire', value: { ...claimed, ttlMs: finalTtlMs(ttlMs, attempt) } },
      { f: 'store', value: claimed },
    ];
  });
