/**
 * Replays a known bug. Random runs may miss a bug for many nights, so only its own run can show a repair. Each invalid run on
 * the way becomes a sighting, because it may belong to another bug.
 */

import { openRun } from '../../../histories/index.ts';
import type { Op } from '../../../histories/op.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import { targetNamed } from '../../definitions/names.ts';
import { isComplete } from '../../episodes/verdict.ts';
import { runKeepingEpisodes } from '../../explain/episode-traffic.ts';
import { storedCircumstances, storedViolations } from '../../explain/stored-failure.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { planOfRun } from '../../plan/stored-plan.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { circumstancesOf } from '../../runner/circumstances.ts';
import { failuresOf } from '../../runner/failure.ts';
import { withAnyVictim } from '../../runner/missed-leader.ts';
import { notValid, type TestResult } from '../../runner/result.ts';
import { tryRun } from '../../runner/run.ts';
import { discard } from '../../search/kept-runs.ts';
import { exactDoubt, INTERRUPTED, type NearbyOptions, searchNearby, searchOtherSeeds } from '../../search/nearby.ts';
import type { FailedReplay } from '../failed-replays.ts';
import { type Storing, storedRun } from './examine.ts';
import { isSameSymptom, type Symptom, symptomKey, symptomOf } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';
import { isSimulated, type Sighting } from './sighting.ts';

export interface Replayed {
  readonly sightings: readonly Sighting[];
  readonly tries: number;
  /** Why the runs that passed do not show a repair. */
  readonly doubt: string | undefined;
  /** Whether its runs were made and judged. */
  readonly isJudged: boolean;
}

export interface ReplayOptions extends Storing, Pick<NearbyOptions, 'skipsSeeds'> {
  /** Tries no other schedules and seeds. */
  readonly isExact?: boolean;
  /** For real processes. */
  readonly tries?: number | undefined;
}

const REAL_TRIES = 3;
const REAL_DOUBT = 'The timing of real processes differs each time, so runs that pass do not show a repair.';

export async function replayBug(bug: KnownBug, options: ReplayOptions): Promise<Replayed> {
  const { plan } = bug;
  const invalid: TestResult[] = [];
  let ending: Omit<Replayed, 'sightings'>;
  try {
    if (plan === undefined) throw new UserError('its run is no longer stored');
    ending = await (isSimulated(plan) ? simulate : plan.reproduction?.failure.race === undefined ? repeat : replayRace)(
      { ...bug, plan },
      invalid,
      options,
    );
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    ending = { tries: 0, doubt: `It could not be replayed: ${error.message}`, isJudged: false };
  }
  const sightings: Sighting[] = [];
  for (const result of invalid) {
    const run = result.run ?? (await storedRun(result.plan, options));
    sightings.push(sightingOf({ ...result, run }, bug));
  }
  return { ...ending, sightings };
}

type Replayable = KnownBug & { readonly plan: TestPlan };
type InvalidRun = Pick<TestResult, 'plan' | 'checkers' | 'run'>;

/** The failure by which a run proves that the bug is still there. A whole test with another seed may have hit another bug. */
function ownFailure({ plan, checkers }: InvalidRun, bug: KnownBug) {
  const hasItsEvents =
    plan.reproduction !== undefined || (isSimulated(plan) && !bug.plan?.reproduction && plan.seed === bug.plan?.seed);
  const failures = hasItsEvents ? failuresOf(checkers) : [];
  const like = (symptom: Symptom) => failures.find((one) => isSameSymptom(symptom, symptomOf(one)));
  return like(bug.identity) ?? like(symptomOf(bug.failure));
}

function sightingOf(result: InvalidRun, bug: KnownBug | undefined): Sighting {
  const { plan, run } = result;
  // The search near a reproduction asks one checker, and the stored run has the verdicts of all.
  const stored = run === null ? undefined : unlessRefused(() => storedViolations(openRun(run).results));
  const checkers = { ...result.checkers, ...stored };
  const own = bug && ownFailure({ plan, run, checkers }, bug);
  const failure = own ?? failuresOf(checkers)[0];
  if (failure === undefined) throw new UserError(`${run}: the results of this failed replay have no violation`);
  const others = failuresOf(checkers).filter(
    ({ checker, because, race }) => checker !== failure.checker || because !== failure.because || race !== failure.race,
  );
  const circumstances = { ...(storedCircumstances(run) ?? circumstancesOf(checkers, [])), others };
  return { plan, run, failure, circumstances, replayOf: bug, proves: own && bug };
}

