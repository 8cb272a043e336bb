/**
 * Identifies a process reliably. The system reuses process ids, so an identity also contains the start time and the PID
 * namespace. Leftover processes of earlier runs are killed only if their identity matches.
 */
import { readFileSync, readlinkSync } from 'node:fs';

export interface ProcessIdentity {
  readonly pid: number;
  /** Start time, in a format that is only compared. */
  readonly started: string;
  /** PID namespace. The same id means another process in another namespace, such as a container. */
  readonly space: string;
}

/** Returns undefined if the process does not exist or is a zombie. */
export function identityOf(pid: number): ProcessIdentity | undefined {
  const started = process.platform === 'linux' ? startOnLinux(pid) : startByPs(pid);
  return started === undefined ? undefined : { pid, started, space: ownPidNamespace() };
}

/** Returns undefined if the process is in another PID namespace, where this process cannot see it. */
export function isAlive(identity: ProcessIdentity): boolean | undefined {
  // No process survives a reboot, in whatever namespace it was.
  if (bootOf(identity.started) !== bootOf(identityOf(process.pid)?.started ?? '')) return false;
  if (identity.space !== ownPidNamespace()) return undefined;
  return identityOf(identity.pid)?.started === identity.started;
}

/** The fields of proc_pid_stat(5) from the state on. The name before it may contain spaces and parentheses. */
export function statFieldsOf(pid: number): readonly string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function startOnLinux(pid: number): string | undefined {
  try {
    // The start time is the 20th field.
    const fields = statFieldsOf(pid);
    if (fields[0] === 'Z' || fields[0] === 'X') return undefined;
    return `${readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim()}@${fields[19]}`;
  } catch {
    return undefined;
  }
}

/**
 * macOS has no /proc. `ps` gives the start time in seconds. That is enough, because process ids are not reused within
 * one second.
 */
function startByPs(pid: number): string | undefined {
  try {
    const options = { encoding: 'latin1', env: { LC_ALL: 'C', PATH: '/bin:/usr/bin' }, stdio: 'pipe' } as const;
    // Loaded here, because every command loads this module.
    const { execFileSync } = process.getBuiltinModule('node:child_process');
    const [state = 'Z', ...start] = execFileSync('ps', ['-o', 'state=,lstart=', '-p', String(pid)], options)
      .trim()
      .split(/\s+/);
    return state.startsWith('Z') ? undefined : start.join(' ');
  } catch {
    return undefined;
  }
}

const bootOf = (started: string): string => (started.includes('@') ? started.slice(0, started.indexOf('@')) : '');
function ownPidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}
