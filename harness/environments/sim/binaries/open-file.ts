/** An open file, directory or device. The native layer reads and writes regular files itself. */
import { NoSpace } from '../../../../targets/runtime.ts';
import type { ByteRange } from '../os/file-data.ts';
import { ROOT } from '../os/file-system.ts';
import type { Answer, Call } from './call.ts';
import type { Inode } from './inode.ts';
import { errorOf, fail, O, S } from './linux.ts';
import { OpenObject } from './objects.ts';
import { STATE } from './protocol.ts';
import { randomBytes, type System } from './system.ts';

export const mayRead = (flags: number): boolean => !(flags & O.PATH) && (flags & O.ACCESS) !== O.WRONLY;
export const mayWrite = (flags: number): boolean => !(flags & O.PATH) && (flags & O.ACCESS) !== O.RDONLY;

function contentOf({ tree }: System, inode: Inode, flags: number) {
  if (inode.type !== S.REG || flags & O.PATH) return {};
  if (mayWrite(flags)) tree.save(inode);
  if (inode.realPath !== undefined) return { state: STATE.readsHere, realPath: inode.realPath };
  const access = (mayRead(flags) ? STATE.readsHere : 0) | (mayWrite(flags) ? STATE.writesHere : 0);
  return { state: access | (inode.isOwn ? STATE.isOnDisk : 0), value: tree.slotOf(inode) };
}

const resultOf = (error?: Error): number => (error ? errorOf(error instanceof NoSpace ? 'ENOSPC' : 'EIO') : 0);

function finishSync({ channel, wake }: System, thread: number, result: number): void {
  channel.send('synced', [thread, result]);
  wake();
}

/** `sync` and `syncfs` take the time, and meet the faults, of the sync of a directory. So they do for real processes. */
export function syncDisk(system: System, thread: number): void {
  const { incarnation, files } = system.host;
  system.later(() => {
    const all = { ...files.file(ROOT), makeDurable: (upTo: number) => files.syncAll(upTo) };
    incarnation.sync(all, (error) => finishSync(system, thread, resultOf(error)));
  });
}

export class OpenFile extends OpenObject {
  readonly inode: Inode;
  readonly flags: number;
  /** The entries of a directory at its first read, and how many of them were read. */
  listing: ReturnType<Inode['list']> | undefined;
  position = 0;
  readonly #system: System;

  constructor(system: System, inode: Inode, flags: number) {
    const kept = (flags & ~(O.CREAT | O.EXCL | O.NOCTTY | O.TRUNC)) | O.LARGEFILE;
    super(system.objects, { type: 'file', flags: kept, ...contentOf(system, inode, flags) });
    this.inode = inode;
    this.flags = flags;
    this.#system = system;
    inode.opens++;
  }

  override get description(): string {
    return this.inode.path;
  }

  /** Shorter than `size` at the end of the file. */
  fetch(position: number, size: number): Buffer {
    this.channel.send('fetch', [this.index, position, size]);
    return this.channel.until('reply').bytes;
  }

  override read(call: Call): Answer {
    if (!mayRead(this.flags)) fail('EBADF');
    const { type, name } = this.inode;
    if (type === S.DIR) fail('EISDIR');
    const size = name === 'null' ? 0 : call.long(2);
    call.write(1, name.endsWith('random') ? randomBytes(this.#system, size) : new Uint8Array(size));
    return size;
  }

  override write(call: Call): Answer {
    if (!mayWrite(this.flags)) fail('EBADF');
    return this.inode.name === 'full' ? fail('ENOSPC') : call.long(2);
  }

  override readableSize(call: Call): number {
    return this.inode.type === S.REG ? this.inode.size - call.offset : fail('ENOTTY');
  }

  override wrote(position: number, bytes: Buffer): void {
    this.inode.onWrite?.(String(bytes));
    this.#system.tree.wrote(this.inode, position, bytes);
  }

  override sync(thread: number, range: ByteRange): void {
    const { host, later } = this.#system;
    const { number, type } = this.inode;
    const finish = (error?: Error): void =>
      finishSync(this.#system, thread, type === S.CHR ? errorOf('EINVAL') : resultOf(error));
    // The range of `fsync` begins before the file, because it includes the inode.
    const data = range.start < 0 ? undefined : range;
    later(() => {
      if (number === undefined) return finish();
      const file = host.files.file(number, data);
      host.incarnation.sync(file, finish, file.name);
    });
  }

  override closed(processId: number): void {
    this.#system.locks.unlockAll(this.inode, processId);
  }

  override released(): void {
    const { host, later } = this.#system;
    const { number } = this.inode;
    if (number !== undefined && mayWrite(this.flags)) later(() => host.files.closed(number));
    this.inode.opens--;
    this.#system.locks.unlockAll(this.inode, this);
    this.#system.tree.freeIfUnused(this.inode);
  }
}
