/**
 * Runs services as real processes, as the `Service` of the target describes them. The cluster counts as started when
 * the service reports that it is ready, within a time limit. Network faults may not work with proxies.
 */

import { cpSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Restart } from '../../../histories/faults.ts';
import type { LostWrites, PowerFailure } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import {
  DidNotHappen,
  type Endpoint,
  type Inquiry,
  type NodeStart,
  type NodeStatus,
  type Service,
  type ServiceProcess,
} from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import type { DeployRequest, Readiness } from '../environment.ts';
import { loopbackComplaint } from '../executables.ts';
import { processesAt } from '../launch/founding.ts';
import { directCalls, INQUIRY_TIMEOUT_MS, type StartControl, Supervisor } from '../launch/supervisor.ts';
import { fabricAdvice, thisPlatform } from '../platform.ts';
import type { Child, ChildSetup, StartedChild } from './child.ts';
import { RUNNER } from './fabric.ts';
import { Machine, type MachineDisk, type MachineOptions } from './machine.ts';
import { tcpSockets } from './reach.ts';
import { addressesOf, type DeploymentBase, type NodeSoftware } from './site.ts';

const READY_POLL_MS = 20;
const STATUS_POLL_MS = 100;

export function serviceSoftware(service: Service): NodeSoftware {
  const supervisor = new Supervisor(service);
  return {
    counts: () => supervisor.counts,
    clock: 'other',
    ports: service.ports.length,
    unavailableFaults: (fabric) => ({
      ...(service.upgraded === undefined ? { version: 'the target file has no field upgrade' } : {}),
      ...(service.sharesAddresses && fabric.name === 'proxy'
        ? {
            network: `its nodes connect to each other directly and not through the proxies: ${fabricAdvice(thisPlatform())}`,
          }
        : {}),
    }),
    createMachine(deployment, machineSetup) {
      const { id } = machineSetup;
      const inquiry = inquiryOf(deployment);
      const founders = foundersOf(service, deployment);
      const installation = ({ processes, prepare }: NodeStart, members: readonly NodeId[]): Installation => {
        const directory = (node: NodeId): string => deployment.directory(node);
        const [isRoot, admitted] = [deployment.isRoot?.(id), deployment.admitted?.(id)];
        const gated = deployment.gateProxy?.addressesFor(id, inquiry);
        const outside = deployment.outsidePorts?.addressesFor(id, gated ?? inquiry);
        const context = { ...inquiry, ...gated, ...outside, node: id, members, directory, isRoot, admitted };
        return {
          processes: processes(context),
          // The files already exist, and the previous version may have changed them.
          upgraded: service.upgraded?.(context).map((process) => ({ ...process, files: [] })),
          prepare: prepare?.(context),
        };
      };
      return new ServiceMachine({
        ...machineSetup,
        supervisor,
        onRestart: deployment.request.onRestart,
        isFounder: founders.includes(id),
        installation: installation(service, founders),
        joining: (members) => installation(service.joining ?? service, members),
        ...readinessOf(id, service, inquiry),
      });
    },
    async eraseAll(machines, keepLogs) {
      const all = machines.filter((one) => one instanceof ServiceMachine);
      supervisor.reset();
      // No node may see the end of another one: it could log an error, or crash.
      await Promise.all(all.map((machine) => machine.pause()));
      await Promise.all(all.map((machine) => machine.kill()));
      await keepLogs();
      await Promise.all(all.map((machine) => machine.erase('first')));
    },
    async startAll(machines, deployment) {
      const earlierCrashes = deployment.crashes.length;
      const inquiry = { ...inquiryOf(deployment), nodes: foundersOf(service, deployment) };
      await Promise.all(machines.map((machine) => machine.start()));
      const byId = new Map(machines.filter((one) => one instanceof ServiceMachine).map((one) => [one.id, one]));
      await supervisor.start({
        ...directCalls(service, inquiry),
        // Also of nodes that join later.
        status: directCalls(service, inquiryOf(deployment)).status,
        nodes: deployment.request.nodes,
        inTurn: deployment.request.inTurn,
        nowMs: () => performance.now(),
        async pause(before) {
          if (before === 'status') return sleep(STATUS_POLL_MS, undefined, { ref: false });
          if (deployment.request.signal?.aborted) throw new StartFailure('the start was interrupted');
          return sleep(READY_POLL_MS);
        },
        running: (node) => byId.get(node)?.running,
        isStopped: () => [...byId.values()].some(({ isClosed }) => isClosed),
        start: (node) => byId.get(node)?.start(),
        crash: () => deployment.crashes[earlierCrashes],
        loopback: (node, port) => complaintAboutLoopback(node, byId.get(node)?.pids[0], inquiry.listen(node, port)),
        syncDisk: (node) => byId.get(node)?.syncDisk(),
      });
    },
  };
}

