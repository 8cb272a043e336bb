/**
 * The folders outside of the nodes' own directories, in one run. At first each node has its own copy of them on its disk,
 * where a power failure reaches its files. If nodes meet there, the copies no longer stand for a real machine, and the run
 * ends without a verdict. The runner then repeats a run of Node.js programs with a `SharedDisk`.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { DeployRequest } from '../../environment.ts';
import type { DiskFiles } from '../../snapshot.ts';
import { filesOfImage } from './file-image.ts';
import { type FileUse, FileUses, isChange } from './file-uses.ts';
import { isInTemporaryFolder, SharedDisk } from './shared-disk.ts';
import { SparedFiles } from './spared-files.ts';

type Request = Pick<DeployRequest, 'folders' | 'onPartFailure'>;

export class RunFolders {
  /** The first meeting, as the error of a start. */
  meeting: { readonly node: NodeId; readonly error: string } | undefined;
  /** Whether a node has changed a file that another one could use. */
  hasChanges = false;
  /** Follows the files of `disk`. */
  spared = new SparedFiles();
  readonly #request: Request;
  readonly #home: string;
  readonly #canShare: boolean;
  #uses = new FileUses();
  #disk: SharedDisk | undefined;
  #hasDoubt = false;
  /** What was found before the files were last erased. */
  #awaitedBefore: string | undefined;
  #sparedBefore: string | undefined;

  /** `home` is the directory of each node. `canShare`: no node runs an unchanged program. */
  constructor(request: Request, home: string, canShare: boolean) {
    this.#request = request;
    this.#home = home;
    this.#canShare = canShare;
  }

  get areShared(): boolean {
    return this.#request.folders?.areShared === true;
  }

  /** The reason why the run says nothing, if a node has waited in vain for a sign of another one. */
  get undecided(): readonly string[] {
    const folder = this.#awaitedFolder;
    return folder === undefined ? [] : [`the nodes used a folder that they share (${folder}), which is not simulated`];
  }

  /** See `ClusterReport`. */
  get sparedFile(): string | undefined {
    return this.#sparedBefore ?? this.spared.first;
  }

  get #awaitedFolder(): string | undefined {
    return this.#awaitedBefore ?? this.#uses.awaitedFolder;
  }

  /** Undefined while each node has its own copy. `clock` is in milliseconds. */
  disk(clock: () => number): SharedDisk | undefined {
    if (this.areShared) this.#disk ??= new SharedDisk(this.#home, clock);
    return this.#disk;
  }

  /** Adds the shared files to those of a node. */
  withShared(own: DiskFiles): DiskFiles {
    const shared = filesOfImage(this.#disk?.files.sparseImage() ?? []);
    return new Map([...own, ...shared.entries().filter(([path]) => !`${path}/`.startsWith(`${this.#home}/`))]);
  }

  /** `path` is that on this machine. */
  note(node: NodeId, path: string, use: FileUse): void {
    this.hasChanges ||= isChange(use) && !isInTemporaryFolder(path);
    const met = this.#uses.note(node, path, use);
    if (met === undefined || this.meeting !== undefined) return;
    // Python lists the folder of its script, and is not looking for the log of another node there.
    const goesOn = met.kind === 'search' && !this.#canShare;
    if (goesOn && this.#hasDoubt) return;
    const error = `used a ${met.kind === 'file' ? 'file' : 'folder'} that nodes share (${met.path}), which is not simulated`;
    if (goesOn) this.#hasDoubt = true;
    else this.meeting = { node, error };
    const gap = goesOn ? 'passed' : 'stuck';
    this.#request.onPartFailure?.({ part: `the simulation of ${node}`, why: `${node} ${error}`, gap });
    if (this.#canShare) this.#request.folders?.onMeeting();
  }

  /** Call this when the files of all nodes are deleted, and when the run ends. */
  erase(): void {
    this.#awaitedBefore = this.#awaitedFolder;
    this.#sparedBefore = this.sparedFile;
    if (this.#canShare && this.#awaitedBefore !== undefined) this.#request.folders?.onMeeting();
    this.spared = new SparedFiles();
    this.#uses = new FileUses();
    this.#disk = undefined;
  }
}
