/**
 * A cluster of nodes that speak Maelstrom's protocol, with its services and clients. It is a simulated cluster, also if
 * the nodes are real processes: then its events run in real time. So both have one network and the same faults.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { AnyClient } from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import { parseJson } from '../../core/input.ts';
import { stringifyJson } from '../../core/json.ts';
import { NS_PER_S, secondsToNs } from '../../core/time.ts';
import { type Body, type MaelstromWorkload, maelstromWorkloads } from '../../workloads/maelstrom/index.ts';
import type { ClientOpening, ClusterReport, DeployRequest } from '../environment.ts';
import { SimCluster } from '../sim/cluster.ts';
import type { Host, Incarnation } from '../sim/host.ts';
import type { DiskFiles } from '../snapshot.ts';
import { clientOf } from './client.ts';
import { type Launcher, MaelstromNode, type NodeSurroundings } from './node.ts';
import type { RealTimeScheduler } from './real-time.ts';
import { type MaelstromService, services } from './services.ts';
import type { SimulatedProcesses } from './simulated-processes.ts';
import { Traffic } from './traffic.ts';

/** For `init`, and again for the other requests of the set-up. */
const SET_UP_TIMEOUT_S = 10;
const POLL_NS = secondsToNs(0.01);

interface Machinery {
  readonly launcher: Launcher;
  readonly realTime?: RealTimeScheduler;
  readonly simulated?: SimulatedProcesses;
}

export class MaelstromCluster extends SimCluster {
  readonly #machinery: Machinery;
  readonly #members: Members;
  #stopped: Promise<void> | undefined;

  /** Resolves when all nodes have answered `init` and the set-up of the workload. */
  static async deploy(request: DeployRequest, machinery: Machinery): Promise<MaelstromCluster> {
    const members = new Members(request, machinery.launcher);
    const cluster = new MaelstromCluster(request, machinery, members);
    try {
      await cluster.drive(cluster.#setUp());
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  private constructor(request: DeployRequest, machinery: Machinery, members: Members) {
    const { traffic } = members;
    super({ ...request, observer: traffic.observing(request.observer) }, (incarnation) => members.start(incarnation), {
      scheduler: machinery.realTime,
      isProtocol: false,
      latencyOf: (from, to) => traffic.latencyNs(from, to),
    });
    this.#machinery = machinery;
    this.#members = members;
    const { simulated } = machinery;
    if (simulated !== undefined) this.driver.awaitThreads = (timeNs) => simulated.threads.awaitTurns(timeNs);
    for (const [name, create] of Object.entries(services))
      members.addService(this.addObserver(name), create(request.random.fork(`service/${name}`)));
    this.#stopProcessesInPauses();
  }

  /** A paused host gets no messages. Its real process must also stop its timers. */
  #stopProcessesInPauses(): void {
    const { pause } = this.faults;
    if (pause === undefined) return;
    const thenSignal =
      <T>(change: (id: NodeId) => Promise<T>) =>
      (id: NodeId): Promise<T> => {
        const changed = change(id);
        this.#members.running.get(id)?.setPaused(this.hosts.get(id)?.paused === true);
        return changed;
      };
    this.faults = { ...this.faults, pause: { pause: thenSignal(pause.pause), resume: thenSignal(pause.resume) } };
  }

  async #setUp(): Promise<void> {
    const members = this.#members;
    await this.#askAll('init', (node, done) => node.start(done));
    if (this.report().crashes.length > 0) return;
    await this.#askAll('workload', (node, done) => node.setUp(members.setUpRequests, done));
  }

  /** A node that fails after it has answered `init` has started. The run then ends at once, and is invalid. */
  async #askAll(phase: 'init' | 'workload', ask: (node: MaelstromNode, done: () => void) => void): Promise<void> {
    const waiting = new Set(this.#members.running.values());
    const deadlineNs = this.clock.now() + secondsToNs(SET_UP_TIMEOUT_S);
    for (const node of [...waiting]) ask(node, () => waiting.delete(node));
    while (waiting.size > 0) {
      await new Promise<void>((resolve) => this.clock.at(this.clock.now() + POLL_NS, resolve));
      const { crashes, undecided: [obstacle] = [] } = this.report();
      if (crashes.length > 0 && obstacle !== undefined) throw new StartFailure(`node ${obstacle}: choose --env local`);
      const crash = crashes.find(({ node }) => phase === 'init' && [...waiting].some(({ id }) => id === node));
      if (crash !== undefined) {
        const [first, ...details] = crash.error.split('\n');
        throw new StartFailure(`node ${crash.node} failed during its start: ${first}`, details);
      }
      if (crashes.length > 0) return;
      const [late] = waiting;
      if (late !== undefined && this.clock.now() > deadlineNs) throw new StartFailure(late.complaint(SET_UP_TIMEOUT_S));
    }
  }

  openClient(name: NodeId, opening: ClientOpening): AnyClient {
    const { traffic, workload } = this.#members;
    const incarnation = this.addClient(name, opening.node);
    traffic.add(incarnation.host, 'client');
    return clientOf(incarnation, { ...opening, workload, traffic });
  }

  override drive<T>(until: Promise<T>): Promise<T> {
    const { realTime } = this.#machinery;
    return realTime === undefined ? super.drive(until) : Promise.race([until, realTime.failure]);
  }

  override report(): ClusterReport {
    const report = super.report();
    const { traffic } = this.#members;
    const { undecided = [], folders } = this.#machinery.simulated ?? {};
    return {
      ...report,
      counts: { ...report.counts, ...traffic.counts },
      undecided: [...undecided, ...(folders?.undecided ?? [])],
      sparedFile: folders?.sparedFile,
    };
  }

  protected override filesOf(host: Host): DiskFiles {
    return this.#machinery.simulated?.folders.withShared(super.filesOf(host)) ?? new Map();
  }

  override stop(): Promise<void> {
    this.#stopped ??= super.stop().then(() => this.#machinery.launcher.close());
    return this.#stopped;
  }
}

/** The nodes and services of a cluster. They exist before it, because its constructor starts the hosts. */
class Members implements NodeSurroundings {
  readonly nodes: readonly NodeId[];
  readonly traffic: Traffic;
  readonly launcher: Launcher;
  readonly workload: MaelstromWorkload;
  readonly setUpClients = new Set<NodeId>();
  readonly setUpRequests: readonly Body[];
  /** The latest process of each node. */
  readonly running = new Map<NodeId, MaelstromNode>();
  readonly #request: DeployRequest;
  #nowNs = (): number => 0;

