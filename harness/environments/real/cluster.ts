/**
 * A cluster of real processes or containers. It implements `Cluster` from state that the runner already has, and never
 * waits for an answer of a node, because a paused node does not answer.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { OutsideCall } from '../../../histories/outside-calls.ts';
import { FINISHED, type NodeState, sameState } from '../../../histories/states.ts';
import { viewOfNodes } from '../../../nemesis/aiming/services.ts';
import type { Faults, LinkEffect, Membership } from '../../../nemesis/faults.ts';
import type { ClusterView } from '../../../nemesis/nemesis.ts';
import type { ConnectionFaults } from '../../../nemesis/network/connection-faults.ts';
import type { NodeId, Runtime } from '../../../targets/runtime.ts';
import { type Endpoints, membersIn, type NodeStatus } from '../../../targets/target.ts';
import type { ClientHostParts, Cluster, ClusterReport, DeployRequest, Readiness, RunClock } from '../environment.ts';
import type { HalfOpenEnd, WhichEnds } from '../half-open.ts';
import type { RunningClients } from '../launch/client-programs.ts';
import { setLogsAside } from '../launch/earlier-logs.ts';
import { ClientEndpoint } from './client-endpoint.ts';
import { DiskEvents } from './disk-events.ts';
import { RUNNER } from './fabric.ts';
import { type BypassWatch, membershipOf, realFaults } from './faults.ts';
import type { RunEntry } from './leftovers.ts';
import { findMachine, type Machine } from './machine.ts';
import { ProcessClock } from './node/clock.ts';
import { NodeCounters } from './node/messages.ts';
import { addCounts, PROGRAM_PORT, ProgramMachine } from './programs.ts';
import type { RealClock } from './run-clock.ts';
import { ServiceMachine } from './service-machine.ts';
import { readinessOfAll, servesRequests } from './services.ts';
import { addressesOf, type DeploymentBase, type NodeSoftware } from './site.ts';

export const UNCHECKED_INVARIANTS = 'invariants of nodes and monitors (only the simulation checks them)';

interface ClusterParts {
  readonly deployment: DeploymentBase;
  readonly software: NodeSoftware;
  readonly machines: ReadonlyMap<NodeId, Machine>;
  /** Those of the client programs, once they have started. */
  readonly clientMachines?: ReadonlyMap<NodeId, Machine>;
  /** Whether the clocks of nodes can be set. */
  readonly clocks: { readonly ok: true } | { readonly ok: false; readonly reason: string };
  /** Whether disk faults are possible. */
  readonly disks: { readonly ok: true } | { readonly ok: false; readonly reason: string };
  /** The parts that break connections, or why there are none. */
  readonly connections: readonly ConnectionFaults[] | string;
  /** Set if connections can bypass the fabric. */
  readonly bypasses?: BypassWatch | undefined;
  /** The folder for the files of clients. */
  readonly directory: string;
  /** Removes everything except the machines. */
  close(): Promise<void>;
}

export class RealCluster implements Cluster {
  readonly nodes: readonly NodeId[];
  readonly clock: RealClock;
  readonly faults: Partial<Faults>;
  readonly effects: ReadonlySet<LinkEffect>;
  readonly membership: Membership | undefined;
  readonly unavailableFaults: Cluster['unavailableFaults'];
  readonly gate: Cluster['gate'];
  clientPrograms: RunningClients | undefined;
  readonly #parts: ClusterParts;
  readonly #clients = new Map<NodeId, ClientEndpoint>();
  readonly #events: DiskEvents | undefined;
  readonly #unwatch: () => void;
  #freshStarts = 0;
  #stopped: Promise<void> | undefined;
  /** The members that the last leader reported. Missing until there was one that reports them. */
  #members: Pick<ClusterView, 'members'>;

  constructor(parts: ClusterParts) {
    const { deployment, software, machines, clocks, disks, bypasses, connections } = parts;
    const { clock, fabric, request } = deployment;
    this.#parts = parts;
    this.nodes = request.nodes;
    this.clock = clock;
    this.gate = deployment.gateProxy?.gate;
    this.effects = fabric.effects;
    this.unavailableFaults = {
      ...(typeof connections === 'string' && { connection: connections }),
      ...software.unavailableFaults(fabric),
      ...(clocks.ok ? {} : { clock: clocks.reason }),
      ...(disks.ok ? {} : { disk: disks.reason, event: disks.reason }),
    };
    const outside = deployment.outsidePorts?.standIns;
    const hasEvents = disks.ok && request.program.kind === 'service';
    const event = hasEvents ? new DiskEvents([...machines.values()]) : undefined;
    this.#events = event;
    const faults = realFaults(
      {
        machines,
        clients: this.#clients,
        clientMachines: parts.clientMachines,
        fabric,
        bypasses,
        event,
        ...(typeof connections !== 'string' && { connections }),
      },
      this.unavailableFaults,
    );
    this.faults = { ...faults, ...(outside && { outside }) };
    const { program } = request;
    this.membership = program.kind === 'service' ? membershipOf(machines) : undefined;
    this.#members = program.kind === 'service' && program.founders ? { members: program.founders(request.nodes) } : {};
    this.#unwatch = watchStates(machines, clock, request);
  }

