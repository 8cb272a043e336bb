/**
 * Explains a failure of episodes on real processes. It plays the failed episodes in a new cluster, and records what passes
 * the gate there. If they fail again, it stores them as the reproduction, and their statements as the cause.
 */
import { join } from 'node:path';
import { failedIn } from '../../histories/episodes.ts';
import { type OpenedRun, openRun } from '../../histories/index.ts';
import { reproductionFile, withTemporaryStore } from '../../histories/runs/opened-run.ts';
import { warnIfRefused } from '../core/errors.ts';
import { nsToMs } from '../core/time.ts';
import { ANY_FABRIC } from '../environments/environment.ts';
import type { Traffic } from '../environments/gate/traffic.ts';
import { mayServe } from '../episodes/stage.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import { type Failure, sizeOf } from '../plan/reproduction/reproduction.ts';
import { storeReproduction } from '../plan/target-file.ts';
import type { Targeted } from '../plan/test.ts';
import { contactOf } from '../runner/contacts.ts';
import { failureOf } from '../runner/failure.ts';
import { runTest } from '../runner/run.ts';
import { toReproductionPlan } from '../search/shrink.ts';
import { attemptsOf } from './attempts.ts';
import { killText } from './cause/events.ts';
import { observedCause } from './cause/observed.ts';
import { gateExchanges } from './cause/services/gate-exchanges.ts';
import { focusedInterleaving } from './cause/services/interleaving.ts';
import { type Cause, withoutSecrets } from './cause/steps.ts';
import { storeCause } from './cause/stored-cause.ts';
import { witnessedIn } from './cause/violation.ts';
import { toldFaults } from './faults.ts';
import { storedFailure } from './stored-failure.ts';
import { storyOf } from './story.ts';

const UNCONFIRMED =
  'the last episodes did not fail again in a new cluster, so there is no reproduction: the failure may need the data of earlier ones, or other timing';

interface FailedRun extends Targeted {
  readonly run: OpenedRun;
  readonly checker: string | undefined;
  readonly failure?: Failure;
}

interface Context {
  readonly signal?: AbortSignal | undefined;
  warn(text: string): void;
}

interface Confirmed {
  readonly plan: ReproductionPlan;
  readonly cause: Cause;
  /** With only the episode after which it has failed. */
  readonly smaller: ReproductionPlan;
}

export async function realEpisodesCause(search: FailedRun, context: Context) {
  const { run, target } = search;
  const { history } = run.history();
  const failure = search.failure ?? storedFailure(run.results, search.checker);
  const nothing = { shrunk: undefined, cause: undefined, doubt: undefined };
  if (failure === undefined || failedIn(history) === undefined) return nothing;
  const first = await confirm(toReproductionPlan(search, history, failure), search, context);
  if (first === undefined) return { ...nothing, doubt: context.signal?.aborted ? undefined : UNCONFIRMED };
  const hasOthers = first.smaller.reproduction.operations.length < first.plan.reproduction.operations.length;
  const { plan: played, cause } = (hasOthers && (await confirm(first.smaller, search, context))) || first;
  // The file also has to run for a user who has other namespaces, or none.
  const plan = played.fabric === undefined || played.fabric === 'proxy' ? played : { ...played, fabric: ANY_FABRIC };
  warnIfRefused(() => {
    storeReproduction(join(run.path, reproductionFile), { plan, target });
    storeCause(run.path, cause, plan);
  }, context.warn);
  const after = sizeOf(plan.reproduction);
  const before = { ...after, operations: attemptsOf(history).length };
  const ending = { cutShort: false, interrupted: false, kept: false, passesWithoutBug: undefined };
  return { shrunk: { plan, before, after, runs: hasOthers ? 2 : 1, ...ending }, cause, doubt: undefined };
}

/** Undefined if the plan does not fail in its way. Its run is stored only while it is read. */
function confirm(
  plan: ReproductionPlan,
  { run, target }: FailedRun,
  { signal, warn }: Context,
): Promise<Confirmed | undefined> {
  const traffic: Traffic[] = [];
  return withTemporaryStore(run.path, async (store) => {
    const onTraffic = (one: Traffic): void => void traffic.push(one);
    const result = await runTest(plan, { store, target, warn, onTraffic, ...(signal && { signal }) });
    const failure = failureOf(result.checkers, plan.reproduction.failure.checker);
    if (failure === undefined || result.run === null) return undefined;
    const again = openRun(result.run);
    const { history } = again.history();
    const { records, exchanges } = gateExchanges({
      traffic,
      history,
      contactOf: (process) => contactOf({ plan, target }, process),
      mayServe: (node, contact) => mayServe(plan.services ?? [], node, contact),
    });
    const witnessed = witnessedIn({ plan, result, history }, true);
    // After the history, the run stops all nodes.
    const states = again.states()?.filter(({ time }) => time <= (history.at(-1)?.time ?? 0)) ?? [];
    const { interleaving } = focusedInterleaving(records, states, witnessed, exchanges);
    const steps = stepsOf(again, plan);
    const smaller = toReproductionPlan({ plan, target }, history, failure);
    return steps && { plan, smaller, cause: withoutSecrets({ ...steps, interleaving }, plan) };
  });
}

/** The run has only the requests that the failure needs, so all are told, and not only those of the witness. */
function stepsOf(run: OpenedRun, { reproduction: { failure, episodes = [] } }: ReproductionPlan): Cause | undefined {
  const [story, { history }] = [storyOf(run, { checker: failure.checker }), run.history()];
  const witness = attemptsOf(history).map((one) => ({ ...one, text: '', isCulprit: false }));
  const observed = observedCause({ story: { ...story, witness }, history, states: run.states() ?? [] });
  if (observed === undefined) return undefined;
  const { isRecorded: _, ...cause } = observed;
  const steps = [...cause.steps];
  const kills = episodes.flatMap(({ kill }) => kill ?? []);
  for (const [at, { decidedNs, text }] of toldFaults(history).entries()) {
    const timeMs = nsToMs(decidedNs);
    const known = steps.findIndex((step) => step.timeMs === timeMs && step.text === `${text}.`);
    // A worker is killed after the last answer.
    steps[known < 0 ? steps.length : known] = { ...steps[known], timeMs, text: `${killText(text, kills[at])}.` };
  }
  return { ...cause, steps, cause: story.headline, symptom: story.headline, isReplayed: true };
}
