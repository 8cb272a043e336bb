/**
 * Stores the reproduction and the cause of a failed episode. A race has come again several times within its run, so its cause
 * needs no new cluster. A broken rule has not, so on real processes a new cluster confirms its reproduction.
 */
import { type OpenedRun, openRun } from '../../histories/index.ts';
import type { Op } from '../../histories/op.ts';
import { reproductionPath, withTemporaryStore } from '../../histories/runs/opened-run.ts';
import type { Target } from '../../targets/target.ts';
import { warnIfRefused } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { targetOfPlan } from '../definitions/loading/loaded.ts';
import { ANY_FABRIC } from '../environments/environment.ts';
import type { Traffic } from '../environments/gate/traffic.ts';
import { blamedIn } from '../episodes/reproduction.ts';
import { mayServe } from '../episodes/stage.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import { type Failure, nsOf, sizeOf } from '../plan/reproduction/reproduction.ts';
import { storeReproduction } from '../plan/target-file.ts';
import type { Targeted } from '../plan/test.ts';
import { failsAs, failureLike, failureOf, racesIn } from '../runner/bug/failure.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import { contactOf } from '../runner/clients/contacts.ts';
import type { TestResult } from '../runner/result.ts';
import { runTest } from '../runner/run.ts';
import { toReproductionPlan } from '../search/shrink.ts';
import { attemptsOf } from './attempts.ts';
import { episodeCause, type RecordedRun } from './cause/episode.ts';
import { gateExchanges } from './cause/services/gate-exchanges.ts';
import type { Cause } from './cause/steps.ts';
import { causeOfStory, storeCause } from './cause/stored-cause.ts';
import { recordServices } from './cause/trace.ts';
import { episodeSpan } from './cause/violation.ts';
import { storedPlace } from './stored-failure.ts';

const UNCONFIRMED =
  'the last episodes did not fail again in a new cluster, so there is no reproduction: the failure may need the data of earlier ones, or other timing';
const NOT_REPEATED =
  'this race did not come again in a new cluster, so a replay of its reproduction shows no repair: run the whole test for that';

interface FailedRun extends Targeted {
  readonly run: OpenedRun;
  readonly failure: Failure;
  /** Plays a race in a new cluster even if its cause is known. If it does not come again, nothing counts as shrunk. */
  readonly confirms: boolean;
}

interface Context {
  readonly signal?: AbortSignal | undefined;
  warn(text: string): void;
}

/** For a run that has just ended. Its traffic is complete until `untilNs`, and empty in the simulation. */
export async function storeEpisodes(
  result: TestResult & { readonly run: string },
  { traffic, untilNs }: { readonly traffic: readonly Traffic[]; readonly untilNs: number },
  own: Target | undefined,
): Promise<void> {
  const [run, races] = [openRun(result.run), racesIn(result.checkers)];
  const tested = { plan: result.plan, target: own ?? (await targetOfPlan(result.plan)) };
  const { history } = run.history();
  for (const [place, race] of races.entries())
    storeReproduction(reproductionPath(run.path, place), { ...tested, plan: reproductionOf(tested, history, race) });
  let recorded: RecordedRun | undefined;
  for (const [place, failure] of (races.length > 0 ? races : [failureOf(result.checkers)]).entries()) {
    const span = failure && episodeSpan(history, failure);
    if (failure === undefined || span === undefined || span.untilNs > untilNs || traffic.length === 0) continue;
    recorded ??= gatedRun({ ...tested, result, run }, traffic);
    const plan = reproductionOf(tested, history, failure);
    storeCause(run.path, { ...episodeCause(recorded, plan), isRecorded: true }, plan, place);
  }
}

/** The file also has to run for a user who has other namespaces, or none. */
function reproductionOf(tested: Targeted, history: readonly Op[], failure: Failure): ReproductionPlan {
  return withAnyFabric(toReproductionPlan(tested, history, failure));
}

const withAnyFabric = (plan: ReproductionPlan): ReproductionPlan =>
  plan.fabric === undefined || plan.fabric === 'proxy' ? plan : { ...plan, fabric: ANY_FABRIC };

function gatedRun(
  { plan, target, result, run }: Targeted & { readonly result: TestResult; readonly run: OpenedRun },
  traffic: readonly Traffic[],
): RecordedRun {
  const { history } = run.history();
  const seen = gateExchanges({
    traffic,
    history,
    contactOf: (process) => contactOf({ plan, target }, process),
    mayServe: (node, contact) => mayServe(plan.services ?? [], node, contact),
  });
  return { plan, target, result, history, states: run.states() ?? [], ...seen };
}

