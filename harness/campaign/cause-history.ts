/** Words for the states of the causes that a stored campaign has found or missed. */

import { number } from '../core/wording.ts';
import type { KnownCause } from './database.ts';

export type { KnownCause };

export const STATES = ['new', 'known', 'not seen', 'gone'] as const;

/** `2 new, 1 known, 0 gone`, and the causes that were not seen, if there are any. */
export function causeCounts(causes: readonly KnownCause[]): string {
  if (causes.some(({ bugState }) => bugState !== undefined))
    return [...Map.groupBy(causes, stateText)].map(([state, { length }]) => `${length} ${state}`).join(', ');
  const failing = causes.filter(({ stillFails }) => stillFails).length;
  return STATES.flatMap((state) => {
    const count = causes.filter((one) => one.state === state).length;
    if (state !== 'not seen') return [`${count} ${state}`];
    return count === 0
      ? []
      : [`${count} ${state}${failing === 0 ? '' : ` (${failing} still failing when tried again)`}`];
  }).join(', ');
}

export const stateText = ({ state, bugState, stillFails }: KnownCause): string =>
  bugState ?? (stillFails ? `${state}, still fails` : state);

/** The runs and the sentence that the report of its campaign has. Empty if no run failed. */
export function timesText({ state, times, bugTimes }: KnownCause): string {
  const runs = bugTimes ?? (state === 'new' || state === 'known' ? times : 0);
  return runs === 0 ? '' : number(runs);
}

export const causeSentence = ({ cause, because }: KnownCause): string => cause ?? because.split('\n', 1).join();
