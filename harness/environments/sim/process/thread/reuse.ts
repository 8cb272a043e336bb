/**
 * Cleans a thread after its process, so that it can run the same command again. The next process loads all its modules
 * again, and finds the objects of Node.js as they were, but their code is already compiled. A thread in which the
 * process has done something that cannot be undone does not report that it is clean, and is ended.
 */
import asyncHooks from 'node:async_hooks';
import diagnostics from 'node:diagnostics_channel';
import http from 'node:http';
import Module from 'node:module';
import { inspect } from 'node:util';
import { DISPATCHER_PROPERTIES, renewGlobalDispatcher } from './fetch-connections.ts';
import { watchModules } from './module-caches.ts';
import type { SimulatedNetwork } from './network.ts';
import { NodeSettings } from './node-settings.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { type BuiltinModule, builtinModules, replace } from './replace.ts';
import { Snapshot } from './snapshot.ts';
import type { FetchClock } from './timers.ts';

/** Node.js never frees some parts of a module, so a thread grows with each process. */
const MAX_GROWTH_BYTES = 96 * 2 ** 20;
/** A program may connect again when its connections fail. */
const MAX_CLOSING_ROUNDS = 5;
/** Modules that change the state of Node.js where a snapshot does not see it. */
const LASTING_MODULES = /^(?:domain|repl|test)(?:\/|$)/;
/** Functions of modules that change a setting which cannot be read, and so cannot be restored. */
const LASTING_SETTERS: { readonly [module: string]: readonly string[] } = {
  http: ['setMaxIdleHTTPParsers', 'setGlobalProxyFromEnv'],
  tls: ['setDefaultCACertificates'],
  worker_threads: ['setEnvironmentData'],
};

interface ThreadParts {
  readonly kernel: ProcessKernel;
  readonly network: SimulatedNetwork;
  readonly fetchClock: FetchClock;
}

/** Must be called before the first process of the thread loads a module. */
export function prepareReuse(parts: ThreadParts): void {
  const { kernel } = parts;
  const prepared = prepareCleaning(parts);
  // The internal modules of a later version of Node.js may differ. Then the thread is never clean, and runs use new ones.
  const ignore = (): void => undefined;
  prepared.catch(ignore);
  kernel.on('reset', () => {
    kernel.isEnded = true;
    prepared.then((clean) => clean()).then((isClean) => isClean && kernel.emit('clean'), ignore);
  });
}

/** Records the present state at once. Resolves with a function that restores it, and tells whether it could. */
async function prepareCleaning(parts: ThreadParts): Promise<() => Promise<boolean>> {
  const { kernel } = parts;
  let hasLastingChange = false;
  const onLastingChange = (): void => {
    hasLastingChange = true;
  };
  watchLastingChanges(onLastingChange);
  const forgetModules = watchModules();
  const settings = new NodeSettings();
  const snapshot = snapshotOfNode(settings, onLastingChange);
  const maxBytes = usedBytes() + MAX_GROWTH_BYTES;
  return async () => {
    if (hasLastingChange || usedBytes() > maxBytes || !(await closeConnections(parts))) return false;
    kernel.reset();
    performance.clearMarks();
    performance.clearMeasures();
    performance.clearResourceTimings();
    settings.restore();
    if (hasLastingChange || !snapshot.restore()) return false;
    forgetModules();
    return renewGlobalDispatcher();
  };
}

/**
 * Node.js forgets a connection only when it has ended. The program still notices that, but what it does now reaches
 * nobody, and its timers never fire.
 */
async function closeConnections({ kernel, network, fetchClock }: ThreadParts): Promise<boolean> {
  replace(globalThis, { fetch: () => new Promise(() => undefined) });
  for (let round = 0; round < MAX_CLOSING_ROUNDS; round++) {
    network.failConnections();
    await kernel.whenIdle();
    fetchClock.tick();
    await kernel.whenIdle();
    if (!network.hasConnections && !fetchClock.isRunning()) return true;
  }
  return false;
}

/** Node.js loads most of its parts on demand. Each is recorded when a program gets it for the first time. */
function snapshotOfNode(settings: NodeSettings, onLastingChange: () => void): Snapshot {
  const snapshot = new Snapshot(DISPATCHER_PROPERTIES);
  const recorded = new Set<string>();
  const record = ({ id, exports }: BuiltinModule): void => {
    if (LASTING_MODULES.test(id)) onLastingChange();
    if (id.startsWith('internal/') || recorded.has(id)) return;
    recorded.add(id);
    for (const name of LASTING_SETTERS[id] ?? []) beforeCall(exports, name, onLastingChange);
    if (id in LASTING_SETTERS) Module.syncBuiltinESMExports();
    settings.addModule(id, exports);
    snapshot.add(exports);
  };
  const { map, prototype } = builtinModules();
  const { compileForPublicLoader } = prototype;
  prototype.compileForPublicLoader = function () {
    const exports = compileForPublicLoader.call(this);
    record(this);
    return exports;
  };
  for (const [name, { get, configurable }] of Object.entries(Object.getOwnPropertyDescriptors(globalThis))) {
    if (get === undefined || !configurable || name === 'process' || name === 'Buffer') continue;
    Object.defineProperty(globalThis, name, { get: () => snapshot.add(get.call(globalThis)) });
  }
  settings.watchSetters(globalThis);
  settings.watchSetters(process);
  snapshot.add(inspect.defaultOptions);
  snapshot.add([globalThis, process, Buffer, performance, process.stdout, process.stderr, http.globalAgent]);
  for (const module of map.values()) if (module.exportKeys !== undefined) record(module);
  return snapshot;
}

/** These functions give Node.js callbacks of the program, which it would still call in the next process. */
function watchLastingChanges(onChange: () => void): void {
  // The WebSocket of Node.js keeps random bytes for later use.
  diagnostics.subscribe('undici:websocket:open', onChange);
  const lasting: readonly (readonly [owner: object, ...names: string[]])[] = [
    [asyncHooks, 'createHook'],
    [diagnostics.Channel.prototype, 'subscribe', 'bindStore'],
    [Module, 'registerHooks'],
    [PerformanceObserver.prototype, 'observe'],
    [BroadcastChannel.prototype, 'postMessage'],
    [Object.getPrototypeOf(performance), 'setResourceTimingBufferSize'],
  ];
  for (const [owner, ...names] of lasting) for (const name of names) beforeCall(owner, name, onChange);
  Module.syncBuiltinESMExports();
}

function beforeCall(owner: object, name: string, listener: () => void): void {
  const real = Reflect.get(owner, name);
  replace(owner, {
    [name](this: unknown, ...parameters: unknown[]) {
      listener();
      return Reflect.apply(real, this, parameters);
    },
  });
}

const { memoryUsage } = process;

function usedBytes(): number {
  const { heapUsed, external } = memoryUsage();
  return heapUsed + external;
}
