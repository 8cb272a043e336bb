/**
 * The types that connect the parts of a real deployment. `DeploymentBase` describes the cluster, `NodeSoftware` what
 * runs on its nodes (a program or a service), and `MachineSetup` how processes are started on one node. Local processes
 * and containers both implement them.
 */

import type { FaultKind } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Addresses, ServiceProcess } from '../../../targets/target.ts';
import type { DeployRequest } from '../environment.ts';
import type { Child, ChildSetup, StartedChild } from './child.ts';
import type { ClusterNetwork } from './fabric.ts';
import type { GateProxy } from './gate-proxy.ts';
import type { LogSource } from './log-copies.ts';
import type { Crash, Machine, MachineOptions } from './machine.ts';
import type { NodeSetup } from './node/messages.ts';
import type { OutsidePorts } from './outside-ports.ts';
import type { RealClock } from './run-clock.ts';

/** The parts that all machines of a cluster share. Local and container deployments extend it. */
export interface DeploymentBase {
  readonly request: DeployRequest;
  readonly fabric: ClusterNetwork;
  readonly clock: RealClock;
  /** Present if the request needs a gate. */
  readonly gateProxy?: GateProxy | undefined;
  /** Present if the target has stand-ins. */
  readonly outsidePorts?: OutsidePorts | undefined;
  readonly crashes: Crash[];
  /** Faults that did not have their effect, each described in one sentence. */
  readonly ineffectiveFaults: string[];
  /** Directory of the node's files, as its processes see it. */
  directory(node: NodeId): string;
  /** Whether root starts the processes of the node. Left out if the user of the runner does. */
  isRoot?(node: NodeId): boolean;
  /** See `ServiceContext`. */
  admitted?(node: NodeId): readonly string[] | undefined;
}

/** What runs on the nodes of a cluster: a program or a service. */
export interface NodeSoftware {
  /** Decides how clocks can be set: `node` for processes of Node.js, `other` for everything else. */
  readonly clock: 'node' | 'other';
  /** Number of ports on which each node listens. */
  readonly ports: number;
  /** Fault kinds that are not available, each with the reason. */
  unavailableFaults(fabric: ClusterNetwork): { readonly [kind in FaultKind]?: string };
  /** What the summary of the run counts, such as restarts. */
  counts?(): { readonly [name: string]: number };
  createMachine(deployment: DeploymentBase, setup: MachineSetup): Machine;
  /** Only for services. Ends all nodes, stores their log files and deletes their data. The next `startAll` is like the first one. */
  eraseAll?(machines: readonly Machine[]): Promise<void>;
  /** Starts all machines. Resolves when the cluster is ready. */
  startAll(machines: readonly Machine[], deployment: DeploymentBase): Promise<void>;
}

/** The options of one machine, and functions that start processes on it. */
export interface MachineSetup extends MachineOptions {
  readonly logSource: LogSource;
  /** Starts the node process of a program. */
  startProgram(setup: NodeSetup, childSetup: ChildSetup): Child;
  /** Starts one process of a service. */
  startService(process: ServiceProcess, childSetup: ChildSetup): StartedChild;
  /** Prepares a service node that is down for other processes, whose files its next start will write. */
  renew(data: 'kept' | 'deleted'): Promise<void>;
}

export function addressesOf(nodes: readonly NodeId[], fabric: ClusterNetwork): Addresses {
  return {
    nodes,
    listen: (node, port) => fabric.listen(node, port),
    route: (from, to, port) => fabric.route(from, to, port),
  };
}
