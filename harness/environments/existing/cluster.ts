/**
 * Connects to an existing cluster: waits until it is ready, lets the target set it up, and polls which nodes are
 * primaries.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterView } from '../../../nemesis/nemesis.ts';
import type { Endpoint, Endpoints, NodeId, Runtime } from '../../../targets/runtime.ts';
import { hostAndPort, type Inquiry, type NodeStatus, type Service } from '../../../targets/target.ts';
import { MissingHost, UserError } from '../../core/errors.ts';
import type { Random } from '../../core/random.ts';
import type { ClientHostParts, Cluster, ClusterReport, DeployRequest, Isolation } from '../environment.ts';
import { directCalls, INQUIRY_TIMEOUT_MS, Supervisor } from '../launch/supervisor.ts';
import { ProcessClock } from '../real/node/clock.ts';
import { NodeCounters } from '../real/node/messages.ts';
import { RealClock } from '../real/run-clock.ts';
import { type Address, addressOf } from './addresses.ts';
import { handshakeProblem, tlsFor, tlsSettingsOf } from './tls.ts';

const POLL_MS = 100;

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
    if (found === undefined) throw new MissingHost(node);
    // The given address belongs to the first port. Other ports have the numbers that the target names.
    return port === program.ports[0] ? found : { ...found, port };
  };
  const route = (_from: unknown, node: NodeId, port: number) => find(node, port);
  const inquiry: Inquiry = { nodes, listen: find, route, timeoutMs: INQUIRY_TIMEOUT_MS };
  const statuses = new Map<NodeId, NodeStatus | undefined>();
  let cluster: ExistingCluster | undefined;
  await new Supervisor(program).start({
    ...callsAfterHandshakes(program, inquiry, given),
    nodes,
    nowMs: () => performance.now(),
    pause: (before) => sleep(POLL_MS, undefined, { ref: before === 'ready' }),
    running: (node) => ({
      isPaused: () => false,
      setStatus(status) {
        statuses.set(node, status);
        if (status !== undefined) onStatus?.(node, status);
      },
    }),
    isStopped: () => cluster?.isStopped === true,
  });
  // The clock of the run begins here.
  cluster = new ExistingCluster(program, inquiry, { random, statuses });
  return cluster;
}

interface GivenNode extends Pick<Address, 'scheme'> {
  readonly node: NodeId;
  readonly endpoint: Endpoint;
}

/** A problem of the handshake that may pass ends the wait after so many attempts in a row. */
const MAX_DOUBTFUL_HANDSHAKES = 10;

/** A problem of TLS says more than the complaint of the service, and is the user's mistake. */
function callsAfterHandshakes(service: Service, inquiry: Inquiry, nodes: readonly GivenNode[]) {
  const calls = directCalls(service, inquiry);
  let doubts: string[] = [];
  return {
    ...calls,
    async isReady() {
      const problem = await firstHandshakeProblem(nodes);
      if (problem?.isCertain !== true && (await calls.isReady())) return true;
      doubts = problem === undefined ? [] : [problem.text, ...doubts];
      if (problem?.isCertain || doubts.length === MAX_DOUBTFUL_HANDSHAKES) throw new UserError(doubts[0] ?? '');
      return false;
    },
    complaint: () => (doubts[0] === undefined ? calls.complaint() : Promise.reject(new UserError(doubts[0]))),
  };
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

interface ClusterParts {
  readonly random: Random;
  readonly statuses: ReadonlyMap<NodeId, NodeStatus | undefined>;
}

class ExistingCluster implements Cluster {
  readonly nodes: readonly NodeId[];
  readonly clock = new RealClock();
  readonly faults = {};
  readonly isolation: Isolation;
  readonly #inquiry: Inquiry;
  readonly #random: Random;
  readonly #clients = new Set<NodeId>();
  readonly #statuses: ClusterParts['statuses'];
  isStopped = false;

  constructor(service: Service, inquiry: Inquiry, { random, statuses }: ClusterParts) {
    this.nodes = inquiry.nodes;
    // Shards on other machines may begin a run in the same millisecond.
    const keyPrefix = `${Date.now().toString(36)}${randomInt(2 ** 32).toString(36)}-`;
    this.isolation = { keyPrefix, hasSetup: service.setup !== undefined };
    this.#inquiry = inquiry;
    this.#random = random;
    this.#statuses = statuses;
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
    this.isStopped = true;
  }
}
