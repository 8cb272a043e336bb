/**
 * Searches around what is known. A run ends at its first violation, so a crash at each restart hides all that comes later.
 * Once a finding is frequent or accepted, a third of the runs leaves out something that it needs. A shard uses only its own runs.
 */

import { strongest } from '../../nemesis/decisions/fault-class.ts';
import type { Settings } from '../../targets/settings.ts';
import { randomOf } from '../core/random.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { changedSettings } from '../definitions/settings.ts';
import { targetIn } from '../plan/test.ts';
import { symptomKey } from '../runner/bug/symptom.ts';
import { commonFaults } from './bugs/condition.ts';
import { faultsAmong } from './bugs/identity.ts';
import type { KnownBug } from './bugs/known-bugs.ts';
import { drawnSightings, isRace, type Sighting } from './bugs/sighting.ts';
import type { RunNumber } from './campaign.ts';
import type { Need } from './draws/index.ts';
import { type Entry, testsCorrectSystem } from './entry.ts';
import type { Journal } from './journal.ts';
import type { RunRecord } from './record.ts';

const SHARE = 1 / 3;
/** Of the runs of its entry. A few runs share much by chance, but a real cluster has no more. */
const FREQUENT = { simulated: 10, real: 2, share: 0.1 };
/** A simulated run learns from the first 16, 32, 64 and so on runs of its shard, so that the number of cores changes no plan. */
const BASIS = { fewest: 16, most: 4_096 };

export class SearchAround {
  readonly #journal: Journal;
  readonly #accepted: readonly KnownBug[];
  /** By entry and size of the basis. */
  readonly #needs = new Map<string, readonly Need[]>();
  /** So many of the first simulated runs of this shard are in the journal. */
  #recorded = 0;

  constructor(journal: Journal, accepted: readonly KnownBug[]) {
    this.#journal = journal;
    // The night that was accepted must repeat as it was, or else it might not be green.
    this.#accepted = accepted.filter(({ seed, firstNight }) => (seed ?? firstNight?.seed) !== journal.campaign.seed);
  }

  /** False while a run is unfinished from which this simulated one learns. */
  isReady(number: number): boolean {
    const { index, of } = this.#journal.campaign.shard;
    while (this.#journal.has({ lane: 'simulated', number: index - 1 + of * this.#recorded })) this.#recorded++;
    return this.#basisOf(number) <= this.#recorded || this.#lotOf({ lane: 'simulated', number }) >= 1;
  }

  leftOutOf(run: RunNumber, entry: number): Need | undefined {
    const { records, campaign } = this.#journal;
    const [lot, own] = [this.#lotOf(run), campaign.entries[entry]];
    if (lot >= 1 || own === undefined || !testsCorrectSystem(own)) return undefined;
    const basis = run.lane === 'real' ? Infinity : this.#basisOf(run.number);
    const key = `${entry} ${basis}`;
    const needs =
      this.#needs.get(key) ??
      this.#needsAfter(
        own,
        records.filter((one) => one.entry === entry && one.number < basis * campaign.shard.of),
      );
    if (run.lane === 'simulated') this.#needs.set(key, needs);
    return needs[Math.floor(lot * needs.length)];
  }

  /** Below 1 for the runs that leave something out. */
  #lotOf({ lane, number }: RunNumber): number {
    return randomOf(this.#journal.campaign.seed).fork(`around/${lane}/${number}`).float() / SHARE;
  }

  /** At most half of the runs before it, which have nearly always ended. */
  #basisOf(number: number): number {
    const half = number / this.#journal.campaign.shard.of / 2;
    return half < BASIS.fewest ? 0 : Math.min(BASIS.most, 2 ** Math.floor(Math.log2(half)));
  }

  #needsAfter(entry: Entry, records: readonly RunRecord[]): readonly Need[] {
    // A run goes on after a race, which therefore hides nothing.
    const sightings = drawnSightings(records).filter((one) => !isRace(one));
    const frequent = [...Map.groupBy(sightings, ({ symptom }) => symptomKey(symptom)).values()].filter(
      ({ length }) =>
        length >=
        Math.max(FREQUENT[kindOfRun(entry).hasRealPrograms ? 'real' : 'simulated'], FREQUENT.share * records.length),
    );
    const ofAccepted = this.#accepted
      .filter(({ target, plan }) => target === entry.target && plan?.env === entry.env)
      .flatMap(({ identity: { needs = [], settings = {} } }) => needsFrom(faultsAmong(needs), settings));
    return [...ofAccepted, ...frequent.flatMap(sharedBy)].filter(
      (need) => 'fault' in need || entry.settings?.[need.setting]?.length !== 1,
    );
  }
}

/** What all its runs had. If one of these is not needed, a run without it fails, too, and that corrects the list. */
function sharedBy(sightings: readonly Sighting[]): readonly Need[] {
  const changed = sightings.slice(0, 1).flatMap(({ plan }) => changedSettings(targetIn(plan), plan.settings));
  const shared = changed.filter(([name, value]) => sightings.every(({ settings }) => settings[name] === value));
  return needsFrom(strongest(commonFaults(sightings)), Object.fromEntries(shared));
}

const needsFrom = (faults: readonly string[], settings: Settings): readonly Need[] => [
  ...faults.map((fault) => ({ fault })),
  ...Object.entries(settings).map(([setting, value]) => ({ setting, value })),
];
