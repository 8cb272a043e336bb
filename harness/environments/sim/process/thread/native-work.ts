/**
 * Work that Node.js gives to other threads (compression, digests, key derivation) would end in a different order in
 * each run. Here its result is computed at once, and reported when the simulated thread pool says so.
 *
 * The garbage collector also works at different times in each run, so code must not be able to observe it.
 */
import crypto from 'node:crypto';
import { promisify } from 'node:util';
import workerThreads, { MessageChannel, MessagePort } from 'node:worker_threads';
import zlib from 'node:zlib';
import type { WorkKind } from '../protocol.ts';
import type { PendingCalls } from './pending-calls.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { replace } from './replace.ts';

export function installNativeWork(kernel: ProcessKernel): void {
  simulateZlib(kernel.pending);
  simulateCrypto(kernel.pending);
  simulateSubtleCrypto(kernel);
  deliverMessagesInTurn(kernel);
  dispatchMessagesLater(kernel);
  hideGarbageCollection();
  simulateCompiler(kernel.pending);
  Object.defineProperty(process, Symbol.for(HASH_HOOK), { value: () => kernel.compute('slow') });
}

const HASH_HOOK = 'consistency-harness.hash';

export const isOfBcryptJs = (file: string): boolean => file.includes('/node_modules/bcryptjs/');

/**
 * bcryptjs computes in JavaScript, which takes no virtual time. This stops the process where the package begins its
 * rounds, so time passes where it really does, and the package yields where it really does. Lines keep their numbers.
 */
export const withHashTime = (source: string): string =>
  source.replace('var start = Date.now();', `globalThis.process[Symbol.for('${HASH_HOOK}')]?.(); $&`);

/** Functions of `node:crypto` and `crypto.subtle` that take milliseconds. */
const SLOW = /^(?:scrypt|pbkdf2|argon2|generateKeyPair|generatePrime|checkPrime|deriveBits|deriveKey)$/;
const kindOf = (name: string): WorkKind => (SLOW.test(name) ? 'slow' : 'quick');

/** The native object of a compression stream. `write` works in another thread, and `writeSync` in this one. */
interface ZlibHandle {
  init(...parameters: unknown[]): unknown;
  write(...parameters: unknown[]): void;
  writeSync(...parameters: unknown[]): void;
  onerror(...details: unknown[]): void;
  onWritten?: (() => void) | undefined;
}

function simulateZlib(pending: PendingCalls): void {
  const streams = [
    zlib.createDeflate(),
    zlib.createBrotliCompress(),
    zlib.createBrotliDecompress(),
    zlib.createZstdCompress(),
    zlib.createZstdDecompress(),
  ];
  for (const stream of streams) {
    const handle = (stream as unknown as { readonly _handle: ZlibHandle })._handle;
    const prototype = Object.getPrototypeOf(handle) as ZlibHandle;
    const { init } = prototype;
    replace(prototype, {
      init(this: ZlibHandle, ...parameters: unknown[]) {
        this.onWritten = parameters.find((one): one is () => void => typeof one === 'function');
        return init.apply(this, parameters);
      },
      write(this: ZlibHandle, ...parameters: unknown[]) {
        const { onerror, onWritten } = this;
        let end = () => onWritten?.call(this);
        this.onerror = (...details) => {
          end = () => onerror.apply(this, details);
        };
        this.writeSync(...parameters);
        this.onerror = onerror;
        pending.callLater(end, []);
      },
    });
    stream.close();
  }
}

type AnyFunction = (...parameters: unknown[]) => unknown;

function simulateCrypto(pending: PendingCalls): void {
  const functions = crypto as unknown as { readonly [name: string]: AnyFunction | undefined };
  const withCallback = (name: string, compute: AnyFunction, parameters: readonly unknown[]): void => {
    let values: readonly unknown[];
    try {
      const result = compute(...parameters.slice(0, -1)) as { publicKey: unknown; privateKey: unknown };
      values = name === 'generateKeyPair' ? [null, result.publicKey, result.privateKey] : [null, result];
    } catch (error) {
      // Node.js throws errors of the arguments at once.
      if (error instanceof TypeError || error instanceof RangeError) throw error;
      values = [error];
    }
    pending.callLater(parameters.at(-1), values, kindOf(name));
  };
  // The functions for random numbers are replaced already.
  for (const name of Object.keys(crypto).filter((one) => !one.startsWith('random'))) {
    const synchronous = functions[`${name}Sync`];
    if (synchronous === undefined) continue;
    const real = functions[name];
    replace(crypto, {
      // Without a callback, the real function throws the right error.
      [name]: (...parameters: unknown[]) =>
        typeof parameters.at(-1) === 'function' ? withCallback(name, synchronous, parameters) : real?.(...parameters),
    });
    Object.assign(functions[name] ?? {}, {
      [promisify.custom]: async (...values: unknown[]) => {
        const result = synchronous(...values);
        return pending.endLater(() => result, kindOf(name));
      },
    });
  }
  // These have one name for both forms.
  for (const name of ['sign', 'verify', 'diffieHellman', 'encapsulate', 'decapsulate']) {
    const real = functions[name];
    if (real === undefined) continue;
    replace(crypto, {
      [name]: (...parameters: unknown[]) =>
        typeof parameters.at(-1) === 'function' ? withCallback(name, real, parameters) : real(...parameters),
    });
  }
}

