/**
 * The events that a run with episodes adds to its history: what was tried, and the episodes after which a violation showed.
 * Its requests and kills are ordinary operations and faults.
 */
import type { Op } from './op.ts';

/** Two or three requests in a chosen order of their statements, or one request with a kill. */
export type Episode = {
  /** The operations that race. In a history, the indexes of their invocations; in a reproduction, places in its list. */
  readonly requests: readonly number[];
  readonly order: readonly EpisodeStep[];
  readonly kill?: EpisodeKill;
  /** It needs a system that has just started, and has had no other episode. */
  readonly fromStart?: true;
};

/** `request` is a place in `requests`. `statement` has no values, so it fits other keys, too. */
export type EpisodeStep = {
  readonly request: number;
  readonly statement: string;
  /** It passes together with the next step, and the database decides how the two overlap. */
  readonly withNext?: true;
};

/** The process that has sent this statement is killed when the database has run it, and does not get the answer. */
export type EpisodeKill = {
  readonly service: string;
  readonly statement: string;
  /** Whether it found or changed nothing, as a poll does. */
  readonly isEmpty: boolean;
  /** 1 for the first such statement since the request was sent. */
  readonly time: number;
};

/** `before` are the requests that made its objects. */
export type RecordedEpisode = Episode & { readonly before: readonly number[] };

/** What was tried with one group of requests. */
export type TriedGroup = {
  /** Such as `pay and refund`. */
  readonly name: string;
  readonly kind: 'orders' | 'kills';
  /** The orders or kills that went as planned. */
  readonly tried: number;
  /** Those that are known and were not tried. Each order can lead to further ones. */
  readonly left: number;
  /** Those that did not go as planned, and prove nothing. */
  readonly strayed: number;
  /** Why there may be more than were found, as a clause. */
  readonly doubt?: string;
};

/** What the episodes of a run have tried. */
export type TriedEpisodes = {
  readonly episodes: number;
  /** Those that have begun. */
  readonly groups: readonly TriedGroup[];
  /** The number of groups that have not. */
  readonly groupsLeft: number;
  /** The names of the first of these. */
  readonly namesLeft?: readonly string[];
  /** The requests that list a refusal, but did not get it when they were repeated. So they did not race at their limit. */
  readonly neverRefused?: readonly string[];
  /** The time limit of real processes has ended the episodes. */
  readonly isOutOfTime?: boolean;
  /** How often the system was replaced by a new one, for races on its first data. */
  readonly freshStarts?: number;
  /** Why the last of these failed. Then the run is undecided. */
  readonly failedStart?: string;
  /** In a result: a broken rule has ended the episodes. */
  readonly hasBrokenRule?: boolean;
  /** Sentences without a full stop about statements that have passed unseen. Then no group is complete. */
  readonly obstacles: readonly string[];
  readonly serial?: ComparedEpisodes;
};

/** How the races compare with the same requests one after the other. */
export type ComparedEpisodes = {
  /** A race is a violation. Beside rules it is a warning. */
  readonly decides: boolean;
  /** Those that were compared, and in which a request succeeded. */
  readonly episodes: number;
  /** Why the comparison has decided nothing, as a clause. */
  readonly doubt?: string;
  /** With `doubt`: no episode was played, or no request succeeded in any. */
  readonly nothingToJudge?: boolean;
  /** The tables and patterns of keys whose changes were compared. */
  readonly compared: readonly string[];
  /** Those whose changes differ between two runs of one serial order. */
  readonly varying: readonly string[];
  /** Those that a stored run has left out for their names. Empty in new runs. */
  readonly records: readonly string[];
  /** The tables with too many rows. */
  readonly tooLarge: readonly string[];
  /** Each place that was not compared, in at least one group. */
  readonly leftOut?: readonly LeftOut[];
  /** The names under `ignore.tables` that fit no table. */
  readonly unknownTables?: readonly string[];
  /** Each distinct one, those that damage data first. */
  readonly races: readonly SerialRace[];
  /** The races that a stored run took for harmless. New runs have them in `races`. */
  readonly warnings?: readonly SerialRace[];
  /** What would allow all differences of this run. */
  readonly offered?: {
    readonly entries: readonly OfferedEntry[];
    /** The target's own `ignore` with these entries. */
    readonly ignore: { readonly [list in IgnoreEntry['list']]?: readonly string[] | undefined };
  };
};

