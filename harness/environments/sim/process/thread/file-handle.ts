/** The object that `open` of `node:fs/promises` returns for a file of a simulated process. */
import { EventEmitter } from 'node:events';
import type fs from 'node:fs';
import type readline from 'node:readline';
import { Readable } from 'node:stream';
import { optionsOf, readParameters } from './file-arguments.ts';
import type { FileSteps } from './file-steps.ts';

export class FileHandle extends EventEmitter {
  readonly #files: typeof fs;
  readonly #steps: FileSteps;
  /** Calls that have not ended. `close` waits for them. */
  readonly #running = new Set<Promise<unknown>>();
  #closing: Promise<void> | undefined;
  #fd: number;

  constructor(files: typeof fs, steps: FileSteps, fd: number) {
    super();
    this.#files = files;
    this.#steps = steps;
    this.#fd = fd;
  }

  get fd(): number {
    return this.#fd;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async read(...values: unknown[]): Promise<{ bytesRead: number; buffer: NodeJS.ArrayBufferView }> {
    const [buffer, ...rest] = readParameters(values);
    return { bytesRead: await this.#call<number>('read', buffer, ...rest), buffer };
  }

  async write(data: string | NodeJS.ArrayBufferView, ...rest: unknown[]) {
    return { bytesWritten: await this.#call('write', data, ...rest), buffer: data };
  }

  async readv(buffers: readonly NodeJS.ArrayBufferView[], position?: number) {
    return { bytesRead: await this.#call('readv', buffers, position), buffers };
  }

  async writev(buffers: readonly NodeJS.ArrayBufferView[], position?: number) {
    return { bytesWritten: await this.#call('writev', buffers, position), buffers };
  }

  readFile(options?: unknown): Promise<string | Buffer> {
    return this.#use('readFile', (fd) => this.#steps.readFile(fd, options));
  }

  /** As in Node.js, the option `flush` does nothing for a file that is open already. */
  writeFile(data: unknown, options?: unknown): Promise<void> {
    const settings = { ...optionsOf(options), flush: false };
    return this.#use('writeFile', (fd) =>
      this.#files.promises.writeFile(fd as never, data as never, settings as never),
    );
  }

  appendFile(data: unknown, options?: unknown): Promise<void> {
    return this.writeFile(data, options);
  }

  stat(options?: fs.StatOptions): Promise<fs.Stats> {
    return this.#use('fstat', (fd) => this.#steps.look('fstat', fd, options));
  }

  truncate(length?: number): Promise<void> {
    return this.#call('ftruncate', length);
  }

  chmod(mode: fs.Mode): Promise<void> {
    return this.#call('fchmod', mode);
  }

  chown(user: number, group: number): Promise<void> {
    return this.#call('fchown', user, group);
  }

  utimes(accessed: fs.TimeLike, modified: fs.TimeLike): Promise<void> {
    return this.#call('futimes', accessed, modified);
  }

  sync(): Promise<void> {
    return this.#call('fsync');
  }

  datasync(): Promise<void> {
    return this.#call('fdatasync');
  }

  createReadStream(options?: object): fs.ReadStream {
    return this.#files.createReadStream('', this.#streamOptions('read', options));
  }

  createWriteStream(options?: object): fs.WriteStream {
    return this.#files.createWriteStream('', this.#streamOptions('write', options));
  }

  readableWebStream({ autoClose = false } = {}): ReturnType<typeof Readable.toWeb> {
    return Readable.toWeb(this.createReadStream({ autoClose }));
  }

  readLines(options?: object): readline.Interface {
    // An import would load this module with the real clock.
    const { createInterface } = process.getBuiltinModule('node:readline');
    return createInterface({ input: this.createReadStream(options), crlfDelay: Number.POSITIVE_INFINITY });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #open(syscall: string): number {
    if (this.#fd < 0) throw Object.assign(new Error('file closed'), { code: 'EBADF', syscall });
    return this.#fd;
  }

  #call<T>(name: string, ...values: unknown[]): Promise<T> {
    return this.#use(name, (fd) => this.#steps.call<T>(name, fd, ...values));
  }

  async #use<T>(syscall: string, use: (fd: number) => Promise<T>): Promise<T> {
    const running = use(this.#open(syscall));
    this.#running.add(running);
    try {
      return await running;
    } finally {
      this.#running.delete(running);
    }
  }

  async #close(): Promise<void> {
    while (this.#running.size > 0) await Promise.allSettled(this.#running);
    const fd = this.#fd;
    this.#fd = -1;
    await this.#steps.call('close', fd);
    this.emit('close');
  }

  #streamOptions(syscall: string, options?: object): object {
    const close = (_fd: number, done: (error: Error | null) => void) => {
      this.close().then(() => done(null), done);
    };
    return { ...options, fd: this.#open(syscall), fs: { ...this.#files, close } };
  }
}
