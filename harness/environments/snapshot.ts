/** What a simulated run can show of its nodes at one instant: their files, and the stacks of unchanged programs. */
import type { NodeId } from '../../targets/runtime.ts';

/** The run is the same with it and without. */
export interface SnapshotRequest {
  /** The snapshot follows all events up to this time. */
  readonly atNs: number;
  /** A node that starts again from this time on shows the files that it finds, because its recovery may change them at once. */
  readonly fromNs: number;
  readonly nodes: readonly NodeId[];
  readonly wantsFiles: boolean;
  /** The runner may make a run again, and only the last one counts. */
  onRun(): void;
  onTaken(snapshot: Snapshot): void;
}

export interface Snapshot {
  /** Earlier than the requested time if the run has ended before, and later if that was during the migrations. */
  readonly timeNs: number;
  readonly nodes: readonly NodeSnapshot[];
}

export interface NodeSnapshot {
  /** The second copy of `n1` is `n1.twin`. */
  readonly node: string;
  readonly state: 'running' | 'paused' | 'down';
  readonly files: DiskFiles;
  /** Those of unchanged programs. */
  readonly processes: readonly ProcessStacks[];
}

/** The directory of each node. */
export const HOME = '/data';

/** By absolute path, each folder before its entries. Hard links share their entry. */
export type DiskFiles = ReadonlyMap<string, DiskEntry>;

export type DiskEntry =
  | ({ readonly type: 'directory' } & Attributes)
  | ({ readonly type: 'file'; readonly content: SparseContent } & Attributes)
  | { readonly type: 'symlink'; readonly target: string };

interface Attributes {
  readonly mode: number;
  readonly modifiedMs?: number | undefined;
}

export interface SparseContent {
  readonly length: number;
  /** The parts that are no holes, in any order. */
  dataIn(start: number, end: number): Iterable<readonly [position: number, bytes: Uint8Array]>;
}

export interface ProcessStacks {
  readonly id: number;
  readonly program: string;
  readonly stacks: readonly Stack[];
  /** Why some stacks are missing, as a clause. */
  readonly missing?: string;
}

export interface Stack {
  readonly kind: 'thread' | 'goroutine';
  readonly id: number;
  /** That of a thread, if it has its own. */
  readonly name?: string;
  /** Such as `stalled`, `in futex` or `chan receive`. */
  readonly state: string;
  /** The innermost comes first. */
  readonly callers: readonly CodeAddress[];
  /** The `go` statement of a goroutine. */
  readonly creator?: CodeAddress;
}

/** @internal An address in a program or library of this machine. */
export interface CodeAddress {
  readonly file: string;
  readonly address: number;
}
