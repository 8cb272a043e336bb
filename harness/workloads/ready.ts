/**
 * The workloads that users choose for their own targets, exported by the package as `workloads`. Each is a function
 * with options, such as `workloads.bank({ accounts: 5 })`. To add one, create a file in this folder, export it here,
 * and add a row to docs/2-basics/workloads.md.
 */
export { type BankOptions, bank } from './bank.ts';
export { type ConsensusOptions, consensus } from './consensus.ts';
export { type CounterOptions, counter } from './counter.ts';
export { type LeadershipOptions, leadership } from './leadership.ts';
export { type LogOptions, log } from './log.ts';
export { fencedLock, type MutexOptions, mutex } from './mutex.ts';
export { type QueueOptions, queue } from './queue.ts';
export { type RegistersOptions, registers } from './registers.ts';
export { type SetOptions, set } from './set.ts';
export { type ListAppendOptions, listAppend } from './transactions.ts';
export { type UniqueIdsOptions, uniqueIds } from './unique-ids.ts';
