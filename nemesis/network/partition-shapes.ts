/**
 * Partition shapes: pure functions that map a cluster to a grudge, which lists for each node the senders whose messages
 * it does not receive. All shapes except one-way are symmetric. A "majority" below is a set of more than half of all
 * nodes that are all connected to each other.
 */

import { UserError } from '../../harness/core/errors.ts';
import type { Random } from '../../harness/core/random.ts';
import { joinNames } from '../../harness/core/wording.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { NodeId, Zone } from '../../targets/runtime.ts';
import { drawService, replicasNamed } from '../aiming/services.ts';
import { minorityOf } from '../aiming/victims.ts';
import type { Link } from '../faults.ts';
import { who } from '../traits.ts';

/** Maps a receiver to the senders whose messages it does not receive. Nodes that receive all messages are omitted. */
export type Grudge = Readonly<Record<NodeId, readonly NodeId[]>>;

export interface PartitionShape {
  readonly summary: string;
  /** In a smaller cluster the grudge is empty, because the shape has nothing to cut. */
  readonly minNodes: number;
  draw(nodes: readonly NodeId[], random: Random, primaries: readonly NodeId[], zones?: readonly Zone[]): Grudge;
}

export const partitionShapes = {
  /** The other nodes are a majority if the cluster has at least three nodes. */
  one: {
    summary: 'one random node is isolated',
    minNodes: 2,
    draw: (nodes, random) => isolate(nodes, random.sample(nodes, 1)),
  },
  /** Separates the first floor(n/2) nodes from the rest. The rest is a majority only if n is odd. */
  halves: {
    summary: 'the first half of the nodes is cut off from the second',
    minNodes: 2,
    draw: (nodes) => splitOff(nodes, nodes.slice(0, half(nodes))),
  },
  'random-halves': {
    summary: 'a random half of the nodes is cut off from the other',
    minNodes: 2,
    draw: (nodes, random) => splitOff(nodes, random.sample(nodes, half(nodes))),
  },
  /** Cuts off the largest minority, so a majority remains for every number of nodes. */
  'majority-minority': {
    summary: 'the largest possible random minority is cut off; a majority remains',
    minNodes: 3,
    draw: (nodes, random) => splitOff(nodes, random.sample(nodes, minorityOf(nodes.length))),
  },
  /** Every node is connected to a majority, but the nodes disagree on which nodes are alive. */
  'majorities-ring': {
    summary: 'every node sees a majority, but no two nodes see the same one',
    minNodes: 3,
    draw: (nodes, random) => {
      const neighbours = ringNeighbours(random.shuffle(nodes));
      return grudgeWhere(nodes, (receiver, sender) => neighbours.get(receiver)?.has(sender) ?? false);
    },
  },
  /**
   * Each side is connected to itself and to the bridge. With the bridge, both sides are majorities if n is odd, else
   * only the larger one.
   */
  bridge: {
    summary: 'two halves are cut off from each other, and one node sees both',
    minNodes: 3,
    draw: (nodes, random) => {
      const [bridge, ...others] = random.shuffle(nodes);
      const side = new Set(others.slice(0, half(others)));
      return grudgeWhere(nodes, (a, b) => a === bridge || b === bridge || side.has(a) === side.has(b));
    },
  },
  /**
   * A majority stays connected, and each other node is connected to one of its members, to a different one if possible.
   * Without pre-vote, the others depose the leader again and again (Howard and Abraham, "Raft does not guarantee
   * liveness in the face of network faults", 2020).
   */
  outliers: {
    summary: 'a majority is connected, and each other node sees one member of it',
    minNodes: 3,
    draw: (nodes, random) => {
      const shuffled = random.shuffle(nodes);
      const core = shuffled.slice(minorityOf(nodes.length));
      const contacts = new Map(shuffled.slice(0, minorityOf(nodes.length)).map((node, i) => [node, core[i]]));
      return grudgeWhere(nodes, (a, b) =>
        contacts.has(a) || contacts.has(b) ? contacts.get(a) === b || contacts.get(b) === a : true,
      );
    },
  },
  /** Two nodes that are not hubs are not connected, so every majority contains a hub. */
  hubs: {
    summary: 'the largest possible minority sees all nodes, and the others see only this minority',
    minNodes: 3,
    draw: (nodes, random) => {
      const hubs = random.sample(nodes, minorityOf(nodes.length));
      return grudgeWhere(nodes, (a, b) => hubs.length === 0 || hubs.includes(a) || hubs.includes(b));
    },
  },
  /** Isolates each leader, also from the other leaders. The remaining nodes stay connected. */
  primaries: {
    summary: 'every node that believes it is the leader is isolated (one random node if none does)',
    minNodes: 2,
    draw: (nodes, random, primaries) => {
      const leaders = nodes.filter((node) => primaries.includes(node));
      return isolate(nodes, leaders.length > 0 ? leaders : random.sample(nodes, 1));
    },
  },
  /**
   * Between 1 and n-1 nodes are muted: they receive all messages, but the other nodes do not receive theirs. A muted
   * leader still gets requests, but its log entries no longer reach the other nodes.
   */
  'one-way': {
    summary: 'some nodes receive messages from the others, but theirs are lost',
    minNodes: 2,
    draw: (nodes, random) => {
      const muted = new Set(nodes.length < 2 ? [] : random.sample(nodes, random.between(1, nodes.length - 1)));
      return grudgeWhere(nodes, (receiver, sender) => muted.has(receiver) || !muted.has(sender));
    },
  },
  /**
   * Every node still reaches all others through at most one other node, so only algorithms that need a certain link
   * notice it. The nodes are neighbours, because a ring sends nothing between others.
   */
  'one-link': {
    summary: 'one link between two neighbours, such as n2 and n3, is cut until the end of the faults',
    minNodes: 2,
    draw: (nodes, random) => {
      const at = random.int(nodes.length);
      const ends = [nodes[at], nodes[(at + 1) % nodes.length]];
      return grudgeWhere(nodes, (a, b) => !ends.includes(a) || !ends.includes(b));
    },
  },
} as const satisfies Record<string, PartitionShape>;

