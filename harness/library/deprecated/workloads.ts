/** The export `workloads`: the ready workloads, and the members that it had in release 85fa564. */
import type { Invocation, Vocabulary } from '../../../histories/op.ts';
import type { Generator } from '../../generators/generator.ts';
import { describedWorkloads, forUsers } from '../../workloads/described.ts';
import { workloads as byName } from '../../workloads/index.ts';
import type * as ready from '../../workloads/ready.ts';
import type { Workload, WorkloadOptions } from '../../workloads/workload.ts';

/** The options had no `nodes` in the release, and these workloads do not read it. */
type Options = Omit<WorkloadOptions, 'nodes'> & { readonly nodes?: number };

interface Released<V extends Vocabulary> extends Workload<V> {
  generator(options: Options): Generator<Invocation<V>>;
  finalGenerator(options: Options): Generator<Invocation<V>>;
}

const released = <V extends Vocabulary>(workload: Workload<V>): Released<V> => forUsers(workload);

// An object and no module, because TypeScript before 5.6 cannot read exports whose names have a dash.
/** The built-in workloads, by name. */
export const workloads = {
  ...describedWorkloads,
  /** @deprecated Name the workload: `'register'`. */
  register: released(byName.register),
  /** @deprecated Name the workload: `'rw-register'`. */
  'rw-register': released(byName['rw-register']),
  /** @deprecated Name the workload: `'convergence'`. */
  convergence: released(byName.convergence),
  /** @deprecated Name the workload: `'siblings'`. */
  siblings: released(byName.siblings),
  /** @deprecated Name the workload: `'last-write'`. */
  'last-write': released(byName['last-write']),
  /** @deprecated Name the workload: `'lock'`. */
  lock: released(byName.lock),
  /** @deprecated Name the workload: `'fenced-counter'`. */
  'fenced-counter': released(byName['fenced-counter']),
  /** @deprecated Name the workload: `'scheduler'`. */
  scheduler: released(byName.scheduler),
} as const;

export declare namespace workloads {
  type BankOptions = ready.BankOptions;
  type ConsensusOptions = ready.ConsensusOptions;
  type CounterOptions = ready.CounterOptions;
  type LeadershipOptions = ready.LeadershipOptions;
  type LogOptions = ready.LogOptions;
  type MutexOptions = ready.MutexOptions;
  type QueueOptions = ready.QueueOptions;
  type RegistersOptions = ready.RegistersOptions;
  type SetOptions = ready.SetOptions;
  type ListAppendOptions = ready.ListAppendOptions;
  type UniqueIdsOptions = ready.UniqueIdsOptions;
}
