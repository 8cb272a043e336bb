/** Starts the processes of nodes in containers, and sets their clocks. */
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Headers } from 'tar-fs';
import type { NodeId } from '../../../targets/runtime.ts';
import type { ServiceContainer, ServiceProcess } from '../../../targets/target.ts';
import { variablesOfContainer } from '../../core/variables.ts';
import type { ProgramOrigin } from '../environment.ts';
import type { NodeDisk } from '../local/disk/node-disk.ts';
import { OF_THE_READER } from '../log-path.ts';
import { userFileClosure } from '../real/closure.ts';
import type { RunEntry } from '../real/leftovers.ts';
import { AbsentEntry, type LogSource } from '../real/log-copies.ts';
import { nodeClock } from '../real/machine.ts';
import { PROGRAM_PORT } from '../real/programs.ts';
import { parseTcpTable } from '../real/reach.ts';
import type { DeploymentBase, MachineSetup } from '../real/site.ts';
import type { ContainerClocks } from './clock.ts';
import type { ContainerSpec } from './containers.ts';
import { fillDisk } from './disks.ts';
import type { Engine, EngineRun } from './engine.ts';
import { engineErrorText, IN_IMAGE, NODE_MAIN, USER_FILE_MAIN } from './images.ts';
import { type Holder, renewVolume, volumeOf } from './network.ts';
import { containerSetup } from './node/stdio.ts';
import { ContainerProcesses, NodeContainer } from './node-container.ts';

export interface ContainerDeployment {
  readonly base: DeploymentBase;
  readonly engine: Engine;
  readonly run: EngineRun;
  readonly entry: RunEntry;
  readonly holders: ReadonlyMap<NodeId, Holder>;
  readonly clocks: ContainerClocks;
  /** The image of a node, and how its processes run in it. */
  containerAt(node: NodeId): Pick<ServiceContainer, 'directory' | 'image'> & Partial<ServiceContainer>;
  /** The disks of the nodes, if the faults of disks are possible for this service. */
  readonly disks: ReadonlyMap<NodeId, NodeDisk>;
  /** The first container of each node, from which logs are copied. */
  readonly logContainers: Map<NodeId, NodeContainer>;
}

/** Gives the file or folder at the top of an archive another name. */
function renamedTo(name: string): (header: Headers) => Headers {
  const rename = (path: string): string => path.replace(/^[^/]+/, () => name);
  return (header) => {
    const { linkname } = header as Member;
    return {
      ...header,
      name: rename(header.name),
      ...(header.type === 'link' && linkname && { linkname: rename(linkname) }),
    };
  };
}

type Member = Headers & { readonly linkname?: string };

/** Skips symbolic links and pipes, which would end the extraction or replace the copy of another entry. */
function skipper(onLink: (name: string, target: string) => void): (path: string, member?: Member) => boolean {
  const skipped = new Map<string, Member>();
  return (_, member) => {
    if (member === undefined) return true;
    // A hard link is another name of an earlier member.
    const { type, linkname = '' } = (member.type === 'link' && skipped.get(member.linkname ?? '')) || member;
    if (type === 'file' || type === 'directory' || type === 'link') return false;
    if (type === 'symlink') onLink(member.name.split('/').slice(1).join('/'), linkname);
    skipped.set(member.name, member);
    return true;
  };
}

/** The container may have ended. */
const logSourceOf = ({ base, entry, logContainers }: ContainerDeployment, id: NodeId): LogSource => ({
  scratch: entry.logFolderOf(id),
  isReachable: () => logContainers.has(id),
  async copy(path, folder, onLink) {
    const { extract } = await import('tar-fs');
    try {
      const [container, named] = [logContainers.get(id), `${base.directory(id)}/${path}`];
      if (container === undefined) return;
      const linked = await container.linkTargetOf(named);
      if (linked !== undefined && OF_THE_READER.test(linked)) return;
      const where = { directory: base.directory(id), entry: path, folder: linked ?? named };
      const ignore = skipper((name, target) => onLink({ ...where, name, target }));
      const options = { ignore, ...(linked !== undefined && { map: renamedTo(basename(path)) }) };
      await pipeline(await container.archive(linked ?? named), extract(join(folder, dirname(path)), options));
    } catch (error) {
      const isAbsent = (error as { readonly statusCode?: number }).statusCode === 404;
      throw new (isAbsent ? AbsentEntry : Error)(engineErrorText(error));
    }
  },
});

export const PROGRAM_CONTAINER = { directory: '/data', ports: [PROGRAM_PORT] } as const;

