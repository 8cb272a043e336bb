/**
 * A fabric is the network between the nodes of a cluster and the runner. It assigns addresses, runs commands on the
 * network of a node, and applies link faults. A fabric sees packets or streams, not messages, so it cannot duplicate or
 * reorder messages. `effects` lists what it supports; other effects are refused.
 */

import type { Socket } from 'node:net';
import type { LinkEffect as AnyLinkEffect, Link } from '../../../nemesis/faults.ts';
import type { ConnectionFaults } from '../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import type { OnPartFailure } from '../../core/own-parts.ts';
import type { Random } from '../../core/random.ts';
import type { HalfOpenEnd, WhichEnds } from '../half-open.ts';
import type { ProcessCriteria } from './processes.ts';
import type { TcpSocket } from './reach.ts';

export type FabricName = 'netns' | 'rootless' | 'proxy';

/** `one-way`: a fault can affect one direction and leave the other one open. */
export type LinkEffect = 'cut' | 'one-way' | 'loss' | 'delay' | 'jitter' | 'bandwidth';

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/**
 * Name of the runner in routes and links. In links, every name that is not a node (such as a client) means the runner.
 */
export const RUNNER = 'client';

/** The network of a cluster of local processes or containers. */
export interface ClusterNetwork {
  readonly name: string;
  /** Supported link effects. A plan with a nemesis that needs others is refused. */
  readonly effects: ReadonlySet<LinkEffect>;
  /** The address on which `node` must listen for this service port. */
  listen(node: NodeId, port: number): Endpoint;
  /** The address at which `from` (a node, or `client` for the runner) reaches this port of `to`. */
  route(from: NodeId | typeof RUNNER, to: NodeId, port: number): Endpoint;
  /**
   * Replaces all links of one layer at once. The effects of all layers add up. Resolves with the number of packets or
   * pieces of streams affected since the last call for this layer. Data sent before a heal may still arrive after it,
   * because TCP retransmits.
   */
  setLinks(layer: string, links: readonly Link[]): Promise<{ readonly touched: number }>;
  /**
   * Gives `accept` the connections that nodes make to this port of `to`, paused and half-open, if they use the address
   * of the result. Where nodes have addresses of their own, it has the same port, because programs assume the usual one.
   * `to` may also be a host outside of the cluster, for its stand-in.
   */
  intercept?(to: NodeId, port: number, accept: Accept): Promise<Interception>;
  /**
   * Prepares connection faults, before any node starts. `portsOf` gives the ports that the target names for a node.
   * Resolves with the parts that together carry them out, or with the reason why they are not possible.
   */
  connectionFaults(portsOf: PortsOf): Promise<readonly ConnectionFaults[] | string>;
  /** A node without power sends nothing, not even a FIN or a reset. Left out where disks have no faults. */
  setPower?(node: NodeId, isOn: boolean): Promise<unknown>;
  /** Why `setPower` does not work here, if it does not. */
  powerObstacle?(): Promise<string | undefined>;
  /** The TCP sockets in the network stack of a node. A network with `intercept` must have it. */
  socketsOf?(node: NodeId): Promise<readonly TcpSocket[]>;
  /** See `Cluster`. */
  probeHalfOpenEnds(only?: WhichEnds): Promise<readonly HalfOpenEnd[]>;
  /** Removes the network. Calling it again has no effect. */
  close(): Promise<void>;
}

export type PortsOf = (node: NodeId) => readonly number[];

/** `callerPort` is the port of the node's end, if a tunnel lies between it and `socket`. */
export type Accept = (from: NodeId, socket: Socket, callerPort?: number) => void;

export interface Interception {
  endpointFor(from: NodeId): Endpoint;
  /** Accepts no further connections. */
  close(): void;
}

/** A connection to a node that does not go through the fabric. */
export interface DirectConnection {
  readonly socket: TcpSocket;
  readonly to: NodeId;
}

export interface Fabric extends ClusterNetwork {
  readonly name: FabricName;
  /**
   * The single address of a node, which all other nodes and the node itself can use. Servers that tell each other
   * addresses (a member list, a primary) need it. Undefined for the proxy fabric, which has one address per pair of
   * nodes.
   */
  address(node: NodeId): string | undefined;
  /** Finds connections between nodes that bypass this fabric. Left out if that is impossible. */
  directConnections?(): readonly DirectConnection[];
  /** Criteria that identify the processes of a node on this fabric. */
  processCriteria(node: NodeId): Pick<ProcessCriteria, 'namespaceHolder' | 'ports'>;
  /**
   * Wraps a command so that it runs on the network of this node. The wrapper ends with an exec, so the process keeps
   * its id.
   */
  command(node: NodeId, command: readonly string[]): readonly string[];
}

