/**
 * A simulated cluster whose nodes run a service: Node.js programs, or any others. It adds the operating systems of the hosts,
 * the thread of the clients, and the requests of the harness to the nodes.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { OutsideCall } from '../../../../histories/outside-calls.ts';
import { viewOfNodes } from '../../../../nemesis/aiming/services.ts';
import { offered, type SimulatedAccess } from '../../../../nemesis/faults.ts';
import type { ClusterView } from '../../../../nemesis/nemesis.ts';
import type { Inspector } from '../../../../targets/api-definition.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import {
  type AnyClient,
  ClientDefect,
  type ClientError,
  type Service,
  type ServiceStart,
} from '../../../../targets/target.ts';
import { crashAtStart, StartFailure } from '../../../core/errors.ts';
import { NS_PER_MS } from '../../../core/time.ts';
import { printable } from '../../../core/wording.ts';
import type { CallTrace, ClientOpening, ClusterReport, DeployRequest, Readiness } from '../../environment.ts';
import { loopbackComplaint, requireBinaries } from '../../executables.ts';
import { Gate } from '../../gate/gate.ts';
import type { HalfOpenEnd, WhichEnds } from '../../half-open.ts';
import { nodesWithClientPrograms, RunningClients } from '../../launch/client-programs.ts';
import { pathBeforeSetAside, setLogsAside } from '../../launch/earlier-logs.ts';
import { type StartControl, Supervisor } from '../../launch/supervisor.ts';
import { LogPaths } from '../../log-path.ts';
import { StandIns } from '../../outside/stand-ins.ts';
import type { DiskFiles } from '../../snapshot.ts';
import type { RunBinaries } from '../binaries/run-binaries.ts';
import { OBSERVER, SimCluster } from '../cluster.ts';
import type { Host } from '../host.ts';
import { isLoopback } from '../os/bindings.ts';
import { filesBelow, filesOfImage, linksBelow, realPathIn } from '../os/file-image.ts';
import { RunFolders } from '../os/run-folders.ts';
import { SegmentPool } from '../os/tcp-segment.ts';
import type { RealFiles } from '../process/real-files.ts';
import { RefusedAddons } from '../process/refused-addons.ts';
import { RunThreads } from '../process/thread-pool.ts';
import { RunServers } from '../server/run-servers.ts';
import { ServerDisks } from '../server/server-disks.ts';
import { ClientHosts } from './client-hosts.ts';
import { SimulatedClients } from './clients.ts';
import { directChecks, type NodeChecks, openClient } from './direct-clients.ts';
import { FirstStarts } from './first-starts.ts';
import { HostSystems } from './host-systems.ts';
import { type Migrated, migratedFor } from './migrations.ts';
import { serveStandIns } from './outside-hosts.ts';
import { commandsOn, contextOf, DIRECTORY, isServiceNode, logPathsOf, SimulatedService } from './service.ts';
import { NodeRecords, ServiceNodes } from './service-nodes.ts';

const POLL_MS = { ready: 20, status: 500 };
/** As with real processes, because trials aim at a leader soon after its election. */
const POLL_MS_OF_BINARIES = { ...POLL_MS, status: 100 };
const SHUTDOWN_LIMIT_MS = 30_000;

const SHARED_FOLDERS = 'nodes share files outside of their directories, and disk faults do not reach any file there';

/** A service can make a new name for each request. */
const MAX_UNKNOWN_HOSTS = 20;

interface ClusterParts {
  readonly systems: HostSystems;
  readonly service: SimulatedService;
  readonly threads: RunThreads;
  readonly folders: RunFolders;
  readonly servers: RunServers;
  readonly undecided: string[];
  readonly unknownHosts: ReadonlySet<string>;
  readonly supervisor: Supervisor;
  readonly migrated: Migrated | undefined;
  readonly gate: Gate | undefined;
  readonly binaries: RunBinaries | undefined;
  /** Present with `binaries`. */
  readonly records: NodeRecords | undefined;
}

