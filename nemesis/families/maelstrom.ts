/** The nemeses that differ for targets that speak Maelstrom's protocol. */

import { inForce } from '../decisions/decision.ts';
import type { NemesisFamily } from '../nemesis.ts';
import { partition } from '../network/partition.ts';
import { grudgeWhere, type PartitionShape, partitionShapes } from '../network/partition-shapes.ts';
import { clock } from '../processes/clock.ts';
import { kill } from '../processes/kill.ts';
import { diskOfServices } from '../storage/disk.ts';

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

export const maelstromNemeses = {
  partition: maelstromPartition,
  // Most of these programs keep nothing on disk, and only the simulation changes their clocks.
  kill: { ...kill, mustBeNamed: true },
  disk: { ...diskOfServices, mustBeNamed: true },
  clock: { ...clock, mustBeNamed: true },
} as const;
