/**
 * Connects to an existing cluster: waits until it is ready, lets the target set it up, and polls which nodes are
 * primaries.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterView } from '../../../nemesis/nemesis.ts';
import type { Endpoint, Endpoints, NodeId, Runtime } from '../../../targets/runtime.ts';
import { hostAndPort, type Inquiry, type NodeStatus, type Service } from '../../../targets/target.ts';
import { StartFailure, UserError } from '../../core/errors.ts';
import type { Random } from '../../core/random.ts';
import type { ClientHostParts, Cluster, ClusterReport, DeployRequest, Isolation } from '../environment.ts';
import { startTimeoutMessage } from '../executables.ts';
import { ProcessClock } from '../real/node/clock.ts';
import { NodeCounters } from '../real/node/messages.ts';
import { RealClock } from '../real/run-clock.ts';
import { type Address, addressOf } from './addresses.ts';
import { handshakeProblem, tlsFor, tlsSettingsOf } from './tls.ts';

const START_TIMEOUT_S = 30;
const POLL_MS = 100;
const INQUIRY_TIMEOUT_MS = 1_000;

export async function connect(request: DeployRequest): Promise<Cluster> {
  const { program, nodes, addresses = [], random, onStatus } = request;
  if (program.kind !== 'service')
    throw new Error('the environment existing supports only services; the plan should have refused this target');
  const tls = await tlsSettingsOf(request);
  const given = nodes.map((node, i): GivenNode => {
    const { scheme, ...plain } = addressOf(addresses[i] ?? '', request);
    return { node, scheme, endpoint: scheme === 'http' ? plain : { ...plain, tls: tlsFor(plain.host, tls) } };
  });
  const at = new Map(given.map(({ node, endpoint }) => [node, endpoint]));
  const find = (node: NodeId, port: number): Endpoint => {
    const found = at.get(node);
    if (found === undefined) throw new Error(`no node ${node} in this cluster`);
    // The given address belongs to the first port. Other ports have the numbers that the target names.
    return port === program.ports[0] ? found : { ...found, port };
  };
  const route = (_from: unknown, node: NodeId, port: number) => find(node, port);
  const inquiry: Inquiry = { nodes, listen: find, route, timeoutMs: INQUIRY_TIMEOUT_MS };
  await waitUntilReady(program, inquiry, given);
  await program.setup?.(inquiry);
  return new ExistingCluster(program, inquiry, { random, onStatus });
}

interface GivenNode extends Pick<Address, 'scheme'> {
  readonly node: NodeId;
  readonly endpoint: Endpoint;
}

/** A problem of the handshake that may pass ends the wait after so many attempts in a row. */
const MAX_DOUBTFUL_HANDSHAKES = 10;

async function waitUntilReady(service: Service, inquiry: Inquiry, nodes: readonly GivenNode[]): Promise<void> {
  const timeoutSeconds = service.startsWithinSeconds ?? START_TIMEOUT_S;
  const deadline = performance.now() + timeoutSeconds * 1000;
  for (let doubts = 0; ; await sleep(POLL_MS)) {
    const problem = await firstHandshakeProblem(nodes);
    if (problem?.isCertain !== true && (await service.ready(inquiry))) return;
    const isLate = performance.now() > deadline;
    doubts = problem === undefined ? 0 : doubts + 1;
    if (problem && (problem.isCertain || isLate || doubts === MAX_DOUBTFUL_HANDSHAKES))
      throw new UserError(problem.text);
    if (isLate) throw new StartFailure(startTimeoutMessage(timeoutSeconds, await service.complaint?.(inquiry)));
  }
}

async function firstHandshakeProblem(nodes: readonly GivenNode[]) {
  const tried = nodes.map(async ({ node, scheme, endpoint }) => {
    if (scheme === 'http') return undefined;
    const problem = await handshakeProblem(endpoint, { isHttp: scheme === 'https', timeoutMs: INQUIRY_TIMEOUT_MS });
    return (
      problem && {
        ...problem,
        text: `no TLS connection to ${node} at ${hostAndPort(endpoint)}, because ${problem.text}`,
      }
    );
  });
  const problems = (await Promise.all(tried)).filter((problem) => problem !== undefined);
  return problems.find(({ isCertain }) => isCertain) ?? problems[0];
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
