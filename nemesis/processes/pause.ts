/**
 * Pauses processes (SIGSTOP) and resumes them, like a long garbage collection, a swapping machine or a VM migration. A
 * paused leader still believes it is the leader when it resumes, and a paused client still believes it holds its lock.
 * `pause:clients` pauses clients and no nodes; it must be requested explicitly. `bites` counts the events that waited
 * during the pause: a pause without events had no effect.
 */
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { actOnAll, affectedNodes, bySpec, drawVictims, type NodeSpec, nodeSpecShapes, sum } from '../aiming/victims.ts';
import { inTurns, isStop, nodesOf } from '../decisions/decision.ts';
import type { ClusterView, Nemesis } from '../nemesis.ts';
import { type BuiltInFamily, ofNodes, outages } from '../traits.ts';

const CLIENTS = 'clients';
export const PAUSED_CLIENTS = `pause:${CLIENTS}`;

export const pause: BuiltInFamily<'pause'> = {
  summary: 'pauses nodes and resumes them',
  needs: ['pause'],
  shapes: { ...nodeSpecShapes, [CLIENTS]: 'random clients, up to half of them, and no node' },
  baselines: (system) => outages('pause', system).map((outage) => ({ ...outage, isSubstitute: true })),
  plainTest: 'pauses',
  describe: (op) => pauseText(nodesOf(op)),
  mayStopReads: true,
  rareShapes: [CLIENTS],
  tries: (words) => (words.includes(CLIENTS) ? [] : ['pause']),
  of: (shape, services) =>
    shape === CLIENTS ? pauseNemesis(`pause:${shape}`, CLIENTS) : bySpec('pause', pauseNemesis)(shape, services),
};

export const pauseText = (nodes: readonly NodeId[]) =>
  ofNodes(nodes, ['is paused', 'are paused'], ['resumes', 'resume']);

/** Pauses at most half of the clients, so that another client can take the lock of a paused one. */
function drawClients(view: ClusterView, random: Random): readonly NodeId[] {
  const candidates = notPaused(view.clients, view);
  const most = Math.min(candidates.length, Math.ceil(view.clients.length / 2));
  return most === 0 ? [] : random.sample(candidates, random.between(1, most));
}

const notPaused = (all: readonly NodeId[], { paused }: ClusterView) => all.filter((one) => !paused.includes(one));

export function pauseNemesis(name: string, spec: NodeSpec | typeof CLIENTS | undefined): Nemesis<'pause'> {
  return {
    name,
    summary: pause.summary,
    needs: pause.needs,
    bites: 'events held back',
    next: inTurns(name, (view, random) => ({
      nodes: spec === CLIENTS ? drawClients(view, random) : drawVictims(spec, view, notPaused(view.up, view), random),
    })),
    async invoke(faults, op) {
      if (isStop(op)) return { bites: sum(await actOnAll(nodesOf(op), (node) => faults.pause.resume(node))) };
      const paused = await affectedNodes(nodesOf(op), (node) => faults.pause.pause(node));
      return { bites: 0, detail: { paused } };
    },
    async heal(faults, nodes, clients) {
      const all = spec === CLIENTS ? clients : nodes;
      return { bites: sum(await actOnAll(all, (one) => faults.pause.resume(one))) };
    },
  };
}

/** A fault at an event needs pauses whatever its shape is. */
export const pausesNodes = ({ needs, trigger }: Nemesis): boolean => needs.includes('pause') && trigger === undefined;