  client(name: NodeId): Runtime {
    const { machines, deployment } = this.#parts;
    const { fabric, request } = deployment;
    if (machines.has(name) || this.#clients.has(name)) {
      throw new Error(`the endpoint name ${name} is already in use: every client needs its own name`);
    }
    const directory = join(this.#parts.directory, name);
    mkdirSync(directory);
    const endpoint = new ClientEndpoint({
      name,
      nodes: this.nodes,
      random: request.random.fork(`client/${name}`),
      directory,
      startNs: this.clock.startNs,
      route: (node) => fabric.route(RUNNER, node, PROGRAM_PORT),
      log: (line) => request.log(name, line),
    });
    this.#clients.set(name, endpoint);
    return endpoint.runtime;
  }

  /**
   * For a client of a service, this is an endpoint of its own. Its connections cannot be paused, but its operations and
   * timers wait.
   */
  hostOf(client: NodeId): ClientHostParts {
    if (!this.#clients.has(client)) this.client(client);
    const endpoint = this.#clients.get(client) as ClientEndpoint;
    return { ...endpoint.runtime, resumed: () => endpoint.resumed() };
  }

  endpoints(name: NodeId): Endpoints {
    const { fabric, request } = this.#parts.deployment;
    const clock = new ProcessClock(new NodeCounters());
    const random = request.random.fork(`client/${name}`);
    const ofNodes = addressesOf(this.nodes, fabric);
    const addresses = { ...ofNodes, route: this.clientPrograms?.route ?? ofNodes.route };
    const outside = this.#parts.deployment.outsidePorts?.addressesFor(RUNNER, addresses);
    return { ...addresses, ...outside, clock, timers: clock, random };
  }

  release(client: NodeId): void {
    this.#clients.get(client)?.release();
  }

  /** A paused node counts as up, and as a primary if its last status said so. */
  view(): ClusterView {
    const machines = [...this.#parts.machines.values()];
    this.#members = { ...this.#members, ...membersIn(machines.map(({ status }) => status)) };
    const clients = [...this.#clients].filter(([, client]) => client.isInUse);
    const named = (which: (machine: Machine) => boolean) => machines.filter(which).map(({ id }) => id);
    const { program } = this.#parts.deployment.request;
    return {
      ...viewOfNodes(this.nodes, program.kind === 'service' ? program.services : undefined),
      up: named(({ isUp }) => isUp),
      paused: [
        ...named(({ isPaused }) => isPaused),
        ...clients.flatMap(([id, { isPaused }]) => (isPaused ? [id] : [])),
      ],
      clients: clients.map(([id]) => id),
      primaries: named(({ status }) => status?.primary === true),
      ...this.#members,
      effects: this.effects,
      lackedShapes: this.faults.connection?.lacks,
      ...(this.#events && { events: this.#events.kinds }),
    };
  }

  watchCalls(listener: (call: OutsideCall) => void): void {
    this.#parts.deployment.outsidePorts?.standIns.watch(listener);
  }

  isReady(): Promise<boolean> {
    return servesRequests(this.#parts.deployment);
  }

  async readiness(): Promise<readonly Readiness[]> {
    const services = [...this.#parts.machines.values()].filter((one) => one instanceof ServiceMachine);
    return readinessOfAll(services, this.#parts.deployment);
  }

  async startAfresh(): Promise<void> {
    const { deployment, software } = this.#parts;
    if (software.eraseAll === undefined) throw new Error('only services have a fresh start');
    const machines = [...this.#parts.machines.values()];
    await software.eraseAll(machines);
    setLogsAside(deployment.request, ++this.#freshStarts);
    deployment.outsidePorts?.standIns.forgetKeys();
    await software.startAll(machines, deployment);
  }

  async probeHalfOpenEnds(only?: WhichEnds): Promise<readonly HalfOpenEnd[]> {
    const { fabric, gateProxy } = this.#parts.deployment;
    return [...(await fabric.probeHalfOpenEnds(only)), ...((await gateProxy?.breaks.probeHalfOpenEnds(only)) ?? [])];
  }

  takeIneffectiveFaults(): readonly string[] {
    return this.#parts.deployment.ineffectiveFaults.splice(0);
  }

  run(node: NodeId, command: readonly string[]): Promise<string> {
    return findMachine(this.#parts.machines, node).run(command);
  }

  status(node: NodeId): NodeStatus | undefined {
    return this.#parts.machines.get(node)?.status;
  }

  /** Real time passes by itself. */
  drive<T>(until: Promise<T>): Promise<T> {
    return until;
  }

  report(): ClusterReport {
    const { machines, deployment } = this.#parts;
    const programs = [...machines.values()].filter((machine) => machine instanceof ProgramMachine);
    const counts = new NodeCounters();
    for (const machine of programs) addCounts(counts, machine.counts);
    for (const { counters } of this.#clients.values()) addCounts(counts, counters);
    const found = {
      violations: [],
      crashes: [...deployment.crashes],
    };
    if (programs.length > 0) return { counts: { ...counts }, ...found, notReached: [UNCHECKED_INVARIANTS] };
    const limits = clockLimits([...machines.values(), ...(this.#parts.clientMachines?.values() ?? [])]);
    const lacks = Object.entries(this.faults.connection?.lacks ?? {});
    const notReached = [
      ...(limits.notReached ?? []),
      ...lacks.map(([shape, why]) => `connection:${shape}, because ${why}`),
    ];
    // The messages of a service cannot be counted.
    return {
      counts: this.#parts.software.counts?.() ?? {},
      ...found,
      ...limits,
      ...(notReached.length > 0 && { notReached }),
    };
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    const { machines, clientMachines, close } = this.#parts;
    this.clientPrograms?.close();
    for (const client of this.#clients.values()) client.release();
    await Promise.all([...(clientMachines?.values() ?? [])].map((machine) => machine.shutDown()));
    await Promise.all([...machines.values()].map((machine) => machine.shutDown()));
    await Promise.all([...machines.values()].map((machine) => machine.storeLogs()));
    this.#unwatch();
    await close();
  }
}

/** A wait that ends less than this too late cannot explain a failed recovery. */
const HARMLESS_LEAD_MS = 1_000;

/** What the clock faults of a service did not reach. The timers of a program follow its clock, so it has no such limits. */
function clockLimits(machines: readonly Machine[]): Pick<ClusterReport, 'notReached' | 'recoveryDoubts'> {
  if (!machines.some(({ clock }) => clock?.disturbed.wall)) return {};
  const wasAhead = machines.some(({ clock }) => clock !== undefined && clock.disturbed.aheadMs >= HARMLESS_LEAD_MS);
  return {
    notReached: ['clock faults do not reach the kernel, which ends waits and timers by the true clock'],
    ...(wasAhead && {
      recoveryDoubts: [
        'The clock faults may be to blame and not the system. The kernel keeps the true time, so a wait until a ' +
          'deadline (pthread_cond_timedwait) lasts longer by as much as the clock was ahead, also after the fault. Run it ' +
          'again without the nemesis clock, or with --env sim.',
      ],
    }),
  };
}

const STATE_POLL_MS = 20;

/**
 * Reports state changes of the machines, and their statuses. It polls, so it misses a state that lasts less than the
 * interval. Returns a function that ends it.
 */
function watchStates(
  machines: ReadonlyMap<NodeId, Machine>,
  clock: RunClock,
  { observer, onStatus }: DeployRequest,
): () => void {
  const reported = new Map<NodeId, NodeState>();
  const look = (): void => {
    for (const [id, machine] of machines) {
      if (machine.status !== undefined) onStatus?.(id, machine.status);
      const state = stateOf(machine);
      const before = reported.get(id);
      if (before !== undefined && sameState(before, state)) continue;
      reported.set(id, state);
      observer?.state(clock.now(), id, state);
    }
  };
  look();
  const timer = setInterval(look, STATE_POLL_MS);
  timer.unref();
  return () => clearInterval(timer);
}

function stateOf({ isUp, isPaused, hasFinished, status, clock }: Machine): NodeState {
  const error = clock?.error();
  return {
    up: isUp,
    paused: isPaused,
    ...(status === undefined ? {} : { role: status.role, primary: status.primary }),
    ...(hasFinished && { role: FINISHED }),
    ...(status?.term === undefined ? {} : { term: status.term }),
    ...(Array.isArray(status?.shards) && { shards: status.shards }),
    ...(error === undefined ? {} : { clock: error }),
  };
}

/**
 * Kills all processes and removes the folder of the run if this process exits without having stopped the cluster:
 * because of a defect, or because the user interrupted twice. Nothing can be awaited at that point. Returns a function
 * that cancels it, for after a normal stop.
 */
export function cleanUpOnExit(entry: RunEntry, killAll: () => void): () => void {
  const end = (): void => {
    killAll();
    entry.close();
  };
  process.once('exit', end);
  return () => process.off('exit', end);
}
