/**
 * Finds the part of a file that a sync covers. Linux syncs only the pages of an `msync`, or of a write with O_DSYNC or
 * O_SYNC, but the request FSYNC has no range (`fuse_fsync`). It names the thread, which waits for the reply, so /proc
 * tells the system call and its arguments. A sync covers the whole file unless that call is known to cover less.
 */
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { ALL_DATA, type ByteRange, wholePages } from '../../sim/os/file-data.ts';

/** `writes` are write, pwrite64, writev, pwritev, pwritev2, sendfile, splice and copy_file_range. */
const CALLS: { readonly [architecture: string]: { readonly msync: number; readonly writes: readonly number[] } } = {
  x64: { msync: 26, writes: [1, 18, 20, 296, 328, 40, 275, 326] },
  arm64: { msync: 227, writes: [64, 68, 66, 70, 287, 71, 76, 285] },
};
/** A thread that has sent its request goes to sleep as soon as it gets a processor. */
const MAX_LOOKS = 2000;
const SHARED_MAPPING = /^(\w+)-(\w+) ...s (\w+) \S+ (\d+)/gm;

interface Caller {
  readonly thread: number;
  readonly inode: number;
}

export class SyncRanges {
  /** By thread, what it has written with O_DSYNC or O_SYNC since its last sync. */
  readonly #written = new Map<number, ByteRange>();
  /** The list of mappings can wait for a page of this disk, so it must not take all threads that read the device. */
  #lastMaps: Promise<unknown> = Promise.resolve();

  /** Whether this kernel has shown that it sends a sync after such a write. Not all do, and none after an asynchronous one. */
  syncsAfterWrites = false;

  /** Returns the pages of the write. A large one comes in several requests. */
  wroteThrough(thread: number, { start, end }: ByteRange): ByteRange {
    const before = this.#written.get(thread);
    this.#written.set(thread, { start: before?.end === start ? before.start : start, end });
    return wholePages({ start, end });
  }

  /** Undefined stands for the whole file with its attributes. */
  async of(caller: Caller, { onlyData }: { readonly onlyData: boolean }): Promise<ByteRange | undefined> {
    const [written, calls] = [this.#written.get(caller.thread), CALLS[process.arch]];
    const whole = onlyData ? ALL_DATA : undefined;
    this.#written.delete(caller.thread);
    if (calls === undefined || (!onlyData && written === undefined)) return whole;
    const [call = -1, start = 0, length = 0] = await callOf(caller.thread);
    if (written !== undefined && calls.writes.includes(call)) {
      this.syncsAfterWrites = true;
      return wholePages(written);
    }
    return call === calls.msync ? this.#mappedAt(caller, { start, end: start + length }) : whole;
  }

  async #mappedAt({ thread, inode }: Caller, addresses: ByteRange): Promise<ByteRange> {
    const maps = this.#lastMaps.then(() => readFile(`/proc/${thread}/maps`, 'latin1').catch(() => ''));
    this.#lastMaps = maps;
    let [start, end] = [Infinity, 0];
    for (const [, ...fields] of (await maps).matchAll(SHARED_MAPPING)) {
      const [first = 0, last = 0, offset = 0] = fields.map((field) => Number.parseInt(field, 16));
      const [from, to] = [Math.max(first, addresses.start), Math.min(last, addresses.end)];
      if (Number(fields[3]) !== inode || from >= to) continue;
      [start, end] = [Math.min(start, offset + from - first), Math.max(end, offset + to - first)];
    }
    return start < end ? wholePages({ start, end }) : ALL_DATA;
  }
}

/** The number of the call and its arguments, see proc_pid_syscall(5). Empty if Linux does not tell them. */
async function callOf(thread: number): Promise<readonly number[]> {
  try {
    for (let look = 0; look < MAX_LOOKS; look++) {
      const text = readFileSync(`/proc/${thread}/syscall`, 'latin1');
      if (!text.startsWith('running')) return text.split(' ').map(Number);
      await sleep(1);
    }
  } catch {
    // The thread is in another PID namespace, or may not be traced.
  }
  return [];
}
