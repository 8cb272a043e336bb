/**
 * Replays a known bug. Each invalid run on the way becomes a sighting, because it may belong to another bug.
 */

import { createHash } from 'node:crypto';
import { openRun } from '../../../histories/index.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import { objectOf } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { targetNamed } from '../../definitions/names.ts';
import { runKeepingEpisodes } from '../../explain/episode-traffic.ts';
import { storedCircumstances, storedViolations } from '../../explain/stored-failure.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { planOfRun } from '../../plan/stored-plan.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { failuresByTime, failuresOf } from '../../runner/bug/failure.ts';
import {
  isSameSymptom,
  lacksSymbols,
  type Symptom,
  symptomKey,
  symptomOf,
  TOLERANCES,
} from '../../runner/bug/symptom.ts';
import { callsIn } from '../../runner/replay/calls.ts';
import type { TestResult } from '../../runner/result.ts';
import { tryRun } from '../../runner/run.ts';
import { discard, isCutShort as isUnfinished } from '../../search/kept-runs.ts';
import { type Found, INTERRUPTED } from '../../search/repair/index.ts';
import type { FailedReplay } from '../failed-replays.ts';
import { type Storing, storedRun } from './examine.ts';
import type { KnownBug } from './known-bugs.ts';
import { haveMostPassed, provingFailure, type Replay, type Replaying, replayFailure } from './replay-failure.ts';
import { factsOf, type Sighting } from './sighting.ts';

export interface Replayed extends Pick<Replay, 'failure' | 'doubt' | 'passed'> {
  readonly sightings: readonly Sighting[];
  /** An interruption or the time limit has ended it before it was complete. */
  readonly isCutShort: boolean;
}

export interface ReplayOptions extends Storing, Pick<Replaying, 'isExact' | 'pool' | 'onProgress'> {
  readonly tries?: Replaying['runs'];
  /** The bugs to which a failing run may belong. */
  readonly known?: readonly KnownBug[];
  /** Aborts with `signal`, and when the time for this replay is over. */
  readonly until?: AbortSignal;
  /** Those of an earlier replay that the time has ended. They are not made again, and this replay adds its own. */
  readonly made?: MadeRuns;
}

export interface MadeRuns {
  /** Of the recorded plan, if it has no reproduction. */
  readonly recorded: TestResult[];
  readonly near: Found[][];
}

export const OUT_OF_TIME = 'The time for replays was over.';

export async function replayBug(bug: KnownBug, options: ReplayOptions): Promise<Replayed> {
  const { plan } = bug;
  const { store, until: signal = options.signal, warn, watchedLogs, tries: runs, made } = options;
  const earlier = [...(made?.recorded ?? [])];
  const invalid: TestResult[] = [];
  let replay: Replay;
  try {
    if (plan === undefined) throw new UserError('its run is no longer stored');
    const target = targetIn(plan);
    const run: Replaying['run'] = async (one, onHistory) => {
      // A run of unchanged programs takes seconds, and its file has the calls to compare with.
      if (kindOfRun(one).replaysBy === 'script') return tryRun(one, { target, signal }, { onHistory, watchedLogs });
      const isRecorded = one === plan && one.reproduction === undefined;
      if (isRecorded && earlier.length > 0) return earlier.shift();
      const result = await runKeepingEpisodes(one, {
        store,
        signal,
        warn,
        watchedLogs,
        storedCalls: bug.calls,
        ...(one.reproduction && { onHistory }),
      });
      if (result.valid !== false) discard(result, options);
      if (isRecorded && !isUnfinished(result)) made?.recorded.push(result);
      return result;
    };
    const onInvalid = (result: TestResult): void => {
      const alike = invalid.filter((other) => keyOf(other) === keyOf(result));
      if (result.run !== null || alike.length < (result.plan.reproduction ? 1 : MOST_SEEDS)) invalid.push(result);
    };
    replay = await replayFailure(
      { ...bug, plan },
      {
        ...options,
        symptom: 'own',
        target,
        signal,
        runs,
        run,
        onInvalid,
        madeNear: made?.near,
        mostHits: mostHitsOf(bug, options),
      },
    );
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    replay = { passed: 0, doubt: error.message };
  }
  const { passed, counts, nearby } = replay;
  const isCutShort = replay.doubt === INTERRUPTED;
  // The time limit is an end that the user wants, so the tries until then count.
  const hasTried =
    (counts === undefined || haveMostPassed(counts)) && passed > 0 && (nearby === undefined || passed > 1);
  const doubt = !isCutShort || options.signal.aborted ? replay.doubt : hasTried ? undefined : OUT_OF_TIME;
  const sightings: Sighting[] = [];
  for (const result of invalid) {
    const isFirst = invalid.find((other) => keyOf(other) === keyOf(result)) === result;
    if (signal.aborted && !isFirst && result.run === null) continue;
    const stored = result.run === null ? await storedRun(result, options) : {};
    sightings.push(sightingOf({ ...result, ...stored }, bug));
  }
  const failure = replay.failure ?? sightings.find(({ proves }) => proves)?.failure;
  return { failure, doubt, passed, sightings, isCutShort };
}

