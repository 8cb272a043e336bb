/**
 * Compares the failures of a campaign with those of earlier ones: which causes are new, which are known, and which are
 * gone. This is the first question of a morning after a nightly campaign.
 */

import { isSameFailure } from '../runner/failure.ts';
import type { CauseKey, CauseRow, StoredCampaign } from './database.ts';

export interface KnownCause extends CauseRow {
  /**
   * `not seen`: an earlier campaign had it, and the drawn runs of this one do not. `gone`: its failing run was also
   * tried again, and passed.
   */
  readonly state: 'new' | 'known' | 'not seen' | 'gone';
  /** It was not seen, but its failing run was tried again, and that run or one near it is invalid. */
  readonly stillFails?: true;
  /** The end of the first campaign that had it. */
  readonly sinceMs: number;
}

/** New causes come first, and those that are gone last. `earlier` are all campaigns before this one. */
export function causesOf(campaign: StoredCampaign, earlier: readonly StoredCampaign[]): readonly KnownCause[] {
  const sinceOf = (one: CauseRow) =>
    earlier.find(({ failing }) => failing.some((other) => isSame(one, other)))?.endedAtMs;
  const now = campaign.failing.map((cause): KnownCause => {
    const sinceMs = sinceOf(cause);
    return { ...cause, state: sinceMs === undefined ? 'new' : 'known', sinceMs: sinceMs ?? campaign.endedAtMs };
  });
  const open = openCauses(earlier).filter((cause) => isOwn(campaign, cause) && !hasFound(campaign, cause));
  const distinct = open.filter((cause) => rowOf(cause, open) === cause);
  const unseen = distinct.map(({ plan: _plan, origin: _origin, ...cause }): KnownCause => {
    const outcome = rowOf(cause, campaign.retried)?.outcome;
    const state = outcome === 'passes' ? 'gone' : 'not seen';
    return { ...cause, state, ...(outcome === 'fails' && { stillFails: true }), sinceMs: sinceOf(cause) ?? 0 };
  });
  return STATES.flatMap((state) => [...now, ...unseen].filter((one) => one.state === state));
}

const STATES = ['new', 'known', 'not seen', 'gone'] as const;

export interface OpenCause extends CauseRow {
  /** Its reproduction or failing plan, as JSON. */
  readonly plan: string | undefined;
  /** The campaign that found it last. */
  readonly origin: Pick<StoredCampaign, 'id' | 'plan'>;
}

/** A cause that cannot be tried again is listed for this many campaigns after it last failed. */
const REMEMBERED = 10;

/** The causes that are not gone, the latest first. A campaign can close only the causes that belong to what it tests. */
export function openCauses(campaigns: readonly StoredCampaign[]): readonly OpenCause[] {
  let open: { readonly cause: OpenCause; readonly age: number }[] = [];
  for (const campaign of campaigns) {
    const { failing, plans, retried } = campaign;
    const unseen = open.flatMap(({ cause, age }) => {
      if (!isOwn(campaign, cause)) return [{ cause, age }];
      const outcome = rowOf(cause, retried)?.outcome;
      if (outcome === 'passes' || hasFound(campaign, cause)) return [];
      return [{ cause, age: outcome === 'fails' ? 0 : age + 1 }];
    });
    const seen = failing.map((cause) => ({ ...cause, plan: rowOf(cause, plans)?.plan, origin: campaign }));
    open = [...seen.map((cause) => ({ cause, age: 0 })), ...unseen.filter(({ age }) => age < REMEMBERED)];
  }
  return open.map(({ cause }) => cause);
}

const isOwn = ({ plan, inherited = [] }: StoredCampaign, cause: OpenCause): boolean =>
  plan === cause.origin.plan || inherited.some((row) => row.origin === cause.origin.id && keyOf(row) === keyOf(cause));

export const hasFound = ({ failing }: StoredCampaign, cause: CauseRow): boolean =>
  failing.some((other) => isSame(cause, other));

/**
 * A resumed campaign replaces its row in the history. Another night with the same --name must not erase a failure in that
 * way, so it gets a longer id.
 */
export function idAmong(all: readonly StoredCampaign[], campaign: StoredCampaign, seed: number): string {
  const { failing = [] } = all.find(({ id }) => id === campaign.id) ?? {};
  if (failing.every((cause) => hasFound(campaign, cause))) return campaign.id;
  return idAmong(all, { ...campaign, id: `${campaign.id}/${seed}` }, seed);
}

export const keyOf = ({ target, checker, shape }: CauseKey): string => JSON.stringify([target, checker, shape]);

const rowOf = <Row extends CauseKey>(cause: CauseKey, rows: readonly Row[] = []): Row | undefined =>
  rows.find((row) => keyOf(row) === keyOf(cause));

const isSame = (one: CauseRow, other: CauseRow): boolean => one.target === other.target && isSameFailure(one, other);

/** `2 new, 1 known, 0 gone`, and the causes that were not seen, if there are any. */
export function causeCounts(causes: readonly KnownCause[]): string {
  const failing = causes.filter(({ stillFails }) => stillFails).length;
  return STATES.flatMap((state) => {
    const count = causes.filter((one) => one.state === state).length;
    if (state !== 'not seen') return [`${count} ${state}`];
    return count === 0
      ? []
      : [`${count} ${state}${failing === 0 ? '' : ` (${failing} still failing when tried again)`}`];
  }).join(', ');
}

export const stateText = ({ state, stillFails }: KnownCause): string => (stillFails ? `${state}, still fails` : state);
export const isSeen = ({ state }: KnownCause): boolean => state === 'new' || state === 'known';
