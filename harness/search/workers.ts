/**
 * Worker processes that answer requests one after the other. They are processes and not threads, because a crash or
 * a full heap then ends nothing else. This module knows nothing about runs.
 */

import { type ChildProcess, fork } from 'node:child_process';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expectedFields } from '../core/variables.ts';

/** What a worker receives: new requests, and the ids of earlier ones whose answers are no longer needed. */
export interface Batch<Request> {
  readonly requests: readonly { readonly id: number; readonly request: Request }[];
  readonly cancelled: readonly number[];
}

/** The process ended while it worked on a request. */
export class WorkerDied extends Error {
  override readonly name = 'WorkerDied';
  readonly isOutOfMemory: boolean;

  constructor(how: string, isOutOfMemory: boolean) {
    super(how);
    this.isOutOfMemory = isOutOfMemory;
  }
}

interface Job<Request, Answer> {
  readonly id: number;
  readonly request: Request;
  readonly signal: AbortSignal | undefined;
  resolve(answer: Answer | undefined): void;
  reject(error: unknown): void;
}

export class Workers<Request, Answer> {
  readonly #file: string;
  readonly #most: number;
  readonly #patience: AbortSignal | undefined;
  readonly #workers = new Set<Worker<Request, Answer>>();
  readonly #watched = new WeakSet<AbortSignal>();
  /** Jobs that no worker has yet. */
  #pending: Job<Request, Answer>[] = [];
  #lastId = 0;
  #isScheduled = false;
  /** How many requests a worker may hold. More than one saves it the wait for this process after each answer. */
  depth = 1;

  /** Until `patience` aborts, an aborted request that a worker has still waits for its answer. */
  constructor(file: string, most: number, patience?: AbortSignal) {
    this.#patience = patience;
    patience?.addEventListener('abort', () => void this.close(), { once: true });
    this.#file = file;
    this.#most = most;
  }

