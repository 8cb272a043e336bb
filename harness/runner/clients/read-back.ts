/**
 * Reads the keys in use after each fault and each change of the leader, before they are overwritten or replaced. A restart
 * or a failover may have lost their last writes, and only a read shows that.
 *
 * A key is due until a read of it succeeds that began after the event. These reads come in addition to the load. While a
 * key is due, operations of the load on it become reads, too, and do not count towards its replacement. The beginning of a
 * kill, pause or partition spares half of the keys: if nobody can read until it ends, no write would otherwise meet it.
 *
 * A probe at the end of a run changes a key only after such a read, however old the key is, and also without `--read-back`.
 */

import { faultEventOf } from '../../../histories/faults.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { traitsOf } from '../../../nemesis/index.ts';
import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import { isBriefStall, stallIn } from '../../../nemesis/stalls/stall.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { stringifyJson } from '../../core/json.ts';
import { msToNs } from '../../core/time.ts';
import { type Generator, type GeneratorContext, type Next, withRest } from '../../generators/generator.ts';
import { RETRY_DELAY_MS } from '../../workloads/ending.ts';

interface ReadBackOptions {
  readonly keyCount: number;
  /** See `AnyWorkload.readsOf`. */
  readsOf(operation: Invocation): readonly Invocation[];
  primaries(): readonly NodeId[];
  /** While the reads fail, the load moves on to other keys, because logs diverge only through writes during elections. */
  readonly skipsDueKeys?: boolean;
  /** The load stays as it is until a probe begins. */
  readonly isOnlyForProbe?: boolean;
}

/** Keys that were replaced a moment ago may have lost writes, too. So this many times `keyCount` count as in use. */
const GENERATIONS = 4;

/** A load with fixed keys never gets to a new one. */
const MAX_SKIPPED = 400;
/** A probe looks further, because a read can end the standstill that it is to find. The default load needs up to 1,000. */
const MAX_SKIPPED_IN_PROBE = 5_000;

/** A key is identified by the text of its read. */
const idOf = ({ f, value }: Invocation): string => stringifyJson([f, value]);

/** As messages show an operation. */
export const textOf = ({ f, value }: Invocation): string => `${f} ${stringifyJson(value)}`;

export class ReadBack {
  /** The reads that a probe has given up, to write their keys. */
  readonly overwritten = new Set<string>();
  readonly #options: ReadBackOptions;
  #isIdle: boolean;
  /** In a probe: all keys that the load has used, and those of them that it has yet to read. */
  #written: Set<string> | undefined;
  #unread = new Set<string>();
  /** The reads of the keys that were changed last, the oldest first. */
  readonly #inUse = new Map<string, Invocation>();
  #due = new Map<string, Invocation>();
  /** Due keys that the load may change all the same. */
  #spared: ReadonlySet<string> = new Set();
  #faults = 0;
  /** The reads of due keys that are in progress, by process. */
  readonly #reading = new Map<number, string>();
  #retryAtNs = 0;
  #areReadsFailing = false;
  #isPutOff = false;
  #mayOverwrite = false;
  #hasOnlyDueKeys = false;
  #primaries: readonly NodeId[] = [];

  constructor(options: ReadBackOptions) {
    this.#options = options;
    this.#isIdle = options.isOnlyForProbe === true;
  }

