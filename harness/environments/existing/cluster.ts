/**
 * Connects to an existing cluster: waits until it is ready, lets the target set it up, and polls which nodes are
 * primaries.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterView } from '../../../nemesis/nemesis.ts';
import type { Endpoint, Endpoints, NodeId, Runtime } from '../../../targets/runtime.ts';
import type { Inquiry, NodeStatus, Service } from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import type { Random } from '../../core/random.ts';
import type { ClientHostParts, Cluster, ClusterReport, DeployRequest, Isolation } from '../environment.ts';
import { startTimeoutMessage } from '../executables.ts';
import { ProcessClock } from '../real/node/clock.ts';
import { NodeCounters } from '../real/node/messages.ts';
import { RealClock } from '../real/run-clock.ts';
import { parseAddress } from './addresses.ts';

const START_TIMEOUT_S = 30;
const POLL_MS = 100;
const INQUIRY_TIMEOUT_MS = 1_000;

export async function connect({ program, nodes, addresses = [], random, onStatus }: DeployRequest): Promise<Cluster> {
  if (program.kind !== 'service')
    throw new Error('the environment existing supports only services; the plan should have refused this target');
  const at = new Map(nodes.map((node, i) => [node, parseAddress(addresses[i] ?? '')]));
  const find = (node: NodeId, port: number): Endpoint => {
    const found = at.get(node);
    if (found === undefined) throw new Error(`no node ${node} in this cluster`);
    // The given address belongs to the first port. Other ports have the numbers that the target names.
    return port === program.ports[0] ? found : { host: found.host, port };
  };
  const route = (_from: unknown, node: NodeId, port: number) => find(node, port);
  const inquiry: Inquiry = { nodes, listen: find, route, timeoutMs: INQUIRY_TIMEOUT_MS };
  await waitUntilReady(program, inquiry);
  await program.setup?.(inquiry);
  return new ExistingCluster(program, inquiry, { random, onStatus });
}

async function waitUntilReady(service: Service, inquiry: Inquiry): Promise<void> {
  const timeoutSeconds = service.startsWithinSeconds ?? START_TIMEOUT_S;
  const deadline = performance.now() + timeoutSeconds * 1000;
  while (!(await service.ready(inquiry))) {
    if (performance.now() > deadline) {
      throw new StartFailure(startTimeoutMessage(timeoutSeconds, await service.complaint?.(inquiry)));
    }
    await sleep(POLL_MS);
  }
}

class ExistingCluster implements Cluster {
  readonly nodes: readonly NodeId[];
  readonly clock = new RealClock();
  readonly faults = {};
  readonly isolation: Isolation;
  readonly #inquiry: Inquiry;
  readonly #random: Random;
  readonly #clients = new Set<NodeId>();
  readonly #statuses = new Map<NodeId, NodeStatus | undefined>();
  #isStopped = false;

  constructor(service: Service, inquiry: Inquiry, { random, onStatus }: Pick<DeployRequest, 'random' | 'onStatus'>) {
    this.nodes = inquiry.nodes;
    // Shards on other machines may begin a run in the same millisecond.
    const keyPrefix = `${Date.now().toString(36)}${randomInt(2 ** 32).toString(36)}-`;
    this.isolation = { keyPrefix, hasSetup: service.setup !== undefined };
    this.#inquiry = inquiry;
    this.#random = random;
    if (service.status !== undefined) for (const node of this.nodes) void this.#watch(service, node, onStatus);
  }

  client(name: NodeId): Runtime {
    throw new Error(`${name} is a client of a service: it has endpoints and no runtime`);
  }

  endpoints(name: NodeId): Endpoints {
    this.#clients.add(name);
    const clock = new ProcessClock(new NodeCounters());
    return { ...this.#inquiry, clock, timers: clock, random: this.#random.fork(`client/${name}`) };
  }

  hostOf(client: NodeId): ClientHostParts {
    const clock = new ProcessClock(new NodeCounters());
    return { clock, timers: clock, random: this.#random.fork(`host/${client}`) };
  }

  release(client: NodeId): void {
    this.#clients.delete(client);
  }

  /** The harness cannot know whether a node runs, so all nodes count as up. */
  view(): ClusterView {
    const { nodes } = this;
    const primaries = nodes.filter((node) => this.#statuses.get(node)?.primary === true);
    return { nodes, up: nodes, paused: [], clients: [...this.#clients], primaries };
  }

  run(node: NodeId): Promise<string> {
    return Promise.reject(new Error(`cannot run commands on ${node}, because the harness did not start it`));
  }

  status(node: NodeId): NodeStatus | undefined {
    return this.#statuses.get(node);
  }

  drive<T>(until: Promise<T>): Promise<T> {
    return until;
  }

  report(): ClusterReport {
    return { counts: {}, violations: [], crashes: [] };
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
  }

  async #watch(service: Service, node: NodeId, onStatus: DeployRequest['onStatus']): Promise<void> {
    while (!this.#isStopped) {
      const status = await service.status?.(this.#inquiry, node);
      this.#statuses.set(node, status);
      if (status !== undefined) onStatus?.(node, status);
      await sleep(POLL_MS, undefined, { ref: false });
    }
  }
}
