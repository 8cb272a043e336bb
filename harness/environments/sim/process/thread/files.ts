/**
 * Replaces the functions of `node:fs` in the thread of a simulated process. What the process writes is on the disk of
 * its simulated host. Below it the process sees the real files of the machine, such as its own code, and never changes
 * them.
 */
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Volume } from 'memfs';
import { REAL_DIRECTORY } from '../file-system.ts';
import type { FileImage, TimedFileChange } from '../protocol.ts';
import { FileHandle, readParameters } from './file-handle.ts';
import { replaceOperations } from './file-operations.ts';
import { type FilesOptions, FileTree, systemError } from './file-tree.ts';
import type { Kernel } from './kernel.ts';
import { PendingCalls } from './pending-calls.ts';
import { replace } from './replace.ts';
import { NotSimulated } from './unsupported.ts';

type Call = (...values: unknown[]) => unknown;
type Calls = { [name: string]: Call };
type Callback = (...values: unknown[]) => void;

/** The kernel of a thread. A process does not end while `references` is positive. */
interface FileKernel extends Kernel {
  references: number;
  /** Runs the callback in the next turn. */
  setImmediate(callback: () => void): void;
}

const { O_WRONLY, O_RDWR, O_CREAT, O_TRUNC, W_OK } = fs.constants;

/** Functions that use the real file if it has not changed, and whether they follow a symlink at the end of its path. */
const LOOKS = { readdir: true, readlink: false, stat: true, lstat: false };
/** Functions that use only simulated files. memfs copies real files first. */
const SIMULATED = [
  ...['chmod', 'chown', 'copyFile', 'lchmod', 'lchown', 'link', 'lutimes', 'mkdir', 'mkdtemp', 'rename', 'rm', 'rmdir'],
  ...['opendir', 'statfs', 'symlink', 'truncate', 'unlink', 'utimes'],
];
/** Functions of an open file that change a real file, although it was opened for reading. */
const CHANGES_OF_OPEN = ['fchmod', 'fchown', 'futimes'];
/** Functions of memfs that use only its own functions, in all forms. */
const WHOLE = ['cp', 'glob', 'watch', 'watchFile', 'unwatchFile'];
const HARMLESS = /^(?:[A-Z]|_|create(?:Read|Write)Stream$)/;

/** A process that has not used a file keeps so many changes by others before it loads memfs. */
const MAX_UNSEEN_CHANGES = 1_000;

/** memfs numbers its open files downwards from the largest 32-bit integer. */
const FIRST_SIMULATED = 2 ** 30;
const STANDARD_STREAMS = ['/dev/stdin', '/dev/stdout', '/dev/stderr'];
const DEVICES = /^\/dev\/(?:null|zero|full|u?random)$/;
const KERNEL_FILES = /^\/(?:proc|sys)(?:\/|$)/;

/** Returns replacements for all functions of `node:fs`, and of `node:fs/promises`. */
export function createFiles(kernel: FileKernel, options: FilesOptions): typeof fs {
  return new Files(kernel, options).functions as unknown as typeof fs;
}

/**
 * Replaces the functions in the modules of this thread. The caller calls `syncBuiltinESMExports` afterwards. Returns a
 * function that gives the next process of the thread its files.
 */
export function installFiles(kernel: FileKernel, options: FilesOptions): (next: FilesOptions) => void {
  const files = new Files(kernel, options);
  const { promises: _, ...functions } = files.functions;
  const changed = Object.entries(functions).filter(([name, value]) => value !== Reflect.get(options.real, name));
  replace(fs, Object.fromEntries(changed));
  replace(fs.promises, files.promises);
  replace(process, { cwd: () => files.workingDirectory, chdir: (to: string) => files.changeDirectory(to) });
  return (next) => files.restart(next);
}

class Files {
  readonly functions: Calls;
  readonly promises: Calls;
  workingDirectory: string;
  readonly #kernel: FileKernel;
  #options: FilesOptions;
  readonly #real: Calls;
  readonly #sync: Calls = {};
  readonly #pending: PendingCalls;
  readonly #syncs = new Map<number, (code?: string) => void>();
  /** Whether an earlier process has changed files outside of its directory. */
  #hasOtherChanges: boolean;
  #simulated: { readonly tree: FileTree; readonly volume: Volume } | undefined;
  /** Changes by other processes of the host that the tree does not contain. */
  #unseen: TimedFileChange[] = [];
  #lastSync = 0;

