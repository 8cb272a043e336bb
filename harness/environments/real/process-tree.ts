/** How the processes of this Linux machine are related. A process that has ended has no relatives. */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { constants } from 'node:os';
import { statFieldsOf } from './identity.ts';

/** Positions in `statFieldsOf`. */
const [PARENT, SESSION, FLAGS, FAULTS, FAULTS_OF_CHILDREN, IGNORED_SIGNALS] = [1, 3, 6, 7, 8, 30];
const PF_FORKNOEXEC = 0x40;

export const allPids = (): ReadonlySet<number> => new Set(readdirSync('/proc').map(Number).filter(Number.isInteger));

export const parentOf = (pid: number): number | undefined => numberAt(pid, PARENT);

export function nameOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8').trim();
  } catch {
    return `process ${pid}`;
  }
}

/** A number that grows each time that the process has waited for the end of a child: the page faults of such children. */
export const reapedBy = (pid: number): number | undefined => numberAt(pid, FAULTS_OF_CHILDREN);

/** Whether it still has the program of its parent. A zombie tells that, too. Undefined if it is gone. */
export function isPlainFork(pid: number): boolean | undefined {
  const flags = numberAt(pid, FLAGS);
  return flags === undefined ? undefined : (flags & PF_FORKNOEXEC) !== 0;
}

/** The children of such a process leave neither a zombie nor a count. */
export const ignoresChildren = (pid: number): boolean =>
  ((numberAt(pid, IGNORED_SIGNALS) ?? 0) & (1 << (constants.signals.SIGCHLD - 1))) !== 0;

/** The id of the newest process or thread. */
export const lastPid = (): number => Number(readFileSync('/proc/loadavg', 'latin1').split(' ').at(-1));

/** Whether a process or thread that began between these two results of `lastPid` is gone. */
export function hasGoneBetween(before: number, last: number): boolean {
  for (let pid = before + 1; pid <= last; pid++) if (!existsSync(`/proc/${pid}`)) return true;
  return last < before;
}

/** An exec takes more page faults than this, and reads more bytes for the headers of the program. */
const OF_AN_EXEC = { faults: 8, bytes: 300 };

/** The counters of a process, which its zombie keeps. */
export class Effort {
  readonly #pid: number;
  /** Only root may open this file of a zombie. */
  readonly #io: number | undefined;
  #faults: number | undefined;
  #bytes: number | undefined;

  constructor(pid: number) {
    this.#pid = pid;
    try {
      this.#io = openSync(`/proc/${pid}/io`, 'r');
    } catch {
      // The faults alone decide.
    }
    this.allowsExec();
  }

  /** Whether the process has done enough for an exec since the last call, or does not tell. */
  allowsExec(): boolean {
    const [faults, bytes] = [this.#faults, this.#bytes];
    [this.#faults, this.#bytes] = [numberAt(this.#pid, FAULTS), this.#bytesRead()];
    const isBelow = (before: number | undefined, now: number | undefined, least: number): boolean =>
      before !== undefined && now !== undefined && now - before < least;
    return !isBelow(faults, this.#faults, OF_AN_EXEC.faults) && !isBelow(bytes, this.#bytes, OF_AN_EXEC.bytes);
  }

  close(): void {
    if (this.#io !== undefined) closeSync(this.#io);
  }

  #bytesRead(): number | undefined {
    if (this.#io === undefined) return undefined;
    const text = Buffer.alloc(32);
    try {
      return Number.parseInt(text.toString('latin1', 'rchar:'.length, readSync(this.#io, text, 0, text.length, 0)), 10);
    } catch {
      return undefined;
    }
  }
}

export function withDescendants(pids: readonly number[]): readonly number[] {
  const parents = [...allPids()].map((pid) => [pid, parentOf(pid)] as const);
  const found = new Set(pids);
  // The loop also visits the processes that it adds.
  for (const ancestor of found) for (const [pid, parent] of parents) if (parent === ancestor) found.add(pid);
  return [...found];
}

/** Whether it is part of a command that the harness runs beside these servers. Each command has its own session. */
export function isOfCommand(pid: number, servers: readonly number[]): boolean {
  const session = numberAt(pid, SESSION);
  if (session === undefined || servers.some((server) => numberAt(server, SESSION) === session)) return false;
  // Process 1 also adopts daemons, so it cannot tell them from its commands.
  return process.pid !== 1 && parentOf(session) === process.pid;
}

function numberAt(pid: number, position: number): number | undefined {
  try {
    return Number(statFieldsOf(pid)[position]);
  } catch {
    return undefined;
  }
}
