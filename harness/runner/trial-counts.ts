/** Counts the trials of a run, and finds the one in which it failed. */

import type { Verdict } from '../../checkers/checker.ts';
import { isFinding } from '../../histories/finding.ts';
import type { Op } from '../../histories/op.ts';
import { type RecordedTrial, trialsIn } from '../../histories/trials.ts';
import { NEW_LEADER, SERVICE } from '../../nemesis/waits.ts';

type Verdicts = { readonly [checker: string]: Verdict };

/** What the nemesis `trials` has done. */
export interface TrialCounts {
  /** The names of the trials that began. */
  readonly names: readonly string[];
  readonly begun: number;
  /** Trials in which another node took over, and after which the keys were read back. */
  readonly failovers: number;
  /** The trial during which the violation showed. */
  readonly failedIn?: string;
}

/** If no node reports that it leads, nothing shows a failover. */
export function trialCounts(history: readonly Op[], verdicts: Verdicts, hasLeaders: boolean): TrialCounts | undefined {
  const trials = trialsIn(history);
  if (trials.length === 0) return undefined;
  const failedNs = violationNs(verdicts) ?? -1;
  const failedIn = trials.findLast(({ fromNs }) => fromNs < failedNs)?.name;
  const isFailover = ({ waits }: RecordedTrial): boolean =>
    hasLeaders && [NEW_LEADER, SERVICE].every((text) => waits.some((wait) => wait.for === text && wait.isMet));
  const names = [...new Set(trials.map(({ name }) => name))];
  return { names, begun: trials.length, failovers: trials.filter(isFailover).length, ...(failedIn && { failedIn }) };
}

function violationNs(verdicts: Verdicts): number | undefined {
  const verdict = Object.values(verdicts).find(({ valid }) => valid === false);
  if (verdict?.valid !== false) return undefined;
  const { timeNs, operations = [] } = isFinding(verdict.finding) ? verdict.finding : {};
  return timeNs ?? operations.findLast(({ role }) => role === 'culprit')?.fromNs ?? Number.POSITIVE_INFINITY;
}

type Evidence = { readonly trials?: TrialCounts; readonly warnings?: { readonly [kind: string]: string } };

/** The trials of several runs together, and the first warning of each kind. */
export function trialsAndWarningsIn(runs: readonly Evidence[]): Evidence {
  const all = runs.flatMap(({ trials }) => trials ?? []);
  const sum = (field: 'begun' | 'failovers'): number => all.reduce((total, one) => total + one[field], 0);
  const names = [...new Set(all.flatMap((one) => one.names))];
  const warnings = runs.flatMap((one) => Object.entries(one.warnings ?? {})).reverse();
  return {
    ...(all.length > 0 && { trials: { names, begun: sum('begun'), failovers: sum('failovers') } }),
    ...(warnings.length > 0 && { warnings: Object.fromEntries(warnings) }),
  };
}
