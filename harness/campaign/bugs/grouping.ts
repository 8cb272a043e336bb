/**
 * Sorts the sightings of a night into findings. It runs nothing, and the first rule that fits decides:
 *
 * 1. The replay of a file belongs to the bug of that file.
 * 2. A run that meets the condition of an acceptance belongs to that bug.
 * 3. A run belongs to a known bug with its system, rule and place, unless that one is accepted.
 * 4. The other runs are one new finding for each system, rule and place.
 */

import { kindOfRun } from '../../core/run-kind.ts';
import { joinNames } from '../../core/wording.ts';
import { repeatsOnlyBySeed } from '../../plan/plan.ts';
import { targetNameIn } from '../../plan/test.ts';
import { isSameSymptom, type Symptom, symptomKey, symptomOf, TOLERANCES } from '../../runner/bug/symptom.ts';
import {
  type Condition,
  conditionOf,
  hasRuleAndPlace,
  lacksOf,
  mayBeSameRequests,
  placeOf,
  ruleOf,
} from './condition.ts';
import { type ChosenSettings, needsOf, systemOf } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';
import { judgeReplay } from './replay-verdict.ts';
import type { Replayed } from './replays.ts';
import { besides, type Sighting, withIndependent } from './sighting.ts';

export interface Group {
  /** The system and the symptom of its first run. */
  readonly key: string;
  readonly known: KnownBug | undefined;
  readonly isAccepted: boolean;
  readonly members: [Sighting, ...Sighting[]];
  /** Of an accepted bug, with the line numbers of today's code. */
  readonly present?: Pick<Candidate, 'symptom' | 'condition'> | undefined;
  /** Why the acceptance in its file no longer holds. */
  readonly lapse?: string | undefined;
  /** The accepted bugs with its rule and place, whose conditions its runs do not meet. */
  readonly beside: readonly KnownBug[];
}

export interface Knowledge {
  readonly known: readonly KnownBug[];
  readonly replays: ReadonlyMap<KnownBug, Replayed>;
  readonly entries: ChosenSettings;
}

export function groupsOf(given: readonly Sighting[], knowledge: Knowledge): readonly Group[] {
  const sightings = given.flatMap(withIndependent);
  const candidates = knowledge.known.map((bug) => new Candidate(bug, sightings, knowledge));
  const groups: (Group & { requests: readonly string[] })[] = [];
  for (const sighting of sightings) {
    const { plan, symptom, requests } = sighting;
    const system = systemOf(plan, knowledge.entries);
    const alike = candidates.filter((one) => one.isAlike(sighting, system));
    const owner = ownerOf(sighting, alike);
    const { bug: known, isAccepted = false, lapse } = owner ?? {};
    const present = isAccepted ? owner : undefined;
    const key = `${system} ${symptomKey(symptom)}`;
    const group = groups.find(
      (one) => one.known === known && (known || (one.key === key && hasRequests(sighting, one.requests))),
    );
    const beside = isAccepted ? [] : alike.flatMap((one) => (one.isAccepted ? one.bug : []));
    if (group === undefined)
      groups.push({ key, known, isAccepted, lapse, present, beside, requests, members: [sighting] });
    else group.members.push(sighting);
    if (group?.requests.length === 0) group.requests = requests;
    // Without a condition, each later violation makes the night red, too. This loop reaches them at its end.
    if (isAccepted && known?.when === undefined) sightings.push(...sighting.later.map((one) => besides(sighting, one)));
  }
  return groups;
}

/** Those whose acceptance still holds after their replays. */
export const acceptedAmong = (replayed: readonly Sighting[], knowledge: Knowledge): readonly KnownBug[] =>
  knowledge.known.filter((bug) => new Candidate(bug, replayed, knowledge).isAccepted);

function ownerOf(sighting: Sighting, alike: readonly Candidate[]): Candidate | undefined {
  const proven = alike.find(({ bug }) => bug === sighting.proves);
  if (proven?.bug.file) return proven;
  const fitting = alike.filter(({ bug }) => lacksFor(bug, sighting).length === 0);
  // An acceptance without a condition does not take over the replay of another bug.
  const accepted = fitting.find(
    ({ isAccepted, bug }) => isAccepted && (bug.when !== undefined || proven === undefined),
  );
  // Several files can have one rule, and a file that gets no run can count as repaired. So a file keeps the runs of its own
  // replay, unless their conditions point to another file.
  const open = [...fitting, ...alike].filter(({ isAccepted }) => !isAccepted);
  const likely = open.filter((one) => fitting.includes(one));
  const replayed = (likely.length > 0 ? likely : open).find(({ bug }) => bug === sighting.replayOf);
  return accepted ?? proven ?? replayed ?? open.find(({ proof }) => proof) ?? open[0];
}

/** The identity of a race names its requests already. */
const hasRequests = ({ symptom, requests }: Sighting, others: readonly string[]): boolean =>
  symptom.race !== undefined || mayBeSameRequests(requests, others);

