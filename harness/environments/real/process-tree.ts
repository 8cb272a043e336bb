/** How the processes of this Linux machine are related. A process that has ended has no relatives. */
import { readdirSync } from 'node:fs';
import { statFieldsOf } from './identity.ts';

/** Positions in `statFieldsOf`. */
const [PARENT, SESSION, FAULTS_OF_CHILDREN] = [1, 3, 8];

export const allPids = (): ReadonlySet<number> => new Set(readdirSync('/proc').map(Number).filter(Number.isInteger));

export const parentOf = (pid: number): number | undefined => numberAt(pid, PARENT);

/** A number that grows each time that the process has waited for the end of a child: the page faults of such children. */
export const reapedBy = (pid: number): number | undefined => numberAt(pid, FAULTS_OF_CHILDREN);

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
