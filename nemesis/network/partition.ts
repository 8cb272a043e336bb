/**
 * Cuts the network between nodes and heals it. The partition has one of the shapes of partition-shapes.ts, or it
 * changes over time (swizzle, shifting). Each partition nemesis has its own layer of links, so it never heals the cuts
 * of another one.
 *
 * Clients reach every node, because a client that is cut off observes nothing but timeouts. With `+clients` after the
 * shape, each client stays on the side of the node that it contacts first. This shows which sides still serve clients.
 */

import type { Json } from '../../harness/core/json.ts';
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { withExampleNodes, withNodesForRoles, withRoles } from '../aiming/roles.ts';
import { minorityOf } from '../aiming/victims.ts';
import { fieldsOf, inForce, isStop, nodesByNodeOf, nodesOf, textOf } from '../decisions/decision.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';
import type { BuiltInFamily } from '../traits.ts';
import {
  drawServiceCut,
  type Grudge,
  grudgeText,
  grudgeWhere,
  isolate,
  linksOf,
  namedShapes,
  type PartitionShape,
  parseNamedShape,
  partitionShapes,
  zoneShapes,
} from './partition-shapes.ts';

/**
 * Jepsen's swizzle-clog: some nodes are isolated one by one in random order, then reconnected one by one in another
 * order. The set of reachable nodes changes all the time, which has found bugs that no single partition finds.
 */
const SWIZZLE = { summary: 'nodes are isolated one by one, then reconnected one by one', minNodes: 2 };
/**
 * The cut moves without a heal in between: each decision separates a node that believes it is the leader, alone or with
 * a few followers, from the rest. A leader loses its followers before their logs are equal again, as in figure 8 of the
 * Raft paper. Partitions that heal in between never reach this situation.
 */
const SHIFTING = {
  summary: 'a leader and a few followers are cut off, then the next leader, without a heal in between',
  minNodes: 2,
};

type ChangingShape = typeof SWIZZLE;
const { 'one-link': ONE_LINK, ...healedShapes } = partitionShapes;
/** The shapes of which `partition` draws one. Another shape here would change all runs of earlier seeds. */
const DRAWN_SHAPES: Readonly<Record<string, PartitionShape | ChangingShape>> = {
  ...healedShapes,
  swizzle: SWIZZLE,
  shifting: SHIFTING,
};
/** The same for runs with zones. */
const DRAWN_WITH_ZONES: typeof DRAWN_SHAPES = { ...DRAWN_SHAPES, ...zoneShapes };
/** It lasts as long as the election takes, so it needs no guess at the timeouts of a system. */
const UNTIL_REPLACED = 'primaries-until-replaced';
const SHAPES: typeof DRAWN_SHAPES = {
  ...DRAWN_WITH_ZONES,
  'one-link': ONE_LINK,
  [UNTIL_REPLACED]: { ...partitionShapes.primaries, summary: 'as primaries, but healed only after another node leads' },
};

/** Follows a shape. `any` stands for a random shape there. */
const WITH_CLIENTS = '+clients';
const ANY = 'any';
const CUT_CLIENTS = `If the nodes never talk to each other, cut off clients too: --nemesis partition:halves${WITH_CLIENTS}.`;

