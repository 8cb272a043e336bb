/** Takes the episodes after which a run has failed out of its history, as the parts of a reproduction. */

import { comparedIn, type Episode, failedIn, type RecordedEpisode } from '../../histories/episodes.ts';
import type { Op } from '../../histories/op.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';

export interface FailedEpisodes {
  /** Their invocations. A retry after a kill is not among them, because a replay makes its own. */
  readonly invocations: readonly Op[];
  /** With places in `invocations`. */
  readonly episodes: readonly Episode[];
}

/** The episode of this race. For any other failure, those after which the run has ended. */
export function blamedIn(history: readonly Op[], { race }: Failure): readonly RecordedEpisode[] | undefined {
  const own = race === undefined ? undefined : comparedIn(history)?.races.find(({ key }) => key === race)?.episode;
  return own === undefined ? failedIn(history) : [own];
}

export function failedEpisodesIn(history: readonly Op[], failure: Failure): FailedEpisodes | undefined {
  const failed = blamedIn(history, failure);
  if (failed === undefined) return undefined;
  const indexes = failed.flatMap(({ before, requests }) => [...before, ...requests]);
  const places = new Map(indexes.map((index, place) => [index, place]));
  return {
    invocations: indexes.flatMap((index) => history[index] ?? []),
    episodes: failed.map(({ before: _, requests, ...rest }) => ({
      requests: requests.flatMap((index) => places.get(index) ?? []),
      ...rest,
    })),
  };
}
