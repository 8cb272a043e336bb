/**
 * Chooses the former victims that are probed at the end of a run, and resumes the load meanwhile. The probe is a scenario
 * (nemesis/probe.ts), which is recorded and judged like any other.
 */
import { probeOf } from '../../../nemesis/probe.ts';
import { minorityOf } from '../../../nemesis/victims.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Cluster } from '../../environments/environment.ts';
import type { RunContext } from '../phases.ts';
import type { MajorityService } from './majority.ts';

interface Probing {
  readonly cluster: Pick<Cluster, 'view'>;
  readonly majority: Pick<MajorityService, 'unproven'>;
  readonly contacts: readonly NodeId[];
}

/** Call this when the load is suspended, and all other faults are healed. */
export async function probeFormerVictims(context: RunContext, { cluster, majority, contacts }: Probing): Promise<void> {
  const { interpreter, nemeses } = context;
  let hasLoad = true;
  const goesOn = (): boolean => hasLoad && !context.isInterrupted() && !context.hasFailed();
  const nextVictim = (): NodeId | undefined => {
    const { nodes, members = nodes, up, primaries } = cluster.view();
    if (!goesOn() || minorityOf(members.length) === 0 || !members.every((node) => up.includes(node))) return undefined;
    const victims = members.filter((node) => majority.unproven.has(node));
    // The probe of a follower also shows that the leader counts.
    return victims.find((node) => !primaries.includes(node)) ?? victims[0];
  };
  const probeEach = async (): Promise<void> => {
    for (let victim = nextVictim(); victim !== undefined; victim = nextVictim()) {
      await nemeses.play(probeOf(contacts.includes(victim) ? [victim] : [victim, ...contacts.slice(0, 1)]), goesOn);
      if (majority.unproven.has(victim)) return;
    }
  };
  if (nextVictim() === undefined) return;
  const load = interpreter.resume().finally(() => {
    hasLoad = false;
  });
  for (const outcome of await Promise.allSettled([load, probeEach().finally(() => interpreter.stop())]))
    if (outcome.status === 'rejected') throw outcome.reason;
}
