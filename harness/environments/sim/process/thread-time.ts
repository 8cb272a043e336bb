/**
 * Measures how long a thread has been in its turn. Time in which it waited for a processor does not count, so a busy
 * machine ends no turn. Time in which it sleeps counts, because it may never wake up.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/** Linux counts processor time in these units. */
const TICK_MS = 10;

/** The number under which Linux knows the calling thread, or 0 on other systems. */
export function ownThreadId(): number {
  try {
    return Number(readlinkSync('/proc/thread-self').split('/').at(-1));
  } catch {
    return 0;
  }
}

export interface ThreadUsage {
  readonly processorMs: number;
  readonly isSleeping: boolean;
}

/** Without an id, this is the usage of the whole process, which is at least that of the thread. */
export function usageOf(threadId: number): ThreadUsage {
  try {
    const fields = statusOf(threadId);
    return { processorMs: (Number(fields[11]) + Number(fields[12])) * TICK_MS, isSleeping: fields[0] === 'S' };
  } catch {
    const { user, system } = process.cpuUsage();
    return { processorMs: (user + system) / 1000, isSleeping: !isOtherThreadAwake() };
  }
}

let ofOthersMs = 0;

/** For processes that work for this one, and that Linux does not count among its ended children. */
export function addProcessorMs(ms: number): void {
  ofOthersMs += ms;
}

/** Of another process. Undefined if it has ended, and on other systems than Linux. */
export function processorMsOf(pid: number): number | undefined {
  try {
    const fields = fieldsIn(`/proc/${pid}/stat`);
    return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
  } catch {
    return undefined;
  }
}

/** The processor time of this process with all its threads. Linux adds that of its child processes that have ended. */
export function totalProcessorMs(): number {
  const { user, system } = process.cpuUsage();
  const ownMs = (user + system) / 1000 + ofOthersMs;
  try {
    const fields = statusOf(process.pid);
    return ownMs + (Number(fields[13]) + Number(fields[14])) * TICK_MS;
  } catch {
    return ownMs;
  }
}

const statusOf = (threadId: number): readonly string[] => fieldsIn(`/proc/self/task/${threadId}/stat`);

function fieldsIn(file: string): readonly string[] {
  const stat = readFileSync(file, 'latin1');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** A new thread tells its id only when it has loaded its code. On a busy machine it waits long for a processor. */
function isOtherThreadAwake(): boolean {
  try {
    const own = ownThreadId();
    return readdirSync('/proc/self/task').some((id) => Number(id) !== own && statusOf(Number(id))[0] !== 'S');
  } catch {
    return false;
  }
}

/** How much of the real time between two measurements counts. */
export function countedMs(before: ThreadUsage, after: ThreadUsage, realMs: number): number {
  const usedMs = after.processorMs - before.processorMs;
  return usedMs < TICK_MS && before.isSleeping && after.isSleeping ? realMs : Math.min(usedMs, realMs);
}
