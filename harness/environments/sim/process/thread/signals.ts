/**
 * Replaces `process.kill`, which would send signals to processes of the machine. A simulated process can send signals to
 * itself and to the other processes of its node. With the signal 0, it also finds those of other nodes, because a lock
 * in a shared folder is often taken for stale if the process that it names is gone.
 */
import os from 'node:os';
import type { Kernel } from './kernel.ts';
import { replace } from './replace.ts';
import { refuseCall } from './unsupported.ts';

const { signals } = os.constants;
/** What they do in Node.js without a handler: nothing that the program sees. Most other signals end the process. */
const IGNORED = new Set(['SIGCHLD', 'SIGURG', 'SIGWINCH', 'SIGCONT', 'SIGPIPE', 'SIGXFSZ', 'SIGUSR1']);
/** They would stop one process of a node. */
const STOPPING = new Set(['SIGSTOP', 'SIGTSTP', 'SIGTTIN', 'SIGTTOU']);

interface SignalKernel extends Kernel {
  exit(code: number, error?: string): never;
}

/** `processIds`: the processes that run on the node. */
export function simulateSignals(kernel: SignalKernel, processIds: readonly number[]): void {
  const emit = (name: string, ...values: unknown[]): boolean => Reflect.apply(process.emit, process, [name, ...values]);
  const receive = (name: NodeJS.Signals): void => {
    // As in Node.js, SIGKILL has no handlers.
    if (name !== 'SIGKILL' && emit(name, name, signals[name])) return;
    if (!IGNORED.has(name)) kernel.exit(128 + signals[name], `the process was ended by the signal ${name}`);
  };
  kernel.on('signal', (name: string) => receive(name as NodeJS.Signals));
  replace(process, {
    kill(given: number | string, chosen?: NodeJS.Signals | number) {
      // The number often comes from a file, as a text.
      const processId = Number(given ?? Number.NaN);
      if (!Number.isInteger(processId)) {
        throw Object.assign(new TypeError('The "pid" argument must be of type number.'), {
          code: 'ERR_INVALID_ARG_TYPE',
        });
      }
      const signal = chosen === 0 ? 0 : chosen || 'SIGTERM';
      const name = typeof signal === 'number' ? nameOf(signal) : signal;
      if (signal !== 0 && (name === undefined || signals[name] === undefined)) {
        throw Object.assign(new TypeError(`Unknown signal: ${signal}`), { code: 'ERR_UNKNOWN_SIGNAL' });
      }
      const isOutside = processId <= 0 || processId === process.ppid;
      if (isOutside && name === undefined && processId >= -1) return true;
      if (isOutside) refuseCall(kernel, 'process.kill for a process group or the parent process');
      if (name !== undefined && STOPPING.has(name)) refuseCall(kernel, `process.kill with ${name}`);
      const isOnNode = processIds.includes(processId);
      if (!isOnNode && kernel.block(['findProcess', processId]) !== undefined) {
        throw Object.assign(new Error('kill ESRCH'), {
          errno: -os.constants.errno.ESRCH,
          code: 'ESRCH',
          syscall: 'kill',
        });
      }
      if (name === undefined) return true;
      if (!isOnNode) refuseCall(kernel, `process.kill with ${name} for a process of another node`);
      // A process that ends itself does not return from this call.
      if (processId === process.pid && (name === 'SIGKILL' || process.listenerCount(name) === 0)) receive(name);
      else kernel.emit('signal', processId, name);
      return true;
    },
  });
}

function nameOf(signal: number): NodeJS.Signals | undefined {
  return (Object.keys(signals) as NodeJS.Signals[]).find((name) => signals[name] === signal);
}
