/**
 * Pauses and isolates several nodes at nearly the same time, and ends these faults one by one. Example: a follower
 * pauses briefly, the leader is isolated and paused, resumes while it is still isolated, and is reconnected a moment
 * later. Nemeses that act alone reach such an order only by chance, because their decisions are seconds apart.
 *
 * All times are drawn when the fault starts. Each step is a decision of its own, so that a reproduction can repeat,
 * move or remove it.
 */
import type { Json } from '../../harness/core/json.ts';
import type { Random } from '../../harness/core/random.ts';
import { joinNames } from '../../harness/core/wording.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { drawService } from '../aiming/services.ts';
import { actOnAll, affectedNodes, logUniform, minorityOf, sum } from '../aiming/victims.ts';
import { fieldsOf, inForce, isStop, nodesByNodeOf, nodesOf } from '../decisions/decision.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';
import { type Grudge, isolate, linksOf } from '../network/partition-shapes.ts';
import { type BuiltInFamily, who } from '../traits.ts';

const summary = 'pauses and isolates a leader and other nodes together, and ends these faults one by one';

/** One fault of one node. Times are milliseconds since the start. */
interface Part {
  readonly node: NodeId;
  readonly kind: 'pause' | 'isolate';
  readonly fromMs: number;
  readonly toMs: number;
}

/** Changes that happen together. */
interface Step {
  /** All nodes that are paused from now on, and those that are resumed. */
  readonly paused: readonly NodeId[];
  readonly resumed: readonly NodeId[];
  readonly isolated: readonly NodeId[];
  /** The cuts from now on. Left out if they stay as they are, because a change of links can take long. */
  readonly grudge?: Grudge;
  /** The time until the next step; 0 for the last one. */
  readonly nextMs: number;
}

const nemesis: Nemesis<'network' | 'pause'> = {
  name: 'compound',
  summary,
  needs: ['network', 'pause'],
  bites: 'events held back, and messages dropped',
  next(view, previous, random) {
    const current = inForce(previous);
    const steps = current === undefined ? stepsOf(drawParts(view, random), view.nodes) : laterSteps(current);
    const [step, ...later] = steps;
    if (step === undefined) return undefined;
    const phase = current === undefined ? 'start' : later.length > 0 ? 'change' : 'stop';
    return { f: `${phase}-compound`, value: { nemesis: 'compound', ...step, later } as unknown as Json };
  },
  followUpMs: (op) => (isStop(op) ? undefined : Number(fieldsOf(op).nextMs)),
  async invoke({ network, pause }, op) {
    // At the same time, because a node that is isolated long before it is paused knows that it does not lead any more.
    const [{ touched }, heldBack, paused] = await Promise.all([
      fieldsOf(op).grudge === undefined
        ? { touched: 0 }
        : network.setLinks('compound', linksOf(nodesByNodeOf(op, 'grudge'), { cut: true })),
      actOnAll(nodesOf(op, 'resumed'), (node) => pause.resume(node)),
      affectedNodes(nodesOf(op, 'paused'), (node) => pause.pause(node)),
    ]);
    return { bites: touched + sum(heldBack), detail: { paused } };
  },
  async heal({ network, pause }, nodes) {
    const heldBack = sum(await actOnAll(nodes, (node) => pause.resume(node)));
    return { bites: heldBack + (await network.setLinks('compound', [])).touched };
  },
};

export const compound: BuiltInFamily<'network' | 'pause'> = {
  summary,
  needs: nemesis.needs,
  isCombination: true,
  needsPeers: true,
  shapes: {},
  describe(op) {
    const [paused, isolated] = [nodesOf(op, 'paused'), nodesOf(op, 'isolated')];
    const both = paused.filter((node) => isolated.includes(node));
    const states = {
      'paused and isolated': both,
      paused: paused.filter((node) => !both.includes(node)),
      isolated: isolated.filter((node) => !both.includes(node)),
    };
    const texts = Object.entries(states).flatMap(([state, nodes]) =>
      nodes.length === 0 ? [] : who(nodes, [`is ${state}`, `are ${state}`]),
    );
    // Other nemeses may still pause or isolate the same nodes.
    const text = texts.length === 0 ? 'the compound fault releases its nodes' : joinNames(texts);
    return { text, over: 'the compound fault ends' };
  },
  tries: () => ['partition', 'pause'],
  of: (shape) => (shape === undefined ? nemesis : undefined),
};

/** The steps after the last decision, which contains them, because a nemesis keeps no state of its own. */
const laterSteps = (op: FaultOp): readonly Step[] => fieldsOf(op).later as unknown as readonly Step[];

/**
 * One node, usually a leader, is paused and isolated for about the same time. Mostly another node has a shorter fault
 * that begins just before.
 */
function drawParts({ nodes, primaries, services }: ClusterView, random: Random): readonly Part[] {
  const usual = services === undefined ? nodes : drawService(services, random).nodes;
  const main = random.pick(primaries.length > 0 && random.chance(0.8) ? primaries : usual);
  const endMs = logUniform(1_500, 4_000, random);
  const apartMs = logUniform(10, 400, random);
  const fromMs = logUniform(1, 100, random);
  const outlasts = random.chance(0.8);
  const others = nodes.filter((node) => node !== main);
  const count = random.chance(0.8) ? random.between(1, Math.max(1, minorityOf(nodes.length))) : 0;
  return [
    { node: main, kind: 'isolate', fromMs, toMs: outlasts ? endMs + apartMs : endMs },
    { node: main, kind: 'pause', fromMs, toMs: outlasts ? endMs : endMs + apartMs },
    ...random.sample(others, Math.min(count, others.length)).map((node): Part => {
      const kind = random.chance(0.8) ? 'pause' : 'isolate';
      return { node, kind, fromMs: 0, toMs: logUniform(400, 1_200, random) };
    }),
  ];
}

/** Orders the beginnings and ends of all parts. */
function stepsOf(parts: readonly Part[], nodes: readonly NodeId[]): readonly Step[] {
  const times = [...new Set(parts.flatMap(({ fromMs, toMs }) => [fromMs, toMs]))].sort((a, b) => a - b);
  const activeAt = (time: number, kind: Part['kind']): readonly NodeId[] =>
    parts.filter((part) => part.kind === kind && part.fromMs <= time && time < part.toMs).map(({ node }) => node);
  return times.map((time, index) => {
    const isolated = activeAt(time, 'isolate');
    const isChanged = parts.some(({ kind, fromMs, toMs }) => kind === 'isolate' && [fromMs, toMs].includes(time));
    return {
      paused: activeAt(time, 'pause'),
      resumed: parts.filter(({ kind, toMs }) => kind === 'pause' && toMs === time).map(({ node }) => node),
      isolated,
      ...(isChanged ? { grudge: isolate(nodes, isolated) } : {}),
      nextMs: (times[index + 1] ?? time) - time,
    };
  });
}
