/**
 * Selects the nodes that a fault hits, draws the amounts of faults, and acts on several nodes at once. A node spec is
 * `one`, `minority`, `primaries`, ..., or a list such as `n1+n3`. Its size depends on the whole cluster, but the
 * victims are drawn from the candidates, the nodes that the fault can affect. Example: with two of five nodes down,
 * `minority` still selects two nodes, and both are up. If there are fewer candidates, all of them are selected.
 */

import type { Random } from '../../harness/core/random.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { ClusterView } from '../nemesis.ts';
import { isRole, withNodesForRoles } from './roles.ts';
import { drawReplicas, replicasNamed } from './services.ts';

export const nodeSpecs = {
  none: 'no node: a control run without faults',
  one: 'one random node',
  minority: 'random nodes, as many as possible while a majority remains',
  majority: 'random nodes, just enough so that no majority remains',
  'minority-third': 'random nodes, fewer than a third',
  primaries: 'the nodes that believe they are the leader (one random node if none does)',
  all: 'all nodes',
  zone: 'all nodes of one random zone (with --zones)',
} as const;

/** The same for lists of shapes in the help. The last entry is an example for any list of nodes. */
export const nodeSpecShapes = { ...nodeSpecs, 'n1+n3': 'the nodes listed, joined by +' } as const;
export type NodeSpec = keyof typeof nodeSpecs | readonly NodeId[] | OneOfEach;

/** One random replica of each of these services. */
interface OneOfEach {
  readonly groups: readonly (readonly NodeId[])[];
}

/** Weights: usually few nodes or the leader, sometimes so many that the cluster must recover from its disks. */
const WEIGHTED_SPECS: readonly (keyof typeof nodeSpecs)[] = [
  ...(['one', 'one', 'one', 'one'] as const),
  ...(['primaries', 'primaries', 'primaries'] as const),
  ...(['minority', 'minority', 'majority', 'all'] as const),
];

/** Losing a zone is as likely as losing the leader. */
const WEIGHTED_SPECS_WITH_ZONES = [...WEIGHTED_SPECS, ...(['zone', 'zone', 'zone'] as const)];

/** Whether a nemesis such as `kill:zone` or `partition:zones+clients` needs a run with zones. */
export const needsZones = (nemesis: string): boolean => /:zone|\+zone(?![\w-])/.test(nemesis);

/** Whether a nemesis such as `kill:primaries` needs nodes that report who leads. */
export const needsLeader = (nemesis: string): boolean => /[:+]primaries/.test(nemesis);

/** Parses a name, or nodes, roles or services joined by `+`. Returns undefined for anything else. */
export function parseNodeSpec(text: string, services?: readonly NamedService[]): NodeSpec | undefined {
  if (Object.hasOwn(nodeSpecs, text)) return text as keyof typeof nodeSpecs;
  const words = text.split('+');
  if (services !== undefined) {
    const groups = words.map((name) => replicasNamed(name, services));
    if (groups.every((group) => group !== undefined)) return { groups };
    return words.every((word, at) => groups[at]?.includes(word) ?? isRole(word)) ? words : undefined;
  }
  return words.every((word) => /^n\d+$/.test(word) || isRole(word)) ? words : undefined;
}

/** The `of` of a family whose shapes are node specs. */
export const bySpec =
  <N>(family: string, make: (name: string, spec: NodeSpec | undefined) => N) =>
  (shape?: string, services?: readonly NamedService[]): N | undefined => {
    if (shape === undefined) return make(family, undefined);
    const spec = parseNodeSpec(shape, services);
    return spec && make(`${family}:${shape}`, spec);
  };

/** Draws a spec that selects at least one node in this cluster. */
export function drawNodeSpec(view: Pick<ClusterView, 'nodes' | 'zones' | 'services'>, random: Random): NodeSpec {
  const { nodes, zones, services } = view;
  if (services !== undefined) return drawReplicas(services, random);
  const specs = zones === undefined ? WEIGHTED_SPECS : WEIGHTED_SPECS_WITH_ZONES;
  return random.pick(nodes.length < 3 ? specs.filter((spec) => spec !== 'minority') : specs);
}

