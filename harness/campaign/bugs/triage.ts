/**
 * Chooses the sightings to shrink, until each bug of a night has a shrunk run. What is left of the effort goes to the runs that
 * look least like the shrunk ones, because a rare bug hides among those. Its limits are counts, so all machines choose alike.
 */

import { groupedBy } from '../../core/lists.ts';
import { eventCount } from '../../explain/cause/steps.ts';
import { hasEpisodes } from '../../plan/plan.ts';
import { type ExamineOptions, examine } from './examine.ts';
import { distance, featuresOf, type Group, groupsOf, knownBugsOf } from './grouping.ts';
import type { ChosenSettings } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';
import { narrow } from './narrow.ts';
import { isRace, isSimulated, type Sighting } from './sighting.ts';

export interface TriageOptions extends ExamineOptions {
  readonly entries: ChosenSettings;
  readonly known: readonly KnownBug[];
  /** The number of drawn runs, by which the effort grows. */
  readonly runs: number;
  /** The number of bugs to store and shrink, beside the known ones. All are reported. */
  readonly mostKept: number;
  onShrinking?(sighting: Sighting): void;
}

/** For runs that look like a bug of this night, in multiples of the effort for one failure. */
const SPARE_EFFORT = { perRootOfRuns: 0.11, atMost: 20, leastCost: 0.03 };
/** Narrowing a run costs about three runs. */
const NARROWED = { perRootOfRuns: 8, atMost: 1_000 };
/** Of all shrinking together, for each bug that may be kept. */
const MOST_EXAMINED = 6;

export async function triage(given: readonly Sighting[], options: TriageOptions): Promise<readonly Group[]> {
  const { entries, runs, mostKept, signal } = options;
  const sightings = given.flatMap(withOtherRaces);
  const searchedBehind = new Set<Sighting>();
  let spare = Math.min(SPARE_EFFORT.perRootOfRuns * Math.sqrt(runs), SPARE_EFFORT.atMost);
  let left = MOST_EXAMINED * mostKept;
  const mostNarrowed =
    mostKept === 0 ? 0 : Math.min(Math.ceil(NARROWED.perRootOfRuns * Math.sqrt(runs)), NARROWED.atMost);
  for (const one of toNarrow(given).slice(0, mostNarrowed)) {
    options.onShrinking?.(one);
    if (!signal.aborted) await narrow(one, signal);
  }
  for (;;) {
    const groups = groupsOf(sightings, entries, options.known);
    const links = knownBugsOf(groups, options.known, entries);
    const masking = groups
      .filter((group) => links.get(group)?.accepted)
      .flatMap(({ members }) => members.filter((one) => !searchedBehind.has(one)));
    for (const one of masking) searchedBehind.add(one);
    const masked = masking.flatMap(otherViolations).filter((one) => !isRace(one));
    sightings.push(...masked);
    if (masked.length > 0) continue;
    const kept = groups.filter(({ proven, examples }) => !proven && !examples.every(isRace)).length;
    const hasRoom = kept < mostKept;
    // A race needs no shrinking, and without its file it could not be accepted.
    const race = mostKept > 0 ? groups.map(shownOf).find((one) => isRace(one) && isOpen(one)) : undefined;
    const needed =
      race ?? firstNeeded(groups.filter(({ proven, examples }) => hasRoom || proven || examples.length > 0));
    const next = needed ?? (hasRoom && spare > 0 ? leastAlike(groups) : undefined);
    if (next === undefined || left === 0 || signal.aborted) return groups;
    if (next.proves === undefined) {
      if (race === undefined) left--;
      options.onShrinking?.(next);
    }
    const spent = await examine(next, options);
    for (const one of sightings) if (isRace(next) && isRace(one) && one.plan === next.plan) one.run ??= next.run;
    if (needed === undefined) spare -= Math.max(spent, SPARE_EFFORT.leastCost);
  }
}

