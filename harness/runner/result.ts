/** The result of a run, as results.json stores it and reports read it. */

import type { Item, Validity, Verdict } from '../../checkers/checker.ts';
import type { TriedEpisodes } from '../../histories/episodes.ts';
import type { NodeStatus } from '../../targets/target.ts';
import type { Durations } from '../core/durations.ts';
import type { MadeWith } from '../core/versions.ts';
import type { Net } from '../environments/maelstrom/net.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { Failure, HitRate, Mismatch } from '../plan/reproduction/reproduction.ts';
import type { Calls } from './replay/calls.ts';
import type { DeploymentStep, FirstRun } from './run-options.ts';
import type { Tested } from './verdict/tested.ts';
import type { Situations } from './watchers/coverage.ts';

/** Number of events of each type, for one function such as `read`. */
export interface OpCounts {
  readonly invoke: number;
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
}

/** What one nemesis did in a run. */
export interface NemesisCounts {
  /** Decisions that were carried out, without healing. */
  readonly decisions: number;
  /** How much the faults did, for example 12 messages dropped. */
  readonly bites: number;
  /** The unit of `bites`, such as `messages dropped`. */
  readonly noun: string;
  /** More counts, by their unit: `{ 'nodes removed': 1 }`. */
  readonly effects?: { readonly [unit: string]: number };
}

/** The result of a run, as `run` returns it and `results.json` stores it. */
export interface TestResult {
  /** The version of the format. */
  readonly version: number;
  /** The verdict of the run: `true`, `false` or `'unknown'`. */
  readonly valid: Validity;
  /** The seed of the run. */
  readonly seed: number;
  /** The run's folder; null if it was not stored. */
  readonly run: string | null;
  /** The command line that repeats the run. */
  readonly replay: string;
  /** The verdict of each checker, by its name. */
  readonly checkers: { readonly [name: string]: Verdict };
  /** All that the run had to check, from which its verdict follows. Stored results may lack it. */
  readonly checklist?: readonly Item[];
  /**
   * Operations before the faults were healed. A function that was used only in the recovery phase has its counts from
   * there.
   */
  readonly ops: { readonly [f: string]: OpCounts };
  /** The decisions and effects of each nemesis, by its name. */
  readonly nemesis: { readonly [name: string]: NemesisCounts };
  /** How hard the system was tested. Stored results may lack it. */
  readonly tested?: Tested;
  /** Counts of the environment and of the target's monitor, such as messages sent and elections won. */
  readonly counts: { readonly [name: string]: number };
  /** How long the syncs of programs took, and what they reported with `Runtime.measured`, such as elections. */
  readonly durations?: Durations;
  /** If the checker `liveness` did not see the cluster make progress: what each running node said about itself at the end. */
  readonly nodes?: { readonly [node: string]: NodeStatus };
  /** Maelstrom's statistics of the network, if the nodes speak its protocol. */
  readonly net?: Net;
  /** Situations that the run reached. Only the simulation reports them. */
  readonly situations?: Situations;
  /** How often a lasting fault was started or changed. `tested.faults` has the number of faults that summaries print. */
  readonly faults?: number;
  /** Number of client operations that were invoked. */
  readonly operations: number;
  /** Duration of the run on its own clock, which is virtual in the simulation. */
  readonly virtualMs: number;
  /** Duration of the run in real time. */
  readonly wallMs: number;
  /** Parts of the deployment that took long, such as pulling an image. */
  readonly steps?: readonly DeploymentStep[];
  /** The user ended the run, or the test that it stands for, early. It is then invalid or unknown. */
  readonly interrupted: boolean;
  /** If the plan has a reproduction: whether the run failed the same way, and which recorded events did not apply. */
  readonly reproduction?: { readonly failed: boolean; readonly misfits: readonly Mismatch[] };
  /** If a replay has searched near a reproduction, because its exact schedule passed. */
  readonly nearby?: Nearby;
  /** If a replay is valid: how many tries have passed, and how often such runs had the failure when it was found. */
  readonly tries?: { readonly passed: number; readonly hitRate?: HitRate | undefined };
  /**
   * If `harness test` has made short runs after its first one. If one was invalid, it was the last, and this is its
   * result.
   */
  readonly shortRuns?: ShortRuns;
  /** If `harness test` has made a run with episodes after its first one. If that has changed the verdict, this is its result. */
  readonly episodeRun?: EpisodeRun;
  /** If this is the result of a short run or of the run with episodes: the run that `harness test` was asked for. */
  readonly firstRun?: FirstRun;
  /** If a replay has repeated a failure of real processes. */
  readonly repeats?: Repeats;
  /** For each node with a database server in the simulation, a hash of all that it has answered. */
  readonly answers?: { readonly [node: string]: string };
  /** @internal The system calls of unchanged programs in the simulation, and whether a failure replays exactly. */
  readonly calls?: Calls;
  /**
   * The checkers that need the real values of secrets, which the stored history does not have. `harness check` keeps
   * their verdicts.
   */
  readonly judgedWithSecrets?: readonly string[];
  /** The versions of the harness and of what it tested. Only stored runs have them. */
  readonly madeWith?: MadeWith;
  /** All options of the run. */
  readonly plan: TestPlan;
}

