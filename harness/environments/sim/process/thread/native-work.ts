/**
 * Work that Node.js gives to other threads (compression, digests, key derivation) would end in a different order in
 * each run. Here it ends in the order in which it began, and within the turn that began it.
 *
 * The garbage collector also works at different times in each run, so code must not be able to observe it.
 */
import crypto from 'node:crypto';
import { promisify } from 'node:util';
import { MessagePort } from 'node:worker_threads';
import zlib from 'node:zlib';
import type { ProcessKernel } from './process-kernel.ts';
import { replace } from './replace.ts';

export function installNativeWork(kernel: ProcessKernel): void {
  useSynchronousZlib();
  useSynchronousCrypto();
  queueSubtleCrypto(kernel);
  deliverMessagesInTurn(kernel);
  hideGarbageCollection();
  compileAtOnce();
}

/** The native object of a compression stream. `write` works in another thread, and `writeSync` in this one. */
interface ZlibHandle {
  init(...parameters: unknown[]): unknown;
  write(...parameters: unknown[]): void;
  writeSync(...parameters: unknown[]): void;
  onWritten?: (() => void) | undefined;
}

function useSynchronousZlib(): void {
  const streams = [zlib.createDeflate(), zlib.createBrotliCompress(), zlib.createBrotliDecompress()];
  // Exists since Node.js 22.15.
  if ('createZstdCompress' in zlib) streams.push((zlib.createZstdCompress as () => zlib.Deflate)());
  if ('createZstdDecompress' in zlib) streams.push((zlib.createZstdDecompress as () => zlib.Deflate)());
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
        this.writeSync(...parameters);
        process.nextTick(() => this.onWritten?.call(this));
      },
    });
    stream.close();
  }
}

type AnyFunction = (...parameters: unknown[]) => unknown;

function useSynchronousCrypto(): void {
  const functions = crypto as unknown as { readonly [name: string]: AnyFunction | undefined };
  // The functions for random numbers are replaced already.
  for (const name of Object.keys(crypto).filter((one) => !one.startsWith('random'))) {
    const synchronous = functions[`${name}Sync`];
    if (synchronous === undefined) continue;
    const isPair = name === 'generateKeyPair';
    replace(crypto, {
      [name]: (...parameters: unknown[]) => {
        const done = parameters.pop() as AnyFunction;
        const result = synchronous(...parameters) as { publicKey: unknown; privateKey: unknown };
        process.nextTick(done, null, ...(isPair ? [result.publicKey, result.privateKey] : [result]));
      },
    });
    Object.assign(functions[name] ?? {}, {
      [promisify.custom]: async (...values: unknown[]) => synchronous(...values),
    });
  }
  // These have one name for both forms.
  for (const name of ['sign', 'verify', 'diffieHellman', 'encapsulate', 'decapsulate']) {
    const real = functions[name];
    if (real === undefined) continue;
    replace(crypto, {
      [name]: (...parameters: unknown[]) => {
        const done = typeof parameters.at(-1) === 'function' ? (parameters.pop() as AnyFunction) : undefined;
        const result = real(...parameters);
        if (done === undefined) return result;
        return process.nextTick(done, null, result);
      },
    });
  }
}

/** The functions of `crypto.subtle` have no synchronous form, so each waits for the one before. */
function queueSubtleCrypto(kernel: ProcessKernel): void {
  const prototype = Object.getPrototypeOf(crypto.webcrypto.subtle) as { readonly [name: string]: unknown };
  let last: Promise<unknown> = Promise.resolve();
  for (const name of Object.getOwnPropertyNames(prototype)) {
    const real = prototype[name];
    if (name === 'constructor' || typeof real !== 'function') continue;
    replace(prototype, {
      [name](this: unknown, ...parameters: unknown[]) {
        const result = last.then(() => Reflect.apply(real, this, parameters) as unknown);
        last = result.catch(() => undefined);
        return kernel.finishInTurn(result);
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
  readonly Module: new (bytes: object) => object;
  readonly Instance: new (module: object, imports?: object) => object;
}

/** V8 compiles WebAssembly in other threads, except with these constructors. */
function compileAtOnce(): void {
  const { WebAssembly } = globalThis as unknown as { readonly WebAssembly: WebAssemblyNamespace };
  const { Module, Instance } = WebAssembly;
  replace(WebAssembly, {
    compile: async (bytes: Uint8Array) => new Module(bytes),
    async instantiate(source: object, imports?: object) {
      if (source instanceof Module) return new Instance(source, imports);
      const module = new Module(source);
      return { module, instance: new Instance(module, imports) };
    },
  });
}
