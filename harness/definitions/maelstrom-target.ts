/** What all targets have in common that speak Maelstrom's protocol: workloads, settings and nemeses. */
import { clock } from '../../nemesis/clock.ts';
import { inForce } from '../../nemesis/decision.ts';
import { diskOfServices } from '../../nemesis/disk.ts';
import { kill } from '../../nemesis/kill.ts';
import type { NemesisFamily } from '../../nemesis/nemesis.ts';
import { partition } from '../../nemesis/partition.ts';
import { grudgeWhere, type PartitionShape, partitionShapes } from '../../nemesis/partition-shapes.ts';
import { maelstromEnvironments } from '../environments/maelstrom/index.ts';
import type { MaelstromTarget } from '../environments/maelstrom/protocol.ts';
import { maelstromSettings, maelstromWorkloads } from '../workloads/maelstrom/index.ts';

const MAELSTROM_SHAPES: { readonly [name: string]: Pick<PartitionShape, 'minNodes' | 'draw'> } = {
  one: partitionShapes.one,
  'random-halves': partitionShapes['random-halves'],
  'majorities-ring': partitionShapes['majorities-ring'],
  'minority-third': {
    minNodes: 4,
    draw(nodes, random) {
      const side = random.sample(nodes, Math.floor((nodes.length - 1) / 3));
      return grudgeWhere(nodes, (a, b) => side.includes(a) === side.includes(b));
    },
  },
};

/** Without a shape it draws one of Maelstrom's four. It begins with a cut, so that a short run has one. */
const maelstromPartition: NemesisFamily<'network'> = {
  ...partition,
  of(shape) {
    const nemesis = partition.of(shape);
    if (nemesis === undefined || shape !== undefined) return nemesis;
    return {
      ...nemesis,
      startsAtOnce: true,
      next(view, previous, random) {
        if (inForce(previous) !== undefined) return nemesis.next(view, previous, random);
        const size = Math.max(2, view.nodes.length);
        const [name, drawn] = random.pick(Object.entries(MAELSTROM_SHAPES).filter(([, one]) => one.minNodes <= size));
        const grudge = drawn.draw(view.nodes, random, []);
        return { f: 'start-partition', value: { nemesis: nemesis.name, shape: name, grudge } };
      },
    };
  },
};

export const maelstromTarget = {
  protocol: 'maelstrom',
  // The searches treat it as a service, because its nodes are processes.
  kind: 'service',
  environments: maelstromEnvironments,
  workloads: Object.values(maelstromWorkloads),
  settings: {
    ...maelstromSettings,
    'latency-dist': {
      kind: 'choice',
      describe: 'Distribution of the latency, whose mean is --latency',
      values: ['constant', 'uniform', 'exponential'],
      fallback: 'constant',
    },
  },
  nemeses: {
    partition: maelstromPartition,
    // Most of these programs keep nothing on disk, and only the simulation changes their clocks.
    kill: { ...kill, mustBeNamed: true },
    disk: { ...diskOfServices, mustBeNamed: true },
    clock: { ...clock, mustBeNamed: true },
  },
} as const satisfies Partial<MaelstromTarget>;
