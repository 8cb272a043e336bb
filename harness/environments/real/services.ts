/**
 * Runs services as real processes, as the `Service` of the target describes them. The cluster counts as started when
 * the service reports that it is ready, within a time limit. Network faults may not work with proxies.
 */

import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectionFaults } from '../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Endpoint, Inquiry, NodeStart, Service } from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import type { DeployRequest, Readiness } from '../environment.ts';
import { loopbackComplaint } from '../executables.ts';
import { COMMAND_TIMEOUT_MS, NO_END, outputAfter } from '../launch/command-output.ts';
import { isReadyAlone, readinessOf } from '../launch/readiness.ts';
import { directCalls, INQUIRY_TIMEOUT_MS, Supervisor } from '../launch/supervisor.ts';
import { fabricAdvice, thisPlatform } from '../platform.ts';
import type { Child, ChildSetup } from './child.ts';
import { withOwnConnections } from './connections/own-connections.ts';
import { RUNNER } from './fabric.ts';
import { LogCopies } from './log-copies.ts';
import { tcpSockets } from './reach.ts';
import { type Installation, ServiceMachine } from './service-machine.ts';
import { addressesOf, type DeploymentBase, type MachineSetup, type NodeSoftware } from './site.ts';

const READY_POLL_MS = 20;
const STATUS_POLL_MS = 100;

const bypassed = (): string =>
  `its nodes connect to each other directly and not through the proxies: ${fabricAdvice(thisPlatform())}`;

export function serviceSoftware(service: Service, request: DeployRequest): NodeSoftware {
  const supervisor = new Supervisor(service, request);
  return {
    counts: () => supervisor.counts,
    clock: 'other',
    ports: service.ports.length,
    unavailableFaults: (fabric) => ({
      ...(service.upgraded === undefined ? { version: 'the target file has no field upgrade' } : {}),
      ...(service.sharesAddresses && fabric.name === 'proxy' && { network: bypassed(), connection: bypassed() }),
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
        logCopies: logCopiesOf(service, deployment.request, machineSetup),
        onRestart: deployment.request.onRestart,
        isFounder: founders.includes(id),
        installation: installation(service, founders),
        joining: (members) => installation(service.joining ?? service, members),
        isReady: () => withOwnConnections(() => isReadyAlone(service, inquiry, id)),
        setPower(isOn) {
          if (!isOn) deployment.gateProxy?.breaks.powerFailed(id);
          return deployment.fabric.setPower?.(id, isOn);
        },
      });
    },
    async eraseAll(machines) {
      const all = machines.filter((one) => one instanceof ServiceMachine);
      supervisor.reset();
      // No node may see the end of another one: it could log an error, or crash.
      await Promise.all(all.map((machine) => machine.pause()));
      await Promise.all(all.map((machine) => machine.kill()));
      await Promise.all(all.map((machine) => machine.storeLogs()));
      await Promise.all(all.map((machine) => machine.erase('first')));
    },
    async startAll(machines, deployment) {
      const earlierCrashes = deployment.crashes.length;
      const inquiry = { ...inquiryOf(deployment), nodes: foundersOf(service, deployment) };
      await Promise.all(machines.map((machine) => machine.start()));
      const byId = new Map(machines.filter((one) => one instanceof ServiceMachine).map((one) => [one.id, one]));
      await supervisor.start({
        ...ownCalls(service, inquiry),
        // Also of nodes that join later.
        status: ownCalls(service, inquiryOf(deployment)).status,
        nodes: deployment.request.nodes,
        inTurn: deployment.request.inTurn,
        nowMs: () => deployment.clock.now() / 1e6,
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
      for (const machine of byId.values()) machine.clusterStarted();
    },
  };
}

function ownCalls(service: Service, inquiry: Inquiry): ReturnType<typeof directCalls> {
  const calls = directCalls(service, inquiry);
  return {
    isReady: () => withOwnConnections(calls.isReady),
    complaint: (named, waiting) => withOwnConnections(() => calls.complaint(named, waiting)),
    // A set-up may open the connections that the clients of its target then share.
    setUp: calls.setUp,
    status: (node) => withOwnConnections(() => calls.status(node)),
  };
}

/** Resolves with the parts that break the connections of this cluster, or with the reason why there are none. */
export async function openConnectionFaults({
  request: { program, neededFaults },
  fabric,
  gateProxy,
}: Pick<DeploymentBase, 'request' | 'fabric' | 'gateProxy'>): Promise<readonly ConnectionFaults[] | string> {
  if (program.kind !== 'service') return 'the nodes of a protocol exchange single messages';
  if (neededFaults?.has('connection') !== true) return 'the run was started without them';
  const parts = await fabric.connectionFaults(
    (node) => program.services?.find(({ nodes }) => nodes.includes(node))?.ports ?? program.ports,
  );
  return typeof parts === 'string' || gateProxy === undefined ? parts : [...parts, gateProxy.breaks];
}

/** Disk faults cut the power, so they also need a network that can silence a node. */
export async function checkedDisks<Disks extends { readonly ok: boolean }>(
  disks: Disks,
  { request: { program }, fabric }: Pick<DeploymentBase, 'request' | 'fabric'>,
): Promise<Disks | { readonly ok: false; readonly reason: string }> {
  if (!disks.ok || program.kind !== 'service') return disks;
  const reason = await fabric.powerObstacle?.();
  return reason === undefined ? disks : { ok: false, reason };
}

/** Of each member that runs, and of them together. */
export async function readinessOfAll(
  machines: readonly ServiceMachine[],
  deployment: DeploymentBase,
): Promise<readonly Readiness[]> {
  const [{ program }, members] = [deployment.request, machines.filter(({ isRunningMember }) => isRunningMember)];
  if (program.kind !== 'service') return [];
  const ids = members.map(({ id }) => id);
  const all = await withOwnConnections(() => readinessOf(program, inquiryOf(deployment), ids));
  return all.map((one) => ({ ...one, error: members.find(({ id }) => id === one.node)?.printedError }));
}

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
  return withOwnConnections(
    async () => (await program.ready(inquiry)) && (await Promise.all(endpoints.map(reacts))).every(Boolean),
  );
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

function logCopiesOf(
  { logs: paths = [] }: Service,
  { logFolder, onPartFailure, onLogPath: report }: DeployRequest,
  { id, log, logSource, disk }: MachineSetup,
): LogCopies | undefined {
  if (paths.length === 0 || logFolder === undefined) return undefined;
  const onFailure = (why: string) => onPartFailure?.({ part: `the copy of the log files of ${id}`, why });
  const onLogPath = report?.bind(undefined, id);
  const takeLogLines = disk?.takeLogLines.bind(disk);
  return new LogCopies({ ...logSource, paths, stored: join(logFolder, id), takeLogLines, log, onFailure, onLogPath });
}

/**
 * Runs a command next to the processes of a node, such as a tool that moves a leader. Resolves with its output, and
 * rejects with its last lines if it fails. The command is killed together with the node.
 */
export async function commandOutput(start: (childSetup: ChildSetup) => Child): Promise<string> {
  const lines: string[] = [];
  const child = start({ environment: {}, onLine: (text) => lines.push(text) });
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<string>((resolve) => {
    timer = setTimeout(() => resolve(NO_END), COMMAND_TIMEOUT_MS);
  });
  const how = await Promise.race([child.ended, late]);
  clearTimeout(timer);
  return outputAfter(how, lines);
}