/** For a race, and for any failure of episodes on real processes. */
export async function episodesCause(search: FailedRun, context: Context) {
  const { run, target, failure } = search;
  const { history } = run.history();
  if (blamedIn(history, failure) === undefined) return { shrunk: undefined, cause: undefined, doubt: undefined };
  const [whole, stored] = [toReproductionPlan(search, history, failure), causeOfStory(failure, run)];
  const isRace = failure.race !== undefined;
  const isPlayed = !isRace || stored === undefined || search.confirms;
  const first = isPlayed ? await play(whole, search, context) : undefined;
  const isDoubtful = isPlayed && first === undefined && context.signal?.aborted !== true;
  const doubt = isDoubtful ? (isRace ? NOT_REPEATED : UNCONFIRMED) : undefined;
  if (!isRace && first === undefined) return { shrunk: undefined, cause: stored, doubt };
  const hasOthers = first && first.smaller.reproduction.operations.length < whole.reproduction.operations.length;
  const best = (hasOthers && (await play(first.smaller, search, context))) || first;
  const plan = withAnyFabric(best?.plan ?? whole);
  const cause = (stored?.isRecorded ? stored : (best?.cause ?? stored)) ?? (await causeInRun(whole, search, context));
  const place = storedPlace(run.results, failure);
  warnIfRefused(() => {
    storeReproduction(reproductionPath(run.path, place), { plan, target });
    if (cause !== undefined) storeCause(run.path, cause, plan, place);
  }, context.warn);
  if (isPlayed && first === undefined) return { shrunk: undefined, cause, doubt };
  const after = sizeOf(plan.reproduction);
  const before = { ...after, operations: attemptsOf(history).length };
  const ending = { cutShort: false, interrupted: false, kept: false, passesWithoutBug: undefined };
  return { shrunk: { plan, before, after, runs: hasOthers ? 2 : Number(isPlayed), ...ending }, cause, doubt };
}

interface Played {
  readonly plan: ReproductionPlan;
  readonly cause: Cause;
  /** With only the episode after which it has failed. */
  readonly smaller: ReproductionPlan;
}

/** In a new cluster. Undefined if the plan does not fail in its way. */
async function play(plan: ReproductionPlan, search: FailedRun, context: Context): Promise<Played | undefined> {
  const { target } = search;
  const { operations, failure: earlier } = plan.reproduction;
  const recorded = await (kindOfRun(plan).hasVirtualTime
    ? recordServices(plan, { target, signal: context.signal }, nsOf(operations[0]?.atMs ?? 0))
    : recordReal(plan, search, context));
  const failure = recorded && failureLike(recorded.result.checkers, earlier);
  if (!recorded || !failure || !failsAs(recorded.result.checkers, earlier, TOLERANCES.sameRule)) return undefined;
  const smaller = toReproductionPlan(recorded, recorded.history, failure);
  return { plan, smaller, cause: { ...episodeCause(recorded, smaller), isReplayed: true } };
}

/** The run is stored only while it is read. */
function recordReal(plan: ReproductionPlan, { run, target }: FailedRun, { signal, warn }: Context) {
  const traffic: Traffic[] = [];
  return withTemporaryStore(run.path, async (store) => {
    const onTraffic = (one: Traffic): void => void traffic.push(one);
    const result = await runTest(plan, { store, target, warn, onTraffic, ...(signal && { signal }) });
    if (result.valid !== false || result.run === null) return undefined;
    return gatedRun({ plan, target, result, run: openRun(result.run) }, traffic);
  });
}

/** The simulation records no lines of code at first, because that is slow. Its seed gives the same run again. */
async function causeInRun(whole: ReproductionPlan, search: FailedRun, { signal }: Context): Promise<Cause | undefined> {
  const { plan, target, run, failure } = search;
  const span = kindOfRun(plan).hasVirtualTime ? episodeSpan(run.history().history, failure) : undefined;
  const recorded = span && (await recordServices(plan, { target, signal }, span.fromNs));
  if (recorded === undefined || !failsAs(recorded.result.checkers, failure, TOLERANCES.sameRule)) return undefined;
  return { ...episodeCause(recorded, whole), isRecorded: true };
}
