/** What the handlers of system calls can use: the parts of their node, its clocks, and its simulated host. */
import type { Timer } from '../../../../targets/runtime.ts';
import type { Random } from '../../../core/random.ts';
import type { FileUse } from '../os/file-uses.ts';
import type { HostNetwork, ProcessHost } from '../os/process-host.ts';
import type { Channel } from './channel.ts';
import type { FileLocks } from './file-locks.ts';
import type { FileTree } from './file-tree.ts';
import type { HostPaths } from './host-paths.ts';
import type { Inode } from './inode.ts';
import { fail } from './linux.ts';
import type { Objects } from './objects.ts';
import type { Processes } from './processes.ts';

/** What a node tells its run. */
export interface RunWatch {
  /** A program has used what is not simulated. If it got an error, `refused` is the name of the call or the path of the file. */
  gap(what: string, refused?: string): void;
  used(path: string, use: FileUse): void;
  loaded(file: Inode): void;
}

export interface System extends RunWatch {
  readonly channel: Channel;
  readonly objects: Objects;
  readonly tree: FileTree;
  readonly locks: FileLocks;
  readonly processes: Processes;
  readonly paths: HostPaths;
  readonly host: ProcessHost;
  readonly network: HostNetwork;
  readonly name: string;
  readonly address: string;
  readonly random: Random;
  /** The files of /proc, /sys and /dev that programs have looked for in vain. */
  readonly missed: Set<string>;
  /** The clocks as the programs see them. During a turn they are ahead of those of the host. */
  nowNs(): number;
  wallMs(): number;
  /** Does something to the host when the time of this turn has passed, unless the node crashes before. */
  later(effect: () => void): void;
  /** Asks for a turn, after an event outside of one. */
  wake(): void;
  at(monotonicNs: number, fire: () => void): Timer;
}

export const randomBytes = ({ random }: System, size: number): Uint8Array =>
  new Uint8Array(size).map(() => random.int(256));

/** Fails a call that needs room while the disk is full. */
export function takeRoom({ host }: System): 0 {
  const { disk } = host.incarnation.host;
  if (!disk.isFull) return 0;
  disk.countRefusal();
  return fail('ENOSPC');
}
