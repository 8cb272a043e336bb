/** Starts the processes of a node on its machine, in a directory within the folder of the run. */
import { posix } from 'node:path';
import type { NodeId } from '../../../targets/runtime.ts';
import type { ServiceProcess } from '../../../targets/target.ts';
import { nodeVariables } from '../launch/node-variables.ts';
import type { ChildSetup, StartedChild } from '../real/child.ts';
import type { RunEntry } from '../real/leftovers.ts';
import { commandOutput } from '../real/services.ts';
import type { DeploymentBase, MachineSetup } from '../real/site.ts';
import { quoted, quotedAll, TEMPORARY } from './agent.ts';
import { unlessLost } from './channel.ts';
import { HostClock } from './clock.ts';
import type { Exposure } from './exposure.ts';
import type { RemoteMachine } from './machines.ts';
import { NodeUsers } from './node-user.ts';
import { RemoteProcesses } from './processes.ts';
import type { RemotePrograms } from './programs.ts';
import { download, type ProjectCopy } from './transfer.ts';

export interface RemoteNode {
  readonly id: NodeId;
  readonly machine: RemoteMachine;
  readonly copy: ProjectCopy;
  readonly programs: RemotePrograms;
  readonly isBuiltIn: boolean;
  readonly exposure: Exposure;
}

export function machineSetupOf(
  deployment: DeploymentBase,
  node: RemoteNode,
  setsClock: boolean,
  entry: RunEntry,
): MachineSetup {
  const { id } = node;
  const { channel } = node.machine;
  const directory = deployment.directory(id);
  const processes = new RemoteProcesses(channel);
  const started = new Set<string>();
  const reportIneffective = (why: string): void => void deployment.ineffectiveFaults.push(why);
  const users = new NodeUsers({
    ...node,
    directory,
    path: node.programs.path,
    onRoot: (why) => node.exposure.root(why),
  });
  const start = (process: ServiceProcess, { environment, onLine }: ChildSetup, by?: NodeUsers): StartedChild => {
    const files = started.has(process.name) ? [] : process.files;
    started.add(process.name);
    return processes.start(() => startScript(node, { ...process, files, environment }, directory, by), onLine);
  };
  return {
    id,
    runClock: deployment.clock,
    clock: setsClock ? new HostClock(channel, reportIneffective) : undefined,
    log: (line) => deployment.request.log(id, line),
    logSource: {
      scratch: entry.logFolderOf(id),
      copy: (path, to, onLink) => download(channel, path, { from: directory, to, onLink }),
    },
    onCrash(crash) {
      // Nobody knows what has become of the processes of a lost machine.
      if (channel.loss === undefined) deployment.crashes.push(crash);
    },
    processControl: processes,
    reportIneffective,
    run: ([program = '', ...words]) =>
      commandOutput((childSetup) => {
        const process = { name: 'command', command: [program, ...words], environment: {}, files: [] } as const;
        // The commands of a nemesis may need root.
        return start(process, childSetup).child;
      }),
    startProgram() {
      throw new Error('the environment ssh runs only services; the plan should have refused this target');
    },
    startService: (process, childSetup) => start(process, childSetup, users),
    async renew(data) {
      started.clear();
      if (data === 'deleted') await unlessLost(channel.run(`rm -rf ${quoted(directory)}`), '');
    },
  };
}

async function startScript(
  { id, machine, copy, programs }: RemoteNode,
  process: ServiceProcess,
  directory: string,
  users: NodeUsers | undefined,
): Promise<string> {
  const { command, environment, files, workingDirectory = directory } = process;
  const texts = [workingDirectory, ...Object.values(environment), ...files.map(({ text }) => text)];
  const withCopies = await copy.provide({ command, texts });
  const words = command.map(withCopies);
  const user = (await users?.of(words)) ?? { command: words, prefix: [], handOver: [] };
  // The user writes its files, so that a link in its directory leads nowhere else.
  const asUser = quotedAll(user.prefix);
  const writes = files.map(({ path, text }) => {
    const file = posix.join(directory, path);
    return `${asUser} mkdir -p ${quoted(posix.dirname(file))} && (umask 077 && printf %s ${quoted(withCopies(text))} | ${asUser} tee ${quoted(file)} >/dev/null)`;
  });
  const variables = [
    `PATH=${programs.path}`,
    ...Object.entries(nodeVariables(id, `${machine.channel.folder}${TEMPORARY}`)).map((pair) => pair.join('=')),
    ...Object.entries(environment).map(([name, value]) => `${name}=${withCopies(value)}`),
  ];
  return [
    `mkdir -p ${quoted(directory)}`,
    ...user.handOver,
    ...writes,
    `cd ${quoted(withCopies(workingDirectory))}`,
    `launch ${quotedAll(variables)} "$setsid" -- ${quotedAll([...user.prefix, ...user.command])}`,
  ].join(' && ');
}
