/**
 * Runs the `once` services with which a system begins, such as migrations and seeding, in a cluster of their own, and
 * keeps the databases that they leave. Every run of the system goes on from there, also the first one. That cluster has a
 * fixed seed and new threads, so a run is the same whether or not its databases were kept. Nothing is kept on disk.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Service, ServiceStart } from '../../../../targets/target.ts';
import { stringifyJson } from '../../../core/json.ts';
import { randomOf } from '../../../core/random.ts';
import type { DeployRequest } from '../../environment.ts';
import { nodeStepsOf } from '../../launch/node-steps.ts';
import { serverPath } from '../../launch/server-command.ts';
import type { FileImage } from '../os/file-changes.ts';
import { stampOf } from '../os/file-stamp.ts';
import { RealFiles } from '../process/real-files.ts';
import type { SavedServer } from '../server/run-servers.ts';
import { contextOf, HostAddresses } from './service.ts';

/** Shrinking alternates between a system and the same one without a replica. */
const MAX_KEPT = 2;

/** What the migrations have left. */
export interface Migrated {
  /** The names of the databases and of the `once` services. */
  readonly services: readonly string[];
  readonly endNs: number;
  readonly servers: ReadonlyMap<NodeId, SavedServer>;
  /** Of the nodes that have run once. */
  readonly files: ReadonlyMap<NodeId, FileImage>;
  readonly undecided: readonly string[];
  readonly unknownHosts: readonly string[];
}

/** Runs these services in a new cluster. Resolves with undefined if their data cannot be saved. */
type Migrate = (
  request: DeployRequest,
  services: readonly ServiceStart[],
  realFiles: RealFiles,
) => Promise<Migrated | undefined>;

interface Kept {
  /** Undefined if each run has to make its own migrations. */
  readonly migrated: Migrated | undefined;
  readonly log: readonly (readonly [node: NodeId, line: string, receiver: 'log' | 'onFileLine'])[];
  readonly realFiles: RealFiles;
}

/** Shared by all runs of this thread. The one that was used last comes last. */
const kept = new Map<string, Kept>();

/** Writes the log of the migrations to that of the run. Undefined if the run has to start all its services itself. */
export async function migratedFor(request: DeployRequest, migrate: Migrate): Promise<Migrated | undefined> {
  const { program, nodes, breakpoint } = request;
  if (program.kind !== 'service') return undefined;
  const services = firstServices(program, nodes);
  if (services.length === 0) return undefined;
  const key = keyOf(request, program, services);
  const isDebugged = services.some(({ role, nodes }) => role === 'once' && nodes.some((id) => id === breakpoint?.node));
  const known = kept.get(key);
  kept.delete(key);
  const isUsable = known !== undefined && !isDebugged && !known.realFiles.haveChanged;
  const own = { ...request, breakpoint: isDebugged ? breakpoint : undefined };
  const result = isUsable ? known : await migrateAnew(own, services, migrate);
  const { migrated, log } = result;
  // Such a reason may depend on the machine.
  if ((migrated?.undecided.length ?? 0) === 0) kept.set(key, result);
  for (const oldest of [...kept.keys()].slice(0, -MAX_KEPT)) kept.delete(oldest);
  if (migrated !== undefined) for (const [node, line, receiver] of log) request[receiver]?.(node, line);
  return migrated;
}

/**
 * The built-in PostgreSQL servers, and the `once` services during which no other service of the user runs. Two that run
 * at the same time can collide, and each seed has to try that again. Empty if there is nothing to keep.
 */
function firstServices({ services = [] }: Service, nodes: readonly NodeId[]): readonly ServiceStart[] {
  const present = services.filter((service) => service.nodes.some((node) => nodes.includes(node)));
  const databases = present.filter(({ use }) => use === 'postgres');
  const first: ServiceStart[] = [];
  for (;;) {
    const later = present.filter((service) => service.use === undefined && !first.includes(service));
    const [next, other] = later.filter(({ dependsOn }) => !later.some(({ name }) => dependsOn.includes(name)));
    if (next?.role !== 'once' || other !== undefined) break;
    first.push(next);
  }
  return databases.length > 0 && first.length > 0 ? [...databases, ...first] : [];
}

/** All that the migrations depend on, apart from the files that their processes read. */
function keyOf({ origin, nodes }: DeployRequest, program: Service, services: readonly ServiceStart[]): string {
  const addresses = new HostAddresses();
  for (const host of [...nodes, ...Object.keys(program.outside ?? {})]) addresses.add(host);
  const processes = services
    .flatMap((service) => service.nodes.map((node) => contextOf(node, { nodes, addresses })))
    .flatMap((context) => [program.prepare?.(context) ?? [], program.processes(context)].flat());
  const steps = processes.map(nodeStepsOf).flatMap((found) => ('steps' in found ? found.steps : []));
  const servers = steps.flatMap((step) => ('server' in step ? [stampOf(serverPath(step) ?? '')] : []));
  return stringifyJson([origin, nodes, processes, steps, servers, program.logs ?? []]);
}

async function migrateAnew(request: DeployRequest, services: readonly ServiceStart[], migrate: Migrate): Promise<Kept> {
  const { program, origin, nodes, logFolder, onServer, breakpoint, signal, abandon, onStartClock } = request;
  const log: Kept['log'][number][] = [];
  const realFiles = new RealFiles();
  const running = services.flatMap((service) => service.nodes);
  const once = services.flatMap((service) => (service.role === 'once' ? service.nodes : []));
  // Redis would lose scripts and settings in a restart, so a service that calls it runs in the cluster of each run.
  const callsOther = new AbortController();
  const sent = (_timeNs: number, _message: number, from: NodeId, to: NodeId): void => {
    if (once.includes(from) && !running.includes(to)) callsOther.abort();
  };
  const own: DeployRequest = {
    program,
    ...(origin && { origin }),
    nodes,
    random: randomOf(0).fork('migrations'),
    log: (node, line) => log.push([node, line, 'log']),
    onFileLine: (node, line) => log.push([node, line, 'onFileLine']),
    observer: { sent, delivered() {}, dropped() {}, state() {} },
    abandon: abandon === undefined ? callsOther.signal : AbortSignal.any([abandon, callsOther.signal]),
    signal,
    onStartClock,
    logFolder,
    onServer,
    breakpoint,
  };
  try {
    const migrated = await migrate(own, services, realFiles);
    return { migrated: callsOther.signal.aborted ? undefined : migrated, log, realFiles };
  } catch (error) {
    if (callsOther.signal.aborted) return { migrated: undefined, log: [], realFiles };
    for (const [node, line, receiver] of log) request[receiver]?.(node, line);
    throw error;
  }
}
