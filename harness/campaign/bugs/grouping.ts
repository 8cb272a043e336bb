/**
 * Sorts the sightings of a night into findings. It runs nothing, and the first rule that fits decides:
 *
 * 1. The replay of a file belongs to the bug of that file.
 * 2. A run that meets the condition of an acceptance belongs to that bug. Each other violation of the run that the
 *    condition does not name is a sighting of its own.
 * 3. A run belongs to a known bug with its system, rule and place, unless that one is accepted.
 * 4. The other runs are one new finding for each system, rule and place.
 *
 * A file that has passed in the simulation gets no run. So its acceptance covers nothing, and the history keeps the run that
 * it has missed as another bug.
 */

import { kindNamed } from '../../../histories/finding.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { joinNames } from '../../core/wording.ts';
import { targetNameIn } from '../../plan/test.ts';
import {
  isSameSymptom,
  lacksSymbols,
  type Symptom,
  symptomKey,
  symptomOf,
  TOLERANCES,
} from '../../runner/bug/symptom.ts';
import {
  beginsWith,
  type Condition,
  conditionOf,
  hasRuleAndPlace,
  lacksOf,
  mayBeSameRequests,
  type Named,
  namedOf,
  placeOf,
  ruleOf,
} from './condition.ts';
import { type ChosenSettings, needsOf, systemOf } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';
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
  readonly beside: readonly Pick<Candidate, 'bug' | 'lacksIn'>[];
  /** The files with its rule and place that have passed. */
  readonly passed: readonly KnownBug[];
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
    const { plan, symptom, requests, later } = sighting;
    const system = systemOf(plan, knowledge.entries);
    const all = candidates.filter((one) => one.isAlike(sighting, system));
    const alike = all.filter(({ hasPassed }) => !hasPassed);
    const owner = ownerOf(sighting, alike);
    const { bug: known, isAccepted = false, lapse } = owner ?? {};
    const present = isAccepted ? owner : undefined;
    const unnamed = later.filter((failure) => present && !present.names(symptomOf(failure)));
    const member =
      unnamed.length === 0 ? sighting : { ...sighting, later: later.filter((one) => !unnamed.includes(one)) };
    const key = `${system} ${symptomKey(symptom)}`;
    const group = groups.find(
      (one) => one.known === known && (known || (one.key === key && hasRequests(sighting, one.requests))),
    );
    const beside = alike.filter((one) => one.isAccepted && !isAccepted);
    const passed = all.flatMap(({ hasPassed, bug }) => (hasPassed ? bug : []));
    if (group === undefined)
      groups.push({ key, known, isAccepted, lapse, present, beside, passed, requests, members: [member] });
    else group.members.push(member);
    if (group?.requests.length === 0) group.requests = requests;
    // This loop reaches them at its end. Each has fewer later violations, so that ends.
    const [next, ...rest] = unnamed;
    if (next !== undefined) sightings.push({ ...besides(sighting, next), later: rest, after: known });
  }
  return groups;
}

/** Those whose acceptance still holds after their replays. */
export const acceptedAmong = (replayed: readonly Sighting[], knowledge: Knowledge): readonly KnownBug[] =>
  knowledge.known.filter((bug) => new Candidate(bug, replayed, knowledge).isAccepted);