function readinessOf(node: NodeId, service: Service, inquiry: Inquiry): Pick<ServiceOptions, 'isReady' | 'ask'> {
  const named = service.services?.find(({ nodes }) => nodes.includes(node));
  const [alone, { ports, startsWithinSeconds }] = [{ ...inquiry, nodes: [node] }, named ?? service];
  const complaint = async (): Promise<string | undefined> => {
    if (named !== undefined) return named.complaint(alone);
    return (await service.ready(alone)) ? undefined : ((await service.complaint?.(alone)) ?? `${node} fails its check`);
  };
  return {
    isReady: async () => (named === undefined ? service.ready(alone) : (await complaint()) === undefined),
    async ask() {
      const endpoint = ports[0] === undefined ? undefined : inquiry.route(RUNNER, node, ports[0]);
      const [ready, port] = await Promise.all([
        complaint(),
        endpoint && service.connectionProblem?.(endpoint, inquiry.timeoutMs),
      ]);
      return {
        service: named?.name,
        complaints: { ready, port: port && `${node} ${port}` },
        withinSeconds: startsWithinSeconds,
      };
    },
  };
}

/** Of each member that runs, and of them together. */
export async function readinessOfAll(
  machines: readonly ServiceMachine[],
  deployment: DeploymentBase,
): Promise<readonly Readiness[]> {
  const [{ program }, members] = [deployment.request, machines.filter(({ isRunningMember }) => isRunningMember)];
  if (program.kind !== 'service' || members.length === 0) return [];
  const [isReady, ...ofNodes] = await Promise.all([
    program.ready({ ...inquiryOf(deployment), nodes: members.map(({ id }) => id) }),
    ...members.map((one) => one.readiness()),
  ]);
  const complaints = { ready: isReady ? undefined : 'the check of the target fails', port: undefined };
  return [...ofNodes, { service: WHOLE_CLUSTER, complaints, withinSeconds: program.startsWithinSeconds }];
}

/** No service can have this name. */
const WHOLE_CLUSTER = 'the cluster';

/** Behind proxies, nodes are meant to listen on a loopback address. */
function complaintAboutLoopback(node: NodeId, pid: number | undefined, { host, port }: Endpoint): string | undefined {
  if (pid === undefined || host.startsWith('127.')) return undefined;
  const servers = tcpSockets(pid).filter(({ isListening, localPort }) => isListening && localPort === port);
  const address = servers.every(({ loopback }) => loopback !== undefined) ? servers[0]?.loopback : undefined;
  return address && loopbackComplaint(node, address, port);
}

/** Servers such as gunicorn listen long before their workers have loaded the application, so each must also answer. */
export async function servesRequests(deployment: DeploymentBase): Promise<boolean> {
  const [{ program }, inquiry] = [deployment.request, inquiryOf(deployment)];
  if (program.kind !== 'service') return true;
  const endpoints = (program.services ?? []).flatMap(({ role, nodes, ports: [port] }) =>
    role === 'server' && port !== undefined ? nodes.map((node) => inquiry.route(RUNNER, node, port)) : [],
  );
  return (await program.ready(inquiry)) && (await Promise.all(endpoints.map(reacts))).every(Boolean);
}

/** Sends what is no HTTP request, so it never reaches the application. */
function reacts(endpoint: Endpoint): Promise<boolean> {
  const socket = connect({ ...endpoint, timeout: INQUIRY_TIMEOUT_MS });
  socket.write('ready?\r\n\r\n');
  return new Promise<boolean>((resolve) => {
    socket.on('timeout', () => resolve(false));
    for (const event of ['data', 'end', 'error']) socket.on(event, () => resolve(true));
  }).finally(() => socket.destroy());
}

const inquiryOf = ({ request, fabric }: DeploymentBase): Inquiry => ({
  ...addressesOf(request.nodes, fabric),
  timeoutMs: INQUIRY_TIMEOUT_MS,
});

const foundersOf = ({ founders }: Service, { request: { nodes } }: DeploymentBase): readonly NodeId[] =>
  founders?.(nodes) ?? nodes;

