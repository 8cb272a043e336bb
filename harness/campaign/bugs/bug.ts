/** What a campaign reports about each bug: in its summary, on its page, and in the history of campaigns. */

import type { Item } from '../../../checkers/checker.ts';
import type { DiskLoss } from '../../../histories/disk-record.ts';
import type { StallFields } from '../../explain/cause/stalled-threads.ts';
import type { CauseFields } from '../../explain/cause/steps.ts';
import type { HitRate } from '../../plan/reproduction/reproduction.ts';
import type { Calls } from '../../runner/replay/calls.ts';
import { undecided } from '../../runner/verdict/checklist.ts';
import type { Condition } from './condition.ts';
import type { Identity } from './identity.ts';

/** In the order of the reports. `back again` has failed after a night in which it passed. */
export const STATES = ['new', 'back again', 'still failing', 'not tried', 'passed'] as const;
export type BugState = (typeof STATES)[number];

/** One campaign, with all its shards. */
export interface Night {
  readonly name: string;
  /** In milliseconds since 1970. */
  readonly atMs: number;
  /** Null if the history does not have it. */
  readonly seed: number | null;
  readonly commit: string | null;
}

export interface Bug extends StallFields {
  /** Such as `raft-stale-read-3fa2c1`. It stays the same from night to night. A copied reproduction has the name of its file. */
  readonly name: string;
  /** A built-in name, or the path of a user's file. */
  readonly target: string;
  readonly env: string;
  /** Such programs, also in the simulation, tell their situations only in their logs. */
  readonly hasRealPrograms?: boolean;
  readonly state: BugState;
  readonly identity: Identity;
  /** The violation in one sentence. */
  readonly headline: string;
  /** The reason in its file, if its runs meet the condition there. */
  readonly accepted: string | null;
  /** The condition of its acceptance, or else the one that `accept` proposes. Missing if it has not failed. */
  readonly when?: Condition | undefined;
  /** The same in words, if it is accepted. */
  readonly covers?: string | undefined;
  /** What its runs have broken after it. Of an accepted bug, these are only the violations that its condition names. */
  readonly later?: readonly LaterViolation[];
  /** What else the reader must know about its state, in sentences. */
  readonly notes: readonly string[];
  /** It could not be tried, and that makes the night unknown. A bug without a file that no longer fits the code does not. */
  readonly isUnjudged?: boolean;
  /** The number of its failing runs, replays included. */
  readonly times: number;
  /** How many runs of its replay have passed. */
  readonly tries: number;
  /** How often such runs had the failure when it was found. */
  readonly hitRate?: HitRate | undefined;
  /** The first night that had it, or had it again after it passed. */
  readonly firstNight: Night | null;
  readonly nightBefore: Night | null;
  /** The file among the regressions from which it was read. */
  readonly file: string | null;
  /** The file that this campaign has written for it. */
  readonly regression: string | null;
  /** The folder of the run to look at. */
  readonly run: string | null;
  readonly replay: string | null;
  readonly shrunk: string | null;
  /** For unchanged programs in the simulation: the calls of that run, and whether it replays exactly. */
  readonly calls?: Calls;
  /** The classic fault that this run had, such as `kill all`. */
  readonly classic?: string | undefined;
  readonly cause?: CauseFields;
  /** The power failure that fits the violation best: in the run of `cause`, or else in the stored run. */
  readonly diskLoss?: DiskLoss;
  /** The command line that finds the commit which brought it. */
  readonly bisect: string | null;
  /** Those that were shrunk come first. */
  readonly otherRuns: readonly OtherRun[];
}

export interface LaterViolation {
  /** With the place, if it has one. */
  readonly rule: string;
  readonly headline: string;
  readonly times: number;
  readonly replay: string;
}

export interface OtherRun {
  /** Its number in the journal; null for a replay. */
  readonly number: number | null;
  readonly replay: string;
  readonly wasShrunk: boolean;
}

export const isFailing = ({ state }: Pick<Bug, 'state'>): boolean => state !== 'passed' && state !== 'not tried';

/** These bugs as a checklist. One that is accepted, or has passed, lets an exit code pass. */
export function itemsOfBugs(bugs: readonly Bug[], unreadable: readonly string[]): readonly Item[] {
  const stateOf = (bug: Bug): Item['state'] =>
    isFailing(bug) && bug.accepted === null ? 'broken' : bug.isUnjudged ? 'undecided' : 'held';
  return [
    ...bugs.map((bug): Item => ({ kind: 'check', name: bug.name, state: stateOf(bug) })),
    ...unreadable.map((because) => undecided('regressions', because)),
  ];
}