function ownerOf(sighting: Sighting, alike: readonly Candidate[]): Candidate | undefined {
  const proven = alike.find(({ bug }) => bug === sighting.proves);
  if (proven?.bug.file) return proven;
  const fitting = alike.filter((one) => one.lacksIn(sighting).length === 0);
  // An acceptance without a condition does not take over the replay of another bug.
  const accepted = fitting.find(
    ({ isAccepted, bug }) => isAccepted && (bug.when !== undefined || proven === undefined),
  );
  // Several files can have one rule. A file keeps the runs of its own replay, unless their conditions point to another file.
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
  /** Whether it has a file that has passed all its tries in the simulation. */
  readonly hasPassed: boolean;
  readonly lapse: string | undefined;
  readonly isAccepted: boolean;
  readonly #system: string | undefined;
  /** All three have the line numbers of today's code. */
  readonly symptom: Symptom;
  readonly condition: Condition;
  readonly #stated: Condition;

  constructor(bug: KnownBug, sightings: readonly Sighting[], { entries, replays }: Knowledge) {
    this.bug = bug;
    this.#system = bug.plan && systemOf(bug.plan, entries);
    this.proof = sightings.find(({ proves }) => proves === bug);
    const drawn = sightings.filter(({ proves }) => proves !== bug);
    this.symptom = presentSymptom(bug, this.proof, drawn);
    const own = { ...conditionOf({ identity: bug.identity }), ...namedOf(this.symptom) };
    this.#stated = this.#moved(conditionOf(bug), sightings);
    this.hasPassed = this.#isPass(replays.get(bug));
    this.lapse = bug.accepted === null ? undefined : this.#lapse;
    this.isAccepted = bug.accepted !== null && this.lapse === undefined && !this.hasPassed;
    this.condition = this.isAccepted ? this.#stated : own;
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

  lacksIn(sighting: Sighting): readonly string[] {
    return this.bug.when === undefined ? lacksFor(this.bug, sighting) : lacksOf(this.#stated, sighting);
  }

  /** Whether its condition names a further violation of a run. */
  names(symptom: Symptom): boolean {
    return (this.condition.also ?? []).some((named) => hasRuleAndPlace(named, symptom));
  }

  #isPass(replay: Replayed | undefined): boolean {
    const { file, plan } = this.bug;
    if (!replay || replay.isCutShort || !file || !plan || !kindOfRun(plan).hasVirtualTime) return false;
    const isOwn = (one: Sighting): boolean =>
      hasRuleAndPlace(this.#stated, one.symptom) && this.lacksIn(one).length === 0;
    return (this.proof ?? replay.failure ?? replay.doubt) === undefined && !replay.sightings.some(isOwn);
  }

  get #lapse(): string | undefined {
    if (this.proof === undefined) return undefined;
    if (!hasRuleAndPlace(this.#stated, this.symptom))
      return `Its file is accepted for another rule or place than its run has: write ${JSON.stringify(namedOf(this.symptom))} into the field when.`;
    const lacks = this.lacksIn(this.proof);
    return lacks.length === 0
      ? undefined
      : `Its file is accepted, but the run in that file lacks ${joinNames(lacks)}: correct the field when.`;
  }

  /** Lines that some run of this night still has have not moved. */
  #moved({ callers, also, ...stated }: Condition, sightings: readonly Sighting[]): Condition {
    const [before, place] = [placeOf(this.bug.identity), placeOf(this.symptom)];
    const alike = sightings.filter(({ symptom }) => placeOf(symptom) === place);
    const witness = this.proof ?? (place === before ? undefined : alike[0]);
    const stay = !witness?.callers || alike.some((one) => beginsWith(one.callers, callers));
    const shown = sightings.flatMap(({ symptom, later }) => [symptom, ...later.map(symptomOf)]);
    const hasItsRule = ({ symptom }: Sighting): boolean => hasRuleAndPlace({ rule: stated.rule }, symptom);
    const present = (named: Named): Named => {
      if (shown.some((one) => hasRuleAndPlace(named, one))) return named;
      const twins = place === before ? alike.filter(hasItsRule).flatMap(({ later }) => later.map(symptomOf)) : shown;
      // A rule without the symbols of its invariant stands for the first one that has its words.
      const kindsOf = (one: Symptom) => [one, { ...one, kind: kindNamed(one.kind) }];
      const twin = twins.find((one) => kindsOf(one).some((form) => hasRuleAndPlace(named, form, TOLERANCES.knownBug)));
      return twin === undefined ? named : namedOf(twin);
    };
    const { identity, mayLackSymbols } = this.bug;
    const hasLostSymbols = mayLackSymbols && stated.rule === ruleOf(identity) && lacksSymbols(identity, this.symptom);
    return {
      ...stated,
      ...(hasLostSymbols && { rule: ruleOf({ ...identity, kind: this.symptom.kind }) }),
      ...(stated.place === before && place !== undefined && { place }),
      ...(callers && { callers: stay ? callers : (witness?.callers ?? []).slice(0, callers.length) }),
      ...(also && { also: also.map(present) }),
    };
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
