/** The options of the workloads, as settings of a target, and the topologies that one of them chooses from. */
import type { Setting, Settings } from '../../../targets/settings.ts';

/** The positions of the neighbours of node `i` of `n`. Those outside of the cluster are dropped later. */
type Neighbours = (i: number, n: number) => readonly number[];

const range = (length: number, first = 0): readonly number[] => Array.from({ length }, (_, at) => first + at);

const tree =
  (branches: number): Neighbours =>
  (i) => [Math.floor((i - 1) / branches), ...range(branches, branches * i + 1)];

const TOPOLOGIES: { readonly [name: string]: Neighbours } = {
  grid(i, n) {
    const side = Math.ceil(Math.sqrt(n));
    return [i + side, i - side, ...((i + 1) % side === 0 ? [] : [i + 1]), ...(i % side === 0 ? [] : [i - 1])];
  },
  line: (i) => [i - 1, i + 1],
  total: (i, n) => range(n).filter((other) => other !== i),
  tree: tree(2),
  tree2: tree(2),
  tree3: tree(3),
  tree4: tree(4),
};

/** The neighbours of each node. */
export function topologyOf(name: string, nodes: readonly string[]): { readonly [node: string]: readonly string[] } {
  const neighbours = TOPOLOGIES[name];
  if (neighbours === undefined) throw new RangeError(`there is no topology ${name}`);
  return Object.fromEntries(
    nodes.map((node, i) => [node, neighbours(i, nodes.length).flatMap((at) => nodes[at] ?? [])]),
  );
}

export const maelstromSettings = {
  topology: {
    kind: 'choice',
    describe: 'The neighbours that broadcast suggests to the nodes',
    values: Object.keys(TOPOLOGIES),
    fallback: 'grid',
  },
  'max-txn-length': { kind: 'whole', describe: 'The most steps of a transaction', low: 1, high: 1_000, fallback: 4 },
  'max-writes-per-key': {
    kind: 'whole',
    describe: 'The writes after which transactions and kafka replace a key',
    low: 1,
    high: 1_000_000,
    fallback: 16,
  },
  availability: {
    kind: 'share',
    describe: 'The share of operations that must succeed, or total',
    low: 0,
    high: 1,
    fallback: 0,
  },
} as const satisfies { readonly [name: string]: Setting };

export const settingOf = (settings: Settings, name: keyof typeof maelstromSettings): string | number =>
  settings[name] ?? maelstromSettings[name].fallback;