export const partition: BuiltInFamily<'network'> = {
  summary: 'cuts the network between nodes',
  needs: ['network'],
  shapes: {
    ...Object.fromEntries(Object.entries(SHAPES).map(([shape, { summary }]) => [shape, summary])),
    ...namedShapes,
    // An example. The suffix can follow every shape.
    [`${ANY}${WITH_CLIENTS}`]:
      'random shapes; after any shape, +clients also cuts off each client together with the node that it contacts first',
  },
  describe(op, _detail, cluster) {
    // A cut of single links does not read like a split of the cluster.
    const isOfLinks = ['named', 'one-link'].includes(String(fieldsOf(op).shape));
    const cuts = grudgeText(nodesByNodeOf(op, 'grudge'), isOfLinks ? undefined : cluster);
    return {
      text: `${cuts ?? 'no node is partitioned'}${fieldsOf(op).withClients === true ? ', together with their clients' : ''}`,
      over: 'the partition is healed',
      short: 'some nodes are partitioned',
      isVoid: cuts === undefined,
    };
  },
  // A link has a node at each end: `n1-n2`.
  wordsOf: (shape) => shape.split(/[:+-]/),
  isBetweenNodes: true,
  hitsOnlyMessages: true,
  mayStopReads: true,
  baselines({ services, handlesMessages }) {
    // Such nodes do not say who leads, and the leader of named services gets trials.
    if (handlesMessages) return [{ name: 'partitions', nemesis: 'partition', length: 'brief' }];
    return services ? [] : [{ name: 'leader isolated', nemesis: `partition:${UNTIL_REPLACED}`, length: 'failover' }];
  },
  plainTest: 'partitions',
  undrawnShapes: ['one-link', UNTIL_REPLACED],
  rareShapes: ['shifting'],
  leaderShapes: ['shifting'],
  of(text, services) {
    if (text === undefined) return partitionNemesis({ name: 'partition', first: startAny });
    const withClients = text.endsWith(WITH_CLIENTS);
    const shape = withClients ? text.slice(0, -WITH_CLIENTS.length) : text;
    const name = `partition:${text}`;
    if (withClients && shape === ANY) return partitionNemesis({ name, first: startAny, withClients });
    if (Object.hasOwn(SHAPES, shape)) {
      return partitionNemesis({ name, first: (_name, view, random) => start(name, shape, view, random), withClients });
    }
    const literal = parseNamedShape(shape, services);
    const example = () =>
      services ? parseNamedShape(shape, withRoles(services)) : parseNamedShape(withExampleNodes(shape));
    if ((literal ?? example()) === undefined) return undefined;
    const first: Start = (nemesis, view, random) => {
      const grudgeOf =
        literal ??
        (services
          ? parseNamedShape(shape, withRoles(services, { view, random }))
          : parseNamedShape(withNodesForRoles(shape, view, random)));
      return { nemesis, shape: 'named', grudge: grudgeOf?.(view.nodes) ?? {} };
    };
    return partitionNemesis({ name, first, withClients });
  },
};

/** Returns the value of the first decision of a partition. */
type Start = (nemesis: string, view: ClusterView, random: Random) => Fields;

const startAny: Start = (nemesis, view, random) =>
  view.services === undefined
    ? start(nemesis, drawShape(view, random), view, random)
    : { nemesis, shape: 'named', grudge: drawServiceCut(view.services, random) };

interface PartitionOptions {
  readonly name: string;
  readonly first: Start;
  readonly withClients?: boolean;
}

function partitionNemesis({ name, first, withClients = false }: PartitionOptions): Nemesis<'network'> {
  const [, shape = ''] = name.split(':');
  /** Recorded with each decision, because a replay knows only the decision. */
  const recorded = (value: Fields): Json => (withClients ? { ...value, withClients } : value);
  return {
    name,
    summary: partition.shapes[shape] ?? partition.summary,
    needs: partition.needs,
    ...(withClients ? { effects: [['cut', 'clients']] } : { noEffectAdvice: CUT_CLIENTS }),
    bites: 'messages dropped',
    next(view, previous, random) {
      const current = inForce(previous);
      if (current === undefined) return { f: 'start-partition', value: recorded(first(name, view, random)) };
      if (fieldsOf(current).shape === 'one-link' || awaitsSuccessor(current, view)) return undefined;
      const next = nextChange(name, current, view, random);
      if (next === undefined) return { f: 'stop-partition', value: { nemesis: name } };
      return { f: 'change-partition', value: recorded(next) };
    },
    depose(leader, { nodes, services }, previous) {
      // A shape that the user has chosen stays.
      if (first !== startAny || services !== undefined) return undefined;
      const value = recorded({ nemesis: name, shape: 'primaries', grudge: isolate(nodes, [leader]) });
      return { f: inForce(previous) === undefined ? 'start-partition' : 'change-partition', value };
    },
    async invoke({ network }, op) {
      const effect = { cut: true, ...(fieldsOf(op).withClients === true ? { withClients: true } : {}) };
      const links = isStop(op) ? [] : linksOf(nodesByNodeOf(op, 'grudge'), effect);
      const { touched } = await network.setLinks(textOf(op, 'nemesis'), links);
      return { bites: touched };
    },
    async heal({ network }) {
      return { bites: (await network.setLinks(name, [])).touched };
    },
  };
}

type Fields = { readonly [field: string]: Json };

function start(nemesis: string, shape: string, view: ClusterView, random: Random): Fields {
  const drawn = SHAPES[shape];
  if (shape === 'swizzle') return swizzleValue(nemesis, startSwizzle(view.nodes, random), view);
  if (drawn === undefined || !('draw' in drawn)) return { nemesis, shape, ...startShifting(view, random) };
  const grudge = drawn.draw(view.nodes, random, view.primaries, view.zones);
  return { nemesis, shape, grudge, ...(shape === UNTIL_REPLACED && { leaders: view.primaries }) };
}

