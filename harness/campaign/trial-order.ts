/** Sees to it that a campaign plays all trials, although a run may end after a few, and tells what it has missed. */

import { trialsWith, wordsOfTrials } from '../../nemesis/scenarios/trials.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { count } from '../core/wording.ts';
import type { Campaign } from './campaign.ts';
import type { RunRecord } from './record.ts';

/** The same trials, those first that these runs have played least. A frequent bug then hides no other trial. */
export function leastPlayedFirst(nemesis: string, earlier: readonly RunRecord[]): string {
  const { names, options } = wordsOfTrials(nemesis);
  const timesOf = (name: string): number => earlier.filter(({ trials }) => trials?.names.includes(name)).length;
  const sorted = names.toSorted((a, b) => timesOf(a) - timesOf(b));
  return sorted.join() === names.join() ? nemesis : trialsWith([...sorted, ...options]);
}

export type TrialsOfRun = Pick<RunRecord, 'trials' | 'plannedTrials'>;

export function unplayedTrials(runs: readonly TrialsOfRun[]): readonly string[] {
  const played = new Set(runs.flatMap(({ trials }) => trials?.names ?? []));
  return [...new Set(runs.flatMap(({ plannedTrials = [] }) => plannedTrials)).difference(played)];
}

const NAMED = 2;

/** Clauses for "Not tried". */
export function missedByTrials({ entries }: Campaign, records: readonly RunRecord[]): readonly string[] {
  return entries.flatMap((own, index) => {
    if (kindOfRun(own).aimsFaultsBy !== 'trials') return [];
    const runs = records.filter(({ entry }) => entry === index);
    const changes = runs.flatMap(({ leaderChanges }) => leaderChanges ?? []);
    const left = unplayedTrials(runs);
    const of = entries.length === 1 ? '' : ` of ${own.target}`;
    const hasNoFailover = changes.length > 0 && changes.every((count) => count === 0);
    return [
      ...(hasNoFailover ? [`a failover${of}, because no node took over (a slow one needs a higher --recovery)`] : []),
      ...(left.length > 0
        ? [
            `${count(left.length, 'trials')}${of} (${left.slice(0, NAMED).join(', ')}${left.length > NAMED ? ', ...' : ''})`,
          ]
        : []),
    ];
  });
}
