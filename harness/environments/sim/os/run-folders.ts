/**
 * The folders outside of the nodes' own directories, in one run. At first each node has its own copy of them on its disk,
 * where a power failure reaches its files. If nodes meet there, the copies no longer stand for a real machine, and the run
 * ends without a verdict. The runner then repeats a run of Node.js programs with a `SharedDisk`.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { DeployRequest } from '../../environment.ts';
import { type FileUse, FileUses, isChange } from './file-uses.ts';
import { isInTemporaryFolder, SharedDisk } from './shared-disk.ts';

type Request = Pick<DeployRequest, 'folders' | 'onPartFailure'>;

export class RunFolders {
  /** The first meeting, as the error of a start. */
  meeting: { readonly node: NodeId; readonly error: string } | undefined;
  /** Whether a node has changed a file that another one could use. */
  hasChanges = false;
  readonly #request: Request;
  readonly #home: string;
  readonly #canShare: boolean;
  #uses = new FileUses();
  #disk: SharedDisk | undefined;
  #hasDoubt = false;

  /** `home` is the directory of each node. `canShare`: no node runs an unchanged program. */
  constructor(request: Request, home: string, canShare: boolean) {
    this.#request = request;
    this.#home = home;
    this.#canShare = canShare;
  }

  get areShared(): boolean {
    return this.#request.folders?.areShared === true;
  }

  /** Undefined while each node has its own copy. `clock` is in milliseconds. */
  disk(clock: () => number): SharedDisk | undefined {
    if (this.areShared) this.#disk ??= new SharedDisk(this.#home, clock);
    return this.#disk;
  }

  /** `path` is that on this machine. */
  note(node: NodeId, path: string, use: FileUse): void {
    this.hasChanges ||= isChange(use) && !isInTemporaryFolder(path);
    const met = this.#uses.note(node, path, use);
    if (met === undefined || this.meeting !== undefined) return;
    // Python lists the folder of its script, and is not looking for the log of another node there.
    const goesOn = met.kind === 'possible' && !this.#canShare;
    if (goesOn && this.#hasDoubt) return;
    const error = `used a ${met.kind === 'possible' ? 'folder' : 'file'} that nodes share (${met.path}), which is not simulated`;
    if (goesOn) this.#hasDoubt = true;
    else this.meeting = { node, error };
    const gap = goesOn ? 'passed' : 'stuck';
    this.#request.onPartFailure?.({ part: `the simulation of ${node}`, why: `${node} ${error}`, gap });
    if (this.#canShare) this.#request.folders?.onMeeting();
  }

  /** Call this when the files of all nodes are deleted, and when the run ends. */
  erase(): void {
    if (this.#canShare && this.#uses.hasAwaitedOther) this.#request.folders?.onMeeting();
    this.#uses = new FileUses();
    this.#disk = undefined;
  }
}
