/**
 * Replaces the clocks of the thread by those of the simulated host. Time does not pass during a turn, except for code
 * that waits for it.
 */
import type { PerformanceMarkOptions, PerformanceMeasureOptions } from 'node:perf_hooks';
import type { ProcessKernel } from './process-kernel.ts';
import { replace } from './replace.ts';

/** A turn that reads the clocks more often than this waits for time to pass. It gets 1 ms for each further 1000 reads. */
const MAX_CLOCK_READS = 10_000;
const READS_PER_MS = 1_000;

/** The globals of a context that tell the time. */
export interface Realm {
  Date?: DateConstructor | undefined;
  readonly Intl?: typeof Intl | undefined;
  readonly Temporal?: TemporalNamespace | undefined;
}

/** Returns a function that replaces the clocks of a further context. */
export function installClocks(kernel: ProcessKernel): (realm: Realm) => void {
  const read = () => {
    if (++kernel.clockReads > MAX_CLOCK_READS && kernel.clockReads % READS_PER_MS === 0) kernel.block(['sleep', 1]);
    return kernel.now;
  };
  const wallMs = (): number => read().wallMs;
  const elapsedMs = (): number => (read().monotonicNs - kernel.startedNs) / 1e6;
  const replaceIn = (realm: Realm): void => {
    if (realm.Date !== undefined) realm.Date = simulatedDate(realm.Date, wallMs);
    if (realm.Intl !== undefined) replaceIntl(realm.Intl.DateTimeFormat, wallMs);
    if (realm.Temporal !== undefined) replaceTemporal(realm.Temporal, wallMs);
  };
  replaceIn(globalThis as Realm);
  replacePerformance(elapsedMs, wallMs);
  replace(process, { hrtime: hrtimeOf(() => read().monotonicNs), uptime: () => elapsedMs() / 1000 });
  replaceBlockingSleep(kernel);
  return replaceIn;
}

function simulatedDate(RealDate: DateConstructor, wallMs: () => number): DateConstructor {
  const SimulatedDate: DateConstructor = new Proxy(RealDate, {
    construct: (target, parameters, newTarget) =>
      Reflect.construct(
        target,
        parameters.length === 0 ? [wallMs()] : parameters,
        newTarget === SimulatedDate ? target : newTarget,
      ),
    apply: () => new RealDate(wallMs()).toString(),
  });
  RealDate.now = wallMs;
  RealDate.prototype.constructor = SimulatedDate;
  return SimulatedDate;
}

/** Without a date, these functions format the present time. */
function replaceIntl({ prototype }: typeof Intl.DateTimeFormat, wallMs: () => number): void {
  const { formatToParts } = prototype;
  const formatOf = Object.getOwnPropertyDescriptor(prototype, 'format')?.get;
  Object.defineProperty(prototype, 'format', {
    get(this: Intl.DateTimeFormat) {
      const format = formatOf?.call(this) as Intl.DateTimeFormat['format'];
      return (date = wallMs()) => format(date);
    },
  });
  prototype.formatToParts = function (date = wallMs()) {
    return formatToParts.call(this, date);
  };
}

/** The parts of `Temporal` that tell the time. It exists since Node.js 26. */
interface TemporalNamespace {
  readonly Now: { timeZoneId(): string };
  readonly Instant: { fromEpochMilliseconds(ms: number): { toZonedDateTimeISO(zone: string): ZonedDateTime } };
}
type ZonedDateTime = Record<'toPlainDateTime' | 'toPlainDate' | 'toPlainTime', () => object>;

function replaceTemporal(Temporal: TemporalNamespace, wallMs: () => number): void {
  const instant = () => Temporal.Instant.fromEpochMilliseconds(wallMs());
  const inZone = (zone = Temporal.Now.timeZoneId()) => instant().toZonedDateTimeISO(zone);
  replace(Temporal.Now, {
    instant,
    zonedDateTimeISO: inZone,
    plainDateTimeISO: (zone?: string) => inZone(zone).toPlainDateTime(),
    plainDateISO: (zone?: string) => inZone(zone).toPlainDate(),
    plainTimeISO: (zone?: string) => inZone(zone).toPlainTime(),
  });
}

function replacePerformance(elapsedMs: () => number, wallMs: () => number): void {
  const mark = performance.mark.bind(performance);
  const measure = performance.measure.bind(performance);
  Object.defineProperty(performance, 'timeOrigin', { get: () => wallMs() - elapsedMs(), configurable: true });
  replace(performance, {
    now: elapsedMs,
    mark: (name: string, options?: PerformanceMarkOptions) =>
      mark(name, { ...options, startTime: options?.startTime ?? elapsedMs() }),
    measure(name: string, from?: string | PerformanceMeasureOptions, to?: string) {
      const options = typeof from === 'string' ? { start: from } : { ...from };
      return measure(name, options.duration === undefined ? { end: to ?? elapsedMs(), ...options } : options);
    },
  });
}

function hrtimeOf(monotonicNs: () => number): NodeJS.HRTime {
  const hrtime = (since?: readonly [number, number]): [number, number] => {
    const ns = monotonicNs() - (since === undefined ? 0 : since[0] * 1e9 + since[1]);
    return [Math.floor(ns / 1e9), ns % 1e9];
  };
  return Object.assign(hrtime, { bigint: () => BigInt(monotonicNs()) });
}

/** Programs sleep with `Atomics.wait`. They have no other thread that could wake them earlier. */
function replaceBlockingSleep(kernel: ProcessKernel): void {
  const { wait } = Atomics;
  const waitAsync = Reflect.get(Atomics, 'waitAsync') as (...values: unknown[]) => { async: boolean; value: unknown };
  replace(Atomics, {
    wait(array: Int32Array, index: number, value: number, ms = Number.POSITIVE_INFINITY) {
      if (!Number.isFinite(ms)) return wait(array, index, value);
      const outcome = wait(array, index, value, 0);
      if (outcome === 'timed-out') kernel.block(['sleep', ms]);
      return outcome;
    },
    waitAsync(array: Int32Array, index: number, value: number, ms = Number.POSITIVE_INFINITY) {
      if (ms <= 0 || !Number.isFinite(ms)) return waitAsync(array, index, value, ms);
      const waiting = waitAsync(array, index, value);
      if (!waiting.async) return waiting;
      const timeout = new Promise((resolve) => setTimeout(resolve, ms, 'timed-out').unref());
      return { async: true, value: Promise.race([waiting.value, timeout]) };
    },
  });
}
