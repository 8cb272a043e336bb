/**
 * What a power failure did to the files of a node, as the history and a finding store it. The disks make these records
 * (harness/environments/sim/disk-log.ts), and harness/runner/verdict/disk-loss.ts chooses the one that a failure shows.
 */
import { isObject, type Json } from '../harness/core/json.ts';

/** The power failure that fits a violation best. It need not be the cause. */
export type DiskLoss = DiskRecord & {
  /** When the power failure was decided. */
  readonly timeNs: number;
  /** When it had happened, if the run has recorded that. */
  readonly doneNs?: number;
  /** The number of kills and power failures among which it was chosen. */
  readonly crashes: number;
  /** The loss and the missing sync, and then remarks. */
  readonly sentences: readonly string[];
};

export type DiskRecord = {
  readonly node: string;
  /** A few files. Those with a loss come first, and data files before text logs. */
  readonly files: readonly FileRecord[];
  /** The number of further files with a loss. */
  readonly moreFiles?: number;
};

/** Files that have replaced each other under one name share a record. */
export type FileRecord = {
  /** From the data directory, or else absolute. That of a directory ends with a slash. */
  readonly path: string;
  /** The program has never synced it, and has only appended text. */
  readonly isLikeTextLog?: true;
  /** A failed sync has dropped some of its writes. */
  readonly hasDroppedWrites?: true;
  /** The crash has kept a part of a lost write. */
  readonly isTorn?: true;
  /** ext4 would have stored each lost change of its name, with a later sync or after 5 s. */
  readonly ext4KeepsName?: true;
  /** ext4 would have stored a lost write, because the file has replaced another one or its own content (auto_da_alloc). */
  readonly ext4KeepsData?: true;
  readonly lost: readonly LostChange[];
  /** Its last calls since the previous power failure, and the first lost change of its name. */
  readonly calls: readonly DiskCall[];
};

/** Changes of one file that a crash has undone. A truncation counts as a write. */
export type LostChange = {
  readonly call: 'write' | 'creation' | 'rename' | 'removal';
  readonly file: string;
  /** The new name of a rename. */
  readonly to?: string;
  readonly times: number;
};

export type DiskCall = {
  readonly call: LostChange['call'] | 'truncation' | 'sync' | 'failed sync';
  /** Counts the calls of all files of the disk. A sync counts when it ends. */
  readonly order: number;
  /** The time from the call to the power failure. */
  readonly ageMs: number;
  /** The path at the time of the call, if it was another one. */
  readonly file?: string;
  /** The new path of a rename. */
  readonly to?: string;
  /** The rename has replaced another file. */
  readonly replaces?: true;
  /** The range that was written, cut off or synced. */
  readonly position?: number;
  readonly bytes?: number;
  /** Missing for syncs. `durable` was safe before, `kept` has survived without a sync, and `lost` is gone in whole or in part. */
  readonly fate?: 'durable' | 'kept' | 'lost';
};

type Value = Json | undefined;

const isText = (value: Value): boolean => typeof value === 'string';
const isListOf = (list: Value, fits: (one: Value) => boolean): boolean => Array.isArray(list) && list.every(fits);

const isChange = (one: Value): boolean =>
  isObject(one) && [one.call, one.file, one.to ?? ''].every(isText) && Number.isFinite(one.times);

const isCall = (one: Value): boolean =>
  isObject(one) &&
  [one.call, one.file ?? '', one.to ?? '', one.fate ?? ''].every(isText) &&
  [one.order, one.ageMs, one.position ?? 0, one.bytes ?? 0].every(Number.isFinite);

const isFile = (one: Value): boolean =>
  isObject(one) && isText(one.path) && isListOf(one.lost, isChange) && isListOf(one.calls, isCall);

export const isDiskRecord = (one: Value): one is DiskRecord =>
  isObject(one) && isText(one.node) && isListOf(one.files, isFile) && Number.isFinite(one.moreFiles ?? 0);

export const isDiskLoss = (one: Value): one is DiskLoss =>
  isObject(one) && isListOf(one.sentences, isText) && Number.isFinite(one.timeNs) && isDiskRecord(one);
