/**
 * Public entry of the histories folder: events, well-formedness rules, pairing into operations, file formats, and the
 * store of recorded runs. This folder does not depend on clusters, models or verdicts.
 */

export type { Decoded } from './codecs/decoded.ts';
export type { Assumptions, Doubt } from './codecs/doubts.ts';
export { encodeEdn } from './codecs/edn-encode.ts';
export {
  type DecodedHistory,
  type DecodeOptions,
  decodeHistory,
  type HistoryFormat,
  historyFormats,
} from './codecs/index.ts';
export { decodeJsonl, encodeJsonl, encodeOp } from './codecs/jsonl.ts';
export type { MappedOperation, Mapping, PairedRecords } from './codecs/mapping/mapping.ts';
export type { RowKind } from './codecs/row-kinds.ts';
export type { Columns } from './codecs/tables/columns.ts';
export { assertWellFormed, HistoryBuilder } from './history.ts';
export { assertFits } from './misfit.ts';
export type { Invocation, Op, Operation, OpType, Output, Process, Vocabulary } from './op.ts';
export { operationsOf } from './operations.ts';
export { fittingModels, knownVocabularies, suggestModel } from './shapes.ts';
export * from './store.ts';
export type {
  AppendListOps,
  BankOps,
  BarrierOps,
  ConfigurationOps,
  CounterOps,
  DiscoveryOps,
  EchoOps,
  Element,
  FencedLockOps,
  GrowOnlySetOps,
  Key,
  KvOps,
  LeadershipOps,
  ListAppendOps,
  LockOps,
  LockServiceOps,
  LogOps,
  MutableSetOps,
  MvccOps,
  Owner,
  PriorityQueueOps,
  QueueOps,
  QuorumOps,
  RegisterKey,
  RegisterOps,
  RegisterValue,
  SemaphoreOps,
  SetOps,
  StackOps,
  TxnRegisterOps,
  UniqueIdsOps,
} from './vocabularies.ts';
