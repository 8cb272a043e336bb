/** Chooses the runs of each finding that are stored and shrunk. What shrinking finds changes no finding and no verdict. */

import { kindOfRun } from '../../core/run-kind.ts';
import { eventCount } from '../../explain/cause/steps.ts';
import { hasEpisodes } from '../../plan/plan.ts';
import { hasEnoughHits } from '../../search/repair/index.ts';
import { type ExamineOptions, examine, keepRun } from './examine.ts';
import type { Group } from './grouping.ts';
import { isRace, type Sighting } from './sighting.ts';

export interface TriageOptions extends ExamineOptions {
  /** The number of bugs to store and shrink, beside the known ones. All are reported. */
  readonly mostKept: number;
  /** The real time that is left for all shrinking, if it is limited. */
  timeLeftMs?(): number | undefined;
  /** `number` counts the findings from 1 to `of`. */
  onShrinking?(sighting: Sighting, turn: { readonly number: number; readonly of: number }): void;
}

/** If a reproduction is too fragile to survive an edit, another run of its finding may give a sturdier one. */
const MOST_TRIED = 3;

export async function triage(groups: readonly Group[], options: TriageOptions): Promise<void> {
  const { mostKept, signal } = options;
  if (mostKept === 0) return;
  const all = groups.flatMap(({ members }) => members);
  // Rare findings come first, because the next night may not have them. A race needs no shrinking.
  const isPlanted = ({ members }: Group): number => Number(members[0].plan.bug !== null);
  const red = groups
    .filter(({ isAccepted }) => !isAccepted)
    .sort((a, b) => isPlanted(a) - isPlanted(b) || a.members.length - b.members.length);
  const tooMany = red.filter((group) => !proofOf(group) && !isRace(group.members[0])).slice(mostKept);
  const kept = red.filter((group) => !tooMany.includes(group));
  // The evidence of each bug comes before all shrinking, and has no deadline. It takes as long as its run did.
  const keeping = { ...options, signal: options.interrupted ?? signal };
  for (const group of kept) {
    const next = nextOf(group);
    if (next === undefined || proofOf(group)?.run || keeping.signal.aborted) continue;
    next.run ??= all.find((one) => isRace(next) && isRace(one) && one.plan === next.plan && one.run)?.run ?? null;
    await keepRun(next, keeping);
  }
  for (let round = 0; round < MOST_TRIED; round++) {
    const chosen = kept.flatMap((group) => nextOf(group) ?? []);
    for (const [at, next] of chosen.entries()) {
      if (signal.aborted) return;
      options.onShrinking?.(next, { number: at + 1, of: chosen.length });
      const leftMs = options.timeLeftMs?.();
      await examine(next, { ...options, timeLimitMs: leftMs && leftMs / (chosen.length - at) });
      for (const one of isRace(next) ? all : []) if (isRace(one) && one.plan === next.plan) one.run ??= next.run;
    }
  }
  for (const group of groups) {
    const proof = proofOf(group);
    // A reproduction is only explained. Without one, an accepted file would be shrunk again each night.
    if (proof && isOpen(proof) && (proof.plan.reproduction || !group.isAccepted) && !signal.aborted)
      await examine(proof, options);
  }
}

export const proofOf = ({ members, known }: Group): Sighting | undefined =>
  known && members.find(({ proves }) => proves === known);

const isOpen = ({ isExamined, plan }: Sighting): boolean =>
  !isExamined && (kindOfRun(plan).hasVirtualTime || hasEpisodes(plan));

function nextOf(group: Group): Sighting | undefined {
  const tried = group.members.filter(({ isExamined }) => isExamined);
  if (tried.length >= (proofOf(group) ? 1 : MOST_TRIED) || tried.some(isSturdy)) return undefined;
  return group.members.filter((one) => isOpen(one) && !one.proves).sort(byPreference)[0];
}

function isSturdy({ shrunk, seeded, hitRate = shrunk?.plan.reproduction.hitRate }: Sighting): boolean {
  // Its rate is that of other seeds, which another run would take minutes to measure again.
  if (seeded !== undefined) return true;
  return hitRate === undefined ? shrunk !== undefined : hasEnoughHits(hitRate);
}

const sizeOf = ({ shrunk, record }: Sighting): number => (shrunk ? eventCount(shrunk.plan) : (record?.operations ?? 0));

const PREFERRED: readonly ((one: Sighting) => unknown)[] = [
  ({ run }) => run,
  ({ record }) => record,
  ({ shrunk, seeded }) => shrunk ?? seeded,
  isSturdy,
  ({ calls }) => calls?.isExact !== undefined,
  ({ requests }) => requests.length,
  ({ isExamined, record }) => isExamined || record?.faults === 0,
];

function byPreference(a: Sighting, b: Sighting): number {
  const differing = PREFERRED.find((has) => !has(a) !== !has(b));
  return differing === undefined ? sizeOf(a) - sizeOf(b) : differing(a) ? -1 : 1;
}

/** The run to look at. */
export const bestOf = (sightings: readonly Sighting[]): Sighting =>
  sightings.reduce((best, one) => (byPreference(one, best) < 0 ? one : best));

export const shownOf = ({ members }: Group): Sighting => bestOf(members);
