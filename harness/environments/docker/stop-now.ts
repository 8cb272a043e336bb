/**
 * Stops the processes of a container with signals from this machine. The engine needs tens of milliseconds for a pause,
 * and more for each further container. In this time a victim of a power failure could still sync.
 */
import { readdirSync, readFileSync } from 'node:fs';

/**
 * Stops a process and its descendants, if their control group has the id of the container. It has not if the engine runs
 * in a virtual machine, where the same number means another process. Processes that cannot be reached are left to the
 * engine.
 */
export function stopNow(pid: number, containerId: string): void {
  try {
    if (!readFileSync(`/proc/${pid}/cgroup`, 'latin1').includes(containerId)) return;
    process.kill(pid, 'SIGSTOP');
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const children = readFileSync(`/proc/${pid}/task/${thread}/children`, 'latin1').match(/\d+/g) ?? [];
      for (const child of children) stopNow(Number(child), containerId);
    }
  } catch {
    // The process has ended, or belongs to another user.
  }
}
