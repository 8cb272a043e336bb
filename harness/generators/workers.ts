/**
 * Tracks the threads of a run: which are free, which process each one runs, and the time. Generators receive it as
 * their context. It is mutable, and the interpreter updates it between calls, so a generator must not keep it after a
 * call.
 */
import type { Random } from '../core/random.ts';
import type { GeneratorContext, Thread } from './generator.ts';

interface WorkersOptions {
  /** The number of client threads. */
  readonly concurrency: number;
  /** Whether the run also has a thread for the nemesis. */
  readonly nemesis: boolean;
  readonly random: Random;
  readonly slackNs?: number | undefined;
}

export class Workers implements GeneratorContext {
  time = 0;
  readonly threads: readonly Thread[];
  readonly random: Random;
  readonly slackNs: number;
  readonly #concurrency: number;
  readonly #processes: number[];
  readonly #busy = new Set<Thread>();
  #free: readonly Thread[];

  constructor({ concurrency, nemesis, random, slackNs = 0 }: WorkersOptions) {
    const clients = Array.from({ length: concurrency }, (_, thread) => thread);
    this.threads = nemesis ? [...clients, 'nemesis'] : clients;
    this.random = random;
    this.slackNs = slackNs;
    this.#concurrency = concurrency;
    this.#processes = [...clients];
    this.#free = this.threads;
  }

  get free(): readonly Thread[] {
    return this.#free;
  }

  process(thread: Thread): number | 'nemesis' {
    if (thread === 'nemesis') return thread;
    const process = this.#processes[thread];
    if (process === undefined) throw new RangeError(`the run has no thread ${thread}`);
    return process;
  }

  /** Marks the thread as busy, because an operation was invoked on it. */
  begin(thread: Thread): void {
    if (!this.#free.includes(thread)) {
      throw new Error(`thread ${thread} is not free: a generator may use only the threads in context.free`);
    }
    this.#busy.add(thread);
    this.#free = this.threads.filter((other) => !this.#busy.has(other));
  }

  /**
   * Marks the thread as free, because its operation has completed. If the outcome is unknown (`info`), the client
   * process ends, because its operation may still take effect. The thread continues with a new process, whose number is
   * higher by `concurrency`: with 10 threads, thread 3 runs the processes 3, 13, 23, ...
   */
  end(thread: Thread, outcome: 'ok' | 'fail' | 'info'): void {
    if (!this.#busy.delete(thread))
      throw new Error(`thread ${thread} completed an operation, but none was in progress`);
    this.#free = this.threads.filter((other) => !this.#busy.has(other));
    if (outcome !== 'info' || thread === 'nemesis') return;
    this.#processes[thread] = (this.#processes[thread] ?? thread) + this.#concurrency;
  }

  /** The thread continues with this process, because its client was replaced. */
  replace(thread: number, process: number): void {
    if (process % this.#concurrency !== thread)
      throw new RangeError(`process ${process} is not one of thread ${thread}`);
    this.#processes[thread] = process;
  }
}
