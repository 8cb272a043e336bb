/**
 * The asynchronous calls of `node:fs`, as the steps that Node.js gives to its thread pool. `writeFile`, for example,
 * opens and empties the file, writes, and closes. Other calls and a crash can come between any two steps.
 */
import fs from 'node:fs';
import path from 'node:path';
import { type ListOptions, listTreeLater } from './directories.ts';
import {
  bufferFor,
  bytesOf,
  type Calls,
  checkSignal,
  contentOf,
  decoded,
  nameOf,
  optionsOf,
} from './file-arguments.ts';
import { systemError } from './file-tree.ts';
import type { PendingCalls } from './pending-calls.ts';

type Content = string | ArrayBufferView;

/** Node.js reads and writes whole files in parts of this size. */
const PART_BYTES = 512 * 1024;

export class FileSteps {
  readonly #calls: Calls;
  readonly #pending: PendingCalls;

  /** `calls` has the system calls by their names in `node:fs`. Those that wait for the disk return a promise. */
  constructor(calls: Calls, pending: PendingCalls) {
    this.#calls = calls;
    this.#pending = pending;
  }

  /** One system call. */
  call<T = unknown>(name: string, ...values: unknown[]): Promise<T> {
    return this.#pending.endLater(() => this.#now<T>(name, ...values));
  }

  /** `stat`, `lstat` or `fstat`. */
  async look(name: string, file: unknown, options?: unknown): Promise<fs.Stats> {
    const { signal } = optionsOf(options);
    checkSignal(signal);
    const stats = await this.call<fs.Stats>(name, file, options);
    checkSignal(signal);
    return stats;
  }

