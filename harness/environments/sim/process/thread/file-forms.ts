/** The forms of the functions of `node:fs` with callbacks and promises. All of them are made of `FileSteps`. */
import type fs from 'node:fs';
import { promisify } from 'node:util';
import { type Call, type Calls, isIterable, optionsOf, readParameters } from './file-arguments.ts';
import { FileHandle } from './file-handle.ts';
import type { FileSteps } from './file-steps.ts';
import { report } from './pending-calls.ts';

type Promising = (...values: unknown[]) => Promise<unknown>;

/** `full` still leads to the directory after a change of the working directory. */
export interface TemporaryDirectory {
  readonly path: string | Buffer;
  readonly full: string;
}

interface Forms {
  readonly real: typeof fs;
  readonly functions: Calls;
  readonly promises: Calls;
}

/** Adds the forms of these system calls to `functions` and `promises`. */
export function defineAsynchronousForms(names: readonly string[], steps: FileSteps, forms: Forms): void {
  const { real, functions, promises } = forms;
  const withCallback = (call: Promising): Call => {
    return (...values) => {
      const done = values.pop();
      // The real functions throw the right errors at once.
      if (typeof done !== 'function') real.access('/', done as never);
      if (!isFile(values[0])) real.accessSync(values[0] as never);
      report(done, call(...values));
    };
  };
  const composed: { readonly [name: string]: Promising } = {
    readFile: (file, options) => steps.readFile(file, options),
    stat: (file, options) => steps.look('stat', file, options),
    lstat: (file, options) => steps.look('lstat', file, options),
    fstat: (fd, options) => steps.look('fstat', fd, options),
    readdir: (directory, options) => steps.readdir(directory, options),
    copyFile: (from, to, mode) => steps.copyFile(from, to, mode),
    rm: (file, options) => steps.rm(file, options as fs.RmOptions | undefined),
    cp: (from, to, options) => steps.cp(from, to, options as fs.CopyOptions | undefined),
  };
  for (const name of names.filter((one) => one in real)) {
    const call = composed[name] ?? ((...values) => steps.call(name, ...values));
    // Linux has `lchmod` only as a promise.
    if (Reflect.get(real, name) !== undefined) functions[name] = withCallback(call);
    if (name in promises) promises[name] = call;
  }
  for (const [name, flag] of Object.entries({ writeFile: 'w', appendFile: 'a' })) {
    const chunksOf = (data: unknown): (string | ArrayBufferView)[] => {
      if (typeof data !== 'string' && !ArrayBuffer.isView(data)) real.writeFileSync('/dev/null', data as never);
      return [data as string | ArrayBufferView];
    };
    const withFlag = (options: unknown) => ({ ...optionsOf(options), flag: optionsOf(options).flag ?? flag });
    functions[name] = withCallback((file, data, options) =>
      steps.writeFile(file, chunksOf(data), withFlag(options), Number.POSITIVE_INFINITY),
    );
    promises[name] = async (file, data, options) =>
      file instanceof FileHandle
        ? file.writeFile(data, options)
        : steps.writeFile(file, isIterable(data) ? data : chunksOf(data), withFlag(options));
  }
  defineTransfers(steps, functions);
  const { close, realpath } = functions as { readonly close: Call; readonly realpath: Call };
  functions.close = (fd, done = () => undefined) => close(fd, done);
  functions.realpath = Object.assign(realpath, { native: realpath });
  functions.exists = promisable(
    (file, done) => void steps.call('exists', file).then((exists) => process.nextTick(done as Call, exists)),
    (file) => steps.call('exists', file),
  );
  promises.readFile = (file, options) =>
    file instanceof FileHandle ? file.readFile(options) : steps.readFile(file, options);
  promises.open = async (...values) =>
    new FileHandle(functions as unknown as typeof fs, steps, await steps.call('open', ...values));
  promises.mkstemp = async (...values) => {
    const { path, fd } = await steps.call<{ path: unknown; fd: number }>('mkstemp', ...values);
    return { path, handle: new FileHandle(functions as unknown as typeof fs, steps, fd) };
  };
  promises.mkdtempDisposable = async (...values) => {
    const { path, full } = await steps.call<TemporaryDirectory>('temporaryDirectory', ...values);
    const remove = () => steps.rm(full, { recursive: true, force: true });
    return { path, remove, [Symbol.asyncDispose]: remove };
  };
  promises.glob = async function* (...values) {
    yield* await steps.call<unknown[]>('glob', ...values);
  };
  functions.openAsBlob = async (file, options) =>
    new Blob([(await steps.readFile(file)) as Buffer<ArrayBuffer>], options as { type?: string });
}

/** `read`, `write` and their forms with several buffers pass the buffer to the callback, too. */
function defineTransfers(steps: FileSteps, functions: Calls): void {
  for (const [name, count] of Object.entries({ read: 'bytesRead', write: 'bytesWritten' })) {
    for (const [form, buffer] of Object.entries({ [name]: 'buffer', [`${name}v`]: 'buffers' })) {
      const parameters = (values: unknown[]) => (form === 'read' ? readParameters(values) : values);
      functions[form] = promisable(
        (fd, ...values) => {
          const done = values.pop();
          const [data, ...rest] = parameters(values);
          report(done, steps.call(form, fd, data, ...rest), data);
        },
        async (fd, ...values) => {
          const [data, ...rest] = parameters(values);
          return { [count]: await steps.call(form, fd, data, ...rest), [buffer]: data };
        },
      );
    }
  }
}

function isFile(file: unknown): boolean {
  if (typeof file === 'string') return !file.includes('\0');
  return typeof file === 'number' || file instanceof URL || file instanceof Uint8Array || Array.isArray(file);
}

function promisable(call: Call, promise: Call): Call {
  return Object.assign(call, { [promisify.custom]: promise });
}