type InvalidRun = Pick<TestResult, 'plan' | 'checkers' | 'run' | 'situations'> & Pick<Sighting, 'calls'>;

/** Of the many schedules that fail alike, one is stored, and of the seeds of the original test so many. */
const MOST_SEEDS = 10;

/** The first seed with the symptom of an open bug may belong to an accepted one. */
function mostHitsOf({ accepted, target, identity }: KnownBug, { known = [] }: ReplayOptions): number {
  const alike = known.filter(
    (other) => other.target === target && isSameSymptom(other.identity, identity, TOLERANCES.knownBug),
  );
  return accepted === null && alike.some((other) => other.accepted !== null) ? MOST_SEEDS : 1;
}

const keyOf = ({ plan: { reproduction }, checkers }: InvalidRun): string =>
  `${reproduction === undefined} ${failuresOf(checkers).map(symptomOf).map(symptomKey)}`;

function sightingOf(result: InvalidRun, bug: KnownBug | undefined): Sighting {
  const { plan, run } = result;
  // The search near a reproduction asks one checker, and the stored run has the verdicts of all.
  const stored = run === null ? undefined : unlessRefused(() => openRun(run).results);
  const checkers = { ...result.checkers, ...storedViolations(stored) };
  const calls = result.calls ?? callsIn(stored);
  const own = bug && provingFailure({ plan, checkers, calls }, bug);
  const failure = own ?? failuresByTime(checkers)[0];
  if (failure === undefined) throw new UserError(`${run}: the results of this failed replay have no violation`);
  const later = failuresByTime(checkers).filter((one) => !isSameSymptom(failure, one, TOLERANCES.sameCode));
  const situations = Object.keys({ ...result.situations, ...objectOf(objectOf(stored).situations) });
  const circumstances = storedCircumstances(run);
  const facts = factsOf(plan, situations, circumstances);
  return {
    plan,
    run,
    failure,
    symptom: own ? provenSymptom(bug, own) : symptomOf(failure),
    later,
    circumstances,
    calls,
    callers: failure.site?.callers,
    replayOf: bug,
    proves: own && bug,
    ...facts,
  };
}

/** A replay stands for the runs of its bug, also if its file has another kind or crash than these. */
function provenSymptom({ identity, failure: recorded }: KnownBug, failure: Failure): Symptom {
  const { checker, kind, site, functions } = identity;
  if (checker !== failure.checker || lacksSymbols(identity, symptomOf(failure))) return symptomOf(failure);
  return { ...symptomOf(failure), kind, ...(site && site !== symptomOf(recorded).site && { site, functions }) };
}

export function failedReplayOf(sighting: Sighting, { name, failure: { checker, shape } }: KnownBug): FailedReplay {
  const { plan, failure, run, later, proves, settings, faults, hasRestart, requests, situations } = sighting;
  const symptoms = [failure, ...later].map(symptomOf);
  const facts = [
    plan.seed,
    proves?.name,
    symptoms,
    settings,
    faults,
    hasRestart,
    requests,
    situations,
    sighting.callers,
  ];
  const key = createHash('sha256').update(JSON.stringify(facts)).digest('hex').slice(0, 16);
  return { target: targetNameIn(plan), ...failure, earlier: { name, checker, shape }, run, key };
}

/** A failed replay of a shard, or from before an interruption. Undefined if its run is lost. */
export function carriedSighting(
  { target, earlier, run }: FailedReplay,
  known: readonly KnownBug[],
): Sighting | undefined {
  return unlessRefused(() => {
    if (run === null) return undefined;
    const [opened, own] = [openRun(run), targetNamed(target)];
    const bug = known.find(({ name }) => name === earlier.name);
    return sightingOf({ plan: planOfRun(opened, own.file && own), checkers: {}, run }, bug);
  });
}
