/** Takes the episodes after which a run has failed out of its history, as the parts of a reproduction. */
import { type Episode, failedIn } from '../../histories/episodes.ts';
import type { Op } from '../../histories/op.ts';

export interface FailedEpisodes {
  /** Their invocations. A retry after a kill is not among them, because a replay makes its own. */
  readonly invocations: readonly Op[];
  /** With places in `invocations`. */
  readonly episodes: readonly Episode[];
}

export function failedEpisodesIn(history: readonly Op[]): FailedEpisodes | undefined {
  const failed = failedIn(history);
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
