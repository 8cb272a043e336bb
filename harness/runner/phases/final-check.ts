/**
 * Checks all data at the end of a run: reads each key that the load has written, and then writes to each once
 * more. The checkers of the workload judge the answers, and `liveness` the keys that get none.
 */
import { functionOf } from '../../../checkers/each-kind.ts';
import { recoveryTimeoutSeconds } from '../../../checkers/liveness.ts';
import { healedAt } from '../../../checkers/nemesis.ts';
import { keysText, type UncheckedKeys, unservedKeys } from '../../../checkers/unserved-keys.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import type { Key } from '../../../histories/vocabularies.ts';
import { secondsToNs } from '../../core/time.ts';
import type { Generator, Thread } from '../../generators/generator.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { fittingKeys } from '../../workloads/described.ts';
import { hasWorked, rewrittenValue } from '../../workloads/ending.ts';
import type { FinalKeys } from '../../workloads/final-keys.ts';
import { ttlOf } from '../../workloads/lock.ts';
import { type AnyWorkload, countsAsWrite } from '../../workloads/workload.ts';
import { textOf } from '../clients/read-back.ts';
import type { Recovery } from '../clients/recovery.ts';
import { KeySweep, type SweptKey } from './key-sweep.ts';

/** An answer is slow after this share of the usual timeout. */
const SLOW_SHARE = 0.25;

/** A lease may end late, and then a failed attempt may hold the next one. */
const LEASES_PER_RECOVERY = 4;

interface Run {
  readonly plan: TestPlan;
  readonly workload: AnyWorkload;
  /** It grows. */
  readonly history: readonly Op[];
  /** See `FinalOptions.lasting`. */
  readonly lasting?: readonly Op[];
  readonly recovery: Pick<Recovery, 'timeoutSeconds' | 'isImpatient'>;
  nowNs(): number;
  /** The reads that `ReadBack` still waits for. They come first, and the run is not valid without them. */
  due(): readonly Invocation[];
  /** See `ReadBack.overwritten`. */
  readonly overwritten: readonly string[];
  /** Does nothing if the run has been stopped. */
  send(generator: Generator<Invocation>): Promise<void>;
  /** The same within the time limit of `finalGenerator`. */
  sendEnding(generator: Generator<Invocation>): Promise<void>;
}

/** Undefined if the workload has no keys. With only `readsOf`, the text of a read stands for its key. */
export function finalKeysOf(workload: AnyWorkload): FinalKeys | undefined {
  const [finalKeys, { readsOf, readsAllAtEnd }] = [fittingKeys(workload), workload];
  if (readsOf === undefined || finalKeys !== undefined) return finalKeys;
  return {
    keysOf(operation) {
      const keys = readsOf(operation).map(textOf);
      if (keys.includes(textOf(operation))) return { read: keys };
      return countsAsWrite(workload, operation.f) ? { write: keys } : {};
    },
    read: (key, write) => (readsAllAtEnd ? undefined : readsOf(write).find((read) => textOf(read) === key)),
  };
}

/** The time within which each key must be served. A correct system keeps a lock until its lease ends. */
export function keyRecoverySeconds({ plan, workload }: Pick<Run, 'plan' | 'workload'>): number {
  const leasesSeconds = (ttlOf(plan.settings) * LEASES_PER_RECOVERY) / 1_000;
  const mayStayTaken = finalKeysOf(workload)?.hasLeases && leasesSeconds > plan.recoverySeconds;
  return mayStayTaken ? leasesSeconds : plan.recoverySeconds;
}

/** Returns a test for operations on the keys that the load has written. Call that only after the healing. */
export function oldKeysIn(history: readonly Op[], workload: AnyWorkload): (operation: Invocation) => boolean {
  let written: ReadonlyMap<Key, Written> | undefined;
  return (operation) => {
    const keys = finalKeysOf(workload);
    // Each operation on a set, a queue or a backend may need the data of the load.
    if (keys === undefined) return true;
    written ??= writtenKeys(history, healedAt(history) ?? history.length, keys);
    const { read = [], write = [] } = keys.keysOf(operation);
    return [...read, ...write].some((key) => written?.has(key));
  };
}

/** Call this after the end of the workload. */
export async function checkKeys(run: Run): Promise<UncheckedKeys | undefined> {
  const keys = finalKeysOf(run.workload);
  if (keys === undefined) return undefined;
  const check = new FinalCheck(run, keys);
  const reads = await check.read();
  const writes = reads.length + check.late.length === 0 ? await check.write() : [];
  const unchecked = { reads, writes, leftOut: check.leftOut, late: check.late, overwritten: run.overwritten };
  return Object.values(unchecked).some(({ length }) => length > 0) ? unchecked : undefined;
}

