/** Runs each client program as a process in the network of the runner, where the other kinds of clients are. */

import { offered } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Cluster } from '../environment.ts';
import { type ClientSite, clientProgramOf } from '../launch/client-programs.ts';
import type { Machine } from '../real/machine.ts';
import { ServiceMachine, type StartRules } from '../real/service-machine.ts';
import { freePorts } from './proxy.ts';
import { type LocalDeployment, machineSetupOf } from './site.ts';

const NEVER_ENDS: StartRules = {
  mayStart: () => true,
  mayBeDaemon: () => false,
  hasFinished: () => false,
  read: () => undefined,
  ended: () => 'crashed',
};

interface Parts {
  readonly deployment: LocalDeployment;
  readonly cluster: Cluster;
  /** Receives the machine of each program when it starts. */
  readonly machines: Map<NodeId, Machine>;
}

export async function clientSites(
  nodes: readonly NodeId[],
  { deployment, cluster, machines }: Parts,
): Promise<readonly ClientSite[]> {
  const ports = await freePorts(nodes.length);
  return nodes.map((node, i) => {
    const name = clientProgramOf(node);
    return {
      node,
      listen: { host: '127.0.0.1', port: ports[i] ?? 0 },
      directory: deployment.directory(name),
      timers: cluster.hostOf(name).timers,
      resume: () => offered(cluster.faults.pause).resume(name),
      kill: async () => machines.get(name)?.kill(),
      start(process, ended) {
        const earlier = machines.get(name);
        if (earlier !== undefined) return earlier.start();
        const installation = { processes: [process] };
        const machine = new ServiceMachine({
          ...machineSetupOf(deployment, name),
          onCrash: ({ error }) => ended(`it${error.slice(process.name.length)}`),
          supervisor: NEVER_ENDS,
          installation,
          joining: () => installation,
          isFounder: true,
          isReady: async () => true,
          setPower: () => undefined,
          logCopies: undefined,
          onRestart: undefined,
        });
        machines.set(name, machine);
        return machine.start();
      },
    };
  });
}
