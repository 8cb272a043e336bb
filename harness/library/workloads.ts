/** The export `workloads`: the ready workloads, and the types of their options. */
import { describedWorkloads } from '../workloads/described.ts';
import type * as ready from '../workloads/ready.ts';

/** The built-in workloads, by name. */
export const workloads = describedWorkloads;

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
