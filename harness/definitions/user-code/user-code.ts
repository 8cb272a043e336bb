/**
 * Runs code from a user's file, such as a client, and keeps its background errors from ending this process: unhandled
 * rejections, `error` events without a listener, calls of `process.exit` and endless loops. Without that, the history
 * and all other runs would be lost. Errors of the harness itself are not affected.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { EventEmitter } from 'node:events';
import { findSourceMap } from 'node:module';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import type { ClientError } from '../../../targets/target.ts';

interface UserFile {
  /** The name of the file in messages. */
  readonly file: string;
  /** The absolute path. */
  readonly path: string;
  /** The line of a function of the definition, such as `open`. Undefined if it is not found. */
  lineOf(name: string): number | undefined;
}

interface WatchMode {
  /** Whether to watch for endless loops. The simulation has its own limit for them. */
  readonly detectLoops?: boolean;
}

interface Call {
  readonly code: UserCode;
  readonly name: string;
}

/** The exit code for a run with an unknown verdict. */
export const ENDED_IN_LOOP = 2;

const calls = new AsyncLocalStorage<Call>();
/** Files are never removed from this set, because their timers and sockets can outlive the run that opened them. */
const loaded = new Set<UserCode>();

export const hasUserCode = (): boolean => loaded.size > 0;
export const latestUserFile = (): string | undefined => [...loaded].at(-1)?.name;

/** Marks `process` itself, because the simulation restores this object when it uses a thread again. */
const GUARDED = Symbol('guarded');

export class UserCode {
  readonly #file: UserFile;
  readonly #listeners = new Set<(error: ClientError) => void>();

  constructor(file: UserFile) {
    this.#file = file;
    guardProcess();
    loaded.add(this);
  }

  /**
   * Calls a function of the file. Everything that it starts belongs to this file from then on, such as timers and
   * promises. `name` is the name of the function in the definition.
   */
  call<T>(name: string, work: () => T): T {
    return calls.run({ code: this, name }, work);
  }

  /** Reports errors outside of operations to the listener. Returns a function that ends this. */
  watch(listener: (error: ClientError) => void, { detectLoops = true }: WatchMode = {}): () => void {
    this.#listeners.add(listener);
    if (!detectLoops) return () => this.#listeners.delete(listener);
    const { file, path } = this.#file;
    const release = detectEndlessLoops(IN_RUN, (frames) => {
      const line = frames.find((frame) => frame.path === path)?.line;
      if (line === undefined) return;
      const error: ClientError = { kind: 'uncaught', where: `${join(file)}:${line}`, text: 'an endless loop' };
      listener(error);
      process.stderr.write(
        `${error.where}: ${ownerOfLoop()} is in ${error.text} and blocks the harness, which stops now. ` +
          'To judge the operations so far, run: harness check latest\n',
      );
      calls.exit(() => process.exit(ENDED_IN_LOOP));
    });
    return () => {
      release();
      this.#listeners.delete(listener);
    };
  }

