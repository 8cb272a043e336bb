/** A watcher follows a run while it happens, and may add items to its checklist. index.ts lists those of a run. */
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { isBroken } from '../../../checkers/verdict.ts';
import type { Op } from '../../../histories/op.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Cluster, ClusterReport } from '../../environments/environment.ts';
import type { Test } from '../../plan/test.ts';
import type { Interpreter } from '../clients/interpreter.ts';

/** What a watcher tells beside its items, for hints, warnings and "Not tried". */
export type Notes = Pick<ClusterReport, Extract<keyof ClusterReport, NoteName>>;
/** The packed declaration of the report lacks some of these. */
type NoteName =
  | 'notReached'
  | 'warnings'
  | 'untriedPromises'
  | 'standstills'
  | 'loggedErrors'
  | 'isLeaderless'
  | 'lastLines'
  | 'sometimes';

export interface Watcher {
  /** Takes each event of the history. */
  record?(op: Op): void;
  /** Takes the node that an operation has reached, if its client knows it, before the end of that operation. */
  noteServer?(process: number, node: NodeId): void;
  /** The run calls this once in each second of its clock. */
  tick?(): void;
  /** Whether the recovery has to go on for it, although the clients are done. It must limit that time itself. */
  isPending?(): boolean;
  /** The run calls this when the cluster has stopped, before it takes the final items. */
  conclude?(cluster: Cluster): Notes | Promise<Notes>;
  /** Returns its items of the checklist, as they are now. */
  items?(): readonly NamedVerdict[];
  /** Returns the items that still count if a part of the harness has failed at this time. Default: none. */
  itemsBefore?(timeNs: number): readonly NamedVerdict[];
  /** Whether --fail-fast may end the run now. Default: if one of its items is broken. */
  hasFailed?(): boolean;
}

/** What a watcher may use of its run. It must not call these functions while it is constructed. */
export interface WatchedRun {
  readonly test: Test;
  readonly cluster: Cluster;
  /** It grows during the run. */
  readonly history: readonly Op[];
  interpreter(): Interpreter;
  isLoadOver(): boolean;
  hasBegunHealing(): boolean;
  /** How late the timers of the present phase have been. */
  latenessMs(): number;
  /** Lets --fail-fast run the checkers at once, for example because something acknowledged is missing. */
  judgeSoon(): void;
  /** Ends the run with an error that is no verdict. */
  fail(error: unknown): void;
}

/** Returns a watcher that passes each call to all of these, in their order. */
export function allOf(list: readonly (Watcher | undefined)[]): Required<Watcher> {
  const watchers = list.filter((one) => one !== undefined);
  return {
    record(op) {
      for (const one of watchers) one.record?.(op);
    },
    noteServer(process, node) {
      for (const one of watchers) one.noteServer?.(process, node);
    },
    isPending: () => watchers.some((one) => one.isPending?.()),
    tick() {
      for (const one of watchers) one.tick?.();
    },
    async conclude(cluster) {
      let notes: Notes = {};
      for (const one of watchers) notes = withNotes(notes, await one.conclude?.(cluster));
      return notes;
    },
    items: () => watchers.flatMap((one) => one.items?.() ?? []),
    itemsBefore: (timeNs) => watchers.flatMap((one) => one.itemsBefore?.(timeNs) ?? []),
    hasFailed: () => watchers.some((one) => one.hasFailed?.() ?? one.items?.().some(isBroken)),
  };
}

export const withNotes = <T extends Notes>(earlier: T, notes: Notes = {}): T => ({
  ...earlier,
  ...notes,
  notReached: [...(earlier.notReached ?? []), ...(notes.notReached ?? [])],
  warnings: { ...earlier.warnings, ...notes.warnings },
});