/** A cluster makes the migrations and notes the files that they use, or goes on after them, or does neither. */
interface Beginning {
  readonly realFiles?: RealFiles;
  readonly migrated?: Migrated | undefined;
  readonly addons?: RefusedAddons;
  readonly binaries?: RunBinaries | undefined;
}

async function binariesFor(request: DeployRequest): Promise<RunBinaries | undefined> {
  const { program } = request;
  if (program.kind !== 'service' || program.binaryUserOn === undefined) return undefined;
  await requireBinaries(program, request.onServer);
  const { RunBinaries } = await import('../binaries/run-binaries.ts');
  return new RunBinaries(program, DIRECTORY, request);
}

function serviceIn({ program }: DeployRequest): Service {
  if (program.kind !== 'service') throw new Error('the target is a protocol, which SimCluster runs');
  return program;
}

/** A program may catch a refusal and then fail in words of its own, so the refusal comes first. */
function errorOfStart(error: unknown, { refusal }: SimulatedService): unknown {
  if (error instanceof ClientDefect) return new StartFailure(`the clients did not start: ${error.message}`);
  if (!(error instanceof StartFailure) || refusal === undefined) return error;
  const failure = new StartFailure(`${refusal}, or choose --env local`, error.message.split('\n', 1));
  return Object.assign(failure, { node: error.node });
}

/** The faults that the simulation offers only to protocols and unchanged programs, each with the reason. */
export const NEVER_FOR_SERVICES = {
  file: 'the simulation does not damage the files of a Node.js service or its databases; choose --env local',
};

