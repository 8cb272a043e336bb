/**
 * The fenced-counter workload: clients increment counters, each under its lock, by a read and a later write. If a
 * client is delayed, its lock expires, and its write comes late. The counter must refuse such a write by its fencing
 * token, so that no acknowledged increment is lost.
 */

import { linearizableAs } from '../../checkers/locks/attempts.ts';
import { fetchAndAdd, lostUpdates } from '../../checkers/locks/effects.ts';
import type { Invocation } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import { from, unfold } from '../generators/basic.ts';
import { mixWeighted, sequence } from '../generators/composition.ts';
import { rotatingKeys } from '../generators/keys.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { retryUntilOk } from './ending.ts';
import { finalTtlMs, leasedKeys, ttlOf } from './lock.ts';
import type { Workload } from './workload.ts';

export type CounterOps = Pick<LockServiceOps, 'increment' | 'read'>;
type CounterInvocation = Invocation<CounterOps>;

export const fencedCounterWorkload: Workload<CounterOps> = {
  name: 'fenced-counter',
  summary: 'Clients increment counters under locks that can expire: no acknowledged increment may be lost.',
  inputs: ({ lease, resource }) => ({ increment: lease, read: resource }),
  generator({ keyCount, opsPerKey, settings }) {
    const ttlMs = ttlOf(settings);
    return rotatingKeys<CounterInvocation>({
      keyCount,
      opsPerKey,
      generatorOf: (key) => mixWeighted([4, increments(`counter-${key}`, ttlMs)], [1, reads(`counter-${key}`)]),
      keyOf: (op) => Number(op.value.resource.split('-')[1]),
    });
  },
  finalGenerator({ settings }) {
    const ttlMs = ttlOf(settings);
    // Every attempt uses a new counter, because the lock of a failed attempt can stay taken for a whole TTL.
    const finalIncrements = unfold<number, CounterInvocation>(1, {
      next: (attempt, context, thread) => {
        const owner = String(context.process(thread));
        const value = { resource: `final-${thread}-${attempt}`, owner, ttlMs: finalTtlMs(ttlMs, attempt) };
        return { op: { f: 'increment', value }, state: attempt + 1 };
      },
    });
    const finalReads = from<CounterInvocation>((_context, thread) => ({
      f: 'read',
      value: { resource: `final-${thread}-1` },
    }));
    return clients(eachThread(sequence(retryUntilOk(finalIncrements), retryUntilOk(finalReads))));
  },
  finalKeys: leasedKeys('increment', 'read'),
  checkers: ({ bounds }) => [lostUpdates, linearizableAs(fetchAndAdd, bounds)],
};

const increments = (resource: string, ttlMs: number) =>
  from<CounterInvocation>((context, thread) => ({
    f: 'increment',
    value: { resource, owner: String(context.process(thread)), ttlMs },
  }));

const reads = (resource: string) => from<CounterInvocation>(() => ({ f: 'read', value: { resource } }));
