/**
 * Replays a known bug. Random runs may miss a bug for many nights, so only its own run can show a repair. Each invalid run on
 * the way becomes a sighting, because it may belong to another bug.
 */

import { openRun } from '../../../histories/index.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import { targetNamed } from '../../definitions/names.ts';
import { runKeepingEpisodes } from '../../explain/episode-traffic.ts';
import { storedCircumstances, storedViolations } from '../../explain/stored-failure.ts';
import { planOfRun } from '../../plan/stored-plan.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { circumstancesOf } from '../../runner/circumstances.ts';
import { failuresOf } from '../../runner/failure.ts';
import type { TestResult } from '../../runner/result.ts';
import { tryRun } from '../../runner/run.ts';
import { discard } from '../../search/kept-runs.ts';
import type { FailedReplay } from '../failed-replays.ts';
import { type Storing, storedRun } from './examine.ts';
import { symptomKey, symptomOf } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';
import { provingFailure, type Replay, type Replaying, replayFailure } from './replay-failure.ts';
import { REPLAY_RULES, type ReplayEvidence, type ReplayRules } from './replay-verdict.ts';
import { isSimulated, type Sighting } from './sighting.ts';

export interface Replayed {
  readonly evidence: ReplayEvidence;
  readonly sightings: readonly Sighting[];
  readonly tries: number;
}

export type ReplayOptions = Storing & Pick<Replaying, 'isExact'> & { readonly tries?: Replaying['runs'] };

export async function replayBug(
  bug: KnownBug,
  options: ReplayOptions,
  rules: ReplayRules = REPLAY_RULES.folder,
): Promise<Replayed> {
  const { plan } = bug;
  const { store, signal, warn, isExact = false, tries: runs } = options;
  const invalid: TestResult[] = [];
  let replay: Replay;
  try {
    if (plan === undefined) throw new UserError('its run is no longer stored');
    const target = targetIn(plan);
    const run: Replaying['run'] = async (one, onHistory) => {
      if (isSimulated(one)) return tryRun(one, { target, signal }, { onHistory });
      const result = await runKeepingEpisodes(one, { store, signal, warn, ...(one.reproduction && { onHistory }) });
      if (result.valid !== false) discard(result, options);
      return result;
    };
    const onInvalid = (result: TestResult): void => {
      if (result.run !== null || invalid.every((other) => keyOf(other) !== keyOf(result))) invalid.push(result);
    };
    replay = await replayFailure({ ...bug, plan }, { rules, target, signal, isExact, runs, run, onInvalid });
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    replay = { doubt: `It could not be replayed: ${error.message}` };
  }
  const sightings: Sighting[] = [];
  for (const result of invalid) {
    const run = result.run ?? (await storedRun(result.plan, options));
    sightings.push(sightingOf({ ...result, run }, bug));
  }
  const failure = replay.failure ?? sightings.find(({ proves }) => proves)?.failure;
  const { runs: made = 0, passed = 0, failed = 0, schedules = 0, seeds = 0 } = { ...replay.counts, ...replay.nearby };
  const tries = (plan && isSimulated(plan) ? made : passed + failed) + schedules + seeds;
  return { evidence: { ...replay, failure }, sightings, tries };
}

type InvalidRun = Pick<TestResult, 'plan' | 'checkers' | 'run'>;

/** Of the many schedules that fail alike, one is stored. */
const keyOf = ({ plan: { reproduction, seed }, checkers }: InvalidRun): string =>
  `${reproduction ? '' : seed} ${failuresOf(checkers).map(symptomOf).map(symptomKey)}`;

function sightingOf(result: InvalidRun, bug: KnownBug | undefined): Sighting {
  const { plan, run } = result;
  // The search near a reproduction asks one checker, and the stored run has the verdicts of all.
  const stored = run === null ? undefined : unlessRefused(() => storedViolations(openRun(run).results));
  const checkers = { ...result.checkers, ...stored };
  const own = bug && provingFailure({ plan, checkers }, bug);
  const failure = own ?? failuresOf(checkers)[0];
  if (failure === undefined) throw new UserError(`${run}: the results of this failed replay have no violation`);
  const others = failuresOf(checkers).filter(
    ({ checker, because, race }) => checker !== failure.checker || because !== failure.because || race !== failure.race,
  );
  const circumstances = { ...(storedCircumstances(run) ?? circumstancesOf(checkers, [])), others };
  return { plan, run, failure, circumstances, replayOf: bug, proves: own && bug };
}

export function failedReplayOf(
  { plan, failure, run }: Sighting,
  { name, failure: { checker, shape } }: KnownBug,
): FailedReplay {
  return { target: targetNameIn(plan), ...failure, earlier: { name, checker, shape }, run };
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