export class ServiceCluster extends SimCluster {
  readonly simulatedAccess: SimulatedAccess;
  readonly gate: Gate | undefined;
  /** Its connections end with the thread of the clients. */
  readonly inspector: Inspector = { ask: (question) => this.#clientThread.ask(question), close: () => undefined };
  unavailableFaults: { readonly version?: string; readonly twins?: string; readonly file?: string };
  readonly calls: CallTrace | undefined;
  clientPrograms: RunningClients | undefined;
  readiness?: () => Promise<readonly Readiness[]>;
  readonly #records: NodeRecords | undefined;
  readonly #binaries: RunBinaries | undefined;
  readonly #request: DeployRequest;
  readonly #systems: HostSystems;
  readonly #service: SimulatedService;
  readonly #clientThread: SimulatedClients;
  readonly #checks: NodeChecks;
  readonly #undecided: readonly string[];
  readonly #unknownHosts: ReadonlySet<string>;
  readonly #supervisor: Supervisor;
  readonly #servers: RunServers;
  readonly #folders: RunFolders;
  readonly #migrated: Migrated | undefined;
  readonly #standIns: StandIns | undefined;
  /** The stored log files that come from simulated disks, each after the name of its node. */
  readonly #simulatedLogs = new Set<string>();
  #serverDisks: ServerDisks | undefined;
  #clientHosts: ClientHosts | undefined;
  #firstStarts: FirstStarts | undefined;
  #isStopped = false;
  #freshStarts = 0;

  /** Resolves when the service is ready for clients. */
  static async deploy(request: DeployRequest): Promise<ServiceCluster> {
    const binaries = await binariesFor(request);
    // Migrations are kept only while their files are the same, and those of unchanged programs are not watched.
    const migrated = binaries
      ? undefined
      : await migratedFor(request, (own, services, realFiles) =>
          ServiceCluster.#create(own, { realFiles }).#migrate(services),
        );
    const addons = new RefusedAddons();
    // Only the result of the migrations is kept.
    const snapshot = request.snapshot && {
      ...request.snapshot,
      atNs: Math.max(request.snapshot.atNs, migrated?.endNs ?? 0),
    };
    const cluster = ServiceCluster.#create({ ...request, snapshot }, { migrated, addons, binaries });
    try {
      // The clocks must not be behind the times in the data.
      if (migrated !== undefined) await cluster.#runUntil(migrated.endNs);
      for (const host of cluster.hosts.values()) if (host.hasFinished) host.reportState();
      await cluster.#driveStart(cluster.#start());
      if (cluster.clientPrograms !== undefined) await cluster.#driveStart(cluster.clientPrograms.start());
      addons.isStarting = false;
      cluster.#spareServers();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw errorOfStart(error, cluster.#service);
    }
  }

  static #create(request: DeployRequest, { migrated, realFiles, addons, binaries }: Beginning): ServiceCluster {
    const [program, { nodes }] = [serviceIn(request), request];
    const undecided = [...(migrated?.undecided ?? [])];
    const unknownHosts = new Set(migrated?.unknownHosts);
    const logPaths = logPathsOf(program);
    const systems = new HostSystems(
      nodes,
      logPaths &&
        request.onFileLine && {
          paths: logPaths,
          onLine: request.onFileLine,
          onFound: (node, path) => request.onLogPath?.(node, path, 'read'),
        },
      binaries && program.checksOverHttp ? new SegmentPool() : undefined,
      program.fileSystem,
    );
    for (const host of Object.keys(program.outside ?? {})) systems.addresses.add(host);
    const threads = new RunThreads(request.onThreadReuse, request.abandon, realFiles);
    const folders = binaries?.folders ?? new RunFolders(request, DIRECTORY, true);
    const gate = request.needsGate ? new Gate(request.onPartFailure) : undefined;
    const nodeAt = (address: string) => nodes.find((node) => address.endsWith(systems.addresses.of(node)));
    const servers = new RunServers({
      saved: migrated?.servers,
      onServer: request.onServer,
      gate,
      nodeAt,
      logs: logPaths,
      onLogPath: request.onLogPath,
      onRead: (path) => realFiles?.note(path),
    });
    const founders = binaries && (program.founders?.(nodes) ?? nodes);
    const service = new SimulatedService({
      founders,
      service: program,
      nodes,
      threads,
      folders,
      servers,
      binaries,
      mayBeDaemon: (node) => supervisor.mayBeDaemon(node),
      syncsPreparation: request.firstStart !== undefined,
      addresses: systems.addresses,
      hostOf: (incarnation) => systems.of(incarnation),
      record: request.observer?.serviceRecord?.bind(request.observer),
      stacksFromNs: request.observer?.stacksFromNs,
      undecided: (reason) => undecided.push(reason),
      serverFailed(node, reason) {
        // A server that cannot start has wrong options or is not installed, which the error of the start explains.
        if (addons?.isStarting !== false || request.onPartFailure === undefined) undecided.push(`${node} ${reason}`);
        else request.onPartFailure({ part: `the simulated server ${node}`, why: `it ${reason}` });
      },
      unknownHost(name) {
        if (unknownHosts.size < MAX_UNKNOWN_HOSTS) unknownHosts.add(printable(name.toLowerCase()));
      },
    });
    const supervisor = new Supervisor(
      program,
      request,
      program.services?.filter(({ name }) => migrated?.services.includes(name)),
    );
    const records = founders && new NodeRecords(supervisor, nodes, founders);
    const log = (node: NodeId, line: string): void => {
      request.log(node, line);
      const addon = addons?.neededIn(line);
      if (addon !== undefined) service.refuse(node, `needed ${addon}, which cannot be simulated`);
      // Each line begins with its time.
      const text = line.slice(line.indexOf(' ') + 1);
      supervisor.read(node, text);
      records?.read(node, text);
    };
    return new ServiceCluster(
      { ...request, log },
      {
        systems,
        service,
        undecided,
        unknownHosts,
        threads,
        folders,
        servers,
        supervisor,
        migrated,
        gate,
        binaries,
        records,
      },
    );
  }

