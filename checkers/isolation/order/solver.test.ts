/** The solver agrees with a search through all orders, on requirements that are much harder than those of histories. */
import { expect, test } from 'vitest';
import { randomOf } from '../../../harness/core/random.ts';
import { Budget } from '../budget.ts';
import { OrderedGraph } from './ordered-graph.ts';
import { type Requirement, solve } from './solver.ts';

type Pair = readonly [before: number, after: number];

const NODES = 7;
const ALL = Array.from({ length: NODES }, (_, node) => node);

/** Each list needs one pair whose first node is placed before its second. */
function hasOrder(lists: readonly (readonly Pair[])[], left: readonly number[] = ALL): boolean {
  if (lists.length === 0) return true;
  return left.some((node) => {
    const open = lists.filter((pairs) => !pairs.some(([before]) => before === node));
    const rest = open.map((pairs) => pairs.filter(([, after]) => after !== node));
    return (
      rest.every(({ length }) => length > 0) &&
      hasOrder(
        rest,
        left.filter((other) => other !== node),
      )
    );
  });
}

test('finds an order, or edges and requirements that have none', () => {
  const counts = { solved: 0, refuted: 0 };
  for (let seed = 0; seed < 600; seed++) {
    const random = randomOf(seed);
    const pair = (): Pair => random.sample(ALL, 2) as unknown as Pair;
    const edges = Array.from({ length: random.int(3) }, pair).map(([a, b]): Pair => [Math.min(a, b), Math.max(a, b)]);
    const requirements = Array.from({ length: random.between(10, 45) }, (): Requirement => {
      return { pairs: Array.from({ length: random.between(2, 3) }, pair), transactions: () => [] };
    });
    const graph = new OrderedGraph(NODES, new Budget());
    for (const [from, to] of edges) graph.add(from, to);
    graph.sort(Float64Array.from(random.shuffle(ALL)));
    const violated = () => requirements.filter(({ pairs }) => !pairs.some(([a, b]) => graph.isBefore(a, b)));
    const contradiction = solve(graph, violated, new Budget(10_000_000));
    counts[contradiction === undefined ? 'solved' : 'refuted']++;
    if (contradiction === undefined) {
      expect({ seed, violated: violated(), edges: edges.filter(([a, b]) => !graph.isBefore(a, b)) }).toEqual({
        seed,
        violated: [],
        edges: [],
      });
      continue;
    }
    const used = [
      ...contradiction.edges.map((edge) => [edges[edge] as Pair]),
      ...contradiction.requirements.map(({ pairs }) => pairs),
    ];
    expect({ seed, hasOrder: hasOrder(used) }).toEqual({ seed, hasOrder: false });
  }
  expect(Math.min(counts.solved, counts.refuted)).toBeGreaterThan(100);
});
