/**
 * Keeps a clock in the memory of a process wrong when the process runs another program. An exec replaces that memory,
 * and start scripts usually end with one.
 */
import type { ClockWriter } from './clock-control.ts';
import { identityOf, statFieldsOf } from './identity.ts';

const POLL_MS = 10;
const EXEC_TIMEOUT_MS = 2000;
/** Positions in `statFieldsOf`. */
const [MEMORY_SIZE, START_OF_CODE, START_OF_STACK] = [20, 23, 25];

/** `open` gives a writer for the present memory. Returns undefined if the process has ended. */
export function followExecs(pid: number, open: () => ClockWriter | undefined): ClockWriter | undefined {
  const started = identityOf(pid)?.started;
  if (started === undefined) return undefined;
  let writer = betweenExecs(pid, open);
  let [offsetNs, ppm] = [0, 0];
  const release = (): void => {
    writer?.release();
    writer = undefined;
  };
  const apply = (nextNs: number): boolean => {
    if (writer?.write(nextNs)) return true;
    release();
    if (identityOf(pid)?.started !== started) return false;
    if (nextNs === 0 && ppm === 0) return true;
    try {
      writer = open();
    } catch {
      // The exec may not be over, so the next poll tries again.
    }
    if (ppm !== 0) writer?.driftMonotonic?.(ppm);
    writer?.write(nextNs);
    return true;
  };
  const poll = setInterval(() => apply(offsetNs) || clearInterval(poll), POLL_MS).unref();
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
 * it. This blocks the thread, so that the caller learns of a process whose clock cannot be set at all.
 */
function betweenExecs<T>(pid: number, work: () => T): T {
  const deadline = performance.now() + EXEC_TIMEOUT_MS;
  for (;;) {
    const before = layoutOf(pid);
    try {
      return work();
    } catch (error) {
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