  private constructor(request: DeployRequest, { systems, service, binaries, records, ...parts }: ClusterParts) {
    super(
      request,
      (incarnation) => {
        records?.started(incarnation.host.id);
        return service.start(incarnation);
      },
      { supervisor: records ?? parts.supervisor },
    );
    const { undecided, unknownHosts, threads, folders, servers, supervisor, migrated, gate } = parts;
    this.#folders = folders;
    this.#records = records;
    this.gate = gate;
    this.#binaries = binaries;
    this.calls = binaries?.calls;
    for (const { atNs, node, name } of request.signals ?? [])
      this.clock.at(atNs, () => commandsOn(this.hosts.get(node))?.signal(name));
    this.#supervisor = supervisor;
    this.#servers = servers;
    this.#migrated = migrated;
    const { origin, nodes, program } = request;
    this.faults = { ...this.faults, connection: systems.breaks };
    const hasVersions = program.kind === 'service' && program.upgraded !== undefined;
    if (hasVersions) this.faults = { ...this.faults, version: { install: (...chosen) => this.#install(...chosen) } };
    this.unavailableFaults = {
      ...NEVER_FOR_SERVICES,
      ...(!hasVersions && { version: 'the target file has no field upgrade' }),
    };
    if (origin === undefined) throw new Error('the clients of a service need the origin of its target');
    this.driver.awaitThreads = (timeNs) => threads.awaitTurns(timeNs);
    this.#request = request;
    this.#systems = systems;
    this.#service = service;
    this.#undecided = undecided;
    this.#unknownHosts = unknownHosts;
    this.#standIns = this.#openStandIns();
    systems.addresses.add(OBSERVER);
    if (binaries !== undefined) this.#addClientPrograms(binaries);
    const { clock, hosts } = this;
    const logs = program.kind === 'service' ? logPathsOf(program) : undefined;
    const own = { clock, hosts, logs, systems, service, clients: () => this.#clientThread, checks: () => this.#checks };
    const serviceNodes = binaries && records && new ServiceNodes({ ...own, binaries, records });
    const observer = { nodes, addresses: systems.addresses, host: systems.of(this.addObserver(OBSERVER)) };
    this.#clientThread = new SimulatedClients({
      ...observer,
      origin,
      threads,
      folders,
      undecided: (reason) => undecided.push(reason),
      answer: serviceNodes && ((asked) => serviceNodes.answer(asked)),
    });
    const clients = this.#clientThread;
    const isDirect = serviceIn(request).checksOverHttp === true;
    this.#checks = isDirect ? directChecks({ ...observer, service: serviceIn(request) }) : clients;
    if (!isDirect) clients.start();
    this.simulatedAccess = {
      invokeNemesis: (name, op) => clients.invokeNemesis(name, op),
      healNemesis: (name, failed) => clients.healNemesis(name, failed),
    };
    if (serviceNodes !== undefined) this.#offer(serviceNodes);
  }

  #addClientPrograms(binaries: RunBinaries): void {
    const [request, systems, { nodes, clock }] = [this.#request, this.#systems, this];
    const served = nodesWithClientPrograms(request.program, nodes);
    if (served.length === 0) return;
    const hosts = new ClientHosts({ nodes, systems, binaries, addClient: (...client) => this.addClient(...client) });
    const sites = served.map((node) => hosts.add(node));
    const addresses = contextOf(OBSERVER, { nodes, addresses: systems.addresses });
    this.#clientHosts = hosts;
    this.clientPrograms = new RunningClients({ service: serviceIn(request), request, clock, addresses, sites });
  }

  #offer(nodes: ServiceNodes): void {
    const { file: _, ...unavailable } = this.unavailableFaults;
    this.unavailableFaults = unavailable;
    const process = { ...offered(this.faults.process), threads: this.#binaries?.stalls };
    this.faults = { ...this.faults, file: nodes, process };
    this.readiness = () => nodes.readiness();
    this.simulatedAccess.finishNemesis = (name, isInterrupted) => nodes.finishNemesis(name, isInterrupted);
  }

  #openStandIns(): StandIns | undefined {
    const { program, random, observer, onPartFailure: onFailure } = this.#request;
    const outside = program.kind === 'service' ? program.outside : undefined;
    if (outside === undefined) return undefined;
    const { clock, gate } = this;
    const standIns = new StandIns({ outside, clock, gate, random: random.fork('outside'), offersTls: true, onFailure });
    const hosts = Object.keys(outside).map((host) => this.#systems.of(this.addObserver(host)));
    serveStandIns(standIns, hosts, observer?.serviceRecord?.bind(observer));
    this.faults = { ...this.faults, outside: standIns };
    return standIns;
  }

  watchCalls(listener: (call: OutsideCall) => void): void {
    this.#standIns?.watch(listener);
  }

  /** Starts only these services, saves what they leave, and stops. Undefined if the servers or files cannot be saved. */
  async #migrate(services: readonly ServiceStart[]): Promise<Migrated | undefined> {
    try {
      await this.#driveStart(this.#supervisor.startInOrder(this.#startControl(), services));
      if (this.#folders.hasChanges) return undefined;
      this.#servers.shutDown();
      for (let ms = 0; ms < SHUTDOWN_LIMIT_MS && !this.#servers.areShutDown; ms += POLL_MS.ready) {
        await this.#runUntil(this.clock.now() + POLL_MS.ready * NS_PER_MS);
      }
      const servers = this.#servers.save();
      const { crashes, undecided = [], unknownHosts = [] } = this.report();
      const [crash] = crashes;
      if (crash !== undefined) throw new StartFailure(...crashAtStart(crash));
      const once = services.flatMap(({ role, nodes }) => (role === 'once' ? nodes : []));
      const files = new Map(once.map((node) => [node, this.#systems.filesOf(node)?.image() ?? []]));
      const names = services.map(({ name }) => name);
      return servers && { services: names, endNs: this.clock.now(), servers, files, undecided, unknownHosts };
    } catch (error) {
      // The services may have needed each other's files, which the run itself can give them.
      if (this.#folders.hasChanges) return undefined;
      throw errorOfStart(error, this.#service);
    } finally {
      await this.stop();
    }
  }

  /** A start can take minutes of real time, so an interruption does not wait for its next check. */
  async #driveStart(start: Promise<void>): Promise<void> {
    const { signal, onStartClock } = this.#request;
    onStartClock?.(this.clock);
    let interrupt = (): void => undefined;
    const interrupted = new Promise<never>((_resolve, reject) => {
      interrupt = () => reject(new StartFailure('the start was interrupted'));
    });
    if (signal?.aborted === true) interrupt();
    signal?.addEventListener('abort', interrupt);
    try {
      await this.drive(Promise.race([start, interrupted]));
    } finally {
      signal?.removeEventListener('abort', interrupt);
    }
  }

  #runUntil(timeNs: number): Promise<void> {
    return this.drive(new Promise((resolve) => this.clock.at(timeNs, resolve)));
  }

  openClient(name: NodeId, opening: ClientOpening): AnyClient {
    const { addresses, breaks } = this.#systems;
    addresses.add(name);
    breaks.clients.add(name);
    const host = this.#systems.of(this.addClient(name, opening.node));
    return openClient(
      { service: serviceIn(this.#request), nodes: this.nodes, addresses, host },
      opening,
      this.#clientThread,
    );
  }

  async isReady(): Promise<boolean> {
    return (await this.#checks.complaint()) === undefined;
  }

  async startAfresh(): Promise<void> {
    this.#supervisor.reset();
    for (const host of this.hosts.values()) host.kill('kill');
    this.#keepLogs();
    setLogsAside(this.#request, ++this.#freshStarts);
    this.#erase();
    await this.#supervisor.start(this.#startControl(super.report().crashes.length)).catch((error: unknown) => {
      throw errorOfStart(error, this.#service);
    });
  }

  #erase(): void {
    for (const host of this.hosts.values()) host.kill('kill');
    for (const host of this.hosts.values()) this.#systems.deleteFiles(host);
    this.#servers.deleteData();
    this.#folders.erase();
    for (const node of this.nodes) this.#service.forget(node);
    this.#standIns?.forgetKeys();
  }

  #start(): Promise<void> {
    const { firstStart, random } = this.#request;
    if (firstStart === undefined) return this.#supervisor.start(this.#startControl());
    const [service, binaries] = [this.#service, this.#binaries];
    const starts = new FirstStarts(firstStart, {
      hosts: this.hosts,
      clock: this.clock,
      random: random.fork('first-start'),
      control: this.#startControl(),
      intercept: (interceptor) => offered(this.faults.event?.intercept?.(interceptor)),
      awaitStart: (control) => this.#supervisor.start(control),
      erase: () => this.#erase(),
      probeHalfOpenEnds: () => this.probeHalfOpenEnds(),
      // The preparation of another node may need this one, as a base backup does.
      mayCrash: (node) =>
        !this.#servers.nodes.includes(node) &&
        !service.installationOf(node).isFounding &&
        !this.nodes.some((one) => service.installationOf(one).isPreparing),
      doubts: () => this.#undecided.length + (binaries?.gaps.size ?? 0) + Number(binaries?.stuck !== undefined),
    });
    this.#firstStarts = starts;
    return starts.run().then(() => {
      this.faults = { ...this.faults, process: { ...offered(this.faults.process), firstStartCrashes: starts.crashes } };
    });
  }

  watchErrors(listener: (error: ClientError) => void): () => void {
    return this.#clientThread.watchErrors(listener);
  }

  async #install(node: NodeId, version: 'given' | 'other'): Promise<boolean> {
    const installation = this.#service.installationOf(node);
    if (installation.version === version || this.#records?.of(node).member.hasJoined === false) return false;
    installation.version = version;
    const host = this.hosts.get(node);
    host?.kill('kill');
    host?.start();
    return true;
  }

  /** A database server has one real directory, which can be neither damaged nor copied. */
  #spareServers(): void {
    const { twins: _twins, file: _file, disk, ...others } = this.faults;
    if (this.#servers.nodes.length === 0 || disk === undefined) return;
    this.#serverDisks = new ServerDisks(this.#servers.nodes, disk);
    this.faults = { ...others, disk: this.#serverDisks };
    this.unavailableFaults = {
      ...this.unavailableFaults,
      ...NEVER_FOR_SERVICES,
      twins: 'a database server cannot run twice on its data',
    };
  }

  probeHalfOpenEnds(only?: WhichEnds): readonly HalfOpenEnd[] {
    return this.#systems.breaks.probeHalfOpenEnds(only);
  }

  takeIneffectiveFaults(): readonly string[] {
    return this.#serverDisks?.takeIneffective() ?? [];
  }

  override view(): ClusterView {
    const { program } = this.#request;
    const services = program.kind === 'service' ? program.services : undefined;
    const realDisks = this.#serverDisks?.nodes;
    const view = super.view();
    const members = this.#records?.lastMembers(view.members);
    return {
      ...view,
      ...(members && { members }),
      ...viewOfNodes(this.nodes, services),
      ...(realDisks && { realDisks }),
    };
  }

  override report(): ClusterReport {
    const report = super.report();
    const { sparedFile } = this.#folders;
    const notReached = [
      ...(this.#serverDisks ? [this.#serverDisks.notReached] : []),
      ...(this.#binaries?.notReached ?? []),
      ...(this.#firstStarts?.notReached ?? []),
      ...(this.#folders.areShared ? [SHARED_FOLDERS] : []),
    ];
    return {
      ...report,
      counts: { ...report.counts, ...this.#supervisor.counts },
      undecided: [...this.#undecided, ...this.#folders.undecided],
      ...(sparedFile !== undefined && { sparedFile }),
      ...(this.#unknownHosts.size > 0 && { unknownHosts: [...this.#unknownHosts] }),
      ...(this.#serverDisks && { answers: this.#servers.answers() }),
      ...(notReached.length > 0 && { notReached }),
    };
  }

  protected override filesOf({ id, disk }: Host): DiskFiles {
    const image = this.#migrated?.files.get(id) ?? disk.fileSystem?.sparseImage() ?? [];
    const own = filesOfImage(image, serviceIn(this.#request).binaryUserOn?.(id) === undefined ? undefined : 0o700);
    return this.#folders.withShared(new Map([...own, ...this.#servers.filesOf(id)]));
  }

  override async stop(): Promise<void> {
    if (this.#isStopped) return;
    this.beforeStop();
    this.#isStopped = true;
    this.clientPrograms?.close();
    this.#keepLogs();
    this.#folders.erase();
    await super.stop();
    await Promise.all([this.#service.stop(), this.#clientThread.end(), this.#clientHosts?.end()]);
  }

  hasReportedLines(node: NodeId, path: string): boolean {
    return this.#simulatedLogs.has(join(node, pathBeforeSetAside(path)));
  }

  /** Copies the log files of the service to the stored run. */
  #keepLogs(): void {
    const { program, logFolder, nodes, abandon, onLogPath } = this.#request;
    this.#systems.flushLogs();
    if (program.kind !== 'service' || logFolder === undefined || abandon?.aborted === true) return;
    const entries = logPathsOf(program);
    if (entries === undefined) return;
    this.#servers.copyLogs(entries, logFolder, onLogPath);
    for (const node of nodes) {
      const image = this.#migrated?.files.get(node) ?? this.#systems.filesOf(node)?.image() ?? [];
      const paths = new LogPaths(entries);
      for (const path of paths) {
        const real = realPathIn(image, `${DIRECTORY}/${path}`);
        if (real === undefined) continue;
        onLogPath?.(node, path, 'read');
        for (const link of linksBelow(image, real))
          paths.onLink({ directory: DIRECTORY, entry: path, folder: real, ...link });
        for (const [file, content] of filesBelow(image, real)) {
          const name = join(node, path, file.slice(real.length));
          const copy = join(logFolder, name);
          mkdirSync(dirname(copy), { recursive: true });
          writeFileSync(copy, content);
          this.#simulatedLogs.add(name);
        }
      }
    }
  }

  #startControl(earlierCrashes = 0): StartControl {
    const { clock, hosts } = this;
    const [clients, checks, systems] = [this.#clientThread, this.#checks, this.#systems];
    const pollMs = this.#binaries === undefined ? POLL_MS : POLL_MS_OF_BINARIES;
    let lastComplaint: string | undefined;
    return {
      nodes: this.nodes,
      calmPollMs: this.#binaries !== undefined && this.#request.mayPollInTurns ? pollMs.status : undefined,
      async isReady() {
        lastComplaint = await checks.complaint();
        return lastComplaint === undefined;
      },
      complaint: async (named, waiting) =>
        named === undefined ? lastComplaint : clients.complaint(named.name, waiting),
      inTurn: this.#request.inTurn,
      setUp: (named) => clients.setUp(named?.name),
      status: (node) => checks.status(node).catch(() => undefined),
      nowMs: () => clock.now() / NS_PER_MS,
      pause: (before) => new Promise((resolve) => clock.at(clock.now() + pollMs[before] * NS_PER_MS, resolve)),
      running(node) {
        const host = hosts.get(node);
        const running = host?.incarnation?.node;
        if (host === undefined || running === undefined || !isServiceNode(running)) return undefined;
        return {
          incarnation: running,
          isPaused: () => host.paused,
          setStatus(status) {
            running.setStatus(status);
            host.reportState();
          },
        };
      },
      isStopped: () => this.#isStopped,
      start: (node) => hosts.get(node)?.start(),
      crash: () => super.report().crashes[earlierCrashes] ?? this.#binaries?.stuck ?? this.#folders.meeting,
      loopback(node, port) {
        const addresses = (systems.tcpOf(node)?.listeners.on(port) ?? []).map(({ address }) => address);
        return addresses.every(isLoopback) ? addresses[0] && loopbackComplaint(node, addresses[0], port) : undefined;
      },
      syncDisk: (node) => systems.filesOf(node)?.syncAll(),
    };
  }
}
