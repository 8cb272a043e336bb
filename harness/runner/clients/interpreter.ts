/**
 * The interpreter takes operations from a generator, gives them to clients, and records each invocation and its
 * completion. An invocation is recorded before it is dispatched, so the recorded interval covers the real one.
 * Completions are taken before new invocations, so operations that follow each other do not look concurrent. If an
 * outcome is unknown, the process is retired, and its thread continues as a new process with a new client. Time comes
 * from the cluster's clock, which is virtual in the simulation.
 *
 * With `failover`, a thread also leaves an operation that is not answered, and continues with a client of another node.
 * The operation stays open, and its answer is recorded when it comes. `visit` sends single operations of new clients to a
 * node, in addition to the operations of the threads.
 */

import { CRASH } from '../../../checkers/exceptions.ts';
import { HistoryBuilder } from '../../../histories/history.ts';
import type { Invocation, Op, Process } from '../../../histories/op.ts';
import { beliefIn } from '../../../targets/client.ts';
import type { NodeId, Timer } from '../../../targets/runtime.ts';
import { ClientDefect, DidNotHappen, isDefect } from '../../../targets/target.ts';
import { ClientMistake, excerptOf, UNEXPLAINED } from '../../core/errors.ts';
import { inexactNumberIn, type Json, objectOf } from '../../core/json.ts';
import type { Random } from '../../core/random.ts';
import type { RunClock } from '../../environments/environment.ts';
import type { Generator, GeneratorContext, Thread } from '../../generators/generator.ts';
import { Workers } from '../../generators/workers.ts';
import type { Failover } from './failover.ts';
import type { ProcessClient } from './leader-clients.ts';
import type { Recovery } from './recovery.ts';

interface InterpreterOptions {
  readonly clock: RunClock;
  readonly recorder: Recorder;
  readonly concurrency: number;
  readonly random: Random;
  /** An operation whose client has not returned after this time is recorded as `info`. */
  clientTimeoutNs(): number;
  /** Left out: each thread stays with its node. */
  readonly failover?: Failover | undefined;
  /** Replaces clients in runs `atHome`. Left out: they all stay. */
  readonly recovery?: Recovery | undefined;
  /** The reads of the workload, if its operations do not depend on each other (`AnyWorkload.independent`). */
  readonly reads?: readonly string[] | undefined;
  readonly hasReplaceableClients?: true | undefined;
  /** See `AnyWorkload.readsOf`. */
  readonly readsOf?: ((invocation: Invocation) => readonly Invocation[]) | undefined;
  /** See `AnyWorkload.awaited`. The generator never gets the answer to a call that its thread has left. */
  readonly awaited?: readonly string[] | undefined;
  /** See `AnyWorkload.answerFields`. */
  readonly answerFields?: { readonly [f: string]: readonly string[] } | undefined;
  /** Takes the place of `failover` in a reproduction with a recording. */
  readonly recorded?: RecordedClients | undefined;
  /** Set in such a reproduction. The promise delays the completion behind the events that preceded it in its instant. */
  readonly turnOfEnd?: ((process: number) => Promise<void> | undefined) | undefined;
  openClient(process: number): ProcessClient;
}

export interface RecordedClients {
  /** Call this for each event of a process. Returns the process whose client is to be closed now. */
  closedAt(process: number, type: Op['type']): number | undefined;
  visits(thread: Thread, node: NodeId): boolean;
}

type Outcome =
  | { readonly type: 'ok'; readonly value: Json; readonly node: string | undefined }
  | { readonly type: 'fail' | 'info'; readonly error: string; readonly value?: Json | undefined };

/** An operation in progress. */
interface Call {
  readonly process: number;
  readonly invocation: Invocation;
  readonly invokedAtNs: number;
  /** The thread that waits for the answer. Undefined for visitors, and after the thread has left. */
  thread: number | undefined;
  answer?: Json;
}

/** Without an outcome, the thread of the call leaves it. */
interface Completion {
  readonly call: Call;
  readonly outcome: Outcome | undefined;
}

/** Drawn operations that `visit` skips until it finds a read. */
const MAX_DRAWS = 20;
const READS_AFTER_VISIT = 4;
/**
 * The most operations in progress `atHome`. If hundreds of clients ask at once and retry after each timeout, they keep a
 * healthy cluster overloaded for ever.
 */