  /** The reads that have not succeeded yet. */
  get due(): readonly Invocation[] {
    return [...this.#due.values()];
  }

  /** From now on, the load changes no key of this history before it has read that key. */
  beginProbe(history: readonly Op[]): void {
    this.#written = new Set();
    for (const call of history.filter(({ type }) => type === 'invoke')) {
      for (const read of this.#options.readsOf(call)) this.#written.add(idOf(read));
    }
    this.#unread = new Set(this.#written);
    this.#reading.clear();
    this.#isIdle = false;
  }

  /**
   * Leaves the due keys to the final reads, because a probe needs writes. The load moves on to other keys. If it has none, it
   * reads a due key first, unless it `mayOverwrite` that key.
   */
  putOff({ mayOverwrite }: { readonly mayOverwrite: boolean }): void {
    this.#isPutOff = true;
    this.#mayOverwrite = mayOverwrite;
  }

  /** Whether a probe can write only after a read. */
  get needsRead(): boolean {
    return this.#hasOnlyDueKeys && !this.#mayOverwrite;
  }

  /** Call this for each event of the history. */
  record(op: Op): void {
    if (this.#isIdle) return;
    const { process, type, time } = op;
    if (process === 'nemesis') {
      const event = faultEventOf(op);
      if (event === undefined || isProbeStep(event.decision)) return;
      // A stalled thread does harm only if writes overtake it.
      if (event.phase === 'start' && stallIn(event) !== undefined) return;
      // These follow each other so closely that the load would consist of reads.
      if (isBriefStall(event)) return;
      if (event.phase !== 'start' || !traitsOf(event.family).mayStopReads) this.#makeAllDue();
      else this.#makeAllDue(event.outcome === undefined ? this.#nextHalf() : this.#spared);
      return;
    }
    if (type === 'invoke') {
      this.#invoked(process, op);
      return;
    }
    const id = this.#reading.get(process);
    if (id === undefined) return;
    this.#reading.delete(process);
    const read = this.#due.get(id);
    this.#due.delete(id);
    this.#areReadsFailing = type !== 'ok';
    if (type === 'ok') {
      this.#unread.delete(id);
      this.#hasOnlyDueKeys = false;
    }
    if (type === 'ok' || read === undefined) return;
    // To the end, so that a key that cannot be read does not block the others.
    this.#due.set(id, read);
    this.#retryAtNs = time + msToNs(RETRY_DELAY_MS);
  }

  /**
   * The same load, with a read in place of each operation on a due key. A load that waits for a free thread has chosen its
   * key already. So after such a read it goes on from `undecided`, where it was before it waited, and chooses again.
   */
  guard(load: Generator<Invocation>, undecided = load): Generator<Invocation> {
    return {
      op: (context) => {
        if (!this.#isIdle) this.#watchLeaders();
        const next = load.op(context);
        if (next === null) return null;
        if (this.#isIdle) return withRest(next, this.guard(next.rest));
        if (next.scheduled === 'pending') return withRest(next, this.guard(next.rest, undecided));
        if (this.#due.size + this.#unread.size === 0) return withRest(next, this.guard(next.rest));
        const read = this.#options.readsOf(next.scheduled.op).find((one) => this.#isHeldBack(idOf(one)));
        if (read === undefined) return withRest(next, this.guard(next.rest));
        const other = this.#onOtherKey(next.rest, context);
        if (other !== null) return withRest(other, this.guard(other.rest));
        if (!this.#mayOverwrite) return { scheduled: { ...next.scheduled, op: read }, rest: this.guard(undecided) };
        if (idOf(next.scheduled.op) !== idOf(read)) this.overwritten.add(textOf(read));
        return withRest(next, this.guard(next.rest));
      },
      update: (context, event) => {
        const updated = load.update(context, event);
        return this.guard(updated, undecided === load ? updated : undecided.update(context, event));
      },
    };
  }

  #onOtherKey(load: Generator<Invocation>, context: GeneratorContext): Next<Invocation> {
    if (this.#isPutOff ? this.#hasOnlyDueKeys : !(this.#options.skipsDueKeys && this.#areReadsFailing)) return null;
    const most = this.#isPutOff ? MAX_SKIPPED_IN_PROBE : MAX_SKIPPED;
    let next = load.op(context);
    for (let skipped = 0; skipped < most && next !== null && next.scheduled !== 'pending'; skipped++) {
      if (!this.#options.readsOf(next.scheduled.op).some((one) => this.#isHeldBack(idOf(one)))) return next;
      next = next.rest.op(context);
    }
    this.#hasOnlyDueKeys = this.#isPutOff;
    return null;
  }

  /** The same load, and in its gaps the reads of due keys. */
  addReads(load: Generator<Invocation>): Generator<Invocation> {
    return {
      op: (context) => {
        const next = load.op(context);
        if (next === null) return null;
        const isNow = next.scheduled !== 'pending' && next.scheduled.time <= context.time;
        const read = isNow || this.#isPutOff ? null : this.#nextRead(context, load);
        const isReady = read !== null && read.scheduled !== 'pending' && read.scheduled.time <= context.time;
        if (!isReady) return withRest(next, this.addReads(next.rest));
        return withRest(read, this.addReads(next.scheduled === 'pending' ? next.rest : load));
      },
      update: (context, event) => this.addReads(load.update(context, event)),
    };
  }

  #nextRead({ free, random, time }: GeneratorContext, rest: Generator<Invocation>): Next<Invocation> {
    const op = this.#due.values().next().value;
    if (op === undefined) return null;
    if (this.#reading.size > 0 || free.length === 0) {
      return { scheduled: 'pending', until: Number.POSITIVE_INFINITY, rest };
    }
    return { scheduled: { thread: random.pick(free), time: Math.max(time, this.#retryAtNs), op }, rest };
  }

  #invoked(process: number, operation: Invocation): void {
    const { keyCount, readsOf } = this.#options;
    const own = idOf(operation);
    if (this.#due.has(own) || this.#unread.has(own)) this.#reading.set(process, own);
    for (const read of readsOf(operation)) {
      const id = idOf(read);
      if (id === own) continue;
      this.#written?.add(id);
      this.#inUse.delete(id);
      this.#inUse.set(id, read);
    }
    for (const oldest of this.#inUse.keys()) {
      if (this.#inUse.size <= keyCount * GENERATIONS) break;
      this.#inUse.delete(oldest);
    }
  }

  #watchLeaders(): void {
    const primaries = this.#options.primaries();
    if (primaries.some((node) => !this.#primaries.includes(node))) this.#makeAllDue();
    this.#primaries = primaries;
  }

  #isHeldBack(id: string): boolean {
    return this.#unread.has(id) || (this.#due.has(id) && !this.#spared.has(id));
  }

  /** Every second key, and the others at the next fault. Keys that still wait for an earlier read are not among them. */
  #nextHalf(): ReadonlySet<string> {
    const fault = this.#faults++;
    return new Set(
      [...this.#inUse.keys()].reverse().filter((id, at) => (at + fault) % 2 === 0 && !this.#isHeldBack(id)),
    );
  }

  /** The newest first, because their writes are the most likely to be lost. */
  #makeAllDue(spared: ReadonlySet<string> = new Set()): void {
    this.#spared = spared;
    if (this.#isPutOff) this.#unread = new Set(this.#written);
    // Keys that the load has left during an outage still hold the last acknowledged writes.
    this.#due = new Map([
      ...[...this.#inUse].reverse(),
      ...(this.#options.skipsDueKeys || this.#isPutOff ? this.#due : []),
    ]);
    this.#reading.clear();
  }
}
