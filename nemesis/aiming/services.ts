/**
 * Faults in a system whose nodes have roles: the names of services in shapes, and what a fault hits if its shape is
 * drawn. The shapes for peers would mostly stop the only database, and then nothing is tested.
 */
import type { Random } from '../../harness/core/random.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { ClusterView } from '../nemesis.ts';

/** The services that faults can hit: one that runs once has finished before the first fault. */
const lasting = (services: readonly NamedService[]): readonly NamedService[] =>
  services.filter(({ role }) => role !== 'once');

/** The fields of a view that depend on the services. A reproduction may have lost some replicas. */
export function viewOfNodes(
  nodes: readonly NodeId[],
  services: readonly NamedService[] | undefined,
): Pick<ClusterView, 'nodes' | 'services'> {
  if (services === undefined) return { nodes };
  const present = lasting(services).map((one) => {
    const { name, role, use } = one;
    return { name, role, ...(use && { use }), nodes: one.nodes.filter((node) => nodes.includes(node)) };
  });
  return { nodes: present.flatMap((one) => one.nodes), services: present };
}

/** The replicas of the service with this name, or the one replica. Undefined for any other name. */
export function replicasNamed(name: string, services: readonly NamedService[]): readonly NodeId[] | undefined {
  const all = lasting(services);
  return (
    all.find((one) => one.name === name)?.nodes ?? (all.some(({ nodes }) => nodes.includes(name)) ? [name] : undefined)
  );
}

/** Whether clients are still served while one replica is away. */
const isSpare = ({ role, nodes }: NamedService): boolean => role === 'worker' || nodes.length > 1;

/** Examples of faults that make no outage. */
export function gentleFaults(services: readonly NamedService[]): readonly string[] {
  const spare = services.find(isSpare);
  return spare === undefined ? [] : [`kill:${spare.name}`, `partition:${spare.nodes[0]}`];
}

/** A service that can spare a replica counts four times as much as one that all clients need. */
const weighted = (services: readonly NamedService[]): readonly NamedService[] =>
  services.flatMap((one) => Array<NamedService>(isSpare(one) ? 4 : 1).fill(one));

export const drawService = (services: readonly NamedService[], random: Random): NamedService =>
  random.pick(weighted(services));

/** Mostly one replica, sometimes all replicas of a service, and rarely the whole system. */
export function drawReplicas(services: readonly NamedService[], random: Random): readonly NodeId[] {
  if (random.chance(0.04)) return services.flatMap(({ nodes }) => nodes);
  const { nodes } = drawService(services, random);
  return random.chance(0.1) ? nodes : [random.pick(nodes)];
}

/** The shapes that name services, each with a summary, and those of them that campaigns draw. */
export function shapesOfServices(services: readonly NamedService[], hits: 'nodes' | 'links') {
  const all = lasting(services);
  const links = hits === 'links' ? linksToStores(services) : [];
  const ofNodes = all.flatMap(({ name, nodes }) => {
    const replicas = nodes.length > 1 ? nodes : [];
    const whole =
      hits === 'links'
        ? `${name} is cut off from the other services`
        : replicas.length > 0
          ? `one random replica of ${name}`
          : `the service ${name}`;
    return [[name, whole], ...replicas.map((node) => [node, `this replica of ${name}`])];
  });
  const ofLinks = links.flatMap(([{ name: from }, { name: to }]) => [
    [`${from}-${to}`, `the links between ${from} and ${to} are cut`],
    [`${from}-to-${to}`, `messages from ${from} to ${to} are lost`],
  ]);
  const shapes: Readonly<Record<string, string>> = Object.fromEntries([...ofNodes, ...ofLinks]);
  if (hits === 'nodes') return { shapes, drawnShapes: weighted(all).map(({ name }) => name) };
  // Without its store, a whole service that serves clients would only make an outage.
  const drawnShapes = links.flatMap(([{ name, role, nodes }, store]) => {
    const side = role === 'worker' ? name : (nodes[0] ?? name);
    return [`${side}-${store.name}`, `${side}-to-${store.name}`, `${store.name}-to-${side}`];
  });
  return { shapes, drawnShapes };
}

/** The services that connect to a store, each with that store. */
const linksToStores = (services: readonly NamedService[]): readonly (readonly [NamedService, NamedService])[] => {
  const isStore = ({ role, use }: NamedService): boolean => role === 'store' || use !== undefined;
  const all = lasting(services);
  return all.filter((one) => !isStore(one)).flatMap((one) => all.filter(isStore).map((store) => [one, store] as const));
};