/** Shapes for runs with zones (`--zones`). Links within a zone are never cut. */
export const zoneShapes = {
  zone: {
    summary: 'one random zone is cut off from the others (with --zones)',
    minNodes: 2,
    draw: (nodes, random, _primaries, zones = []) => splitOff(nodes, drawZone(zones, random)),
  },
  zones: {
    summary: 'every zone is cut off from all others (with --zones)',
    minNodes: 2,
    draw: (nodes, _random, _primaries, zones = []) => grudgeWhere(nodes, (a, b) => areInOneZone(zones, a, b)),
  },
  'zone-one-way': {
    summary: 'one random zone receives messages from the others, but its own are lost there (with --zones)',
    minNodes: 2,
    draw: (nodes, random, _primaries, zones = []) => {
      const muted = drawZone(zones, random);
      return grudgeWhere(nodes, (receiver, sender) => muted.includes(receiver) || !muted.includes(sender));
    },
  },
} as const satisfies Record<string, PartitionShape>;

const drawZone = (zones: readonly Zone[], random: Random): readonly NodeId[] =>
  zones.length === 0 ? [] : random.pick(zones).nodes;

const areInOneZone = (zones: readonly Zone[], a: NodeId, b: NodeId): boolean =>
  zones.some(({ nodes }) => nodes.includes(a) && nodes.includes(b));

/** Examples of shapes that name their nodes, for the help. */
export const namedShapes = {
  'n1+n3': 'the nodes listed, or one node such as n3, are cut off from all others',
  'n1-n2+n1-to-n3': 'the links listed are cut: n1-n2 in both directions, n1-to-n3 only for messages from n1',
} as const;

/**
 * Parses a list of nodes or a list of links, as in `namedShapes`. The name of a service stands for all its replicas.
 * Returns undefined for anything else.
 */
