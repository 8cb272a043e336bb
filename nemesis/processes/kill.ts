/**
 * Kills processes (SIGKILL) and restarts them with the data on their disks. Any number of nodes may be killed at the
 * same time, even all of them: a service keeps all that it has written, and a program what it has synced. So a correct
 * system loses availability for a while but no data. `kill:graceful` sends SIGTERM first.
 */
import { duration } from '../../harness/core/wording.ts';
import type { Fields } from '../../histories/faults.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { NodeId } from '../../targets/runtime.ts';
import {
  actOnAll,
  affectedNodes,
  bySpec,
  drawVictims,
  type NodeSpec,
  nodeSpecShapes,
  parseNodeSpec,
} from '../aiming/victims.ts';
import { fieldsOf, inTurns, isStop, nodesOf, numberOf } from '../decisions/decision.ts';
import { parseShape } from '../decisions/parameters.ts';
import type { FaultOp, Nemesis } from '../nemesis.ts';
import { type BuiltInFamily, ofNodes, outages } from '../traits.ts';

const GRACEFUL = 'graceful';
/** As in `docker stop`. */
const DEFAULT_LIMIT_MS = 10_000;
const GRACEFUL_SUMMARY = 'SIGTERM, and a kill if the node still runs after 10 s; not part of plain `kill`';

export const kill: BuiltInFamily<'process'> = {
  summary: 'kills nodes and starts them again',
  needs: ['process'],
  shapes: {
    ...nodeSpecShapes,
    [GRACEFUL]: GRACEFUL_SUMMARY,
    'graceful+one+limit=500': 'the same for any of the victims above, with a kill after 500 ms',
  },
  undrawnShapes: [GRACEFUL],
  describe: (op, detail) => (fieldsOf(op).limitMs === undefined ? killText(nodesOf(op)) : gracefulText(op, detail)),
  stopsNodes: true,
  mayStopReads: true,
  isCostly: true,
  baselines: (system) => [{ name: 'kill all', nemesis: 'kill:all', length: 'brief' }, ...outages('kill', system)],
  of: (shape, services) => bySpec('kill', killNemesis)(shape, services) ?? gracefulNemesis(shape, services),
};

/** Kills this node. Episodes choose the moment themselves. */
export const killOf = (node: NodeId): Nemesis<'process'> => killNemesis(KILL, [node]);

export const KILL = 'kill';

const RESTARTED = ['is restarted', 'are restarted'] as const;

export const killText = (nodes: readonly string[]) => ofNodes(nodes, ['is killed', 'are killed'], RESTARTED);

export function killNemesis(name: string, fixedSpec: NodeSpec | undefined): Nemesis<'process'> {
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

function gracefulNemesis(shape = '', services?: readonly NamedService[]): Nemesis<'process'> | undefined {
  const [first, ...words] = shape.split('+');
  const victims = words.filter((word) => !word.includes('='));
  const spec = parseNodeSpec(victims.join('+'), services);
  if (first !== GRACEFUL || (victims.length > 0 && spec === undefined)) return undefined;
  const numbers = { limit: [1, 600_000, 'milliseconds'] } as const;
  const parsed = parseShape(shape, { family: KILL, words: [GRACEFUL, ...victims], numbers });
  const limitMs = parsed?.numbers.limit ?? DEFAULT_LIMIT_MS;
  const plain = killNemesis(`${KILL}:${shape}`, spec);
  return {
    ...plain,
    summary: GRACEFUL_SUMMARY,
    bites: 'nodes stopped',
    next: inTurns(plain.name, (view, random) => ({ nodes: drawVictims(spec, view, view.up, random), limitMs })),
    async invoke({ process }, op) {
      if (isStop(op)) return plain.invoke({ process }, op);
      const nodes = nodesOf(op);
      const ends = await actOnAll(nodes, async (node) => {
        if (process.terminate === undefined) throw new Error('this environment cannot stop a node gracefully');
        return process.terminate(node, Math.max(0, numberOf(op, 'limitMs')));
      });
      const ended = nodes.filter((_, index) => ends[index] === 'ended');
      const killed = nodes.filter((_, index) => ends[index] === 'killed');
      const effects = killed.length > 0 && { effects: { 'nodes killed at the limit': killed.length } };
      return { bites: ended.length + killed.length, detail: { stopped: ended, killed }, ...effects };
    },
  };
}

function gracefulText(op: FaultOp, { killed }: Fields) {
  const told = ofNodes(nodesOf(op), ['is stopped with SIGTERM', 'are stopped with SIGTERM'], RESTARTED);
  if (!Array.isArray(killed) || killed.length === 0) return told;
  const late = `${killText(killed.map(String)).text} ${duration(numberOf(op, 'limitMs'))} later`;
  return { ...told, text: `${told.text}, and ${late}` };
}