/** If no node led at the start, the system may have no leaders at all, and nothing is awaited. */
function awaitsSuccessor(current: FaultOp, { primaries }: ClusterView): boolean {
  const deposed = fieldsOf(current).shape === UNTIL_REPLACED ? nodesOf(current, 'leaders') : [];
  return deposed.length > 0 && primaries.every((node) => deposed.includes(node));
}

/** Returns the value of the next change. Undefined if the shape does not change over time, or after its last step. */
function nextChange(nemesis: string, current: FaultOp, view: ClusterView, random: Random): Fields | undefined {
  const { shape, moves } = fieldsOf(current);
  if (shape === 'shifting') {
    const next = nextShifting({ moves: Number(moves) }, view, random);
    return next && { nemesis, shape, ...next };
  }
  const swizzle = swizzleIn(current);
  const next = swizzle && nextSwizzle(swizzle);
  return next === undefined || next.cut.length === 0 ? undefined : swizzleValue(nemesis, next, view);
}

function swizzleValue(nemesis: string, swizzle: Swizzle, view: ClusterView): Fields {
  return { nemesis, shape: 'swizzle', grudge: isolate(view.nodes, swizzle.cut), ...swizzle };
}

function swizzleIn(op: FaultOp): Swizzle | undefined {
  if (fieldsOf(op).shape !== 'swizzle') return undefined;
  return { cut: nodesOf(op, 'cut'), toCut: nodesOf(op, 'toCut'), toHeal: nodesOf(op, 'toHeal') };
}

/**
 * Draws a shape that has an effect in a cluster of this size. In a cluster of one node no shape has one, so it draws
 * any.
 */
function drawShape({ nodes, zones }: ClusterView, random: Random): string {
  const shapes = zones === undefined ? DRAWN_SHAPES : DRAWN_WITH_ZONES;
  const names = Object.keys(shapes);
  const cutting = names.filter((shape) => (shapes[shape]?.minNodes ?? 0) <= nodes.length);
  return random.pick(cutting.length > 0 ? cutting : names);
}

interface Shifting {
  readonly grudge: Grudge;
  /** Number of cuts that follow this one. */
  readonly moves: number;
}

const FOLLOWING_CUTS = { min: 2, max: 8 };

function startShifting(view: ClusterView, random: Random): Shifting {
  return { grudge: drawCut(view, random), moves: random.between(FOLLOWING_CUTS.min, FOLLOWING_CUTS.max) };
}

/** Returns the cut that replaces the current one, or undefined after the last cut. */
function nextShifting({ moves }: Pick<Shifting, 'moves'>, view: ClusterView, random: Random): Shifting | undefined {
  return moves === 0 ? undefined : { grudge: drawCut(view, random), moves: moves - 1 };
}

function drawCut({ nodes, primaries }: ClusterView, random: Random): Grudge {
  const leader = random.pick(primaries.length > 0 ? primaries : nodes);
  const followers = nodes.filter((node) => node !== leader);
  const companions = random.sample(followers, random.int(Math.max(1, minorityOf(nodes.length))));
  const side = new Set<NodeId>([leader, ...companions]);
  return grudgeWhere(nodes, (a, b) => side.has(a) === side.has(b));
}

/** The state of a swizzle. It is part of each recorded decision, because a nemesis keeps no state of its own. */
interface Swizzle {
  /** The nodes that are isolated now. */
  readonly cut: readonly NodeId[];
  /** The nodes to isolate next, in this order. */
  readonly toCut: readonly NodeId[];
  /** The nodes to reconnect afterwards, in this order. */
  readonly toHeal: readonly NodeId[];
}

/** Draws the nodes to isolate (at least two) and returns the first step. */
function startSwizzle(nodes: readonly NodeId[], random: Random): Swizzle {
  const toCut = random.sample(nodes, random.between(Math.min(2, nodes.length), nodes.length));
  return nextSwizzle({ cut: [], toCut, toHeal: random.shuffle(toCut) });
}

/** Isolates or reconnects one more node. The swizzle is over when `cut` is empty. */
function nextSwizzle({ cut, toCut, toHeal }: Swizzle): Swizzle {
  if (toCut.length > 0) return { cut: [...cut, ...toCut.slice(0, 1)], toCut: toCut.slice(1), toHeal };
  return { cut: cut.filter((node) => node !== toHeal[0]), toCut, toHeal: toHeal.slice(1) };
}
