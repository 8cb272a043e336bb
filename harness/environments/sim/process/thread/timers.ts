/** Replaces the timers of the thread by those of the simulated host. */
import { AsyncResource } from 'node:async_hooks';
import timers from 'node:timers';
import timersPromises from 'node:timers/promises';
import { promisify } from 'node:util';
import type { ProcessKernel } from './process-kernel.ts';
import { internalModule, replace } from './replace.ts';
import { type QueuedTimer, TimerQueue } from './timer-queue.ts';

const MAX_DELAY_MS = 2 ** 31 - 1;

const validators =
  internalModule<
    Record<`validate${'AbortSignal' | 'Boolean' | 'Object' | 'Uint32'}`, (value: unknown, name: string) => void>
  >('validators');

type Callback = (...parameters: unknown[]) => void;

/** `fetch` counts the time for all its timeouts with one timer, which it keeps as long as the thread lives. */
export interface FetchClock {
  /** It stops at the first tick at which no timeout is left. */
  isRunning(): boolean;
  /** Fires the timer now, if it runs. */
  tick(): void;
}

export function installTimers(kernel: ProcessKernel): FetchClock {
  const queueOf = timerQueues(kernel);
  /** The timers whose numbers the program has asked for. */
  const numbered = new Map<number, Timeout>();
  let lastNumber = 0;
  let fetchTimer: Timeout | undefined;
  kernel.onReset(() => {
    numbered.clear();
    lastNumber = 0;
  });

  /** Like the class of Node.js, including the fields that packages use. */
  class Timeout extends AsyncResource {
    static readonly fetchClock: FetchClock = {
      isRunning: () => fetchTimer !== undefined && fetchTimer.#running !== undefined,
      tick() {
        if (fetchTimer !== undefined) fetchTimer.#running?.timer.fire();
      },
    };
    _onTimeout: Callback | null;
    _idleTimeout: number;
    _repeat: number | null;
    #parameters: readonly unknown[];
    #number: number | undefined;
    /** Undefined if the timer does not run. */
    #running: { readonly queue: TimerQueue; readonly timer: QueuedTimer } | undefined;
    #isReferenced = true;

    constructor(callback: Callback, ms: unknown, parameters: readonly unknown[], repeats: boolean) {
      super('Timeout');
      requireCallback(callback);
      const delay = Number(ms);
      this._idleTimeout = delay >= 1 && delay <= MAX_DELAY_MS ? Math.trunc(delay) : 1;
      this._onTimeout = callback;
      this._repeat = repeats ? this._idleTimeout : null;
      this.#parameters = parameters;
      if (callback.name === 'onTick' && callerOf(setTimeout) === FETCH) fetchTimer = this;
      this.refresh();
    }

    get _destroyed(): boolean {
      return this.#running === undefined;
    }

    refresh(): this {
      if (this._onTimeout === null) return this;
      this.#stop();
      if (this.#number !== undefined) numbered.set(this.#number, this);
      const queue = queueOf(this === fetchTimer ? '' : kernel.currentClient());
      this.#running = { queue, timer: queue.add(this._idleTimeout, (timer) => this.#fire(timer)) };
      if (this.#isReferenced) kernel.references++;
      return this;
    }

    #fire(timer: QueuedTimer): void {
      // A timer that was due at the same time may have stopped or restarted this one.
      if (this.#running?.timer !== timer || this._onTimeout === null) return;
      this.#stop();
      try {
        this.runInAsyncScope(this._onTimeout, this, ...this.#parameters);
      } finally {
        const isRestarted = this.#running !== undefined;
        if (this._repeat !== null && this._onTimeout !== null && !isRestarted) this.refresh();
      }
    }

    close(): this {
      this.#stop();
      this._onTimeout = null;
      return this;
    }

    ref(): this {
      if (!this.#isReferenced && this.#running) kernel.references++;
      this.#isReferenced = true;
      return this;
    }

    unref(): this {
      if (this.#isReferenced && this.#running) kernel.references--;
      this.#isReferenced = false;
      return this;
    }

    hasRef(): boolean {
      return this.#isReferenced;
    }

    [Symbol.toPrimitive](): number {
      this.#number ??= ++lastNumber;
      if (this.#running) numbered.set(this.#number, this);
      return this.#number;
    }

    #stop(): void {
      if (this.#running === undefined) return;
      this.#running.queue.cancel(this.#running.timer);
      this.#running = undefined;
      if (this.#number !== undefined) numbered.delete(this.#number);
      if (this.#isReferenced) kernel.references--;
    }
  }
  Object.defineProperty(Timeout.prototype, Symbol.dispose, { value: Timeout.prototype.close });

  const clear = (timer: unknown): void => {
    if (timer instanceof Timeout) timer.close();
    else if (timer !== undefined && timer !== null) numbered.get(Number(timer))?.close();
  };
  const setTimeout = (callback: Callback, ms?: unknown, ...parameters: unknown[]) =>
    new Timeout(callback, ms, parameters, false);
  const setInterval = (callback: Callback, ms?: unknown, ...parameters: unknown[]) =>
    new Timeout(callback, ms, parameters, true);

  class Immediate extends AsyncResource {
    #callback: (() => void) | undefined;
    #isReferenced = true;

    constructor(callback: Callback, parameters: readonly unknown[]) {
      super('Immediate');
      requireCallback(callback);
      this.#callback = () => this.runInAsyncScope(callback, this, ...parameters);
      const run = () => this.#callback?.();
      // Versions of Node.js differ in how often `fetch` waits for the next turn, so its turns take no virtual time.
      if (callerOf(setImmediate) === FETCH) kernel.afterCallbacks(run);
      else kernel.setImmediate(run);
    }

    clear(): void {
      this.#callback = undefined;
    }

    ref(): this {
      this.#isReferenced = true;
      return this;
    }

    unref(): this {
      this.#isReferenced = false;
      return this;
    }

    hasRef(): boolean {
      return this.#isReferenced;
    }
  }
  Object.defineProperty(Immediate.prototype, Symbol.dispose, { value: Immediate.prototype.clear });
  const setImmediate = (callback: Callback, ...parameters: unknown[]) => new Immediate(callback, parameters);
  const clearImmediate = (immediate: unknown): void => {
    if (immediate instanceof Immediate) immediate.clear();
  };

  const afterTimeout = promised((resolve, ms) => {
    const timer = setTimeout(resolve, ms);
    return { stop: () => timer.close(), unref: () => timer.unref() };
  });
  const afterImmediate = promised((resolve) => {
    const immediate = setImmediate(resolve);
    return { stop: () => immediate.clear(), unref: () => undefined };
  });
  const immediatePromise = (value?: unknown, options?: SleepOptions) => afterImmediate(0, value, options);
  /** The timer runs while the consumer works, and no tick is lost. */
  async function* intervals(ms?: number, value?: unknown, options: SleepOptions = {}): AsyncGenerator<unknown> {
    let ticks = 0;
    let wake: (() => void) | undefined;
    const tick = promised((resolve) => {
      wake = resolve;
      return { stop: () => undefined, unref: () => undefined };
    });
    const timer = setInterval(() => {
      ticks++;
      wake?.();
    }, ms);
    if (options.ref === false) timer.unref();
    const stop = () => timer.close();
    try {
      checkSleep(options);
      options.signal?.addEventListener('abort', stop, { once: true });
      for (;;) {
        if (ticks === 0) await tick(0, undefined, options);
        for (; ticks > 0; ticks--) yield value;
      }
    } finally {
      stop();
      options.signal?.removeEventListener('abort', stop);
    }
  }
  Object.defineProperty(setTimeout, promisify.custom, { value: afterTimeout });
  Object.defineProperty(setImmediate, promisify.custom, { value: immediatePromise });
  const all = { setTimeout, setInterval, setImmediate, clearTimeout: clear, clearInterval: clear, clearImmediate };
  replace(globalThis, all);
  replace(timers, all);
  replace(timersPromises, { setTimeout: afterTimeout, setImmediate: immediatePromise, setInterval: intervals });
  replace(timersPromises.scheduler, {
    wait: (ms: number, options?: SleepOptions) => afterTimeout(ms, undefined, options),
    yield: () => immediatePromise(),
  });
  replace(AbortSignal, {
    timeout(ms: number): AbortSignal {
      validators.validateUint32(ms, 'delay');
      const controller = new AbortController();
      const reason = () => new DOMException('The operation was aborted due to timeout', 'TimeoutError');
      setTimeout(() => controller.abort(reason()), ms).unref();
      return controller.signal;
    },
  });
  return Timeout.fetchClock;
}

function requireCallback(callback: unknown): void {
  if (typeof callback === 'function') return;
  const error = new TypeError('The "callback" argument must be of type function.');
  throw Object.assign(error, { code: 'ERR_INVALID_ARG_TYPE' });
}

/** Returns a function that finds the timers of a client. A service has one queue, for the empty name. */
function timerQueues(kernel: ProcessKernel): (client: string) => TimerQueue {
  const queues = new Map<string, TimerQueue>();
  const used = new Set<TimerQueue>();
  kernel.onTurnEnd = () => {
    for (const queue of used) queue.updateAlarm();
    used.clear();
  };
  kernel.onReset(() => {
    queues.clear();
    used.clear();
  });
  kernel.on('alarm', (client: string) => {
    const [first, ...others] = queueOf(client).takeDue();
    if (first !== undefined && client === '') kernel.emit('timer', first.delayMs);
    // Each has its own macrotask, so that Node.js runs the microtasks between them.
    for (const timer of others) kernel.afterCallbacks(() => timer.fire());
    first?.fire();
  });
  const queueOf = (client: string): TimerQueue => {
    let queue = queues.get(client);
    if (queue === undefined) {
      queue = new TimerQueue({
        nowNs: () => kernel.loopTimeNs(client),
        setAlarm: (timeNs) => kernel.emit('alarm', timeNs, client),
      });
      queues.set(client, queue);
    }
    used.add(queue);
    return queue;
  };
  return queueOf;
}

/** The module of Node.js that contains `fetch`. */
const FETCH = 'node:internal/deps/undici/undici';

/** Returns the file that called this function. */
function callerOf(callee: (...parameters: never[]) => unknown): unknown {
  const { stackTraceLimit, prepareStackTrace } = Error;
  const holder: { stack?: unknown } = {};
  Error.stackTraceLimit = 1;
  Error.prepareStackTrace = (_error, [site]) => site?.getFileName();
  Error.captureStackTrace(holder, callee);
  const file = holder.stack;
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  return file;
}

interface SleepOptions {
  readonly signal?: AbortSignal;
  readonly ref?: boolean;
}

type Start = (resolve: () => void, ms: unknown) => { stop(): void; unref(): void };

function checkSleep(options: SleepOptions): void {
  validators.validateObject(options, 'options');
  validators.validateAbortSignal(options.signal, 'options.signal');
  if (options.ref !== undefined) validators.validateBoolean(options.ref, 'options.ref');
}

/** The form of a timer that returns a promise and can be aborted. */
function promised(start: Start) {
  return (ms?: unknown, value?: unknown, options: SleepOptions = {}): Promise<unknown> =>
    new Promise((resolve, reject) => {
      checkSleep(options);
      const { signal, ref = true } = options;
      const abort = (): void => {
        timer?.stop();
        const error = new Error('The operation was aborted', { cause: signal?.reason });
        reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
      };
      let timer: ReturnType<Start> | undefined;
      if (signal?.aborted) return abort();
      timer = start(() => {
        signal?.removeEventListener('abort', abort);
        resolve(value);
      }, ms);
      if (!ref) timer.unref();
      signal?.addEventListener('abort', abort, { once: true });
    });
}