/** The parts of the bug's condition that this run does not meet, in words. */
export function lacksFor(bug: KnownBug, sighting: Sighting): readonly string[] {
  if (bug.when !== undefined) return lacksOf(bug.when, sighting);
  if (sighting.proves === bug || sighting.symptom.race !== undefined) return [];
  // A file without a condition covers a real run only if that has no other faults.
  const hasOtherFaults = needsOf(sighting.faults, sighting.requests).join() !== bug.identity.needs?.join();
  const lacks = lacksOf(conditionOf(bug), { ...sighting, hasRestart: false });
  return lacks.length === 0 && !kindOfRun(sighting.plan).hasVirtualTime && hasOtherFaults
    ? ['exactly the faults of that file']
    : lacks;
}

/** A known bug, as this night sees it. */
class Candidate {
  readonly bug: KnownBug;
  readonly proof: Sighting | undefined;
  readonly lapse: string | undefined;
  readonly isAccepted: boolean;
  readonly #system: string | undefined;
  /** Both have the line numbers of today's code. */
  readonly symptom: Symptom;
  readonly condition: Condition;

  constructor(bug: KnownBug, sightings: readonly Sighting[], { entries, replays }: Knowledge) {
    this.bug = bug;
    this.#system = bug.plan && systemOf(bug.plan, entries);
    this.proof = sightings.find(({ proves }) => proves === bug);
    const [own, stated] = [conditionOf({ identity: bug.identity }), conditionOf(bug)];
    const drawn = sightings.filter(({ proves }) => proves !== bug);
    this.symptom = presentSymptom(bug, this.proof, drawn);
    const place = placeOf(this.symptom);
    const moved = (one: Condition): Condition =>
      one.place === own.place && place !== undefined ? { ...one, place } : one;
    this.lapse = bug.accepted === null ? undefined : this.#lapseOf(moved(stated), replays.get(bug));
    this.isAccepted = bug.accepted !== null && this.lapse === undefined;
    this.condition = moved(this.isAccepted ? stated : own);
  }

  /** Whether the run has its system, rule and place. */
  isAlike(sighting: Sighting, system: string): boolean {
    const { proves, plan, symptom } = sighting;
    if (proves === this.bug) return true;
    const isOfSystem =
      this.#system === undefined
        ? this.bug.target === targetNameIn(plan) && plan.bug === null
        : this.#system === system;
    const { place, requests = [] } = this.condition;
    // Without a place, only the requests tell races apart.
    const hasItsRequests =
      place === undefined ? mayBeSameRequests(sighting.requests, requests) : hasRequests(sighting, requests);
    return isOfSystem && hasRuleAndPlace(this.condition, symptom) && hasItsRequests;
  }

  #lapseOf(condition: Condition, replay: Replayed | undefined): string | undefined {
    const { bug, proof } = this;
    const { accepted, latest, identity, plan, when } = bug;
    if (accepted === latest?.outdatedReason)
      return 'The reason in its file is from before its repair. To accept it again, give another reason.';
    if (proof !== undefined) {
      const shown = JSON.stringify({ rule: ruleOf(this.symptom), place: placeOf(this.symptom) });
      if (!hasRuleAndPlace(condition, this.symptom))
        return `Its file is accepted for another rule or place than its run has: write ${shown} into the field when.`;
      const lacks = lacksFor(bug, proof);
      return lacks.length === 0
        ? undefined
        : `Its file is accepted, but the run in that file lacks ${joinNames(lacks)}: correct the field when.`;
    }
    const canRepeat = plan !== undefined && (kindOfRun(plan).hasVirtualTime || plan.reproduction !== undefined);
    const isRepaired =
      replay !== undefined &&
      judgeReplay(replay.evidence).state === 'repaired' &&
      !replay.sightings.some((one) => hasRuleAndPlace(condition, one.symptom) && lacksFor(bug, one).length === 0);
    // No run proves a bug of unchanged programs after a rebuild.
    const needsProof = when === undefined && !(plan && repeatsOnlyBySeed(plan));
    if (identity.race !== undefined || !(needsProof ? canRepeat : isRepaired)) return undefined;
    return 'Its file is accepted, but the run in that file no longer shows it, so this may be another bug. If it is the same, accept the new file.';
  }
}

/** Each edit moves the lines of a crash. The replay tells the new ones, or else the first run with its error and files. */
function presentSymptom(bug: KnownBug, proof: Sighting | undefined, sightings: readonly Sighting[]): Symptom {
  const { identity, failure } = bug;
  // If the run in a file has another crash than its identity, its replay tells only whether lines have moved.
  if (proof && identity.site === symptomOf(failure).site) return proof.symptom;
  if (proof && symptomOf(proof.failure).site === symptomOf(failure).site) return identity;
  const { site } = identity;
  if (site === undefined || sightings.some(({ symptom }) => symptom.site === site)) return identity;
  return sightings.find(({ symptom }) => isSameSymptom(identity, symptom, TOLERANCES.knownBug))?.symptom ?? identity;
}
