/**
 * Runs a service in the simulation: each of its Node.js processes has a thread, and each node a host with TCP and a
 * disk. The clients, and the requests of the harness for readiness and status, have a thread of their own.
 */

import { posix } from 'node:path';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { NodeStatus, RunningNode, Service, ServiceContext, ServiceProcess } from '../../../../targets/target.ts';
import { StartFailure } from '../../../core/errors.ts';
import { type NodeStep, nodeStepsOf, type Step } from '../../launch/node-steps.ts';
import { nodeVariables } from '../../launch/node-variables.ts';
import { NO_STATUS } from '../../launch/status-polls.ts';
import type { ProcessRecord, ServiceRecord } from '../../service-records.ts';
import { HOME } from '../../snapshot.ts';
import type { NodeCommands } from '../binaries/node-commands.ts';
import type { RunBinaries } from '../binaries/run-binaries.ts';
import type { Host, HostedNode, Incarnation } from '../host.ts';
import { isLoopback } from '../os/bindings.ts';
import { filesBelow } from '../os/file-image.ts';
import { ProcessEnded } from '../os/process-ended.ts';
import type { ProcessHost } from '../os/process-host.ts';
import type { RunFolders } from '../os/run-folders.ts';
import { temporaryFolderOf } from '../os/shared-disk.ts';
import type { StartOptions } from '../process/protocol.ts';
import { type ProcessEnvironment, SimulatedProcess } from '../process/simulated-process.ts';
import type { RunThreads } from '../process/thread-pool.ts';
import type { NodeFiles } from '../server/folders.ts';
import type { NodeProcess, RunServers } from '../server/run-servers.ts';
import { Installation } from './installation.ts';

/** The working directory of every node. Each node has its own, because each has its own disk. */
export const DIRECTORY = HOME;

/** The entries of `logs` as the simulated disk names them: `./app.log` is `app.log`, and `logs/` is `logs`. Those outside of the directory are left out. */
export const logPathsOf = ({ logs }: Pick<Service, 'logs'>): readonly string[] | undefined =>
  logs
    ?.map((entry) => posix.relative(DIRECTORY, posix.join(DIRECTORY, entry)))
    .filter((path) => !/^\.\.(?:\/|$)/.test(path));

export interface ServiceOptions {
  readonly service: Service;
  readonly nodes: readonly NodeId[];
  /** Default: all nodes. */
  readonly founders?: readonly NodeId[] | undefined;
  readonly threads: RunThreads;
  readonly folders: RunFolders;
  readonly servers: RunServers;
  /** Present if some nodes run unchanged programs. */
  readonly binaries?: RunBinaries | undefined;
  mayBeDaemon?(node: NodeId): boolean;
  /** Whether the files of `local.prepare` are durable as soon as it ends. */
  readonly syncsPreparation?: boolean;
  readonly addresses: HostAddresses;
  /** Gives a host its operating system. */
  hostOf(incarnation: Incarnation): ProcessHost;
  undecided(reason: string): void;
  /** As `undecided`, for a database server. It has worked until now. */
  serverFailed(node: NodeId, reason: string): void;
  unknownHost(name: string): void;
  /** If present, the processes record their requests and the lines of code that send messages. */
  readonly record?: ((record: ServiceRecord) => void) | undefined;
  readonly stacksFromNs?: number | undefined;
}

/** The addresses of simulated hosts. Clients get one when they are created. */
export class HostAddresses {
  readonly #byName = new Map<NodeId, string>();
  readonly #byAddress = new Map<string, NodeId>();

  add(host: NodeId): void {
    const index = this.#byName.size + 1;
    const address = `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}`;
    this.#byName.set(host, address);
    this.#byAddress.set(address, host);
  }

  of(host: NodeId): string {
    const address = this.#byName.get(host);
    if (address === undefined) throw new Error(`the host ${host} has no address`);
    return address;
  }

  /** Finds a host by its name or address. */
  find(name: string): NodeId | undefined {
    return this.#byName.has(name) ? name : this.#byAddress.get(name);
  }

  all(): { readonly [name: string]: string } {
    return Object.fromEntries(this.#byName);
  }
}

/** The processes of one node, from their start to their end. */
export interface ServiceNode extends HostedNode {
  setStatus(status: NodeStatus | undefined): void;
  /** Present while unchanged programs run. */
  commands(): NodeCommands | undefined;
  end(): Promise<void>;
}

export const isServiceNode = (node: RunningNode): node is ServiceNode => 'setStatus' in node;

export function commandsOn(host: Host | undefined): NodeCommands | undefined {
  const running = host?.incarnation?.node;
  return running !== undefined && isServiceNode(running) ? running.commands() : undefined;
}

const AS_UNCHANGED = 'To simulate it as an unchanged server instead, add "unchangedServer: true" to the target';

export class SimulatedService {
  /** The first call of a Node.js program that was refused, with the advice. */
  refusal: string | undefined;
  readonly #options: ServiceOptions;
  readonly #installations = new Map<NodeId, Installation>();
  readonly #ending = new Set<Promise<void>>();
  /** A restarted process has a new number, so that it does not take a lock file for its own. */
  #nextProcessId = 1000;
  /** The processes that each node has started last. */
  readonly #started = new Map<NodeId, { incarnation: Incarnation; processIds: readonly number[] }>();
  #recorders = 0;