const MAX_OPEN_AT_HOME = 24;

export class Interpreter {
  readonly #options: InterpreterOptions;
  readonly #workers: Workers;
  /** The open clients, by process. */
  readonly #clients = new Map<number, ProcessClient>();
  readonly #closing = new Set<Promise<void>>();
  readonly #completions: Completion[] = [];
  /** Whether any operation has been `ok` so far. */
  #hasSucceeded = false;
  #generator: Generator<Invocation> | undefined;
  /** Reads what a visitor has written last. The next visitors prefer it. */
  #readsOfVisit: Invocation[] = [];
  #isSuspended = false;
  #isExhausted = false;
  #heldUntilNs = 0;
  #mayLeave = false;
  #openOperations = 0;
  #wakeTimer: Timer | undefined;
  #finished: { resolve: () => void; reject: (error: unknown) => void } | undefined;

  constructor(options: InterpreterOptions) {
    this.#options = options;
    const { concurrency, random, clock } = options;
    this.#workers = new Workers({ concurrency, nemesis: false, random, slackNs: clock.slackNs });
  }

  /** Number of operations that were invoked and have not completed. */
  get openOperations(): number {
    return this.#openOperations;
  }

  /**
   * Runs one generator until it is exhausted and every operation has completed. With `atHome`, every client waits for
   * the answer of its own node, for example to see whether all nodes have recovered.
   */
  run(generator: Generator<Invocation>, { atHome = false } = {}): Promise<void> {
    if (this.#finished !== undefined) throw new Error('the interpreter runs one generator at a time');
    this.#generator = generator;
    this.#isSuspended = false;
    this.#heldUntilNs = 0;
    this.#mayLeave = !atHome;
    return new Promise<void>((resolve, reject) => {
      this.#finished = { resolve, reject };
      this.#step();
    });
  }

  /** Asks the running generator again, because it waits for something outside. `atHome` applies from now on. */
  wake({ atHome = false } = {}): void {
    if (atHome) this.#mayLeave = false;
    if (this.#finished !== undefined) this.#step();
  }

  /** Invokes one operation on a free thread, outside of any generator. Resolves when its completion is recorded. */
  perform(thread: number, invocation: Invocation): Promise<Outcome['type']> {
    this.#mayLeave = true;
    this.#workers.time = this.#options.clock.now();
    return this.#dispatch(thread, invocation);
  }

  /** Invokes no more operations; those in progress may still complete. */
  stop(): void {
    this.#generator = undefined;
    if (this.#finished !== undefined) this.#step();
  }

  /** As `stop`, but the generator still gets the completions, so that `resume` can go on with it. */
  suspend(): void {
    this.#isSuspended = true;
    if (this.#finished !== undefined) this.#step();
  }

  /** Until this time, only visitors send operations. It replaces the time of an earlier call. */
  holdUntil(timeNs: number): void {
    if (timeNs < this.#heldUntilNs && this.#wakeTimer !== undefined) {
      this.#wakeTimer.cancel();
      this.#wakeAt(timeNs);
    }
    this.#heldUntilNs = timeNs;
  }

  /** Runs the rest of the suspended generator. After `stop`, nothing is left. */
  async resume(): Promise<void> {
    if (this.#generator !== undefined) await this.run(this.#generator);
  }

  /**
   * Closes all clients and stops the generator. Operations in progress end as `info`. Resolves when every client has
   * closed, including clients of processes that were retired earlier; returns undefined if no client closes
   * asynchronously.
   */
  close(): Promise<unknown> | undefined {
    this.#generator = undefined;
    for (const process of [...this.#clients.keys()]) this.#closeClient(process);
    return this.#closing.size === 0 ? undefined : Promise.all(this.#closing);
  }

  /**
   * A new client sends one operation to this node, as part of the load. Resolves with whether it has succeeded, or at
   * once without `failover` and after the load.
   */
  async visit(node: NodeId, access: 'read' | 'write' = 'read'): Promise<boolean> {
    const { clock, failover, reads, recorded } = this.#options;
    try {
      this.#workers.time = clock.now();
      const repeated = recorded && this.#repeatVisit(node, recorded);
      if (repeated !== undefined) return (await repeated) === 'ok';
      if (failover === undefined || reads === undefined || !this.#mayLeave || !failover.isContact(node)) return false;
      const drawn = this.#isSuspended ? undefined : this.#drawVisit(reads, access);
      const invocation = drawn && reads.includes(drawn.f) ? (this.#readsOfVisit.pop() ?? drawn) : drawn;
      const process = failover.visitor(node);
      if (invocation === undefined) return false;
      if (access === 'write')
        this.#readsOfVisit = (this.#options.readsOf?.(invocation) ?? [])
          .slice(0, 1)
          .flatMap((read) => Array<Invocation>(READS_AFTER_VISIT).fill(read));
      return (await this.#send({ process, invocation, invokedAtNs: this.#workers.time, thread: undefined })) === 'ok';
    } catch (error) {
      this.#fail(error);
      return false;
    }
  }

  /** A new client sends this read to a node, beside the load. Resolves with the answer if it succeeds. */
  async read(node: NodeId, invocation: Invocation): Promise<Json | undefined> {
    const { clock, failover } = this.#options;
    if (failover === undefined) throw new Error('this run has no visitors');
    const call: Call = { process: failover.visitor(node), invocation, invokedAtNs: clock.now(), thread: undefined };
    await this.#send(call);
    return call.answer;
  }

  /** Whether the running generator has ended, and only operations in progress keep `run` from resolving. */
  get isEnding(): boolean {
    return this.#isExhausted;
  }

  /** False after `stop`. */
  get hasLoad(): boolean {
    return this.#generator !== undefined;
  }

  canAsk(node: NodeId, contactOf: (process: number) => NodeId): boolean {
    const { failover, reads } = this.#options;
    return failover && reads ? failover.isContact(node) : this.#threadsAt(node, contactOf).length > 0;
  }

  /**
   * Sends one write or read of the suspended load to this node: by a visitor if the run has them, or else by a free thread of that
   * node. If the workload names no reads, it is any operation that is due. Undefined if there is none now.
   */
  ask(node: NodeId, contactOf: (process: number) => NodeId, access: 'read' | 'write'): Promise<unknown> | undefined {
    const { clock, failover, reads } = this.#options;
    const invokedAtNs = clock.now();
    this.#workers.time = invokedAtNs;
    if (failover && reads) {
      const invocation = failover.isContact(node) ? this.#drawVisit(reads, access) : undefined;
      return invocation && this.#send({ process: failover.visitor(node), invocation, invokedAtNs, thread: undefined });
    }
    for (const thread of this.#threadsAt(node, contactOf).filter((one) => this.#workers.free.includes(one))) {
      const invocation = reads ? this.#drawVisit(reads, access, [thread]) : this.#drawDue(thread);
      if (invocation !== undefined) return this.#dispatch(thread, invocation);
    }
    return undefined;
  }

  #threadsAt(node: NodeId, contactOf: (process: number) => NodeId): readonly Thread[] {
    return this.#workers.threads.filter((thread) => contactOf(Number(this.#workers.process(thread))) === node);
  }

  #drawDue(thread: Thread): Invocation | undefined {
    const next = this.#generator?.op(this.#extraContext([thread])) ?? null;
    if (next === null || (next.scheduled !== 'pending' && next.scheduled.time > this.#workers.time)) return undefined;
    this.#generator = next.rest;
    return next.scheduled === 'pending' ? undefined : next.scheduled.op;
  }

  #extraContext(free: readonly Thread[]): GeneratorContext {
    const { threads, random, time } = this.#workers;
    return { time, threads, free, isExtra: true, random, process: (thread) => this.#workers.process(thread) };
  }

  /** Sends the next operation of the script, if that is this visit. The end of a fault depends on its visitors. */
  #repeatVisit(node: NodeId, recorded: RecordedClients): Promise<Outcome['type']> | undefined {
    const { free, time: nowNs } = this.#workers;
    const next = this.#generator?.op(this.#extraContext(free)) ?? null;
    if (next === null || next.scheduled === 'pending') return undefined;
    const { thread, time, op } = next.scheduled;
    if (time > nowNs || !recorded.visits(thread, node)) return undefined;
    this.#generator = next.rest;
    return this.#dispatch(thread, op);
  }

  /**
   * Draws operations from the load until one fits. A read does not change the generator, so it leaves the load as it
   * is. A write, or the last operation of a load without reads, is taken from it, without delaying the next one.
   */
  #drawVisit(reads: readonly string[], access: 'read' | 'write', free = this.#workers.threads): Invocation | undefined {
    const context = this.#extraContext(free);
    for (let draw = 1; draw <= MAX_DRAWS; draw++) {
      const next = this.#generator?.op(context) ?? null;
      if (next === null || next.scheduled === 'pending') return undefined;
      const { op } = next.scheduled;
      const isRead = reads.includes(op.f);
      if (isRead && access === 'read') return op;
      if (access === 'read' ? draw < MAX_DRAWS : isRead || this.#options.awaited?.includes(op.f)) continue;
      this.#generator = next.rest;
      return op;
    }
    return undefined;
  }

  #closeClient(process: number): void {
    const closing = this.#clients.get(process)?.close();
    this.#clients.delete(process);
    // Clients written in JavaScript may return any value.
    if (!(closing instanceof Promise)) return;
    this.#closing.add(closing);
    void closing.then(() => this.#closing.delete(closing));
  }

  #step(): void {
    try {
      this.#wakeTimer?.cancel();
      this.#wakeTimer = undefined;
      this.#advance();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    this.#wakeTimer?.cancel();
    this.#generator = undefined;
    this.#finished?.reject(error);
    this.#finished = undefined;
  }

  #advance(): void {
    for (;;) {
      this.#workers.time = this.#options.clock.now();
      this.#takeCompletions();
      if (!this.#mayLeave && this.#openOperations >= MAX_OPEN_AT_HOME) return;
      const next = this.#isSuspended ? null : (this.#generator?.op(this.#workers) ?? null);
      this.#isExhausted = next === null;
      if (next === null) {
        if (this.#openOperations > 0) return;
        const settle = this.#finished;
        this.#finished = undefined;
        settle?.resolve();
        return;
      }
      if (next.scheduled === 'pending') {
        this.#generator = next.rest;
        if (next.until !== Number.POSITIVE_INFINITY) this.#wakeAt(next.until);
        else if (this.#openOperations === 0)
          throw new Error('the generator waits for an event, but nothing is under way');
        return;
      }
      const { thread, op } = next.scheduled;
      const time = Math.max(next.scheduled.time, this.#heldUntilNs);
      if (time > this.#workers.time) {
        this.#wakeAt(time);
        return;
      }
      this.#generator = next.rest;
      this.#dispatch(thread, op).catch((error: unknown) => this.#fail(error));
    }
  }

  #wakeAt(timeNs: number): void {
    this.#wakeTimer = this.#options.clock.at(timeNs, () => this.#step());
  }

  #takeCompletions(): void {
    for (let completion = this.#completions.shift(); completion !== undefined; completion = this.#completions.shift()) {
      const { call, outcome } = completion;
      if (outcome === undefined) {
        this.#options.failover?.unanswered(call.process, call.invocation.f, this.#workers.time);
        this.#release(call, 'info', true);
        continue;
      }
      const { process, invocation, invokedAtNs, thread } = call;
      const { f } = invocation;
      const { type } = outcome;
      if (type === 'ok') this.#hasSucceeded = true;
      const done = thread === undefined ? process : this.#options.recorded?.closedAt(process, type);
      const closes = type === 'info' ? undefined : done;
      this.#options.recorder.record(
        outcome.type === 'ok'
          ? { process, type, f, value: outcome.value, node: outcome.node, closes }
          : { process, type, f, value: outcome.value ?? invocation.value, error: outcome.error, closes },
      );
      this.#openOperations--;
      if (type === 'ok') this.#options.failover?.answered(process, f, invokedAtNs, this.#workers.time);
      else this.#options.failover?.unanswered(process, f, this.#workers.time);
      const isReplaced = (type !== 'ok' && this.#needsNewClient(call)) || type === 'info';
      if (isReplaced || closes !== undefined) this.#closeClient(process);
      this.#release(call, type, isReplaced, outcome.type === 'ok' ? outcome.value : undefined);
    }
  }

  #needsNewClient({ process, invocation, invokedAtNs }: Call): boolean {
    if (this.#clients.get(process)?.hasLeft) return true;
    const elapsedNs = this.#workers.time - invokedAtNs;
    return !this.#mayLeave && this.#options.recovery?.replacesClient(process, invocation, elapsedNs) === true;
  }

  /** The thread of this call, if it still waits, can begin its next operation. With `isReplaced`, as a new process. */
  #release(call: Call, type: Outcome['type'], isReplaced: boolean, output?: Json): void {
    const { thread, invocation: op } = call;
    if (thread === undefined) return;
    call.thread = undefined;
    this.#workers.end(thread, isReplaced ? 'info' : type);
    const { failover } = this.#options;
    if (isReplaced && failover !== undefined) {
      this.#workers.replace(thread, failover.nextProcess(thread, this.#contactFor(thread, failover)));
    }
    const { time } = this.#workers;
    const event = output === undefined ? { type, thread, time, op } : { type, thread, time, op, output };
    this.#generator = this.#generator?.update(this.#workers, event);
  }

  #contactFor(thread: number, failover: Failover): NodeId {
    if (this.#mayLeave) return failover.bestContact(thread, this.#workers.time);
    return this.#options.recovery?.movedTo(thread) ?? failover.home(thread);
  }

  #dispatch(thread: Thread, invocation: Invocation): Promise<Outcome['type']> {
    if (thread === 'nemesis') throw new Error('the nemesis is not driven by the interpreter');
    const left = this.#renewClient(thread, invocation) ?? this.#moveClient(thread);
    const process = this.#workers.process(thread) as number;
    const former = left ?? this.#options.recorded?.closedAt(process, 'invoke');
    const closes = former !== undefined && this.#clients.has(former) ? former : undefined;
    if (closes !== undefined) this.#closeClient(closes);
    this.#workers.begin(thread);
    const call: Call = { process, invocation, invokedAtNs: this.#workers.time, thread };
    const outcome = this.#send(call, closes);
    const event = { type: 'invoke' as const, thread, time: this.#workers.time, op: invocation };
    this.#generator = this.#generator?.update(this.#workers, event);
    this.#watch(call);
    return outcome;
  }

  /** Moves a free thread if its node has become silent, or if its home answers again. Returns the former process. */
  #moveClient(thread: number): number | undefined {
    const { failover, reads } = this.#options;
    // Other workloads need the client that has sent their earlier operations.
    if (failover === undefined || reads === undefined) return undefined;
    const process = this.#workers.process(thread) as number;
    const contact = this.#contactFor(thread, failover);
    if (failover.contactOf(process) === contact) return undefined;
    this.#workers.replace(thread, failover.nextProcess(thread, contact));
    return process;
  }

  /**
   * Gives a free thread the client that the recovery needs for this operation: one at another node, or one that waits for
   * slow keys. A client that may hold a lock stays. Returns the former process.
   */
  #renewClient(thread: number, invocation: Invocation): number | undefined {
    const { recovery, failover, reads, readsOf, hasReplaceableClients, concurrency } = this.#options;
    const process = this.#workers.process(thread) as number;
    if (this.#mayLeave || recovery === undefined || !(reads ?? readsOf ?? hasReplaceableClients)) return undefined;
    if (!recovery.moveFor(process, invocation) && !recovery.isImpatient(process)) return undefined;
    const next = failover?.nextProcess(thread, this.#contactFor(thread, failover)) ?? process + concurrency;
    this.#workers.replace(thread, next);
    return process;
  }

  /** Makes the thread leave this call after a while, if the cluster serves others meanwhile. */
  #watch(call: Call): void {
    const { clock, failover, reads, awaited } = this.#options;
    if (failover === undefined || reads === undefined || !this.#mayLeave) return;
    if (awaited?.includes(call.invocation.f) || failover.stays(call.thread ?? 0)) return;
    clock.at(clock.now() + failover.patienceNs, () => {
      if (call.thread === undefined) return;
      if (!failover.isWorthLeaving(call.invokedAtNs, clock.now())) return this.#watch(call);
      this.#completions.push({ call, outcome: undefined });
      this.#step();
    });
  }

  /** Resolves when the operation has completed. */
  #send(call: Call, closes?: number): Promise<Outcome['type']> {
    const { process, invocation } = call;
    const { f, value } = invocation;
    this.#openOperations++;
    this.#options.recorder.record({ process, type: 'invoke', f, value, closes });
    const complete = (outcome: Outcome): Outcome['type'] => {
      if (outcome.type === 'ok') call.answer = outcome.value;
      this.#completions.push({ call, outcome });
      this.#step();
      return outcome.type;
    };
    return this.#perform(process, invocation).then(
      (outcome) => this.#options.turnOfEnd?.(process)?.then(() => complete(outcome)) ?? complete(outcome),
    );
  }

  async #perform(process: number, invocation: Invocation): Promise<Outcome> {
    const timeout = this.#startTimeout();
    const answerFields = this.#options.answerFields?.[invocation.f];
    try {
      const client = this.#clients.get(process) ?? this.#options.openClient(process);
      this.#clients.set(process, client);
      return await Promise.race([
        client.invoke(invocation).then((value) => successOf(invocation, value, client.answeredBy, answerFields)),
        timeout.outcome,
      ]);
    } catch (error) {
      const belief = beliefIn(error);
      const value = belief && { ...objectOf(invocation.value), ...belief };
      if (error instanceof DidNotHappen) return { type: 'fail', error: error.message, value };
      // A client that breaks its contract before any operation succeeded has a mistake in its code: end the run.
      // Later it may be a rare reaction to a fault, so the run continues.
      if (error instanceof ClientMistake && !this.#hasSucceeded) throw error;
      return { type: 'info', error: errorText(error), value };
    } finally {
      timeout.timer.cancel();
    }
  }

  #startTimeout(): { outcome: Promise<Outcome>; timer: Timer } {
    let timer: Timer = { cancel: () => undefined };
    const outcome = new Promise<Outcome>((resolve) => {
      const { clock } = this.#options;
      const clientTimeoutNs = this.#options.clientTimeoutNs();
      timer = clock.at(clock.now() + clientTimeoutNs, () =>
        resolve({ type: 'info', error: `the client did not return within ${clientTimeoutNs / 1e9} s` }),
      );
    });
    return { outcome, timer };
  }
}

/** A checker would blame the system for a NaN, which only a client can make. */
function successOf({ f }: Invocation, value: Json, node: string | undefined, fields?: readonly string[]): Outcome {
  const lacking = fields?.find((field) => Object(value)[field] === undefined);
  if (lacking !== undefined) {
    return { type: 'info', error: `${UNEXPLAINED} answered with ${excerptOf(value)}, which has no field ${lacking}` };
  }
  const number = inexactNumberIn(value);
  if (number === undefined || Number.isFinite(number)) return { type: 'ok', value, node };
  return { type: 'info', error: `${CRASH} the client answered ${f} with the number ${number}` };
}

/** The text of an `info` outcome. `crash:` marks defects of the client, which the checker `exceptions` reports. */
function errorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof ClientDefect || error instanceof ClientMistake) return `${CRASH} ${error.message}`;
  if (isDefect(error)) return `${CRASH} ${error.name}: ${error.message}`;
  return error.cause instanceof Error && error.cause.message !== ''
    ? `${error.message}: ${error.cause.message}`
    : error.message;
}

export interface RecordedEvent {
  readonly process: Process;
  readonly type: Op['type'];
  readonly f: string;
  readonly value: Json;
  readonly error?: string;
  readonly node?: string | undefined;
  readonly closes?: number | undefined;
}

/**
 * Builds the history of a run. It numbers and times each event, throws if the history would become malformed, and
 * passes the event to the sink, which stores it.
 */
export class Recorder {
  readonly #builder = new HistoryBuilder();
  readonly #now: () => number;
  readonly #sink: (op: Op) => void;

  constructor(options: { now: () => number; sink: (op: Op) => void }) {
    this.#now = options.now;
    this.#sink = options.sink;
  }

  /** Number of client operations invoked so far. */
  invocations = 0;
  successes = 0;

  get history(): readonly Op[] {
    return this.#builder.history;
  }

  record({ process, type, f, value, error, node, closes }: RecordedEvent): void {
    if (type === 'invoke') this.invocations++;
    if (type === 'ok') this.successes++;
    // Times outgrow V8's small integers. After that, it would convert each event of a literal to a new shape.
    const fields: { -readonly [field in keyof RecordedEvent | 'index' | 'time']?: unknown } = {};
    fields.index = this.#builder.length;
    fields.time = this.#now();
    fields.process = process;
    fields.type = type;
    fields.f = f;
    fields.value = value;
    if (error !== undefined) fields.error = error;
    if (node !== undefined) fields.node = node;
    if (closes !== undefined) fields.closes = closes;
    const op = fields as Op;
    this.#builder.append(op);
    this.#sink(op);
  }
}
