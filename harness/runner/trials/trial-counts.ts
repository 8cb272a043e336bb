/** Counts the trials of a run and their failovers. */

import type { Op } from '../../../histories/op.ts';
import { trialAt, trialsIn } from '../../../histories/trials.ts';
import type { Places } from '../../../nemesis/stalls/threads.ts';
import { merged } from '../../core/lists.ts';
import type { Takeover } from '../watchers/leader-changes.ts';

/** What the nemesis `trials` has done. */
export interface TrialCounts {
  /** The names of the trials that began. */
  readonly names: readonly string[];
  readonly begun: number;
  /** Trials in which another node took over. */
  readonly failovers: number;
  /** The trial that is to blame for the first violation. */
  readonly failedIn?: string;
}

export function trialCounts(
  history: readonly Op[],
  failedIn: string | undefined,
  takeovers: readonly Takeover[] = [],
): TrialCounts | undefined {
  const trials = trialsIn(history);
  if (trials.length === 0) return undefined;
  const failovers = new Set(takeovers.flatMap(({ timeNs }) => trialAt(trials, timeNs) ?? [])).size;
  const names = [...new Set(trials.map(({ name }) => name))];
  return { names, begun: trials.length, failovers, ...(failedIn && { failedIn }) };
}

type Evidence = {
  readonly trials?: TrialCounts;
  readonly crashPoints?: { readonly [point: string]: number };
  readonly places?: Places;
  readonly losses?: AllowedLosses;
  readonly sometimes?: { readonly [assertion: string]: number };
  readonly leaderChanges?: number;
  readonly warnings?: { readonly [kind: string]: string };
};

export type PlaceCounts = { readonly [field in keyof Places]: number };

export const placeCounts = ({ reached, tried }: Places): PlaceCounts => ({
  reached: reached.length,
  tried: tried.length,
});

/** The counts of runs under the promise `powerFailureLosesSeconds`. */
export type AllowedLosses = {
  /** Acknowledged writes that power failures took. */
  readonly lostWrites: number;
  /** Reads after a power failure, of keys with a write that had to survive it. */
  readonly oldReads: number;
};

/** The trials, crash points, places, losses, assertions and leader changes of several runs together, and the first warning of each kind. */
export function trialsAndWarningsIn(runs: readonly Evidence[]): Evidence {
  const all = runs.flatMap(({ trials }) => trials ?? []);
  const sum = (field: 'begun' | 'failovers'): number => all.reduce((total, one) => total + one[field], 0);
  const names = [...new Set(all.flatMap((one) => one.names))];
  const warnings = runs.flatMap((one) => Object.entries(one.warnings ?? {})).reverse();
  const changes = runs.flatMap(({ leaderChanges }) => leaderChanges ?? []);
  const points = runs.flatMap(({ crashPoints }) => (crashPoints ? [crashPoints] : []));
  const places = runs.flatMap((one) => one.places ?? []);
  const union = (field: keyof Places): number[] =>
    [...new Set(places.flatMap((one) => one[field]))].sort((one, other) => one - other);
  const held = runs.flatMap(({ sometimes }) => (sometimes ? [sometimes] : []));
  const losses = runs.flatMap((one) => one.losses ?? []);
  const addLosses = (a: AllowedLosses, b: AllowedLosses): AllowedLosses => ({
    lostWrites: a.lostWrites + b.lostWrites,
    oldReads: a.oldReads + b.oldReads,
  });
  return {
    ...(losses.length > 0 && { losses: losses.reduce(addLosses) }),
    ...(held.length > 0 && { sometimes: merged(held, (one, other) => one + other) }),
    ...(points.length > 0 && { crashPoints: merged(points, (one, other) => one + other) }),
    ...(places.length > 0 && { places: { reached: union('reached'), tried: union('tried') } }),
    ...(changes.length > 0 && { leaderChanges: changes.reduce((total, one) => total + one) }),
    ...(all.length > 0 && { trials: { names, begun: sum('begun'), failovers: sum('failovers') } }),
    ...(warnings.length > 0 && { warnings: Object.fromEntries(warnings) }),
  };
}
