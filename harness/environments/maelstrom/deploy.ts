/** Starts a cluster of nodes that speak Maelstrom's protocol: as real processes, or in the simulation. */

import { UserError } from '../../core/errors.ts';
import type { Cluster, DeployRequest } from '../environment.ts';
import type { Launch } from '../launch/project.ts';
import { MaelstromCluster } from './cluster.ts';
import type { MaelstromProgram } from './protocol.ts';
import { RealProcesses } from './real-processes.ts';
import { RealTimeScheduler } from './real-time.ts';
import { SimulatedProcesses } from './simulated-processes.ts';

export async function deployReal(request: DeployRequest): Promise<Cluster> {
  if (process.platform === 'win32')
    throw new UserError(
      'real processes need the signals of Unix: run the harness in WSL, or write the node for Node.js',
    );
  const realTime = new RealTimeScheduler();
  return MaelstromCluster.deploy(request, { launcher: new RealProcesses(programOf(request), realTime), realTime });
}

export async function deploySimulated(request: DeployRequest): Promise<Cluster> {
  const simulated = new SimulatedProcesses(programOf(request), request);
  return MaelstromCluster.deploy(request, { launcher: simulated, simulated });
}

function programOf({ program }: DeployRequest): Launch {
  if ('launch' in program) return (program as MaelstromProgram).launch;
  throw new Error("the target does not speak Maelstrom's protocol");
}