  constructor(options: ServiceOptions) {
    this.#options = options;
  }

  /** `reason` is a clause about what a Node.js program of the node has needed. */
  refuse(node: NodeId, reason: string): void {
    const refusal = `${node} ${reason}. ${AS_UNCHANGED}`;
    this.refusal ??= refusal;
    this.#options.undecided(refusal);
  }

  installationOf(node: NodeId): Installation {
    const { service, founders: members } = this.#options;
    return this.#installations.getOrInsertComputed(
      node,
      () => new Installation(service, { ...contextOf(node, this.#options), ...(members && { members }) }),
    );
  }

  /** Its next start is its first one. */
  forget(node: NodeId): void {
    this.#installations.delete(node);
  }

  /** Starts the processes of a node. */
  start(incarnation: Incarnation): ServiceNode {
    const node = incarnation.host.id;
    const { servers } = this.#options;
    const { preparation, processes } = this.installationOf(node).nextStart();
    const running = new Map<number, NodeProcess>();
    const finished: Promise<void>[] = [];
    /** After a SIGTERM: the number of processes that still run. */
    let terminating: number | undefined;
    let commands: NodeCommands | undefined;
    const run = (together: readonly ServiceProcess[], exited: (name: string) => ProcessEnvironment['exited']): void => {
      this.#writeFiles(incarnation, together);
      if (commands !== undefined) finished.push(commands.end());
      commands = this.#runUnchanged(incarnation, together, { exited, isPreparation: together !== processes });
      if (commands !== undefined) return;
      const numbered = together.map((process) => [this.#nextProcessId++, process] as const);
      const processIds = numbered.map(([processId]) => processId);
      this.#started.set(node, { incarnation, processIds });
      const signal = (processId: number, name: string): void =>
        incarnation.handleAfter(0, () => running.get(processId)?.deliver(['signal', name]));
      // The programs of a script such as `node migrate.js && node server.js` run one after the other.
      const runSteps = (processId: number, name: string, [step, ...later]: readonly Step[]): void => {
        if (step === undefined) return;
        const onExit: ProcessEnvironment['exited'] = (code, error) => {
          if (code !== 0 || later.length === 0 || terminating !== undefined) exited(name)(code, error);
          else incarnation.handleAfter(0, () => runSteps(processId, name, later));
        };
        const before = running.get(processId);
        if (before !== undefined) finished.push(before.end());
        const record = this.#recorderOf(incarnation);
        const environment = { ...this.#environmentOf(incarnation), signal, exited: onExit, record };
        const random = incarnation.runtime.random.fork(name);
        const files = () => this.#filesOf(incarnation);
        const undecided = (reason: string) => this.#options.serverFailed(node, reason);
        const started =
          'server' in step
            ? servers.processOf(step, { node, name, processId, random, files }, { ...environment, undecided })
            : new SimulatedProcess(
                { ...this.#startOptions(incarnation, step), processId, processIds },
                environment,
                random,
              );
        running.set(processId, started);
        started.start();
      };
      for (const [processId, process] of numbered) runSteps(processId, process.name, stepsOf(node, process));
    };
    const runAll = (): void =>
      run(processes, (name) => (code, error, headline) => {
        if (terminating !== undefined && --terminating > 0) return;
        const plain = `${name} ended with exit code ${code}`;
        throw new ProcessEnded(error ?? plain, code, commands && plain, headline);
      });
    // Not during this call, because the caller must know the node before one of its processes can crash.
    if (preparation === undefined) incarnation.handleAfter(0, runAll);
    else {
      incarnation.handleAfter(0, () =>
        run([preparation], () => (code, error) => {
          if (code !== 0)
            throw new ProcessEnded(`local.prepare failed with exit code ${code}${error ? `: ${error}` : ''}`);
          this.#endPreparation(incarnation);
          incarnation.handleAfter(0, runAll);
        }),
      );
    }
    let status: NodeStatus | undefined;
    return {
      status: () => status ?? NO_STATUS,
      setStatus: (value) => {
        status = value;
      },
      commands: () => commands,
      stacks: () => commands?.stacks() ?? [],
      stopInCode: (stop) => {
        for (const process of running.values()) if (process instanceof SimulatedProcess) process.stop = stop;
      },
      terminate: () => {
        terminating = processes.length;
        commands?.terminate();
        for (const process of running.values()) process.deliver(['signal', 'SIGTERM']);
      },
      end: async () => {
        const ended = Promise.all([
          ...finished,
          commands?.end(),
          ...[...running.values()].map((process) => process.end()),
        ]).then(() => undefined);
        this.#ending.add(ended);
        await ended;
        this.#ending.delete(ended);
      },
    };
  }

  #endPreparation(incarnation: Incarnation): void {
    this.installationOf(incarnation.host.id).isPreparing = false;
    if (this.#options.syncsPreparation) this.#options.hostOf(incarnation).files.syncAll();
  }

  /** Undefined for a node whose programs run in threads, or as servers behind the gate. */
  #runUnchanged(
    incarnation: Incarnation,
    processes: readonly ServiceProcess[],
    { exited, isPreparation }: { exited(name: string): ProcessEnvironment['exited']; isPreparation: boolean },
  ): NodeCommands | undefined {
    const { service, binaries, addresses, mayBeDaemon } = this.#options;
    const { host, runtime } = incarnation;
    const userName = service.binaryUserOn?.(host.id);
    if (userName === undefined || binaries === undefined) return undefined;
    const named = [...this.#options.nodes, ...Object.keys(service.outside ?? {})];
    const commands = binaries.boot({
      userName,
      network: this.#environmentOf(incarnation),
      hosts: Object.fromEntries(named.map((name) => [name, addresses.of(name)])),
      random: runtime.random.fork(isPreparation ? 'preparation' : 'programs'),
    });
    for (const { name, ...process } of processes) {
      commands.start(process, {
        mayBeDaemon: !isPreparation && mayBeDaemon?.(host.id) !== false,
        print: (line) => runtime.log(processes.length > 1 ? `${name}: ${line}` : line),
        ended: ({ code, how, output }) => {
          const headline = `${name} ended unexpectedly (${how})`;
          exited(name)(code, isPreparation ? output : `${headline}: ${output}`, headline);
        },
      });
    }
    return commands;
  }

  /** Writes them before the first of the processes starts, because it may read the files of the others. */
  #writeFiles(incarnation: Incarnation, processes: readonly ServiceProcess[]): void {
    const { files } = this.#options.hostOf(incarnation);
    const paths = this.#options.service.binaryUserOn?.(incarnation.host.id) && this.#options.binaries?.paths;
    const installation = this.installationOf(incarnation.host.id);
    for (const { path, text } of processes.flatMap((process) => installation.takeFiles(process)))
      files.write(`${DIRECTORY}/${path}`, paths ? paths.shown(text) : text);
  }

  #filesOf(incarnation: Incarnation): NodeFiles {
    const found = filesBelow(this.#options.hostOf(incarnation).files.image(), DIRECTORY);
    return { directory: DIRECTORY, files: found.map(([path, content]) => [path.slice(DIRECTORY.length + 1), content]) };
  }

  #environmentOf(incarnation: Incarnation): Omit<ProcessEnvironment, 'exited'> {
    const { addresses, undecided, unknownHost, hostOf, threads, folders } = this.#options;
    const system = hostOf(incarnation);
    return {
      threads,
      folders,
      hostOf: () => system,
      hostNamed: (name) => addresses.find(name),
      addressOf: (name) => addresses.of(name),
      undecided: (reason) => undecided(`${incarnation.host.id} ${reason}`),
      refused: (reason) => this.refuse(incarnation.host.id, reason),
      unknownHost,
      isRunning: (processId) =>
        this.#started.values().some((one) => !one.incarnation.retired && one.processIds.includes(processId)),
    };
  }

  #startOptions(incarnation: Incarnation, step: NodeStep): Omit<StartOptions, 'processId' | 'processIds'> {
    const { addresses, hostOf, stacksFromNs = 0 } = this.#options;
    const { host, runtime } = incarnation;
    return {
      ...step,
      environment: { ...nodeVariables(host.id, temporaryFolderOf(host.id)), ...step.environment },
      hostName: host.id,
      hosts: addresses.all(),
      standIns: Object.keys(this.#options.service.outside ?? {}),
      seed: runtime.random.int(2 ** 31),
      files: hostOf(incarnation).files.image(),
      directory: DIRECTORY,
      ...(this.#options.record && { isRecorded: true, stacksAfterNs: stacksFromNs - host.context.scheduler.now }),
    };
  }

  /** Adds what a process does not know about its records. */
  #recorderOf({ host }: Incarnation): (record: ProcessRecord) => void {
    const process = ++this.#recorders;
    return (record) => {
      const address = 'address' in record ? record.address.replace(/^::ffff:/, '') : undefined;
      const peer = address && (isLoopback(address) ? host.id : (this.#options.addresses.find(address) ?? address));
      this.#options.record?.({ timeNs: host.context.scheduler.now, node: host.id, process, peer, record });
    };
  }

  /** Waits until all processes have ended. */
  async stop(): Promise<void> {
    await Promise.all([...this.#ending, this.#options.servers.stop()]);
  }
}

export function contextOf(
  node: NodeId,
  { nodes, addresses }: Pick<ServiceOptions, 'nodes' | 'addresses'>,
): ServiceContext {
  const listen = (of: NodeId, port: number) => ({ host: addresses.of(of), port });
  return { node, nodes, listen, route: (_from, to, port) => listen(to, port), directory: () => DIRECTORY };
}

function stepsOf(node: NodeId, process: ServiceProcess): readonly Step[] {
  const found = nodeStepsOf(process);
  if ('steps' in found) return found.steps;
  throw new StartFailure(`${node} runs ${process.command.join(' ')}, ${found.obstacle}: choose --env local`);
}
