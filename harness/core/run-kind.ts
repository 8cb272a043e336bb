/**
 * What each kind of run can do. Code asks for one of these properties, and never for the name of an environment, so a new
 * kind is one row here. The faults that an environment offers are in its `Environment`.
 */
import type { JsonObject } from './json.ts';

export interface RunKind {
  /** Virtual time runs as fast as the processor allows, and the seed decides all that happens in it. */
  readonly hasVirtualTime: boolean;
  /** Real programs need seconds for a failover, also in virtual time, so their runs are long and few. */
  readonly hasRealPrograms: boolean;
  /**
   * What repeats a failure. A `script` of operations and faults does so exactly, and can be shrunk. A `seed` does so only
   * as a whole. The same `plan` has another timing in each run.
   */
  readonly replaysBy: 'script' | 'seed' | 'plan';
  /** The finest evidence that an explanation can have. */
  readonly records: 'messages' | 'connections' | 'logs';
  /** Whether a campaign aims its faults at single `events` of the nodes, or orders them in `trials` that wait for the cluster. */
  readonly aimsFaultsBy: 'events' | 'trials';
  /** Whether a single thread of a node can be stalled. */
  readonly stallsThreads: boolean;
  /** How the nodes start. Those that are `running` already outlive the run, and so do their data. */
  readonly nodes: 'simulated' | 'commands' | 'images' | 'running';
  /** Whether the nodes run the programs and files of this machine. */
  readonly usesLocalFiles: boolean;
  /** Whether the nodes are real processes of this machine, which may need namespaces. */
  readonly hasLocalProcesses: boolean;
  /** How a node reaches the stand-in for an outside host. */
  readonly standIns: 'by name' | 'by address' | 'none';
}

const SIMULATED: RunKind = {
  hasVirtualTime: true,
  hasRealPrograms: false,
  replaysBy: 'script',
  records: 'messages',
  aimsFaultsBy: 'events',
  stallsThreads: false,
  nodes: 'simulated',
  usesLocalFiles: true,
  hasLocalProcesses: false,
  standIns: 'by name',
};

const SIMULATED_BINARIES: RunKind = {
  ...SIMULATED,
  hasRealPrograms: true,
  replaysBy: 'seed',
  records: 'connections',
  aimsFaultsBy: 'trials',
  stallsThreads: true,
};

const REMOTE: RunKind = {
  hasVirtualTime: false,
  hasRealPrograms: true,
  replaysBy: 'plan',
  records: 'logs',
  aimsFaultsBy: 'trials',
  stallsThreads: false,
  nodes: 'commands',
  usesLocalFiles: false,
  hasLocalProcesses: false,
  standIns: 'none',
};

export const BY_ENVIRONMENT = new Map<string, RunKind>([
  ['sim', SIMULATED],
  ['local', { ...REMOTE, usesLocalFiles: true, hasLocalProcesses: true, standIns: 'by address' }],
  ['docker', { ...REMOTE, nodes: 'images', standIns: 'by address' }],
  ['ssh', REMOTE],
  ['existing', { ...REMOTE, nodes: 'running' }],
]);

/** What a plan, or an entry of a campaign, stores about its kind. */
interface Stored {
  readonly env: string;
  readonly runsBinaries?: boolean | undefined;
}

/** An environment without a row, such as one of a later release, gets the kind that can do the least. */
export function kindOfRun({ env, runsBinaries }: Stored | JsonObject): RunKind {
  const kind = BY_ENVIRONMENT.get(String(env)) ?? REMOTE;
  return kind === SIMULATED && runsBinaries ? SIMULATED_BINARIES : kind;
}
