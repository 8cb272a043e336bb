/**
 * Deploys a cluster of local processes: a folder for the run, a fabric, the machines, and the program or service on
 * them. If a step fails, everything created so far is removed. Everything is recorded in a `RunEntry` first, so that
 * the next command can clean up if this process is killed.
 */

import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { NodeId } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import type { DeployRequest } from '../environment.ts';
import { requireBinaries } from '../executables.ts';
import { nodesWithClientPrograms, RunningClients } from '../launch/client-programs.ts';
import { killWithParent } from '../real/child.ts';
import { cleanUpOnExit, RealCluster } from '../real/cluster.ts';
import type { Fabric, FabricName, FabricOptions } from '../real/fabric.ts';
import { BypassWatch } from '../real/faults.ts';
import { GateProxy } from '../real/gate-proxy.ts';
import { currentNamespaces } from '../real/inside.ts';
import { RunEntry } from '../real/leftovers.ts';
import type { Machine } from '../real/machine.ts';
import { OutsidePorts } from '../real/outside-ports.ts';
import type { NodeProcesses } from '../real/processes.ts';
import { programSoftware } from '../real/programs.ts';
import { RealClock } from '../real/run-clock.ts';
import { checkedDisks, openConnectionFaults, serviceSoftware } from '../real/services.ts';
import { addressesOf } from '../real/site.ts';
import { clientSites } from './client-sites.ts';
import { chooseClock } from './clock.ts';
import { chooseDisks, type DiskChoice } from './disk/node-disk.ts';
import { fabrics } from './fabrics.ts';
import { type LocalDeployment, machineSetupOf } from './site.ts';

export async function deploy(request: DeployRequest): Promise<RealCluster> {
  const { program, nodes, random } = request;
  if (program.kind === 'service') await requireBinaries(program, request.onServer);
  const software = program.kind === 'program' ? programSoftware : serviceSoftware(program, request);
  const entry = new RunEntry(randomUUID());
  let fabric: Fabric | undefined;
  let bypasses: BypassWatch | undefined;
  let gateProxy: GateProxy | undefined;
  let outsidePorts: OutsidePorts | undefined;
  let diskChoice: DiskChoice | undefined;
  const machines = new Map<NodeId, Machine>();
  const clientMachines = new Map<NodeId, Machine>();
  const release = cleanUpOnExit(entry, () => {
    for (const machine of [...machines.values(), ...clientMachines.values()]) machine.killNow();
  });
  const close = async (): Promise<void> => {
    bypasses?.close();
    gateProxy?.close();
    outsidePorts?.close();
    if (diskChoice?.ok) for (const disk of diskChoice.disks.values()) await disk.close();
    await fabric?.close();
    entry.close();
    release();
  };
  let cluster: RealCluster | undefined;
  try {
    const clocks = chooseClock(software.clock);
    fabric = await buildFabric(request.fabric, nodes, {
      random: random.fork('fabric'),
      ports: software.ports,
      onFailure: request.onPartFailure,
    });
    const clockChoice = await clocks;
    const wrapCommand = killWithParent(fabric.name);
    const directory = (node: NodeId): string => join(entry.folder, node);
    const ineffectiveFaults: string[] = [];
    diskChoice = await chooseDisks(request, directory);
    const processes = new Map<NodeId, NodeProcesses>();
    const clock = new RealClock();
    gateProxy = await GateProxy.open({ request, fabric, clock });
    outsidePorts = await OutsidePorts.open({ request, fabric, clock }, gateProxy, processes);
    const deployment: LocalDeployment = {
      processes,
      request,
      fabric,
      clock,
      gateProxy,
      outsidePorts,
      clockChoice,
      diskChoice,
      wrapCommand,
      crashes: [],
      ineffectiveFaults,
      entry,
      directory,
    };
    const connections = await openConnectionFaults(deployment);
    for (const id of nodes) machines.set(id, software.createMachine(deployment, machineSetupOf(deployment, id)));
    const directConnections = program.kind === 'service' ? fabric.directConnections?.bind(fabric) : undefined;
    if (directConnections !== undefined) {
      const report = (why: string) => ineffectiveFaults.push(why);
      bypasses = new BypassWatch({ directConnections, processes, report });
    }
    cluster = new RealCluster({
      deployment,
      software,
      machines,
      clientMachines,
      clocks: clockChoice,
      disks: program.kind === 'program' ? { ok: true } : await checkedDisks(diskChoice, deployment),
      connections,
      bypasses,
      directory: entry.folder,
      close,
    });
    request.beforeStart?.(cluster);
    await software.startAll([...machines.values()], deployment);
    const served = nodesWithClientPrograms(program, nodes);
    if (program.kind === 'service' && served.length > 0) {
      const sites = await clientSites(served, { deployment, cluster, machines: clientMachines });
      const addresses = addressesOf(nodes, fabric);
      cluster.clientPrograms = new RunningClients({ service: program, request, clock, addresses, sites });
      await cluster.clientPrograms.start();
    }
    return cluster;
  } catch (error) {
    await (cluster === undefined ? close() : cluster.stop());
    throw error;
  }
}

/**
 * Builds the requested fabric in this process. Only the command line can enter namespaces, before the run and with the
 * whole process.
 */
function buildFabric(requested: string | undefined, nodes: readonly NodeId[], options: FabricOptions): Promise<Fabric> {
  const entered = currentNamespaces()?.fabric;
  const name = requested === undefined || requested === 'auto' ? (entered ?? 'proxy') : requested;
  if (!Object.hasOwn(fabrics, name)) {
    throw new UserError(`unknown fabric ${name}; available: ${Object.keys(fabrics).join(', ')}`);
  }
  const fabric = fabrics[name as FabricName];
  if (fabric.name !== 'proxy' && entered !== fabric.name) {
    throw new UserError(`the fabric ${name} works only from the command line: use proxy for runs in your own process`);
  }
  return fabric.build(nodes, options);
}