/** A name in one of the lists under a target's `ignore`. */
export type IgnoreEntry = {
  readonly list: 'tables' | 'fields' | 'keys' | 'calls' | 'statuses' | 'pending' | 'extraRows' | 'missing';
  readonly name: string;
};

/** An entry of `ignore`, with a difference that it would allow, and the group of requests that has shown it. */
export type OfferedEntry = IgnoreEntry & { readonly group: string; readonly difference: SerialDifference };

/**
 * `data`: rows, keys or calls differ. `error`: only the race gives this error or deadlock. `answer`: only an answer differs.
 * `intermediate`: an answer shows a state that a request also passes through alone. `record`, only in stored runs: a
 * difference that looked like the trace of a refusal, a retry or a cache.
 */
export type RaceKind = 'data' | 'error' | 'answer' | 'intermediate' | 'record';

/** A table, column, key or field of an answer, with a few words on why it was not compared. */
export type LeftOut = { readonly place: string; readonly why: string };

/** An episode whose result no serial order gives. */
export type SerialRace = {
  /** Such as `pay and refund`. */
  readonly group: string;
  /** The indexes of the invocations. */
  readonly requests: readonly number[];
  /** The serial order with the fewest differences, as places in `requests`. */
  readonly nearest: readonly number[];
  readonly differences: readonly SerialDifference[];
  /** How often its order of statements was played. */
  readonly times: number;
  /** A stored run may lack this field and those below. */
  readonly kind?: RaceKind;
  /** Equal for the same race in another run: its kind, the names of its requests, and where it differs. */
  readonly key?: string;
  /** The episode of `requests`. */
  readonly episode?: RecordedEpisode;
  /** Together, these entries of `ignore` allow its differences. */
  readonly allowedBy?: readonly IgnoreEntry[];
  /** What the databases have refused in this episode, in their own words. */
  readonly errors?: readonly string[];
};

/** A value that a race gives, and the one that a serial order gives. */
export type SerialDifference = {
  /** For a difference in an answer, the place of its request. */
  readonly request?: number;
  /** Such as `status`, `body.total` or `new rows of payments`. */
  readonly place: string;
  readonly raced: string;
  readonly serial: string;
};

export const TRIED_EVENT = 'episodes';
export const SERIAL_EVENT = 'serial-orders';
export const FAILED_EVENT = 'failed-episodes';
/** All nodes are killed, lose their data, and start as in a new run. No earlier request or call is about the new system. */
export const FRESH_START_EVENT = 'fresh-start';

export const isFreshStart = ({ process, f }: Pick<Op, 'process' | 'f'>): boolean =>
  process === 'nemesis' && f === FRESH_START_EVENT;

/** The events of the system that runs at the end of this history. */
export const sinceFreshStart = (history: readonly Op[]): readonly Op[] =>
  history.slice(history.findLastIndex(isFreshStart) + 1);

const lastValue = (history: readonly Op[], event: string): unknown =>
  history.findLast(({ process, f }) => process === 'nemesis' && f === event)?.value;

export const triedIn = (history: readonly Op[]) => lastValue(history, TRIED_EVENT) as TriedEpisodes | undefined;

export const comparedIn = (history: readonly Op[]) => lastValue(history, SERIAL_EVENT) as ComparedEpisodes | undefined;

/** Several, if the rules were not checked after each. */
export const failedIn = (history: readonly Op[]) =>
  lastValue(history, FAILED_EVENT) as readonly RecordedEpisode[] | undefined;

/** The events before this time. Races are recorded at the end of a run, so those that were played by then are added. */
export function historyBefore(history: readonly Op[], timeNs: number): readonly Op[] {
  const earlier = history.filter(({ time }) => time < timeNs);
  const [index, compared] = [earlier.length, comparedIn(history.slice(earlier.length))];
  const races = compared?.races.filter(({ requests }) => requests.every((request) => request < index)) ?? [];
  if (races.length === 0) return earlier;
  return [
    ...earlier,
    { index, time: timeNs, process: 'nemesis', type: 'info', f: SERIAL_EVENT, value: { ...compared, races } },
  ];
}
