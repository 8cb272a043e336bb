/** Lets the measurements of `node:perf_hooks` follow the simulated time, and refuses those that Node.js times natively. */
import hooks, { type RecordableHistogram } from 'node:perf_hooks';
import type { Kernel } from './kernel.ts';
import { internalModule, replace } from './replace.ts';
import { refuseCall } from './unsupported.ts';

const { validateInteger } = internalModule<{ validateInteger(value: unknown, name: string, min: number): void }>(
  'validators',
);

/** Entries whose times come from the real clock. */
const NATIVE_ENTRIES = ['dns', 'function', 'http', 'http2', 'net', 'resource'];

interface Utilization {
  readonly idle: number;
}

/** Must be called after clocks and timers were replaced. */
export function simulateMeasurements(kernel: Kernel): void {
  const { hrtime } = process;
  const now = performance.now;
  // A turn takes no time on the clocks of its process.
  const eventLoopUtilization = (later?: Utilization, earlier?: Utilization) => {
    const idle = earlier === undefined ? now() - (later?.idle ?? 0) : (later?.idle ?? 0) - earlier.idle;
    return { idle, active: 0, utilization: 0 };
  };
  replace(performance, { eventLoopUtilization, nodeTiming: nodeTimingOf(now) });
  replace(hooks, { eventLoopUtilization });

  const lastTimes = new WeakMap<RecordableHistogram, bigint>();
  replace(Object.getPrototypeOf(hooks.createHistogram()), {
    recordDelta(this: RecordableHistogram) {
      const [last, time] = [lastTimes.get(this), hrtime.bigint()];
      if (last !== undefined && time > last) this.record(time - last);
      lastTimes.set(this, time);
    },
  });
  const { setInterval, clearInterval } = globalThis;
  replace(hooks, {
    monitorEventLoopDelay({ resolution = 10, samplePerIteration = false } = {}) {
      validateInteger(resolution, 'options.resolution', 1);
      if (samplePerIteration) refuseCall(kernel, 'monitorEventLoopDelay with the option samplePerIteration');
      const histogram = hooks.createHistogram();
      let timer: NodeJS.Timeout | undefined;
      const enable = (): boolean => {
        if (timer !== undefined) return false;
        lastTimes.delete(histogram);
        timer = setInterval(() => histogram.recordDelta(), resolution).unref();
        return true;
      };
      const disable = (): boolean => {
        const wasEnabled = timer !== undefined;
        clearInterval(timer);
        timer = undefined;
        return wasEnabled;
      };
      return Object.assign(histogram, { enable, disable, [Symbol.dispose]: disable });
    },
  });
  filterObservers(kernel);
}

/** The start of Node.js takes no virtual time. */
function nodeTimingOf(now: () => number): object {
  const start = { name: 'node', entryType: 'node', startTime: 0, nodeStart: 0, v8Start: 0, environment: 0 };
  const loop = { bootstrapComplete: 0, loopStart: 0, loopExit: -1 };
  const counts = <T>(zero: T) => ({ loopCount: zero, events: zero, eventsWaiting: zero });
  const timing = { ...start, ...loop, uvMetricsInfo: counts(0) };
  return Object.defineProperties(timing, {
    duration: { get: now, enumerable: true },
    idleTime: { get: now, enumerable: true },
    uvMetricsInfoBigInt: { value: counts(0n) },
    toJSON: { value: () => ({ ...timing }) },
  });
}

/** A simulated process never stops for garbage collection, so an observer gets no such entries. */
function filterObservers(kernel: Kernel): void {
  const { observe } = PerformanceObserver.prototype;
  replace(PerformanceObserver.prototype, {
    observe(this: object, options?: { readonly type?: string; readonly entryTypes?: readonly string[] }) {
      const { type, entryTypes } = options ?? {};
      const native = NATIVE_ENTRIES.find((name) => name === type || entryTypes?.includes?.(name));
      if (native !== undefined) refuseCall(kernel, `PerformanceObserver for entries of the type ${native}`);
      if (type === 'gc') return;
      const others = Array.isArray(entryTypes) ? { entryTypes: entryTypes.filter((name) => name !== 'gc') } : {};
      Reflect.apply(observe, this, [{ ...options, ...others }]);
    },
  });
}
