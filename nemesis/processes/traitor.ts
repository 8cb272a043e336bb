/**
 * Turns nodes into traitors (Byzantine faults): they keep running, and are mute, lie or contradict themselves. The program
 * of the target brings these conducts, except `twins`. A traitor stays one until the end of the run, also after
 * a restart, but its conduct can change.
 */

import type { Random } from '../../harness/core/random.ts';
import { faultEventsIn } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { nodesByNodeOf, nodesOf, textOf } from '../decisions/decision.ts';
import type { AccessFaults } from '../faults.ts';
import type { ClusterView, FaultOp, Nemesis, NemesisFamily } from '../nemesis.ts';
import { requestsOf } from '../operations/requests.ts';
import { type Traits, who } from '../traits.ts';

/** Resolves when the node behaves in this way. Rejects if it does not answer. */
export type Turn = (access: AccessFaults, node: NodeId, conduct: string) => Promise<unknown>;

interface Shape {
  /** Their number or their names. Undefined: less than a third of the nodes, but at least one. */
  readonly chosen: number | readonly NodeId[] | undefined;
  /** Undefined: each decision draws one. */
  readonly conduct: string | undefined;
}

const summary =
  'turns less than a third of the nodes into traitors, which are mute, lie or contradict themselves; `traitor:2` or ' +
  '`traitor:2:lie` sets their number, and `traitor:n1+n3` names them';

export const traitorTraits: Traits = {
  describe(op) {
    // `turned` has the node that got this conduct, if one could be reached. `traitors` are all of them so far.
    const [conduct, turned, traitors] = [textOf(op, 'conduct'), nodesOf(op), nodesOf(op, 'traitors')];
    const text =
      traitors.length === 1 && turned.length === 1
        ? `${traitors[0]} becomes a traitor (${conduct})`
        : who(traitors, ['is a traitor', 'are traitors']) + turned.map((node) => ` (${node}: ${conduct})`).join('');
    return { text, over: 'the traitors keep their last conduct' };
  },
};

/** Returns the nodes that the nemesis `traitor` has tried to turn, so that a checker can ignore their answers. */
export function traitorsIn(history: readonly Op[]): readonly NodeId[] {
  const decisions = faultEventsIn(history).filter(({ f }) => f === 'start-traitor');
  return [...new Set(decisions.flatMap(({ f, decision }) => nodesOf({ f, value: decision ?? null })))];
}

/**
 * Returns the nemesis `traitor` of a program with these conducts, each with a summary. Every program also has the conduct
 * `twins`, which needs no code of its own, but has to be named if there are others.
 */
export function traitorFamily(
  conducts: { readonly [name: string]: string },
  turn: Turn,
): NemesisFamily<'access' | 'twins'> {
  const names = Object.keys(conducts);
  return {
    summary,
    needs: names.length === 0 ? ['twins'] : ['access'],
    mustBeNamed: true,
    // Without numbers such as `2:lie`, because campaigns draw from this list, and more traitors break any protocol.
    shapes: { ...conducts, twins: 'runs twice, and each peer talks to one of the copies' },
    of(shape) {
      const parsed = parseShape(shape, [...names, 'twins']);
      if (parsed?.conduct === 'twins' || (parsed !== undefined && names.length === 0))
        return twins(shape === undefined ? 'traitor' : `traitor:${shape}`, parsed.chosen);
      return parsed && traitor(shape === undefined ? 'traitor' : `traitor:${shape}`, { ...parsed, names, turn });
    },
  };
}

/** Parses `2`, `n1+n3`, `lie`, `2:lie` and `n1+n3:lie`. */
function parseShape(shape: string | undefined, names: readonly string[]): Shape | undefined {
  if (shape === undefined) return { chosen: undefined, conduct: undefined };
  if (names.includes(shape)) return { chosen: undefined, conduct: shape };
  const [, count, nodes, conduct] = /^(?:([1-9]\d?)|(n\d+(?:\+n\d+)*))(?::(.+))?$/.exec(shape) ?? [];
  if (conduct !== undefined && !names.includes(conduct)) return undefined;
  const chosen = count === undefined ? nodes?.split('+') : Number(count);
  return chosen === undefined ? undefined : { chosen, conduct };
}

