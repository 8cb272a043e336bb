/**
 * Runs a generator without a cluster, for tests of generators and workloads. A function decides how each operation ends
 * and how long it takes. The order of events is the same as in the interpreter: completions come before new invocations
 * at the same time, because otherwise two operations would look concurrent that were not.
 */
import type { Json } from '../core/json.ts';
import type { Random } from '../core/random.ts';
import type { Generator, GeneratorContext, Next, Scheduled, Thread } from './generator.ts';
import { Workers } from './workers.ts';

interface SimulatedInvocation<O> {
  readonly time: number;
  readonly thread: Thread;
  readonly process: number | 'nemesis';
  readonly op: O;
}

export interface SimulatedEvent<O> extends SimulatedInvocation<O> {
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  /** The output of the operation, if `type` is `ok`. */
  readonly output?: Json;
}

interface SimulatedOutcome {
  readonly latencyNs: number;
  readonly type: 'ok' | 'fail' | 'info';
  /** The output, if `type` is `ok`, for generators that react to it. */
  readonly output?: Json;
}

export interface SimulationOptions<O> {
  readonly generator: Generator<O>;
  /** The number of client threads. */
  readonly concurrency: number;
  /** Whether the run also has a thread for the nemesis. Default: false. */
  readonly nemesis?: boolean;
  readonly random: Random;
  /** How an operation ends. Default: `ok` after 1 ms. */
  readonly complete?: (invocation: SimulatedInvocation<O>) => SimulatedOutcome;
  /** Ends the simulation after this many invocations, for generators without an end. */
  readonly maxOps?: number;
  /** Called after every call of the generator, with its result. */
  readonly onAsk?: (context: GeneratorContext, generator: Generator<O>, next: Next<O>) => void;
}

/** Returns all events in order. Throws if the generator waits for an event although no operation is in progress. */
export function simulate<O>(options: SimulationOptions<O>): readonly SimulatedEvent<O>[] {
  return new Simulation(options).run();
}

interface OperationInProgress<O> {
  readonly returnTime: number;
  readonly invocation: SimulatedInvocation<O>;
  readonly outcome: SimulatedOutcome;
}

class Simulation<O> {
  readonly #options: SimulationOptions<O>;
  readonly #workers: Workers;
  readonly #events: SimulatedEvent<O>[] = [];
  /** Ordered by the time of return, then by the order of invocation. */
  readonly #inProgress: OperationInProgress<O>[] = [];
  #generator: Generator<O>;

  constructor(options: SimulationOptions<O>) {
    this.#options = options;
    this.#workers = new Workers({ ...options, nemesis: options.nemesis ?? false });
    this.#generator = options.generator;
  }

  run(): readonly SimulatedEvent<O>[] {
    const maxOps = this.#options.maxOps ?? Number.POSITIVE_INFINITY;
    for (let count = 0; count < maxOps;) {
      if (this.#completeBefore(this.#workers.time)) continue;
      const next = this.#generator.op(this.#workers);
      this.#options.onAsk?.(this.#workers, this.#generator, next);
      if (next === null) break;
      if (next.scheduled === 'pending') {
        this.#generator = next.rest;
        this.#wait(next.until);
      } else if (!this.#completeBefore(next.scheduled.time)) {
        this.#invoke(next.scheduled, next.rest);
        count++;
      }
    }
    while (this.#completeBefore(Number.POSITIVE_INFINITY));
    return this.#events;
  }

  /** Processes the earliest completion if it is not later than `time`. Returns whether it did. */
  #completeBefore(time: number): boolean {
    const first = this.#inProgress[0];
    if (first === undefined || first.returnTime > time) return false;
    this.#inProgress.shift();
    this.#workers.time = Math.max(this.#workers.time, first.returnTime);
    const { type, output } = first.outcome;
    this.#workers.end(first.invocation.thread, type);
    const outputField = type === 'ok' && output !== undefined ? { output } : {};
    this.#record({ ...first.invocation, type, time: this.#workers.time, ...outputField });
    return true;
  }

  #invoke(scheduled: Scheduled<O>, rest: Generator<O>): void {
    const { thread, op } = scheduled;
    this.#workers.time = Math.max(this.#workers.time, scheduled.time);
    const invocation = { time: this.#workers.time, thread, process: this.#workers.process(thread), op };
    this.#workers.begin(thread);
    this.#generator = rest;
    this.#record({ ...invocation, type: 'invoke' });
    const outcome = this.#options.complete?.(invocation) ?? { latencyNs: 1_000_000, type: 'ok' };
    const returnTime = invocation.time + outcome.latencyNs;
    const before = this.#inProgress.findLastIndex((other) => other.returnTime <= returnTime);
    this.#inProgress.splice(before + 1, 0, { returnTime, invocation, outcome });
  }

  #wait(until: number): void {
    if (this.#completeBefore(until)) return;
    if (until === Number.POSITIVE_INFINITY) {
      throw new Error('the generator waits for an event, but no operation is in progress');
    }
    if (until <= this.#workers.time) throw new Error(`the generator waits until ${until} ns, which is in the past`);
    this.#workers.time = until;
  }

  #record(event: SimulatedEvent<O>): void {
    this.#events.push(event);
    this.#generator = this.#generator.update(this.#workers, event);
  }
}
