/**
 * Runs the transports of pino in the thread of their process. pino gives its lines to the package thread-stream, which
 * starts a worker thread and shares memory with it. The simulation cannot order that, so it replaces this package.
 */
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import Module from 'node:module';
import type { Writable } from 'node:stream';
import { pathToFileURL } from 'node:url';

type Callback = (error?: unknown) => void;

interface Destination extends Pick<Writable, 'write' | 'end' | 'on'> {
  flush?(done: Callback): unknown;
  flushSync?(): void;
}

/** Must be called once, before the thread records the state of Node.js. */
export function runLogTransportsInThread(): void {
  const loader = Module as unknown as {
    _load(
      request: string,
      parent: { readonly filename?: string | null } | null | undefined,
      ...more: unknown[]
    ): unknown;
  };
  const { _load: load } = loader;
  loader._load = (request, parent, ...more) => {
    if (request === 'thread-stream') return ThreadStream;
    const exports = load.call(loader, request, parent, ...more);
    const isTransport = request.endsWith('worker_threads') && parent?.filename?.includes('/pino-abstract-transport/');
    return isTransport ? { ...Object(exports), ...WORKER } : exports;
  };
}

/** The last message of pino to a transport: its levels and the names of its fields. */
let configuration: unknown;

/** What a transport sees of its worker thread. */
const WORKER = {
  workerData: { workerData: { pinoWillSendConfig: true } },
  parentPort: {
    on: (_event: 'message', listener: (message: unknown) => void) => queueMicrotask(() => listener(configuration)),
    off: () => undefined,
  },
};

class ThreadStream extends EventEmitter {
  ready = false;
  closed = false;
  destroyed = false;
  writableEnded = false;
  #destination: Destination | undefined;
  /** Lines that were written while the transport was loading. */
  #waiting: string[] = [];

  constructor({ filename, workerData }: { readonly filename: string; readonly workerData?: object }) {
    super();
    this.on('message', (message) => {
      configuration = message;
    });
    this.#open(filename, workerData).catch((error) => this.#fail(error));
  }

  get writable(): boolean {
    return !this.destroyed && !this.writableEnded;
  }

  write(data: string | Buffer): boolean {
    if (!this.writable) return false;
    if (this.#destination === undefined) this.#waiting.push(String(data));
    else this.#destination.write(String(data));
    return true;
  }

  flush(done: Callback = () => undefined): void {
    const destination = this.#destination;
    if (destination === undefined) this.once('ready', () => this.flush(done));
    else if (destination.flush?.length === 1) destination.flush(done);
    else Promise.resolve(destination.flush?.(done)).then(() => done(), done);
  }

  /** pino calls it when the process exits. A transport that is still loading never gets its lines, so the log does. */
  flushSync(): void {
    if (this.#destination === undefined) fs.writeSync(1, this.#waiting.splice(0).join(''));
    else if (this.writable) this.#destination.flushSync?.();
  }

  end(): void {
    if (!this.writable) return;
    this.writableEnded = true;
    this.#destination?.end();
  }

  ref(): void {
    // There is no thread that could keep the process alive.
  }

  unref(): void {
    // See `ref`.
  }

  async #open(filename: string, options: object | undefined): Promise<void> {
    const exports = await import(filename.startsWith('file:') ? filename : pathToFileURL(filename).href);
    const build = exports.default?.default ?? exports.default;
    const destination: Destination = await build({ ...options });
    destination.on('error', (error) => this.#fail(error));
    destination.on('close', () => {
      this.closed = this.destroyed = true;
      if (this.writableEnded) this.emit('finish');
      this.emit('close');
    });
    for (const line of this.#waiting.splice(0)) destination.write(line);
    this.#destination = destination;
    this.ready = true;
    this.emit('ready');
    if (this.writableEnded) destination.end();
  }

  #fail(error: unknown): void {
    this.destroyed = true;
    setImmediate(() => this.emit('error', error));
  }
}