async function repeat(bug: Replayable, invalid: TestResult[], options: ReplayOptions) {
  const { store, signal, warn, tries: wanted = REAL_TRIES } = options;
  let [tries, doubt] = [0, ''];
  for (let attempt = 0; attempt < wanted && !signal.aborted; attempt++) {
    const result = withAnyVictim(await runKeepingEpisodes(bug.plan, { store, signal, warn }));
    if (result.valid === false) invalid.push(result);
    else discard(result, options);
    if (result.valid === 'unknown') doubt = unknownBecause(result) ?? '';
    else tries++;
    if (failuresOf(result.checkers).some((one) => isSameSymptom(bug.identity, symptomOf(one)))) break;
  }
  const hiding = invalid.filter((result) => !hasOnlyOtherRaces(result, bug));
  const hidden = `${hiding.length} of its tries failed in another way, which may hide it.`;
  return {
    tries,
    doubt: hiding.length > 0 ? hidden : tries > 0 ? REAL_DOUBT : doubt || INTERRUPTED,
    isJudged: tries > (mayStayHidden(bug) ? 0 : hiding.length),
  };
}

/** The gate orders the statements of real processes, too. So all orders of a race can show its repair. */
async function replayRace(bug: Replayable, invalid: TestResult[], options: ReplayOptions) {
  const first = await repeat(bug, invalid, { ...options, tries: options.tries ?? 1 });
  if (options.isExact || !invalid.every((result) => hasOnlyOtherRaces(result, bug))) return first;
  const all = await simulate(bug, invalid, options);
  return { ...all, tries: first.tries + all.tries };
}

/** A run goes on after a race, so that one hides no other. */
const hasOnlyOtherRaces = ({ checkers }: TestResult, { identity }: KnownBug): boolean =>
  identity.race !== undefined && failuresOf(checkers).every(({ race }) => race !== undefined && race !== identity.race);

/** Otherwise the acceptance of another bug, which fails earlier in the same run, would make the night green. */
const mayStayHidden = ({ accepted }: Replayable): boolean => accepted !== null;

const unknownBecause = (result: TestResult): string | undefined =>
  notValid(withAnyVictim(result).checkers).find(([, { valid }]) => valid === 'unknown')?.[1].because;

async function simulate(
  bug: Replayable,
  invalid: TestResult[],
  { signal, isExact, skipsSeeds = false }: ReplayOptions,
) {
  const { plan, failure } = bug;
  const keyOf = ({ plan: { reproduction, seed }, checkers }: TestResult): string =>
    `${reproduction ? '' : seed} ${failuresOf(checkers).map(symptomOf).map(symptomKey)}`;
  const search: NearbyOptions = {
    target: targetIn(plan),
    signal,
    skipsSeeds,
    onInvalid: (result) => invalid.some((other) => keyOf(other) === keyOf(result)) || invalid.push(result),
    isSought: (result) => ownFailure(result, bug) !== undefined,
  };
  let history: readonly Op[] = [];
  const result = await tryRun(plan, search, {
    onHistory(recorded) {
      history = recorded;
    },
  });
  if (result === undefined) return { tries: 0, doubt: INTERRUPTED, isJudged: false };
  if (result.valid === false) invalid.push(result);
  if (result.valid === false && (isExact || !hasOnlyOtherRaces(result, bug))) {
    return { tries: 1, doubt: 'Its run now fails in another way, which may hide it.', isJudged: mayStayHidden(bug) };
  }
  const exact = exactDoubt(result) ?? unknownBecause(result);
  if (isExact) return { tries: 1, doubt: exact, isJudged: exact === undefined };
  const { reproduction } = plan;
  const { nearby, passing, ...searched } = await (reproduction === undefined
    ? searchOtherSeeds(plan, failure, search)
    : searchNearby({ ...plan, reproduction }, { result, history }, search));
  const doubt = searched.doubt ?? (passing === undefined ? unknownBecause(result) : undefined);
  const { episodes } = nearby;
  const isRuledOut =
    episodes?.groupsLeft === 0 &&
    episodes.groups.every((group) => isComplete(group, episodes)) &&
    invalid.every((one) => hasOnlyOtherRaces(one, bug));
  const hidden = searched.found && !isRuledOut ? 'Another order of its statements fails in another way.' : undefined;
  return {
    tries: 1 + nearby.schedules + nearby.seeds,
    doubt: doubt ?? hidden,
    isJudged: doubt === undefined && (!hidden || mayStayHidden(bug)),
  };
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
