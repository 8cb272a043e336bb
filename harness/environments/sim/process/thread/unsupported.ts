/**
 * Functions that would leave the simulation. They throw an error, and the verdict of the run becomes unknown, because
 * the service may catch the error and behave differently than on a real machine.
 */
import childProcess from 'node:child_process';
import cluster from 'node:cluster';
import dns from 'node:dns';
import os from 'node:os';
import { promisify } from 'node:util';
import workerThreads from 'node:worker_threads';
import type { Kernel } from './kernel.ts';
import { replace } from './replace.ts';

export class NotSimulated extends Error {
  readonly code = 'ERR_NOT_SIMULATED';

  constructor(call: string) {
    super(`${call} cannot be simulated: run this target with --env local`);
  }
}

export function refuseCall(kernel: Kernel, call: string): never {
  kernel.emit('unsupported', call);
  throw new NotSimulated(call);
}

export function refuseUnsupported(kernel: Kernel): void {
  const refuse = (owner: object, module: string, names: readonly string[]): void => {
    for (const name of names) {
      // Some callers use `new`, which an arrow function does not allow.
      const refused = function refused(): never {
        return refuseCall(kernel, `${module}.${name}`);
      };
      replace(owner, { [name]: refused });
    }
  };
  refuseChildProcesses(kernel);
  refuse(cluster, 'cluster', ['fork']);
  refuse(workerThreads, 'worker_threads', ['Worker']);
  refuse(process, 'process', ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups', 'execve']);
  for (const owner of [dns, dns.promises]) refuse(owner, 'dns', ['lookupService']);
  refuse(process, 'process', ['addUncaughtExceptionCaptureCallback']);
  // These use real files. Not every build of Node.js has them.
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
}

/** The message names the program, because a package often makes the call. It leaves out the words, which may be secret. */
function refuseChildProcesses(kernel: Kernel): void {
  const refuse = (name: string, command: unknown): never => {
    const [program] = typeof command === 'string' ? (/^[\w./-]{1,200}(?=\s|$)/.exec(command) ?? []) : [];
    return refuseCall(kernel, `child_process.${name}${program ? ` (${program.replace(/.*\//, '')})` : ''}`);
  };
  for (const name of ['spawn', 'spawnSync', 'execSync', 'execFile', 'execFileSync', 'fork'])
    replace(childProcess, { [name]: (command: unknown) => refuse(name, command) });
  // The client of Stripe asks this before its first call, for a header.
  const exec = (command: unknown, done: unknown): object => {
    if (command !== 'uname -a' || typeof done !== 'function') return refuse('exec', command);
    setTimeout(() => done(null, `Linux ${os.hostname()}\n`, ''), 1);
    return new Proxy({}, { get: () => refuse('exec', command) });
  };
  const promised = async (command: unknown) => refuse('exec', command);
  replace(childProcess, { exec: Object.assign(exec, { [promisify.custom]: promised }) });
}
