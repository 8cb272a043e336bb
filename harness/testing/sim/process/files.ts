/** Runs the files of simulated processes without threads, for tests that compare them with the real `node:fs`. */
import fs, { type Dirent, type Stats } from 'node:fs';
import path from 'node:path';
import { type Random, randomOf } from '../../../core/random.ts';
import type { TimedFileChange } from '../../../environments/sim/os/file-changes.ts';
import { type FileObserver, HostFiles } from '../../../environments/sim/os/file-system.ts';
import { isSharedInode, SharedDisk } from '../../../environments/sim/os/shared-disk.ts';
import type { BlockingRequest, ProcessEffect, ProcessEvent } from '../../../environments/sim/process/protocol.ts';
import type { SharedBy } from '../../../environments/sim/process/thread/file-tree.ts';
import { createFiles } from '../../../environments/sim/process/thread/files.ts';
import type { EventValues } from '../../../environments/sim/process/thread/kernel.ts';
import { PendingCalls } from '../../../environments/sim/process/thread/pending-calls.ts';

export const real = { ...fs, promises: { ...fs.promises } } as typeof fs;

type SeeFiles = (changes: readonly TimedFileChange[]) => void;
type Synced = (request: number, code?: string) => void;

/** Applies changes and syncs to a host at once, and tells the process about the changes of others. */
class TestKernel implements FileObserver {
  readonly host: HostFiles;
  readonly printed: string[] = [];
  readonly effects: string[] = [];
  references = 0;
  now = { wallMs: 0, monotonicNs: 0, isDiskFull: false };
  syncError: string | undefined;
  sharedDisk: SharedDisk | undefined;
  /** Stands for other nodes, which run while this one pauses before a call on a shared file. */
  duringPause = (): void => undefined;
  readonly pending: PendingCalls;
  readonly #random: Random;
  #synced: Synced = () => undefined;
  #worked = (_request: number): void => undefined;
  #seeFiles: SeeFiles = () => undefined;

  constructor(host: HostFiles, seed: number) {
    this.host = host;
    this.#random = randomOf(seed);
    this.pending = new PendingCalls(this);
    this.pending.restart(seed, undefined);
  }

  currentClient(): string {
    return '';
  }

  filesChanged(change: TimedFileChange): void {
    this.#seeFiles([change]);
  }

  setImmediate(callback: () => void): void {
    setImmediate(callback);
  }

  emit(...effect: ProcessEffect): void {
    this.effects.push(effect[0] === 'file' ? effect[1][0] : effect[0]);
    if (effect[0] === 'file') {
      const files = this.sharedDisk?.has(effect[1]) ? this.sharedDisk.files : this.host;
      files.applyFrom(this, [this.now.wallMs, effect[1]]);
    }
    if (effect[0] === 'print') this.printed.push(effect[1]);
    if (effect[0] === 'work') this.#endWork(effect[1]);
    if (effect[0] === 'sync') {
      const [, request, inode] = effect;
      setImmediate(() => this.#synced(request, this.#sync(inode)));
    }
  }

  on<N extends ProcessEvent[0]>(name: N, handle: (...values: EventValues<N>) => void): void {
    if (name === 'synced') this.#synced = handle as unknown as Synced;
    if (name === 'worked') this.#worked = handle as unknown as (request: number) => void;
    if (name === 'files') this.#seeFiles = handle as unknown as SeeFiles;
  }

  block(request: BlockingRequest): string | undefined {
    if (request[0] === 'sharedFile') this.duringPause();
    return request[0] === 'sync' ? this.#sync(request[1]) : undefined;
  }

  /** Work takes a drawn number of turns. */
  #endWork(request: number): void {
    setImmediate(() => (this.#random.chance(0.5) ? this.#worked(request) : this.#endWork(request)));
  }

  #sync(inode: number): string | undefined {
    if (this.sharedDisk !== undefined && isSharedInode(inode)) return undefined;
    const file = this.host.file(inode);
    if (this.syncError === undefined) file.makeDurable(file.lastWrite);
    return this.syncError;
  }
}

export function startProcess(host = new HostFiles(), directory = '/data', sharedBy?: SharedBy, seed = 1) {
  const kernel = new TestKernel(host, seed);
  if (sharedBy !== undefined) host.observe(kernel);
  return {
    kernel,
    host,
    fs: createFiles(kernel, { real, image: host.image(), directory, sharedBy, umask: () => 0o022 }),
  };
}

/** Starts the process of a node that shares all but /data with other nodes. */
export function startNode(disk = new SharedDisk('/data'), host = new HostFiles()) {
  const kernel = new TestKernel(host, 1);
  kernel.sharedDisk = disk;
  disk.files.observe(kernel);
  const { files: image, firstSharedInode } = disk.join(host.image());
  const options = { real, image, firstSharedInode, directory: '/data', umask: () => 0o022 };
  return { kernel, host, disk, fs: createFiles(kernel, options) };
}

export type Files = typeof fs;
export type Call = readonly [name: string, ...values: unknown[]];
export type AnyFunction = (...values: unknown[]) => unknown;

export function comparable(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(comparable);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (typeof value !== 'object' || value === null) return value;
  if ('isDirectory' in value) {
    const { name, parentPath, size, mode, nlink } = value as Stats & Dirent;
    const isStats = nlink !== undefined;
    const type = ['isFile', 'isDirectory', 'isSymbolicLink'].filter((is) =>
      (Reflect.get(value, is) as AnyFunction).call(value),
    );
    return { type, name, parentPath, ...(isStats && type[0] === 'isFile' && { size, nlink, mode: mode & 0o7755 }) };
  }
  return value;
}

export async function outcomeOf(work: () => unknown): Promise<unknown> {
  try {
    return comparable(await work());
  } catch (error) {
    const { code, errno, syscall, message, path: file, dest } = error as NodeJS.ErrnoException & { dest?: string };
    return { code, errno, syscall, message, path: file, dest };
  }
}

/** All files below a directory, with their content. */
export function contentOf(files: Files, directory: string): unknown {
  return Object.fromEntries(
    files.readdirSync(directory).map((name) => {
      const file = path.join(directory, name);
      const stats = files.lstatSync(file);
      if (stats.isSymbolicLink()) return [name, `-> ${files.readlinkSync(file)}`];
      return [name, stats.isDirectory() ? contentOf(files, file) : files.readFileSync(file, 'utf8')];
    }),
  );
}