export function machineSetupOf(deployment: ContainerDeployment, id: NodeId): MachineSetup {
  const { base, clocks } = deployment;
  const holder = deployment.holders.get(id);
  if (holder === undefined) throw new Error(`node ${id} has no holder`);
  const disk = deployment.disks.get(id);
  const containers = new Map<string, NodeContainer>();
  const processes = new ContainerProcesses(() => countUnread(holder));
  const containerOf = (name: string, make: () => NodeContainer): NodeContainer => {
    const container = containers.getOrInsertComputed(name, () => make());
    if (!deployment.logContainers.has(id)) deployment.logContainers.set(id, container);
    return container;
  };
  return {
    id,
    runClock: base.clock,
    clock: clocks.ok ? nodeClock(clocks.methodFor(holder), '', id, base) : undefined,
    disk,
    log: (line) => base.request.log(id, line),
    logSource: logSourceOf(deployment, id),
    onCrash: (crash) => base.crashes.push(crash),
    processControl: processes,
    reportIneffective: (why) => base.ineffectiveFaults.push(why),
    run(words) {
      const running = [...containers.values()].find(({ isRunning }) => isRunning);
      return running === undefined ? Promise.reject(new Error(`node ${id} is down`)) : running.run(words);
    },
    startProgram: (setup, childSetup) => {
      const container = containerOf('node', () => programContainer(deployment, id, holder));
      const inside = { ...setup, origin: originInImage(setup.origin) };
      return processes.add(container.start(childSetup, `${JSON.stringify(containerSetup(inside))}\n`));
    },
    startService: (process, childSetup) => {
      // The other version has its own image, and therefore its own container on the same directory.
      const ofVersion = process.image === undefined ? process.name : `${process.name}-upgraded`;
      // So has the founding start, because the command of a container cannot change. It has written the files.
      const founder = `${process.name}-founding`;
      const name = process.founding === undefined ? ofVersion : founder;
      const files = containers.has(founder) ? [] : process.files;
      const isNew = !containers.has(name);
      const container = containerOf(name, () =>
        serviceContainer(deployment, id, { holder, process: { ...process, name, files } }),
      );
      const child = processes.add(container.start(childSetup));
      // A power failure must not take away the configuration.
      if (isNew) void child.ready.then(() => disk?.syncAll());
      return { child, ready: child.ready };
    },
    async renew(data) {
      await Promise.all([...containers.values()].map((container) => container.remove()));
      containers.clear();
      deployment.logContainers.delete(id);
      if (data === 'kept') return;
      if (disk === undefined) await renewVolume(deployment.engine.docker, deployment.run, id);
      else await fillDisk(disk.directory, { ...deployment, ...deployment.containerAt(id) });
    },
  };
}

/** The user's file has another path in the image. */
function originInImage(origin: ProgramOrigin): ProgramOrigin {
  if (!('file' in origin)) return origin;
  const [first] = userFileClosure(origin.file);
  return { ...origin, file: `${IN_IMAGE.app}/${first?.path}` };
}

function programContainer(
  { base, engine, run, containerAt }: ContainerDeployment,
  id: NodeId,
  holder: Holder,
): NodeContainer {
  const { origin = {} } = base.request;
  const isUserFile = 'file' in origin;
  const spec = {
    ...commonSpec(run, id, holder),
    image: containerAt(id).image,
    name: `${run.name}-${id}`,
    entrypoint: ['node', `${IN_IMAGE.app}/dist/${isUserFile ? USER_FILE_MAIN : NODE_MAIN}`],
    environment: isUserFile ? variablesOfContainer(String(origin.file)) : {},
    // No more rights than an ordinary user.
    capabilities: [],
    volume: { name: volumeOf(run, id), at: PROGRAM_CONTAINER.directory },
  };
  return new NodeContainer({ docker: engine.docker, spec });
}

interface ServicePart {
  readonly holder: Holder;
  readonly process: ServiceProcess;
}

function serviceContainer(
  deployment: ContainerDeployment,
  id: NodeId,
  { holder, process }: ServicePart,
): NodeContainer {
  const { engine, run } = deployment;
  const { image, directory, entrypoint = 'replaced', user } = deployment.containerAt(id);
  const spec = {
    ...commonSpec(run, id, holder),
    image: process.image ?? image,
    name: `${run.name}-${id}-${process.name}`,
    ...(entrypoint === 'replaced' ? { entrypoint: process.command } : {}),
    ...(entrypoint === 'given' ? { command: process.command } : {}),
    user,
    volume: { name: deployment.disks.get(id)?.directory ?? volumeOf(run, id), at: directory },
    files: process.files.map(({ path, text }) => ({ path: `${directory}/${path}`, text })),
  };
  return new NodeContainer({ docker: engine.docker, spec });
}

const commonSpec = (run: EngineRun, id: NodeId, { id: holder }: Holder): Pick<ContainerSpec, 'labels' | 'network'> => ({
  labels: run.labels(id),
  network: `container:${holder}`,
});

/** Number of connections of the node with unread data. */
async function countUnread(holder: Holder): Promise<number> {
  const table = await holder.run('cat /proc/net/tcp /proc/net/tcp6');
  return parseTcpTable(table).filter(({ hasUnread }) => hasUnread).length;
}