export interface Nearby {
  /** The failure of the reproduction. */
  readonly failure: Failure;
  /** The number of runs with other schedules, and with the original test. */
  readonly schedules: number;
  readonly seeds: number;
  /** The orders of statements or the kills that were tried, if its requests race at a database. */
  readonly episodes?: TriedEpisodes;
  /** Set if the last of these runs failed. The result is then the one of that run, and `file` is its reproduction. */
  readonly foundBy?: 'schedule' | 'seed';
  readonly file?: string | undefined;
}

export interface EpisodeRun {
  /** Its verdict. An unknown one makes the test unknown, unless it has tried its orders and other checks merely had no data. */
  readonly valid: Validity;
  /** Why it could not decide. */
  readonly because?: string;
  /** The orders of statements and the kills that it has tried. */
  readonly episodes?: TriedEpisodes;
  /** The command that makes only this run. */
  readonly replay: string;
}

export interface ShortRuns {
  /** The number of short runs. */
  readonly runs: number;
  /** How many of them were valid. */
  readonly valid: number;
  /** How many were unknown. If a check merely had no data, for example because no fault had an effect, that does not change the verdict. */
  readonly unknown: number;
  /** The operations of all short runs together. */
  readonly operations: number;
  /** The faults of all short runs together. */
  readonly faults: number;
  /** The first one that was unknown for another reason than its size, such as an error of a client or a failed start. It makes the test unknown. */
  readonly doubt?: { readonly because: string; readonly replay: string };
  /** The valid ones served as much as the first run lacks, so its `tested.warning` does not hold for the whole test. */
  readonly servedEnough?: true;
  /** The result is that of the last one that is counted here, which could not decide. */
  readonly isLast?: true;
  /** The user has ended them early. */
  readonly interrupted?: true;
}

export interface Repeats {
  /** The failure of the original run. */
  readonly failure: Failure;
  /** Runs that neither failed nor passed were unknown. */
  readonly runs: number;
  readonly failed: number;
  readonly passed: number;
}

/** The checker of such a violation, and of a run that is unknown because its cluster did not start. */
export const START = 'start';

/** The checker that is unknown if a run, or the test that it stands for, has not done all that was asked for. */
export const COMPLETION = 'completion';

export type Verdicts = { readonly [checker: string]: Verdict };

export type BadVerdict = Exclude<Verdict, { valid: true }>;

/** The verdicts that are not valid, invalid ones first. */
export function notValid(verdicts: Verdicts): [string, BadVerdict][] {
  const bad = Object.entries(verdicts).filter((entry): entry is [string, BadVerdict] => entry[1].valid !== true);
  return bad.sort(([, a], [, b]) => Number(a.valid !== false) - Number(b.valid !== false));
}
