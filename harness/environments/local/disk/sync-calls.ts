/** Carries out the calls of `sync` and `syncfs` on the disk of a node. It runs in the process of that disk. */
import { once } from 'node:events';
import { closeSync, readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { constants } from 'node:os';
import { Worker } from 'node:worker_threads';
import { isWithin } from '../../../core/files-below.ts';
import type { FaultyDisk } from './faulty-disk.ts';
import { FileError, ROOT } from './files.ts';
import type { SyncCall } from './sync-filter.ts';

export class SyncCalls {
  readonly #disk: FaultyDisk;
  readonly #directory: string;
  /** The threads for files also read the device, so only one of them may wait for the disk. */
  #writeBack: Promise<unknown> = Promise.resolve();

  constructor(disk: FaultyDisk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  /** Takes over a descriptor of this process. Rejects with `FileError` if the kernel does not allow that. */
  async listen(pid: number, descriptor: number): Promise<void> {
    // Loaded here, because the disk also works with a Node.js that was built without `node:ffi`.
    const { answer, takeListener } = await import('./sync-filter.ts');
    const [owner, listener] = takeListener(pid, descriptor);
    if (owner >= 0) closeSync(owner);
    if (listener < 0) throw new FileError('EIO');
    const worker = new Worker(new URL('sync-worker.js', import.meta.url), { workerData: listener });
    let isOpen = true;
    worker.once('exit', () => {
      isOpen = false;
      closeSync(listener);
    });
    await once(worker, 'message');
    worker.on('message', (call: SyncCall) => {
      void this.#execute(call).then((error) => isOpen && answer(listener, call, error));
    });
  }

  async #execute({ thread, descriptor }: SyncCall): Promise<number | 'continue'> {
    if (descriptor !== undefined && !isOnDisk(thread, descriptor)) return 'continue';
    const mapped = [...textOf(thread, 'maps').matchAll(/^\S+ .w.s \S+ \S+ \S+ +(.+)$/gm)].map(([, path = '']) => path);
    try {
      for (const path of new Set(mapped)) if (isWithin(path, this.#directory)) await this.#writeMappedPages(path);
      // It meets the faults of the disk as the sync of a directory does.
      await this.#disk.sync(ROOT);
    } catch (error) {
      if (error instanceof FileError) return constants.errno.EIO;
      throw error;
    }
    this.#disk.files.syncAll();
    return 0;
  }

  /** The kernel still has what was written through a mapping. */
  #writeMappedPages(path: string): Promise<void> {
    const written = this.#writeBack.then(async () => {
      await using file = await open(path).catch(() => undefined);
      await file?.datasync().catch(() => Promise.reject(new FileError('EIO')));
    });
    this.#writeBack = written.catch(() => undefined);
    return written;
  }
}

/** It asks no file system, because this process would wait for itself. */
function isOnDisk(thread: number, descriptor: number): boolean {
  const [, mount] = /^mnt_id:\s+(\d+)/m.exec(textOf(thread, `fdinfo/${descriptor}`)) ?? [];
  return mount !== undefined && new RegExp(`^${mount} .* - fuse harness `, 'm').test(textOf(thread, 'mountinfo'));
}

/** Empty if the process has ended, or lacks the descriptor. */
function textOf(thread: number, name: string): string {
  try {
    return readFileSync(`/proc/${thread}/${name}`, 'utf8');
  } catch {
    return '';
  }
}
