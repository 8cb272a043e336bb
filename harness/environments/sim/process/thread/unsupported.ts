/**
 * Refuses a call that would leave the simulation. It throws an error, and the verdict of the run becomes unknown, because
 * the service may catch the error and behave differently than on a real machine.
 */
import childProcess from 'node:child_process';
import os from 'node:os';
import { promisify } from 'node:util';
import type { Kernel } from './kernel.ts';
import { replace } from './replace.ts';

/** It has no advice, because that depends on whose process it is. The verdict gives it. */
export class NotSimulated extends Error {
  readonly code = 'ERR_NOT_SIMULATED';

  constructor(call: string) {
    super(`${call} cannot be simulated`);
  }
}

export function refuseCall(kernel: Pick<Kernel, 'emit'>, call: string): never {
  kernel.emit('unsupported', call);
  throw new NotSimulated(call);
}

/** The message names the program, because a package often makes the call. It leaves out the words, which may be secret. */
export function refuseChildProcesses(kernel: Kernel): void {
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