export function parseNamedShape(
  text: string,
  services?: readonly NamedService[],
): ((nodes: readonly NodeId[]) => Grudge) | undefined {
  const nodesNamed = (name: string): readonly NodeId[] | undefined =>
    services === undefined ? /^n(?:0|[1-9]\d*)$/.exec(name)?.slice(0, 1) : replicasNamed(name, services);
  const parts = text.split('+');
  const sides = parts.map(nodesNamed);
  if (sides.every((side) => side !== undefined)) return (nodes) => splitOff(nodes, sides.flat());
  const cut = new Set<string>();
  for (const part of parts) {
    // Names may contain dashes, so each dash is tried.
    const [link, other] = [...part.matchAll(/-/g)].flatMap(({ index }) =>
      ['-', '-to-'].flatMap((dash) => {
        const [from, to] = [nodesNamed(part.slice(0, index)), nodesNamed(part.slice(index + dash.length))];
        return from && to && part.startsWith(dash, index) ? [{ from, to, isOneWay: dash !== '-' }] : [];
      }),
    );
    if (other !== undefined) throw new UserError(`partition:${part} can mean two links: rename one of the services`);
    const pairs = link?.from.flatMap((from) => link.to.flatMap((to) => (from === to ? [] : [[from, to]]))) ?? [];
    if (pairs.length === 0) return undefined;
    for (const [from, to] of pairs) {
      cut.add(`${from} ${to}`);
      if (!link?.isOneWay) cut.add(`${to} ${from}`);
    }
  }
  return (nodes) => grudgeWhere(nodes, (receiver, sender) => !cut.has(`${sender} ${receiver}`));
}

/**
 * Cuts one replica off from all other nodes or from one store, and sometimes a whole service. One time in three, only one
 * direction is cut: a lost answer leaves a write in the database that its sender knows nothing of.
 */
export function drawServiceCut(services: readonly NamedService[], random: Random): Grudge {
  const nodes = services.flatMap((one) => one.nodes);
  const service = drawService(services, random);
  const side = random.chance(0.1) ? service.nodes : [random.pick(service.nodes)];
  const stores = services.filter((one) => one !== service && one.role === 'store');
  // Half of the time, a store loses only one of the other nodes.
  const users = service.role === 'store' && random.chance(0.5) ? nodes.filter((node) => !side.includes(node)) : [];
  const far = stores.length > 1 && random.chance(0.5) ? random.pick(stores).nodes : random.sample(users, 1);
  const isFar = (node: NodeId): boolean => !side.includes(node) && (far.length === 0 || far.includes(node));
  const lost = random.pick(['both', 'both', 'both', 'both', 'sent', 'received']);
  return grudgeWhere(nodes, (receiver, sender) => {
    if (side.includes(sender) && isFar(receiver)) return lost === 'received';
    return !(side.includes(receiver) && isFar(sender)) || lost === 'sent';
  });
}

/** Cuts all links of each node in `alone`, including the links between two of them. */
export function isolate(nodes: readonly NodeId[], alone: readonly NodeId[]): Grudge {
  return grudgeWhere(nodes, (a, b) => !alone.includes(a) && !alone.includes(b));
}

/** Converts a grudge to a list of links that all have this effect. */
export function linksOf(grudge: Grudge, effect: Omit<Link, 'from' | 'to'>): Link[] {
  const links: Link[] = [];
  for (const [to, senders] of Object.entries(grudge)) for (const from of senders) links.push({ from, to, ...effect });
  return links;
}

/** Builds a grudge from a predicate on pairs of different nodes. */
export function grudgeWhere(nodes: readonly NodeId[], receives: (receiver: NodeId, sender: NodeId) => boolean): Grudge {
  const rows = nodes.map((receiver) => {
    return [receiver, nodes.filter((sender) => sender !== receiver && !receives(receiver, sender))] as const;
  });
  return Object.fromEntries(rows.filter(([, senders]) => senders.length > 0));
}