interface Options extends Shape {
  readonly names: readonly string[];
  readonly turn: Turn;
}

function traitor(name: string, { chosen, conduct, names, turn }: Options): Nemesis<'access'> {
  return {
    name,
    summary,
    needs: ['access'],
    bites: 'nodes turned',
    followUpMs: (op) => nextTurnMs(op, chosen),
    next(view, previous, random): FaultOp {
      const { nodes, traitors } = drawTraitor(view, previous, chosen, random);
      return { f: 'start-traitor', value: { nemesis: name, nodes, conduct: conduct ?? random.pick(names), traitors } };
    },
    async invoke({ access }, op) {
      for (const node of nodesOf(op)) requestsOf(access, name).begin(turn(access, node, textOf(op, 'conduct')));
      return requestsOf(access, name).outcome();
    },
    // Traitors stay traitors: a protocol that tolerates them has to recover in spite of them.
    heal: async ({ access }) => requestsOf(access, name).outcome(),
  };
}

/**
 * Runs a node twice under one name, as if a virtual machine had been cloned ("Twins: BFT Systems Made Robust", Bano et al.
 * 2021). Each copy keeps the rules, but they do not know of each other, so together they break promises: they vote twice,
 * for example. Each peer talks to one of the copies, and each decision draws again which one.
 */
function twins(name: string, chosen: Shape['chosen']): Nemesis<'twins'> {
  return {
    name,
    summary,
    needs: ['twins'],
    bites: 'nodes turned',
    followUpMs: (op) => nextTurnMs(op, chosen),
    next(view, previous, random): FaultOp {
      const { nodes, traitors } = drawTraitor(view, previous, chosen, random);
      const peersOfCopy = nodes.map((node) => {
        const others = view.nodes.filter((other) => other !== node);
        return [node, random.sample(others, Math.ceil(others.length / 2))] as const;
      });
      const value = { nemesis: name, nodes, conduct: 'twins', traitors, peersOfCopy: Object.fromEntries(peersOfCopy) };
      return { f: 'start-traitor', value };
    },
    async invoke({ twins: faults }, op) {
      const peersOfCopy = nodesByNodeOf(op, 'peersOfCopy');
      for (const node of nodesOf(op)) await faults.split(node, peersOfCopy[node] ?? []);
      return { bites: nodesOf(op).length };
    },
    // Traitors stay traitors: a protocol that tolerates them has to recover in spite of them.
    heal: async () => ({ bites: 0 }),
  };
}

/** Named nodes turn right after each other. Otherwise a short run would end with only some of them as traitors. */
function nextTurnMs(op: FaultOp, chosen: Shape['chosen']): number | undefined {
  const isOpen = typeof chosen === 'object' && chosen.some((node) => !nodesOf(op, 'traitors').includes(node));
  return isOpen && nodesOf(op).length > 0 ? 100 : undefined;
}

/**
 * Draws a node that can be reached: a new traitor, or one of them if there are enough. Every other new one is a leader,
 * because leaders can do the most harm. `traitors` are all of them so far.
 */
function drawTraitor(
  { nodes, paused, primaries, up }: ClusterView,
  previous: FaultOp | undefined,
  chosen: Shape['chosen'],
  random: Random,
) {
  const traitors = previous === undefined ? [] : nodesOf(previous, 'traitors');
  const allowed = typeof chosen === 'object' ? nodes.filter((node) => chosen.includes(node)) : nodes;
  const limit = typeof chosen === 'object' ? allowed.length : (chosen ?? Math.max(1, Math.ceil(nodes.length / 3) - 1));
  const isOpen = traitors.length < Math.min(limit, nodes.length);
  const reachable = up.filter((node) => allowed.includes(node) && !paused.includes(node));
  const possible = reachable.filter((node) => traitors.includes(node) !== isOpen);
  const leaders = possible.filter((node) => primaries.includes(node));
  const turned = random.sample(isOpen && leaders.length > 0 && random.chance(0.5) ? leaders : possible, 1);
  return { nodes: turned, traitors: [...new Set([...traitors, ...turned])] };
}
