/**
 * The limits of a check: an abort signal and a time limit. A search runs in short slices, checks the limits between
 * them, and pauses from time to time, because an abort signal only arrives when the event loop runs. If a call of a
 * model does not return, no code of the checker can run; an `Interrupter` ends such a call.
 */
/** Makes a call, and throws ModelCallTimeout if it does not return within this number of milliseconds. */
export type Interrupter = <T>(call: () => T, ms: number) => T;

/** A call of a model did not return in time. */
export class ModelCallTimeout extends Error {
  override readonly name = 'ModelCallTimeout';
}

/** The time limit has passed while the model kept returning. */
export class TimeIsUp extends Error {
  override readonly name = 'TimeIsUp';
}

export const isOutOfTime = (error: unknown): boolean => error instanceof TimeIsUp || error instanceof ModelCallTimeout;

/** Work that yields when it is time to let the event loop run. */
export type Work<T> = Generator<void, T, void>;

interface LimitOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timeLimitMs?: number | undefined;
  /**
   * Limits the search for the operations that explain a violation. This is a number of steps and not a time, so that
   * every machine finds the same explanation.
   */
  readonly explanationSteps?: number | undefined;
  /** For models that may not return. Without an interrupter or a time limit, the check waits for them. */
  readonly interrupter?: Interrupter | undefined;
}

const PAUSE_EVERY_MS = 40;
/**
 * Extra time for a call that returns a little after the time limit. The limit is then reported as reached, and not as a
 * model that does not return.
 */
const GRACE_MS = 250;
/** The part of that time in which a replay or a short explanation may still finish. */
const OVERTIME_MS = 50;
const MAX_TICKS_UNTIMED = 32;

export class Limits {
  readonly explanationSteps: number | undefined;
  readonly #signal: AbortSignal | undefined;
  readonly #timeLimitMs: number | undefined;
  readonly #startMs = performance.now();
  readonly #interrupter: Interrupter | undefined;
  #lastPauseMs = this.#startMs;
  #ticksUntimed = 0;
  #ticksLeft = 0;
  #lastTickMs = 0;

  constructor({ signal, timeLimitMs, interrupter, explanationSteps }: LimitOptions) {
    this.explanationSteps = explanationSteps;
    this.#signal = signal;
    this.#timeLimitMs = timeLimitMs;
    this.#interrupter = interrupter;
  }

  /** Makes a call that may run code of the model. Throws ModelCallTimeout if it does not return by the time limit. */
  callModel<T>(call: () => T): T {
    if (this.#interrupter === undefined) return call();
    const { remainingMs } = this;
    if (remainingMs === undefined || remainingMs === Infinity) return call();
    return this.#interrupter(call, Math.ceil(remainingMs) + GRACE_MS);
  }

  /** Runs work that may call the model. The work cannot catch the ModelCallTimeout that ends it. */
  async run<T>(work: Work<T>): Promise<T> {
    for (;;) {
      const slice = this.callModel(() => work.next());
      if (slice.done) return slice.value;
      await this.pause();
    }
  }

  /** Throws TimeIsUp between two steps, so that a slow model is not taken for one that hangs. Fast ones rarely read the clock. */
  tick(): void {
    if (this.#timeLimitMs === undefined || this.#ticksLeft-- > 0) return;
    const { elapsedMs } = this;
    if (elapsedMs >= this.#timeLimitMs + OVERTIME_MS) throw new TimeIsUp(this.stopReason());
    this.#ticksUntimed = elapsedMs - this.#lastTickMs < 1 ? Math.min(this.#ticksUntimed + 1, MAX_TICKS_UNTIMED) : 0;
    this.#ticksLeft = this.#ticksUntimed;
    this.#lastTickMs = elapsedMs;
  }

  /** The limits of an explanation, which end no later than these. */
  forExplanation(maxMs: number, explanationSteps: number | undefined): Limits {
    const { remainingMs = Infinity } = this;
    const interrupter = remainingMs === Infinity ? undefined : this.#interrupter;
    return new Limits({ timeLimitMs: Math.min(maxMs, remainingMs), explanationSteps, interrupter });
  }

  get elapsedMs(): number {
    return performance.now() - this.#startMs;
  }

  /** What is left of the time limit. Undefined if there is no time limit. */
  get remainingMs(): number | undefined {
    return this.#timeLimitMs === undefined ? undefined : Math.max(1, this.#timeLimitMs - this.elapsedMs);
  }

  /** Returns the reason why the check must stop now, or undefined if it may continue. */
  stopReason(): string | undefined {
    if (this.#signal?.aborted) return 'the check was aborted';
    const limitMs = this.#timeLimitMs;
    if (limitMs !== undefined && this.elapsedMs >= limitMs) return `the time limit of ${limitMs} ms was reached`;
    return undefined;
  }

  /** Whether the event loop has been blocked for a long time. */
  get isPauseDue(): boolean {
    return performance.now() - this.#lastPauseMs >= PAUSE_EVERY_MS;
  }

  async pause(): Promise<void> {
    await new Promise((resume) => setTimeout(resume, 0));
    this.#lastPauseMs = performance.now();
  }
}
