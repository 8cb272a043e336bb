/**
 * Sends one operation for each of many keys, until it succeeds. It must not overload a slow system, so it begins with two at
 * a time, and adds more only while answers are quick. A key that times out, or fails twice, is retried alone. If it fails
 * for the whole time for recovery, the sweep ends, because the run cannot be valid any more.
 */
import { ATTEMPTS_ON_KEY } from '../../../checkers/unserved-keys.ts';
import type { Invocation } from '../../../histories/op.ts';
import type { Key } from '../../../histories/vocabularies.ts';
import { msToNs } from '../../core/time.ts';
import type { Generator, GeneratorContext, GeneratorEvent, Next, Thread } from '../../generators/generator.ts';
import { RETRY_DELAY_MS } from '../../workloads/ending.ts';

export interface SweptKey {
  readonly key: Key;
  /** The threads that may send it. They take turns, because a node need not serve each key. */
  readonly threads: readonly Thread[];
  /** `attempt` counts from 1. */
  operation(attempt: number, owner: string): Invocation;
}

interface SweepOptions {
  /** After this time no further key is begun. */
  readonly untilNs: number;
  readonly recoveryNs: number;
  readonly timeoutNs: number;
}

interface Task extends SweptKey {
  attempts: number;
  invokedAtNs: number;
  /** Since when it is retried alone. */
  aloneSinceNs?: number;
}

/** An answer is quick within this share of the timeout. */
const QUICK_SHARE = 0.25;
const MOST_OPEN = 4;

/** Unlike other generators it changes itself in `update`, so only the interpreter can run it. */
export class KeySweep implements Generator<Invocation> {
  readonly served = new Set<Key>();
  readonly #options: SweepOptions;
  readonly #untried: Task[];
  readonly #refused: Task[] = [];
  readonly #suspects: Task[] = [];
  readonly #open = new Map<Thread, Task>();
  #width = 2;
  #turn = 0;
  #hasGivenUp = false;
  #retryAtNs = 0;

  constructor(keys: readonly SweptKey[], options: SweepOptions) {
    this.#options = options;
    this.#untried = keys.map((key) => ({ ...key, attempts: 0, invokedAtNs: 0 }));
  }

  /** The keys that were tried without a success. */
  get failed(): readonly Key[] {
    return [...this.#suspects, ...this.#refused].map(({ key }) => key);
  }

  op(context: GeneratorContext): Next<Invocation> {
    const [task] = this.#queueAt(context.time);
    if (task === undefined && this.#open.size === 0) return null;
    const isAlone = this.#suspects.length > 0;
    const free = task?.threads.filter((thread) => context.free.includes(thread)) ?? [];
    const thread = free[this.#turn % free.length];
    if (task === undefined || thread === undefined || this.#open.size >= (isAlone ? 1 : this.#width))
      return { scheduled: 'pending', until: Number.POSITIVE_INFINITY, rest: this };
    const op = task.operation(task.attempts + 1, String(context.process(thread)));
    return { scheduled: { thread, time: Math.max(context.time, isAlone ? this.#retryAtNs : 0), op }, rest: this };
  }

  update(_context: GeneratorContext, { type, thread, time }: GeneratorEvent<Invocation>): this {
    const task = type === 'invoke' ? this.#queueAt(time)[0] : this.#open.get(thread);
    if (task === undefined) throw new Error(`the sweep has no operation of thread ${thread}`);
    if (type === 'invoke') this.#begin(task, thread, time);
    else {
      this.#open.delete(thread);
      this.#complete(task, type === 'ok', time);
    }
    return this;
  }

  #queueAt(timeNs: number): Task[] {
    const { untilNs, recoveryNs } = this.#options;
    if (this.#hasGivenUp) return [];
    if (this.#suspects.length > 0) return this.#suspects;
    if (this.#untried.length > 0 && timeNs < untilNs) return this.#untried;
    return timeNs < untilNs + recoveryNs ? this.#refused : [];
  }

  /** A suspect keeps its place until it succeeds. */
  #begin(task: Task, thread: Thread, timeNs: number): void {
    if (task === this.#suspects[0]) task.aloneSinceNs ??= timeNs;
    else this.#queueAt(timeNs).shift();
    task.attempts++;
    task.invokedAtNs = timeNs;
    this.#turn++;
    this.#open.set(thread, task);
  }

  #complete(task: Task, isOk: boolean, timeNs: number): void {
    const { recoveryNs, timeoutNs } = this.#options;
    const isQuick = timeNs - task.invokedAtNs < timeoutNs * QUICK_SHARE;
    this.#width = isQuick ? Math.min(this.#width + 1, MOST_OPEN) : Math.ceil(this.#width / 2);
    if (isOk) {
      this.served.add(task.key);
      if (task === this.#suspects[0]) this.#suspects.shift();
      return;
    }
    // The system may still work on each request that has timed out, and a retry would wait behind all of them.
    const backlogNs = isQuick || task.aloneSinceNs !== undefined ? 0 : timeNs - task.invokedAtNs;
    this.#retryAtNs = Math.max(this.#retryAtNs, timeNs + msToNs(RETRY_DELAY_MS)) + backlogNs;
    if (task.aloneSinceNs === undefined) (isQuick && task.attempts === 1 ? this.#refused : this.#suspects).push(task);
    else this.#hasGivenUp = task.attempts >= ATTEMPTS_ON_KEY && timeNs - task.aloneSinceNs >= recoveryNs;
  }
}
