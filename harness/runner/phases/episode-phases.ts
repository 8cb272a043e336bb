/** The phases of a run with episodes. It gives harness/episodes the parts of the run that it needs. */

import { FRESH_START_EVENT } from '../../../histories/episodes.ts';
import { KILL, killOf } from '../../../nemesis/processes/kill.ts';
import type { Inspector } from '../../../targets/api-definition.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { StartFailure } from '../../core/errors.ts';
import { randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { secondsToNs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import { explore } from '../../episodes/explorer.ts';
import { follow } from '../../episodes/follow.ts';
import { groupsIn } from '../../episodes/reproduced-groups.ts';
import { SERIAL } from '../../episodes/serial/verdict.ts';
import { type Stage, Waiter } from '../../episodes/stage.ts';
import type { Mismatch } from '../../plan/reproduction/reproduction.ts';
import { drawnOf, shapesOf } from '../../workloads/api/shapes.ts';
import type { PartWatch } from '../ending/failed-part.ts';
import { healAndRecover, type RunContext } from './phases.ts';

export interface EpisodeContext extends RunContext {
  readonly cluster: Cluster;
  readonly parts: PartWatch;
  readonly inspector: Inspector | undefined;
  /** Gets what a reproduction could not follow. */
  readonly misfits: Mismatch[];
  onProgress(spent: number): void;
  /** Ends the run with this error. */
  fail(error: unknown): void;
}

/** After a violation the run ends at once. Otherwise it ends as any other run does. */
export async function runEpisodes(context: EpisodeContext): Promise<void> {
  const { plan, clock, companion, misfits } = context;
  const { episodes: budget, reproduction } = plan;
  // Virtual time is free. Real time counts from the first episode, so that a short limit is not spent on the survey.
  let endNs = Number.POSITIVE_INFINITY;
  const stage = stageOf(context, () => clock.now() >= endNs);
  const onProgress = (spent: number): void => {
    if (stage.isReal && !reproduction) endNs = Math.min(endNs, clock.now() + secondsToNs(plan.timeLimitSeconds));
    context.onProgress(spent);
  };
  let ended: Promise<void> | undefined;
  const end = async (): Promise<void> => {
    if (reproduction === undefined) ended ??= healAndRecover(context);
    else if (!context.isInterrupted()) ended ??= companion?.finish();
    await ended;
  };
  if (stage.isReal) await untilReady(context);
  const hasFound =
    budget === undefined
      ? reproduction !== undefined && (await follow(stage, reproduction, misfits))
      : await explore(stage, {
          budget,
          // Only rules can judge what a kill leaves behind.
          hasKills: plan.nemesis === KILL && !stage.serial?.decides,
          only: reproduction && groupsIn(reproduction),
          onProgress,
          async endFirstSystem() {
            await end();
            endNs = Number.POSITIVE_INFINITY;
            context.enter('running');
          },
        });
  if (!hasFound) await end();
}

function stageOf(context: EpisodeContext, isLate: () => boolean): Stage {
  const { plan, workload, cluster, clock, inspector, companion, recorder, interpreter } = context;
  const [{ gate }, { requests }, { services }] = [cluster, workload, plan];
  if (!(gate && requests && services && inspector && companion?.findsViolation)) {
    throw new Error('the plan has episodes, but the run has no gate or no requests');
  }
  return {
    gate,
    clock,
    isReal: !kindOfRun(plan).hasVirtualTime,
    timeoutMs: 1000 * plan.opTimeoutSeconds,
    inspector,
    shapes: drawnOf(shapesOf(requests)),
    services,
    serial: serialCheckOf(context),
    history: recorder.history,
    random: randomOf(plan.seed).fork('episodes'),
    clients: plan.concurrency,
    contactOf: (client) => context.load.contactOf?.(client) ?? '',
    send({ client, f, value }) {
      const index = recorder.history.length;
      const outcome = interpreter.perform(client, { f, value }).catch((error: unknown) => {
        context.fail(error);
        return 'info' as const;
      });
      return { index, outcome };
    },
    killAndRestart: (node) => killAndRestart(context, node),
    startAfresh: () => startAfresh(context, inspector),
    findsViolation: companion.findsViolation.bind(companion),
    record: (f, value) => recorder.record({ process: 'nemesis', type: 'info', f, value }),
    isOver: () => context.isInterrupted() || context.hasFailed(),
    isLate,
  };
}

/** A reproduction is compared with serial orders if that is how it failed, also after its target has got rules. */
function serialCheckOf({ plan: { reproduction }, workload: { serial } }: EpisodeContext): Stage['serial'] {
  if (reproduction === undefined) return serial;
  return serial && reproduction.failure.checker === SERIAL ? { ...serial, decides: true } : undefined;
}

const READY_POLL_MS = 100;

/** A node that does not come back fails the next requests, and the end of the run tells that. */
async function killAndRestart(context: EpisodeContext, node: NodeId): Promise<void> {
  await context.nemeses.injectAndEnd(killOf(node));
  await untilReady(context);
}

async function startAfresh(context: EpisodeContext, inspector: Inspector): Promise<string | undefined> {
  const beganNs = context.clock.now();
  const why = await replaceSystem(context, inspector);
  if (why !== undefined) context.parts.note({ part: 'the fresh start for a race on the first data', why }, beganNs);
  return why;
}

async function replaceSystem(context: EpisodeContext, inspector: Inspector): Promise<string | undefined> {
  const { cluster, companion, recorder, interpreter, workload, load } = context;
  if (cluster.startAfresh === undefined) throw new Error('the cluster has a gate, but no fresh start');
  recorder.record({ process: 'nemesis', type: 'info', f: FRESH_START_EVENT, value: { nodes: cluster.nodes } });
  companion?.forgetSystem?.();
  try {
    await cluster.startAfresh();
  } catch (error) {
    if (error instanceof StartFailure) return error.message;
    throw error;
  }
  await untilReady(context);
  // The inspector drops a connection to the old server only when a question fails.
  for (const { name: database, kind } of workload.serial?.databases ?? []) {
    await inspector.ask(
      kind === 'sql' ? { kind, database, query: 'select 1', values: [] } : { kind, database, words: ['dbsize'] },
    );
  }
  const isPrepared = await companion?.prepare?.((invocation) => interpreter.perform(0, invocation), load);
  return isPrepared === false ? 'a request with once did not succeed' : undefined;
}

async function untilReady(context: EpisodeContext): Promise<void> {
  const { cluster, clock, plan } = context;
  const endNs = clock.now() + secondsToNs(plan.recoverySeconds);
  const waiter = new Waiter(clock);
  do await waiter.sleep(READY_POLL_MS);
  while ((await cluster.isReady?.()) === false && clock.now() < endNs && !context.isInterrupted());
}