/** The functions of `crypto.subtle` have no synchronous form, so the turn waits for their real work. */
function simulateSubtleCrypto(kernel: ProcessKernel): void {
  const prototype = Object.getPrototypeOf(crypto.webcrypto.subtle) as { readonly [name: string]: unknown };
  let last: Promise<unknown> = Promise.resolve();
  for (const name of Object.getOwnPropertyNames(prototype)) {
    const real = prototype[name];
    if (name === 'constructor' || typeof real !== 'function') continue;
    const usesPool = !['importKey', 'exportKey', 'getPublicKey'].includes(name);
    replace(prototype, {
      [name](this: unknown, ...parameters: unknown[]) {
        // Called at once, because the caller may change its buffers afterwards.
        const work = Reflect.apply(real, this, parameters) as Promise<unknown>;
        last = kernel.finishInTurn(Promise.allSettled([last, work]).then(() => undefined));
        const result = last.then(() => work);
        result.catch(() => undefined);
        return usesPool ? kernel.pending.endLater(() => result, kindOf(name)) : result;
      },
    });
  }
}

/** The other port of a `MessageChannel` gets its event in one of the next two rounds of the real event loop. */
function deliverMessagesInTurn(kernel: ProcessKernel): void {
  for (const name of ['postMessage', 'close'] as const) {
    const real = MessagePort.prototype[name];
    replace(MessagePort.prototype, {
      [name](this: MessagePort, ...parameters: unknown[]) {
        kernel.afterCallbacks(() => kernel.afterCallbacks(() => undefined));
        return Reflect.apply(real, this, parameters);
      },
    });
  }
}

/** Other events can come between a message of a `MessageChannel` and its listeners. */
function dispatchMessagesLater(kernel: ProcessKernel): void {
  const dispatch = Symbol.for('nodejs.internal.kHybridDispatch');
  const real = Reflect.get(MessagePort.prototype, dispatch) as AnyFunction;
  class LaterChannel extends MessageChannel {
    static override readonly name = 'MessageChannel';

    constructor() {
      super();
      for (const port of [this.port1, this.port2]) {
        const value = (...event: unknown[]) => kernel.setImmediate(() => Reflect.apply(real, port, event));
        Object.defineProperty(port, dispatch, { value });
      }
    }
  }
  for (const owner of [globalThis, workerThreads]) replace(owner, { MessageChannel: LaterChannel });
}

function hideGarbageCollection(): void {
  replace(globalThis, {
    FinalizationRegistry: class {
      register(): void {}
      unregister(): boolean {
        return false;
      }
    },
    WeakRef: class {
      readonly #target: unknown;
      constructor(target: unknown) {
        this.#target = target;
      }
      deref(): unknown {
        return this.#target;
      }
    },
  });
}

/** The compiler knows these types only together with those of browsers. */
interface WebAssemblyNamespace {
  readonly Module: new (bytes: object, options?: object) => object;
  readonly Instance: new (module: object, imports?: object) => object;
}

/** V8 compiles WebAssembly in other threads, except with these constructors. */
function simulateCompiler(pending: PendingCalls): void {
  const { WebAssembly } = globalThis as unknown as { readonly WebAssembly: WebAssemblyNamespace };
  const { Module, Instance } = WebAssembly;
  const compile = async (bytes: object, options?: object): Promise<object> => {
    const module = new Module(bytes, options);
    // Node.js compiles its own modules once in a thread. A delay would make runs in used threads differ.
    return new Error().stack?.includes('node:internal/deps/') ? module : pending.endLater(() => module);
  };
  const instantiate = async (source: object, imports?: object, options?: object): Promise<object> => {
    if (source instanceof Module) return new Instance(source, imports);
    const module = await compile(source, options);
    return { module, instance: new Instance(module, imports) };
  };
  const bytesOf = async (source: Response | Promise<Response>): Promise<ArrayBuffer> => {
    const response = await source;
    if (response.ok && response.headers.get('content-type') === 'application/wasm') return response.arrayBuffer();
    throw Object.assign(new TypeError('WebAssembly response has an unsupported status code or MIME type'), {
      code: 'ERR_WEBASSEMBLY_RESPONSE',
    });
  };
  replace(WebAssembly, {
    compile,
    instantiate,
    compileStreaming: async (source: Response, options?: object) => compile(await bytesOf(source), options),
    instantiateStreaming: async (source: Response, imports?: object, options?: object) =>
      instantiate(await bytesOf(source), imports, options),
  });
}