  async readFile(file: unknown, options?: unknown): Promise<string | Buffer> {
    const settings = optionsOf(options);
    const { flag = 'r', signal } = settings;
    checkSignal(signal);
    const content = await this.#withFile(file, [flag], async (fd) => {
      // What is appended after this step is not read. Files of the kernel have the size 0.
      const { size } = await this.call<fs.Stats>('fstat', fd);
      const target = size === 0 ? undefined : bufferFor(settings, size);
      const parts: Buffer[] = [];
      let filled = 0;
      for (let left = size || Number.POSITIVE_INFINITY; left > 0;) {
        checkSignal(signal);
        const length = Math.min(left, size === 0 ? 65_536 : PART_BYTES);
        const part = target?.subarray(filled, filled + length) ?? Buffer.allocUnsafe(length);
        const count = await this.call<number>('read', fd, part, 0, part.length, null);
        parts.push(part.subarray(0, count));
        filled += count;
        left = count === 0 ? 0 : left - count;
      }
      return () => (target ? decoded(target.subarray(0, filled), settings) : contentOf(Buffer.concat(parts), settings));
    });
    // Another call with the same buffer can overwrite it until the file is closed.
    return content();
  }

  /** Each element of `chunks` is written by itself, in parts of at most `partBytes`. */
  async writeFile(
    file: unknown,
    chunks: Iterable<Content> | AsyncIterable<Content>,
    options: object,
    partBytes = PART_BYTES,
  ): Promise<void> {
    const { flag, mode, encoding, flush, signal } = optionsOf(options);
    checkSignal(signal);
    await this.#withFile(file, [flag, mode], async (fd) => {
      for await (const chunk of chunks) {
        const bytes = bytesOf(chunk, encoding);
        for (let written = 0; written < bytes.length;) {
          checkSignal(signal);
          written += await this.call<number>('write', fd, bytes, written, Math.min(partBytes, bytes.length - written));
        }
      }
      if (flush) await this.call('fsync', fd);
    });
  }

  readdir(directory: unknown, options?: unknown): Promise<unknown> {
    const settings = optionsOf<ListOptions>(options);
    if (!settings.recursive) return this.call('readdir', directory, options);
    return listTreeLater(this.#calls, (work) => this.#pending.endLater(work), [directory, settings]);
  }

  /** The copy is empty at first, also if it replaces a file. */
  async copyFile(from: unknown, to: unknown, mode?: unknown): Promise<void> {
    const open: number[] = [];
    try {
      const isCopy = await this.#pending.endLater(() => this.#beginCopy([from, to], Number(mode ?? 0), open));
      const [source, target] = open;
      if (isCopy) await this.#pending.endLater(() => this.#now('write', target, this.#now('readFile', source)));
    } catch (error) {
      // libuv removes a copy that has failed.
      if (open.length === 2) this.#now('rm', to, { force: true });
      const { errno, code = '' } = error as NodeJS.ErrnoException;
      throw errno === undefined ? error : systemError(code, 'copyfile', nameOf(from), nameOf(to));
    } finally {
      for (const fd of open) this.#now('close', fd);
    }
  }

  /** Removes the files of a directory one by one. */
  async rm(file: unknown, options?: fs.RmOptions): Promise<void> {
    const name = nameOf(file);
    const stats = options?.recursive ? await this.call<fs.Stats>('lstat', file).catch(() => undefined) : undefined;
    if (name !== undefined && stats?.isDirectory()) {
      const entries = await this.call<string[]>('readdir', name).catch(() => []);
      await Promise.all(entries.map((entry) => this.rm(path.join(name, entry), { recursive: true, force: true })));
    }
    await this.call('rm', file, stats === undefined ? options : { ...options, force: true });
  }

  /** Copies the files of a directory one by one. */
  async cp(from: unknown, to: unknown, { filter, ...options }: fs.CopyOptions = {}): Promise<void> {
    const [source = '', target = ''] = [nameOf(from), nameOf(to)];
    if (filter !== undefined && !(await filter(source, target))) return;
    const look = (file: string) => this.call<fs.Stats>(options.dereference ? 'stat' : 'lstat', file);
    const [stats, existing] = await Promise.all([look(source), look(target).catch(() => undefined)]);
    const isInside = `${path.resolve(target)}/`.startsWith(`${path.resolve(source)}/`);
    if (stats.isDirectory() && options.recursive && !isInside && existing?.isDirectory() !== false) {
      await this.call('mkdir', target, { recursive: true, mode: stats.mode });
      for (const entry of await this.call<string[]>('readdir', source))
        await this.cp(path.join(source, entry), path.join(target, entry), { ...options, filter });
    } else if (
      stats.isFile() &&
      !isInside &&
      (existing === undefined || (existing.isFile() && options.force !== false))
    ) {
      await (existing ? this.call('unlink', target) : this.call('mkdir', path.dirname(target), { recursive: true }));
      await this.copyFile(source, target, options.mode);
      if (options.preserveTimestamps) await this.call('utimes', target, stats.atime, stats.mtime);
    } else {
      // What is left is one step: a symlink, a file that is skipped, or an error.
      await this.call('cp', source, target, options);
    }
  }

  #now<T = unknown>(name: string, ...values: unknown[]): T {
    const call = this.#calls[name];
    if (call === undefined) throw new Error(`no system call ${name}`);
    return call(...values) as T;
  }

  /** A file that is open already stays open. */
  async #withFile<T>(file: unknown, how: readonly unknown[], use: (fd: number) => Promise<T>): Promise<T> {
    if (typeof file === 'number') return use(file);
    const fd = await this.call<number>('open', file, ...how);
    try {
      return await use(fd);
    } finally {
      await this.call('close', fd);
    }
  }

  /** Adds both files to `open`. Returns false if they are the same file. */
  #beginCopy([from, to]: readonly unknown[], mode: number, open: number[]): boolean {
    const { O_WRONLY, O_CREAT, O_EXCL, COPYFILE_EXCL } = fs.constants;
    open.push(this.#now('open', from, 'r'));
    const source = this.#now<fs.Stats>('fstat', open[0]);
    open.push(this.#now('open', to, O_WRONLY | O_CREAT | (mode & COPYFILE_EXCL ? O_EXCL : 0), source.mode & 0o7777));
    const target = this.#now<fs.Stats>('fstat', open[1]);
    if (source.ino === target.ino && source.dev === target.dev) return false;
    this.#now('ftruncate', open[1], 0);
    this.#now('fchmod', open[1], source.mode & 0o7777);
    return true;
  }
}
