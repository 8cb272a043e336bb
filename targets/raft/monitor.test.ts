/** The monitor reports each broken property of leaders (figure 3), and accepts correct sequences. */
import { expect, test } from 'vitest';
import type { NodeId } from '../runtime.ts';
import { type Core, coreOf, entryOf, namesOf, TestNetwork, termsOf } from '../testing/raft-core.ts';
import type { Role } from './core-state.ts';
import { type ObservedNode, RaftMonitor } from './monitor.ts';

interface Change {
  readonly role?: Role;
  readonly term?: number;
  /** Truncates the log from this index on, before the other changes. */
  readonly cutFrom?: number;
  /** The terms of entries to append. */
  readonly append?: readonly number[];
  readonly apply?: number;
}

/** Nodes whose state the test sets. `change` makes one step and returns the invariant that the monitor reports. */
function cluster(...nodes: NodeId[]) {
  const monitor = new RaftMonitor();
  const cores = new Map<NodeId, ObservedNode>();
  const start = (id: NodeId, log: readonly number[] = []) => {
    const node = { core: coreOf({ log }), elections: 0, depositions: 0 };
    // The monitor reads no other fields of a node.
    cores.set(id, node as unknown as ObservedNode);
    monitor.started(id, node as unknown as ObservedNode);
  };
  for (const id of nodes) start(id);
  const change = (id: NodeId, { role, term, cutFrom, append = [], apply }: Change): string | undefined => {
    const node = cores.get(id);
    if (node === undefined) throw new Error(`there is no ${id}`);
    const { core } = node;
    if (role === 'leader' && core.role !== 'leader') node.elections++;
    if (role === 'follower' && core.role === 'leader') node.depositions++;
    core.role = role ?? core.role;
    core.currentTerm = term ?? core.currentTerm;
    if (cutFrom !== undefined) core.log.truncateFrom(cutFrom);
    for (const entry of append) core.log.append(entryOf(entry, core.log.lastIndex + 1));
    core.lastApplied = apply ?? core.lastApplied;
    return monitor.step(id, node)?.invariant;
  };
  return { monitor, change };
}

type Step = readonly [id: NodeId, change: Change, broken?: string];
const lead = (term: number, more: Change = {}): Change => ({ role: 'leader', term, ...more });

test.each<[name: string, steps: readonly Step[]]>([
  [
    'election safety: two leaders of one term',
    [
      ['n1', lead(1)],
      ['n2', lead(1), 'election safety'],
    ],
  ],
  [
    'election safety: the second wins after the first has stepped down',
    [
      ['n1', lead(1)],
      ['n1', { role: 'follower' }],
      ['n2', lead(1), 'election safety'],
    ],
  ],
  [
    'accepts two leaders of different terms at the same time',
    [
      ['n1', lead(1)],
      ['n2', lead(2)],
      ['n1', { role: 'follower', term: 2 }],
      ['n1', lead(3)],
    ],
  ],
  [
    'leader append-only: a leader truncates its log',
    [
      ['n1', lead(1, { append: [1, 1] })],
      ['n1', { cutFrom: 2 }, 'leader append-only'],
    ],
  ],
  [
    'leader append-only: a leader replaces an entry, so the length stays the same',
    [
      ['n1', lead(1, { append: [1, 1] })],
      ['n1', { cutFrom: 2, append: [1] }, 'leader append-only'],
    ],
  ],
  [
    'accepts a follower that truncates its log and leads afterwards',
    [
      ['n1', { append: [1, 1] }],
      ['n1', { cutFrom: 2, append: [2] }],
      ['n1', lead(3, { append: [3] })],
    ],
  ],
  [
    'leader completeness: a leader lacks a committed entry',
    [
      ['n1', lead(1, { append: [1, 1] })],
      ['n1', { apply: 2 }],
      ['n2', { append: [1] }],
      ['n2', lead(2), 'leader completeness'],
    ],
  ],
  [
    'leader completeness: a leader has a different entry at a committed index',
    [
      ['n1', lead(2, { append: [2] })],
      ['n1', { apply: 1 }],
      ['n2', { append: [1] }],
      ['n2', lead(3), 'leader completeness'],
    ],
  ],
  [
    'accepts a late winner of an earlier term without the entries of later terms',
    [
      ['n1', { append: [1] }],
      ['n2', { append: [1] }],
      ['n1', lead(5, { append: [5] })],
      ['n1', { apply: 2 }],
      ['n2', lead(4)],
    ],
  ],
  [
    'leader completeness: a late winner of an earlier term lacks an entry of a term before it',
    [
      ['n1', lead(1, { append: [1, 1] })],
      ['n1', { apply: 2 }],
      ['n1', { role: 'follower' }],
      ['n1', lead(5, { append: [5] })],
      ['n1', { apply: 3 }],
      ['n2', { append: [1] }],
      ['n2', lead(4), 'leader completeness'],
    ],
  ],
])('%s', (_name, steps) => {
  const { change } = cluster('n1', 'n2', 'n3');
  for (const [id, what, broken] of steps) expect([id, what, change(id, what)]).toEqual([id, what, broken]);
});

test('counts elections, depositions, terms and committed entries', () => {
  const { monitor, change } = cluster('n1', 'n2');
  change('n1', lead(1, { append: [1, 1] }));
  change('n1', { apply: 2 });
  change('n2', lead(3, { append: [1, 1, 3] }));
  change('n1', { role: 'follower', term: 3 });
  expect(monitor.counts()).toMatchObject({ electionsWon: 2, leadersDeposed: 1, highestTerm: 3, entriesCommitted: 2 });
});

/** The logs of figure 7 are the hardest repair in the paper. */
test('accepts the log repair of figure 7', () => {
  const logs = [
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
    [1, 1, 1, 4, 4, 5, 5, 6, 6],
    [1, 1, 1, 4],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
    [1, 1, 1, 4, 4, 4, 4],
    [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  ];
  const names = namesOf(7);
  const cores = names.map((self, index) => coreOf({ self, nodes: 7, log: logs[index] ?? [], currentTerm: 7 }));
  const monitor = new RaftMonitor();
  const nodes = cores.map((core) => ({ core, elections: 0, depositions: 0 }) as unknown as ObservedNode);
  for (const node of nodes) monitor.started(node.core.self, node);
  const network = new TestNetwork(cores, (core: Core) => {
    const node = nodes.find((one) => one.core === core);
    expect(node && monitor.step(core.self, node)).toBe(undefined);
  });
  network.core('n1').electionTimeout(1000);
  network.settle(1000);
  network.core('n1').heartbeat(1050);
  network.settle(1050);
  for (const core of cores) expect([termsOf(core), core.commitIndex]).toEqual([[...(logs[0] ?? []), 8], 11]);
  expect(monitor.counts().entriesCommitted).toBe(11);
});