function splitOff(nodes: readonly NodeId[], side: readonly NodeId[]): Grudge {
  return grudgeWhere(nodes, (a, b) => side.includes(a) === side.includes(b));
}

const half = (nodes: readonly NodeId[]): number => Math.floor(nodes.length / 2);

/**
 * Returns the neighbours of each node for Jepsen's majorities-ring: every node is connected to a majority, and no two
 * nodes to the same one. All links work in both directions, and each node has as few links as possible.
 *
 * To form a majority, a node needs floor(n/2) neighbours. The nodes are placed on a ring. If floor(n/2) is even, the
 * neighbours are the nearest nodes, half of them on each side (n = 5: both adjacent nodes). If it is odd, each node has
 * one more link to the opposite side of the ring. If n is odd too, such links cannot pair up all nodes, so one node
 * gets two of them (n = 3: a chain whose middle node sees both others). With fewer than three nodes all nodes are
 * connected.
 */
export function ringNeighbours(ring: readonly NodeId[]): ReadonlyMap<NodeId, ReadonlySet<NodeId>> {
  const n = ring.length;
  const seen = new Map(ring.map((node) => [node, new Set<NodeId>()]));
  const connect = (i: number, j: number): void => {
    const [a, b] = [ring[i % n], ring[j % n]];
    if (a === undefined || b === undefined || a === b) return;
    seen.get(a)?.add(b);
    seen.get(b)?.add(a);
  };
  const others = Math.floor(n / 2);
  for (let i = 0; i < n; i++) {
    for (let step = 1; step <= Math.floor(others / 2); step++) connect(i, i + step);
  }
  if (others % 2 === 1) {
    // Connect i with i + others. For an even n these are n/2 pairs. For an odd n, node `others` is in the first and the
    // last pair.
    for (let i = 0; i < Math.ceil(n / 2); i++) connect(i, i + others);
  }
  return seen;
}

/**
 * Undefined if no link is cut. If the partition splits the nodes into groups, the
 * groups are named; otherwise (a one-way or overlapping partition) each node is named with its blocked senders.
 * A grudge lacks the nodes that bridge the groups, so only `cluster` can show them, or that the network is split.
 */
export function grudgeText(grudge: Grudge, cluster: readonly NodeId[] = []): string | undefined {
  const blocked = new Map(Object.entries(grudge));
  const nodes = [...new Set([...blocked].flatMap(([node, senders]) => [node, ...senders]))].sort();
  const receives = (node: string, sender: string): boolean => !(blocked.get(node) ?? []).includes(sender);
  if (nodes.every((node) => nodes.every((other) => receives(node, other)))) return undefined;
  const groups: string[][] = [];
  for (const node of nodes) {
    const own = groups.find((group) => group.every((other) => receives(node, other) && receives(other, node)));
    if (own === undefined) groups.push([node]);
    else own.push(node);
  }
  const isSplit = groups.every((group) =>
    group.every((node) =>
      nodes.every((other) => group.includes(other) || (!receives(node, other) && !receives(other, node))),
    ),
  );
  const [small = [], large = [], ...more] = [...groups].sort((a, b) => a.length - b.length);
  const bridges = cluster.filter((node) => !nodes.includes(node));
  const but = bridges.length === 0 ? '' : `, but ${who(bridges, ['reaches', 'reach'])} all nodes`;
  if (isSplit && more.length === 0) return `${who(small, ['is', 'are'])} partitioned from ${joinNames(large)}${but}`;
  const sides = [small, large, ...more].map((group) => group.join(' ')).join(' | ');
  if (isSplit && cluster.length === nodes.length) return `the network is split into ${sides}`;
  if (isSplit) return `the links between ${sides} are cut${but}`;
  const deaf = new Map<string, string[]>();
  for (const [node, senders] of blocked)
    if (senders.length > 0) deaf.set(joinNames(senders), [...(deaf.get(joinNames(senders)) ?? []), node]);
  return [...deaf].map(([senders, own]) => `${who(own, ['receives', 'receive'])} nothing from ${senders}`).join('; ');
}
