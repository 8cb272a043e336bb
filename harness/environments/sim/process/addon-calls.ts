/**
 * Lets the thread of a process call a native addon in the middle of a turn. The addon runs in a real child process,
 * because in a thread it could abort the whole harness: when the thread is terminated, or with a salt that is too short.
 *
 * The thread and the simulation both block during a call, so one more thread (addon-relay.ts) talks to the children.
 */
import v8 from 'node:v8';
import { MessageChannel, MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { bundleFile } from './bundle-file.ts';

export interface AddonCall {
  readonly file: string;
  /** The function. Without it, the answer is `exports`. */
  readonly name?: string;
  readonly values: readonly unknown[];
  /** Whether a callback follows the values. */
  readonly hasCallback?: boolean;
}

export interface AddonError {
  readonly name: string;
  readonly message: string;
  readonly code?: unknown;
}

export type AddonAnswer =
  | {
      readonly form: 'exports';
      readonly functions: readonly string[];
      readonly constants: object;
      /** Built with NAPI-RS 3.1 or later, which cannot abort work that has begun. */
      readonly isNewNapi: boolean;
    }
  | { readonly form: 'return' | 'promise' | 'callback'; readonly value?: unknown; readonly error?: AddonError }
  /** The child has ended. */
  | { readonly form: 'end'; readonly signal: string | null; readonly output: string };

/** Calls and answers travel in the format of `v8.serialize`, which keeps a `Buffer` apart from a `Uint8Array`. */
export type AddonMessage = readonly [call: Uint8Array, answered: Int32Array];

// The thread or its program replaces these later.
const { postMessage } = MessagePort.prototype;
const { wait } = Atomics;
const { serialize, deserialize } = v8;

/** For the thread. */
export function callAddon(port: MessagePort, call: AddonCall): AddonAnswer {
  const answered = new Int32Array(new SharedArrayBuffer(4));
  const message: AddonMessage = [serialize(call), answered];
  postMessage.call(port, message);
  wait(answered, 0, 0);
  return deserialize(receiveMessageOnPort(port)?.message);
}

/** What an addon can read of an argument, in a form that can be sent: an object keeps its fields, also inherited ones. */
export function sendable(value: unknown, isField = false): unknown {
  if (typeof value !== 'symbol' && (Object(value) !== value || ArrayBuffer.isView(value))) return value;
  const fields: { [name: string]: unknown } = {};
  if (isField || typeof value !== 'object') return fields;
  for (let owner = value; owner !== null && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner))
      fields[name] = sendable(Reflect.get(Object(value), name), true);
  }
  return fields;
}

/** Shared by all runs of this thread. */
let relay: Worker | undefined;

/** For the simulation. Returns the port for the calls of one thread. */
export function openAddonPort(): MessagePort {
  relay ??= new Worker(bundleFile('addon-relay'), { execArgv: [] });
  relay.unref();
  const { port1, port2 } = new MessageChannel();
  relay.postMessage(port1, [port1]);
  return port2;
}
