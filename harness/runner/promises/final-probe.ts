/**
 * Chooses the former victims that are probed at the end of a run, and resumes the load meanwhile. The probe is a scenario
 * (nemesis/scenarios/probe.ts), which is recorded and judged like any other.
 */

import { minorityOf } from '../../../nemesis/aiming/victims.ts';
import { probeOf } from '../../../nemesis/scenarios/probe.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Cluster } from '../../environments/environment.ts';
import type { RunContext } from '../phases/phases.ts';
import type { MajorityService } from './majority.ts';

interface Probing {
  readonly cluster: Pick<Cluster, 'view'>;
  readonly majority: Pick<MajorityService, 'unproven'>;
  readonly contacts: readonly NodeId[];
}

/** Call this when the load is suspended, and all other faults are healed. Returns the clauses for "Not tried". */
export async function probeFormerVictims(
  context: RunContext,
  { cluster, majority, contacts }: Probing,
): Promise<readonly string[]> {
  const { interpreter, nemeses } = context;
  let hasLoad = true;
  const goesOn = (): boolean => hasLoad && !context.isInterrupted() && !context.hasFailed();
  const members = (): readonly NodeId[] => cluster.view().members ?? cluster.view().nodes;
  const victims = (): readonly NodeId[] => members().filter((node) => majority.unproven.has(node));
  const obstacle = (): string | undefined => {
    if (minorityOf(members().length) === 0) return 'the cluster has fewer than three members';
    if (!members().every((node) => cluster.view().up.includes(node))) return 'a member was down';
    if (context.isInterrupted() || context.hasFailed()) return 'the run ended early';
    return hasLoad ? undefined : 'the workload had no operations left';
  };
  const nextVictim = (): NodeId | undefined => {
    if (obstacle() !== undefined) return undefined;
    // The probe of a follower also shows that the leader counts.
    return victims().find((node) => !cluster.view().primaries.includes(node)) ?? victims()[0];
  };
  const untried = (): readonly string[] =>
    victims().length === 0
      ? []
      : [`the final probe of a former victim, because ${obstacle() ?? 'no write needed its vote'}`];
  const probeEach = async (): Promise<readonly string[]> => {
    for (let victim = nextVictim(); victim !== undefined; victim = nextVictim()) {
      await nemeses.play(probeOf(contacts.includes(victim) ? [victim] : [victim, ...contacts.slice(0, 1)]), goesOn);
      if (majority.unproven.has(victim)) break;
    }
    return untried();
  };
  if (nextVictim() === undefined) return untried();
  context.readBack?.beginProbe(context.recorder.history);
  const load = interpreter.resume().finally(() => {
    hasLoad = false;
  });
  const probes = probeEach().finally(() => interpreter.stop());
  for (const outcome of await Promise.allSettled([load, probes]))
    if (outcome.status === 'rejected') throw outcome.reason;
  return probes;
}