  /** Resolves with undefined after an abort. Rejects with WorkerDied. */
  ask(request: Request, signal?: AbortSignal): Promise<Answer | undefined> {
    if (signal?.aborted) return Promise.resolve(undefined);
    if (signal !== undefined && !this.#watched.has(signal)) {
      this.#watched.add(signal);
      signal.addEventListener('abort', () => this.#cancel(signal), { once: true });
    }
    return new Promise((resolve, reject) => {
      this.#pending.push({ id: ++this.#lastId, request, signal, resolve, reject });
      this.#schedule();
    });
  }

  async close(): Promise<void> {
    for (const job of this.#pending.splice(0)) job.resolve(undefined);
    await Promise.all([...this.#workers].map((worker) => worker.kill()));
  }

  #cancel(signal: AbortSignal): void {
    for (const job of this.#pending) if (job.signal === signal) job.resolve(undefined);
    this.#pending = this.#pending.filter((job) => job.signal !== signal);
    for (const worker of this.#workers) worker.cancel(signal, this.#patience?.aborted === false);
  }

  /** Waits for the other requests of this turn, so that they travel in one message. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#dispatch();
    });
  }

  /** Refills workers that have done half of their requests. */
  #dispatch(): void {
    const idle = [...this.#workers].filter(({ load }) => load === 0).length;
    const missing = Math.min(this.#most - this.#workers.size, this.#pending.length - idle);
    for (let i = 0; i < missing; i++) this.#start();
    const hungry = [...this.#workers].filter(({ load }) => load <= this.depth / 2).sort((a, b) => a.load - b.load);
    for (const [i, worker] of hungry.entries()) {
      const share = Math.ceil(this.#pending.length / (hungry.length - i));
      worker.give(this.#pending.splice(0, Math.min(share, this.depth - worker.load)));
    }
  }

  #start(): void {
    const worker: Worker<Request, Answer> = new Worker(this.#file, {
      onAnswer: () => this.#schedule(),
      onEnd: (notBegun) => {
        this.#workers.delete(worker);
        for (const job of notBegun) if (job.signal?.aborted) job.resolve(undefined);
        this.#pending.unshift(...notBegun.filter(({ signal }) => signal?.aborted !== true));
        this.#schedule();
      },
    });
    this.#workers.add(worker);
  }
}

interface WorkerEvents<Request, Answer> {
  onAnswer(): void;
  onEnd(notBegun: readonly Job<Request, Answer>[]): void;
}

/** Ctrl+C reaches the workers too. This process needs a moment to see it and to abort their requests. */
const INTERRUPTION_MS = 200;
const INTERRUPTIONS: readonly unknown[] = ['SIGINT', 'SIGTERM', 'SIGHUP'];
/** V8 prints a long report when the heap is full. */
const HEAP_REPORT = /\s*<--- Last few GCs --->|FATAL ERROR: .*(?:out of memory|invalid size)/;

class Worker<Request, Answer> {
  readonly #child: ChildProcess;
  /** The worker answers in this order, so the first job is the one in progress. */
  readonly #jobs: Job<Request, Answer>[] = [];
  readonly #ended: Promise<void>;
  #isOutOfMemory = false;

  constructor(file: string, { onAnswer, onEnd }: WorkerEvents<Request, Answer>) {
    const child = fork(file, [], {
      execArgv: inheritedFlags(process.execArgv),
      env: { ...process.env, ...expectedFields('worker') },
      serialization: 'advanced',
      stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
    });
    this.#child = child;
    child.stderr?.setEncoding('utf8').on('data', (text: string) => this.#passOn(text));
    child.on('message', (answer) => {
      this.#jobs.shift()?.resolve(answer as Answer);
      // An answer can arrive after the kill. The program would then end without a word, while it waits for the worker's end.
      if (this.#jobs.length === 0 && !child.killed) this.#keepAlive(false);
      onAnswer();
    });
    const end = new Promise<string>((resolve) => {
      child.on('error', ({ message }) => resolve(`failed: ${message}`));
      child.on('close', (code, signal) => resolve(signal ? `was killed by ${signal}` : `exited with code ${code}`));
    });
    this.#ended = end.then(async (how) => {
      if (INTERRUPTIONS.includes(child.signalCode)) await sleep(INTERRUPTION_MS);
      this.#jobs.shift()?.reject(new WorkerDied(how, this.#isOutOfMemory));
      onEnd(this.#jobs.splice(0));
    });
    this.#keepAlive(false);
  }

  get load(): number {
    return this.#jobs.length;
  }

  give(jobs: readonly Job<Request, Answer>[]): void {
    if (jobs.length === 0) return;
    this.#jobs.push(...jobs);
    this.#keepAlive(true);
    this.#send({ requests: jobs.map(({ id, request }) => ({ id, request })), cancelled: [] });
  }

  /** The worker stays, because a new one would have to load and compile everything again. */
  cancel(signal: AbortSignal, awaitsAnswers: boolean): void {
    const jobs = this.#jobs.filter((job) => job.signal === signal);
    if (!awaitsAnswers) for (const job of jobs) job.resolve(undefined);
    if (jobs.length > 0) this.#send({ requests: [], cancelled: jobs.map(({ id }) => id) });
  }

  kill(): Promise<void> {
    for (const job of this.#jobs.splice(0)) job.resolve(undefined);
    this.#keepAlive(true);
    this.#child.kill('SIGKILL');
    return this.#ended;
  }

  /** A message fails only if the process has ended, which `close` reports. */
  #send(batch: Batch<Request>): void {
    if (this.#child.connected) this.#child.send(batch, () => {});
  }

  #passOn(text: string): void {
    if (this.#isOutOfMemory) return;
    const report = text.search(HEAP_REPORT);
    this.#isOutOfMemory = report >= 0;
    process.stderr.write(report < 0 ? text : text.slice(0, report));
  }

  /** An idle worker must not keep a program alive that forgot to close its pool. */
  #keepAlive(isBusy: boolean): void {
    for (const handle of [this.#child, this.#child.channel, this.#child.stderr as Socket | null]) {
      if (isBusy) handle?.ref();
      else handle?.unref();
    }
  }
}

const WITH_VALUE = /^(?:-r|-C|--require|--import|--conditions|--(?:experimental-)?loader)$/;
const INHERITED = /^--(?:max[-_]|stack[-_]size|no-warnings|enable-source-maps|cpu-prof$|experimental-(?!test))/;

/** The flags that say how code is loaded and how much memory it gets, but not those such as --test, --eval or --inspect. */
export function inheritedFlags(flags: readonly string[]): string[] {
  return flags.filter(
    (flag, i) =>
      INHERITED.test(flag) || WITH_VALUE.test(flag.split('=')[0] ?? '') || WITH_VALUE.test(flags[i - 1] ?? ''),
  );
}