export interface FabricOptions {
  /** Draws the jitter, if the fabric itself delays data. */
  readonly random: Random;
  /** Maximum number of service ports per node; 4 by default. */
  readonly ports?: number;
  readonly onFailure?: OnPartFailure | undefined;
}

export type Probe = { readonly ok: true; readonly detail: string } | { readonly ok: false; readonly reason: string };

export interface FabricKind {
  readonly name: FabricName;
  /** Tests whether the fabric works on this machine. Leaves nothing behind. */
  probe(): Promise<Probe>;
  /** For namespace fabrics, the process must have entered namespaces before (enter.ts). */
  build(nodes: readonly NodeId[], options: FabricOptions): Promise<Fabric>;
}

/** The link faults of all nemeses, by layer. Refuses effects that the fabric does not support. */
export class LinkLayers {
  readonly #fabric: Pick<ClusterNetwork, 'name' | 'effects'>;
  readonly #links = new Map<string, readonly Link[]>();

  constructor(fabric: Pick<ClusterNetwork, 'name' | 'effects'>) {
    this.#fabric = fabric;
  }

  set(layer: string, links: readonly Link[]): void {
    for (const link of links) validate(link, this.#fabric);
    this.#links.set(layer, links);
  }

  /** Layers in the order of their first use. */
  get all(): ReadonlyMap<string, readonly Link[]> {
    return this.#links;
  }
}

export const NO_NETEM = 'the kernel has no netem, or tc is not installed';
export const NO_HTB = 'the kernel has no htb, or tc is not installed';
const OWN_QUEUE = ', or the network device of a host has a queue that is not the default';

const MISSING_EFFECTS: { readonly [name: string]: { readonly [effect: string]: string } } = {
  docker: { delay: NO_NETEM, jitter: NO_NETEM, bandwidth: NO_HTB },
  netns: { delay: NO_NETEM, jitter: NO_NETEM, bandwidth: NO_HTB },
  rootless: { delay: NO_NETEM, jitter: NO_NETEM, bandwidth: NO_HTB },
  ssh: { delay: NO_NETEM + OWN_QUEUE, jitter: NO_NETEM + OWN_QUEUE, bandwidth: NO_HTB + OWN_QUEUE },
  proxy: { loss: 'it sees streams of bytes, not packets' },
};

/** Effects that no fabric supports. */
const NO_FABRIC: { readonly [effect: string]: string } = {
  clients: 'all clients have the same address',
};

function validate(link: Link, { name, effects }: Pick<ClusterNetwork, 'name' | 'effects'>): void {
  const probability = link.loss ?? 0;
  if (!(probability >= 0 && probability <= 1)) {
    throw new RangeError(`loss of the link ${link.from} -> ${link.to} is not a probability: ${probability}`);
  }
  const requested = effectsOf(link);
  for (const effect of requested) {
    if ((effects as ReadonlySet<string>).has(effect)) continue;
    const because = MISSING_EFFECTS[name]?.[effect] ?? NO_FABRIC[effect] ?? 'it does not see messages';
    const supported = [...effects].join(', ');
    throw new UserError(
      `the network fabric ${name} does not support ${effect}, because ${because}. Supported: ${supported}`,
    );
  }
}

function effectsOf(link: Link): readonly AnyLinkEffect[] {
  const requested: AnyLinkEffect[] = [];
  if (link.cut === true) requested.push('cut');
  if ((link.loss ?? 0) > 0) requested.push('loss');
  if ((link.delayMs ?? 0) > 0) requested.push('delay');
  if ((link.jitterMs ?? 0) > 0) requested.push('jitter');
  if ((link.kbitPerSecond ?? 0) > 0) requested.push('bandwidth');
  if ((link.duplicate ?? 0) > 0) requested.push('duplicate');
  if ((link.reorder ?? 0) > 0) requested.push('reorder');
  if (link.withClients === true) requested.push('clients');
  return requested;
}
