/**
 * Starts the processes of a node on this machine, on the network of that node. The files of a node are in its own
 * folder.
 */
import { mkdirSync, readdirSync, readlinkSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { cp, stat } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../../targets/runtime.ts';
import type { ServiceProcess } from '../../../targets/target.ts';
import { randomOf } from '../../core/random.ts';
import type { DeployRequest } from '../environment.ts';
import { pathWith } from '../executables.ts';
import { withPrimaryGroup } from '../launch/as-user.ts';
import { nodeVariables } from '../launch/node-variables.ts';
import { behindLink, copyOf } from '../log-path.ts';
import { type Child, type ChildSetup, ForkedChild, type StartedChild } from '../real/child.ts';
import type { Fabric } from '../real/fabric.ts';
import type { RunEntry } from '../real/leftovers.ts';
import { AbsentEntry } from '../real/log-copies.ts';
import { nodeClock } from '../real/machine.ts';
import type { NodeSetup } from '../real/node/messages.ts';
import { MARK_VARIABLE, NodeProcesses } from '../real/processes.ts';
import { nodeEntryPoint } from '../real/programs.ts';
import { commandOutput } from '../real/services.ts';
import type { DeploymentBase, MachineSetup } from '../real/site.ts';
import type { ClockChoice } from './clock.ts';
import type { DiskChoice, NodeDisk } from './disk/node-disk.ts';
import { isLauncher, VARIABLES, withFilter } from './disk/sync-launch.ts';
import { damageFile } from './file-damage.ts';

export interface LocalDeployment extends DeploymentBase {
  readonly fabric: Fabric;
  readonly clockChoice: ClockChoice;
  readonly diskChoice: DiskChoice;
  readonly entry: RunEntry;
  /** The processes of each node. Filled by `machineSetupOf`. */
  readonly processes: Map<NodeId, NodeProcesses>;
  /** Wraps a command so that the process is killed when the runner ends. */
  wrapCommand(command: readonly string[]): readonly string[];
}

/** `id` is a node, or a client program, which stays in the network of the runner. */
export function machineSetupOf(deployment: LocalDeployment, id: NodeId): MachineSetup {
  const { request, fabric, clockChoice, diskChoice, crashes, entry, wrapCommand } = deployment;
  const directory = deployment.directory(id);
  mkdirSync(directory, { recursive: true });
  const disk = diskChoice.ok ? diskChoice.disks.get(id) : undefined;
  const isNode = request.nodes.includes(id);
  const onNode: WrapCommand = isNode ? (words) => fabric.command(id, wrapCommand(words)) : wrapCommand;
  const services = new ServiceStarter(onNode, directory, disk);
  const mark = `${entry.run}/${id}`;
  const criteria = { mark: `${MARK_VARIABLE}=${mark}`, ...(isNode && fabric.processCriteria(id)) };
  const processes = new NodeProcesses(criteria, (found) =>
    entry.addProcesses(found.map(({ pid, name }) => ({ pid, name: `${id} ${name}` }))),
  );
  if (isNode) deployment.processes.set(id, processes);
  // The files of programs are on their simulated disks.
  const temporary = request.program.kind === 'service' ? entry.createTemporaryFolder() : undefined;
  const marked = (childSetup: ChildSetup): ChildSetup => ({
    ...childSetup,
    environment: {
      ...nodeVariables(id, temporary),
      ...pathOf(request, id),
      ...childSetup.environment,
      [MARK_VARIABLE]: mark,
    },
  });
  const register = <T extends Child>(child: T): T => {
    if (child.pid !== undefined) processes.add(child.pid);
    return child;
  };
  return {
    id,
    runClock: deployment.clock,
    clock: clockChoice.ok ? nodeClock(clockChoice.method, `${directory}-clock`, id, deployment) : undefined,
    disk,
    log: (line) => request.log(id, line),
    logSource: {
      scratch: entry.logFolderOf(id),
      directory,
      async copy(path, folder, onLink) {
        const { source, options } = copyOf(directory, path, onLink);
        try {
          // `cp` would skip a link that leads nowhere.
          await stat(source);
          await cp(source, join(folder, path), options);
        } catch (error) {
          const { code, path: failed, message } = error as NodeJS.ErrnoException;
          throw ['ENOENT', 'ENOTDIR', 'ELOOP'].includes(String(code)) && failed === source
            ? new AbsentEntry(message)
            : error;
        }
      },
    },
    onCrash: (crash) => crashes.push(crash),
    processControl: processes,
    async damageFile(damage, seed, pattern) {
      const { program } = request;
      const logs = program.kind === 'service' ? (program.logs ?? []) : [];
      const read = logs.map((path) => relative(realpathSync.native(directory), behindLink(join(directory, path))));
      const except = [...services.writtenFiles, ...read.map((path) => join(directory, path))];
      const what = await damageFile({ directory, except, pattern }, damage, randomOf(seed).fork(id));
      // Otherwise a power failure would repair the file.
      await disk?.syncAll();
      return what;
    },
    reportIneffective: (why) => deployment.ineffectiveFaults.push(why),
    run: ([binary = '', ...parameters]) =>
      commandOutput((childSetup) => {
        const process = { name: 'command', command: [binary, ...parameters], environment: {}, files: [] } as const;
        return register(services.start(process, marked(childSetup)).child);
      }),
    startProgram: (setup, childSetup) => register(startProgram(onNode, setup, marked(childSetup))),
    startService: (process, childSetup) => {
      const started = services.start(process, marked(childSetup));
      register(started.child);
      return started;
    },
    async renew(data) {
      services.renew(data);
      if (data === 'deleted' && temporary) empty(temporary);
    },
  };
}

/** Debian does not put the programs of PostgreSQL on the PATH. */
function pathOf({ program }: DeployRequest, node: NodeId): { readonly PATH?: string } {
  if (program.kind !== 'service') return {};
  const use = program.services?.find(({ nodes }) => nodes.includes(node))?.use;
  const binary = program.binaries.find(({ name }) => name === use);
  return binary === undefined ? {} : { PATH: pathWith(binary) };
}

/** Wraps a command so that it runs on the network of the node. */
type WrapCommand = (command: readonly string[]) => readonly string[];

function startProgram(onNode: WrapCommand, setup: NodeSetup, { environment, ...childSetup }: ChildSetup): Child {
  // NODE_OPTIONS is meant for the harness: a file preloaded into the nodes would become part of the system under test.
  const { NODE_OPTIONS: _, ...inherited } = process.env as { readonly [name: string]: string };
  return new ForkedChild({
    ...childSetup,
    command: onNode([process.execPath, nodeEntryPoint(setup), JSON.stringify(setup)]),
    environment: { ...inherited, ...environment },
    hasChannel: true,
  });
}

/** Starts the processes of one service node, and writes their files before the first start. */
class ServiceStarter {
  readonly #onNode: WrapCommand;
  readonly #directory: string;
  readonly #disk: NodeDisk | undefined;
  readonly #started = new Set<string>();
  /** Absolute paths of configuration files. */
  readonly writtenFiles = new Set<string>();

  constructor(onNode: WrapCommand, directory: string, disk: NodeDisk | undefined) {
    this.#onNode = onNode;
    this.#directory = directory;
    this.#disk = disk;
  }

  start(
    { name, command, files, workingDirectory }: ServiceProcess,
    { environment, ...childSetup }: ChildSetup,
  ): StartedChild {
    if (!this.#started.has(name)) {
      writeFiles(files, this.#directory);
      for (const { path } of files) this.writtenFiles.add(join(this.#directory, path));
      void this.#disk?.syncAll();
    }
    this.#started.add(name);
    const [words, PATH] = [withPrimaryGroup(command), process.env.PATH ?? ''];
    const variables = { PATH, ...environment };
    const isFiltered = this.#disk?.syncs === 'seen';
    const child = new ForkedChild({
      ...childSetup,
      command: this.#onNode(isFiltered ? withFilter(this.#directory, words) : words),
      environment: isFiltered
        ? { PATH, [MARK_VARIABLE]: environment[MARK_VARIABLE] ?? '', [VARIABLES]: JSON.stringify(variables) }
        : variables,
      hasChannel: false,
      directory: workingDirectory ?? this.#directory,
    });
    return { child, ready: waitForExec(child) };
  }

  /** The next start of each process writes its files again. */
  renew(data: 'kept' | 'deleted'): void {
    this.#started.clear();
    if (data === 'deleted') empty(this.#directory);
  }
}

function empty(folder: string): void {
  for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true });
}

function writeFiles(files: ServiceProcess['files'], directory: string): void {
  for (const { path, text } of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o600 });
  }
}

const EXEC_TIMEOUT_MS = 2000;
/** Commands that start another program by an exec. */
const WRAPPERS = new Set(['nsenter', 'setpriv', 'unshare']);
/** Waits until the process runs the program itself. Until then its id belongs to one of the wrappers. */
async function waitForExec(child: Child): Promise<void> {
  const deadline = performance.now() + EXEC_TIMEOUT_MS;
  while (child.isAlive && isWrapper(child.pid) && performance.now() < deadline) await sleep(2);
}

function isWrapper(pid: number | undefined): boolean {
  try {
    return WRAPPERS.has(basename(readlinkSync(`/proc/${pid}/exe`))) || isLauncher(pid);
  } catch {
    return false;
  }
}