/** What runs on a node from the time when it has no data until its data is deleted. */
interface Installation {
  readonly processes: readonly ServiceProcess[];
  /** The processes of the other version, if there is one. */
  readonly upgraded?: readonly ServiceProcess[] | undefined;
  /** Runs once before the first start, and must succeed. */
  readonly prepare?: ServiceProcess | undefined;
}

interface ServiceOptions extends MachineOptions {
  readonly supervisor: Supervisor;
  readonly onRestart: DeployRequest['onRestart'];
  /** Whether the node belongs to the new cluster. Otherwise it does not run until it joins. */
  readonly isFounder: boolean;
  readonly installation: Installation;
  /** Returns what runs on the node after it has joined a cluster with these members. */
  joining(members: readonly NodeId[]): Installation;
  /** Whether the node is ready, by itself. */
  isReady(): Promise<boolean>;
  ask(): Promise<Pick<Readiness, 'service' | 'complaints' | 'withinSeconds'>>;
  /** Prepares the node, which is down, for other processes. */
  renew(data: 'kept' | 'deleted'): Promise<void>;
  /** Starts a process. Its files are written before its first start. */
  startService(process: ServiceProcess, childSetup: ChildSetup): StartedChild;
}

const JOIN_TIMEOUT_MS = 10_000;
const DAEMON_POLL_MS = 50;
/** Time limit from the end of the first process until its daemon listens. */
const DAEMON_TIMEOUT_MS = 15_000;

/** One run of the node, from its start to its end. */
interface Incarnation {
  children: readonly Child[];
  /** Names of the running processes, including daemons. */
  readonly running: Set<string>;
  isStopping: boolean;
  status?: NodeStatus | undefined;
  /** Whether its disk has returned errors. Then it is right to end: etcd and PostgreSQL do so on purpose. */
  hadDiskFaults: boolean;
}

/**
 * A machine that runs the processes of one service node: they are started in order and killed together. A server may
 * daemonize: then its first process ends, and the node counts as up as long as the daemon runs.
 */
export class ServiceMachine extends Machine {
  readonly #options: ServiceOptions;
  #incarnation: Incarnation = { children: [], running: new Set(), isStopping: true, hadDiskFaults: false };
  #version: 'given' | 'other' = 'given';
  #installation: Installation;
  #isPrepared = false;
  /** A node that joins a running cluster never has the first start. */
  #nextStart: 'first' | 'later';
  #isClosed = false;
  /** The faults that make the disk return errors now. */
  readonly #diskErrors = new Set<string>();
  /** Settles when the node is down and the files are as its next start will find them. */
  #ending: Promise<unknown> = Promise.resolve();
  /**
   * Whether the node belongs to the cluster. A node that is `outside` does not run and has no data. Processes of nodes
   * that are `joining` or `leaving` may end by themselves.
   */
  #membership: 'inside' | 'outside' | 'joining' | 'leaving';

  constructor(options: ServiceOptions) {
    super(options);
    this.#options = options;
    this.#installation = options.installation;
    this.#membership = options.isFounder ? 'inside' : 'outside';
    this.#nextStart = options.isFounder ? 'first' : 'later';
  }

  /** Whether the node was asked to leave the cluster with an unknown outcome. */
  get isLeaving(): boolean {
    return this.#membership === 'leaving';
  }

  override async start(): Promise<boolean> {
    const mayStart = this.#membership !== 'outside' && !this.#isClosed && this.#options.supervisor.mayStart(this.id);
    return mayStart && (await super.start());
  }

