/**
 * Sends one operation for each of many keys, until it succeeds. It must not overload a slow system, so it begins with four at
 * a time, and adds more only while answers come in time. A key that times out, or fails twice, is retried alone. If it fails
 * for the whole time for recovery, the sweep ends, because the run cannot be valid any more.
 */
import { hasTriedEnough, WAITED_SHARE } from '../../../checkers/unserved-keys.ts';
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
  /** Of the clients that are opened now. It grows after a timeout. */
  timeoutNs(): number;
  /** See `Recovery.isImpatient`. */
  isImpatient(process: number): boolean;
  /** A failure after this time is no refusal. */
  readonly slowNs: number;
}

interface Task extends SweptKey {
  attempts: number;
  invokedAtNs: number;
  /** Its last attempt was slow, and has failed. */
  isSlow?: boolean;
  /** Since when it is retried alone. */
  aloneSinceNs?: number;
}

const FIRST_WIDTH = 4;
/** A quick answer does not show that slow keys are served side by side, so it adds only this much to the width. */
const QUICK_GROWTH = 0.05;

/** Unlike other generators it changes itself in `update`, so only the interpreter can run it. */
export class KeySweep implements Generator<Invocation> {
  readonly served = new Set<Key>();
  readonly #options: SweepOptions;
  readonly #untried: Task[];
  readonly #refused: Task[] = [];
  readonly #suspects: Task[] = [];
  readonly #open = new Map<Thread, Task>();
  #width = FIRST_WIDTH;
  #turn = 0;
  #hasGivenUp = false;
  #retryAtNs = 0;

  constructor(keys: readonly SweptKey[], options: SweepOptions) {
    this.#options = options;
    this.#untried = keys.map((key) => ({ ...key, attempts: 0, invokedAtNs: 0 }));
  }

  /** Whether a key has failed for the whole time for recovery. */
  get hasGivenUp(): boolean {
    return this.#hasGivenUp;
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
    const patient = task?.isSlow ? free.filter((one) => !this.#options.isImpatient(Number(context.process(one)))) : [];
    const fitting = patient.length > 0 ? patient : free;
    const thread = fitting[this.#turn % fitting.length];
    if (task === undefined || thread === undefined || this.#open.size >= (isAlone ? 1 : Math.floor(this.#width)))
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
    const { recoveryNs, timeoutNs, slowNs } = this.#options;
    const isQuick = timeNs - task.invokedAtNs < slowNs;
    if (isOk) {
      if (timeNs - task.invokedAtNs < timeoutNs() / 2) this.#width += isQuick ? QUICK_GROWTH : 1;
      this.served.add(task.key);
      if (task === this.#suspects[0]) this.#clearSuspects();
      return;
    }
    task.isSlow = !isQuick;
    if (!isQuick) this.#width = Math.max(this.#width / 2, Math.min(this.#width, 2));
    // The system may still work on each request that has timed out, and a retry would wait behind all of them.
    const backlogNs = isQuick || task.aloneSinceNs !== undefined ? 0 : timeNs - task.invokedAtNs;
    this.#retryAtNs = Math.max(this.#retryAtNs, timeNs + msToNs(RETRY_DELAY_MS)) + backlogNs;
    if (task.aloneSinceNs === undefined) (isQuick && task.attempts === 1 ? this.#refused : this.#suspects).push(task);
    else
      this.#hasGivenUp =
        hasTriedEnough(task.attempts, timeNs - task.invokedAtNs, recoveryNs) &&
        timeNs - task.aloneSinceNs >= recoveryNs * WAITED_SHARE;
  }

  /** The first suspect was only slow, so those that have timed out once may try side by side again. */
  #clearSuspects(): void {
    for (const task of this.#suspects.splice(0).slice(1)) {
      if (task.attempts === 1) this.#untried.unshift(task);
      else this.#suspects.push(task);
    }
  }
}