/** Each race of a run is a bug of its own. They share the stored run, which has files for each. */
function withOtherRaces(sighting: Sighting): readonly Sighting[] {
  const races = otherViolations(sighting).filter(isRace);
  return [sighting, ...races.map((one) => (isRace(sighting) ? { ...one, run: sighting.run } : one))];
}

function otherViolations({ plan, record, replayOf, circumstances, run }: Sighting): readonly Sighting[] {
  return (circumstances?.others ?? []).map((failure) => ({
    plan,
    record,
    replayOf,
    failure,
    isBehindAccepted: true,
    circumstances: circumstances && { ...circumstances, others: [] },
    // A folder has one reproduction, so each violation that can be shrunk gets its own.
    run: isSimulated(plan) ? null : run,
  }));
}

const isOpen = ({ isExamined, plan }: Sighting): boolean => !isExamined && (isSimulated(plan) || hasEpisodes(plan));

/** Groups with few runs come first, so that the limits never cost a rare bug its turn. */
function firstNeeded(groups: readonly Group[]): Sighting | undefined {
  const sorted = groups.toSorted(
    (a, b) =>
      Number(a.members[0].plan.bug !== null) - Number(b.members[0].plan.bug !== null) ||
      a.members.length - b.members.length,
  );
  const open = sorted.flatMap(({ members }) => members.filter(isOpen));
  return (
    open.find(({ proves }) => proves) ??
    sorted.map(shownOf).find(isOpen) ??
    // The state of a known bug depends on these.
    open.find(({ replayOf }) => replayOf) ??
    sorted.flatMap(unlikeAccepted).find(isOpen)
  );
}

/** An accepted bug must not take in a run that needs other faults, unless shrinking shows that it does not. */
const unlikeAccepted = ({ proven, members, identity }: Group): readonly Sighting[] =>
  members.filter(
    (one) => proven?.accepted && one.isNarrowed && one.circumstances?.before.join() !== identity.needs?.join(),
  );

/** A run that needs other faults than its group comes first. */
function leastAlike(groups: readonly Group[]): Sighting | undefined {
  const ranked = groups.flatMap(({ identity, members, examples }) =>
    members
      .filter((one) => isOpen(one) && one.plan.bug === null && !isRace(one))
      .map((one) => {
        const differs = one.circumstances?.before.join() !== identity.needs?.join();
        return { one, doubt: differs ? 1 + Number(one.isNarrowed === true) : 0, far: distance(one, examples) };
      }),
  );
  return ranked
    .filter(({ doubt, far }) => doubt + far > 0)
    .sort((a, b) => b.doubt - a.doubt || b.far - a.far || sizeOf(a.one) - sizeOf(b.one))[0]?.one;
}

/** Each combination of features gets one turn before any gets a second. */
function toNarrow(sightings: readonly Sighting[]): readonly Sighting[] {
  const possible = sightings.filter(
    (one) =>
      isOpen(one) &&
      one.plan.bug === null &&
      !one.plan.reproduction &&
      !hasEpisodes(one.plan) &&
      one.circumstances?.before.length,
  );
  const alike = groupedBy(possible, (one) => featuresOf(one).join());
  const turns = [...alike.values()].flatMap((some) => some.map((one, turn) => ({ one, turn, of: some.length })));
  return turns.length < 2 ? [] : turns.sort((a, b) => a.turn - b.turn || a.of - b.of).map(({ one }) => one);
}

const sizeOf = ({ shrunk, record }: Sighting): number => (shrunk ? eventCount(shrunk.plan) : (record?.operations ?? 0));

/** The run to look at: a drawn one if there is any, and of those the smallest after shrinking. */
export function shownOf({ members }: Group): Sighting {
  const rankOf = (one: Sighting): number =>
    [
      one.record,
      one.shrunk?.identity.isShrunk,
      one.shrunk,
      one.isExamined,
      one.run,
      one.record?.faults === 0,
    ].reduce<number>((rank, has) => 2 * rank + Number(!has), 0);
  return members.reduce((best, one) => ((rankOf(one) - rankOf(best) || sizeOf(one) - sizeOf(best)) < 0 ? one : best));
}