  /** See `Membership` in nemesis/faults.ts. */
  async leave(request: () => unknown): Promise<boolean> {
    const before = this.#membership;
    if (before !== 'outside') this.#membership = 'leaving';
    try {
      await request();
    } catch (error) {
      // After an earlier request with an unknown outcome, the node may still leave.
      if (error instanceof DidNotHappen) this.#membership = before;
      throw error;
    }
    if (before === 'outside' || this.#isClosed) return false;
    // From now on, no fault can start the node.
    this.#membership = 'outside';
    await this.erase('later');
    return true;
  }

  /** Ends the node, and deletes its data. */
  async erase(nextStart: 'first' | 'later'): Promise<void> {
    await this.end();
    await this.#options.renew('deleted');
    // Otherwise a power failure could bring the data back.
    await this.syncDisk();
    this.#isPrepared = false;
    this.#version = 'given';
    this.#nextStart = nextStart;
  }

  /** See `Membership` in nemesis/faults.ts. */
  async join(members: readonly NodeId[]): Promise<boolean> {
    if (this.#membership === 'inside' || this.#membership === 'leaving' || this.#isClosed) return false;
    const wasKilled = this.#membership === 'joining' && this.#incarnation.isStopping;
    if (!this.isUp && !wasKilled) {
      // It may have ended because its members are no longer the current ones. It may have data of the cluster already.
      if (this.#membership === 'joining') await this.#options.renew('kept');
      this.#installation = this.#options.joining(members);
      this.#membership = 'joining';
      await this.start();
    }
    const deadline = performance.now() + JOIN_TIMEOUT_MS;
    while (!(await this.#options.isReady())) {
      if (!this.isUp) throw new Error(`${this.id} went down before it was ready`);
      if (performance.now() > deadline) throw new Error(`${this.id} was not ready within ${JOIN_TIMEOUT_MS / 1000} s`);
      await sleep(STATUS_POLL_MS, undefined, { ref: false });
    }
    if (this.#membership === 'joining') this.#membership = 'inside';
    return true;
  }

  get isUp(): boolean {
    return !this.#incarnation.isStopping && this.#incarnation.running.size > 0;
  }

  override get hasFinished(): boolean {
    return this.#options.supervisor.hasFinished(this.id);
  }

  get status(): NodeStatus | undefined {
    return this.isUp ? this.#incarnation.status : undefined;
  }

  /** A service can start other processes at any time. */
  override findClocks(): void {
    const children = this.pids;
    const others = this.processControl.pids?.().filter((pid) => !children.includes(pid)) ?? [];
    if (this.isUp && others.length > 0) this.clock?.attach([...children, ...others]);
  }

  async drift(ppm: number): Promise<void> {
    this.clock?.driftMonotonic(ppm);
  }

  /** The node counts as down from the signal on, and a start waits for its end. */
  override terminate(limitMs: number): Promise<'ended' | 'killed' | undefined> {
    return this.enqueue(async () => {
      if (!this.isUp) return undefined;
      this.markStopping();
      await this.processControl.terminate();
      const deadline = performance.now() + limitMs;
      const runs = (): boolean => this.children.length > 0 || this.processControl.hasOthersThan([]);
      while (runs() && !this.#isClosed && performance.now() < deadline) await sleep(READY_POLL_MS);
      const how = runs() ? 'killed' : 'ended';
      const left = await this.killProcesses();
      if (left === undefined) return how;
      this.reportIneffective(`The stop of ${this.id} did not take effect: ${left}.`);
      return undefined;
    });
  }

  override async powerOffDisk(): Promise<void> {
    // A process that was not stopped in time may see the errors.
    this.#setDiskErrors('power', true);
    await this.#disk.powerOff();
  }

  /** The page cache of a node is lost even if no process runs. */
  powerFailure(kind: PowerFailure): Promise<LostWrites> {
    return this.enqueue(async () => {
      await this.#ending;
      // The files must not change below a process that is still there.
      const isDown = this.isUp ? await this.kill() : (await this.processControl.kill()) === undefined;
      if (!isDown) return { writes: 0, bytes: 0 };
      const lost = await this.#disk.crash(kind);
      this.#setDiskErrors('power', false);
      return lost;
    });
  }

  async loseFsync(probability: number): Promise<number> {
    this.#setDiskErrors('lost-fsync', probability > 0);
    return this.#disk.loseFsync(probability);
  }

  async slowSync(delayMs: number): Promise<number> {
    return this.#disk.slowSync(delayMs);
  }

  async hang(isHung: boolean): Promise<number> {
    return this.#disk.hang(isHung);
  }

  async failSync(probability: number): Promise<number> {
    this.#setDiskErrors('fail-sync', probability > 0);
    return this.#disk.failSync(probability);
  }

  async full(isFull: boolean): Promise<number> {
    this.#setDiskErrors('full', isFull);
    return this.#disk.full(isFull);
  }

  /** Makes everything durable that the node has written, if its disk can lose writes. */
  async syncDisk(): Promise<void> {
    await this.#options.disk?.syncAll();
  }

  #setDiskErrors(fault: string, isActive: boolean): void {
    if (isActive) this.#diskErrors.add(fault);
    else this.#diskErrors.delete(fault);
    this.#incarnation.hadDiskFaults ||= isActive;
  }

  /** Ends the other processes of the node. It starts again when the disk works, by itself or with the end of the fault. */
  async #endAfterDiskErrors(): Promise<void> {
    const killed = this.kill();
    this.#ending = killed.catch(() => undefined);
    await killed;
    if (this.#diskErrors.size === 0) await this.#restart('disk-errors');
  }

  /** Ends the other processes of the node, and starts it again after a delay, unless a fault has done so before. */
  async #endAsExpected(incarnation: Incarnation, restartMs: number | 'finished'): Promise<void> {
    const killed = this.killProcesses();
    this.#ending = killed.catch(() => undefined);
    await killed;
    if (restartMs === 'finished') return;
    this.log(`starts again in ${restartMs} ms, as its restart rule says`);
    await sleep(restartMs, undefined, { ref: false });
    if (this.#incarnation === incarnation) await this.#restart('restart-rule');
  }

  async #restart(cause: Restart['cause']): Promise<void> {
    if (await this.start()) this.#options.onRestart?.({ node: this.id, cause });
  }

  get #disk(): MachineDisk {
    const { disk } = this.#options;
    if (disk === undefined) throw new Error(`the disk of ${this.id} has no faults`);
    return disk;
  }

  /** Kills the node and starts it with this version. Later restarts keep the version. */
  async install(version: 'given' | 'other'): Promise<boolean> {
    if (this.#version === version || this.#membership === 'outside' || this.#membership === 'joining') return false;
    await this.kill();
    this.#version = version;
    await this.start();
    return true;
  }

  /** For the polling of its status. Undefined while the node is down. */
  get running(): ReturnType<StartControl['running']> {
    const incarnation = this.#incarnation;
    const setStatus = (status: NodeStatus | undefined): void => {
      incarnation.status = status;
    };
    return this.isUp ? { isPaused: () => this.isPaused, setStatus } : undefined;
  }

  get isRunningMember(): boolean {
    return this.isUp && this.#membership === 'inside';
  }

  async readiness(): Promise<Readiness> {
    const answers = await this.#options.ask();
    const [error] = this.#incarnation.children.flatMap(({ tail }) => tail.error ?? []);
    return { node: this.id, ...answers, error };
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  override async shutDown(): Promise<void> {
    this.#isClosed = true;
    await super.shutDown();
  }

  protected get children(): readonly Child[] {
    return this.#incarnation.children.filter(({ isAlive }) => isAlive);
  }

  protected async launch(): Promise<void> {
    await this.#ending;
    // A daemon may have started after the kill of its node. Other leftovers of a node that ended by itself must be
    // removed, too.
    if (
      this.#incarnation.children.length > 0 &&
      this.#incarnation.isStopping &&
      this.processControl.hasOthersThan([])
    ) {
      this.reportIneffective(
        `The kill of ${this.id} did not take effect: a process of it ran before it was started again.`,
      );
    }
    const left = await this.signal('kill');
    if (left !== undefined) this.log(`before the start, ${left}`);
    await this.disk?.forgetErrors();
    const hadDiskFaults = this.#diskErrors.size > 0;
    const incarnation: Incarnation = { children: [], running: new Set(), isStopping: false, hadDiskFaults };
    this.#incarnation = incarnation;
    await this.#prepare();
    const { processes, upgraded = processes } = this.#installation;
    const starting = processesAt(this.#nextStart, this.#version === 'given' ? processes : upgraded);
    this.#nextStart = 'later';
    const started = starting.map((process) => this.#start(process, incarnation));
    incarnation.children = started.map(({ child }) => child);
    await Promise.all(started.map(({ ready }) => ready));
    this.clock?.attach(this.pids);
  }

  protected isReady(): Promise<boolean> {
    return this.#options.isReady();
  }

  protected markStopping(): void {
    this.#incarnation.isStopping = true;
  }

  async #prepare(): Promise<void> {
    const { prepare } = this.#installation;
    if (prepare === undefined || this.#isPrepared) return;
    this.#isPrepared = true;
    const { environment } = prepare;
    const { child } = this.#options.startService(prepare, {
      environment,
      onLine: (text) => {
        this.logOutput(`prepare: ${text}`);
        this.#options.supervisor.read(this.id, text, 'prepare');
      },
    });
    const how = await child.ended;
    if (how === 'exit code 0') return;
    throw new StartFailure(`local.prepare failed on node ${this.id} (${how}): ${child.tail.text}`);
  }

  #start(process: ServiceProcess, incarnation: Incarnation): StartedChild {
    const { name, environment } = process;
    const started = this.#options.startService(process, {
      environment: { ...environment, ...this.clock?.environment() },
      onLine: (text) => {
        this.logOutput(`${name}: ${text}`);
        this.#options.supervisor.read(this.id, text);
      },
    });
    incarnation.running.add(name);
    void started.child.ended.then((how) => this.#onEnded(name, started.child, { how, incarnation }));
    return started;
  }

  /**
   * Whether the node continues as a daemon beside these processes. The daemon may need some time until it can be found.
   */
  async #hasDaemon(incarnation: Incarnation, others: readonly number[]): Promise<boolean> {
    const deadline = performance.now() + DAEMON_TIMEOUT_MS;
    while (!this.processControl.hasOthersThan(others)) {
      if (!this.processControl.detectsDaemonsByPort || incarnation.isStopping || performance.now() > deadline)
        return false;
      await sleep(DAEMON_POLL_MS, undefined, { ref: false });
    }
    return true;
  }

  async #onEnded(
    name: string,
    { tail }: Child,
    { how, incarnation }: { how: string; incarnation: Incarnation },
  ): Promise<void> {
    if (incarnation.isStopping) {
      this.log(`${name} ended: ${how}, as requested`);
      return;
    }
    const others = incarnation.children.flatMap(({ isAlive, pid }) => (isAlive && pid !== undefined ? [pid] : []));
    const { supervisor, runClock } = this.#options;
    const isDaemon =
      how === 'exit code 0' && supervisor.mayBeDaemon(this.id) && (await this.#hasDaemon(incarnation, others));
    if (incarnation.isStopping) return;
    this.log(`${name} ended: ${how}${isDaemon ? ', and continues as a daemon' : ''}`);
    while (isDaemon && !incarnation.isStopping && this.processControl.hasOthersThan(others))
      await sleep(DAEMON_POLL_MS, undefined, { ref: false });
    if (incarnation.isStopping) return;
    incarnation.running.delete(name);
    if (this.#membership === 'joining' || this.#membership === 'leaving') return;
    if (incarnation.hadDiskFaults && (this.#diskErrors.has('power') || (await this.#disk.excusesEnd()))) {
      // A fault may have killed or started the node while the disk answered.
      return incarnation === this.#incarnation && !incarnation.isStopping ? this.#endAfterDiskErrors() : undefined;
    }
    const what = isDaemon ? 'as a daemon' : how;
    const isFailure = isDaemon || how !== 'exit code 0';
    const next = supervisor.ended(this.id, { isFailure, how: what, nowMs: runClock.now() / 1e6 });
    if (next !== 'crashed') return this.#endAsExpected(incarnation, next);
    this.recordCrash(`${name} ended unexpectedly (${what}): ${tail.text}`);
  }
}

/**
 * Copies the log files of a service to the stored run. Called when the nodes have ended, before their directories are
 * removed. A missing file is skipped, because a node that never started has no logs.
 */
export function copyLogs({ program, nodes, logFolder, log }: DeployRequest, directory: (node: NodeId) => string): void {
  if (program.kind !== 'service' || logFolder === undefined) return;
  for (const node of nodes) {
    for (const path of program.logs ?? []) {
      try {
        cpSync(join(directory(node), path), join(logFolder, node, path), { recursive: true });
      } catch (error) {
        log(node, `${path} was not kept: ${error instanceof Error ? error.message : String(error)}`);
      }
    }
  }
}

const COMMAND_TIMEOUT_MS = 30_000;

/**
 * Runs a command next to the processes of a node, such as a tool that moves a leader. Resolves with its output, and
 * rejects with its last lines if it fails. The command is killed together with the node.
 */
export async function commandOutput(start: (childSetup: ChildSetup) => Child): Promise<string> {
  const lines: string[] = [];
  const child = start({ environment: {}, onLine: (text) => lines.push(text) });
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<string>((resolve) => {
    timer = setTimeout(() => resolve(`no end within ${COMMAND_TIMEOUT_MS / 1000} s`), COMMAND_TIMEOUT_MS);
  });
  const how = await Promise.race([child.ended, late]);
  clearTimeout(timer);
  if (how === 'exit code 0') return lines.join('\n');
  throw new Error(`${how}${lines.length === 0 ? '' : `: ${lines.slice(-3).join('; ')}`}`);
}
