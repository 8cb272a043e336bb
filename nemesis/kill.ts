/**
 * Kills processes (SIGKILL) and restarts them with the data on their disks. Any number of nodes may be killed at the
 * same time, even all of them: a service keeps all that it has written, and a program what it has synced. So a correct
 * system loses availability for a while but no data.
 */
import type { NodeId } from '../targets/runtime.ts';
import { inTurns, isStop, nodesOf } from './decision.ts';
import type { Nemesis } from './nemesis.ts';
import { type BuiltInFamily, ofNodes, outages } from './traits.ts';
import { affectedNodes, bySpec, drawVictims, type NodeSpec, nodeSpecShapes } from './victims.ts';

export const kill: BuiltInFamily<'process'> = {
  summary: 'kills nodes and starts them again',
  needs: ['process'],
  shapes: nodeSpecShapes,
  describe: (op) => killText(nodesOf(op)),
  stopsNodes: true,
  mayStopReads: true,
  isCostly: true,
  classics: (system) => [{ name: 'kill all', nemesis: 'kill:all', length: 'brief' }, ...outages('kill', system)],
  of: bySpec('kill', killNemesis),
};

/** Kills this node. Episodes choose the moment themselves. */
export const killOf = (node: NodeId): Nemesis<'process'> => killNemesis(KILL, [node]);

export const KILL = 'kill';

export const killText = (nodes: readonly string[]) =>
  ofNodes(nodes, ['is killed', 'are killed'], ['is restarted', 'are restarted']);

function killNemesis(name: string, fixedSpec: NodeSpec | undefined): Nemesis<'process'> {
  return {
    name,
    summary: kill.summary,
    needs: kill.needs,
    bites: 'nodes killed',
    next: inTurns(name, (view, random) => ({ nodes: drawVictims(fixedSpec, view, view.up, random) })),
    async invoke(faults, op) {
      if (isStop(op))
        return {
          bites: 0,
          detail: { started: await affectedNodes(nodesOf(op), (node) => faults.process.start(node)) },
        };
      const killed = await affectedNodes(nodesOf(op), (node) => faults.process.kill(node));
      return { bites: killed.length, detail: { killed } };
    },
    async heal(faults, nodes) {
      return { bites: 0, detail: { started: await affectedNodes(nodes, (node) => faults.process.start(node)) } };
    },
  };
}