class FinalCheck {
  readonly leftOut: string[] = [];
  readonly late: string[] = [];
  readonly #run: Run;
  /** A write would hide what has become of these keys. */
  #unread: ReadonlySet<Key> = new Set();
  readonly #keys: FinalKeys;
  readonly #healed: number;
  readonly #written: ReadonlyMap<Key, Written>;
  readonly #threadsFor: (operation: Invocation) => readonly Thread[];

  constructor(run: Run, keys: FinalKeys) {
    this.#run = run;
    this.#keys = keys;
    this.#healed = healedAt(run.history) ?? run.history.length;
    this.#written = writtenKeys(run.history, this.#healed, keys);
    this.#threadsFor = servedThreads(run, keys, this.#healed);
  }

  /** Resolves with the reads that had to succeed and have not. */
  async read(): Promise<readonly string[]> {
    const { due } = this.#run;
    const reads = new Map(due().map((read) => [this.#keys.keysOf(read).read?.[0] ?? textOf(read), read]));
    for (const [key, { last, isRead }] of spread([...this.#written])) {
      const read = isRead ? undefined : this.#keys.read?.(key, last);
      if (read !== undefined) reads.set(key, read);
    }
    const { failed, left, isLate } = await this.#sweep(
      [...reads].map(([key, read]) => ({ key, operation: () => read })),
    );
    this.#unread = new Set(left);
    const gaps = isLate ? this.late : this.leftOut;
    if (left.length > 0) gaps.push(`a last read of ${left.length} of ${this.#written.size} keys`);
    const hasUnread = this.#keys.lacksRead && [...this.#written.values()].some(({ isRead }) => !isRead);
    if (hasUnread) this.leftOut.push('a last read of the keys of the load');
    return [...new Set([...failed.flatMap((key) => reads.get(key) ?? []), ...due()].map(textOf))];
  }

  /** Resolves with the keys that have still no successful write, if one was tried in vain. */
  async write(): Promise<readonly string[]> {
    const [{ history }, { keysOf, afterWrites, mayWrite }] = [this.#run, this.#keys];
    const wanted = [...this.#written.keys()];
    if (wanted.length === 0) return [];
    const chosen = this.#chosenAmong(spread(wanted));
    const isAllowed = mayWrite?.(history) !== false;
    const writes = isAllowed ? this.#writesOf(chosen) : [];
    const { failed, left, isLate } = await this.#sweep(writes);
    if (isLate) this.late.push(`a last write to ${left.length} of ${wanted.length} keys`);
    if (isAllowed && !isLate && failed.length === 0) {
      // A transfer that has waited for one account was also an attempt on another, which needs a turn of its own.
      const others = unservedKeys(history, {
        healed: this.#healed,
        keysOf,
        recoveryNs: secondsToNs(keyRecoverySeconds(this.#run)),
      });
      await this.#sweep(this.#writesOf(others.flatMap(({ key, isStuck }) => (isStuck ? [key] : []))));
    }
    if (afterWrites && left.length < writes.length)
      await this.#run.sendEnding(afterWrites(this.#run.lasting ?? history));
    if (failed.length > 0) return [...new Set([...failed, ...left])].map(String);
    if (left.length > 0 && !isLate) this.leftOut.push(`a last write to ${keysText(left)}`);
    if (writes.length < chosen.length) this.leftOut.push('a last write to the keys of the load');
    else if (chosen.length < wanted.length) this.leftOut.push('a last write to keys outside of a sample');
    return [];
  }

  /** A write that has locked its key for good has no success, and neither has a later one. */
  #chosenAmong(keys: readonly Key[]): readonly Key[] {
    const { mostWrites = Infinity } = this.#keys;
    if (keys.length <= mostWrites) return keys;
    const rankOf = (key: Key): number => ['info', 'fail', 'ok'].indexOf(String(this.#written.get(key)?.outcome));
    return keys.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, mostWrites);
  }

  #writesOf(keys: readonly Key[]): readonly Omit<SweptKey, 'threads'>[] {
    return keys.flatMap((key) => {
      const last = this.#unread.has(key) ? undefined : this.#written.get(key)?.last;
      const write = (attempt: number, owner: string) =>
        last &&
        this.#keys.write?.(key, {
          last,
          attempt,
          owner,
          value: rewrittenValue(this.#run.history.length - this.#healed),
        });
      const first = write(1, '');
      return first === undefined ? [] : { key, operation: (attempt, owner) => write(attempt, owner) ?? first };
    });
  }

  /** It may take as long as the load, which had the time to write all these keys, and longer for slow ones. */
  async #sweep(all: readonly Omit<SweptKey, 'threads'>[]): Promise<Swept> {
    const { plan, nowNs, send, recovery } = this.#run;
    const chosen = all
      .map((one) => ({ ...one, threads: this.#threadsFor(one.operation(1, '')) }))
      .filter(({ threads }) => threads.length > 0);
    const recoverySeconds = keyRecoverySeconds(this.#run);
    const sweep = new KeySweep(chosen, {
      untilNs: nowNs() + secondsToNs(2 * recoverySeconds + plan.timeLimitSeconds),
      recoveryNs: secondsToNs(recoverySeconds),
      timeoutNs: () => secondsToNs(recovery.timeoutSeconds),
      isImpatient: (process) => recovery.isImpatient(process),
      slowNs: secondsToNs(recoveryTimeoutSeconds(plan.opTimeoutSeconds) * SLOW_SHARE),
    });
    if (chosen.length > 0) await send(sweep);
    const left = all.map(({ key }) => key).filter((key) => !sweep.served.has(key));
    return { failed: sweep.failed, left, isLate: !sweep.hasGivenUp && sweep.served.size < chosen.length };
  }
}

interface Swept {
  readonly failed: readonly Key[];
  readonly left: readonly Key[];
  /** The time was over before each key had its turn. */
  readonly isLate: boolean;
}

interface Written {
  readonly last: Op;
  readonly outcome: Op['type'];
  /** Whether a read has succeeded after the healing. */
  isRead: boolean;
}

/** The keys of the load, the oldest first. */
function writtenKeys(history: readonly Op[], healed: number, { keysOf }: FinalKeys): Map<Key, Written> {
  const written = new Map<Key, Written>();
  const calls = new Map<Op['process'], Op>();
  for (const op of history) {
    if (op.type === 'invoke') calls.set(op.process, op);
    const call = calls.get(op.process);
    if (call === undefined || call === op) continue;
    const { read = [], write = [] } = keysOf(call);
    for (const key of call.index < healed ? write : [])
      written.set(key, { last: call, outcome: op.type, isRead: false });
    for (const key of op.type === 'ok' && call.index > healed ? read : []) {
      const state = written.get(key);
      if (state !== undefined) state.isRead = true;
    }
  }
  return written;
}

/**
 * The threads for which this kind of operation has succeeded since the healing. With others, the sweep would change what
 * `liveness` says about their clients. A kind that only the load has tried gets one thread, which then retries it.
 */
function servedThreads(
  { plan, workload, history }: Run,
  keys: FinalKeys,
  healed: number,
): (operation: Invocation) => readonly Thread[] {
  const { kindOf = functionOf } = workload;
  const ending = history.slice(healed + 1).filter(({ process }) => process !== 'nemesis');
  const successes = ending.filter(({ type }) => type === 'ok');
  const known = new Map<string, readonly Thread[]>();
  const threadsOf = (kind: string): readonly Thread[] => {
    const isOfKind = (op: Op): boolean => kindOf(op) === kind;
    const threadOf = ({ process }: Op): Thread => Number(process) % plan.concurrency;
    if (ending.some(isOfKind)) return [...new Set(successes.filter(isOfKind).map(threadOf))];
    return ending.length === 0 ? [0] : successes.slice(-1).map(threadOf);
  };
  return (operation) => {
    const kind = kindOf(operation);
    // A system need not have a kind of write that has never succeeded.
    const isNeeded = (): boolean => keys.keysOf(operation).write === undefined || hasWorked(history, kind, kindOf);
    return known.getOrInsertComputed(kind, () => (isNeeded() ? threadsOf(kind) : []));
  };
}

/** The last, the first, the middle, the quarters and so on. So a sweep that ends early has seen data of every age. */
function spread<T>(items: readonly T[]): readonly T[] {
  const order = new Set(items.slice(-1));
  for (let step = 2 ** Math.ceil(Math.log2(items.length)); step >= 1; step /= 2) {
    for (const item of items.filter((_, at) => at % step === 0)) order.add(item);
  }
  return [...order];
}
