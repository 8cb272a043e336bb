/**
 * Shows at the end of a real run that each former victim counts again: it pauses so many other followers that no write can
 * succeed without the victim. Redirects make a node look healthy that never catches up. The history is complete by then, and
 * gets none of these operations.
 */
import { rolesOf } from '../../../nemesis/roles.ts';
import { actOnAll } from '../../../nemesis/victims.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { randomOf } from '../../core/random.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import { clients } from '../../generators/threads.ts';
import { stagger } from '../../generators/timing.ts';
import type { Test } from '../../plan/test.ts';
import { contactsOf } from '../contacts.ts';
import { Interpreter, Recorder } from '../interpreter.ts';
import { openClient } from '../open-client.ts';
import type { RunContext } from '../phases.ts';
import { ClusterProgress } from '../progress.ts';
import type { MajorityService } from './majority.ts';

const STEP_NS = msToNs(20);
const ATTEMPTS = 4;
/** The run has made these nodes, so nobody else needs them. */
const OWN_CLUSTERS = ['local', 'docker', 'ssh'];

interface Probing {
  readonly test: Test;
  readonly cluster: Cluster;
  readonly majority: MajorityService;
  readonly context: Pick<RunContext, 'load' | 'recovery' | 'isInterrupted'>;
}

/** Without a promise, only a cluster with one leader and terms is probed, because others would often wait in vain. */
export async function probeFormerVictims(probing: Probing): Promise<void> {
  const {
    test: { plan, workload, target },
    cluster,
    majority,
    context,
  } = probing;
  // The load begins anew, and a set or a queue might refuse an element that it has seen.
  const mayRepeat = workload.independent && workload.readsOf && !workload.companion;
  if (!OWN_CLUSTERS.includes(plan.env) || !mayRepeat || target.services) return;
  for (const victim of majority.unproven) {
    const view = cluster.view();
    const hasTerms = view.primaries.length === 1 && cluster.status(victim)?.term !== undefined;
    const { bystanders } = rolesOf(view, { turn: 0, hit: [victim] });
    if (!(target.promises?.majorityServes ?? hasTerms) || view.up.length < view.nodes.length || context.isInterrupted())
      return;
    if (bystanders.length > 0 && !view.primaries.includes(victim) && !(await probe(victim, bystanders, probing)))
      return;
  }
}

/** Resolves with whether a write has succeeded. */
async function probe(
  victim: NodeId,
  out: readonly NodeId[],
  { test, cluster, majority, context }: Probing,
): Promise<boolean> {
  const [{ clock }, { pause }, { concurrency, recoverySeconds }] = [cluster, cluster.faults, test.plan];
  const contacts = contactsOf(test).filter((node) => !out.includes(node));
  if (pause === undefined || contacts.length === 0) return false;
  const timeoutSeconds = Math.min(context.recovery.timeoutSeconds, recoverySeconds / ATTEMPTS);
  const contactOf = (process: number): NodeId => contacts[(process % concurrency) % contacts.length] ?? victim;
  const progress = new ClusterProgress({ test, cluster, contactOf, isReadBack: () => true, hasLeaders: () => true });
  const interpreter = new Interpreter({
    clock,
    recorder: new Recorder({ now: () => clock.now(), sink: (op) => progress.record(op) }),
    concurrency,
    random: randomOf(test.plan.seed).fork(`probe/${victim}`),
    clientTimeoutNs: () => secondsToNs(2 * timeoutSeconds),
    openClient: (process) =>
      openClient({ test, cluster, companion: undefined }, process, { timeoutSeconds, movedTo: contactOf(process) }),
  });
  try {
    await actOnAll(out, (node) => pause.pause(node));
    const sinceMs = progress.nowMs;
    const load = interpreter.run(clients(stagger(STEP_NS, test.workload.generator(context.load))));
    const hasWritten = (): boolean => progress.writesSince(sinceMs, out).length > 0;
    while (!hasWritten() && progress.nowMs - sinceMs < progress.limitMs && !context.isInterrupted())
      await new Promise<void>((resolve, reject) => {
        clock.at(clock.now() + STEP_NS, resolve);
        load.catch(reject);
      });
    majority.judge({ progress, sinceMs, out, probed: [victim] });
    return hasWritten();
  } finally {
    interpreter.stop();
    await actOnAll(out, (node) => pause.resume(node));
    void interpreter.close();
  }
}
