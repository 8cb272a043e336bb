/** A sighting is the first violation of one run of a night: a drawn run, or the replay of a known bug. */

import { withRestart } from '../../../nemesis/decisions/fault-class.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import type { Versions } from '../../core/versions.ts';
import { originalSettings } from '../../plan/drawn-settings.ts';
import type { ReproductionPlan, TestPlan } from '../../plan/plan.ts';
import type { Failure, HitRate } from '../../plan/reproduction/reproduction.ts';
import { type Circumstances, racesOf } from '../../runner/bug/circumstances.ts';
import { type Symptom, symptomKey, symptomOf } from '../../runner/bug/symptom.ts';
import type { Calls } from '../../runner/replay/calls.ts';
import { failureOf, type RunRecord, situationsOf, storedPlanOf } from '../record.ts';
import type { Facts } from './condition.ts';
import { classesIn, type Identity } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';
import type { StoredFinding } from './stored-finding.ts';

export interface Sighting extends Facts {
  readonly plan: TestPlan;
  readonly failure: Failure;
  readonly symptom: Symptom;
  /** The other violations of its run that are no sightings themselves. */
  readonly later: readonly Failure[];
  readonly circumstances?: Circumstances | undefined;
  /** Set for a drawn run. */
  readonly record?: RunRecord | undefined;
  /** The bug whose replay has made the run. */
  readonly replayOf?: KnownBug | undefined;
  /** The run has the events and the symptom of this bug. */
  readonly proves?: KnownBug | undefined;
  /** The accepted bug whose run had this violation, too. */
  readonly after?: KnownBug | undefined;
  /** All violations of the run that its file gets. */
  ofFile?: readonly Failure[];
  run: string | null;
  /** The summary of a shard may name its run, which therefore stays in the store. */
  isOfShard?: boolean;
  /** Set once its run was repeated to store it. */
  wasRepeated?: boolean;
  /** Set once shrinking was tried. */
  isExamined?: boolean;
  shrunk?: ShrunkSighting | undefined;
  /** Of a simulated run that could not be shrunk. */
  hitRate?: HitRate;
  /** Of unchanged programs in the simulation. */
  calls?: Calls | undefined;
  /** Such a run has this in place of `shrunk`. */
  seeded?: (SeededFile & Pick<ShrunkSighting, 'text'>) | undefined;
}

/** The reproduction of a failure that only its seed repeats. */
export interface SeededFile extends StoredFinding {
  readonly plan: TestPlan;
}

export interface ShrunkSighting {
  readonly plan: ReproductionPlan;
  readonly identity: Identity;
  readonly answers?: Versions | undefined;
  /** `from 200 operations and 9 faults to 3 operations and 1 fault` */
  readonly text: string | null;
}

/** A run without a plan gives none. */
export function drawnSightings(records: readonly RunRecord[]): readonly Sighting[] {
  const invalid = records.filter(({ outcome }) => outcome === 'invalid').sort((a, b) => a.number - b.number);
  return invalid.flatMap((record) => {
    const { circumstances, run, calls } = record;
    const plan = storedPlanOf(record);
    if (plan === undefined) return [];
    const failure = failureOf(record);
    const facts = factsOf(plan, situationsOf(record), circumstances);
    return {
      plan,
      failure,
      symptom: symptomOf(failure),
      later: circumstances?.others ?? [],
      circumstances,
      record,
      run,
      calls,
      callers: failure.site?.callers,
      ...facts,
    };
  });
}

/** A real cluster goes through all kinds of fault in one run, so only those around the violation count. */
export function factsOf(plan: TestPlan, situations: readonly string[], circumstances?: Partial<Circumstances>): Facts {
  const [{ reproduction }, { before = [], near = [], races = [], restart } = {}] = [plan, circumstances];
  return {
    settings: originalSettings(plan),
    faults: withRestart(reproduction ? classesIn(reproduction) : kindOfRun(plan).hasRealPrograms ? near : before),
    hasRestart: kindOfRun(plan).hasRealPrograms ? restart === 'near' : restart !== undefined,
    requests: reproduction ? racesOf(reproduction.episodes ?? [], reproduction.operations) : races,
    situations,
  };
}

/** A run goes on after a race. So each race is a sighting, and so is the first violation beside them. */
export function withIndependent(sighting: Sighting): readonly Sighting[] {
  const races = sighting.later.filter(({ race }) => race !== undefined).map((race) => besides(sighting, race));
  const rest = sighting.later.filter(({ race }) => race === undefined);
  if (!isRace(sighting)) return [{ ...sighting, later: rest }, ...races];
  const first = rest.slice(0, 1).map((failure) => ({ ...besides(sighting, failure), later: rest.slice(1) }));
  return [{ ...sighting, later: [] }, ...races, ...first];
}

/** Another violation of the same run. A folder has files for each race, but only one other reproduction. */
export function besides(sighting: Sighting, failure: Failure): Sighting {
  const { proves: _, shrunk: __, seeded: ___, ofFile: ____, ...same } = sighting;
  const sharesRun = !kindOfRun(same.plan).hasVirtualTime || (isRace(sighting) && failure.race !== undefined);
  const { plan, situations, circumstances } = same;
  const around = circumstances?.ofOthers?.[symptomKey(symptomOf(failure))];
  const { restart: _ofFirst, ...ofRun } = circumstances ?? {};
  return {
    ...same,
    ...(around && factsOf(plan, situations, { ...ofRun, ...around })),
    failure,
    symptom: symptomOf(failure),
    callers: failure.site?.callers,
    later: [],
    isExamined: false,
    wasRepeated: false,
    run: sharesRun ? same.run : null,
  };
}

export const isRace = ({ failure }: Sighting): boolean => failure.race !== undefined;