  constructor(kernel: FileKernel, options: FilesOptions) {
    this.#kernel = kernel;
    this.#options = options;
    this.workingDirectory = options.directory;
    this.#pending = new PendingCalls(kernel);
    this.#real = options.real as unknown as Calls;
    this.#hasOtherChanges = hasOtherChanges(options.image, options.directory);
    kernel.on('synced', (request, code) => this.#syncs.get(request)?.(code));
    kernel.on('files', (changes) => {
      this.#unseen.push(...changes);
      // Not now, because the process may be in the middle of a call that blocks.
      queueMicrotask(() => {
        if (this.#simulated !== undefined || this.#unseen.length > MAX_UNSEEN_CHANGES) void this.#disk;
      });
    });
    this.#definePaths();
    this.#defineOpenFiles();
    this.#defineContents();
    this.functions = { ...this.#real, ...this.#sync };
    this.promises = { ...(options.real.promises as unknown as Calls) };
    Object.assign(this.functions, { promises: this.promises });
    this.#deriveForms();
    this.#defineSpecialForms();
    this.#defineStreams();
    this.#refuseOthers();
  }

  restart(options: FilesOptions): void {
    // memfs numbers the open files of all its volumes with one counter.
    if (this.#simulated !== undefined) Object.assign(this.#simulated.volume._core.constructor, { fd: 2 ** 31 - 1 });
    this.#options = options;
    this.workingDirectory = options.directory;
    this.#hasOtherChanges = hasOtherChanges(options.image, options.directory);
    this.#simulated = undefined;
    this.#unseen = [];
    this.#syncs.clear();
  }

  changeDirectory(to: string): void {
    const directory = this.#sync.realpathSync?.(to) as string;
    if (!(this.#sync.statSync?.(directory) as fs.Stats | undefined)?.isDirectory())
      throw systemError('ENOTDIR', 'chdir', to);
    this.workingDirectory = directory;
  }

  /** Loads memfs on first use, because that takes longer than the start of a process without files. */
  get #disk(): { readonly tree: FileTree; readonly volume: Volume } {
    if (this.#simulated === undefined) {
      const { directory } = this.#options;
      const { Volume } = loadMemfs();
      const system = { cwd: () => this.workingDirectory, platform: 'linux', emitWarning: () => undefined, env: {} };
      const volume = Volume.fromNestedJSON({}, directory, { process: system });
      const tree = new FileTree(volume._core, this.#kernel, this.#options);
      replaceOperations(volume._core, tree, this.#kernel);
      this.#simulated = { tree, volume };
      volume.mkdirSync(directory, { recursive: true });
    }
    if (this.#unseen.length > 0) {
      const changes = this.#unseen;
      this.#unseen = [];
      this.#simulated.tree.receive(changes);
    }
    return this.#simulated;
  }

  #simulate(name: string, values: readonly unknown[]): unknown {
    this.#pending.simulatedCalls++;
    return Reflect.apply(Reflect.get(this.#disk.volume, name) as Call, this.#disk.volume, values);
  }

  #callReal(name: string, values: readonly unknown[]): unknown {
    return this.#real[name]?.(...values);
  }

  /** Returns the path of a real file that the process may use directly, or undefined if the file is simulated. */
  #realPath(file: unknown, followsLast = true): unknown {
    const name = nameOf(file);
    // The real function throws the right error.
    if (name === undefined) return file;
    const full = path.resolve(this.workingDirectory, name);
    if (DEVICES.test(full) || KERNEL_FILES.test(full)) return full;
    const isFresh = this.#simulated === undefined && !this.#hasOtherChanges && this.#unseen.length === 0;
    if (isFresh && !isWithin(this.#options.directory, full)) return path.isAbsolute(name) ? file : full;
    return this.#disk.tree.findUnchanged(full, followsLast);
  }

  #look(call: string, followsLast: boolean): Call {
    return (file, ...rest) => {
      const real = this.#realPath(file, followsLast);
      return real === undefined ? this.#simulate(call, [file, ...rest]) : this.#callReal(call, [real, ...rest]);
    };
  }

  #definePaths(): void {
    const sync = this.#sync;
    for (const [name, followsLast] of Object.entries(LOOKS)) {
      sync[`${name}Sync`] = this.#look(`${name}Sync`, followsLast);
    }
    for (const name of SIMULATED) sync[`${name}Sync`] = (...values) => this.#simulate(`${name}Sync`, values);
    const access = this.#look('accessSync', true);
    sync.accessSync = (file, mode = 0) => {
      const isWrite = (Number(mode) & W_OK) !== 0 && nameOf(file) !== undefined;
      return isWrite ? this.#simulate('accessSync', [file, mode]) : access(file, mode);
    };
    const exists = this.#look('existsSync', true);
    sync.existsSync = (file) => nameOf(file) !== undefined && exists(file);
    // Only memfs knows the new path of a real directory that was renamed.
    const realpath: Call = (file, ...rest) =>
      this.#simulated === undefined && this.#realPath(file) !== undefined
        ? this.#callReal('realpathSync', [this.#realPath(file), ...rest])
        : this.#simulate('realpathSync', [file, ...rest]);
    sync.realpathSync = Object.assign(realpath, { native: realpath });
  }

  #defineOpenFiles(): void {
    const sync = this.#sync;
    sync.openSync = (file, flags, mode) => {
      const name = nameOf(file);
      const full = name === undefined ? '' : path.resolve(this.workingDirectory, name);
      if (STANDARD_STREAMS.includes(full)) return STANDARD_STREAMS.indexOf(full);
      const isReading = isForReading(flags);
      if (KERNEL_FILES.test(full) && !isReading) throw systemError('EACCES', 'open', name);
      const real = isReading || DEVICES.test(full) ? this.#realPath(file) : undefined;
      if (name === undefined || real !== undefined) return this.#callReal('openSync', [real ?? file, flags, mode]);
      return this.#simulate('openSync', [file, flags ?? 'r', mode ?? 0o666]);
    };
    const onOpenFile = (name: string, onReal: Call): void => {
      sync[name] = (fd, ...rest) => {
        return Number(fd) >= FIRST_SIMULATED ? this.#simulate(name, [fd, ...rest]) : onReal(fd, ...rest);
      };
    };
    for (const name of ['fstatSync', 'ftruncateSync']) onOpenFile(name, (...values) => this.#callReal(name, values));
    for (const name of CHANGES_OF_OPEN) onOpenFile(`${name}Sync`, () => undefined);
    const unlessStandard = (name: string, result?: number): Call => {
      return (fd, ...rest) => (isStandard(fd) ? result : this.#callReal(name, [fd, ...rest]));
    };
    onOpenFile('closeSync', unlessStandard('closeSync'));
    onOpenFile('readSync', unlessStandard('readSync', 0));
    onOpenFile('readvSync', unlessStandard('readvSync', 0));
    onOpenFile('writevSync', (fd, buffers, position) => {
      if (!isStandard(fd)) return this.#callReal('writevSync', [fd, buffers, position]);
      return this.#print(Buffer.concat((buffers as ArrayBufferView[]).map(bytesOf)));
    });
    onOpenFile('writeSync', (fd, data, offset, length, position) => {
      if (!isStandard(fd)) return this.#callReal('writeSync', [fd, data, offset, length, position]);
      if (!ArrayBuffer.isView(data)) return this.#print(Buffer.from(String(data)));
      const start = typeof offset === 'number' ? offset : 0;
      return this.#print(bytesOf(data).subarray(start, typeof length === 'number' ? start + length : undefined));
    });
    for (const name of ['fsync', 'fdatasync']) {
      sync[`${name}Sync`] = (fd) => {
        const inode = this.#inodeOf(fd, name);
        const code = inode === undefined ? undefined : this.#kernel.block(['sync', inode]);
        if (code !== undefined) throw systemError(code, name);
      };
    }
  }

  #defineContents(): void {
    const sync = this.#sync;
    const read = this.#look('readFileSync', true);
    sync.readFileSync = (file, options) => {
      if (typeof file !== 'number') return read(file, options);
      if (isStandard(file)) return this.#callReal('readFileSync', ['/dev/null', options]);
      return file >= FIRST_SIMULATED
        ? this.#simulate('readFileSync', [file, options])
        : this.#callReal('readFileSync', [file, options]);
    };
    for (const [name, flag] of Object.entries({ writeFile: 'w', appendFile: 'a' })) {
      sync[`${name}Sync`] = (file, data, options) => {
        const inode = this.#writeFile(file, data, options, flag);
        const code = inode === undefined ? undefined : this.#kernel.block(['sync', inode]);
        if (code !== undefined) throw systemError(code, 'fsync');
      };
    }
  }

  /** Returns the inode if the file must be synced before the call ends. */
  #writeFile(file: unknown, data: unknown, options: unknown, defaultFlag: string): number | undefined {
    // The real function throws the right error for other types.
    if (typeof data !== 'string' && !ArrayBuffer.isView(data)) this.#callReal('writeFileSync', ['/dev/null', data]);
    const settings =
      typeof options === 'string' ? { encoding: options } : ((options ?? {}) as fs.WriteFileOptions & object);
    const { encoding, mode, flag = defaultFlag, flush = false } = settings as WriteOptions;
    const bytes = ArrayBuffer.isView(data) ? bytesOf(data) : Buffer.from(String(data), encoding ?? 'utf8');
    const fd = typeof file === 'number' ? file : (this.#sync.openSync?.(file, flag, mode) as number);
    try {
      for (let written = 0; written < bytes.length; ) {
        written += this.#sync.writeSync?.(fd, bytes, written, bytes.length - written) as number;
      }
      return flush ? this.#inodeOf(fd, 'fsync') : undefined;
    } finally {
      if (fd !== file) this.#sync.closeSync?.(fd);
    }
  }

  #withCallback(call: Call): Call {
    return (...values) => {
      const done = values.pop();
      // The real function throws the right error if there is no callback.
      if (typeof done !== 'function') this.#real.access?.('/', done);
      this.#pending.report(done as Callback, () => call(...values));
    };
  }

  /** Derives the forms with callbacks and promises. They do their work at once, and report it in the next turn. */
  #deriveForms(): void {
    const { functions, promises } = this;
    for (const [syncName, call] of Object.entries(this.#sync)) {
      const name = syncName.slice(0, -'Sync'.length);
      if (!(name in this.#real)) continue;
      functions[name] = this.#withCallback(call);
      if (name in promises) promises[name] = (...values) => this.#pending.endLater(() => call(...values));
    }
    const realpath = functions.realpath as Call;
    functions.realpath = Object.assign(realpath, { native: realpath });
  }

  #defineSpecialForms(): void {
    const { functions, promises } = this;
    const exists = this.#sync.existsSync as Call;
    functions.exists = promisable(
      (file, done) =>
        this.#pending.report(
          (_error, isThere) => (done as Callback)(isThere),
          () => exists(file),
        ),
      (file) => this.#pending.endLater(() => exists(file)),
    );
    for (const [name, count] of Object.entries({ read: 'bytesRead', write: 'bytesWritten' })) {
      for (const [form, buffer] of Object.entries({ [name]: 'buffer', [`${name}v`]: 'buffers' })) {
        const call = this.#sync[`${form}Sync`] as Call;
        const parameters = (values: unknown[]) => (form === 'read' ? readParameters(values) : values);
        functions[form] = promisable(
          (fd, ...values) => {
            const done = values.pop() as Callback;
            const [data, ...rest] = parameters(values);
            this.#pending.report(done, () => call(fd, data, ...rest), data);
          },
          (fd, ...values) => {
            const [data, ...rest] = parameters(values);
            return this.#pending.endLater(() => ({ [count]: call(fd, data, ...rest), [buffer]: data }));
          },
        );
      }
    }
    for (const name of ['fsync', 'fdatasync']) {
      functions[name] = this.#withCallback((fd) => this.#syncLater(this.#inodeOf(fd, name), name));
    }
    for (const [name, flag] of Object.entries({ writeFile: 'w', appendFile: 'a' })) {
      const write = async (file: unknown, data: unknown, options?: unknown) => {
        const target = file instanceof FileHandle ? file.fd : file;
        const content = isIterable(data) ? await collect(data) : data;
        const inode = await this.#pending.endLater(() => this.#writeFile(target, content, options, flag));
        await this.#syncLater(inode, 'fsync');
      };
      promises[name] = write as Call;
      functions[name] = this.#withCallback((file, data, options) => {
        const inode = this.#writeFile(file, data, options, flag);
        return inode === undefined ? undefined : this.#syncLater(inode, 'fsync');
      });
    }
    const close = functions.close as Call;
    functions.close = (fd, done = () => undefined) => close(fd, done);
    const readFile = this.#sync.readFileSync as Call;
    promises.readFile = (file, options) =>
      this.#pending.endLater(() => readFile(file instanceof FileHandle ? file.fd : file, options));
    const open = this.#sync.openSync as Call;
    const forHandles = {
      files: functions as unknown as typeof fs,
      endLater: <T>(work: () => T) => this.#pending.endLater(work),
    };
    promises.open = (...values) => this.#pending.endLater(() => new FileHandle(forHandles, open(...values) as number));
    if ('openAsBlob' in functions) {
      functions.openAsBlob = async (file, options) =>
        new Blob([readFile(file) as Buffer], options as { type?: string });
    }
  }

  #defineStreams(): void {
    const { functions } = this;
    for (const name of ['createReadStream', 'createWriteStream'] as const) {
      functions[name] = (file, options) => {
        const settings = typeof options === 'string' ? { encoding: options } : ((options ?? {}) as { fd?: unknown });
        if ('fd' in settings && settings.fd instanceof FileHandle) {
          const { fd, ...rest } = settings;
          return fd[name](rest);
        }
        return this.#callReal(name, [file, { fs: functions, ...settings }]);
      };
    }
  }

  /** Functions that a later version of Node.js has added must not change real files. */
  #refuseOthers(): void {
    const { functions, promises } = this;
    for (const name of WHOLE) {
      const announce = () => {
        if (name === 'watch') this.#kernel.emit('watchFiles');
      };
      for (const form of [name, `${name}Sync`]) {
        if (!(form in this.#real)) continue;
        functions[form] = (...values) => {
          announce();
          return this.#simulate(form, values);
        };
      }
      const call: Call = (...values) => {
        announce();
        return Reflect.apply(Reflect.get(this.#disk.volume.promises, name), undefined, values);
      };
      if (name in promises) promises[name] = call;
    }
    for (const [prefix, owner, originals] of [
      ['fs', functions, this.#real],
      ['fs.promises', promises, this.#options.real.promises as unknown as Calls],
    ] as const) {
      for (const [name, value] of Object.entries(owner)) {
        if (typeof value !== 'function' || value !== originals[name] || HARMLESS.test(name)) continue;
        owner[name] = () => {
          this.#kernel.emit('unsupported', `${prefix}.${name}`);
          throw new NotSimulated(`${prefix}.${name}`);
        };
      }
    }
  }

  #print(bytes: Uint8Array): number {
    this.#kernel.emit('print', Buffer.from(bytes).toString());
    return bytes.length;
  }

  /** Returns undefined for real files, which are durable. */
  #inodeOf(fd: unknown, syscall: string): number | undefined {
    if (typeof fd === 'number' && fd < FIRST_SIMULATED) {
      this.#callReal('fstatSync', [fd]);
      return undefined;
    }
    const { link, node } = this.#disk.volume._core.getFileByFdOrThrow(fd as number, syscall);
    this.#disk.tree.save(link);
    return node.ino;
  }

  async #syncLater(inode: number | undefined, syscall: string): Promise<void> {
    if (inode === undefined) return;
    const request = ++this.#lastSync;
    this.#kernel.references++;
    const code = await new Promise<string | undefined>((resolve) => {
      this.#syncs.set(request, resolve);
      this.#kernel.emit('sync', request, inode);
    });
    this.#kernel.references--;
    this.#syncs.delete(request);
    if (code !== undefined) throw systemError(code, syscall);
  }
}

/** memfs draws a random number when it is loaded. Only the first process of a thread would lose that number. */
function loadMemfs(): typeof import('memfs') {
  const { random } = Math;
  replace(Math, { random: () => 0.5 });
  try {
    return require('memfs') as typeof import('memfs');
  } finally {
    replace(Math, { random });
  }
}

interface WriteOptions {
  readonly encoding?: BufferEncoding | null;
  readonly mode?: fs.Mode;
  readonly flag?: string;
  readonly flush?: boolean;
}

function hasOtherChanges(image: FileImage, directory: string): boolean {
  const entries = new Map(image.map((entry) => [entry.inode, entry]));
  let [entry] = image;
  for (const step of directory.split('/').filter((name) => name !== '')) {
    if (entry?.type !== 'directory') return false;
    const names = entry.entries.filter(([name]) => name !== REAL_DIRECTORY);
    if (names.some(([name]) => name !== step)) return true;
    entry = entries.get(names[0]?.[1] ?? 0);
  }
  return false;
}

function nameOf(file: unknown): string | undefined {
  if (typeof file === 'string') return file;
  if (file instanceof URL) return fileURLToPath(file);
  return file instanceof Uint8Array ? Buffer.from(file).toString() : undefined;
}

function isWithin(directory: string, file: string): boolean {
  return file === directory || file.startsWith(`${directory}/`);
}

function isForReading(flags: unknown): boolean {
  if (typeof flags === 'number') return (flags & (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC)) === 0;
  return flags === undefined || flags === null || flags === 'r' || flags === 'rs' || flags === 'sr';
}

function isStandard(fd: unknown): boolean {
  return fd === 0 || fd === 1 || fd === 2;
}

function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}

function promisable(call: Call, promise: Call): Call {
  return Object.assign(call, { [promisify.custom]: promise });
}

type Chunks = AsyncIterable<string | ArrayBufferView>;

/** `writeFile` of `node:fs/promises` also accepts streams and other iterables. */
function isIterable(data: unknown): data is Chunks {
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data)) return false;
  return Symbol.asyncIterator in data || Symbol.iterator in data;
}

async function collect(data: Chunks): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of data) {
    chunks.push(typeof chunk === 'string' ? Buffer.from(chunk) : bytesOf(chunk));
  }
  return Buffer.concat(chunks);
}
