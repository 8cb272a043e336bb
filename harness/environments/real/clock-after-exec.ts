/**
 * Keeps a clock in the memory of a process wrong when the process runs another program. An exec replaces that memory,
 * and start scripts usually end with one.
 */
import type { ClockWriter } from './clock-control.ts';
import { identityOf, statFieldsOf } from './identity.ts';
import { isPlainFork } from './process-tree.ts';

const POLL_MS = 10;
const EXEC_TIMEOUT_MS = 2000;
/** Positions in `statFieldsOf`. */
const [MEMORY_SIZE, START_OF_CODE, START_OF_STACK] = [20, 23, 25];

/**
 * `open` gives a writer for the present memory, or throws. Returns undefined if the process has ended. `onLost` gets the
 * error if a later program must have a wrong clock and cannot.
 */
export function followExecs(
  pid: number,
  open: () => ClockWriter,
  onLost: (error: unknown) => void,
): ClockWriter | undefined {
  const started = identityOf(pid)?.started;
  if (started === undefined) return undefined;
  // After a vfork, the memory is that of the parent, so writes to it still succeed after the exec.
  let mayShareMemory = isPlainFork(pid) === true;
  let writer = betweenExecs(pid, open);
  let lostLayout: string | undefined;
  let [offsetNs, ppm] = [0, 0];
  const release = (): void => {
    writer?.release();
    writer = undefined;
  };
  const apply = (nextNs: number): boolean => {
    if (writer?.write(nextNs)) return true;
    release();
    if (identityOf(pid)?.started !== started) return false;
    if ((nextNs === 0 && ppm === 0) || layoutOf(pid) === lostLayout) return true;
    try {
      writer = betweenExecs(pid, open);
    } catch (error) {
      lostLayout = layoutOf(pid);
      onLost(error);
    }
    if (ppm !== 0) writer?.driftMonotonic?.(ppm);
    writer?.write(nextNs);
    return true;
  };
  const look = (): void => {
    if (mayShareMemory && (offsetNs !== 0 || ppm !== 0) && isPlainFork(pid) !== true) {
      mayShareMemory = false;
      release();
    }
    if (!apply(offsetNs)) clearInterval(poll);
  };
  const poll = setInterval(look, POLL_MS).unref();
  return {
    write(nextNs) {
      const isRunning = apply(nextNs);
      // An offset that cannot be written has thrown by now, and never reaches the poll.
      offsetNs = nextNs;
      return isRunning;
    },
    driftMonotonic(next, instant) {
      ppm = next;
      writer?.driftMonotonic?.(next, instant);
    },
    release() {
      clearInterval(poll);
      release();
    },
  };
}

/**
 * Repeats `work` if it fails during an exec, when /proc already names the new program but the kernel is still mapping
 * it. This blocks the thread, so that the caller learns of a process whose clock cannot be set at all. Returns
 * undefined if the process has ended.
 */
function betweenExecs<T>(pid: number, work: () => T): T | undefined {
  const deadline = performance.now() + EXEC_TIMEOUT_MS;
  for (;;) {
    const before = layoutOf(pid);
    try {
      return work();
    } catch (error) {
      if (layoutOf(pid) === '') return undefined;
      // The kernel sets the start of the code only after it has mapped the vDSO.
      const isDisturbed = before.startsWith('0 ') || layoutOf(pid) !== before;
      if (!isDisturbed || performance.now() > deadline) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
}

/** The addresses of the code and the stack, which an exec changes. Empty if the process has ended. */
export function layoutOf(pid: number): string {
  try {
    const fields = statFieldsOf(pid);
    return fields[MEMORY_SIZE] === '0' ? '' : `${fields[START_OF_CODE]} ${fields[START_OF_STACK]}`;
  } catch {
    return '';
  }
}
