/** What a checker answers. This file contains only types. */
import type { Json } from '../harness/core/json.ts';
import type { Finding } from '../histories/finding.ts';

/** Figures that support a verdict, for reports. */
export type Evidence = { readonly [name: string]: Json | undefined };

/** What a checker says: valid, invalid with a reason, or unknown with a reason. */
export type Verdict =
  | {
      /** Whether the history has the property that the checker demands. */
      readonly valid: true;
      /** Figures that support the verdict. Their names depend on the checker. */
      readonly evidence?: Evidence;
      /** @internal The operations or nemeses that it has judged one by one. */
      readonly checklist?: readonly Item[];
    }
  | {
      readonly valid: false;
      readonly because: string;
      /** A name for this sort of violation, such as `sold-twice`. Runs with the same kind have one cause. */
      readonly kind?: string;
      /** The operations that prove it, each as one of its events or as the `index` of it. The last one has the wrong answer. */
      readonly ops?: readonly (number | { readonly index: number })[];
      /** Built-in checkers make it. For other checkers, `checkAll` makes it of `kind` and `ops`. */
      readonly finding?: Finding;
      /** The last sentence of `because`, if that names a flag of `harness test`. */
      readonly advice?: string;
      /** The data that prove the violation. Their form depends on the checker. */
      readonly witness?: Json;
      readonly evidence?: Evidence;
    }
  | {
      readonly valid: 'unknown';
      /** Why the verdict is invalid or unknown, for people. */
      readonly because: string;
      /**
       * Of an unknown verdict. True if the run gave the checker no occasion, so that other runs of a campaign can make up for
       * it. False if the checker had one and could not decide, which makes a campaign unknown.
       */
      readonly nothingToJudge?: boolean;
      readonly advice?: string;
      readonly evidence?: Evidence;
      /** @internal */
      readonly checklist?: readonly Item[];
      /** @internal It stands for a result that was no verdict. */
      readonly isMalformed?: true;
      /** @internal The checker has given no result at all. */
      readonly isUnanswered?: true;
    };

/** One thing that a run had to check, and how the check ended. */
export type Item = {
  /** A `checker` belongs to the workload, and a `check` to the harness, such as `liveness` or `invariants`. */
  readonly kind: 'checker' | 'check' | 'promise' | 'operation' | 'nemesis' | 'workload';
  /** Its name, which no other item of this kind has in the run. */
  readonly name: string;
  /** Only `held` is evidence for a pass. */
  readonly state: 'held' | 'broken' | 'nothing to judge' | 'undecided';
  /** Why it was not judged, for people. */
  readonly because?: string;
  /** If it had nothing to judge: the operations or faults that were tried in vain. 0 if the run did not try it at all. */
  readonly attempts?: number;
  /** The run can be valid without it, as without a promise that its faults gave no occasion to check. */
  readonly isOptional?: true;
  /** Set if it is undecided because a `checker` returned no verdict, or because the `harness` crashed. */
  readonly mistakeOf?: 'checker' | 'harness';
  /** @internal Its faults had an effect, but on random nodes, because the target names no leader. */
  readonly lacksLeader?: true;
};

/** An item of the checklist, with the verdict that gives it its state. */
export interface NamedVerdict extends Pick<Item, 'kind' | 'name' | 'attempts' | 'isOptional'> {
  readonly verdict: Verdict;
  /** Its name in `checkers`, if that is another one. */
  readonly key?: string;
}

export const isBroken = ({ verdict }: NamedVerdict): boolean => verdict.valid === false;