/** Without a spec, it draws one. */
export function drawVictims(
  fixed: NodeSpec | undefined,
  view: Pick<ClusterView, 'nodes' | 'primaries' | 'zones' | 'services' | 'members' | 'roles'>,
  candidates: readonly NodeId[],
  random: Random,
): NodeId[] {
  const spec = fixed ?? drawNodeSpec(view, random);
  if (typeof spec !== 'string' && 'groups' in spec) {
    const victims: NodeId[] = [];
    for (const group of spec.groups) {
      const left = candidates.filter((node) => group.includes(node) && !victims.includes(node));
      victims.push(...random.sample(left, 1));
    }
    return victims;
  }
  if (typeof spec !== 'string') {
    const isLiteral = spec.every((word) => view.nodes.includes(word));
    const named = isLiteral ? spec : withNodesForRoles(spec.join('+'), view, random).split('+');
    return candidates.filter((node) => named.includes(node));
  }
  const size = view.nodes.length;
  switch (spec) {
    case 'none':
      return [];
    case 'one':
      return random.sample(candidates, 1);
    case 'minority':
      return random.sample(candidates, minorityOf(size));
    case 'majority':
      return random.sample(candidates, majorityOf(size));
    case 'minority-third':
      return random.sample(candidates, Math.max(0, Math.ceil(size / 3) - 1));
    case 'primaries': {
      const leaders = candidates.filter((node) => view.primaries.includes(node));
      return leaders.length > 0 ? leaders : random.sample(candidates, 1);
    }
    case 'all':
      return [...candidates];
    case 'zone': {
      const zones = (view.zones ?? []).map(({ nodes }) => candidates.filter((node) => nodes.includes(node)));
      const present = zones.filter((nodes) => nodes.length > 0);
      return present.length === 0 ? [] : random.pick(present);
    }
  }
}

/**
 * Draws between one and all candidates; every number is equally likely. Returns an empty list if there are no
 * candidates.
 */
export function drawSubset(candidates: readonly NodeId[], random: Random): NodeId[] {
  return candidates.length === 0 ? [] : random.sample(candidates, random.between(1, candidates.length));
}

export const majorityOf = (size: number): number => Math.floor(size / 2) + 1;

/** The largest number of nodes that can fail while a majority remains. */
export const minorityOf = (size: number): number => Math.max(0, size - majorityOf(size));

/**
 * Draws an integer in [low, high] with a log-uniform distribution: 10 to 20 ms is as likely as 10 to 20 s. Bugs appear
 * at the scale of a timeout of the target, which is not known in advance.
 */
export function logUniform(low: number, high: number, random: Random): number {
  return Math.round(low * (high / low) ** random.float());
}

export function randomSign(amount: number, random: Random): number {
  return random.chance(0.5) ? -amount : amount;
}

/** Draws a probability from 0.05 to 0.8: high enough to have an effect, and low enough not to act like a partition. */
export function drawProbability(random: Random): number {
  return random.between(5, 80) / 100;
}

/**
 * Calls `act` for several nodes at the same time. If a call fails, the others still finish before the error is thrown,
 * so that a heal never leaves other nodes paused after the run.
 */
export async function actOnAll<T>(nodes: readonly NodeId[], act: (node: NodeId) => Promise<T>): Promise<T[]> {
  const results = await Promise.allSettled(nodes.map(act));
  const failures = results.filter((result) => result.status === 'rejected').map((result) => result.reason as unknown);
  if (failures.length === 1) throw failures[0];
  if (failures.length > 1) throw new AggregateError(failures, `failed on ${failures.length} of ${nodes.length} nodes`);
  return results.filter((result) => result.status === 'fulfilled').map((result) => result.value);
}

/** Calls `act` for all nodes and returns those for which it resolved true. */
export async function affectedNodes(
  nodes: readonly NodeId[],
  act: (node: NodeId) => Promise<boolean>,
): Promise<NodeId[]> {
  const did = await actOnAll(nodes, act);
  return nodes.filter((_, index) => did[index]);
}

export const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);
