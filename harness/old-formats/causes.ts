/**
 * The failures of a stored campaign, for the trends. Campaigns up to 0.3.0 have stored no states and no identities, so
 * their causes are compared here as those releases did.
 */

import { STATES } from '../campaign/cause-history.ts';
import type { CauseKey, KnownCause, OldCause, StoredCampaign } from '../campaign/database.ts';
import { isSameSymptom, TOLERANCES } from '../runner/bug/symptom.ts';

/** New causes come first, and those that are gone last. `earlier` are all campaigns before this one. */
export function causesOf(campaign: StoredCampaign, earlier: readonly StoredCampaign[]): readonly KnownCause[] {
  if (campaign.knownCauses !== undefined) return campaign.knownCauses;
  const sinceOf = (cause: OldCause) => earlier.find((one) => hasFound(one, cause))?.endedAtMs;
  const now = campaign.failing.map((cause): KnownCause => {
    const sinceMs = sinceOf(cause);
    return { ...cause.row, state: sinceMs === undefined ? 'new' : 'known', sinceMs: sinceMs ?? campaign.endedAtMs };
  });
  const open = openCauses(earlier).filter((cause) => isOwn(campaign, cause) && !hasFound(campaign, cause));
  const distinct = open.filter((cause) => open.find(({ row }) => keyOf(row) === keyOf(cause.row)) === cause);
  const unseen = distinct.map((cause): KnownCause => {
    const outcome = outcomeIn(campaign, cause);
    const state = outcome === 'passes' ? 'gone' : 'not seen';
    return { ...cause.row, state, ...(outcome === 'fails' && { stillFails: true }), sinceMs: sinceOf(cause) ?? 0 };
  });
  return STATES.flatMap((state) => [...now, ...unseen].filter((one) => one.state === state));
}

export interface OpenCause extends OldCause {
  /** The campaign that found it last. */
  readonly origin: Pick<StoredCampaign, 'id' | 'plan'>;
  readonly first: StoredCampaign;
}

/** A cause that cannot be tried again is listed for this many campaigns after it last failed. */
const REMEMBERED = 10;

/** The causes that are not gone, the latest first. A campaign can close only the causes that belong to what it tests. */
export function openCauses(campaigns: readonly StoredCampaign[]): readonly OpenCause[] {
  let open: { readonly cause: OpenCause; readonly age: number }[] = [];
  for (const campaign of campaigns.filter(({ bugs }) => bugs === undefined)) {
    const unseen = open.flatMap(({ cause, age }) => {
      if (!isOwn(campaign, cause)) return [{ cause, age }];
      const outcome = outcomeIn(campaign, cause);
      if (outcome === 'passes' || hasFound(campaign, cause)) return [];
      return [{ cause, age: outcome === 'fails' ? 0 : age + 1 }];
    });
    const seen = campaign.failing.map((cause) => ({
      ...cause,
      origin: campaign,
      first: campaigns.find((one) => hasFound(one, cause)) ?? campaign,
    }));
    open = [...seen.map((cause) => ({ cause, age: 0 })), ...unseen.filter(({ age }) => age < REMEMBERED)];
  }
  return open.map(({ cause }) => cause);
}

const isOwn = ({ plan }: StoredCampaign, cause: OpenCause): boolean => plan === cause.origin.plan;

const hasFound = ({ failing }: StoredCampaign, cause: OldCause): boolean =>
  failing.some(
    ({ row, failure }) => row.target === cause.row.target && isSameSymptom(cause.failure, failure, TOLERANCES.sameRule),
  );

const keyOf = ({ target, checker, shape }: CauseKey): string => JSON.stringify([target, checker, shape]);

const outcomeIn = ({ retried }: StoredCampaign, { row }: OldCause) =>
  retried?.find((one) => keyOf(one) === keyOf(row))?.outcome;
