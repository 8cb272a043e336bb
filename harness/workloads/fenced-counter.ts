/**
 * The fenced-counter workload: clients increment counters, each under its lock, by a read and a later write. If a
 * client is delayed, its lock expires, and its write comes late. The counter must refuse such a write by its fencing
 * token, so that no acknowledged increment is lost.
 */

import { linearizableAs } from '../../checkers/locks/attempts.ts';
import { fetchAndAdd, lostUpdates } from '../../checkers/locks/effects.ts';
import type { Invocation } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import { from } from '../generators/basic.ts';
import { mixWeighted } from '../generators/composition.ts';
import { rotatingKeys } from '../generators/keys.ts';
import { finalLeasedWork, leasedKeys, ttlOf } from './lock.ts';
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
  finalGenerator: ({ settings }) => finalLeasedWork('increment', ttlOf(settings)),
  finalKeys: leasedKeys('increment', 'read'),
  checkers: ({ bounds }) => [lostUpdates, linearizableAs(fetchAndAdd, bounds)],
};

const increments = (resource: string, ttlMs: number) =>
  from<CounterInvocation>((context, thread) => ({
    f: 'increment',
    value: { resource, owner: String(context.process(thread)), ttlMs },
  }));

const reads = (resource: string) => from<CounterInvocation>(() => ({ f: 'read', value: { resource } }));
