/**
 * Functions that would leave the simulation. They throw an error, and the verdict of the run becomes unknown, because
 * the service may catch the error and behave differently than on a real machine.
 */
import childProcess from 'node:child_process';
import cluster from 'node:cluster';
import dns from 'node:dns';
import os from 'node:os';
import workerThreads from 'node:worker_threads';
import type { Kernel } from './kernel.ts';
import { replace } from './replace.ts';

export class NotSimulated extends Error {
  readonly code = 'ERR_NOT_SIMULATED';

  constructor(call: string) {
    super(`${call} cannot be simulated: run this target with --env local`);
  }
}

export function refuseUnsupported(kernel: Kernel): void {
  const refuse = (owner: object, module: string, names: readonly string[]): void => {
    for (const name of names) {
      const call = `${module}.${name}`;
      // Some callers use `new`, which an arrow function does not allow.
      const refused = function refused(): never {
        kernel.emit('unsupported', call);
        throw new NotSimulated(call);
      };
      replace(owner, { [name]: refused });
    }
  };
  const processes = ['spawn', 'spawnSync', 'exec', 'execSync', 'execFile', 'execFileSync', 'fork'];
  refuse(childProcess, 'child_process', processes);
  refuse(cluster, 'cluster', ['fork']);
  refuse(workerThreads, 'worker_threads', ['Worker']);
  refuse(process, 'process', ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups', 'execve']);
  for (const owner of [dns, dns.promises]) refuse(owner, 'dns', ['lookupService']);
  // These use real files. Not every version of Node.js has them.
  const native = { sqlite: ['DatabaseSync', 'backup'], ffi: ['DynamicLibrary', 'dlopen'], wasi: ['WASI'] };
  for (const [name, functions] of Object.entries(native))
    refuse(process.getBuiltinModule(`node:${name}`) ?? {}, name, functions);
  // A channel connects all threads, which here are the processes of all nodes.
  const { BroadcastChannel: Channel, threadId } = workerThreads;
  class BroadcastChannel extends Channel {
    constructor(name: string) {
      super(`${threadId}/${name}`);
      Object.defineProperty(this, 'name', { value: name });
    }
  }
  for (const owner of [globalThis, workerThreads]) replace(owner, { BroadcastChannel });
  // A service is not in a worker thread on a real machine.
  replace(workerThreads, { isMainThread: true, parentPort: null, workerData: null, threadId: 0 });
  refuseAddons(kernel);
}

/**
 * Native code could use real files, threads and clocks. Most packages have a replacement in JavaScript, which they use
 * if an addon cannot be loaded, so this alone does not make the verdict unknown.
 */
function refuseAddons(kernel: Kernel): void {
  replace(process, {
    dlopen(_module: unknown, file: string): never {
      kernel.emit('print', `the native addon ${file} was not loaded, because it cannot be simulated`);
      throw Object.assign(new NotSimulated(`the native addon ${file}`), { code: 'ERR_DLOPEN_FAILED' });
    },
  });
}

/** What differs between machines and runs, and does not matter: memory, load, the number of processors. */
export function hideMachine(hostName: string, address: string): void {
  const memory = { rss: 5e7, heapTotal: 3e7, heapUsed: 2e7, external: 2e6, arrayBuffers: 1e5 };
  const cpu = { model: 'simulated', speed: 2000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } };
  replace(process, {
    memoryUsage: Object.assign(() => ({ ...memory }), { rss: () => memory.rss }),
    cpuUsage: () => ({ user: 0, system: 0 }),
  });
  replace(os, {
    hostname: () => hostName,
    cpus: () => [cpu],
    availableParallelism: () => 1,
    loadavg: () => [0, 0, 0],
    totalmem: () => 8e9,
    freemem: () => 4e9,
    uptime: () => process.uptime(),
    networkInterfaces: () => ({
      eth0: [
        {
          address,
          netmask: '255.255.0.0',
          family: 'IPv4',
          mac: '00:00:00:00:00:00',
          internal: false,
          cidr: `${address}/16`,
        },
      ],
    }),
  });
}
