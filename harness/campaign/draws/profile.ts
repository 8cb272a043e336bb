/** A profile says how one kind of run is drawn. It names no target, and replaces only what the user has left open. */
import type { Means } from '../../../nemesis/adversary/means.ts';
import type { Target } from '../../../targets/target.ts';
import type { Amounts, Entry } from '../entry.ts';

export interface Profile {
  /** An adjective for its runs, as in "120 tiny runs". Journals and JSON have it in the field `way`. */
  readonly name: string;

  /** Replaces these amounts of the entry. */
  readonly amounts?: Partial<Amounts>;
  /** Replaces some of them if the entry has faults, and the workload judges only the final state. */
  readonly amountsForFinalState?: Partial<Amounts>;
  /** A run that would cost more gets less time and load. The unit is that of `costOf`. Default: no limit. */
  readonly maxCost?: number;
  /** Its runs are meant to be cheap. */
  readonly isSmall?: true;
  /** The share of runs with zones. Default: 0. */
  readonly zones?: number;

  /** Multiplies the weight of the variants with `isExtreme`. Default: 1. */
  readonly extremes?: number;
  /** Its runs have the default workload and settings of the target, as far as the variants allow. */
  readonly prefersDefaults?: true;
  /** This share of its runs has the first workload of the variant. */
  readonly firstWorkload?: number;
  /** This share of its runs has one of the workloads of the variant with the least `operationCost`. */
  readonly cheapWorkloads?: number;
  /** This share of its runs has a workload with `comparesAndSets`, if the variant has one. */
  readonly racingWorkloads?: number;
  /** This share of its runs has a workload with `countsChanges`, if the variant has one. */
  readonly countingWorkloads?: number;
  /** Its faults make systems retry, so it avoids the workloads with `isIdempotent`, if the variant has others. */
  readonly causesRetries?: true;

  /** Patient clients (0, the default), impatient ones, and clients that visit nodes when a fault ends (all others). */
  readonly failoverSeconds?: readonly number[];
  /** The shares of clients that only read, if the workload allows it. Default: none. */
  readonly readerShares?: readonly (number | undefined)[];
  /** The share of runs that read keys back after faults. Default: as in a single test. */
  readonly readBack?: number;

  /** The distribution of the number of random nemeses. Default: none. */
  readonly nemesisCounts?: readonly number[];
  /** `aimed`: shapes that hit the leader are more likely. `combined`: only combinations such as `compound`, if any. */
  readonly faults?: 'aimed' | 'combined';
  /** A family that each run has, beside the `nemesisCounts` others. If the entry lacks it, another one takes its place. */
  readonly mainFault?: string;
  /** The probability that the main fault hits one replica of a service, and never its store. */
  readonly onOneReplica?: number;
  /** The probability of each of `crash`, `slow` and `late`, if the environment has them. */
  readonly sharpFaults?: number;

  /** The one nemesis of each run. The profile applies only if the user and a variant allow it. */
  readonly onlyFault?: Pace & {
    readonly name: string;
    /** Its runs get the word `turn=` with rising numbers, so that each begins at other places. */
    readonly countsTurns?: true;
    /** The mix sets it. */
    readonly turn?: number;
    /** The share of runs that also have a nemesis of the target, such as its compactions. */
    readonly ownRequests?: number;
    /** Of the operator's requests, those runs get only snapshots and transfers. */
    readonly keepsMembers?: boolean;
  };
  /** Only variants that allow a fault of `family`, or that shape, are drawn. An adversary has only the `means` of one of these lists. */
  readonly focus?: { readonly family: string; readonly shape?: string; readonly means?: readonly (readonly Means[])[] };
  /** Each run, or that `share` of them, has a nemesis of each of these. Without a share, a fault of the focus can stand in. */
  readonly sureFaults?: readonly (Pace & { readonly oneOf: readonly string[]; readonly share?: number })[];
  /** Its runs have the adversary, which ends their load after so many steps, unless the user has set the time. */
  readonly adversarySteps?: number;
  /** Its runs play all trials that are allowed. A frequent bug ends each run, so later ones have another order. */
  readonly trials?: 'in order' | 'shuffled';
  /** Each run plays only this part of the list, or only the best trials and one for each other kind of fault. */
  readonly someTrials?: { readonly from: number; readonly count: number } | 'each kind';
  /** Its runs have this many episodes, with kills if those are allowed, and no random load. */
  readonly episodes?: number;
}

export interface Pace {
  /** How many decisions the nemesis makes in a run. Default: it gets no interval. */
  readonly decisions?: number | undefined;
}

/**
 * Each entry has one kind, which decides on its mix.
 *
 * - `protocol`: the adversary can aim faults at the steps of its nodes.
 * - `services`: named services in the simulation.
 * - `plain`: any other simulated system, such as a Node.js program. Its faults come by the clock.
 * - `binaries`: unchanged servers in the simulation.
 * - `real`: runs in real time.
 */
export type Kind = 'protocol' | 'services' | 'plain' | 'binaries' | 'real';

/** What is tested. */
export interface Subject {
  readonly entry: Entry;
  readonly target: Target;
  readonly kind: Kind;
  readonly playsTrials: boolean;
  /** The caller replaces the nemeses of each plan, as `search()` does with its option `nemesis`. */
  readonly hasGivenFaults: boolean;
}
