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
};

/** `request` is a place in `requests`. `statement` has no values, so it fits other keys, too. */
export type EpisodeStep = { readonly request: number; readonly statement: string };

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
  /** Sentences without a full stop about statements that have passed unseen. Then no group is complete. */
  readonly obstacles: readonly string[];
};

export const TRIED_EVENT = 'episodes';
export const FAILED_EVENT = 'failed-episodes';

const lastValue = (history: readonly Op[], event: string): unknown =>
  history.findLast(({ process, f }) => process === 'nemesis' && f === event)?.value;

export const triedIn = (history: readonly Op[]) => lastValue(history, TRIED_EVENT) as TriedEpisodes | undefined;

/** Several, if the rules were not checked after each. */
export const failedIn = (history: readonly Op[]) =>
  lastValue(history, FAILED_EVENT) as readonly RecordedEpisode[] | undefined;
