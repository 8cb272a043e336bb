/** A sighting is one violation in one run of a night: a drawn run, or the replay of a known bug. */

import type { Versions } from '../../core/versions.ts';
import { DEFAULTS, type ReproductionPlan, type TestPlan } from '../../plan/plan.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import type { Circumstances } from '../../runner/circumstances.ts';
import type { Campaign } from '../campaign.ts';
import { planOfRecord } from '../real-lane.ts';
import type { RunRecord } from '../record.ts';
import type { Identity } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';

export interface Sighting {
  readonly plan: TestPlan;
  readonly failure: Failure;
  circumstances: Circumstances | undefined;
  /** Set for a drawn run. */
  readonly record?: RunRecord | undefined;
  /** The bug whose replay has made the run. */
  readonly replayOf?: KnownBug | undefined;
  /** The run has the events and the symptom of this bug, so it needs no comparison. */
  readonly proves?: KnownBug | undefined;
  /** Its run also has an accepted bug, into which shrinking must not turn it. */
  readonly isBehindAccepted?: boolean;
  run: string | null;
  /** The summary of a shard may name its run, which therefore stays in the store. */
  isOfShard?: boolean;
  /** Its circumstances have only the classes of faults without which it has passed. */
  isNarrowed?: boolean;
  /** Set once shrinking was tried. */
  isExamined?: boolean;
  shrunk?: ShrunkSighting | undefined;
}

export interface ShrunkSighting {
  readonly plan: ReproductionPlan;
  readonly identity: Identity;
  readonly answers?: Versions | undefined;
  /** `from 200 operations and 9 faults to 3 operations and 1 fault` */
  readonly text: string | null;
}

export function drawnSightings(campaign: Campaign, records: readonly RunRecord[]): readonly Sighting[] {
  const invalid = records.filter(({ outcome }) => outcome === 'invalid').sort((a, b) => a.number - b.number);
  return invalid.map((record) => {
    const { cause, circumstances, run } = record;
    const failure = cause ?? { checker: 'journal', shape: 'violation', because: 'The journal does not say why.' };
    return { plan: planOfRecord(campaign, record), failure, circumstances, record, run };
  });
}

export const isRace = ({ failure }: Sighting): boolean => failure.race !== undefined;

export const isSimulated = ({ env }: TestPlan): boolean => env === DEFAULTS.env;