  constructor(request: DeployRequest, launcher: Launcher) {
    const { nodes, overrides, console, origin } = request;
    const settings = origin?.settings ?? {};
    const workload = Object.values<MaelstromWorkload>(maelstromWorkloads).find(({ name }) => name === request.workload);
    if (workload === undefined) throw new Error(`${request.workload} is no workload of Maelstrom`);
    const distribution = String(settings['latency-dist']);
    this.nodes = nodes;
    this.traffic = new Traffic({ meanLatencyNs: overrides?.latencyNs ?? 0, distribution, console });
    this.launcher = launcher;
    this.workload = workload;
    this.setUpRequests = workload.setup === undefined ? [] : [workload.setup(nodes, settings)];
    this.#request = request;
  }

  /** The cluster begins the first process of each node itself, when all hosts exist. */
  start(incarnation: Incarnation): MaelstromNode {
    const { host } = incarnation;
    const node = new MaelstromNode(incarnation, this);
    if (this.running.has(host.id)) node.restart(this.setUpRequests);
    this.running.set(host.id, node);
    this.traffic.add(host, 'node');
    this.#nowNs = () => host.context.scheduler.now;
    return node;
  }

  addService({ host, runtime }: Incarnation, service: MaelstromService): void {
    const { traffic } = this;
    traffic.add(host, 'service');
    runtime.network.receive((from, bytes) => {
      const request = parseJson(traffic.receive(from, host.id, bytes)) as Body;
      const answer = service(request, from);
      if (answer !== undefined) {
        const body = stringifyJson({ ...answer, in_reply_to: request.msg_id ?? null });
        traffic.send({ src: host.id, dest: from, body });
      } else if (this.running.has(from)) {
        this.log(from, `harness: ${host.id} does not answer requests of the type ${stringifyJson(request.type)}`);
      }
    });
  }

  log(node: NodeId, line: string): void {
    this.#request.log(node, `${(this.#nowNs() / NS_PER_S).toFixed(6)} ${line}`);
    this.#request.console?.stderr?.(node, line);
  }
}