  /** Reports an error to the listeners. If no run is in progress, prints it. */
  report(error: ClientError): void {
    if (this.#listeners.size === 0) process.stderr.write(`${error.where}: ${error.text}\n`);
    for (const listener of this.#listeners) listener(error);
  }

  get name(): string {
    return this.#file.file;
  }

  get isWatched(): boolean {
    return this.#listeners.size > 0;
  }

  /**
   * The location of an error, such as `my.ts:12`. If the stack trace does not contain the user's file, the location of
   * the function in the definition, and the package that threw: `my.ts:8 (open), in pg/lib/client.js:34`.
   */
  whereOf(error: unknown, name: string): string {
    const { file, path } = this.#file;
    const frames = framesOf(error);
    const folder = dirname(path);
    const own = frames.find((frame) => frame.path === path) ?? frames.find((frame) => isIn(folder, frame.path));
    if (own !== undefined) return `${join(dirname(file), relative(folder, own.path))}:${own.line}`;
    const line = this.#file.lineOf(name);
    const caller = `${join(file)}${line === undefined ? '' : `:${line}`} (${name})`;
    const [foreign] = frames.filter((frame) => packageOf(frame.path) !== undefined);
    return foreign === undefined ? caller : `${caller}, in ${packageOf(foreign.path)}:${foreign.line}`;
  }

  /** Such as `my.ts:12`, also for a file that this one imports. Undefined for the harness and for packages. */
  placeOf({ path, line }: Frame): string | undefined {
    if (path !== this.#file.path && (packageOf(path) !== undefined || isOfHarness(path))) return undefined;
    return `${join(dirname(this.#file.file), relative(dirname(this.#file.path), path))}:${line}`;
  }

  /** Whether the stack trace of an error contains this file. */
  appearsIn(error: unknown): boolean {
    return framesOf(error).some((frame) => frame.path === this.#file.path);
  }
}

interface Frame {
  readonly path: string;
  readonly line: number;
}

/** The innermost line of users' code on the stack of an error. Code that only awaits the harness has not thrown. */
export const placeInUserCode = ({ stack = '' }: Error): string | undefined =>
  placeAmong(framesIn(stack.replace(/^\s+at async .*/ms, '')));

function placeAmong(frames: readonly Frame[]): string | undefined {
  const code = [...loaded].at(-1);
  return frames.map((frame) => code?.placeOf(frame)).find(Boolean);
}

/** The name of the call in which a file is evaluated. */
export const TOP_LEVEL = 'top level';
const DEEPEST_FRAME = 100;

/**
 * Whether users' code has called this function, which must be running, directly or through packages and Node.js. A
 * package that runs on its own counts only if the top level of a file has started it.
 */
export function isCalledByUser(called: (...all: never[]) => unknown): boolean {
  const [trace, limit] = [{ stack: '' }, Error.stackTraceLimit];
  Error.stackTraceLimit = DEEPEST_FRAME;
  Error.captureStackTrace(trace, called);
  Error.stackTraceLimit = limit;
  for (const frame of framesIn(trace.stack.replace(/^\s+at async .*/ms, ''))) {
    if (loaded.values().some((code) => code.placeOf(frame) !== undefined)) return true;
    if (isOfHarness(frame.path)) return false;
  }
  return calls.getStore()?.name === TOP_LEVEL;
}

/** This module is two folders deep in the sources and in a bundle, and three in dist/harness. */
function isOfHarness(path: string): boolean {
  const root = fileURLToPath(new URL('../../../', import.meta.url).href.replace(/\/dist\/$/, '/'));
  const sources = import.meta.url.endsWith('.ts') || process.sourceMapsEnabled;
  const folders = ['dist', 'bin', ...(sources ? ['harness', 'checkers', 'histories', 'nemesis', 'targets'] : [])];
  return folders.some((folder) => path.startsWith(join(root, folder) + sep));
}

export const framesOf = (error: unknown): readonly Frame[] =>
  framesIn(error instanceof Error ? (error.stack ?? '') : '');

function framesIn(stack: string): readonly Frame[] {
  return [...stack.matchAll(/^\s+at (?:async |.*? \()??((?:file:\/\/)?\/.*?):(\d+):(\d+)\)?$/gm)].map(
    ([, at = '', line, column]) =>
      at.startsWith('file:') ? frameInSource(at, Number(line), Number(column)) : { path: at, line: Number(line) },
  );
}

/** Node.js writes a path where it has applied a source map. A debugger and a test runner apply none to a compiled file. */
function frameInSource(url: string, line: number, column: number): Frame {
  const path = fileURLToPath(url);
  const origin = findSourceMap(url)?.findOrigin(line, column) ?? {};
  return { path, line: 'lineNumber' in origin && !path.endsWith('js') ? Number(origin.lineNumber) : line };
}

/** Whether a path is in a folder, but not in its node_modules. */
const isIn = (folder: string, path: string): boolean => path.startsWith(folder + sep) && packageOf(path) === undefined;

/** `pg/lib/client.js` for a path in node_modules, undefined for other paths. */
function packageOf(path: string): string | undefined {
  const folder = `${sep}node_modules${sep}`;
  const at = path.lastIndexOf(folder);
  return at === -1 ? undefined : path.slice(at + folder.length);
}

/**
 * The call that caused an uncaught error. Without an async context, as in a listener that the harness has called, the
 * stack trace decides.
 */
function callThatCaused(error: unknown): Call | undefined {
  const call = calls.getStore();
  if (call !== undefined) return call;
  const code = [...loaded].findLast((one) => one.appearsIn(error));
  return code && { code, name: 'open' };
}

/** Thrown by `process.exit` in a user's code, so that the code stops, but not the process. */
class ExitRefused extends Error {
  override readonly name = 'ExitRefused';
}

/** For the process of a node, in which an uncaught error is a crash. Call it before the file is loaded. */
export function leaveProcessUnguarded(): void {
  Object.defineProperty(process, GUARDED, { configurable: true });
}

/**
 * Intercepts uncaught errors of users' code before any listener and before Node. Otherwise a test runner, or the crash
 * report of the harness, would treat them as its own errors.
 */
function guardProcess(): void {
  if (GUARDED in process) return;
  Object.defineProperty(process, GUARDED, { configurable: true });
  guardEvents();
  const exit = process.exit;
  process.exit = (code) => {
    const call = calls.getStore();
    if (call === undefined) return exit.call(process, code);
    const refused = new ExitRefused(`called process.exit(${code ?? ''})`);
    const { code: caller, name } = call;
    // Without a run in progress, the file is being loaded, and the loader reports the error that is thrown here.
    if (caller.isWatched)
      caller.report({ kind: 'uncaught', where: caller.whereOf(refused, name), text: refused.message });
    throw refused;
  };
}

/**
 * Other packages replace `process.emit`, too, and put back the function that they have found first, such as signal-exit
 * in execa. So this guards every function that anybody sets.
 */
function guardEvents(): void {
  type Emit = typeof process.emit;
  const guarded = (emit: Emit): Emit =>
    function emitGuarded(this: NodeJS.Process, ...[event, ...details]: Parameters<Emit>) {
      const isUncaught = (event as string) === 'uncaughtException' || (event as string) === 'unhandledRejection';
      if (isUncaught && isHandled(details[0])) return true;
      return Reflect.apply(emit, this, [event, ...details]);
    } as Emit;
  let current = guarded(process.emit);
  Object.defineProperty(process, 'emit', {
    configurable: true,
    enumerable: true,
    get: () => current,
    set(emit: Emit) {
      current = guarded(emit);
    },
  });
}

/** Reports an uncaught error if it belongs to users' code. Returns whether it did. */
function isHandled(error: unknown): boolean {
  const call = callThatCaused(error);
  if (call === undefined) return false;
  // `process.exit` has already reported this error.
  if (error instanceof ExitRefused) return true;
  const { code, name } = call;
  code.report({ kind: 'uncaught', where: code.whereOf(error, name), text: textOf(error) });
  return true;
}

export const textOf = (error: unknown): string =>
  error instanceof Error ? error.message || error.name : String(error);

/** The main thread counts up a shared number at this interval. */
const HEARTBEAT_MS = 100;

/** When a main thread without a heartbeat counts as being in an endless loop. */
interface LoopLimits {
  /** Not before this time of `process.hrtime`. */
  readonly atMs: number;
  readonly blockedMs: number;
}

const IN_RUN: LoopLimits = { atMs: 0, blockedMs: 10_000 };

/** Filled only in a campaign with a time limit. */
export const checkersAtWork = new Set<{ readonly name: string }>();

/** The watch of a run and that of a campaign name the same owner, because either can see a loop first. */
function ownerOfLoop(): string {
  // Real clients and nemeses go on while a checker waits.
  const checker = calls.getStore() === undefined ? [...checkersAtWork].at(-1) : undefined;
  return checker ? `the checker ${checker.name}` : 'your code';
}

/** Ends this process if it hangs in users' code, with the line and the sentence. Returns a function that ends the watch. */
export function endLoopsAfter(limits: LoopLimits, sentence: (owner: string) => string): () => void {
  return detectEndlessLoops(limits, (frames) => {
    const place = placeAmong(frames);
    if (place === undefined) return;
    process.stderr.write(`${place}: ${sentence(ownerOfLoop())}\n`);
    calls.exit(() => process.exit(ENDED_IN_LOOP));
  });
}

/** The data of the thread that watches the main thread. */
interface WatchOptions extends LoopLimits {
  /** The number of heartbeats, which the start of a run also raises, and the number of runs in progress. */
  readonly cells: Int32Array;
  readonly event: string;
  readonly intervalMs: number;
}

/** The event of `process` that interrupts the loop. A debugger can reach `process` from any code. */
const eventOf = ({ atMs, blockedMs }: LoopLimits): string => `harness:endless-loop:${atMs}:${blockedMs}`;

/**
 * Detects endless loops in a user's file. Such a loop blocks the main thread, so another thread watches it. When the
 * main thread hangs, the other thread interrupts it like a debugger, and calls `onLoop` with the
 * stack, in the middle of the loop. `onLoop` cannot leave the loop, because Node would crash; it can only end the
 * process. It must be synchronous. Returns a function that ends the watch.
 */
function detectEndlessLoops(limits: LoopLimits, onLoop: (frames: readonly Frame[]) => void): () => void {
  const event = eventOf(limits);
  const listener = (stack: string): void => onLoop(framesIn(stack));
  const cells = watchers.get(event) ?? startWatcher(limits);
  const events: EventEmitter = process;
  events.on(event, listener);
  Atomics.add(cells, 0, 1);
  Atomics.add(cells, 1, 1);
  return () => {
    if (!events.listeners(event).includes(listener)) return;
    events.off(event, listener);
    Atomics.sub(cells, 1, 1);
  };
}

/** By event. The start of a thread costs more than a short run, so runs that follow each other share one. */
const watchers = new Map<string, Int32Array>();
const IDLE_HEARTBEATS = 10;

function startWatcher(limits: LoopLimits): Int32Array {
  const event = eventOf(limits);
  const cells = new Int32Array(new SharedArrayBuffer(8));
  const workerData: WatchOptions = { ...limits, cells, event, intervalMs: HEARTBEAT_MS };
  const thread = new Worker(`(${watchMainThread})()`, { eval: true, workerData });
  thread.unref();
  let [expected, idle] = [0, 0];
  const heartbeat = setInterval(() => {
    const beats = Atomics.add(cells, 0, 1);
    idle = beats === expected && Atomics.load(cells, 1) === 0 ? idle + 1 : 0;
    expected = beats + 1;
    if (idle < IDLE_HEARTBEATS) return;
    clearInterval(heartbeat);
    watchers.delete(event);
    void thread.terminate();
  }, HEARTBEAT_MS);
  heartbeat.unref();
  watchers.set(event, cells);
  return cells;
}

/**
 * The code of the watching thread. The thread gets only the text of this function, so the function must not use
 * anything else in this module. It counts intervals instead of comparing times, so a suspended machine does not look
 * like an endless loop.
 */
function watchMainThread(): void {
  const { workerData } = process.getBuiltinModule('node:worker_threads');
  const { Session } = process.getBuiltinModule('node:inspector');
  const { cells, event, intervalMs, atMs, blockedMs } = workerData as WatchOptions;
  let last = -1;
  let missed = 0;
  let isAsking = false;
  setInterval(() => {
    const now = Atomics.load(cells, 0);
    missed = now === last && Atomics.load(cells, 1) > 0 ? missed + 1 : 0;
    last = now;
    if (isAsking || missed * intervalMs < blockedMs || process.hrtime.bigint() / 1_000_000n < atMs) return;
    // A pause may hit the code of Node.js between two turns of a loop with `await`, so it is repeated at a deadline.
    if (atMs === 0) missed = 0;
    isAsking = true;
    const session = new Session();
    const files = new Map<string, string>();
    session.connectToMainThread();
    session.on('Debugger.scriptParsed', ({ params }) => files.set(params.scriptId, params.url));
    session.on('Debugger.paused', ({ params }) => {
      const [frame] = params.callFrames;
      const stack = params.callFrames.map(
        ({ location }) =>
          ` at ${files.get(location.scriptId)}:${location.lineNumber + 1}:${(location.columnNumber ?? 0) + 1}`,
      );
      if (frame !== undefined) {
        const expression = `globalThis.process.emit(${JSON.stringify(event)}, ${JSON.stringify(stack.join('\n'))})`;
        session.post('Debugger.evaluateOnCallFrame', { callFrameId: frame.callFrameId, expression });
      }
      session.post('Debugger.resume');
      session.post('Debugger.disable', () => {
        session.disconnect();
        isAsking = false;
      });
    });
    session.post('Debugger.enable');
    session.post('Debugger.pause');
  }, intervalMs);
}
