/** Limits in real time for long computations. They decide when work ends or pauses, and never what it computes. */

export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Bounds a delay, because `setTimeout` prints a warning if it is negative or too long. */
export const timerDelayMs = (ms: number): number => Math.min(Math.max(0, Math.ceil(ms)), LONGEST_TIMER_MS);

/** A signal that aborts with `signal`, or when the time is over. */
export function withTimeLimit(timeMs: number, signal?: AbortSignal): AbortSignal {
  const limit = AbortSignal.timeout(timerDelayMs(timeMs));
  return signal === undefined ? limit : AbortSignal.any([signal, limit]);
}

/** Ctrl+C and timers wait about this long for a computation. */
export const SLICE_MS = 100;

/** Tells a computation when it must let the event loop run, which handles timers and signals. */
export class TimeSlice {
  #endsAtMs = performance.now() + SLICE_MS;

  get isOver(): boolean {
    return performance.now() >= this.#endsAtMs;
  }

  renew(): void {
    this.#endsAtMs = performance.now() + SLICE_MS;
  }
}

const GRACE_MS = 10_000;
/** A night has one signal for many searches, which would each add a listener. */
const graces = new WeakMap<AbortSignal, AbortSignal>();

export interface Ending {
  /** Ends a search early. It then makes a few more runs, to keep what it has found. */
  readonly signal?: AbortSignal | undefined;
  /** Ends those runs, too. Each has its own grace, so together they could outlast the time of a campaign. */
  readonly cutoff?: AbortSignal | undefined;
}

/** For work that keeps the result of an ended search. Aborts at the cutoff, or ten seconds after the signal or this call, whichever is later. */
export function withGrace({ signal, cutoff }: Ending): AbortSignal | undefined {
  const grace = graceOf(signal);
  return grace && cutoff ? AbortSignal.any([grace, cutoff]) : (grace ?? cutoff);
}

function graceOf(signal: AbortSignal | undefined): AbortSignal | undefined {
  if (signal?.aborted === true) return withTimeLimit(GRACE_MS);
  if (signal === undefined || graces.has(signal)) return signal && graces.get(signal);
  const later = new AbortController();
  graces.set(signal, later.signal);
  const begin = (): void => void setTimeout(() => later.abort(signal.reason), GRACE_MS).unref();
  signal.addEventListener('abort', begin, { once: true });
  return later.signal;
}
